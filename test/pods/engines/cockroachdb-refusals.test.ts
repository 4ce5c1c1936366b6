// Refusals and rollbacks of the jobs of CockroachDB and KaiwuDB, on simulators. Each refusal is one sentence, and nothing is deleted or
// restarted. The tests prove only the orchestration, and nothing about how the databases move their data.
import { describe, expect, test } from "vitest";
import { eventually } from "../../harness/pods/kubernetes.js";
import { releaseOf, runsHere, titled, usedPlace } from "../../harness/pods/place.js";
import { testUnless } from "../../harness/pods/skipped.js";
import { inOrder, openTrial, refusesOldDisks } from "../../harness/pods/trial.js";
import { sleep } from "../../harness/pods/workload.js";

/** CockroachDB or KaiwuDB, with two consecutive releases, and with the texts in which the two engines differ. */
interface Kin {
    readonly title: string;
    readonly engine: string;
    readonly container: string;
    readonly program: string;
    readonly old: string;
    readonly wanted: string;
    /** A release to which `old` must not be upgraded, and the messages with which the plan and the job refuse it. */
    readonly skips: { readonly to: string; readonly plan: string; readonly job?: string };
    /** Whether an upgrade is finalized only on request. */
    readonly finalises: boolean;
    /** Error message of a second `init`. */
    readonly initialized: string | RegExp;
    /** Log lines that only this engine has when a member is retired. */
    readonly leaving: readonly string[];
}

const COCKROACHDB: Kin = {
    title: "CockroachDB",
    engine: "cockroachdb",
    container: "cockroach",
    program: "/cockroach/cockroach",
    old: "25.4.9",
    wanted: "26.2.2",
    skips: {
        to: "26.4.0",
        plan: "skips the regular release 26.2",
        job: "REFUSED: an upgrade from 25.4 to 26.4 skips a regular release.",
    },
    finalises: true,
    initialized: "cluster has already been initialized",
    leaving: ["the server says that node"],
};
const KAIWUDB: Kin = {
    title: "KaiwuDB",
    engine: "kaiwudb",
    container: "kwbase",
    program: "/kaiwudb/bin/kwbase",
    old: "3.1.0",
    wanted: "3.2.2",
    skips: { to: "4.0.0", plan: "quorum:version" },
    finalises: false,
    // The initialized node answers with the first message, and a node that has joined it with the second.
    initialized: /already (been initialized|connected to cluster)/,
    leaving: [],
};

