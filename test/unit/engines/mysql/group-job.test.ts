// The membership job with group replication, against imitated servers.
import { describe, expect, test } from "vitest";
import { A, B, C, ORDERS } from "../../pod/scene.js";
import { ID } from "./given.js";
import { FORMED, KINDS, MysqlScene } from "./scene.js";
import { AWAY, DENIES, serverError, STARTED, WITHOUT_DATA } from "./servers-imitation.js";

const STARTS = /bootstrap_group=ON/;
const UID = "uid-of-the-record";

describe("a record without a cluster", () => {
    test.each(KINDS)("gets a new one on the first member (%s)", async (kind) => {
        const scene = new MysqlScene(
            kind,
            {},
            { cluster: { ...ORDERS, database: "app_db" } },
        ).setAll(WITHOUT_DATA);
        expect((await scene.update({ members: [A] })).hasSucceeded).toBe(true);
        expect(scene.api.record).toMatchObject({
            clusterId: UID,
            members: [A],
            primary: A,
            address: `address of ${A}`,
        });
        expect(scene.imitation.get(A)).toMatchObject({ cluster: UID, isReadOnly: false });
        const changes = scene.imitation.changes.join("\n");
        // No database with a similar name is granted, and the identity comes last.
        expect(changes).toMatch(
            /CREATE USER IF NOT EXISTS 'app_db'.* PASSWORD EXPIRE NEVER [^]*GRANT ALL ON `app\\_db`\.\* TO [^]*quorum\.cluster/,
        );
    });

    test("is refused at once if a disk needs the passwords of an earlier stack", async () => {
        const scene = new MysqlScene("group", {}).setAll(DENIES);
        expect((await scene.update()).output).toContain(
            `REFUSED: ${A} holds data of an earlier stack, and takes other passwords`,
        );
        expect([scene.api.record.forming, scene.clock.now()]).toEqual(["", 0]);
    });

    test.each(KINDS)("is filled again from the running cluster (%s)", async (kind) => {
        const scene = new MysqlScene(kind, {}).letLead(A);
        const { hasSucceeded, output } = await scene.update();
        expect(output).toContain("exists already, but its record is empty");
        expect(scene.api.record).toMatchObject(FORMED);
        expect(scene.imitation.whoGot(/bootstrap_group|read_only/)).toEqual([]);
        expect(hasSucceeded).toBe(true);
    });

    test("accepts the running group even while a member is away", async () => {
        const scene = new MysqlScene("group", {}).letLead(A);
        scene.imitation.set(B, AWAY);
        await scene.update();
        expect(scene.api.record.members).toEqual([A, C]);
    });

    test("is refused if a member has other data than the running group", async () => {
        const scene = new MysqlScene("group", {}).letLead(A);
        scene.imitation.set(B, STARTED, { cluster: "other" });
        expect((await scene.update()).output).toContain(
            `REFUSED: ${A} leads cluster ${ID}, and ${B} holds data of another one. Save that data if it is needed, and give the member an empty disk.`,
        );
    });

    test("fails at once if the first member restarts while it starts the group, and gets one from the next job", async () => {
        const scene = new MysqlScene("group", {}).setAll(WITHOUT_DATA);
        let failures = 1;
        scene.imitation.on(A, /START GROUP/, () => {
            if (failures-- > 0) throw new Error("the connection to the server was closed");
            return undefined;
        });
        expect((await scene.update({ members: [A] })).output).toContain("FAILED: the connection");
        expect((await scene.update({ members: [A] })).hasSucceeded).toBe(true);
    });

    test("continues an interrupted formation", async () => {
        const scene = new MysqlScene("group", { forming: A }).setAll(WITHOUT_DATA);
        scene.imitation.set(A, { cluster: UID });
        await scene.update();
        expect(scene.imitation.changes.join("\n")).toMatch(
            /group_name='uid-of-the-record'\n.*CHANGE .*\n.*bootstrap_group=ON/,
        );
        expect(scene.api.record).toMatchObject({ clusterId: UID, members: [A], primary: A });
    });

    test.each([
        ["of another cluster", A, "other", A],
        ["of another cluster on another member", B, "other", A],
        // While a cluster is formed no other member has data, and a member that has joined is in the record.
        ["of a member that had joined", B, UID, A],
        ["of a cluster whose record was emptied", A, UID, ""],
    ])("does not take over data %s", async (_, member, cluster, forming) => {
        const scene = new MysqlScene("group", { forming }).setAll(WITHOUT_DATA);
        scene.imitation.set(member, { cluster });
        expect((await scene.update()).output).toContain(
            `REFUSED: ${member} holds data of cluster ${cluster}`,
        );
        expect(scene.imitation.whoGot(STARTS)).toEqual([]);
    });

    test.each([A, B])("gets none while %s does not say whether it has data", async (member) => {
        const scene = new MysqlScene("group", {}).setAll(WITHOUT_DATA);
        scene.imitation.on(member, /table_comment/, serverError(1041, "Out of memory"));
        expect((await scene.update()).output).toContain(
            `REFUSED: ${member} does not answer within`,
        );
        expect(scene.imitation.whoGot(STARTS)).toEqual([]);
    });
});

