// The decisions of an agent with group replication, one rule at a time. test/simulation/mysql tries them in every order.
import { describe, expect, test } from "vitest";
import {
    decideInGroup,
    type GroupSeen,
} from "../../../../components/engines/mysql/pod/agent/decide/group.js";
import type { ClusterRecord } from "../../../../components/pod/record.js";
import type { Memory } from "../../../../components/engines/mysql/pod/agent/decide/seen.js";
import type { GroupState, Place, Server } from "../../../../components/engines/mysql/pod/state.js";
import {
    type Decision,
    NEEDS_SURVEY,
} from "../../../../components/engines/mysql/pod/agent/decide/steps.js";
import { MARK, parseTransactions } from "../../../../components/engines/mysql/pod/transactions.js";
import { done, EMPTY, GIB, having, ID, RECORD, SEEN, SERVER, told } from "./given.js";

const placeOf = (isPrimary: boolean, ...states: GroupState[]): Place => ({
    ...{ state: states[0]!, isPrimary, isReadOnly: !isPrimary },
    view: states.map((state, index) => ({ name: "abc"[index]!, id: `id-${"abc"[index]!}`, state })),
});
const OUT = placeOf(false, "OFFLINE");
const SECONDARY = placeOf(false, "ONLINE", "ONLINE", "ONLINE");
const PRIMARY = placeOf(true, "ONLINE", "ONLINE", "ONLINE");
const ONLINE: Server = { ...SERVER, state: "ONLINE", view: ["b", "c"] };
/** It has member a in its group. */
const WITH_A: Server = { ...ONLINE, view: ["a", "b", "c"] };
const LEADS = { primary: "a", address: "address of a" };
const NEWCOMER = { members: ["b", "c"] };

interface Scene extends Partial<Omit<GroupSeen, "record">> {
    readonly record?: Partial<ClusterRecord>;
    readonly own?: Server;
    /** Default: both are online. `null` does not answer. */
    readonly b?: Server | null;
    readonly c?: Server | null;
    readonly memory?: Memory;
}

/** The decision of member a, which is out of its group unless the scene says otherwise. */
function decide({ record, own = SERVER, b = ONLINE, c = ONLINE, memory = {}, ...rest }: Scene) {
    const others = new Map(
        Object.entries({ b, c }).flatMap(([name, other]) => (other ? [[name, other]] : [])),
    );
    const seen = {
        ...SEEN,
        place: OUT,
        record: { ...RECORD, ...record },
        survey: { own, others },
        ...rest,
    };
    return decideInGroup(seen, memory) as Decision;
}

const JOIN = `join the group ${ID} ['a','b','c']`;
const JOIN_AS_NEWCOMER = `join the group ${ID} ['b','c']`;
const BRING_BACK = ["write the record {'bootstrap':'a'}", `start the group ${ID}`];
const SEEDED = `mark the disk {'is':'seeded','for':'${ID}'}`;
const DISCARD = "mark the disk {'is':'discarded','previous':'-'}";

const SEEDING = "mark the disk {'is':'seeding','previous':'-','donor':'c'}";

test("a member of a whole group does nothing, and asks no other member", () => {
    expect(told(decideInGroup({ ...SEEN, place: SECONDARY }, {}))).toEqual([]);
    const record = { ...RECORD, ...LEADS };
    expect(told(decideInGroup({ ...SEEN, record, place: PRIMARY }, {}))).toEqual([]);
    expect(decideInGroup({ ...SEEN, place: OUT }, {})).toBe(NEEDS_SURVEY);
});

test("a member waits until the cluster is formed", () => {
    expect(told(decide({ record: { clusterId: "" } }))).toEqual([
        '"waits for the cluster to be formed"',
    ]);
});

test("a member gives back its turn to stop, unless it is about to stop", () => {
    const scene = { place: SECONDARY, record: { turn: "a" } };
    expect(done(decide(scene))).toEqual(["write the record {'turn':''}"]);
    expect(done(decide({ ...scene, isStopping: true }))).toEqual([]);
    expect(done(decide({ ...scene, record: { turn: "b" } }))).toEqual([]);
});

