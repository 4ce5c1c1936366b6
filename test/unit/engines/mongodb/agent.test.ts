// The agent beside a MongoDB server, with an imitated replica set and a real folder as the disk.
import { readFileSync, statSync } from "node:fs";
import { describe, expect, test } from "vitest";
import { trustedBy } from "../../../../components/engines/mongodb/pod/agent/certificates.js";
import {
    flawOfProcessor,
    oplogMegabytes,
} from "../../../../components/engines/mongodb/pod/agent/start.js";
import { MIB } from "../../../../components/pod/agent/disk.js";
import { stop } from "../../../../components/pod/agent/main.js";
import { A, B, C } from "../../pod/scene.js";
import { hostOf, SET_ID } from "./imitation.js";
import { MongoScene, PASSWORD, THREE } from "./scene.js";
import { driverError, serverError } from "./transcript.js";

const DATA = { "db/WiredTiger": "" };
const withData = (scene = new MongoScene()) =>
    scene.mount("disk", { ...DATA, "quorum-cluster": SET_ID });

/** Whether the server may start within a minute. */
async function starts(scene: MongoScene, name: string): Promise<boolean> {
    // The verb ends with a question to the real disk, for which the test's clock does not wait.
    await Promise.race([scene.agent(name).verbs.start(), scene.clock.sleep(60)]);
    return scene.lines.includes(`${name} starts`);
}

describe("mongod", () => {
    test("gets the files that are mounted at its start, and only its user may read them", async () => {
        const scene = withData();
        const files = ["keyfile", "member.pem", "ca.crt"].map(
            (name) => `${scene.folder("private")}/${name}`,
        );
        for (const key of ["old\n", "new\n"]) {
            await scene.mount("certificates", { "node.key": key }).agent(A).verbs.start();
            expect(files.map((file) => readFileSync(file, "utf8"))).toEqual([
                "keyfile",
                `${key}certificate\n`,
                "ca\n",
            ]);
        }
        expect(files.map((file) => statSync(file).mode & 0o077)).toEqual([0, 0, 0]);
    });
    test("loads a new certificate once, and is trusted with the previous CA until it has done that", async () => {
        const scene = withData();
        const { verbs, files } = scene.agent(A);
        await verbs.start();
        verbs.run!();
        await scene.clock.sleep(21);
        expect(scene.set.asked("rotateCertificates")).toHaveLength(0);
        scene
            .mount("certificates", { "ca.crt": "new ca\n", "node.crt": "new\n" })
            .set.once("rotateCertificates", driverError());
        await scene.clock.sleep(5);
        expect(trustedBy(scene.pod, files)).toEqual(["new ca\n", "ca\ncertificate"]);
        await scene.clock.sleep(20);
        expect([scene.set.asked("rotateCertificates").length, files.read("member.pem")]).toEqual([
            2,
            "key\nnew",
        ]);
        expect(trustedBy(scene.pod, files)).toEqual(["new ca\n", "new ca\nnew"]);
    });
    test("uses all memory nodes, if the container may do that", async () => {
        const scene = withData();
        const line = async () => (await scene.agent(A).verbs.start()).join(" ");
        expect(await line()).toMatch(/^mongod --config \S+\/mongod.conf --oplogSize \d+$/);
        scene.failing.length = 0;
        expect(await line()).toMatch(/^numactl --interleave=all mongod /);
    });
    test.each([
        [2048, 990],
        [10_240, 1024],
        [102_400, 10_240],
        [2_000_000, 51_200],
    ])("has on a disk of %i MiB an oplog of %i MiB", (disk, oplog) =>
        expect(oplogMegabytes(disk * MIB)).toBe(oplog),
    );
    test.each([
        ["x86_64", "avx512f", "has no AVX"],
        ["x86_64", "avx", undefined],
        ["aarch64", "asimd crc32", "is older than ARMv8.2-A"],
        ["aarch64", "asimd asimddp", undefined],
    ])("would die on %s with %s, which: %s", (machine, flags, flaw) =>
        expect(flawOfProcessor(machine, () => `flags : fpu ${flags} sse\n`)).toBe(flaw),
    );
});

