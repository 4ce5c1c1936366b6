// A member's metrics: its report as numbers (../metrics.ts).

import type { Sample } from "../metrics";
import { without } from "../record";
import { type Report, STALE_SECONDS } from "../report";
import { within } from "../wait";
import type { DiskGrowth } from "./growth";
import type { Member } from "./member";
import type { Observer } from "./observer";
import type { Obstacles } from "./obstacles";
import { reportOf } from "./reports";
import type { AgentVerbs, Connections } from "./verbs";

/** The time limit of each question of a scrape, in seconds. Prometheus waits for 10 s. */
const QUESTION_SECONDS = 2;

/** The age up to which a scrape uses the cluster record that the agent has, in seconds. Most agents read it more often anyway. */
const RECORD_SECONDS = 15;

/** The parts of an agent that a report is made from. */
interface Sources {
    readonly observer: Observer;
    readonly obstacles: Obstacles;
    readonly growth: DiskGrowth;
}

/** Returns the function that collects the metrics. It uses the agent's last look, so a server that hangs delays no scrape. */
export function collector(
    member: Member,
    { observer, obstacles, growth }: Sources,
    verbs: Pick<AgentVerbs, "connections">,
): () => Promise<Sample[]> {
    let asked: Promise<Connections> | undefined;
    const ifInTime = async <T>(question: Promise<T> | undefined) =>
        question && within(QUESTION_SECONDS, question).catch(() => undefined);
    return async () => {
        const { server, silence } = await observer.view(STALE_SECONDS);
        // A question that has no answer yet is not asked a second time.
        if (server) asked ??= verbs.connections?.().finally(() => (asked = undefined));
        const isRecordOld = member.pod.clock.now() - member.recordReadAt > RECORD_SECONDS;
        const [report, connections] = await Promise.all([
            reportOf(member, { server: server && obstacles.addTo(server), silence }, growth),
            ifInTime(asked),
            isRecordOld && ifInTime(member.readRecord()),
        ]);
        // While the API server is away, the members stay the same.
        const { members, leaving } = member.record;
        return [
            ...samplesOf(report, member.plan.role),
            ["quorum_member_connections", connections?.used],
            ["quorum_member_connections_limit", connections?.limit],
            ...without(members, ...leaving).map((name): Sample => [
                "quorum_cluster_member",
                1,
                { name },
            ]),
        ];
    };
}

/** `process` is the member's kind of process. Each kind has its own quorum. */
export function samplesOf(report: Report, process: string): Sample[] {
    const { server, waiting, disk, growth, certificates = {}, problems } = report;
    const { role = "none", version = "" } = server ?? {};
    return [
        ["quorum_member_up", server !== undefined],
        ["quorum_member_ready", server !== undefined && server.unready === undefined],
        ["quorum_member_writable", server?.acceptsWrites ?? false],
        ["quorum_member_info", 1, { role, version }],
        ["quorum_member_counts", server?.counts ?? false, { process }],
        // A member that takes no part may know an old configuration.
        ["quorum_member_quorum", server?.counts ? server.quorum : undefined, { process }],
        ["quorum_member_lag_seconds", server?.lagSeconds],
        ["quorum_member_problems", problems.length + (waiting?.remedy === undefined ? 0 : 1)],
        ["quorum_member_disk_used_bytes", disk && disk.size - disk.free],
        ["quorum_member_disk_size_bytes", disk?.size],
        ["quorum_member_claim_capacity_bytes", growth?.capacity],
        ["quorum_member_claim_requested_bytes", growth?.requested],
        ["quorum_member_claim_limit_bytes", growth?.limit],
        ["quorum_member_claim_pending_timestamp_seconds", growth?.pendingSince],
        ...Object.entries<string>(certificates).map(([certificate, end]): Sample => [
            "quorum_certificate_expiry_timestamp_seconds",
            Date.parse(end) / 1000,
            { certificate },
        ]),
    ];
}
