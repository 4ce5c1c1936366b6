// Replays binary logs on a copy of the data. A private server applies them as its relay logs.

import { linkSync, rmSync } from "node:fs";
import type { Replay, BackupContext } from "../../../../pod/backup/database";
import { truncateShared, writeShared } from "../../../../pod/shared-files";
import { log, Refused } from "../../../../pod/log";
import { secondBefore } from "../../../../pod/backup/time";
import { waitFor } from "../../../../pod/wait";
import { APPLIER_ACCOUNT, REFUSALS } from "../applier";
import { type DatabaseObject, objectsIn, onObjects } from "../object-grants";
import { HAS_APPLIER } from "../start-statements";
import { isAmbiguous, type Reading, readingsOf } from "./ambiguous";
import { databaseOf, eventsOf, Gtids, statementOf, transactionOf } from "./binlog";
import { lacksDeletedRow, LENIENTLY } from "./deleted-twice";
import { Session } from "./migration/session";
import { hasAll, unionOf } from "./receive";
import { relayName } from "./relay";
import { gtids, type PrivateServer, replicaStatus, startServer } from "./servers";

/** Resolves to the server, which has no replication any more. */
export async function replayed(context: BackupContext, data: string, replay?: Replay) {
    const logs = replay && cutLogs(replay);
    let { server, errors } = await startAndReplay(context, data, logs, false);
    if (errors.some(lacksDeletedRow) && (await server.sql(KEYLESS)).length === 0) {
        // After an error, the applier cannot always continue in such relay logs. A new server skips what the data has already.
        log("the log deletes a row that is not there: the rest is replayed while that is no error");
        await server.sql("STOP REPLICA; RESET REPLICA ALL");
        await server.process.stop("TERM");
        ({ server, errors } = await startAndReplay(context, data, logs, true));
        errors = errors.filter((line) => !lacksDeletedRow(line));
    }
    if (errors.length > 0 && logs) refuseIfDenied(errors, logs);
    if (errors.length > 0) throw new Error(`the log cannot be replayed: ${errors[0]!}`);
    await server.sql("STOP REPLICA; RESET REPLICA ALL");
    return server;
}

/**
 * Without a key, a row that is not found may still be there with other values, after ON DELETE SET NULL. So a lenient replay begins only
 * without such a table, and stops at a statement that leaves any table without a key.
 */
const KEYLESS = `SELECT 1 FROM information_schema.tables WHERE engine = 'InnoDB' AND table_schema NOT IN ('mysql', 'sys')
    AND (table_schema, table_name) NOT IN
        (SELECT table_schema, table_name FROM information_schema.table_constraints WHERE constraint_type = 'PRIMARY KEY')`;

/** Resolves to the server, and to its applier's errors. A lenient applier goes on after a missing row (deleted-twice.ts). */
async function startAndReplay(
    context: BackupContext,
    data: string,
    logs: Logs | undefined,
    isLenient: boolean,
) {
    if (logs) writeRelayLogs(logs);
    const relay = `--relay-log=${logs?.folder ?? context.folder}/relay`;
    // MySQL 8.4 refuses accounts with this plugin by default, and later releases do not have it.
    const plugin = "--loose-mysql-native-password=ON";
    const server = await startServer(context, data, [relay, plugin]);
    if (!logs || logs.gtids === "") return { server, errors: [] };
    // The log after a base backup of an earlier release may have any statement of root's.
    const hasApplier = !logs.isTrusted && (await server.sql(HAS_APPLIER)).length > 0;
    if (!hasApplier) await refuseAmbiguous(server, logs.suspects);
    else if (logs.granted.length > 0) await server.sql(onObjects(logs.granted).join(";"));
    if (isLenient) await server.sql(`${LENIENTLY}; SET GLOBAL log_error_verbosity = 2`);
    await server.sql(`CHANGE REPLICATION SOURCE TO SOURCE_HOST='none', RELAY_LOG_FILE='${relayName(1)}', RELAY_LOG_POS=4,
        PRIVILEGE_CHECKS_USER=${hasApplier ? APPLIER_ACCOUNT : "NULL"}, REQUIRE_ROW_FORMAT=${Number(hasApplier)},
        REQUIRE_TABLE_PRIMARY_KEY_CHECK=${isLenient ? "ON" : "OFF"}; START REPLICA SQL_THREAD`);
    const stops: string[] = [];
    await waitFor({ seconds: Infinity, every: 0, clock: context.clock }, async () => {
        const [row] = await server.sql(`SELECT WAIT_FOR_EXECUTED_GTID_SET('${logs.gtids}', 2)`);
        if (row![0] === "0") return true;
        const status = await replicaStatus(context, server);
        if (status["Replica_SQL_Running"] !== "Yes")
            stops.push(
                `the applier has stopped with error ${status["Last_SQL_Errno"]!}: ${status["Last_SQL_Error"]!}`,
            );
        return stops.length > 0;
    });
    const logged = server.process
        .errors()
        .split("\n")
        .filter((line) => /Worker \d+ failed/.test(line));
    return { server, errors: [...logged, ...stops] };
}

