// A database over three Kubernetes clusters of one zone each. The clusters reach each other's load balancers and API servers, but not each
// other's pods.
import { afterAll, beforeAll } from "vitest";
import {
    ensureSandboxes,
    kubeconfigPath,
    kubectl,
    ONE_ZONE_EACH,
    SANDBOXES,
    setNames,
    stopSandbox,
    THREE_ON_CLOUD,
    zoneDown,
    ZONES,
    zoneUp,
    type Sandbox,
} from "../../../sandbox/index.js";
import { nodesOf } from "../../../sandbox/cluster/registry.js";
import { cloudDirectory } from "../../../sandbox/places.js";
import type { Subject } from "./subject.js";
import { PROJECT } from "./gke.js";
import { eventually, hasStartedSince, isReady, MEMBERS, type Pod } from "./kubernetes.js";
import { missingRows } from "./missing-rows.js";
import { Stack, succeeded, type Config, type Result } from "./stack.js";
import { compare, Workload, type EngineClient, type Report } from "./workload.js";

/** The source of the Kubernetes clusters: existing ones, or the stand-in for Google Cloud. */
interface Ground {
    readonly name: string;
    /** One zone for each sandbox. */
    readonly zones: readonly string[];
    readonly config: (replicas: number) => Config;
    /** Starts the sandboxes, and removes what an earlier run left on them. */
    readonly prepare: (images: readonly string[]) => Promise<void>;
    readonly cloud?: string;
}

const DOMAIN = "db.test";

/** The sandboxes as existing Kubernetes clusters. Each has one node. Their name servers resolve the members' names. */
export const EXISTING: Ground = {
    name: "wide",
    zones: ZONES,
    config: (replicas) => ({
        layout: "cluster-per-zone",
        names: { domain: DOMAIN },
        clusters: Object.fromEntries(
            ZONES.map((zone, number) => [
                zone,
                {
                    kubeconfig: kubeconfigPath(SANDBOXES[number]),
                    server: SANDBOXES[number]!.apiServer,
                },
            ]),
        ),
        access: {
            members: {
                type: "LoadBalancer",
                // The network of this machine. `peerRanges` adds those of the other clusters.
                sourceRanges: ["172.30.0.0/16"],
                // The first members are in the first zones.
                addresses: Object.fromEntries(Object.entries(ADDRESSES).slice(0, replicas)),
            },
            peerRanges: SANDBOXES.flatMap(({ networks }) => [networks.nodes, networks.pods]),
        },
    }),
    prepare: async (images) => {
        await ensureSandboxes(ONE_ZONE_EACH, images);
        // A killed run leaves its database, whose addresses the databases of the other engines need, too.
        for (const sandbox of SANDBOXES) {
            await kubectl(["delete", "namespace", "wide", "--ignore-not-found"], sandbox);
        }
        setNames(SANDBOXES, DOMAIN, ADDRESSES);
    },
};

const ADDRESSES = Object.fromEntries(
    [0, 1]
        .flatMap((index) => ZONES.map((zone) => `wide-${zone}-${index}`))
        .map((member, number) => [member, `172.30.8.${50 + number}`]),
);

/** The stand-in for Google Cloud, where the program creates the clusters, the addresses and the names. */
export const GOOGLE: Ground = {
    name: "far",
    zones: ["sandbox-a", "sandbox-b", "sandbox-c"],
    config: () => ({
        layout: "cluster-per-zone",
        names: { domain: DOMAIN },
        platform: "gke",
        gke: {
            project: PROJECT,
            // The networks of the sandboxes.
            ranges: { nodes: "172.30.0.0/19", pods: "10.244.0.0/16", services: "10.96.0.0/16" },
        },
        machines: { type: "e2-standard-4" },
        access: { members: { type: "LoadBalancer" } },
    }),
    prepare: async (images) => {
        await stopSandbox();
        await ensureSandboxes(THREE_ON_CLOUD, images);
    },
    cloud: cloudDirectory(),
};

/** The outputs that an application needs: its password, the CA certificate, and the addresses of the members. */
export interface WideOutputs {
    readonly password: string;
    /** The CA certificate; empty if the members have none. */
    readonly authority: string;
    readonly addresses: readonly string[];
}

/** The sandboxes, and one stack on them. */
export class PerZone {
    private stack!: Stack;
    private addresses: Readonly<Record<string, string>> = {};

    public constructor(
        private readonly ground: Ground,
        private readonly subject: Pick<Subject, "engine" | "image" | "config" | "container">,
    ) {}

    public async open(): Promise<void> {
        await this.ground.prepare([this.subject.engine]);
        const stack = `test-${this.ground.name}-${this.subject.engine}`;
        this.stack = await Stack.open(stack, kubeconfigPath(), this.ground.cloud);
        await this.stack.reset();
    }

    public async close(): Promise<void> {
        await stopSandbox();
        await this.stack.remove();
    }

