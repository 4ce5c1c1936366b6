// The follower's ConfigMap. The follower writes its progress there, and the job of `pulumi up` its request for a cutover.

import { randomUUID } from "node:crypto";
import type { Pod } from "../../pod";
import { followerStatus } from "../task";
import { SECOND, timeOn } from "../time";
import type { Progress, Request } from "./progress";

export async function readJournal(pod: Pod) {
    const { metadata, data = {} } = await pod.local.get(
        "configmaps",
        followerStatus(pod.cluster).name,
    );
    const part = (key: string): unknown => (key in data ? JSON.parse(data[key]!) : undefined);
    return {
        progress: part("follower") as Progress | undefined,
        request: part("request") as Request | undefined,
        version: metadata.resourceVersion,
    };
}

export async function writeRequest(pod: Pod, request: Request | undefined): Promise<void> {
    const data = { request: request ? JSON.stringify(request) : null };
    await pod.local.patch("configmaps", followerStatus(pod.cluster).name, { data });
}

/** A request ends when its job has not renewed it for so long. The job does that every 5 s. */
const REQUEST_LIFE = 20 * SECOND;

/** A write fails when the job has renewed its request at the same moment. */
const ATTEMPTS = 3;

/** The progress of the one follower that may act. The pod of a lost node may still run: it ends at its next write. */
export class ProgressWriter {
    private request: Request | undefined;
    private writing: Promise<unknown> = Promise.resolve();

    private constructor(
        private readonly pod: Pod,
        public progress: Progress,
    ) {}

    public static async takeOver(pod: Pod): Promise<ProgressWriter> {
        const { progress, version } = await readJournal(pod);
        const own = {
            ...progress,
            owner: randomUUID(),
            at: timeOn(pod.clock),
            isFollowed: false,
            comparing: undefined,
        };
        const writer = new ProgressWriter(pod, own);
        await writer.patch(version);
        return writer;
    }

    /** The id of a request that waits for an answer. */
    public get waiting(): string | undefined {
        const { id, at = 0 } = this.request ?? {};
        return timeOn(this.pod.clock) - at < REQUEST_LIFE && id !== this.progress.refusal?.request
            ? id
            : undefined;
    }

    /** Changes the progress. The next {@link save} writes it. */
    public note(change: Partial<Progress>): void {
        this.progress = { ...this.progress, ...change };
    }

    public save(change: Partial<Progress> = {}): Promise<void> {
        this.note(change);
        const written = this.writing.then(() => this.write(ATTEMPTS));
        this.writing = written.catch(() => undefined);
        return written;
    }

    private async write(attempts: number): Promise<void> {
        const { progress, request, version } = await readJournal(this.pod);
        if (progress && progress.owner !== this.progress.owner) {
            this.pod.log("FAILED: another follower has taken over.");
            process.exit(1);
        }
        this.request = request;
        await this.patch(version).catch((error: unknown) => {
            if (attempts === 1) throw error;
            return this.write(attempts - 1);
        });
    }

    private async patch(resourceVersion: string | undefined): Promise<void> {
        const data = { follower: JSON.stringify({ ...this.progress, at: timeOn(this.pod.clock) }) };
        await this.pod.local.patch("configmaps", followerStatus(this.pod.cluster).name, {
            metadata: { resourceVersion },
            data,
        });
    }
}
