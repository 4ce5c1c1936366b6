// The form of the code base: which files import which, and the languages of the code in pods.
import { ESLint } from "eslint";
import { execaSync } from "execa";
import { existsSync, readFileSync } from "node:fs";
import path from "node:path";
import ts from "typescript";
import tseslint from "typescript-eslint";
import { describe, expect, test } from "vitest";
import { ROOT } from "../../lists.js";

const listing = ["ls-files", "--cached", "--others", "--exclude-standard"];
const FILES = execaSync("git", listing, { cwd: ROOT, lines: true }).stdout.filter((file) =>
    existsSync(path.join(ROOT, file)),
);
const textOf = (file: string) => readFileSync(path.join(ROOT, file), "utf8");

/** File -> the files among these that it imports, also if it only takes types from them. */
function importsOf(files: ReadonlyMap<string, string>): Map<string, string[]> {
    const resolved = (from: string, name: string) => {
        const stem = path.posix.join(path.posix.dirname(from), name).replace(/\.js$/, "");
        return [stem, `${stem}.ts`, `${stem}/index.ts`].find((each) => files.has(each)) ?? [];
    };
    return new Map(
        [...files].map(([file, text]) => [
            file,
            ts
                .preProcessFile(text, true, true)
                .importedFiles.filter(({ fileName }) => fileName.startsWith("."))
                .flatMap(({ fileName }) => resolved(file, fileName)),
        ]),
    );
}

function circlesIn(imports: ReadonlyMap<string, readonly string[]>): string[] {
    const done = new Set<string>();
    const visit = (file: string, way: readonly string[]): string[] => {
        if (way.includes(file)) return [[...way.slice(way.indexOf(file)), file].join(" > ")];
        if (done.has(file)) return [];
        done.add(file);
        return imports.get(file)!.flatMap((next) => visit(next, [...way, file]));
    };
    return [...imports.keys()].flatMap((file) => visit(file, []));
}

test("no files import one another in a circle", () => {
    const sources = FILES.filter((file) => file.endsWith(".ts"));
    expect(circlesIn(importsOf(new Map(sources.map((file) => [file, textOf(file)]))))).toEqual([]);
});

test("a circle is found through types, exports and folders", () => {
    const files = {
        "one.ts": 'import type { Two } from "./two.js";',
        "two.ts": 'export * from "./three";',
        "three/index.ts": 'await import("../one");',
    };
    expect(circlesIn(importsOf(new Map(Object.entries(files))))).toEqual([
        "one.ts > two.ts > three/index.ts > one.ts",
    ]);
});

test("components/ has at most 500 lines of shell, and no Python or plain JavaScript", () => {
    const files = FILES.filter((file) => file.startsWith("components/"));
    expect(files.filter((file) => /\.(py|[cm]?js)$/.test(file))).toEqual([]);
    const shell = files.filter((file) => file.endsWith(".sh")).map(textOf);
    expect(shell.join("").split("\n").length - 1).toBeLessThanOrEqual(500);
});

describe("lint", () => {
    const eslint = new ESLint({
        cwd: ROOT,
        overrideConfig: tseslint.configs.disableTypeChecked as ESLint.Options["overrideConfig"],
    });
    const refusals = async (file: string, name: string) => {
        const filePath = path.join(ROOT, "components", file);
        const [result] = await eslint.lintText(`export type * from "${name}";`, { filePath });
        return result!.messages.map(({ ruleId }) => ruleId);
    };

    test.each([
        ["pod/new.ts", "@pulumi/pulumi"],
        ["pod/agent/new.ts", "@pulumi/kubernetes"],
        ["pod/new.ts", "../../pods/engines"],
        ["pod/backup/migration/new.ts", "../../../engines/mysql/pod/plans"],
        ["pod/new.ts", "../plan/outside"],
        ["engines/mysql/pod/agent/new.ts", "@pulumi/pulumi"],
        ["engines/mysql/pod/new.ts", "../mysql"],
        ["engines/mysql/pod/agent/decide/new.ts", "../../../settings"],
        ["engines/mysql/pod/jobs/new.ts", "../../../engine"],
        ["engines/kaiwudb/pod/jobs/new.ts", "../../../cockroachdb/family"],
        ["engines/mysql/pod/jobs/new.ts", "../../../../rules/accept"],
        ["engines/mysql/new.ts", "../../rules/accept"],
    ])("keeps %s from importing %s", async (file, name) => {
        expect(await refusals(file, name)).toEqual(["no-restricted-imports"]);
    });

    test.each([
        ["pod/new.ts", "../plan/names"],
        ["engines/mysql/new.ts", "./pod/plans"],
        ["engines/mysql/pod/jobs/new.ts", "../plans"],
        ["engines/mysql/pod/jobs/new.ts", "../../../../pod/record"],
        ["engines/kaiwudb/pod/jobs/new.ts", "../../../cockroachdb/pod/plans"],
    ])("lets %s import %s", async (file, name) => {
        expect(await refusals(file, name)).toEqual([]);
    });
});
