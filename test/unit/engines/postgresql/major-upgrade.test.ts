// The major upgrade without servers: the files of a replica, a start after a kill at each point, the job, and the change rules.
// test/pods/upgrades/postgresql.test.ts runs it on real pods.
import {
    createReadStream,
    existsSync,
    linkSync,
    readdirSync,
    readFileSync,
    renameSync,
    statSync,
} from "node:fs";
import { describe, expect, test } from "vitest";
import {
    pack,
    unpack,
} from "../../../../components/engines/postgresql/pod/agent/upgrade/catalogue.js";
import { contextOf } from "../../../../components/engines/postgresql/pod/agent/context.js";
import { Attempt } from "../../../../components/engines/postgresql/pod/agent/upgrade/attempt.js";
import { Upgrades } from "../../../../components/engines/postgresql/pod/agent/upgrade/index.js";
import { previousOf } from "../../../../components/plan/previous.js";
import { includes } from "../../../../components/engines/postgresql/pod/backup/wal.js";
import { majorUpgradeVerbs } from "../../../../components/engines/postgresql/pod/jobs/major-upgrade.js";
import { awaitStart } from "../../../../components/pod/agent/main.js";
import { EMPTY_RECORD, type MajorUpgrade } from "../../../../components/pod/record.js";
import { acceptSpec } from "../../../../components/rules/accept.js";
import { findChanges } from "../../../../components/rules/changes.js";
import { startOf } from "../../../../components/rules/start.js";
import type { Running } from "../../../../components/running/running.js";
import { A, B, Scene } from "../../pod/scene.js";
import { Agents } from "./agents.js";
import { FORMED, IDENTITY, ImitatedCluster } from "./imitation.js";

const NEW_IDENTITY = "7380000000000000002";
const upgradeAt = (step: MajorUpgrade["step"]): MajorUpgrade => ({
    ...{ attempt: "1", from: IDENTITY, major: "18", primary: A, term: 3 },
    ...{ step, ready: [], beats: {}, notes: [] },
});

describe("a replica's new directory", () => {
    /** Table 100 has two segments, 200 is unlogged, and 1259 is a part of the catalogue. */
    async function linked(ofReplica: readonly string[]) {
        const scene = new Scene();
        const disk = scene.folder("disk");
        const write = (folder: string, names: readonly string[]) =>
            scene.mount(
                "disk",
                Object.fromEntries(names.map((name) => [`${folder}/${name}`, folder])),
            );
        const shared = ["100", "100.1", "100_fsm", "200"].map((name) => `base/5/${name}`);
        write("old", [...shared, "base/5/1259"]);
        write("new", ["base/5/1259", "base/5/200_init", "pg_replslot/orders/state"]);
        for (const file of shared) linkSync(`${disk}/old/${file}`, `${disk}/new/${file}`);
        write(
            "replica",
            ofReplica.map((name) => `base/5/${name}`),
        );
        await pack(`${disk}/old`, `${disk}/new`, `${disk}/pack`);
        await unpack(`${disk}/replica`, `${disk}/made`, createReadStream(`${disk}/pack`));
        return `${disk}/made`;
    }

    test("has the primary's catalogue, links to its own tables, and no slot", async () => {
        const made = await linked(["100", "100.1", "100_vm", "200_init", "1259"]);
        const files = readdirSync(`${made}/base/5`).map((name) => {
            const file = `${made}/base/5/${name}`;
            return `${name}: ${readFileSync(file, "utf8")}, ${statSync(file).nlink}`;
        });
        expect(files.sort()).toEqual([
            ...["100.1: replica, 2", "100: replica, 2", "100_vm: replica, 2"],
            ...["1259: new, 1", "200_init: new, 1"],
        ]);
        expect(readdirSync(`${made}/pg_replslot`)).toEqual([]);
    });

    test("is refused if the replica lacks a table", () =>
        expect(linked(["100.1", "1259"])).rejects.toThrow(
            "its old data lacks the file base/5/100",
        ));
});

