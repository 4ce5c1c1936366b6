// The metrics that agents, the backup's receiver and Kine's exporter serve, and Prometheus' text format. docs/monitoring.md lists them. All are gauges that
// are computed for each request, so a client library would only make the programs larger.
// https://prometheus.io/docs/instrumenting/exposition_formats/

import { createServer, type Server, type ServerResponse } from "node:http";
import { type Log, messageOf } from "./log";
import { AGENT_PORT } from "./plans";
import type { Clock } from "./wait";

/** The port at which pods serve `/metrics`. Monitors find it by this name. */
export const METRICS_PORT = { name: "metrics", port: AGENT_PORT } as const;

/** Name -> meaning. A metric whose value is unknown is left out. */
export const METRICS = {
    quorum_member_up: "1 if the member's server answers its agent",
    quorum_member_ready: "1 if the member may get clients: it takes part, and has caught up",
    quorum_member_writable: "1 if the member would acknowledge a write now",
    quorum_member_info:
        "Always 1. The label role is primary, replica, peer or none; version is the server's",
    quorum_member_counts: "1 if the member counts towards the quorum of its kind of process",
    quorum_member_quorum: "How many members must count, so that the cluster accepts writes",
    quorum_member_lag_seconds: "How far a replica is behind the primary",
    quorum_member_problems: "The number of problems that the agent reports to quorum status",
    quorum_member_connections: "The open connections of clients",
    quorum_member_connections_limit: "How many connections the server accepts",
    quorum_member_disk_used_bytes: "The used space of the member's disk",
    quorum_member_disk_size_bytes: "The used and the free space of the member's disk",
    quorum_member_claim_capacity_bytes: "With storage.maxSize: the size that the claim has",
    quorum_member_claim_requested_bytes: "With storage.maxSize: the size that the claim asks for",
    quorum_member_claim_limit_bytes: "With storage.maxSize: the size up to which the claim grows",
    quorum_member_claim_pending_timestamp_seconds: "Since when the claim waits for a larger size",
    quorum_certificate_expiry_timestamp_seconds:
        "The end of a mounted certificate. The label certificate is member or authority",
    quorum_cluster_member:
        "Always 1. The label name is a member that has joined the cluster, and is not leaving",
    quorum_backup_alarms: "The number of alarms about backups that quorum status shows",
    quorum_backup_recovery_point_timestamp_seconds: "The newest time that can be restored",
    quorum_backup_base_timestamp_seconds: "The time of the last base backup or dump",
    quorum_backup_base_overdue_timestamp_seconds: "From when the next base backup is overdue",
    quorum_backup_verification_timestamp_seconds: "The time of the last verification",
    quorum_backup_verification_overdue_timestamp_seconds:
        "From when the next verification is overdue",
    quorum_backup_verification_failed: "1 if the last verification has failed",
    quorum_backup_size_bytes: "The size of the archive",
    quorum_kine_revision:
        "The newest revision in Kine's table. Each write adds one, and a jump many",
    quorum_kine_compacted_revision: "The revision up to which old rows are deleted",
} as const;

export type Sample = readonly [
    name: keyof typeof METRICS,
    value: number | boolean | undefined,
    labels?: Readonly<Record<string, string>>,
];

/** The format knows only three escapes. */
const labelValue = (text: string): string =>
    `"${text.replaceAll(/[\\"]/g, "\\$&").replaceAll("\n", "\\n")}"`;

export function exposition(samples: readonly Sample[]): string {
    const known = samples.filter(([, value]) => Number.isFinite(Number(value)));
    const lineOf = ([name, value, labels = {}]: Sample) => {
        const pairs = Object.entries(labels).map(([key, text]) => `${key}=${labelValue(text)}`);
        return `${name}${pairs.length > 0 ? `{${pairs.join()}}` : ""} ${Number(value)}\n`;
    };
    return [...new Set(known.map(([name]) => name))]
        .flatMap((name) => [
            `# HELP ${name} ${METRICS[name]}.\n# TYPE ${name} gauge\n`,
            ...known.filter(([each]) => each === name).map(lineOf),
        ])
        .join("");
}

/** The age up to which an answer is used again, in seconds. So requests from outside cannot keep the database or the API server busy. */
const FRESH_SECONDS = 2;

/** Returns the handler of `/metrics`. An error gives the status 503, and its text goes only into the log. */
export function answerScrapes(
    { clock, log }: { readonly clock: Clock; readonly log: Log },
    collect: () => Promise<readonly Sample[]>,
): (response: ServerResponse) => Promise<void> {
    let text: Promise<string | undefined> | undefined;
    let freshUntil = -Infinity;
    return async (response) => {
        if (clock.now() >= freshUntil) {
            freshUntil = Infinity;
            text = collect()
                .then(exposition)
                .catch((error: unknown) => {
                    log(`no metrics: ${messageOf(error)}`);
                    return undefined;
                })
                .finally(() => (freshUntil = clock.now() + FRESH_SECONDS));
        }
        const body = await text;
        const headers = { "content-type": "text/plain; version=0.0.4; charset=utf-8" };
        response.writeHead(body === undefined ? 503 : 200, headers).end(body);
    };
}

/** Listens at {@link METRICS_PORT}, in a pod that serves nothing else there. */
export const metricsServer = (answer: ReturnType<typeof answerScrapes>): Server =>
    createServer(({ url }, response) => {
        if (url === "/metrics") void answer(response);
        else response.writeHead(404).end();
    }).listen(METRICS_PORT.port);
