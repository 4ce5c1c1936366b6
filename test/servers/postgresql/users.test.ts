// PostgreSQL's users and extensions: ../users.ts, and the ways in which a user could block the jobs or use their rights. Logical slots need
// the agents, so test/pods/steps/pooler.ts has them.
import { expect, onTestFinished, test } from "vitest";

import { usersVerbs } from "../../../components/engines/postgresql/pod/jobs/users/verbs.js";
import { NETWORK } from "../../../components/engines/postgresql/pod/network.js";
import { openSession } from "../../../components/engines/postgresql/pod/session.js";
import { postgresql } from "../../../components/engines/postgresql/postgresql.js";
import { objectNames } from "../../../components/plan/names.js";
import { annotationsOf } from "../../../components/pod/record.js";
import { isAllowed, logIn, runAs } from "../../harness/pods/logins.js";
import { succeeded } from "../../harness/servers/container.js";
import { postgresqlWithAccounts } from "../../harness/servers/with-accounts.js";
import { Scene as PodScene } from "../../unit/pod/scene.js";
import { BY_HAND, type Dialect, testUsers, USERS } from "../users.js";

const POSTGRESQL: Dialect = {
    engine: postgresql,
    port: 5432,
    start: postgresqlWithAccounts,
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
    createByHand: `\\connect app
        CREATE ROLE reports LOGIN SUPERUSER REPLICATION PASSWORD '${BY_HAND}' IN ROLE pg_read_all_data;
        CREATE SCHEMA IF NOT EXISTS of_admin; GRANT ALL ON SCHEMA of_admin TO app; GRANT ALL ON early TO reports;
        ALTER DEFAULT PRIVILEGES FOR ROLE app GRANT ALL ON TABLES TO reports;
        DO $$BEGIN CREATE ROLE legacy LOGIN PASSWORD '${BY_HAND}'; EXCEPTION WHEN duplicate_object THEN END$$`,
    dropByHand: (user) =>
        `\\connect app\nDROP OWNED BY ${user};\n\\connect billing\nDROP OWNED BY ${user}; DROP ROLE ${user}`,
    dropDatabase: (name) => `DROP DATABASE ${name}`,
    locks: [
        ["ALTER ROLE shop CONNECTION LIMIT 0", "ALTER ROLE shop CONNECTION LIMIT -1"],
        ["ALTER ROLE shop NOLOGIN", "ALTER ROLE shop LOGIN"],
        ["ALTER ROLE shop VALID UNTIL '2020-01-01'", "ALTER ROLE shop VALID UNTIL 'infinity'"],
    ],
    revocation: ["REVOKE quorum_billing_write FROM shop", "GRANT quorum_billing_write TO shop"],
    changeByHand: (password) =>
        `SET pg_stat_statements.track_utility = off; ALTER ROLE app PASSWORD '${password}'`,
    keepsPrevious: false,
};

const SCHEMAS = `SELECT string_agg(extname || ' in ' || extnamespace::regnamespace, ', ' ORDER BY extname) AS found
    FROM pg_extension WHERE extname <> 'plpgsql'`;

