// The client of the tests, which writes and reads all the time. It counts failed, lost and duplicated writes, and measures the longest time
// without an acknowledged one. It never retries a write, because a retry would hide a failure.
import { waitFor } from "../../../components/pod/wait.js";

/** A connection to one address of a database. */
export interface Session {
    /** Inserts one numbered row. Resolves when the database has acknowledged it. */
    write(id: number): Promise<void>;
    /** One cheap read of the table. */
    read(): Promise<void>;
    /** The numbers of all rows, with duplicates. */
    ids(): Promise<number[]>;
    close(): Promise<void>;
}

/** Connects a workload to an engine. */
export interface EngineClient {
    connect(host: string): Promise<Session>;
    /** Creates the table. It is called once, through the write address. */
    prepare(host: string): Promise<void>;
}

/** The results of a workload. */
export interface Report {
    readonly acknowledged: number;
    /** Writes that were refused, timed out or were cut off. Their rows may exist or not. */
    readonly failed: number;
    /** Longest time between two acknowledged writes, in milliseconds. */
    readonly longestGap: number;
    /** Longest time between two successful reads through the read address, in milliseconds. */
    readonly longestReadGap: number;
    readonly failedReads: number;
    /** Ids of acknowledged writes. */
    readonly ids: readonly number[];
    /** The different error messages of failed writes. */
    readonly failures: readonly string[];
}

/** Time between two writes, in milliseconds. Comparable projects measure with the same interval. */
const INTERVAL = 20;
/** The same while no primary stops. At the usual rate, replicated commits take up to 0.4 of a processor. */
const CALM_INTERVAL = 200;

/** Time limit for the first write after an action. The tests of faults allow the same time. */
export const RESUME_SECONDS = 60;

/** The next id. No id is used twice in a test run, even by different workloads. */
let nextId = 1;

/** The addresses of a database for writing and for reading. */
export interface Hosts {
    readonly write: string;
    readonly read: string;
}

/** A client that writes and reads until it is stopped. */
export interface Writer {
    /** Waits for the next acknowledged write, and rejects if none comes. Resolves to the results since the previous lap. */
    lap(): Promise<Report>;
    /** Sets whether it writes less often. A client in a pod has one rate. */
    calm?(isCalm: boolean): void;
    /** Stops after the current write. Resolves to the results since the last lap. */
    stop(): Promise<Report>;
}

/** The client of a journey, which runs in this process or in a pod. */
export interface CountingClient {
    /** Creates the table. It is called once, through the write address. */
    prepare(host: string): Promise<void>;
    start(hosts: Hosts): Promise<Writer>;
    /** Writes once, through a new connection. */
    write(host: string, id: number): Promise<void>;
    /** The numbers of all rows on a member, with duplicates. */
    ids(host: string): Promise<number[]>;
}

/** A client in this process. */
export function countingHere(client: EngineClient): CountingClient {
    const once = async <T>(host: string, work: (session: Session) => Promise<T>): Promise<T> => {
        const session = await client.connect(host);
        try {
            return await work(session);
        } finally {
            await session.close();
        }
    };
    return {
        prepare: (host) => client.prepare(host),
        start: (hosts) => Promise.resolve(Workload.start(client, hosts)),
        write: (host, id) => once(host, (session) => session.write(id)),
        ids: (host) => once(host, (session) => session.ids()),
    };
}

/** What has happened to the writes, or to the reads. */
class Tally {
    public failed = 0;
    /** Longest time without a success, in milliseconds. */
    public gap = 0;
    public readonly messages = new Set<string>();

    public clear(): void {
        [this.failed, this.gap] = [0, 0];
        this.messages.clear();
    }
}

/** A running workload. */
export class Workload implements Writer {
    private ids: number[] = [];
    private readonly writes = new Tally();
    private readonly reads = new Tally();
    private stopping = false;
    private interval = INTERVAL;
    private readonly running: Promise<unknown>;

    private constructor(
        private readonly client: EngineClient,
        private readonly hosts: Hosts,
        private readonly newId: () => number,
    ) {
        this.running = Promise.all([this.writeLoop(), this.readLoop()]);
    }

    /** Starts writing and reading. If several processes write, each must use other ids, from `newId`. */
    public static start(
        client: EngineClient,
        hosts: Hosts,
        newId: () => number = () => nextId++,
    ): Workload {
        return new Workload(client, hosts, newId);
    }

