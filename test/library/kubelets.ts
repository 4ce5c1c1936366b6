// An imitation of nodes, for a real API server: it reports members as ready and jobs as complete, and runs nothing. Tests with it show
// what Pulumi and the program do, and nothing about a database.
import { setTimeout } from "node:timers/promises";
import { type MembershipPlan, PLAN_ANNOTATION } from "../../components/pod/plans.js";
import { annotationsOf } from "../../components/pod/record.js";
import { type ControlPlane, startControlPlane } from "../../sandbox/cluster/bare-control-plane.js";
import type { TreeObject } from "../../sandbox/pulumi/property-tree.js";

interface Item {
    readonly metadata: {
        readonly name: string;
        readonly namespace: string;
        readonly uid: string;
        readonly generation?: number;
        readonly deletionTimestamp?: string;
        readonly labels?: Readonly<Record<string, string>>;
        readonly annotations?: Readonly<Record<string, string>>;
    };
    readonly spec?: {
        readonly template: Pick<Item, "metadata"> & {
            readonly spec: { readonly containers: readonly object[] };
        };
        readonly resources: { readonly requests: TreeObject };
    };
    readonly status?: Readonly<Record<string, unknown>>;
    readonly data?: Readonly<Record<string, string>>;
}

const GROUPS: Readonly<Record<string, string>> = {
    statefulsets: "apis/apps/v1",
    deployments: "apis/apps/v1",
    jobs: "apis/batch/v1",
    endpointslices: "apis/discovery.k8s.io/v1",
    storageclasses: "apis/storage.k8s.io/v1",
};

const pathOf = (kind: string, namespace = "", name = "") =>
    [
        "",
        GROUPS[kind] ?? "api/v1",
        ...(namespace ? ["namespaces", namespace] : []),
        kind,
        ...(name ? [name] : []),
    ].join("/");

export const ZONES = ["a", "b", "c"];

export class ScriptedCluster {
    /** The members that are reported as not ready. */
    public readonly down = new Set<string>();
    /** `NAME/COMPONENT` of the jobs that fail, for example `shop/membership`. */
    public readonly failing = new Set<string>();
    /** `NAME/COMPONENT` of each job that has ended, in that order. */
    public readonly ended: string[] = [];
    /** While it is false, a disk keeps its size although its claim asks for more. */
    public growsDisks = true;
    /** Layout `cluster-per-zone`: the other Kubernetes clusters, in which the membership job also looks for members. */
    public readonly remotes: ScriptedCluster[] = [];
    private isStopped = false;
    private readonly playing = this.play();

    private constructor(public readonly plane: ControlPlane) {}

    /** Starts a control plane with a default StorageClass, and with two large nodes in each zone. */
    public static async start(): Promise<ScriptedCluster> {
        const cluster = new ScriptedCluster(await startControlPlane());
        const annotations = { "storageclass.kubernetes.io/is-default-class": "true" };
        await cluster.create("storageclasses", {
            metadata: { name: "standard", annotations },
            provisioner: "example.com/disks",
            allowVolumeExpansion: true,
        });
        for (const name of ZONES.flatMap((zone) => [`${zone}1`, `${zone}2`])) {
            await cluster.create("nodes", {
                metadata: { name, labels: { "topology.kubernetes.io/zone": name[0]! } },
                status: { allocatable: { cpu: "64", memory: "256Gi", pods: "110" } },
            });
        }
        return cluster;
    }

    public async stop(): Promise<void> {
        this.isStopped = true;
        await this.playing;
        await this.plane.stop();
    }

    public create(kind: string, body: TreeObject, namespace?: string) {
        return this.plane.request({ method: "POST", path: pathOf(kind, namespace), body });
    }

    public delete(kind: string, namespace: string, name: string) {
        return this.plane.request({ method: "DELETE", path: pathOf(kind, namespace, name) });
    }

    public async list(kind: string, namespace?: string): Promise<readonly Item[]> {
        const { items } = await this.plane.request({
            method: "GET",
            path: pathOf(kind, namespace),
        });
        return items as unknown as Item[];
    }

    public async names(kind: string, namespace?: string): Promise<string[]> {
        return (await this.list(kind, namespace)).map(({ metadata }) => metadata.name);
    }

    /** The UID of every object of a database that an update must not recreate, and the generation of its StatefulSets. */
    public async objectsOf(namespace: string): Promise<string[]> {
        const kinds = [
            "statefulsets",
            "persistentvolumeclaims",
            "secrets",
            "services",
            "endpointslices",
        ];
        const items = (await Promise.all(kinds.map((kind) => this.list(kind, namespace)))).flat();
        return items.map(
            ({ metadata: { name, uid, generation }, spec }) =>
                `${name} ${uid} ${spec?.template ? generation! : ""}`,
        );
    }

    /** Resolves when a member is reported as down, or as ready again. */
    public async setDown(namespace: string, member: string, isDown: boolean): Promise<void> {
        if (isDown) this.down.add(member);
        else this.down.delete(member);
        const isReported = async () =>
            (await this.list("statefulsets", namespace)).some(
                ({ metadata, status }) =>
                    metadata.name === member && !status?.["readyReplicas"] === isDown,
            );
        while (!(await isReported())) await setTimeout(100);
    }

