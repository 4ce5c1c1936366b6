// What the steps of the membership procedure mean to a replica set. The first member's agent forms the set (../agent/forming.ts).

import { findOnDisks, refuseUnlessAdopted } from "../../../../pod/jobs/adoption";
import { isMajority } from "../../../../pod/jobs/job";
import { awaitStop } from "../../../../pod/jobs/stops";
import type { Formed, MembershipJob, MembershipVerbs } from "../../../../pod/jobs/verbs";
import { Refused } from "../../../../pod/log";
import { entryOf, healthyIn } from "../answers";
import { arranging, joining, nameOf, naming, votersIn } from "../configuration";
import { handOver } from "../handover";
import { OWNER_ROLES, type PlannedSet } from "../plans";
import { CATCH_UP_SECONDS, type ReplicaSet } from "../replica-set";
import { standingOf } from "../standing";
import { Primary } from "./primary";
import { refuseRestricted } from "./restrictions";
import { awaitHealthy, moveAway } from "./retirement";
import { finalize } from "./upgrades";

type SetJob = MembershipJob<PlannedSet>;

export function membershipVerbs(job: SetJob, set: ReplicaSet): MembershipVerbs {
    const primary = new Primary(job, set, job.plan.members);
    const isHealthy = async (member: string) => healthyIn(await primary.status()).includes(member);
    const listed = () =>
        primary.ask("the members cannot be listed", async (leader) =>
            (await set.config(leader)).members.map(nameOf),
        );
    return {
        findRunning: async () => (await findRunning(job, primary)) ?? findOnDisks(job),
        form: (member) => form(job, member),
        // An upgrade is finalized before the job waits for any member, so that it names a member that does not answer.
        gather: async () => {
            await job.await("the members cannot be listed", listed);
            await refuseRestricted(job, primary);
            if (job.plan.finalize !== "") await finalize(job, primary);
        },
        takesPart: isHealthy,
        hasJoined: (member) => hasJoined(job, primary, member),
        holdsData: isHealthy,
        settle: async () => {
            await job.step("votes and leadership");
            await arrange(job, primary, false);
            await makeApplicationUser(job, primary);
        },
        lead: async () => {
            await lead(job, primary);
            await arrange(job, primary, true);
        },
        listed,
        // Members leave the set before their pods are restarted. So if the job dies in between, the set has no member that is away for good.
        moveAway: (members) => moveAway(job, primary, members),
        isOut: async (member) =>
            !(await listed()).includes(member) && !(await set.helloIfAny(member)),
        finish: () => nameOutside(job, primary),
    };
}

/**
 * If the record was deleted by hand, the next update recreates it empty. It is filled again only from a primary, and only when a majority
 * of the voters is up: then no other replica set can be this cluster.
 */
async function findRunning(job: SetJob, primary: Primary): Promise<Formed | undefined> {
    const { set } = primary;
    const hellos = await Promise.all(job.plan.members.map((member) => set.helloIfAny(member)));
    if (hellos.every((hello) => hello?.setName === undefined)) return undefined;
    return primary.await(
        "a replica set runs that the cluster record does not know, and no majority of it can be asked",
        async (leader) => {
            const { members, settings } = await set.config(leader);
            const holders = healthyIn(await set.status(leader));
            const voters = votersIn(members).map(nameOf);
            const present = voters.filter((voter) => holders.includes(voter));
            const clusterId = settings.replicaSetId.toString();
            return isMajority(present.length, voters.length) && { clusterId, holders };
        },
    );
}

async function form(job: SetJob, member: string): Promise<Formed> {
    const clusterId = await job.await(`${member} has not formed the cluster`, async () => {
        const record = await job.lookAtRecord();
        return record.clusterId || record.found[member];
    });
    if (job.record.clusterId === "") await refuseUnlessAdopted(job, member, clusterId);
    return { clusterId, holders: [member] };
}

/** Adds the member to the set when its server answers. Refuses where waiting would not help. */
async function hasJoined(job: SetJob, primary: Primary, member: string): Promise<boolean> {
    const { set } = primary;
    const status = await primary.status();
    if (healthyIn(status).includes(member)) return true;
    await set.hello(member).catch(async (error: unknown) => {
        await refuseForeignData(job, member);
        throw error;
    });
    if (!entryOf(status, member)) {
        const planned = job.plan.own.members.find(({ name }) => name === member)!;
        await primary.tryChange(
            `${member} cannot join the replica set`,
            joining(planned, set.hostOf(member)),
        );
    }
    return false;
}

async function refuseForeignData(job: SetJob, member: string): Promise<void> {
    const { found, clusterId } = await job.lookAtRecord();
    if (!found[member] || found[member] === clusterId) return;
    throw new Refused(
        `${member} holds data of cluster ${found[member]}, and this cluster is ${clusterId}. ` +
            "Its disk is left as it is, and its database does not start. Nothing was removed. Save that data if it is needed, and give the member an empty disk.",
    );
}

async function arrange(job: SetJob, primary: Primary, takesVotes: boolean): Promise<void> {
    const change = arranging(job.plan.own.members, takesVotes);
    do {
        // A member that has lost its disk since it joined has given up its vote, and must not get it back while it copies.
        await awaitHealthy(job, primary, "not every planned member is PRIMARY or SECONDARY");
    } while ((await primary.change("the votes cannot be arranged", change)) === "changed");
}

async function makeApplicationUser({ pod }: SetJob, primary: Primary): Promise<void> {
    const { database } = pod.cluster;
    await primary.await(`user ${database} cannot be made`, async (member) => {
        const target = { member, database };
        const { users } = await primary.set.run<{ users: unknown[] }>(target, {
            usersInfo: database,
        });
        if (users.length > 0) return true;
        await primary.set.run(target, {
            createUser: database,
            pwd: pod.password("app-password"),
            roles: OWNER_ROLES,
        });
        pod.log(`user ${database} of database ${database} is made`);
        return true;
    });
}

async function lead(job: SetJob, primary: Primary): Promise<void> {
    const { primary: preferred } = job.plan;
    // Agents read it when their primary stops.
    await job.changeRecord({ preferred });
    await primary.await(`${preferred} does not lead`, async (leader) => {
        if (leader === preferred) return true;
        const standing = (member: string) => standingOf(primary.set, member);
        // The handover checks the successor.
        await awaitStop(job, standing, {}, `leadership stays with ${leader}`);
        await job.lookAtRecord();
        // An attempt that fails may have stopped writes, so the next one does not follow at once.
        if (!(await handOver(primary.set, leader, preferred)))
            await job.pod.clock.sleep(CATCH_UP_SECONDS);
        return false;
    });
    job.log(`${preferred} leads`);
}

/** Drivers verify each name that they are told. So all members must have loaded a certificate with their new name first. */
async function nameOutside(job: SetJob, primary: Primary): Promise<void> {
    const { outsideDomain } = job.plan.own;
    for (const member of outsideDomain === undefined ? [] : job.plan.members) {
        const certifiedAs = `${member}.${outsideDomain!}`;
        await job.retry(`${member} has no certificate for ${certifiedAs}`, () =>
            primary.set.run({ member, isAnonymous: true, certifiedAs }, { hello: 1 }),
        );
    }
    await primary.change(
        "the names outside of Kubernetes cannot be changed",
        naming(outsideDomain),
    );
}
