// The package that `npm pack` makes, installed outside of the checkout and used by programs of both module kinds. Its dependencies are
// links to those of the checkout, so no registry is needed.
import { execa } from "execa";
import {
    cpSync,
    existsSync,
    mkdirSync,
    mkdtempSync,
    readFileSync,
    rmSync,
    writeFileSync,
} from "node:fs";
import { tmpdir } from "node:os";
import { join, resolve } from "node:path";
import ts from "typescript";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { z } from "zod";
import { DRIVERS } from "../../components/engines/bundle.js";
import { specSchema } from "../../components/specification/spec.js";
import type { Part } from "../../scripts/describe-keys.js";
import { NOTICES, packagesIn } from "../../scripts/notices.js";
import { runProgram } from "../../sandbox/pulumi-engine/index.js";
import { installPackage } from "../library/package.js";

const ROOT = resolve(import.meta.dirname, "../..");
const MINUTES = 60_000;

const folder = mkdtempSync(join(tmpdir(), "quorum-package-"));
afterAll(() => rmSync(folder, { recursive: true }));

let packed: string[];
beforeAll(async () => {
    packed = await installPackage(folder);
}, 10 * MINUTES);

test("the package has what programs need, and neither sources nor tests", () => {
    const outside = packed.filter((path) => !path.startsWith("dist/"));
    expect(outside.sort()).toEqual([
        "CHANGELOG.md",
        "LICENSE",
        "PulumiPlugin.yaml",
        "README.md",
        "cli/quorum.cjs",
        "package.json",
    ]);
    // Users build this image.
    const image = "dist/components/engines/yugabytedb/kine/";
    expect(packed).toContain(`${image}Dockerfile`);
    const built = packed.filter((path) => path.startsWith("dist/") && !path.startsWith(image));
    const kinds = new Set(built.map((path) => /((\.d)?\.)?\w+$/.exec(path)![0]));
    expect([...kinds].sort()).toEqual([".d.ts", ".js", ".json", ".sh", ".txt", "passwd"]);
    expect(packed).toContain("dist/components/engines/mysql/pod/scripts/serve.sh");
    // @quorum-db/quorum/automation runs this file.
    expect(packed).toContain("dist/index.js");
});

test("the package has the licences of what it bundles for previews, for the command and for pods", () => {
    const notices = readFileSync(
        join(folder, "node_modules/@quorum-db/quorum/dist", NOTICES),
        "utf8",
    );
    const names = packagesIn(notices).map((each) => each.slice(0, each.lastIndexOf("@")));
    const some = ["zod", "@kubernetes/client-node", "commander", "@peculiar/asn1-x509", ...DRIVERS];
    expect(names).toEqual(expect.arrayContaining(some));
    expect(names).not.toContain("esbuild");
});

test("the package is a plugin and the checkout is not, because `pulumi plugin install` refuses a folder that is also a program", () => {
    const plugin = readFileSync(
        join(folder, "node_modules/@quorum-db/quorum/PulumiPlugin.yaml"),
        "utf8",
    );
    expect(plugin).toBe(
        'runtime:\n  name: nodejs\n  options:\n    typescript: false\nrequiredPulumiVersion: ">=3.238.0"\n',
    );
    expect(existsSync(join(ROOT, "PulumiPlugin.yaml"))).toBe(false);
});

test.each([
    ["commonjs", "preview"],
    ["esm", "up"],
])("a program of ten lines, %s: %s", async (kind, command) => {
    const program = join(folder, kind);
    cpSync(join(import.meta.dirname, "fixtures", kind), program, { recursive: true });
    const result = await runProgram({ program, config: {}, preview: command === "preview" });
    expect(result.messages.filter(({ text }) => !text.includes("every pod of the"))).toEqual([]);
    expect(result.exitCode).toBe(0);
    const members = result.resources.filter(({ type }) => type === "quorum:index:Member");
    expect(members.map(({ name }) => name).sort()).toEqual(
        ["billing", "shop"].flatMap((name) => ["a", "b", "c"].map((zone) => `${name}-${zone}-0`)),
    );
    expect(Object.keys(result.outputs).sort()).toEqual(["billingConnection", "shopConnection"]);
});

test(
    "@quorum-db/quorum/automation works in both kinds of programs",
    { timeout: 5 * MINUTES },
    async () => {
        const run = (...args: string[]) => execa("node", args, { cwd: folder });
        const required = await run("-p", "typeof require('@quorum-db/quorum/automation').deploy");
        const program =
            "import { deploy } from '@quorum-db/quorum/automation'; console.log(typeof deploy)";
        const imported = await run("--input-type=module", "-e", program);
        expect([required.stdout, imported.stdout]).toEqual(["function", "function"]);
    },
);

