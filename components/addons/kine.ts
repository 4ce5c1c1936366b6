// The add-on Kine: it gives the database the interface of etcd, so that a Kubernetes control plane (kube-apiserver, K3s) can store its data
// there. Kine has no state of its own. The parts that differ between databases are in `engine.kine`.

import * as k8s from "@pulumi/kubernetes";
import * as pulumi from "@pulumi/pulumi";
import { MIB, parseQuantity } from "../specification/quantity";
import { addOnServices, serviceAddress } from "../plan/names";
import { PATHS } from "../pod/paths";
import type { KineInstancePlan, KinePlan } from "../pod/plans";
import { jobContainers } from "../engines/containers";
import type { KinePart } from "../engines/engine";
import { resources, SMALL } from "../engines/requests";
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
    registerBudget,
    registerInstances,
    registerService,
} from "./instances";
import { KINE_ACCOUNT, kineSecret, podAsKine } from "./kine-pod";
import { hasKineExporter, registerKineExporter } from "./monitoring/kine-exporter";

/** etcd's client port. */
const PORT = 2379;
const METRICS_PORT = 8080;
/** What an instance needs at rest, with its supervisor. `kine.memoryLimit` is its limit. */
const REQUESTS = { cpu: "50m", memory: "128Mi" };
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
/**
 * Time limit of a step of a compaction, which is a transaction that deletes old revisions. If it takes longer, it is rolled back, and the next
 * one has more to delete. With Kine's default, 5 s, the table of a slow database grows without end (k3s-io/k3s#10619, #11901).
 */
const COMPACTION = { KINE_COMPACT_TIMEOUT: "60s" };

/**
 * An instance learns about the writes of the others by a query. With Kine's default, 1 s, an API server would see them that much later.
 * Kine repeats that query twice for each revision that a conflicting write has left unused, so it fetches fewer rows than the default 500.
 */
const POLLING = { KINE_DATASTORE_POLL_INTERVAL: "20ms", KINE_POLL_BATCH_SIZE: "100" };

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
        ...instancePod(kine, annotations),

        after: [account, database, certificates],
    });
    if (hasKineExporter(spec, engine)) {
        registerKineExporter(cluster, {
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
    const name = kineSecret(spec);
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

/** Registers the job that creates Kine's database, its user and the table, as far as they are missing. */
function registerDatabase(
    { cluster, part }: KineAddOn,
    annotations: Annotations,
): k8s.batch.v1.Job {
    const { engine, facts, spec } = cluster;
    const plan: Omit<KinePlan, "own"> = { timeout: spec.membershipTimeout, ...KINE_ACCOUNT };
    return registerJob(cluster, {
        name: kineSecret(spec),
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
                    secretName: kineSecret(spec),
                    items: [{ key: "password", path: "password" }],
                    defaultMode: 0o440,
                },
            },
        ],
    });
}

const CERTIFICATES = "/etc/kine/certificates";
/** The supervisor's container has a copy of Kine's program here. It is linked statically (k3s-io/kine, scripts/build). */
const PROGRAM = { name: "kine", mountPath: "/quorum/kine" };

function kineCommand(replicas: number): string[] {
    const connections = Math.floor(POOL / replicas);
    return [
        `${PROGRAM.mountPath}/kine`,
        `--listen-address=0.0.0.0:${PORT}`,
        `--server-cert-file=${CERTIFICATES}/server.crt`,
        `--server-key-file=${CERTIFICATES}/server.key`,
        // Clients must show a certificate of the same CA, because the etcd interface has no users.
        `--trusted-ca-file=${CERTIFICATES}/ca.crt`,
        `--ca-file=${PATHS.certificates}/ca.crt`,
        `--metrics-bind-address=:${METRICS_PORT}`,
        "--metrics-ignore-tls-config",
        `--datastore-max-open-connections=${connections}`,
        // A new connection costs as much as several writes.
        `--datastore-max-idle-connections=${connections}`,
    ];
}

/** What Kine's supervisor gets (pod/jobs/kine/supervisor.ts). Kine inherits the environment. */
export function supervision(part: KinePart, replicas: number) {
    const plan: KineInstancePlan = {
        ...KINE_ACCOUNT,
        command: kineCommand(replicas),
        metrics: `http://127.0.0.1:${METRICS_PORT}/metrics`,
    };
    return { plan, env: { ...COMPACTION, ...POLLING, ...part.options } };
}

function instancePod(kine: KineAddOn, annotations: Annotations) {
    const { spec } = kine.cluster;
    const { image, memoryLimit, replicas } = spec.kine!;
    const room = resources(spec, REQUESTS, memoryLimit);
    const GOMEMLIMIT = `${Math.floor((HEAP_SHARE * parseQuantity(room.limits.memory)) / MIB)}MiB`;
    const { plan, env } = supervision(kine.part, replicas);
    const pod = podAsKine(kine.cluster, "kine-instance", annotations, {
        name: "kine",
        env: { ...env, GOMEMLIMIT },
        plan: JSON.stringify(plan),
        ports: [
            { name: "etcd", port: PORT, scope: "client" },
            { name: "metrics", port: METRICS_PORT, scope: "client" },
        ],
        // It does not need the database. Otherwise all instances would leave the Service while the database is away.
        readiness: { tcp: PORT, periodSeconds: 2, timeoutSeconds: 3, failureThreshold: 8 },
    });
    const supervisor = pod.containers[0]!;
    const mounts = [
        { name: "certificates", mountPath: CERTIFICATES, readOnly: true },
        { ...PROGRAM, readOnly: true },
    ];
    const copy = {
        name: "program",
        image,
        imagePullPolicy: spec.imagePullPolicy,
        command: ["cp", "/bin/kine", PROGRAM.mountPath],
        resources: resources(spec, SMALL),
        securityContext: RESTRICTED,
        volumeMounts: [PROGRAM],
    };
    return {
        ...pod,
        initContainers: [copy],
        containers: [
            {
                ...supervisor,
                resources: room,
                volumeMounts: [...supervisor.volumeMounts, ...mounts],
            },
        ],
        volumes: [...pod.volumes, certificatesVolume(kine), { name: PROGRAM.name, emptyDir: {} }],
    };
}
