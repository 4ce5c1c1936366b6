// One history of a cluster's disks: people take snapshots and put them back, lose the record, and adopt any members. The real procedure,
// adoption, admission and stamps run in it, one action at a time.
import { awaitAdmission } from "../../../components/pod/agent/admission.js";
import { tendStamp } from "../../../components/pod/agent/counting.js";
import { Member } from "../../../components/pod/agent/member.js";
import type { DataVerbs } from "../../../components/pod/agent/verbs.js";
import { findOnDisks, refuseUnlessAdopted } from "../../../components/pod/jobs/adoption.js";
import { giveUpDisks } from "../../../components/pod/jobs/epochs.js";
import { givenUpBy, isAllowed, Job } from "../../../components/pod/jobs/job.js";
import { runMembership } from "../../../components/pod/jobs/procedure.js";
import type { MembershipJob, MembershipVerbs } from "../../../components/pod/jobs/verbs.js";
import type { Request, Response } from "../../../components/pod/kubernetes.js";
import { messageOf, Refused } from "../../../components/pod/log.js";
import type { Tools } from "../../../components/pod/pod.js";
import { isFormed, without } from "../../../components/pod/record.js";
import { type RecordValues, TestApi } from "../../unit/pod/api.js";
import { membershipPlan } from "../../unit/pod/scene.js";
import type { History } from "../driver/history.js";
import type { Random } from "../driver/random.js";
import { Actor, podOf, SLEEP, unreliably } from "./actor.js";
import { Disk } from "./database.js";
import { Replicas, Volume } from "./replicas.js";

/** What happens between two updates. */
export type Move =
    | "snapshot a disk"
    | "put it back"
    | "lose a disk"
    | "lose the record"
    | "adopt any subset"
    | "adopt all members"
    | "move all volumes"
    | "plan other members"
    | "lose a machine"
    | "bring machines back"
    | "give up lost machines";

export interface Rules {
    /** They are chosen by chance. */
    readonly moves: readonly Move[];
    /** The moves before each of the first updates. They lead to a state that chance seldom reaches. */
    readonly opening?: readonly (readonly Move[])[];
    /** The share of steps at which a job dies, a pod crashes, or the API server does not answer. */
    readonly faults: number;
    /** Whether the cluster begins without stamps. Each pod that starts later may be of this release or of the earlier one. */
    readonly isOld?: true;
    /** Whether every update follows one move, and must succeed. */
    readonly mustOpen?: true;
}

const NAMES = ["a", "b", "c", "d", "e"];
/** In seconds. A process's time passes only by its own sleeps, so each wait may end early for the others. */
const TIMEOUT = 12;
const MOST_STEPS = 20_000;

export class World {
    private readonly random: Random;
    private readonly database: Replicas;
    private readonly api = new TestApi();
    private record = this.api.record;
    private members = ["a", "b", "c"];
    private adopt = false;
    private givenUp: string[] = [];
    /** Members that have a StatefulSet -> their agent. */
    private readonly pods = new Map<string, Actor | undefined>();
    private readonly lostMachines = new Set<string>();
    private readonly snapshots = new Map<string, Volume>();
    /** Volumes for which `trust-disk` is still to be run. */
    private readonly trusted = new Set<Volume>();
    private readonly upgraded = new Set<string>();
    private job: Actor | undefined;
    /** Whether the first update has succeeded. Applications get their login then. */
    private isInUse = false;
    private faults = 0;
    private steps = 0;
    /** Counts the changes that may end a wait. */
    private changes = 0;

    public constructor(
        private readonly history: History,
        private readonly rules: Rules,
    ) {
        this.random = history.random;
        this.database = new Replicas(history);
    }

    public async run(): Promise<void> {
        const { random, rules } = this;
        await this.update(true);
        this.isInUse = true;
        const { clusterId, members, planned } = this.record;
        if (rules.isOld) this.replaceRecord({ clusterId, members, planned });
        this.faults = rules.faults;
        this.database.write();
        const some = () =>
            Array.from({ length: rules.mustOpen ? 1 : random.between(1, 4) }, () =>
                random.oneOf(rules.moves)!,
            );
        for (const moves of [
            ...(rules.opening ?? []),
            ...Array.from({ length: random.between(2, 5) }, some),
        ]) {
            for (const move of moves) {
                await this.move(move);
                await this.idle();
            }
            await this.update(rules.mustOpen === true);
        }
        await this.move("bring machines back");
        await this.idle();
    }

