// The jobs of a major upgrade. The first one asks the members for it (../upgrade/steps.ts), and reports how far they are. They do not need
// it after that, so the loss of its pod makes no outage longer. The second one waits for the steps that run beside the clients.

import { awaitStop } from "../../../../pod/jobs/stops";
import { PATIENCE_SECONDS } from "../../../../pod/jobs/upgrade-check";
import type { MajorUpgradeJob, MajorUpgradeVerbs } from "../../../../pod/jobs/verbs";
import { Refused } from "../../../../pod/log";
import { type MajorUpgrade, without } from "../../../../pod/record";
import { Members } from "../members";
import type { Network } from "../network";
import { standingAt } from "../standing";
import { failed, isUndecided, silenceWatch } from "../upgrade/steps";

const STEPS = {
    check: "try the upgrade with the schema, while the database runs",
    stop: "stop all members",
    convert: "run pg_upgrade",
    link: "give the replicas the new catalogue",
};

/** The leader counts how far it is with an index. */
const REINDEXING = `SELECT concat_ws(' ', index_relid, phase, blocks_done, tuples_done) AS state FROM pg_stat_progress_create_index LIMIT 1`;

export function majorUpgradeVerbs(job: MajorUpgradeJob, network: Network): MajorUpgradeVerbs {
    const members = new Members(job.pod, network);
    return { upgrade: () => upgrade(job, members), finish: () => finish(job, members) };
}

async function upgrade(job: MajorUpgradeJob, members: Members): Promise<void> {
    const { major } = job.plan;
    // An earlier job may have asked for an upgrade.
    await follow(job);
    const current = await job.await(
        "no leader says which version the data has",
        async () => (await job.lookAtRecord()).major,
    );
    if (current !== major) {
        refuseUnplanned(job, current);
        await request(job, members, current);
        await follow(job);
    }
    const { record } = job;
    if (record.major !== major) {
        await job.waitUpTo(PATIENCE_SECONDS, "not all members run again", () =>
            leaderOfAll(job, members),
        );
        throw new Refused(
            `the upgrade to PostgreSQL ${major} was not made: ${record.upgrade?.notes.join(". ") ?? ""}. The data is still that of ${current}. ` +
                `Run pulumi up again when that is fixed, or set quorum:version and quorum:image back.`,
        );
    }
    if (current !== major || record.upgrade?.step === "committed") {
        await job.step("start the new version");
        await job.await("not all members follow the primary", () => leaderOfAll(job, members));
        await job.await(
            "a database takes no clients, because the primary has not rebuilt its unique indexes on text",
            async () => !(await job.lookAtRecord()).upgrade?.isClosed,
            () => progressOf(job, members),
        );
    }
    job.log(`done: the members run PostgreSQL ${major}`);
}

function refuseUnplanned({ plan }: MajorUpgradeJob, current: string): void {
    const found = `the data is that of PostgreSQL ${current}, and not of ${plan.major}. To keep that: pulumi config set quorum:version ${current}`;
    if (Number(current) > Number(plan.major)) throw new Refused(found);
    if (!plan.isAnnounced) throw new Refused(`${found}. To upgrade it, run pulumi up again.`);
}

/** The leader, if all members follow it closely. */
async function leaderOfAll(job: MajorUpgradeJob, members: Members): Promise<string | undefined> {
    const record = await job.lookAtRecord();
    const view = await members.view(record);
    const away = without(record.members, ...view.upToDate);
    if (away.length > 0) throw new Error(`away or behind: ${away.join(", ")}`);
    return view.leader;
}

async function request(job: MajorUpgradeJob, members: Members, current: string): Promise<void> {
    await awaitStop(job, standingAt(members), {}, `the data stays that of PostgreSQL ${current}`);
    const what = "an upgrade needs all members, and not all follow a primary closely";
    const primary = await job.waitUpTo(PATIENCE_SECONDS, what, () => leaderOfAll(job, members));
    if (primary === undefined) {
        throw new Refused(
            `${what}. The data is still that of PostgreSQL ${current}. quorum status says what to repair; then run pulumi up again.`,
        );
    }
    await job.changeRecord(({ upgrade, major, version, clusterId }) => {
        const asked: MajorUpgrade = {
            ...{ attempt: version, from: clusterId, major: job.plan.major, primary },
            owners: job.plan.owners,
            ...{ step: "check", ready: [], beats: {}, notes: [] },
        };
        return isUndecided(upgrade) || major !== current ? {} : { upgrade: asked };
    });
}

/** Resolves when no upgrade is undecided. The job then has the record that says so. */
async function follow(job: MajorUpgradeJob): Promise<void> {
    const silence = silenceWatch((await job.readRecord()).members, job.pod.clock.now);
    let step = "";
    await job.await(
        () => `the members have not finished this step${step && ` (${step})`}`,
        async () => {
            const { upgrade } = await job.lookAtRecord();
            if (!isUndecided(upgrade)) return true;
            if (STEPS[upgrade.step] !== step) await job.step(STEPS[upgrade.step]);
            // A member that is silent ends the upgrade, and each step has a time limit.
            job.movesOn();
            step = STEPS[upgrade.step];
            const reason = silence(upgrade);
            if (reason !== undefined) await job.changeRecord(failed(upgrade, reason));
            return false;
        },
    );
}

async function progressOf(job: MajorUpgradeJob, members: Members): Promise<string | undefined> {
    const { leader } = await members.view(await job.lookAtRecord());
    const [index] = leader ? await members.rows<{ state: string }>(leader, REINDEXING) : [];
    return index && `, index ${index.state}`;
}

async function finish(job: MajorUpgradeJob, members: Members): Promise<void> {
    const { owners, major } = job.plan;
    await job.changeRecord(({ upgrade }) =>
        upgrade?.step === "done" && upgrade.notes.length > 0
            ? { upgrade: { ...upgrade, step: "committed", owners } }
            : {},
    );
    await job.await(
        "the primary has not updated statistics, extensions and indexes on text",
        async () => (await job.lookAtRecord()).upgrade?.step !== "committed",
        () => progressOf(job, members),
    );
    const { upgrade } = job.record;
    if (upgrade?.step === "done" && upgrade.notes.length > 0) {
        const all = upgrade.notes.map((note, at) => `(${at + 1}) ${note}`).join(". ");
        throw new Refused(
            `the database runs PostgreSQL ${major}, but the upgrade is not complete: ${all}. Remove the causes, and run pulumi up again.`,
        );
    }
    job.log("done: no statistics, extensions or indexes wait for an update");
}
