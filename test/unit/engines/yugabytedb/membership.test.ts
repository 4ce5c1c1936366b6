// YugabyteDB's membership job: the real procedure and verbs, on an imitation.
import { describe, expect, test } from "vitest";
import { membershipVerbs } from "../../../../components/engines/yugabytedb/pod/jobs/membership.js";
import { runMembership } from "../../../../components/pod/jobs/procedure.js";
import type { MembershipPlan } from "../../../../components/pod/plans.js";
import { memberAt } from "../../../../components/pod/pod.js";
import type { RecordValues } from "../../pod/api.js";
import { A, B, C, membershipPlan } from "../../pod/scene.js";
import {
    ALL_TSERVERS,
    type Answers,
    CLUSTER_ID,
    failingAdmin,
    failure,
    hostOf,
    Imitation,
    MASTERS,
    ONE_DEAD,
    printed,
    RECORD,
    RELEASE,
    TSERVERS,
    version,
} from "./imitation.js";

type Plan = Partial<Omit<MembershipPlan, "own">> & { readonly masters?: readonly string[] };

async function run(
    imitation: Imitation,
    { masters = MASTERS, members = TSERVERS, ...more }: Plan = {},
) {
    const { scene, network } = imitation;
    const own = { masters, placement: "quorum.region.a:1" };
    const planned = [...masters, ...members];
    const job = scene.job(
        membershipPlan(own, { members, planned, forms: masters[0]!, primary: "", ...more }),
    );
    const ending = await scene.ending(runMembership(job, membershipVerbs(job, network)));
    return { ...ending, changes: imitation.changes, record: scene.api.record };
}

async function expectRefusal(imitation: Imitation, plan: Plan, sentence: string) {
    const ending = await run(imitation, plan);
    expect(ending.output).toContain(`REFUSED: ${sentence}`);
    expect(ending.changes).toEqual([]);
    return ending;
}

describe("a new universe", () => {
    /** Its processes start when the record has a token. */
    function unstarted(answers?: Answers) {
        const imitation = new Imitation({}, answers);
        const { api } = imitation.scene;
        imitation.answers["version"] = () =>
            api.record.token ? version(RELEASE) : new Error("not started");
        return imitation;
    }

    test("gets a token and its placement, and has its release finalized", async () => {
        const { hasSucceeded, changes, record } = await run(unstarted());
        expect([hasSucceeded, changes]).toEqual([
            true,
            ["modify_placement_info quorum.region.a:1 3"],
        ]);
        expect(record).toMatchObject({
            clusterId: CLUSTER_ID,
            members: TSERVERS,
            series: RELEASE,
            finalized: RELEASE,
        });
        expect(record.token).toMatch(/^[0-9a-f]{32}$/);
    });
    test("has no tserver in its record before that has joined", async () => {
        const { output, record } = await run(
            unstarted({ list_all_tablet_servers: ALL_TSERVERS.split("\n")[0]! }),
        );
        expect(output).toContain("REFUSED: orders-a-0 does not take part");
        expect(record).toMatchObject({ clusterId: CLUSTER_ID, members: [] });
    });
    test("lets members take old data over only until all have started", async () => {
        const imitation = unstarted();
        imitation.silent.add(C);
        expect((await run(imitation, { adopt: true })).record.mayAdopt).toBe(true);
        imitation.silent.clear();
        imitation.scene.api.setRecord({ found: { [A]: "2222" } });
        expect(await run(imitation, { adopt: true })).toMatchObject({
            hasSucceeded: true,
            record: { mayAdopt: false },
        });
    });
});

test("a disk of another cluster is refused while its member reports it", async () => {
    const imitation = new Imitation();
    const { api, clock } = imitation.scene;
    imitation.silent.add(A);
    clock.after(3, () => api.setRecord({ found: { [A]: "2222" } }));
    await expectRefusal(imitation, {}, "the disks of orders-a-0 hold data of another cluster");
    // The disk may have been replaced since.
    imitation.silent.clear();
    expect((await run(imitation)).hasSucceeded).toBe(true);
});

describe("a record that was deleted and recreated", () => {
    test("gets no new token beside a running universe", async () => {
        const { record } = await expectRefusal(
            new Imitation({}),
            {},
            "no master has written the token back",
        );
        expect(record.token).toBe("");
    });
    test("is filled with the universe and its live members", async () => {
        const restored = (finalize: string) =>
            run(new Imitation({ token: "1111", isRestored: true }), { finalize });
        expect(await restored("")).toMatchObject({
            hasSucceeded: true,
            changes: [],
            record: {
                token: "1111",
                clusterId: CLUSTER_ID,
                members: [B, C, A],
                series: RELEASE,
                finalized: "",
                isRestored: false,
            },
        });
        expect(await restored("2025.2.3.0")).toMatchObject({
            changes: [],
            record: { finalized: "2025.2.3.0" },
        });
        expect((await restored(RELEASE)).changes).toEqual(["promote_auto_flags", "upgrade_ysql"]);
    });
});

