// A job's way to the primary, which may be another member at each attempt.

import type { Job, What } from "../../../../pod/jobs/job";
import { messageOf, Refused } from "../../../../pod/log";
import { union } from "../../../../pod/record";
import { CODES, hasCode, isPermanent, type Status } from "../answers";
import type { Change } from "../configuration";
import { NoPrimary, type ReplicaSet } from "../replica-set";
import { REMOVED_SECONDS } from "../plans";

type Question<T> = (primary: string) => Promise<T | undefined | false>;

export class Primary {
    /** Since when all members that answer are in no replica set. */
    private removedSince: number | undefined;

    /** The members of the record are asked beside `planned`, because a member that leaves may still be primary. */
    public constructor(
        private readonly job: Job,
        public readonly set: ReplicaSet,
        private readonly planned: readonly string[] = [],
    ) {}

    /**
     * Asks once. Rejects if there is no primary, or after a temporary error.
     *
     * @throws Refused with `what` and the server's message, if the server would refuse again.
     */
    public async ask<T>(what: What, question: (primary: string) => Promise<T>): Promise<T> {
        const primary = await this.find();
        return question(primary).catch((error: unknown) => {
            if (!isPermanent(error)) throw error;
            const cause = hasCode(error, CODES.AuthenticationFailed)
                ? `${primary} does not take this stack's password`
                : messageOf(error);
            throw new Refused(`${typeof what === "string" ? what : what()}: ${cause}.`);
        });
    }

    /** Asks until the answer is a true value. */
    public await<T>(what: What, question: Question<T>): Promise<T> {
        return this.job.await<T>(what, () => this.ask(what, question));
    }

    /** Asks once for the set as its primary sees it. */
    public status(): Promise<Status> {
        return this.ask("the members cannot be listed", (primary) => this.set.status(primary));
    }

    /** Tries one step of a change. It begins with a look at the record, because a newer update may want something else. */
    public tryChange(what: string, change: Change) {
        return this.ask(what, async (primary) => {
            await this.job.lookAtRecord();
            return this.set.reconfigure(primary, change);
        });
    }

    /** Makes one step of a change, and resolves when a majority has it. */
    public change(what: string, change: Change): Promise<"changed" | "unchanged"> {
        return this.job.await(what, () => this.tryChange(what, change));
    }

    private async find(): Promise<string> {
        try {
            const primary = await this.set.primary(union(this.planned, this.job.record.members));
            this.removedSince = undefined;
            return primary;
        } catch (error) {
            if (error instanceof NoPrimary) this.refuseOtherNames(error);
            throw error;
        }
    }

    /** Members whose disks have other host names stay REMOVED for ever. Each has been restarted by its agent when this refuses. */
    private refuseOtherNames({ answers }: NoPrimary): void {
        const { age } = this.job;
        const areRemoved =
            answers.size > 0 && [...answers.values()].every((each) => each.isreplicaset);
        // While all of them restart, nobody answers.
        if (answers.size > 0)
            this.removedSince = areRemoved ? (this.removedSince ?? age) : undefined;
        if (!areRemoved || age < this.removedSince! + 2 * REMOVED_SECONDS) return;
        throw new Refused(
            "no member finds its own host name in the replica set on its disk. With quorum:adopt, the database cluster must have " +
                `the same name, namespace, cluster domain and member names as the earlier one. It has ${[...answers.keys()].map((member) => this.job.pod.hostOf(member)).join(", ")}. Nothing was removed.`,
        );
    }
}
