// The agent of CockroachDB and KaiwuDB. The members' HTTP ports are an imitation, with the answers of the transcripts.
import { execFileSync } from "node:child_process";
import { once } from "node:events";
import { existsSync } from "node:fs";
import { createServer } from "node:https";
import type { AddressInfo } from "node:net";
import { describe, expect, onTestFinished, test } from "vitest";
import {
    type Get,
    metricsOf,
    overHttps,
} from "../../../../components/engines/cockroachdb/pod/agent/http.js";
import { agentVerbs } from "../../../../components/engines/cockroachdb/pod/agent/verbs.js";
import { stop } from "../../../../components/pod/agent/main.js";
import { issue, newAuthority } from "../../../../components/pod/certificates/authority.js";
import type { Tools } from "../../../../components/pod/pod.js";
import type { RecordValues } from "../../pod/api.js";
import { A, B, C, Scene } from "../../pod/scene.js";
import { outputOf } from "./program.js";

const FORMED = { clusterId: "this-one", members: [A, B, C], made: "then", pods: "old" };
const COMMAND = ["cockroach", "start"];
const HELD = "some ranges may have too few replicas since the restart";

const vars = (lacking: number, unavailable = 0) =>
    [
        "# HELP ranges_underreplicated Number of ranges with fewer live replicas than the replication target",
        `ranges_underreplicated{store="1"} ${lacking}.0`,
        `ranges_unavailable{store="1"} ${unavailable}`,
        'build_timestamp{tag="v26.2.2",go_version="go1.25.5"} 1.7e+09',
    ].join("\n");

/** The first member's agent. All nodes serve, and report no fault. */
function given(record: RecordValues = FORMED, deadSeconds = 300) {
    const commands: string[] = [];
    const run = (command: readonly string[]) => {
        commands.push(command[0]!);
        if (command[0] !== "install") execFileSync(command[0]!, command.slice(1));
        return Promise.resolve("");
    };
    const scene = new Scene(record, { tools: () => Promise.resolve({ run } as Tools) });
    const nodes = {
        /** Member -> the transcript of its refusal, or an error in place of an answer. */
        health: {} as Partial<Record<string, string | Error>>,
        vars: {} as Partial<Record<string, string>>,
        scrapes: 0,
    };
    const get: Get = (host, path, lines) => {
        const member = host === "127.0.0.1" ? A : host.split(".")[0]!;
        const health = nodes.health[member];
        if (health instanceof Error) return Promise.reject(health);
        const isMetrics = path === "/_status/vars";
        nodes.scrapes += Number(isMetrics);
        const whole = isMetrics ? (nodes.vars[member] ?? vars(0)) : (health ?? "{}");
        const text = whole
            .split("\n")
            .filter((line) => lines.test(line))
            .join("\n");
        return Promise.resolve({ status: isMetrics || !health ? 200 : 503, text });
    };
    const store = `${scene.folder("disk")}/store`;
    const member = scene.member(A, { command: COMMAND, store, deadSeconds });
    const restartAgent = () => agentVerbs(member, get);
    const verbs = restartAgent();
    const unreadyAfter = async (seconds: number, of = verbs) => {
        await scene.clock.sleep(seconds);
        return (await of.observe()).unready;
    };
    return { scene, nodes, member, verbs, store, commands, restartAgent, unreadyAfter };
}

test("a member that is about to leave is not ready, and still counts", async () => {
    const { scene, verbs, unreadyAfter } = given();
    await verbs.observe();
    scene.api.setRecord({ draining: [A] });
    await unreadyAfter(3);
    expect(await unreadyAfter(2)).toBe("it is leaving the cluster");
    expect((await verbs.observe()).counts).toBe(true);
});

