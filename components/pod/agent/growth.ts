// Lets the member's disk grow before it is full (../claim.ts).

import { isPending, nextSize, requesting, sizesOf } from "../claim";
import { ApiError, isConflict } from "../kubernetes";
import { type Growth, NEAR_LIMIT, type Problem } from "../report";
import { within } from "../wait";
import { DISK_SECONDS, spaceOf } from "./disk";
import type { Member } from "./member";

/** The seconds between two looks at a disk that has a limit. */
export const GROWTH_SECONDS = 5;
/** The seconds between two looks at a disk without a limit, and between two requests that Kubernetes refuses. */
export const PAUSE_SECONDS = 30;
/** The seconds between two reads of a claim without a limit, while its disk is so empty that a new limit would change nothing. */
export const IDLE_SECONDS = 600;

export class DiskGrowth {
    /** As of the last answer of the API server; `undefined` without `storage.maxSize`. */
    public state: Growth | undefined;
    /** Why Kubernetes has refused the last request. */
    public problem: Problem | undefined;
    private readAt = -Infinity;

    public constructor(
        private readonly member: Member,
        private readonly measure = spaceOf,
    ) {}

    /** One round. Resolves to the pause after it, in seconds. */
    public async next(): Promise<number> {
        const { pod, name } = this.member;
        if (await this.isIdle()) return PAUSE_SECONDS;
        const claim = await pod.local.get("persistentvolumeclaims", name);
        this.readAt = pod.clock.now();
        const sizes = sizesOf(claim);
        const pendingSince =
            this.state?.pendingSince ?? Math.floor(pod.local.date().getTime() / 1000);
        this.state = sizes && { ...sizes, ...(isPending(sizes) && { pendingSince }) };
        // The claim is read first: its capacity changes after the file system. In the other order, one growth could cause a second one.
        const share = sizes ? await this.usedShare() : 0;
        const size = sizes && nextSize(sizes, share);
        if (size === undefined) {
            this.problem = undefined;
            return sizes ? GROWTH_SECONDS : PAUSE_SECONDS;
        }
        try {
            await pod.local.patch("persistentvolumeclaims", name, requesting(claim, size));
        } catch (error) {
            if (!(error instanceof ApiError) || isConflict(error)) throw error;
            this.noteRefusal(error);
            return PAUSE_SECONDS;
        }
        this.problem = undefined;
        pod.log(`the disk of ${name} is ${Math.floor(share * 100)} % full, and grows to ${size}`);
        return GROWTH_SECONDS;
    }

    /** Most clusters have no limit. Their agents seldom ask the API server whether one was set. */
    private async isIdle(): Promise<boolean> {
        const age = this.member.pod.clock.now() - this.readAt;
        return !this.state && age < IDLE_SECONDS && (await this.usedShare()) < NEAR_LIMIT;
    }

    private async usedShare(): Promise<number> {
        const { free, size } = await within(DISK_SECONDS, this.measure(this.member.plan.disk));
        return 1 - free / size;
    }

    private noteRefusal({ message }: ApiError): void {
        const what = `The disk of ${this.member.name} cannot grow: ${message}`;
        if (what !== this.problem?.what) this.member.log(what);
        const remedy =
            "Raise the namespace's quota for storage, or set allowVolumeExpansion in the StorageClass. If the member has lost its rights: pulumi up --refresh";
        this.problem = { what, remedy };
    }
}
