// MySQL's users: ../users.ts, and the ways in which an account could outlast its removal.
import { connect } from "node:net";
import { expect, test } from "vitest";
import { mysql } from "../../../components/engines/mysql/mysql.js";
import { objectNames } from "../../../components/plan/names.js";
import { isAllowed, logIn, runAs } from "../../harness/pods/logins.js";
import { succeeded } from "../../harness/servers/container.js";
import { mysqlWithAccounts } from "../../harness/servers/with-accounts.js";
import { BY_HAND, type Dialect, testUsers, USERS } from "../users.js";

const MYSQL: Dialect = {
    engine: mysql,
    port: 3306,
    start: mysqlWithAccounts,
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
    createByHand: `CREATE ROLE IF NOT EXISTS almighty; GRANT ALL ON *.* TO almighty;
        CREATE USER reports IDENTIFIED BY '${BY_HAND}' DEFAULT ROLE almighty; GRANT ALL ON *.* TO reports WITH GRANT OPTION`,
    dropByHand: (user) => `DROP USER ${user}`,
    dropDatabase: (name) => `DROP DATABASE ${name}`,
    locks: [["ALTER USER shop ACCOUNT LOCK", "ALTER USER shop ACCOUNT UNLOCK"]],
    revocation: ["REVOKE INSERT ON billing.* FROM shop", "GRANT INSERT ON billing.* TO shop"],
    changeByHand: (password) => `ALTER USER app IDENTIFIED BY '${password}'`,
    resistance: (password) =>
        `ALTER USER CURRENT_USER() IDENTIFIED BY '${password}' COMMENT 'nobody'`,
    keepsPrevious: true,
};

const users = testUsers(MYSQL, (scene) => {
    test("an empty password does not hold up a rotation", async () => {
        await scene.run("reports", "app", "ALTER USER USER() IDENTIFIED BY ''");
        await scene.rotate();
        await scene.run("reports", "app", MYSQL.read("later"));
    });

    test("a rotation keeps an administrator's PASSWORD EXPIRE", async () => {
        await scene.server.run("ALTER USER reports PASSWORD EXPIRE");
        await scene.rotate();
        await scene.up();
        await expect(scene.run("reports", "app", MYSQL.read("later"))).rejects.toThrow(
            /expired|reset your password/,
        );
        expect(await scene.compare()).toContain("and left so: reports.");
        await scene.server.run(
            `ALTER USER reports IDENTIFIED BY '${scene.login("reports").password}'`,
        );
    });

    test("the session of a dropped user ends before the next account with its name gets rights", async () => {
        const session = await logIn(scene.login("migrator"), "billing");
        await scene.server.run(MYSQL.dropByHand("migrator"));
        const migrator = { access: { billing: "owner", app: "read" } };
        await scene.up({ users: { ...USERS, migrator } });
        await expect(session.run("SELECT word FROM app.early")).rejects.toThrow();
        await session.close();
        await scene.checkAccess();
    });

    test("an account that has replaced a user is locked or taken over, also one that was another user before", async () => {
        const [first, heir] = [{ access: { app: "owner" } }, { access: { app: "read" } }];
        await scene.up({ users: { ...USERS, first, heir } });
        const login = scene.login("first");
        await scene.server.run(
            `DROP USER heir; RENAME USER first TO heir;
                CREATE USER first IDENTIFIED BY '${login.password}'; GRANT ALL ON app.* TO first`,
        );
        await scene.up({ users: { ...USERS, heir } });
        for (const username of ["first", "heir"])
            expect(await isAllowed(runAs({ ...login, username }, "app", "SELECT 1"))).toBe(false);
        await scene.checkAccess();
    });

    test("a removed user loses a session that waits in a trigger, a running event, and a login that it has begun", async () => {
        await scene.up({ users: { ...USERS, late: { access: { app: "owner" } } } });
        const [owner, late] = [await logIn(scene.login("shop"), "app"), scene.login("late")];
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
        await scene.server.run("SET GLOBAL connect_timeout = 600");
        const begun = connect(3306, scene.cluster.address).resume();
        begun.on("error", () => undefined);
        await scene.up({ users: USERS });
        expect(await eventRuns()).toEqual([]);
        await owner.close();
        expect(await waiting).toContain("Connection lost");
        expect(begun.destroyed).toBe(true);
    });

    test("a user with the right `replication` reads the binary log", async () => {
        await scene.up({ users: { ...USERS, changes: { rights: ["replication"] } } });
        expect(await scene.run("changes", "", "SHOW BINLOG EVENTS LIMIT 1")).toHaveLength(1);
        expect(await isAllowed(scene.run("changes", "", "SELECT 1 FROM app.early"))).toBe(false);
    });
});

// It is the last test, because the other jobs' mounted password ends.
test("the application's password ends with the second rotation, and an empty one holds up none", async () => {
    const { bench, cluster, scripts } = users;
    const secret = `${cluster.spec.namespace}/secrets/${objectNames(cluster.spec).credentials}`;
    const lengths = Object.fromEntries(mysql.credentials.map(({ key, length }) => [key, length]));
    // A cluster's Secret also has the passwords that the servers know.
    const dataOf = () => bench.api.objects.get(secret)!["data"] as Record<string, string>;
    for (const key of Object.keys(lengths)) dataOf()[`servers.${key}`] = dataOf()[key]!;
    const rotate = async (number: number) => {
        succeeded(await scripts.job("rotation", { own: {} }, { number: `${number}`, lengths }));
        return { ...users.login("app"), password: atob(dataOf()["app-password"]!) };
    };
    await users.run("app", "app", "ALTER USER USER() IDENTIFIED BY ''");
    const logins = [await rotate(1), await rotate(2), await rotate(3)];
    const works = logins.map((login) => isAllowed(runAs(login, "app", "SELECT 1")));
    expect(await Promise.all(works)).toEqual([false, true, true]);
});
