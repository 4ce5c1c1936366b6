// One round of the agent: it looks, lets decide/ choose the steps, and takes them.

import { isDeepStrictEqual } from "node:util";
import { type HeldConnection, type Sql, withOwn } from "./connection";
import { decideAsync } from "./decide/async";
import { decideInGroup, isIn, lacksMajority } from "./decide/group";
import type { ClusterRecord } from "./decide/record";
import type { Memory, Place, Seen } from "./decide/seen";
import { type Decision, NEEDS_SURVEY, type Outcome, type Step } from "./decide/steps";
import { markerOf, removeOldData, restartServer, setMarker, spaceOf, withdraw } from "./files";
import { ConflictError, RecordClient } from "./kubernetes";
import { messageOf, RoundLog } from "./log";
import { GIVES_PASSWORD, perform, type ServerStep } from "./perform";
import { addressOf, now, passwordOf, type Pod } from "./pod";
import { placeOf, serverOf, surveyOf } from "./queries";

/**
 * The time between two looks at the server's place in its group, and between two attempts to reach a server that is down, in seconds. It
 * adds to the time without writes after a failover or a restart.
 */
const GLANCE_SECONDS = 0.3;
/** The time between two reads of the record while that place stays the same and nothing is to do, in seconds. */
const RESTING_SECONDS = 3;
/** The pause after a failed step, in seconds. A group may refuse a member for a long time. */
const FAILED_SECONDS = 1;
/** The time limit of a step's statements, in seconds, except for a copy. No round runs meanwhile. */
const STATEMENT_SECONDS = 180;

export class Rounds {
    /** The record as it was read or written last. */
    public record: ClusterRecord | undefined;
    public isStopping = false;
    private readonly log = new RoundLog();
    private readonly client: RecordClient;
    private readonly isRemote: boolean;
    private memory: Memory = {};
    private askedAt = -Infinity;
    private givenPassword: string | undefined;
    /** The server's place in the last round, if that round had nothing to do. */
    private resting: Place | undefined;

    public constructor(
        private readonly pod: Pod,
        private readonly held: HeldConnection,
    ) {
        const remote = RecordClient.remote(pod);
        this.client = remote ?? RecordClient.local(pod);
        this.isRemote = remote !== undefined;
    }

    /** Runs a round. Resolves to the seconds until the next one. */
    public async next(): Promise<number> {
        const { isGroup, interval } = this.pod;
        let pause = GLANCE_SECONDS;
        try {
            const sql = await this.held.open();
            if (!isGroup) pause = interval;
            const decision = await (isGroup ? this.inGroup(sql) : this.withoutGroup(sql));
            if (decision === undefined) return pause;
            this.memory = decision.memory;
            const isDone = await this.take(decision.steps, sql);
            this.log.endRound();
            return isDone ? pause : Math.max(pause, FAILED_SECONDS);
        } catch (error) {
            this.resting = undefined;
            this.log.say(`waits for its server and the cluster record: ${messageOf(error)}`);
            this.log.endRound();
            return pause;
        }
    }

    /** Resolves to `undefined` if nothing has changed. */
    private async inGroup(sql: Sql): Promise<Decision | undefined> {
        const glance = { now: now(), self: this.pod.member, place: await placeOf(sql) };
        const isRecent = glance.now - this.askedAt < RESTING_SECONDS;
        if (isRecent && isDeepStrictEqual(glance.place, this.resting)) return undefined;
        this.resting = undefined;
        if (lacksMajority(glance.place)) return decideInGroup(glance, this.memory) as Decision;
        // The next loss of the majority must get its full time, also if the record cannot be read now.
        this.memory = { ...this.memory, withoutMajoritySince: undefined };
        // A write must not rest on a place that is older than the record.
        const seen = { ...(await this.look()), place: await placeOf(sql) };
        const decision = await this.decide(decideInGroup, seen, sql);
        const isIdle = decision.steps.every((step) => step.do === "say");
        if (
            isIn(seen.place) &&
            isIdle &&
            seen.record.cluster !== "" &&
            !lacksMajority(seen.place)
        ) {
            this.resting = seen.place;
        }
        return decision;
    }

    private async withoutGroup(sql: Sql): Promise<Decision> {
        const seen = { ...(await this.look()), own: await serverOf(sql, this.pod) };
        return this.decide(decideAsync, seen, sql);
    }

    private async look(): Promise<Seen> {
        const { pod } = this;
        // Another Kubernetes cluster reaches the member by its load balancer.
        const address = this.isRemote ? await addressOf(pod, pod.member).catch(() => "") : pod.ip;
        const [space, marker] = await Promise.all([spaceOf(pod), markerOf(pod)]);
        this.askedAt = now();
        const record = (this.record = await this.client.read());
        if (record.primary === pod.member && (await withdraw(pod, "copy-anew"))) {
            this.log.say(`${pod.member} leads now: the request for a new copy is withdrawn`);
        }
        const hasNewPassword = passwordOf(pod, "replication") !== this.givenPassword;
        const { isStopping } = this;
        const self = pod.member;
        return { now: now(), self, address, record, space, marker, hasNewPassword, isStopping };
    }

    private async decide<S extends Seen>(
        decide: (seen: S, memory: Memory) => Outcome,
        seen: S,
        sql: Sql,
    ): Promise<Decision> {
        const outcome = decide(seen, this.memory);
        if (outcome !== NEEDS_SURVEY) return outcome;
        const survey = await surveyOf(sql, this.pod, seen.record, this.log.say);
        return decide({ ...seen, survey }, this.memory) as Decision;
    }

    /** Resolves to false if a step has failed. */
    private async take(steps: readonly Step[], looked: Sql): Promise<boolean> {
        for (const step of steps) {
            try {
                await this.takeOne(step, looked);
            } catch (error) {
                // Several agents write the record. The next round reads the new one.
                if (error instanceof ConflictError) return true;
                this.log.say(`could not ${step.do}: ${messageOf(error)}`);
                return false;
            }
        }
        return true;
    }

    private async takeOne(step: Step, looked: Sql): Promise<void> {
        const { pod } = this;
        if (step.do === "say") this.log.say(step.text);
        else if (step.do === "mark the disk") await setMarker(pod, step.marker);
        else if (step.do === "restart") restartServer(pod, step.because);
        else if (step.do === "write the record") {
            this.record = await this.client.write(this.record!, step.changes);
        } else await this.onServer(step, looked);
    }

    private async onServer(step: ServerStep, looked: Sql): Promise<void> {
        const { pod } = this;
        const passwords = {
            replication: passwordOf(pod, "replication"),
            clone: passwordOf(pod, "clone"),
        };
        // A copy is decided only after its donor has answered with the cluster's data.
        if (step.do === "copy") await removeOldData(pod);
        await withOwn(pod, async (sql) => {
            // A decision is about one process of the server. This fails if the server has restarted since, perhaps on an empty disk.
            await looked("DO 0");
            // The membership job and the preStop hook wait for two intervals and a second before they rely on a change of the record.
            if (step.do === "open for writes" && now() - this.askedAt > 2 * pod.interval) {
                throw new Error("the record that allows it is too old");
            }
            const limited: Sql = (statement, seconds = STATEMENT_SECONDS) =>
                sql(statement, seconds);
            await perform(step, step.do === "copy" ? sql : limited, pod, passwords);
        });
        if (GIVES_PASSWORD.includes(step.do)) this.givenPassword = passwords.replication;
    }
}