    // --- what people do -----------------------------------------------------------------------------------------------------------------

    private async move(move: Move): Promise<void> {
        const { random, database, snapshots } = this;
        const { volumes } = database;
        const member =
            random.oneOf(move === "put it back" ? [...snapshots.keys()] : this.members) ?? "";
        const subset = () => {
            const some = NAMES.filter((each) =>
                random.chance(this.members.includes(each) ? 0.75 : 0.3),
            );
            return some.length > 0 ? some : [member];
        };
        await this.rest();
        this.history.note(`MOVE ${move} (${member})`);
        switch (move) {
            case "snapshot a disk":
                // A copy of a disk without a stamp is not recognized. docs/limits.md says so.
                if (volumes.get(member)?.has("quorum-stamp"))
                    snapshots.set(member, volumes.get(member)!.snapshot(""));
                return;
            case "put it back":
                if (!snapshots.has(member)) return;
                this.history.count("snapshots put back");
                this.mount(
                    member,
                    Object.assign(snapshots.get(member)!.snapshot(this.newId()), {
                        isOlder: true,
                    }),
                );
                return;
            case "lose a disk":
                this.mount(
                    member,
                    new Volume(
                        random.chance(0.5)
                            ? this.newId()
                            : (volumes.get(member)?.id ?? this.newId()),
                    ),
                );
                return;
            case "move all volumes":
                for (const each of this.pods.keys()) this.kill(each);
                for (const volume of volumes.values()) volume.id = this.newId();
                if (this.rules.mustOpen ?? random.chance(0.8)) this.trustExactCopies();
                for (const each of this.pods.keys()) this.restart(each);
                return;
            case "lose the record":
                this.replaceRecord({ wasFormed: true });
                return;
            case "adopt any subset":
            case "adopt all members":
                for (const each of this.pods.keys()) this.kill(each);
                this.pods.clear();
                this.replaceRecord({});
                this.adopt = true;
                if (move === "adopt any subset") this.members = subset();
                return;
            case "plan other members":
                this.members = subset();
                return;
            case "lose a machine":
                this.lostMachines.add(member);
                this.kill(member);
                return;
            case "bring machines back":
                this.givenUp = [];
                for (const each of this.lostMachines)
                    if (this.lostMachines.delete(each)) this.restart(each);
                return;
            case "give up lost machines":
                this.givenUp = [...this.lostMachines];
                for (const each of this.givenUp)
                    Object.assign(volumes.get(each) ?? {}, { isGivenUp: true });
                database.forgive();
                return;
        }
    }

    /** Acts like a person who runs `trust-disk`, and is right about it. */
    private trustExactCopies(): void {
        const { voters, volumes } = this.database;
        for (const volume of [...voters].flatMap((member) => volumes.get(member) ?? []))
            if (!volume.isOlder && !volume.isGivenUp) this.trusted.add(volume);
    }

    private newId(): string {
        return `volume-${this.random.between(0, 1e9)}`;
    }

    private mount(member: string, volume: Volume): void {
        this.kill(member);
        this.database.volumes.set(member, volume);
        if (this.givenUp.length > 0) this.database.forgive();
        this.restart(member);
    }

    private replaceRecord(values: RecordValues): void {
        this.api.remove("endpointslices", "orders-write");
        this.api.put("endpointslices", "orders-write");
        this.api.setRecord(values);
        this.noteRecord();
    }

