// The replication channel from the old server. A channel does not move with the primary, so it is set up on whichever member leads.

import { log, messageOf } from "../../../../../pod/log";
import type { Source } from "../../../../../pod/backup/migration/source";
import { type Clock, waitFor } from "../../../../../pod/wait";
import { ORIGIN_AUTHORITY } from "../../agent/origin";
import { lacksDeletedRow, LENIENTLY, STRICTLY } from "../deleted-twice";
import { quoteName, quoteString } from "../../sql";
import { onlyDatabase } from "./accounts";
import { APPLIER, refusesSchemaChanges } from "./applier";
import { numberOf, type Session, tolerating } from "./session";
import type { Sessions } from "./sessions";
import { hasReached } from "./snapshot";
import { beginningOf, type Statement, statementOf, translate } from "./statements";

const CHANNEL = "FOR CHANNEL 'origin'";
const NO_SUCH_CHANNEL = 3074;

/**
 * The old server has no limit for a transaction's size. While the cluster follows, it has no clients, and their memory is free for
 * transactions that are this many times larger than the group's limit (memoryPlan in ../../mysql.ts). One of 50 MB, in small rows,
 * raised a primary's memory by 270 MiB (measured on 9.7.4).
 */
const LARGER = 5;
const TOO_LARGE = 3100;

/** The limit of a group is the same as that of a packet. A server without a group has no limit. */
async function setLimit(session: Session, factor: number): Promise<void> {
    const name = "group_replication_transaction_size_limit";
    if ((await session.rows(`SHOW GLOBAL VARIABLES LIKE '${name}'`)).length === 0) return;
    await session.run(`SET GLOBAL ${name} = ${factor} * @@global.max_allowed_packet`);
}

const ifExists = (session: Session, statement: string) =>
    session.run(`${statement} ${CHANNEL}`).catch(tolerating(NO_SUCH_CHANNEL));

export const stopChannel = (session: Session) => ifExists(session, "STOP REPLICA");

export async function removeChannel(session: Session): Promise<void> {
    await stopChannel(session);
    await ifExists(session, "RESET REPLICA ALL");
    await setLimit(session, 1);
    await session.run(STRICTLY);
}

/** A member that is away cannot start its channel again, because it does not have the password. */
export const removeChannels = (sessions: Sessions) => sessions.onMembers(removeChannel);

/** The password is given at the start, so that the server does not store it. */
async function startChannel(primary: Session, source: Source): Promise<void> {
    const { host, port, username, password, tls, database } = source;
    const authority = tls === "verify" || tls === "verify-ca" ? ORIGIN_AUTHORITY : "";
    // The filter sees the new names. So the old server's own database with the new name gets one that the filter leaves out.
    const renamed = `(${quoteName(database)}, ${quoteName(primary.database)}), (${quoteName(primary.database)}, \`not followed\`)`;
    const rewrite = database === primary.database ? "" : renamed;
    await removeChannel(primary);
    await setLimit(primary, LARGER);
    await primary.run(`CHANGE REPLICATION SOURCE TO SOURCE_HOST=${quoteString(host)}, SOURCE_PORT=${port}, SOURCE_AUTO_POSITION=1,
        SOURCE_SSL=${Number(tls !== "off")}, SOURCE_SSL_CA='${authority}', SOURCE_SSL_VERIFY_SERVER_CERT=${Number(tls === "verify")},
        GET_SOURCE_PUBLIC_KEY=${Number(tls === "off")}, SOURCE_CONNECT_RETRY=2, SOURCE_RETRY_COUNT=0, SOURCE_HEARTBEAT_PERIOD=2,
        PRIVILEGE_CHECKS_USER=${APPLIER}, REQUIRE_ROW_FORMAT=1, REQUIRE_TABLE_PRIMARY_KEY_CHECK=OFF ${CHANNEL}`);
    // The rewrite does not change names in a statement. With the old name here, such a statement stops the applier, and is not lost.
    const tables = [...new Set([primary.database, database])].map((name) =>
        quoteString(`${onlyDatabase(name)}.%`),
    );
    await primary.run(`CHANGE REPLICATION FILTER REPLICATE_WILD_DO_TABLE=(${tables.join()}),
        REPLICATE_REWRITE_DB=(${rewrite}) ${CHANNEL}`);
    await primary.run(
        `START REPLICA USER=${quoteString(username)} PASSWORD=${quoteString(password)} ${CHANNEL}`,
    );
}