    /** Writes and reads while `action` runs, and until a write succeeds after it. Rejects if none does. */
    public static async during(
        client: EngineClient,
        hosts: Hosts,
        action: () => Promise<unknown>,
        resumeSeconds = RESUME_SECONDS,
    ): Promise<Report> {
        const workload = Workload.start(client, hosts);
        try {
            await sleep(500);
            await action();
            await sleep(1000);
            await workload.resumed(resumeSeconds);
        } finally {
            await workload.stop();
        }
        return workload.report();
    }

    /**
     * Waits for the next acknowledged write, and rejects if none comes. A workload that stops without it may report only the start of a
     * gap, and does not show that writes continue.
     */
    public async resumed(seconds = RESUME_SECONDS): Promise<void> {
        const before = this.count();
        if (await waitFor({ seconds, every: INTERVAL / 1000 }, () => this.count() > before)) return;
        throw new Error(
            `Writes did not continue within ${seconds} s. ${before} were acknowledged, and ${this.writes.failed} failed: ${[...this.writes.messages].join("; ")}`,
        );
    }

    public async lap(seconds = RESUME_SECONDS): Promise<Report> {
        await this.resumed(seconds);
        const report = this.report();
        this.ids = [];
        this.writes.clear();
        this.reads.clear();
        return report;
    }

    public calm(isCalm: boolean): void {
        this.interval = isCalm ? CALM_INTERVAL : INTERVAL;
    }

    /** Stops after the current write and the current read. */
    public async stop(): Promise<Report> {
        this.stopping = true;
        await this.running;
        return this.report();
    }

    /** Number of writes that were acknowledged since the last lap. */
    public count(): number {
        return this.ids.length;
    }

    private report(): Report {
        return {
            acknowledged: this.ids.length,
            failed: this.writes.failed,
            longestGap: this.writes.gap,
            longestReadGap: this.reads.gap,
            failedReads: this.reads.failed,
            ids: this.ids,
            failures: [...this.writes.messages],
        };
    }

    private writeLoop(): Promise<void> {
        return this.repeat(
            this.hosts.write,
            () => this.interval,
            this.writes,
            async (session) => {
                const id = this.newId();
                await session.write(id);
                this.ids.push(id);
            },
        );
    }

    private readLoop(): Promise<void> {
        return this.repeat(
            this.hosts.read,
            () => CALM_INTERVAL,
            this.reads,
            (session) => session.read(),
        );
    }

    /** Repeats a request until the workload stops. After a failure it connects again. */
    private async repeat(
        host: string,
        pause: () => number,
        tally: Tally,
        request: (session: Session) => Promise<void>,
    ): Promise<void> {
        let session: Session | undefined;
        let last = performance.now();
        const noteGap = () => (tally.gap = Math.max(tally.gap, performance.now() - last));
        while (!this.stopping) {
            try {
                session ??= await this.client.connect(host);
                await request(session);
                noteGap();
                last = performance.now();
            } catch (error) {
                tally.failed++;
                tally.messages.add(messageOf(error));
                await session?.close().catch(() => undefined);
                session = undefined;
            }
            await sleep(pause());
        }
        // If a workload ends in a gap, the gap is at least this long.
        noteGap();
        await session?.close().catch(() => undefined);
    }
}

/** Finds the acknowledged writes that a member lacks, and the rows that it has twice. */
export async function compare(
    client: EngineClient,
    host: string,
    acknowledged: readonly number[],
): Promise<Difference> {
    return differenceOf(await countingHere(client).ids(host), acknowledged);
}

/** The difference between the rows of a member and the acknowledged writes. */
export interface Difference {
    readonly lost: number[];
    readonly doubled: number[];
}

export function differenceOf(
    found: readonly number[],
    acknowledged: readonly number[],
): Difference {
    const seen = new Set<number>();
    const doubled: number[] = [];
    for (const id of found) {
        if (seen.has(id)) doubled.push(id);
        seen.add(id);
    }
    return { lost: acknowledged.filter((id) => !seen.has(id)), doubled };
}

export const sleep = (milliseconds: number): Promise<void> =>
    new Promise((resolve) => setTimeout(resolve, milliseconds));

const messageOf = (error: unknown): string =>
    error instanceof Error ? error.message : String(error);
