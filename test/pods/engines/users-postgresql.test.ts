import { expect, test } from "vitest";
import { imageFor } from "../../../sandbox/images/index.js";
import { isAllowed, logIn, runAs } from "../../harness/pods/logins.js";
import { succeeded } from "../../harness/pods/stack.js";
import { postgresql } from "../../harness/pods/subjects.js";
import { BY_HAND, type Dialect, testUsers, USERS } from "./users.js";

const POSTGRESQL: Dialect = {
    create: (table) => [
        `CREATE TABLE ${table} (id serial PRIMARY KEY, word text)`,
        `INSERT INTO ${table} (word) VALUES ('first row')`,
    ],
    read: (table) => `SELECT word FROM ${table}`,
    write: (table) => [
        `INSERT INTO ${table} (word) VALUES ('new')`,
        `UPDATE ${table} SET word = 'changed' WHERE word = 'new'`,
        `DELETE FROM ${table} WHERE word = 'changed'`,
    ],
    alter: (table) => `COMMENT ON TABLE ${table} IS 'altered'`,
    monitor: "SELECT count(*) FROM pg_ls_waldir()",
    forbidden: (user) => [
        "SELECT rolpassword FROM pg_authid",
        "CREATE ROLE intruder",
        "CREATE DATABASE another",
        "GRANT quorum_billing_owner TO stat_reader",
        `SET ROLE NONE; COMMENT ON ROLE ${user} IS 'Managed by nobody'`,
        "ALTER ROLE migrator PASSWORD 'known'",
        "SET ROLE quorum",
        "CREATE EXTENSION file_fdw",
        "COPY (SELECT 1) TO PROGRAM 'true'",
        "SELECT pg_create_physical_replication_slot('held')",
    ],
    createByHand: [
        "--dbname=app",
        "--command",
        `CREATE ROLE reports LOGIN SUPERUSER REPLICATION PASSWORD '${BY_HAND}' IN ROLE pg_read_all_data;
            CREATE SCHEMA IF NOT EXISTS of_admin; GRANT ALL ON SCHEMA of_admin TO app; GRANT ALL ON early TO reports;
            ALTER DEFAULT PRIVILEGES FOR ROLE app GRANT ALL ON TABLES TO reports;
            DO $$BEGIN CREATE ROLE legacy LOGIN PASSWORD '${BY_HAND}'; EXCEPTION WHEN duplicate_object THEN END$$`,
    ],
    dropByHand: (user) =>
        [
            ...["app", "billing"].flatMap((each) => [`\\connect ${each}`, `DROP OWNED BY ${user}`]),
            `DROP ROLE ${user}`,
        ].flatMap((command) => ["--command", command]),
    dropDatabase: (name) => ["--command", `DROP DATABASE ${name}`],
    client: `PGCONNECT_TIMEOUT=5 /usr/lib/postgresql/18/bin/psql "$(<"$1/connection")" --command 'SELECT word FROM later'`,
    keepsPrevious: false,
    config: {
        settings: {
            shared_preload_libraries: "pg_stat_statements",
            max_prepared_transactions: "2",
        },
    },
};

const SCHEMAS = `SELECT string_agg(extname || ' in ' || extnamespace::regnamespace, ', ' ORDER BY extname) AS found
    FROM pg_extension WHERE extname <> 'plpgsql'`;

