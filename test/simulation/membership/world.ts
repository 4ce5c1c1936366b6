// One history of a cluster: its updates, jobs, pods and faults. The real procedure, admission and turns run in it. The model lets one action
// of one process happen at a time, in an order that depends on a seed.
import { awaitAdmission } from "../../../components/pod/agent/admission.js";
import { Member } from "../../../components/pod/agent/member.js";
import { awaitTurn } from "../../../components/pod/agent/turns.js";
import type { DataVerbs } from "../../../components/pod/agent/verbs.js";
import { Job } from "../../../components/pod/jobs/job.js";
import { runMembership } from "../../../components/pod/jobs/procedure.js";
import type { MembershipJob, MembershipVerbs } from "../../../components/pod/jobs/verbs.js";
import type { Request, Response } from "../../../components/pod/kubernetes.js";
import { messageOf } from "../../../components/pod/log.js";
import type { MembershipPlan } from "../../../components/pod/plans.js";
import { type ClusterRecord, union } from "../../../components/pod/record.js";
import { TestApi } from "../../unit/pod/api.js";
import { membershipPlan } from "../../unit/pod/scene.js";
import type { History } from "../driver/history.js";
import type { Random } from "../driver/random.js";
import { Actor, podOf, SLEEP, unreliably } from "./actor.js";
import { Database, Disk } from "./database.js";

/** The planned members of each update. */
export type Updates = readonly (readonly string[])[];

/** The faults in a history, each as a share of all steps. */
export interface Faults {
    /** An update ends early. Its job dies, or goes on while the next update runs. */
    readonly job: number;
    /** A member's pod is killed, and starts again. */
    readonly crash: number;
    /** A member is told to stop, and waits for its turn. */
    readonly stop: number;
    /** A member loses its disk while another one that was not told to leave has the data. */
    readonly disk: number;
    /** The API server does not answer, before or after it has done what was asked. */
    readonly api: number;
    /** Whether disks are also lost while only a leaving member has the data. An update may then wait for ever, but the data is kept. */
    readonly lastDisk?: boolean;
    /** The pod of this member fits on no node, because its zone was misspelt. The last update no longer plans the member. */
    readonly nowhere?: string;
}

const QUIET: Faults = { job: 0, crash: 0, stop: 0, disk: 0, api: 0 };

/** The steps after which a job that waits in vain reaches its deadline, and after which any other one counts as stuck. */
const STEPS = { inVain: 500, stuck: 5000 };

/** Two to four updates, each with some of five members. */
const randomUpdates = (random: Random): Updates =>
    Array.from({ length: random.between(2, 4) }, () => {
        const members = ["a", "b", "c", "d", "e"].filter(() => random.chance(0.55));
        return members.length > 0 ? members : ["a"];
    });

export class World {
    private readonly database: Database;
    private readonly api = new TestApi();
    private record: ClusterRecord = this.api.record;
    private readonly random: Random;
    private faults = QUIET;
    private jobs: Actor[] = [];
    /** Member -> the process that admits it, or that waits for its turn. */
    private readonly agents = new Map<string, Actor>();
    /** Members that have taken the turn -> whether they have stopped since. They stay here until they take part again. */
    private readonly inTurn = new Map<string, boolean>();
    /** Whether a job has learnt the cluster's identity. Before that, any disk may be lost. */
    private isKnown = false;
    /** Whether a disk was lost while no member had the data that is both in the record and in the newest plan. */
    private hasLostLastStayer = false;

    public constructor(
        private readonly history: History,
        private readonly planned: Faults,
    ) {
        this.random = history.random;
        this.database = new Database(history);
    }

    /** Runs the updates in order, each until it succeeds or the next one begins. The last one has no faults. */
    public async run(updates = randomUpdates(this.random)): Promise<void> {
        for (const [at, members] of updates.entries()) {
            const isLast = at === updates.length - 1;
            this.faults = isLast ? QUIET : this.planned;
            while (!(await this.pulumiUp(members, isLast))) {
                if (this.random.chance(0.5)) break;
            }
        }
        if (this.planned.lastDisk) return;
        await this.followAdvice(updates.at(-1)!);
        this.compare(updates.at(-1)!);
    }

