// The alerts, as Prometheus' rules. docs/alerts.md has a runbook for each, and test/program/alerts.test.ts tests them with promtool. Pure.
//
// Agents and the backup's receiver judge the state, with the code that `quorum status` uses. The rules add only thresholds and patience.
// No rule depends on the plan: the agents say which members the cluster has. So a member that joins or leaves raises no alert.

import { ALERT_NAMES, type AlertName } from "../../specification/keys/monitoring";
import type { CompleteSpec } from "../../specification/spec";
import { quorumCommand } from "../../plan/commands";
import { allowsExporters } from "../../plan/users";
import { PATIENCE } from "../../pod/backup/status";
import { SECOND } from "../../pod/backup/time";
import type { METRICS } from "../../pod/metrics";
import {
    CERTIFICATE_DAYS,
    GROWS_AT,
    NEAR_LIMIT,
    NEARLY_FULL,
    SLOW_GROWTH_SECONDS,
} from "../../pod/report";
import type { Engine } from "../../engines/engine";
import { hasKineExporter, KINE_TARGET } from "./kine-exporter";

/** The label that every series of a database has, beside `namespace`. Google's managed Prometheus reserves `cluster`. */
export const CLUSTER_LABEL = "quorum_cluster";

/** These thresholds are our choice. CloudNativePG's chart also warns at 80 % of the connections. */
const CONNECTIONS_SHARE = 0.8;
const LAG_SECONDS = 30;

/** PostgreSQL stops writes when an ID is 2.1 billion transactions old. The alert comes at this age at the latest, whatever the settings. */
const OLDEST_TRANSACTION_ID = 1_500_000_000;

/** How long a member may be away, in minutes. A restart with the pull of an image takes less. */
const RESTART_MINUTES = 10;

/** The API server compacts every 5 minutes, up to the revision of the previous time. So rows stay for at most 10 minutes. */
const UNCOMPACTED_MINUTES = 30;
/** The revisions that Kine never compacts: the default of its option --compact-min-retain. */
const RETAINED_REVISIONS = 1000;

interface Alert {
    readonly severity: "warning" | "critical";
    /** How long the condition must hold. */
    readonly minutes: number;
    readonly expr: string;
    /** A clause. `MEMBER` stands for the member's name. */
    readonly summary: string;
}

/** `false` for an alert that this cluster cannot have. */
type Alerts<Name extends AlertName> = Readonly<Record<Name, Alert | false>>;
type Named<Part extends string> = Extract<AlertName, `Quorum${Part}${string}`>;

/** The expressions for one cluster's series. */
class Series {
    public constructor(private readonly spec: CompleteSpec) {}

    public named(name: string, ...matchers: string[]): string {
        const own = [`namespace="${this.spec.namespace}"`, `${CLUSTER_LABEL}="${this.spec.name}"`];
        return `${name}{${[...own, ...matchers].join(", ")}}`;
    }

    public of(name: keyof typeof METRICS): string {
        return this.named(name);
    }

    /** Without the labels of the pod. They change with a restart, which would reset an alert's timer. */
    public byMember(name: keyof typeof METRICS): string {
        return `max by (member) (${this.of(name)})`;
    }

    /** The members of the cluster, also those that have no pod. */
    public get members(): string {
        return `max by (member) (label_replace(max by (name) (${this.of("quorum_cluster_member")}), "member", "$1", "name", "(.*)"))`;
    }
}

function availabilityAlerts(series: Series) {
    const byProcess = (how: string, name: keyof typeof METRICS) =>
        `${how} by (process) (${series.of(name)})`;
    const hasNoReserve = `${byProcess("sum", "quorum_member_counts")} <= ${byProcess("max", "quorum_member_quorum")}`;
    return {
        QuorumNotWritable: {
            severity: "critical",
            // A failover takes up to 30 s, and Prometheus sees its end up to a minute later.
            minutes: 2,
            expr: `max(${series.of("quorum_member_writable")}) == 0`,
            summary: "no member accepts writes",
        },
        QuorumMetricsAbsent: {
            severity: "critical",
            minutes: 5,
            expr: `absent(${series.of("quorum_member_writable")})`,
            summary: "no member answers Prometheus, so all of them may be down",
        },
        QuorumMemberDown: {
            severity: "warning",
            minutes: RESTART_MINUTES,
            expr: `${series.members} unless ${series.byMember("quorum_member_ready")} == 1`,
            summary: "MEMBER is not ready",
        },
        // In an upgrade some member is always away. So each member has its own timer.
        QuorumNextLossStopsWrites: {
            severity: "critical",
            minutes: RESTART_MINUTES,
            expr: `(${series.members} unless ${series.byMember("quorum_member_counts")} == 1) and on () (${hasNoReserve})`,
            summary: "MEMBER takes no part, and writes need all of the other members",
        },
    } satisfies Partial<Alerts<AlertName>>;
}

