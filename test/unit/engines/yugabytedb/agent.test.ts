// The agent beside YugabyteDB's masters and tservers, on an imitation.
import { readdirSync, readFileSync } from "node:fs";
import { describe, expect, test } from "vitest";
import { agentVerbs } from "../../../../components/engines/yugabytedb/pod/agent/verbs.js";
import { stop } from "../../../../components/pod/agent/main.js";
import type { RecordValues } from "../../pod/api.js";
import { A, B, C } from "../../pod/scene.js";
import {
    ALL_MASTERS,
    type Answers,
    failure,
    hostOf,
    Imitation,
    LEADER,
    MASTERS,
    printed,
    RECORD,
    RELEASE,
    TSERVERS,
} from "./imitation.js";

const [MASTER, SECOND_MASTER] = MASTERS;
const CATALOGUE = `yb-data/master/tablet-meta/${"0".repeat(32)}`;

interface Given {
    readonly record?: RecordValues;
    readonly answers?: Answers;
    readonly disk?: Record<string, string>;
    readonly hasZonePerCopy?: boolean;
}

function agent(
    name: string,
    { record = RECORD, answers, disk = {}, hasZonePerCopy = true }: Given = {},
) {
    const imitation = new Imitation(record, answers);
    const scene = imitation.scene.mount("disk", disk);
    const member = scene.member(name, {
        masters: MASTERS,
        flags: ["--logtostderr=true"],
        hasZonePerCopy,
    });
    const verbs = agentVerbs(member, imitation.network);
    /** Resolves to the command line, or to `undefined` if there is none after a minute. */
    const start = () => Promise.race([verbs.start(), scene.clock.sleep(60).then(() => undefined)]);
    return { imitation, scene, member, verbs, start, observe: () => verbs.observe() };
}

describe("a member that starts", () => {
    const used = (token: string) => ({
        "yb-data/a": "",
        "pg_data_15/a": "",
        "quorum-member": `${token} ${A}\n`,
    });

    test("waits until its name leads to its own pod, and gets its address and certificates", async () => {
        const { imitation, scene, member, start } = agent(A);
        const answers = [["10.0.0.1"], ["10.0.0.7"], undefined];
        imitation.addresses = () =>
            Promise.resolve(answers.pop() ?? Promise.reject(new Error("ENOTFOUND")));
        const [{ scripts, run }, host] = [scene.pod.paths, hostOf(A)];
        expect(await start()).toEqual([
            ...["bash", `${scripts}/serve.sh`, "/home/yugabyte/bin/yb-tserver"],
            ...[`--rpc_bind_addresses=${host}:9100`, `--server_broadcast_addresses=${host}:9100`],
            ...[`--certs_dir=${run}/certificates`, "--logtostderr=true"],
        ]);
        expect([scene.clock.now(), scene.output]).toEqual([
            0.5,
            `${A} waits until DNS has the address 10.0.0.1 for ${host}`,
        ]);
        expect(readdirSync(`${run}/certificates`)).toEqual([
            "ca.crt",
            `node.${host}.crt`,
            `node.${host}.key`,
        ]);
        expect(readFileSync(`${member.plan.disk}/quorum-member`, "utf8")).toBe(`1111 ${A}\n`);
    });
    test.each<[RecordValues, string]>([
        [
            { leaving: [A] },
            "was retired: its data is out of date, and it stays closed until pulumi up takes it back or removes it",
        ],
        [
            { retired: [A] },
            "was retired: its data is out of date, and it stays closed until pulumi up takes it back or removes it",
        ],
        [{ token: "" }, "waits for the membership job"],
    ])("stays closed with the record %j", async (values, reason) => {
        const { member, start } = agent(A, { record: { ...RECORD, ...values } });
        expect([await start(), member.waiting?.reason]).toEqual([undefined, reason]);
    });
    test.each([
        ["another cluster", used("2222"), "2222"],
        ["another member", { ...used(""), "quorum-member": `1111 ${B}\n` }, "1111"],
        ["no owner", { "yb-data/a": "" }, "unknown"],
    ])(
        "stays closed with the disk of %s, reports that, and starts when it may adopt it",
        async (_, disk, found) => {
            const { scene, member, start } = agent(A, { disk });
            expect([await start(), scene.api.record.found]).toEqual([undefined, { [A]: found }]);
            expect(member.waiting?.remedy).toContain("quorum:adopt");
            scene.api.setRecord({ mayAdopt: true });
            expect(await start()).toBeDefined();
            expect([member.disk.read("quorum-member"), member.disk.has("yb-data/a")]).toEqual([
                `1111 ${A}`,
                true,
            ]);
        },
    );
    test("comes back with an empty disk, once for each retirement", async () => {
        const { scene, member, verbs } = agent(A, {
            record: { ...RECORD, returning: { [A]: "7" } },
            disk: used("1111"),
        });
        await verbs.start();
        expect(readdirSync(member.plan.disk)).toEqual(["quorum-member", "quorum-returned"]);
        scene.mount("disk", used("1111"));
        expect(await verbs.start()).toBeDefined();
        expect(member.disk.has("yb-data/a")).toBe(true);
    });

    const owned = { "quorum-member": `1111 ${MASTER}\n`, "yb-data/master/tablet-meta/other": "" };
    test.each<[string, Given, boolean]>([
        ["an empty disk in a formed cluster", {}, true],
        [
            "an empty disk, while the record is filled again",
            { record: { token: "1111", isRestored: true } },
            true,
        ],
        ["data but no catalogue", { disk: owned }, true],
        ["an empty disk in a new cluster", { record: { token: "1111" } }, false],
        // The path is from a yb-master's log: "Could not load Raft group metadata from .../yb-data/master/tablet-meta/000...".
        [
            "its catalogue, perhaps without YSQL's part",
            { disk: { ...owned, [CATALOGUE]: "" } },
            false,
        ],
    ])("creates no second universe as a master with %s", async (_, given, onlyJoins) => {
        expect(
            (await agent(MASTER, given).start())!.includes("--master_join_existing_universe=true"),
        ).toBe(onlyJoins);
    });
});

