// The record of the whole lists: the last result of each test file and benchmark. It is committed, and docs/conformance.md is made from it.
import { execa } from "execa";
import { existsSync, readFileSync, renameSync, writeFileSync } from "node:fs";
import path from "node:path";
import { BENCHMARKS, filesOf, LISTS, ROOT } from "../lists.js";

export interface Counts {
    passed: number;
    failed: number;
    skipped: number;
}

export interface Result extends Counts {
    /** Followed by `+` if the checkout had uncommitted changes. */
    readonly commit: string;
    /** Its end, as in ISO 8601. */
    readonly time: string;
    readonly seconds: number;
    /** Whether it has both failed and passed on this commit. */
    readonly isFlaky?: true;
    /** The commit on which it has failed, while the result is of uncommitted changes to that commit. */
    readonly failedOn?: string;
}

/** File -> its last result. */
export type Results = Readonly<Partial<Record<string, Result>>>;

/** List -> its files. */
export const RECORDED: Readonly<Record<string, readonly string[]>> = {
    ...Object.fromEntries(LISTS.map((list) => [list.name, filesOf(list)])),
    benchmarks: BENCHMARKS.map((name) => `bench/${name}.ts`),
};

const FILE = path.join(ROOT, "docs/conformance.json");

export const readResults = (): Results =>
    existsSync(FILE) ? (JSON.parse(readFileSync(FILE, "utf8")) as Results) : {};

/**
 * The result that the record keeps. A success counts only if the run was whole: some test ran, and the machine lacked nothing. And a
 * second try does not erase a failure.
 */
export function laterResult(
    old: Result | undefined,
    next: Result,
    isWhole: boolean,
): Result | undefined {
    if (next.failed === 0 && !isWhole) return old;
    const failedOn = old?.failedOn ?? (isGreen(old) ? undefined : old?.commit);
    if (failedOn === undefined || failedOn.endsWith("+")) return next;
    if (next.commit === `${failedOn}+`) return { ...next, failedOn };
    return next.commit === failedOn && next.failed === 0 ? { ...next, isFlaky: true } : next;
}

export const isGreen = (result: Result | undefined): boolean =>
    result?.failed === 0 && !result.isFlaky;

/** A pass with uncommitted changes does not count: a second try on these is not known as one. */
const isCommittedPass = (result: Result | undefined): result is Result =>
    isGreen(result) && !result!.commit.endsWith("+");

/** What users get: the sources of the package and of the program, their build, and the versions of their dependencies. */
const PRODUCT = [
    ...["components/", "automation/", "cli/", "index.ts", "Pulumi.yaml", "package", "tsconfig"],
    ...["build", "bundle-libraries", "describe-keys", "load-typescript", "notices"].map(
        (name) => `scripts/${name}.`,
    ),
];

/** The file, and those that may hold its assertions: its direct imports from test/ and bench/, and the page of a tutorial. */
function sourcesOf(file: string): string[] {
    const imports = [
        ...readFileSync(path.join(ROOT, file), "utf8").matchAll(/ from "(\..*)\.js";/g),
    ]
        .map(([, name]) => path.join(path.dirname(file), `${name!}.ts`))
        .filter((name) => /^(test|bench)\//.test(name));
    return [file, ...imports, file.replace(/^test(\/tutorials\/.*)\.test\.ts$/, "docs$1.md")];
}

/**
 * The files without a pass on the present code. A pass counts until the product or one of the file's own sources changes. A change of the
 * sandbox does not end it. A pass on a commit that the checkout lacks does not count.
 */
export async function unprovenFiles(results = readResults(), checkout = ROOT): Promise<string[]> {
    const passes = Object.values(results).filter(isCommittedPass);
    const changesSince = new Map<string, string[]>();
    for (const commit of new Set(passes.map(({ commit }) => commit))) {
        const diff = ["diff", "--name-only", "--no-renames", commit, "--"];
        const { failed, stdout } = await execa("git", diff, {
            cwd: checkout,
            reject: false,
            lines: true,
        });
        if (!failed) changesSince.set(commit, stdout);
    }
    return Object.values(RECORDED)
        .flat()
        .filter((file) => {
            const result = results[file];
            const changes = isCommittedPass(result) && changesSince.get(result.commit);
            if (!changes) return true;
            const starts = [...PRODUCT, ...sourcesOf(file)];
            return changes.some((name) => starts.some((start) => name.startsWith(start)));
        });
}

/**
 * Which of the files that an unfinished run has passed need not run again. Another run may have failed one since then, or the code may have
 * changed. A pass with uncommitted changes counts until they are committed.
 */
export async function stillPassed(
    files: readonly string[],
    results = readResults(),
    checkout = ROOT,
): Promise<string[]> {
    if (files.length === 0) return [];
    const [present, unproven] = [await commit(checkout), await unprovenFiles(results, checkout)];
    return files.filter(
        (file) =>
            !unproven.includes(file) ||
            (isGreen(results[file]) && results[file]!.commit === present),
    );
}

/** Adds a result, and drops those of files that no longer exist. Each result has a line, so that Git can merge two records. */
export function addResult(name: string, result: Result, isWhole: boolean): void {
    const old = readResults();
    const all = { ...old, [name]: laterResult(old[name], result, isWhole) };
    const lines = Object.values(RECORDED)
        .flat()
        .filter((file) => all[file])
        .map((file) => `  "${file}": ${JSON.stringify(all[file])}`);
    writeFileSync(`${FILE}.part`, `{\n${lines.join(",\n")}\n}\n`);
    renameSync(`${FILE}.part`, FILE);
}

const git = async (args: readonly string[], cwd = ROOT): Promise<string> =>
    (await execa("git", args, { cwd, reject: false })).stdout;

/** The last commit that has changed more than the records, followed by `+` if the checkout has further such changes. */
export async function commit(checkout = ROOT): Promise<string> {
    const tested = ["--", ".", ":!docs/conformance*", ":!docs/benchmarks*"];
    const last = await git(["log", "-1", "--format=%h", ...tested], checkout);
    return (await git(["status", "--porcelain", ...tested], checkout)) === "" ? last : `${last}+`;
}

/** The results of some files, the oldest first. */
export const resultsOf = (files: readonly string[], results: Results): Result[] =>
    files
        .flatMap((file) => results[file] ?? [])
        .sort((one, other) => one.time.localeCompare(other.time));

/** How old and how complete the record is, as a sentence. */
export async function ageOfRecord(): Promise<string> {
    const files = Object.values(RECORDED).flat();
    const found = resultsOf(files, readResults());
    const proven = files.length - (await unprovenFiles()).length;
    const green = `${found.filter(isGreen).length} of ${files.length} files are green in docs/conformance.md, ${proven} of them on the present code.`;
    const [oldest] = found;
    if (!oldest) return green;
    const behind = await git(["rev-list", "--count", `${oldest.commit.replace("+", "")}..HEAD`]);
    return `${green} Its oldest result is of ${oldest.time.slice(0, 10)}${behind && `, ${behind} commits ago`}.`;
}
