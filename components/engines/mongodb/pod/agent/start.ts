// The start of mongod: what its disk means for admission, and its command line.

import { readFileSync } from "node:fs";
import { rename } from "node:fs/promises";
import { machine } from "node:os";
import { awaitAdmission, checkOwner } from "../../../../pod/agent/admission";
import { MIB, spaceOf } from "../../../../pod/agent/disk";
import type { DataVerbs } from "../../../../pod/agent/verbs";
import { awaitVersion } from "../../../../pod/agent/version";
import { DATA, PRIVATE_FILES, RESTORED } from "../plans";
import { provideCertificates } from "./certificates";
import { expectInSet } from "./removed";
import { IDENTITY, type Server } from "./server";
import { removeIfStale } from "./stale";
import { abstain } from "./vote";

/** The time limit for removing a data directory, in seconds. */
const REMOVE_SECONDS = 600;

export async function start(server: Server): Promise<readonly string[]> {
    const { member, files } = server;
    const { pod, plan, name } = member;
    const disk = diskVerbs(server);
    await checkOwner(member);
    await removeIfStale(server, () => disk.emptyDisk());
    const flaw = flawOfProcessor(machine(), () => readFileSync("/proc/cpuinfo", "utf8"));
    if (flaw)
        member.log(
            `the processor of this machine ${flaw}, which MongoDB needs: mongod will end with status 132. Choose other nodes with quorum:pod.nodeSelector`,
        );
    else await awaitVersion(member, await disk.hasData(), await versionOfServer(server));
    const { forms, record } = await awaitAdmission(member, disk);
    expectInSet(server, (await disk.hasData()) && record.members.includes(name));
    files.write(PRIVATE_FILES.keyfile, pod.password("keyfile"));
    await provideCertificates(server);

    const tools = await pod.tools();
    await tools.run(["mkdir", "-p", `${plan.disk}/${DATA}`], { seconds: 30 });
    // As in the image's entrypoint. On machines with several memory nodes (NUMA), the kernel would otherwise fill one of them first.
    const numactl = ["numactl", "--interleave=all"];
    const interleaved = await tools.run([...numactl, "true"], { seconds: 30 }).then(
        () => numactl,
        () => [],
    );
    member.log(`${name} starts${forms ? ", and forms the cluster" : ""}`);
    const oplog = oplogMegabytes((await spaceOf(plan.disk)).size);
    const config = `${pod.paths.configuration}/mongod.conf`;
    return [...interleaved, "mongod", "--config", config, "--oplogSize", `${oplog}`];
}

async function versionOfServer({ member }: Server): Promise<string> {
    const said = await (await member.pod.tools()).run(["mongod", "--version"], { seconds: 60 });
    const [, version] = /db version v(\d+\.\d+\.\d+)/.exec(said) ?? [];
    if (version === undefined) throw new Error(`mongod does not say its version: ${said}`);
    return version;
}

function diskVerbs(server: Server): DataVerbs {
    const { pod, plan, disk } = server.member;
    const [data, removed] = [`${plan.disk}/${DATA}`, `${plan.disk}/${DATA}.removed`];
    const finishRemoval = async () => {
        if (!disk.has(`${DATA}.removed`)) return;
        await (await pod.tools()).run(["rm", "-rf", removed], { seconds: REMOVE_SECONDS });
    };
    // The folder is renamed first, so that no server starts on a part of it.
    const removeData = async () => {
        await finishRemoval();
        if (disk.has(DATA)) await rename(data, removed);
        await finishRemoval();
    };
    // Restored data belongs to no cluster until the set is formed on it.
    const isRestored = () => disk.has(`${DATA}/${RESTORED}`) && !disk.has(IDENTITY);
    return {
        // The files beside the data directory say nothing: MongoDB's manual tells people to empty only that directory for a new copy.
        hasData: () => Promise.resolve(disk.has(`${DATA}/WiredTiger`) && !isRestored()),
        clusterOfData: () => Promise.resolve(disk.read(IDENTITY) || "unknown"),
        hasPrimary: ({ members }) => server.set.primary(members).then(Boolean),
        emptyDisk: async () => {
            await removeData();
            disk.remove(IDENTITY);
        },
        // While the set has no id on the disk, no client knows a password, and no write was acknowledged.
        resumeForming: async () => {
            if (!disk.has(IDENTITY) && !isRestored()) await removeData();
            return true;
        },
        // The member starts without a configuration, and copies all data from the others (initial sync).
        mayCopy: async (record) => {
            if (!(await abstain(server, record.members))) return false;
            // Another member has formed the cluster, on a restore of its own.
            await (isRestored() ? removeData() : finishRemoval());
            disk.write(IDENTITY, record.clusterId);
            return true;
        },
    };
}

/**
 * A member that was away for longer than the oplog reaches must copy everything again. So the oplog gets 10 % of the disk, and not mongod's
 * 5 %. mongod's limits of 990 MB and 50 GB hold here, too (https://www.mongodb.com/docs/manual/core/replica-set-oplog/): the disk of driver
 * "local" may be a whole machine's. The size is an argument and not in the configuration file, because a larger disk must restart no
 * member. It has an effect only when the oplog is created.
 */
export const oplogMegabytes = (diskBytes: number): number =>
    Math.min(51_200, Math.max(990, Math.floor(diskBytes / MIB / 10)));

/**
 * Without AVX, or before ARMv8.2-A, mongod dies without a message. Processors do not report their ARM version, but each of these features
 * came with it (docker-library/mongo, docker-entrypoint.sh).
 */
export function flawOfProcessor(architecture: string, features: () => string): string | undefined {
    if (architecture === "x86_64" && !/\bavx\b/.test(features())) return "has no AVX";
    const armv82 = /\b(fphp|dcpop|sha3|sm3|sm4|asimddp|sha512|sve)\b/;
    if (architecture === "aarch64" && !armv82.test(features())) return "is older than ARMv8.2-A";
    return undefined;
}
