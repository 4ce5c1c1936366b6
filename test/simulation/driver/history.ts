// One run of a model: its chance, its time, what has happened in it, and the first promise that it broke.
import { setImmediate } from "node:timers/promises";
import { inspect } from "node:util";
import { within } from "../../../components/pod/wait.js";
import { VirtualClock } from "./clock.js";
import { Random } from "./random.js";

/** Real seconds after which a history counts as stuck. A usual one takes milliseconds. */
const STUCK_SECONDS = 60;
/** A report has so many of the last events. A loop has at most so many different ones. */
const EVENTS = { shown: 200, inLoop: 15 };

/** A model takes all chance and time from here, and never asks for the depth of the run. Then the seed alone decides what happens. */
export class History {
    public readonly random: Random;
    public readonly clock = new VirtualClock();
    /** The events up to the first broken promise. */
    public readonly events: string[] = [];
    public readonly counts = new Map<string, number>();
    public broken: string | undefined;

    public constructor(public readonly seed: number) {
        this.random = new Random(seed);
    }

    /** Adds an event to the report of a failure. */
    public note(event: string): void {
        if (this.broken !== undefined) return;
        const time = this.clock.now();
        this.events.push(time > 0 ? `${time.toFixed(1)} s: ${event}` : event);
    }

    /** Counts something that shows how far the histories get. The sums are printed. */
    public count(name: string, more = 1): void {
        this.counts.set(name, (this.counts.get(name) ?? 0) + more);
    }

    /** Reports a broken promise. It does not throw, because the real code could catch that error. */
    public fail(promise: string): void {
        this.broken ??= promise;
    }

    /** Runs the model. An error, a rejection that nothing handles, and a run without an end are failures too. */
    public async play(run: (history: History) => unknown): Promise<this> {
        const failWith = (error: unknown) => this.fail(inspect(error));
        process.on("unhandledRejection", failWith);
        await within(STUCK_SECONDS, Promise.try(run, this)).catch(failWith);
        this.clock.stop();
        // Node reports unhandled rejections only when no promise can go on.
        await setImmediate();
        process.off("unhandledRejection", failWith);
        return this;
    }
}

/** The last events, as lines of a report. A history that is stuck ends in a long loop, whose cause is in the events before it. */
export function endOf(events: readonly string[]): string[] {
    const seen = new Set<string>();
    const withoutTime = (event: string) => event.replace(/^[\d.]+ s: /, "");
    const loop = events.findLastIndex((event) => seen.add(withoutTime(event)).size > EVENTS.inLoop);
    const end = Math.min(events.length, loop + 1 + EVENTS.shown / 2);
    const start = Math.max(0, end - EVENTS.shown);
    const isLoop = events.length - end > EVENTS.shown;
    if (!isLoop) return [`The last of ${events.length} events:`, ...events.slice(-EVENTS.shown)];
    return [
        `Events ${start + 1} to ${end} of ${events.length}. The later ones are a loop:`,
        ...events.slice(start, end),
    ];
}
