// The decisions of an agent with asynchronous replication, one rule at a time. group.test.ts has the rules that both kinds share.
import { describe, expect, test } from "vitest";
import {
    decideAsync,
    localTarget,
} from "../../../../components/engines/mysql/pod/agent/decide/async.js";
import type { ClusterRecord } from "../../../../components/pod/record.js";
import type { Memory, Seen } from "../../../../components/engines/mysql/pod/agent/decide/seen.js";
import type { Outcome } from "../../../../components/engines/mysql/pod/agent/decide/steps.js";
import type { Server } from "../../../../components/engines/mysql/pod/state.js";
import { MARK, parseTransactions } from "../../../../components/engines/mysql/pod/transactions.js";
import { CHANNEL, done, EMPTY, GIB, having, ID, RECORD, SEEN, SERVER, told } from "./given.js";

const REPLICA: Server = { ...SERVER, channel: CHANNEL, logBytes: 100 };
const PRIMARY: Server = { ...SERVER, isReadOnly: false, logBytes: 100 };
const LEADS = { primary: "a", address: "address of a" };
const DISCARD = "mark the disk {'is':'discarded','previous':'-'}";
const SEEDING = "mark the disk {'is':'seeding','previous':'-','donor':'c'}";
const SEEDED = `mark the disk {'is':'seeded','for':'${ID}'}`;

interface Scene extends Partial<Omit<Seen, "record">> {
    readonly record?: Partial<ClusterRecord>;
    readonly own?: Server;
    /** The primary. `null` does not answer. */
    readonly b?: Server | null;
    readonly c?: Server;
    readonly memory?: Memory;
}

function decide({ record, own = REPLICA, b = PRIMARY, c = REPLICA, memory = {}, ...rest }: Scene) {
    const others = new Map(Object.entries(b ? { b, c } : { c }));
    const seen = { ...SEEN, record: { ...RECORD, ...record }, own, survey: { own, others } };
    return decideAsync({ ...seen, ...rest }, memory);
}

test("members at rest do nothing, and ask no other member", () => {
    expect(told(decideAsync({ ...SEEN, own: REPLICA }, {}))).toEqual([]);
    const record = { ...RECORD, ...LEADS };
    expect(told(decideAsync({ ...SEEN, record, own: PRIMARY }, {}))).toEqual([]);
});

describe("a handover", () => {
    const OWN: Server = { ...REPLICA, channel: { ...CHANNEL, source: "a" } };
    const OLD = { version: "8.4.2" };
    const leading = (scene: Scene) =>
        decide({ own: PRIMARY, b: OWN, c: OWN, ...scene, record: { ...LEADS, ...scene.record } });
    const stopping = (scene: Scene) =>
        leading({ isStopping: true, ...scene, record: { turn: "a", ...scene.record } });
    const successor = (outcome: Outcome) =>
        /close for the successor (\w)/.exec(done(outcome).join())?.[1];

    test("is announced before the server closes, and remembers the member that is to lead again", () => {
        expect(done(stopping({}))).toEqual([
            "check the successor b 5",
            "write the record {'handover':'a'}",
            "close for the successor b 5 true",
            "write the record {'primary':'b','preferred':'a'}",
        ]);
    });

    test.each<[string, Scene, string | undefined]>([
        ["nobody before the member has its turn", { record: { turn: "c" } }, undefined],
        ["the preferred member", { record: { preferred: "c" } }, "c"],
        ["the replica with the least lag", { b: { ...OWN, secondsBehind: 2 } }, "c"],
        ["no member with a full disk", { record: { full: ["b"] } }, "c"],
        ["no member that leaves", { record: { leaving: ["b"] } }, "c"],
        ["no member that a job is about to retire", { record: { planned: ["a", "c"] } }, "c"],
        ["no member that does not replicate", { b: SERVER }, "c"],
        ["the next one after a failure", { memory: { handOvers: 1, handedOverAt: SEEN.now } }, "c"],
        [
            "the earliest series",
            { own: { ...PRIMARY, ...OLD }, c: { ...OWN, ...OLD }, isReplaced: true },
            "c",
        ],
        ["a later series in an upgrade", { own: { ...PRIMARY, ...OLD }, isReplaced: true }, "b"],
        ["no later series in a mere restart", { own: { ...PRIMARY, ...OLD } }, undefined],
        [
            "no later series while a member is silent",
            { own: { ...PRIMARY, ...OLD }, b: null, isReplaced: true },
            undefined,
        ],
    ])("chooses %s", (_, scene, next) => {
        expect(successor(stopping(scene))).toBe(next);
    });

    test("back goes to the preferred member only, and is tried twice a minute", () => {
        const record = { preferred: "c" };
        expect(done(leading({ record })).slice(2)).toEqual([
            "close for the successor c 1 false",
            "write the record {'primary':'c','preferred':''}",
        ]);
        expect(told(leading({ record, c: SERVER }))).toEqual(['"a leads until c can take over"']);
        expect(done(leading({ record: { ...record, turn: "c" } }))).toEqual([]);
        expect(done(leading({ record, memory: { handedOverAt: SEEN.now - 29 } }))).toEqual([]);
    });

    test("ends by disconnecting the clients, once the write Service has moved", () => {
        const record = { handover: "a", turn: "a" };
        const after = (address: string) =>
            done(decide({ own: SERVER, isStopping: true, record: { ...record, address } }));
        expect(after("address of a")).toEqual([]);
        expect(after("address of b")).toEqual([
            "disconnect the clients",
            "write the record {'handover':''}",
        ]);
    });
});

