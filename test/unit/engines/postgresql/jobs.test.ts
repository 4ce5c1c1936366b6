// The check before members are restarted, and the jobs for new passwords and for Kine's database.
import { execFileSync } from "node:child_process";
import { createHash, createHmac, pbkdf2Sync } from "node:crypto";
import { describe, expect, test } from "vitest";
import { verifierOf } from "../../../../components/engines/postgresql/pod/accounts.js";
import { prepareKine } from "../../../../components/engines/postgresql/pod/jobs/kine.js";
import { rotate } from "../../../../components/engines/postgresql/pod/jobs/rotation.js";
import { upgradeCheckVerbs } from "../../../../components/engines/postgresql/pod/jobs/upgrade-check.js";
import { Passwords } from "../../../../components/pod/jobs/passwords.js";
import { runUpgradeCheck } from "../../../../components/pod/jobs/upgrade-check.js";
import { decoded, type KubernetesObject } from "../../../../components/pod/kubernetes.js";

import type { RecordValues } from "../../pod/api.js";
import { A, B, C } from "../../pod/scene.js";
import { FORMED, ImitatedCluster, type Server, toolsThat } from "./imitation.js";

describe("the check before members are restarted", () => {
    interface Given {
        readonly record?: RecordValues;
        readonly servers?: ImitatedCluster["servers"];
        /** `null`: the application's database refuses the login. */
        readonly libraries?: readonly string[] | null;
        readonly mayBeAway?: string[];
        readonly mayLack?: string[];
    }

    async function check({
        record = FORMED,

        libraries = [],
        ...given
    }: Given = {}) {
        // The search for libraries is the real one, in a folder of the test.
        const tools = toolsThat(([, ...args]) =>
            execFileSync("bash", args.with(2, cluster.scene.folder("disk"))).toString(),
        );
        const cluster: ImitatedCluster = new ImitatedCluster({ ...record, first: B }, tools);
        Object.assign(cluster.servers, given.servers);
        cluster.scene.mount("disk", { "pg_cron.so": "", "plpgsql.so": "" });
        cluster.sql = ({ text, login }) => {
            if (text.includes("pg_database")) return [{ name: "postgres" }, { name: "app" }];
            if (login.database !== "app") return [];
            if (!libraries) throw new Error("permission denied for database");
            return libraries.map((library) => ({ name: library }));
        };
        const { mayBeAway = [], mayLack = [] } = given;
        const job = cluster.scene.job({ timeout: 300, mayBeAway, own: { major: 18, mayLack } });
        return (
            await cluster.scene.ending(
                runUpgradeCheck(job, upgradeCheckVerbs(job, cluster.network())),
            )
        ).output;
    }
    const DONE = "done: the members may be restarted";

    test.each<[string, Given]>([
        ["all members lead or follow", {}],
        ["the first member to be restarted is away", { servers: { [B]: undefined } }],
        ["others are away, and that is allowed", { servers: { [C]: undefined }, mayBeAway: [C] }],
        [
            "the leader may be away, so that nobody names the libraries",
            { servers: { [A]: undefined }, mayBeAway: [A, B, C], libraries: null },
        ],
        ["the image has the libraries", { libraries: ["pg_cron", "$libdir/plpgsql"] }],
        ["it may lack them", { libraries: ["postgis-3"], mayLack: ["postgis-3"] }],
        ["they may stay unchecked", { libraries: null, mayLack: ["unchecked"] }],
    ])("passes if %s", async (_, given) => {
        expect(await check(given)).toContain(DONE);
    });

    test("needs the first member too if all stop together", async () => {
        const record = { ...FORMED, durability: "", leadership: undefined };
        expect(await check({ record })).toContain(DONE);
        expect(await check({ record, servers: { [B]: undefined } })).toContain(
            `REFUSED: all members would stop together, and none would lead before ${B} is back`,
        );
    });

    test.each<[string, Server | undefined]>([
        ["is away", undefined],
        ["does not stream", { is: "waiting" }],
        ["is far behind", { is: "streaming", lag: 17_000_000 }],
        [
            "streams in an earlier term",
            { is: "streaming", says: { stream: "quorum_1_orders_c_0" } },
        ],
    ])("refuses, and names a member that %s", async (_, server) => {
        const output = await check({ servers: { [C]: server } });
        expect(output).toMatch(
            /REFUSED: .* orders-c-0 \(neither leads nor follows the primary closely\)/,
        );
        expect(output).toContain(`quorum:allowChanges ["membersAway:${C}"]`);
    });

    test("refuses an image without the libraries that the databases use", async () => {
        const output = await check({ libraries: ["pg_cron", "$libdir/postgis-3", "timescaledb"] });
        expect(output).toContain(
            "REFUSED: the image has no library postgis-3, timescaledb, which the databases use",
        );
        expect(output).toContain('quorum:allowChanges ["image:postgis-3,timescaledb"]');
    });

    test("names a database that does not answer", async () => {
        expect(await check({ libraries: null })).toContain(
            'cannot read which libraries these databases use: "app".',
        );
    });
});

