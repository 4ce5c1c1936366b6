// Faults of the database under two API servers. After each one, the caches of both must equal Kine's table, without a person.
import { execa } from "execa";
import { randomBytes } from "node:crypto";
import { expect } from "vitest";
import { type ApiServer, startApiServer } from "../../../sandbox/cluster/bare-control-plane.js";
import { datastoreOf, kineOutput } from "../../../sandbox/kine.js";
import { SEED } from "../../harness/depth.js";
import { quorum } from "../../harness/pods/command.js";
import type { Journey, Step } from "../../harness/pods/journey.js";
import { kineInstances } from "../../harness/pods/kine-instances.js";
import { eventually, processesOf } from "../../harness/pods/kubernetes.js";
import { sleep } from "../../harness/pods/workload.js";
import { Random } from "../../simulation/driver/random.js";

const PATH = "/api/v1/namespaces/default/configmaps";
const PREFIX = "/registry/configmaps/default/";
/** The time from the end of a fault until the caches must be right. */
const SECONDS = 30;
/** Objects of 100 kB, so that a list takes long enough to be cut off. */
const LARGE = 100;

const OBJECTS = `SELECT CONCAT(name, ' ', id) FROM kine WHERE deleted = 0 AND id IN (
    SELECT MAX(id) FROM kine WHERE name LIKE '${PREFIX}%' GROUP BY name)`;

/** `dump` and `load` are the commands of docs/kine.md. */
const DIALECTS = {
    postgresql: {
        query: (text: string) => ["--dbname=kine", "-At", "--command", text],
        endLists: `SELECT pg_terminate_backend(pid) FROM pg_stat_activity WHERE usename = 'kine' AND state = 'active' AND query ~ 'ikv_name'`,
        endAll: "SELECT pg_terminate_backend(pid) FROM pg_stat_activity WHERE usename = 'kine'",
        dump: `echo 'BEGIN; SET ROLE kine;'
            PATH=$(dirname $(readlink /proc/$(head -1 /quorum/data/pgdata/postmaster.pid)/exe)):$PATH pg_dump -h /run/postgresql -U postgres --clean --if-exists --no-owner --no-privileges kine &&
            echo 'COMMIT;'`,
        load: ["--dbname=kine", "--set=ON_ERROR_STOP=1"],
    },
    mysql: {
        query: (text: string) => ["--root", "-NB", "--force", "kine", "--execute", text],
        endLists: `SELECT CONCAT('KILL ', id, ';') FROM performance_schema.processlist WHERE user = 'kine' AND info LIKE '%ORDER BY k.name%'`,
        endAll: "SELECT CONCAT('KILL ', id, ';') FROM performance_schema.processlist WHERE user = 'kine'",
        dump: `echo 'CREATE DATABASE IF NOT EXISTS imported; USE imported;'
            MYSQL_PWD=$(cat /quorum/credentials/root-password) mysqldump -uroot -S /run/mysqld/mysqld.sock --single-transaction --set-gtid-purged=OFF --skip-triggers --hex-blob kine kine &&
            echo 'DROP TABLE IF EXISTS kine.kine; RENAME TABLE kine TO kine.kine; DROP DATABASE imported;'`,
        load: [],
    },
};

class Scene {
    private readonly dialect;

    public constructor(
        private readonly journey: Journey,
        private readonly servers: readonly ApiServer[],
        private readonly random: Random,
    ) {
        this.dialect = DIALECTS[journey.subject.engine as keyof typeof DIALECTS];
    }

    public readonly faults = {
        // Writes that give up then stay visible on the primary, and no replica has them.
        "a primary that reaches only Kine": async () => {
            const { namespace } = this.journey;
            const leader = await this.journey.leader();
            const [pid] = await processesOf(
                (await namespace.members()).get(leader)!,
                "postgres|mysqld",
            );
            const kine = (await kineInstances(namespace)).map(({ status }) => status.podIP!).join();
            const rules = `table ip cut {
                chain in { type filter hook input priority 0; iifname "eth0" ip saddr != { ${kine} } drop; }
                chain out { type filter hook output priority 0; oifname "eth0" ip daddr != { ${kine} } drop; }
            }`;
            const nft = (input: string) =>
                execa("ip", ["netns", "exec", "cut", "nft", "-f", "-"], { input });
            await execa("ip", ["netns", "attach", "cut", `${pid!}`]);
            try {
                await nft(rules);
                await sleep(this.random.between(8000, 16_000));
            } finally {
                await nft("delete table ip cut");
                await execa("ip", ["netns", "delete", "cut"]);
            }
        },
        // The first ending makes the API servers list.
        "connections that end during lists": async () => {
            await this.end(this.dialect.endAll);
            const end = Date.now() + this.random.between(3000, 8000);
            while (Date.now() < end) await this.end(this.dialect.endLists);
        },
        "a restore to an earlier time": async () => {
            const { journey, dialect } = this;
            const input = await journey.inside(await journey.leader(), "bash", "-c", dialect.dump);
            await sleep(this.random.between(500, 3000));
            const load = ["sql", journey.name, "--admin", "--", ...dialect.load];
            const { exitCode, all } = await quorum(load, { input });
            expect([exitCode, /ERROR.*/.exec(all)?.[0]]).toEqual([0, undefined]);
        },
    };