    /** The member that has the last copy and is closed: it was told to leave just after such a loss, and has restarted since. */
    private get closedLastCopy(): string | undefined {
        const { whole, holders, inside } = this.database;
        const copies = holders.filter((member) => inside.has(member));
        const areLeaving = copies.every((member) => this.record.leaving.includes(member));
        return this.hasLostLastStayer && whole.length === 0 && areLeaving ? copies[0] : undefined;
    }

    /** Does what the refusal says about a closed last copy, and then repeats the last update. Both updates must succeed. */
    private async followAdvice(members: readonly string[]): Promise<void> {
        const primary = this.closedLastCopy;
        if (primary === undefined) return;
        this.history.count("last copies opened");
        this.hasLostLastStayer = false;
        const givenUp = this.record.members;
        await this.pulumiUp(union(members, [primary]), true, { primary, givenUp });
        await this.pulumiUp(members, true);
    }

    /** Acts like Pulumi: writes the plan into the record, creates pods, runs the job, and deletes removed members after its success. */
    private async pulumiUp(
        members: readonly string[],
        isLast: boolean,
        keys: Partial<MembershipPlan> = {},
    ): Promise<boolean> {
        this.history.note(`pulumi up ${members.join()}`);
        this.history.count("updates");
        this.api.setRecord({ plan: members.join("+") });
        this.record = this.api.record;
        for (const member of members) if (!this.database.servers.has(member)) this.create(member);
        const job = this.startJob(members, keys);
        const { lastDisk, nowhere = "" } = this.planned;
        const waitsInVain = lastDisk === true || (members.includes(nowhere) && !isLast);
        for (let steps = 0; ; steps += 1) {
            await this.rest();
            if (job.hasEnded) break;
            const isInVain =
                waitsInVain || (steps > STEPS.inVain && this.closedLastCopy !== undefined);
            if (steps > (isInVain ? STEPS.inVain : STEPS.stuck)) {
                if (!isInVain) this.history.fail(`${job.name} does not come to its end`);
                job.kill();
                return isLast || !waitsInVain;
            }
            if (this.random.chance(this.faults.job)) {
                const dies = this.random.chance(0.5);
                this.history.note(`${job.name} ${dies ? "dies" : "is left behind"}`);
                if (dies && this.random.chance(0.5)) job.act(true);
                if (dies) job.kill();
                return false;
            }
            this.disturb();
            await this.rest();
            this.step();
        }
        if (job.failure === undefined) this.deleteOthers(members);
        else if (isLast) this.history.fail(`${job.name} fails: ${messageOf(job.failure)}`);
        return isLast || job.failure === undefined;
    }

    private get actors(): Actor[] {
        return [...this.jobs, ...this.agents.values()].filter(({ hasEnded }) => !hasEnded);
    }

    private async rest(): Promise<void> {
        for (const actor of this.actors) if (!actor.action) await actor.rest();
    }

    /** Lets one action happen. A sleeping process wakes up when the record has changed, or when no other process has anything to do. */
    private step(): void {
        const { actors, record } = this;
        for (const actor of actors) {
            if (actor.action!.label === SLEEP) actor.asleepSince ??= record.version;
        }
        const awake = actors.filter(({ asleepSince }) => asleepSince !== record.version);
        const actor = this.random.oneOf(awake.length > 0 ? awake : actors)!;
        this.history.count("steps");
        if (actor.action!.label !== SLEEP)
            this.history.note(`${actor.name}: ${actor.action!.label}`);
        actor.act();
        for (const [member, hasStopped] of this.inTurn) {
            const isBack = hasStopped && this.database.isWhole(member);
            if (isBack || !this.record.members.includes(member)) this.inTurn.delete(member);
        }
    }

