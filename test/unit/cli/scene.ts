// The objects of a healthy cluster, as the API server lists them. Tests change them to make a fault.
import type { Snapshot } from "../../../cli/status/snapshot.js";
import { judge } from "../../../cli/status/judge.js";
import type { Status } from "../../../cli/status/status.js";
import { type Description, DESCRIPTION_ANNOTATION } from "../../../components/plan/description.js";
import { REACHED } from "../../../components/pod/reached.js";
import type { Observation, Report } from "../../../components/pod/report.js";

export const NOW = Date.parse("2026-06-01T12:00:00Z");
export const ago = (seconds: number): string => new Date(NOW - seconds * 1000).toISOString();

export const [A, B, C] = ["orders-a-0", "orders-b-0", "orders-c-0"] as const;
const GIB = 2 ** 30;

export const metadata = (name: string, labels: object = {}) => ({
    name,
    namespace: "shop",
    uid: `uid-${name}`,
    creationTimestamp: ago(7200),
    labels: {
        "app.kubernetes.io/instance": "orders",
        "app.kubernetes.io/part-of": "quorum",
        ...labels,
    },
});

const condition = (type: string, status: string, seconds = 3600, more: object = {}) => ({
    type,
    status,
    lastTransitionTime: ago(seconds),
    ...more,
});

const running = (name: string): Record<string, unknown> => ({
    name,
    image: `${name}:1`,
    containerID: `id-${name}`,
    ready: true,
    restartCount: 0,
    state: { running: { startedAt: ago(3600) } },
});

/** One member. Whatever is set to `undefined` does not exist. */
export class TestMember {
    public replicas: number | undefined = 1;
    public claim: object | undefined = {};
    public hasPod = true;
    public podMetadata: object = {};
    public node: string | undefined;
    public conditions = [condition("Ready", "True"), condition("ContainersReady", "True")];
    public container = running("postgresql");
    public agent = running("agent");
    public isRemote = false;
    /** The hash of the pod in its StatefulSet. */
    public podHash = "newest";
    public server: Observation | undefined;
    public report: Partial<Report> | undefined = {};

    public constructor(
        public readonly name: string,
        public readonly ip: string,
        public readonly role = "member",
    ) {
        this.node = `node-${name.split("-").at(-2)!}`;
        this.server = {
            role: "replica",
            acceptsWrites: false,
            counts: true,
            quorum: 2,
            version: "18.6",
            lagSeconds: 0,
        };
    }

    public observes(change: Partial<Observation>): void {
        this.server = { ...this.server!, ...change };
    }

    public has(type: string, status: string, seconds?: number, more?: object): void {
        const others = this.conditions.filter((each) => each.type !== type);
        this.conditions = [...others, condition(type, status, seconds, more)];
    }

    /** Its server's container does not run. */
    public stops(status: object): void {
        this.container = { ...this.container, ready: false, ...status };
        this.has("Ready", "False", 60);
        this.has("ContainersReady", "False", 60);
    }

    public get labels() {
        return {
            "quorum.dev/member": this.name,
            "quorum.dev/role": this.role,
            "quorum.dev/zone": this.name.split("-").at(-2)!,
        };
    }

    public get pod() {
        const annotations = { "kubectl.kubernetes.io/default-container": "postgresql" };
        return {
            metadata: {
                ...metadata(`${this.name}-0`, this.labels),
                annotations,
                ...this.podMetadata,
            },
            spec: { nodeName: this.node },
            status: {
                podIP: this.ip,
                startTime: ago(3600),
                conditions: this.conditions,
                containerStatuses: [this.container],
                initContainerStatuses: [this.agent],
            },
        };
    }

    public get written(): string {
        const disk = { free: 8 * GIB, size: 10 * GIB, isFull: false };
        return JSON.stringify({
            at: ago(3),
            server: this.server,
            disk,
            problems: [],
            ...this.report,
        });
    }
}

