// What is wrong with a server that answers, and what a person can do about it.

import { X509Certificate } from "node:crypto";
import { podOf } from "../../../../plan/names";
import {
    adminCommand,
    changedPassword,
    LOGINS,
    memberCommand,
    type Obstacle,
} from "../../../../pod/agent/obstacles";
import type { ClusterRecord } from "../../../../pod/record";
import type { Problem } from "../../../../pod/report";
import { quoteString, type Sql } from "../sql";
import { blockersOf, describeBlocker } from "../locks";
import { importsOf, serverOf, textsOf } from "../queries";
import { differencesOf, persistedOf } from "../settings";
import { formatTransactions } from "../transactions";
import { originOf } from "./origin";
import type { OwnServer } from "./own-server";

type Check = (sql: Sql, own: OwnServer, record: ClusterRecord) => Promise<Problem[]>;

/** The most names of tables or events in one problem. */
const MOST_NAMES = 5;

const COPY_AGAIN = "copy the member again (docs/engines/mysql.md, recipes)";

/** The application chooses names and causes messages. Their control characters must not reach a terminal. */
const printable = (text: string): string =>
    text.replaceAll(/\p{Cc}/gu, (character) => encodeURIComponent(character));

const problem = (what: string, remedy: string): Problem => ({ what: printable(what), remedy });

const logOf = ({ member }: OwnServer): string =>
    `kubectl --namespace ${member.pod.cluster.namespace} logs ${podOf(member.name)} --container agent`;

const ERRORS = ["applier_status_by_coordinator", "applier_status_by_worker", "connection_status"]
    .map(
        (table) =>
            `SELECT last_error_number AS number, last_error_message AS text FROM performance_schema.replication_${table} WHERE last_error_number <> 0`,
    )
    .join(" UNION ");

/** The errors of a transaction that creates a database, a table, a column, an index or a row that the member has already. */
const EXISTS_ALREADY = [1007, 1050, 1060, 1061, 1062];

/** Why a member does not apply transactions, or cannot join. */
export const replicationErrors = async (sql: Sql, own: OwnServer): Promise<Problem[]> =>
    (await sql<{ number: number; text: string }>(ERRORS)).map(({ number, text }) =>
        problem(
            `replication has an error on ${own.member.name}: ${text.replace(/[.\s]+$/, "")}`,
            EXISTS_ALREADY.includes(number)
                ? `It has data that was written only there. Save what you need of it. Then ${COPY_AGAIN}`
                : `Its agent tries again: ${logOf(own)}`,
        ),
    );

/** The sessions that replication waits for. */
export async function blockedApplier(sql: Sql, { member }: OwnServer): Promise<Obstacle[]> {
    return (await blockersOf(sql))
        .filter(({ stopsApplier }) => stopsApplier)
        .slice(0, MOST_NAMES)
        .map((blocker) => ({
            key: `lock ${blocker.id}`,
            ...problem(
                `replication on ${member.name} waits for a lock of ${describeBlocker(blocker)}`,
                `Wait for that session, or end it: ${adminCommand(member, "mysql", "--root", "--execute", `KILL ${blocker.id}`)}`,
            ),
        }));
}

/** During a migration the follower starts the channel. */
const stoppedImports: Check = async (sql, { member }) => {
    const stopped = (await importsOf(sql)).filter(({ state }) => state === "OFF");
    if (stopped.length === 0 || (await originOf(sql))) return [];
    return stopped.map(({ name, host }) =>
        problem(
            `the channel ${name} from ${host} is OFF on ${member.name}`,
            "Set its filter again, and then start it on the primary (docs/import.md). If the import is over, run RESET REPLICA ALL FOR CHANNEL in quorum sql --admin -- --root",
        ),
    );
};

const otherSettings: Check = async (sql, own) => {
    const { name, plan } = own.member;
    const differs = (clauses: string[], separator: string, how: string, remedy: string) =>
        clauses.length === 0
            ? []
            : [
                  problem(
                      `${name} has other values than quorum:settings${how}: ${clauses.join(separator)}`,
                      remedy,
                  ),
              ];
    const persisted = await persistedOf(sql, plan.own.settings);
    const differences = await differencesOf(sql, plan.own.settings);
    const statements = persisted.map((variable) => `RESET PERSIST ${variable}`).join(";");
    const reset = adminCommand(own.member, "mysql", "--root", "--execute", statements);
    const restart = memberCommand(own.member, "restart");
    return [
        ...differs(persisted, ", ", ", by SET PERSIST", `Remove them: ${reset}; ${restart}`),
        ...differs(differences, "; ", "", "Correct quorum:settings, or undo a SET GLOBAL"),
    ];
};

const CERTIFICATE_END = `SELECT value AS text FROM performance_schema.tls_channel_status
WHERE channel = 'mysql_main' AND property = 'Ssl_server_not_after'`;

