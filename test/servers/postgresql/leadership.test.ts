// What the simulation of PostgreSQL's leadership assumes, on real servers: each step, and each answer that a decision rests on.
import { readFileSync, writeFileSync } from "node:fs";
import { setTimeout } from "node:timers/promises";
import { afterAll, afterEach, beforeAll, describe, expect, test } from "vitest";
import {
    type Durability,
    withElection,
} from "../../../components/engines/postgresql/pod/leadership/leadership.js";
import { soon } from "../../harness/servers/waiting.js";
import { Deciders, type Machine } from "./deciders.js";

/** A cluster with one writer throughout. After each test it must be whole, and each member must have each acknowledged row. */
function underWrites(names: readonly string[], durability: Durability) {
    const cluster = new Deciders(names, durability);
    const acknowledged: number[] = [];
    const ending = new AbortController();
    async function write(): Promise<void> {
        for (let id = 1; !ending.signal.aborted; id++) {
            const insert = cluster.primary.rows(`INSERT INTO public.rows VALUES (${id})`, 1);
            await insert.then(() => acknowledged.push(id), String);
            await setTimeout(50);
        }
    }
    beforeAll(async () => {
        await cluster.form();
        void write();
    });
    afterEach(async () => {
        await cluster.whole();
        await soon(() => acknowledged.length).toBeGreaterThan(acknowledged.length);
        const missing = `SELECT unnest('{${acknowledged.join()}}'::int[]) EXCEPT SELECT id FROM public.rows`;
        for (const each of cluster.machines) await soon(() => each.rows(missing)).toEqual([]);
    });
    afterAll(() => (ending.abort(), cluster.bench.close()));
    return cluster;
}

/** A commit that waits for its confirmers until the client gives up. */
const expectNoCommit = (machine: Machine, id: number) =>
    expect(machine.rows(`INSERT INTO public.rows VALUES (${id})`, 2)).rejects.toThrow("timeout");

