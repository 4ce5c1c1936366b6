// The stacks in this repository with Pulumi's own CLI: the values that they share, and `pulumi new` with this repository as the template.
// test/program tests the plans of the stacks.
import { cpSync, mkdirSync, readFileSync } from "node:fs";
import { basename, join } from "node:path";
import { afterAll, beforeAll, expect, test } from "vitest";
import { parse } from "yaml";
import { programDirectory } from "../../sandbox/places.js";
import { ProdStack } from "./prod-stack.js";

let prod: ProdStack;
beforeAll(async () => {
    prod = await ProdStack.make();
});
afterAll(() => prod.remove());

test("a stack has the values that all environments share, and its own values override them", async () => {
    const valuesOf = async () =>
        JSON.parse((await prod.config("--json")).stdout) as Record<string, { value: string }>;
    expect(await valuesOf()).toMatchObject({
        "quorum:engine": { value: "mysql" },
        "quorum:name": { value: "orders" },
        "quorum:replicas": { value: "5" },
    });
    await prod.config("set", "quorum:name", "payments");
    expect((await valuesOf())["quorum:name"]!.value).toBe("payments");
});

test("`pulumi new` creates a project with another name, and asks for the settings of a database", async () => {
    const template = join(prod.folder, "template");
    const isOurs = (path: string) => !["node_modules", "dist", ".git"].includes(basename(path));
    cpSync(programDirectory, template, { recursive: true, filter: isOurs });
    const made = join(prod.folder, "payments");
    mkdirSync(made);
    const answers = ["--name", "payments", "--stack", "test", "--config", "engine=postgresql"];
    const result = await prod.pulumi(made, "new", template, "--yes", ...answers);
    expect(result.exitCode, result.stderr).toBe(0);
    const read = (file: string) =>
        parse(readFileSync(join(made, file), "utf8")) as Record<string, unknown>;
    expect(read("Pulumi.yaml")).toMatchObject({
        name: "payments",
        main: "index.ts",
        config: { engine: { value: "mysql" } },
    });
    expect(read("Pulumi.yaml")).not.toHaveProperty("template");
    expect(read("Pulumi.test.yaml")["config"]).toEqual({
        "payments:engine": "postgresql",
        "payments:name": "orders",
        "payments:replicas": "3",
    });
});