describe("a member that starts after a kill", () => {
    /** Both directories are there, as after pg_upgrade. */
    function killedAt(step: MajorUpgrade["step"]) {
        const clusterId = step === "committed" ? NEW_IDENTITY : IDENTITY;
        const cluster = new Agents({ ...FORMED, clusterId, upgrade: upgradeAt(step) });
        const { member, verbs, disk } = cluster.agent(A, {});
        const control = readFileSync(`${disk}/pgdata/global/pg_control`, "utf8");
        cluster.scene.mount("disk", {
            [`${A}/upgrade/new/PG_VERSION`]: "18",
            [`${A}/upgrade/new/global/pg_control`]: control.replace(IDENTITY, NEW_IDENTITY),
        });
        renameSync(`${disk}/pgdata/global/pg_control`, `${disk}/pgdata/global/pg_control.old`);

        const started = async () => {
            await awaitStart(member, verbs);
            return /\d{19}/.exec(readFileSync(`${disk}/pgdata/global/pg_control`, "utf8"))![0];
        };
        return { cluster, disk, started };
    }

    test.each(["check", "stop", "convert", "link", "failed"] as const)(
        "in step %s ends the upgrade, and has its old data",
        async (step) => {
            const { cluster, started } = killedAt(step);
            expect(await started()).toBe(IDENTITY);
            expect(cluster.scene.api.record.upgrade!.step).toBe("failed");
        },
    );

    test.each([false, true])(
        "after the commit has the new data; between two renames: %s",
        async (isBetween) => {
            const { disk, started } = killedAt("committed");
            if (isBetween) renameSync(`${disk}/pgdata`, `${disk}/upgrade/old`);
            expect(await started()).toBe(NEW_IDENTITY);
            expect(existsSync(`${disk}/upgrade/new`)).toBe(false);
            expect(JSON.parse(readFileSync(`${disk}/pgdata.json`, "utf8"))).toEqual({
                marker: { history: [{ number: 3, start: 0 }], isPrimary: true },
            });
        },
    );
});

test.each([
    ["check", false],
    ["stop", true],
    ["convert", true],
    ["link", true],
    ["failed", false],
] as const)("in step %s no round may start or promote a server: %s", async (step, isHeld) => {
    const { context, member } = new Agents({ ...FORMED, upgrade: upgradeAt(step) }).agent(B, {});
    const upgrades = new Upgrades(context);
    expect(await upgrades.holdsServer(await member.readRecord())).toBe(isHeld);
    // Without the API server, the last record counts.
    expect(await upgrades.holdsServer(undefined)).toBe(isHeld);
});

describe("an attempt", () => {
    function attemptIn(upgrade: MajorUpgrade) {
        const cluster = new Agents({ ...FORMED, upgrade });
        const context = contextOf(cluster.agent(B, {}).member, cluster.network(B));
        return { scene: cluster.scene, attempt: new Attempt(context, upgrade, FORMED.members) };
    }

    test("does not count the end of one step for the next", async () => {
        const { scene, attempt } = attemptIn(upgradeAt("stop"));
        await attempt.finishStep("check");
        expect(scene.api.record.upgrade!.ready).toEqual([]);
    });

    test("goes on when the other members overtake eight writes in a row", async () => {
        const { scene, attempt } = attemptIn(upgradeAt("link"));
        scene.api.setRecord({ wantedMajor: "18" });
        let conflicts = 8;
        scene.api.before = ({ method }) => {
            if (method === "PATCH" && conflicts-- > 0)
                return { status: 409, body: { message: "modified" } };
            return undefined;
        };
        await attempt.finishStep("link");
        expect(scene.api.record.upgrade!.ready).toEqual([B]);
    });

    test("ends when one replica is silent", async () => {
        const { scene, attempt } = attemptIn(upgradeAt("link"));
        scene.api.before = () => {
            const beats = { [A]: scene.clock.now(), [B]: scene.clock.now() };
            scene.api.setRecord({ upgrade: { ...upgradeAt("link"), beats } });
            return undefined;
        };
        await expect(attempt.await(() => false)).rejects.toThrow(
            /^orders-c-0 gave no sign of life/,
        );
    });
});

