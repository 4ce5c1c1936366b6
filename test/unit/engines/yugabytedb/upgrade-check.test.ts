// The check before YugabyteDB's members are restarted, on an imitation.
import { describe, expect, test } from "vitest";
import { upgradeCheckVerbs } from "../../../../components/engines/yugabytedb/pod/jobs/upgrade-check.js";
import { runUpgradeCheck } from "../../../../components/pod/jobs/upgrade-check.js";
import type { RecordValues } from "../../pod/api.js";
import { B, C } from "../../pod/scene.js";
import {
    ALL_MASTERS,
    type Answers,
    failingAdmin,
    Imitation,
    MASTERS,
    ONE_DEAD,
    printed,
    RECORD,
    RELEASE,
    version,
} from "./imitation.js";

interface Given {
    readonly record?: RecordValues;
    readonly answers?: Answers;
    readonly silent?: readonly string[];
    readonly mayBeAway?: readonly string[];
    readonly release?: string;
}

async function check({
    record = RECORD,
    answers,
    silent = [],
    mayBeAway = [],
    release = RELEASE,
}: Given = {}) {
    const imitation = new Imitation({ pods: "new", first: MASTERS[0], ...record }, answers);
    const { scene, network } = imitation;
    for (const member of silent) imitation.silent.add(member);
    const job = scene.job({ timeout: 300, mayBeAway, own: { masters: MASTERS, release } });
    const ending = await scene.ending(runUpgradeCheck(job, upgradeCheckVerbs(job, network)));
    expect(imitation.changes).toEqual([]);
    expect(scene.api.record.checked).toBe(ending.hasSucceeded ? "new" : "");
    return { ...ending, series: scene.api.record.series, seconds: scene.clock.now() };
}

/** The sentence of the refusal. */
const refusal = async (given: Given) => /^REFUSED: (.*)$/m.exec((await check(given)).output)?.[1];

test("the update goes on if all members are there", async () => {
    expect(await check()).toMatchObject({ hasSucceeded: true, seconds: 0 });
});

test.each([
    ["unreachable-2025", ["10.0.0.1", "10.0.0.2", "10.0.0.3"]],
    ["unreachable-unknown", ["127.0.0.1", "127.0.0.2", "127.0.0.3"]],
])(
    "a master that does not answer stops the update, unless it is restarted first: %s",
    async (name, hosts) => {
        const answers = { list_all_masters: printed(`list-all-masters--${name}`, hosts, MASTERS) };
        expect(await refusal({ answers })).toBe(
            'orders-master-c-0 is away: a restart would take another member away, and tablets and masters need two of three. Bring it back first. No member was touched. To go on all the same: quorum:allowChanges ["membersAway:orders-master-c-0"].',
        );
        expect(
            (await check({ answers, record: { ...RECORD, first: MASTERS[2] } })).hasSucceeded,
        ).toBe(true);
    },
);

test("half of the masters away stop the update, whichever is restarted first", async () => {
    const list_all_masters = printed(
        "list-all-masters--unreachable-address-known",
        ["IP1:PORT", "IP2:PORT", "IP6:PORT"],
        MASTERS,
    ).replaceAll("cluster.local", "cluster.local:7100");
    expect(await refusal({ answers: { list_all_masters } })).toMatch(/^orders-master-b-0 is away/);
});

test.each([
    ["dead", ONE_DEAD],
    ["missing", ONE_DEAD.replace(/^.*DEAD.*\n/m, "")],
])(
    "a tserver that is %s stops the update, unless that is allowed",
    async (_, list_all_tablet_servers) => {
        const answers = { list_all_tablet_servers };
        expect(await refusal({ answers })).toMatch(/^orders-c-0 is away/);
        expect(await refusal({ answers, mayBeAway: [B] })).toMatch(/^orders-c-0 is away/);
        const allowed = await check({ answers, mayBeAway: [C] });
        expect(allowed).toMatchObject({ hasSucceeded: true, seconds: 0 });
        expect(allowed.output).toContain("orders-c-0 is away");
    },
);

test("a tserver that died a moment ago and still counts as alive stops the update", async () => {
    expect(await refusal({ silent: [B] })).toMatch(/^orders-b-0 is away/);
});

test.each(["no-leader", "without-certificates"])(
    "the masters' answer %s stops the update",
    async (why) => {
        const answers = failingAdmin(`yb-admin--${why}`);
        expect(await refusal({ answers })).toMatch(
            /^the masters' leader is away.*membersAway:leader/,
        );
        expect((await check({ answers, mayBeAway: ["leader", "copies"] })).hasSucceeded).toBe(true);
    },
);

test.each(["dead-node", "error"])("the health check's answer %s stops the update", async (name) => {
    const answers = { "health-check": printed(`http-health-check--${name}`) };
    expect(await refusal({ answers })).toMatch(/^some tablets lack a copy.*membersAway:copies/);
});

test("data that is moving stops the update", async () => {
    const answers = { get_universe_config: printed("get-universe-config--blacklist-two") };
    expect(await refusal({ answers, mayBeAway: ["leader", "copies"] })).toMatch(
        /^data is moving off yb-tserver-5 yb-tserver-4/,
    );
});

test("a deleted record is not taken for a universe that was never formed", async () => {
    const list_all_masters = ALL_MASTERS.replace(
        "ALIVE    \tFOLLOWER",
        "NETWORK_ERROR \tUNKNOWN_ROLE",
    );
    expect(await refusal({ record: {}, answers: { list_all_masters } })).toMatch(
        /^orders-master-b-0 is away/,
    );
    expect(await refusal({ record: {}, release: "2026.2.0.0" })).toMatch(
        /^the cluster record was deleted/,
    );
    expect((await check({ record: {}, silent: MASTERS })).output).toBe(
        "done: nothing was formed yet, so there is nothing to restart",
    );
});

test("a release before the finalized one is refused", async () => {
    expect(await refusal({ release: "2025.2.3.0" })).toBe(
        "2026.1.0.1 is finalized: its data cannot be read by 2025.2.3.0. Set quorum:version back. No member was touched.",
    );
});

describe("an upgrade after one within the series that was not finalized", () => {
    const after = (running: (member: string) => string, silent: readonly string[] = []): Given => ({
        record: { ...RECORD, series: "2026.1.1.1" },
        release: "2026.1.1.2",
        answers: { version: (member) => version(running(member)) },
        silent,
    });

    test("is refused if all members run that release", async () => {
        expect(await refusal(after(() => "2026.1.1.1"))).toMatch(
            /^the upgrade to 2026.1.1.1 was never finalized/,
        );
    });
    test("goes on if no member ever ran that release, as with an image that does not start", async () => {
        const { hasSucceeded, output, series } = await check(after(() => RELEASE, [MASTERS[0]]));
        expect(output).toContain("no member runs 2026.1.1.1: that upgrade never began");
        expect([hasSucceeded, series]).toEqual([true, "2026.1.1.2"]);
    });
    test("is refused if some members run that release, with the way back", async () => {
        const { output, series } = await check(
            after((member) => (member.includes("master") ? "2026.1.1.1" : RELEASE)),
        );
        expect(output).toContain("what answers runs 2026.1.0.1, 2026.1.1.1");
        expect(output).toContain("go back to 2026.1.0.1: set quorum:version as it was");
        expect(series).toBe("2026.1.1.1");
    });
});
