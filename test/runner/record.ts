// The record of the whole lists: the last result of each test file and benchmark. It is committed, and docs/conformance.md is made from it.
import { execa } from "execa";
import { existsSync, readdirSync, readFileSync, renameSync, writeFileSync } from "node:fs";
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
    /** Whether it has both failed and passed on the same code. */
    readonly isFlaky?: true;
    /** The commit on which it has failed, while the result is of uncommitted changes. */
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

/** The commit of a failure that no pass has cleared yet. A failure with uncommitted changes says nothing about a commit. */
function failedOn(result: Result | undefined): string | undefined {
    const commit = result?.failedOn ?? (isGreen(result) ? undefined : result?.commit);
    return commit?.endsWith("+") ? undefined : commit;
}

/**
 * The result that the record keeps. A success counts only if the run was whole: some test ran, and the machine lacked nothing. And a
 * second try does not erase a failure, unless `mayBeFixed`.
 */
export function laterResult(
    old: Result | undefined,
    next: Result,
    { isWhole, mayBeFixed }: Record<"isWhole" | "mayBeFixed", boolean>,
): Result | undefined {
    if (next.failed === 0 && !isWhole) return old;
    const commit = failedOn(old);
    if (commit === undefined) return next;
    if (next.commit.endsWith("+")) return { ...next, failedOn: commit };
    return next.failed === 0 && !mayBeFixed ? { ...next, isFlaky: true } : next;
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

/** Matches the programs and data that tests use without an import. Any file may depend on them. */
const FIXTURE = /^examples\/|^test\/(.*\/fixtures\/|.*(?<!\.ts)$)/;

const READING_LISTS = ["unit", "program", "site"];

/** For Git: all files except those that a run writes. */
const TESTED = ["--", ".", ":!docs/conformance*", ":!docs/benchmarks*"];

const importsOf = (file: string): string[] =>
    [...readFileSync(path.join(ROOT, file), "utf8").matchAll(/(?: from |import\()"(\.[^"]*)\.js"/g)]
        .map(([, name]) => path.join(path.dirname(file), `${name!}.ts`))
        .filter((name) => /^(test|bench)\//.test(name) && existsSync(path.join(ROOT, name)));

/** The pages whose commands a file runs. Their paths end a string in it. */
const pagesOf = (file: string): string[] =>
    readFileSync(path.join(ROOT, file), "utf8").match(/docs\/[\w/-]+\.md(?=["`]\s*[,)])/g) ?? [];

/** The files of `make verify` and `make verify-gke`. Their tests start them as programs. */
const programsOf = (file: string): string[] =>
    (/\/verify(-gke)?\.test\.ts$/.test(file) ? ["test/verify", "test/verify-gke"] : []).flatMap(
        (folder) =>
            readdirSync(path.join(ROOT, folder))
                .filter((name) => name.endsWith(".ts"))
                .map((name) => `${folder}/${name}`),
    );

/** What a file's result depends on: the product, the Makefile, and all in test/, bench/ and docs/ that the file imports, starts or reads. */
function sourcesOf(file: string): string[] {
    // These read pages, scripts and workflows. The empty text is the start of every path.
    if (READING_LISTS.some((list) => RECORDED[list]!.includes(file))) return [""];
    const files = new Set([file, ...programsOf(file)]);
    for (const each of files) for (const name of importsOf(each)) files.add(name);
    return [
        ...PRODUCT,
        "Makefile",
        ...files,
        ...[...files].flatMap(pagesOf),
        file.replace(/^test(\/tutorials\/.*)\.test\.ts$/, "docs$1.md"),
        ...(file.startsWith("bench/") ? ["bench/main.ts"] : []),
        ...(file.endsWith("/workflow.test.ts") ? [".github/"] : []),
    ];
}

/** The files that differ from a commit; `undefined` if the checkout lacks the commit. */
async function changesSince(commit: string, checkout: string): Promise<string[] | undefined> {
    const diff = ["diff", "--name-only", "--no-renames", commit, ...TESTED];
    const { failed, stdout } = await execa("git", diff, {
        cwd: checkout,
        reject: false,
        lines: true,
    });
    return failed ? undefined : stdout;
}

const touches = (changes: readonly string[] | undefined, starts: readonly string[]): boolean =>
    changes?.some((name) => FIXTURE.test(name) || starts.some((start) => name.startsWith(start))) ??
    true;

/** Whether something that can cure a file's last failure has changed since: one of its sources, or the sandbox. */
export async function mayBeFixed(
    file: string,
    result: Result | undefined,
    checkout = ROOT,
): Promise<boolean> {
    const commit = failedOn(result);
    return (
        commit === undefined ||
        touches(await changesSince(commit, checkout), [...sourcesOf(file), "sandbox/"])
    );
}

/**
 * The files without a pass on the present code. A pass counts until one of the file's sources changes. A change of the
 * sandbox does not end it. A pass on a commit that the checkout lacks does not count.
 */
export async function unprovenFiles(results = readResults(), checkout = ROOT): Promise<string[]> {
    const passes = Object.values(results).filter(isCommittedPass);
    const changes = new Map<string, string[] | undefined>();
    for (const commit of new Set(passes.map(({ commit }) => commit)))
        changes.set(commit, await changesSince(commit, checkout));
    return Object.values(RECORDED)
        .flat()
        .filter((file) => {
            const result = results[file];
            return !isCommittedPass(result) || touches(changes.get(result.commit), sourcesOf(file));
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
export async function addResult(name: string, result: Result, isWhole: boolean): Promise<void> {
    const old = readResults();
    const run = { isWhole, mayBeFixed: await mayBeFixed(name, old[name]) };
    const all = { ...old, [name]: laterResult(old[name], result, run) };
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
    const last = await git(["log", "-1", "--format=%h", ...TESTED], checkout);
    return (await git(["status", "--porcelain", ...TESTED], checkout)) === "" ? last : `${last}+`;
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