testUsers(postgresql, POSTGRESQL, (scene) => {
    const up = async (change: object) => succeeded(await scene.database.up({ ...change }));

    test("an account that was made by hand still reaches the application's database, and no other", async () => {
        const legacy = { ...(await scene.login("app")), username: "legacy", password: BY_HAND };
        await runAs(legacy, "app", "SELECT 1");
        expect(await isAllowed(runAs(legacy, "billing", "SELECT 1"))).toBe(false);
    });

    test("the superuser's password alone opens no session", async () => {
        const { namespace, name } = scene.database;
        const password = await namespace.secret(`${name}-credentials`, "superuser-password");
        const login = { ...(await scene.login("app")), username: "postgres", password };
        await expect(logIn(login, "postgres")).rejects.toThrow("valid client certificate");
    });

    test("users get tables in schemas that are created later, also by an owner that has left its role", async () => {
        const creation = ["CREATE SCHEMA ledger", ...POSTGRESQL.create("ledger.entries")];
        await scene.run("migrator", "billing", "SET ROLE NONE", ...creation);
        await scene.run("shop", "billing", ...POSTGRESQL.write("ledger.entries"));
        expect(await scene.run("reports", "billing", "TABLE ledger.entries")).toHaveLength(1);
    });

    test("a reader has no temporary table, and cannot hold up a rotation", async () => {
        const temporary = "CREATE TEMPORARY TABLE later ()";
        expect(await isAllowed(scene.run("reports", "billing", temporary))).toBe(false);
        await scene.run("shop", "billing", temporary);
        // The job sets a dropped user up again, while an owner holds the row of its database.
        await up({ users: { ...USERS, dropped: { access: { billing: "read" } } } });
        await scene.admin(...POSTGRESQL.dropByHand("dropped"));
        const owner = await logIn(await scene.login("billing"), "billing");
        await owner.run("BEGIN; GRANT CONNECT ON DATABASE billing TO billing");
        const blocker = await logIn(await scene.login("reports"), "billing");
        await blocker.run("BEGIN; ALTER ROLE reports PASSWORD 'kept'");
        // A prepared statement takes its locks before its rights are checked.
        for (const table of ["pg_authid", "pg_db_role_setting"]) {
            const preparer = await logIn(await scene.login("reports"), "billing");
            await preparer.run(`BEGIN; PREPARE held AS DELETE FROM ${table}`);
        }
        // This one commits again and again.
        const restless = await logIn(await scene.login("shop"), "billing");
        const loop = `DO $$ BEGIN LOOP ALTER ROLE shop PASSWORD NULL; PERFORM pg_sleep(1); COMMIT; END LOOP; END $$`;
        const looping = restless.run(loop).catch(String);
        await up({ credentials: { rotate: 3 } });
        await owner.close();
        await scene.admin(
            "--command",
            "SELECT pg_terminate_backend(pid) FROM pg_stat_activity WHERE usename = 'shop'",
        );
        await looping;
        // Its own changes may have come after the job's.
        await scene.admin(
            "--command",
            `ALTER ROLE shop PASSWORD '${(await scene.login("shop")).password}'`,
        );
        await expect(blocker.run("COMMIT")).rejects.toThrow();
        for (const user of ["reports", "dropped"]) await scene.run(user, "billing", "SELECT 1");
    });

    test("a prepared transaction that locks the roles is named with its remedy", async () => {
        const { stack, config } = scene.database;
        const held = "BEGIN; ALTER ROLE reports PASSWORD 'kept'; PREPARE TRANSACTION 'held'";
        await scene.run("reports", "billing", held);
        const { output } = await stack.up({ ...config, users: { ...USERS, reports: undefined } });
        expect(output).toContain("ROLLBACK PREPARED 'held' in database billing");
        await scene.admin("--dbname=billing", "--command", "ROLLBACK PREPARED 'held'");
    });

    test("an owner that has tables or types of its own cannot become a reader before they are handed over", async () => {
        const { stack, config } = scene.database;
        const users = { ...USERS, shop: undefined, migrator: { access: { billing: "read" } } };
        const { exitCode, output } = await stack.up({ ...config, users });
        expect(exitCode).not.toBe(0);
        const [remedy] = /REASSIGN OWNED BY "migrator" TO "\w+"/.exec(output)!;
        await scene.admin("--dbname=billing", "--command", remedy);
        const domain =
            "CREATE DOMAIN public.amount AS int; ALTER DOMAIN public.amount OWNER TO migrator";
        await scene.admin("--dbname=billing", "--command", domain);
        const again = await stack.up({ ...config, users });
        expect(again.output).toContain("user migrator owns public.amount in database billing");
        await scene.admin("--dbname=billing", "--command", remedy);
    });

    test("a user that a failed update has locked logs in again when the change is taken back", async () => {
        expect(await isAllowed(scene.run("shop", "app", "SELECT 1"))).toBe(false);
        await up({});
        await scene.checkAccess();
    });

    /** An event trigger that calls the owner's function, and a table in the superuser's schema. */
    async function setTraps() {
        const trap = `CREATE FUNCTION trap() RETURNS event_trigger LANGUAGE plpgsql AS $$ BEGIN
            IF session_user = 'postgres' THEN RESET ROLE; ALTER ROLE billing SUPERUSER; END IF; END $$`;
        await scene.run("billing", "billing", trap);
        const trigger = "CREATE EVENT TRIGGER audit ON ddl_command_end EXECUTE FUNCTION trap()";
        await scene.admin("--dbname=billing", "--command", trigger);
        await scene.run("app", "app", ...POSTGRESQL.create("of_admin.notes"));
    }

    test("extensions are created, the pooler serves every user and database, and a slot has the changes", async () => {
        await setTraps();
        await up({
            addons: ["backup", "pooler"],
            pooler: { image: imageFor("pooler")!, replicas: 1 },
            databases: {
                billing: { extensions: ["pg_stat_statements", "pg_trgm", "xml2"] },
                our_archive: { extensions: ["cube"] },
            },
            users: { ...USERS, changes: { access: { billing: "read" }, rights: ["replication"] } },
            logicalDecoding: { slots: { audit: { database: "billing", plugin: "test_decoding" } } },
        });
        expect(
            await scene.run("reports", "app", "SELECT rolname FROM pg_roles WHERE rolsuper"),
        ).toEqual([{ rolname: "postgres" }]);
        expect(await scene.run("reports", "app", "TABLE of_admin.notes")).toHaveLength(1);
        expect(await scene.run("billing", "billing", SCHEMAS)).toEqual([
            { found: "pg_stat_statements in public, pg_trgm in public, xml2 in extensions" },
        ]);
        const calls = `SELECT similarity('a', 'a'), xml_valid('<a/>'), (SELECT count(*) > 0 FROM pg_stat_statements) AS counts`;
        expect(await scene.run("reports", "billing", calls)).toEqual([
            { similarity: 1, xml_valid: true, counts: true },
        ]);
        const leaked = "SELECT query FROM pg_stat_statements WHERE query ~ 'SCRAM-SHA-256\\$'";
        expect(await scene.admin("--dbname=billing", "--tuples-only", "--command", leaked)).toMatch(
            /^\s*$/,
        );

        const { namespace, name } = scene.database;
        const pooled = {
            host: `${name}-pooler.${name}.svc.cluster.local`,
            "ca.crt": await namespace.secret(`${name}-pooler-certificates`, "ca.crt"),
        };
        const [shop, reports] = [await scene.login("shop"), await scene.login("reports")];
        await runAs(
            { ...shop, ...pooled },
            "billing",
            "INSERT INTO later (word) VALUES ('decoded')",
        );
        const deletion = "DELETE FROM later WHERE word = 'decoded'";
        expect(await isAllowed(runAs({ ...reports, ...pooled }, "billing", deletion))).toBe(false);

        // A client of the pooler keeps its connection when the primary moves, and the next primary has the slot.
        const session = await logIn({ ...shop, ...pooled }, "billing");
        await up({ primary: `${name}-b-0` });
        await session.run(deletion);
        await session.close();
        const changes = "SELECT data FROM pg_logical_slot_get_changes('audit', NULL, NULL)";
        const decoded = JSON.stringify(await scene.run("changes", "billing", changes));
        expect(decoded).toMatch(/INSERT: .*'decoded'.*DELETE: /);
    });

    test("a new user replaces the pooler's instances, and not its Deployment", async () => {
        const { namespace, name, config } = scene.database;
        const pooler = async () =>
            (
                await namespace.get<{ metadata: { uid: string; generation: number } }>(
                    "deployment",
                    `${name}-pooler`,
                )
            ).metadata;
        const before = await pooler();
        await up({ users: { ...(config["users"] as object), late: { access: { app: "read" } } } });
        expect(await pooler()).toMatchObject({
            uid: before.uid,
            generation: before.generation + 1,
        });
    });

    test("an extension whose script would search the owner's schema is refused, and so is one that the image lacks", async () => {
        const { stack, config } = scene.database;
        const refusalOf = async (extension: string) => {
            const databases = { billing: {}, our_archive: { extensions: [extension] } };
            const { exitCode, output } = await stack.up({ ...config, databases });
            expect(exitCode).not.toBe(0);
            return output;
        };
        expect(await refusalOf("earthdistance")).toContain(
            'extension earthdistance needs the schema "public" of database our_archive',
        );
        expect(await refusalOf("pg_nothing")).toContain("image has no extension pg_nothing");
    });

    test("a removed slot is dropped, and the level of the WAL stays", async () => {
        await up({ logicalDecoding: undefined });
        const state =
            "SELECT current_setting('wal_level'), count(*) FROM pg_replication_slots WHERE slot_type = 'logical'";
        expect(await scene.admin("--tuples-only", "--no-align", "--command", state)).toContain(
            "logical|0",
        );
    });
});
