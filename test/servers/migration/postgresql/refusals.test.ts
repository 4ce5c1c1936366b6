// What refuses a migration of PostgreSQL: obstacles before the copy, differences during the follow, and what happens during the cutover.
// The tests build on one another.
import { once } from "node:events";
import { readFileSync } from "node:fs";
import { createServer } from "node:net";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { Authority } from "../../../../sandbox/test/authority.js";
import { succeeded } from "../../../harness/servers/container.js";
import { Bench, LocalCluster } from "../../../harness/servers/pods.js";
import { OLD_PASSWORD, Server } from "../../../harness/servers/servers.js";
import { IS_SOAK } from "../../../harness/depth.js";
import { soon } from "../../../harness/servers/waiting.js";
import { DIFFERENCES } from "./differences.js";
import { Move } from "./move.js";

const bench = new Bench();
let move: Move;

beforeAll(async () => {
    const old = await Server.old(bench, "postgresql-14", "--max_prepared_transactions=5");
    await old.run("CREATE DATABASE shop");
    await old.run(readFileSync(`${import.meta.dirname}/shop.sql`, "utf8"), "shop");
    move = new Move(bench, old, { trustOwners: true });
});
afterAll(() => bench.close());

/** Returns the refusal. Both sides must be open after it. */
async function refusalOf(update = move.cutOver()): Promise<string> {
    const { exitCode, output } = await update;
    expect([exitCode, output]).toEqual([
        1,
        expect.stringContaining(`open it by ALTER DATABASE "shop" ALLOW_CONNECTIONS true`),
    ]);
    expect([await move.run("old", "SELECT 1"), await move.run("new", "SELECT 1")]).toEqual([
        "1",
        "1",
    ]);
    return output.slice(output.indexOf("REFUSED"));
}

describe("before the copy", () => {
    test("all obstacles are named at once, and nothing is created on the old server", async () => {
        await move.run(
            "old",
            "CREATE TABLE keyless (a int); SELECT lo_create(7); ALTER TABLE written ENABLE ALWAYS TRIGGER noting",
        );
        expect((await move.copy()).output).toMatch(
            /nothing was copied .*\(1\) public.keyless have no primary key.*\(2\) public.written have triggers.*\(3\) it has large objects/,
        );
        expect(await move.run("old", "SELECT count(*) FROM pg_publication")).toBe("0");
        await move.run(
            "old",
            "DROP TABLE keyless; SELECT lo_unlink(7); ALTER TABLE written ENABLE TRIGGER noting",
        );
    });

    test("a server with a certificate of another CA, or for another host, is refused", async () => {
        const other = readFileSync(new Authority(`${bench.folder}/other`).file("ca.crt"), "utf8");
        bench.api.putSecret("default", "other", {
            username: "postgres",
            password: OLD_PASSWORD,
            "ca.crt": other,
        });
        const secret = { namespace: "default", name: "other" };
        expect((await move.copy({ secret })).output).toMatch(
            /REFUSED: no login .*Put the certificate of its CA into the Secret/,
        );
        expect((await move.copy({ host: move.old.address })).output).toMatch(
            /REFUSED: no login .*set quorum:origin.server.tls verify-ca/,
        );
    });

    test("a server that is not verified does not get the password in clear text", async () => {
        let received = "";
        const listener = createServer((socket) => {
            socket.once("data", () => socket.write(Buffer.from("520000000800000003", "hex")));
            socket
                .on("data", (chunk) => (received += chunk.toString()))
                .on("error", () => undefined);
        });
        const host = bench.address("impostor.example");
        await once(listener.listen(5432, host), "listening");
        const { output } = await move.copy({ host, tls: "off" }).finally(() => listener.close());
        expect(output).toContain("asks for the password in clear text");
        expect(received).toContain("application_name");
        expect(received).not.toContain(OLD_PASSWORD);
    });
});

const KINDS = Object.entries(DIFFERENCES);

/** Plants a difference for the time of an attempt, and looks at the refusal. */
const refuses =
    (attempt: () => Promise<string>) =>
    async (_: string, [side, plant, undo, refusal]: (typeof DIFFERENCES)[string]) => {
        const quietly = (statements: string) =>
            move.run(side, `SET session_replication_role = replica;\n${statements}`);
        await quietly(plant);
        expect(await attempt().finally(() => quietly(undo))).toMatch(refusal);
    };

describe("the follower's cutover is refused", () => {
    beforeAll(() => move.start());
    test.each(KINDS)(
        "by %s",
        refuses(() => move.refusal()),
    );
});

