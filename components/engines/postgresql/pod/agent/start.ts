// The start of the server's container: the member waits until it may take part, and forms the cluster if that is its task. The rounds
// start the server afterwards (supervisor.ts).
//
// initdb runs under three conditions: the membership job has named this member, the cluster record has no cluster yet, and the disk has no
// data, except from an interrupted attempt. So a cluster is never formed twice.

import { rmSync } from "node:fs";
import { awaitAdmission, checkOwner } from "../../../../pod/agent/admission";
import type { DataVerbs } from "../../../../pod/agent/verbs";
import type { ClusterRecord } from "../../../../pod/record";
import { givesCopy } from "../../../../pod/stops";
import { accountsCreation } from "../accounts";
import { isOfPatroni, leadershipOf } from "../leadership/record";
import { INITDB_OPTIONS, SQL_PORT } from "../plans";
import { standingAt } from "../standing";
import type { Context } from "./context";
import { MissingPrograms, type Programs } from "./data-directory";
import { markForeignData } from "./foreign-data";
import { removeMarker } from "./server/marker";
import type { Upgrades } from "./upgrade";

const FORMING_SECONDS = 300;

export async function start(context: Context, upgrades: Upgrades): Promise<string[]> {
    const { member, data, exclusively } = context;
    // A round of the previous container has ended by then. Its server's process ID may belong to another process now.
    await exclusively(() => Promise.resolve());
    for (const lock of [
        `${data.path}/postmaster.pid`,
        `${member.plan.own.sockets}/.s.PGSQL.${SQL_PORT}.lock`,
    ])
        rmSync(lock, { force: true });
    await awaitCarryOver(context);
    await upgrades.beforeStart();
    await checkOwner(member);
    await awaitPrograms(context);
    let admitted = await awaitAdmission(member, diskVerbs(context));
    for (; admitted.forms; admitted = await awaitAdmission(member, diskVerbs(context)))
        await form(context, admitted.record);
    await markForeignData(context, admitted.record);
    // Again, because the disk may have been emptied.
    member.log(`${member.name} starts with ${(await awaitPrograms(context)).version}`);
    return ["bash", `${member.pod.paths.scripts}/serve.sh`, data.path];
}

/** While Patroni may run on another member, this one changes nothing on its disk. Its address tells the job that it is there. */
async function awaitCarryOver({ member }: Context): Promise<void> {
    if (!isOfPatroni(await member.readRecord())) return;
    await member.changeRecord(({ addresses }) => ({
        addresses: { ...addresses, [member.name]: member.ip },
    }));
    while (isOfPatroni(await member.readRecord()))
        await member.waitBecause("waits until no member runs Patroni any more");
}

/** The membership job enters this member when the record has the cluster's identity. */
async function form({ member, data, local, clock }: Context, record: ClusterRecord): Promise<void> {
    if (data.isComplete && record.clusterId !== "" && record.clusterId === (await data.clusterId()))
        return clock.sleep(0.1);
    member.log(`${member.name} forms the cluster`);
    removeMarker(local);
    await data.remove();
    const options = [
        `--pgdata=${data.path}`,
        "--username=postgres",
        "--auth=peer",
        ...INITDB_OPTIONS,
    ];
    await data.run(await data.command("initdb", ...options), FORMING_SECONDS);
    const accounts = accountsCreation((account) => member.pod.password(`${account}-password`));
    const alone = await data.command(
        "postgres",
        "--single",
        "-D",
        data.path,
        "--exit_on_error=on",
        "postgres",
    );
    await data.run(alone, FORMING_SECONDS, accounts.map((statement) => `${statement}\n`).join(""));
    const clusterId = await data.clusterId();
    await member.changeRecord(({ forming }) => (forming === member.name ? { clusterId } : {}));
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

const diskVerbs = ({ member, members, data, local }: Context): DataVerbs => ({
    hasData: () => Promise.resolve(data.isComplete),
    emptyDisk: () => data.remove().then(() => removeMarker(local)),
    hasPrimary: async (record) => (await members.view(record)).leader !== undefined,
    clusterOfData: () => data.clusterId(),
    // Only new members wait for one another. Writes or an election may depend on the others.
    mayCopy: async (record) => {
        const { primary, isServing } = leadershipOf(record);
        if (!isServing || record.members.includes(member.name)) return true;
        if (!givesCopy(await standingAt(members)(primary).catch(() => undefined))) return true;
        await member.waitBecause(`waits until ${primary} has given its present copy`);
        return false;
    },
});
