// The start of a server. Only the stamp of its disk can keep it closed: every server starts read-only and outside of any group, and
// decide/ lets it take part.

import { mkdir, mkdtemp, readdir, rename } from "node:fs/promises";
import { checkOwner } from "../../../../pod/agent/admission";
import { mayUseDisk } from "../../../../pod/agent/counting";
import { MIB, type Space, spaceOf } from "../../../../pod/agent/disk";
import type { StampVerbs } from "../../../../pod/agent/verbs";
import { awaitVersion } from "../../../../pod/agent/version";
import { withFirstStatements } from "../accounts";
import { startStatements } from "../start-statements";
import { versionOfServer } from "../version";
import { carryOutRequests, keepsDataDirectory, removeAll, request } from "./disk";
import type { OwnServer } from "./own-server";

/**
 * The allocator returns freed memory to the system. Otherwise the server would keep the peak of one large transaction. Builds of mysqld use
 * one of two allocators: glibc's, whose thresholds do not grow once they are set, and tcmalloc (Debian).
 */
const ALLOCATOR = [
    ...["MALLOC_MMAP_THRESHOLD_=262144", "MALLOC_TRIM_THRESHOLD_=262144", "MALLOC_ARENA_MAX=4"],
    ...["TCMALLOC_AGGRESSIVE_DECOMMIT=true", "TCMALLOC_MAX_TOTAL_THREAD_CACHE_BYTES=16777216"],
];

const STATEMENTS = "accounts.sql";
/** The time limit for creating an empty server, in seconds. It takes ten on an idle machine. */
const INITIALISE_SECONDS = 900;
/** The free bytes that a server needs to start. */
const ROOM_TO_START = 16 * MIB;

/** Runs when the server's container starts. Resolves to the command line of the server under its supervisor. */
export async function start(own: OwnServer): Promise<string[]> {
    const { member } = own;
    const { paths } = member.pod;
    const { run, settings, serverId } = member.plan.own;
    own.forgetProcess();
    await checkOwner(member);
    await carryOutRequests(member);
    const disk = stampVerbs(own);
    await awaitVersion(member, await disk.hasData(), await versionOfServer(member.pod));
    while (member.stamp.read(await disk.hasData())) {
        if (await mayUseDisk(member, disk, await member.readRecord())) break;
    }
    if (!(await disk.hasData())) await initialise(own);
    return [
        ...["env", ...ALLOCATOR, "bash", `${paths.scripts}/serve.sh`],
        ...["mysqld", `--defaults-file=${run}/${settings.optionFile}`],
        ...[`--init-file=${run}/${STATEMENTS}`, `--server-id=${serverId}`],
        `--ssl-ca=${paths.certificates}/ca.crt`,
        `--ssl-cert=${paths.certificates}/node.crt`,
        `--ssl-key=${paths.certificates}/node.key`,
    ];
}

const stampVerbs = ({ member, servers }: OwnServer): StampVerbs => ({
    hasData: () => keepsDataDirectory(member),
    hasPrimary: async ({ primary, clusterId }) => {
        const { cluster, isReadOnly } = await servers.stateOf(primary);
        return cluster === clusterId && !isReadOnly;
    },
    emptyDisk: () => request(member.plan.disk, "copy-anew").then(() => carryOutRequests(member)),
});

/** Creates an empty server. Its directory becomes `data` only when it is complete, so an interrupted attempt begins again. */
async function initialise({ member }: OwnServer): Promise<void> {
    const { pod, plan } = member;
    for (const name of await readdir(plan.disk)) {
        if (name.startsWith("data.new")) await removeAll(`${plan.disk}/${name}`);
    }
    // The attempt of a previous agent may still run, and must not write into this directory.
    const fresh = await mkdtemp(`${plan.disk}/data.new-`);
    // A server does not start with another value than it was initialised with.
    const names = plan.own.settings.values["lower_case_table_names"];
    const command = [
        ...["mysqld", "--no-defaults", "--initialize-insecure", "--log-error-verbosity=1"],
        ...(names === undefined ? [] : [`--lower-case-table-names=${names}`]),
        `--datadir=${fresh}`,
    ];
    const tools = await pod.tools();
    await withFirstStatements(
        tools,
        (account) => pod.password(`${account}-password`),
        (file) => tools.run([...command, `--init-file=${file}`], { seconds: INITIALISE_SECONDS }),
    );
    await rename(fresh, `${plan.disk}/data`);
    member.log(`an empty server was made for ${member.name}`);
}

/** Runs before each process of the server, as the supervisor's hook. Resolves to false while the server cannot start. */
export async function prepare(own: OwnServer): Promise<boolean> {
    const { member, files } = own;
    const { pod, plan } = member;
    own.forgetProcess();
    await removeAll(`${plan.disk}/tmp`);
    const space = await spaceOf(plan.disk);
    if (space.free < ROOM_TO_START) {
        await member.waitBecause(
            "has a full disk: its server waits for room to start",
            "Give the disk room (quorum:storage.size)",
        );
        return false;
    }
    await mkdir(`${plan.disk}/tmp`);
    // For scripts/client.sh.
    files.write("address", member.ip);
    files.write(STATEMENTS, startStatements(pod.cluster.database));
    files.write(
        plan.own.settings.optionFile,
        `!include ${pod.paths.configuration}/my.cnf
[mysqld]
report_host = ${pod.hostOf(member.name)}
admin_address = ${member.ip}
max_binlog_size = ${binaryLogBytes(space)}
`,
    );
    member.waiting = undefined;
    return true;
}

/**
 * The size of one binary log file. Only whole files can be removed, so it is a hundredth of the disk, from 16 to 256 MiB. It depends on the
 * real size of the disk and not on the configuration, so that a growing disk restarts no member.
 */
export const binaryLogBytes = ({ size }: Pick<Space, "size">): number =>
    Math.min(256, Math.max(16, Math.floor(size / 100 / MIB))) * MIB;
