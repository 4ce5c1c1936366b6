// One run of `make verify` or `make verify-gke`. It announces what it will do, asks, and removes what an earlier run left. Then it runs its
// lists, removes everything after each of them, and writes the page with the results.
import { execa } from "execa";
import { existsSync, mkdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import path from "node:path";
import { createInterface } from "node:readline/promises";
import { programDirectory } from "../../sandbox/places.js";
import { commit } from "../harness/runner/commit.js";
import type { Kubectl } from "../harness/pods/kubernetes.js";
import { sleep } from "../harness/pods/workload.js";
import { gather } from "./evidence.js";
import { End, runList } from "./list-run.js";
import type { List, Trial } from "./list.js";
import { pageOf, type Page } from "./page.js";
import { Refusal } from "./refusal.js";
import { counts, hasFailed, type Result } from "./result.js";
import { isAlive, kubeconfigOf, runningPulumi, type Workspace } from "./workspace.js";

/** A problem, and the command that solves it. */
export interface Remedy {
    readonly what: string;
    readonly command: string;
}

/** The parameters of a run. This file does not know on which cluster it runs. */
export interface Verification {
    readonly workspace: Workspace;
    readonly trial: Trial;
    readonly lists: readonly List[];
    /** Namespace of the database. */
    readonly namespace: string;
    readonly kubectl: Kubectl;
    /** What is created, checked and left out, and what it costs. */
    announcement(): Promise<string>;
    /** Starts what is needed before a stack can be created, and reports it. */
    start(report: Report): Promise<void>;
    /** Whether an earlier run left known resources. */
    isLeftBehind(): Promise<boolean>;
    /** The images that the cluster's nodes cannot pull. Default: this is not checked. */
    lacks?(end: AbortSignal): Promise<Remedy[]>;
    /** Removes everything. Resolves to what is still there. */
    removeAll(report: Report): Promise<Remedy[]>;
    /** The command that removes everything and does nothing else. */
    readonly removal: string;
    /** What happens to everything that is left, as a clause. */
    readonly consequence: string;
    /** The page's file in the checkout, and its content in addition to the results. */
    readonly page: Pick<Page, "title" | "command" | "facts" | "notes"> & { readonly file: string };
}

type Report = (line: string) => void;

const say: Report = (line) => console.log(line);

export const remedies = (all: readonly Remedy[]): string =>
    all.map(({ what, command }) => `  ${what}\n      ${command}`).join("\n");

/** Asks the user. On a cluster other than the sandbox nothing may be created unless a person at a terminal, or YES=1, agrees. */
async function isAgreed(yes: string): Promise<boolean> {
    if (yes !== "") return true;
    if (!process.stdin.isTTY) {
        say("\nNothing was created: there is no terminal for the question. YES=1 answers it.");
        return false;
    }
    const terminal = createInterface({ input: process.stdin, output: process.stdout });
    const answer = await terminal.question("\nBegin? (yes/no) ");
    terminal.close();
    if (/^y(es)?$/i.test(answer.trim())) return true;
    say("Nothing was created.");
    return false;
}

/** Removes everything and reports it. Resolves to false if something is still there. */
async function remove(verification: Verification): Promise<boolean> {
    const { consequence, removal } = verification;
    say("\nRemoving everything that was created.");
    const left = await verification.removeAll(say);
    say(
        left.length === 0
            ? "Everything that was created is removed."
            : `STILL THERE. It ${consequence}:\n${remedies(left)}\nTo remove all of it at once: ${removal}`,
    );
    return left.length === 0;
}

/** Writes the page with the results so far, so that it exists even if the rest fails. */
async function writePage(
    { page, lists, workspace, trial: { only } }: Verification,
    results: Page["lists"],
): Promise<void> {
    const { pulumi } = await workspace.runner();
    const version = await execa(pulumi.pulumi, ["version"], { env: pulumi.env, reject: false });
    const { file, facts, notes, ...rest } = page;
    const missing = lists.slice(results.length).map(({ title }) => `Not run: ${title}.`);
    const text = pageOf({
        ...rest,
        command: only === undefined ? rest.command : `${rest.command} ONLY='${only}'`,
        date: new Date().toISOString().slice(0, 10),
        commit: await commit(),
        facts: { ...facts, Pulumi: version.failed ? "" : version.stdout },
        notes: [...notes, ...missing],
        lists: results,
    });
    writeFileSync(path.join(programDirectory, file), text);
}

/**
 * Reserves the cluster, because two runs would remove each other's objects. Files that only this run needs, like the kubeconfig, are
 * deleted when it ends.
 */
function claim(workspace: Workspace): void {
    const { directory } = workspace;
    const file = path.join(directory, "run.pid");
    const other = existsSync(file) ? Number(readFileSync(file, "utf8")) : undefined;
    if (other !== undefined && isAlive(other)) {
        throw new Refusal(
            `Nothing was created. Another run works on this cluster (process ${other}): wait for it, or end it. ` +
                `If that process is not such a run, remove ${file}.`,
        );
    }
    mkdirSync(directory, { recursive: true });
    writeFileSync(file, `${process.pid}`);
    process.on("exit", () => {
        for (const each of [file, kubeconfigOf(workspace)]) rmSync(each, { force: true });
    });
}

/** The options from make. An option that was not given is empty. */
export interface Wishes {
    readonly only: string;
    readonly yes: string;
    readonly remove: string;
}

export async function verify(verification: Verification, wishes: Wishes): Promise<void> {
    const { workspace, consequence, removal } = verification;
    const onlyRemoves = wishes.remove !== "";
    if (!onlyRemoves) {
        say(await verification.announcement());
        if (!(await isAgreed(wishes.yes))) {
            process.exitCode = 1;
            return;
        }
    }
    claim(workspace);
    const { signal } = new End(`What is left ${consequence}: ${removal}`);
    await verification.start(say);
    while (runningPulumi(workspace) !== undefined) {
        say("An earlier run is still finishing its update.");
        await sleep(5000);
    }
    if (await verification.isLeftBehind()) {
        say("\nAn earlier run was interrupted. What it left is removed first.");
        process.exitCode = (await remove(verification)) ? 0 : 1;
    } else if (onlyRemoves) {
        say("There is nothing to remove.");
    }
    if (onlyRemoves) return;
    await requireAll(verification, signal);
    await run(verification, signal);
}

/** Throws if a run cannot begin. Removes what the check itself has created before that. */
async function requireAll(verification: Verification, end: AbortSignal): Promise<void> {
    if (!verification.lacks) return;
    const lacking = await verification.lacks(end);
    if (lacking.length === 0 && !end.aborted) return;
    await remove(verification);
    throw new Refusal(
        end.aborted
            ? "\nStopped."
            : `\nNothing was checked. The nodes cannot pull these images:\n${remedies(lacking)}`,
    );
}

async function run(verification: Verification, end: AbortSignal): Promise<void> {
    const { workspace, trial, lists, kubectl, namespace, page } = verification;
    const results: Page["lists"][number][] = [];
    const isStopped = () => end.aborted;
    let isGone = true;
    for (const list of lists) {
        if (isStopped() || !isGone) break;
        const result = await runList(list, trial, workspace, end);
        // The results of a list that was stopped in the middle say nothing about the database.
        if (!isStopped()) {
            const evidence = await gather(kubectl, namespace, hasFailed(result));
            results.push({ result, evidence });
            await writePage(verification, results);
        }
        isGone = await remove(verification);
    }
    // The removal was promised, too.
    const removed: Result = {
        promise: "everything is removed",
        outcome: isGone ? "kept" : "broken",
    };
    const total = counts([...results.flatMap(({ result }) => result.results), removed]);
    if (results.length > 0) say(`\nThe page with the results: ${page.file}`);
    say(`\n${isStopped() ? "Stopped. " : ""}${total.text}`);
    process.exitCode = total.hasFailed || isStopped() ? 1 : 0;
}
