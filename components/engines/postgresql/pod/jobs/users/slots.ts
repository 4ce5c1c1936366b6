// The slots of quorum:logicalDecoding. Patroni creates them on the primary, copies them to the replicas, and drops slots that it does not know.

import type { UsersJob } from "../../../../../pod/jobs/verbs";
import { Refused } from "../../../../../pod/log";
import { Dcs, settingsOf } from "../../dcs";
import type { Members } from "../../members";
import type { UsersPart } from "../../plans";

/** The time for Patroni to create or drop a slot, in seconds. It restarts a replica's server to give it one. */
const SLOT_SECONDS = 120;

const SLOTS = `SELECT slot_name AS name, database, plugin FROM pg_replication_slots WHERE slot_type = 'logical' AND slot_name = ANY ($1)`;

type Slot = Record<"name" | "database" | "plugin", string>;

/** Resolves when every member that runs has the planned slots, and none that was removed. The result has sentences about the rest. */
export async function configureSlots(
    job: UsersJob<UsersPart>,
    members: Members,
): Promise<string[]> {
    const dcs = new Dcs(job.pod);
    const { slots } = job.plan.own;
    const wanted = Object.keys(slots);
    const what = "Patroni does not take the slots";
    const before = await job.retry(what, async () => settingsOf(await dcs.read("config")));
    const names = [...new Set([...(before.quorum_slots ?? []), ...wanted])];
    if (names.length === 0) return [];

    await job.step("change the logical slots");
    const entries = names.map((name) => [
        name,
        slots[name] ? { type: "logical", ...slots[name] } : null,
    ]);
    await job.change(what, () =>
        dcs.configure({ slots: Object.fromEntries(entries), quorum_slots: names }),
    );
    const isPlanned = ({ name, database, plugin }: Slot) =>
        slots[name]?.database === database && slots[name].plugin === plugin;
    const remarks: string[] = [];
    for (const member of job.record.members) {
        if (!(await members.answers(member))) {
            remarks.push(`${member} does not answer, and gets its slots when it is back`);
            continue;
        }
        const differ = `the logical slots of ${member} differ from quorum:logicalDecoding.slots`;
        const found = await job.waitUpTo(SLOT_SECONDS, differ, async () => {
            const rows = await members.rows<Slot>(member, SLOTS, names);
            return rows.length === wanted.length && rows.every(isPlanned);
        });
        if (!found) {
            throw new Refused(
                `${differ}. The image may lack a plugin, a long transaction may delay a new slot, or a reader may still use a removed one. ` +
                    `The log of ${member} says which; run pulumi up again when that is fixed.`,
            );
        }
    }
    await job.change(what, () =>
        dcs.configure({ quorum_slots: wanted.length > 0 ? wanted : null }),
    );
    return remarks;
}
