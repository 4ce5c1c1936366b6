// YAML files cannot import the name of an image from its recipe. With a stale name, their pods wait for an image that no node has.
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { parse } from "yaml";
import { NODE_IMAGE } from "../../images/node.js";
import { programDirectory } from "../../places.js";

const read = (file: string): unknown => parse(readFileSync(join(programDirectory, file), "utf8"));

test("the sandbox's stack and its sample application name the image of Node.js that is built", () => {
    const [newName, newTag] = NODE_IMAGE.split(":");
    expect(read("Pulumi.sandbox.yaml")).toMatchObject({ config: { agentImage: NODE_IMAGE } });
    expect(read("sandbox/shop/kustomization.yaml")).toMatchObject({
        images: [{ newName, newTag }],
    });
});
