// Blocked writes on a real MySQL server without replication. The journey of the group has the locks on replicas.
import { symlinkSync, writeFileSync } from "node:fs";
import { afterAll, beforeAll, onTestFinished } from "vitest";
import { mysql } from "../../../components/engines/mysql/mysql.js";
import { obstacles } from "../../../components/engines/mysql/pod/agent/obstacles.js";
import { OwnServer } from "../../../components/engines/mysql/pod/agent/own-server.js";
import { inspect } from "../../../components/engines/mysql/pod/agent/problems.js";
import { NETWORK } from "../../../components/engines/mysql/pod/connection.js";
import { mysqlClient, openConnection } from "../../harness/pods/mysql-client.js";
import { succeeded } from "../../harness/servers/container.js";
import { Bench, LocalCluster } from "../../harness/servers/pods.js";
import { Scripts } from "../../harness/servers/scripts.js";
import { Server } from "../../harness/servers/servers.js";
import type { Scene } from "../../unit/pod/scene.js";
import {
    type Agent,
    allConnections,
    blockedWrites,
    type Cause,
    PRIMARY,
} from "../blocked-writes.js";

const bench = new Bench();
const cluster = new LocalCluster(bench, mysql, { replication: "async" });
const scripts = new Scripts(cluster);
const identified = (account: string) => `IDENTIFIED BY '${cluster.password(account)}'`;
let server: Server;

function ownServerIn(scene: Scene): OwnServer {
    const settings = { values: {}, optionFile: "" };
    const plan = { isGroup: false, settings, serverId: 1, run: server.sockets };
    const member = scene.member(cluster.facts.first.name, plan);
    member.record = scene.api.record;
    // The agent would not find the member's host name.
    const socket = { socketPath: `${server.sockets}/mysqld.sock` };
    return new OwnServer(member, {
        ...NETWORK,
        open: (_, ...rest) => NETWORK.open(socket, ...rest),
    });
}

const agent: Agent = {
    cluster,
    client: mysqlClient(cluster.password("app")),
    searchIn: (scene) => () => obstacles(ownServerIn(scene), PRIMARY),
    shell: (line) =>
        scripts
            .run({ command: ["bash", "-c", line] }, { "/run/mysqld": server.sockets })
            .then(succeeded),
};

beforeAll(async () => {
    server = await Server.empty(
        cluster,
        `CREATE USER app ${identified("app")}, quorum ${identified("admin")}, replication ${identified("replication")};
        CREATE DATABASE app; GRANT ALL ON app.* TO app; GRANT RELOAD ON *.* TO app; ALTER USER root@localhost ${identified("root")}`,
        ...["--max-connections=20", "--sync-binlog=1", "--innodb-flush-log-at-trx-commit=1"],
    );
    symlinkSync("mysql.sock", `${server.sockets}/mysqld.sock`);
    writeFileSync(`${server.sockets}/address`, cluster.address);
    await agent.client.prepare(cluster.address);
});
afterAll(() => bench.close());

blockedWrites(agent, [
    ...["read_only", "super_read_only", "offline_mode", "transaction_read_only"].map(
        (variable): Cause => ({
            title: `${variable} is set`,
            cause: () => server.run(`SET GLOBAL ${variable}=ON`),
            effect: "stops writes",
            named: [`because ${variable} is ON`],
        }),
    ),
    {
        title: "the application holds the global read lock",
        cause: async () => {
            const connection = await openConnection(cluster.address, cluster.password("app"));
            connection.on("error", () => undefined);
            onTestFinished(() => connection.destroy());
            await connection.query("FLUSH TABLES WITH READ LOCK");
        },
        effect: "stops writes",
        named: ["of app has run FLUSH TABLES WITH READ LOCK"],
    },
    {
        title: "commits are not flushed",
        cause: () =>
            server.run("SET GLOBAL sync_binlog=0; SET PERSIST innodb_flush_log_at_trx_commit=2"),
        effect: "is silent",
        named: ["sync_binlog is 0", "innodb_flush_log_at_trx_commit is 2"],
    },
    allConnections(agent),
    {
        title: "the password of replication is changed",
        cause: () => server.run("ALTER USER replication IDENTIFIED BY 'another'"),
        effect: "is silent",
        named: ["the password of replication was changed"],
        end: () => server.run(`ALTER USER replication ${identified("replication")}`),
        searchIn: (scene) => () => {
            const own = ownServerIn(scene);
            return own.session(10, (sql) => inspect(sql, own, scene.api.record));
        },
    },
    {
        title: "commits wait for a semi-synchronous replica",
        cause: () =>
            server.run(`INSTALL PLUGIN rpl_semi_sync_source SONAME 'semisync_source.so';
                SET GLOBAL rpl_semi_sync_source_timeout=600000, GLOBAL rpl_semi_sync_source_enabled=ON`),
        effect: "stops writes",
        named: ["no semi-synchronous replica confirms them"],
    },
]);
