// An agent enlarges its member's claim. test/program/rights.test.ts shows what the API server lets it do, and
// test/pods/steps/disks.ts the effect on real disks.
import { expect, test } from "vitest";
import {
    DiskGrowth,
    GROWTH_SECONDS,
    IDLE_SECONDS,
    PAUSE_SECONDS,
} from "../../../components/pod/agent/growth.js";
import { nextSize } from "../../../components/pod/claim.js";
import { GIB } from "../../../components/specification/quantity.js";
import { A, Scene } from "./scene.js";

const CLAIMS = "persistentvolumeclaims";
const limited = (limit: string | null) => ({
    metadata: { annotations: { "quorum.dev/max-size": limit } },
});
const requesting = (storage: string) => ({ spec: { resources: { requests: { storage } } } });
const having = (storage: string) => ({ status: { capacity: { storage } } });

/** A member with a disk of 10Gi, and a limit of 20Gi. */
class Growing extends Scene {
    public percent = 85;
    public readonly growth = new DiskGrowth(this.member(A, {}), () =>
        Promise.resolve({ size: 100, free: 100 - this.percent }),
    );

    public constructor() {
        super();
        this.change({ ...limited("20Gi"), ...requesting("10Gi"), ...having("10Gi") });
    }

    public change(patch: object): void {
        this.api.put(CLAIMS, A, patch);
    }

    /** Runs a round, and resolves to the claim's request. */
    public async next(): Promise<string> {
        await this.growth.next();
        return (await this.pod.local.get(CLAIMS, A)).spec.resources.requests.storage;
    }
}

test.each([
    [0.79, 100, undefined],
    [0.8, 100, "125Gi"],
    [1, 100, "157Gi"],
    [3, 100, "469Gi"],
    [0.8, 1, "2Gi"],
    [0.8, 490, "500Gi"],
    [0.99, 500, undefined],
    [0.99, 600, undefined],
    [NaN, 100, undefined],
])("with a limit of 500Gi, data that takes %d of %d GiB asks for %s", (share, gib, size) => {
    const capacity = gib * GIB;
    expect(nextSize({ limit: 500 * GIB, requested: capacity, capacity }, share)).toBe(size);
});

test("one growth ends before the next one begins, and the last one ends at the limit", async () => {
    const scene = new Growing();
    const requests = [await scene.next(), await scene.next()];
    for (let round = 0; round < 3; round++) {
        scene.change(having(requests.at(-1)!));
        requests.push(await scene.next());
    }
    expect(requests).toEqual(["14Gi", "14Gi", "19Gi", "20Gi", "20Gi"]);
    expect(scene.lines[0]).toBe(`the disk of ${A} is 85 % full, and grows to 14Gi`);
});

test("the state says since when a growth is pending", async () => {
    const scene = new Growing();
    await scene.next();
    scene.api.before = () => ({ status: 200, body: scene.api.get(CLAIMS, A), date });
    let date = 1_800_000_000_100;
    await scene.next();
    date += 60_000;
    await scene.next();
    const sizes = { limit: 20 * GIB, requested: 14 * GIB };
    expect(scene.growth.state).toEqual({
        ...sizes,
        capacity: 10 * GIB,
        pendingSince: 1_800_000_000,
    });
    scene.change(having("14Gi"));
    scene.percent = 60;
    await scene.next();
    expect(scene.growth.state).toStrictEqual({ ...sizes, capacity: 14 * GIB });
});

test("a limit is removed and set without a restart", async () => {
    const scene = new Growing();
    scene.change(limited(null));
    expect([await scene.growth.next(), scene.growth.state]).toEqual([PAUSE_SECONDS, undefined]);
    expect(scene.api.requests).toEqual([`GET ${CLAIMS}/${A}`]);
    scene.change(limited("12Gi"));
    expect([await scene.growth.next(), await scene.next()]).toEqual([GROWTH_SECONDS, "12Gi"]);
});

test("without a limit, the claim is seldom read until its disk fills up", async () => {
    const scene = new Growing();
    scene.change(limited(null));
    scene.percent = 69;
    for (let seconds = 0; seconds <= IDLE_SECONDS; seconds += PAUSE_SECONDS)
        await scene.clock.sleep(await scene.growth.next());
    expect(scene.api.requests).toEqual([`GET ${CLAIMS}/${A}`, `GET ${CLAIMS}/${A}`]);
    scene.change(limited("20Gi"));
    scene.percent = 71;
    expect(await scene.growth.next()).toBe(GROWTH_SECONDS);
});

test("a larger request that a person makes at the same moment stays", async () => {
    const scene = new Growing();
    scene.api.before = ({ method }) => {
        if (method === "PATCH") scene.change(requesting("18Gi"));
        return undefined;
    };
    await expect(scene.next()).rejects.toThrow("the object has been modified");
    expect([await scene.next(), scene.growth.problem]).toEqual(["18Gi", undefined]);
});

test("a refusal is a problem until a request succeeds, and is logged once", async () => {
    const scene = new Growing();
    scene.api.before = ({ method }) =>
        method === "PATCH" ? { status: 403, body: { message: "exceeded quota" } } : undefined;
    expect([await scene.growth.next(), await scene.next()]).toEqual([PAUSE_SECONDS, "10Gi"]);
    const what = `The disk of ${A} cannot grow: exceeded quota in namespace shop`;
    expect([scene.growth.problem?.what, scene.lines]).toEqual([what, [what]]);
    scene.api.before = () => undefined;
    expect([await scene.next(), scene.growth.problem]).toEqual(["14Gi", undefined]);
});
