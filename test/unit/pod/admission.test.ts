// What a member checks before its database starts, with the messages. test/simulation/membership tries the orders of events.
import { rmSync } from "node:fs";
import { describe, expect, test, vi } from "vitest";
import { awaitAdmission, checkOwner } from "../../../components/pod/agent/admission.js";
import { awaitStart } from "../../../components/pod/agent/main.js";
import type { AgentVerbs, DataVerbs } from "../../../components/pod/agent/verbs.js";
import type { RecordValues } from "./api.js";
import { A, B, C, Scene } from "./scene.js";

/** Resolves to the result of the work, or to "waits" if there is none after a minute. */
const afterAMinute = <T>({ clock }: Scene, work: Promise<T>) =>
    Promise.race([work, clock.sleep(60).then(() => "waits")]);

describe("a disk", () => {
    test("that cannot be written is reported once, and the member waits for it", async () => {
        const scene = new Scene();
        const member = scene.member(A, {});
        rmSync(member.plan.disk, { recursive: true });
        scene.clock.after(5, () => scene.folder("disk"));
        await checkOwner(member);
        expect(scene.lines).toEqual([
            expect.stringMatching(/^orders-a-0 cannot write to its disk/),
        ]);
        expect(member.disk.read("quorum-member")).toBe("orders/orders-a-0");
    });

    test("of another member is reported once, and stays as it is", async () => {
        const scene = new Scene().mount("disk", { "quorum-member": "orders/orders-b-0" });
        const member = scene.member(A, {});
        expect(await afterAMinute(scene, checkOwner(member))).toBe("waits");
        expect(scene.lines).toEqual([
            "orders-a-0 was given the disk of orders/orders-b-0: it is not started. Give it its own disk, or an empty one",
        ]);
        expect(member.disk.read("quorum-member")).toBe("orders/orders-b-0");
    });

    test("that was full and has an empty owner's file locks no member out", async () => {
        const member = new Scene().mount("disk", { "quorum-member": "" }).member(A, {});
        await checkOwner(member);
        expect(member.disk.read("quorum-member")).toBe("orders/orders-a-0");
    });
});

/** An imitation of a disk with the data of this cluster; empty for none. */
function holding(clusterId: string) {
    return {
        hasData: () => Promise.resolve(clusterId !== ""),
        clusterOfData: () => Promise.resolve(clusterId),
        hasPrimary: () => Promise.resolve(true),
        emptyDisk: vi.fn(() => Promise.resolve(void (clusterId = ""))),
    } satisfies DataVerbs;
}

const FORMED: RecordValues = { clusterId: "7", planned: [A, B, C], members: [A, B, C] };

test.each<[string, RecordValues, string, RecordValues["found"]]>([
    ["was retired", { ...FORMED, retired: [A] }, "7", {}],
    ["was retired", { ...FORMED, leaving: [A] }, "7", {}],
    ["is not in the plan", { ...FORMED, planned: [B], members: [B] }, "", {}],
    ["holds data of cluster 9, and this cluster is 7", FORMED, "9", { [A]: "9" }],
    ["holds data of cluster 9, of an earlier stack", { forming: A }, "9", { [A]: "9" }],
    ["waits for the cluster to be formed", { forming: B }, "", {}],
    ["waits for the cluster to be formed", { isAdopting: true }, "", { [A]: "" }],
])("a member stays closed that %s: %j", async (reason, record, data, found) => {
    const scene = new Scene(record);
    const verbs = holding(data);
    expect(await afterAMinute(scene, awaitAdmission(scene.member(A, {}), verbs))).toBe("waits");
    expect(scene.lines).toEqual([expect.stringContaining(`${A} ${reason}`)]);
    expect(scene.api.record.found).toEqual(found);
    expect(verbs.emptyDisk).not.toHaveBeenCalled();
});

test("a member with the cluster's data stays closed while it cannot read the record", async () => {
    const scene = new Scene(FORMED);
    scene.api.isAway = true;
    const admitted = awaitAdmission(scene.member(A, {}), holding("7"));
    expect(await afterAMinute(scene, admitted)).toBe("waits");
    scene.api.isAway = false;
    expect(await admitted).toMatchObject({ forms: false });
    expect(scene.lines).toEqual(["orders-a-0 cannot read the cluster record"]);
});

test("a member goes on forming the cluster after an interruption, until the record has the cluster", async () => {
    const scene = new Scene({ forming: A });
    const member = scene.member(A, {});
    expect(await awaitAdmission(member, holding(""))).toMatchObject({ forms: true });
    expect(await awaitAdmission(member, holding("7"))).toMatchObject({ forms: true });
    scene.api.setRecord({ ...FORMED, forming: "" });
    expect(await awaitAdmission(member, holding("7"))).toMatchObject({ forms: false });
    expect(member.disk.has("quorum-forming")).toBe(false);
});

test("the disk of a member that comes back is emptied once for each return", async () => {
    const scene = new Scene(FORMED);
    const verbs = holding("7");
    for (const number of ["12", "12", "40"]) {
        scene.api.setRecord({ returning: { [A]: number } });
        await awaitAdmission(scene.member(A, {}), verbs);
    }
    expect(verbs.emptyDisk).toHaveBeenCalledTimes(2);
});

test("a start that fails is reported once, and tried again", async () => {
    const scene = new Scene();
    const member = scene.member(A, {});
    const start = (): Promise<readonly string[]> =>
        scene.clock.now() < 5 ? Promise.reject(new Error("no tools")) : Promise.resolve(["serve"]);
    expect(await awaitStart(member, { start } as AgentVerbs)).toEqual(["serve"]);
    expect(scene.lines).toEqual(["orders-a-0 cannot start: no tools"]);
    expect(member.waiting).toBeUndefined();
});

test("a container that is told to stop while it waits for its start gets no server", async () => {
    const member = new Scene().member(A, {});
    const start = vi.fn((): Promise<readonly string[]> => {
        member.noteStopping();
        return Promise.resolve(["serve"]);
    });
    const verbs = { start } as Partial<AgentVerbs> as AgentVerbs;
    expect(await awaitStart(member, verbs)).toBeUndefined();
    // start.sh asks again until Kubernetes stops it.
    expect(await awaitStart(member, verbs)).toBeUndefined();
    expect(start).toHaveBeenCalledOnce();
});
