// The rotation of passwords in a running cluster, by the real jobs with stand-ins for the programs (script-pod.ts): the order of the steps,
// and the state after a job that dies at any point. test/engines/rotation.test.ts shows that MySQL and PostgreSQL treat the statements as
// assumed here.
import { describe, expect, test, vi } from "vitest";
import { play } from "./mysql-scripts.js";
import { PASSWORD, runScript } from "./script-pod.js";
import type { Answer, Call, World } from "./script-pod-programs.js";

vi.setConfig({ testTimeout: 180_000 });

const MEMBERS = ["orders-a-0", "orders-b-0", "orders-c-0"];
const RECORD = {
    "quorum.dev/cluster-id": "1",
    "quorum.dev/members": MEMBERS.join(","),
    "quorum.dev/rotate": "2",
};

/** Form of the new passwords. Servers that require a character of each kind accept it. */
const MADE = /^[A-Za-z0-9]{28}-Aa1$/;

/** The cluster's Secret as the API server keeps it. */
class Secret {
    public version = 1;
    public writes = 0;
    public constructor(public readonly data: Record<string, string>) {}

    public answer({ program, args, input }: Call): Answer | undefined {
        if (program !== "curl" || !args.at(-1)!.includes("/secrets/orders-credentials")) return;
        if (args.includes("PATCH")) {
            const { metadata, data } = JSON.parse(input) as {
                metadata: { resourceVersion: string };
                data: Record<string, string>;
            };
            if (metadata.resourceVersion !== `${this.version}`) return http(409, {});
            for (const [key, value] of Object.entries(data)) {
                this.data[key] = Buffer.from(value, "base64").toString();
            }
            this.version += 1;
            this.writes += 1;
        }
        const encoded = Object.entries(this.data).map(([key, value]) => [key, btoa(value)]);
        const metadata = { resourceVersion: `${this.version}` };
        return http(200, { data: Object.fromEntries(encoded) as object, metadata });
    }
}
const http = (status: number, body: object): Answer => ({
    code: 0,
    out: `${JSON.stringify(body)}\n${status}`,
});

const run = (engine: string, own: World["own"], keys: readonly string[], over: object = {}) =>
    runScript({
        engine,
        script: "quorum/scripts/rotate.sh",
        world: { annotations: { ...RECORD }, statements: [], requests: [], own: own! },
        env: {
            SECRET: "orders-credentials",
            PASSWORDS: keys.map((key) => `${key}-password=32`).join(","),
            ROTATE: "2",
            QUORUM_PLAN: "rotate=2",
            TIMEOUT: "20",
            DATABASE: "app",
            QUORUM_DATABASE: "app",
            ...over,
        },
    });

