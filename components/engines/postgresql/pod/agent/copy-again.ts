// How a member that cannot follow the leader replaces its data, and the watch over a server that never comes to accept connections.

import type { ClusterRecord } from "../../../../pod/record";
import { verifiedLogin } from "../members";
import { withSession } from "../network";
import type { Context } from "./context";

/**
 * How long a replica may be without a stream although the leader accepts its connection, in seconds. After that it never gets one: the
 * leader no longer has the WAL that it needs, or its own WAL cannot be read further. [Seen: "invalid record length", repeated for ever.]
 */
export const STUCK_SECONDS = 60;
/** How long a server may fail to start, in seconds. An update that corrects a setting takes less. */
const FAILING_SECONDS = 300;
/** The seconds between two looks at a server that does not answer. */
const LOOK_SECONDS = 15;
const QUERY_SECONDS = 5;

/** Whether the leader accepts a connection for replication. Without that, a new copy would not help. */
export function takesReplicas({ member: { pod }, network }: Context, leader: string) {
    const account = { user: "replication", password: pod.password("replication-password") };
    const login = verifiedLogin(pod, {
        host: pod.hostOf(leader),
        database: "postgres",
        ...account,
    });
    return withSession(
        network,
        { ...login, replication: "true", seconds: QUERY_SECONDS },
        async (session) => (await session.rows("IDENTIFY_SYSTEM")).length > 0,
    ).catch(() => false);
}

/**
 * Patroni removes the old data before it copies the leader's. So only one member does this at a time, and the others keep their data.
 * Resolves to whether the copy has begun.
 */
export async function copyAgain(
    { member, members }: Context,
    record: ClusterRecord,
    why: string,
    isWanted = () => true,
): Promise<boolean> {
    const isAnotherCopied =
        !["", member.name].includes(record.copying) && (await members.answers(record.copying));
    if (isAnotherCopied || !isWanted()) return false;
    await member.writeRecord(record, { copying: member.name });
    member.log(`${member.name} ${why}: it is copied again from the leader`);
    const body = { force: true, from_leader: true };
    await members.send(member.name, { method: "POST", path: "/reinitialize", body });
    return true;
}

/** Prints the state and the title of each process of the server's container, one a line. */
export const PROCESSES = [
    ...["bash", "-c"],
    `for each in /proc/[0-9]*; do
        { read -r stat <"$each/stat" && mapfile -d '' words <"$each/cmdline"; } 2>/dev/null || continue
        stat=\${stat##*) }; echo "\${stat%% *} \${words[*]}"
    done`,
];

/**
 * What a server without connections is doing, by the titles of its processes: a text that stays the same while its recovery waits for WAL,
 * `undefined` while anything works, and `no recovery` otherwise.
 */
export function waitIn(processes: string): string | undefined {
    const lines = processes.split("\n").map((line) => line.trim());
    const working =
        /^\S+ (\S*\/)?(pg_rewind|pg_basebackup|pg_upgrade|postgres --single)\b|walreceiver +streaming/;
    if (lines.some((line) => working.test(line))) return undefined;
    const recovery = lines.find((line) => /^\S+ postgres: (\S+: )?startup\b/.test(line));
    if (recovery === undefined) return "no recovery";
    // Each attempt shows both words for the same segment.
    return recovery.startsWith("S ") ? recovery.replace("waiting for", "recovering") : undefined;
}

/**
 * A server accepts no connection before its recovery has reached a consistent state, so neither SQL nor Patroni can say what it waits for.
 * [Seen: after pg_rewind it asked for WAL that the new primary had removed, twice a second and for ever.]
 */
export class StartWatch {
    private lookedAt = -Infinity;
    private waiting: { readonly title: string; readonly since: number } | undefined;
    private failingSince: number | undefined;
    /** A failure may have another cause than the data, so it is answered by one copy only. */
    private wasCopied = false;

    public constructor(private readonly context: Context) {}

    public async round(record: ClusterRecord): Promise<void> {
        const { member, members, server, data, clock } = this.context;
        const now = clock.now();
        if (now < this.lookedAt + LOOK_SECONDS) return;
        const { waiting, failingSince } = this;
        [this.lookedAt, this.waiting, this.failingSince] = [now, undefined, undefined];
        if ((await server.isInRecovery().catch(() => undefined)) !== undefined) {
            this.wasCopied = false;
            return;
        }
        const view = await members.view(record);
        const [leader, state = ""] = [view.leader, view.statusOf(member.name)?.state];
        if (leader === undefined || leader === member.name) return;
        // A server that fails is in the state "starting" for a moment of each attempt.
        const hasFailed = /failed|crashed/.test(state);
        if (!hasFailed && state !== "starting") return;
        const title = waitIn(await data.run(PROCESSES));
        if (title === undefined) return;
        this.failingSince = failingSince ?? (hasFailed ? now : undefined);
        if (title !== "no recovery")
            this.waiting = title === waiting?.title ? waiting : { title, since: now };
        const why = this.whyCopy(record, now, hasFailed);
        if (why === undefined) return this.endCopy(record, now);
        if (!(await takesReplicas(this.context, leader))) return;
        if (await copyAgain(this.context, record, why))
            [this.waiting, this.failingSince, this.wasCopied] = [undefined, undefined, true];
    }

    /** A member that fails again after its copy never streams, and must not keep the others from theirs. */
    private async endCopy(record: ClusterRecord, now: number): Promise<void> {
        const { member } = this.context;
        if (record.copying === member.name && now - (this.failingSince ?? now) >= STUCK_SECONDS)
            await member.writeRecord(record, { copying: "" });
    }

    private whyCopy({ full }: ClusterRecord, now: number, hasFailed: boolean) {
        const { name } = this.context.member;
        const secondsSince = (time = now) => Math.round(now - time);
        const [waited, failed] = [
            secondsSince(this.waiting?.since),
            secondsSince(this.failingSince),
        ];
        if (full.includes(name)) return undefined;
        if (waited >= STUCK_SECONDS)
            return `has waited for WAL for ${waited} s, and cannot open without it`;
        return hasFailed && failed >= FAILING_SECONDS && !this.wasCopied
            ? `has failed to start for ${failed} s`
            : undefined;
    }
}
