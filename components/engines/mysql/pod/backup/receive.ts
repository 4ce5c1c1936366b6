// Receives the binary log with an empty server that runs only its receiving thread. That thread finds its position by GTIDs, on any member.

import type { Cluster } from "../../../../pod/backup/cluster";
import {
    Gap,
    type LogStream,
    type Position,
    type BackupContext,
} from "../../../../pod/backup/database";
import { waitFor } from "../../../../pod/wait";
import { formatTransactions, includes, parseTransactions } from "../transactions";
import { RelayLogs } from "./relay";
import {
    authorityOf,
    endpointOf,
    gtids,
    memberAt,
    primaryHostOf,
    QUERY_SECONDS,
    replicaStatus,
    startServer,
} from "./servers";
import { quoteString } from "../sql";

export const hasAll = (all: Position, part: Position): boolean =>
    includes(parseTransactions(all), parseTransactions(part));
export const unionOf = (...sets: readonly string[]): Position =>
    formatTransactions(parseTransactions(...sets));

/** How long a primary may lack what it has sent, in seconds. It sends a transaction before it counts it as executed. */
const SETTLING_SECONDS = 10;

export async function receive(
    context: BackupContext,
    cluster: Cluster,
    from: Position,
    folder: string,
): Promise<LogStream> {
    const { clock, runner } = context;
    const primary = async () => {
        const sql = await memberAt(runner, cluster, cluster.writeHost);
        const [row] = await sql(
            `SELECT @@global.super_read_only, ${gtids("executed")}, ${gtids("purged")}`,
            QUERY_SECONDS,
        );
        if (row![0] !== "0") throw new Error("the database has no primary");
        return { executed: row![1]!, purged: row![2]! };
    };
    const primaryHas = (position: Position) =>
        waitFor({ seconds: SETTLING_SECONDS, clock }, async () =>
            hasAll((await primary()).executed, position),
        );
    if (!(await primaryHas(from))) {
        throw new Gap("a failover has lost writes that the archive has. They stay in the archive");
    }
    if (!hasAll(from, (await primary()).purged)) {
        throw new Gap("the primary no longer has binary logs that were not archived yet");
    }
    const source = await endpointOf(runner, cluster, cluster.writeHost);
    // Only the Service for writes leads to the next primary.
    const hasLeftSource = async () =>
        source.host !== cluster.writeHost && source.host !== (await primaryHostOf(cluster));
    const server = await startReceiving(context, cluster, source, from, folder);
    const logs = new RelayLogs(folder);
    let position = from;
    return {
        cut: async (mark) => {
            if (!hasAll(position, mark.position)) await clock.sleep(1);
            const { parts, gtids: arrived } = logs.take();
            position = unionOf(position, arrived);
            if (parts.length > 0 ? !(await primaryHas(position)) : await hasLeftSource()) {
                throw new Error("the primary has changed");
            }
            // The thread connects again by itself after a failover, and ends when the primary cannot send what it asks for.
            const status = await replicaStatus(context, server);
            if (
                status["Replica_IO_Running"] === "No" ||
                (parts.length === 0 && status["Last_IO_Error"])
            ) {
                throw new Error(status["Last_IO_Error"]);
            }
            return { parts, to: position, release: () => logs.removeTaken() };
        },
        close: () => server.process.stop("KILL"),
    };
}

async function startReceiving(
    context: BackupContext,
    cluster: Cluster,
    { host, port }: { host: string; port: number },
    from: Position,
    folder: string,
) {
    const server = await startServer(context, `${folder}/data`, [
        ...[`--relay-log=${folder}/relay`, "--relay-log-purge=OFF", "--max-relay-log-size=64M"],
        ...[
            "--replica-net-timeout=10",
            "--innodb-buffer-pool-size=8M",
            "--innodb-redo-log-capacity=8M",
        ],
    ]);
    try {
        const password = (await cluster.passwords())("replication");
        const authority = await authorityOf(context.runner, cluster);
        await server.sql(`SET GLOBAL gtid_purged='${from}';
            CHANGE REPLICATION SOURCE TO SOURCE_HOST='${host}', SOURCE_PORT=${port}, SOURCE_AUTO_POSITION=1,
                SOURCE_SSL=1, SOURCE_SSL_CA='${authority}', SOURCE_SSL_VERIFY_SERVER_CERT=1, SOURCE_CONNECT_RETRY=1, SOURCE_RETRY_COUNT=600;
            START REPLICA IO_THREAD USER='replication' PASSWORD=${quoteString(password)}`);
        return server;
    } catch (error) {
        await server.process.stop("KILL");
        throw error;
    }
}
