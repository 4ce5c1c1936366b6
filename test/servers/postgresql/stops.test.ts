// A real PostgreSQL primary and its replica without agents: long work, a replica that cannot open, and clients that hold every connection.
import type pg from "pg";
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from "vitest";
import { script } from "../../../components/engines/engine.js";
import { accountsCreation } from "../../../components/engines/postgresql/pod/accounts.js";
import { contextOf } from "../../../components/engines/postgresql/pod/agent/context.js";
import {
    PROCESSES,
    waitIn,
} from "../../../components/engines/postgresql/pod/agent/server/processes.js";
import { Handover } from "../../../components/engines/postgresql/pod/agent/handover.js";
import { Leader } from "../../../components/engines/postgresql/pod/agent/leader.js";
import { verifiedLogin } from "../../../components/engines/postgresql/pod/members.js";
import { NETWORK, withSession } from "../../../components/engines/postgresql/pod/network.js";
import { openSession, type Session } from "../../../components/engines/postgresql/pod/session.js";
import { newClient, psql } from "../../../components/engines/postgresql/pod/sql.js";
import { standingAt, standingOf } from "../../../components/engines/postgresql/pod/standing.js";
import {
    postgresql,
    RESERVED_CONNECTIONS,
} from "../../../components/engines/postgresql/postgresql.js";
import { messageOf } from "../../../components/pod/log.js";
import { CommandError, type Runner } from "../../../components/pod/runner.js";
import { Bench, LocalCluster } from "../../harness/servers/pods.js";
import { Scripts } from "../../harness/servers/scripts.js";
import { Server } from "../../harness/servers/servers.js";
import { soon, until } from "../../harness/servers/waiting.js";
import { podIn } from "../stops.js";

const bench = new Bench();
const cluster = new LocalCluster(bench, postgresql);
const scripts = new Scripts(cluster);
const A = cluster.facts.first.name;
const password = (account: string) => `PASSWORD '${cluster.password(account)}'`;
const COPY = `PGPASSWORD=${cluster.password("replication")} pg_basebackup -h ${cluster.address} -U replication -D /tmp/copy -R -N -c fast`;
/** The folder with the socket of the replica. */
const replica = bench.newFolder();
let server: Server;

function agent() {
    const scene = podIn(cluster, { members: [A] });
    const member = scene.member(A, { home: scene.root, sockets: server.sockets });
    return contextOf(member, NETWORK);
}

async function superuserAt(host: string, database = "postgres"): Promise<Session> {
    const session = await openSession({
        to: "socket",
        host,
        user: "postgres",
        database,
        seconds: 120,
    });
    onTestFinished(() => session.end());
    return session;
}

beforeAll(async () => {
    server = await Server.empty(
        cluster,
        `CREATE ROLE app LOGIN ${password("app")}; CREATE DATABASE app OWNER app; ${accountsCreation((account) => cluster.password(account)).join(";")};
        REVOKE pg_use_reserved_connections FROM replication, rewind`,
        ...["--max_connections=25", `--reserved_connections=${RESERVED_CONNECTIONS}`],
    );
    await server.run(
        `CREATE TABLE orders AS SELECT generate_series(1, 600) AS id;
        CREATE FUNCTION slowly(id int) RETURNS int IMMUTABLE LANGUAGE plpgsql AS 'BEGIN PERFORM pg_sleep(0.1); RETURN id; END';
        ALTER TABLE orders ADD CONSTRAINT slow CHECK (slowly(id) > 0) NOT VALID`,
        "app",
    );
    const command = ["bash", "-ec", `${COPY}; exec postgres -D /tmp/copy -h '' -k /run/postgresql`];
    const { output } = await scripts.start({ command }, { "/run/postgresql": replica });
    await until("the replica", () => output().includes("started streaming"), output);
});
afterAll(() => bench.close());

describe("the account of jobs sees", () => {
    const work = () => {
        const ask = standingAt(agent().members);
        return async () => (await ask(A)).work;
    };

    test.each([
        [
            "/* a comment */ ALTER TABLE orders ALTER id TYPE int USING public.slowly(id)",
            "runs a schema change",
        ],
        ["ALTER TABLE orders VALIDATE CONSTRAINT slow", "runs a schema change"],
        ["CREATE INDEX CONCURRENTLY ON orders (public.slowly(id))", "builds an index"],
    ])("%s", async (statement, what) => {
        const [look, session] = [work(), await superuserAt(server.sockets, "app")];
        expect(await look()).toEqual([]);
        const [{ pid } = { pid: 0 }] = await session.rows<{ pid: number }>(
            "SELECT pg_backend_pid() AS pid",
        );
        const running = session.rows(statement.replace(" orders", " public.orders")).catch(String);
        await soon(look).toMatchObject([
            { kind: "schema change", what: `${what} in database app, in process ${pid}` },
        ]);
        await server.run(`SELECT pg_cancel_backend(${pid})`);
        await running;
    });

    test("a copy and its progress", async () => {
        const copying = await scripts.start({ command: ["bash", "-c", `${COPY} --max-rate=1M`] });
        const look = work();
        await soon(look).toMatchObject([
            { kind: "gives a copy", percent: expect.any(Number) as number },
        ]);
        await copying.kill();
        await soon(look).toEqual([]);
    });
});

