// Disks that grow before they are full. Real: the servers, the file systems, Kubernetes with its admission policy, and the kubelet's part
// of a growth. The storage driver is the sandbox's imitation of Google's. The tests do not prove how long a real cloud takes.
import { randomBytes } from "node:crypto";
import pg from "pg";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { GIB, MIB } from "../../../components/specification/quantity.js";
import { ensureSandbox, kubeconfigPath, ON_CLOUD, stopSandbox } from "../../../sandbox/index.js";
import { makeCluster, nodesOfPool, writePool } from "../../../sandbox/test/cluster/cloud.js";
import { status } from "../../harness/pods/command.js";
import { Namespace } from "../../harness/pods/kubernetes.js";
import { openConnection } from "../../harness/pods/mysql-client.js";
import { type Config, Stack, succeeded } from "../../harness/pods/stack.js";
import type { Subject } from "../../harness/pods/subject.js";
import { mysqlGroup, postgresql } from "../../harness/pods/subjects.js";
import { sleep } from "../../harness/pods/workload.js";

interface Client {
    /** Resolves to the first value of the answer. */
    readonly query: (sql: string) => Promise<unknown>;
    readonly close: () => unknown;
}

interface GrowingSubject extends Subject {
    readonly disk: string;
    /** The statements that create a table without compression. */
    readonly table: string;
    readonly connect: (host: string, password: string) => Promise<Client>;
}

const SUBJECTS: readonly GrowingSubject[] = [
    {
        ...postgresql,
        disk: "/quorum/data",
        table: "CREATE TABLE bulk (id int PRIMARY KEY, payload text STORAGE EXTERNAL)",
        connect: async (host, password) => {
            const ssl = { rejectUnauthorized: false };
            const client = new pg.Client({ host, user: "app", database: "app", password, ssl });
            await client.on("error", () => undefined).connect();
            return {
                query: async (text) =>
                    (await client.query({ text, rowMode: "array" })).rows[0]?.[0] as unknown,
                close: () => client.end(),
            };
        },
    },
    {
        ...mysqlGroup,
        disk: "/var/lib/mysql",
        table: "CREATE TABLE bulk (id int PRIMARY KEY, payload longtext)",
        connect: async (host, password) => {
            const connection = await openConnection(host, password, { rowsAsArray: true });
            connection.on("error", () => undefined);
            return {
                query: async (sql) => ((await connection.query(sql))[0] as unknown[][])[0]?.[0],
                close: () => connection.destroy(),
            };
        },
    },
];

const ZONES = ["sandbox-a", "sandbox-b", "sandbox-c"];
const FIRST_SIZE = GIB;
/** Each row has 1 MiB. */
const ROWS = (3 * FIRST_SIZE) / MIB;
/** The client writes a fifth of the disk in this time. A growth takes up to 20 s in an idle sandbox: 5 s for the agent, 15 s for the kubelet. */
const FIFTH_SECONDS = 50;

