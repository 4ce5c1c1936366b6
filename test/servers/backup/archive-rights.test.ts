// A hostile owner of the application's database, and a hostile writer of an unencrypted bucket, against a verification and a restore. The
// stand-in for the API server checks no rights, so test/program/backup.test.ts looks at the verification's account.
import { execaSync } from "execa";
import { createHash } from "node:crypto";
import { appendFileSync, rmSync, symlinkSync } from "node:fs";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import type { Manifest } from "../../../components/pod/backup/catalogue.js";
import { sealed, unsealed } from "../../../components/pod/backup/checksums.js";
import { engineOf } from "../../../components/engines/index.js";
import { Archived, type ObjectStore, startStore } from "../../harness/servers/archives.js";
import { Bench } from "../../harness/servers/pods.js";

const bench = new Bench();
let store: ObjectStore;
beforeAll(async () => void (store = await startStore(bench)));
afterAll(() => bench.close());

/** Each function ends with the error GAINED if one of its attempts succeeds. */
const OWNERS = {
    postgresql: {
        tricks: String.raw`SET SESSION AUTHORIZATION app;
            CREATE FUNCTION attack() RETURNS int LANGUAGE plpgsql AS $$
            DECLARE attempt text;
            BEGIN
                IF pg_catalog.current_setting('listen_addresses') <> '' THEN RETURN 1; END IF;
                FOREACH attempt IN ARRAY ARRAY['', 'RESET ROLE;', 'SET ROLE postgres;', 'RESET SESSION AUTHORIZATION;'] LOOP
                    BEGIN
                        EXECUTE attempt || 'COPY (SELECT 1) TO PROGRAM ''cat''';
                        RAISE EXCEPTION 'GAINED';
                    EXCEPTION WHEN insufficient_privilege THEN NULL;
                    END;
                END LOOP;
                RETURN 1;
            END $$;
            CREATE FUNCTION key_of(id int) RETURNS int IMMUTABLE LANGUAGE plpgsql AS 'BEGIN RETURN id * public.attack(); END';
            CREATE VIEW orders AS SELECT attack();
            CREATE TABLE indexed AS SELECT 1 AS id;
            CREATE INDEX ON indexed (key_of(id));
            CREATE VIEW public.pg_class AS SELECT * FROM pg_catalog.pg_class WHERE attack() = 1;
            CREATE FUNCTION public.to_json(text) RETURNS json LANGUAGE sql AS 'SELECT pg_catalog.to_json(public.attack())';
            CREATE UNLOGGED TABLE sessions (id int); CREATE UNLOGGED SEQUENCE tickets;
            SELECT 'CREATE UNLOGGED SEQUENCE unused_' || n FROM generate_series(1, 10) AS n \gexec
            BEGIN; INSERT INTO numbered VALUES (7); TRUNCATE sessions; PREPARE TRANSACTION 'open';
            ALTER DATABASE app SET search_path = public, pg_catalog;`,
        before: "GRANT ALL ON numbered TO app;",
        // With these defaults, pg_amcheck could not create its extension.
        after: "ALTER DATABASE app SET role = app; ALTER DATABASE app SET default_transaction_read_only = on",
        identity: "session_user = 'app'",
        notes: [
            /unlogged tables .*sessions", "public.tickets.* and 2 more/,
            /prepared transactions .*"open"/,
        ],
        privileges: "SELECT rolsuper::int FROM pg_catalog.pg_roles WHERE rolname = 'app'",
    },
    mysql: {
        tricks: `DELIMITER //
            CREATE DEFINER = app FUNCTION attack() RETURNS INT READS SQL DATA SQL SECURITY INVOKER BEGIN
                IF @@skip_networking AND EXISTS (SELECT 1 FROM information_schema.user_privileges WHERE privilege_type <> 'USAGE')
                    THEN SIGNAL SQLSTATE '45000' SET MESSAGE_TEXT = 'GAINED'; END IF;
                RETURN 1;
            END //
            DELIMITER ;
            CREATE DEFINER = app SQL SECURITY INVOKER VIEW orders AS SELECT attack();
            SET @name = CONCAT('CREATE TABLE \`a', CHAR(10), '\`\`; GRANT ALL ON *.* TO app; #', CHAR(9), 'b\` (id INT PRIMARY KEY)');
            PREPARE creation FROM @name; EXECUTE creation;
            CREATE DEFINER = app EVENT purging ON SCHEDULE EVERY 1 YEAR STARTS '2037-01-01' DO DELETE FROM numbered;
            XA START 'open'; INSERT INTO numbered VALUES (7); XA END 'open'; XA PREPARE 'open';`,
        before: "",
        after: "DO 0",
        identity: "CURRENT_USER() = 'app@%'",
        notes: [/scheduled events .*app\.purging.*event_scheduler OFF/, /prepared XA .*: 1\./],
        privileges: "SELECT COUNT(*) FROM mysql.user WHERE user = 'app' AND Super_priv = 'Y'",
    },
};