describe("the member that forms the set", () => {
    const forming = () => {
        const scene = new MongoScene([], { clusterId: "", forming: A });
        return { scene, ...scene.agent(A) };
    };
    test("writes the set's id to its disk and into the record, and has finished when the job has entered it", async () => {
        const { scene, member, verbs } = forming();
        verbs.run!();
        await verbs.start();
        scene.set.states[A] = "OUTSIDE";
        await scene.clock.sleep(5);
        expect(scene.set.members).toMatchObject([{ _id: 0, host: hostOf(A), tags: { zone: "a" } }]);
        expect(scene.set.users).toEqual([{ createUser: "quorum", pwd: PASSWORD, roles: ["root"] }]);
        expect([scene.api.record.clusterId, member.disk.read("quorum-cluster")]).toEqual([
            SET_ID,
            SET_ID,
        ]);
        expect(member.disk.has("quorum-forming")).toBe(true);
        scene.api.setRecord({ forming: "", members: [A] });
        await scene.clock.sleep(2);
        expect(member.disk.has("quorum-forming")).toBe(false);
    });
    test("goes on when only its agent has restarted", async () => {
        const { scene, verbs } = forming();
        await verbs.start();
        scene.set.states[A] = "OUTSIDE";
        scene.agent(A).verbs.run!();
        await scene.clock.sleep(5);
        expect(scene.api.record.clusterId).toBe(SET_ID);
    });
    test.each([
        [true, { "quorum-cluster": SET_ID }],
        [false, {}],
    ])("keeps its data after a restart (%s) only if the set had an id", async (keeps, identity) => {
        const { scene, member, verbs } = forming();
        scene.mount("disk", { ...DATA, "quorum-forming": "", ...identity });
        await verbs.start();
        expect(member.disk.has("db/WiredTiger")).toBe(keeps);
    });
});

test("a member with an empty disk initiates no set in a cluster that is formed", async () => {
    const scene = new MongoScene([A, B]);
    const { verbs } = scene.mount("disk", { "quorum-forming": "" }).agent(C);
    scene.set.states[C] = "OUTSIDE";
    verbs.run!();
    await verbs.start();
    await scene.clock.sleep(10);
    expect(scene.set.asked("replSetInitiate")).toEqual([]);
});

test("a returning member removes its old data, once for each return", async () => {
    const scene = new MongoScene([A, B], { returning: { [C]: "7" } });
    const { member, verbs } = scene.agent(C);
    for (const keeps of [false, true]) {
        withData(scene);
        await verbs.start();
        expect(member.disk.has("db/WiredTiger")).toBe(keeps);
    }
});

describe("a member that lost its disk", () => {
    /** Its own mongod does not run yet. */
    const lost = (votes?: number[]) => {
        const scene = new MongoScene(THREE, {}, votes);
        scene.set.states[C] = "DOWN";
        return scene;
    };
    /** The member copies the data, beside an agent that has restarted. Resolves to the votes meanwhile, and afterwards. */
    const copies = async (scene: MongoScene, name: string = C) => {
        scene.agent(name).verbs.run!();
        const votes: string[] = [];
        for (const state of ["STARTUP2", "SECONDARY"] as const) {
            scene.set.states[name] = state;
            await scene.clock.sleep(12);
            votes.push(scene.set.votes);
        }
        return votes;
    };

    test.each([
        ["an empty disk", {}],
        ["an emptied data directory", { "quorum-cluster": SET_ID }],
    ])("starts with %s only without its vote, and gets it back with the data", async (_, files) => {
        const scene = lost().mount("disk", files);
        const before = scene.set.members;
        expect([await starts(scene, C), scene.set.votes]).toEqual([true, "110"]);
        expect(await copies(scene)).toEqual(["110", "111"]);
        expect(scene.set.members).toEqual(before);
    });
    test("gets its vote back also if it loses the next disk while it copies, and no priority of an earlier release", async () => {
        const scene = lost();
        const before = scene.set.members;
        scene.set.owe(C, "2");
        await starts(scene, C);
        await copies(scene);
        expect(scene.set.members).toEqual(before);
    });
    test("takes no vote that it never had", async () => {
        const scene = lost([1, 1, 0]);
        expect(await starts(scene, C)).toBe(true);
        expect(await copies(scene)).toEqual(["110", "110"]);
    });
    test("takes no eighth vote", async () => {
        const eight = Array.from({ length: 8 }, (_, index) => `orders-a-${index}`);
        const scene = new MongoScene(eight);
        scene.set.owe(eight[7]!);
        await copies(scene, eight[7]);
        expect([scene.set.steps, scene.set.members[7]!.tags]).toEqual([
            ["11111110"],
            { zone: "a" },
        ]);
    });
    test("waits while the others have no primary: with its vote, a member that is behind could lead", async () => {
        const scene = lost();
        scene.set.primary = undefined;
        expect(await starts(scene, C)).toBe(false);
        expect(
            scene.output.match(/waits until it has no vote: the others have no primary/g),
        ).toHaveLength(1);
    });
    test("waits while no majority knows that it has no vote", async () => {
        const scene = lost();
        scene.set.owe(C).isCommitted = false;
        expect(await starts(scene, C)).toBe(false);
    });
    test("waits while the primary refuses the change", async () => {
        const scene = lost();
        scene.set.always("replSetReconfig", () => serverError(74));
        expect(await starts(scene, C)).toBe(false);
    });
    test.each([A, undefined])(
        "keeps its vote if the only other voter has all data and needs that vote; the primary is %s",
        async (primary) => {
            const scene = lost([1, 0, 1]);
            scene.set.primary = primary;
            expect([await starts(scene, C), scene.set.votes]).toEqual([true, "101"]);
        },
    );
    test.each([
        ["is away", driverError()],
        ["has a newer configuration", { setName: "orders", setVersion: 2 }],
    ])("waits as one of two voters while a third member %s", async (_, answer) => {
        const scene = lost([1, 0, 1]);
        scene.set.always("hello", (_, { member }) => (member === B ? answer : undefined)).primary =
            undefined;
        expect(await starts(scene, C)).toBe(false);
    });
    test("has no vote to give up if it was never in the set", async () => {
        const scene = new MongoScene([A, B]);
        expect([await starts(scene, C), scene.set.steps]).toEqual([true, []]);
    });
});

