// Replays binary logs on a copy of the data. A private server applies them as its relay logs.

import { linkSync, rmSync } from "node:fs";
import type { Replay, Workshop } from "../../archive/database";
import { truncateShared, writeShared } from "../../archive/files";
import { log, Refused } from "../../archive/log";
import { secondBefore } from "../../archive/time";
import { waitFor } from "../../archive/wait";
import { CHECKED, createChecked, type Rights, rightsFor } from "./ambiguous";
import { eventsOf, Gtids, MAGIC, type Statement, statementOf, transactionOf } from "./binlog";
import { lacksDeletedRow, LENIENTLY } from "./deleted-twice";
import { hasAll, unionOf } from "./receive";
import { relayName } from "./relay";
import { gtids, type PrivateServer, replicaStatus, startServer } from "./servers";

/** Resolves to the server, which has no replication any more. */
export async function replayed(workshop: Workshop, data: string, replay?: Replay) {
    const logs = replay && cutLogs(replay);
    let { server, errors } = await startAndReplay(workshop, data, logs, false);
    if (errors.some(lacksDeletedRow) && (await server.sql(KEYLESS)).length === 0) {
        // After an error, the applier cannot always continue in such relay logs. A new server skips what the data has already.
        log("the log deletes a row that is not there: the rest is replayed while that is no error");
        await server.sql("STOP REPLICA; RESET REPLICA ALL");
        await server.process.stop("TERM");
        ({ server, errors } = await startAndReplay(workshop, data, logs, true));
        errors = errors.filter((line) => !lacksDeletedRow(line));
    }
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
    workshop: Workshop,
    data: string,
    logs: Logs | undefined,
    isLenient: boolean,
) {
    if (logs) layRelayLogs(logs);
    const relay = `--relay-log=${logs?.folder ?? workshop.folder}/relay`;
    // MySQL 8.4 refuses accounts with this plugin by default, and later releases do not have it.
    const plugin = "--loose-mysql-native-password=ON";
    const server = await startServer(workshop, data, [relay, plugin]);
    if (!logs || logs.gtids === "") return { server, errors: [] };
    if (isLenient) await server.sql(`${LENIENTLY}; SET GLOBAL log_error_verbosity = 2`);
    const stop = await new Applier(workshop, server, isLenient).applyAll(logs);
    return { server, errors: [...failuresOf(server), ...(stop === undefined ? [] : [stop])] };
}

const failuresOf = ({ process }: PrivateServer): string[] =>
    process
        .errors()
        .split("\n")
        .filter((line) => /Worker \d+ failed/.test(line));

/** A place in the relay logs. Files count from 1. */
interface Place {
    readonly file: number;
    readonly byte: number;
}

/** A transaction whose rights are checked (ambiguous.ts). */
interface Checked extends Place {
    readonly gtid: string;
    readonly time: number;
    readonly rights: Rights;
}

/** The applier of a private server. Its methods resolve to the reason if it has stopped too early. */
class Applier {
    public constructor(
        private readonly workshop: Workshop,
        private readonly server: PrivateServer,
        private readonly isLenient: boolean,
    ) {}

    public async applyAll(logs: Logs): Promise<string | undefined> {
        const { sql } = this.server;
        const executed = (await sql(`SELECT ${gtids("executed")}`))[0]![0]!;
        let place: Place = { file: 1, byte: MAGIC.length };
        for (const checked of logs.checked.filter(({ gtid }) => !hasAll(executed, gtid))) {
            await this.start(place, "NULL", `UNTIL SQL_BEFORE_GTIDS = '${checked.gtid}'`);
            const stop = (await this.stopped()) ?? (await this.applyChecked(checked));
            if (stop !== undefined) return stop;
            place = checked;
        }
        await this.start(place, "NULL");
        return waitFor({ seconds: Infinity, every: 0 }, async () => {
            const [row] = await sql(`SELECT WAIT_FOR_EXECUTED_GTID_SET('${logs.gtids}', 2)`);
            if (row![0] === "0") return { stop: undefined };
            const { isRunning, stop } = await this.state();
            return !isRunning && { stop: stop ?? "the applier has stopped" };
        }).then((end) => end!.stop);
    }