describe.each(
    [COCKROACHDB, KAIWUDB]
        .filter(({ engine }) => runsHere(engine))
        .map((kin) => [titled(kin.title), kin] as const),
)("%s: refusals", (_, kin) => {
    const cluster = `no-${kin.container}`;
    const series = (version: string) => version.split(".").slice(0, 2).join(".");
    const at = (version: string) => releaseOf(kin.engine, version);
    const trial = openTrial({
        cluster,
        images: [kin.engine],
        container: kin.container,
        config: {
            engine: kin.engine,
            replicas: 4,
            resources: { cpu: "50m", memory: "1Gi" },
            membershipTimeout: 300,
            ...at(kin.old),
        },
    });
    const { namespace } = trial;
    const leaver = trial.member("a", 1);

    const program = (...args: string[]): Promise<string> =>
        trial.inside(
            trial.member("a"),
            ...[kin.program, ...args, "--certs-dir=/run/quorum/certificates"],
        );
    const sql = (statement: string): Promise<string> =>
        program("sql", "--format=tsv", "-e", statement);
    /** Whether `node status` reports that the node of a member is being decommissioned. */
    const isLeaving = async (member: string): Promise<boolean> => {
        const csv = await program("node", "status", "--decommission", "--format=csv");
        const [header, ...rows] = csv.split("\n").map((line) => line.split(","));
        const row = rows.find((cells) => cells.some((cell) => cell.startsWith(`${member}.`)));
        return row?.[header!.indexOf("is_decommissioning")] === "true";
    };

    test("a second `init` is refused", async () => {
        await trial.up();
        await namespace.ready(4);
        await expect(program("init")).rejects.toThrow(kin.initialized);
    });

    test("a scale-in below the replication factor is refused", async () => {
        await sql("ALTER RANGE default CONFIGURE ZONE USING num_replicas = 4");
        await trial.refused(
            { replicas: 3 },
            "REFUSED: 3 nodes would stay, and every range has 4 replicas: there is nowhere to move them. Nothing was removed.",
        );
        await sql("ALTER RANGE default CONFIGURE ZONE USING num_replicas = 3");
        // The refused change is still in the state of the stack, so it is reverted before the next change.
        await trial.up();
    });

    test("an upgrade that skips a release is refused", async () => {
        const wanted = at(kin.skips.to);
        await trial.refused(wanted, kin.skips.plan);
        // The check runs in the image of the new release, which may not exist yet for the real database.
        if (kin.skips.job !== undefined && !usedPlace().isReal) {
            // `allowChanges` overrides the plan. The check before the upgrade reads the version from the cluster itself.
            await trial.refused(
                { ...wanted, allowChanges: [`version:${kin.old}->${kin.skips.to}`] },
                kin.skips.job,
            );
            await trial.takeBack();
        }
    });

    const nothingAsked = kin.finalises
        ? `${kin.title} needs no setting before this upgrade`
        : undefined;
    testUnless(nothingAsked)(
        "an upgrade is refused without the setting that the vendor asks for",
        async () => {
            const words = "SET CLUSTER SETTING ts.raft_log.sync_period = '0s'";
            await trial.refused(at(kin.wanted), words);
            await trial.takeBack();
            await sql(words);
            // The vendor demands a wait of five minutes after this setting. The simulator demands five seconds.
            await sleep(usedPlace().isReal ? 5 * 60_000 + 6000 : 6000);
        },
    );

    test("a scale-in that is aborted while data moves is undone", async () => {
        const before = await trial.everything();
        const running = trial.attempt({ replicas: 3 });
        await eventually(`${leaver} to be decommissioning`, 90, () => isLeaving(leaver));
        await trial.killJob();
        expect((await running).exitCode).not.toBe(0);
        expect(await trial.everything()).toEqual(before);
        await trial.up({ membershipTimeout: 301 });
        expect(await trial.jobLog()).toContain(
            `${leaver} is planned again: undo its decommissioning`,
        );
    });

    const noSecondStep = kin.finalises
        ? undefined
        : `${kin.title} has no separate step to finalize an upgrade`;
    testUnless(noSecondStep)("an upgrade is not finalized while a node is dead", async () => {
        await trial.up(at(kin.wanted));
        await namespace.ready(4);
        expect(await sql("SHOW CLUSTER SETTING version")).toContain(series(kin.old));
        const dead = trial.member("c");
        await trial.without(dead, () =>
            trial.refused(
                { finalizeUpgrade: series(kin.wanted) },
                new RegExp(`REFUSED: node \\d+ \\(${dead}\\) is dead and not decommissioned`),
            ),
        );
        await namespace.ready(4, 300);
    });

    test("a node that never comes back is retired, even if gossip has forgotten its address", async () => {
        // The member has lost its disk and is a new node now. The old node never comes back.
        if (!kin.finalises) await trial.up(at(kin.wanted));
        await namespace.loseDisk(trial.member("c"));
        await namespace.ready(4);
        // A real database forgets the address only after two hours. There the test retires a dead node whose address is still known.
        if (!usedPlace().isReal) {
            await eventually("the dead node to be forgotten", 90, async () =>
                (await program("node", "status", "--decommission", "--format=csv")).includes(
                    "NULL",
                ),
            );
        }
        // Either change starts the membership job again: a request to finalize, or another time limit.
        await trial.up(
            kin.finalises ? { finalizeUpgrade: series(kin.wanted) } : { membershipTimeout: 302 },
        );
        inOrder(await trial.jobLog(), [
            `retire ${trial.member("c")}`,
            "it may be removed",
            ...(kin.finalises ? ["is finalized"] : []),
        ]);
        if (kin.finalises) {
            expect(await sql("SHOW CLUSTER SETTING version")).toContain(series(kin.wanted));
        }
    });

    test("scaling in logs each step, and removes a member only when it holds no data", async () => {
        await trial.up({ replicas: 3 });
        inOrder(await trial.jobLog(), [
            `retire ${leaver}`,
            ...kin.leaving,
            "replicas left to move",
            ": 0 replicas left to move",
            "is decommissioned, it holds no replica, and every range has all its replicas: it may be removed",
        ]);
        await eventually(
            "the retired member to be gone",
            60,
            async () => (await namespace.members()).size === 3,
        );
    });

    refusesOldDisks(trial, "holds the data of another cluster");
});
