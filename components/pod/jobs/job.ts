// What every job works with: progress messages, bounded waits, and the cluster record. A job ends at once by throwing `Refused`.

import { messageOf, Refused } from "../log";
import type { Allowed, MembershipPlan, Update } from "../plans";
import type { Pod } from "../pod";
import { type Changes, type ClusterRecord, EMPTY_RECORD, hasValues, without } from "../record";
import { pauseAfter } from "../wait";

/** The seconds between two lines about a wait. */
const REPORT_SECONDS = 10;
/** The seconds after which such a line also has the last error. Before that, errors are normal: a server is still starting. */
const QUIET_SECONDS = 30;
const WRITE_ATTEMPTS = 10;

/**
 * One attempt of a wait. Every false value means "not yet", and so does an error other than `Refused`. So a missing answer never ends a
 * wait.
 */
export type Attempt<T> = () => Promise<T | undefined | null | false | "" | 0>;

/** What is wrong as long as the wait goes on, as a clause: "orders-a-0 does not answer". */
export type What = string | (() => string);

/** Describes how far the work has come, as the end of a sentence: ", 40 % of the data is copied". Another text counts as progress. */
export type Progress = () => Promise<string | undefined>;

export class Job<Plan extends { readonly timeout: number } = { readonly timeout: number }> {
    /** The record as it was read or written last. */
    public record: ClusterRecord = EMPTY_RECORD;
    private readonly startedAt: number;
    private movedAt: number;

    /** With `update`, the job ends as soon as a newer update has replaced it. */
    public constructor(
        public readonly pod: Pod,
        public readonly plan: Plan,
        public readonly update?: Update,
    ) {
        this.startedAt = this.movedAt = pod.clock.now();
    }

    /** The seconds since the job has started. */
    public get age(): number {
        return this.pod.clock.now() - this.startedAt;
    }

    public log(text: string): void {
        this.pod.log(text);
    }

    /** Announces a step. */
    public async step(text: string): Promise<void> {
        await this.stopIfReplaced();
        this.log(`== ${text}`);
    }

    /** Notes that data has moved. The time limits of waits start again. */
    public movesOn(): void {
        this.movedAt = this.pod.clock.now();
    }

    /** Repeats an attempt. Resolves to its result, or to `undefined` after so many seconds without progress. */
    public waitUpTo<T>(
        seconds: number,
        what: What,
        attempt: Attempt<T>,
        progress?: Progress,
    ): Promise<T | undefined> {
        return this.repeat({ seconds, standstill: seconds, what, progress }, attempt);
    }

    /**
     * Repeats an attempt for as long as the job may run: `timeout` seconds since its start, or since data has moved.
     *
     * @throws Refused after that, because another try of the job would only wait again.
     */
    public async await<T>(what: What, attempt: Attempt<T>, progress?: Progress): Promise<T> {
        const { timeout } = this.plan;
        const wait = { seconds: 0, standstill: timeout, what, progress };
        const result = await this.repeat(wait, attempt);
        if (result !== undefined) return result;
        throw new Refused(
            `${textOf(what)} within ${timeout} seconds. Run pulumi up again when that is fixed.`,
        );
    }

    /** Repeats an action until it does not fail, like {@link await}. Resolves to its result, whatever that is. */
    public async retry<T>(what: What, action: () => Promise<T>): Promise<T> {
        const { result } = await this.await(what, async () => ({ result: await action() }));
        return result;
    }

    /**
     * Like {@link retry}, for an action that changes something outside of the record. Each attempt begins with a look at the record, because
     * a newer update may want something else.
     */
    public change<T>(what: What, action: () => Promise<T>): Promise<T> {
        return this.retry(what, () => this.lookAtRecord().then(action));
    }

    /**
     * Reads the record once. Rejects if the API server does not answer.
     *
     * @throws Refused if a newer update has replaced this job. The job of a killed update must not undo what a later update did.
     */
    public async lookAtRecord(): Promise<ClusterRecord> {
        this.record = await this.pod.records.read();
        if (this.update && this.record[this.update.field] !== this.update.value) {
            throw new Refused(
                "a newer update has made another plan, and this job is out of date: it changes nothing any more.",
            );
        }
        return this.record;
    }

    /** Reads the record, and waits while the API server does not answer. */
    public readRecord(): Promise<ClusterRecord> {
        return this.await("the cluster record could not be read", () => this.lookAtRecord());
    }

    /**
     * Changes the record. When another writer was faster, the change is worked out again from the newer record. A write applies only to the
     * version that was read, so a job that is out of date never writes.
     */
    public async changeRecord(
        change: Changes | ((record: ClusterRecord) => Changes),
    ): Promise<ClusterRecord> {
        for (let attempts = 1; ; attempts++) {
            try {
                const record = await this.lookAtRecord();
                const changes = typeof change === "function" ? change(record) : change;
                if (hasValues(record, changes)) return record;
                return (this.record = await this.pod.records.write(record, changes));
            } catch (error) {
                if (error instanceof Refused) throw error;
                if (attempts === WRITE_ATTEMPTS) {
                    throw new Error(
                        `the cluster record could not be written in ${attempts} attempts: ${messageOf(error)}`,
                    );
                }
            }
            await this.pod.clock.sleep(1);
        }
    }

    private async stopIfReplaced(): Promise<void> {
        if (this.update) await this.lookAtRecord().catch(unlessRefused);
    }

    /** The wait ends when `seconds` have passed, and also `standstill` seconds since the last progress. */
    private async repeat<T>(
        wait: { seconds: number; standstill: number; what: What; progress: Progress | undefined },
        attempt: Attempt<T>,
    ): Promise<T | undefined> {
        const { clock } = this.pod;
        const began = clock.now();
        let [reportedAt, far] = [began, ""];
        for (;;) {
            let cause = "";
            const result = await attempt().catch((error: unknown) => {
                unlessRefused(error);
                cause = ` (${messageOf(error)})`;
            });
            if (result) return result;
            const now = clock.now();
            if (now >= began + wait.seconds && now >= this.movedAt + wait.standstill) {
                this.log(`gave up: ${textOf(wait.what)}${cause}`);
                return undefined;
            }
            if (now >= reportedAt + REPORT_SECONDS) {
                const farther = (await wait.progress?.().catch(unlessRefused)) ?? "";
                const shown = now >= began + QUIET_SECONDS ? cause : "";
                this.log(`still waiting: ${textOf(wait.what)}${farther}${shown}`);
                if (farther !== far) this.movesOn();
                [reportedAt, far] = [clock.now(), farther];
                await this.stopIfReplaced();
            }
            await clock.sleep(pauseAfter(now - began));
        }
    }
}

const textOf = (what: What): string => (typeof what === "string" ? what : what());

/** For `catch`: turns an error into "no answer". A refusal still ends the job. */
export function unlessRefused(error: unknown): undefined {
    if (error instanceof Refused) throw error;
    return undefined;
}

/** Whether quorum:allowChanges allows a change for all of these names. It allows none for no name. */
export const isAllowed = (allowed: Allowed, ...names: readonly string[]): boolean =>
    names.length > 0 && names.every((name) => allowed.includes(name));

/** The members that quorum:allowChanges gives up. An entry that an earlier update has used does not count again. */
export const givenUpBy = ({ plan, record }: Job<MembershipPlan>): Allowed =>
    without(plan.givenUp, ...record.usedUp);

/** The configuration that allows a refused change, for these names only. */
export const allowance = (rule: string, ...names: readonly string[]): string =>
    `quorum:allowChanges ["${rule}:${names.join(",")}"]`;

export const isMajority = (some: number, all: number): boolean => some * 2 > all;
