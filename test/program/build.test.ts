// The built package: it loads, and it contains everything that a cluster's objects are made of. Node.js alone loads it, as in a
// program that depends on it.
import { execa } from "execa";
import { mkdtempSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import path from "node:path";
import { afterAll, beforeAll, expect, test } from "vitest";
import { ENGINE_NAMES } from "../../components/specification/spec.js";

const ROOT = path.resolve(import.meta.dirname, "../..");
const folder = mkdtempSync(path.join(tmpdir(), "quorum-build-"));
afterAll(() => rmSync(folder, { recursive: true }));

/** Prints the files that the pods of each engine's cluster mount. The first argument is the folder of the components. */
const PROGRAM = `
    const load = (module) => require(require("path").join(process.argv[1], module));
    const { acceptSpec } = load("index");
    const [{ factsOf }, { planOf }] = [load("plan/facts"), load("plan/topology")];
    const files = ${JSON.stringify(ENGINE_NAMES)}.map((name) => {
        const { engine, spec } = acceptSpec({ name: "orders", engine: name, zones: ["a", "b", "c"] });
        const facts = factsOf({ ...spec, backup: engine.backup && {} }, planOf(spec, engine.roles));
        return [name, load("engines/files").fileSetsOf(engine, facts)];
    });
    console.log(JSON.stringify(Object.fromEntries(files)));
`;

async function filesOf(components: string, ...options: string[]): Promise<Record<string, object>> {
    const { stdout } = await execa("node", [...options, "-e", PROGRAM, components], {
        cwd: ROOT,
        env: { NODE_PATH: path.join(ROOT, "node_modules") },
    });
    return JSON.parse(stdout) as Record<string, object>;
}

beforeAll(() => execa("npm", ["run", "build", "--", "--outDir", folder], { cwd: ROOT }), 600_000);

test(
    "the built package makes the same files for pods as its sources",
    { timeout: 300_000 },
    async () => {
        const built = await filesOf(path.join(folder, "components"));
        expect(Object.keys(built).sort()).toEqual([...ENGINE_NAMES].sort());
        expect(built).toEqual(await filesOf(path.join(ROOT, "components"), "--import", "tsx"));
    },
);

test("every file that package.json exports exists", () => {
    const { exports } = JSON.parse(readFileSync(path.join(ROOT, "package.json"), "utf8")) as {
        exports: Record<string, Record<string, string>>;
    };
    for (const file of Object.values(exports["."]!)) {
        expect(file).toMatch(/^\.\/dist\//);
        expect(readFileSync(path.join(folder, file.replace("./dist/", "")), "utf8")).not.toBe("");
    }
});