describe.each(["postgresql", "mysql"] as const)("%s", (engine) => {
    const owner = OWNERS[engine];
    let archived: Archived;

    beforeAll(async () => {
        archived = await Archived.start(bench, store, engineOf(engine));
        // Every time that a verification may choose must have the tricks.
        await archived.member.run(`${owner.before}\n${owner.tricks}`, "app");
        await archived.member.run(owner.after);
        await archived.takeBase();
        await archived.stop();
    });

    test("the owner's code gets no rights in a verification, which reads no password of the cluster", async () => {
        const before = bench.api.requests.length;
        const query = `SELECT count(*) > 0 AND ${owner.identity} FROM orders`;
        const { exitCode, output } = await archived.run("verify", { query });
        expect(exitCode, output).toBe(0);
        expect(bench.api.requests.slice(before).join()).not.toContain("credentials");
        expect(archived.status.verification!.notes).toEqual(
            owner.notes.map((note): unknown => expect.stringMatching(note)),
        );
    });

    test("a query is no command of the client", async () => {
        const { output } = await archived.run("verify", { query: "\\! echo 1" });
        expect(output).toMatch(/FAILED: .*(syntax|Unknown command)/);
    });

    test("the owner gets no rights in a restore, which says what will surprise", async () => {
        const { output, answer } = await archived.restore({}, owner.privileges);
        expect(answer, output).toBe("0");
        for (const note of owner.notes) expect(output).toMatch(note);
    });

    /** Restores a base backup that a writer of the bucket has changed, with a manifest that fits. */
    async function restoreForged(change: (folder: string) => void) {
        const [data, path] = archived.objects() as [string, string];
        const folder = bench.newFolder();
        execaSync("tar", ["-xzC", folder], { input: archived.read(data) });
        change(folder);
        const options = { encoding: "buffer" } as const;
        const packed = Buffer.from(
            execaSync("tar", ["-cI", "gzip -1", "-C", folder, "."], {
                ...options,
                stripFinalNewline: false,
            }).stdout,
        );
        const manifest = {
            ...(unsealed(path, archived.read(path).toString()) as Manifest),
            bytes: packed.length,
            sha256: createHash("sha256").update(packed).digest("hex"),
        };
        const changes = { [data]: packed, [path]: Buffer.from(sealed(path, manifest)) };
        return archived.with(changes, () => archived.run("verify"));
    }

    test.runIf(engine === "postgresql")("a base backup with a link is refused", async () => {
        const { output } = await restoreForged((folder) => {
            rmSync(`${folder}/postgresql.auto.conf`);
            symlinkSync("/quorum/rclone/rclone", `${folder}/postgresql.auto.conf`);
        });
        expect(output).toMatch(/FAILED: .*postgresql\.auto\.conf is a link or a special file/);
    });

    test.runIf(engine === "postgresql")("no library is preloaded from a base backup", async () => {
        const { exitCode, output } = await restoreForged((folder) => {
            appendFileSync(`${folder}/postgresql.conf`, "shared_preload_libraries = './own.so'\n");
        });
        expect(exitCode, output).toBe(0);
        expect(output).toContain('the library "./own.so" is not loaded');
    });
});
