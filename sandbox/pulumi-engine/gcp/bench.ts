// The test bench for the gcp stand-in: a provider with a cloud of its own, an imitation of the sandbox's machines controller, and the
// engine's calls for each operation.

import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { EVERY_CLUSTER, EVERY_NODE_POOL } from "../../cloud/paths.js";
import type { ClusterStatus, Machines, NodePoolStatus } from "../../cloud/status.js";
import { Cloud, CLOUD_VARIABLE, type CloudResource } from "../../cloud/store.js";
import { plainObject, type TreeObject } from "../../pulumi/property-tree.js";
import type { ProjectRules } from "../../pulumi/resource-gcp/project.js";
import { gcpService } from "../../pulumi/resource-gcp/service.js";
import { textAt } from "../../pulumi/resource-gcp/values.js";
import {
    type PlannedDiff,
    startProvider,
    urnOf,
    type ProviderUnderTest,
} from "../provider-client.js";

export const PROJECT = "acme";
const ZONES = ["sandbox-a", "sandbox-b", "sandbox-c"];

const base64 = (text: string) => Buffer.from(text).toString("base64");

export const controlPlane = (name: string, endpoint: string) => ({
    name,
    endpoint,
    port: 6443,
    certificateAuthority: base64(`authority of ${name}`),
    clientCertificate: base64(`certificate for ${name}`),
    clientKey: base64(`key for ${name}`),
    version: "1.34.10",
});

export const MACHINES: Machines = {
    controlPlanes: [controlPlane("one", "172.30.7.1"), controlPlane("two", "172.30.9.1")],
    addresses: "172.30.8.0/24",
    zones: ZONES,
};

/** Short names of types. */
export const TOKENS = {
    account: "gcp:serviceaccount/account:Account",
    address: "gcp:compute/address:Address",
    attachment: "gcp:compute/diskResourcePolicyAttachment:DiskResourcePolicyAttachment",
    cluster: "gcp:container/cluster:Cluster",
    disk: "gcp:compute/disk:Disk",
    firewall: "gcp:compute/firewall:Firewall",
    member: "gcp:projects/iAMMember:IAMMember",
    nat: "gcp:compute/routerNat:RouterNat",
    network: "gcp:compute/network:Network",
    policy: "gcp:compute/resourcePolicy:ResourcePolicy",
    pool: "gcp:container/nodePool:NodePool",
    record: "gcp:dns/recordSet:RecordSet",
    regionAttachment:
        "gcp:compute/regionDiskResourcePolicyAttachment:RegionDiskResourcePolicyAttachment",
    regionDisk: "gcp:compute/regionDisk:RegionDisk",
    router: "gcp:compute/router:Router",
    secret: "gcp:secretmanager/secret:Secret",
    subnetwork: "gcp:compute/subnetwork:Subnetwork",
    version: "gcp:secretmanager/secretVersion:SecretVersion",
    zone: "gcp:dns/managedZone:ManagedZone",
} as const;

export type TypeName = keyof typeof TOKENS;

export interface Made {
    readonly urn: string;
    readonly id: string;
    /** As the engine keeps them. */
    readonly inputs: TreeObject;
    readonly state: TreeObject;
}

/** The interval at which the controller reads the files. */
const LOOK_MILLISECONDS = 20;

/** Imitates the sandbox's machines controller, but creates no machines for its nodes. */
class MachinesController {
    /** Every revision that the controller has applied: the pool, its machine type and its number of nodes. */
    readonly followed: [string, string, number][] = [];
    /** Pools and clusters that the controller cannot create: name -> error message. */
    readonly refuses = new Map<string, string>();
    /** While this is true, the controller does nothing, as in a stopped sandbox. */
    asleep = false;
    readonly #timer: NodeJS.Timeout;

    constructor(private readonly cloud: Cloud) {
        this.#timer = setInterval(() => void this.#look(), LOOK_MILLISECONDS);
    }

    stop(): void {
        clearInterval(this.#timer);
    }

    async #look(): Promise<void> {
        if (this.asleep) return;
        await this.cloud.change((writer) => {
            for (const pattern of [EVERY_CLUSTER, EVERY_NODE_POOL]) {
                for (const { path, resource } of this.cloud.find(pattern)) {
                    const { state } = resource.status as unknown as ClusterStatus;
                    if (state === "STOPPING") writer.remove(path);
                    else if (state === "PROVISIONING" || state === "RECONCILING") {
                        writer.write(path, this.#follow(resource));
                    }
                }
            }
        });
    }

    #follow(resource: CloudResource): CloudResource<ClusterStatus | NodePoolStatus> {
        const { properties } = resource;
        const name = textAt(properties, "name");
        const message = this.refuses.get(name);
        const status = resource.status as unknown as ClusterStatus & NodePoolStatus;
        if (message !== undefined) {
            return { ...resource, status: { ...status, state: "ERROR", message } };
        }
        if (resource.type === TOKENS.cluster) {
            return { ...resource, status: { ...status, state: "RUNNING" } };
        }
        const zones = properties["nodeLocations"] as string[];
        const count = Number(properties["nodeCount"]) * zones.length;
        const machine = (properties["nodeConfig"] as { machineType: string }).machineType;
        this.followed.push([name, machine, count]);
        const nodes = Array.from({ length: count }, (_, index) => `${name}-${index}`);
        const observed = status.revision;
        return { ...resource, status: { ...status, state: "RUNNING", observed, nodes } };
    }
}

