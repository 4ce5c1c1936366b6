// Decommissions nodes, and undoes that. A member leaves when all of its nodes are decommissioned.

import { podOf } from "../../../../plan/names";
import { leaves } from "../../../../pod/jobs/members";
import type { MembershipJob } from "../../../../pod/jobs/verbs";
import { messageOf, Refused } from "../../../../pod/log";
import { union, without } from "../../../../pod/record";
import { ClientError } from "./client";
import type { Database } from "./database";
import { hasLiveNode, idsOf, isAbandoned, nodesOf } from "./nodes";

/**
 * How long the job waits until the replicas of a dead node move, in seconds. After a restart of all nodes, the others count the node as
 * dead only after 5 minutes, with KaiwuDB 30 (server.time_until_store_dead; getStoreDetailLocked in pkg/kv/kvserver/store_pool.go). Its
 * replicas do not move before. The job does not wait for that, because the others have the data.
 */
const STILL_SECONDS = 60;
const DEFAULT_REPLICAS = 3;

export class Decommissioning {
    public constructor(
        private readonly job: MembershipJob,
        private readonly database: Database,
    ) {}

    /** Refuses unless every member that stays is live, and enough members stay for all replicas. */
    public async checkStayers(): Promise<void> {
        const { members } = this.job.plan;
        const nodes = await this.database.awaitNodes();
        const away = members.find((member) => !hasLiveNode(nodes, member));
        if (away !== undefined) {
            throw new Refused(
                `${away} is down or not healthy (is_live or is_available is false): no node may leave meanwhile. Nothing was removed. Bring it back, and run pulumi up again.`,
            );
        }
        const zone = await this.job.retry("the number of replicas could not be read", () =>
            this.database.sql("SHOW ZONE CONFIGURATION FOR RANGE default;"),
        );
        const factor = Number(/num_replicas = (\d+)/.exec(zone.join())?.[1] ?? DEFAULT_REPLICAS);
        if (members.length >= factor) return;
        throw new Refused(
            `${members.length} nodes would stay, and every range has ${factor} replicas: there is nowhere to move them. Nothing was removed. Set quorum:replicas back, and run pulumi up.`,
        );
    }

    /** Dead nodes come first: while ranges lack their replicas, nothing can be moved off the others. */
    public async moveAway(members: readonly string[]): Promise<void> {
        const nodes = nodesOf(await this.database.awaitNodes(), ...members);
        const dead = idsOf(nodes.filter(({ state }) => state === "dead"));
        const others = without(idsOf(nodes), ...dead);
        if (dead.length > 0) await this.empty(dead);
        if (others.length === 0) return;
        await this.job.await(
            `some ranges have too few replicas: ${members.join(" ")} cannot leave`,
            () => this.database.isReplicated(),
        );
        await this.empty(others);
    }

    /** Completes the decommissioning of nodes without replicas. `who` is their name in messages. */
    public async complete(who: string, ids: readonly string[]): Promise<void> {
        const { job, database } = this;
        if (ids.length > 0) {
            await job.change(`the decommissioning of ${who} could not be completed`, () =>
                database.decommission(ids, "all"),
            );
            await job.await(`${who} is not decommissioned`, () => database.haveLeft(ids));
        }
        await job.await("some ranges have too few replicas", () => database.isReplicated());
        // The record gets the list of nodes before it says that the member is out.
        await this.recordNodes();
        job.log(
            `${who} is decommissioned, it holds no replica, and every range has all its replicas: it may be removed`,
        );
    }

