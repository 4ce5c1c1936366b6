// Cluster settings, the application's database and user, and the licence.

import { readFileSync } from "node:fs";
import type { MembershipJob } from "../../../../pod/jobs/verbs";
import { keepSecret } from "../../../../pod/log";
import { hasValues } from "../../../../pod/record";
import { quoteString } from "../sql";
import type { MembershipSettings } from "../plans";
import type { Database } from "./database";
import type { Dialect } from "./dialect";

type Job = MembershipJob<MembershipSettings>;

/** A draining node accepts clients for this time. By then Kubernetes has taken it out of the Services. */
const DRAIN_WAIT = "5s";

const set = (name: string, value: string): string =>
    `SET CLUSTER SETTING ${name} = ${quoteString(value)};`;

function statements({ pod, plan, record }: Job, { holdUpgrade, drainWait }: Dialect): string[] {
    const { database } = pod.cluster;
    const { timeSeriesDatabase: series, caches } = plan.own;
    return [
        ...(holdUpgrade ? [holdUpgrade] : []),
        set(drainWait, DRAIN_WAIT),
        `CREATE DATABASE IF NOT EXISTS ${database};`,
        `CREATE USER IF NOT EXISTS ${database} WITH PASSWORD ${quoteString(pod.password("app-password"))};`,
        `GRANT ALL ON DATABASE ${database} TO ${database};`,
        // Time series need a database of their own, which only root can create.
        ...(series
            ? [
                  `CREATE TS DATABASE IF NOT EXISTS ${series};`,
                  `GRANT ALL ON DATABASE ${series} TO ${database};`,
              ]
            : []),
        // Cache sizes are set only after a change of the memory limit. So sizes that an operator has set stay until then.
        ...(hasValues(record, { caches })
            ? []
            : Object.entries(caches).map(([name, size]) => set(name, size))),
    ];
}

export async function applySettings(job: Job, database: Database): Promise<void> {
    const { caches, licence } = job.plan.own;
    await job.change("settings, database and user could not be made", () =>
        database.sql(statements(job, database.dialect).join("\n")),
    );
    await job.changeRecord({ caches });
    if (!licence) return;
    await job.change("the licence could not be set", () => {
        const key = keepSecret(readFileSync(licence.file, "utf8").trimEnd());
        return database.sql(
            `${set("cluster.organization", licence.organization)}\n${set("enterprise.license", key)}`,
        );
    });
    job.log(`the licence of ${licence.organization} is set`);
}