/** A cluster like PostgreSQL's: the first member leads, and the Service for writes follows the record. */
export class Scene {
    public readonly members: TestMember[];
    public description: Partial<Description> | undefined = {};
    public record: Record<string, string> | undefined;
    public address = "10.0.0.1";
    public services: string[];
    public configMaps = ["orders-scripts-1"];
    /** Further parts of the snapshot. */
    public more: Partial<Record<keyof Snapshot, unknown>> = {};
    /** Reports as text, in place of the members' own. */
    public reports: Record<string, string> = {};

    public constructor(names: readonly string[] = [A, B, C]) {
        const roleOf = (name: string) => (name.includes("master") ? "master" : "member");
        this.members = names.map(
            (name, at) => new TestMember(name, `10.0.0.${at + 1}`, roleOf(name)),
        );
        this.members[0]!.observes({ role: "primary", acceptsWrites: true, lagSeconds: undefined });
        this.record = { "quorum.dev/cluster-id": "1", "quorum.dev/members": names.join() };
        this.services = ["orders", ...names];
    }

    public of(name: string): TestMember {
        return this.members.find((member) => member.name === name)!;
    }

    public get status(): Status {
        return judge(this.snapshot);
    }

    public get snapshot(): Snapshot {
        const local = this.members.filter(({ isRemote }) => !isRemote);
        const token = { projected: { sources: [{ configMap: { name: "kube-root-ca.crt" } }] } };
        const template = {
            spec: {
                volumes: [
                    { configMap: { name: "orders-scripts-1" } },
                    { projected: { sources: [{ secret: { name: "orders-credentials" } }] } },
                    { secret: { secretName: "orders-certificates" } },
                    token,
                ],
            },
        };
        return {
            name: "orders",
            namespace: "shop",
            now: NOW,
            pods: local.filter(({ hasPod }) => hasPod).map(({ pod }) => pod),
            statefulSets: local
                .filter(({ replicas }) => replicas !== undefined)
                .map(({ name, labels, replicas, podHash }) => ({
                    metadata: {
                        ...metadata(name, labels),
                        annotations: { "quorum.dev/pod": podHash },
                    },
                    spec: { replicas, template },
                })),
            claims: local
                .filter(({ claim }) => claim)
                .map(({ name, claim }) => ({ metadata: metadata(name), ...claim })),
            ...{ jobs: [], events: [], nodes: [] },
            services: this.services.map((name) => metadata(name)),
            configMaps: this.configMaps.map((name) => metadata(name)),
            record: this.record && {
                metadata: { ...metadata("orders-write"), annotations: this.record },
                endpoints: [{ addresses: [this.address] }],
            },
            reports: this.description && this.reportsConfigMap(),
            reached: {
                metadata: metadata("orders-reached"),
                data: { format: `${REACHED.current}`, stack: "quorum/prod" },
            },
            ...this.more,
        } as unknown as Snapshot;
    }

    private reportsConfigMap() {
        const description: Description = {
            ...{ title: "PostgreSQL", container: "postgresql", port: 5432, followsRecord: true },
            services: ["orders"],
            members: this.members.map(({ name, role, labels, isRemote }) => ({
                name,
                role,
                zone: labels["quorum.dev/zone"],
                isRemote,
                podHash: "newest",
            })),
            disks: { canGrow: true, isBoundAtOnce: false },
            ...this.description,
        };
        const written = this.members
            .filter(({ report }) => report)
            .map(({ name, written }) => [name, written] as const);
        const annotations = { [DESCRIPTION_ANNOTATION]: JSON.stringify(description) };
        return {
            metadata: { ...metadata("orders-reports"), annotations },
            data: { ...Object.fromEntries(written), ...this.reports },
        };
    }
}

/** The status of a healthy cluster after a change. */
export function after(change: (scene: Scene) => unknown, names?: readonly string[]): Status {
    const scene = new Scene(names);
    change(scene);
    return scene.status;
}
