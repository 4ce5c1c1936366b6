// A stack on the sandbox's stand-in for Google Cloud, with PostgreSQL or MongoDB. The whole program runs, with its
// Kubernetes cluster, its nodes and its disks. Nothing here proves how Google itself behaves.
import { afterAll, beforeAll, expect } from "vitest";
import { Cloud } from "../../../sandbox/cloud/store.js";
import {
    ensureSandbox,
    kubeconfigPath,
    kubectl,
    ON_CLOUD,
    stopSandbox,
} from "../../../sandbox/index.js";
import { cloudDirectory } from "../../../sandbox/places.js";
import { EVERY_NODE_POOL, EVERY_ZONAL_DISK } from "../../../sandbox/cloud/paths.js";
import type { Subject } from "./subject.js";
import { eventually, Namespace } from "./kubernetes.js";
import { mongodbClient } from "./mongodb-in-sandbox.js";
import { testUnless } from "./skipped.js";
import { Stack, succeeded, type Config, type Result } from "./stack.js";
import { mongodb, postgresql } from "./subjects.js";
import { Workload, type EngineClient, type Report } from "./workload.js";

export const PROJECT = "quorum-sandbox";
const NAME = "cloudy";
/** Names of the members in the default configuration. */
export const MEMBERS = ["a", "b", "c"].map((zone) => `${NAME}-sandbox-${zone}-0`);

/** An engine's image, configuration and client. */
type CloudSubject = Pick<Subject, "engine" | "image" | "config" | "client">;

export const MONGODB: CloudSubject = { ...mongodb, client: mongodbClient(NAME) };

const ON_GKE: Config = {
    name: NAME,
    platform: "gke",
    zones: ["sandbox-a", "sandbox-b", "sandbox-c"],
    gke: { project: PROJECT },
    machines: { type: "e2-standard-4" },
};

/** The sandbox and the stack of a test file. */
export class GoogleStack {
    public readonly namespace = new Namespace(NAME);
    public readonly cloud = new Cloud(cloudDirectory());
    private stack!: Stack;
    private client!: EngineClient;

    public constructor(private readonly subject: CloudSubject) {}

    public async open(): Promise<void> {
        await this.begin();
        if (!this.stack.isLeftOver) return;
        // The stack is left from an earlier run. A stop of the sandbox deletes the state of all stacks.
        await stopSandbox();
        await this.begin();
    }

    private async begin(): Promise<void> {
        await ensureSandbox([this.subject.engine], () => undefined, ON_CLOUD);
        this.stack = await Stack.open("test-gke", kubeconfigPath(), cloudDirectory());
    }

    /** Stops the sandbox. This deletes everything, also the disks that were kept. */
    public async close(): Promise<void> {
        await stopSandbox();
        await this.stack.remove();
    }

    public async up(over: Config = {}, ...options: string[]): Promise<Result> {
        const { engine, image, config } = this.subject;
        const wanted = { ...ON_GKE, engine, image, ...config, ...over };
        const result = await this.stack.up(wanted, ...options);
        succeeded(result);
        return result;
    }

    /** Destroys the stack in two steps: an update turns off the deletion protection first. */
    public async destroyed(over: Config = {}): Promise<void> {
        await this.up({ ...over, gke: { project: PROJECT, deletionProtection: false } });
        succeeded(await this.stack.destroy());
    }

    /** Names of the cluster's disks in the cloud. The disks of other tests are left out. */
    public disks(): string[] {
        return this.cloud
            .find(EVERY_ZONAL_DISK)
            .map(({ path }) => path.split("/").at(-1)!)
            .filter((name) => name.startsWith(`${NAME}-`))
            .sort();
    }

    /** Deletes the members' node pool in a zone, like a manual change in Google's console, and waits until the pool is gone. */
    public async deletePool(zone: string): Promise<void> {
        const pool = this.cloud
            .find(EVERY_NODE_POOL)
            .find(
                ({ path, resource }) =>
                    !path.includes("/system-") &&
                    JSON.stringify(resource.properties["nodeLocations"]) === JSON.stringify([zone]),
            );
        await this.cloud.update(pool!.path, (now) => ({
            ...now,
            status: { ...now.status, state: "STOPPING" },
        }));
        await eventually(`the pool of ${zone} to go`, 300, () =>
            Promise.resolve(this.cloud.read(pool!.path) === undefined),
        );
    }

    public async refresh(): Promise<void> {
        succeeded(await this.stack.refresh());
    }

    /** Deletes the state of the stack, so that the next update belongs to a new stack. */
    public async forget(): Promise<void> {
        await this.stack.reset();
    }

    /** Creates the table of the workload, as the application's user. */
    public async prepare(): Promise<void> {
        await this.readPassword();
        await this.client.prepare(await this.namespace.serviceIp(NAME));
    }

    /** Reads the password from the outputs, as an application does. */
    private async readPassword(): Promise<void> {
        const { connection } = await this.stack.outputs();
        this.client = this.subject.client(new URL(connection as string).password);
    }

    private async hosts() {
        const [write, read] = await Promise.all(
            [NAME, `${NAME}-read`].map((name) => this.namespace.serviceIp(name)),
        );
        return { write: write!, read: read! };
    }

    /** Runs `action` while a client writes and reads. `lost` contains the ids of acknowledged rows that are missing afterwards. */
    public async under(action: () => Promise<unknown>): Promise<Report & { lost: number[] }> {
        const report = await Workload.during(this.client, await this.hosts(), action);
        const there = new Set(await this.ids());
        return { ...report, lost: report.ids.filter((id) => !there.has(id)) };
    }

    /** Ids of all rows, read through a new connection. */
    public async ids(): Promise<number[]> {
        await this.readPassword();
        const session = await this.client.connect(await this.namespace.serviceIp(NAME));
        try {
            return await session.ids();
        } finally {
            await session.close();
        }
    }

    /** Size of a member's file system in GiB, as the member sees it. */
    public async sizeOf(member: string): Promise<number> {
        return (await this.namespace.diskSizes()).get(member)!;
    }

    /** The zones of the nodes that are reserved for members. */
    public async memberNodes(): Promise<string[]> {
        const output = await kubectl([
            ...["get", "nodes", "-l", `quorum.dev/members=${NAME}`],
            ...[
                "-o",
                "jsonpath={range .items[*]}{.metadata.labels.topology\\.kubernetes\\.io/zone}{'\\n'}{end}",
            ],
        ]);
        return output.split("\n").filter(Boolean).sort();
    }
}

/** Opens a stack before the tests of a file, and removes it after them. */
export function openGoogleStack(subject: CloudSubject = postgresql): GoogleStack {
    const google = new GoogleStack(subject);
    beforeAll(() => google.open());
    afterAll(() => google.close());
    return google;
}

/** Registers the first tests of a stack: an update creates everything that the database needs, and a second update changes nothing. */
export function formsDatabase(google: GoogleStack, lack?: string): void {
    const test = testUnless(lack);
    test("a stack creates its Kubernetes cluster, nodes in three zones, a disk for each member, and a database that works", async () => {
        await google.up();
        await google.namespace.ready(3);
        expect(await google.memberNodes()).toEqual(["sandbox-a", "sandbox-b", "sandbox-c"]);
        await google.prepare();
        const report = await google.under(() => Promise.resolve());
        expect(report).toMatchObject({ failed: 0, lost: [] });
        expect(report.acknowledged).toBeGreaterThan(10);
    });

    test("a second update with the same configuration changes nothing", async () => {
        const { output } = await google.up();
        expect(output).toMatch(/Resources:\n\s+\d+ unchanged\n/);
    });
}
