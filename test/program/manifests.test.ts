// The exact manifests of each engine and layout, as golden files for review: one member, the membership job, the roles and the Services.
// A change of these files shows what every existing cluster would get.
// The tests do not prove that an API server accepts the manifests: test/pods does.
import { describe, expect, test } from "vitest";
import { runProgram, type RunResult } from "../../sandbox/pulumi-engine/index.js";
import type { Tree } from "../../sandbox/pulumi/property-tree.js";
import { GKE, ON_GKE } from "./google.js";
import { differenceText, manifestsOf, wholeText, withoutHashes } from "./manifests.js";

const MULTI_ZONE = { zones: '["a","b","c"]' };
const SINGLE_ZONE = {
    zones: '["a"]',
    storage: '{"driver":"local","nodes":{"a":["node-1","node-2","node-3"]}}',
};

/**
 * All URNs, as a tree. A URN is an object's identity: if it changes, Pulumi creates a new object and deletes the old one. So a changed line
 * here deletes that object in every existing stack. It must not be an object that holds data.
 */
function tree({ resources }: RunResult): string {
    const paths = resources.map(({ urn }) => {
        const [, , types, name] = urn.split("::");
        return [...types!.split("$").map((type) => type.replace(/^kubernetes:/, "")), name!].join(
            " ",
        );
    });
    return `${paths.map(withoutHashes).sort().join("\n")}\n`;
}

const LAYOUTS = { "multi-zone": MULTI_ZONE, "single-zone": SINGLE_ZONE, gke: GKE };
type Layout = keyof typeof LAYOUTS;

const ENGINES = {
    "mysql-group": { engine: "mysql" },
    "mysql-async": { engine: "mysql", replication: "async" },
    postgresql: { engine: "postgresql" },
    mongodb: { engine: "mongodb" },
    yugabytedb: { engine: "yugabytedb" },
    cockroachdb: { engine: "cockroachdb" },
    kaiwudb: { engine: "kaiwudb" },
};
type Name = keyof typeof ENGINES;

/** Engines whose manifests are stored as differences from a related engine, for each layout. */
const RELATIVES: Partial<Record<Name, Name>> = {
    "mysql-async": "mysql-group",
    kaiwudb: "cockroachdb",
};

const runs = new Map<string, Promise<RunResult>>();
function run(name: Name, layout: Layout): Promise<RunResult> {
    const key = `${name}.${layout}`;
    const config = { name: "orders", ...ENGINES[name], ...LAYOUTS[layout] };
    const result = runs.get(key) ?? runProgram({ config, ...ON_GKE });
    runs.set(key, result);
    return result;
}

/**
 * The first layout of an engine is stored whole, and the others as differences. So a change of all layouts appears only once in a review.
 */
async function expectManifests(name: Name, layout: Layout): Promise<void> {
    const relative = RELATIVES[name];
    const manifests = manifestsOf(await run(name, layout));
    if (relative === undefined && layout === "multi-zone") {
        await expect(wholeText(manifests)).toMatchFileSnapshot(`golden/${name}.${layout}.yaml`);
        return;
    }
    const [baseName, baseLayout] =
        relative === undefined ? ([name, "multi-zone"] as const) : ([relative, layout] as const);
    const base = manifestsOf(await run(baseName, baseLayout));
    const heading = `# Differences from ${baseName}.${baseLayout} (manifests.ts explains the format)\n`;
    const difference = differenceText(base, manifests) || "  none\n";
    await expect(heading + difference).toMatchFileSnapshot(`golden/${name}.${layout}.diff`);
}

describe.each(Object.keys(ENGINES) as Name[])("%s", (name) => {
    test.each(Object.keys(LAYOUTS) as Layout[])("%s", async (layout) => {
        const result = await run(name, layout);
        expect(result.exitCode).toBe(0);
        // The platform differs in the same way for every engine.
        if (layout !== "gke" || name === "mongodb") {
            await expectManifests(name, layout);
        }
        await expect(tree(result)).toMatchFileSnapshot(`golden/${name}.${layout}.urns`);
    });
});

test("different lists never have the same differences from a third", () => {
    const elements: Tree[] = ["a", { name: "x", value: 0 }, { name: "x", value: 1 }, { name: "y" }];
    const longer = (lists: Tree[][]) =>
        lists.flatMap((list) => elements.map((element) => [...list, element]));
    const one = longer([[]]);
    const two = longer(one);
    const lists: Tree[][] = [[], ...one, ...two, ...longer(two)];
    for (const base of lists) {
        const texts = lists.map((list) => differenceText({ it: { list: base } }, { it: { list } }));
        expect(new Set(texts).size).toBe(lists.length);
    }
});
