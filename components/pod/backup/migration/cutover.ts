// The cutover. It ends the replication only after it has compared both sides, closed the old database, and compared them again:
//
//   1. The new cluster is closed to all but the replication. So nothing else changes what step 2 has read.
//   2. Every row is compared, while clients still write to the old server.
//   3. The old database is closed. The time without writes begins.
//   4. Definitions, obstacles and sequences are compared again. So are the tables that may have changed beside the replication, and as
//      many others as a few seconds allow. The result names the doubtful tables that are left.
//   5. Neither side may show a later write. Then the new cluster is opened.
//
// The caller opens both sides again after an error.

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
/** The seconds without writes until which tables are read again: any table, a doubtful one, and those that must be. */
const BUDGET = { spare: 1, doubtful: 3, needed: 10 };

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

/** Resolves when the new cluster takes writes. */
export async function cutOver(link: Link, journal: Journal): Promise<Proof> {
    const { clock } = journal;
    refuse(await lastingDifferences(link, journal));
    await catchUp(link, PATIENCE.open);
    await journal.enter({ name: "comparing" });
    await link.closeNew();
    const { began, ended, readings, differences } = await compare(link, journal);
    refuse(differences);
    await catchUp(link, PATIENCE.open);

    await journal.enter({ name: "closing" });
    const closedAt = timeOn(clock);
    await link.closeOld();
    await catchUp(link, PATIENCE.closed);
    const definitions = await link.describe();
    refuse([...asObstacles(await link.obstacles()), ...differencesIn(definitions)]);
    const { tables, rows, again, note } = await compareAgain(link, readings, journal);
    refuse(differencesIn(await link.carrySequences()));
    refuse(asObstacles(await link.laterWrites()));

    const notes = [...(note === undefined ? [] : [note]), ...definitions.notes];
    const proof = { began, ended, tables, rows, closedAt, again, notes };
    await journal.enter({ name: "finishing", at: timeOn(clock), proof });
    await link.finish();
    return proof;
}

/** Reads tables again, now that nobody writes. */
async function compareAgain(link: Link, readings: readonly Reading[], { clock, log }: Observer) {
    const earlier = new Map(readings.map((reading) => [reading.name, reading]));
    const tables = (await link.tables()).map((table) => {
        const { isSettled, stamp, seconds = 0, rows = 0 } = earlier.get(table.name) ?? {};
        return { table, seconds, rows, isNeeded: !isSettled || stamp !== table.stamp };
    });
    const needed = tables.filter(({ isNeeded }) => isNeeded);
    if (needed.reduce((sum, { seconds }) => sum + seconds, 0) > BUDGET.needed) {
        const names = needed.map(({ table }) => table.name);
        const text = (list: string) =>
            `${list} could not be compared while clients wrote, and are too large to be compared without writes. Wait until long ` +
            "transactions and changes of these tables have ended";
        refuse(asObstacles([about(names, text)!]));
    }
    const spare = tables
        .filter(({ isNeeded }) => !isNeeded)
        .sort(
            (a, b) =>
                Number(b.table.isDoubtful) - Number(a.table.isDoubtful) || a.seconds - b.seconds,
        );
    const [start, left] = [timeOn(clock), [] as string[]];
    const differences: Difference[] = [];
    let again = 0;
    let rows = tables.reduce((sum, reading) => sum + reading.rows, 0);
    for (const { table, seconds, isNeeded, rows: before } of [...needed, ...spare]) {
        const end = start + (table.isDoubtful ? BUDGET.doubtful : BUDGET.spare) * SECOND;
        if (!isNeeded && timeOn(clock) + seconds * SECOND > end) {
            if (table.isDoubtful) left.push(table.name);
            continue;
        }
        const both = (await link.checksums(table, false))!;
        differences.push(...rowDifferences(table.name, both));
        rows += both.old.rows - before;
        again++;
    }
    refuse(differences);
    for (const name of left) log(`NOT COMPARED AGAIN: ${name}`);
    const note = about(
        left,
        (names) =>
            `the last writes to ${names} were NOT compared, and replication can change such rows (docs/migrate.md): compare the rows that were written during the cutover, before you delete the old server`,
    );
    return { tables: tables.length, rows, again, note };
}