/** The first program on a page of the documentation. */
const exampleIn = (page: string): string =>
    /```ts\n(.*?)```/s.exec(readFileSync(join(ROOT, "docs", page), "utf8"))![1]!;

// The settings of Pulumi's template `typescript`: the first since 2026, and the second before. Neither template sets skipLibCheck, so the
// compiler reads all declarations that the package leads to.
describe.each([
    ["nodenext", "nodenext"],
    ["commonjs", "node"],
])("a project from Pulumi's template, module %s, moduleResolution %s", (module, resolution) => {
    const project = join(folder, `typescript-${resolution}`);
    const compilerOptions = {
        ...{ strict: true, target: "es2020", module, moduleResolution: resolution },
        ...{ experimentalDecorators: true, noImplicitReturns: true, outDir: "bin" },
        // The older template came with TypeScript 5, and version 6 deprecates its resolution.
        ignoreDeprecations: "6.0",
    };
    beforeAll(() => {
        mkdirSync(project);
        const wrong = `
            // @ts-expect-error there is no such engine
            new DatabaseCluster("shop", { engine: "oracle", zones, kubernetes });`;
        writeFileSync(join(project, "index.ts"), exampleIn("library.md") + wrong);
        writeFileSync(join(project, "service.ts"), exampleIn("automation.md"));
        writeFileSync(join(project, "tsconfig.json"), JSON.stringify({ compilerOptions }));
    });

    test("its own tsc accepts the documentation's examples", async () => {
        const tsc = join(ROOT, "node_modules/.bin/tsc");
        const run = await execa(tsc, ["--noEmit"], { cwd: project, reject: false });
        expect(run.stdout).toBe("");
    });

    test("the editor has a text for every argument", () => {
        const texts = hoverTexts(join(project, "hover.ts"), compilerOptions);
        expect(Object.keys(texts).filter((key) => texts[key] === "")).toEqual([]);
        expect(texts["replicas"]).toBe(
            "Number of members.\n\nChanging it later: members join, or leave after their data was moved.\n@default 3",
        );
        // These arguments may be outputs, and have their own types.
        expect(texts["storage"]).toBe("The members' disks.");
        expect(texts["access.clients.addresses"]).toMatch(
            /\n@default {}\n@example { write: ".*" }$/,
        );
    });
});

/** For each argument of the component, the text that TypeScript's language service shows in a program. */
function hoverTexts(file: string, compilerOptions: object): Readonly<Record<string, string>> {
    const { properties } = z.toJSONSchema(specSchema, { io: "input" }) as Part;
    const all = literalOf({
        properties: { ...properties, kubernetes: {}, wording: {} },
    });
    writeFileSync(
        file,
        `import type { DatabaseClusterArgs } from "@quorum-db/quorum";\nexport const all: Required<DatabaseClusterArgs> = ${all};`,
    );
    const { options } = ts.convertCompilerOptionsFromJson(compilerOptions, folder);
    const service = ts.createLanguageService({
        ...ts.createCompilerHost(options),
        writeFile: () => undefined,
        getCurrentDirectory: () => folder,
        getCompilationSettings: () => options,
        getScriptFileNames: () => [file],
        getScriptVersion: () => "1",
        getScriptSnapshot: (name) => ts.ScriptSnapshot.fromString(readFileSync(name, "utf8")),
    });
    // No argument is missing, and there are no others.
    expect(service.getSemanticDiagnostics(file).map(({ messageText }) => messageText)).toEqual([]);
    const texts: Record<string, string> = {};
    const read = (node: ts.Node, path: readonly string[]) => {
        const place = [...path];
        if (ts.isPropertyAssignment(node) && ts.isStringLiteral(node.name)) {
            place.push(node.name.text);
            const shown = service.getQuickInfoAtPosition(file, node.name.getStart());
            const tags = (shown?.tags ?? []).map(
                ({ name, text }) => `\n@${name} ${ts.displayPartsToString(text)}`,
            );
            texts[place.join(".")] = [ts.displayPartsToString(shown?.documentation), ...tags].join(
                "",
            );
        }
        node.forEachChild((child) => {
            read(child, place);
        });
    };
    read(service.getProgram()!.getSourceFile(file)!, []);
    return texts;
}

/** Source code with every key of a schema. */
function literalOf({ properties, items, additionalProperties }: Part): string {
    if (properties) {
        const keys = Object.entries(properties);
        return `{ ${keys.map(([key, part]) => `"${key}": ${literalOf(part)}`).join()} }`;
    }
    if (items) {
        return `[${literalOf(items)}]`;
    }
    return additionalProperties ? `{ ["any"]: ${literalOf(additionalProperties)} }` : "null!";
}
