// The add-on pooler: PgBouncer in front of PostgreSQL. Clients keep their connections when the primary changes. Agents and jobs pause
// PgBouncer before a planned switchover (engines/postgresql/pod/pooler.ts), and the new primary resumes it.

import type * as k8s from "@pulumi/kubernetes";
import * as pulumi from "@pulumi/pulumi";
import type { ClusterSpec } from "../specification/spec";
import { addOnServices, objectNames, serviceAddress } from "../plan/names";
import { running } from "../engines/containers";
import type { ContainerPlan } from "../engines/engine";
import { resources } from "../engines/requests";
import { clusterEnvironment } from "../engines/shared";
import { databaseNames, usersOf } from "../plan/users";
import { registerAccount } from "../objects/account";
import type { Cluster } from "../objects/cluster";
import { planHash } from "../objects/files";
import { podsOfClients } from "../objects/network-policy";
import { container, RESTRICTED, volumes } from "../objects/pod";
import { certificatesOf, certificatesVolume, registerServerCertificates } from "./certificates";
import {
    type AddOnArgs,
    addOnOf,
    openPorts,
    reachable,
    registerBudget,
    registerConfigMap,
    registerInstances,
    registerService,
} from "./instances";

/** The port for clients: PostgreSQL's own. */
const PORT = 5432;
/**
 * PgBouncer cannot send reads and writes of one database to different hosts. So each has a process of its own. PostgreSQL's
 * programs have the same ports (`POOLER_PORTS`).
 */
const PROCESSES = [
    { name: "writes", port: 6432, suffix: "" },
    { name: "reads", port: 6433, suffix: "-read" },
] as const;

const REQUESTS = { cpu: "50m", memory: "64Mi" };
/** Memory limit of each process. It is enough for a thousand TLS clients and their prepared statements. */
const MEMORY_LIMIT = "256Mi";
/** For the containers that write the list of users. They have the memory of a job, because they run the same program. */
const FOLLOWING = { cpu: "10m", memory: "128Mi" };
const MAX_CLIENTS = 1000;
/** A connection ends if its peer has taken no data for this time. */
const SILENCE_SECONDS = 30;
/** How long the server's certificate is valid: as long as its CA. PgBouncer reads it only at the start. */
const CERTIFICATE_DAYS = 3650;
/**
 * How long an instance that is being replaced still serves its clients. In this time, the applications' connection pools can move to
 * another instance. After that, each connection is closed when its transaction ends.
 */
const LEAVING_SECONDS = 30;
const GRACE_SECONDS = LEAVING_SECONDS + 30;
/** How long a transaction may wait for a connection: PgBouncer's default, which is longer than a failover. */
const WAIT_SECONDS = 120;

/** The user for PgBouncer's commands. The members and the membership job log in as this user, with a password of its own. */
const ADMIN = "quorum";

const CONFIGURATION = "/etc/pooler/configuration";
const PRIVATE = "/run/pooler";
const CERTIFICATES = "/etc/pooler/certificates";
/** The folder with the certificate of the members' CA. */
const DATABASE = "/etc/pooler/database";
const SCRATCH = "pooler";
const USERS = `${PRIVATE}/users.txt`;

/** The outputs of the pooler. */
export interface PoolerOutput {
    /** Host and port for writes, which go to the primary. */
    write: pulumi.Output<string>;
    /** Host and port for reads, which go to any member that has caught up. */
    read: pulumi.Output<string>;
    /** Name of the Secret with `ca.crt`, by which clients verify the pooler: `sslmode=verify-full sslrootcert=ca.crt`. */
    certificates: pulumi.Output<string>;
}

/** The pooler in Pulumi's tree. */
export class Pooler extends pulumi.ComponentResource {
    /** The outputs are known once the pooler is ready. */
    public readonly output: PoolerOutput;

    public constructor(cluster: Cluster, args: AddOnArgs) {
        const { name } = addOnOf(cluster, "pooler");
        super("quorum:index:Pooler", cluster.named(name), {}, { parent: cluster.parent });
        this.output = registerPooler(cluster.below(this), args);
        this.registerOutputs();
    }
}

function registerPooler(cluster: Cluster, { database }: AddOnArgs): PoolerOutput {
    const pooler = addOnOf(cluster, "pooler");
    const { spec } = cluster;
    const names = addOnServices(spec).pooler;
    const services = PROCESSES.map(({ name, port }) =>
        registerService(pooler, names[name], "postgresql", { port: PORT, targetPort: port }),
    );
    // With this Service, each instance has an address of its own, also while it starts or stops. A pause must reach all of them.
    const each = registerService(pooler, names.instances, "admin", {
        port: PROCESSES[0].port,
        clusterIP: "None",
        publishNotReadyAddresses: true,
    });
    const certificates = registerServerCertificates(pooler, {
        services,
        serviceNames: PROCESSES.map(({ name }) => names[name]),
        days: CERTIFICATE_DAYS,
        clients: false,
        // PgBouncer reads the certificate when it starts.
        reloaded: false,
    });
    openPorts(
        pooler,
        PROCESSES.map(({ port }) => port),
        podsOfClients(spec),
    );
    registerBudget(pooler);
    const files = `${pooler.name}-configuration`;
    const configuration = registerConfigMap(pooler, files, configurationOf(cluster));
    const [first, following] = [
        usersContainer(cluster, "users"),
        usersContainer(cluster, "follow"),
    ];
    const own = objectNames(spec);
    const deployment = registerInstances(pooler, {
        replicas: spec.pooler!.replicas,
        graceSeconds: GRACE_SECONDS,
        annotations: {
            "quorum.dev/checksum": configuration.checksum,
            // PgBouncer keeps the clients of a user that its list has lost. They would get the rights of the next user with that name.
            "quorum.dev/users": planHash(usersOf(spec).map(({ name }) => name)),
        },
        account: registerAccount(cluster, cluster.metadata(pooler.name, pooler.kind), [
            {
                apiGroup: "",
                resource: "secrets",
                names: [own.credentials, own.users],
                verbs: ["get"],
            },
            { apiGroup: "", resource: "configmaps", names: [own.certificates], verbs: ["get"] },
        ]),
        initContainers: [first, following].map((plan) => container(cluster, plan)),
        containers: PROCESSES.map((process) => processContainer(spec, process)),
        volumes: [
            ...volumes(cluster, [first, following]),
            { name: "pooler", configMap: { name: files } },
            certificatesVolume(pooler),
            { name: "database", configMap: { name: own.certificates } },
        ],
        after: [...database, each, configuration.resource, certificates],
    });
    const settled = (value: string): pulumi.Output<string> => deployment.id.apply(() => value);
    const endpoint = (service: string) => settled(`${serviceAddress(spec, service)}:${PORT}`);
    return {
        write: endpoint(names.writes),
        read: endpoint(names.reads),
        certificates: settled(certificatesOf(pooler)),
    };
}