    private async applyChecked(checked: Checked): Promise<string | undefined> {
        await createChecked(this.server.sql, checked.rights);
        await this.start(checked, CHECKED, `UNTIL SQL_AFTER_GTIDS = '${checked.gtid}'`);
        const stop = await this.stopped();
        await this.server.sql(`DROP USER ${CHECKED}`);
        const denial = /(\w+ command|Access) denied.*/.exec(failuresOf(this.server).at(-1) ?? "");
        if (stop === undefined || !denial) return stop;
        throw new Refused(
            `a statement of the log needs other rights than its original did, so it may be an attack (SECURITY.md). Restore to ` +
                `quorum:origin.time ${secondBefore(checked.time)}, or to a time after the next base backup. If an administrator wrote it, ` +
                `set quorum:origin.trustOwners true. The server says: ${denial[0]}`,
        );
    }

    /** Transactions that the data has already are skipped. So each start may be at an earlier place. */
    private async start({ file, byte }: Place, account: string, until = ""): Promise<void> {
        await this.server
            .sql(`CHANGE REPLICATION SOURCE TO SOURCE_HOST='none', RELAY_LOG_FILE='${relayName(file)}', RELAY_LOG_POS=${byte},
            PRIVILEGE_CHECKS_USER=${account}, REQUIRE_TABLE_PRIMARY_KEY_CHECK=${this.isLenient ? "ON" : "STREAM"};
            START REPLICA SQL_THREAD ${until}`);
    }

    private async stopped(): Promise<string | undefined> {
        const end = await waitFor({ seconds: Infinity, every: 0.05 }, async () => {
            const state = await this.state();
            return !state.isRunning && state;
        });
        return end!.stop;
    }

    private async state() {
        const status = await replicaStatus(this.workshop, this.server);
        const error = status["Last_SQL_Error"];
        return {
            isRunning: status["Replica_SQL_Running"] === "Yes",
            stop: error ? `the applier has stopped: ${error}` : undefined,
        };
    }
}

/** The files to replay, and their GTIDs. */
interface Logs extends Pick<Replay, "folder" | "files"> {
    readonly gtids: string;
    readonly checked: readonly Checked[];
}

/** Whether a statement may number a table's rows. The log has the statement, and not the numbers. */
const mayNumberRows = ({ text, isWhole }: Statement): boolean =>
    /ALTER\b.*\bTABLE\b/is.test(text) &&
    (!isWhole || /\b(AUTO_INCREMENT|SERIAL)\b(?!\s*=)/i.test(text));

/** Cuts the files before the first commit after the time. */
function cutLogs({ folder, files, until = Infinity, isTrusted }: Replay): Logs {
    const all = new Gtids();
    // Files may overlap, and a transaction is applied where it comes first.
    const checked = new Map<string, Checked>();
    const upTo = (count: number) => ({
        folder,
        files: files.slice(0, count),
        gtids: unionOf(all.toString()),
        checked: [...checked.values()],
    });
    let current!: Omit<Checked, "rights">;
    for (const [at, name] of files.entries()) {
        for (const event of eventsOf(`${folder}/${name}`)) {
            const [transaction, statement] = [transactionOf(event), statementOf(event)];
            if (transaction && transaction.time > until) {
                truncateShared(`${folder}/${name}`, event.start);
                return upTo(at + 1);
            } else if (transaction) {
                all.add(transaction);
                const { source, number, time } = transaction;
                current = { gtid: `${source}:${number}`, time, file: at + 1, byte: event.start };
            } else if (statement) {
                if (mayNumberRows(statement)) noteNumbering(current.time);
                const rights = !isTrusted && !checked.has(current.gtid) && rightsFor(statement);
                if (rights) checked.set(current.gtid, { ...current, rights });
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
function layRelayLogs({ folder, files }: Logs): void {
    const laid = files.map((name, at) => {
        const path = `${folder}/${relayName(at + 1)}`;
        rmSync(path, { force: true });
        linkSync(`${folder}/${name}`, path);
        return `${path}\n`;
    });
    writeShared(`${folder}/relay.index`, laid.join(""));
}