describe("the jobs", () => {
    function jobsOf(record: object, plan = {}) {
        const cluster = new ImitatedCluster({ ...FORMED, ...record });
        const job = cluster.scene.job({
            timeout: 300,
            major: "18",
            isAnnounced: true,
            owners: [],
            own: {},
            ...plan,
        });
        const verbs = majorUpgradeVerbs(job, cluster.network());
        const output = async (verb: keyof typeof verbs) =>
            (await cluster.scene.ending(verbs[verb]())).output;
        return { api: cluster.scene.api, output };
    }

    test("end an upgrade whose members do nothing", async () => {
        expect(await jobsOf({ major: "17" }).output("upgrade")).toContain(
            `REFUSED: the upgrade to PostgreSQL 18 was not made: ${FORMED.members.join(", ")} gave no sign of life for 30 s`,
        );
    });

    test("report an upgrade that has failed before they looked at it", async () => {
        const { api, output } = jobsOf({ major: "17" });
        api.before = () => {
            if (api.record.upgrade)
                api.setRecord({ upgrade: { ...upgradeAt("failed"), notes: ["no room"] } });
            return undefined;
        };
        expect(await output("upgrade")).toMatch(/^REFUSED: .* was not made: no room/);
    });

    test.each([
        ["newer data", { major: "18" }, { major: "17" }],
        [
            "adopted data whose upgrade no preview has announced",
            { major: "17" },
            { isAnnounced: false },
        ],
    ])("refuse %s", async (_, record, plan) => {
        const { api, output } = jobsOf(record, plan);
        expect(await output("upgrade")).toContain(
            `To keep that: pulumi config set quorum:version ${record.major}`,
        );
        expect(api.record.upgrade).toBeUndefined();
    });

    test("ask for another try of what the upgrade has left, and fail if it stays", async () => {
        const upgrade = { ...upgradeAt("done"), notes: ["REINDEX has failed"] };
        const { api, output } = jobsOf({ major: "18", upgrade }, { owners: ["app"] });
        const asked: unknown[] = [];
        api.before = () => {
            if (api.record.upgrade!.step !== "committed") return undefined;
            asked.push(api.record.upgrade!.owners);
            api.setRecord({ upgrade });
            return undefined;
        };
        expect(await output("finish")).toMatch(
            /^REFUSED: .* 18, but the upgrade is not complete: \(1\) REINDEX has failed\. .* run pulumi up again/,
        );
        expect(asked).toEqual([["app"]]);
    });
});

test("no position of the new version includes one of the old", () => {
    const at = (system: string, byte: number) => ({ system, history: [[1, 0]] as const, byte });
    expect(includes(at(IDENTITY, 2), at(IDENTITY, 1))).toBe(true);
    expect(includes(at(NEW_IDENTITY, 2), at(IDENTITY, 1))).toBe(false);
});

describe("the change rules", () => {
    const spec = (version: string, more = {}) =>
        acceptSpec({
            name: "orders",
            engine: "postgresql",
            zones: ["a", "b", "c"],
            version,
            ...more,
        }).spec;
    const said = (...[old, wanted]: Parameters<typeof findChanges>) =>
        findChanges(old, wanted).map(({ severity, reason }) => `${severity}: ${reason}`);

    test("announce the outage, and no restart if the image stays", () => {
        const image = "ghcr.io/zalando/spilo-18:4.1-p2";
        expect(said(spec("17", { image }), spec("18", { image }))).toEqual([
            expect.stringMatching(/^announced: pg_upgrade .* WRITES STOP .* no way back to 17\.$/),
        ]);
    });

    const [OLD, NEW, NEXT] = [spec("17"), spec("18"), spec("18", { image: "postgres:18.8" })];
    const PREVIOUS = { major: 17, image: OLD.image };

    test.each([
        ["the upgrade", NEW, OLD, "17", undefined, PREVIOUS],
        ["another try with another image", NEXT, OLD, "17", PREVIOUS, PREVIOUS],
        ["the rest of an update that has upgraded the data", NEW, OLD, "18", PREVIOUS, PREVIOUS],
        ["the next update", NEW, NEW, "18", PREVIOUS, PREVIOUS],
        ["the next image", NEXT, NEW, "18", PREVIOUS, undefined],
        ["the way back", OLD, OLD, "17", PREVIOUS, undefined],
        [
            "an image with both versions",
            { ...NEW, image: OLD.image },
            OLD,
            "17",
            undefined,
            undefined,
        ],
    ])(
        "give members the programs of the previous image where needed: %s",
        (_, wanted, specification, major, previous, result) => {
            expect(
                previousOf(wanted, { record: { major, previous }, reached: { specification } }),
            ).toEqual(result);
        },
    );

    test("refuse other settings in the same update", () => {
        expect(said(spec("17"), spec("18", { settings: { work_mem: "8MB" } }))).toContain(
            "refused: image or version and settings change at once: make them one update each.",
        );
    });

    test.each([
        ["18", "17"],
        ["17", "18"],
    ])("compare with the data: after an update to %s it has %s", (attempted, major) => {
        const running = { members: [], record: { ...EMPTY_RECORD, major } } as unknown as Running;
        expect(startOf(spec(attempted), running).version).toBe(major);
    });
});