    /** Decommissions dead nodes that never start again. */
    public async retireAbandoned(): Promise<void> {
        const { job, database } = this;
        const nodes = await database.awaitNodes();
        const dead = nodes.filter((node) => isAbandoned(node, nodes, job.plan.members));
        if (dead.length === 0) return;
        const ids = idsOf(dead);
        const who = dead
            .map(({ id, member = "an unknown member" }) => `${member} (node ${id})`)
            .join(", ");
        await job.step(`retire ${who}`);
        await this.checkStayers();
        const areEmpty = await this.start(ids);
        // An upgrade cannot be finalized before these nodes have left.
        const seconds = job.plan.finalize ? job.plan.timeout : STILL_SECONDS;
        if (await job.waitUpTo(seconds, `the replicas of ${who} have not moved`, areEmpty)) {
            return this.complete(who, ids);
        }
        job.log(
            `goes on: the others replace the replicas of ${who} when they count it as dead, and a later update completes its decommissioning`,
        );
    }

    /** Stops the decommissioning of planned members' nodes, which a job or a person may have started. */
    public async undo(): Promise<void> {
        const { job, database } = this;
        const nodes = await database.awaitNodes();
        for (const { id, member = "", state, isDecommissioning } of nodes) {
            // A dead node whose member is another node by now must leave.
            const isReplaced = state !== "live" && hasLiveNode(nodes, member);
            if (!job.plan.members.includes(member) || isReplaced) continue;
            if (state === "left") {
                // The member cannot continue with its data. The procedure lets it come back with an empty disk.
                const isOut = nodesOf(nodes, member).length === 0;
                if (isOut && job.record.members.includes(member)) {
                    await job.changeRecord(leaves(member));
                }
            } else if (isDecommissioning) {
                await this.recommission(member, id);
            }
        }
    }

    /**
     * Records the member of each node, because gossip may forget it, and the nodes that are out for good, because KaiwuDB does not say so.
     */
    public async recordNodes(): Promise<void> {
        const listed = await this.database.awaitNodes();
        const known = listed.flatMap(({ id, member }) => (member ? [[id, member] as const] : []));
        const left = idsOf(listed.filter(({ state }) => state === "left"));
        await this.job.changeRecord(({ nodes, final }) => ({
            nodes: { ...nodes, ...Object.fromEntries(known) },
            final: union(without(final, ...without(idsOf(listed), ...left)), left),
        }));
    }

    private async recommission(member: string, id: string): Promise<void> {
        const { job, database } = this;
        await job.step(`${member} is planned again: undo its decommissioning (node ${id})`);
        await job.change(`node ${id} could not be recommissioned`, () =>
            database.run(["node", "recommission", id]),
        );
        job.log(
            `if ${member} had been drained already, it stays unready until it is restarted: ` +
                `kubectl --namespace ${job.pod.cluster.namespace} delete pod ${podOf(member)}`,
        );
    }

    private async empty(ids: readonly string[]): Promise<void> {
        await this.job.await(
            `the replicas of node ${ids.join(" ")} could not be moved; set quorum:replicas back to undo it`,
            await this.start(ids),
        );
    }

    /** Tells nodes to leave. Resolves to the question whether they are empty, which also logs their progress. */
    private async start(ids: readonly string[]): Promise<() => Promise<boolean>> {
        const { job, database } = this;
        const who = `node ${ids.join(" ")}`;
        await this.checkPlaces(who, ids);
        await job.change(`${who} could not be told to leave`, () =>
            database.decommission(ids, "none"),
        );
        let last: number | undefined;
        return async () => {
            const replicas = await database.replicasOf(ids);
            if (replicas !== last) {
                job.log(`${who}: ${replicas} replicas left to move`);
                job.movesOn();
            }
            return (last = replicas) === 0;
        };
    }

    /** Refuses when the server finds no other place for the replicas of these nodes. */
    private async checkPlaces(who: string, ids: readonly string[]): Promise<void> {
        const { checking } = this.database.dialect;
        if (!checking) return;
        await this.database
            .run(["node", "decommission", ...ids, ...checking])
            .catch((error: unknown) => {
                const table = error instanceof ClientError ? error.output : "";
                const said = messageOf(`${table} ${messageOf(error)}`.trim());
                throw new Refused(
                    `${who} cannot leave: ${said}. Nothing was removed. Correct that, or set quorum:replicas back.`,
                );
            });
        this.job.log(`the server says that ${who} can leave`);
    }
}