test("an online member gives its server a new password", () => {
    expect(done(decide({ place: SECONDARY, hasNewPassword: true }))).toEqual([
        "renew the password",
    ]);
});

describe("a member that is out of its group", () => {
    test.each([OUT, placeOf(false, "ERROR", "UNREACHABLE", "UNREACHABLE")])(
        "joins a running group",
        (place) => {
            expect(done(decide({ place }))).toEqual([JOIN]);
        },
    );

    test("names transactions that no member of the group has", () => {
        const scene = { own: { ...SERVER, ...having(`${ID}:1-10`) }, record: { primary: "b" } };
        expect(told(decide(scene))).toContain(
            `"a has transactions that the primary does not have (${ID}:10): it stays out"`,
        );
        const c = { ...ONLINE, ...having(`${ID}:1-10`) };
        expect(told(decide({ ...scene, c }))).toEqual(['"a joins the group"', JOIN]);
    });

    test("does not join while the group still has its previous server", () => {
        expect(told(decide({ c: WITH_A }))).toEqual([
            '"waits until the group has expelled its previous server"',
        ]);
    });

    test("joins a group of which only a leaving member is left", () => {
        expect(
            done(decide({ record: { members: ["a", "b"], leaving: ["c"] }, b: SERVER })),
        ).toEqual([JOIN]);
    });

    test.each([
        [{ leaving: ["a"] }, "was retired"],
        [{ retired: ["a"] }, "was retired"],
        [{ planned: ["b", "c"] }, "is not in the plan"],
        [{ closing: "3" }, "the database is closed"],
    ])("stays closed with the record %j", (record, why) => {
        expect(told(decide({ record: { ...NEWCOMER, ...record } }))).toEqual([
            expect.stringContaining(why),
        ]);
    });

    test("ends the state ERROR while the database is closed", () => {
        const place = { state: "ERROR", view: [], isPrimary: false, isReadOnly: true } as const;
        expect(done(decide({ place, record: { closing: "3" } }))).toEqual(["leave the group"]);
    });

    test("stays closed with the data of another cluster", () => {
        expect(told(decide({ own: { ...SERVER, cluster: "other" } }))).toEqual([
            `"holds data of cluster other, this is cluster ${ID}: it stays closed"`,
        ]);
    });
});

describe("after an outage of all members", () => {
    const ALL_OUT = { b: SERVER, c: { ...SERVER, state: "ERROR" } } as const;
    const ahead = { ...SERVER, ...having(`${ID}:1-10`) };

    test("a member says so if it and the last primary each have transactions that the other lacks", () => {
        const own = { ...SERVER, ...having(`${ID}:1-9:20`) };
        expect(told(decide({ ...ALL_OUT, record: { primary: "b" }, own, b: ahead }))).toEqual([
            `"a has transactions that the primary does not have (${ID}:20): it stays out"`,
        ]);
    });

    test("the member with the most transactions starts the group", () => {
        expect(done(decide({ ...ALL_OUT, own: ahead }))).toEqual(BRING_BACK);
        expect(told(decide({ ...ALL_OUT, record: LEADS, c: ahead }))).toEqual([
            '"leaves it to c to bring the group back"',
        ]);
    });

    test("received transactions count, too", () => {
        expect(
            done(decide({ ...ALL_OUT, record: LEADS, c: { ...SERVER, held: ahead.held } })),
        ).toEqual([]);
    });

    test("of equal members the last primary starts it, or else the first by name", () => {
        expect(done(decide(ALL_OUT))).toEqual([]);
        expect(done(decide({ ...ALL_OUT, record: LEADS }))).toEqual(BRING_BACK);
        expect(done(decide({ ...ALL_OUT, b: EMPTY }))).toEqual(BRING_BACK);
    });

    test("a leaving member must answer, and its transactions do not count", () => {
        const record = { ...LEADS, members: ["a", "b"], leaving: ["c"] };
        expect(told(decide({ ...ALL_OUT, record, c: null }))).toEqual([
            '"waits for c (no answer) before the group can be brought back"',
        ]);
        expect(done(decide({ ...ALL_OUT, record, c: ahead }))).toEqual(BRING_BACK);
    });

    test("a newcomer need not answer, but must not be in a group", () => {
        const record = { ...LEADS, members: ["a", "b"] };
        expect(done(decide({ ...ALL_OUT, record, c: null }))).toEqual(BRING_BACK);
        expect(done(decide({ ...ALL_OUT, record, c: ONLINE }))).toEqual([]);
    });

    test("a member with an empty disk starts nothing", () => {
        expect(told(decide({ own: EMPTY, b: EMPTY, c: EMPTY, record: LEADS }))).toEqual([
            '"its disk is empty and no other member is online: it waits until you bring back a member with data"',
        ]);
    });
});