test("for members that run with old certificates after new ones were made, the job names the command", async () => {
    const imitation = new Imitation(RECORD, failingAdmin("yb-admin--without-certificates"));
    const { output } = await expectRefusal(
        imitation,
        {},
        "a master leads, and does not take this job's certificates",
    );
    expect(output).toContain(
        "kubectl --namespace shop delete pods --selector app.kubernetes.io/instance=orders,app.kubernetes.io/component=member",
    );
});

describe("finalizing", () => {
    const NEXT = "2026.1.1.1";
    const upgraded = (answers?: Answers) =>
        new Imitation({ ...RECORD, series: NEXT }, { version: version(NEXT), ...answers });
    const plan = { finalize: NEXT };

    test("is done after an upgrade within a series, once", async () => {
        const imitation = upgraded();
        expect((await run(imitation, plan)).record.finalized).toBe(NEXT);
        const { changes } = await run(imitation, plan);
        expect(changes).toEqual(["promote_auto_flags", "upgrade_ysql"]);
    });
    test.each(["no-sql", "no-tserver"])(
        "is not complete while upgrade_ysql says %s",
        async (name) => {
            const { output, record } = await run(
                upgraded({ upgrade_ysql: failure(`upgrade-ysql--${name}`) }),
                plan,
            );
            expect(output).toContain("REFUSED: the YSQL catalogue could not be upgraded");
            expect(record.finalized).toBe(RELEASE);
        },
    );
    test("is refused while a member is dead, or runs another release", async () => {
        await expectRefusal(
            upgraded({ list_all_tablet_servers: ONE_DEAD }),
            plan,
            "orders-c-0 is dead. If it came back",
        );
        const mixed = upgraded({ version: (member) => version(member === B ? RELEASE : NEXT) });
        await expectRefusal(
            mixed,
            plan,
            "orders-b-0 runs 2026.1.0.1, and only what every member runs",
        );
    });
});

const [A1, B1] = ["orders-a-1", "orders-b-1"];
const FIVE = [...TSERVERS, A1, B1];
const blacklisting = (verb: string, member: string) =>
    `change_blacklist ${verb} ${hostOf(member)}:9100`;

interface Five {
    readonly record?: RecordValues;
    readonly answers?: Answers;
    readonly blacklisted?: readonly string[];
    /** Tservers whose pod was restarted. */
    readonly restarted?: readonly string[];
}

/** Five tservers. One is dead after a restart of its pod, while the record has it as leaving or retired. The masters notice that at once. */
function five({
    record = { members: FIVE },
    answers,
    blacklisted = [],
    restarted = [],
}: Five = {}): Imitation {
    const [blacklist, stopped, listed] = [new Set(blacklisted), new Set(restarted), new Set(FIVE)];
    const isDead = (member: string): boolean => {
        const { leaving, retired } = imitation.scene.api.record;
        return stopped.has(member) && [...leaving, ...retired].includes(member);
    };
    const row = (member: string) =>
        `uuid-of-${member} ${hostOf(member)}:9100 0.7s ${isDead(member) ? "DEAD" : "ALIVE"}`;
    const imitation: Imitation = new Imitation(
        { ...RECORD, ...record },
        {
            version: (member) =>
                isDead(member) ? new Error("connect ECONNREFUSED") : version(RELEASE),
            list_all_tablet_servers: () =>
                [ALL_TSERVERS.split("\n")[0], ...[...listed].map(row)].join("\n"),
            get_universe_config: () =>
                JSON.stringify({
                    clusterUuid: CLUSTER_ID,
                    serverBlacklist: {
                        hosts: [...blacklist].map((member) => ({ host: hostOf(member) })),
                    },
                }),
            change_blacklist: (verb, address) => {
                blacklist[verb === "ADD" ? "add" : "delete"](memberAt(address));
                return "";
            },
            remove_tablet_server: (uuid) => {
                listed.delete(uuid.replace("uuid-of-", ""));
                return "";
            },
            ...answers,
        },
    );
    imitation.scene.api.before = ({ method, kind, name, isDryRun }) => {
        if (method !== "DELETE" || kind !== "pods" || isDryRun) return undefined;
        stopped.add(name.slice(0, -2));
        imitation.commands.push(`restart ${name.slice(0, -2)}`);
        return undefined;
    };
    return imitation;
}

/** The last line of a transcript of `get_load_move_completion`. */
const move = (name: string): Answers => ({
    get_load_move_completion: printed(`get-load-move-completion--${name}`)
        .trim()
        .split("\n")
        .at(-1)!,
});

describe("a membership job does not remove", () => {
    test("half of the tservers at once", async () => {
        const imitation = new Imitation({ ...RECORD, members: [A, B, C, A1] });
        await expectRefusal(
            imitation,
            { members: [A, B] },
            "2 of the cluster's 4 members are not in the plan",
        );
    });
    test("one of the last three tservers", async () => {
        await expectRefusal(
            new Imitation(),
            { members: [A, B] },
            "fewer than 3 tservers would stay",
        );
    });
    test("any tserver while a tablet lacks a copy", async () => {
        const answers = { "health-check": printed("http-health-check--dead-node") };
        await expectRefusal(
            five({ answers }),
            {},
            "some tablets lack a copy, so none can be taken away (those of a member that died get another one after 15 minutes)",
        );
    });
    test("a master", async () => {
        const masters = [MASTERS[0], MASTERS[1], "orders-master-d-0"];
        await expectRefusal(
            new Imitation(),
            { masters },
            "master orders-master-c-0 is not in the plan",
        );
    });
});

