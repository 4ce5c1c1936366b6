// The start of a master or tserver. Three rules make sure that the universe is never formed twice:
// - A member that has left, or is not planned, does not start (pod/agent/admission.ts).
// - The membership job writes a token into the record before any process starts, and each disk keeps the token with which it was first
//   used. A disk that has data, and another token or none, is refused.
// - After the universe was formed, a master without a catalogue on its disk gets a flag with which it never creates a universe.

import { existsSync, mkdirSync, readdirSync } from "node:fs";
import { rm } from "node:fs/promises";
import { awaitAdmission, reportFound } from "../../../../pod/agent/admission";
import type { Member } from "../../../../pod/agent/member";
import type { ClusterRecord } from "../../../../pod/record";
import { writeShared } from "../../../../pod/shared-files";
import type { Network } from "../network";
import { type AgentPart, BIN } from "../plans";
import type { Universe } from "../universe";

/** The file with `TOKEN MEMBER` of the disk's first use. */
const OWNER = "quorum-member";

export const LOST_DISK = 'docs/engines/yugabytedb.md, "A master that lost its disk"';

/** Empty if the disk has none. */
export const tokenOnDisk = ({ disk }: Member): string => disk.read(OWNER).split(" ")[0]!;

/** The folder with the certificates with which the process was started. Those that are mounted may be newer. */
export const certificatesOf = ({ pod }: Member): string => `${pod.paths.run}/certificates`;

/** By this tablet yb-master itself recognizes that it belongs to a universe (sys_catalog.cc, Load). */
export const hasCatalogue = ({ plan }: Member): boolean =>
    existsSync(`${plan.disk}/yb-data/master/tablet-meta/${"0".repeat(32)}`);

/** Resolves to the command line of the member's process, when that may start. */
export async function awaitCommand(
    member: Member<AgentPart>,
    universe: Universe,
    network: Network,
): Promise<string[]> {
    const { name, pod, plan } = member;
    const { record } = await awaitAdmission(member, {
        startsUnformed: true,
        mayStart: (now) => hasOwnDisk(member, now),
        emptyDisk: () => emptyDisk(plan.disk),
    });
    const [process, address] = [universe.processOf(name), universe.addressOf(name)];
    // A record that is being restored also belongs to a universe. A master with a catalogue must not have the flag: the first master that
    // leads creates YSQL's part of the catalogue, and does not do so with the flag (ysql_initdb_major_upgrade_handler.cc). The record may
    // have the cluster before that.
    const exists = record.clusterId !== "" || record.isRestored;
    const hasLostDisk = process === "master" && exists && !hasCatalogue(member);
    if (hasLostDisk) {
        member.log(
            `${name} has lost its disk: it creates no new universe, and waits to be added (${LOST_DISK})`,
        );
    }
    member.disk.write(OWNER, `${record.token} ${name}\n`);
    copyCertificates(member);
    await awaitOwnName(member, network);
    return [
        ...["bash", `${pod.paths.scripts}/serve.sh`, `${BIN}/yb-${process}`],
        `--rpc_bind_addresses=${address}`,
        `--server_broadcast_addresses=${address}`,
        `--certs_dir=${certificatesOf(member)}`,
        ...(hasLostDisk ? ["--master_join_existing_universe=true"] : []),
        ...plan.own.flags,
    ];
}

/** Whether the disk has data of this cluster, or none. */
async function hasOwnDisk(member: Member, record: ClusterRecord): Promise<boolean> {
    const { name, disk } = member;
    if (record.token === "") {
        await member.waitBecause("waits for the membership job");
        return false;
    }
    if (!disk.has("yb-data") || disk.read(OWNER) === `${record.token} ${name}`) return true;
    if (record.mayAdopt) {
        member.log(`${name} takes over the data of an earlier stack`);
        return true;
    }
    await reportFound(member, record, tokenOnDisk(member) || "unknown");
    await member.waitBecause(
        "holds data of another cluster: it stays closed. Its disk is left as it is",
        "To take that data over set quorum:adopt to true; otherwise give the member an empty disk",
    );
    return false;
}

async function emptyDisk(disk: string): Promise<void> {
    for (const name of readdirSync(disk).filter((each) => /^(yb-data$|pg_data)/.test(each))) {
        await rm(`${disk}/${name}`, { recursive: true, force: true });
    }
}

/** YugabyteDB expects the host name in the names of the files. */
function copyCertificates(member: Member): void {
    const { pod, name } = member;
    const folder = certificatesOf(member);
    mkdirSync(folder, { recursive: true });
    for (const file of ["ca.crt", "node.crt", "node.key"]) {
        const copy = file.replace("node", `node.${pod.hostOf(name)}`);
        writeShared(`${folder}/${copy}`, pod.certificate(file));
    }
}

/**
 * Until DNS has the new pod, its name leads nowhere, or to the previous pod. A process ends when it cannot bind the address of its name
 * (rpc_server.cc). YugabyteDB's chart waits in the same way (k8s_preflight.py dnscheck).
 */
async function awaitOwnName(member: Member, network: Network): Promise<void> {
    const host = member.pod.hostOf(member.name);
    while (!(await network.addresses(host).catch((): string[] => [])).includes(member.ip)) {
        await member.waitBecause(`waits until DNS has the address ${member.ip} for ${host}`);
    }
}
