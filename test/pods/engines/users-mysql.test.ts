import { connect } from "node:net";
import { expect, test } from "vitest";
import { isAllowed, logIn, runAs } from "../../harness/pods/logins.js";
import { succeeded } from "../../harness/pods/stack.js";
import { mysqlGroup } from "../../harness/pods/subjects.js";
import { BY_HAND, type Dialect, testUsers, USERS } from "./users.js";

const MYSQL: Dialect = {
    create: (table) => [
        `CREATE TABLE ${table} (id SERIAL PRIMARY KEY, word TEXT)`,
        `INSERT INTO ${table} (word) VALUES ('first row')`,
    ],
    read: (table) => `SELECT word FROM ${table}`,
    write: (table) => [
        `INSERT INTO ${table} (word) VALUES ('new')`,
        `UPDATE ${table} SET word = 'changed' WHERE word = 'new'`,
        `DELETE FROM ${table} WHERE word = 'changed'`,
    ],
    alter: (table) => `ALTER TABLE ${table} COMMENT 'altered'`,
    monitor: "SELECT count(*) FROM performance_schema.threads",
    forbidden: (user) => [
        "SELECT authentication_string FROM mysql.user",
        "CREATE USER intruder",
        "CREATE DATABASE another",
        // An underscore in a grant would match any character.
        "CREATE DATABASE our1archive",
        "GRANT SELECT ON billing.* TO stat_reader",
        `DELETE FROM quorum.users WHERE name = '${user}'`,
        `REVOKE SHOW VIEW ON \`quorum-user-${user}\`.* FROM ${user}`,
        `CREATE DATABASE \`quorum-user-${user}\``,
        "ALTER USER migrator IDENTIFIED BY 'known-Aa1'",
        "CREATE DEFINER = quorum VIEW stolen AS SELECT 1",
        "SET GLOBAL max_connections = 10",
        "SET sql_log_bin = 0",
        "SHOW BINARY LOGS",
        "FLUSH TABLES WITH READ LOCK",
    ],
    createByHand: [
        "--execute",
        `CREATE ROLE IF NOT EXISTS almighty; GRANT ALL ON *.* TO almighty; CREATE USER reports IDENTIFIED BY '${BY_HAND}' DEFAULT ROLE almighty;
            GRANT ALL ON *.* TO reports WITH GRANT OPTION`,
    ],
    dropByHand: (user) => ["--execute", `DROP USER ${user}`],
    dropDatabase: (name) => ["--execute", `DROP DATABASE ${name}`],
    client: `cd "$1"; MYSQL_PWD=$(<password) mysql --host="$(<host)" --user="$(<username)" --ssl-mode=VERIFY_IDENTITY --ssl-ca=ca.crt \\
        --connect-timeout=5 "$(<database)" --execute='SELECT word FROM later'`,
    resistance: (password) =>
        `ALTER USER CURRENT_USER() IDENTIFIED BY '${password}' COMMENT 'nobody'`,
    keepsPrevious: true,
};

testUsers(mysqlGroup, MYSQL, (scene) => {
    test("empty passwords do not hold up a rotation", async () => {
        for (const user of ["app", "reports"])
            await scene.run(user, "app", "ALTER USER USER() IDENTIFIED BY ''");
        succeeded(await scene.database.up({ credentials: { rotate: 3 } }));
        await scene.checkAccess();
    });

    test("the session of a dropped user ends before the next account with its name gets rights", async () => {
        const { database } = scene;
        const session = await logIn(await scene.login("migrator"), "billing");
        await scene.admin(...MYSQL.dropByHand("migrator"));
        const migrator = { access: { billing: "owner", app: "read" } };
        succeeded(await database.up({ users: { ...USERS, migrator } }));
        await expect(session.run("SELECT word FROM app.early")).rejects.toThrow();
        await session.close();
        await scene.checkAccess();
    });

    test("an account that has replaced a user is locked or taken over, also one that was another user before", async () => {
        const { database } = scene;
        const [first, heir] = [{ access: { app: "owner" } }, { access: { app: "read" } }];
        succeeded(await database.up({ users: { ...USERS, first, heir } }));
        const login = await scene.login("first");
        await scene.admin(
            "--execute",
            `DROP USER heir; RENAME USER first TO heir;
                CREATE USER first IDENTIFIED BY '${login.password}'; GRANT ALL ON app.* TO first`,
        );
        succeeded(await database.up({ users: { ...USERS, heir } }));
        for (const username of ["first", "heir"])
            expect(await isAllowed(runAs({ ...login, username }, "app", "SELECT 1"))).toBe(false);
        await scene.checkAccess();
    });

    test("a removed user loses a session that waits in a trigger, a running event, and a login that it has begun", async () => {
        const { database } = scene;
        succeeded(await database.up({ users: { ...USERS, late: { access: { app: "owner" } } } }));
        const [owner, late] = [
            await logIn(await scene.login("shop"), "app"),
            await scene.login("late"),
        ];
        await owner.run("CREATE TABLE watched (id SERIAL PRIMARY KEY)");
        await owner.run(
            "CREATE TRIGGER waits AFTER INSERT ON watched FOR EACH ROW SET @waited = GET_LOCK('held', 600)",
        );
        await owner.run("DO GET_LOCK('held', 0)");
        const waiting = runAs(late, "app", "INSERT INTO watched VALUES ()").catch(String);
        const event =
            "CREATE EVENT endless ON SCHEDULE AT NOW() DO DO GET_LOCK('event', 0), SLEEP(600)";
        await runAs(late, "app", event);
        const eventRuns = () => owner.run("SELECT 1 FROM DUAL WHERE IS_USED_LOCK('event')");
        await expect.poll(eventRuns, { timeout: 30_000 }).toHaveLength(1);
        // The server waits for its first packet.
        await scene.admin("--execute", "SET GLOBAL connect_timeout = 600");
        const begun = connect(3306, await database.namespace.serviceIp(database.name)).resume();
        begun.on("error", () => undefined);
        succeeded(await database.up({ users: USERS }));
        expect(await eventRuns()).toEqual([]);
        await owner.close();
        expect(await waiting).toContain("Connection lost");
        expect(begun.destroyed).toBe(true);
    });

    test("a user with the right `replication` reads the binary log", async () => {
        const users = { ...USERS, changes: { rights: ["replication"] } };
        const before = await scene.login("shop");
        succeeded(await scene.database.up({ users }));
        expect(await scene.run("changes", "", "SHOW BINLOG EVENTS LIMIT 1")).toHaveLength(1);
        expect(await isAllowed(scene.run("changes", "", "SELECT 1 FROM app.early"))).toBe(false);
        expect(await scene.login("shop")).toEqual(before);
    });
});
