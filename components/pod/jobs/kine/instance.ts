// One process of Kine, and the signs that it serves wrong data or none.

import { type ChildProcess, spawn } from "node:child_process";
import { createInterface } from "node:readline";
import type { KineInstancePlan } from "../../plans";
import type { Clock } from "../../wait";
import { LEAST_JUMP } from "./generation";

/** How long Kine may hold connections without a query for new rows, in seconds. All of its watches are silent meanwhile. */
const STALL_SECONDS = 20;

/** Kine logs this when it gives up waiting for revisions (pkg/logstructured/sqllog, poll). */
const SKIPPED = /"GAP .*, revision=(\d+), delete=\w+, next=(\d+)"/;

export class Instance {
    /** Resolves when the process has ended, and its log is read. */
    public readonly ended: Promise<void>;
    /** Whether its watches went on in a later generation. Their clients would not list again. */
    public hasCrossed = false;
    private readonly process: ChildProcess;
    private polls: { readonly at: number; readonly count?: string | undefined };

    public constructor(
        private readonly plan: KineInstancePlan,
        endpoint: string,
        private readonly clock: Clock,
    ) {
        const [program, ...args] = plan.command;
        // Kine takes the endpoint, which has the password, from an argument or from the environment (pkg/app/app.go).
        const env = { ...process.env, KINE_ENDPOINT: endpoint };
        this.process = spawn(program!, args, { env, stdio: ["ignore", "inherit", "pipe"] });
        this.ended = new Promise((resolve) => this.process.once("close", () => resolve()));
        this.polls = { at: clock.now() };
        createInterface(this.process.stderr!).on("line", (line) => {
            process.stderr.write(`${line}\n`);
            const [, found, awaited] = SKIPPED.exec(line) ?? [];
            this.hasCrossed ||= Number(found) - Number(awaited) > LEAST_JUMP / 2;
        });
    }

    public get hasEnded(): boolean {
        return this.process.exitCode !== null || this.process.signalCode !== null;
    }

    /** Whether the kernel has killed it, and not the supervisor. */
    public get wasKilled(): boolean {
        return this.process.signalCode === "SIGKILL" && !this.process.killed;
    }

    public stop(signal: "SIGTERM" | "SIGKILL"): Promise<void> {
        this.process.kill(signal);
        return this.ended;
    }

    /**
     * Whether its query for new rows hangs. The machine at the other end may be lost, and TCP gives up only after 15 minutes. Kine also
     * loses a connection each time that it cannot prepare that query, until it has none left (pkg/drivers/generic, prepare).
     */
    public async isStalled(): Promise<boolean> {
        if (this.clock.now() < this.polls.at + STALL_SECONDS) return false;
        const metrics = await fetch(this.plan.metrics, { signal: AbortSignal.timeout(5000) }).then(
            (response) => response.text(),
            () => "",
        );
        const previous = this.polls.count;
        const count = metrics.match(/^kine_sql_total.*AfterAll.*/gm)?.join() ?? "none";
        this.polls = { at: this.clock.now(), count };
        // While the database refuses connections, a restart would not help.
        return count === previous && !/^go_sql_in_use_connections.* 0$/m.test(metrics);
    }
}
