// The decisions of MongoDB's jobs on the answers of a replica set. A stand-in plays the set. Codes and names of errors are those
// of the server and of its driver (mongodb/lib/error.js, mongodb/lib/cmap/errors.js).
import { describe, expect, test } from "vitest";
import { mongodb, replicaSetOf } from "../../components/engines/mongodb/mongodb.js";
import { factsOf } from "../../components/plan/facts.js";
import { acceptSpec } from "../../components/rules/accept.js";
import { planOf as clusterOf } from "../../components/plan/topology.js";
import {
    driverError,
    FakeSet,
    hostOf,
    optime,
    runScript,
    serverError,
    type Document,
} from "./mongodb-script.js";
import { documentOf } from "./mongodb-transcript.js";

const names = ["orders-a-0", "orders-b-0", "orders-c-0"];
const planOf = (members: readonly string[], priority = 1) =>
    JSON.stringify(
        members.map((name) => ({
            name,
            host: hostOf(name),
            zone: name.split("-")[1],
            votes: 1,
            priority: name === "orders-a-0" ? priority : 1,
        })),
    );
const arrange = { VERB: "arrange", REPLICA_SET: planOf(names, 2) };
const stateOf = (set: FakeSet, name: string, change: Document): void => {
    set.status = set.status.map((each) =>
        each["name"] === hostOf(name) ? { ...each, ...change } : each,
    );
};

describe("a job goes on after a temporary error", () => {
    test.each([
        ["PoolClearedOnNetworkError", "interrupted due to server monitor timeout"],
        ["MongoPoolClearedError", "the pool was cleared"],
        ["MongoTopologyClosedError", "Topology is closed"],
        ["MongoNotConnectedError", "Client must be connected"],
        ["MongoClientClosedError", "Operation interrupted because client was closed"],
        ["MongoNetworkTimeoutError", "connection timed out"],
    ])("%s, of a server that froze or stopped", (name, message) => {
        const set = new FakeSet(names).once("replSetReconfig", driverError(name, message));
        expect(runScript(set, arrange).end).toBeUndefined();
        expect(set.members[0]!.priority).toBe(2);
    });
    test.each([
        [91, "ShutdownInProgress", "The server is in quiesce mode and will shut down"],
        [11600, "InterruptedAtShutdown", "interrupted at shutdown"],
        [6, "HostUnreachable", ""],
        [7, "HostNotFound", ""],
        [89, "NetworkTimeout", ""],
        [9001, "SocketException", ""],
        [13435, "NotPrimaryNoSecondaryOk", ""],
        [134, "ReadConcernMajorityNotAvailableYet", ""],
        [74, "NodeNotFound", "Quorum check failed because not enough voting nodes responded"],
        [109, "ConfigurationInProgress", ""],
        [117, "ConflictingOperationInProgress", ""],
        [308, "CurrentConfigNotCommittedYet", "New config is rejected"],
        [50, "MaxTimeMSExpired", "operation exceeded time limit"],
        [
            103,
            "NewReplicaSetConfigurationIncompatible",
            "New replica set configuration version and term must be greater than old, but {version: 2, term: 1} is not greater than {version: 2, term: 1} for replica set orders",
        ],
    ])("%i %s", (code, codeName, message) => {
        const set = new FakeSet(names);
        set.once("replSetReconfig", serverError(code, message, codeName));
        expect(runScript(set, arrange).end).toBeUndefined();
        expect(set.members[0]!.priority).toBe(2);
    });
    test("but not after an error in the script, or a refusal of the server", () => {
        for (const error of [
            new TypeError("x is undefined"),
            serverError(13, "not authorized", "Unauthorized"),
            driverError("MongoParseError", "Invalid connection string"),
        ]) {
            const set = new FakeSet(names).once("replSetReconfig", error);
            expect(runScript(set, arrange).end).toBe(error);
        }
    });
});

