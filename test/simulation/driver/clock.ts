// A virtual clock for the code in pods: a wait takes no real time.
import type { Clock } from "../../../components/pod/wait.js";

/** The date at which each clock begins. */
const START = Date.parse("2027-01-01T00:00:00Z");

/**
 * Time passes only while no promise can go on, and then jumps to the end of the earliest wait. Waits with the same end keep their order.
 * The clock does not wait for real files, sockets or timers, so a history that uses them does not repeat.
 */
export class VirtualClock implements Clock {
    private time = 0;
    private readonly waits: { readonly until: number; readonly end: () => void }[] = [];
    private isScheduled = false;
    private isStopped = false;

    public readonly now = (): number => this.time;

    public readonly date = (): number => START + Math.round(this.time * 1000);

    public readonly sleep = (seconds: number): Promise<void> =>
        new Promise((end) => {
            const until = this.time + seconds;
            const place = this.waits.findLastIndex((wait) => wait.until <= until) + 1;
            this.waits.splice(place, 0, { until, end });
            this.schedule();
        });

    /** Lets something happen so many seconds from now. */
    public after(seconds: number, event: () => unknown): void {
        void this.sleep(seconds).then(event);
    }

    /** No wait ends after this call, so loops that still run come to rest. */
    public stop(): void {
        this.isStopped = true;
    }

    private schedule(): void {
        if (this.isScheduled) return;
        this.isScheduled = true;
        setImmediate(() => {
            this.isScheduled = false;
            const next = this.waits.shift();
            if (!next || this.isStopped) return;
            this.time = Math.max(this.time, next.until);
            next.end();
            this.schedule();
        });
    }
}