test("a replica that has received much WAL and has not replayed it would delay a handover", async () => {
    const session = await superuserAt(replica);
    await session.rows("SELECT pg_wal_replay_pause()");
    await server.run(
        "CREATE TABLE filling AS SELECT repeat('x', 1000) FROM generate_series(1, 30000)",
    );
    await soon(() => standingOf(session)).toMatchObject({
        delay: expect.stringMatching(/^has \d+ MB of WAL to replay$/) as string,
    });
    await session.rows("SELECT pg_wal_replay_resume()");
    await soon(() => standingOf(session)).toEqual({ role: "replica", work: [] });
});

test("a server whose recovery needs WAL that the primary has removed shows that by its processes", async () => {
    const shared = bench.newFolder();
    const listing = PROCESSES.at(-1)!;
    const steps = `${COPY} --wal-method=none; echo copied; until [[ -e /run/postgresql/go ]]; do sleep 0.1; done
        postgres -D /tmp/copy -h '' -k /run/postgresql --cluster_name=orders --wal_retrieve_retry_interval=500ms &
        while sleep 0.5; do bash -c "$0"; echo END; done`;
    const stuck = await scripts.start(
        { command: ["bash", "-ec", steps, listing] },
        { "/run/postgresql": shared },
    );
    await until("the copy", () => stuck.output().includes("copied"), stuck.output);
    await server.run(
        "CREATE TABLE t (); SELECT pg_switch_wal(); CHECKPOINT; DROP TABLE t; SELECT pg_switch_wal(); CHECKPOINT;".repeat(
            2,
        ),
    );
    await scripts.run({ command: ["touch", "/run/postgresql/go"] }, { "/run/postgresql": shared });
    await until(
        "the error",
        () => stuck.output().includes("has already been removed"),
        stuck.output,
    );
    const waits = () => stuck.output().split("END\n").slice(-4, -1).map(waitIn);
    await soon(waits).toEqual(Array(3).fill(expect.stringMatching(/^S postgres: orders: startup/)));
    expect(new Set(waits()).size).toBe(1);
    await stuck.kill();
});

describe("while the application holds every connection,", () => {
    const held: Session[] = [];
    const loginOf = (user: string, account = user) =>
        verifiedLogin(podIn(cluster, {}).pod, {
            ...{ host: cluster.host, database: "postgres" },
            ...{ user, password: cluster.password(account) },
        });
    afterAll(() => held.forEach((session) => session.end()));

    /** Takes the reserve too, by logins that have not sent their password yet. Resolves to a function that ends them. */
    async function crowd(): Promise<() => void> {
        const clients: pg.Client[] = [];
        const begin = () =>
            new Promise<boolean>((resolve) => {
                const password = () => (resolve(true), new Promise<string>(() => undefined));
                const client = newClient({ host: cluster.address, user: "app", password });
                clients.push(client);
                client.connect().catch(() => resolve(false));
            });
        while (await begin());
        const end = () => clients.forEach(({ connection }) => connection.stream.destroy());
        onTestFinished(end);
        return end;
    }

    test("Quorum's lasting connections open, although they come last", async () => {
        const [login, context] = [loginOf("app"), agent()];
        const open = () =>
            openSession(login).then(
                (each) => held.push(each),
                () => false,
            );
        // An earlier session may still be ending.
        for (let refusals = 0; refusals < 5;) if (!(await open())) refusals++;
        // The agents of two replicas have one each, and so has the exporter.
        const socket = {
            host: server.sockets,
            user: "postgres",
            database: "postgres",
            seconds: 30,
        };
        for (const each of [
            { ...socket, to: "socket" },
            { ...socket, to: "socket" },
            loginOf("quorum", "admin"),
        ] as const) {
            held.push(await context.network.open(each));
        }
        // This opens the agent's.
        await new Leader(context, new Handover(context)).reserveConnections();
    });

    test.each([["quorum", "admin"], ["replication"], ["rewind"]])(
        "%s logs in, also if refused clients take the reserve for a moment",
        async (user, account = user) => {
            const context = agent();
            setTimeout(await crowd(), 500);
            await withSession(context.network, loginOf(user, account), (each) =>
                each.rows("SELECT"),
            );
        },
    );

    test("the archive's client logs in", async () => {
        const run = async (command: string[], { input }: { input: string }) =>
            server.execute(command, input).catch((error: unknown) => {
                throw new CommandError(messageOf(error), 2, "", messageOf(error));
            });
        const as = `host=${cluster.address} dbname=postgres user=replication password=${cluster.password("replication")}`;
        setTimeout(await crowd(), 2000);
        expect(await psql({ run } as unknown as Runner, as, "SELECT 1")).toBe("1");
    });

    test("quorum sql --admin needs no free connection", async () => {
        const command = script("client.sh", "--admin", "-Atc", "SELECT current_database()", "app");
        await crowd();
        const { output, exitCode } = await scripts.run(
            { command },
            { "/run/postgresql": server.sockets },
        );
        expect([output.split("\n").at(-2), exitCode]).toEqual(["app", 0]);
    });
});