describe("a server that is in no replica set", () => {
    const restarts = async (scene: MongoScene, ...states: ("OUTSIDE" | "SECONDARY" | "DOWN")[]) => {
        await scene.agent(C).verbs.start();
        // What the start has noted outlasts the agent's process.
        scene.agent(C).verbs.run!();
        for (const state of states) {
            scene.set.states[C] = state;
            await scene.clock.sleep(41);
        }
        return scene.commands.filter((command) => command === "bash -c kill -TERM 1").length;
    };
    const cluster = () => {
        const scene = withData();
        scene.set.states[C] = "DOWN";
        return scene;
    };
    test("is restarted after a minute, if its disk has a configuration", async () => {
        expect(await restarts(cluster(), "OUTSIDE", "OUTSIDE")).toBe(1);
    });
    test("is left alone once it has found itself, even if it is removed later", async () => {
        expect(await restarts(cluster(), "OUTSIDE", "SECONDARY", "OUTSIDE", "OUTSIDE")).toBe(0);
    });
    test("is left alone while it is too busy to answer", async () => {
        expect(await restarts(cluster(), "OUTSIDE", "DOWN", "DOWN")).toBe(0);
    });
    test("is left alone while it waits to be added", async () => {
        expect(await restarts(new MongoScene([A, B]), "OUTSIDE", "OUTSIDE")).toBe(0);
    });
});

describe("a member reports", () => {
    test("that it is primary, and accepts writes only with a majority of the voters", async () => {
        const scene = new MongoScene([...THREE, "orders-a-1"], {}, [1, 1, 1, 0]);
        const { verbs } = scene.agent(A);
        expect(await verbs.observe()).toEqual({
            role: "primary",
            acceptsWrites: true,
            counts: true,
            quorum: 2,
            version: "8.0.26",
        });
        Object.assign(scene.set.states, { [B]: "DOWN", [C]: "DOWN" });
        expect((await verbs.observe()).acceptsWrites).toBe(false);
    });
    test("that it does not count without a vote", async () => {
        const observed = await new MongoScene(THREE, {}, [1, 1, 0]).agent(C).verbs.observe();
        expect(observed).toMatchObject({
            role: "replica",
            unready: undefined,
            counts: false,
            quorum: 2,
        });
    });
    test.each([
        [100, 0, undefined],
        [70, 30, undefined],
        [69, 31, "it is 31 s behind"],
    ])(
        "with the writes until second %i of 100 a lag of %i s, however old they are",
        async (t, lagSeconds, unready) => {
            const scene = new MongoScene();
            scene.set.optimes[C] = { t, i: 1 };
            await scene.clock.sleep(3600);
            expect(await scene.agent(C).verbs.observe()).toMatchObject({
                lagSeconds,
                unready,
                counts: true,
            });
        },
    );
    test("no lag without a primary, and stays ready", async () => {
        const scene = new MongoScene();
        scene.set.optimes[C] = { t: 1, i: 1 };
        scene.set.primary = undefined;
        expect(await scene.agent(C).verbs.observe()).toMatchObject({
            lagSeconds: undefined,
            unready: undefined,
            counts: false,
        });
    });
    test.each([
        ["OUTSIDE", "it is in no replica set"],
        ["STARTUP2", "it starts, or copies its data"],
        ["RECOVERING", "its state is RECOVERING"],
    ] as const)("that it is not ready as %s", async (state, unready) => {
        const scene = new MongoScene();
        scene.set.states[C] = state;
        expect(await scene.agent(C).verbs.observe()).toMatchObject({
            unready,
            counts: false,
            problems: [],
        });
    });
    test("that its server refuses the agent's password, and stays ready", async () => {
        const scene = new MongoScene();
        scene.set.once("replSetGetStatus", serverError(18, "Authentication failed."));
        const { unready, acceptsWrites, problems } = await scene.agent(A).verbs.observe();
        expect([unready, acceptsWrites]).toEqual([undefined, true]);
        expect(problems![0]!.what).toContain(`${A} refuses the password of the user quorum`);
    });
    test("nothing if its server does not answer", async () => {
        await expect(new MongoScene([A]).agent(C).verbs.observe()).rejects.toThrow("no answer");
    });
});

