// Blocked writes on a real PostgreSQL server.
import { afterAll, beforeAll, expect, onTestFinished, test } from "vitest";
import { contextOf } from "../../../components/engines/postgresql/pod/agent/context.js";
import { obstacles } from "../../../components/engines/postgresql/pod/agent/obstacles.js";
import { NETWORK } from "../../../components/engines/postgresql/pod/network.js";
import { openSession } from "../../../components/engines/postgresql/pod/session.js";
import { quoteString } from "../../../components/engines/postgresql/pod/sql.js";
import { postgresql } from "../../../components/engines/postgresql/postgresql.js";
import type { Observation } from "../../../components/pod/report.js";
import { postgresqlClient } from "../../harness/pods/postgresql-client.js";
import { codeOfRunbook } from "../../harness/pods/remedies.js";
import { succeeded } from "../../harness/servers/container.js";
import { Bench, LocalCluster } from "../../harness/servers/pods.js";
import { Scripts } from "../../harness/servers/scripts.js";
import { Server } from "../../harness/servers/servers.js";
import { until } from "../../harness/servers/waiting.js";
import type { Scene } from "../../unit/pod/scene.js";
import {
    type Agent,
    allConnections,
    blockedWrites,
    type Cause,
    PRIMARY,
    REPLICA,
} from "../blocked-writes.js";

const bench = new Bench();
const cluster = new LocalCluster(bench, postgresql);
const scripts = new Scripts(cluster);
const password = (account: string) => `PASSWORD '${cluster.password(account)}'`;
/** The folder with the socket of a replica. */
const replica = bench.newFolder();
let server: Server;

const searchAt = (sockets: () => string, seen: Observation) => (scene: Scene) => {
    const own = { home: scene.folder("home"), sockets: sockets() };
    const member = scene.member(cluster.facts.first.name, own, { disk: "/quorum/data" });
    return () => obstacles(contextOf(member, NETWORK), seen);
};

const agent: Agent = {
    cluster,
    client: postgresqlClient(cluster.password("app")),
    searchIn: searchAt(() => server.sockets, PRIMARY),
    shell: (line) =>
        scripts
            .run({ command: ["bash", "-c", line] }, { "/run/postgresql": server.sockets })
            .then(succeeded),
};

async function superuserAt(host: string) {
    const login = { host, user: "postgres", database: "postgres", seconds: 30 };
    return openSession({ to: "socket", ...login, options: "" });
}

/** Runs a command line among the processes of a server. Its session is opened first, because the command may stop the server. */
async function shellAt(sockets: string) {
    const session = await superuserAt(sockets);
    onTestFinished(() => session.end());
    return (line: string) =>
        session.rows(`COPY (SELECT WHERE false) TO PROGRAM ${quoteString(line)}`);
}
let held: Awaited<ReturnType<typeof shellAt>>;

beforeAll(async () => {
    server = await Server.empty(
        cluster,
        `CREATE ROLE app LOGIN ${password("app")}; CREATE DATABASE app OWNER app;
        CREATE ROLE replication LOGIN REPLICATION ${password("replication")}`,
        "--max_connections=20",
    );
    await agent.client.prepare(cluster.address);
    const copying = `PGPASSWORD=${cluster.password("replication")} pg_basebackup -h ${cluster.address} -U replication -D /tmp/copy -R -N -c fast`;
    const serving = "exec postgres -D /tmp/copy -h '' -k /run/postgresql --wal_receiver_timeout=3s";
    const command = ["bash", "-ec", `${copying}; ${serving}`];
    const { output } = await scripts.start({ command }, { "/run/postgresql": replica });
    await until("the replica", () => output().includes("started streaming"), output);
});
afterAll(() => bench.close());

/** The server reads its configuration a moment after it was told to. */
const altering = (change: string) => () =>
    server.run(`ALTER ${change}; SELECT pg_reload_conf(), pg_sleep(0.5)`);

const signalReceiver = (signal: string) => async () => {
    const session = await superuserAt(replica);
    const [{ pid } = {}] = await session.rows<{ pid?: number }>("TABLE pg_stat_wal_receiver");
    session.end();
    await (
        await shellAt(replica)
    )(`kill -${signal} ${pid!}`);
};

blockedWrites(agent, [
    ...["SYSTEM", "DATABASE app", "ROLE app", "ROLE app IN DATABASE app", "ROLE ALL"].map(
        (object): Cause => ({
            title: `ALTER ${object} makes transactions read-only`,
            cause: altering(`${object} SET default_transaction_read_only=on`),
            effect: "stops writes",
            named: ["default_transaction_read_only is on"],
        }),
    ),
    allConnections(agent),
    {
        title: "the password of replication is changed",
        cause: altering("USER replication PASSWORD 'another'"),
        effect: "is silent",
        named: ["the password of replication was changed"],
        end: altering(`USER replication ${password("replication")}`),
    },
    {
        title: "commits wait for a replica that is absent",
        cause: altering("SYSTEM SET synchronous_standby_names='absent'"),
        effect: "fails",
        named: ["its replicas do not confirm them"],
        end: altering("SYSTEM RESET synchronous_standby_names"),
    },
    {
        title: "a replica's WAL receiver hangs",
        cause: signalReceiver("STOP"),
        effect: "is silent",
        named: ["its WAL receiver hangs"],
        end: signalReceiver("CONT"),
        searchIn: searchAt(() => replica, REPLICA),
    },
    {
        title: "the postmaster is stopped",
        cause: async () => {
            held = await shellAt(server.sockets);
            server.container.signal("SIGSTOP");
            onTestFinished(() => server.container.signal("SIGCONT"));
        },
        effect: "stops writes",
        named: ["starts no new sessions"],
        shell: (line) => held(line),
    },
]);

test("the runbook of QuorumTransactionIdWraparound ends the transaction that holds vacuum back", async () => {
    const [oldest, person] = [await superuserAt(server.sockets), await superuserAt(server.sockets)];
    onTestFinished(() => person.end());
    await oldest.rows("BEGIN; SELECT pg_current_xact_id()");
    await person.rows("SELECT pg_current_xact_id()");
    const query = codeOfRunbook("QuorumTransactionIdWraparound");
    await person.rows((await person.rows<{ remedy: string }>(query))[0]!.remedy);
    await expect.poll(() => oldest.rows("SELECT 1").catch(() => "ended")).toBe("ended");
});
