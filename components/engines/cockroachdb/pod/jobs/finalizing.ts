// The second step of an upgrade of CockroachDB: it switches the features of the new release on.

import type { MembershipJob } from "../../../../pod/jobs/verbs";
import { messageOf, Refused } from "../../../../pod/log";
import { seriesOf } from "../../../../specification/series";
import { ClientError, COMMAND_SECONDS } from "./client";
import { activeSeries } from "./cockroachdb";
import type { Database } from "./database";
import { hasLiveNode, named } from "./nodes";

/** Errors after which the server continues where it was. */
const TRANSIENT = /cannot dial|connection|timeout|EOF|broken pipe|shutting down|not accepting/i;

const isPending = async (job: MembershipJob, database: Database): Promise<boolean> =>
    (await job.await("no member says which version is active", () => activeSeries(database))) !==
    job.plan.finalize;

/** Refuses to finalize while a node is dead. This runs before the job waits for members, because it would wait for them in vain. */
export async function checkNoneDead(job: MembershipJob, database: Database): Promise<void> {
    if (!job.plan.finalize || !(await isPending(job, database))) return;
    const nodes = await database.awaitNodes();
    const dead = nodes.find(({ state, member }) => state !== "left" && !hasLiveNode(nodes, member));
    if (!dead) return;
    throw new Refused(
        `${named(dead)} is dead and not decommissioned: an upgrade is finalized only when every node runs the new release. Nothing was changed. Bring it back, and run pulumi up again.`,
    );
}

export async function finalize(job: MembershipJob, database: Database): Promise<void> {
    const series = job.plan.finalize;
    if (!series) return;
    if (await isPending(job, database)) {
        await job.step(`finalize the upgrade to ${series}`);
        const other = (await database.awaitNodes()).find(
            ({ state, version = "" }) => state !== "left" && seriesOf(version) !== series,
        );
        if (other) {
            throw new Refused(
                `${named(other)} runs ${other.version ?? "an unknown version"}: the upgrade to ${series} cannot be finalized. Nothing was changed. Upgrade all members first, and finalize in a later update.`,
            );
        }
        await job.await(`the upgrade to ${series} is not final`, async () => {
            if ((await activeSeries(database)) !== series) await migrate(job, database);
            return (await activeSeries(database)) === series;
        });
    }
    job.log(`the upgrade to ${series} is finalized`);
}

/** Runs the release's migrations, and resolves when they are done. With much data that takes long. */
async function migrate(job: MembershipJob, database: Database): Promise<void> {
    const { finalize: series, timeout } = job.plan;
    const seconds = Math.max(COMMAND_SECONDS, Math.ceil(timeout - job.age));
    try {
        await database.sql(`SET CLUSTER SETTING version = '${series}';`, seconds);
    } catch (error) {
        const said = error instanceof ClientError ? error.message : "";
        if (!/^ERROR: /m.test(said) || TRANSIENT.test(said)) throw error;
        throw new Refused(
            `the server does not finalize the upgrade to ${series} (${messageOf(error)}). ` +
                "What it did before stays done; run pulumi up again when that is fixed.",
        );
    }
}
