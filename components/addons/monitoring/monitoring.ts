// The add-on monitoring: the objects that tell an installation of Prometheus what to read and when to alert, and a dashboard for Grafana.
// Agents and the backup's receiver always serve their metrics (pod/metrics.ts), so the add-on changes none of their pods.

import * as k8s from "@pulumi/kubernetes";
import * as pulumi from "@pulumi/pulumi";
import type { PrometheusKind } from "../../specification/keys/monitoring";
import { prometheusOf } from "../../plan/monitoring";
import { clusterSelector } from "../../plan/names";
import { allowsExporters } from "../../plan/users";
import { METRICS_PORT } from "../../pod/metrics";
import type { Cluster } from "../../objects/cluster";
import { addOnOf, type AddOnArgs, type ClusterAddOn } from "../instances";
import { CLUSTER_LABEL, ruleGroupOf } from "./alerts";
import { dashboardOf } from "./dashboard";
import { registerExporters, TARGET_LABEL } from "./exporters";

const COMPONENT_LABEL = "app.kubernetes.io/component";

/** The time between two scrapes: the default of the Prometheus Operator. */
const INTERVAL = "30s";

/** The outputs of the add-on monitoring. */
export interface MonitoringOutput {
    /** The UID of the dashboard. Grafana shows it at the path `/d/UID`. */
    dashboard: pulumi.Output<string>;
}

/** @internal The add-on monitoring in Pulumi's tree. */
export class Monitoring extends pulumi.ComponentResource {
    public readonly output: MonitoringOutput;

    public constructor(cluster: Cluster, { database, logins }: AddOnArgs) {
        const { name } = addOnOf(cluster, "monitoring");
        super("quorum:index:Monitoring", cluster.named(name), {}, { parent: cluster.parent });
        // The rules come after the database and go before it, so neither its creation nor its removal raises an alert.
        this.output = registerMonitoring(cluster.below(this).after(database), logins);
        this.registerOutputs();
    }
}

function registerMonitoring(cluster: Cluster, logins: AddOnArgs["logins"]): MonitoringOutput {
    const { spec, engine } = cluster;
    const policy = registerPolicy(addOnOf(cluster, "monitoring"));
    const addOn = addOnOf(cluster.after([policy]), "monitoring");
    const monitors = [registerMonitor(addOn, "agents", ["member", "backup"], "quorum.dev/member")];
    if (engine.exporter && allowsExporters(spec)) {
        registerExporters(addOn, engine.exporter, logins!);
        monitors.push(registerMonitor(addOn, "exporters", [addOn.kind], TARGET_LABEL));
    }
    registerCustom(addOnOf(cluster.after(monitors), "monitoring"), "rules", "alerts", {
        groups: [ruleGroupOf(spec, engine)],
    });
    const dashboard = dashboardOf(spec, engine);
    const name = `${addOn.name}-dashboard`;
    const configMap = new k8s.core.v1.ConfigMap(
        cluster.named(name),
        {
            // Grafana's Helm chart loads ConfigMaps with this label. It puts the files of all namespaces into one folder.
            metadata: metadataOf(addOn, name, { grafana_dashboard: "1" }),
            data: { [`${dashboard.uid}.json`]: JSON.stringify(dashboard) },
        },
        cluster.options,
    );
    return { dashboard: configMap.id.apply(() => dashboard.uid) };
}

function metadataOf({ cluster, kind }: ClusterAddOn, name: string, defaults = {}) {
    const { labels, ...rest } = cluster.metadata(name, kind);
    return { ...rest, labels: { ...defaults, ...cluster.spec.monitoring!.labels, ...labels } };
}

const selectorOf = ({ spec }: Cluster, components: readonly string[]) => ({
    matchLabels: clusterSelector(spec),
    matchExpressions: [{ key: COMPONENT_LABEL, operator: "In", values: [...components] }],
});

/** Lets Prometheus reach the port with the metrics, and no other. */
function registerPolicy({ cluster, kind, name }: ClusterAddOn): pulumi.Resource {
    const { namespace } = prometheusOf(cluster.spec.monitoring!);
    const namespaceSelector = { matchLabels: { "kubernetes.io/metadata.name": namespace } };
    return new k8s.networking.v1.NetworkPolicy(
        cluster.named(`${name}-ingress`),
        {
            metadata: cluster.metadata(name, kind),
            spec: {
                podSelector: selectorOf(cluster, ["member", "backup", kind]),
                policyTypes: ["Ingress"],
                ingress: [
                    {
                        from: [{ namespaceSelector }],
                        ports: [{ port: METRICS_PORT.port, protocol: "TCP" }],
                    },
                ],
            },
        },
        cluster.options,
    );
}

/** Label of a series -> the label of the pod that it comes from. */
type TargetLabels = Readonly<Record<string, string>>;

const ENDPOINT = { port: METRICS_PORT.name, interval: INTERVAL };

/** What a monitor has beside its selector. */
const SCRAPING: Readonly<Record<PrometheusKind, (labels: TargetLabels) => object>> = {
    "prometheus-operator": (labels) => ({
        podMetricsEndpoints: [
            {
                ...ENDPOINT,
                relabelings: Object.entries(labels).map(([targetLabel, from]) => ({
                    action: "replace",
                    sourceLabels: [`__meta_kubernetes_pod_label_${from.replaceAll(/\W/g, "_")}`],
                    targetLabel,
                })),
            },
        ],
    }),
    google: (labels) => ({
        endpoints: [ENDPOINT],
        targetLabels: { fromPod: Object.entries(labels).map(([to, from]) => ({ from, to })) },
    }),
};

/** `member` is the pods' label with the name of their member. */
const registerMonitor = (
    addOn: ClusterAddOn,
    suffix: string,
    components: readonly string[],
    member: string,
): pulumi.Resource =>
    registerCustom(addOn, "monitor", suffix, {
        selector: selectorOf(addOn.cluster, components),
        ...SCRAPING[addOn.cluster.spec.monitoring!.kind]({
            [CLUSTER_LABEL]: "app.kubernetes.io/instance",
            component: COMPONENT_LABEL,
            member,
        }),
    });

function registerCustom(
    addOn: ClusterAddOn,
    kind: "monitor" | "rules",
    suffix: string,
    spec: object,
): pulumi.Resource {
    const { cluster } = addOn;
    const api = prometheusOf(cluster.spec.monitoring!);
    const name = `${addOn.name}-${suffix}`;
    return new k8s.apiextensions.CustomResource(
        cluster.named(name),
        { apiVersion: `${api.group}/v1`, kind: api[kind], metadata: metadataOf(addOn, name), spec },
        cluster.options,
    );
}
