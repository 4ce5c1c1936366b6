// The add-on Kine: it gives the database the interface of etcd, so that a Kubernetes control plane (kube-apiserver, K3s) can store its data
// there. Kine has no state of its own. The parts that differ between databases are in `engine.kine`.

import * as k8s from "@pulumi/kubernetes";
import * as pulumi from "@pulumi/pulumi";
import { MIB, parseQuantity } from "../specification/quantity";
import type { ClusterSpec } from "../specification/spec";
import { addOnServices, objectNames, serviceAddress } from "../plan/names";
import { PATHS } from "../pod/paths";
import type { KinePlan } from "../pod/plans";
import { readText } from "../engines/bundle";
import { jobContainers } from "../engines/containers";
import { KINE_DATABASE, KINE_USER, type KinePart } from "../engines/engine";
import { resources } from "../engines/requests";
import type { Cluster } from "../objects/cluster";
import { registerPassword } from "../objects/password";
import { registerJob } from "../objects/job";
import { RESTRICTED } from "../objects/pod";
import { certificatesOf, certificatesVolume, registerServerCertificates } from "./certificates";
import {
    addOnOf,
    type Annotations,
    type ClusterAddOn,
    followingPasswords,
    openPorts,
    reachable,
    registerBudget,
    registerInstances,
    registerService,
} from "./instances";
import { hasKineExporter, registerKineExporter } from "./monitoring/kine-exporter";

/** etcd's client port. */
const PORT = 2379;
const METRICS_PORT = 8080;
/** What an instance needs at rest. `kine.memoryLimit` is its limit. */
const REQUESTS = { cpu: "50m", memory: "64Mi" };
/**
 * The share of the memory limit from which Go collects garbage more often (GOMEMLIMIT). Go does not know the container's limit. Two lists of
 * 195 MiB took 1413 MiB without that variable, and 626 MiB with it.
 */
const HEAP_SHARE = 0.8;

/**
 * Connections to the database, of all instances together. Without a limit Kine opens as many as there are requests. By Kine's own
 * measurements, 10 to 15 are in use under moderate load (pkg/drivers/generic). PostgreSQL accepts 100 by default and MySQL 151, and the
 * applications need some of them.
 */
const POOL = 40;
/** Longest life of a connection. One that survives a change of the primary reads from the previous primary until this limit closes it. */
const CONNECTION_LIFETIME = "60s";

/**
 * Time limit of a step of a compaction, which is a transaction that deletes old revisions. If it takes longer, it is rolled back, and the next
 * one has more to delete. With Kine's default, 5 s, the table of a slow database grows without end (k3s-io/k3s#10619, #11901).
 */
const COMPACTION = { KINE_COMPACT_TIMEOUT: "60s" };

/**
 * Rows in one query for new rows. Kine repeats that query twice for each id that a conflicting write has left unused, and all watches wait.
 * 600 such ids between rows of 40 KB took 76 s with Kine's default, 500, and 29 s with 100. With fewer, Kine would pause after each query.
 */
const POLLING = { KINE_POLL_BATCH_SIZE: "100" };

const METRICS = `wget -qO- http://127.0.0.1:${METRICS_PORT}/metrics`;
/** Kine's count of its queries for new rows. It makes one each second, while it has a connection. */
const POLLS = `$(${METRICS} | grep '^kine_sql_total.*AfterAll')`;
/** Succeeds while the database refuses connections. A restart would not help then. */
const IS_UNCONNECTED = `${METRICS} | grep -q '^go_sql_in_use_connections.* 0$'`;

/**
 * Fails while that count stands still although connections are in use. An image without this metric passes. It has two causes:
 * - The primary's machine is lost. Without a time limit, all watches would be silent until TCP gives up, which takes 15 minutes.
 * - Kine keeps a connection for ever if it cannot prepare that query, until it has none left (pkg/drivers/generic, prepare).
 */
const isPolling = ({ hasReadTimeout }: KinePart): k8s.types.input.core.v1.Probe => ({
    exec: {
        command: [
            "sh",
            "-c",
            `old=${POLLS}; sleep 8; [ -z "$old" ] || [ "$old" != "${POLLS}" ] || ${IS_UNCONNECTED}`,
        ],
    },
    periodSeconds: 10,
    timeoutSeconds: 20,
    failureThreshold: hasReadTimeout ? 6 : 2,
    // Kine would wait for that query.
    terminationGracePeriodSeconds: 1,
});