describe("leadership", () => {
    const ledByB = () =>
        new MysqlScene("group", { ...FORMED, primary: B, address: "old", plan: "old" });
    const MOVES = /set_as_primary/;

    test.each([
        ["is written with the leader", true, `address of ${A}`],
        ["that cannot be resolved is left to the agent", false, "old"],
    ])("moves with a time limit on the server, and an address %s", async (_, hasNames, address) => {
        const scene = ledByB();
        scene.imitation.hasNames = hasNames;
        expect((await scene.update()).hasSucceeded).toBe(true);
        expect(scene.imitation.changes).toContain(
            `${A}: SELECT group_replication_set_as_primary('${A}', 1)`,
        );
        expect(scene.api.record).toMatchObject({ primary: A, preferred: A, address });
    });

    test.each([
        [
            [{ text: "app@10.1.1.1:5 (connection 77, open for 400 s)" }],
            "connection 77, open for 400 s",
        ],
        [AWAY.failure, "it does not say which"],
    ])("stays while transactions may be open: %#", async (answer, named) => {
        const scene = ledByB();
        scene.imitation.on(B, /open for/, answer);
        expect((await scene.update()).output).toMatch(
            new RegExp(`REFUSED: leadership stays with ${B}.*${named}`),
        );
        expect(scene.imitation.whoGot(MOVES)).toEqual([]);
    });

    test.each(KINDS)(
        "is not taken from the record while the server denies it (%s)",
        async (kind) => {
            const { output } = await new MysqlScene(kind).letLead(B).update();
            expect(output).toContain(`REFUSED: ${A} does not lead within 100 seconds`);
            expect(output).not.toContain(`${A} leads`);
        },
    );

    test.each(KINDS)(
        "moves back if the record names the real leader only later (%s)",
        async (kind) => {
            const scene = new MysqlScene(kind).letLead(B);
            scene.imitation.on(A, /AS (isOwn|executed)/, () => {
                if (scene.clock.now() > 3 && !scene.imitation.get(B).isReadOnly)
                    scene.api.setRecord({ primary: B });
                return undefined;
            });
            const { output, hasSucceeded } = await scene.update();
            expect(output).toContain(`move leadership from ${B} to ${A}`);
            expect([hasSucceeded, scene.imitation.get(A).isReadOnly]).toEqual([true, false]);
        },
    );

    test("stays if a newer update has made another plan meanwhile", async () => {
        const scene = ledByB();
        scene.imitation.on(B, /open for/, () => {
            scene.api.setRecord({ plan: "new" });
            return [];
        });
        expect((await scene.update({}, { field: "plan", value: "old" })).output).toContain(
            "REFUSED: a newer update has made another plan",
        );
        expect(scene.imitation.whoGot(MOVES)).toEqual([]);
    });
});