describe("a reconfiguration", () => {
    test("has a time limit on the server that is shorter than the client's timeout", () => {
        const set = new FakeSet(names);
        const { uris } = runScript(set, arrange);
        const asked = set.asked.filter((each) => "replSetReconfig" in each);
        expect(asked.map((each) => each["maxTimeMS"])).toEqual([15_000]);
        expect(uris.every((uri) => uri.includes("socketTimeoutMS=20000"))).toBe(true);
    });
    test("waits until a majority has the last configuration, even if that is already the wanted one", () => {
        const set = new FakeSet(names);
        let asked = 0;
        // The first answer comes late, and the change is in force without a majority.
        set.always("replSetReconfig", ({ replSetReconfig }) => {
            Object.assign(set, replSetReconfig);
            set.committed = false;
            return serverError(50, "Reconfig finished but failed to propagate to a majority");
        });
        set.always("replSetGetConfig", () => {
            if (++asked === 20) set.committed = true;
            return {
                config: { version: set.version, members: set.members, settings: {} },
                commitmentStatus: set.committed,
            };
        });
        const { end, took } = runScript(set, arrange);
        expect(end).toBeUndefined();
        expect(took).toBeGreaterThan(8);
        expect(set.asked.filter((each) => "replSetReconfig" in each)).toHaveLength(1);
    });
});

describe("votes and leadership can move to any member", () => {
    const wanted = (replicas: number, primary?: string) => {
        const zones = ["a", "b", "c"];
        const input = { name: "orders", engine: "mongodb", zones, replicas, primary };
        const { spec } = acceptSpec(input);
        return replicaSetOf(factsOf(spec, clusterOf(spec, mongodb.roles)));
    };
    // With more than seven members not all of them vote, so the primary may have to give up its vote.
    test.each([3, 7, 8, 9, 10])("of %i members", (replicas) => {
        const all = wanted(replicas).map(({ name }) => name);
        for (const [from, to] of all.flatMap((one) => all.map((other) => [one, other] as const))) {
            const set = new FakeSet(all);
            const tagged = (
                { host, zone, votes, priority }: (typeof before)[number],
                _id: number,
            ) => ({
                _id,
                host,
                votes,
                priority,
                tags: { zone },
            });
            const [before, after] = [wanted(replicas, from), wanted(replicas, to)];
            set.members = before.map(tagged);
            set.primary = hostOf(from);
            const { end } = runScript(set, {
                VERB: "arrange,lead,settle",
                PRIMARY: to,
                REPLICA_SET: JSON.stringify(after),
            });
            expect([end, set.members, set.primary], `${from} to ${to}`).toEqual([
                undefined,
                after.map(tagged),
                hostOf(to),
            ]);
        }
    });
});

describe("a member that lost its disk", () => {
    const abstain = { VERB: "abstain", QUORUM_MEMBER: "orders-c-0", OUTPUT: "had" };
    /** The member's own mongod does not run yet. */
    const lost = (set: FakeSet, others = true): FakeSet =>
        set.always("hello", (_, host) =>
            host === hostOf("orders-c-0")
                ? driverError("MongoNetworkError")
                : {
                      setName: "orders",
                      setVersion: set.version,
                      isWritablePrimary: others && host === set.primary,
                  },
        );

    test("gives up its vote before it starts, and gets it back with its priority", () => {
        const set = lost(new FakeSet(names));
        set.members[2] = { ...set.members[2]!, priority: 2 };
        const { end, files } = runScript(set, abstain);
        expect([end, set.votes()]).toEqual([
            undefined,
            { "orders-a-0": 1, "orders-b-0": 1, "orders-c-0": 0 },
        ]);
        runScript(set, { ...abstain, VERB: "vote" }, { files });
        expect(set.members[2]).toMatchObject({ votes: 1, priority: 2 });
    });
    test("gets its vote back also if it loses the next disk while it copies", () => {
        const set = lost(new FakeSet(names));
        const before = { ...set.members[2]!, priority: 2 };
        set.members[2] = before;
        runScript(set, abstain);
        const { files } = runScript(set, abstain);
        expect(set.votes()["orders-c-0"]).toBe(0);
        runScript(set, { ...abstain, VERB: "vote" }, { files });
        expect(set.members[2]).toEqual(before);
    });
    test("takes no vote that it never had", () => {
        const set = lost(new FakeSet(names, [1, 1, 0]));
        expect(runScript(set, abstain)).toMatchObject({ end: undefined, files: {} });
    });
    test("waits while the others have no primary: with its vote, a member that is behind could lead", () => {
        const { end, output } = runScript(lost(new FakeSet(names), false), abstain);
        expect(end).toBe(1);
        expect(output).toContain("REFUSED: the others have no primary");
    });
    test("keeps its vote if the only other voter has all data and needs that vote", () => {
        const set = lost(new FakeSet(names, [1, 0, 1]), false);
        const { end, files } = runScript(set, abstain);
        expect([end, files, set.votes()["orders-c-0"]]).toEqual([undefined, {}, 1]);
    });
    test.each([
        ["is away", driverError("MongoNetworkError")],
        ["has a newer configuration", { setName: "orders", setVersion: 2 }],
    ])("waits as one of two voters while a third member %s", (_, answer) => {
        const set = new FakeSet(names, [1, 0, 1]).always("hello", (_, host) =>
            host === hostOf("orders-a-0") ? { setName: "orders", setVersion: 1 } : answer,
        );
        expect(runScript(set, abstain).end).toBe(1);
    });
    test("has no vote to give up if it was never in the set", () => {
        const set = lost(new FakeSet(names.slice(0, 2)));
        const env = { ...abstain, KNOWN: names.join(",") };
        expect(runScript(set, env)).toMatchObject({ end: undefined, files: {} });
    });
    test("gets no eighth vote", () => {
        const eight = Array.from({ length: 8 }, (_, index) => `orders-a-${index}`);
        const set = new FakeSet(eight, [1, 1, 1, 1, 1, 1, 1, 0]);
        const env = { VERB: "vote", QUORUM_MEMBER: "orders-a-7", OUTPUT: "had" };
        const { end } = runScript(set, env, { files: { had: '{"votes":1,"priority":1}' } });
        expect([end, set.votes()["orders-a-7"]]).toEqual([undefined, 0]);
    });
});