describe("a tserver", () => {
    test("that is healthy counts and accepts writes", async () => {
        expect(await agent(A).observe()).toEqual({
            role: "peer",
            counts: true,
            quorum: 2,
            acceptsWrites: true,
            version: RELEASE,
        });
    });
    test("that does not answer has no state", async () => {
        await expect(
            agent(A, { answers: { version: new Error("refused") } }).observe(),
        ).rejects.toThrow("refused");
    });
    test.each(["pg11", "pg15"])(
        "is ready when it refuses a password, which needs the users' table: %s",
        async (name) => {
            const answers = { sql: failure(`ysqlsh--wrong-password-${name}`) };
            expect((await agent(A, { answers }).observe()).unready).toBeUndefined();
        },
    );
    test.each<[string, Answers]>([
        [
            "3/27 tablets are not yet bootstrapped",
            { is_server_ready: failure("yb-ts-cli-is-server-ready--not-ready") },
        ],
        ["it replays its logs", { is_server_ready: "" }],
        ["Endpoint does not match", { sql: failure("ysqlsh--endpoint-mismatch") }],
    ])("is not ready, except during a take-over: %s", async (why, answers) => {
        const { scene, observe } = agent(A, { answers });
        expect((await observe()).unready).toContain(why);
        scene.api.setRecord({ mayAdopt: true });
        expect(await observe()).toMatchObject({
            unready: undefined,
            counts: false,
            acceptsWrites: false,
        });
    });
    test("stays ready without the API server", async () => {
        const { scene, observe } = agent(A);
        await observe();
        scene.api.isAway = true;
        expect(await observe()).toMatchObject({ unready: undefined, acceptsWrites: true });
    });
    test("runs its tools again only after 30 s, for another leader, or for a new process", async () => {
        const { imitation, scene, observe, start } = agent(A);
        const runs = async () => {
            await observe();
            return [imitation.commands.length, imitation.sql.length];
        };
        expect(await runs()).toEqual([1, 1]);
        await scene.clock.sleep(29);
        expect(await runs()).toEqual([1, 1]);
        await scene.clock.sleep(1);
        expect(await runs()).toEqual([1, 2]);
        imitation.silent.add(LEADER);
        expect(await runs()).toEqual([1, 3]);
        await start();
        expect(await runs()).toEqual([2, 4]);
    });

    const FIVE = [...TSERVERS, "orders-b-1", "orders-c-1"];
    test.each([
        { members: TSERVERS, silent: [B], quorum: 2, acceptsWrites: true },
        { members: TSERVERS, silent: [B, C], quorum: 2, acceptsWrites: false },
        { members: TSERVERS, silent: [LEADER], quorum: 2, acceptsWrites: false },
        { members: FIVE, silent: [], quorum: 4, acceptsWrites: true },
        { members: FIVE, silent: [B, C], quorum: 4, acceptsWrites: false },
        { members: FIVE, silent: [B, "orders-b-1"], quorum: 3, acceptsWrites: true },
        {
            members: FIVE,
            silent: [B, "orders-b-1"],
            hasZonePerCopy: false,
            quorum: 4,
            acceptsWrites: false,
        },
    ])(
        "accepts writes only if every tablet has a majority: $silent of $members.length are silent",
        async ({ members, silent, hasZonePerCopy = true, ...expected }) => {
            const { imitation, observe } = agent(A, {
                record: { ...RECORD, members },
                hasZonePerCopy,
            });
            for (const member of silent) imitation.silent.add(member);
            expect(await observe()).toMatchObject(expected);
        },
    );
});

