// The second step of an upgrade (YugabyteDB's upgrade guide, "Finalize"). An upgrade within a series must be finalized, too. So the record's
// fields `series` and `finalized` have whole releases.

import type { MembershipJob } from "../../../../pod/jobs/verbs";
import { Refused } from "../../../../pod/log";
import { compareSeries } from "../../../../specification/series";
import type { Universe } from "../universe";

/** The seconds until all processes have applied promoted flags (auto_flags_apply_delay_ms). */
const FLAGS_SECONDS = 10;
/** The time limit of one attempt to upgrade YSQL's catalogue, in seconds. */
const CATALOGUE_SECONDS = 180;

/** An empty release is older than any other. */
export const isOlder = (release: string, than: string): boolean => compareSeries(release, than) < 0;

export async function finalize(job: MembershipJob, universe: Universe): Promise<void> {
    const release = job.plan.finalize;
    const { finalized } = await job.readRecord();
    if (!isOlder(finalized, release)) {
        job.log(`${release} is finalized`);
        return;
    }
    await job.step(`finalize ${release}`);
    await checkAllRun(job, universe, release);
    await job.change("yb-admin promote_auto_flags is not answered", () =>
        universe.admin(["promote_auto_flags"]),
    );
    await job.pod.clock.sleep(FLAGS_SECONDS);
    // Statements of applications can interrupt this, and then it must be repeated (upgrade guide, "Upgrade the YSQL system catalog").
    await job.retry("the YSQL catalogue could not be upgraded", () =>
        universe.admin(["upgrade_ysql"], CATALOGUE_SECONDS),
    );
    await job.changeRecord({ series: release, finalized: release });
    job.log(`${release} is finalized: there is no way back to an older series`);
}

async function checkAllRun(job: MembershipJob, universe: Universe, release: string): Promise<void> {
    const { members } = job.plan;
    const away = await job.retry("the masters have no leader", () => universe.away(members));
    if (away.length > 0) {
        throw new Refused(
            `${away.join(", ")} is dead. If it came back with an older release after this, it could not read the data any more. ` +
                "Bring it back first. Nothing was changed.",
        );
    }
    for (const member of [...universe.masters, ...members]) {
        const running = await universe.releaseOf(member).catch(() => "nothing that answers");
        if (running === release) continue;
        throw new Refused(
            `${member} runs ${running}, and only what every member runs can be finalized as ${release}. Nothing was changed. Upgrade all members first, and finalize in a later update.`,
        );
    }
    job.log(`every member runs ${release}: verified`);
}