describe("a member without a majority", () => {
    const place = placeOf(true, "ONLINE", "UNREACHABLE", "UNREACHABLE");

    test("restarts its server after 3 s, without the record", () => {
        const at = (now: number, memory: Memory) =>
            decideInGroup({ now, self: "a", place }, memory) as Decision;
        const { memory } = at(100, {});
        expect(done(at(102.9, memory))).toEqual([]);
        expect(done(at(103, memory))).toEqual([
            "restart it could not reach a majority of its group",
        ]);
    });

    test("begins to count again after the majority was back", () => {
        expect(decide({ place: SECONDARY, memory: { withoutMajoritySince: 1 } }).memory).toEqual(
            {},
        );
    });
});

describe("a primary", () => {
    const WRITES = "write the record {'primary':'a','address':'address of a','bootstrap':''}";

    test("writes its address into the record", () => {
        expect(done(decide({ place: PRIMARY }))).toEqual([WRITES]);
    });

    test("closes its server while the database is removed, and opens it after an interrupted removal", () => {
        const record = { primary: "a", address: "" };
        expect(done(decide({ place: PRIMARY, record: { ...record, closing: "3" } }))).toEqual([
            "close for writes",
        ]);
        expect(done(decide({ place: PRIMARY, record }))).toEqual(["open for writes", WRITES]);
    });

    test.each([{ retired: ["a"] }, { returning: { a: "7" } }])(
        "ends its group if the others have gone on without it (%j)",
        (lists) => {
            expect(
                done(decide({ place: placeOf(true, "ONLINE"), record: { ...NEWCOMER, ...lists } })),
            ).toEqual(["restart the others have gone on without it"]);
        },
    );

    test("that is alone for two minutes leaves its group, if all others could join", () => {
        const scene = { place: placeOf(true, "ONLINE"), record: LEADS, b: SERVER, c: SERVER };
        const { memory } = decide({ ...scene, now: 0 });
        const late = { ...scene, memory, now: 120 };
        expect(done(decide({ ...late, now: 119 }))).toEqual([]);
        expect(done(decide(late))).toEqual(["leave the group"]);
        expect(decide({ ...late, c: null })).toEqual({ steps: [], memory: {} });
        expect(
            done(decide({ ...late, c: { ...SERVER, copy: { state: "running", began: "1" } } })),
        ).toEqual([]);
    });

    test("of a single member stays in its group while an empty newcomer does not join", () => {
        const record = { ...LEADS, members: ["a"] };
        const scene = {
            place: placeOf(true, "ONLINE"),
            record,
            memory: { aloneSince: 0 },
            c: null,
        };
        expect(done(decide({ ...scene, b: EMPTY }))).toEqual([]);
        expect(done(decide({ ...scene, b: SERVER }))).toEqual(["leave the group"]);
    });

    test("leads before it renews its password, because a failed step ends the round", () => {
        expect(done(decide({ place: PRIMARY, hasNewPassword: true }))).toEqual([
            WRITES,
            "renew the password",
        ]);
    });

    describe("with a full disk", () => {
        const scene = { place: PRIMARY, space: { free: 100, size: GIB } };

        test("reports that, and asks one member after another to lead", () => {
            const first = decide({ ...scene, record: LEADS });
            expect(done(first)).toEqual(["write the record {'full':['a']}", "hand over id-b"]);
            const record = { ...LEADS, full: ["a"] };
            expect(done(decide({ ...scene, record, memory: first.memory }))).toEqual([
                "hand over id-c",
            ]);
        });

        test("refuses writes while all disks are full", () => {
            expect(done(decide({ ...scene, record: { ...LEADS, full: ["a", "b", "c"] } }))).toEqual(
                ["write the record {'address':'','bootstrap':''}"],
            );
        });

        test("has room again with twice the least space", () => {
            const withFree = (share: number) =>
                done(
                    decide({
                        place: SECONDARY,
                        record: { full: ["a", "c"] },
                        space: { free: GIB * share, size: GIB },
                    }),
                );
            expect(withFree(0.03)).toEqual([]);
            expect(withFree(0.04)).toEqual(["write the record {'full':['c']}"]);
        });
    });
});

