// Refusals and rollbacks of MongoDB's jobs.
import { expect, test } from "vitest";
import { mongodbImage } from "../../../sandbox/images/mongodb.js";
import { releaseOf } from "../../harness/pods/place.js";
import type { Subject } from "../../harness/pods/subject.js";
import { inOrder, refusesOldDisks } from "../../harness/pods/trial.js";
import { abortScaleIn, created, scalesIn } from "./shared.js";

const at = (version: string) => releaseOf("mongodb", version, mongodbImage(version));

export function mongodbRefusals(subject: Subject): void {
    const trial = created(subject, at("7.0.34"));
    const { namespace } = trial;

    /** Runs JavaScript with a member's mongosh, as the user quorum on that member. */
    const mongosh = (member: string, code: string): Promise<string> => {
        const line = `bash /quorum/scripts/client.sh --admin --quiet --eval '${code}' 2>&1 || true`;
        return trial.inside(member, "bash", "-c", line);
    };

    /** The members with their votes, from the configuration of the replica set. */
    const votes = (): Promise<string> =>
        mongosh(
            trial.member("a"),
            'print(rs.conf().members.map((each) => each.host.split(".")[0] + "=" + each.votes).sort().join(" "))',
        );

    test("a second `rs.initiate` and two voting changes at once are refused", async () => {
        expect(
            await mongosh(trial.member("a"), `rs.initiate({_id: "${trial.name}", members: []})`),
        ).toContain("already initialized");
        const two =
            "const c = rs.conf(); for (const m of c.members.slice(1)) " +
            "{ m.votes = 0; m.priority = 0; } c.version++; rs.reconfig(c)";
        expect(await mongosh(trial.member("a"), two)).toMatch(
            /at most 1 voting member|more than one/i,
        );
        expect(await votes()).toContain(
            ["a", "b", "c"].map((zone) => `${trial.member(zone)}=1`).join(" "),
        );
    });

    test("an upgrade that skips a series is refused by the plan", async () => {
        await trial.refused(
            at("8.3.7"),
            "a server of 8.3 accepts only data of 8.0 or 8.2, so upgrade to that first",
        );
    });

    test("an upgrade after one that was not finalized is refused before a member is touched", async () => {
        await trial.up(at("8.0.23"));
        await trial.refused(
            at("8.3.7"),
            "REFUSED: the feature compatibility version is 7.0, and servers of 8.3 start only on 8.3 or 8.0 or 8.2",
        );
        await trial.takeBack();
        await trial.refused(at("7.0.34"), "MongoDB cannot go back from 8.0.23 to 7.0.34");
    });

    test("an upgrade is not finalized while a member does not answer", async () => {
        const silent = trial.member("c");
        await trial.without(silent, async () => {
            await trial.refused(
                { finalizeUpgrade: "8.0", membershipTimeout: 60 },
                `REFUSED: ${silent} does not answer, so its release is unknown`,
            );
        });
        await namespace.ready(3, 300);
    });

    test("an upgrade is finalized once every member runs it, and cannot be undone after that", async () => {
        await trial.up({ finalizeUpgrade: "8.0" });
        inOrder(await trial.jobLog(), [
            "every member runs 8.0",
            "the feature compatibility version is 8.0 and was 7.0: Quorum has no way back",
        ]);
        await trial.refused(
            at("7.0.34"),
            'quorum:finalizeUpgrade = "8.0": is newer than quorum:version',
        );
    });

    /** Runs `work` while a remaining member applies no writes, so that no member can be retired. */
    const whileCopying = async (work: () => Promise<void>): Promise<void> => {
        await mongosh(trial.member("b"), "db.adminCommand({fsync: 1, lock: true})");
        await work();
        await mongosh(trial.member("b"), "db.adminCommand({fsyncUnlock: 1})");
        // A member that was far behind is not ready.
        await namespace.ready(5);
    };
    const leaver = trial.member("a", 1);
    const allVote = [
        leaver,
        trial.member("b", 1),
        ...["a", "b", "c"].map((zone) => trial.member(zone)),
    ]
        .sort()
        .map((name) => `${name}=1`)
        .join(" ");

    test("a scale-in that is aborted is undone", async () => {
        await trial.up({ replicas: 5 });
        expect(await votes()).toContain(allVote);
        await whileCopying(() =>
            abortScaleIn(trial, async () => (await votes()).includes(`${leaver}=0`)),
        );
        await trial.up();
        expect(await trial.jobLog()).toContain(`${leaver} votes`);
        expect(await votes()).toContain(allVote);
    });

    test("a member whose retirement cannot be verified gets its vote back", async () => {
        await whileCopying(async () => {
            await trial.refused(
                { replicas: 3, membershipTimeout: 60 },
                "REFUSED: the members that stay have not caught up",
            );
        });
        expect(await votes()).toContain(allVote);
    });

    scalesIn(trial, [
        `${leaver} no longer votes`,
        "left to copy elsewhere: nothing",
        `verified, every member that stays has all that is on ${leaver}`,
        `removed from the replica set: ${leaver}`,
        "verified, the members are",
        `${leaver} is retired`,
    ]);
    refusesOldDisks(trial, "holds data of cluster");
}
