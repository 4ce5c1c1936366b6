// What each engine's agent makes of its server's answers about blocked writes. test/servers/blocked-writes.ts asks real servers.
import { execaSync } from "execa";
import { writeFileSync } from "node:fs";
import { describe, expect, test } from "vitest";
import { obstacles as ofMongodb } from "../../../components/engines/mongodb/pod/agent/obstacles.js";
import { ReplicaSet } from "../../../components/engines/mongodb/pod/replica-set.js";
import * as mysql from "../../../components/engines/mysql/pod/agent/obstacles.js";
import type { Context } from "../../../components/engines/postgresql/pod/agent/context.js";
import { verifierOf } from "../../../components/engines/postgresql/pod/accounts.js";
import * as postgresql from "../../../components/engines/postgresql/pod/agent/obstacles.js";
import { DEFAULT_ACCESS_OPTIONS } from "../../../components/engines/postgresql/pod/session-options.js";
import {
    commandIn,
    noConnections,
    type Obstacle,
} from "../../../components/pod/agent/obstacles.js";
import { EMPTY_RECORD } from "../../../components/pod/record.js";
import type { Observation } from "../../../components/pod/report.js";
import { A, B, Scene } from "../pod/scene.js";
import { MysqlScene } from "./mysql/scene.js";
import { serverError } from "./mysql/servers-imitation.js";

const PRIMARY: Observation = { role: "primary", acceptsWrites: true, counts: true, quorum: 2 };
const REPLICA: Observation = { ...PRIMARY, role: "replica", acceptsWrites: false };

const newMember = () => new Scene().member(A, {});
const one = (remedy: string, denies?: Obstacle["denies"]) => [
    [expect.stringContaining(remedy) as string, denies],
];
const effectsOf = (found: readonly Obstacle[]) =>
    found.map(({ remedy, denies }) => [remedy, denies]);

test("a shell passes each word of a remedy on as it is", () => {
    const words = ["a b", "x = 'y'", `"app" = 'y'`, "$(id) `id` \\ !"];
    const [, line] = commandIn(newMember(), "mysql", "printf", "%s\\n", ...words).split(" -- ");
    expect(execaSync("bash", ["-c", line!]).stdout.split("\n")).toEqual(words);
});

test("the remedy for used-up connections names the pooler only where there is one", () => {
    expect(noConnections(newMember(), { ending: "kill" }).remedy).toBe(
        "Make the clients' pools smaller, or raise quorum:settings.max_connections. This ends idle sessions: kill",
    );
    expect(noConnections(newMember(), { hasPooler: true }).remedy).toBe(
        "Make the clients' pools smaller, connect through the add-on pooler, or raise quorum:settings.max_connections",
    );
});

describe("MySQL", () => {
    const FREE: mysql.Findings = {
        ...{ isReadOnly: 0, isSuperReadOnly: 0, isElecting: 0, isOffline: 0, beginsReadOnly: 0 },
        ...{
            connections: 19,
            mostConnections: 20,
            holder: "app",
            idle: [7, 8],
            locker: null,
            commit: null,
        },
        flushing: { sync_binlog: 1, innodb_flush_log_at_trx_commit: 1 },
    };
    function found(findings: Partial<mysql.Findings>, record = {}) {
        const member = newMember();
        member.record = { ...EMPTY_RECORD, primary: A, address: "10.0.0.1", ...record };
        return effectsOf(mysql.obstaclesIn({ ...FREE, ...findings }, member, PRIMARY));
    }
    test.each([
        [{}, []],
        [{ isReadOnly: 1 }, one("SET GLOBAL read_only=OFF", "acceptsWrites")],
        [{ isReadOnly: 1, isSuperReadOnly: 1 }, one("SET GLOBAL read_only=OFF", "acceptsWrites")],
        [{ flushing: { ...FREE.flushing, sync_binlog: 0 } }, one("sync_binlog=1")],
        [{ isOffline: 1 }, one("SET GLOBAL offline_mode=OFF", "acceptsWrites")],
        [{ beginsReadOnly: 1 }, one("SET GLOBAL transaction_read_only=OFF", "acceptsWrites")],
        [{ locker: { id: 5, user: "app" } }, one("KILL 5", "acceptsWrites")],
        [
            { commit: { key: "1", state: "Waiting for semi-sync ACK from replica" } },
            one("source_enabled=OFF", "acceptsWrites"),
        ],
        [
            { commit: { key: "1", state: "waiting for handler commit" } },
            one("quorum logs", "acceptsWrites"),
        ],
        [{ connections: 20 }, one("KILL 7;KILL 8")],
    ])("names the remedy for %j", (findings, effects) => expect(found(findings)).toEqual(effects));

    test.each([
        [{ isElecting: 1 }, {}],
        [{}, { primary: B }],
        [{}, { address: "" }],
        [{}, { switchover: B }],
        [{}, { closing: "1" }],
    ])("advises nobody to open a server that must be closed: %j %j", (findings, record) =>
        expect(found({ isReadOnly: 1, ...findings }, record)).toEqual([]),
    );

    test("names a password of root that was changed", async () => {
        const scene = new MysqlScene("group");
        scene.imitation.set(A, { failure: serverError(1045, "Access denied") });
        expect(effectsOf(await mysql.obstacles(scene.ownServer(), PRIMARY))).toEqual(
            one("root-password"),
        );
    });

    test("still finds a lock when the clients that wait for it have used up the connections", async () => {
        const scene = new MysqlScene("group");
        const own = scene.ownServer();
        await own.held();
        scene.imitation
            .on(A, /AS locker/, [{ ...FREE, connections: 20, locker: { id: 5, user: "app" } }])
            .set(A, { failure: serverError(1040, "Too many connections") });
        expect(effectsOf(await mysql.obstacles(own, PRIMARY))).toEqual([
            ...one("KILL 5", "acceptsWrites"),
            ...one("max_connections"),
        ]);
    });
});

