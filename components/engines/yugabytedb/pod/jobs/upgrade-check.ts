// The check before members are restarted. Every master and tserver must be up, except the one that is restarted first. No tablet may lack a
// copy, and no data may be moving. The previous upgrade must be finalized (YugabyteDB's upgrade guide, "Prepare the cluster").

import { allowance, type Attempt, isAllowed } from "../../../../pod/jobs/job";
import { PATIENCE_SECONDS } from "../../../../pod/jobs/upgrade-check";
import type { UpgradeCheckJob, UpgradeCheckVerbs } from "../../../../pod/jobs/verbs";
import { Refused } from "../../../../pod/log";
import { memberAt } from "../../../../pod/pod";
import { isFormed, union, without } from "../../../../pod/record";
import type { Network } from "../network";
import type { UpgradeCheckPart } from "../plans";
import { type Universe, universeOf } from "../universe";
import { SILENT } from "./blacklist";
import { isOlder } from "./finalize";

type Job = UpgradeCheckJob<UpgradeCheckPart>;

const refusal = (why: string): Refused => new Refused(`${why} No member was touched.`);

export function upgradeCheckVerbs(job: Job, network: Network): UpgradeCheckVerbs {
    const universe = universeOf(job, network);
    return {
        isRunning: async () => (await universe.running(universe.masters)).length > 0,
        checkCluster: async () => {
            await (isFormed(job.record) ? checkUpgrade : checkSameRelease)(job, universe);
            await checkMembers(job, universe);
            await job.changeRecord({ series: job.plan.own.release });
        },
    };
}

/** Where members may be away, there is no need to wait for them: this update may be what repairs them. */
const patiently = <T>(job: Job, what: string, attempt: Attempt<T>): Promise<T | undefined> =>
    job.waitUpTo(job.plan.mayBeAway.length > 0 ? 0 : PATIENCE_SECONDS, what, attempt);

/** `names` are members, `leader` or `copies`. */
function refuseUnlessAllowed(job: Job, what: string, ...names: readonly string[]): void {
    if (!isAllowed(job.plan.mayBeAway, ...names)) {
        throw new Refused(
            `${what}. Bring it back first. No member was touched. To go on all the same: ${allowance("membersAway", ...names)}.`,
        );
    }
    job.log(`${what}, and quorum:allowChanges lets the update go on`);
}

async function checkMembers(job: Job, universe: Universe): Promise<void> {
    const harm =
        "is away: a restart would take another member away, and tablets and masters need two of three";
    const away = await awaitMembers(job, universe);
    if (!away) {
        refuseUnlessAllowed(job, `the masters' leader ${harm}`, "leader");
        return;
    }
    if (away.length > 0) refuseUnlessAllowed(job, `${away.join(" ")} ${harm}`, ...away);
    const { blacklist } = await job.retry(SILENT, () => universe.configuration());
    if (blacklist.length > 0) {
        throw refusal(
            `data is moving off ${blacklist.map(memberAt).join(" ")}: wait for the end, or undo it by pulumi up with the previous members.`,
        );
    }
    const lacking = "some tablets lack a copy";
    const isReplicated = await patiently(job, lacking, () => universe.isReplicated());
    if (!isReplicated) refuseUnlessAllowed(job, lacking, "copies");
    job.log("checked: members, blacklist, copies");
}

/** Resolves to the members that stay away, or to `undefined` if the masters do not answer. */
async function awaitMembers(job: Job, universe: Universe): Promise<string[] | undefined> {
    const { members, first } = job.record;
    let away: string[] | undefined;
    await patiently(job, "not every member takes part", async () => {
        away = undefined;
        away = without(await universe.away(union(members, await universe.alive("tserver"))), first);
        return away.length === 0;
    });
    return away;
}

async function checkUpgrade(job: Job, universe: Universe): Promise<void> {
    const [{ series: from, finalized }, to] = [job.record, job.plan.own.release];
    if (from === to) return;
    await job.step(`check the upgrade from ${from} to ${to}`);
    if (isOlder(to, finalized)) {
        throw refusal(
            `${finalized} is finalized: its data cannot be read by ${to}. Set quorum:version back.`,
        );
    }
    if (!isOlder(from, to) || !isOlder(finalized, from)) return;
    const releases = [...universe.masters, ...job.record.members].map((member) =>
        universe.releaseOf(member).catch(() => ""),
    );
    const running = union(await Promise.all(releases))
        .sort()
        .join(", ");
    if (running !== "" && running === finalized) {
        job.log(`no member runs ${from}: that upgrade never began`);
        return;
    }
    throw refusal(
        running === from
            ? `the upgrade to ${from} was never finalized, and YugabyteDB takes one upgrade at a time. ` +
                  `Set quorum:finalizeUpgrade to "${from}" with version ${from}, run pulumi up, and upgrade to ${to} after that.`
            : `the upgrade to ${from} has not reached every member (what answers runs ${running}), and YugabyteDB takes one upgrade at a time. ` +
                  `If ${from} does not run, go back to ${finalized}: set quorum:version as it was, run pulumi up, and upgrade to ${to} after that.`,
    );
}

/** For a record that was deleted and recreated. The membership job fills it again. */
async function checkSameRelease(job: Job, universe: Universe): Promise<void> {
    const running = await patiently(job, "the masters do not say their version", () =>
        universe.leadersRelease(),
    );
    if (running === job.plan.own.release) return;
    throw refusal(
        `the cluster record was deleted, and does not say whether ${running ?? "what runs"} is finalized. ` +
            "Run pulumi up with the version as it was, which fills the record again, and then upgrade.",
    );
}