    /** Names of the members, one in each zone. */
    public get members(): string[] {
        return this.ground.zones.map((zone) => `${this.ground.name}-${zone}-0`);
    }

    public async up(over: Config = {}): Promise<Result> {
        const replicas = (over["replicas"] as number | undefined) ?? 3;
        const { name, zones, config } = this.ground;
        const { engine, image } = this.subject;
        const result = await this.stack.up({
            name,
            zones: [...zones],
            replicas,
            ...config(replicas),
            engine,
            image,
            ...this.subject.config,
            ...over,
        });
        succeeded(result);
        return result;
    }

    /**
     * Destroys the stack. Where the program created the Kubernetes clusters, an update turns off the deletion protection first. The next
     * `up` belongs to a new stack.
     */
    public async destroyed(): Promise<void> {
        const { gke } = this.ground.config(3);
        await this.up({ gke: { ...(gke as object), deletionProtection: false } });
        succeeded(await this.stack.destroy());
        await this.stack.reset();
    }

    public async outputs(): Promise<WideOutputs> {
        const { members, binding } = await this.stack.outputs();
        this.addresses = Object.fromEntries(
            (members as { name: string; external: string }[]).map(({ name, external }) => [
                name,
                external.split(":")[0]!,
            ]),
        );
        const { password, ca: authority = "" } = binding as { password: string; ca?: string };
        return { password, authority, addresses: Object.values(this.addresses) };
    }

    /** The stand-in for Google Cloud gives each new cluster the first free sandbox, so only the nodes say where a zone is. */
    public sandboxOf(zone: string): Sandbox {
        return SANDBOXES.find((each) => nodesOf(each).some((node) => node.zone === zone))!;
    }

    private async kubectl(sandbox: Sandbox, ...args: string[]): Promise<string> {
        return kubectl(["--request-timeout=3s", "-n", this.ground.name, ...args], sandbox);
    }

    /** Address of the Service for clients in the Kubernetes cluster of a zone. */
    public async service(zone: string, suffix = ""): Promise<string> {
        const args = ["get", "service", `${this.ground.name}${suffix}`];
        return this.kubectl(this.sandboxOf(zone), ...args, "-o", "jsonpath={.spec.clusterIP}");
    }

    /** The members' pods in one Kubernetes cluster. None if it does not answer. */
    private async pods(sandbox: Sandbox): Promise<Pod[]> {
        const args = ["get", "pods", "-l", MEMBERS, "-o", "json"];
        const text = await this.kubectl(sandbox, ...args).catch(() => '{"items":[]}');
        return (JSON.parse(text) as { items: Pod[] }).items;
    }

    /** Ready members in all Kubernetes clusters that answer. */
    public async readyMembers(): Promise<string[]> {
        const found = await Promise.all(SANDBOXES.map((sandbox) => this.pods(sandbox)));
        return found
            .flat()
            .filter(isReady)
            .map(({ metadata }) => metadata.labels["quorum.dev/member"]!)
            .sort();
    }

    public async ready(): Promise<void> {
        await eventually("three ready members", 180, async () => {
            return (await this.readyMembers()).length === this.ground.zones.length;
        });
    }

    /** Runs `meanwhile` while the Kubernetes cluster of a zone has no power. Resolves when its member has started again, and all are ready. */
    public async outage(zone: string, meanwhile: () => Promise<unknown>): Promise<void> {
        const began = Date.now();
        await zoneDown(zone);
        await meanwhile();
        await zoneUp(zone);
        await eventually(`the member in ${zone} to start again`, 180, async () => {
            const [pod] = await this.pods(this.sandboxOf(zone));
            return hasStartedSince(pod, this.subject.container, began);
        });
        await this.ready();
    }

    public async claims(zone: string): Promise<string> {
        return this.kubectl(this.sandboxOf(zone), "get", "pvc", "-o", "name");
    }

    /** Runs `action` while a client writes and reads through the Services of a zone. */
    public async under(
        client: EngineClient,
        zone: string,
        action: () => Promise<unknown>,
        read = "-read",
    ): Promise<Report> {
        const [write, reads] = [await this.service(zone), await this.service(zone, read)];
        return Workload.during(client, { write, read: reads }, action);
    }

    /** Waits up to a minute until a member has all acknowledged writes. Resolves to the missing ones and the duplicated ones. */
    public async missing(
        client: EngineClient,
        member: string,
        { ids }: Pick<Report, "ids">,
    ): Promise<{ lost: number[]; doubled: number[] }> {
        return missingRows(member, 60, () => compare(client, this.addresses[member]!, ids));
    }
}

/** Opens the sandboxes and the stack of a test file, and removes them after its tests. */
export function openPerZone(...args: ConstructorParameters<typeof PerZone>): PerZone {
    const wide = new PerZone(...args);
    beforeAll(() => wide.open());
    afterAll(() => wide.close());
    return wide;
}
