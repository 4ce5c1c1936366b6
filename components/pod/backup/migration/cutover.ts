// The cutover. It ends the replication only after it has compared both sides, closed the old database, and compared them again:
//
//   1. The new cluster is closed to all but the replication. So nothing else changes what step 2 has read.
//   2. Every row is compared, while clients still write to the old server.
//   3. The old database is closed. The time without writes begins.
//   4. Definitions, obstacles and sequences are compared again. So are all doubtful tables, those that may have changed beside the
//      replication, and as many others as a second allows. If that would stop writes for too long, the cutover is refused.
//   5. Neither side may show a later write. Then the new cluster is opened.
//
// The caller opens both sides again after an error.

import { allowance } from "../../jobs/job";
import { messageOf, Refused } from "../../log";
import { SECOND, type Time, timeOn } from "../time";
import { catchUp, compare, compareDefinitions, type Observer, type Reading } from "./comparison";
import {
    asObstacles,
    type Difference,
    differencesIn,
    formatDifferences,
    rowDifferences,
} from "./differences";
import type { Link } from "./link";
import { about } from "./source";

/** How long the new cluster may take to catch up, in seconds: while clients write, while they wait, and before it is looked at again. */
const PATIENCE = { open: 120, closed: 20, round: 5 };
/** The seconds without writes until which tables are read again: any table, and by default those that must be. */
const BUDGET = { spare: 1, needed: 10 };
/** The entry that a refusal offers has so many times the measured seconds, because the next measurement differs. */
const MARGIN = 1.5;

/** What was compared, and when. */
export interface Proof {
    /** When the comparison of all rows began and ended. */
    readonly began: Time;
    readonly ended: Time;
    readonly tables: number;
    readonly rows: number;
    /** When Quorum began to close the old database. */
    readonly closedAt: Time;
    /** The number of tables that were compared again after that. */
    readonly again: number;
    readonly notes: readonly string[];
}

/** How far a cutover is. Each stage is recorded before it begins, so that a restarted follower knows what to take back. */
export type Stage =
    | { readonly name: "comparing" | "closing" }
    | { readonly name: "finishing"; readonly at: Time; readonly proof: Proof };

export interface Journal extends Observer {
    readonly enter: (stage: Stage) => Promise<void>;
}

function refuse(differences: readonly Difference[]): void {
    if (differences.length > 0) throw new Refused(formatDifferences(differences));
}

/** The follower carries some definitions itself, such as partitions and accounts, but only while the new cluster is not behind. */
async function lastingDifferences(link: Link, { clock, log }: Observer): Promise<Difference[]> {
    const look = async () => {
        const { differences } = await compareDefinitions(link);
        return [...asObstacles(await link.obstacles()), ...differences];
    };
    let found = await look();
    let [isLevel, isFailed] = [false, false];
    const end = timeOn(clock) + PATIENCE.open * SECOND;
    while (found.length > 0 && !isLevel && !isFailed && timeOn(clock) < end) {
        try {
            isLevel = await link.catchUp(PATIENCE.round);
            await link.follow();
        } catch (error) {
            log(`not followed: ${messageOf(error)}`);
            isFailed = true;
        }
        found = await look();
    }
    return found;
}

/** Resolves when the new cluster takes writes. `downtime` is the seconds for which quorum:allowChanges lets it read tables without writes. */
export async function cutOver(link: Link, journal: Journal, downtime = 0): Promise<Proof> {
    const budget = Math.max(BUDGET.needed, downtime);
    const { clock } = journal;
    refuse(await lastingDifferences(link, journal));
    await catchUp(link, PATIENCE.open);
    await journal.enter({ name: "comparing" });
    await link.closeNew();
    const { began, ended, readings, differences } = await compare(link, journal);
    refuse(differences);
    refuseLongReading(
        readings.filter(({ isDoubtful }) => isDoubtful),
        budget,
    );
    await catchUp(link, PATIENCE.open);

    await journal.enter({ name: "closing" });
    const closedAt = timeOn(clock);
    await link.closeOld();
    await catchUp(link, PATIENCE.closed);
    const definitions = await link.describe();
    refuse([...asObstacles(await link.obstacles()), ...differencesIn(definitions)]);
    const { tables, rows, again } = await compareAgain(link, readings, budget, journal);
    refuse(differencesIn(await link.carrySequences()));
    refuse(asObstacles(await link.laterWrites()));

    const proof = { began, ended, tables, rows, closedAt, again, notes: definitions.notes };
    await journal.enter({ name: "finishing", at: timeOn(clock), proof });
    await link.finish();
    return proof;
}

/** Refuses if the tables that must be read without writes take more than so many seconds. */
function refuseLongReading(
    tables: readonly Pick<Reading, "name" | "seconds">[],
    budget: number,
): void {
    const seconds = tables.reduce((sum, table) => sum + table.seconds, 0);
    if (seconds <= budget) return;
    const names = tables.toSorted((a, b) => b.seconds - a.seconds).map(({ name }) => name);
    const text = (list: string) =>
        `${list} must be compared again while nobody writes, and that takes about ${Math.ceil(seconds)} s. They are doubtful (docs/migrate.md, ` +
        '"The comparison"), or were altered or locked during the cutover. If writes may stop for so long, add ' +
        allowance("downtime", `${Math.ceil(seconds * MARGIN)}s`);
    refuse(asObstacles([about(names, text)!]));
}

/** Reads tables again, now that nobody writes. */
async function compareAgain(
    link: Link,
    readings: readonly Reading[],
    budget: number,
    { clock }: Observer,
) {
    const earlier = new Map(readings.map((reading) => [reading.name, reading]));
    const tables = (await link.tables()).map((table) => {
        const { isSettled, stamp, seconds = 0, rows = 0 } = earlier.get(table.name) ?? {};
        const isNeeded = table.isDoubtful || !isSettled || stamp !== table.stamp;
        return { table, name: table.name, seconds, rows, isNeeded };
    });
    const needed = tables.filter(({ isNeeded }) => isNeeded);
    refuseLongReading(needed, budget);
    const spare = tables.filter(({ isNeeded }) => !isNeeded).sort((a, b) => a.seconds - b.seconds);
    const end = timeOn(clock) + BUDGET.spare * SECOND;
    const differences: Difference[] = [];
    let again = 0;
    let rows = tables.reduce((sum, reading) => sum + reading.rows, 0);
    for (const { table, seconds, isNeeded, rows: before } of [...needed, ...spare]) {
        if (!isNeeded && timeOn(clock) + seconds * SECOND > end) continue;
        const both = (await link.checksums(table, false))!;
        differences.push(...rowDifferences(table.name, both));
        rows += both.old.rows - before;
        again++;
    }
    refuse(differences);
    return { tables: tables.length, rows, again };
}
