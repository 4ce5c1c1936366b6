// What an agent tells others about its member: the report, the answers to probes, and the record's list of full disks.
import { readFileSync } from "node:fs";
import type { AddressInfo } from "node:net";
import { describe, expect, onTestFinished, test, vi } from "vitest";
import { fullDiskNews, MIB } from "../../../components/pod/agent/disk.js";
import { DiskGrowth } from "../../../components/pod/agent/growth.js";
import { every } from "../../../components/pod/agent/loops.js";
import { Observer } from "../../../components/pod/agent/observer.js";
import {
    LASTING_SECONDS,
    type Obstacle,
    Obstacles,
} from "../../../components/pod/agent/obstacles.js";
import { answerProbes } from "../../../components/pod/agent/probes.js";
import { LOOK_SECONDS, reporter } from "../../../components/pod/agent/reports.js";
import { EMPTY_RECORD } from "../../../components/pod/record.js";
import { type Observation, type Report, REPORT_SECONDS } from "../../../components/pod/report.js";
import { SYSTEM_CLOCK } from "../../../components/pod/wait.js";
import { Authority } from "../../../sandbox/test/authority.js";
import { A, B, Scene } from "./scene.js";

const HEALTHY: Observation = { role: "replica", acceptsWrites: false, counts: true, quorum: 2 };

/** A member whose server is an imitation. */
class Observed extends Scene {
    public readonly own = this.member(A, {});
    public readonly observe = vi.fn(() => Promise.resolve(HEALTHY));
    public readonly observer = new Observer(this.own, this.observe);
    public readonly search = vi.fn(() => Promise.resolve<Obstacle[]>([]));
    public readonly obstacles = new Obstacles(this.own, this.observer, this.search);
    public readonly growth = new DiskGrowth(this.own);
    private readonly round = reporter(this.own, this.observer, this.obstacles, this.growth);

    public constructor() {
        super();
        this.api.put("configmaps", "orders-reports", { data: { [B]: "{}" } });
    }

    public get reports() {
        return this.api.get("configmaps", "orders-reports")!["data"] as Record<string, string>;
    }

    /** Runs the agent's next round, and resolves to the report as it is stored then. */
    public async next(): Promise<Report> {
        await this.clock.sleep(LOOK_SECONDS);
        await this.round();
        return JSON.parse(this.reports[A]!) as Report;
    }
}

describe("a report", () => {
    test("has the server's state, the disk and the certificates, and leaves other reports alone", async () => {
        const scene = new Observed();
        const certificate = readFileSync(new Authority(scene.folder("ca")).file("ca.crt"), "utf8");
        scene.mount("certificates", { "ca.crt": certificate, "node.crt": certificate });
        const problems = [{ what: "it is slow", remedy: "Wait" }];
        scene.observe.mockResolvedValue({ ...HEALTHY, problems });
        const { at, server, disk, certificates, ...rest } = await scene.next();
        expect([server, rest]).toEqual([HEALTHY, { problems }]);
        expect(disk!.size).toBeGreaterThan(disk!.free);
        expect((Date.parse(certificates!.member) - Date.parse(at)) / 86_400_000).toBeCloseTo(2);
        expect(scene.reports[B]).toBe("{}");
    });

    test("is written at once for another state, and in time for another lag", async () => {
        const scene = new Observed();
        const lags: unknown[] = [];
        for (let seconds = 0; seconds < REPORT_SECONDS; seconds += LOOK_SECONDS) {
            scene.observe.mockResolvedValue({ ...HEALTHY, lagSeconds: seconds });
            lags.push((await scene.next()).server!.lagSeconds);
        }
        expect(lags).toEqual([0, 0, 0, 9]);
        scene.observe.mockResolvedValue({ ...HEALTHY, role: "primary" });
        expect((await scene.next()).server!.role).toBe("primary");
    });

    test("says why the server does not answer, and why it waits", async () => {
        const scene = new Observed();
        await scene.next();
        scene.observe.mockRejectedValue(new Error("connection refused"));
        await scene.own.waitBecause("has no room", "Give it room");
        const { server, silence, waiting } = await scene.next();
        expect([server, silence]).toEqual([undefined, "connection refused"]);
        expect(waiting).toEqual({ reason: "has no room", remedy: "Give it room" });
    });

    test("has the growth of the disk, and its problem", async () => {
        const scene = new Observed();
        const growth = (scene.growth.state = { limit: 3, requested: 2, capacity: 1 });
        const problem = (scene.growth.problem = { what: "it cannot grow", remedy: "Let it" });
        expect(await scene.next()).toMatchObject({ growth, problems: [problem] });
    });

    test("that could not be written is written in the next round", async () => {
        const scene = new Observed();
        await scene.next();
        scene.observe.mockResolvedValue({ ...HEALTHY, counts: false });
        scene.api.isAway = true;
        await expect(scene.next()).rejects.toThrow("does not answer");
        scene.api.isAway = false;
        expect((await scene.next()).server!.counts).toBe(false);
    });

    test("names passwords that were edited by hand, without their values", async () => {
        const scene = new Observed().mount("credentials", {
            ...{ "app-password": "one", "written/app-password": "other", rotated: "2" },
            ...{ "admin-password": "same", "written/admin-password": "same" },
        });
        expect((await scene.next()).problems).toEqual([
            {
                what: "Secret orders-credentials has passwords that were edited by hand: app-password. No server has them, and nothing uses them",
                remedy: "Give every account a new password: pulumi config set --path quorum:credentials.rotate 3; pulumi up",
            },
        ]);
    });
});

