// The start of the server's container: the member waits until it may start, writes Patroni's configuration, and names the command.
//
// Patroni may run initdb under three conditions: the membership job has named this member, the cluster record has no cluster yet, and the
// disk has no data, except from an interrupted attempt. So a cluster is never formed twice:
// - If the first member lost its disk while the others are away, it waits for a leader and copies its data.
// - If Patroni's own ConfigMaps are lost, a member with data recreates them, with the settings that are kept beside the data.

import { rmSync } from "node:fs";
import { awaitAdmission, checkOwner, UNFINISHED } from "../../../../pod/agent/admission";
import type { DataVerbs } from "../../../../pod/agent/verbs";
import type { ClusterRecord } from "../../../../pod/record";
import { givesCopy } from "../../../../pod/stops";
import { adminCreation } from "../accounts";
import { SQL_PORT } from "../plans";
import { standingAt } from "../standing";
import { writeConfiguration } from "./configuration";
import type { Context } from "./context";
import { MissingPrograms, type Programs } from "./data-directory";
import { awaitElection } from "./election";
import type { Upgrades } from "./upgrade";

const STATEMENT_SECONDS = 60;

export async function start(context: Context, upgrades: Upgrades): Promise<string[]> {
    const { member, data } = context;
    const isUpgraded = await upgrades.beforeStart();
    await checkOwner(member);
    if (data.isComplete) await awaitPrograms(context);
    const { forms, record } = await awaitAdmission(member, diskVerbs(context));
    if (!forms) await leaveOtherHistory(context, record);
    if (!forms && !isUpgraded && data.isComplete) await awaitElection(context);
    // Again, because the disk may have been emptied.
    const { folder, version } = await awaitPrograms(context);
    const configuration = await writeConfiguration(context, folder, forms);
    data.prepareStart();
    rmSync(`${member.plan.own.sockets}/.s.PGSQL.${SQL_PORT}.lock`, { force: true });
    member.log(`${member.name} starts with ${version}${forms ? ", and forms the cluster" : ""}`);
    return ["bash", "-c", 'PATH=$0:$PATH exec patroni "$1"', folder, configuration];
}

/** Patroni's `post_bootstrap`: runs after initdb, on the member that forms the cluster. */
export async function completeForming({ member, server }: Context): Promise<true> {
    await server.run(STATEMENT_SECONDS, adminCreation(member.pod.password("admin-password")));
    // If the mark of incomplete data stayed, a later cluster that adopts the disk would delete the data.
    member.disk.remove(UNFINISHED);
    return true;
}

async function awaitPrograms({ member, data }: Context): Promise<Programs> {
    // The version for an empty disk is in the record, and may be corrected meanwhile.
    for (; ; await member.readRecord()) {
        try {
            return await data.programs();
        } catch (error) {
            if (!(error instanceof MissingPrograms)) throw error;
            await member.waitBecause(error.message, "Name an image that has it (quorum:image)");
        }
    }
}

const diskVerbs = ({ member, members, data, dcs }: Context): DataVerbs => ({
    hasData: () => Promise.resolve(data.isComplete),
    emptyDisk: () => data.remove(),
    hasPrimary: async (record) => (await members.view(record)).leader !== undefined,
    clusterOfData: async () => (await data.control())("Database system identifier"),
    resumeForming: async () => {
        const { initialize = "" } = await dcs.read("config");
        if (/^\d{10,}$/.test(initialize)) return true;
        await data.remove();
        // Patroni runs no initdb while the key exists, and only the process that has set the key removes it.
        await dcs.change("config", { initialize: null });
        return true;
    },
    mayCopy: async (record) => {
        // Patroni would also copy from a replica that has only taken the lock. This member would then vote for it (promotion.ts).
        const { leader } = await members.view(record);
        if (leader === undefined) {
            await member.waitBecause("has no data, and waits for a leader to copy from");
            return false;
        }
        if (givesCopy(await standingAt(members)(leader).catch(() => undefined))) {
            await member.waitBecause(`waits until ${leader} has given its present copy`);
            return false;
        }
        if (data.list().length > 0) {
            member.log(`${member.name} removes an unfinished copy of the data`);
            await data.remove();
        }
        return true;
    },
});

/** Removes data that has left the cluster's history, as soon as there is a leader to copy from. Until then, the member waits. */
async function leaveOtherHistory(context: Context, admitted: ClusterRecord): Promise<void> {
    const { member, members, history, data } = context;
    if (!(await history.differsFrom(admitted.timelines))) return;
    while ((await members.view(await member.readRecord())).leader === undefined) {
        await member.waitBecause(
            "has data of another history with the same timeline number, and waits for a leader to copy from",
        );
    }
    // That leader may have this member's history.
    if (!(await history.differsFrom((await member.readRecord()).timelines))) return;
    member.log(
        `${member.name} removes its data, which has left the cluster's history: it is copied again from the leader`,
    );
    await data.remove();
}
