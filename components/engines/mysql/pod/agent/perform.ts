// The statements of the steps that change the member's server.

import { TimeLimitError } from "../../../../pod/wait";
import { quoteString, runAll, type Sql } from "../sql";
import { AS_APPLIER, canLimitApplier } from "../applier";
import { whileAccountsRest } from "../joining";
import { markOpened } from "../marks";
import { extendApplier } from "../object-grants";
import { RESERVED_PORT, ROUTING_SECONDS, SQL_PORT } from "../plans";
import { placeOf } from "../queries";
import { disconnect, isClient } from "../sessions";
import {
    authorityFile,
    catchUp,
    closeForWrites,
    makePrimary,
    portOf,
    prepareGroup,
    recoveryAccount,
    replicationAccount,
    startGroup,
} from "../statements";
import type { Step } from "./decide/steps";
import { forgetUuid } from "./disk";
import { listEvents } from "./events";
import type { OwnServer } from "./own-server";
import { checkSuccessor, closeForSuccessor } from "./successor";

/** The further time for a kube-proxy that is behind, or in another Kubernetes cluster, in seconds. */
const SLOW_ROUTING_SECONDS = 4;

/** The steps that need a connection to the server. */
export type ServerStep = Exclude<
    Step,
    { do: "say" | "write the record" | "mark the disk" | "restart" }
>;

/** The steps after which the server has the password for replication. */
export const GIVES_PASSWORD: readonly Step["do"][] = [
    "start the group",
    "join the group",
    "renew the password",
    "follow",
];

/** Seconds after which a handover hangs. */
const HAND_OVER_SECONDS = 15;
const CATCH_UP_SECONDS = 20;

/** A server that was expelled, or that imports data, must stop that before it enters a group. */
const BEFORE_GROUP = [
    "STOP GROUP_REPLICATION",
    "STOP REPLICA",
    "SET GLOBAL offline_mode=OFF",
    "SET GLOBAL group_replication_bootstrap_group=OFF",
];

export async function perform(step: ServerStep, sql: Sql, own: OwnServer): Promise<void> {
    const { pod, name, plan } = own.member;
    const run = (...statements: string[]) => runAll(sql, statements);
    // After a failure the applier starts anyway. It seldom needs these privileges, and its next start tries again.
    const extend = () => extendApplier(sql, own.servers).catch(() => undefined);
    switch (step.do) {
        case "copy":
            return copy(sql, own, step.donor);
        case "open for writes":
            return openForWrites(sql, plan.own.isGroup);
        case "close for writes":
            return closeForWrites(sql);
        case "start the group":
            await markOpened(sql);
            await run(...BEFORE_GROUP);
            await extend();
            return startGroup(sql, pod, name, step.name);
        case "join the group": {
            // A pod of an earlier release has no reserved port. The server would not recognise itself at the other one.
            const others = step.seeds.filter((seed) => seed !== name);
            const seeds = [RESERVED_PORT, SQL_PORT].flatMap((port) =>
                others.map((seed) => `${pod.hostOf(seed)}:${port}`),
            );
            await run(...BEFORE_GROUP);
            await extend();
            await prepareGroup(sql, pod, name, step.name);
            await run(`SET GLOBAL group_replication_group_seeds='${seeds.join()}'`);
            return whileAccountsRest(own.servers, others, () => run("START GROUP_REPLICATION"));
        }
        case "leave the group":
            return run("STOP GROUP_REPLICATION");
        case "hand over":
            return moveLeadership(sql, step.id, HAND_OVER_SECONDS).catch((error: unknown) => {
                if (!(error instanceof TimeLimitError)) throw error;
                own.restart("its disk is full, and it cannot hand over");
            });
        case "renew the password":
            return run(recoveryAccount(pod));
        case "follow":
            await extend();
            return run(
                "STOP REPLICA",
                `CHANGE REPLICATION SOURCE TO SOURCE_HOST='${pod.hostOf(step.primary)}', SOURCE_PORT=${await own.servers.ask(step.primary, portOf)},
                    ${replicationAccount(pod)}, ${(await canLimitApplier(sql)) ? `${AS_APPLIER},` : ""}
                    SOURCE_SSL=1, SOURCE_SSL_CA=${authorityFile(pod)}, SOURCE_SSL_VERIFY_SERVER_CERT=1, SOURCE_AUTO_POSITION=1,
                    SOURCE_CONNECT_RETRY=2, SOURCE_RETRY_COUNT=0, SOURCE_HEARTBEAT_PERIOD=2 FOR CHANNEL ''`,
                "START REPLICA FOR CHANNEL ''",
            );
        case "resume replication":
            await extend();
            return run("START REPLICA FOR CHANNEL ''");
        case "apply the relay log":
            await extend();
            return run("START REPLICA SQL_THREAD FOR CHANNEL ''");
        case "stop replication":
            return run("STOP REPLICA", ...(step.forGood ? ["RESET REPLICA ALL"] : []));
        case "check the successor":
            return checkSuccessor(sql, own, step);
        case "close for the successor":
            return closeForSuccessor(sql, own, step);
        case "disconnect the clients":
            await pod.clock.sleep(ROUTING_SECONDS);
            await disconnect(sql, isClient);
            if (own.member.isStopping) return;
            // A slow kube-proxy has sent some of them here again, and this server goes on running.
            await pod.clock.sleep(SLOW_ROUTING_SECONDS);
            return disconnect(sql, isClient);
        case "catch up":
            return catchUp(sql, step.to, CATCH_UP_SECONDS);
    }
}

async function copy(sql: Sql, { member, servers }: OwnServer, donor: string): Promise<void> {
    const { pod, plan } = member;
    const [host, port] = [pod.hostOf(donor), await servers.ask(donor, portOf)];
    // A former primary would use the GTIDs of its lost transactions again, and a member that still has them would skip the new ones.
    if (!plan.own.isGroup) await forgetUuid(plan.disk);
    await runAll(sql, [
        ...(plan.own.isGroup ? ["STOP GROUP_REPLICATION"] : []),
        "SET GLOBAL super_read_only=OFF",
        "STOP REPLICA",
        "RESET REPLICA ALL",
        `SET GLOBAL clone_valid_donor_list='${host}:${port}', GLOBAL clone_ssl_ca=${authorityFile(pod)}`,
        `CLONE INSTANCE FROM clone@'${host}':${port} IDENTIFIED BY ${quoteString(pod.password("clone-password"))} REQUIRE SSL`,
    ]);
}

async function openForWrites(sql: Sql, isGroup: boolean): Promise<void> {
    if (isGroup && !(await placeOf(sql)).isPrimary) throw new Error("no longer leads");
    await markOpened(sql);
    // Only the default channel is stopped: another one may import data (docs/import.md).
    if (!isGroup)
        await runAll(sql, ["STOP REPLICA FOR CHANNEL ''", "RESET REPLICA ALL FOR CHANNEL ''"]);
    await sql("SET GLOBAL read_only=OFF");
}

/** Makes the server with this UUID the primary of the group, in place of the own one. */
export async function handOver(sql: Sql, id: string, seconds: number): Promise<void> {
    // The successor leaves an event off that has changed since the last list.
    await listEvents((statement) => sql(statement, seconds)).catch(() => undefined);
    await moveLeadership(sql, id, seconds);
}

async function moveLeadership(sql: Sql, id: string, seconds: number): Promise<void> {
    // A channel that imports data (docs/import.md) would block the handover.
    await sql("STOP REPLICA", seconds);
    await sql(makePrimary(id), seconds);
}
