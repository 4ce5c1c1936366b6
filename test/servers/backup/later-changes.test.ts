// Restores of what has changed after the base backup: settings of the server, and accounts with the original's passwords.
import { appendFileSync } from "node:fs";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { mongodb } from "../../../components/engines/mongodb/mongodb.js";
import { mysql } from "../../../components/engines/mysql/mysql.js";
import { NOTES } from "../../../components/engines/mysql/pod/jobs/logins.js";
import { postgresql } from "../../../components/engines/postgresql/postgresql.js";
import { Archived, type ObjectStore, startStore } from "../../harness/servers/archives.js";
import { succeeded } from "../../harness/servers/container.js";
import { Bench } from "../../harness/servers/pods.js";
import { Server } from "../../harness/servers/servers.js";
import { optionsOf } from "../mysql/stored.js";

const bench = new Bench();
let store: ObjectStore;
let archived: Archived;
beforeAll(async () => void (store = await startStore(bench)));
afterAll(() => bench.close());

/** The note by which the job for `users` knows its accounts. */
const NOTE = "Managed by Quorum: app=read password:original";
const PASSWORD = "of-the-original";

/** Takes a base backup, and restarts the member with other options. */
async function changed(options: readonly string[]): Promise<void> {
    await archived.takeBase();
    await archived.member.container.kill();
    archived.member = await Server.member(archived.cluster, ...options);
}

/** Restores the whole archive. No job runs on the member, so it is as a new cluster opens. */
async function restored(options: readonly string[]): Promise<Server> {
    await archived.write(1);
    const ending = await archived.runOrigin();
    succeeded(ending);
    return Server.member(ending.cluster, ...options);
}

/** The users among these that log in with the original's password. */
async function admitted(server: Server, users: string[], client: (user: string) => string[]) {
    const found: string[] = [];
    for (const user of users) {
        await server.execute(client(user)).then(
            () => found.push(user),
            (error: unknown) => expect(String(error)).toMatch(/authentication failed|is locked/i),
        );
    }
    return found;
}

describe("PostgreSQL", () => {
    const RAISED = optionsOf({
        ...{ max_connections: "150", max_worker_processes: "20", max_wal_senders: "20" },
        ...{ max_prepared_transactions: "120", max_locks_per_transaction: "2048" },
        ...{ track_commit_timestamp: "on", wal_level: "logical", wal_compression: "lz4" },
    });
    beforeAll(async () => {
        archived = await Archived.start(bench, store, postgresql);
        await changed(RAISED);
    });
    afterAll(() => archived.stop());

    test("keeps the times of commits, and opens without the passwords of managed users and Kine", async () => {
        const users = ["reports", "kine", "own"];
        await archived.member.run(
            `${users.map((user) => `CREATE ROLE ${user} LOGIN PASSWORD '${PASSWORD}';`).join("")} COMMENT ON ROLE reports IS '${NOTE}'`,
        );
        const member = await restored(RAISED);
        const client = (user: string) => [
            ...["psql", "--command=SELECT"],
            `host=${member.address} dbname=app user=${user} password=${PASSWORD}`,
        ];
        expect.soft(await admitted(member, users, client)).toEqual(["own"]);
        const times = "SELECT pg_xact_commit_timestamp(xmin) FROM numbered";
        const original = await archived.member.run(times, "app");
        expect(original).toMatch(/^20/);
        expect(await member.run(times, "app")).toBe(original);
        await member.remove();
    });

    test("replays more prepared transactions than its base backup allowed", async () => {
        const ids = Array.from({ length: 110 }, (_, at) => at);
        await archived.member.run(
            `${ids.map((id) => `BEGIN; PREPARE TRANSACTION '${id}';`).join("")}
            ${ids.map((id) => `COMMIT PREPARED '${id}';`).join("")} DELETE FROM numbered`,
            "app",
        );
        const member = await restored([]);
        expect(await member.run("TABLE numbered", "app")).toBe("1");
        await member.remove();
    });

    test("does without a library of its base backup that the image lacks", async () => {
        const line = "shared_preload_libraries = 'gone,pg_stat_statements'\n";
        appendFileSync(`${archived.cluster.disk}/pgdata/postgresql.conf`, line);
        await archived.takeBase();
        expect(succeeded(await archived.runOrigin())).toContain("the library gone is not loaded");
    });
});

