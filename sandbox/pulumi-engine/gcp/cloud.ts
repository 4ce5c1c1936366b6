// Google's part of an update, with the sandbox's stand-in (sandbox/pulumi/resource-gcp). A refusal of the stand-in fails the run with
// Google's message. Otherwise the program gets the stand-in's outputs. The resources outlive a run, like Google's. A run does not prove
// that Google accepts what the stand-in accepts.

import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { EVERY_CLUSTER, EVERY_NODE_POOL } from "../../cloud/paths.js";
import type { Machines, NodePoolStatus } from "../../cloud/status.js";
import { Cloud, CLOUD_VARIABLE } from "../../cloud/store.js";
import { plainObject, type TreeObject } from "../../pulumi/property-tree.js";
import type { ProjectRules } from "../../pulumi/resource-gcp/project.js";
import { gcpService } from "../../pulumi/resource-gcp/service.js";
import { textAt } from "../../pulumi/resource-gcp/values.js";
import type { GoogleSide } from "../deployment.js";
import { ProviderClient, type Stored } from "../provider-client.js";
import type { Registration } from "../registration.js";
import { mapWithoutSecrets, type PropertyMap } from "../values.js";
import type { GcpAnswer } from "./outputs.js";

const REGION = "europe-west1";
const ZONES = ["b", "c", "d", "f"].map((letter) => `${REGION}-${letter}`);

/** One control plane for each zone, at addresses that lead nowhere (RFC 5737): these tests reach no Kubernetes. */
const MACHINES: Machines = {
    controlPlanes: ZONES.map((name, index) => ({
        name,
        endpoint: `203.0.113.${index + 1}`,
        port: 6443,
        certificateAuthority: btoa(`authority of ${name}`),
        clientCertificate: btoa(`certificate for ${name}`),
        clientKey: btoa(`key for ${name}`),
        version: "1.34.10",
    })),
    addresses: "10.64.8.0/24",
    zones: ZONES,
};

/** The interval at which clusters and node pools follow their requests. */
const LOOK_MILLISECONDS = 20;

const plain = (properties: PropertyMap) => mapWithoutSecrets(properties) as TreeObject;

const stored = ({ urn, id, checkedInputs, outputs }: Registration): Stored => ({
    urn,
    id,
    inputs: plain(checkedInputs),
    state: plain(outputs),
});

/** Imitates the sandbox's machines controller, but creates no machines. */
async function followRequests(cloud: Cloud): Promise<void> {
    await cloud.change((writer) => {
        const found = [EVERY_CLUSTER, EVERY_NODE_POOL].flatMap((pattern) => cloud.find(pattern));
        for (const { path, resource } of found) {
            const status = resource.status as unknown as NodePoolStatus;
            if (status.state === "STOPPING") writer.remove(path);
            else if (status.state === "PROVISIONING" || status.state === "RECONCILING") {
                const done = { ...status, state: "RUNNING", observed: status.revision };
                writer.write(path, { ...resource, status: done });
            }
        }
    });
}

/** A cloud for the runs of one test. */
export class GoogleCloud implements GoogleSide {
    private readonly timer: NodeJS.Timeout;

    private constructor(
        readonly cloud: Cloud,
        readonly provider: ProviderClient,
    ) {
        this.timer = setInterval(() => void followRequests(cloud), LOOK_MILLISECONDS);
    }

    /** Opens a cloud with one project, which has these rules. */
    static async open(project: string, rules: ProjectRules): Promise<GoogleCloud> {
        const cloud = new Cloud(mkdtempSync(join(tmpdir(), "quorum-cloud-")));
        writeFileSync(join(cloud.directory, "machines.json"), JSON.stringify(MACHINES));
        const id = `projects/${project}`;
        await cloud.change((writer) =>
            writer.write(id, { type: "project", id, properties: { ...rules }, status: {} }),
        );
        process.env[CLOUD_VARIABLE] = cloud.directory;
        const provider = await ProviderClient.start(gcpService, { project, region: REGION });
        return new GoogleCloud(cloud, provider);
    }

    close(): void {
        clearInterval(this.timer);
        this.provider.stop();
        rmSync(this.cloud.directory, { recursive: true, force: true });
    }

    /** Creates a resource outside of a program. `type` is such as `compute/disk:Disk`. */
    make(type: string, args: TreeObject): Promise<Stored> {
        return this.provider.create(`urn:pulumi:test::outside::gcp:${type}::it`, args);
    }

    /** Adds an existing network, with a subnetwork of the same name. */
    async network(name: string, secondaryIpRanges: TreeObject[] = []) {
        const network = await this.make("compute/network:Network", { name });
        const ranges = { ipCidrRange: "10.64.0.0/20", secondaryIpRanges };
        const args = { name, network: network.id, ...ranges };
        return { network, subnetwork: await this.make("compute/subnetwork:Subnetwork", args) };
    }

    /** The resources of a kind, by name. */
    found(pattern: string): Map<string, TreeObject> {
        return new Map(
            this.cloud
                .find(pattern)
                .map(({ resource: { properties } }) => [textAt(properties, "name"), properties]),
        );
    }

    async put(registration: Registration, old: Registration | undefined): Promise<GcpAnswer> {
        const { urn, checkedInputs, ignoreChanges } = registration;
        const { id, state } = await (old === undefined
            ? this.provider.create(urn, plain(checkedInputs))
            : this.provider.update(stored(old), plain(checkedInputs), ignoreChanges));
        return { id, outputs: plainObject(state) };
    }

    remove(registration: Registration): Promise<void> {
        return this.provider.delete(stored(registration));
    }
}