describe("PostgreSQL", () => {
    const newMember = () => new Scene().member(A, { home: "/home", sockets: "/run" });
    const FREE: postgresql.Findings = {
        readOnlyBy: null,
        holder: "app",
        free: 1,
        commit: null,
        receiver: null,
        lostSlots: null,
        verifiers: null,
    };
    test.each([
        [{}, PRIMARY, []],

        [{ receiver: 7 }, REPLICA, one("quorum restart")],
        [{ lostSlots: ["changes"] }, PRIMARY, one("quorum:logicalDecoding.slots")],
        [{ lostSlots: ["changes"] }, REPLICA, []],
        [{ readOnlyBy: "system" }, PRIMARY, one("ALTER SYSTEM RESET", "acceptsWrites")],
        [{ readOnlyBy: "database" }, PRIMARY, one("ALTER DATABASE", "acceptsWrites")],
        [{ readOnlyBy: "file" }, PRIMARY, one("quorum:settings", "acceptsWrites")],
        [{ readOnlyBy: "system" }, REPLICA, []],
        [{ free: 0 }, PRIMARY, one("pg_terminate_backend")],
        [{ commit: "7" }, PRIMARY, one("pg_stat_replication")],
        [{ commit: "7" }, { ...PRIMARY, acceptsWrites: false }, one("Bring a replica back")],
    ] as const)("names the remedy for %j", (findings, seen, effects) =>
        expect(
            effectsOf(postgresql.obstaclesIn({ ...FREE, ...findings }, newMember(), seen)),
        ).toEqual(effects),
    );

    test.each([
        [undefined, one("kill -CONT", "acceptsWrites")],
        ["53300", one("max_connections")],
    ])("names the remedy for a new session that fails with the code %s", async (code, effects) => {
        const openWithDefaultAccess = () =>
            Promise.reject(Object.assign(new Error("no session"), { code }));
        const context = {
            member: newMember(),
            server: { openWithDefaultAccess },
        } as unknown as Context;
        expect(effectsOf(await postgresql.obstacles(context, PRIMARY))).toEqual(effects);
    });

    test("notices a password that differs from the mounted one, later than a rotation would end", () => {
        const member = newMember();
        writeFileSync(`${member.pod.paths.credentials}/replication-password`, "mounted");
        const search = (replication: string) =>
            postgresql.obstaclesIn({ ...FREE, verifiers: { replication } }, member, PRIMARY);
        expect(search(verifierOf("mounted"))).toEqual([]);
        expect(search("md5abc")).toEqual([]);
        expect(search(verifierOf("other"))).toMatchObject([{ forbidsRestart: true, seconds: 180 }]);
    });

    test("asks in a session that does not hide the server's default", () => {
        expect(DEFAULT_ACCESS_OPTIONS).not.toMatch(/read_only|synchronous_commit/);
        expect(DEFAULT_ACCESS_OPTIONS).toContain("search_path=pg_catalog");
    });
});

describe("MongoDB", () => {
    const at = (t: number) => ({ ts: { t, i: 1 } });
    const optimes = (majority: number, own: number) => ({
        optimes: { lastCommittedOpTime: at(majority), durableOpTime: at(own) },
    });
    function found(answer: object, seen: Observation) {
        const member = newMember();
        const members = [{ stateStr: "PRIMARY", optime: at(9) }];
        const set = new ReplicaSet(member.pod, () =>
            Promise.resolve({ members, config: { members: [] }, ...optimes(9, 9), ...answer }),
        );
        return ofMongodb({ member, set, files: member.disk }, seen);
    }
    test.each([
        [{ repl: { userWriteBlockMode: 1 } }, PRIMARY, []],
        [{ fsyncLock: true }, PRIMARY, one("fsyncUnlock", "acceptsWrites")],
        [{ fsyncLock: true }, REPLICA, one("fsyncUnlock", "counts")],
        [{ repl: { userWriteBlockMode: 2 } }, PRIMARY, one("global: false", "acceptsWrites")],
        [optimes(8, 9), PRIMARY, one("confirm no writes", "acceptsWrites")],
        [optimes(8, 9), { ...PRIMARY, acceptsWrites: false }, []],
        [optimes(8, 9), REPLICA, []],
        [optimes(9, 8), REPLICA, one("quorum logs", "counts")],
    ])("names the remedy for %j", async (answer, seen, effects) =>
        expect(effectsOf(await found(answer, seen))).toEqual(effects),
    );

    test.each([
        ["majority", []],
        [1, [{ what: expect.stringContaining("can be lost") as string }]],
        [3, [{ quorum: 3 }]],
    ])("judges the default write concern %s", async (w, expected) =>
        expect(await found({ defaultWriteConcern: { w } }, PRIMARY)).toMatchObject(expected),
    );

    test.each([
        [[1, 1, 1], []],
        [[1, 1, 0], [undefined]],
        [[1, 0, 0], [true]],
    ])(
        "forbids a restart only if no other voter can be elected: priorities %j",
        async (priorities, expected) => {
            const members = priorities.map((priority) => ({
                host: `${B}:27017`,
                votes: 1,
                priority,
            }));
            const obstacles = await found({ config: { members } }, PRIMARY);
            expect(obstacles.map(({ forbidsRestart }) => forbidsRestart)).toEqual(expected);
        },
    );

    test("takes a majority that is behind and advances for no standstill", async () => {
        const [[first], [second]] = [
            await found(optimes(7, 9), PRIMARY),
            await found(optimes(8, 9), PRIMARY),
        ];
        expect(first!.key).not.toBe(second!.key);
    });
});