test.each(["arrange", "settle"])(
    "the membership job gives no vote to a member that still copies data: %s",
    (VERB) => {
        const set = new FakeSet(names, [1, 1, 0]);
        stateOf(set, "orders-c-0", { stateStr: "STARTUP2" });
        const { end, output } = runScript(set, { ...arrange, VERB });
        expect([end, set.votes()["orders-c-0"]]).toEqual([1, 0]);
        expect(output).toContain("REFUSED: not every planned member is PRIMARY or SECONDARY");
        stateOf(set, "orders-c-0", { stateStr: "SECONDARY" });
        runScript(set, { ...arrange, VERB });
        expect(set.votes()["orders-c-0"]).toBe(1);
    },
);

describe("a retirement that fails gives the vote back", () => {
    const four = [...names, "orders-a-1"];
    const retire = { VERB: "retire", LEAVING: "orders-a-1", REPLICA_SET: planOf(names) };
    const steps = (set: FakeSet) =>
        set.asked
            .filter((each) => "replSetReconfig" in each)
            .map(({ replSetReconfig }) =>
                (replSetReconfig as FakeSet).members.map(({ votes }) => votes).join(""),
            );

    test("when a server refuses a later step", () => {
        const set = new FakeSet(four);
        const refused = serverError(13, "not authorized", "Unauthorized");
        set.always("replSetGetStatus", () =>
            set.votes()["orders-a-1"] === 0 ? refused : { members: set.status },
        );
        const { end, output } = runScript(set, retire);
        expect(end).toBe(refused);
        expect(output).toContain("orders-a-1 has its vote again");
        expect(steps(set)).toEqual(["1110", "1111"]);
    });
    test("when the time is up while there is no primary", () => {
        const set = new FakeSet(four);
        const leader = set.primary;
        set.always("replSetGetStatus", () => {
            if (set.votes()["orders-a-1"] === 0) set.primary = "";
            return { members: set.status };
        });
        let asked = 0;
        set.always("hello", () => {
            if (set.primary === "" && ++asked > 600) set.primary = leader;
            return { isWritablePrimary: set.primary !== "" };
        });
        // The next primary appears only after the job's own time.
        const { end, output } = runScript(set, retire, { seconds: 60 });
        expect(end).toBe(1);
        expect(output).toContain("orders-a-1 has its vote again");
        expect(set.votes()["orders-a-1"]).toBe(1);
    });
    test.each([
        ["5 s", 95, 1],
        ["< 1 s", 100, 0],
    ])("when the others do not catch up: %s", (behind, second, number) => {
        const set = new FakeSet(four);
        stateOf(set, "orders-b-0", { optime: optime(second, number) });
        const { end, output } = runScript(set, retire);
        expect(end).toBe(1);
        expect(output).toContain(
            `REFUSED: the members that stay have not caught up (orders-b-0 ${behind}), so no member leaves. Nothing was removed.`,
        );
        expect(steps(set)).toEqual(["1110", "1111"]);
    });
    test("to each of several members", () => {
        const set = new FakeSet([...four, "orders-b-1"]);
        stateOf(set, "orders-b-0", { optime: optime(95) });
        const { end } = runScript(set, { ...retire, LEAVING: "orders-a-1,orders-b-1" });
        expect(end).toBe(1);
        expect(steps(set)).toEqual(["11101", "11100", "11110", "11111"]);
    });
});

