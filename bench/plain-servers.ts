// MySQL servers without Quorum, for comparison: the same pods in one plain StatefulSet of three replicas, applied with kubectl. The
// manifest is made from a member's own pod, so that image, init step, command, probes and resources cannot differ.
import { kubectl } from "../sandbox/index.js";
import { eventually, Namespace } from "../test/cluster/kubernetes.js";
import { mysqlClient } from "../test/cluster/mysql-client.js";
import { MEMBERS, volumesGone, type BenchCluster } from "./cluster.js";
import { apply, manifestOf } from "./manifest.js";

const NAME = "bench-plain";

interface Container {
    name: string;
    env: { name: string; value?: string; valueFrom?: unknown }[];
    readinessProbe?: unknown;
    lifecycle?: unknown;
    volumeMounts: { name: string }[];
}

interface Volume {
    name: string;
    configMap?: { name: string };
    secret?: { secretName: string };
    projected?: { sources: { configMap?: { name: string }; secret?: { name: string } }[] };
}

interface PodSpec {
    serviceAccountName?: string | undefined;
    serviceAccount?: string | undefined;
    initContainers: Container[];
    containers: Container[];
    volumes: Volume[];
}

interface StatefulSet {
    spec: { template: { spec: PodSpec } };
}

interface Keyed {
    kind: string;
    data: Record<string, string>;
}

/** The objects to apply. */
export interface Manifest {
    readonly objects: readonly object[];
    /** The administrator's password on every server. */
    readonly password: string;
}

/** Makes the manifest from the objects of a running cluster. */
export async function manifestFrom(cluster: BenchCluster): Promise<Manifest> {
    const { namespace } = cluster;
    const [member] = await namespace.names("statefulsets");
    const { spec } = (await namespace.get<StatefulSet>("statefulset", member!)).spec.template;
    const pod = plainPod(spec);
    const kept = await copiesFor(namespace, pod.volumes);
    return {
        password: await cluster.password("admin-password"),
        objects: manifestOf(NAME, kept, { spec: pod }),
    };
}

/** A member's pod reduced to the server: without the agent, the service account, and the probe and the hook that need a cluster. */
function plainPod(spec: PodSpec): PodSpec {
    const server = spec.containers.filter(({ name }) => name === "mysql").map(plainContainer);
    const init = spec.initContainers.map(plainContainer);
    const mounted = new Set(
        [...init, ...server].flatMap(({ volumeMounts }) => volumeMounts.map(({ name }) => name)),
    );
    return {
        ...spec,
        serviceAccountName: undefined,
        serviceAccount: undefined,
        initContainers: init,
        containers: server,
        // The claim template provides the disk.
        volumes: spec.volumes.filter(({ name }) => name !== "data" && mounted.has(name)),
    };
}

function plainContainer(container: Container): Container {
    // The name that a server writes on its disk.
    const own = { name: "QUORUM_MEMBER", valueFrom: { fieldRef: { fieldPath: "metadata.name" } } };
    return {
        ...container,
        readinessProbe: undefined,
        lifecycle: undefined,
        env: [...container.env.filter(({ name }) => name !== own.name), own],
    };
}

/** Copies of the ConfigMaps and Secrets behind these volumes, for the other namespace. */
function copiesFor(namespace: Namespace, volumes: readonly Volume[]): Promise<object[]> {
    const sources = volumes.flatMap(
        ({ configMap, secret, projected }) =>
            projected?.sources ?? [{ configMap, secret: secret && { name: secret.secretName } }],
    );
    const copies = (kind: string, names: readonly (string | undefined)[]) =>
        [...new Set(names)]
            // Kubernetes puts its own CA into every namespace.
            .filter((name): name is string => name !== undefined && name !== "kube-root-ca.crt")
            .map(async (name) => {
                const { data } = await namespace.get<Keyed>(kind, name);
                return { apiVersion: "v1", kind, metadata: { name, namespace: NAME }, data };
            });
    return Promise.all([
        ...copies(
            "ConfigMap",
            sources.map(({ configMap }) => configMap?.name),
        ),
        ...copies(
            "Secret",
            sources.map(({ secret }) => secret?.name),
        ),
    ]);
}

/** Creates the servers. Resolves when all of them run and accept the administrator's login. */
export async function startPlainServers({ objects, password }: Manifest): Promise<void> {
    await apply(objects);
    const client = mysqlClient(password, "quorum", "mysql");
    await eventually("the plain servers", 300, async () => {
        const pods = await runningPods();
        for (const address of pods) {
            await (await client.connect(address)).close();
        }
        return pods.length === MEMBERS;
    });
}

/** Addresses of the plain servers that run. */
async function runningPods(): Promise<string[]> {
    const output = await kubectl([
        ...["get", "pods", "--namespace", NAME, "--field-selector", "status.phase=Running"],
        ...["--output", "jsonpath={.items[*].status.podIP}"],
    ]);
    return output.split(" ").filter(Boolean);
}

/** Removes the servers and their disks. */
export async function removePlainServers(): Promise<void> {
    await new Namespace(NAME).remove();
    await volumesGone(NAME);
}
