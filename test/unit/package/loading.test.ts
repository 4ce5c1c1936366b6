// The cost of checking a specification: programs that only do that do not load the SDK for Kubernetes. The module is loaded by Node.js
// alone, because a test runner loads files of its own.
import { execa } from "execa";
import path from "node:path";
import { expect, test } from "vitest";

const ROOT = path.resolve(import.meta.dirname, "../../..");

/** Prints all files that are loaded with the module of the first argument. */
const PROGRAM = `
    require(process.argv[1]);
    console.log(JSON.stringify(Object.keys(require.cache)));
`;

test("checking a specification loads nothing of @pulumi/kubernetes", async () => {
    const accept = path.join(ROOT, "components/rules/accept");
    const { stdout } = await execa("node", ["--import", "tsx", "-e", PROGRAM, accept], {
        cwd: ROOT,
    });
    const files = JSON.parse(stdout) as string[];
    const loadedOf = (name: string) => files.filter((file) => file.includes(`/${name}/`));
    // The list has the module itself, and the packages that it loads.
    expect(files).toContain(`${accept}.ts`);
    expect(loadedOf("node_modules/@pulumi/pulumi")).not.toEqual([]);
    expect(loadedOf("node_modules/@pulumi/kubernetes")).toEqual([]);
});