describe("several members leave together", () => {
    const six = [...names, "orders-a-1", "orders-b-1", "orders-c-1"];
    const retire = {
        VERB: "retire",
        LEAVING: "orders-a-1,orders-b-1,orders-c-1,orders-a-9",
        REPLICA_SET: planOf(names),
    };
    test("give up one vote at a time, and are removed together once the others have all data", () => {
        const set = new FakeSet(six, [1, 1, 1, 1, 1, 0]);
        const { end, output } = runScript(set, retire);
        expect([end, Object.keys(set.votes())]).toEqual([undefined, names]);
        expect(output.split("\n").map((line) => line.slice(9))).toEqual([
            "orders-a-1 no longer votes",
            "orders-b-1 no longer votes",
            "left to copy elsewhere: nothing",
            "verified, every member that stays has all that is on orders-a-1, orders-b-1, orders-c-1",
            "removed from the replica set: orders-a-1, orders-b-1, orders-c-1",
            `verified, the members are ${names.join(", ")}`,
        ]);
    });
    test("do not leave while one of them leads: nothing is changed", () => {
        const set = new FakeSet(six);
        set.primary = hostOf("orders-b-1");
        const { end, output } = runScript(set, retire);
        expect([end, output.slice(9)]).toEqual([
            1,
            "REFUSED: orders-b-1 leads: it cannot leave. Nothing was removed.",
        ]);
        expect(set.asked.filter((each) => "replSetReconfig" in each)).toEqual([]);
    });
    test("need no command if they have left already", () => {
        const set = new FakeSet(names);
        expect(runScript(set, retire).end).toBeUndefined();
        expect(set.asked.filter((each) => "replSetReconfig" in each)).toEqual([]);
    });
});

test.each([
    serverError(18, "Authentication failed.", "AuthenticationFailed"),
    driverError("MongoNetworkError"),
])("finalization waits for a member that still copies data and knows no user yet: %s", (error) => {
    const set = new FakeSet(names).once("buildInfo", error);
    set.compatibility = { version: "7.0" };
    const { end, output } = runScript(set, { VERB: "finalize", FINALIZE: "8.0" });
    expect([end, set.compatibility]).toEqual([1, { version: "7.0" }]);
    expect(output).toContain(
        `REFUSED: orders-a-0 does not answer, so its release is unknown (${error.message}). The feature compatibility version stays as it is; run pulumi up again when it is back.`,
    );
});

describe("a removal that may be in force", () => {
    const four = [...names, "orders-a-1"];
    const retire = { VERB: "retire", LEAVING: "orders-a-1", REPLICA_SET: planOf(names) };
    const WORDS =
        "within the job's time. orders-a-1 may be out of the replica set already, its disk is as it was; run pulumi up again when that is fixed.";
    test("is not denied if no majority has it", () => {
        const set = new FakeSet(four);
        set.always("replSetReconfig", ({ replSetReconfig }) => {
            Object.assign(set, replSetReconfig);
            if (set.members.length === 4) return {};
            set.committed = false;
            return serverError(50, "Reconfig finished but failed to propagate to a majority");
        });
        const { end, output } = runScript(set, retire);
        expect(end).toBe(1);
        expect(output).toContain(`REFUSED: orders-a-1 cannot be removed from the set ${WORDS}`);
        expect(output).not.toContain("Nothing was removed");
    });
    test("is not denied if a member that stays is lost after it", () => {
        const set = new FakeSet(four);
        set.always("replSetReconfig", ({ replSetReconfig }) => {
            Object.assign(set, replSetReconfig);
            if (set.members.length === 3) stateOf(set, "orders-b-0", { health: 0 });
            return {};
        });
        const { end, output } = runScript(set, retire);
        expect(end).toBe(1);
        expect(output).toContain(`REFUSED: not every member that stays is up ${WORDS}`);
    });
});

