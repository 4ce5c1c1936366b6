// Runs a list of tests (list.ts) in a separate process. That process does not receive the terminal's Ctrl-C, because a killed Pulumi loses
// track of what it was creating. To end a list, this process interrupts Pulumi, waits for it, and then ends the list.
import { execa } from "execa";
import { existsSync, readFileSync, rmSync } from "node:fs";
import path from "node:path";
import { programDirectory } from "../../sandbox/places.js";
import { sleep } from "../harness/pods/workload.js";
import { REPORTER } from "../harness/runner/outcome.js";
import { TRIAL_VARIABLE, type List, type Trial } from "./list.js";
import { CONFIG } from "./promises.js";
import { listResult, type ListResult, type Report } from "./result.js";
import { isAlive, runningPulumi, type Workspace } from "./workspace.js";

/** How long a list may take to end by itself after its update was cancelled. */
const PATIENCE = 60_000;

/** Listens for Ctrl-C, a closed terminal and `kill`. The first signal ends the list, and a second one also ends the removal. */
export class End {
    private readonly controller = new AbortController();

    /** `leftovers` is a sentence about what is left after the second signal. */
    public constructor(leftovers: string) {
        for (const name of ["SIGINT", "SIGTERM", "SIGHUP"] as const) {
            process.on(name, () => {
                if (this.signal.aborted) {
                    console.log(`\nStopped. ${leftovers}`);
                    process.exit(130);
                }
                console.log(
                    "\nStopping. After that everything is removed. A second signal stops at once, and removes nothing.",
                );
                this.controller.abort();
            });
        }
    }

    public get signal(): AbortSignal {
        return this.controller.signal;
    }
}

/** Interrupts every Pulumi command that the list still starts. Kills the list if it has not ended one minute after the last command. */
async function endGently(list: number, workspace: Workspace): Promise<void> {
    const told = new Set<number>();
    let quietSince = Date.now();
    while (isAlive(list) && Date.now() - quietSince < PATIENCE) {
        const pulumi = runningPulumi(workspace);
        if (pulumi !== undefined) {
            // After one signal Pulumi finishes the steps in progress. After a second one it drops them.
            if (!told.has(pulumi)) process.kill(pulumi, "SIGINT");
            told.add(pulumi);
            quietSince = Date.now();
        }
        await sleep(500);
    }
    if (isAlive(list)) process.kill(-list, "SIGKILL");
}

export async function runList(
    list: List,
    trial: Trial,
    workspace: Workspace,
    end: AbortSignal,
): Promise<ListResult> {
    const report = path.join(workspace.directory, "report.json");
    rmSync(report, { force: true });
    const running = execa(
        process.execPath,
        [
            ...[path.join(programDirectory, "node_modules/vitest/vitest.mjs"), "run", list.file],
            ...["--config", CONFIG, "--reporter=verbose", `--reporter=${REPORTER}`],
            `--outputFile.json=${report}`,
        ],
        {
            env: { [TRIAL_VARIABLE]: JSON.stringify(trial) },
            stdio: ["ignore", "inherit", "inherit"],
            detached: true,
            reject: false,
        },
    );
    const endings: Promise<void>[] = [];
    end.addEventListener("abort", () => endings.push(endGently(running.pid!, workspace)));
    await running;
    await Promise.all(endings);
    // A killed list has left no report.
    const said = existsSync(report)
        ? (JSON.parse(readFileSync(report, "utf8")) as Report)
        : undefined;
    return listResult(list, said);
}