const oldCertificate: Check = async (sql, own) => {
    const { pod, name } = own.member;
    const newest = Date.parse(new X509Certificate(pod.certificate("node.crt")).validTo);
    return (await textsOf(sql, CERTIFICATE_END))
        .filter((end) => Date.parse(end) !== newest)
        .map((end) =>
            problem(
                `${name} has not loaded the newest certificate, and its own ends at ${end}`,
                `If that stays so for minutes, see why: ${logOf(own)}`,
            ),
        );
};

const IDLE_EVENTS = `SELECT CONCAT(event_schema, '.', event_name) AS text FROM information_schema.events
WHERE status LIKE '%SIDE_DISABLED' AND (event_schema, event_name) NOT IN (SELECT * FROM quorum.disabled_events) LIMIT ${MOST_NAMES}`;

/** Events that replication has disabled, and that events.ts has not enabled again. During a migration they wait for the cutover. */
const idleEvents: Check = async (sql, own, { primary }) => {
    if (primary !== own.member.name || (await originOf(sql))) return [];
    return (await textsOf(sql, IDLE_EVENTS)).map((event) =>
        problem(
            `event ${event} does not run on the primary`,
            `Its definer can run ALTER EVENT ... ENABLE. See why the agent has not: ${logOf(own)}`,
        ),
    );
};

const TABLE_NAME = "CONCAT(table_schema, '.', table_name)";
const USER_TABLES = `FROM information_schema.tables
    WHERE table_schema NOT IN ('mysql', 'sys', 'information_schema', 'performance_schema')`;
/** The agent has no memory for the names of all tables. So they are divided into buckets, and only those of a few buckets are read. */
const BUCKET = `CRC32(${TABLE_NAME}) % 1024`;
const BUCKET_SUMS = `SELECT ${BUCKET} AS bucket, SUM(CRC32(${TABLE_NAME})) AS total ${USER_TABLES} GROUP BY bucket`;

async function bucketSums(sql: Sql): Promise<Map<number, number>> {
    const rows = await sql<Record<"bucket" | "total", string | number>>(BUCKET_SUMS);
    return new Map(rows.map(({ bucket, total }) => [Number(bucket), Number(total)]));
}

/**
 * A table that only the primary has was created without the binary log, and would be lost with the primary. Names are compared only if this
 * member has all transactions of the primary. Otherwise the query returns nothing, not even quorum.cluster, which every member has.
 */
const missingTables: Check = async (sql, { member, servers }, { primary }) => {
    if (primary === member.name) return [];
    const [wanted, found] = [await servers.ask(primary, bucketSums), await bucketSums(sql)];
    const buckets = [...wanted.keys()]
        .filter((bucket) => wanted.get(bucket) !== found.get(bucket))
        .slice(0, MOST_NAMES);
    if (buckets.length === 0) return [];
    const names = `SELECT ${TABLE_NAME} AS text ${USER_TABLES} AND (table_schema = 'quorum' OR ${BUCKET} IN (${buckets.join()}))`;
    const [tables, { executed }] = await servers.ask(
        primary,
        async (other) => [await textsOf(other, names), await serverOf(other)] as const,
    );
    const hasAll = `GTID_SUBSET(${quoteString(formatTransactions(executed))}, @@global.gtid_executed)`;
    const here = new Set(await textsOf(sql, `${names} AND ${hasAll}`));
    const lacking = tables.filter((table) => !here.has(table));
    if (here.size === 0 || lacking.length === 0) return [];
    // A table may have been dropped since the primary's answer.
    const still = new Set(await servers.ask(primary, (other) => textsOf(other, names)));
    const missing = lacking.filter((table) => still.has(table)).slice(0, MOST_NAMES);
    const what = `${member.name} lacks what the primary has: ${missing.join(" ")}. These tables would be lost if it became the primary`;
    return missing.length === 0 ? [] : [problem(what, `Before that, ${COPY_AGAIN}`)];
};

/** The mounted passwords are valid during a rotation, too: an account keeps its previous one. */
const changedPasswords: Check = async (_, { member, servers }, { primary }) => {
    const problems: Problem[] = [];
    for (const [user, key] of primary === member.name ? Object.entries(LOGINS) : []) {
        const login = { user, password: member.pod.password(key) };
        if (!(await servers.as(login).acceptsLogin(primary)))
            problems.push(changedPassword(member, user, key));
    }
    return problems;
};

const CHECKS = [
    changedPasswords,
    otherSettings,
    stoppedImports,
    oldCertificate,
    idleEvents,
    missingTables,
];

/** The checks that cost too much for every probe. A check without an answer reports nothing, and runs again with the next inspection. */
export async function inspect(sql: Sql, own: OwnServer, record: ClusterRecord): Promise<Problem[]> {
    const problems: Problem[] = [];
    for (const check of CHECKS) problems.push(...(await check(sql, own, record).catch(() => [])));
    return problems;
}
