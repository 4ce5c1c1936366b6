// Keys of the add-on `monitoring`.

import { z } from "zod";
import { dnsLabel, imageReference } from "../schema";
import { labelsSchema } from "./pod";

/** The installations of Prometheus for which Quorum makes objects. */
const PROMETHEUS_KINDS = ["prometheus-operator", "google"] as const;
export type PrometheusKind = (typeof PROMETHEUS_KINDS)[number];

/** The alerts. addons/monitoring/alerts.ts defines them, and docs/alerts.md has their runbooks. */
export const ALERT_NAMES = [
    "QuorumNotWritable",
    "QuorumMetricsAbsent",
    "QuorumMemberDown",
    "QuorumNextLossStopsWrites",
    "QuorumMemberProblem",
    "QuorumReplicationLag",
    "QuorumConnectionsHigh",
    "QuorumDiskFilling",
    "QuorumDiskNearlyFull",
    "QuorumDiskLimitNear",
    "QuorumDiskGrowthHangs",
    "QuorumCertificateExpiring",
    "QuorumExporterDown",
    "QuorumTransactionIdWraparound",
    "QuorumKineCompactionBehind",
    "QuorumBackupAlarm",
    "QuorumBackupSilent",
    "QuorumBackupBehind",
    "QuorumBackupOld",
    "QuorumBackupUnverified",
] as const;
export type AlertName = (typeof ALERT_NAMES)[number];

export const monitoringSchema = z.strictObject({
    /**
     * Your installation of Prometheus. `prometheus-operator`: Quorum makes PodMonitors and a PrometheusRule. `google`: it makes
     * PodMonitorings and Rules for Google's managed Prometheus. Preview refuses a kind whose CRDs are missing.
     */
    kind: z.enum(PROMETHEUS_KINDS).default("prometheus-operator"),
    /**
     * The namespace in which Prometheus runs. The network policy lets only its pods read the metrics. Quorum's objects are always in the
     * database's namespace.
     *
     * @default `monitoring`; `gmp-system` for the kind `google`
     * @example observability
     */
    namespace: dnsLabel(63).optional(),
    /**
     * Further labels of the monitors, the rules and the dashboard. The chart kube-prometheus-stack reads only objects that have the
     * label `release` with the name of its Helm release.
     *
     * @example { release: "kube-prometheus-stack" }
     */
    labels: labelsSchema,
    /**
     * Alerts that are left out, for example because you have your own with other thresholds (docs/alerts.md).
     *
     * @example ["QuorumReplicationLag"]
     */
    without: z.array(z.enum(ALERT_NAMES)).default([]),
    /**
     * The address at which your team reads docs/alerts.md. Each alert then has the annotation `runbook_url`, which Grafana and most
     * templates of Alertmanager show as a link.
     *
     * @default none: an alert names its runbook only by the annotation `runbook`
     * @example https://git.example.com/platform/quorum/blob/main/docs/alerts.md
     */
    runbooks: z
        .string()
        // Prometheus reads braces in an annotation as a template.
        .regex(/^https?:\/\/[^\s#{}]+$/, "must be the URL of a page, without an anchor")
        .optional(),
    /**
     * Image of the engine's exporter, for MySQL, PostgreSQL and MongoDB. A change replaces the exporters, and restarts no member.
     *
     * @default the maker's image of mysqld_exporter, postgres_exporter or Percona's mongodb_exporter, pinned
     * @example registry.example/postgres-exporter:v0.19.1
     */
    image: imageReference.optional(),
});