interface ChannelState {
    /** Whether both of its threads run, or try to connect. */
    readonly isStarted: boolean;
    readonly isConnected: boolean;
    readonly isApplying: boolean;
    /** Why it cannot connect or receive; "" for no error. */
    readonly receiverError: string;
    /** The transaction at which the applier has stopped. */
    readonly failure: Failure | undefined;
}

interface Failure {
    readonly number: number;
    readonly message: string;
    readonly gtid: string;
}

/** A failure with its statement, unless the transaction has rows. */
interface Stop extends Failure {
    readonly statement: Statement | undefined;
}

async function stateOf(primary: Session): Promise<ChannelState> {
    const select = async (columns: string, table: string, more = "") =>
        (
            await primary.rows(
                `SELECT ${columns} FROM performance_schema.replication_${table} WHERE channel_name = 'origin' ${more}`,
            )
        )[0] ?? [];
    const [receiver = "OFF", receiverError = ""] = await select(
        "service_state, last_error_message",
        "connection_status",
    );
    const [applier] = await select("service_state", "applier_status");
    const failed = (gtid: string, table: string) =>
        select(
            `last_error_number, last_error_message, ${gtid}`,
            `applier_status_by_${table}`,
            "AND last_error_number <> 0 ORDER BY last_error_timestamp",
        );
    const ofWorker = applier === "OFF" ? await failed("applying_transaction", "worker") : [];
    const [number, message, gtid] =
        applier === "OFF" && ofWorker.length === 0 ? await failed("''", "coordinator") : ofWorker;
    return {
        isStarted: receiver !== "OFF" && applier === "ON",
        isConnected: receiver === "ON",
        isApplying: applier === "ON",
        receiverError,
        failure: number ? { number: Number(number), message: message!, gtid: gtid! } : undefined,
    };
}

/** Errors of a statement that the applier may not run. */
const DENIED = [1044, 1045, 1142, 1227, 1370, 1410, 4006];
/** Errors of a statement whose object is not here: a default database, database, view, routine, trigger, XA transaction or event. */
const UNKNOWN = [1046, 1049, 1051, 1305, 1360, 1397, 1539];
/** The filter has left no row of an XA transaction. */
const EMPTY_XA = 3898;

/**
 * Skips a statement that the filter lets through although it is not for this cluster: one about accounts, about a routine in another
 * database, or with a definer that does not come along. Rows are never skipped. The comparison finds whatever is missing after that.
 */
async function skipIfForeign(primary: Session, { number, gtid, statement }: Stop) {
    const isForeign = [...DENIED, ...UNKNOWN].includes(number) && statement !== undefined;
    if (!isForeign && number !== EMPTY_XA) return false;
    log(`the statement ${gtid} is skipped, because it is not for this cluster (error ${number})`);
    await primary.run(`SET gtid_next=${quoteString(gtid)}`);
    for (const statement of ["BEGIN", "COMMIT", "SET gtid_next=AUTOMATIC"])
        await primary.run(statement);
    await primary.run(`START REPLICA SQL_THREAD ${CHANNEL}`);
    return true;
}

/** Whether another attempt can only fail in the same way, after much work. A restart with more memory removes the error. */
const isFinal = ({ number }: Failure): boolean => number === TOO_LARGE;

const retry = (primary: Session) => primary.run(`START REPLICA SQL_THREAD ${CHANNEL}`);

/** A failure with its remedy. The server's message may end with a statement that has the application's data. */
function explain(stop: Stop, database: string): string {
    const { gtid, statement } = stop;
    if (isFinal(stop)) {
        return `transaction ${gtid} is too large for the group: raise quorum:resources.memory, of which a transaction may have a 16th`;
    }
    const said = stop.message
        .replace(/^.*?end_log_pos \d+; /s, "")
        .replace(/^Error '(.*?)' on query\. Default database.*/s, "$1")
        .replace(/^You have an error in your SQL syntax.*/s, "a syntax error in this release");
    if (!statement) {
        return `transaction ${gtid} cannot be applied (${said}): take back what was changed on the new cluster, or destroy the stack and begin again`;
    }
    return (
        `the new cluster cannot run the statement "${beginningOf(statement)}" (${said}). Run it there in quorum sql --admin, in words that it accepts: ` +
        `USE ${quoteName(database)}; ALTER SCHEMA READ ONLY = 0; SET gtid_next='${gtid}'; <statement>; ` +
        `To skip it, write BEGIN; COMMIT in its place. To see all of it, run ${statement.query}`
    );
}

