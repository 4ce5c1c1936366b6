// Carries a cluster over from the releases in which Patroni chose the primary. The two deciders never run together.
//
// The update replaces all pods at once (../../postgresql.ts, `stopOfAll`). The first member stops, and the others go on serving while they wait
// for their turn. When its new agent has shown that the new pods work, this job closes the database. The others then stop with equal data, as
// before a removal. New agents touch no disk until the record has a durability, so the earlier release can take the cluster back until then.

import { podOf } from "../../../../plan/names";
import { allowance, givenUpBy } from "../../../../pod/jobs/job";
import type { KubernetesObject } from "../../../../pod/kubernetes";
import { Refused } from "../../../../pod/log";
import { without } from "../../../../pod/record";
import { isOfPatroni } from "../leadership/record";
import { patroniObjects } from "../plans";
import { isUndecided } from "../upgrade/steps";
import type { Cluster } from "./cluster";

const runsPatroni = ({ spec }: KubernetesObject<"pods">): boolean =>
    spec.containers?.some(({ ports = [] }) => ports.some(({ name }) => name === "patroni")) ??
    false;

/** Resolves when no member runs Patroni, and the record may get its durability. */
export async function awaitCarryOver({ job, pooler }: Cluster): Promise<void> {
    const record = await job.readRecord();
    if (record.durability !== "") return;
    const podsOf = (members: readonly string[]) =>
        Promise.all(members.map((member) => job.pod.local.find("pods", podOf(member))));
    if (!isOfPatroni(record)) {
        const pods = await job.retry("the members' pods cannot be read", () =>
            podsOf(job.plan.members),
        );
        if (!pods.some((pod) => pod && runsPatroni(pod))) return;
        throw new Refused(
            "the cluster record is lost, and members still run Patroni. Run pulumi up --refresh with the previous release of Quorum, and update Quorum afterwards.",
        );
    }
    if (
        without([...record.members, ...record.leaving], ...job.plan.members).length > 0 ||
        isUndecided(record.upgrade)
    ) {
        throw new Refused(
            "a change of members or a major upgrade is under way. Complete it with the previous release of Quorum, and update Quorum afterwards.",
        );
    }
    await job.step("carry the cluster over from Patroni: all members stop together");
    const { members } = record;
    let [awaited, untouched] = [members, members];
    const what = () =>
        untouched.length > 0
            ? `the update has not replaced the pods of ${untouched.join(", ")}, so the cluster is not carried over`
            : `the new pods of ${awaited.join(", ")} do not run. If these members are lost for good, set ${allowance("failover", ...awaited)}: the cluster is not carried over`;
    await job.await(what, async () => {
        const pods = await podsOf(members);
        const { addresses, closing } = await job.lookAtRecord();
        untouched = members.filter((_, at) => {
            const pod = pods[at];
            return pod && runsPatroni(pod) && !pod.metadata.deletionTimestamp;
        });
        const running = members.filter((member, at) => {
            const pod = pods[at];
            return (
                pod &&
                !runsPatroni(pod) &&
                addresses[member] &&
                addresses[member] === pod.status?.podIP
            );
        });
        awaited = without(members, ...running, ...givenUpBy(job));
        if (untouched.length > 0 || running.length === 0) return false;
        if (awaited.length === 0) return true;
        if (closing === "") {
            await pooler.pause("writes");
            await job.changeRecord({
                closing: `${Math.floor(job.pod.clock.date() / 1000)}`,
                address: "",
            });
            job.log("the database is closed until all members have their new pods");
        }
        return false;
    });
}

/** Runs when a member leads without Patroni. Kept data may also have come with these objects. */
export async function removePatroniObjects({ job }: Cluster): Promise<void> {
    const { local, cluster } = job.pod;
    await job.retry("Patroni's ConfigMaps cannot be deleted", () =>
        Promise.all(patroniObjects(cluster.name).map((name) => local.delete("configmaps", name))),
    );
}
