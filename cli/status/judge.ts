// The status of a cluster, as a pure function of what was read.

import { MAIN_ROLE } from "../../components/plan/topology";
import { describeWork } from "../../components/pod/stops";
import { allPrintable } from "../untrusted";
import { acceptsWrites, survivesLoss } from "./answers";
import { isUpdating, type Member, situationOf } from "./members";
import { loginProblems, problemsOf } from "./problems";
import { backupOf, certificatesOf, migrationOf } from "./sections";
import type { Snapshot } from "./snapshot";
import type { MemberStatus, Status, Verdict } from "./status";
import { runningJobs } from "./updates";

export function judge(snapshot: Snapshot): Status {
    const situation = situationOf(snapshot);
    const writes = acceptsWrites(situation);
    const backup = backupOf(situation);
    const migration = migrationOf(situation);
    const certificates = certificatesOf(situation);
    const answers = {
        acceptsWrites: writes,
        survivesLoss: survivesLoss(situation, writes),
        problems: [
            ...problemsOf(situation),
            ...[backup, migration, certificates].flatMap(({ problems }) => problems),
        ],
    };
    // A job may shut clients out for a while, as in a major upgrade.
    const meanwhile = isUpdating(situation) ? loginProblems(situation) : [];
    const isPending = backup.isPending === true || meanwhile.length > 0;
    const inProgress = [
        ...situation.members.flatMap(({ name, report }) =>
            (report?.standing?.work ?? []).map((work) => `${name} ${describeWork(work)}`),
        ),
        ...runningJobs(situation),
        ...meanwhile.map(({ what }) => what),
        ...(backup.work === undefined ? [] : [backup.work]),
    ];
    const label = snapshot.configMaps[0]?.labels?.["app.kubernetes.io/name"];
    return allPrintable({
        name: snapshot.name,
        namespace: snapshot.namespace,
        engine: situation.description?.title ?? label ?? "",
        stack: snapshot.reached?.data?.["stack"],
        at: new Date(snapshot.now).toISOString(),
        verdict: verdictOf(answers, situation.members, isPending),
        ...answers,
        inProgress,
        members: situation.members
            .map(rowOf)
            .sort((one, other) => one.name.localeCompare(other.name)),
        backup: backup.backup,
        certificates: certificates.certificates,
        migration: migration.migration,
    });
}

function verdictOf(
    {
        acceptsWrites,
        survivesLoss,
        problems,
    }: Pick<Status, "acceptsWrites" | "survivesLoss" | "problems">,
    members: readonly Member[],
    isPending: boolean,
): Verdict {
    if (acceptsWrites.answer === "no") return "critical";
    if (acceptsWrites.answer === "unknown") return "unknown";
    const isAsPlanned = survivesLoss.answer === "yes" || survivesLoss.isByDesign;
    const areReady = members.every(({ isPlanned, state }) => !isPlanned || state === "ready");
    return isAsPlanned && areReady && !isPending && problems.length === 0 ? "healthy" : "warning";
}

function rowOf({ name, zone, role, pod, report, state, reason, isPlanned }: Member): MemberStatus {
    const { initContainerStatuses = [], containerStatuses = [] } = pod?.status ?? {};
    const containers = [...initContainerStatuses, ...containerStatuses];
    return {
        name,
        zone,
        node: pod?.spec?.nodeName,
        role: role === MAIN_ROLE ? report?.server?.role : role,
        state,
        reason: isPlanned ? reason : "it leaves the cluster",
        lagSeconds: report?.server?.lagSeconds,
        version: report?.server?.version,
        disk: report?.disk && { free: report.disk.free, size: report.disk.size },
        restarts: pod && containers.reduce((sum, { restartCount }) => sum + restartCount, 0),
    };
}
