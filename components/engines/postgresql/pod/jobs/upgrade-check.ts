// The check before members are restarted. Every member must lead or follow closely, so that one at a time can be away. And the next image
// must have every library that the databases use. Before a major upgrade, nothing may stand in its way.

import { allowance, isAllowed } from "../../../../pod/jobs/job";
import { awaitMembers } from "../../../../pod/jobs/upgrade-check";
import type { UpgradeCheckJob, UpgradeCheckVerbs } from "../../../../pod/jobs/verbs";
import { messageOf, Refused } from "../../../../pod/log";
import { without } from "../../../../pod/record";
import { isOfPatroni } from "../leadership/record";
import { Members } from "../members";
import type { Network } from "../network";
import type { UpgradeCheckPart } from "../plans";
import { namesOf } from "../session";
import { standingAt } from "../standing";
import { type AskNames, DATABASES } from "../upgrade/databases";
import { LIBRARIES, missingLibraries } from "../upgrade/libraries";
import { refuseObstacles } from "../upgrade/obstacles";
import type { View } from "../view";

type Check = UpgradeCheckJob<UpgradeCheckPart>;

export function upgradeCheckVerbs(job: Check, network: Network): UpgradeCheckVerbs {
    const members = new Members(job.pod, network);
    // The questions about all members share one view.
    let asked: Promise<View> | undefined;
    const view = () =>
        (asked ??= job
            .lookAtRecord()
            .then((record) => members.view(record, record.members))
            .finally(() => (asked = undefined)));
    return {
        checkCluster: async () => {
            const whyAway = async (member: string) =>
                (await view()).upToDate.includes(member)
                    ? undefined
                    : "neither leads nor follows the primary closely";
            await awaitMembers(job, whyAway, standingAt(members));
            const { leader, upToDate } = await view();
            if (isOfPatroni(job.record)) refuseAnyAway(job, upToDate);
            // The check of the members has passed, so the leader was allowed to be away. The restart may be its repair.
            if (leader === undefined) {
                job.log("no member leads, so the libraries of the image are not checked");
                return;
            }
            const used = await librariesInUse(job, members, leader);
            await checkMajorUpgrade(job, members, leader);
            await refuseMissingLibraries(job, used);
        },
    };
}

/** All members stop together then, and all are needed for the first election (carry-over.ts). */
function refuseAnyAway({ record, plan }: Check, present: readonly string[]): void {
    const away = without(record.members, ...present);
    if (away.length === 0 || isAllowed(plan.mayBeAway, ...away)) return;
    throw new Refused(
        `all members would stop together, and none would lead before ${away.join(", ")} is back. No member was touched. ` +
            `Repair that first; or, if this update repairs it, allow it: ${allowance("membersAway", ...away)}`,
    );
}

const asking =
    (members: Members, member: string): AskNames =>
    (database, query) =>
        members.withSession(member, (session) => namesOf(session, query), { database });

/** Refuses if a database does not answer. */
async function librariesInUse(job: Check, members: Members, leader: string): Promise<string[]> {
    const unread: string[] = [];
    const ask = (database: string, query: string) =>
        asking(members, leader)(database, query).catch((error: unknown) => {
            // A name may have any character, also a line break.
            unread.push(JSON.stringify(database));
            job.log(messageOf(error));
            return [];
        });
    const used = new Set<string>();
    for (const name of await ask("postgres", DATABASES)) {
        for (const library of await ask(name, LIBRARIES)) used.add(library);
    }
    if (unread.length === 0 || isAllowed(job.plan.own.mayLack, "unchecked"))
        return [...used].sort();
    throw new Refused(
        `the account quorum cannot read which libraries these databases use: ${unread.join(", ")}. No member was touched. ` +
            `The server's reason is above; usually GRANT CONNECT ON DATABASE ... TO quorum helps. To go on all the same: ${allowance("image", "unchecked")}.`,
    );
}

/** The primary checks this again, and more, before writes stop. Here it spares the members a restart with an image that is of no use. */
async function checkMajorUpgrade(job: Check, members: Members, leader: string): Promise<void> {
    const { pod, record, plan } = job;
    if (record.major === "" || Number(record.major) >= plan.own.major) return;
    const [from, to] = [record.major, `${plan.own.major}`];
    const ask = asking(members, leader);
    await refuseObstacles({ pod, ask, members: record.members, from, to }).catch(
        (error: unknown) => {
            // The primary asks as the superuser, whom no database refuses.
            if (!(error instanceof Refused)) {
                job.log(`not all is checked yet: ${messageOf(error)}`);
                return;
            }
            throw new Refused(
                `the upgrade to PostgreSQL ${to} would fail: ${error.message}. No member was touched.`,
            );
        },
    );
}

async function refuseMissingLibraries(job: Check, used: readonly string[]): Promise<void> {
    const { major, mayLack } = job.plan.own;
    // The members start with the version of their data.
    const tools = await job.pod.tools();
    const missing = await missingLibraries(tools, job.record.major || `${major}`, used);
    if (missing.length === 0 || isAllowed(mayLack, ...missing)) return;
    throw new Refused(
        `the image has no library ${missing.join(", ")}, which the databases use: a server would not start without one that it preloads, ` +
            "and the functions of an extension would fail. No member was touched. Name an image that has them (quorum:image), or drop what " +
            `uses them first. To go on all the same: ${allowance("image", ...missing)}.`,
    );
}
