// Quorum lists and ends the sessions of a real MySQL server, while a client runs a statement that information_schema cannot show.
import { type Connection, createConnection } from "mysql2/promise";
import { afterAll, afterEach, beforeAll, describe, expect, test } from "vitest";
import {
    isClosed,
    setClosed,
} from "../../../components/engines/mysql/pod/backup/migration/fence.js";
import { Session } from "../../../components/engines/mysql/pod/backup/migration/session.js";
import { NETWORK, SESSION } from "../../../components/engines/mysql/pod/connection.js";
import type { Sql } from "../../../components/engines/mysql/pod/sql.js";
import { blockersOf } from "../../../components/engines/mysql/pod/locks.js";
import {
    disconnect,
    isClient,
    openTransactionsOf,
} from "../../../components/engines/mysql/pod/sessions.js";
import { sleep } from "../../../components/pod/wait.js";
import { Bench } from "../../harness/servers/pods.js";
import { OLD_PASSWORD, Server } from "../../harness/servers/servers.js";
import { SYSTEM_CLOCK } from "../../../components/pod/wait.js";

const bench = new Bench();
afterAll(() => bench.close());

const VALUES = { "binary data": Buffer.from([0x6b, 0, 0xff, 0xfe, 0xc3]), "an emoji": "😀" };
const SLOW_INSERT = "INSERT INTO notes (body) SELECT ? FROM DUAL WHERE SLEEP(600) = 0";

let server: Server;
const opened: Connection[] = [];
afterEach(async () => {
    for (const { threadId } of opened.splice(0)) await server.run(`KILL ${threadId}`).catch(String);
});

async function start(...options: readonly string[]): Promise<void> {
    server = await Server.old(bench, "mysql", ...options);
    for (const name of ["shop", "other"]) {
        await server.run(`CREATE DATABASE ${name}; CREATE TABLE ${name}.notes (id SERIAL, body BLOB);
            CREATE USER ${name} IDENTIFIED BY 'secret'; GRANT ALL ON ${name}.* TO ${name}`);
    }
}

const loginOf = (user: string) => ({
    host: server.address,
    user,
    password: user === "root" ? OLD_PASSWORD : "secret",
    ssl: { rejectUnauthorized: false },
});

/** Each user has a database of its name. */
async function logIn(user: "root" | "shop" | "other"): Promise<Connection> {
    const connection = await createConnection({
        ...loginOf(user),
        ...(user !== "root" && { database: user }),
    });
    opened.push(connection.on("error", () => undefined));
    return connection;
}

async function asQuorum(): Promise<Sql> {
    const connection = await logIn("root");
    await connection.query(SESSION);
    return (async (statement) => (await connection.query(statement))[0]) as Sql;
}

/** Starts an insert that does not end, and resolves to its connection's id when information_schema fails because of it. */
async function startInsert(user: "shop" | "other", value: Buffer | string): Promise<number> {
    const connection = await logIn(user);
    await connection.query("BEGIN");
    await connection.query("INSERT INTO notes VALUES ()");
    void connection.execute(SLOW_INSERT, [value]).catch(() => undefined);
    for (const table of ["processlist", "innodb_trx"]) {
        const read = () => server.run(`SELECT 1 FROM information_schema.${table}`).catch(String);
        await expect.poll(read, { timeout: 20_000, interval: 200 }).toContain("ERROR 3854");
    }
    return connection.threadId;
}

/** The users that have a connection or a running event, without the server's own. */
const users = async (): Promise<string[]> =>
    (await server.run("SHOW PROCESSLIST"))
        .split("\n")
        .map((line) => line.split("\t")[1]!)
        .filter((user) => ["shop", "other"].includes(user))
        .sort();

/** Closes the database `shop` as a cutover does, and opens it again. */
async function closeShop(): Promise<void> {
    const open = () => Session.open(loginOf("root"), "shop");
    const [session, helper] = [await open(), await open()];
    await setClosed(SYSTEM_CLOCK, session, helper, true);
    expect(await isClosed(helper)).toBe(true);
    await setClosed(SYSTEM_CLOCK, session, helper, false);
    for (const each of [session, helper]) each.close();
}

describe("with performance_schema", () => {
    beforeAll(() => start());

    test.each(["utf8mb4", "latin1", "sjis", "gbk", "dec8"])(
        "statements arrive byte for byte in a session with the character set %s",
        async (charset) => {
            const query = "SELECT HEX(_binary'é') AS hex";
            const migration = await Session.open(loginOf("root"), "shop");
            await migration.run(`SET character_set_client=${charset}`);
            expect(await migration.value(query)).toBe("C3A9");
            migration.close();
            const login = { user: "root", password: "" };
            const agent = await NETWORK.open(
                { socketPath: `${server.sockets}/mysql.sock` },
                login,
                SESSION,
                10,
            );
            await agent.sql(`SET character_set_client=${charset}`);
            expect(await agent.sql(query)).toEqual([{ hex: "C3A9" }]);
            agent.close();
        },
    );

    describe.each(Object.entries(VALUES))("while a statement has %s", (_, value) => {
        test("the sessions and events of one user are ended, and then those of all clients", async () => {
            const sql = await asQuorum();
            await (
                await logIn("shop")
            ).query("CREATE EVENT endless ON SCHEDULE AT NOW() DO DO SLEEP(600)");
            await startInsert("other", value);
            await expect.poll(users, { timeout: 20_000 }).toEqual(["other", "shop", "shop"]);
            await disconnect(sql, ({ User }) => User === "shop");
            await expect.poll(users).toEqual(["other"]);
            await disconnect(sql, isClient);
            await expect.poll(users).toEqual([]);
            expect(await sql("SELECT 1")).toHaveLength(1);
        });

        test("a cutover ends only the sessions that hold locks in its database", async () => {
            await logIn("shop");
            for (const user of ["shop", "other"] as const) await startInsert(user, value);
            await closeShop();
            await expect.poll(users).toEqual(["other", "shop"]);
        });
    });

    test("a switchover learns which transactions are open, and that no client holds a lock", async () => {
        const sql = await asQuorum();
        await (await logIn("shop")).query("BEGIN");
        const ids: number[] = [];
        for (const value of Object.values(VALUES)) ids.push(await startInsert("other", value));
        expect(await openTransactionsOf(sql)).toEqual([]);
        await sleep(5.5);
        const open = (await openTransactionsOf(sql)).map((line) =>
            line.replace(/\d{1,2} s/, "N s"),
        );
        expect(open.sort()).toEqual(
            ids.map((id) => `other@127.0.0.1 (connection ${id}, open for N s)`).sort(),
        );
        expect(await blockersOf(sql)).toEqual([]);
    });
});

describe("a cutover from a server without performance_schema", () => {
    beforeAll(() => start("--performance-schema=OFF"));

    test("ends the sessions that have a transaction in its database", async () => {
        await logIn("shop");
        for (const user of ["shop", "other"] as const) {
            const connection = await logIn(user);
            await connection.query("BEGIN");
            await connection.query("INSERT INTO notes VALUES ()");
        }
        await closeShop();
        await expect.poll(users).toEqual(["other", "shop"]);
    });

    test("ends all sessions of its database if the server cannot list its transactions", async () => {
        await logIn("shop");
        await startInsert("other", VALUES["an emoji"]);
        const writer = await logIn("shop");
        await writer.query("BEGIN");
        await writer.query("INSERT INTO notes VALUES ()");
        await closeShop();
        await expect.poll(users).toEqual(["other"]);
    });
});