/** Does some work in a session of the applier, while the new database is open. */
export type Applying = (work: (applier: Session) => Promise<void>) => Promise<void>;

/** Runs the statement in other words, if there are any. Resolves to what still stops the applier. */
async function reword(sessions: Sessions, stop: Stop, applying: Applying) {
    if (!stop.statement) return stop;
    const servers = await sessions.both();
    const needsSession = DENIED.includes(stop.number) && (await refusesSchemaChanges(servers.new));
    const run = await translate(stop.statement, servers, needsSession);
    if (!run) return stop;
    // With its own error it would count as a statement for another database, and be skipped.
    if (typeof run === "string") return { ...stop, number: 0, message: run };
    let left: Stop | undefined;
    // A failed login must not count as a statement that is denied, and skipped.
    await applying((applier) =>
        run(applier).catch((error: unknown) => {
            left = { ...stop, number: numberOf(error), message: messageOf(error) };
        }),
    );
    if (!left) log(`the statement ${stop.gtid} has run with the names of this cluster`);
    return left;
}

/** How long the transaction may take, in seconds. */
const DELETION_SECONDS = 600;

/** If the row is missing for another reason, both sides lack it afterwards. The comparison finds whatever else differs. */
async function passDeletion(clock: Clock, primary: Session, gtid: string): Promise<boolean> {
    log(`transaction ${gtid} deletes a row that is not here, and is applied again`);
    await primary.run(LENIENTLY);
    await primary.run(
        `START REPLICA SQL_THREAD UNTIL SQL_AFTER_GTIDS = ${quoteString(gtid)} ${CHANNEL}`,
    );
    await waitFor(
        { seconds: DELETION_SECONDS, every: 0.05, clock },
        async () => !(await stateOf(primary)).isApplying,
    );
    await primary.run(STRICTLY);
    const isApplied = await hasReached(primary, gtid, 0);
    if (isApplied) await retry(primary);
    return isApplied;
}

/** Lets the applier go on after a failure. */
async function overcome(
    clock: Clock,
    sessions: Sessions,
    failure: Failure,
    applying: Applying,
): Promise<void> {
    const primary = await sessions.primary();
    const { gtid } = failure;
    // Somebody may have followed the remedy.
    if (gtid !== "" && (await hasReached(primary, gtid, 0))) return retry(primary);
    if (lacksDeletedRow(failure.message) && (await passDeletion(clock, primary, gtid))) return;
    const statement = gtid === "" ? undefined : await statementOf(primary, gtid);
    const stop = await reword(sessions, { ...failure, statement }, applying);
    if (!stop) return retry(primary);
    if (await skipIfForeign(primary, stop)) return;
    if (!isFinal(stop)) {
        await retry(primary);
        if (await hasReached(primary, gtid, START_SECONDS)) return;
    }
    throw new Error(explain(stop, primary.database));
}

/** How long a channel may take to connect, or to fail again, in seconds. */
const START_SECONDS = 3;

/** Resolves when the channel runs: to true if it had stopped at a transaction. */
export async function tendChannel(
    clock: Clock,
    sessions: Sessions,
    applying: Applying,
): Promise<boolean> {
    const primary = await sessions.primary();
    let state = await stateOf(primary);
    if (state.failure) {
        await overcome(clock, sessions, state.failure, applying);
        return true;
    }
    if (state.isStarted && state.isConnected) return false;
    // The Secret may have another password by now.
    await removeChannels(sessions);
    await startChannel(primary, sessions.source);
    await waitFor({ seconds: START_SECONDS, every: 0.05, clock }, async () => {
        state = await stateOf(primary);
        return state.isConnected || state.receiverError !== "";
    });
    if (state.isConnected && state.receiverError === "") return false;
    throw new Error(state.receiverError || "its channel has not connected yet");
}