test("a verifier is that of its password (RFC 5802)", () => {
    const [, rounds, salt, stored, server] = /^SCRAM-SHA-256\$(\d+):(.+)\$(.+):(.+)$/.exec(
        verifierOf("sesame"),
    )!;
    const key = pbkdf2Sync("sesame", Buffer.from(salt!, "base64"), Number(rounds), 32, "sha256");
    const of = (name: string) => createHmac("sha256", key).update(name).digest();
    expect(stored).toBe(createHash("sha256").update(of("Client Key")).digest("base64"));
    expect(server).toBe(of("Server Key").toString("base64"));
});

test("new passwords get into the Secret by one write, also if the job runs again, and the job waits until the leader accepts them", async () => {
    const cluster = new ImitatedCluster(FORMED);
    const { scene } = cluster;
    scene.mount("certificates", { "ca.crt": "", "node.crt": "", "node.key": "" });
    scene.api.put("secrets", "orders-credentials", {
        data: { "servers.superuser-password": btoa("old"), "servers.app-password": btoa("old") },
    });
    const secret = () =>
        decoded(scene.api.get("secrets", "orders-credentials") as KubernetesObject<"secrets">);
    cluster.sql = ({ login }) => {
        const isNew =
            login.to === "member" && login.password === secret()["servers.superuser-password"];
        const isBehind = secret()["rotated"] === "2" && scene.clock.now() < 90;
        if (isBehind || !isNew) throw new Error("password authentication failed");
        return [];
    };
    const run = async () => {
        const job = scene.job({
            timeout: 60,
            number: "2",
            lengths: { "app-password": 32, "superuser-password": 32 },
            own: {},
        });
        return scene.ending(rotate(job, await Passwords.read(job), cluster.network()));
    };
    expect((await run()).output).toContain(
        "REFUSED: the leader does not take the new passwords yet",
    );
    expect((await run()).hasSucceeded).toBe(true);
    expect(scene.api.requests.filter((each) => each.startsWith("PATCH"))).toHaveLength(1);
    expect(secret()["rotated"]).toBe("2");
    expect(scene.output).not.toContain(secret()["app-password"]);
});

describe("Kine's job", () => {
    async function prepare(sql: ImitatedCluster["sql"]) {
        const cluster = new ImitatedCluster(FORMED);
        cluster.sql = (statement) =>
            statement.text.includes("pg_is_in_recovery") ? [{}] : sql(statement);
        const job = cluster.scene.job({
            timeout: 10,
            database: "ki_ne",
            user: "kine",
            own: {},
        });
        const ending = await cluster.scene.ending(
            prepareKine(job, "password-of-kine", cluster.network()),
        );
        const changes = cluster.statements.filter(({ text }) => /^(CREATE|ALTER ROLE)/.test(text));
        return {
            ...ending,
            changes: changes.map(({ login, text }) => `${login.user}: ${text.replace(/\$.*/, "")}`),
        };
    }
    const PASSWORD = `quorum: ALTER ROLE "kine" LOGIN PASSWORD 'SCRAM-SHA-256`;

    test("creates the user and the database", async () => {
        expect((await prepare(() => [])).changes).toEqual([
            'quorum: CREATE ROLE "kine"',
            PASSWORD,
            'quorum: CREATE DATABASE "ki_ne" OWNER "kine" TEMPLATE template0 ALLOW_CONNECTIONS false',
        ]);
    });

    test("sets the password of a user that exists", async () => {
        const found = await prepare(({ text }) =>
            text.includes("pg_auth_members") ? [] : [{ owner: "kine" }],
        );
        expect(found.changes).toEqual([PASSWORD]);
    });

    test("refuses a user as which another role can act, and keeps the password of running instances", async () => {
        const ending = await prepare(() => [{ name: "migrated", owner: "kine" }]);
        expect(ending).toMatchObject({ hasSucceeded: false, changes: [] });
        expect(JSON.stringify(ending)).toContain("and so control Kubernetes: migrated.");
    });

    test("fails if the server does not say whether the user exists", async () => {
        const silent = () => {
            throw new Error("no answer");
        };
        expect(await prepare(silent)).toMatchObject({ hasSucceeded: false, changes: [] });
    });
});