    private disturb(): void {
        const { database, faults } = this;
        const strikes = (share: number) =>
            this.random.chance(share) ? this.random.oneOf([...database.servers.keys()]) : undefined;
        const [crashed, stopped, emptied] = [faults.crash, faults.stop, faults.disk].map(strikes);
        if (stopped !== undefined) this.tellToStop(stopped);
        if (crashed !== undefined) {
            const agent = this.agents.get(crashed);
            if (agent?.action && this.random.chance(0.5)) agent.act(true);
            this.restart(crashed, "crashes");
        }
        if (emptied === undefined) return;
        const others = database.whole.filter(
            (member) =>
                member !== emptied && (faults.lastDisk ?? !this.record.leaving.includes(member)),
        );
        if (others.length === 0 && this.isKnown) return;
        const stayers = this.record.members.filter((member) => this.record.plan.includes(member));
        this.hasLostLastStayer ||= this.isKnown && !others.some((other) => stayers.includes(other));
        database.servers.get(emptied)!.disk = new Disk();
        this.restart(emptied, "loses its disk");
    }

    // --- pods ---------------------------------------------------------------------------------------------------------------------------

    private podOf(actor: Actor) {
        // A sleep is an action like any other, so the time stands still and no wait reaches its limit.
        const clock = {
            date: () => 0,
            now: this.history.clock.now,
            sleep: () => actor.do(SLEEP, () => undefined),
        };
        return podOf(actor, clock, (request) =>
            unreliably(this.random, this.faults.api, () => this.answer(request)),
        );
    }

    private memberOf(actor: Actor) {
        const plan = { member: actor.name, role: "", zone: "", disk: "", graceSeconds: 0, own: {} };
        const { disk } = this.database.servers.get(actor.name)!;
        return new Member(this.podOf(actor), plan, "", disk, new Disk());
    }

    private create(member: string): void {
        this.database.servers.set(member, { disk: new Disk(), runs: false, isClaimDeleted: false });
        this.api.put("statefulsets", member, { spec: { replicas: 1 } });
        this.admit(member);
    }

    private admit(member: string): void {
        if (member === this.planned.nowhere) return;
        const actor = new Actor(member);
        const { disk } = this.database.servers.get(member)!;
        const verbs: DataVerbs = {
            hasData: () => actor.do("has data?", () => disk.cluster !== undefined),
            clusterOfData: () => actor.do("whose data?", () => disk.cluster!),
            hasPrimary: () => Promise.resolve(true),
            emptyDisk: () =>
                actor.do("empty the disk", () => {
                    disk.cluster = undefined;
                    this.checkData();
                }),
        };
        const start = async () => {
            const { forms } = await awaitAdmission(this.memberOf(actor), verbs);
            await actor.do("start", () => this.database.start(member, forms));
        };
        this.agents.set(member, actor.start(start()));
    }

    private tellToStop(name: string): void {
        if (this.agents.get(name)?.hasEnded !== true) return;
        const actor = new Actor(name);
        const member = this.memberOf(actor);
        const takingPart = () => actor.do("who takes part?", () => this.database.whole);
        const stop = async () => {
            member.noteStopping();
            if ((await awaitTurn(member, { takingPart })) === "has it") {
                const others = [...this.inTurn.keys()].filter((other) => other !== name);
                if (others.length > 0) {
                    this.history.fail(`${name} takes the turn while ${others.join()} has it`);
                }
                this.inTurn.set(name, false);
                this.history.count("turns");
            }
            await actor.do("stop", () => this.restart(name, "has stopped"));
        };
        this.history.note(`${name} is told to stop`);
        this.agents.set(name, actor.start(stop()));
    }

    private restart(member: string, why: string): void {
        const server = this.database.servers.get(member);
        if (!server) return;
        this.history.note(`${member} ${why}`);
        this.agents.get(member)?.kill();
        if (this.inTurn.has(member)) this.inTurn.set(member, true);
        if (server.isClaimDeleted) server.disk = new Disk();
        server.runs = server.isClaimDeleted = false;
        this.admit(member);
    }

    private deleteOthers(members: readonly string[]): void {
        for (const member of this.database.servers.keys()) {
            if (members.includes(member)) continue;
            this.history.note(`${member} is deleted`);
            this.agents.get(member)?.kill();
            this.database.servers.delete(member);
            if (this.database.inside.has(member)) {
                this.history.fail(`${member} is deleted while it takes part`);
            }
        }
    }

