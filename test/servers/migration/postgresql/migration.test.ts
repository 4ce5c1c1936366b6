// A realistic database comes along from an older release, and in the soak from each, while three drivers write. The tests of a release build on one another.
import { readFileSync } from "node:fs";
import { afterAll, describe, expect } from "vitest";
import { succeeded } from "../../../harness/servers/container.js";
import { startWriters, type Writers } from "../../../harness/servers/drivers.js";
import { Bench } from "../../../harness/servers/pods.js";
import { OLD_PASSWORD, Server } from "../../../harness/servers/servers.js";
import { testUnless } from "../../../harness/pods/skipped.js";
import { NO_MICROMAMBA } from "../../../harness/lacks.js";
import { IS_SOAK } from "../../../harness/depth.js";
import { soon } from "../../../harness/servers/waiting.js";
import { Move } from "./move.js";

const test = testUnless(NO_MICROMAMBA);

const bench = new Bench();
afterAll(() => bench.close());

/** Release -> the name of the old database. */
const RELEASES = [
    ["postgresql-14", "Shop-production"],
    ["postgresql-16", "postgres"],
    ["postgresql", "shop"],
] as const;

describe.each(IS_SOAK ? RELEASES : RELEASES.slice(0, 1))(
    "from %s, database %s",
    (release, database) => {
        let move: Move;
        let writers: Writers | undefined;
        let result = "";
        const shop = () => ["shop", move.cluster.password("app")] as const;
        afterAll(async () => {
            await writers?.stop();
            await move.stop();
        });

        test("the copy waits for an open transaction, and says so; short time limits of the old server do not end it", async () => {
            const limits = [
                "--idle_in_transaction_session_timeout=500ms",
                "--TimeZone=Europe/Berlin",
                "--DateStyle=German",
            ];
            const old = await Server.old(bench, release, ...limits);
            if (database !== "postgres") await old.run(`CREATE DATABASE "${database}"`);
            await old.run(readFileSync(`${import.meta.dirname}/shop.sql`, "utf8"), database);
            move = new Move(bench, old, { database, trustOwners: true });
            // Many applications connect as the superuser.
            writers = await startWriters("postgresql", {
                host: old.address,
                user: "postgres",
                password: OLD_PASSWORD,
                database,
            });
            const open = await move.connect("old", "postgres", OLD_PASSWORD);
            await open.query(
                "SET idle_in_transaction_session_timeout = 0; BEGIN; SELECT pg_current_xact_id()",
            );
            const job = await move.cluster.startPod("origin", { origin: move.origin });
            await soon(job.output).toMatch(
                /open transactions.*process \d+ of postgres|FAILED|REFUSED/,
            );
            await open.end();
            expect(succeeded(await job.ended)).toMatch(/waits for open transactions/);
            await move.start();
            await move.follow();
        });

        test("the status shows a comparison that found no difference under load, with its age", async () => {
            await soon(() => move.status()).toContain("last comparison");
            expect(move.status()).toMatch(
                /The last comparison, \d+ s ago, found no difference in the definitions and in \d+ rows of (15 tables|14 tables.*could not compare public\.written)/,
            );
        });

        test("while a forced policy is not in effect, no user logs in", async () => {
            await expect(move.ask("new", shop(), "SELECT")).rejects.toThrow(
                /only a superuser may log in, because FORCE ROW LEVEL SECURITY is not in effect/,
            );
        });

        test("partitions come and go, and a forced policy and a large transaction do not stop the replication", async () => {
            // The replication waits for this lock, so the new partition is added before the old one can be dropped.
            void move
                .run("new", "BEGIN; LOCK plain_types IN SHARE MODE; SELECT pg_sleep(300)")
                .catch(String);
            const holder = "FROM pg_stat_activity WHERE wait_event = 'PgSleep'";
            await move.arrives(`SELECT count(*) = 1 ${holder}`).toBe("t");
            await move.run("old", "UPDATE plain_types SET id = id");
            await move.run(
                "old",
                `SET ROLE deployer; CREATE TABLE orders_2027 PARTITION OF orders FOR VALUES FROM ('2027-01-01') TO ('2028-01-01');
            INSERT INTO orders (day, customer, total) VALUES ('2027-05-05', 1, 1); RESET ROLE;
            DELETE FROM orders_2025; ALTER TABLE orders DETACH PARTITION orders_2025; DROP TABLE orders_2025;
            INSERT INTO "Back Office".ledger SELECT n, -n FROM generate_series(10, 100000) n;
            UPDATE plain_types SET id = id + 10; UPDATE other_types SET id = id + 10; ALTER SEQUENCE tickets RESTART WITH 5000`,
            );
            await move
                .arrives(
                    "SELECT count(*) = 0 FROM pg_subscription_rel WHERE srrelid = 'orders_2025'::regclass",
                )
                .toBe("t");
            await move.run("new", `SELECT pg_terminate_backend(pid) ${holder}`);
            await move
                .arrives(
                    "SELECT count(*) = 1 AND to_regclass('orders_2025') IS NULL FROM orders_2027",
                )
                .toBe("t");
        });

        test("the cutover stops every driver, loses no acknowledged write, and says what it has compared", async () => {
            // The releases print this view differently, and have other versions of the extension.
            const deployment =
                "CREATE EXTENSION ltree; SET ROLE deployer; CREATE VIEW cheap AS SELECT id, gross(price) FROM products WHERE price < 5";
            for (const side of ["old", "new"] as const) await move.run(side, deployment);
            await move.run("old", "ALTER ROLE analyst PASSWORD 'rotated'");
            result = succeeded(await move.cutOver());
            await writers!.stop();
            expect(result).toMatch(
                /compared all \d+ rows of 15 tables from \S+ to \S+, and then, with the old database closed at \S+, the schema/,
            );
            await expect(move.run("old", "SELECT")).rejects.toThrow(
                /not currently accepting connections/,
            );
            const ids = (await move.run("new", "SELECT id FROM written")).split("\n");
            expect(writers!.missingIn(ids)).toEqual([]);
            await move.reopen();
            expect(await move.contentOf("new")).toEqual(await move.contentOf("old"));
        });

        test("nothing of the migration is left on either side", async () => {
            const left = `SELECT (SELECT count(*) FROM pg_replication_slots) + (SELECT count(*) FROM pg_publication) + (SELECT count(*) FROM pg_subscription)
            + (SELECT count(*) FROM pg_policy WHERE polname ~ 'quorum_') + (SELECT count(*) FROM pg_event_trigger)
            + (SELECT count(*) FROM pg_roles WHERE rolname ~ 'quorum_') + (SELECT count(*) FROM pg_auth_members WHERE member = to_regrole('quorum') AND admin_option)`;
            expect([await move.run("old", left), await move.run("new", left)]).toEqual(["0", "0"]);
        });

        test("the application's user has the rights that it had, and no more", async () => {
            expect(await move.ask("new", shop(), "SELECT count(*) FROM documents")).toBe("10");
            await expect(move.ask("new", shop(), "DELETE FROM audit")).rejects.toThrow(
                /permission denied/,
            );
            await move.ask(
                "new",
                shop(),
                "INSERT INTO written VALUES (-1); INSERT INTO customers (email) VALUES ('new')",
            );
            expect(await move.ask("new", shop(), "SELECT nextval('tickets')")).toBe("5000");
            expect(
                await move.run(
                    "new",
                    `SET ROLE billing; SELECT count(*) FROM ONLY "Back Office".ledger`,
                ),
            ).toBe("1");
            expect(
                await move.run(
                    "new",
                    "SELECT string_agg(rolname, ' ') FROM pg_roles WHERE rolsuper",
                ),
            ).toBe("postgres");
        });

        test("other users keep passwords, default privileges and settings; the result names those that changed", async () => {
            await move.ask(
                "new",
                ["migrated_postgres", OLD_PASSWORD],
                "CREATE TABLE later AS SELECT 7 AS n",
            );
            expect(result).toContain(
                'row-level security is forced on "Back Office".ledger from the cutover on',
            );
            const analyst = ["analyst", "rotated"] as const;
            expect(await move.ask("new", analyst, "SELECT n FROM later")).toBe(7);
            const settings =
                "SELECT concat_ws(' ', current_setting('TimeZone'), current_setting('work_mem'), current_setting('transaction_read_only'))";
            expect(await move.ask("new", analyst, settings)).toBe("Europe/Berlin 8MB on");
            expect(result).toContain(
                "postgres is called migrated_postgres, replication is called migrated_replication",
            );
            expect(result).toContain(
                "the materialized views public.best have the rows of the copy",
            );
        });
    },
);
