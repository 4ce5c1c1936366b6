// What follows from the key `monitoring`: the API of each installation of Prometheus, and the namespace in which it runs. Pure.

import type { PrometheusKind } from "../specification/keys/monitoring";
import type { ClusterSpec } from "../specification/spec";

interface PrometheusApi {
    readonly title: string;
    /** The API group. Both have the version `v1`. */
    readonly group: string;
    /** The kind of object that selects pods to scrape, and the kind with alerting rules. */
    readonly monitor: string;
    readonly rules: string;
    /** Where it usually runs. */
    readonly namespace: string;
}

export const PROMETHEUS_APIS: Readonly<Record<PrometheusKind, PrometheusApi>> = {
    "prometheus-operator": {
        title: "the Prometheus Operator",
        group: "monitoring.coreos.com",
        monitor: "PodMonitor",
        rules: "PrometheusRule",
        namespace: "monitoring",
    },
    google: {
        title: "Google's managed Prometheus",
        group: "monitoring.googleapis.com",
        monitor: "PodMonitoring",
        rules: "Rules",
        namespace: "gmp-system",
    },
};

/** The installation of Prometheus that reads a cluster's metrics. */
export function prometheusOf({ kind, namespace }: NonNullable<ClusterSpec["monitoring"]>) {
    const api = PROMETHEUS_APIS[kind];
    return { ...api, namespace: namespace ?? api.namespace };
}