    public patch(
        kind: string,
        { namespace, name }: Pick<Item["metadata"], "namespace" | "name">,
        body: TreeObject,
    ) {
        const path = pathOf(kind, namespace, name) + ("status" in body ? "/status" : "");
        return this.plane.request({
            method: "PATCH",
            path,
            body,
            contentType: "application/merge-patch+json",
        });
    }

    private async play(): Promise<void> {
        while (!this.isStopped) {
            await setTimeout(250);
            // An object can vanish between two requests. The next round tries again.
            const work = [this.bindClaims(), this.startMembers(), this.runJobs(), this.connect()];
            await Promise.allSettled(work);
        }
    }

    /** Gives load balancers an address, and service accounts a token. */
    private async connect(): Promise<void> {
        for (const { metadata } of await this.list(
            "services?fieldSelector=spec.type=LoadBalancer",
        )) {
            const loadBalancer = { ingress: [{ ip: "192.0.2.1" }] };
            await this.patch("services", metadata, { status: { loadBalancer } });
        }
        const tokens = "secrets?fieldSelector=type=kubernetes.io/service-account-token";
        for (const { metadata } of await this.list(tokens)) {
            const stringData = { namespace: metadata.namespace, token: "any", "ca.crt": "any" };
            await this.patch("secrets", metadata, { stringData });
        }
    }

    private async bindClaims(): Promise<void> {
        for (const { metadata, spec, status } of await this.list("persistentvolumeclaims")) {
            const capacity = spec!.resources.requests;
            if (metadata.deletionTimestamp) {
                await this.patch("persistentvolumeclaims", metadata, {
                    metadata: { finalizers: null },
                });
            } else if (
                (this.growsDisks || !status!["capacity"]) &&
                JSON.stringify(status!["capacity"]) !== JSON.stringify(capacity)
            ) {
                await this.patch("persistentvolumeclaims", metadata, {
                    status: { phase: "Bound", capacity },
                });
            }
        }
    }

    private async startMembers(): Promise<void> {
        for (const { metadata, status } of await this.list("statefulsets")) {
            const [observedGeneration, readyReplicas] = [
                metadata.generation!,
                this.down.has(metadata.name) ? 0 : 1,
            ];
            if (
                status!["observedGeneration"] === observedGeneration &&
                (status!["readyReplicas"] ?? 0) === readyReplicas
            )
                continue;
            const revision = `revision-${observedGeneration}`;
            await this.patch("statefulsets", metadata, {
                status: {
                    ...{ observedGeneration, readyReplicas, availableReplicas: readyReplicas },
                    ...{
                        replicas: 1,
                        currentReplicas: 1,
                        updatedReplicas: 1,
                        currentRevision: revision,
                        updateRevision: revision,
                    },
                },
            });
        }
    }

    private async runJobs(): Promise<void> {
        for (const job of await this.list("jobs")) {
            const { labels = {} } = job.metadata;
            const [name, component] = [
                labels["app.kubernetes.io/instance"]!,
                labels["app.kubernetes.io/component"]!,
            ];
            const isFailing = this.failing.has(`${name}/${component}`);
            if (
                job.status!["conditions"] ||
                (!isFailing && !(await this.work(job, name, component)))
            )
                continue;
            const now = new Date().toISOString();
            const conditions = (
                isFailing ? ["FailureTarget", "Failed"] : ["SuccessCriteriaMet", "Complete"]
            ).map((type) => ({
                ...{ type, status: "True" },
                ...(isFailing && {
                    reason: "BackoffLimitExceeded",
                    message: "the test lets this job fail",
                }),
            }));
            const result: TreeObject = isFailing
                ? { failed: 1 }
                : { succeeded: 1, completionTime: now };
            await this.patch("jobs", job.metadata, {
                status: { startTime: now, conditions, ...result },
            });
            this.ended.push(`${name}/${component}`);
        }
    }

    /** Leaves the traces of a job that the program reads. Resolves to false while the real job would wait. */
    private async work(
        { metadata: { namespace }, spec }: Item,
        name: string,
        component: string,
    ): Promise<boolean> {
        if (component === "certificates") {
            await this.patch(
                "configmaps",
                { namespace, name: `${name}-certificates` },
                { data: { "ca.crt": "an imitated certificate" } },
            );
        }
        if (component !== "membership") return true;
        const plan = spec!.template.metadata.annotations![PLAN_ANNOTATION]!;
        const { members } = JSON.parse(plan) as MembershipPlan;
        const everywhere = [this, ...this.remotes].map((each) =>
            each.names("statefulsets", namespace),
        );
        const present = (await Promise.all(everywhere)).flat();
        if (!members.every((member) => present.includes(member))) return false;
        const record = (await this.list("endpointslices", namespace)).find(
            ({ metadata }) => metadata.annotations?.["quorum.dev/plan"],
        );
        // A record of PostgreSQL without `durability` is one that Patroni runs.
        const annotations = annotationsOf({ clusterId: "imitated", members, durability: "quorum" });
        await this.patch("endpointslices", record!.metadata, { metadata: { annotations } });
        return true;
    }
}
