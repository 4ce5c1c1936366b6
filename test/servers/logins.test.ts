// The agents' logins as the application, on real servers and a real PgBouncer. A Service is a host name here: no kube-proxy runs.
import dns from "node:dns";
import { readFileSync } from "node:fs";
import { promisify } from "node:util";
import { afterAll, describe, expect, test, vi } from "vitest";
import { poolerConfiguration } from "../../components/addons/pooler.js";
import { mongodb } from "../../components/engines/mongodb/mongodb.js";
import { loginVerbs as ofMongodb } from "../../components/engines/mongodb/pod/agent/logins.js";
import { mysql } from "../../components/engines/mysql/mysql.js";
import { loginVerbs as ofMysql } from "../../components/engines/mysql/pod/agent/logins.js";
import { loginVerbs as ofPostgresql } from "../../components/engines/postgresql/pod/agent/logins.js";
import { postgresql } from "../../components/engines/postgresql/postgresql.js";
import { ATTEMPT_SECONDS, type LoginVerbs } from "../../components/pod/agent/logins.js";
import { within } from "../../components/pod/wait.js";
import { pooler } from "../../sandbox/images/pooler.js";
import { Authority } from "../../sandbox/test/authority.js";
import { NO_MICROMAMBA } from "../harness/lacks.js";
import { unless } from "../harness/pods/skipped.js";
import { Bench, LocalCluster } from "../harness/servers/pods.js";
import { Server } from "../harness/servers/servers.js";
import { soon } from "../harness/servers/waiting.js";
import { Scene } from "../unit/pod/scene.js";

// The bench's names are known only to the other function for lookups.
vi.mock("node:dns/promises", () => ({
    lookup: async (host: string) => ({ address: await promisify(dns.lookup)(host, 4) }),
}));

const bench = new Bench();
afterAll(() => bench.close());

function podOf(cluster: LocalCluster, authority = bench.authorityText) {
    const { name, namespace, clusterDomain, database } = cluster.spec;
    const memberDomain = `${namespace}.svc.${clusterDomain}`;
    const scene = new Scene(
        {},
        { cluster: { name, namespace, clusterDomain, database, memberDomain } },
    );
    scene.api.put("configmaps", `${name}-pooler-certificates`, { data: { "ca.crt": authority } });
    return scene
        .mount("credentials", { "app-password": cluster.password("app") })
        .mount("certificates", { "ca.crt": authority }).pod;
}

const outcome = (verbs: LoginVerbs, service: string) =>
    within(ATTEMPT_SECONDS, verbs.logIn(service)).then(
        () => "in",
        (error: unknown) => verbs.causeOf(error),
    );

/** Each change is a statement, the outcome of a login after it, and the statement that takes it back. */
const ENGINES = [
    {
        engine: mysql,
        verbsOf: ofMysql,
        accounts: (password: string, root: string) =>
            `CREATE USER app IDENTIFIED BY '${password}'; ALTER USER root@localhost IDENTIFIED BY '${root}'`,
        changes: [
            ["ALTER USER app ACCOUNT LOCK", "locked", "ALTER USER app ACCOUNT UNLOCK"],
            ["SET GLOBAL offline_mode=ON", "server", "SET GLOBAL offline_mode=OFF"],
            ["ALTER USER app IDENTIFIED BY 'another'", "password"],
        ],
    },
    {
        engine: postgresql,
        verbsOf: ofPostgresql,
        accounts: (password: string) =>
            `CREATE ROLE app LOGIN PASSWORD '${password}'; CREATE DATABASE app OWNER app`,
        changes: [
            ["ALTER ROLE app NOLOGIN", "locked", "ALTER ROLE app LOGIN"],
            ["ALTER ROLE app CONNECTION LIMIT 0", "server", "ALTER ROLE app CONNECTION LIMIT -1"],
            [
                "ALTER DATABASE app CONNECTION LIMIT 0",
                "server",
                "ALTER DATABASE app CONNECTION LIMIT -1",
            ],
            ["ALTER ROLE app PASSWORD 'another'", "password"],
        ],
    },
    {
        engine: mongodb,
        verbsOf: ofMongodb,
        accounts: (password: string) =>
            `db.getSiblingDB("app").createUser({ user: "app", pwd: "${password}", roles: [] })`,
        changes: [['db.getSiblingDB("app").changeUserPassword("app", "another")', "password"]],
    },
];

for (const { engine, verbsOf, accounts, changes } of ENGINES) {
    describe(engine.title, engine === mongodb ? unless(NO_MICROMAMBA) : {}, () => {
        test("a failed login has its cause, and no password goes to another server", async () => {
            const { name } = engine;
            const cluster = new LocalCluster(bench, engine, { name });
            const verbs = verbsOf(podOf(cluster));
            expect(await outcome(verbs, name)).toBe("network");
            const creation = accounts(cluster.password("app"), cluster.password("root"));
            const server = await Server.empty(cluster, creation);
            expect(await outcome(verbs, name)).toBe("in");
            const other = readFileSync(new Authority(bench.newFolder()).file("ca.crt"), "utf8");
            expect(await outcome(verbsOf(podOf(cluster, other)), name)).toBe("network");
            for (const [change, expected, undoing] of changes) {
                await server.run(change!);
                expect(await outcome(verbs, name), change).toBe(expected);
                if (undoing) await server.run(undoing);
            }
            await server.remove();
        });
    });
}

test("a pooler with previous passwords refuses the present one, and one without a server fails the statement", async () => {
    const cluster = new LocalCluster(bench, postgresql, { name: "pooled", addons: ["pooler"] });
    const password = cluster.password("app");
    const server = await Server.empty(cluster, ENGINES[1]!.accounts(password, ""));
    const pod = podOf(cluster);
    const host = pod.serviceHost("pooled-pooler");
    const [address, certificates] = [bench.address(host), bench.certificates(host)];
    const configuration = poolerConfiguration(cluster.spec, cluster.host, 5432)
        .replace("listen_addr = *", `listen_addr = ${address}`)
        .replaceAll(/\/etc\/pooler\/\w+/g, "/quorum/certificates")
        .replaceAll("/server.", "/node.");
    const start = (known: string) =>
        bench.start({
            image: pooler,
            command: ["pgbouncer", "/run/pooler/writes.ini"],
            mounts: {
                "/quorum/certificates": certificates,
                "/run/pooler": bench.newFolder({
                    "writes.ini": configuration,
                    "users.txt": `"app" "${known}"\n`,
                }),
            },
        });
    const through = () => outcome(ofPostgresql(pod), "pooled-pooler");
    const previous = await start("previous");
    await soon(through).toBe("password");
    await previous.kill();
    await start(password);
    await soon(through).toBe("in");
    await server.remove();
    expect(await through()).not.toBe("in");
});