describe("during the follow", () => {
    beforeAll(() => move.follow());

    // The update learns of every kind in the same way. These are one in the rows, and an obstacle.
    const some = [KINDS[0]!, KINDS.at(-1)!];
    test.each(IS_SOAK ? KINDS : some)("%s fails the update", refuses(refusalOf));

    test("a table without its primary key leaves the publication, and is copied again when it has one", async () => {
        await move.run("old", "ALTER TABLE counters DROP CONSTRAINT counters_pkey");
        await move.soon(() => move.run("old", "UPDATE counters SET n = 7")).toBe("");
        await move.run("old", "ALTER TABLE counters ADD PRIMARY KEY (id)");
        await move.arrives("TABLE counters").toBe("1|7");
        expect(await move.run("old", "SELECT count(*) FROM pg_replication_slots")).toBe("1");
    });

    test("a copy of the cluster is open, and has its forced policies", async () => {
        const copy = new LocalCluster(bench, move.cluster.engine, {
            name: "copy",
            database: "shop",
        });
        const { name, namespace } = move.cluster.spec;
        const origin = { from: "cluster", cluster: { name, namespace } } as const;
        await move.member.run("ALTER DATABASE shop ALLOW_CONNECTIONS false");
        const job = await copy.runPod("origin", { origin });
        await move.member.run("ALTER DATABASE shop ALLOW_CONNECTIONS true");
        succeeded(job);
        const member = await Server.member(copy);
        const asOwner = `SET SESSION AUTHORIZATION billing; SELECT count(*) FROM ONLY "Back Office".ledger`;
        expect(await member.run(asOwner, "shop")).toBe(await move.run("old", asOwner));
        expect(await move.run("new", asOwner)).not.toBe(await move.run("old", asOwner));
        await member.container.kill();
    });

    test("another cluster of the same name has a slot of its own", async () => {
        const twin = new Move(bench, move.old, { trustOwners: true });
        Object.assign(twin.cluster.spec, {
            name: move.cluster.spec.name,
            namespace: move.cluster.spec.namespace,
        });
        succeeded(await twin.copy());
        const slots = "SELECT count(*), count(*) FILTER (WHERE active) FROM pg_replication_slots";
        expect(await move.run("old", slots)).toBe("2|1");
        await move.run(
            "old",
            "SELECT format('DROP PUBLICATION %I', slot_name), format('SELECT pg_drop_replication_slot(%L)', slot_name) FROM pg_replication_slots WHERE NOT active \\gexec",
        );
    });
});

describe("during the cutover", () => {
    const isClosed = async (server: Server) =>
        (await server.run("SELECT datallowconn FROM pg_database WHERE datname = 'shop'")) === "f";

    /** Starts a cutover, and resolves when it has compared every table but the last, for whose lock it waits. */
    async function heldCutover() {
        const holder = await move.connect("old", "postgres", OLD_PASSWORD);
        await holder.query("BEGIN; LOCK TABLE written IN ROW EXCLUSIVE MODE");
        const update = move.cutOver();
        const waiting =
            "SELECT count(*) FROM pg_locks WHERE relation = 'written'::regclass AND NOT granted";
        for (let isThere = false; !isThere;) {
            const { rows } = await holder.query<{ count: string }>(waiting);
            isThere = rows[0]!.count === "1" && (await isClosed(move.member));
        }
        return { holder, update };
    }

    test("a table that is rewritten after its comparison is compared again", async () => {
        const { holder, update } = await heldCutover();
        await holder.query("ALTER TABLE products ALTER weight TYPE real USING weight * 2; COMMIT");
        expect(await refusalOf(update)).toMatch(/table public.products has other values/);
        await move.run("old", "ALTER TABLE products ALTER weight TYPE real USING weight / 2");
    });

    test("a table whose enum labels are swapped after its comparison is compared again", async () => {
        const swap = `ALTER TYPE mood RENAME VALUE 'sad' TO 'x'; ALTER TYPE mood RENAME VALUE 'happy' TO 'sad';
            ALTER TYPE mood RENAME VALUE 'x' TO 'happy'`;
        const { holder, update } = await heldCutover();
        // The definition is as before, and the replication has carried the other label.
        await move.run("old", `${swap}; UPDATE other_types SET e = 'sad'; ${swap}`);
        await holder.end();
        expect(await refusalOf(update)).toMatch(/table public.other_types has other values/);
        await move.run("old", "UPDATE other_types SET e = e");
    });

    test("a transaction that is prepared after the first checks refuses it", async () => {
        const { holder, update } = await heldCutover();
        await holder.query("INSERT INTO documents VALUES (99); PREPARE TRANSACTION 'late'");
        expect(await refusalOf(update)).toMatch(/the transactions 'late' are prepared/);
        await move.run("old", "COMMIT PREPARED 'late'");
    });

    test("a job that is stopped takes its request back", async () => {
        const holder = await move.connect("old", "postgres", OLD_PASSWORD);
        await holder.query("BEGIN; LOCK TABLE written IN ROW EXCLUSIVE MODE");
        const job = await move.cluster.startPod("await-follower", {
            origin: { ...move.origin, cutover: true },
        });
        await soon(() => isClosed(move.member)).toBe(true);
        job.signal("SIGTERM");
        expect((await job.ended).output).toMatch(/REFUSED: the job was stopped/);
        await holder.end();
        await soon(() => isClosed(move.member)).toBe(false);
        expect(move.follower.output()).toContain(
            "no cutover: the update that asked for it has ended",
        );
        expect(await isClosed(move.old)).toBe(false);
    });

    test("somebody who opens the new cluster meanwhile refuses it", async () => {
        const { holder, update } = await heldCutover();
        await move.member.run(
            "ALTER DATABASE shop ALLOW_CONNECTIONS true; ALTER DATABASE shop ALLOW_CONNECTIONS false",
        );
        await holder.end();
        expect(await refusalOf(update)).toMatch(/somebody has changed the closed database/);
    });

    test("a follower that is killed while the old database is closed opens it again, and the update goes on to a cutover", async () => {
        const outside = await move.connect("old", "postgres", OLD_PASSWORD, "postgres");
        const update = move.cutOver();
        const query = "SELECT datallowconn FROM pg_database WHERE datname = 'shop'";
        const isOpen = async () =>
            (await outside.query<{ datallowconn: boolean }>(query)).rows[0]!.datallowconn;
        while (await isOpen());
        await move.startFollower();
        await soon(isOpen).toBe(true);
        await outside.end();
        expect(succeeded(await update)).toMatch(/Quorum found no difference/);
        await move.reopen();
        expect(await move.contentOf("new")).toEqual(await move.contentOf("old"));
    });
});
