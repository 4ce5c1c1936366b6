// Receives the oplog: each cut is one query of the primary. It reads only what a majority has, so no rollback reaches the archive.

import { rm } from "node:fs/promises";
import type { MongoClient } from "mongodb";
import type { Cluster } from "../../../../pod/backup/cluster";
import { type Cut, Gap, type LogStream, type Position } from "../../../../pod/backup/database";
import { writeAt } from "../../../../pod/shared-files";
import { type Clock, waitFor } from "../../../../pod/wait";
import { GIB } from "../../../../specification/quantity";
import type { Optime } from "../answers";
import { connected } from "./members";
import { Entry, includes, oplogOf, positionOf, timestampOf } from "./oplog";

/** A receiver that catches up stores the log in pieces of this size. */
const MOST_BYTES = GIB / 4;
/** How long a cut waits until a majority has the primary's last write, in seconds. */
const MAJORITY_SECONDS = 2;

export function receive(
    clock: Clock,
    cluster: Cluster,
    start: Position,
    folder: string,
): LogStream {
    let from = start;
    return {
        cut: (mark) =>
            connected(cluster, cluster.writeHost, async (client) => {
                await awaitMajority(clock, client, mark.position, MAJORITY_SECONDS);
                const cut = await cutAfter(client, from, folder);
                from = cut.to;
                return cut;
            }),
        close: () => Promise.resolve(),
    };
}

async function majorityOf(client: MongoClient): Promise<Position> {
    const { lastWrite } = await client.db("admin").command({ hello: 1 });
    return positionOf((lastWrite as { majorityOpTime: Optime }).majorityOpTime.ts);
}

/** Resolves to whether a majority has the log up to a position in time. */
export const awaitMajority = (
    clock: Clock,
    client: MongoClient,
    position: Position,
    seconds: number,
) =>
    waitFor({ seconds, every: 0.2, clock }, async () =>
        includes(await majorityOf(client), position),
    );

async function cutAfter(client: MongoClient, from: Position, folder: string): Promise<Cut> {
    const [name, since] = [`oplog-${from}.bson`, { ts: { $gte: timestampOf(from) } }];
    const path = `${folder}/${name}`;
    const entries = oplogOf(client).find<Buffer>(since, { raw: true, readConcern: "majority" });
    let to: Position | undefined;
    let length = 0;
    for await (const bytes of entries) {
        const { position } = new Entry(bytes);
        if (to === undefined && position !== from) throw await gapAt(client, from);
        if (to !== undefined) {
            writeAt(path, length, bytes);
            length += bytes.length;
        }
        to = position;
        if (length >= MOST_BYTES) break;
    }
    return {
        parts: length === 0 ? [] : [{ name, at: 0, content: [{ path, start: 0, length }] }],
        to: to ?? from,
        release: () => rm(path, { force: true }),
    };
}

async function gapAt(client: MongoClient, from: Position): Promise<Gap> {
    const oldest = await oplogOf(client).findOne<Optime>({}, { projection: { ts: 1 } });
    return new Gap(
        includes(from, positionOf(oldest!.ts))
            ? "a failover has lost writes that the archive has. They stay in the archive"
            : "the primary's oplog no longer has entries that were not archived yet",
    );
}