describe("a member is started", () => {
    test("before the cluster is formed, with private copies of the certificates", async () => {
        const { verbs, store, commands } = given({});
        expect(await verbs.start()).toEqual(COMMAND);
        expect(commands).toEqual(["install", "mkdir"]);
        expect(existsSync(store)).toBe(true);
    });

    test("with an empty disk once for each return", async () => {
        const { scene, verbs, store } = given();
        const keepsData = async (number: string) => {
            scene
                .mount("disk", { "store/data": "rows" })
                .api.setRecord({ returning: { [A]: number } });
            await verbs.start();
            return existsSync(`${store}/data`);
        };
        expect([await keepsData("3"), await keepsData("3"), await keepsData("712")]).toEqual([
            false,
            true,
            false,
        ]);
    });

    test.each(["leaving", "retired"])("but not while the record has it as %s", async (list) => {
        const { scene, verbs } = given({ ...FORMED, [list]: [A] });
        scene.clock.after(60, () => scene.api.setRecord({ [list]: [] }));
        await verbs.start();
        expect(scene.clock.now()).toBeGreaterThanOrEqual(60);
        expect(scene.output).toContain("its data is out of date, and it stays closed");
    });
});

describe("a member that an update has restarted", () => {
    /** Another member counts ranges that lack a replica. */
    async function restarted(record: RecordValues = { pods: "new" }, deadSeconds?: number) {
        const all = given(FORMED, deadSeconds);
        all.nodes.vars[B] = vars(7);
        await all.verbs.start();
        expect(await all.unreadyAfter(0)).toBeUndefined();
        all.scene.api.setRecord(record);
        await all.verbs.start();
        return all;
    }

    test("is ready when no node reports a range that lacks a replica", async () => {
        const { nodes, unreadyAfter } = await restarted();
        expect(await unreadyAfter(21)).toBe(HELD);
        nodes.vars[B] = vars(0);
        nodes.health[C] = new Error("no answer");
        expect(await unreadyAfter(1)).toBeUndefined();
        // One success is enough: later losses are no reason to turn clients away.
        nodes.vars[B] = vars(7);
        expect(await unreadyAfter(1)).toBeUndefined();
    });

    test.each([300, 1800])(
        "is held back until a dead node's replicas are replaced, after %i s, and five minutes more",
        async (dead) => {
            const { unreadyAfter } = await restarted(undefined, dead);
            expect(await unreadyAfter(dead + 290)).toBe(HELD);
            expect(await unreadyAfter(11)).toBeUndefined();
        },
    );

    test("ignores a count that may be from before the restart", async () => {
        const { nodes, unreadyAfter } = await restarted();
        nodes.vars[B] = vars(0);
        expect(await unreadyAfter(19)).toBe(HELD);
        expect(await unreadyAfter(2)).toBeUndefined();
    });

    test("does not take missing counts for a count of none", async () => {
        const { nodes, unreadyAfter } = await restarted();
        nodes.vars = { [A]: "", [B]: "", [C]: "" };
        expect(await unreadyAfter(21)).toBe(HELD);
    });

    test("is still held back after a restart of its agent, also one in the middle of the start", async () => {
        const { restartAgent, unreadyAfter } = await restarted();
        const next = restartAgent();
        expect(await unreadyAfter(21, next)).toBe(HELD);
        await next.start();
        expect(await unreadyAfter(21, next)).toBe(HELD);
    });

    test.each([
        ["after a power loss", {}],
        ["when a new stack takes it over", { pods: "new", made: "now" }],
    ])("is not held back %s", async (_, record) => {
        expect(await (await restarted(record)).unreadyAfter(0)).toBeUndefined();
    });
});

describe("a node that does not serve", () => {
    test.each([
        ["cockroachdb", "not-healthy", "node is not healthy"],
        ["kaiwudb", "draining", "node is shutting down"],
    ] as const)("is not ready, and does not count: %s, %s", async (engine, answer, words) => {
        const { nodes, verbs } = given();
        nodes.health[A] = outputOf(engine, `http-health-ready--${answer}`);
        expect(await verbs.observe()).toMatchObject({
            role: undefined,
            unready: `it says "${words}"`,
            acceptsWrites: false,
            counts: false,
        });
    });

    test("is ready only while the record says that no cluster is formed, and its process answers", async () => {
        const { scene, nodes, verbs } = given({});
        nodes.health[A] = outputOf("cockroachdb", "http-health-ready--not-initialised");
        expect(await verbs.observe()).toMatchObject({ unready: undefined, acceptsWrites: false });
        scene.api.isAway = true;
        expect((await verbs.observe()).unready).toContain("waiting for cluster initialization");
        nodes.health[A] = new Error("connection refused");
        await expect(verbs.observe()).rejects.toThrow("connection refused");
    });
});