describe("before its stop", () => {
    const stops = async (scene: MongoScene, name: string = A) => {
        const { member, verbs } = scene.agent(name);
        await stop(member, verbs);
        expect([scene.set.frozen.size, scene.set.failedElections]).toEqual([0, []]);
        return scene.set.primary;
    };
    test("a primary steps down when the others are PRIMARY or SECONDARY", async () => {
        const scene = new MongoScene(THREE, { preferred: A });
        scene.set.states[C] = "RECOVERING";
        scene.clock.after(20, () => (scene.set.states[C] = "SECONDARY"));
        expect(await stops(scene)).toBe(B);
        expect(scene.output).toContain(`${A} goes on until ${C} takes part`);
        expect([scene.api.record.turn, scene.clock.now()]).toEqual([A, 20]);
    });
    test("a primary hands over to the preferred member", async () => {
        expect(await stops(new MongoScene(THREE, { preferred: C }))).toBe(C);
    });
    test("a primary hands over to another member if the preferred one is behind, or has no vote", async () => {
        const behind = new MongoScene(THREE, { preferred: C });
        behind.set.optimes[C] = { t: 50, i: 1 };
        expect(await stops(behind)).toBe(B);
        expect(await stops(new MongoScene(THREE, { preferred: C }, [1, 1, 0]))).toBe(B);
    });
    test.each([A, B])(
        "a primary passes over a member under fsyncLock (preferred: %s)",
        async (preferred) => {
            const scene = new MongoScene(THREE, { preferred });
            scene.set.locked.add(B);
            expect(await stops(scene)).toBe(C);
        },
    );
    test.each([
        ["a secondary", THREE, B],
        ["the only member", [A], A],
    ])("%s does not step down", async (_, members, name) => {
        const scene = new MongoScene(members, { preferred: C });
        await stops(scene, name);
        expect(scene.set.asked("replSetStepDown")).toEqual([]);
    });
});

describe("a member that was away for longer than the oplog reaches", () => {
    /** Its agent has run for so many seconds. */
    async function stale(
        seconds: number,
        change: (scene: MongoScene) => unknown = () => undefined,
    ) {
        const scene = withData();
        scene.set.states[C] = "RECOVERING";
        scene.set.tooStale.add(C);
        change(scene);
        const { verbs, member } = scene.agent(C);
        await member.readRecord();
        verbs.run!();
        await scene.clock.sleep(seconds);
        return { scene, verbs, isStopped: scene.commands.includes("bash -c kill -TERM 1") };
    }

    test("gives up its vote, and starts again without its data", async () => {
        const { scene, verbs, isStopped } = await stale(100);
        expect([scene.set.votes, isStopped]).toEqual(["110", true]);
        expect((await verbs.observe()).problems).toEqual([]);
        scene.set.states[C] = "DOWN";
        await verbs.start();
        expect(scene.agent(C).member.disk.has("db/WiredTiger")).toBe(false);
    });
    test("keeps its data if no other member answers by then", async () => {
        const { scene, verbs } = await stale(100);
        for (const each of THREE) scene.set.states[each] = "DOWN";
        await verbs.start();
        expect(scene.agent(C).member.disk.has("db/WiredTiger")).toBe(true);
    });
    test.each<[string, number, (scene: MongoScene) => unknown]>([
        ["while its server may find another source", 80, () => undefined],
        ["without a primary", 300, ({ set }) => (set.primary = undefined)],
        ["until a majority has the set's last change", 300, ({ set }) => (set.isCommitted = false)],
    ])("goes on %s", async (_, seconds, change) => {
        expect((await stale(seconds, change)).isStopped).toBe(false);
    });
});