export class Bench {
    private constructor(
        readonly cloud: Cloud,
        readonly provider: ProviderUnderTest,
        readonly machines: MachinesController,
    ) {}

    static async start(configuration: TreeObject = {}, machines = MACHINES): Promise<Bench> {
        const cloud = new Cloud(mkdtempSync(join(tmpdir(), "quorum-cloud-")));
        writeFileSync(join(cloud.directory, "machines.json"), JSON.stringify(machines));
        process.env[CLOUD_VARIABLE] = cloud.directory;
        const provider = await startProvider(gcpService);
        await provider.configure({ project: PROJECT, region: "sandbox", ...configuration });
        return new Bench(cloud, provider, new MachinesController(cloud));
    }

    stop(): void {
        this.machines.stop();
        this.provider.stop();
        rmSync(this.cloud.directory, { recursive: true, force: true });
    }

    /** Checks the arguments and creates a resource, as the engine does. */
    async make(
        type: TypeName,
        args: TreeObject,
        options: { name?: string; timeout?: number } = {},
    ): Promise<Made> {
        const urn = urnOf(TOKENS[type], options.name ?? textAt(args, "name"));
        const inputs = await this.provider.check(urn, args);
        const { id, properties } = await this.provider.create(urn, inputs, options);
        return { urn, id, inputs, state: properties };
    }

    async plan(made: Made, args: TreeObject, ignoreChanges: string[] = []): Promise<PlannedDiff> {
        const news = await this.provider.check(made.urn, args, made.inputs);
        return this.provider.diff(made.urn, made.state, news, {
            oldInputs: made.inputs,
            ignoreChanges,
        });
    }

    async update(
        made: Made,
        args: TreeObject,
        options: { ignoreChanges?: string[]; timeout?: number } = {},
    ): Promise<Made> {
        const inputs = await this.provider.check(made.urn, args, made.inputs);
        const state = await this.provider.update(made.urn, made.state, inputs, {
            id: made.id,
            oldInputs: made.inputs,
            ...options,
        });
        return { ...made, inputs, state };
    }

    async refresh(made: Made): Promise<Made> {
        const found = await this.provider.read(made.urn, made.id, made.state, made.inputs);
        return { urn: made.urn, id: found.id, inputs: found.inputs, state: found.properties };
    }

    remove(made: Made, timeout = 0): Promise<void> {
        return this.provider.delete(made.urn, made.id, made.state, timeout);
    }

    /** The resource with this id in the cloud. Only for types whose id is also the path of the file. */
    there(id: string): CloudResource | undefined {
        return this.cloud.read(id);
    }

    /** Changes a resource outside of Pulumi, as a colleague in Google's console or Google itself would. */
    async console(id: string, change: TreeObject, status: TreeObject = {}): Promise<void> {
        await this.cloud.update(id, (now) => ({
            ...now,
            properties: { ...now.properties, ...change },
            status: { ...now.status, ...status },
        }));
    }

    /** Sets the rules of a project. */
    async rule(project: string, rules: ProjectRules): Promise<void> {
        const id = `projects/${project}`;
        await this.cloud.change((writer) =>
            writer.write(id, { type: "project", id, properties: { ...rules }, status: {} }),
        );
    }

    /** A network with a subnetwork for a cluster. */
    async network(name: string, second = 64): Promise<{ network: Made; subnetwork: Made }> {
        const network = await this.make("network", { name, autoCreateSubnetworks: false });
        const subnetwork = await this.make("subnetwork", {
            name,
            network: network.id,
            ipCidrRange: `10.${second}.0.0/20`,
            secondaryIpRanges: [
                { rangeName: "pods", ipCidrRange: `10.${second + 1}.0.0/16` },
                { rangeName: "services", ipCidrRange: `10.${second + 2}.0.0/20` },
            ],
        });
        return { network, subnetwork };
    }

    /** The arguments of a cluster in a network. */
    static clusterIn(name: string, { network, subnetwork }: { network: Made; subnetwork: Made }) {
        return {
            name,
            location: "sandbox",
            network: network.id,
            subnetwork: subnetwork.id,
            ipAllocationPolicy: {
                clusterSecondaryRangeName: "pods",
                servicesSecondaryRangeName: "services",
            },
            initialNodeCount: 1,
            removeDefaultNodePool: true,
            deletionProtection: false,
        };
    }
}

/** A state without the marks of secrets. */
export const revealed = (made: Made): TreeObject => plainObject(made.state);