    /** Acts like Pulumi: creates pods, runs the job, and deletes removed members after its success. */
    private async update(mustSucceed: boolean): Promise<void> {
        const { members, adopt, givenUp, history, database } = this;
        const wasFormed = isFormed(this.record);
        history.note(
            `pulumi up ${members.join()}${adopt ? ", adopt" : ""}, failover:${givenUp.join()}`,
        );
        for (const member of without(members, ...this.pods.keys())) {
            if (!database.volumes.has(member))
                database.volumes.set(member, new Volume(this.newId()));
            this.pods.set(member, undefined);
            this.restart(member);
        }
        const actor = (this.job = new Actor("job"));
        const first = members[0]!;
        const keys = { members, forms: first, primary: first, adopt, givenUp, mayLeave: NAMES };
        const plan = membershipPlan({}, { ...keys, timeout: mustSucceed ? 10 * TIMEOUT : TIMEOUT });
        const job = new Job(this.podOf(actor), plan);
        actor.start(runMembership(job, this.verbsOf(actor, job)));
        for (;;) {
            await this.rest();
            if (actor.hasEnded) break;
            if (!mustSucceed && this.random.chance(this.faults / 2)) {
                history.note("the job dies");
                actor.act(true);
                return;
            }
            await this.step();
        }
        if (actor.failure !== undefined) {
            const said = `the job fails: ${messageOf(actor.failure)}`;
            history.note(said);
            history.count("refusals");
            if (
                mustSucceed ||
                !(actor.failure instanceof Refused || said.includes("could not be written"))
            )
                history.fail(said);
            return;
        }
        if (!wasFormed && (adopt || this.record.wasFormed)) history.count("clusters found again");
        [this.adopt, this.givenUp] = [false, []];
        for (const member of without([...this.pods.keys()], ...members)) {
            this.kill(member);
            this.pods.delete(member);
            // The driver `local` leaves the directory.
            if (this.random.chance(0.4)) database.volumes.delete(member);
        }
    }

    // --- time ---------------------------------------------------------------------------------------------------------------------------

    private get actors(): Actor[] {
        return [...this.pods.values(), this.job].filter(
            (each): each is Actor => each?.hasEnded === false,
        );
    }

    private get awake(): Actor[] {
        const { actors } = this;
        for (const actor of actors)
            if (actor.action!.label === SLEEP) actor.asleepSince ??= `${this.changes}`;
        return actors.filter(({ asleepSince }) => asleepSince !== `${this.changes}`);
    }

    private async rest(): Promise<void> {
        for (const actor of this.actors) if (!actor.action) await actor.rest();
    }

    /** The time without an update. It may end before the agents have noticed anything. */
    private async idle(): Promise<void> {
        for (let steps = this.random.between(0, 60); steps > 0; steps--) {
            await this.rest();
            if (this.awake.length > 0) await this.step();
        }
        for (let writes = this.random.between(0, 3); writes > 0; writes--) this.database.write();
    }

    /** Lets one action happen. A sleeping process wakes up after a change, or when no other one has anything to do. */
    private async step(): Promise<void> {
        const { random } = this;
        if (this.isInUse && random.chance(0.05)) this.database.write();
        if (random.chance(this.faults)) this.restart(random.oneOf([...this.pods.keys()]) ?? "");
        await this.rest();
        const { awake, job } = this;
        const actor =
            random.oneOf(awake) ??
            (job?.hasEnded === false && random.chance(0.8) ? job : random.oneOf(this.actors));
        const label = actor?.action!.label;
        if ((this.steps += 1) > MOST_STEPS) throw new Error("a process does not come to rest");
        this.history.count("steps");
        if (label !== SLEEP && !label?.startsWith("GET"))
            this.history.note(`${actor?.name}: ${label?.slice(0, 400)}`);
        actor?.act();
    }

    // --- pods ---------------------------------------------------------------------------------------------------------------------------

    private podOf(actor: Actor, tools?: Tools) {
        let now = 0;
        const clock = {
            now: () => now,
            date: () => this.steps * 1000,
            sleep: (seconds: number) => actor.do(SLEEP, () => void (now += seconds)),
        };
        const answer = (request: Request) =>
            unreliably(this.random, this.faults, () => this.answer(request));
        return podOf(actor, clock, answer, tools);
    }

    private kill(member: string): void {
        this.pods.get(member)?.kill();
        this.database.stop(member);
        this.changes += 1;
    }