describe("the report", () => {
    async function reportOf(metrics: string, members = [A, B, C] as string[]) {
        const all = given({ ...FORMED, members });
        all.nodes.vars[A] = metrics;
        await all.verbs.observe();
        await all.scene.clock.sleep(3);
        return { ...all, report: await all.verbs.observe() };
    }

    test("of a healthy member starts no process, needs no API server, and reads the metrics twice a minute", async () => {
        const { scene, nodes, commands, report, unreadyAfter } = await reportOf(vars(0));
        expect(report).toEqual({
            role: "peer",
            acceptsWrites: true,
            counts: true,
            quorum: 2,
            version: "26.2.2",
            problems: [],
        });
        scene.api.isAway = true;
        for (let probes = 0; probes < 30; probes++) expect(await unreadyAfter(2)).toBeUndefined();
        expect([nodes.scrapes, commands]).toEqual([3, []]);
    });

    test("says that only one of five members may be lost", async () => {
        expect((await reportOf(vars(0), [A, B, C, "orders-a-1", "orders-b-1"])).report.quorum).toBe(
            4,
        );
    });

    test("leaves out ranges that have lacked a replica for less than a minute", async () => {
        expect((await reportOf(vars(7))).report.problems).toEqual([]);
    });

    test.each([
        [
            vars(7),
            "7 ranges lack a replica",
            "delete job --selector app.kubernetes.io/instance=orders,",
        ],
        [vars(7, 2), "2 ranges have lost their majority", "Bring back the members"],
    ])("names ranges in trouble: %#", async (metrics, what, remedy) => {
        const { verbs, unreadyAfter } = await reportOf(metrics);
        for (let probes = 0; probes < 8; probes++) await unreadyAfter(10);
        const [problem, ...others] = (await verbs.observe()).problems!;

        expect(problem!.what).toContain(what);
        expect(problem!.remedy).toContain(remedy);
        expect(others).toEqual([]);
    });
});

describe("a member that is told to stop", () => {
    test("waits for the others, for missing replicas, and for a count that is new enough", async () => {
        const { scene, nodes, member, verbs } = given();
        [nodes.health[C], nodes.vars[B]] = [new Error("no answer"), vars(7)];
        scene.clock.after(10, () => (nodes.health = {}));
        scene.clock.after(40, () => (nodes.vars = {}));
        await stop(member, verbs);
        expect(scene.lines).toEqual([
            `${A} goes on until ${C} takes part`,
            `${A} goes on until the others have copies of what it holds`,
        ]);
        expect(scene.clock.now()).toBe(59);
        expect(scene.api.record.turn).toBe(A);
    });

    test("does not wait if it does not serve", async () => {
        const { scene, nodes, member, verbs } = given();
        nodes.health[A] = outputOf("cockroachdb", "http-health-ready--not-healthy");
        await stop(member, verbs);
        expect([scene.clock.now(), scene.api.record.turn]).toEqual([0, ""]);
    });
});

test("requests verify the node's certificate, and an answer that is cut off is none", async () => {
    const [authority, foreign] = [newAuthority("orders", "EC"), newAuthority("other", "EC")];
    const wanted = {
        file: "node",
        subject: { commonName: "node" },
        usages: ["server"],
        names: ["127.0.0.1"],
    } as const;
    const { certificate: cert, key } = issue(authority, wanted, { keys: "EC", days: 1 });
    let isCut = false;
    const server = createServer({ cert, key }, (_, response) => {
        if (isCut) response.write(`${vars(0)}\n`, () => response.destroy());
        else response.end(`sys_uptime 5\n${vars(3)}\n${vars(4)}\n`);
    }).listen(0);
    onTestFinished(() => server.close().closeAllConnections());
    await once(server, "listening");
    const scene = new Scene().mount("certificates", {
        own: authority.certificate,
        foreign: foreign.certificate,
    });
    const ask = (file: string) =>
        metricsOf(
            overHttps(
                `${scene.folder("certificates")}/${file}`,
                (server.address() as AddressInfo).port,
            ),
            "127.0.0.1",
        );
    expect(await ask("own")).toEqual({ underReplicated: 7, unavailable: 0, version: "26.2.2" });
    await expect(ask("foreign")).rejects.toThrow("unable to verify");
    isCut = true;
    await expect(ask("own")).rejects.toThrow("aborted");
});
