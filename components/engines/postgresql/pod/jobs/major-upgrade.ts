// The job of a major upgrade. It asks the members for the upgrade (../upgrade/steps.ts), and reports how far they are. They do not need it
// after that, so the loss of this pod makes no outage longer.

import type { MajorUpgradeJob } from "../../../../pod/jobs/verbs";
import { PATIENCE_SECONDS } from "../../../../pod/jobs/upgrade-check";
import { Refused } from "../../../../pod/log";
import { type MajorUpgrade, without } from "../../../../pod/record";
import { Members } from "../members";
import type { Network } from "../network";
import { failed, isUndecided, silenceWatch } from "../upgrade/steps";

const ANNOUNCEMENTS: Partial<Record<MajorUpgrade["step"], string>> = {
    check: "try the upgrade with the schema, while the database runs",
    stop: "stop all members",
    convert: "run pg_upgrade",
    link: "give the replicas the new catalogue",
    committed: "start the new version, and update extensions and statistics",
};

export async function upgradeMajor(job: MajorUpgradeJob, network: Network): Promise<void> {
    const { major } = job.plan;
    const members = new Members(job.pod, network);
    // An earlier job may have asked for an upgrade.
    const earlier = await follow(job);
    const current = await job.await(
        "no leader says which version the data has",
        async () => (await job.lookAtRecord()).major,
    );
    if (Number(current) > Number(major)) {
        throw new Refused(
            `the data is that of PostgreSQL ${current}, which ${major} cannot read: pulumi config set quorum:version ${current}`,
        );
    }
    if (current !== major) await request(job, members, current);
    const last = current === major ? earlier : await follow(job);
    if (last?.step === "failed" && current !== major) {
        await job.waitUpTo(PATIENCE_SECONDS, "not all members run again", () =>
            leaderOfAll(job, members),
        );
        throw new Refused(
            `the upgrade to PostgreSQL ${major} was not made: ${last.notes.join(". ")}. The data is still that of ${current}, with every write. ` +
                `Run pulumi up again when that is fixed, or set quorum:version and quorum:image back.`,
        );
    }
    if (last?.step === "done") {
        await job.await("not all members follow the primary", () => leaderOfAll(job, members));
    }
    const { upgrade } = job.record;
    const notes = upgrade?.step === "done" ? upgrade.notes.map((note) => `. NOTE: ${note}`) : [];
    job.log(`done: the members run PostgreSQL ${major}${notes.join("")}`);
}

/** The leader, if all members follow it closely. */
async function leaderOfAll(job: MajorUpgradeJob, members: Members): Promise<string | undefined> {
    const record = await job.lookAtRecord();
    const view = await members.view(record);
    const away = without(record.members, ...view.upToDate);
    if (away.length > 0) throw new Error(`${away.join(", ")} neither leads nor follows closely`);
    return view.leader;
}

async function request(job: MajorUpgradeJob, members: Members, current: string): Promise<void> {
    const what = "an upgrade needs all members, and not all follow a primary closely";
    const primary = await job.waitUpTo(PATIENCE_SECONDS, what, () => leaderOfAll(job, members));
    if (primary === undefined) {
        throw new Refused(
            `${what}. The data is still that of PostgreSQL ${current}. quorum status says what to repair; then run pulumi up again.`,
        );
    }
    await job.changeRecord(({ upgrade, major, version, clusterId }) =>
        isUndecided(upgrade) || major !== current
            ? {}
            : {
                  upgrade: {
                      ...{ attempt: version, from: clusterId, major: job.plan.major, primary },
                      ...{ step: "check", ready: [], beat: 0, notes: [] },
                  },
              },
    );
}

/** Resolves to the upgrade when it is done or has failed; to `undefined` if it had ended before. */
async function follow(job: MajorUpgradeJob): Promise<MajorUpgrade | undefined> {
    const hasEnded = (upgrade?: MajorUpgrade) => !upgrade || !(upgrade.step in ANNOUNCEMENTS);
    if (hasEnded((await job.readRecord()).upgrade)) return undefined;
    const silence = silenceWatch(job.pod.clock.now);
    let seen: MajorUpgrade | undefined;
    return job.await(
        () => `the members are in the step "${seen?.step ?? "check"}" of the upgrade`,
        async () => {
            const upgrade = (await job.lookAtRecord()).upgrade!;
            if (hasEnded(upgrade)) return upgrade;
            if (upgrade.step !== seen?.step) await job.step(ANNOUNCEMENTS[upgrade.step]!);
            if (upgrade.beat !== seen?.beat) job.movesOn();
            seen = upgrade;
            const reason = silence(upgrade);
            if (reason !== undefined) await job.changeRecord(failed(upgrade, reason));
            return undefined;
        },
    );
}