/** Time in which an instance must listen. Kine first waits up to 300 s for the database (pkg/drivers/generic, OpenDB), except for MySQL. */
const STARTUP_SECONDS = 330;
/** Grace period of an instance. Kine itself lets requests finish for 2 s (pkg/endpoint, GracefulStopTimeout). */
const GRACE_SECONDS = 15;
/** How long the certificates are valid: as long as those of kubeadm, which a control plane uses together with these. */
const CERTIFICATE_DAYS = 365;

/** The outputs of Kine. */
export interface KineOutput {
    /** For `kube-apiserver --etcd-servers`. */
    endpoint: pulumi.Output<string>;
    /**
     * Lines for K3s' file /etc/rancher/k3s/config.yaml.d/datastore.yaml. They name {@link endpoint}, and the files of {@link certificates} in the folder
     * /etc/rancher/k3s/datastore.
     */
    k3sConfig: pulumi.Output<string>;
    /** Name of the Secret with ca.crt, client.crt and client.key, for clients. */
    certificates: pulumi.Output<string>;
}

const namesOf = (spec: ClusterSpec) => ({
    database: `${spec.name}-kine-database`,
});

/** Kine on a cluster whose engine supports it. */
interface KineAddOn extends ClusterAddOn {
    readonly part: KinePart;
}

/** Kine in Pulumi's tree. */
export class Kine extends pulumi.ComponentResource {
    /** The outputs are known once Kine is ready. */
    public readonly output: KineOutput;

    public constructor(cluster: Cluster, database: readonly pulumi.Resource[]) {
        const { name } = addOnOf(cluster, "kine");
        super("quorum:index:Kine", cluster.named(name), {}, { parent: cluster.parent });
        this.output = registerKine(cluster.below(this), database);
        this.registerOutputs();
    }
}

function registerKine(cluster: Cluster, members: readonly pulumi.Resource[]): KineOutput {
    const { engine, spec } = cluster;
    const part = engine.kine;
    if (!part) {
        throw new Error(
            `${engine.title} does not support Kine: the specification was not validated`,
        );
    }
    const kine: KineAddOn = { ...addOnOf(cluster, "kine"), part };
    const { clients } = addOnServices(spec).kine;
    const service = registerService(kine, clients, "etcd", { port: PORT });
    // An instance that restarts reads the Secret again. So a new password gets there only just before the job gives it to the database.
    const { account, annotations } = registerDatabaseAccount({
        ...kine,
        cluster: cluster.after(members),
    });
    const database = registerDatabase(
        { ...kine, cluster: cluster.after([account, ...members]) },
        annotations,
    );
    const certificates = registerServerCertificates(kine, {
        services: [service],
        serviceNames: [clients],
        days: CERTIFICATE_DAYS,
        clients: true,
        // Kine reads the certificate for each connection.
        reloaded: true,
    });
    openPorts(kine, [PORT, METRICS_PORT]);
    registerBudget(kine);
    const deployment = registerInstances(kine, {
        replicas: spec.kine!.replicas,
        graceSeconds: GRACE_SECONDS,
        annotations,
        containers: [kineContainer(kine)],
        volumes: [certificatesVolume(kine), ...authorityOf(kine).volumes],
        after: [account, database, certificates],
    });
    if (hasKineExporter(spec, engine)) {
        registerKineExporter(cluster, namesOf(spec).database, {
            annotations,
            after: [account, database],
        });
    }
    const endpoint = `https://${serviceAddress(spec, clients)}:${PORT}`;
    const settled = <T>(value: pulumi.Input<T>): pulumi.Output<T> =>
        pulumi.all([deployment.id, value]).apply(([, known]) => known as T);
    return {
        endpoint: settled(endpoint),
        k3sConfig: settled(k3sConfigOf(endpoint)),
        certificates: settled(certificatesOf(kine)),
    };
}

/**
 * K3s does not get the database itself. Its own Kine has no limit of connections, gives a compaction only 5 s, and may be of a release that
 * loses objects (docs/kine.md).
 */
const k3sConfigOf = (endpoint: string): string => `datastore-endpoint: ${endpoint}
datastore-cafile: /etc/rancher/k3s/datastore/ca.crt
datastore-certfile: /etc/rancher/k3s/datastore/client.crt
datastore-keyfile: /etc/rancher/k3s/datastore/client.key`;

/**
 * Registers a database user that only Kine uses. Its Secret is the only place with the password. The annotations are for the pods that read
 * this Secret.
 */
