// Refusals and rollbacks of the jobs of CockroachDB and KaiwuDB.
import { expect, test } from "vitest";
import { eventually } from "../../harness/pods/kubernetes.js";
import { releaseOf, usedPlace } from "../../harness/pods/place.js";
import type { Subject } from "../../harness/pods/subject.js";
import { inOrder, refusesOldDisks } from "../../harness/pods/trial.js";
import { sleep } from "../../harness/pods/workload.js";
import { abortScaleIn, created, scalesIn } from "./shared.js";

/** CockroachDB or KaiwuDB, with two consecutive releases, and with the texts in which the two engines differ. */
interface Kin {
    readonly program: string;
    readonly old: string;
    readonly wanted: string;
    /** A release to which `old` must not be upgraded, and the words of that refusal. */
    readonly skips: { readonly to: string; readonly words: string };
    /** Whether an upgrade is finalized only on request. */
    readonly finalizes: boolean;
    /** Error message of a second `init`. */
    readonly initialized: string | RegExp;
}

export const COCKROACHDB: Kin = {
    program: "/cockroach/cockroach",
    old: "25.4.9",
    wanted: "26.2.2",
    skips: { to: "26.4.0", words: "skips the regular release 26.2" },
    finalizes: true,
    initialized: "cluster has already been initialized",
};
export const KAIWUDB: Kin = {
    program: "/kaiwudb/bin/kwbase",
    old: "3.1.0",
    wanted: "3.2.2",
    skips: { to: "3.4.0", words: "cannot open the data of 3.1.0" },
    finalizes: false,
    // The initialized node answers with the first message, and a node that has joined it with the second.
    initialized: /already (been initialized|connected to cluster)/,
};

export function familyRefusals(subject: Subject, kin: Kin): void {
    const series = (version: string) => version.split(".").slice(0, 2).join(".");
    const at = (version: string) => releaseOf(subject.engine, version);
    const trial = created(subject, { replicas: 4, membershipTimeout: 300, ...at(kin.old) });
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
        await expect(program("init")).rejects.toThrow(kin.initialized);
    });

    test("a scale-in below the replication factor is refused", async () => {
        await sql("ALTER RANGE default CONFIGURE ZONE USING num_replicas = 4");
        await trial.refused(
            { replicas: 3 },
            "REFUSED: 3 nodes would stay, and every range has 4 replicas: there is nowhere to move them. Nothing was removed.",
        );
        await sql("ALTER RANGE default CONFIGURE ZONE USING num_replicas = 3");
        await trial.takeBack();
    });

    test("an upgrade that skips a release is refused", () =>
        trial.refused(at(kin.skips.to), kin.skips.words));

    if (!kin.finalizes) {
        test("an upgrade is refused without the setting that the vendor asks for", async () => {
            const words = "SET CLUSTER SETTING ts.raft_log.sync_period = '0s'";
            await trial.refused(at(kin.wanted), words);
            await trial.takeBack();
            await sql(words);
            // The vendor demands a wait of five minutes after this setting. The simulator demands five seconds.
            await sleep(usedPlace().isReal ? 5 * 60_000 + 6000 : 6000);
        });
    }

    test("a scale-in that is aborted while data moves is undone", async () => {
        await abortScaleIn(trial, () => isLeaving(leaver));
        await trial.up({ membershipTimeout: 301 });
        expect(await trial.jobLog()).toContain(
            `${leaver} is planned again: undo its decommissioning`,
        );
    });

    if (kin.finalizes) {
        test("an upgrade is not finalized while a node is dead", async () => {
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
    }

    test("a node that never comes back is retired, even if gossip has forgotten its address", async () => {
        // The member has lost its disk and is a new node now. The old node never comes back.
        if (!kin.finalizes) await trial.up(at(kin.wanted));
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
            kin.finalizes ? { finalizeUpgrade: series(kin.wanted) } : { membershipTimeout: 302 },
        );
        inOrder(await trial.jobLog(), [
            `retire ${trial.member("c")}`,
            "it may be removed",
            ...(kin.finalizes ? ["is finalized"] : []),
        ]);
        if (kin.finalizes) {
            expect(await sql("SHOW CLUSTER SETTING version")).toContain(series(kin.wanted));
        }
    });

    scalesIn(trial, [
        ": 0 replicas left to move",
        "is decommissioned, it holds no replica, and every range has all its replicas: it may be removed",
    ]);
    refusesOldDisks(trial, "holds the data of another cluster");
}