    // --- the job ------------------------------------------------------------------------------------------------------------------------

    private startJob(members: readonly string[], keys: Partial<MembershipPlan>): Actor {
        const actor = new Actor(`job ${members.join()}`);
        const mayLeave = [...new Set([...this.record.members, ...this.database.servers.keys()])];
        const first = members[0]!;
        const changes = {
            members,
            forms: first,
            primary: first,
            mayLeave,
            deletesClaims: true,
            ...keys,
        };
        const update = { field: "plan", value: members.join("+") } as const;
        const job = new Job(this.podOf(actor), membershipPlan({}, changes), update);
        this.jobs = [...this.jobs.filter(({ hasEnded }) => !hasEnded), actor];
        return actor.start(runMembership(job, this.verbsOf(actor, job)));
    }

    private verbsOf(actor: Actor, job: MembershipJob): MembershipVerbs {
        const { database } = this;
        const clusterOn = (member: string) => {
            const server = database.servers.get(member);
            this.isKnown ||= Boolean(server?.runs && server.disk.cluster);
            return server?.runs && server.disk.cluster;
        };
        return {
            leavesWithData: true,
            // The model's record is never deleted.
            findRunning: () => actor.do("find a running cluster", () => undefined),
            form: async (member) => ({
                clusterId: await job.await("", () => actor.do("formed?", () => clusterOn(member))),
                holders: [member],
            }),
            takesPart: (member) =>
                actor.do(`${member} takes part?`, () => database.isWhole(member)),
            hasJoined: (member) =>
                actor.do(`${member} has joined?`, () => database.isWhole(member)),
            listed: () => actor.do("list", () => [...database.inside]),
            shutOut: (member) =>
                actor.do(`shut ${member} out`, () => {
                    // The pod starts according to the current record, because a newer job may have let the member stay.
                    if (this.record.leaving.includes(member)) database.inside.delete(member);
                    this.restart(member, "is shut out");
                }),
            isOut: (member) =>
                actor.do(
                    `${member} is out?`,
                    () => !database.inside.has(member) && !database.servers.get(member)?.runs,
                ),
        };
    }

    // --- the API server -----------------------------------------------------------------------------------------------------------------

    private answer(request: Request): Response {
        const { kind, name, isDryRun } = request;
        if (kind === "pods") {
            const member = name.replace(/-0$/, "");
            if (!isDryRun) this.restart(member, "is restarted");
            const spec = member === this.planned.nowhere ? {} : { nodeName: "node-1" };
            return { status: 200, body: { metadata: {}, spec } };
        }
        if (kind === "persistentvolumeclaims") {
            if (request.method === "GET") return { status: 200, body: { metadata: { uid: name } } };
            const server = this.database.servers.get(name);
            if (this.database.inside.has(name) || server?.runs) {
                this.history.fail(`the claim of ${name} is deleted while it takes part`);
            }
            if (server) server.isClaimDeleted = true;
            this.checkData();
        }
        const response = this.api.answer(request);
        if (request.method !== "PATCH") return response;
        const { clusterId } = this.record;
        this.record = this.api.record;
        if (clusterId && clusterId !== this.record.clusterId) {
            this.history.fail(`the record's cluster ${clusterId} became another one`);
        }
        return response;
    }

    // --- promises -----------------------------------------------------------------------------------------------------------------------

    /** Applications write as soon as the record has a cluster. */
    private checkData(): void {
        if (this.record.clusterId && this.database.holders.length === 0) {
            this.history.fail("no disk has the data any more");
        }
    }

    private compare(planned: readonly string[]): void {
        const { record, database } = this;
        const sorted = (members: Iterable<string>) => [...members].sort().join();
        const found = {
            members: record.members,
            inside: database.inside,
            pods: database.servers.keys(),
        };
        for (const [what, members] of Object.entries(found)) {
            const names = sorted(members);
            if (names !== sorted(planned))
                this.history.fail(`${what}: ${names}, planned: ${sorted(planned)}`);
        }
        const returning = sorted(Object.keys(record.returning));
        if (returning !== "") this.history.fail(`still returning: ${returning}`);
    }
}
