// An imitation of the Prometheus Operator: it turns PodMonitors and PrometheusRules into Prometheus' configuration, as generatePodMonitorConfig
// of prometheus-operator 0.86.1 does (pkg/prometheus/promcfg.go). It takes the objects of all namespaces, and refuses fields that it does not know.

interface Named<Spec> {
    readonly metadata: { readonly name: string; readonly namespace: string };
    readonly spec: Spec;
}

export type PodMonitor = Named<{
    readonly selector: {
        readonly matchLabels?: Readonly<Record<string, string>>;
        readonly matchExpressions?: readonly { key: string; operator: string; values: string[] }[];
    };
    readonly podMetricsEndpoints: readonly {
        readonly port: string;
        readonly interval?: string;
        readonly relabelings?: readonly {
            action: string;
            sourceLabels: string[];
            targetLabel: string;
        }[];
    }[];
}>;

export type PrometheusRule = Named<{
    readonly groups: readonly {
        readonly name: string;
        readonly rules: readonly { readonly labels?: object }[];
    }[];
}>;

/**
 * For tests, whose faults cannot last for ten minutes each. Prometheus scrapes more often, and gets a second copy of each rule. That copy
 * has this label, and waits for a short time only. The wait is longer than a sample of a member that left can be out of date: its record may be
 * 15 s old, and Prometheus keeps the sample for two more intervals.
 */
export const HURRY = { interval: "10s", for: "40s", labels: { hurried: "true" } } as const;

function refuseOthers(others: object): void {
    const [field] = Object.keys(others);
    if (field !== undefined)
        throw new Error(`the imitation of the Prometheus Operator does not know "${field}"`);
}

const POD = "__meta_kubernetes_pod";

function keepLabel(key: string, values: readonly string[]) {
    const name = key.replaceAll(/\W/g, "_");
    return {
        action: "keep",
        source_labels: [`${POD}_label_${name}`, `${POD}_labelpresent_${name}`],
        regex: `(${values.join("|")});true`,
    };
}

export function scrapeConfigsOf({ metadata, spec }: PodMonitor, isHurried: boolean): object[] {
    const { namespace, name } = metadata;
    const { selector, podMetricsEndpoints, ...others } = spec;
    refuseOthers(others);
    const selecting = [
        ...Object.entries(selector.matchLabels ?? {}).map(([key, text]) => keepLabel(key, [text])),
        ...(selector.matchExpressions ?? []).map(({ key, operator, values }) => {
            refuseOthers(operator === "In" ? {} : { [operator]: true });
            return keepLabel(key, values);
        }),
    ];
    return podMetricsEndpoints.map(({ port, interval, relabelings = [], ...unknown }, index) => {
        refuseOthers(unknown);
        return {
            job_name: `podMonitor/${namespace}/${name}/${index}`,
            scrape_interval: isHurried ? HURRY.interval : interval,
            kubernetes_sd_configs: [{ role: "pod", namespaces: { names: [namespace] } }],
            relabel_configs: [
                { action: "drop", source_labels: [`${POD}_phase`], regex: "(Failed|Succeeded)" },
                ...selecting,
                { action: "keep", source_labels: [`${POD}_container_port_name`], regex: port },
                { source_labels: ["__meta_kubernetes_namespace"], target_label: "namespace" },
                { source_labels: [`${POD}_container_name`], target_label: "container" },
                { source_labels: [`${POD}_name`], target_label: "pod" },
                { target_label: "job", replacement: `${namespace}/${name}` },
                { target_label: "endpoint", replacement: port },
                ...relabelings.map(({ action, sourceLabels, targetLabel, ...rest }) => {
                    refuseOthers(rest);
                    return { action, source_labels: sourceLabels, target_label: targetLabel };
                }),
            ],
        };
    });
}

export function groupsOf({ spec: { groups } }: PrometheusRule, isHurried: boolean): object[] {
    const hurried = groups.map(({ name, rules }) => ({
        name: `${name}.hurried`,
        interval: HURRY.interval,
        rules: rules.map((rule) => ({
            ...rule,
            for: HURRY.for,
            labels: { ...rule.labels, ...HURRY.labels },
        })),
    }));
    return [...groups, ...(isHurried ? hurried : [])];
}