describe("MySQL", () => {
    const ACCOUNTS = {
        root: "root",
        quorum: "admin",
        replication: "replication",
        clone: "clone",
        app: "app",
    } as const;
    const KEYS = Object.values(ACCOUNTS);

    /** Servers whose accounts have two passwords, the newest first. */
    class Cluster {
        public readonly secret = new Secret(
            Object.fromEntries(
                KEYS.flatMap((key) =>
                    ["", "servers."].map((part) => [`${part}${key}-password`, `${key}-of-1`]),
                ),
            ),
        );
        public readonly accounts = new Map<string, string[]>(
            Object.entries(ACCOUNTS).map(([user, key]) => [user, [`${key}-of-1`, `${key}-of-0`]]),
        );
        /** The password with which members replicate. Agents give them the newest one. */
        public channel = "replication-of-1";
        public readonly behind = new Set<string>();
        public changes = 0;
        /** The job's pod is lost after this many changes. */
        public life = Infinity;

        public readonly answer = (call: Call): Answer | undefined => {
            const before = this.changes + this.secret.writes;
            const said = this.secret.answer(call) ?? this.sql(call);
            const now = this.changes + this.secret.writes;
            return now > before && now === this.life ? { code: "killed" } : said;
        };

        private sql({ program, args, input, config }: Call): Answer | undefined {
            if (program !== "mysql") return undefined;
            const [, user, password] = /user=(\w+)\npassword=(\S+)/.exec(config)!;
            const host = /--host=([\w-]+)/.exec(args.join(" "))![1]!;
            const known = this.accounts.get(user!)!;
            if (
                !known.includes(password!) ||
                (this.behind.has(host) && !/-of-1$/.test(password!))
            ) {
                return { code: 1, error: "ERROR 1045 (28000): Access denied\n" };
            }
            if (input.includes("user_password")) return { code: 0, out: `${this.channel}\n` };
            if (input.includes("super_read_only")) return { code: 0, out: "0\n" };
            if (input.startsWith("ALTER USER")) {
                const [, replaced] = /REPLACE '([^']+)'/.exec(input)!;
                if (replaced !== known[0]) {
                    return { code: 1, error: "ERROR 3891 (HY000): Incorrect current password.\n" };
                }
                const each =
                    /'?(\w+)'?@\S+ IDENTIFIED BY '([\w-]{32})'( REPLACE '\S+')? RETAIN CURRENT PASSWORD/g;
                for (const [, name, next] of input.matchAll(each)) {
                    this.accounts.set(name!, [next!, this.accounts.get(name!)![0]!]);
                }
                this.changes += 1;
            }
            return { code: 0, out: "1\n" };
        }

        /** True if all servers accept the passwords in the Secret. */
        public letsPodsIn(): boolean {
            return Object.entries(ACCOUNTS).every(([user, key]) =>
                this.accounts.get(user)!.includes(this.secret.data[`${key}-password`]!),
            );
        }
        public passwords(): string[] {
            return [...this.accounts.values()].flat();
        }
    }
    const rotate = (cluster: Cluster, over = {}) => run("mysql", cluster.answer, KEYS, over);

    test("gives every account a new password beside the previous one, and then writes it to the Secret", async () => {
        const cluster = new Cluster();
        const { exitCode, output } = await rotate(cluster);
        expect(output).toContain("done: the passwords are those of number 2");
        expect(exitCode).toBe(0);
        for (const [user, key] of Object.entries(ACCOUNTS)) {
            const [newest, before] = cluster.accounts.get(user)!;
            expect(newest).toMatch(MADE);
            expect(before).toBe(`${key}-of-1`);
            expect(cluster.secret.data[`${key}-password`]).toBe(newest);
        }
        expect(new Set(cluster.passwords()).size).toBe(10);
        expect(cluster.secret.data["rotated"]).toBe("2");
        for (const password of cluster.passwords()) expect(output).not.toContain(password);

        const again = await rotate(cluster);
        expect(again.exitCode).toBe(0);
        expect([cluster.changes, cluster.secret.writes]).toEqual([1, 2]);
    });

    test.each([1, 2, 3])(
        "accepts every password in use if the job dies after change %i, and the next job completes the rotation",
        async (life) => {
            const cluster = new Cluster();
            cluster.life = life;
            expect((await rotate(cluster)).exitCode).not.toBe(0);
            expect(cluster.changes + cluster.secret.writes).toBe(life);
            expect(cluster.letsPodsIn()).toBe(true);
            const { exitCode } = await rotate(cluster);
            expect(exitCode).toBe(0);
            expect(cluster.changes).toBe(1);
            expect(cluster.letsPodsIn()).toBe(true);
            expect(cluster.accounts.get("app")![1]).toBe("app-of-1");
            expect(cluster.secret.data["app-password"]).toBe(cluster.accounts.get("app")![0]);
        },
    );

    test("starts from the passwords that the servers have, whatever was edited in the Secret", async () => {
        const cluster = new Cluster();
        for (const key of KEYS) {
            cluster.secret.data[`servers.${key}-password`] = `${key}-of-1`;
            cluster.secret.data[`${key}-password`] = "hunter2";
        }
        const { exitCode } = await rotate(cluster);
        expect(exitCode).toBe(0);
        expect(cluster.letsPodsIn()).toBe(true);
        for (const key of KEYS) {
            expect(cluster.secret.data[`servers.${key}-password`]).toBe(
                cluster.secret.data[`${key}-password`],
            );
        }
    });

    test("keeps a password with which a member still replicates", async () => {
        const cluster = new Cluster();
        cluster.channel = "replication-of-0";
        const { exitCode, output } = await rotate(cluster, { TIMEOUT: "2" });
        expect(exitCode).toBe(1);
        expect(output).toContain("REFUSED: orders-a-0 does not replicate with the newest password");
        expect([cluster.changes, cluster.secret.writes]).toEqual([0, 0]);
    });

    test("gives pods no password that a member behind does not know yet", async () => {
        const cluster = new Cluster();
        cluster.behind.add("orders-c-0");
        const { exitCode, output } = await rotate(cluster, { TIMEOUT: "3" });
        expect(exitCode).toBe(1);
        expect(output).toContain("REFUSED: orders-c-0 does not take the new passwords");
        expect(cluster.secret.data["app-password"]).toBe("app-of-1");
        expect(cluster.letsPodsIn()).toBe(true);
    });

    test("is not changed by a job that is out of date", async () => {
        const cluster = new Cluster();
        const { exitCode } = await rotate(cluster, { ROTATE: "1", QUORUM_PLAN: "rotate=1" });
        expect(exitCode).toBe(1);
        expect([cluster.changes, cluster.secret.writes]).toEqual([0, 0]);
    });
});

