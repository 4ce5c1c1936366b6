// What the applier of a real replica applies, and what it refuses. An account with all privileges logs one ordinary statement for each
// privilege that the applier must lack.
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { AS_APPLIER, REFUSALS } from "../../../components/engines/mysql/pod/applier.js";
import { errorNumber } from "../../../components/engines/mysql/pod/sql.js";
import { mysql, PREVIOUS_MYSQL, previousMysql } from "../../../sandbox/images/mysql.js";
import { inSoak } from "../../harness/depth.js";
import { succeeded } from "../../harness/servers/container.js";
import { until } from "../../harness/servers/waiting.js";
import { Members } from "./members.js";

const OWN = ["root@localhost", "quorum", "`replication`", "clone", "`mysql.session`@localhost"];

const REFUSED = [
    ...OWN.flatMap((account) => [
        `ALTER USER ${account} COMMENT 'changed'`,
        `GRANT ${account} TO app`,
        `GRANT SELECT ON app.* TO ${account}`,
    ]),
    "SET PASSWORD FOR clone = 'Another-1' RETAIN CURRENT PASSWORD",
    "CREATE USER heir DEFAULT ROLE quorum",
    "RENAME USER `mysql.sys`@localhost TO renamed",
    ...[
        "SUPER",
        "FILE",
        "RELOAD",
        "SHUTDOWN",
        "CREATE TABLESPACE",
        "SYSTEM_USER",
        "SYSTEM_VARIABLES_ADMIN",
        "SESSION_VARIABLES_ADMIN",
        "BACKUP_ADMIN",
        "CLONE_ADMIN",
        "REPLICATION_SLAVE_ADMIN",
        "GROUP_REPLICATION_STREAM",
        "REPLICATION_APPLIER",
    ].map((privilege) => `GRANT ${privilege} ON *.* TO app`),
    ...["mysql.*", "mysql.user", "sys.*"].map((object) => `GRANT ALL ON ${object} TO app`),
    "GRANT TRIGGER ON quorum.* TO app",
    "UPDATE mysql.user SET max_questions = 7 WHERE user = 'app'",
    "CREATE TABLE mysql.added (id INT PRIMARY KEY)",
    "CREATE VIEW app.accounts AS SELECT user FROM mysql.user",
    "CREATE DEFINER = app VIEW quorum.shown AS SELECT 1",
    "CREATE DEFINER = app PROCEDURE sys.added() DO 1",
    "CREATE DEFINER = app TRIGGER quorum.added BEFORE INSERT ON quorum.cluster FOR EACH ROW SET @n = 1",
    "CREATE DEFINER = root@localhost VIEW app.of_root AS SELECT 1",
    "CREATE DEFINER = root@localhost PROCEDURE app.of_root() DO 1",
    "CREATE DEFINER = clone EVENT app.of_clone ON SCHEDULE EVERY 1 YEAR STARTS '2037-01-01' DO DO 1",
    "CREATE TABLESPACE added",
];

/** With partial_revokes these leave out the protected databases. */
const REFUSED_WITH_PATTERNS = ["*.*", "`m%`.*", "`_ysql`.*", "`%`.*", "`quoru_`.*"].map(
    (object) => `GRANT SELECT ON ${object} TO app`,
);

const OF_APPLICATION = `USE app; CREATE TABLE t (id INT PRIMARY KEY, n INT); CREATE TABLE keyless (n INT);
    CREATE TRIGGER doubles BEFORE INSERT ON t FOR EACH ROW SET NEW.n = 2 * NEW.n; INSERT INTO t VALUES (1, 1), (2, 2); UPDATE t SET n = 5;
    DELETE FROM t WHERE id = 2; REPLACE INTO t VALUES (1, 3); CREATE TABLE copied AS TABLE t; RENAME TABLE copied TO moved; TRUNCATE moved;
    CREATE VIEW v AS SELECT n FROM t; CREATE VIEW described AS SELECT table_name FROM information_schema.tables;
    CREATE FUNCTION f() RETURNS INT RETURN 1; CREATE PROCEDURE p() DO 1; DROP PROCEDURE p;
    CREATE EVENT e ON SCHEDULE EVERY 1 DAY DO DO 1; ALTER EVENT e DISABLE; ANALYZE TABLE t; OPTIMIZE TABLE t;
    ANALYZE TABLE t UPDATE HISTOGRAM ON n; FLUSH TABLES; CREATE DATABASE app_test; CREATE TABLE app_test.t LIKE t; DROP DATABASE app_test;
    XA START 'x'; INSERT INTO t VALUES (7, 7); XA END 'x'; XA PREPARE 'x'; XA COMMIT 'x'; SET DEFAULT ROLE NONE TO app;
    SET PASSWORD = 'Its-own-1'; ALTER USER USER() IDENTIFIED BY 'Its-own-2'`;