    private restart(name: string): void {
        const { database, rules, upgraded } = this;
        if (!this.pods.has(name) || this.lostMachines.has(name)) return;
        this.kill(name);
        this.history.note(`${name} restarts`);
        if (!rules.isOld || (this.isInUse && this.random.chance(0.5))) upgraded.add(name);
        const volume = database.volumes.get(name)!;
        const agent = new Actor(name);
        const stopsServer = { run: () => agent.do("stop the server", () => this.restart(name)) };
        const plan = { member: name, role: "", zone: "", disk: "", graceSeconds: 0, own: {} };
        const member = new Member(
            this.podOf(agent, stopsServer as unknown as Tools),
            plan,
            "",
            volume,
            new Disk(),
        );
        // An agent of an earlier release neither reads nor writes a stamp.
        const none = {
            read: () => false,
            update: (record: unknown) => record,
            flawIn: () => undefined,
        };
        if (!upgraded.has(name)) Object.assign(member, { stamp: none });
        const verbs: DataVerbs = {
            hasData: () => Promise.resolve(volume.cluster !== undefined),
            clusterOfData: () => Promise.resolve(volume.cluster!),
            hasPrimary: () => agent.do("GET leader", () => database.leader !== undefined),
            mayCopy: async () => {
                if (await agent.do("GET leader", () => database.leader)) return true;
                return member.waitBecause("no leader").then(() => false);
            },
            emptyDisk: () =>
                agent.do("empty the disk", () => {
                    if (volume.cluster) this.history.count("disks replaced");
                    volume.empty();
                }),
        };
        const run = async () => {
            while (this.trusted.has(volume) && volume.has("quorum-stamp") && !volume.isGivenUp)
                await member.stamp.trust().then(() => this.trusted.delete(volume), String);
            const { forms } = await awaitAdmission(member, verbs);
            await agent.do("start", () => {
                database.start(name, forms);
                this.changes += 1;
            });
            const view = () =>
                Promise.resolve({
                    server: {
                        counts: database.present.includes(name),
                        acceptsWrites: true,
                        quorum: 0,
                    },
                });
            while (upgraded.has(name)) {
                await tendStamp(member, { view }).catch(() => undefined);
                await member.pod.clock.sleep(5);
            }
        };
        this.pods.set(name, agent.start(run()));
    }

    private verbsOf(actor: Actor, job: MembershipJob): MembershipVerbs {
        const { database } = this;
        const clusterOn = (member = "") =>
            database.running.has(member) && database.volumes.get(member)!.cluster;
        const takesPart = (member: string) =>
            actor.do(
                `GET ${member}`,
                () => database.leader !== undefined && database.present.includes(member),
            );
        const changing = (label: string, change: () => void) =>
            actor.do(label, () => {
                change();
                this.changes += 1;
            });
        return {
            findRunning: async () => {
                const running = await actor.do("find a running cluster", () => {
                    const clusterId = clusterOn(database.leader);
                    return clusterId && { clusterId, holders: [...database.voters] };
                });
                return running || findOnDisks(job);
            },
            form: async (member) => {
                const clusterId = await job.await("not formed", async () => {
                    const { found } = await job.lookAtRecord();
                    return found[member] || clusterOn(member);
                });
                if (job.record.found[member]) await refuseUnlessAdopted(job, member, clusterId);
                return { clusterId, holders: [member] };
            },
            gather: async () => {
                if (
                    await job.waitUpTo(5, "no leader", () =>
                        actor.do("GET leader", () => database.leader),
                    )
                )
                    return;
                const lost = givenUpBy(job).filter((member) => database.voters.has(member));
                if (!isAllowed(givenUpBy(job), ...lost) || lost.length === database.voters.size)
                    return;
                await giveUpDisks(job, lost);
                await changing(`go on without ${lost.join()}`, () => {
                    for (const member of lost) database.voters.delete(member);
                    database.comparesAll = true;
                    database.react();
                    this.history.count("failovers");
                });
            },
            takesPart,
            hasJoined: takesPart,
            listed: () => actor.do("list", () => [...database.voters]),
            shutOut: (member) =>
                changing(`shut ${member} out`, () => {
                    database.remove(member, job.plan.members);
                    this.restart(member);
                }),
            isOut: (member) => actor.do(`GET ${member}`, () => !database.voters.has(member)),
        };
    }

    private answer(request: Request): Response {
        const { kind, name } = request;
        if (kind === "pods") {
            if (!request.isDryRun) this.restart(name.replace(/-0$/, ""));
            return { status: 200, body: { metadata: {}, spec: { nodeName: "node" } } };
        }
        if (kind === "persistentvolumeclaims")
            return {
                status: 200,
                body: { metadata: { uid: this.database.volumes.get(name)!.id } },
            };
        const response = this.api.answer(request);
        if (request.method === "PATCH") this.noteRecord();
        return response;
    }

    /** A cluster that does not run takes its voters from a new record. */
    private noteRecord(): void {
        const { database } = this;
        const before = this.record;
        this.record = this.api.record;
        this.changes += 1;
        if (isFormed(before) || !isFormed(this.record) || database.leader !== undefined) return;
        database.voters = new Set(this.record.members);
        database.comparesAll = true;
        database.react();
    }
}
