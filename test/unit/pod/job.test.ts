// What every job works with: its waits, its writes to the record, and its end when a newer update has replaced it.
import { describe, expect, test } from "vitest";
import { checkDomain } from "../../../components/pod/jobs/start.js";
import { keepSecret, redacted, Refused } from "../../../components/pod/log.js";
import type { Update } from "../../../components/pod/plans.js";
import { A, B, ORDERS, Scene } from "./scene.js";

const PLAN = { timeout: 60 };
const no = () => Promise.resolve(false);

describe("a wait", () => {
    test("for the record outlasts a short absence of the API server", async () => {
        const scene = new Scene({ clusterId: "7" });
        scene.api.isAway = true;
        scene.clock.after(5, () => (scene.api.isAway = false));
        expect(await scene.job(PLAN).readRecord()).toMatchObject({ clusterId: "7" });
    });

    test("ends the job at its time limit, with the last error and a remedy", async () => {
        const scene = new Scene();
        scene.api.isAway = true;
        await scene.ending(scene.job(PLAN).readRecord());
        const what = "the cluster record could not be read";
        expect(scene.lines).toEqual([
            ...Array<string>(2).fill(`still waiting: ${what}`),
            ...Array<string>(3).fill(`still waiting: ${what} (the API server does not answer)`),
            `gave up: ${what} (the API server does not answer)`,
            `REFUSED: ${what} within 60 seconds. Run pulumi up again when that is fixed.`,
        ]);
    });

    test("may exceed the time limit, and fails only if nothing has moved for that time", async () => {
        const scene = new Scene();
        const copied = () => Promise.resolve(`, ${Math.min(scene.clock.now(), 200)} MB`);
        const { output } = await scene.ending(scene.job(PLAN).await("it copies", no, copied));
        expect(output).toContain("still waiting: it copies, 200 MB");
        expect(scene.clock.now()).toBe(260);
    });

    test("ends at once by a refusal", async () => {
        const scene = new Scene();
        const refusing = () => Promise.reject(new Refused("the data is another cluster's."));
        const { output } = await scene.ending(scene.job(PLAN).await("it waits", refusing));
        expect(output).toBe("REFUSED: the data is another cluster's.");
        expect(scene.clock.now()).toBe(0);
    });

    test("for an action takes a false result for an answer, and an error for none", async () => {
        const scene = new Scene();
        const asking = () => (scene.clock.now() < 3 ? Promise.reject(new Error("silent")) : no());
        expect(await scene.job(PLAN).retry("it is unknown", asking)).toBe(false);
        expect(scene.clock.now()).toBe(3);
    });
});

test("a job that fails says why, without a password or a quoted statement", async () => {
    const scene = new Scene();
    const error = new Error(`${keepSecret("0123456789abc")} is wrong\n near 'BY other' at line 1`);
    expect((await scene.ending(Promise.reject(error))).output).toBe("FAILED: [password] is wrong");
});

test("a password that contains another one is hidden whole", () => {
    const passwords = ["chosen-by-hand", "chosen-by-hand-2027"].map(keepSecret);
    expect(redacted(passwords.join(" "))).toBe("[password] [password]");
});

test("a change of the record is worked out again when another writer was faster", async () => {
    const scene = new Scene();
    scene.api.before = ({ method }) => {
        if (method === "PATCH") scene.api.setRecord({ members: [B] });
        return undefined;
    };
    const job = scene.job(PLAN);
    expect(await job.changeRecord(({ members }) => ({ members: [...members, A] }))).toMatchObject({
        members: [B, A],
    });
});

describe("the job of an update that was killed", () => {
    const OUT_OF_DATE =
        "REFUSED: a newer update has made another plan, and this job is out of date: it changes nothing any more.";
    const OLD: Update = { field: "plan", value: "old" };

    test("writes nothing, begins no step and changes nothing else", async () => {
        const scene = new Scene({ plan: "new" });
        scene.api.put("pods", A);
        const job = scene.job(PLAN, OLD);
        await scene.ending(job.changeRecord({ retired: [A] }));
        await scene.ending(job.step("retire"));
        await scene.ending(job.change("it stays", () => scene.pod.home.delete("pods", A)));
        expect(scene.lines).toEqual([OUT_OF_DATE, OUT_OF_DATE, OUT_OF_DATE]);
        expect(new Set(scene.api.requests)).toEqual(new Set(["GET endpointslices/orders-write"]));
    });

    test("writes nothing if it is replaced between its read and its write", async () => {
        const scene = new Scene({ plan: "old" });
        scene.api.before = ({ method }) => {
            if (method === "PATCH") scene.api.setRecord({ plan: "new" });
            return undefined;
        };
        await scene.ending(scene.job(PLAN, OLD).changeRecord({ retired: [A] }));
        expect(scene.lines).toEqual([OUT_OF_DATE]);
        expect(scene.api.record.retired).toEqual([]);
    });

    test("ends while it waits", async () => {
        const scene = new Scene({ plan: "old" });
        scene.clock.after(3, () => scene.api.setRecord({ plan: "new" }));
        await scene.ending(scene.job(PLAN, OLD).await(`${A} does not answer`, no));
        expect(scene.lines).toEqual([`still waiting: ${A} does not answer`, OUT_OF_DATE]);
    });

    test("compares only its own part of the plan", async () => {
        const scene = new Scene({ plan: "old", pods: "new" });
        await scene.job(PLAN, OLD).changeRecord({ retired: [A] });
        expect(scene.api.record.retired).toEqual([A]);
        const check = scene.job(PLAN, { field: "pods", value: "old" });
        await expect(check.readRecord()).rejects.toThrow("out of date");
    });
});

test("a job reports another DNS domain before it creates anything with the wrong names", async () => {
    const check = (clusterDomain: string, searched: string) =>
        checkDomain({ ...ORDERS, clusterDomain }, `nameserver 10.96.0.10\nsearch ${searched}\n`);
    const usual = "shop.svc.acme.internal. svc.acme.internal acme.internal lan";
    await expect(check("wrong.invalid", usual)).rejects.toThrow(
        "the DNS domain of this Kubernetes is acme.internal, and quorum:clusterDomain is wrong.invalid: pulumi config set quorum:clusterDomain acme.internal",
    );
    await expect(check("acme.internal", usual)).resolves.toBeUndefined();
    // A pod with its own search list.
    await expect(check("wrong.invalid", "lan")).resolves.toBeUndefined();
});