const OF_ADMINISTRATOR = `CREATE DATABASE Sales; CREATE DATABASE sus; CREATE DATABASE mysql2; CREATE DATABASE données; USE Sales;
    CREATE TABLE t (id INT PRIMARY KEY); INSERT INTO t VALUES (1); CREATE VIEW v AS TABLE t; CREATE PROCEDURE p() DO 1; USE sus;
    CREATE USER hand IDENTIFIED BY 'By-hand-1'; GRANT ALL ON Sales.* TO hand WITH GRANT OPTION; GRANT SELECT (id) ON Sales.t TO hand;
    GRANT ALL ON \`sus\\_%\`.* TO hand; GRANT PROCESS, REPLICATION CLIENT ON *.* TO hand; GRANT SELECT ON performance_schema.* TO hand;
    CREATE DEFINER = hand VIEW w AS SELECT 1; CREATE ROLE readers; GRANT readers TO hand; SET DEFAULT ROLE readers TO hand; FLUSH PRIVILEGES;
    DROP ROLE readers; DROP USER hand; ALTER SCHEMA sus READ ONLY = 1`;

const PARTIAL = { settings: { partial_revokes: "ON" }, allowChanges: ["setting:partial_revokes"] };

describe.each([
    ["9.7", mysql, {}],
    ...inSoak(["9.7 with partial_revokes", mysql, PARTIAL] as const),
    ...inSoak([
        "8.4 with partial_revokes",
        previousMysql,
        { ...PARTIAL, ...PREVIOUS_MYSQL },
    ] as const),
] as const)("MySQL %s", (_, image, changes) => {
    const hasPatterns = !("settings" in changes);
    const refused = hasPatterns ? [...REFUSED, ...REFUSED_WITH_PATTERNS] : REFUSED;
    let members: Members;

    beforeAll(async () => {
        members = new Members(image, { replication: "async", replicas: 2, ...changes });
        await members.form();
        // It would copy the member again after a refusal.
        await members.replicas[0]!.agent!.kill();
    });
    afterAll(() => members.bench.close());

    /** Resolves to the error at which the replica stops, or to "applied". It then skips that transaction. */
    async function outcome(): Promise<string> {
        const [replica, executed] = [
            members.replicas[0]!,
            await members.primary.value("SELECT @@gtid_executed"),
        ];
        let row: unknown[] | undefined;
        await until("the replica", async () => {
            [row] =
                await replica.run(`SELECT last_error_number, applying_transaction, last_error_message
                FROM performance_schema.replication_applier_status_by_worker WHERE last_error_number > 0`);
            return (
                row ??
                (await replica.value(`SELECT GTID_SUBSET('${executed}', @@gtid_executed)`)) === "1"
            );
        });
        if (!row) return "applied";
        await replica.run(
            `STOP REPLICA; SET gtid_next = '${String(row[1])}'; BEGIN; COMMIT; SET gtid_next = AUTOMATIC; START REPLICA`,
        );
        if (!REFUSALS.includes(row[0] as number)) throw new Error(row.join());
        return row.join();
    }

    test("the applier has these privileges on the server, and none on MySQL's own tables", async () => {
        const grants = (
            await members.replicas[0]!.run("SHOW GRANTS FOR quorum_admin")
        ).flat() as string[];
        if (hasPatterns) {
            expect(grants.filter((grant) => !/^GRANT ALL PRIVILEGES ON `[^`]+`\.\*/.test(grant)))
                .toMatchInlineSnapshot(`
                  [
                    "GRANT PROCESS, REPLICATION SLAVE, REPLICATION CLIENT, CREATE USER ON *.* TO \`quorum_admin\`@\`%\` WITH GRANT OPTION",
                    "GRANT ALLOW_NONEXISTENT_DEFINER,CONNECTION_ADMIN,FLUSH_PRIVILEGES,REPLICATION_APPLIER,ROLE_ADMIN,SERVICE_CONNECTION_ADMIN,SET_ANY_DEFINER,TRANSACTION_GTID_TAG ON *.* TO \`quorum_admin\`@\`%\`",
                    "GRANT FLUSH_TABLES,XA_RECOVER_ADMIN ON *.* TO \`quorum_admin\`@\`%\` WITH GRANT OPTION",
                    "GRANT SELECT, INSERT, UPDATE, DELETE, CREATE, DROP ON \`quorum\`.* TO \`quorum_admin\`@\`%\`",
                    "GRANT SELECT ON \`performance_schema\`.* TO \`quorum_admin\`@\`%\` WITH GRANT OPTION",
                    "GRANT \`quorum_objects\`@\`%\` TO \`quorum_admin\`@\`%\`",
                  ]
                `);
        } else expect(grants.join()).toMatch(/REVOKE SELECT, .* ON `mysql`\.\*/);
    });

    test("all that the application's user can log is applied, and SET PASSWORD is logged as ALTER USER", async () => {
        const app = await members.primary.logIn("app");
        const statements = hasPatterns
            ? OF_APPLICATION
            : OF_APPLICATION.replace(/CREATE DATABASE.*/, "");
        await app.query(statements).finally(() => app.destroy());
        expect(await outcome()).toBe("applied");
        const [file] = (await members.primary.run("SHOW BINARY LOG STATUS"))[0]!;
        const log = (await members.primary.run(`SHOW BINLOG EVENTS IN '${String(file)}'`)).join(
            "\n",
        );
        expect(log).not.toContain("SET PASSWORD");
        expect(log.match(/ALTER USER 'app'/g)).toHaveLength(2);
    });

    test("the administrator manages databases and accounts, and that is applied", async () => {
        succeeded(await members.primary.admin("--execute", OF_ADMINISTRATOR));
        expect(await outcome()).toBe("applied");
    });

    test("the job for users takes all rights away, and that is applied", async () => {
        const job = async (access: object, rights: string[]) => {
            const plan = {
                users: [{ name: "reports", access, rights }],
                databases: [{ name: "app", extensions: [] }],
            };
            succeeded(await members.scripts.job("users", { own: {} }, plan));
        };
        await job({ app: "owner" }, ["monitor"]);
        await members.primary.run(
            "GRANT UPDATE (n), DELETE ON app.t TO reports WITH GRANT OPTION; GRANT EXECUTE ON FUNCTION app.f TO reports",
        );
        await job({ app: "read" }, []);
        expect(await outcome()).toBe("applied");
        expect((await members.replicas[0]!.run("SHOW GRANTS FOR reports")).flat()).toEqual([
            "GRANT USAGE ON *.* TO `reports`@`%`",
            "GRANT SELECT, SHOW VIEW ON `app`.* TO `reports`@`%`",
            "GRANT SHOW VIEW ON `quorum-user-reports`.* TO `reports`@`%`",
        ]);
    });

    test("GRANT and REVOKE after USE are applied for the objects that the replica had at its start", async () => {
        const replica = members.replicas[0]!;
        await replica.kill();
        await replica.start();
        const APPLIES = `SELECT service_state FROM performance_schema.replication_applier_status`;
        await until("the applier", async () => (await replica.value(APPLIES)) === "ON");
        await replica.agent!.kill();
        const statements = `USE app; CREATE USER reader; GRANT ALL ON t TO reader WITH GRANT OPTION; REVOKE INSERT ON app.t FROM reader;
            GRANT SELECT (n) ON v TO reader; GRANT ALL ON FUNCTION f TO reader; REVOKE EXECUTE ON FUNCTION f FROM reader`;
        succeeded(await members.primary.admin("--execute", statements));
        expect(await outcome()).toBe("applied");
    });

    test("rows of these tables are applied with every row image", async () => {
        for (const image of ["NOBLOB", "MINIMAL", "FULL"]) {
            await members.replicas[0]!.run(
                `STOP REPLICA; SET GLOBAL binlog_row_image = ${image}; START REPLICA`,
            );
            await members.primary.run(
                "INSERT INTO app.keyless VALUES (1); UPDATE app.keyless SET n = n + 1",
            );
            expect(await outcome(), image).toBe("applied");
        }
    });

    test("the administrator is refused on the primary what the replica would refuse", async () => {
        const before = await members.primary.value("SELECT @@gtid_executed");
        const admin = await members.primary.logIn("quorum_admin", members.password("root"));
        const accepted: string[] = [];
        for (const statement of [
            ...refused,
            "GRANT PROXY ON root@localhost TO app",
            "SET sql_log_bin = 0",
            "FLUSH ERROR LOGS",
        ])
            await admin.query(statement).then(
                () => accepted.push(statement),
                (error: unknown) => expect(REFUSALS, String(error)).toContain(errorNumber(error)),
            );
        admin.destroy();
        expect(accepted).toEqual([]);
        expect(await members.primary.value("SELECT @@gtid_executed")).toBe(before);
    });

    test("with --root the client changes the server, and writes nothing", async () => {
        const root = (statements: string) =>
            members.primary.admin("--root", "--execute", statements);
        succeeded(
            await root(`SET PERSIST max_connections = 99; RESET PERSIST; SELECT user FROM mysql.user;
                CHANGE REPLICATION SOURCE TO SOURCE_HOST = 'old', ${AS_APPLIER} FOR CHANNEL 'old';
                CHANGE REPLICATION FILTER REPLICATE_DO_DB = (app) FOR CHANNEL 'old'; START REPLICA SQL_THREAD FOR CHANNEL 'old';
                STOP REPLICA FOR CHANNEL 'old'; RESET REPLICA ALL FOR CHANNEL 'old'`),
        );
        for (const statement of [
            "GRANT SUPER ON *.* TO app",
            "CREATE VIEW app.of_root AS SELECT 1",
        ])
            expect((await root(statement)).output).toContain("READ ONLY transaction");
    });

    test("the replica refuses each statement that needs more", async () => {
        const applied: string[] = [];
        for (const statement of refused) {
            await members.primary.run(statement);
            if ((await outcome()) === "applied") applied.push(statement);
        }
        expect(applied).toEqual([]);
    });
});
