// A clock for tests of code in pods: a wait takes no real time.
import { onTestFinished } from "vitest";
import type { Clock } from "../../../components/pod/wait.js";

/** Time passes only while everything else is idle, and then jumps to the end of the earliest wait. It stands still after the test. */
export class TestClock implements Clock {
    private time = 0;
    private readonly waits: { readonly until: number; readonly end: () => void }[] = [];
    private isScheduled = false;
    private isStopped = false;

    public constructor() {
        onTestFinished(() => void (this.isStopped = true));
    }

    public readonly now = (): number => this.time;

    public readonly sleep = (seconds: number): Promise<void> =>
        new Promise((end) => {
            this.waits.push({ until: this.time + seconds, end });
            this.waits.sort((one, other) => one.until - other.until);
            this.schedule();
        });

    /** Lets something happen so many seconds from now. */
    public after(seconds: number, event: () => unknown): void {
        void this.sleep(seconds).then(event);
    }

    private schedule(): void {
        if (this.isScheduled || this.isStopped) return;
        this.isScheduled = true;
        setImmediate(() => {
            this.isScheduled = false;
            const next = this.waits.shift();
            if (!next) return;
            this.time = Math.max(this.time, next.until);
            next.end();
            this.schedule();
        });
    }
}