describe("an obstacle", () => {
    const PRIMARY: Observation = { ...HEALTHY, role: "primary", acceptsWrites: true };
    const PROBLEM = { what: "it is locked", remedy: "Unlock it" };
    const LOCK: Obstacle = { ...PROBLEM, key: "lock", denies: "acceptsWrites" };

    /** Searches and reports for so many seconds. Resolves to the last report. */
    async function after(scene: Observed, seconds: number): Promise<Report> {
        for (let passed = 0; passed < seconds; passed += LOOK_SECONDS) {
            await scene.obstacles.next();
            await scene.next();
        }
        await scene.obstacles.next();
        return scene.next();
    }
    function primaryWith(obstacle: Obstacle): Observed {
        const scene = new Observed();
        scene.observe.mockResolvedValue(PRIMARY);
        scene.search.mockResolvedValue([obstacle]);
        return scene;
    }

    test.each([
        [LOCK, { acceptsWrites: false }],
        [{ ...LOCK, denies: "counts" }, { counts: false }],
        [{ ...PROBLEM, key: "limit" }, {}],
    ] as const)(
        "is reported while it lasts, and no probe sees it: %j",
        async (obstacle, denied) => {
            const scene = primaryWith(obstacle);
            expect((await after(scene, LASTING_SECONDS - LOOK_SECONDS)).problems).toEqual([]);
            const { server, problems } = await after(scene, 0);
            expect([server, problems]).toEqual([{ ...PRIMARY, ...denied }, [PROBLEM]]);
            expect(await scene.observer.view(0)).toEqual({ server: PRIMARY });
            scene.search.mockResolvedValue([]);
            expect(await after(scene, 0)).toMatchObject({ server: PRIMARY, problems: [] });
        },
    );

    test("is not made of several short ones", async () => {
        const scene = primaryWith(LOCK);
        scene.search.mockImplementation(() =>
            Promise.resolve([{ ...LOCK, key: `${scene.clock.now()}` }]),
        );
        expect((await after(scene, 60)).problems).toEqual([]);
    });

    test("ends with the member's role, before the next search", async () => {
        const scene = primaryWith(LOCK);
        await after(scene, LASTING_SECONDS);
        scene.observe.mockResolvedValue(HEALTHY);
        expect((await scene.next()).problems).toEqual([]);
        expect((await after(scene, 0)).problems).toEqual([]);
    });

    test("ends when the search fails, or the member stops", async () => {
        const scene = primaryWith(LOCK);
        await after(scene, LASTING_SECONDS);
        scene.search.mockRejectedValueOnce(new Error("no answer"));
        await expect(scene.obstacles.next()).rejects.toThrow("no answer");
        expect((await scene.next()).problems).toEqual([]);
        scene.own.noteStopping();
        expect((await after(scene, 60)).problems).toEqual([]);
    });
});