function memberAlerts(series: Series, exporter: Engine["exporter"], hasKine: boolean) {
    const exporterUp = exporter && series.named(exporter.up);
    const exporters = series.named("up", 'component="monitoring"', `member!="${KINE_TARGET}"`);
    // Kine's exporter reads from the primary, and another alert says when there is none.
    const kineIsSilent = `absent(${series.of("quorum_kine_revision")}) and on () max(${series.of("quorum_member_writable")}) == 1`;
    return {
        QuorumMemberProblem: {
            severity: "warning",
            minutes: RESTART_MINUTES,
            expr: `${series.byMember("quorum_member_problems")} > 0`,
            summary: "the agent of MEMBER reports a problem that needs a person",
        },
        QuorumReplicationLag: {
            severity: "warning",
            minutes: RESTART_MINUTES,
            expr: `${series.byMember("quorum_member_lag_seconds")} > ${LAG_SECONDS} and ${series.members}`,
            summary: `MEMBER is more than ${LAG_SECONDS} s behind the primary`,
        },
        QuorumConnectionsHigh: {
            severity: "warning",
            minutes: 5,
            expr: `${series.byMember("quorum_member_connections")} / ${series.byMember("quorum_member_connections_limit")} > ${CONNECTIONS_SHARE}`,
            summary: `MEMBER uses more than ${percent(CONNECTIONS_SHARE)} of its connections`,
        },
        QuorumCertificateExpiring: {
            severity: "warning",
            minutes: RESTART_MINUTES,
            expr: `min by (certificate) (${series.of("quorum_certificate_expiry_timestamp_seconds")}) - time() < ${CERTIFICATE_DAYS} * 86400`,
            summary: `the {{ $labels.certificate }} certificate ends in less than ${CERTIFICATE_DAYS} days`,
        },
        QuorumExporterDown: exporterUp !== undefined && {
            severity: "warning",
            minutes: RESTART_MINUTES,
            expr: `(max by (member) (${exporters}) unless max by (member) (${exporterUp}) > 0) and ${series.byMember("quorum_member_ready")} == 1 and ${series.members} or absent(${exporters})${hasKine ? ` or (${kineIsSilent})` : ""}`,
            summary: "an exporter cannot read the metrics of a server",
        },
    } satisfies Partial<Alerts<AlertName>>;
}

function wraparoundAlert(series: Series, exporter: Engine["exporter"]): Alert | false {
    if (!exporter?.transactionIds) return false;
    const { age, frozenAt } = exporter.transactionIds;
    return {
        severity: "critical",
        minutes: RESTART_MINUTES,
        // Every busy database reaches the age at which vacuum begins. At twice that age, vacuum is blocked or too slow.
        expr: `max(${series.named(age)}) > clamp_max(2 * max(${series.named(frozenAt)}), ${OLDEST_TRANSACTION_ID})`,
        summary:
            "vacuum does not freeze old transaction IDs, and writes stop before they wrap around",
    };
}

function compactionAlert(series: Series): Alert {
    const revision = series.of("quorum_kine_revision");
    // The range bridges a restart of the exporter.
    const earlier = `max(max_over_time(${revision}[10m] offset ${UNCOMPACTED_MINUTES}m))`;
    const compacted = `max(max_over_time(${series.of("quorum_kine_compacted_revision")}[5m]))`;
    return {
        severity: "warning",
        minutes: 5,
        // A table without writes does not grow.
        expr: `${earlier} > ${compacted} + ${RETAINED_REVISIONS} and max(max_over_time(${revision}[5m])) > ${earlier}`,
        summary: `Kine's table grows, because its compaction is more than ${UNCOMPACTED_MINUTES} minutes behind`,
    };
}

