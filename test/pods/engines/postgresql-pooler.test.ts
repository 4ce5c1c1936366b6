// The add-on pooler on real pods: clients that write and read through it lose no transaction and no connection while the primary moves as
// planned. When the primary loses power, transactions fail as without a pooler, and the pool recovers.
import { afterAll, beforeAll, expect, test } from "vitest";
import { ensureSandbox, kubeconfigPath, zoneDown, zoneUp } from "../../../sandbox/index.js";
import { imageFor } from "../../../sandbox/images/index.js";
import { eventually, Namespace } from "../../harness/pods/kubernetes.js";
import { primaryByLabel } from "../../harness/pods/patroni.js";
import { postgresqlClient } from "../../harness/pods/postgresql-client.js";
import {
    clear,
    discard,
    LOCAL_STORAGE,
    Stack,
    succeeded,
    type Config,
} from "../../harness/pods/stack.js";
import {
    compare,
    sleep,
    Workload,
    type EngineClient,
    type Hosts,
    type Report,
} from "../../harness/pods/workload.js";

const CLUSTER = "pooled";
/** Number of clients that run at the same time. Each has a connection for writes and one for reads. */
const CLIENTS = 4;
/** Time limit of a request, in milliseconds. It is long, because transactions wait in the pooler while the primary moves. */
const PATIENCE = 30_000;

const image = imageFor("postgresql")!;
let config: Config = {
    name: CLUSTER,
    zones: ["a", "b", "c"],
    replicas: 3,
    engine: "postgresql",
    version: "18",
    image,
    resources: { cpu: "100m", memory: "512Mi" },
    storage: LOCAL_STORAGE,
    addons: ["pooler"],
    pooler: { image: imageFor("pooler")! },
};

const namespace = new Namespace(CLUSTER);
let stack: Stack;
let client: EngineClient;
let hosts: Hosts;

beforeAll(async () => {
    await ensureSandbox(["postgresql", "pooler"]);
    stack = await Stack.open(`test-${CLUSTER}`, kubeconfigPath());
    await clear(stack, namespace);
    succeeded(await stack.up(config));
    const password = await namespace.secret(`${CLUSTER}-credentials`, "app-password");
    client = postgresqlClient(password, "app", "app", PATIENCE);
    hosts = {
        write: await namespace.serviceIp(`${CLUSTER}-pooler`),
        read: await namespace.serviceIp(`${CLUSTER}-pooler-read`),
    };
    await client.prepare(hosts.write);
});

afterAll(async () => {
    await discard(stack, namespace);
});

test.each<[string, Config]>([
    ["the primary moves", { primary: `${CLUSTER}-c-0` }],
    ["a setting restarts every server", { settings: { max_connections: "120" } }],
    ["every member is upgraded", { image: `${image}-r1` }],
    ["two members join, and one of them leads", { replicas: 5, primary: `${CLUSTER}-b-1` }],
    ["two members leave, the primary among them", { replicas: 3, primary: `${CLUSTER}-a-0` }],
])("no transaction fails while %s", async (what, change) => {
    config = { ...config, ...change };
    const workloads = Array.from({ length: CLIENTS }, () => Workload.start(client, hosts));
    await sleep(500);
    const result = await stack.up(config);
    await sleep(1000);
    const reports = await Promise.all(workloads.map((workload) => workload.stop()));
    succeeded(result);
    // If no primary is configured, any member may lead after an upgrade.
    if (change["primary"] !== undefined)
        expect(await primaryByLabel(namespace)).toBe(change["primary"]);

    const sum = (of: (report: Report) => number) =>
        reports.reduce((total, report) => total + of(report), 0);
    const longest = (of: (report: Report) => number) => Math.round(Math.max(...reports.map(of)));
    console.log(
        `${what}: ${sum(({ acknowledged }) => acknowledged)} writes; longest wait ` +
            `${longest(({ longestGap }) => longestGap)} ms, of reads ${longest(({ longestReadGap }) => longestReadGap)} ms`,
    );
    expect(reports.flatMap(({ failures }) => failures)).toEqual([]);
    expect(sum(({ failedReads }) => failedReads)).toBe(0);
    const ids = reports.flatMap((report) => report.ids);
    expect(await compare(client, hosts.write, ids)).toEqual({ lost: [], doubled: [] });
});

test("a full pool serves again while the former primary has no power", async ({
    onTestFinished,
}) => {
    // Each instance has two connections for writes.
    succeeded(
        await stack.up({ ...config, pooler: { image: imageFor("pooler")!, connections: 8 } }),
    );
    const workloads = Array.from({ length: 2 * CLIENTS }, () => Workload.start(client, hosts));
    await sleep(2000);
    await zoneDown("a");
    onTestFinished(() => zoneUp("a"));
    const reports = await Promise.all(workloads.map((workload) => workload.stop()));
    const ids = reports.flatMap((report) => report.ids);
    await eventually("the rows, through the pooler", 150, async () => {
        expect(await compare(client, hosts.write, ids)).toEqual({ lost: [], doubled: [] });
        return true;
    });
});