describe("seeding", () => {
    const young = { ...ONLINE, logBytes: 100 };
    const purged = parseTransactions(`${ID}:1-4`);

    test.each<[string, Server, string[]]>([
        ["replicates all data of a young cluster", young, [SEEDED, JOIN]],
        [
            "is copied from a secondary if logs are purged",
            { ...young, purged },
            [SEEDING, "copy c"],
        ],
        ["is copied if there is much to repeat", { ...young, logBytes: GIB }, [SEEDING, "copy c"]],
    ])("an empty member %s", (_, c, steps) => {
        expect(done(decide({ own: EMPTY, c }))).toEqual(steps);
    });

    describe("a newcomer beside other copies", () => {
        const old = { ...ONLINE, logBytes: GIB };
        const busy = { ...old, givesCopy: true };
        /** b leads. */
        const copies = (c: Server, d: Server, failedAt?: string) => {
            const marker = { is: "seeding", previous: "-", donor: failedAt! } as const;
            const survey = { own: EMPTY, others: new Map(Object.entries({ b: old, c, d })) };
            const record = { members: ["b", "c", "d"] };
            return told(decide({ record, survey, ...(failedAt && { marker }) })).at(-1);
        };

        test("takes the replica that gives none", () => {
            expect(copies(busy, old)).toBe("copy d");
        });

        test("takes the next replica after a refused copy, and not the primary", () => {
            expect(copies(busy, old, "c")).toBe("copy d");
            expect(copies(old, busy, "d")).toBe("copy c");
        });

        test("waits while all replicas give one", () => {
            expect(copies(busy, busy, "d")).toBe('"waits until c has given its present copy"');
        });

        test("takes the primary only after every replica has failed by itself", () => {
            expect(["c", "d", "b"].map((at) => copies(old, old, at))).toEqual([
                "copy d",
                "copy b",
                "copy c",
            ]);
        });
    });

    test("a requested copy is made even in a young cluster, and comes from the primary", () => {
        const marker = { is: "discarded", previous: "-" } as const;
        expect(done(decide({ own: EMPTY, b: young, c: young, marker }))).toEqual([
            DISCARD,
            "copy b",
        ]);
    });

    test("no data is replaced by that of an empty donor", () => {
        const marker = { is: "discarded", previous: "-" } as const;
        expect(told(decide({ b: EMPTY, marker }))).toEqual(['"waits for data from b"']);
    });

    test.each<[string, Server["copy"], string[]]>([
        ["is not repeated if it is complete", { state: "complete", began: "2" }, [SEEDED, JOIN]],
        ["is awaited while it runs", { state: "running", began: "2" }, []],
        [
            "does not count if it is the previous one",
            { state: "complete", began: "1" },
            ["mark the disk {'is':'discarded','previous':'1'}", "copy b"],
        ],
        [
            "is repeated if it has failed",
            { state: "none", began: "2" },
            ["mark the disk {'is':'discarded','previous':'2'}", "copy b"],
        ],
    ])("a copy %s", (_, copy, steps) => {
        expect(
            done(decide({ own: { ...SERVER, copy }, marker: { is: "discarded", previous: "1" } })),
        ).toEqual(steps);
    });

    test("a retired member that comes back needs a copy that was made for this return", () => {
        const record = { ...NEWCOMER, returning: { a: "7" } };
        expect(done(decide({ record, marker: { is: "seeded", for: ID } }))).toEqual([
            SEEDING,
            "copy c",
        ]);
        expect(done(decide({ record, marker: { is: "seeded", for: `${ID}7` } }))).toEqual([
            JOIN_AS_NEWCOMER,
        ]);
    });

    test("an online newcomer enters the record, and forgets its return and its seed", () => {
        const record = { ...NEWCOMER, returning: { d: "3", a: "7" } };
        expect(
            done(
                decide({
                    place: SECONDARY,
                    record,
                    b: WITH_A,
                    marker: { is: "seeded", for: `${ID}7` },
                }),
            ),
        ).toEqual([
            "write the record {'members':['b','c','a'],'returning':{'d':'3'}}",
            "mark the disk {'is':'none'}",
        ]);
    });

    test("a newcomer neither enters nor leads while no member of the record has it in its group", () => {
        const elsewhere = { ...ONLINE, view: ["b"] };
        expect(done(decide({ place: PRIMARY, record: NEWCOMER, b: elsewhere, c: null }))).toEqual(
            [],
        );
    });

    describe("a member that starts after another stack has taken over the data", () => {
        const closed = { ...SERVER, ...having(`${ID}:1-9`, `${MARK}:6-7`) };
        const later = { ...ONLINE, ...having(`${ID}:1-20`, `${MARK}:6-8`) };

        test("fetches only newer transactions if it was closed with the others", () => {
            expect(done(decide({ record: NEWCOMER, own: closed, c: later }))).toEqual([
                SEEDED,
                JOIN_AS_NEWCOMER,
            ]);
        });

        test.each<[string, Server, Server]>([
            ["was not closed with them", SERVER, later],
            ["has more transactions", { ...closed, ...having(`${ID}:1-21`, `${MARK}:7`) }, later],
            ["lacks purged ones", closed, { ...later, purged: parseTransactions(`${ID}:1-10`) }],
        ])("is copied if it %s", (_, own, c) => {
            expect(done(decide({ record: NEWCOMER, own, c }))).toEqual([SEEDING, "copy c"]);
        });
    });

    describe("a member whose transaction fails", () => {
        const failure = { transaction: `${ID}:53`, at: "12:14" };
        const again = {
            own: { ...SERVER, failure: { ...failure, at: "12:15" } },
            memory: { failure },
        };

        test("is copied after the second failure", () => {
            const first = decide({ own: { ...SERVER, failure } });
            expect([done(first), first.memory]).toEqual([[JOIN], { failure }]);
            expect(done(decide(again))).toEqual([DISCARD]);
            const place = placeOf(false, "RECOVERING", "ONLINE");
            expect(done(decide({ ...again, place }))).toEqual([DISCARD, "leave the group"]);
        });

        test.each<[string, Scene]>([
            ["it is the same failure", { own: { ...SERVER, failure } }],
            [
                "it is another transaction",
                { memory: { failure: { ...failure, transaction: "x" } } },
            ],
            [
                "the primary lacks some of its transactions",
                { b: { ...ONLINE, ...having(`${ID}:1-8`) } },
            ],
            [
                "another member is copied",
                { c: { ...SERVER, copy: { state: "running", began: "1" } } },
            ],
            ["another member does not answer", { c: null }],
            ["its disk is full", { record: { full: ["a"] }, space: { free: 0, size: GIB } }],
        ])("keeps its data if %s", (_, scene) => {
            expect(done(decide({ ...again, ...scene }))).toEqual([JOIN]);
        });
    });
});