describe("three members", () => {
    const cluster = underWrites(["a", "b", "c"], "quorum");
    const replaced = (former: Machine) =>
        cluster.until(
            "another primary",
            ({ isServing }) => isServing && cluster.primary !== former,
        );

    test("hand over without an election, and without new data for the former primary", async () => {
        const [former, { term }] = [cluster.primary, cluster.state.leadership];
        cluster.change({ successor: "b" });
        await replaced(former);
        await cluster.whole();
        cluster.change({ successor: undefined });
        expect(cluster.state.leadership).toMatchObject({ primary: "b", term: term + 1 });
        expect(former.log).not.toMatch(/is rewound|copies the data/);
    });

    test("fence a primary that still runs, and rewind it later", async () => {
        const former = cluster.primary;
        await former.killAgent();
        cluster.unheard = former.name;
        await replaced(former);
        await expectNoCommit(former, -1);
        await former.kill();
        cluster.unheard = undefined;
        const { length } = former.log;
        await former.start();
        await cluster.whole();
        expect(former.log.slice(length).match(/is rewound|copies the data/g)).toEqual([
            "is rewound",
        ]);
        expect(await former.rows("SELECT FROM public.rows WHERE id < 0")).toEqual([]);
    });

    test("vote although their WAL ends in the middle of a record", async () => {
        const [former, replicas] = [cluster.primary, cluster.replicas];
        const isTorn =
            "SELECT FROM pg_sleep(0.1) WHERE pg_last_wal_receive_lsn() - pg_last_wal_replay_lsn() > 8192";
        // The lock holds the writer back. The WAL writer flushes only whole pages.
        void former
            .rows(
                `BEGIN; LOCK public.rows; SELECT pg_logical_emit_message(false, 'test', repeat('x', 100000)); SELECT pg_sleep(20)`,
            )
            .catch(String);
        for (const each of replicas) await soon(() => each.rows(isTorn)).toHaveLength(1);
        await former.kill();
        await replaced(former);
        await former.start();
    });

    test("forget a timeline that they have heard of and have not reached", async () => {
        const former = cluster.primary;
        const [{ file } = { file: "" }] = await former.rows<{ file: string }>(
            "SELECT pg_walfile_name(pg_current_wal_lsn()) AS file",
        );
        const timeline = parseInt(file.slice(0, 8), 16);
        const historyOf = ({ disk }: Machine, number: number) =>
            `${disk}/pgdata/pg_wal/${number.toString(16).toUpperCase().padStart(8, "0")}.history`;
        await former.kill();
        const planted = `${readFileSync(historyOf(former, timeline), "utf8")}\n${timeline}\tFF/0\tplanted\n`;
        for (const each of cluster.replicas) writeFileSync(historyOf(each, timeline + 1), planted);
        await replaced(former);
        for (const each of cluster.machines.filter((one) => one !== former))
            expect(readFileSync(historyOf(each, timeline + 1), "utf8")).not.toContain("planted");
        await former.start();
    });

    test("copy a replica again whose WAL the primary has removed", async () => {
        const [replica] = cluster.replicas as [Machine];
        await replica.kill();
        for (let segment = 0; segment < 7; segment++)
            await cluster.primary.rows(
                "SELECT pg_logical_emit_message(true, 'test', ''), pg_switch_wal()",
            );
        await cluster.primary.rows("CHECKPOINT");
        const { length } = replica.log;
        await replica.start();
        await soon(() => replica.log.slice(length)).toMatch(
            /gives up its data.*\n.* copies the data/,
        );
    });

    test("reset what ALTER SYSTEM would break, and follow the limits that it changes", async () => {
        const { primary, replicas } = cluster;
        const restart = async (each: Machine) => (await each.kill(), each.start());
        await primary.rows("ALTER SYSTEM SET synchronous_standby_names = ''");
        await primary.rows("ALTER SYSTEM SET max_connections = 150");
        await primary.rows("SELECT pg_reload_conf()");
        await soon(() => primary.log).toContain("resets synchronous_standby_names,");
        await cluster.whole();
        await replicas[0]!.rows("ALTER SYSTEM SET max_connections = 50");
        await restart(primary);
        const limit =
            "SELECT setting, pending_restart FROM pg_settings WHERE name = 'max_connections'";
        for (const each of replicas)
            await soon(() => each.rows(limit)).toEqual([{ setting: "150", pending_restart: true }]);
    });

    test("end a query that delays the replay, and so the election", async () => {
        const [former, [reading]] = [cluster.primary, cluster.replicas as [Machine]];
        await former.rows("CREATE TABLE public.read ()");
        await soon(() => reading.rows("TABLE public.read")).toEqual([]);
        const query = reading
            .rows("BEGIN; TABLE public.read; SELECT pg_sleep(25)", 30)
            .catch(String);
        await soon(() =>
            reading.rows("SELECT FROM pg_stat_activity WHERE wait_event = 'PgSleep'"),
        ).toHaveLength(1);
        await former.rows("DROP TABLE public.read");
        await former.kill();
        await replaced(former);
        expect(await query).toContain("terminating connection due to administrator command");
        await former.start();
    });

    test("copy a replica with a tablespace beside its data, while it is the only confirmer", async () => {
        for (const each of cluster.machines)
            await each.rows("COPY (SELECT) TO PROGRAM 'cat; mkdir /quorum/data/space'");
        await cluster.primary.rows("CREATE TABLESPACE space LOCATION '/quorum/data/space'");
        await cluster.primary.rows("CREATE TABLE public.apart TABLESPACE space AS SELECT 1 AS id");
        const [copied, away] = cluster.replicas as [Machine, Machine];
        await soon(() => copied.rows("TABLE public.apart")).toHaveLength(1);
        await away.kill();
        const { length } = copied.log;
        await copied.rows("COPY (SELECT) TO '/run/quorum/copy-wanted'");
        await cluster.until("the copy", () => copied.log.slice(length).includes("has the data"));
        expect(copied.log.slice(length)).not.toContain("gives up its data");
        const where =
            "SELECT pg_tablespace_location(oid) FROM pg_tablespace, public.apart WHERE spcname = 'space'";
        await soon(() => copied.rows(where)).toEqual([
            { pg_tablespace_location: "/quorum/data/space" },
        ]);
        await away.start();
    });

    test.each(["the primary", "a replica"])(
        "elect without %s although none accepts a connection, because many subtransactions were open",
        async (lost) => {
            const [former, replicas] = [cluster.primary, cluster.replicas];
            const many =
                "BEGIN; LOCK public.rows;" +
                "SAVEPOINT s; SELECT pg_logical_emit_message(true, 'test', '');".repeat(70);
            const overflows =
                "SELECT FROM pg_stat_get_backend_idset() id, pg_stat_get_backend_subxact(id) WHERE subxact_overflowed";
            void former.rows(`${many} SELECT pg_sleep(20)`).catch(String);
            await soon(() => former.rows(overflows)).toHaveLength(1);
            await former.rows("CHECKPOINT");
            const checkpoint = "SELECT checkpoint_lsn FROM pg_control_checkpoint()";
            const last = await former.rows(checkpoint);
            for (const each of replicas)
                await soon(() => each.rows("CHECKPOINT").then(() => each.rows(checkpoint))).toEqual(
                    last,
                );
            await Promise.all(cluster.machines.map((each) => each.kill()));
            const { term } = cluster.state.leadership;
            const away = lost === "the primary" ? former : replicas[0]!;
            // Nobody suspects a primary that starts again at once.
            cluster.change({ leadership: withElection(cluster.state.leadership) });
            await Promise.all(
                cluster.machines.filter((each) => each !== away).map((each) => each.start()),
            );
            await cluster.until("a primary", (now) => now.isServing && now.term > term);
            expect(cluster.primary.serverLog).not.toContain(
                "ready to accept read-only connections",
            );
            await away.start();
        },
    );

    test("acknowledge nothing without a replica, and go on after the loss of all", async () => {
        for (const each of cluster.replicas) await each.kill();
        await expectNoCommit(cluster.primary, -2);
        const [former, replicas] = [cluster.primary, cluster.replicas];
        await former.kill();
        await Promise.all(replicas.map((each) => each.start()));
        await replaced(former);
        await former.start();
    });
});

describe("two members", () => {
    const cluster = underWrites(["a", "b"], "preferred");

    test("go on without the replica, and then do not fail over to it", async () => {
        const [primary, [replica]] = [cluster.primary, cluster.replicas as [Machine]];
        await replica.kill();
        await primary.rows("INSERT INTO public.rows VALUES (-1)");
        await primary.kill();
        await replica.start();
        await cluster.until("a suspicion", ({ suspecting }) => suspecting.length > 0);
        expect([cluster.primary.name, cluster.state.leadership.votes]).toEqual([
            primary.name,
            undefined,
        ]);
        await primary.start();
    });

    test("fail over while both confirm", async () => {
        const [primary, [replica]] = [cluster.primary, cluster.replicas as [Machine]];
        await primary.kill();
        await cluster.until(
            "the replica",
            ({ isServing }) => isServing && cluster.primary === replica,
        );
        expect(await replica.rows("SELECT FROM public.rows WHERE id = -1")).toHaveLength(1);
        await primary.start();
    });
});