describe("a master", () => {
    const disk = { "quorum-member": `1111 ${MASTER}\n`, [CATALOGUE]: "" };
    const unlisted = { list_all_masters: ALL_MASTERS.replace(/^.*master-a-0.*\n/m, "") };

    test("that is healthy counts, accepts no writes, and changes nothing", async () => {
        const { scene, observe } = agent(MASTER, { disk });
        expect(await observe()).toEqual({
            role: "peer",
            counts: true,
            quorum: 2,
            acceptsWrites: false,
            version: RELEASE,
            problems: [],
        });
        expect(scene.api.requests).toEqual(["GET endpointslices/orders-write"]);
    });
    test("is ready without a leader only before the universe is formed", async () => {
        const answers = { "is-leader": new Error("status 503") };
        expect((await agent(MASTER, { disk, answers }).observe()).unready).toBe(
            "the masters have no leader",
        );
        expect(await agent(MASTER, { answers, record: { token: "1111" } }).observe()).toMatchObject(
            { unready: undefined, counts: false, problems: [] },
        );
    });
    test("is not ready outside of the masters' group, and needs a person if it has lost its disk", async () => {
        const { unready, problems } = await agent(MASTER, { disk, answers: unlisted }).observe();
        expect([unready, problems]).toEqual([
            "the masters' leader does not list it as alive and in its group",
            [],
        ]);
        const lost = await agent(MASTER, { answers: unlisted }).observe();
        expect(lost.problems?.[0]?.remedy).toContain("A master that lost its disk");
    });
    test("reports the tablets of dead tservers if it leads", async () => {
        const answers = { "health-check": printed("http-health-check--dead-node") };
        const problems = async (name: string) =>
            (await agent(name, { disk, answers }).observe()).problems?.map(({ what }) => what);
        expect(await problems(LEADER)).toEqual([
            "tablets lack a copy (2), because tservers are dead (1)",
        ]);
        expect(await problems(MASTER)).toEqual([]);
    });
    test("writes the token back into a record that was deleted and recreated", async () => {
        const { scene, observe } = agent(MASTER, { disk, record: {} });
        expect((await observe()).unready).toBeUndefined();
        expect(scene.api.record).toMatchObject({ token: "1111", isRestored: true });
    });
});