const remedyBefore = (time: number): string =>
    `Restore to quorum:origin.time ${secondBefore(time)}, or to a time after the next base backup. If an administrator wrote it, set ` +
    "quorum:origin.trustOwners true";

function refuseIfDenied(errors: readonly string[], { folder, files }: Logs): void {
    const [, number, gtid] =
        /stopped with error (\d+): .*?transaction '([^']+)'/.exec(errors.at(-1)!) ?? [];
    if (!REFUSALS.includes(Number(number))) return;
    for (const name of files) {
        for (const event of eventsOf(`${folder}/${name}`)) {
            const transaction = transactionOf(event);
            if (!transaction || `${transaction.source}:${transaction.number}` !== gtid) continue;
            throw new Refused(
                `transaction ${gtid} needs a privilege that no user has, so it may be an attack (SECURITY.md). ${remedyBefore(transaction.time)}`,
            );
        }
    }
}

/** A transaction with a statement that has several readings (ambiguous.ts). */
interface Suspect {
    readonly gtid: string;
    readonly time: number;
    readonly readings: readonly Reading[];
}

async function refuseAmbiguous(server: PrivateServer, suspects: readonly Suspect[]): Promise<void> {
    if (suspects.length === 0) return;
    const session = await Session.open({ ...server.admin, database: "mysql" }, "mysql");
    try {
        const executed = await session.value(`SELECT ${gtids("executed")}`);
        for (const { gtid, time, readings } of suspects) {
            if (hasAll(executed, gtid) || !(await isAmbiguous(session, readings))) continue;
            throw new Refused(
                `transaction ${gtid} has a statement with another meaning under another sql_mode or character set, so it may be an attack ` +
                    `(SECURITY.md). ${remedyBefore(time)}`,
            );
        }
    } finally {
        session.close();
    }
}

/** The files to replay, and their GTIDs. */
interface Logs extends Pick<Replay, "folder" | "files" | "isTrusted"> {
    readonly gtids: string;
    readonly suspects: readonly Suspect[];
    /** The objects of GRANT and REVOKE statements. */
    readonly granted: readonly DatabaseObject[];
}

/** Whether a statement may number a table's rows. The log has the statement, and not the numbers. */
const mayNumberRows = (statement: string): boolean =>
    /ALTER\b.*\bTABLE\b/is.test(statement) &&
    /\b(AUTO_INCREMENT|SERIAL)\b(?!\s*=)/i.test(statement);

/** Cuts the files before the first commit after the time. */
function cutLogs({ folder, files, until = Infinity, isTrusted }: Replay): Logs {
    const all = new Gtids();
    const suspects: Suspect[] = [];
    const granted: DatabaseObject[] = [];
    const upTo = (count: number) => ({
        folder,
        files: files.slice(0, count),
        gtids: unionOf(all.toString()),
        suspects,
        granted,
        isTrusted,
    });
    let current!: Omit<Suspect, "readings">;
    for (const [at, name] of files.entries()) {
        for (const event of eventsOf(`${folder}/${name}`)) {
            const [transaction, statement] = [transactionOf(event), statementOf(event)];
            if (transaction && transaction.time > until) {
                truncateShared(`${folder}/${name}`, event.start);
                return upTo(at + 1);
            } else if (transaction) {
                all.add(transaction);
                const { source, number, time } = transaction;
                current = { gtid: `${source}:${number}`, time };
            } else if (statement) {
                if (mayNumberRows(statement)) noteNumbering(current.time);
                granted.push(...objectsIn(statement, databaseOf(event)));
                const readings = isTrusted ? [] : readingsOf(statement);
                if (readings.length > 0) suspects.push({ ...current, readings });
            }
        }
    }
    return upTo(files.length);
}

function noteNumbering(time: number): void {
    log(
        `NOTE: an ALTER TABLE at ${secondBefore(time)} may have numbered rows by AUTO_INCREMENT. Then they can have other ` +
            "numbers here, and later writes can have changed other rows. A base backup after that time is exact",
    );
}

/** The server removes its relay logs, and a second attempt needs them again. So they are links. */
function writeRelayLogs({ folder, files }: Logs): void {
    const laid = files.map((name, at) => {
        const path = `${folder}/${relayName(at + 1)}`;
        rmSync(path, { force: true });
        linkSync(`${folder}/${name}`, path);
        return `${path}\n`;
    });
    writeShared(`${folder}/relay.index`, laid.join(""));
}