describe("before members are restarted", () => {
    const check = {
        VERB: "upgradable",
        SERIES: "8.0",
        SOURCES: "8.0,7.0",
        FIRST: "orders-a-0",
        MAY_BE_AWAY: "",
    };
    const away = { health: 0, stateStr: "(not reachable/healthy)" };

    test("the check passes if all members are there and have caught up", () => {
        expect(runScript(new FakeSet(names), check).end).toBeUndefined();
    });
    test("the first member to be restarted may be away", () => {
        const set = new FakeSet(names);
        set.primary = hostOf("orders-b-0");
        stateOf(set, "orders-a-0", away);
        stateOf(set, "orders-b-0", { stateStr: "PRIMARY" });
        expect(runScript(set, check).end).toBeUndefined();
    });
    test("the job waits for any other member that is away, and then names it", () => {
        const set = new FakeSet(names);
        stateOf(set, "orders-b-0", away);
        const { end, output, took } = runScript(set, check, { seconds: 120 });
        expect(end).toBe(1);
        expect(took).toBeGreaterThan(115);
        expect(output).toContain(
            'REFUSED: orders-b-0 is not PRIMARY or SECONDARY, and the update would take another member away. No member was touched. To go on all the same: quorum:allowChanges ["membersAway:orders-b-0"].',
        );
    });
    test("a member that comes back in time is no reason to refuse", () => {
        const set = new FakeSet(names);
        const there = set.status;
        stateOf(set, "orders-b-0", away);
        let asked = 0;
        set.always("replSetGetStatus", () => ({ members: ++asked > 10 ? there : set.status }));
        expect(runScript(set, check).end).toBeUndefined();
    });
    test("a secondary that is far behind is named", () => {
        const set = new FakeSet(names);
        stateOf(set, "orders-c-0", { optimeDate: new Date(-90_000) });
        const { end, output } = runScript(set, check);
        expect(end).toBe(1);
        expect(output).toContain("REFUSED: orders-c-0 is 90 s behind the primary");
    });
    test("an allowed absence is reported, and the update goes on", () => {
        const set = new FakeSet(names);
        stateOf(set, "orders-b-0", away);
        const { end, output } = runScript(set, { ...check, MAY_BE_AWAY: "orders-b-0" });
        expect(end).toBeUndefined();
        expect(output).toContain("quorum:allowChanges lets the update go on");
    });
});

describe("a member that was away for longer than the oplog reaches", () => {
    const stale = (): FakeSet => {
        const set = new FakeSet(names);
        stateOf(set, "orders-c-0", { stateStr: "RECOVERING" });
        // The same answer serves for the primary and for the member itself.
        return set.always("replSetGetStatus", () => ({ members: set.status, tooStale: true }));
    };
    test("is named at once, and the job says how it comes back", () => {
        const { end, output, took } = runScript(
            stale(),
            { VERB: "join", MEMBER: "orders-c-0", REPLICA_SET: planOf(names) },
            { seconds: 1800 },
        );
        expect(end).toBe(1);
        expect(took).toBeLessThan(5);
        expect(output).toContain(
            "REFUSED: orders-c-0 was away for longer than the oplog reaches and cannot catch up by itself: remove its data directory and delete its pod",
        );
    });
});

