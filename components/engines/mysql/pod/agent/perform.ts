// The statements of the steps that change the member's server.

import { escape } from "mysql2";
import { type Sql, TimeLimitError } from "./connection";
import type { Step } from "./decide/steps";
import { formatTransactions, isClosed, lastMark, MARK } from "./decide/transactions";
import { forgetUuid, restartServer } from "./files";
import { authorityOf, hostOf, type Pod, SQL_PORT } from "./pod";
import { placeOf, serverOf } from "./queries";

/** The steps that need a connection to the server. */
export type ServerStep = Exclude<
    Step,
    { do: "say" | "write the record" | "mark the disk" | "restart" }
>;

/** The passwords that a server needs to log in to other members. */
export interface Passwords {
    readonly replication: string;
    readonly clone: string;
}

/** The steps after which the server has the password for replication. */
export const GIVES_PASSWORD: readonly Step["do"][] = [
    "start the group",
    "join the group",
    "renew the password",
    "follow",
];

/** Seconds after which the server ends open transactions for a handover, and seconds after which the handover hangs. */
const HAND_OVER = { transactions: 10, hangs: 15 };
const CATCH_UP_SECONDS = 20;

export async function perform(step: ServerStep, sql: Sql, pod: Pod, passwords: Passwords) {
    const run = async (...statements: string[]) => {
        for (const statement of statements) await sql(statement);
    };
    const account = `SOURCE_USER='replication', SOURCE_PASSWORD=${escape(passwords.replication)}`;
    // The server stores this account. If START GROUP_REPLICATION named it, a new password would have no effect until the group stops.
    const recovery = `CHANGE REPLICATION SOURCE TO ${account} FOR CHANNEL 'group_replication_recovery'`;
    const authority = escape(authorityOf(pod));
    switch (step.do) {
        case "copy": {
            const host = hostOf(pod, step.donor);
            // A former primary would use the GTIDs of its lost transactions again, and a member that still has them would skip the new ones.
            if (!pod.isGroup) await forgetUuid(pod);
            await run(
                ...(pod.isGroup ? ["STOP GROUP_REPLICATION"] : []),
                "SET GLOBAL super_read_only=OFF",
                "STOP REPLICA",
                "RESET REPLICA ALL",
                `SET GLOBAL clone_valid_donor_list='${host}:${SQL_PORT}', GLOBAL clone_ssl_ca=${authority}`,
                `CLONE INSTANCE FROM clone@'${host}':${SQL_PORT} IDENTIFIED BY ${escape(passwords.clone)} REQUIRE SSL`,
            );
            return;
        }
        case "open for writes":
            if (pod.isGroup && !(await placeOf(sql)).isPrimary) throw new Error("no longer leads");
            return run(
                ...(await openingMark(sql, pod)),
                // Only the default channel is stopped: another one may import data (docs/import.md).
                ...(pod.isGroup
                    ? []
                    : ["STOP REPLICA FOR CHANNEL ''", "RESET REPLICA ALL FOR CHANNEL ''"]),
                "SET GLOBAL read_only=OFF",
            );
        case "close for writes":
            // The statement waits for open transactions.
            return run("SET lock_wait_timeout=10", "SET GLOBAL super_read_only=ON");
        case "start the group":
            await run(...(await openingMark(sql, pod)), ...groupSettings(pod, step.name), recovery);
            await run("SET GLOBAL group_replication_bootstrap_group=ON");
            return run("START GROUP_REPLICATION").finally(() =>
                run("SET GLOBAL group_replication_bootstrap_group=OFF"),
            );
        case "join the group": {
            const seeds = step.seeds.map((name) => `${hostOf(pod, name)}:${SQL_PORT}`).join(",");
            return run(
                ...groupSettings(pod, step.name),
                `SET GLOBAL group_replication_group_seeds='${seeds}'`,
                recovery,
                "START GROUP_REPLICATION",
            );
        }
        case "leave the group":
            return run("STOP GROUP_REPLICATION");
        case "hand over":
            return handOver(sql, pod, step.id);
        case "renew the password":
            return run(recovery);
        case "follow":
            return run(
                "STOP REPLICA",
                `CHANGE REPLICATION SOURCE TO SOURCE_HOST='${hostOf(pod, step.primary)}', SOURCE_PORT=${SQL_PORT}, ${account},
                    SOURCE_SSL=1, SOURCE_SSL_CA=${authority}, SOURCE_SSL_VERIFY_SERVER_CERT=1, SOURCE_AUTO_POSITION=1,
                    SOURCE_CONNECT_RETRY=2, SOURCE_RETRY_COUNT=0, SOURCE_HEARTBEAT_PERIOD=2 FOR CHANNEL ''`,
                "START REPLICA FOR CHANNEL ''",
            );
        case "resume replication":
            return run("START REPLICA FOR CHANNEL ''");
        case "apply the relay log":
            return run("START REPLICA SQL_THREAD FOR CHANNEL ''");
        case "stop replication":
            return run("STOP REPLICA", ...(step.forGood ? ["RESET REPLICA ALL"] : []));
        case "catch up": {
            const wait = `WAIT_FOR_EXECUTED_GTID_SET(${escape(formatTransactions(step.to))}, ${CATCH_UP_SECONDS})`;
            const [row] = await sql<{ isLate: number }>(`SELECT ${wait} AS isLate`);
            if (row?.isLate !== 0) throw new Error("is still behind the primary");
        }
    }
}

/**
 * Prepares a server for its group, as scripts/group/group.sh does for the first one. MySQL's own protocol asks for a password and verifies
 * the other server. The default, XCOM, accepts every client that can reach its port.
 */
export const groupSettings = (pod: Pod, name: string): string[] => [
    "STOP GROUP_REPLICATION",
    "STOP REPLICA",
    ...[
        "offline_mode=OFF",
        "group_replication_bootstrap_group=OFF",
        "group_replication_communication_stack='MYSQL'",
        `group_replication_local_address='${hostOf(pod, pod.member)}:${SQL_PORT}'`,
        `group_replication_recovery_ssl_ca=${escape(authorityOf(pod))}`,
        "group_replication_recovery_ssl_verify_server_cert=ON",
        `group_replication_group_name=${escape(name)}`,
    ].map((setting) => `SET GLOBAL ${setting}`),
];

/** Statements that mark a closed database as opened. They must run before the server accepts writes (scripts/closing.sh). */
async function openingMark(sql: Sql, pod: Pod): Promise<string[]> {
    const { executed } = await serverOf(sql, pod);
    const next = `${MARK}:${lastMark(executed) + 1}`;
    return isClosed(executed)
        ? [`SET gtid_next='${next}'`, "BEGIN", "COMMIT", "SET gtid_next='AUTOMATIC'"]
        : [];
}

async function handOver(sql: Sql, pod: Pod, id: string): Promise<void> {
    try {
        // A channel that imports data (docs/import.md) would block the handover.
        await sql("STOP REPLICA", HAND_OVER.hangs);
        const move = `group_replication_set_as_primary(${escape(id)}, ${HAND_OVER.transactions})`;
        await sql(`SELECT ${move}`, HAND_OVER.hangs);
    } catch (error) {
        if (!(error instanceof TimeLimitError)) throw error;
        restartServer(pod, "its disk is full, and it cannot hand over");
    }
}
