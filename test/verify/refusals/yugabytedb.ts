// Refusals and rollbacks of YugabyteDB's jobs.
import { expect, test } from "vitest";
import { eventually } from "../../harness/pods/kubernetes.js";
import { releaseOf, usedPlace } from "../../harness/pods/place.js";
import type { Subject } from "../../harness/pods/subject.js";
import { inOrder, refusesOldDisks } from "../../harness/pods/trial.js";
import { abortScaleIn, created, scalesIn } from "./shared.js";

const at = (version: string) => releaseOf("yugabytedb", version);

export function yugabytedbRefusals(subject: Subject): void {
    // The simulator has a release of the next series, which does not exist yet. The real database gets a later release of the same
    // series, which also has new features to enable.
    const next = usedPlace().isReal ? "2026.1.1.1-b2" : "2026.2.0.0-b1";
    const trial = created(subject, { replicas: 4, ...at("2025.2.3.0-b149") });
    const { namespace } = trial;
    const leaver = trial.member("a", 1);

    const admin = (command: string): Promise<string> =>
        trial.inside(trial.member("b"), "bash", "/quorum/scripts/yb-admin.sh", command);

    test("an upgrade restarts the masters first", async () => {
        await trial.up(at("2026.1.0.1-b1"));
        await namespace.ready(4);
        const pods = JSON.parse(await namespace.kubectl("get", "pods", "-o", "json")) as {
            items: { metadata: { labels: Record<string, string>; creationTimestamp: string } }[];
        };
        const started = (role: string) =>
            pods.items
                .filter(({ metadata }) => metadata.labels["quorum.dev/role"] === role)
                .map(({ metadata }) => metadata.creationTimestamp)
                .sort();
        expect(started("master").at(-1)! <= started("member")[0]!).toBe(true);
    });

    test("an upgrade after one that was not finalized is refused before a member is touched", async () => {
        await trial.refused(at(next), "REFUSED: the upgrade to 2026.1.0.1 was never finalized");
        await trial.takeBack();
    });

    const dead = trial.member("c");
    const whileDead = async (work: () => Promise<void>): Promise<void> => {
        await trial.without(dead, async () => {
            // A real master reports a dead member only after a minute.
            await eventually(`${dead} to count as dead`, 120, async () =>
                new RegExp(`${dead}\\.\\S+ \\S+ +DEAD`).test(
                    await admin("list_all_tablet_servers"),
                ),
            );
            await work();
        });
        await namespace.ready(4, 300);
    };

    test("an upgrade is not finalized while a member is dead", async () => {
        await whileDead(async () => {
            await trial.refused(
                { finalizeUpgrade: "2026.1.0.1" },
                new RegExp(`REFUSED: .*${dead} is dead\\. If it came back`),
            );
        });
    });

    test("an upgrade is finalized once every member runs it", async () => {
        await trial.up({ finalizeUpgrade: "2026.1.0.1" });
        inOrder(await trial.jobLog(), [
            "every member runs 2026.1.0.1: verified",
            "2026.1.0.1 is finalized: there is no way back to an older series",
        ]);
    });

    test("an upgrade is not started while a member is dead", async () => {
        await whileDead(async () => {
            // The plan refuses if Kubernetes has noticed the failure, and otherwise the job. Both also name the master of that zone.
            const refusal = `${dead} (is|are) down, and the restart of|REFUSED: .*${dead} is away`;
            await trial.refused(at(next), new RegExp(refusal));
        });
        await trial.takeBack();
    });

    test("a scale-in that is aborted while data moves is undone", async () => {
        await abortScaleIn(trial, async () =>
            (await admin("get_universe_config")).includes(leaver),
        );
        await trial.up({ replicas: 4, membershipTimeout: 900 });
        expect(await trial.jobLog()).toContain(`${leaver} is off the blacklist`);
        expect(await admin("get_universe_config")).not.toContain("serverBlacklist");
    });

    scalesIn(trial, [
        `${leaver} is on the blacklist`,
        "moving: Percent complete = 100 : 0 remaining out of",
        `${leaver} holds no tablet: verified`,
        "no tablet lacks a copy: verified",
        `${leaver} is retired`,
        `${leaver} is off the blacklist`,
    ]);
    refusesOldDisks(trial, "hold data of another cluster");
}