describe("MySQL", () => {
    const OPTIONS = [
        "--plugin-load-add=mysql_clone.so",
        ...optionsOf({ max_connections: "500", max_allowed_packet: "1G" }),
        ...optionsOf({ binlog_row_image: "MINIMAL", binlog_transaction_compression: "ON" }),
        ...optionsOf({ character_set_server: "latin1", log_bin_trust_function_creators: "ON" }),
    ];
    beforeAll(async () => {
        archived = await Archived.start(bench, store, mysql);
        await changed(OPTIONS);
    });
    afterAll(() => archived.stop());

    test("replays a log of other settings, and opens without the passwords of managed users and Kine", async () => {
        const users = ["reports", "kine", "own"];
        await archived.member.run(
            `${users.map((user) => `CREATE USER ${user} IDENTIFIED BY '${PASSWORD}';`).join("")}
            CREATE DATABASE IF NOT EXISTS quorum; ${NOTES};
            INSERT INTO quorum.users VALUES ('reports', '${NOTE}'), ('dropped', '${NOTE}'), ('password of kine', 'original');
            CREATE DATABASE later; CREATE FUNCTION later.one() RETURNS INT RETURN 1`,
        );
        const member = await restored(OPTIONS);
        const client = (user: string) => [
            ...["mysql", "--no-defaults", `--host=${member.address}`, `--user=${user}`],
            ...[`--password=${PASSWORD}`, "--execute=DO 1"],
        ];
        expect.soft(await admitted(member, users, client)).toEqual(["own"]);
        const query = `SELECT id, later.one(), default_character_set_name FROM app.numbered, information_schema.schemata WHERE schema_name = 'later'`;
        expect(await member.run(query)).toBe("1\t1\tlatin1");
        await member.remove();
    });

    test("takes a new base backup when a setting changes what is stored", async () => {
        const settings = { partial_revokes: "ON" };
        const options = [...OPTIONS, ...optionsOf(settings)];
        await Promise.all([archived.member.container.kill(), archived.receiver!.kill()]);
        Object.assign(archived.cluster.spec, { settings });
        archived.member = await Server.member(archived.cluster, ...options);
        await archived.startReceiver();
        await archived.until("the wish for a base backup", () => archived.wantsBase);
        expect(archived.receiver!.output()).toMatch(
            /GAP .*quorum:settings.partial_revokes has changed/,
        );
        await archived.takeBase();
        await archived.member.run(
            "GRANT SELECT ON *.* TO own; REVOKE SELECT ON app.* FROM own; DELETE FROM app.numbered",
        );
        const member = await restored(options);
        expect(await member.run("SHOW GRANTS FOR own")).toContain("REVOKE SELECT ON `app`.*");
        await member.remove();
    });
});

describe("MongoDB", () => {
    const OPTIONS = [
        ...["--wiredTigerCollectionBlockCompressor=zstd", "--maxConns=500", "--noscripting"],
        ...["--setParameter=transactionLifetimeLimitSeconds=5", "--setParameter=maxBSONDepth=250"],
    ];
    beforeAll(async () => {
        archived = await Archived.start(bench, store, mongodb);
        await changed(OPTIONS);
    });
    afterAll(() => archived.stop());

    test("replays an oplog of other settings, and opens without the passwords of managed users", async () => {
        await archived.member.run(
            `db.createUser({ user: "reports", pwd: "${PASSWORD}", roles: [], customData: { note: "${NOTE}" } });
            db.createUser({ user: "own", pwd: "${PASSWORD}", roles: [] });
            const nested = Array.from({ length: 235 }).reduce((inner) => ({ inner }), 1);
            db.getSiblingDB("app").later.insertOne({ _id: 1 });
            db.getSiblingDB("app").runCommand({ collMod: "later", validator: { a: { $ne: nested } } }).ok`,
        );
        const member = await restored(OPTIONS);
        const client = (user: string) => [
            ...["env", "HOME=/tmp", "mongosh", "--quiet", "--eval=1"],
            `mongodb://${user}:${PASSWORD}@${member.address}/admin?directConnection=true`,
        ];
        expect.soft(await admitted(member, ["reports", "own"], client)).toEqual(["own"]);
        expect(
            await member.run("db.later.countDocuments() + db.numbered.countDocuments()", "app"),
        ).toBe("2");
        await member.remove();
    });
});