    /** Creates, changes and deletes ConfigMaps by both API servers while `work` runs. Clients give up after a second. */
    public async underWrites(work: () => Promise<void>): Promise<void> {
        let isOver = false;
        const writers = [...this.servers, ...this.servers].map(async ({ request }) => {
            while (!isOver) {
                const name = `small-${this.random.between(0, 200)}`;
                const body = { metadata: { name }, data: { time: `${Date.now()}` } };
                const method = this.random.oneOf(["POST", "POST", "PUT", "DELETE"] as const)!;
                const path = `${PATH}${method === "POST" ? "" : `/${name}`}?timeout=1s`;
                await request({ method, path, ...(method !== "DELETE" && { body }) }).catch(
                    () => undefined,
                );
                await sleep(40);
            }
        });
        await work().finally(() => (isOver = true));
        await Promise.all(writers);
    }

    /** Waits until both caches have a new object, and equal the table. */
    public async agrees(name: string): Promise<void> {
        const body = { metadata: { name } };
        const differences = async () => {
            await this.servers[0]!.request({
                method: "POST",
                path: `${PATH}?timeout=2s`,
                body,
            }).catch(() => undefined);
            const stored = (await this.query(OBJECTS))
                .split("\n")
                .map((line) => line.replace(PREFIX, ""));
            const caches = await Promise.all(this.servers.map((server) => cacheOf(server)));
            return [
                ...(stored.some((line) => line.startsWith(`${name} `)) ? [] : ["no write"]),
                ...caches.flatMap((cache) => [...cache.symmetricDifference(new Set(stored))]),
            ];
        };
        await expect.poll(differences, { timeout: SECONDS * 1000, interval: 500 }).toEqual([]);
    }

    private async query(text: string): Promise<string> {
        return (
            await this.journey.admin(await this.journey.leader(), ...this.dialect.query(text))
        ).trim();
    }

    /** MySQL's query resolves to further statements. */
    private async end(sessions: string): Promise<void> {
        const output = await this.query(sessions);
        if (output.startsWith("KILL")) await this.query(output).catch(() => undefined);
    }
}

/** The name and the revision of each ConfigMap. With `resourceVersion=0` the API server does not ask its datastore. */
async function cacheOf({ request }: ApiServer): Promise<Set<string>> {
    const { items } = await request({ method: "GET", path: `${PATH}?resourceVersion=0` });
    return new Set(
        (items as { metadata: { name: string; resourceVersion: string } }[]).map(
            ({ metadata }) => `${metadata.name} ${metadata.resourceVersion}`,
        ),
    );
}

export const seededFaults = (count: number): Step => ({
    title: `two API servers list what the table has, within ${SECONDS} s after each of ${count} faults (seed ${SEED})`,
    run: (journey) =>
        journey.withoutWriter(async () => {
            const datastore = await datastoreOf(kineOutput(await journey.outputs())!);
            await using one = await startApiServer(datastore);
            await using other = await startApiServer(datastore);
            for (let number = 0; number < LARGE; number++) {
                const data = { text: randomBytes(50_000).toString("hex") };
                const body = { metadata: { name: `large-${number}` }, data };
                await one.request({ method: "POST", path: PATH, body });
            }
            const scene = new Scene(journey, [one, other], new Random(SEED));
            const faults = Object.entries(scene.faults);
            for (let number = 0; number < count; number++) {
                const [what, fault] = faults[number % faults.length]!;
                await scene.underWrites(fault);
                const end = Date.now();
                await scene.agrees(`after-${number}`);
                console.log(`${what}: both agree after ${Date.now() - end} ms`);
                await eventually("the members", 120, () => journey.ready().then(() => true));
            }
        }),
});
