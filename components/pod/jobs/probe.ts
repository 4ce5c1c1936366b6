// The client of a rehearsal (docs/rehearse.md). It runs only in the copy. It reads the data and the answers of the user's queries before
// and after the change, and writes in between. Its results are lines of JSON on standard output.

import { createHash } from "node:crypto";
import { Checksum } from "../backup/migration/checksum";
import { messageOf } from "../log";
import { type Clock, within } from "../wait";

/** The table for the writes, in the application's database. It is not compared. */
export const PROBE_TABLE = "quorum_rehearsal";

/** A session of the application's user, through the Service for writes. */
export interface ApplicationSession {
    /** Creates {@link PROBE_TABLE}, if it is missing. */
    prepare(): Promise<void>;
    /** Commits a row with this number, unless the table has it. */
    write(id: number): Promise<void>;
    /** The number of rows up to this number. */
    count(last: number): Promise<number>;
    /** Runs a query with the application's settings in a read-only transaction. Other values give other bytes. */
    query(text: string, use: (row: Buffer) => void): Promise<void>;
    end(): void;
}

export interface ProbeVerbs {
    connect(): Promise<ApplicationSession>;
    /** Reads every table of every database, and runs no code of their owners. Resolves to the size of the data in bytes. */
    readTables(use: (name: string, checksum: Checksum, isOther?: true) => void): Promise<number>;
}

/** The plan of the job. */
export type ProbeTask =
    | { readonly step: "write" }
    | {
          readonly step: "survey";
          readonly queries: Readonly<Record<string, string>>;
          /** The number of writes that were acknowledged so far. */
          readonly acknowledged: number;
      };

export interface TableReading {
    readonly table: string;
    readonly rows: number;
    readonly digest: string;
    /** Set for data that is in no table of a user, such as sequences. */
    readonly isOther?: true | undefined;
}

/** One run of a query. `digest` does not depend on the order of the rows, and `order` does. */
export type Run =
    | { readonly error: string }
    | (Record<"digest" | "order", string> & Readonly<Record<"rows" | "seconds", number>>);

/** The last line of a survey. A line for each table comes before it. */
export interface SurveyEnd {
    readonly tables: number;
    readonly bytes: number;
    /** Acknowledged writes that the table does not have. */
    readonly lost: number;
    /** Two runs of each query. */
    readonly answers: Readonly<Record<string, readonly [Run, Run]>>;
}

/** The writer prints its totals once a second. */
export interface Writes {
    readonly acknowledged: number;
    /** Attempts that were refused, cut off or not answered in time. */
    readonly failed: number;
    /** The longest time between two acknowledged writes, in seconds. A gap that has not ended counts too. */
    readonly longestGap: number;
    /** The gaps of more than {@link STOP_SECONDS} that have ended: their number, and their seconds together. */
    readonly stops: Readonly<Record<"count" | "seconds", number>>;
    readonly lastError?: string | undefined;
}

/** The pause between two writes, and the time limit of a login and of a write, in seconds. Those of docs/benchmarks.md. */
const WRITE = { pause: 0.02, limit: 2 };
const STOP_SECONDS = 1;
const QUERY_SECONDS = 600;
/** An error may quote a value of any length, and is printed. */
const ERROR_LENGTH = 150;
/** A query that reads the clock in whole seconds gives another answer after this pause. */
const REPEAT_SECONDS = 1.1;

type Print = (result: TableReading | SurveyEnd | Writes) => void;

export const runProbe = (task: ProbeTask, verbs: ProbeVerbs, clock: Clock, print: Print) =>
    task.step === "write" ? write(verbs, clock, print) : survey(task, verbs, clock, print);

async function survey(
    { queries, acknowledged }: ProbeTask & { step: "survey" },
    verbs: ProbeVerbs,
    clock: Clock,
    print: Print,
): Promise<void> {
    const kept = await inSession(verbs, async (session) => {
        await session.prepare();
        return session.count(acknowledged);
    });
    let tables = 0;
    const bytes = await verbs.readTables((table, checksum, isOther) => {
        tables++;
        print({ table, rows: checksum.rows, digest: checksum.digest(), isOther });
    });
    const answers: Record<string, [Run, Run]> = {};
    for (const [name, text] of Object.entries(queries)) {
        const first = await run(verbs, clock, text);
        await clock.sleep(REPEAT_SECONDS);
        answers[name] = [first, await run(verbs, clock, text)];
    }
    print({ tables, bytes, lost: acknowledged - kept, answers });
}

function run(verbs: ProbeVerbs, clock: Clock, text: string): Promise<Run> {
    return inSession(verbs, async (session) => {
        const [checksum, order, start] = [new Checksum(), createHash("sha256"), clock.now()];
        const reading = session.query(text.replace(/[;\s]+$/, ""), (row) => {
            checksum.add(row);
            order.update(row);
        });
        try {
            await within(QUERY_SECONDS, reading);
        } catch (error) {
            return { error: messageOf(error).slice(0, ERROR_LENGTH) };
        }
        const { rows } = checksum;
        const seconds = clock.now() - start;
        return { rows, seconds, digest: checksum.digest(), order: order.digest("hex") };
    });
}

async function inSession<T>(verbs: ProbeVerbs, work: (session: ApplicationSession) => Promise<T>) {
    const session = await verbs.connect();
    return work(session).finally(() => session.end());
}

/** Writes until the pod is deleted. A failed write is repeated with its number, so the table must have every number up to the last. */
async function write(verbs: ProbeVerbs, clock: Clock, print: Print): Promise<never> {
    let [acknowledged, failed, longestGap, printedAt] = [0, 0, 0, -Infinity];
    let [writtenAt, lastError]: [number?, string?] = [];
    let stops = { count: 0, seconds: 0 };
    let opening: Promise<ApplicationSession> | undefined;
    for (;;) {
        const before = acknowledged;
        try {
            const session = await within(WRITE.limit, (opening ??= verbs.connect()));
            await within(WRITE.limit, session.write(acknowledged + 1));
            acknowledged++;
        } catch (error) {
            // The time before the first write is not part of the change.
            if (acknowledged > 0) failed++;
            lastError = messageOf(error);
            opening?.then((session) => session.end()).catch(() => undefined);
            opening = undefined;
        }
        const now = clock.now();
        const gap = now - (writtenAt ?? now);
        longestGap = Math.max(longestGap, gap);
        if (acknowledged > before) {
            if (gap > STOP_SECONDS)
                stops = { count: stops.count + 1, seconds: stops.seconds + gap };
            writtenAt = now;
        }
        if (now - printedAt >= 1) {
            print({ acknowledged, failed, longestGap, stops, lastError });
            printedAt = now;
        }
        await clock.sleep(WRITE.pause);
    }
}