describe("disks that are taken over under other names", () => {
    const members = { VERB: "members" };
    const removed = () => documentOf("hello--before-initiate");
    test("are refused with the reason, long before the job's time is up", () => {
        const set = new FakeSet(names).always("hello", removed);
        const { end, output, took } = runScript(set, members, { seconds: 1800 });
        expect(end).toBe(1);
        expect(took).toBeLessThan(125);
        expect(output).toContain(
            "REFUSED: no member finds its own host name in the replica set on its disk. With quorum:adopt, the database cluster must have the same name",
        );
    });
    test("are accepted if the members find themselves at their next start", () => {
        const set = new FakeSet(names);
        let asked = 0;
        set.always("hello", (_, host) =>
            ++asked < 500
                ? removed()
                : { setName: "orders", isWritablePrimary: host === set.primary },
        );
        const { end, took } = runScript(set, members, { seconds: 1800 });
        expect(end).toBeUndefined();
        expect(took).toBeGreaterThan(60);
    });
});

describe("an empty record", () => {
    const find = { VERB: "find" };
    test("is filled with the id of a running set and the members that are up", () => {
        const set = new FakeSet(names);
        stateOf(set, "orders-c-0", { health: 0, stateStr: "(not reachable/healthy)" });
        expect(runScript(set, find).files).toEqual({
            output: "0123456789abcdef01234567:orders-a-0,orders-b-0",
        });
    });
    test("stays empty if nothing runs", () => {
        const set = new FakeSet(names).always("hello", () => driverError("MongoNetworkError"));
        expect(runScript(set, find).files).toEqual({ output: "" });
    });
    test("is not filled by a minority", () => {
        const set = new FakeSet(names);
        for (const name of ["orders-b-0", "orders-c-0"]) stateOf(set, name, { health: 0 });
        const { end, files } = runScript(set, find);
        expect([end, files]).toEqual([1, {}]);
    });
    test("is not filled by a set of another stack", () => {
        const denied = serverError(18, "Authentication failed.", "AuthenticationFailed");
        const set = new FakeSet(names).once("replSetGetConfig", denied);
        const { end, output } = runScript(set, find);
        expect(end).toBe(1);
        expect(output).toContain("it does not take this stack's password");
    });
});

test("a waiting job says why no member answers", () => {
    const stranger = driverError(
        "MongoNetworkError",
        "self-signed certificate in certificate chain",
    );
    const set = new FakeSet(names.slice(0, 1)).always("hello", () => stranger);
    expect(runScript(set, { VERB: "members" }).output).toContain(
        "still waiting: the members cannot be listed (orders-a-0: self-signed certificate in certificate chain)",
    );
});

test("every connection is encrypted, and verifies the server", () => {
    const verifies = "tls=true&tlsCAFile=%2Fquorum%2Fcertificates%2Fca.crt";
    const { uris } = runScript(new FakeSet(names), arrange);
    expect(uris).toHaveLength(2);
    expect(uris.filter((uri) => !uri.endsWith(verifies))).toEqual([]);
});

test("a password with special characters breaks no connection string, and is in no message", () => {
    const password = "p@ss/w:rd%";
    const set = new FakeSet(names).once("createUser", serverError(8000, "refused"));
    const { end, output, uris } = runScript(set, { VERB: "database" }, { password });
    expect(uris.filter((uri) => uri.includes("quorum:"))).not.toEqual([]);
    for (const uri of uris) expect(new URL(uri).host).toMatch(/^orders-.-0\./);
    expect(`${String(end)}${output}`).not.toContain(password);
});

describe("status", () => {
    const away = { health: 0, stateStr: "(not reachable/healthy)" };
    test("comes from any member that answers, even without a primary", () => {
        const set = new FakeSet(names).once("hello", driverError("MongoServerSelectionError"));
        stateOf(set, "orders-a-0", away);
        const { end, output, uris } = runScript(set, { VERB: "status" });
        expect(end).toBeUndefined();
        expect(output).toMatch(
            /orders-a-0 +unreachable .* -\norders-b-0 +SECONDARY .* -\norders-c-0 +SECONDARY .* -$/,
        );
        expect(uris.at(-1)).toContain(`@${hostOf("orders-b-0")}/`);
    });
    test("reports that no member answers", () => {
        const set = new FakeSet(names).always("hello", () => driverError("MongoNetworkError"));
        const { end, output } = runScript(set, { VERB: "status" });
        expect([end, output.slice(9)]).toEqual([1, `REFUSED: none of ${names.join(",")} answers`]);
    });
});
