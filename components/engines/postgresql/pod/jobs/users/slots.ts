// The slots of quorum:logicalDecoding. This job creates them on the primary, and the replicas' agents copy those that the record names.
//
// A slot that the record names is never created again: its reader would go on without the changes in between.

import type { UsersJob } from "../../../../../pod/jobs/verbs";
import { messageOf, Refused } from "../../../../../pod/log";
import { union, without } from "../../../../../pod/record";
import { type Members, superuserLogin } from "../../members";
import { type Network, withSession } from "../../network";
import type { UsersPart } from "../../plans";

/** The time for a replica to copy a slot, in seconds. It restarts its server for that. */
const COPY_SECONDS = 30;

const SLOTS = `SELECT slot_name AS name, database, plugin FROM pg_replication_slots WHERE slot_type = 'logical' AND slot_name = ANY ($1)`;

type Slot = Record<"name" | "database" | "plugin", string>;

/** Resolves when the primary has the planned slots, and none that was removed. The result has sentences about replicas that lack one. */
export async function configureSlots(
    job: UsersJob<UsersPart>,
    members: Members,
    network: Network,
): Promise<string[]> {
    const { pod } = job;
    const { slots } = job.plan.own;
    const [wanted, known] = [Object.keys(slots), (await job.readRecord()).slots];
    if (wanted.length + known.length === 0) return [];
    await job.step("change the logical slots");
    const ask = <Row extends object>(database: string, text: string, ...values: unknown[]) =>
        withSession(network, superuserLogin(pod, pod.serviceHost(), database), (session) =>
            session.rows<Row>(text, ...values),
        );
    const refusing = (name: string, remedy: string) => (error: unknown) => {
        throw new Refused(
            `the logical slot ${name} cannot be changed (${messageOf(error)}). ${remedy}, and run pulumi up again.`,
        );
    };
    const found = await job.retry("the primary does not list its slots", () =>
        ask<Slot>("postgres", SLOTS, union(known, wanted)),
    );
    const kept = found.filter(
        ({ name, database, plugin }) =>
            slots[name]?.database === database && slots[name].plugin === plugin,
    );
    const dropped = found.filter((slot) => !kept.includes(slot)).map(({ name }) => name);
    for (const name of dropped)
        await ask("postgres", "SELECT pg_drop_replication_slot($1)", name).catch(
            refusing(name, "Stop its reader"),
        );
    const { slots: created } = await job.changeRecord({
        slots: without(known, ...dropped).filter((name) => name in slots),
    });
    for (const name of without(wanted, ...created, ...kept.map((slot) => slot.name))) {
        const { database, plugin } = slots[name]!;
        await ask(
            database,
            "SELECT pg_create_logical_replication_slot($1, $2)",
            name,
            plugin,
        ).catch(
            refusing(name, "Name an image with its plugin, or end the transaction that delays it"),
        );
    }
    await job.changeRecord({ slots: wanted });
    return lackingReplicas(
        job,
        members,
        without(wanted, ...without(created, ...kept.map((slot) => slot.name))),
    );
}

async function lackingReplicas(
    job: UsersJob<UsersPart>,
    members: Members,
    names: readonly string[],
): Promise<string[]> {
    const remarks: string[] = [];
    for (const member of job.record.members) {
        if (!(await members.answers(member))) {
            remarks.push(`${member} does not answer, and gets its slots when it is back`);
            continue;
        }
        const hasAll = async () => {
            const status = await members.statusOf(member);
            return status && without(names, ...status.slots).length === 0;
        };
        if (!(await job.waitUpTo(COPY_SECONDS, `${member} lacks a logical slot`, hasAll)))
            remarks.push(
                `${member} lacks a logical slot until its reader has caught up, so a failover to ${member} would lose that slot`,
            );
    }
    return remarks;
}