describe.each(SUBJECTS)("$title", (subject) => {
    const { engine, image, container, cluster, disk } = subject;
    const [namespace, ofCopy] = [new Namespace(cluster), new Namespace("copy")];
    const first = `${cluster}-sandbox-a-0`;
    const replicas = subject.scale.again === 5 ? 5 : 4;
    let stack: Stack;
    let copy: Stack;
    let config: Config = {
        ...{ name: cluster, engine, image, ...subject.config },
        ...{ zones: ZONES, spread: "preferred", storage: { size: "1Gi", maxSize: "5Gi" } },
    };

    async function up(change: Config, ...options: string[]): Promise<string> {
        config = { ...config, ...change };
        const result = await stack.up(config, ...options);
        succeeded(result);
        return result.output;
    }
    /** `REQUEST/CAPACITY` of each claim, by the members' names. */
    const claims = async (of = namespace) =>
        (
            await of.kubectl(
                ...["get", "pvc", "--output"],
                "jsonpath={range .items[*]}{.spec.resources.requests.storage}/{.status.capacity.storage} {end}",
            )
        )
            .trim()
            .split(" ");
    const all = (count: number, size: string) => Array<string>(count).fill(`${size}/${size}`);
    const patience = { timeout: 180_000, interval: 3000 };
    const pods = async () =>
        [...(await namespace.members()).values()].map(({ metadata }) => metadata.uid);
    const shell = (member: string, script: string) =>
        namespace.inside(member, container, "bash", "-c", `cd ${disk} && ${script}`);
    /**
     * Fills a disk to 88 % by one file, unless its data takes more. An earlier file is truncated: XFS frees a deleted one in the
     * background, and `df` would still count it.
     */
    const fill = (member: string) =>
        shell(
            member,
            ": >filler; read -r used free < <(df --block-size=1 --output=used,avail . | tail -n 1); more=$(((used + free) * 88 / 100 - used)); " +
                "((more <= 0)) || fallocate --length $more filler",
        );
    async function connect(of: Namespace, host: string): Promise<Client> {
        return subject.connect(host, await of.secret(`${of.name}-binding`, "password"));
    }
    /** The number of complete rows on a member. */
    async function rowsOn(of: Namespace, member: string): Promise<number> {
        const client = await connect(of, (await of.members()).get(member)!.status.podIP!);
        const count = `SELECT count(*) FROM bulk WHERE octet_length(payload) = ${MIB}`;
        return Number(await client.query(count).finally(client.close));
    }

    beforeAll(async () => {
        await stopSandbox();
        await ensureSandbox([engine], undefined, ON_CLOUD);
        await makeCluster();
        for (const zone of ZONES) await writePool(zone, { nodeLocations: [zone], nodeCount: 1 });
        for (const zone of ZONES) await nodesOfPool(zone);
        stack = await Stack.open("test-growth", kubeconfigPath());
        copy = await Stack.open("test-growth-copy", kubeconfigPath());
    });
    afterAll(async () => {
        await stopSandbox();
        for (const each of [stack, copy]) await each.remove();
    });

    test("a client writes three times the first size of a disk, and no write fails", async () => {
        expect(await up({})).toContain("each disk grows by itself when it is 80 % full, up to 5Gi");
        expect(await claims()).toEqual(all(3, "1Gi"));
        const before = await pods();
        const client = await connect(namespace, await namespace.serviceIp(cluster));
        await client.query(subject.table);
        const began = Date.now();
        let longest = 0;
        // The client has one connection and repeats nothing, so an error or a failover fails the test. It never looks at the disks.
        for (let id = 0; id < ROWS; id++) {
            const start = Date.now();
            const text = randomBytes(512).toString("hex");
            await client.query(`INSERT INTO bulk VALUES (${id}, repeat('${text}', 1024))`);
            const took = Date.now() - start;
            longest = Math.max(longest, took);
            await sleep((5000 * FIFTH_SECONDS * MIB) / Math.max(FIRST_SIZE, id * MIB) - took);
        }
        await client.close();
        console.log(`${ROWS} MiB in ${(Date.now() - began) / 1000} s, slowest write ${longest} ms`);
        console.log(await namespace.kubectl("logs", `${first}-0`, "--container", "agent"));
        for (const member of (await namespace.members()).keys()) {
            await expect.poll(() => rowsOn(namespace, member), patience).toBe(ROWS);
        }
        expect(await pods()).toEqual(before);
    });

    test("the claims stop at their limit, and the status says so", async () => {
        const members = [...(await namespace.members()).keys()];
        for (const member of members) await fill(member);
        await expect.poll(() => claims(), patience).toEqual(all(3, "5Gi"));
        for (const member of members) await fill(member);
        await expect
            .poll(() => status(namespace), patience)
            .toMatch(/has reached its limit: .* quorum:storage.maxSize 8Gi; pulumi up/);
        await sleep(15_000);
        expect(await claims()).toEqual(all(3, "5Gi"));
    });

    test("pulumi up --refresh keeps the sizes, and the next update changes nothing", async () => {
        await up({}, "--refresh");
        expect(await up({})).toMatch(/Resources:\n\s+\d+ unchanged\n/);
        expect(await claims()).toEqual(all(3, "5Gi"));
    });

    test("a new member gets the larger size, and all rows", async () => {
        expect(await up({ replicas })).toContain(
            "gets 5Gi, because another member's disk has grown",
        );
        await namespace.ready(replicas);
        expect(await claims()).toEqual(all(replicas, "5Gi"));
        expect(await rowsOn(namespace, `${cluster}-sandbox-a-1`)).toBe(ROWS);
        await up({ replicas: 3 });
    });

    test("the remedy of the status lets the disks grow again, and restarts no member", async () => {
        const before = await pods();
        // Checkpoints have removed logs since the disks were filled.
        for (const member of (await namespace.members()).keys()) await fill(member);
        await up({ storage: { size: "1Gi", maxSize: "8Gi" } });
        await expect.poll(() => claims(), patience).toEqual(all(3, "7Gi"));
        await expect.poll(() => status(namespace), patience).not.toContain("The disk of");
        expect(await pods()).toEqual(before);
    });

    test("a claim that was enlarged by hand keeps its size when storage.size is raised", async () => {
        const larger = { spec: { resources: { requests: { storage: "12Gi" } } } };
        await namespace.kubectl("patch", "pvc", first, "--patch", JSON.stringify(larger));
        const output = await up({ storage: { size: "9Gi" } }, "--refresh");
        expect(output).toContain(`disks grow in place, except for those of ${first}, whose claims`);
        await expect.poll(() => claims(), patience).toEqual([...all(1, "12Gi"), ...all(2, "9Gi")]);
    });

    test("a copy with the first configuration gets disks that hold the data", async () => {
        for (const member of (await namespace.members()).keys())
            await shell(member, "rm -f filler");
        const consent = `reader.quorum.dev/${ofCopy.name}=true`;
        await namespace.kubectl("annotate", "secret", `${cluster}-credentials`, consent);
        const storage = { size: "1Gi", maxSize: "5Gi" };
        const origin = { cluster };
        const count = subject.scale.again === 5 ? 3 : 2;
        succeeded(
            await copy.up({ ...config, name: ofCopy.name, replicas: count, storage, origin }),
        );
        expect(await claims(ofCopy)).toEqual(all(count, "5Gi"));
        expect(await rowsOn(ofCopy, "copy-sandbox-b-0")).toBe(ROWS);
    });
});
