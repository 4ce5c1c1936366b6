// The sandbox's monitoring: Debian's Prometheus and Alertmanager in one pod, and the Prometheus Operator's own CRDs. The operator is an
// imitation (operator/). Prometheus finds the pods by itself, and network policies apply to it.

import { execa } from "execa";
import { fileURLToPath } from "node:url";
import { bundleOf } from "../../components/engines/bundle.js";
import { FIRST, kubeconfigOf } from "../cluster/plan.js";
import { sandboxKubectl } from "../cluster/readiness.js";
import { PROMETHEUS_IMAGE } from "../images/monitoring.js";
import { NODE_IMAGE } from "../images/node.js";
import { binary, filesOf, type ToolName } from "../tools.js";

/** The default of `monitoring.namespace`. */
const NAMESPACE = "monitoring";
const NAME = "prometheus";
const PORTS = { prometheus: 9090, alertmanager: 9093 };
const [FIXED, WRITABLE] = ["/fixed", "/writable"];

const FILES = {
    "prometheus.yaml": {
        scrape_config_files: [`${WRITABLE}/scrapes*.yaml`],
        rule_files: [`${WRITABLE}/rules*.yaml`],
        alerting: {
            alertmanagers: [{ static_configs: [{ targets: [`127.0.0.1:${PORTS.alertmanager}`] }] }],
        },
    },
    // It keeps the alerts, and notifies nobody.
    "alertmanager.yaml": { route: { receiver: "nobody" }, receivers: [{ name: "nobody" }] },
};

function podOf(isHurried: boolean): object {
    const volumeMounts = [
        { name: "fixed", mountPath: FIXED },
        { name: "writable", mountPath: WRITABLE },
    ];
    const server = (name: keyof typeof PORTS, program: string, ...options: string[]) => ({
        name,
        image: PROMETHEUS_IMAGE,
        command: [program, `--config.file=${FIXED}/${name}.yaml`, ...options],
        readinessProbe: {
            httpGet: { path: "/-/ready", port: PORTS[name] },
            periodSeconds: 5,
            timeoutSeconds: 10,
        },
        volumeMounts,
    });
    const authority = "/var/run/secrets/kubernetes.io/serviceaccount/ca.crt";
    return {
        serviceAccountName: NAME,
        containers: [
            server(
                "prometheus",
                "prometheus",
                `--storage.tsdb.path=${WRITABLE}/series`,
                ...["--storage.tsdb.retention.time=1d", "--web.enable-lifecycle"],
            ),
            server(
                "alertmanager",
                "prometheus-alertmanager",
                ...[`--storage.path=${WRITABLE}/alerts`, "--cluster.listen-address="],
            ),
            {
                name: "operator",
                image: NODE_IMAGE,
                command: ["node", `${FIXED}/operator.js`, WRITABLE, isHurried ? "hurried" : ""],
                env: [{ name: "NODE_EXTRA_CA_CERTS", value: authority }],
                volumeMounts,
            },
        ],
        volumes: [
            { name: "fixed", configMap: { name: NAME } },
            { name: "writable", emptyDir: {} },
        ],
    };
}

function objectsOf(isHurried: boolean): object[] {
    const metadata = { name: NAME, namespace: NAMESPACE };
    const labels = { app: NAME };
    const operator = bundleOf(fileURLToPath(new URL("operator", import.meta.url)));
    const files = Object.entries(FILES).map(([name, content]) => [name, JSON.stringify(content)]);
    const [rbac, verbs] = ["rbac.authorization.k8s.io", ["list", "watch"]];
    const role = { apiVersion: `${rbac}/v1`, metadata: { name: `sandbox:${NAME}` } };
    const core = (kind: string, rest: object = {}) => ({
        apiVersion: "v1",
        kind,
        metadata,
        ...rest,
    });
    return [
        core("Namespace", { metadata: { name: NAMESPACE } }),
        core("ServiceAccount"),
        core("ConfigMap", {
            data: Object.fromEntries([...files, ["operator.js", operator.text]]) as object,
        }),
        core("Service", {
            spec: {
                selector: labels,
                ports: Object.entries(PORTS).map(([name, port]) => ({ name, port })),
            },
        }),
        {
            ...role,
            kind: "ClusterRole",
            rules: [
                { apiGroups: [""], resources: ["pods"], verbs },
                { apiGroups: ["monitoring.coreos.com"], resources: ["*"], verbs },
            ],
        },
        {
            ...role,
            kind: "ClusterRoleBinding",
            roleRef: { apiGroup: rbac, kind: "ClusterRole", ...role.metadata },
            subjects: [{ kind: "ServiceAccount", ...metadata }],
        },
        {
            apiVersion: "apps/v1",
            kind: "Deployment",
            metadata,
            spec: {
                selector: { matchLabels: labels },
                template: {
                    metadata: { labels, annotations: { operator: operator.hash } },
                    spec: podOf(isHurried),
                },
            },
        },
    ];
}

const APPLY = ["apply", "--server-side", "--force-conflicts"];

/** Installs the CRDs that a tool of the cache has, and waits until Kubernetes serves them. */
async function installDefinitions(tool: ToolName): Promise<void> {
    const files = filesOf(tool).map((file) => `--filename=${file}`);
    await sandboxKubectl(...APPLY, ...files);
    await sandboxKubectl("wait", "--for=condition=Established", "--timeout=2m", ...files);
}

/** Installs or updates the monitoring. It does not wait, because on platform `gke` there is no node yet. `isHurried`: see `HURRY`. */
export async function installPrometheus({ isHurried = false } = {}): Promise<void> {
    await installDefinitions("prometheus-operator-crds");
    await execa(binary("kubernetes", "kubectl"), [...APPLY, "--filename=-"], {
        input: JSON.stringify({ apiVersion: "v1", kind: "List", items: objectsOf(isHurried) }),
        env: { KUBECONFIG: kubeconfigOf(FIRST) },
    });
}

/** Waits until both servers are ready. Resolves to their URLs, which this machine can reach. */
export async function awaitPrometheus(): Promise<Record<keyof typeof PORTS, string>> {
    const kubectl = (...args: string[]) => sandboxKubectl("--namespace", NAMESPACE, ...args);
    await kubectl("rollout", "status", `deployment/${NAME}`, "--timeout=5m");
    const address = await kubectl("get", "service", NAME, "--output=jsonpath={.spec.clusterIP}");
    return {
        prometheus: `http://${address}:${PORTS.prometheus}`,
        alertmanager: `http://${address}:${PORTS.alertmanager}`,
    };
}

/** Removes the servers. The CRDs stay. */
export async function removePrometheus(): Promise<void> {
    await sandboxKubectl("delete", "namespace", NAMESPACE, "--ignore-not-found");
}
