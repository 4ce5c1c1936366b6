// Comparison of measurements that are taken alternately (A B A B) and compared by their medians. These machines are noisy: a figure means
// something only beside its counterpart from the same minutes. So no figure is compared with a fixed time.
import { loadavg } from "node:os";
import { setTimeout as sleep } from "node:timers/promises";
import type { FaultSubject } from "../test/harness/pods/faults.js";
import { mysqlAsync, mysqlGroup, postgresql } from "../test/harness/pods/subjects.js";
import type { EngineName, Replication } from "./cluster.js";
import type { Figure } from "./record.js";

/** Limit of the load average over one minute. A round that begins above it is repeated. */
const BUSY = 6;
/** Time limit for waiting until other work on the machine ends. */
const PATIENCE_MILLISECONDS = 90_000;
/** Maximum number of repeated rounds. */
const EXTRA_ROUNDS = 2;

/** One side of a comparison. */
export interface Side {
    readonly name: string;
    /** Measures once. Resolves to the duration in milliseconds, without the time for cleaning up. */
    readonly measure: () => Promise<number>;
}

interface Round {
    /** One time for each side, in their order. */
    readonly times: readonly number[];
    /** Load average over one minute when the round began. */
    readonly load: number;
}

/** The options of a run, for every section. */
export interface Run {
    /** The engines, for sections that measure several. */
    readonly engines: readonly EngineName[];
    /** How the MySQL members replicate. */
    readonly replication: Replication;
    /** How often each side is measured. */
    readonly rounds: number;
    /** Whether to accept a busy machine: no round waits for other work, and none is repeated. */
    readonly busy: boolean;
    /** Prints progress, which is not recorded. */
    readonly print: (line: string) => void;
    /** Prints a figure, and records it for docs/benchmarks.md. */
    readonly record: (figure: Figure) => void;
    /** Reports a promise that Quorum has broken. The measurements go on, and the command fails at its end. */
    readonly fail: (line: string) => void;
    /** Aborted when the user wants to stop. */
    readonly signal: AbortSignal;
}

/** One benchmark: a comparison with its explanation. */
export interface Section {
    readonly name: string;
    /** Its heading in docs/benchmarks.md. */
    readonly title: string;
    /** What each side of the comparison includes, as sentences in Markdown. They stand above the figures. */
    readonly includes: readonly string[];
    /** Whether the section needs the sandbox's Kubernetes. Default: true. */
    readonly needsSandbox?: boolean;
    /** Measures and records. Functions that are passed to `atEnd` also run after a failure or Ctrl-C, in reverse order. */
    readonly run: (run: Run, atEnd: (undo: () => Promise<unknown>) => void) => Promise<void>;
}

/** The duration of an action, in milliseconds. */
export async function timed(action: () => Promise<unknown>): Promise<number> {
    const started = performance.now();
    await action();
    return performance.now() - started;
}

/** The middle value; for an even number of values, the mean of the two in the middle. */
export function median(values: readonly number[]): number {
    const sorted = [...values].sort((left, right) => left - right);
    const middle = sorted.length / 2;
    return (sorted[Math.floor(middle)]! + sorted[Math.ceil(middle) - 1]!) / 2;
}

/** Measures all sides alternately. Prints every round, and records the medians in seconds. */
export async function compare(
    run: Run,
    measured: Pick<Figure, "subject" | "what">,
    ours: Side,
    ...others: readonly Side[]
): Promise<void> {
    run.print(`${measured.subject}, ${measured.what}`);
    const sides = [ours, ...others];
    const rounds: Round[] = [];
    const isEnough = (): boolean =>
        rounds.filter(({ load }) => run.busy || load <= BUSY).length >= run.rounds ||
        rounds.length >= run.rounds + EXTRA_ROUNDS;
    while (!isEnough()) {
        const load = await quiet(run);
        const times: number[] = [];
        for (const side of sides) {
            run.signal.throwIfAborted();
            times.push(await side.measure());
        }
        rounds.push({ times, load });
        run.print(`round ${rounds.length}: ${describe(rounds.at(-1)!, sides)}`);
    }
    const used = quietest(rounds, run.rounds);
    const medianOf = (place: number) => median(used.map(({ times }) => times[place]!)) / 1000;
    run.record({
        ...measured,
        unit: "s",
        values: Object.fromEntries(sides.map(({ name }, place) => [name, medianOf(place)])),
        ratios: used.map(({ times }) => times[0]! / times[1]!),
    });
}

/** The subject of an engine's figures. */
export const subjectOf = ({ replication }: Run, engine: EngineName): string =>
    engine === "postgresql"
        ? "PostgreSQL"
        : `MySQL, ${replication === "group" ? "group" : "asynchronous"} replication`;

/** The configuration and the client of an engine, with the run's replication. */
export const databaseOf = ({ replication }: Run, engine: EngineName): FaultSubject =>
    engine === "postgresql" ? postgresql : { group: mysqlGroup, async: mysqlAsync }[replication];

/** The rounds with the lowest load. They are never chosen by their result. */
function quietest(rounds: readonly Round[], count: number): Round[] {
    return [...rounds].sort((left, right) => left.load - right.load).slice(0, count);
}

/** Waits until the machine is less busy, for a limited time. Resolves to its load. */
async function quiet({ signal, busy }: Run): Promise<number> {
    const end = Date.now() + (busy ? 0 : PATIENCE_MILLISECONDS);
    while (load() > BUSY && Date.now() < end) {
        await sleep(2000, undefined, { signal });
    }
    return load();
}

/** The load average over one minute. */
export const load = (): number => loadavg()[0]!;

/** Milliseconds as seconds, with one more digit below a second. */
export const seconds = (milliseconds: number): string =>
    `${(milliseconds / 1000).toFixed(milliseconds < 1000 ? 2 : 1)} s`;

const describe = ({ times, load }: Round, sides: readonly Side[]): string =>
    sides.map(({ name }, place) => `${name} ${seconds(times[place]!)}, `).join("") +
    `load average ${load.toFixed(1)}${load > BUSY ? " (busy)" : ""}`;