describe("after an outage of all members", () => {
    function withoutC(record = {}, silence = AWAY) {
        const scene = new MysqlScene("group", { ...FORMED, ...record }).setAll(STARTED);
        scene.imitation.set(C, silence);
        return scene;
    }

    test("a member that only refuses the password is not offered to be given up", async () => {
        const { output } = await withoutC({}, DENIES).update({ givenUp: [C] });
        expect(output).toContain(
            `REFUSED: ${C} runs, and does not take the passwords in Secret orders-credentials`,
        );
        expect(output).not.toContain("failover:");
    });

    test("a member that fails a query runs, so it is not given up", async () => {
        const scene = withoutC();
        scene.imitation.set(C, { failure: serverError(1114, "The table '#sql1' is full") });
        const { output } = await scene.update({ givenUp: [C] });
        expect(output).toContain(`REFUSED: ${C} runs, and fails a query: The table`);
        expect(scene.api.record.members).toEqual([A, B, C]);
    });

    test("the job waits for a lost member, and names the override", async () => {
        const scene = withoutC();
        expect((await scene.update()).output).toMatch(
            /orders-c-0 does not answer.*quorum:allowChanges \["failover:orders-c-0"\]/,
        );
        expect(scene.api.record).toMatchObject({ members: [A, B, C], leaving: [], retired: [] });
    });

    test.each([
        [[A, B, C], []],
        [[A, B], [`persistentvolumeclaims/${C}`]],
    ])(
        "the others go on without a member that is given up, also if it was to restart the group: %j",
        async (members, deleted) => {
            const scene = withoutC({ bootstrap: C });
            const { output } = await scene.update({ members, givenUp: [C], deletesClaims: true });
            expect(output).toContain(`go on without ${C}: what only it had is lost`);
            expect(scene.api.record).toMatchObject({
                members: [A, B],
                retired: [C],
                bootstrap: "",
            });
            expect(scene.deleted).toEqual(deleted);
            expect(scene.api.record.epoch?.members[C]).toBeGreaterThan(0);
        },
    );

    test("a job that runs again does not give a member up by the entry of a completed update", async () => {
        const scene = new MysqlScene("group");
        expect((await scene.update({ givenUp: [C] })).hasSucceeded).toBe(true);
        const later = withoutC({ usedUp: scene.api.record.usedUp });
        const { output } = await later.update({ givenUp: [C] });
        expect(output).toContain(`["failover:${C}"] was for an earlier update, and is ignored`);
        expect(output).toContain(`REFUSED: no member is online, and ${C} does not answer`);
        expect(output).toMatch(/REFUSED: .*first run pulumi up without it/);
        expect(later.api.record).toMatchObject({ members: [A, B, C], retired: [] });
        // The remedy works although the update without the entry fails.
        expect((await later.update()).hasSucceeded).toBe(false);
        expect((await later.update({ givenUp: [C] })).output).toContain(`go on without ${C}`);
    });

    test("nobody is given up while no member answers", async () => {
        const scene = withoutC().setAll(AWAY);
        expect((await scene.update({ givenUp: [A, B, C] })).output).toContain(
            "REFUSED: no member answers",
        );
        expect(scene.api.record.members).toEqual([A, B, C]);
    });
});

describe("members that leave", () => {
    const [D, E] = ["orders-d-0", "orders-e-0"];
    const ofFive = () => new MysqlScene("group", { ...FORMED, members: [A, B, C, D, E] });

    test("are not half of all without permission", async () => {
        const scene = new MysqlScene("group");
        expect((await scene.update({ members: [A] })).output).toContain(
            'quorum:allowChanges ["majorityLeaves:',
        );
        expect(scene.api.requests.filter((request) => !request.startsWith("GET"))).toEqual([]);
    });

    test("are retired together, each when the primary no longer lists it", async () => {
        const scene = ofFive();
        expect((await scene.update({ deletesClaims: true })).output).toContain(
            `== retire ${D} ${E}`,
        );
        expect(scene.deleted).toEqual(
            [D, E].flatMap((member) => [`pods/${member}-0`, `persistentvolumeclaims/${member}`]),
        );
        expect(scene.api.record).toMatchObject({
            members: [A, B, C],
            retired: [D, E],
            leaving: [],
        });
    });

    test.each(["still lists one", "has left the group"])(
        "are not retired if the primary %s",
        async (how) => {
            const scene = ofFive();
            scene.imitation.set(D, { state: "ONLINE" });
            scene.api.before = ({ method }) => {
                if (method === "DELETE" && how === "has left the group")
                    scene.imitation.set(A, STARTED);
                return undefined;
            };
            expect((await scene.update({ deletesClaims: true })).output).toContain(
                `REFUSED: ${D} still takes part within`,
            );
            expect(scene.deleted).toEqual([`pods/${D}-0`]);
        },
    );

    const LEAVING = { ...FORMED, members: [A, B], leaving: [C] };
    test("stay if they are planned again and are in the group", async () => {
        const scene = new MysqlScene("group", LEAVING);
        expect((await scene.update()).hasSucceeded).toBe(true);
        expect(scene.api.record).toMatchObject({ members: [A, B, C], leaving: [] });
        expect(scene.deleted).toEqual([]);
    });

    test.each([
        ["come back with an empty disk if they had left", STARTED, [C]],
        ["keep their disks while they do not answer", AWAY, []],
    ])("%s", async (_, server, returning) => {
        const scene = new MysqlScene("group", LEAVING);
        scene.imitation.set(C, server);
        await scene.update();
        expect(Object.keys(scene.api.record.returning)).toEqual(returning);
        expect(scene.deleted).toEqual(returning.map((member) => `pods/${member}-0`));
    });
});

describe.each(KINDS)("each update (%s)", (kind) => {
    test("takes back no REVOKE that a person has made", async () => {
        const scene = new MysqlScene(kind, FORMED, { cluster: { ...ORDERS, database: "app_db" } });
        expect((await scene.update()).hasSucceeded).toBe(true);
        expect(scene.imitation.changes.filter((line) => line.includes("GRANT"))).toEqual([]);
        expect(scene.imitation.whoGot(/CREATE TABLE IF NOT EXISTS quorum.disabled_events/)).toEqual(
            [A],
        );
    });
});