describe("the probes", () => {
    async function probing(scene: Observed) {
        const server = await answerProbes(scene.own, scene.observer, 0, () => Promise.resolve([]));
        onTestFinished(() => server.close().closeAllConnections());
        const { port } = server.address() as AddressInfo;
        return async (path: string) => (await fetch(`http://127.0.0.1:${port}${path}`)).status;
    }

    test("follow the server's readiness, log each change once, and do not keep the server busy", async () => {
        const scene = new Observed();
        const probe = await probing(scene);
        const statuses = [await probe("/ready"), await probe("/ready")];
        expect(scene.observe).toHaveBeenCalledOnce();
        for (const unready of ["it is 45 s behind", "it is 46 s behind"]) {
            scene.observe.mockResolvedValue({ ...HEALTHY, unready });
            await scene.clock.sleep(1);
            statuses.push(await probe("/ready"));
        }
        expect(statuses).toEqual([200, 200, 503, 503]);
        expect(scene.lines).toEqual([`${A} is ready`, `${A} is not ready: it is 45 s behind`]);
    });

    test("find the agent alive while its server does not answer", async () => {
        const scene = new Observed();
        scene.observe.mockRejectedValue(new Error("connection refused"));
        const probe = await probing(scene);
        expect([await probe("/ready"), await probe("/alive"), await probe("/")]).toEqual([
            503, 200, 404,
        ]);
    });

    test("call a silent server a fault only after the time for its start", async () => {
        const scene = new Observed();
        scene.observe.mockRejectedValue(new Error("refused"));
        const probe = await probing(scene);
        await probe("/ready");
        vi.spyOn(scene.own, "isStarted", "get").mockReturnValue(true);
        scene.own.startedAt = scene.clock.now();
        await scene.clock.sleep(29).then(() => probe("/ready"));
        expect(scene.lines).toEqual([`${A} is not ready: its server has not opened yet`]);
        await scene.clock.sleep(1).then(() => probe("/ready"));
        expect(scene.lines.at(-1)).toBe(`${A} is not ready: its server does not answer: refused`);
    });

    test("get an answer in time from a server that hangs, which is asked only once", async () => {
        vi.useFakeTimers({ toFake: ["setTimeout", "clearTimeout"] });
        onTestFinished(() => void vi.useRealTimers());
        const { observe, observer } = new Observed();
        observe.mockReturnValue(new Promise(() => undefined));
        const views = Promise.all([observer.view(0), observer.view(0)]);
        vi.advanceTimersByTime(9000);
        expect(await views).toEqual(Array(2).fill({ silence: "no answer within 8 s" }));
        expect(observe).toHaveBeenCalledOnce();
    });
});

test("a full disk counts as full until it has twice the least room", () => {
    const changes = (full: string[], free: number) =>
        fullDiskNews({ ...EMPTY_RECORD, full }, A, { free: free * MIB, size: 1000 * MIB })?.changes;
    expect([changes([B], 20), changes([B], 19)]).toEqual([undefined, { full: [B, A] }]);
    expect([changes([A, B], 39), changes([A, B], 40)]).toEqual([undefined, { full: [B] }]);
});

test("a loop outlasts errors, and logs one that stays only once", async () => {
    const scene = new Scene();
    const round = vi.fn(() => Promise.reject(new Error("no answer")));
    every(scene.pod, 10, round);
    await scene.clock.sleep(25);
    expect(round).toHaveBeenCalledTimes(3);
    expect(scene.lines).toEqual(["no answer"]);
});

test("the clock of loops and waits goes on when the machine's clock is set back", () => {
    vi.useFakeTimers({ toFake: ["Date"] });
    onTestFinished(() => void vi.useRealTimers());
    const before = SYSTEM_CLOCK.now();
    vi.setSystemTime(0);
    expect(SYSTEM_CLOCK.now()).toBeGreaterThanOrEqual(before);
});