testUsers(POSTGRESQL, (scene) => {
    const admin = (statements: string) => scene.server.run(statements, "billing");

    test("an account that was made by hand still reaches the application's database, and no other", async () => {
        const legacy = { ...scene.login("app"), username: "legacy", password: BY_HAND };
        await runAs(legacy, "app", "SELECT 1");
        expect(await isAllowed(runAs(legacy, "billing", "SELECT 1"))).toBe(false);
    });

    test("the superuser's password alone opens no session", async () => {
        const password = scene.cluster.password("superuser");
        const login = { ...scene.login("app"), username: "postgres", password };
        await expect(logIn(login, "postgres")).rejects.toThrow("valid client certificate");
    });

    test("users get tables in schemas that are created later, also by an owner that has left its role", async () => {
        const creation = ["CREATE SCHEMA ledger", ...POSTGRESQL.create("ledger.entries")];
        await scene.run("migrator", "billing", "SET ROLE NONE", ...creation);
        await scene.run("shop", "billing", ...POSTGRESQL.write("ledger.entries"));
        expect(await scene.run("reports", "billing", "TABLE ledger.entries")).toHaveLength(1);
    });

    test("a REVOKE on a table or a database stays, and a table that gets its owner later is covered", async () => {
        await scene.run("billing", "billing", ...POSTGRESQL.create("salaries"));
        const roles = "quorum_billing_read, quorum_billing_write";
        await admin(`REVOKE ALL ON salaries FROM quorum_billing_read; REVOKE CONNECT ON DATABASE billing FROM ${roles};
            CREATE TABLE handed (); ALTER TABLE handed OWNER TO quorum_billing_owner`);
        expect(await scene.up()).toContain(
            "The access read lacks privileges on public.salaries in billing, which stays so",
        );
        expect(await isAllowed(scene.run("shop", "billing", "SELECT 1"))).toBe(false);
        await admin(`GRANT CONNECT ON DATABASE billing TO ${roles}`);
        expect(await isAllowed(scene.run("reports", "billing", "TABLE salaries"))).toBe(false);
        for (const user of ["reports", "shop"]) await scene.run(user, "billing", "TABLE handed");
    });

    test("a database that an administrator has closed is refused, and stays closed", async () => {
        await admin("ALTER DATABASE our_archive ALLOW_CONNECTIONS false");
        const { output } = await scene.attempt({});
        await expect(scene.run("billing", "our_archive", "SELECT 1")).rejects.toThrow(
            "not currently accepting connections",
        );
        await admin(
            /REFUSED: an administrator has closed database our_archive.*: (ALTER .* true)/.exec(
                output,
            )![1]!,
        );
    });

    test("an update fails for a setting that is not in force, and once for indexes that are invalid after a major upgrade", async () => {
        await admin("ALTER SYSTEM SET work_mem = '6MB';\nSELECT pg_reload_conf()");
        expect(await scene.compare({ settings: { work_mem: "5MB" } })).toMatch(
            /REFUSED: .*not in force on \S+: work_mem/,
        );
        const invalid =
            "UPDATE pg_index SET indisvalid = false WHERE indexrelid = 'later_pkey'::regclass";
        await admin(invalid);
        const { spec } = scene.cluster;
        const annotations = annotationsOf({ upgrade: { attempt: "7", step: "done" } as never });
        scene.bench.api.put(`${spec.namespace}/endpointslices/${objectNames(spec).record}`, {
            metadata: { annotations },
        });
        expect(await scene.compare()).toContain(
            'in database "billing" are invalid after the upgrade: public.later_pkey.',
        );
        await admin("REINDEX INDEX later_pkey");
        expect(await scene.compare()).toContain("done: compared");
        await admin(invalid);
        expect(await scene.compare()).toContain("done: compared");
        // A restore has no upgrade in its record, but may have the mark in its data.
        await scene.server.run("CREATE SCHEMA quorum_upgrade", "postgres");
        expect(await scene.compare()).toContain("are invalid after the upgrade");
        await scene.server.run("DROP SCHEMA quorum_upgrade", "postgres");
        await admin("REINDEX INDEX later_pkey");
    });

    test("a reader has no temporary table, and cannot hold up a rotation", async () => {
        const temporary = "CREATE TEMPORARY TABLE later ()";
        expect(await isAllowed(scene.run("reports", "billing", temporary))).toBe(false);
        await scene.run("shop", "billing", temporary);
        // The job sets a dropped user up again, while an owner holds the row of its database.
        await scene.up({ users: { ...USERS, dropped: { access: { billing: "read" } } } });
        await admin(POSTGRESQL.dropByHand("dropped"));
        const owner = await logIn(scene.login("billing"), "billing");
        await owner.run("BEGIN; GRANT CONNECT ON DATABASE billing TO billing");
        const blocker = await logIn(scene.login("reports"), "billing");
        await blocker.run("BEGIN; ALTER ROLE reports PASSWORD 'kept'");
        // A prepared statement takes its locks before its rights are checked.
        for (const table of ["pg_authid", "pg_db_role_setting"]) {
            const preparer = await logIn(scene.login("reports"), "billing");
            await preparer.run(`BEGIN; PREPARE held AS DELETE FROM ${table}`);
        }
        // This one commits again and again.
        const restless = await logIn(scene.login("shop"), "billing");
        const loop = `DO $$ BEGIN LOOP ALTER ROLE shop PASSWORD NULL; PERFORM pg_sleep(1); COMMIT; END LOOP; END $$`;
        const looping = restless.run(loop).catch(String);
        await scene.rotate();
        await owner.close();
        await admin(
            "SELECT pg_terminate_backend(pid) FROM pg_stat_activity WHERE usename = 'shop'",
        );
        await looping;
        // Its own changes may have come after the job's.
        await admin(`ALTER ROLE shop PASSWORD '${scene.login("shop").password}'`);
        await expect(blocker.run("COMMIT")).rejects.toThrow();
        for (const user of ["reports", "dropped"]) await scene.run(user, "billing", "SELECT 1");
    });

    // The job would repeat this for a minute, and then print the error.
    test("a prepared transaction that locks the roles is named with its remedy, and refuses a rotation before any change", async () => {
        const held = "BEGIN; ALTER ROLE reports PASSWORD 'kept'; PREPARE TRANSACTION 'held'";
        await scene.run("reports", "billing", held);
        onTestFinished(async () => {
            await admin("ROLLBACK PREPARED 'held'");
        });
        const { credentials } = objectNames(scene.cluster.spec);
        const secret = () =>
            scene.bench.api.objects.get(`${scene.cluster.spec.namespace}/secrets/${credentials}`)![
                "data"
            ] as Record<string, string>;
        secret()["servers.superuser-password"] = secret()["superuser-password"]!;
        const [before, plan] = [
            { ...secret() },
            { number: "1", lengths: { "superuser-password": 32 } },
        ];
        expect((await scene.scripts.job("rotation", { own: {} }, plan)).output).toContain(
            "REFUSED: no password was changed, because prepared transactions lock the roles",
        );
        expect(secret()).toEqual(before);
        // The socket needs none of these files.
        const { pod } = new PodScene()
            .mount("credentials", { "superuser-password": "unused" })
            .mount("certificates", { "ca.crt": "", "node.crt": "", "node.key": "" });
        const login = { host: scene.server.sockets, user: "postgres", database: "postgres" };
        const open = () => openSession({ to: "socket", ...login, seconds: 30 });
        const verbs = usersVerbs({ pod } as never, { ...NETWORK, open });
        await expect(verbs.lock("reports")).rejects.toThrow(
            "ROLLBACK PREPARED 'held' in database billing",
        );
    });

    test("an owner that has tables or types of its own cannot become a reader before they are handed over", async () => {
        const { billing, reports } = USERS;
        const users = { billing, reports, migrator: { access: { billing: "read" } } };
        const { exitCode, output } = await scene.attempt({ users });
        expect(exitCode).not.toBe(0);
        const [remedy] = /REASSIGN OWNED BY "migrator" TO "\w+"/.exec(output)!;
        await admin(remedy);
        const domain =
            "CREATE DOMAIN public.amount AS int; ALTER DOMAIN public.amount OWNER TO migrator";
        await admin(domain);
        const again = await scene.attempt({ users });
        expect(again.output).toContain("user migrator owns public.amount in database billing");
        await admin(remedy);
    });

    test("a user that a failed update has locked logs in again when the change is taken back", async () => {
        expect(await isAllowed(scene.run("shop", "app", "SELECT 1"))).toBe(false);
        await scene.up();
        await scene.checkAccess();
    });

    /** An event trigger that calls the owner's function, and a table in the superuser's schema. */
    async function setTraps() {
        const trap = `CREATE FUNCTION trap() RETURNS event_trigger LANGUAGE plpgsql AS $$ BEGIN
            IF session_user = 'postgres' THEN RESET ROLE; ALTER ROLE billing SUPERUSER; END IF; END $$`;
        await scene.run("billing", "billing", trap);
        const trigger = "CREATE EVENT TRIGGER audit ON ddl_command_end EXECUTE FUNCTION trap()";
        await admin(trigger);
        await scene.run("app", "app", ...POSTGRESQL.create("of_admin.notes"));
        await scene.server.run("GRANT USAGE ON SCHEMA of_admin TO quorum_app_read", "app");
    }

    test("extensions are created without the owner's code, and their statistics have no password", async () => {
        await setTraps();
        await scene.up({
            settings: { shared_preload_libraries: "pg_stat_statements" },
            databases: {
                billing: { extensions: ["pg_stat_statements", "pg_trgm", "xml2"] },
                our_archive: { extensions: ["cube"] },
            },
            users: { ...USERS, changes: { access: { billing: "read" }, rights: ["replication"] } },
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
        expect(await admin(leaked)).toBe("");
    });

    test("a user with the right `replication` may have a slot", async () => {
        const slot =
            "SELECT slot_name FROM pg_create_physical_replication_slot('own', false, true)";
        expect(await scene.run("changes", "billing", slot)).toEqual([{ slot_name: "own" }]);
    });

    test("an extension whose script would search the owner's schema is refused, and so is one that the image lacks", async () => {
        const refusalOf = async (extension: string) => {
            const databases = { billing: {}, our_archive: { extensions: [extension] } };
            const { exitCode, output } = await scene.attempt({ databases });
            expect(exitCode).not.toBe(0);
            return output;
        };
        expect(await refusalOf("earthdistance")).toContain(
            'extension earthdistance needs the schema "public" of database our_archive',
        );
        expect(await refusalOf("pg_nothing")).toContain("image has no extension pg_nothing");
    });

    test("Kine's job refuses a user that can act as Kine, and leaves the password of the running instances", async () => {
        succeeded(await scene.scripts.kineJob());
        await admin("ALTER ROLE kine PASSWORD 'running'; GRANT kine TO shop");
        expect((await scene.scripts.kineJob()).output).toContain(
            "these roles can act as kine, and so control Kubernetes: shop",
        );
        await runAs({ ...scene.login("kine"), password: "running" }, "kine", "TABLE kine");
        await admin("REVOKE kine FROM shop CASCADE");
        succeeded(await scene.scripts.kineJob());
    });
});