describe("PostgreSQL", () => {
    const KEYS = ["superuser", "replication", "rewind", "admin", "patroni", "app"];

    test("gets all new passwords with one write to the Secret, and the job waits until the leader accepts them", async () => {
        const secret = new Secret({ "app-password": "before" });
        let asked = 0;
        let life = 1;
        const own = (call: Call): Answer | undefined => {
            const before = secret.writes;
            const said = secret.answer(call);
            if (secret.writes > before && secret.writes === life) return { code: "killed" };
            if (said ?? call.program !== "psql") return said;
            return (asked += 1) < 3 ? { code: 2 } : { code: 0, out: "1\n" };
        };
        expect((await run("postgresql", own, KEYS)).exitCode).not.toBe(0);
        const passwords = KEYS.map((key) => secret.data[`${key}-password`]!);
        for (const password of passwords) expect(password).toMatch(MADE);
        expect(new Set(passwords).size).toBe(KEYS.length);
        expect(secret.data["rotated"]).toBe("2");

        life = Infinity;
        const { exitCode, output } = await run("postgresql", own, KEYS);
        expect(exitCode).toBe(0);
        expect([secret.writes, asked]).toEqual([1, 3]);
        for (const password of passwords) expect(output).not.toContain(password);
    });

    const leads = (rotated: string, world: World, role = "primary") =>
        runScript({
            engine: "postgresql",
            script: "quorum/scripts/lead.sh",
            args: ["on_role_change", role, "orders"],
            world,
            env: {
                QUORUM_MEMBER: "orders-b-0",
                HOSTNAME: "orders-b-0-0",
                QUORUM_POD_IP: "orders-b-0",
                QUORUM_DATABASE: "app",
            },
            credentials: { rotated },
            shorter: { INTERVAL: 1, LOOK_INTERVAL: 1, ROUTING_SECONDS: 0 },
            seconds: 12,
            isPatronis: true,
        });
    const worldOf = (): World => ({
        annotations: { ...RECORD },
        members: { "orders-b-0": { role: "leader", state: "running", identity: "1" } },
        address: "orders-b-0",
        statements: [],
        requests: [],
    });
    const given = ({ statements }: World) =>
        statements.filter((text) => text.includes("ALTER ROLE"));

    test("gives its accounts the passwords of the leader's pod, once, as verifiers", async () => {
        const world = worldOf();
        const { output } = await leads("2", world);
        expect(output).toContain("the accounts have the passwords of number 2");
        const [statement, ...more] = given(world);
        expect(more).toEqual([]);
        const roles = [...statement!.matchAll(/\('(\w+)', 'SCRAM-SHA-256\$/g)].map(([, to]) => to);
        expect(roles).toEqual(["postgres", "replication", "rewind", "quorum", "app"]);
        expect(statement).not.toContain(PASSWORD);
    });

    test("keeps its passwords while the leader's pod has older ones, and on followers", async () => {
        const [older, follower] = [worldOf(), worldOf()];
        await Promise.all([leads("1", older), leads("2", follower, "replica")]);
        expect([given(older), given(follower)]).toEqual([[], []]);
    });
});

describe("status names passwords that were edited in the Secret, and how to get new ones", () => {
    const credentials = {
        "app-password": "theirs",
        "written/app-password": "hunter2",
        "replication-password": "same",
        "written/replication-password": "same",
        rotated: "3",
    };
    const SAID =
        /^Secret \w+-credentials has passwords that were edited by hand: app-password\. .*quorum:credentials\.rotate 4; pulumi up$/m;

    test("PostgreSQL", async () => {
        const { exitCode, output } = await runScript({
            engine: "postgresql",
            script: "quorum/scripts/status.sh",
            world: { annotations: { ...RECORD }, statements: [], requests: [] },
            credentials,
            env: {},
        });
        expect(output).toMatch(SAID);
        expect(output).not.toMatch(/hunter2|theirs/);
        expect(exitCode).toBe(0);
    });

    test("MySQL", async () => {
        const { exitCode, log } = await play({
            script: "status.sh",
            replication: "group",
            record: { "cluster-id": "1", members: "my-a-0" },
            answers: [],
            files: Object.fromEntries(
                Object.entries(credentials).map(([name, text]) => [
                    `quorum/credentials/${name}`,
                    text,
                ]),
            ),
        });
        expect(log).toMatch(SAID);
        expect(log).not.toMatch(/hunter2|theirs/);
        expect(exitCode).toBe(0);
    });
});
