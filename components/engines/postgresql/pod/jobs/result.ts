// What the last job of an update compares on PostgreSQL, beside the users.

import { addOnServices } from "../../../../plan/names";
import { listOf } from "../../../../pod/jobs/users";
import type { ResultJob, ResultVerbs } from "../../../../pod/jobs/verbs";
import { messageOf } from "../../../../pod/log";
import { Members, superuserLogin } from "../members";
import { type Network, withSession } from "../network";
import type { UserSettings, UsersPart } from "../plans";
import { Pooler } from "../pooler";
import { MARK } from "../upgrade/afterwards";
import { DATABASES } from "../upgrade/databases";
import { UNTAKEN } from "./settings";

const LOST_SLOTS = `SELECT unnest($1::text[]) AS name EXCEPT SELECT slot_name FROM pg_replication_slots WHERE invalidation_reason IS NULL`;

/** An index is also invalid while it is being built, and one of a partitioned table until each partition has its own. */
const INVALID_INDEXES = `SELECT indexrelid::regclass::text AS name FROM pg_index JOIN pg_class c ON c.oid = indexrelid
    WHERE NOT indisvalid AND relkind = 'i' AND relnamespace <> 'pg_toast'::regnamespace
    AND indrelid NOT IN (SELECT relid FROM pg_stat_progress_create_index WHERE datname = current_database()) ORDER BY 1`;

/** The pooler has accepted the password when its pool is full, and when an administrator has revoked CONNECT. */
const AFTER_LOGIN = /Query read timeout|permission denied for database/;

export function resultVerbs(job: ResultJob<UserSettings>, network: Network): ResultVerbs {
    const { pod, plan } = job;
    const namesAt = (host: string, database: string, query: string, ...values: unknown[]) =>
        withSession(network, superuserLogin(pod, host, database), async (session) =>
            (await session.rows<{ name: string }>(query, ...values)).map(({ name }) => name),
        );

    const lostSlots = async () => {
        const slots = Object.keys((plan.own as UsersPart).slots);
        const lost =
            slots.length > 0 && (await namesAt(pod.serviceHost(), "postgres", LOST_SLOTS, slots));
        return (lost || []).map(
            (name) =>
                `Slot ${name} has lost changes. Give it another name in quorum:logicalDecoding.slots, and let its reader begin again`,
        );
    };

    /** Once for each major upgrade, and while the data has the mark of one, as after a restore. Later, an owner's own failed CREATE INDEX CONCURRENTLY must not fail every update. */
    const invalidIndexes = async () => {
        const { upgrade, comparedUpgrade } = job.record;
        const isDue = upgrade && upgrade.step !== "failed" && upgrade.attempt !== comparedUpgrade;
        if (!isDue && (await namesAt(pod.serviceHost(), "postgres", MARK.find)).length === 0)
            return [];
        const sentences: string[] = [];
        for (const database of await namesAt(pod.serviceHost(), "postgres", DATABASES)) {
            const names = await namesAt(pod.serviceHost(), database, INVALID_INDEXES);
            if (names.length === 0) continue;
            sentences.push(
                `These indexes in database ${JSON.stringify(database)} are invalid after the upgrade: ${listOf(names)}. Run REINDEX INDEX or DROP INDEX for each, with quorum sql --admin`,
            );
        }
        if (isDue && sentences.length === 0)
            await job.changeRecord({ comparedUpgrade: upgrade.attempt });
        return sentences;
    };

    return {
        settings: async (member) => {
            const wanted = Object.keys(plan.settings?.values ?? {});
            const rows = await new Members(pod, network).rows<{ name: string }>(
                member,
                UNTAKEN,
                wanted,
            );
            const untaken = rows.map(({ name }) => name);
            return untaken.length === 0
                ? []
                : [
                      `These settings are not in force on ${member}: ${untaken.join(", ")}. Run ALTER SYSTEM RESET for each there, or restart it`,
                  ];
        },
        data: async () => [...(await lostSlots()), ...(await invalidIndexes())],
        logInAtPooler: async (user, password, database) => {
            const host = pod.serviceHost(addOnServices(pod.cluster).pooler.writes);
            await new Pooler(pod, network)
                .logIn(host, { user, password, database })
                .catch((error: unknown) => {
                    if (!AFTER_LOGIN.test(messageOf(error))) throw error;
                });
        },
    };
}
