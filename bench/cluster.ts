// The database cluster of the benchmarks: a stack of Quorum's program with three members, which is removed afterwards.
import { kubectl, kubeconfigPath } from "../sandbox/index.js";
import { eventually, isReady, Namespace } from "../test/harness/pods/kubernetes.js";
import { mysqlClient, primaryOfRecord } from "../test/harness/pods/mysql-client.js";

import { postgresqlClient } from "../test/harness/pods/postgresql-client.js";
import { Stack, succeeded, type Config } from "../test/harness/pods/stack.js";
import { mysqlGroup } from "../test/harness/pods/subjects.js";
import { compare, type EngineClient } from "../test/harness/pods/workload.js";
import type { Contender } from "./contender.js";
import { forgetSettings, pulumi, QUORUM } from "./program.js";

/** Name of the cluster and of its namespace. */
export const CLUSTER = "bench";
export const MEMBERS = 3;

/** The disks are of the default StorageClass, so that a plain StatefulSet can have the same ones. */
const BASE: Config = {
    zones: ["a", "b", "c"],
    replicas: MEMBERS,
    storage: { driver: "dynamic", size: "1Gi" },
    // Small enough for a node that also runs members of other clusters.
    resources: { cpu: "100m", memory: "1Gi" },
};

/** How the members replicate: group replication (Quorum's default) or asynchronous replication. */
export const REPLICATIONS = ["group", "async"] as const;
export type Replication = (typeof REPLICATIONS)[number];

/** The engines that are measured. */
export const ENGINES = ["postgresql", "mysql"] as const;
export type EngineName = (typeof ENGINES)[number];

const OF_ENGINE = {
    postgresql: {
        config: { engine: "postgresql", version: "18", image: "localhost/postgresql:18" },
        container: "postgresql",
        client: postgresqlClient,
        leader: primaryOfRecord,
    },
    mysql: {
        config: { engine: "mysql", version: "9.7.4", image: "localhost/mysql:9.7" },
        container: "mysql",
        client: mysqlClient,
        leader: primaryOfRecord,
    },
} as const;

/** Id of a row that every member must have. The ids of workloads begin at 1. */
const ROW = 0;

const STACK = `${CLUSTER}-quorum`;

/** The cluster as a stack of Quorum's program. */
export class BenchCluster {
    public readonly namespace = new Namespace(CLUSTER);

    private config: Config;

    private constructor(
        private readonly stack: Stack,
        private readonly engine: EngineName,
        replication: Replication,
    ) {
        this.config = {
            ...BASE,
            name: CLUSTER,
            ...OF_ENGINE[engine].config,
            ...(engine === "mysql" && { replication }),
        };
    }

    /** Opens the stack and removes what an interrupted run left. */
    public static async open(
        replication: Replication,
        engine: EngineName = "mysql",
    ): Promise<BenchCluster> {
        forgetSettings(QUORUM, STACK);
        const stack = await Stack.open(STACK, kubeconfigPath());
        const cluster = new BenchCluster(stack, engine, replication);
        await cluster.clear();
        return cluster;
    }

    /** Creates the cluster. Resolves when all members are ready and have a row that was written through the write Service. */
    public async form(): Promise<void> {
        succeeded(await this.stack.up(this.config));
        await this.namespace.ready(MEMBERS);
        const client = await this.client();
        const { write: address } = await this.hosts();
        await client.prepare(address);
        const session = await client.connect(address);
        await session.write(ROW);
        await session.close();
        for (const [name, pod] of await this.namespace.members()) {
            await eventually(`the row on ${name}`, 60, async () => {
                const { lost } = await compare(client, pod.status.podIP!, [ROW]);
                return lost.length === 0;
            });
        }
    }

    /** The application's client. */
    public async client(): Promise<EngineClient> {
        return OF_ENGINE[this.engine].client(await this.password("app-password"));
    }

    /** Addresses of the Services. */
    public async hosts(): Promise<{ write: string; read: string }> {
        return {
            write: await this.namespace.serviceIp(CLUSTER),
            read: await this.namespace.serviceIp(`${CLUSTER}-read`),
        };
    }

    /** Name of the member that leads. */
    public async leader(): Promise<string> {
        return OF_ENGINE[this.engine].leader(this.namespace);
    }

    /** Moves leadership to another member, as a user does: by configuration. */
    public async moveLeadership(): Promise<void> {
        const passedOver = [await this.leader(), this.config["primary"]];
        const members = [...(await this.namespace.members()).keys()];
        const primary = members.find((name) => !passedOver.includes(name));
        this.config = { ...this.config, primary };
        succeeded(await this.stack.up(this.config));
    }

    /** Kills every process of the leader's database container. */
    public async killLeader(): Promise<void> {
        await this.namespace.killContainer(await this.leader(), OF_ENGINE[this.engine].container);
    }

    /** Whether every member of a MySQL group is online and ready. */
    public async isWholeGroup(): Promise<boolean> {
        const pods = [...(await this.namespace.members()).values()];
        return pods.every(isReady) && mysqlGroup.allIn(this.namespace, MEMBERS);
    }

    /** The size of Pulumi's state, in characters. */
    public async stateSize(): Promise<number> {
        return JSON.stringify(await this.stack.state()).length;
    }

    public asContender(): Contender {
        return {
            name: "Quorum",
            isQuorum: true,
            client: () => this.client(),
            hosts: () => this.hosts(),
            pods: async () => [...(await this.namespace.members()).values()],
            leadersPod: async () => (await this.namespace.members()).get(await this.leader())!,
            moveLeadership: () => this.moveLeadership(),
            killLeader: () => this.killLeader(),
            healthy: () => this.namespace.ready(MEMBERS, 300),
        };
    }

    /** A password of the cluster. */
    public async password(key: string): Promise<string> {
        const secret = await this.namespace.get<{ data: Record<string, string> }>(
            "secret",
            `${CLUSTER}-credentials`,
        );
        return Buffer.from(secret.data[key]!, "base64").toString();
    }

    /** Removes the cluster and its disks, even if an update was interrupted. */
    public async clear(): Promise<void> {
        // A killed update leaves its lock.
        await pulumi(QUORUM, "cancel", "--yes", "--stack", STACK).catch(() => undefined);
        await this.stack.destroy();
        await this.namespace.remove();
        await volumesGone(CLUSTER);
    }

    /** Removes the cluster and the stack. */
    public async remove(): Promise<void> {
        await this.clear();
        await this.stack.remove();
        forgetSettings(QUORUM, STACK);
    }
}

/** Waits until the volumes of a namespace's claims are removed, so that the next run starts without them. */
export async function volumesGone(namespace: string): Promise<void> {
    const path = "{range .items[*]}{.spec.claimRef.namespace}{'\\n'}{end}";
    await eventually(`the volumes of ${namespace} to be removed`, 120, async () => {
        const claimed = await kubectl(["get", "persistentvolumes", "-o", `jsonpath=${path}`]);
        return !claimed.split("\n").includes(namespace);
    });
}
