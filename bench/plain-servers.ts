// MySQL servers without Quorum, for comparison: the same pods in one plain StatefulSet of three replicas, applied with kubectl. The
// manifest is made from a member's own pod, so that image, configuration and resources cannot differ.
import { PATHS } from "../components/pod/paths.js";
import { kubectl } from "../sandbox/index.js";
import { eventually, Namespace } from "../test/harness/pods/kubernetes.js";
import { mysqlClient } from "../test/harness/pods/mysql-client.js";
import { MEMBERS, volumesGone, type BenchCluster } from "./cluster.js";
import { apply, manifestOf } from "./manifest.js";

const NAME = "bench-plain";

/** What a member's agent does before the first start (components/engines/mysql/pod/agent/start.ts), and then the server. */
const START = `set -e
umask 077
cd /var/lib/mysql
mkdir -p tmp
if [[ ! -d data ]]; then
  {
    echo "SET sql_log_bin=0;"
    echo "CREATE USER quorum@'%' IDENTIFIED BY '$(<${PATHS.credentials}/admin-password)' REQUIRE SSL;"
    echo "GRANT ALL ON *.* TO quorum@'%';"
    echo "USE mysql; SET autocommit=0;"
    mysql_tzinfo_to_sql /usr/share/zoneinfo 2>/dev/null || true
    echo "COMMIT;"
  } >/tmp/first.sql
  mysqld --no-defaults --initialize-insecure --log-error-verbosity=1 --datadir="$PWD/data" --init-file=/tmp/first.sql
fi
exec mysqld --defaults-file=${PATHS.configuration}/my.cnf --ssl-ca=${PATHS.certificates}/ca.crt \\
  --ssl-cert=${PATHS.certificates}/node.crt --ssl-key=${PATHS.certificates}/node.key
`;

interface Container {
    command: string[];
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
    initContainers?: Container[] | undefined;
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
    const server = {
        ...spec.containers[0]!,
        command: ["bash", "-c", START],
        readinessProbe: undefined,
        lifecycle: undefined,
    };
    const mounted = new Set(server.volumeMounts.map(({ name }) => name));
    return {
        ...spec,
        serviceAccountName: undefined,
        serviceAccount: undefined,
        initContainers: undefined,
        containers: [server],
        // The claim template provides the disk.
        volumes: spec.volumes.filter(({ name }) => name !== "data" && mounted.has(name)),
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