function diskAlerts(series: Series): Alerts<Named<"Disk">> {
    const used = series.byMember("quorum_member_disk_used_bytes");
    const share = `${used} / ${series.byMember("quorum_member_disk_size_bytes")}`;
    const [capacity, requested, limit] = (["capacity", "requested", "limit"] as const).map((size) =>
        series.byMember(`quorum_member_claim_${size}_bytes`),
    );
    return {
        QuorumDiskFilling: {
            severity: "warning",
            minutes: 5,
            expr: `${share} > ${GROWS_AT} unless ${capacity!} < ${limit!}`,
            summary: `the disk of MEMBER is more than ${percent(GROWS_AT)} full, and does not grow by itself`,
        },
        QuorumDiskNearlyFull: {
            severity: "critical",
            minutes: 2,
            expr: `${share} > ${NEARLY_FULL}`,
            summary: `the disk of MEMBER is more than ${percent(NEARLY_FULL)} full`,
        },
        QuorumDiskLimitNear: {
            severity: "warning",
            minutes: 5,
            expr: `${used} / ${limit!} > ${NEAR_LIMIT}`,
            summary: `the data of MEMBER takes more than ${percent(NEAR_LIMIT)} of storage.maxSize`,
        },
        QuorumDiskGrowthHangs: {
            severity: "warning",
            minutes: SLOW_GROWTH_SECONDS / 60,
            expr: `${requested!} > ${capacity!}`,
            summary: "the claim of MEMBER has asked for a larger disk, and has not got it",
        },
    };
}

function backupAlerts(series: Series, spec: CompleteSpec, engine: Engine): Alerts<Named<"Backup">> {
    const isOn = spec.addons.includes("backup");
    const value = (name: keyof typeof METRICS) => `max(${series.of(name)})`;
    return {
        QuorumBackupAlarm: isOn && {
            severity: "warning",
            minutes: RESTART_MINUTES,
            expr: `${value("quorum_backup_alarms")} > 0`,
            summary: "the backup has an alarm",
        },
        QuorumBackupSilent: isOn && {
            severity: "critical",
            minutes: RESTART_MINUTES,
            expr: `absent(${series.of("quorum_backup_alarms")})`,
            summary: "the backup does not answer Prometheus, so it may have stopped",
        },
        QuorumBackupBehind: isOn &&
            !engine.backup.dumps && {
                severity: "critical",
                minutes: RESTART_MINUTES,
                expr: `time() - ${value("quorum_backup_recovery_point_timestamp_seconds")} > ${PATIENCE / SECOND}`,
                summary: "recent writes cannot be restored, because the archive is behind",
            },
        QuorumBackupOld: isOn && {
            severity: "critical",
            minutes: 5,
            expr: `${value("quorum_backup_base_overdue_timestamp_seconds")} < time()`,
            summary: "two scheduled base backups or dumps in a row are missing",
        },
        QuorumBackupUnverified: isOn && {
            severity: "critical",
            minutes: 5,
            expr: `${value("quorum_backup_verification_failed")} == 1 or ${value("quorum_backup_verification_overdue_timestamp_seconds")} < time()`,
            summary: "the last verification of the backup has failed, or two in a row are missing",
        },
    };
}

const percent = (share: number): string => `${Math.round(share * 100)} %`;

/** The group of rules of a cluster. */
export function ruleGroupOf(spec: CompleteSpec, engine: Engine) {
    const { name, namespace } = spec;
    const { kind, without, runbooks } = spec.monitoring!;
    const series = new Series(spec);
    const exporter = allowsExporters(spec) ? engine.exporter : undefined;
    const hasKine = hasKineExporter(spec, engine);
    const alerts: Alerts<AlertName> = {
        ...availabilityAlerts(series),
        ...memberAlerts(series, exporter, hasKine),
        QuorumTransactionIdWraparound: wraparoundAlert(series, exporter),
        QuorumKineCompactionBehind: hasKine && compactionAlert(series),
        ...diskAlerts(series),
        ...backupAlerts(series, spec, engine),
    };
    const ruleOf = (alert: AlertName, { expr, minutes, severity, summary }: Alert) => ({
        alert,
        expr,
        for: `${minutes}m`,
        // Google adds the namespace, and refuses a rule that has it (prometheus-engine, rules_config.go).
        labels: { severity, [CLUSTER_LABEL]: name, ...(kind !== "google" && { namespace }) },
        annotations: {
            summary: `${name}: ${summary.replace("MEMBER", "{{ $labels.member }}")}.`,
            description: `Begin with: ${quorumCommand("status", spec)}`,
            runbook: `docs/alerts.md#${alert.toLowerCase()}`,
            ...(runbooks !== undefined && { runbook_url: `${runbooks}#${alert.toLowerCase()}` }),
        },
    });
    return {
        name: `quorum.${namespace}.${name}`,
        interval: "30s",
        rules: ALERT_NAMES.filter((alert) => !without.includes(alert)).flatMap((alert) =>
            alerts[alert] ? [ruleOf(alert, alerts[alert])] : [],
        ),
    };
}