function registerDatabaseAccount({ cluster, kind, part }: KineAddOn) {
    const { facts, spec, named } = cluster;
    const name = namesOf(spec).database;
    const text = registerPassword(cluster, `${spec.name}-kine`, part.passwordEnd);
    const endpoint = pulumi.secret(text.apply((value) => part.endpoint(facts, value)));
    const account = new k8s.core.v1.Secret(
        named(name),
        {
            metadata: cluster.metadata(name, kind),
            type: "Opaque",
            stringData: { password: text, endpoint },
        },
        cluster.options,
    );
    return { account, annotations: followingPasswords(endpoint) };
}

/** Registers the job that creates Kine's database, its user and the schema, as far as they are missing. */
function registerDatabase(
    { cluster, part }: KineAddOn,
    annotations: Annotations,
): k8s.batch.v1.Job {
    const { engine, facts, spec } = cluster;
    const names = namesOf(spec);
    const plan: Omit<KinePlan, "own"> = {
        timeout: spec.membershipTimeout,
        database: KINE_DATABASE,
        user: KINE_USER,
        schema: readText(part.schema),
    };
    return registerJob(cluster, {
        name: names.database,
        component: "kine-database",
        // Another password runs the job again.
        annotations,
        containers: jobContainers(engine, facts, "kine", part.database(facts), plan),
        seconds: spec.membershipTimeout,
        // Every step can run twice.
        retries: 2,
        mounts: [{ name: "password", mountPath: PATHS.kinePassword, readOnly: true }],
        volumes: [
            {
                name: "password",
                secret: {
                    secretName: names.database,
                    items: [{ key: "password", path: "password" }],
                    defaultMode: 0o440,
                },
            },
        ],
    });
}

const CERTIFICATES = "/etc/kine/certificates";
const DATABASE = "/etc/kine/database";

/** How Kine gets the certificate of the members' CA, with which it verifies the database. */
const authorityOf = ({ cluster: { spec } }: ClusterAddOn) => ({
    arguments: [`--ca-file=${DATABASE}/ca.crt`],
    mounts: [{ name: "database", mountPath: DATABASE, readOnly: true }],
    volumes: [{ name: "database", configMap: { name: objectNames(spec).certificates } }],
});

function kineArguments(replicas: number): string[] {
    const connections = Math.floor(POOL / replicas);
    return [
        `--listen-address=0.0.0.0:${PORT}`,
        `--server-cert-file=${CERTIFICATES}/server.crt`,
        `--server-key-file=${CERTIFICATES}/server.key`,
        // Clients must show a certificate of the same CA, because the etcd interface has no users.
        `--trusted-ca-file=${CERTIFICATES}/ca.crt`,
        `--metrics-bind-address=:${METRICS_PORT}`,
        "--metrics-ignore-tls-config",
        `--datastore-max-open-connections=${connections}`,
        `--datastore-max-idle-connections=${Math.ceil(connections / 2)}`,
        `--datastore-connection-max-lifetime=${CONNECTION_LIFETIME}`,
    ];
}

function kineContainer(kine: KineAddOn): k8s.types.input.core.v1.Container {
    const { spec } = kine.cluster;
    const { image, memoryLimit, replicas } = spec.kine!;
    const room = resources(spec, REQUESTS, memoryLimit);
    const GOMEMLIMIT = `${Math.floor((HEAP_SHARE * parseQuantity(room.limits.memory)) / MIB)}MiB`;
    const variables = { ...COMPACTION, ...POLLING, GOMEMLIMIT, ...kine.part.options };
    const authority = authorityOf(kine);
    return {
        name: "kine",
        image,
        imagePullPolicy: spec.imagePullPolicy,
        args: [...kineArguments(replicas), ...authority.arguments],
        env: [
            // The endpoint contains the password. Kine accepts an endpoint as an argument or from the environment, and not from a file
            // (k3s-io/kine, pkg/app/app.go).
            {
                name: "KINE_ENDPOINT",
                valueFrom: { secretKeyRef: { name: namesOf(spec).database, key: "endpoint" } },
            },
            ...Object.entries(variables).map(([name, value]) => ({ name, value })),
        ],
        ports: [
            { name: "etcd", containerPort: PORT },
            { name: "metrics", containerPort: METRICS_PORT },
        ],
        resources: room,
        securityContext: RESTRICTED,
        // Probes have no client certificate, so these two only open a connection. Neither needs the database. Otherwise all instances would
        // leave the Service while the database is away, and clients would be refused instead of waiting.
        startupProbe: reachable(PORT, 2, STARTUP_SECONDS / 2),
        readinessProbe: reachable(PORT, 5, 3),
        livenessProbe: isPolling(kine.part),
        volumeMounts: [
            { name: "certificates", mountPath: CERTIFICATES, readOnly: true },
            ...authority.mounts,
        ],
    };
}