describe("tservers that leave", () => {
    test.each(["done", "nothing-to-move"])(
        "are emptied together, and are forgotten once they are dead: %s",
        async (name) => {
            const { hasSucceeded, changes, record } = await run(five({ answers: move(name) }));
            expect(hasSucceeded).toBe(true);
            expect(changes).toEqual([
                ...[blacklisting("ADD", A1), blacklisting("ADD", B1)],
                ...[`restart ${A1}`, `restart ${B1}`],
                ...[`remove_tablet_server uuid-of-${A1}`, blacklisting("REMOVE", A1)],
                ...[`remove_tablet_server uuid-of-${B1}`, blacklisting("REMOVE", B1)],
            ]);
            expect(record).toMatchObject({ members: TSERVERS, retired: [A1, B1], leaving: [] });
        },
    );
    test("leave even if the masters do not forget them", async () => {
        const { hasSucceeded, output } = await run(
            five({ answers: { remove_tablet_server: new Error("refused") } }),
        );
        expect(hasSucceeded).toBe(true);
        expect(output).toContain(
            "orders-a-1 stays listed as dead\norders-a-1 is off the blacklist",
        );
    });

    const [NOT_MOVED, HOLDS] = [
        "the data of orders-a-1 orders-b-1 has not moved away",
        "orders-a-1 still holds tablets",
    ];
    const tablets = (list: string | Error) => ({ list_tablets_for_tablet_server: list });
    test.each<[string, Answers, string]>([
        ["their data moves", move("moving"), NOT_MOVED],
        ["the move has not started", move("not-started"), NOT_MOVED],
        ["the move's state is empty", { get_load_move_completion: "" }, NOT_MOVED],
        [
            "the move's state is unknown",
            { get_load_move_completion: failure("yb-admin--no-leader") },
            NOT_MOVED,
        ],
        [
            "they hold tablets at 100 %",
            tablets(printed("list-tablets-for-tablet-server--some")),
            HOLDS,
        ],
        [
            "their list of tablets is refused",
            tablets(failure("list-tablets-for-tablet-server--unknown-uuid")),
            HOLDS,
        ],
        ["their list of tablets is empty", tablets(""), HOLDS],
    ])("are not closed while %s, even if no job ever added them", async (_, answers, sentence) => {
        const { output, changes, record } = await run(
            five({ record: { planned: [...MASTERS, ...FIVE] }, answers }),
        );
        expect(output).toContain(`REFUSED: ${sentence}`);
        expect(changes).toEqual([blacklisting("ADD", A1), blacklisting("ADD", B1)]);
        expect(record).toMatchObject({ members: FIVE, leaving: [] });
    });
    test("are not dead while they run, even if a new leader does not list them yet", async () => {
        const imitation = new Imitation({ ...RECORD, members: [...TSERVERS, A1] });
        expect((await run(imitation)).output).toContain(`REFUSED: ${HOLDS}`);
        imitation.silent.add(A1);
        expect((await run(imitation)).record.retired).toEqual([A1]);
    });
});

describe("a tserver that is planned again", () => {
    const again = (given: Five) => run(five({ blacklisted: [A1], ...given }), { members: FIVE });

    test("stays as it is while its data moves", async () => {
        expect(await again({ answers: move("moving") })).toMatchObject({
            hasSucceeded: true,
            changes: [blacklisting("REMOVE", A1)],
        });
    });
    test.each(["leaving", "retired"])(
        "comes back with an empty disk after it was closed (%s), and only then leaves the blacklist",
        async (list) => {
            const { hasSucceeded, output, changes, record } = await again({
                record: { [list]: [A1] },
                restarted: [A1],
            });
            expect([hasSucceeded, changes.slice(-2)]).toEqual([
                true,
                [`restart ${A1}`, blacklisting("REMOVE", A1)],
            ]);
            expect(output).toContain("orders-a-1 was retired: it comes back with an empty disk");
            expect([...record.members].sort()).toEqual([...FIVE].sort());
            expect(record).toMatchObject({ leaving: [], retired: [] });
        },
    );
    test.each<[string, Answers, string]>([
        ["know of data on it", move("moving"), "orders-a-1 was to leave, and stays"],
        [
            "miss copies",
            { "health-check": printed("http-health-check--dead-node") },
            "orders-a-1 was to leave, and stays",
        ],
        [
            "do not say",
            { "health-check": printed("http-health-check--error") },
            "REFUSED: it is unknown whether orders-a-1 takes part",
        ],
    ])("keeps its disk while the masters %s", async (_, answers, line) => {
        const { output, changes } = await again({
            record: { leaving: [A1] },
            restarted: [A1],
            answers,
        });
        expect(output).toContain(line);
        expect(output).not.toContain("empty disk");
        expect(changes).not.toContain(`restart ${A1}`);
    });
});
