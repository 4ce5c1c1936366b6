// The agent's answer to Patroni's `pre_promote`. decisions.test.ts has the counting of votes.
import { expect, test } from "vitest";
import { electionNote } from "../../../../components/engines/postgresql/pod/dcs.js";
import { A, B, C } from "../../pod/scene.js";
import { Agents } from "./agents.js";
import { FORMED, type Server } from "./imitation.js";

/** The leader is lost, and c has taken the lock. */
function afterLoss(b: Partial<Server> = {}, c: Partial<Server> = {}, timeline = 2) {
    const cluster = new Agents({ ...FORMED, timelines: { "00000001": "0", "00000002": "7" } });
    cluster.servers = { [B]: { is: "waiting", ...b }, [C]: { is: "waiting", ...c } };
    cluster.note("sync", { leader: `${A}-0`, sync_standby: `${C}-0`, quorum: "0" });
    cluster.sql = () => [{ isAtEnd: true }];
    const { hooks } = cluster.agent(C, { timeline });
    return { cluster, promote: () => hooks["promote"]!([]) };
}

test("a replica is not promoted while another one is ahead, and says why after 15 seconds", async () => {
    const { cluster, promote } = afterLoss({}, { lag: 1 });
    expect(await promote()).toBe(false);
    expect(cluster.scene.clock.now()).toBe(15);
    expect(cluster.scene.output).toContain(`${C} is not promoted: members that are away or ahead`);
});

test.each<[string, string, Record<string, Partial<Server>>, boolean]>([
    ["is the elected member", C, { [C]: { lag: 1 } }, true],
    ["is alone", A, { [C]: {} }, false],
    ["is behind the other member", A, { [B]: {}, [C]: { lag: 1 } }, false],
    ["is not behind the other member", A, { [B]: {}, [C]: {} }, true],
    ["is not behind the elected member", A, { [A]: {}, [C]: {} }, true],
])("after an election, whether c is promoted that %s", async (_, elected, servers, wins) => {
    const { cluster, promote } = afterLoss();
    cluster.servers = { [C]: cluster.servers[C] };
    for (const [name, server] of Object.entries(servers)) {
        cluster.servers[name] = { is: "waiting", ...server };
    }
    cluster.note("sync", electionNote(elected));
    expect(await promote()).toBe(wins);
});

test("a member that never answers does not delay a promotion", async () => {
    const { cluster, promote } = afterLoss();
    cluster.servers[A] = { is: "waiting" };
    // The fallback for a member without SQL takes a second.
    cluster.sql = ({ to }) => {
        if (to === A) throw new Error("no answer");
        return [{ isAtEnd: true }];
    };
    expect(await promote()).toBe(true);
    expect(cluster.scene.clock.now()).toBe(0);
});

test.each<[string, boolean | undefined, (now: number) => number | null, boolean]>([
    ["has replayed all its WAL", true, () => 50, true],
    ["still replays", false, () => 50, false],
    ["refuses the password, and stays at its position", undefined, () => 50, true],
    ["refuses the password, and still replays", undefined, (now) => 50 + now, false],
    ["is starting", undefined, () => null, false],
])("whether a member may vote that %s", async (_, isAtEnd, replayed, mayVote) => {
    const { cluster, promote } = afterLoss();
    cluster.sql = () => {
        if (isAtEnd === undefined) throw new Error("password authentication failed");
        return [{ isAtEnd }];
    };
    cluster.beforeRequest = () => {
        cluster.servers[B]!.says = {
            xlog: { replayed_location: replayed(cluster.scene.clock.now()) },
        };
    };
    expect(await promote()).toBe(mayVote);
});

test.each<[string, number | null, number | null, number, boolean]>([
    ["c, on an older timeline", null, 2, 1, false],
    ["c, on the newest timeline", null, 2, 2, true],
    ["b, and c is on an older timeline", 1, null, 1, false],
    ["both, and c is on an older timeline", null, null, 1, false],
    ["both, and c is on the newest timeline", null, null, 2, true],
])(
    "c is further in its WAL than b, and Patroni reports no timeline for %s",
    async (_, own, other, onDisk, wins) => {
        const { promote } = afterLoss(
            { lag: 100, says: { timeline: other } },
            { says: { timeline: own } },
            onDisk,
        );
        expect(await promote()).toBe(wins);
    },
);

test.each(["orders-write", "orders-sync"])(
    "a replica needs no votes if %s is deleted, and is not promoted if it cannot be read",
    async (object) => {
        const { cluster, promote } = afterLoss({}, { lag: 1 });
        let status = 503;
        cluster.scene.api.before = ({ name }) =>
            name === object ? { status, body: {} } : undefined;
        expect(await promote()).toBe(false);
        status = 404;
        expect(await promote()).toBe(true);
    },
);