/** The container that writes PgBouncer's list of users, or the one that keeps it current. Only these two have the pod's token. */
export const usersContainer = (
    { facts }: Pick<Cluster, "facts">,
    name: "users" | "follow",
): ContainerPlan => ({
    name,
    ...running(facts, "jobs", `pooler-${name}`, USERS),
    isSidecar: name === "follow",
    // It waits most of the time, like an agent.
    env: { ...clusterEnvironment(facts), NODE_OPTIONS: "--max-semi-space-size=1" },
    api: true,
    scratch: { [SCRATCH]: PRIVATE },
    resources: FOLLOWING,
});

const fileOf = (process: string): string => `${process}.ini`;

const configurationOf = ({ facts }: Cluster): Record<string, string> =>
    Object.fromEntries(
        PROCESSES.map(({ name, port, suffix }) => [
            fileOf(name),
            poolerConfiguration(facts.spec, facts.service(suffix), port),
        ]),
    );

function processContainer(
    spec: ClusterSpec,
    { name, port }: (typeof PROCESSES)[number],
): k8s.types.input.core.v1.Container {
    return {
        name,
        image: spec.pooler!.image,
        imagePullPolicy: spec.imagePullPolicy,
        // containerd 2 allows 1024 open files, which is too few for all clients and servers.
        command: [
            "sh",
            "-c",
            'ulimit -n `ulimit -Hn` && exec pgbouncer "$0"',
            `${CONFIGURATION}/${fileOf(name)}`,
        ],
        ports: [{ name, containerPort: port }],
        resources: resources(spec, REQUESTS, MEMORY_LIMIT),
        securityContext: RESTRICTED,
        // No probe needs the database. Otherwise all instances would leave the Service while the database is away, and clients would be
        // refused instead of waiting.
        readinessProbe: reachable(port, 2, 3),
        livenessProbe: reachable(port, 10, 6),
        // After SIGINT, PgBouncer closes each connection when its transaction ends.
        lifecycle: {
            preStop: {
                exec: {
                    command: ["sh", "-c", `sleep ${LEAVING_SECONDS}; kill -INT 1; sleep 25`],
                },
            },
        },
        volumeMounts: [
            { name: "pooler", mountPath: CONFIGURATION, readOnly: true },
            { name: "certificates", mountPath: CERTIFICATES, readOnly: true },
            { name: "database", mountPath: DATABASE, readOnly: true },
            { name: `scratch-${SCRATCH}`, mountPath: PRIVATE },
        ],
    };
}

/** PgBouncer's configuration (https://www.pgbouncer.org/config.html). */
export function poolerConfiguration(spec: ClusterSpec, host: string, port: number): string {
    const { connections, replicas } = spec.pooler!;
    const databases = databaseNames(spec);
    const share = Math.floor(connections / 2 / replicas / databases.length);
    const settings = {
        listen_addr: "*",
        listen_port: port,
        // For the container that keeps the list of users current.
        unix_socket_dir: PRIVATE,
        pool_mode: "transaction",
        auth_type: "scram-sha-256",
        auth_file: USERS,
        admin_users: ADMIN,
        client_tls_sslmode: "require",
        // PgBouncer loads this file although clients show no certificate, and its default may not exist in the image.
        client_tls_ca_file: `${CERTIFICATES}/ca.crt`,
        client_tls_cert_file: `${CERTIFICATES}/server.crt`,
        client_tls_key_file: `${CERTIFICATES}/server.key`,
        server_tls_sslmode: "verify-full",
        server_tls_ca_file: `${DATABASE}/ca.crt`,
        max_client_conn: MAX_CLIENTS,
        default_pool_size: share,
        max_db_connections: share,
        query_wait_timeout: WAIT_SECONDS,
        // A lost primary is replaced within seconds. By default PgBouncer would try again only after 15 s.
        server_login_retry: 1,
        // Connections to a machine without power would fill the pool until TCP gives up, which takes 15 minutes.
        tcp_user_timeout: SILENCE_SECONDS * 1000,
        tcp_keepidle: SILENCE_SECONDS / 3,
        tcp_keepintvl: SILENCE_SECONDS / 6,
        // JDBC sends this parameter with every connection, and transactions do not need it.
        ignore_startup_parameters: "extra_float_digits",
        log_connections: 0,
        log_disconnections: 0,
    };
    return [
        "[databases]",
        ...databases.map((name) => `${name} = host=${host} port=${PORT}`),
        "",
        "[pgbouncer]",
        ...Object.entries(settings).map(([key, value]) => `${key} = ${value}`),
        "",
    ].join("\n");
}
