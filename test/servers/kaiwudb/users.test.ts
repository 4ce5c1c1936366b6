// KaiwuDB's users: ../users.ts, and the objects that only KaiwuDB has.
import { describe, expect, test } from "vitest";
import { kaiwudb } from "../../../components/engines/kaiwudb/kaiwudb.js";
import { isAllowed } from "../../harness/pods/logins.js";
import { unless } from "../../harness/pods/skipped.js";
import { NO_KAIWUDB } from "../../harness/servers/kaiwudb.js";
import { BY_HAND, type Dialect, testUsers, USERS } from "../users.js";
import { startMember } from "./member.js";

const KAIWUDB: Dialect = {
    engine: kaiwudb,
    port: 26257,
    start: startMember,
    create: (table) => [
        `CREATE TABLE ${table} (word STRING)`,
        `INSERT INTO ${table} VALUES ('first row')`,
    ],
    read: (table) => `SELECT word FROM ${table}`,
    write: (table) => [
        `INSERT INTO ${table} VALUES ('new')`,
        `UPDATE ${table} SET word = 'changed' WHERE word = 'new'`,
        `DELETE FROM ${table} WHERE word = 'changed'`,
    ],
    alter: (table) => `ALTER TABLE ${table} ALTER COLUMN word SET DEFAULT ''`,
    forbidden: (user) => [
        "SELECT * FROM system.users",
        "DELETE FROM system.role_options WHERE true",
        "CREATE USER intruder",
        "CREATE DATABASE another",
        "CREATE TABLE defaultdb.any_table (id INT)",
        `GRANT admin TO ${user}`,
        `GRANT quorum_our_archive_owner TO shop`,
        "ALTER USER migrator WITH PASSWORD 'known-Aa1'",
        "SET CLUSTER SETTING server.shutdown.drain_wait = '1s'",
    ],
    createByHand: `CREATE USER reports WITH PASSWORD '${BY_HAND}' CREATEROLE; GRANT admin TO reports;
        GRANT ALL ON DATABASE app TO reports; GRANT ALL ON TABLE app.* TO reports;`,
    dropByHand: (user) => `DROP USER ${user}`,
    dropDatabase: (name) => `DROP DATABASE ${name} CASCADE`,
    locks: [
        ["ALTER USER shop WITH NOLOGIN", "ALTER USER shop WITH LOGIN"],
        ["ALTER USER shop WITH VALID UNTIL '2020-01-01'", "ALTER USER shop WITH VALID UNTIL NULL"],
    ],
    revocation: ["REVOKE quorum_billing_write FROM shop", "GRANT quorum_billing_write TO shop"],
    changeByHand: (password) => `ALTER USER app WITH PASSWORD '${password}'`,
    keepsPrevious: false,
};

describe("KaiwuDB", unless(NO_KAIWUDB), () => {
    testUsers(KAIWUDB, (scene) => {
        test("access covers time series, schemas, sequences and procedures that are older than it", async () => {
            await scene.server.run(`CREATE TS DATABASE metrics;
                CREATE TABLE metrics.cpu (at TIMESTAMPTZ NOT NULL, load FLOAT) TAGS (host INT NOT NULL) PRIMARY TAGS (host);
                CREATE DATABASE older; USE older; CREATE SCHEMA "Odd ""one"; CREATE SEQUENCE numbers;
                CREATE TABLE "Odd ""one"."a; b" (id INT DEFAULT nextval('numbers'));`);
            await scene.server.run("CREATE PROCEDURE one() $$BEGIN SELECT 1; END$$;", "older");
            const access = (level: string) => ({ access: { metrics: level, older: level } });
            await scene.up({
                databases: { billing: {}, our_archive: {}, metrics: {}, older: {} },
                users: { ...USERS, sensor: access("write"), viewer: access("read") },
            });
            const abilities = async (user: string) => {
                const found: boolean[] = [];
                for (const statement of [
                    "SELECT * FROM metrics.cpu",
                    `SELECT * FROM "Odd ""one"."a; b"`,
                    "INSERT INTO metrics.cpu VALUES (now(), 0.5, 1)",
                    `INSERT INTO "Odd ""one"."a; b" DEFAULT VALUES`,
                    "CALL one()",
                    "DROP TABLE metrics.cpu",
                ])
                    found.push(await isAllowed(scene.run(user, "older", statement)));
                return found;
            };
            expect(await abilities("viewer")).toEqual([true, true, false, false, false, false]);
            expect(await abilities("sensor")).toEqual([true, true, true, true, true, false]);
        });
    });
});