describe("the primary", () => {
    test("is opened, and its address is written", () => {
        expect(done(decide({ own: SERVER, record: { primary: "a" } }))).toEqual([
            "open for writes",
            "write the record {'address':'address of a'}",
        ]);
    });

    test("leaves the address as it is while its own is unknown", () => {
        expect(done(decide({ own: PRIMARY, record: LEADS, address: "" }))).toEqual([]);
    });

    test("stays closed during a switchover, with an empty disk, and while the database is removed", () => {
        expect(done(decide({ own: SERVER, record: { ...LEADS, switchover: "b" } }))).toEqual([]);
        expect(done(decide({ own: EMPTY, record: LEADS }))).toEqual([]);
        const record = { primary: "a", address: "", closing: "3" };
        expect(done(decide({ own: SERVER, record }))).toEqual([]);
        expect(done(decide({ own: PRIMARY, record }))).toEqual(["close for writes"]);
    });

    test("refuses writes while its disk is full", () => {
        expect(
            done(decide({ own: PRIMARY, record: LEADS, space: { free: 0, size: GIB } })),
        ).toEqual(["write the record {'full':['a']}", "write the record {'address':''}"]);
    });
});

describe("a replica", () => {
    const stopped = { ...CHANNEL, receiver: "OFF", hasFailed: true } as const;

    test("that was the primary is closed first", () => {
        expect(done(decide({ own: PRIMARY }))).toEqual(["close for writes"]);
    });

    test.each<[string, Scene]>([
        ["has no channel", { own: SERVER }],
        ["follows another member", { own: { ...SERVER, channel: { ...CHANNEL, source: "c" } } }],
        ["has a new password", { hasNewPassword: true }],
    ])("that %s follows the primary, once the primary answers", (_, scene) => {
        expect(done(decide(scene))).toEqual(["follow b"]);
        expect(done(decide({ ...scene, b: null }))).toEqual([]);
    });

    test("with transactions that the primary lacks keeps them, and stays out", () => {
        const own = { ...REPLICA, ...having(`${ID}:1-12:20`) };
        expect(told(decide({ own, hasNewPassword: true }))).toEqual([
            `"a has transactions that the primary does not have (${ID}:10-12:20): it stays out"`,
            "stop replication false",
        ]);
    });

    test("with a relay log that the primary lacks applies it, and does not follow", () => {
        const held = parseTransactions(`${ID}:1-20`);
        const steps = (applies: boolean, executed: string) => {
            const channel = { ...stopped, source: "c", applies };
            return done(decide({ own: { ...SERVER, ...having(executed), held, channel } }));
        };
        expect(steps(false, `${ID}:1-9`)).toEqual(["apply the relay log"]);
        expect(steps(true, `${ID}:1-15`)).toEqual([]);
        expect(steps(true, `${ID}:1-20`)).toEqual(["stop replication false"]);
    });

    test("that stays out does not resume when its old source leads again", () => {
        const own = { ...SERVER, ...having(`${ID}:1-20`), channel: { ...stopped, applies: false } };
        expect(done(decide({ own }))).toEqual([]);
        expect(done(decide({ own, b: null }))).toEqual([]);
    });

    test("is not copied while only its relay log has some transactions", () => {
        const failure = { transaction: `${ID}:10`, at: "12:14" };
        const held = parseTransactions(`${ID}:1-20`);
        const own = { ...SERVER, held, channel: { ...stopped, applies: false }, failure };
        const memory = { failure: { ...failure, at: "12:13" } };
        expect(done(decide({ own, memory }))).toEqual(["apply the relay log"]);
    });

    test("that was away is copied only if the primary's logs begin after its own data", () => {
        const after = (purged: string) => {
            const b = { ...PRIMARY, ...having(`${ID}:1-99`), purged: parseTransactions(purged) };
            return done(decide({ own: { ...SERVER, channel: stopped }, b }));
        };
        expect(after(`${ID}:1-90`)).toEqual([DISCARD]);
        expect(after(`${ID}:1-9`)).toEqual(["resume replication"]);
    });

    test("that fails twice at one transaction is copied", () => {
        const failure = { transaction: `${ID}:53`, at: "12:14" };
        const own = { ...SERVER, channel: { ...CHANNEL, applies: false }, failure };
        expect(done(decide({ own }))).toEqual(["resume replication"]);
        expect(done(decide({ own, memory: { failure: { ...failure, at: "12:13" } } }))).toEqual([
            DISCARD,
        ]);
    });

    test("of a closed database does not replicate once it has the mark", () => {
        const record = { closing: "3" };
        expect(done(decide({ record, own: SERVER }))).toEqual(["follow b"]);
        expect(done(decide({ record, own: { ...SERVER, ...having(`${MARK}:7`) } }))).toEqual([]);
    });

    test("that was retired forgets its source", () => {
        const record = { members: ["b", "c"], retired: ["a"] };
        expect(done(decide({ record }))).toEqual(["stop replication true"]);
        expect(done(decide({ record, own: SERVER }))).toEqual([]);
    });
});

