// The two ends of an upgrade (the release notes, "Upgrade"): the check before members restart, and the finalization.

import { allowance, isAllowed } from "../../../../pod/jobs/job";
import { awaitMembers, PATIENCE_SECONDS } from "../../../../pod/jobs/upgrade-check";
import type { MembershipJob, UpgradeCheckJob, UpgradeCheckVerbs } from "../../../../pod/jobs/verbs";
import { messageOf, Refused } from "../../../../pod/log";
import { compareSeries, seriesOf } from "../../../../specification/series";
import { lagOf } from "../answers";
import { nameOf } from "../configuration";
import type { NextRelease } from "../plans";
import { CATCH_UP_SECONDS, type ReplicaSet } from "../replica-set";
import { standingOf } from "../standing";
import { Primary } from "./primary";
import { checkSettings } from "./settings-check";

/** Where all members may be away, it is enough to wait for an election (electionTimeoutMillis, 10 s). */
const ELECTION_SECONDS = 30;

const UNKNOWN = "the feature compatibility version of the data is unknown";

/** While it is being raised, this is still the old version. */
async function compatibilityOf(set: ReplicaSet, member: string): Promise<string> {
    const answer = await set.run<{ featureCompatibilityVersion: { version: string } }>(member, {
        getParameter: 1,
        featureCompatibilityVersion: 1,
    });
    return answer.featureCompatibilityVersion.version;
}

export function upgradeCheckVerbs(
    job: UpgradeCheckJob<NextRelease>,
    set: ReplicaSet,
): UpgradeCheckVerbs {
    const primary = new Primary(job, set);
    const whyAway = async (member: string) => {
        const status = await primary.status();
        const lag = lagOf(status, member);
        if (lag === undefined) return "is not PRIMARY or SECONDARY";
        if (lag < CATCH_UP_SECONDS) return undefined;
        const own = (await set.config(member)).members.find((each) => nameOf(each) === member);
        const isDelayed = (own?.secondaryDelaySecs ?? 0) > 0;
        return `is ${lag} s behind the primary${isDelayed ? ", as its secondaryDelaySecs asks" : ""}`;
    };
    return {
        checkImage: async () => {
            const { series, settings } = job.plan.own;
            if (settings) await checkSettings(job.pod, series, settings);
        },
        checkCluster: async () => {
            const { members } = job.record;
            const mayAllBeAway = isAllowed(job.plan.mayBeAway, ...members);
            const compatibility = await job.waitUpTo(
                mayAllBeAway ? ELECTION_SECONDS : PATIENCE_SECONDS,
                UNKNOWN,
                () => primary.ask(UNKNOWN, (leader) => compatibilityOf(set, leader)),
            );
            if (compatibility !== undefined) {
                checkCompatibility(job, compatibility);
                return awaitMembers(job, whyAway, (member) => standingOf(set, member));
            }
            const what = `no member is primary, so ${UNKNOWN}`;
            // The update may be the repair that the members need.
            if (mayAllBeAway) {
                job.log(`${what}, and quorum:allowChanges lets the update go on`);
                return;
            }
            throw new Refused(
                `${what}. No member was touched. To go on all the same: ${allowance("membersAway", ...members)}.`,
            );
        },
    };
}

function checkCompatibility(job: UpgradeCheckJob<NextRelease>, compatibility: string): void {
    const { series, sources } = job.plan.own;
    const fact = `the feature compatibility version is ${compatibility}`;
    if (sources.includes(compatibility)) {
        job.log(`${fact}: servers of ${series} start on it`);
        return;
    }
    const advice =
        compareSeries(compatibility, series) < 0
            ? "An upgrade was never finalized: let the members run the next series, set quorum:finalizeUpgrade to it, and upgrade after that."
            : `${compatibility} is finalized, and Quorum has no way back.`;
    throw new Refused(
        `${fact}, and servers of ${series} start only on ${sources.join(" or ")}. ${advice} No member was touched.`,
    );
}

/** Raises the feature compatibility version, if every member runs that series. */
export async function finalize(job: MembershipJob, primary: Primary): Promise<void> {
    const { set } = primary;
    const { finalize: series } = job.plan;
    await job.step(`finalize the upgrade to ${series}`);
    const { members, old } = await primary.await(UNKNOWN, async (leader) => ({
        members: (await set.config(leader)).members.map(nameOf),
        old: await compatibilityOf(set, leader),
    }));
    if (compareSeries(old, series) >= 0) {
        job.log(`the feature compatibility version is ${old}`);
        return;
    }
    for (const member of members) await checkSeries(set, member, series);
    job.log(`every member runs ${series}: ${members.join(", ")}`);
    await primary.await("the feature compatibility version cannot be set", async (leader) => {
        await job.lookAtRecord();
        await set.run(leader, { setFeatureCompatibilityVersion: series, confirm: true });
        return (await compatibilityOf(set, leader)) === series;
    });
    job.log(
        `the feature compatibility version is ${series} and was ${old}: Quorum has no way back`,
    );
}

async function checkSeries(set: ReplicaSet, member: string, series: string): Promise<void> {
    const stays = "The feature compatibility version stays as it is";
    // A member that still copies has no users yet, and refuses the login.
    const running = await set.version(member).then(seriesOf, (error: unknown) => {
        throw new Refused(
            `${member} does not answer, so its release is unknown (${messageOf(error)}). ${stays}; run pulumi up again when it is back.`,
        );
    });
    if (running === series) return;
    throw new Refused(
        `${member} runs ${running}, and quorum:finalizeUpgrade is ${series}: every member must run it first. ${stays}.`,
    );
}