describe("a member that is told to stop", () => {
    const BEHIND = failure("are-nodes-safe-to-take-down--catching-up");

    /** `error` is the answer to the first so many questions whether the member can be spared. */
    async function stopping(name: string, error: Error, times: number, silent = "") {
        const uuids: string[] = [];
        const answers = {
            are_nodes_safe_to_take_down: (uuid: string) => (uuids.push(uuid) <= times ? error : ""),
        };
        const { imitation, scene, member, verbs } = agent(name, { answers });
        imitation.silent.add(silent);
        await stop(member, verbs);
        expect(scene.api.record.turn).toBe(name);
        return { uuids, output: scene.output, seconds: scene.clock.now() };
    }

    test("understands the refusal of newer releases", async () => {
        const refusal = failure("are-nodes-safe-to-take-down--no-quorum");
        expect((await stopping(MASTER, refusal, 2)).uuids).toHaveLength(3);
    });

    test.each([
        [B, "4f5e4f2de0294c44bc30c15d1e4ce337", MASTERS[2]],
        [SECOND_MASTER, "9671a45b35da496588e36cf92e10e5f6", C],
    ])(
        "waits while copies on the previous member are behind, and not for the other role: %s",
        async (name, uuid, silent) => {
            expect(await stopping(name, BEHIND, 3, silent)).toEqual({
                uuids: [uuid, uuid, uuid, uuid],
                output: `${name} goes on until the others have copies of what it holds`,
                seconds: 3,
            });
        },
    );
    test("stops at once if nothing is behind, or if the masters do not answer", async () => {
        expect(await stopping(B, BEHIND, 0)).toMatchObject({ output: "", seconds: 0 });
        expect(await stopping(B, failure("yb-admin--no-leader"), 99)).toMatchObject({
            output: "",
            seconds: 0,
        });
    });
    test.each([
        [B, C],
        [SECOND_MASTER, MASTERS[2]],
    ])("%s waits while %s is away", async (name, away) => {
        const { uuids, output, seconds } = await stopping(name, BEHIND, 0, away);
        expect([uuids, seconds]).toEqual([[], 180]);
        expect(output).toContain(`goes on until ${away} takes part`);
    });
    test("waits for only a part of its grace period", async () => {
        expect((await stopping(B, BEHIND, 999)).seconds).toBe(180);
    });
});

describe("a disk that accepts no writes", () => {
    /** Resolves to the signals of the first 45 s. The checks with these numbers fail. */
    async function watched(
        failing: readonly number[],
        prepare?: (it: ReturnType<typeof agent>) => unknown,
    ) {
        const signals: string[] = [];
        let checks = 0;
        const it = agent(A, {
            answers: {
                dd: () => (failing.includes(++checks) ? new Error("Read-only file system") : ""),
                bash: (_, line) => {
                    signals.push(`${String(it.scene.clock.now())} s: ${line}`);
                    return "";
                },
            },
        });
        prepare?.(it);
        it.verbs.run?.();
        await it.scene.clock.sleep(45);
        return { signals, output: it.scene.output };
    }
    const ALL = [1, 2, 3, 4, 5];

    test("restarts the server after three failures in a row", async () => {
        expect(await watched(ALL)).toEqual({
            signals: ["20 s: kill -TERM 1"],
            output: `the server of ${A} is restarted: its disk accepts no writes (Read-only file system)`,
        });
    });
    test("restarts nothing if a write succeeds in between", async () => {
        expect((await watched([1, 2, 4, 5])).signals).toEqual([]);
    });
    test("restarts no server that has not started, or waits for its turn to stop", async () => {
        const unstarted = await watched(ALL, ({ imitation }) => imitation.silent.add("127.0.0.1"));
        const stopping = await watched(ALL, ({ member }) => {
            member.noteStopping();
        });
        expect([unstarted.signals, stopping.signals]).toEqual([[], []]);
    });
});