describe("a newcomer", () => {
    const record = { members: ["b", "c"] };
    const purged = parseTransactions(`${ID}:1-4`);

    test("replicates a young cluster, and enters the record after it has caught up", () => {
        expect(done(decide({ record, own: EMPTY, c: { ...REPLICA, purged } }))).toEqual([
            SEEDED,
            "follow b",
            `catch up [['${ID}',[[1,9]]]]`,
            "write the record {'members':['b','c','a'],'returning':{}}",
        ]);
    });

    test("is copied once passwords were rotated", () => {
        const steps = decide({ record: { ...record, rotate: "3" }, own: EMPTY });
        expect(done(steps)).toEqual([SEEDING, "copy c"]);
    });

    test("is copied from a replica if the primary's logs are incomplete", () => {
        expect(done(decide({ record, own: EMPTY, b: { ...PRIMARY, purged } }))).toEqual([
            SEEDING,
            "copy c",
        ]);
    });

    test("that was the primary before a failover is copied, unless the new primary is empty", () => {
        expect(done(decide({ record, own: SERVER }))).toEqual([SEEDING, "copy c"]);
        expect(done(decide({ record, own: SERVER, b: EMPTY }))).toEqual([]);
    });
});

test.each<[string, string, Partial<ClusterRecord>, string | undefined]>([
    ["the primary is in another zone", "far-b-0", { primary: "far-a-0" }, "load balancer"],
    ["it is the primary", "far-b-0", { primary: "far-b-0" }, "own pod"],
    ["the primary is another member of its zone", "far-b-1", { primary: "far-b-0" }, undefined],
    ["leadership moves", "far-b-0", { primary: "far-a-0", switchover: "x" }, undefined],
    ["writes have no address", "far-b-0", { primary: "far-a-0", address: "" }, undefined],
])(
    "the target for writes in a Kubernetes cluster without the record, if %s",
    (_, self, record, target) => {
        expect(localTarget({ ...RECORD, ...record }, self)).toBe(target);
    },
);
