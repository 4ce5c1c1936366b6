// One round of the agent: it looks, lets decide/ choose the steps, and takes them.

import { isDeepStrictEqual } from "node:util";
import { spaceOf } from "../../../../pod/agent/disk";
import { hasNewPod } from "../../../../pod/agent/removal";
import { isConflict } from "../../../../pod/kubernetes";
import { type Log, messageOf, RoundLog } from "../../../../pod/log";
import { type ClusterRecord, EMPTY_RECORD, isFormed } from "../../../../pod/record";
import type { Problem } from "../../../../pod/report";
import type { Sql } from "../sql";
import { RECORD_SECONDS, ROUND_SECONDS } from "../plans";
import { bytesOf, logsOf, placeOf, serverOf } from "../queries";
import { isIn, lacksMajority, type Place, type Server } from "../state";
import { decideAsync } from "./decide/async";
import { decideInGroup } from "./decide/group";
import { othersOf } from "./decide/member";
import type { Memory, Seen, Survey } from "./decide/seen";
import { type Decision, NEEDS_SURVEY, type Outcome, type Step } from "./decide/steps";
import { markerOf, removeOldData, setMarker, withdraw } from "./disk";
import type { OwnServer } from "./own-server";
import { GIVES_PASSWORD, perform, type ServerStep } from "./perform";
import { Takeover } from "./takeover";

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
/** The time limit of another member's answer, in seconds. */
const SURVEY_SECONDS = 5;

export class Rounds {
    /** The record as a round has read or written it last. */
    public record: ClusterRecord | undefined;
    /** What the last decision has left to a person. */
    public problems: readonly Problem[] = [];
    private readonly log: RoundLog;
    private readonly takeover: Takeover;
    private memory: Memory = {};
    private askedAt = -Infinity;
    private givenPassword: string | undefined;
    /** The epoch since which the primary has its data. */
    private sourceSince: number | undefined;
    /** The server's place in the last round, if that round had nothing to do. */
    private resting: Place | undefined;

    public constructor(private readonly own: OwnServer) {
        this.log = new RoundLog(own.member.pod.log);
        this.takeover = new Takeover(own);
    }

    /** Runs a round. Resolves to the seconds until the next one. */
    public async next(): Promise<number> {
        const { name, plan } = this.own.member;
        const { isGroup } = plan.own;
        let pause = GLANCE_SECONDS;
        try {
            const sql = await this.own.held();
            if (!isGroup) pause = ROUND_SECONDS;
            const decision = await (isGroup ? this.inGroup(sql) : this.withoutGroup(sql));
            if (decision === undefined) return this.leadsAtRest ? ROUND_SECONDS : pause;
            this.memory = decision.memory;
            this.problems = problemsIn(decision, name);
            const isDone = await this.take(decision.steps, sql);
            this.log.endRound();
            if (this.awaitsHandover) return GLANCE_SECONDS;
            return isDone ? pause : Math.max(pause, FAILED_SECONDS);
        } catch (error) {
            this.resting = undefined;
            this.log.say(`waits for its server and the cluster record: ${messageOf(error)}`);
            this.log.endRound();
            return pause;
        }
    }

    /** Whether writes may soon wait for this agent: it hands over, or its member may be the successor. */
    private get awaitsHandover(): boolean {
        const { handover, primary } = this.record ?? EMPTY_RECORD;
        return handover !== "" && [primary, this.own.member.name].includes(handover);
    }

    /** Whether the server is a group's open primary. The agent of its successor writes the next address, so this one may look less often. */
    private get leadsAtRest(): boolean {
        return this.resting?.isReadOnly === false && this.takeover.isOver;
    }

    /** Resolves to `undefined` if nothing has changed. */
    private async inGroup(sql: Sql): Promise<Decision | undefined> {
        const { pod, name } = this.own.member;
        const glance = { now: pod.clock.now(), self: name, place: await placeOf(sql) };
        await this.takeover
            .look(sql, glance.place)
            .catch((error: unknown) =>
                this.log.say(`could not look for locks: ${messageOf(error)}`),
            );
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
        if (isIn(seen.place) && isIdle && isFormed(seen.record) && !lacksMajority(seen.place)) {
            this.resting = seen.place;
        }
        return decision;
    }

    private async withoutGroup(sql: Sql): Promise<Decision> {
        const seen = { ...(await this.look()), own: await serverOf(sql) };
        return this.decide(decideAsync, seen, sql);
    }

    private async look(): Promise<Seen> {
        const { member, servers } = this.own;
        const { pod, name: self, plan } = member;
        // Another Kubernetes cluster reaches the member by its load balancer.
        const address =
            pod.home === pod.local ? member.ip : await servers.addressOf(self).catch(() => "");
        const [space, marker] = await Promise.all([spaceOf(plan.disk), markerOf(plan.disk)]);
        this.askedAt = pod.clock.now();
        const record = (this.record = await member.readRecord());
        if (record.primary === self && (await withdraw(plan.disk, "copy-anew"))) {
            this.log.say(`${self} leads now: the request for a new copy is withdrawn`);
        }
        // A replica that was cut off during a failover and the move back has the same source. It compares its data like a new agent.
        const since = record.epoch?.members[record.primary];
        if (!plan.own.isGroup && since !== this.sourceSince) this.givenPassword = undefined;
        this.sourceSince = since;
        const hasNewPassword = pod.password("replication-password") !== this.givenPassword;
        const { isStopping } = member;
        const isReplaced = isStopping && (await hasNewPod(member));
        const stop = { isStopping, isReplaced };
        return {
            now: pod.clock.now(),
            self,
            address,
            record,
            space,
            marker,
            hasNewPassword,
            ...stop,
        };
    }

    private async decide<S extends Seen>(
        decide: (seen: S, memory: Memory) => Outcome,
        seen: S,
        sql: Sql,
    ): Promise<Decision> {
        const outcome = decide(seen, this.memory);
        if (outcome !== NEEDS_SURVEY) return outcome;
        const survey = await surveyOf(sql, this.own, seen.record, this.log.say);
        return decide({ ...seen, survey }, this.memory) as Decision;
    }

    /** Resolves to false if a step has failed. */
    private async take(steps: readonly Step[], looked: Sql): Promise<boolean> {
        for (const step of steps) {
            try {
                await this.takeOne(step, looked);
            } catch (error) {
                // Several agents write the record. The next round reads the new one.
                if (isConflict(error)) return true;
                this.log.say(`could not ${step.do}: ${messageOf(error)}`);
                return false;
            }
        }
        return true;
    }

    private async takeOne(step: Step, looked: Sql): Promise<void> {
        const { member } = this.own;
        if (step.do === "say")
            this.log.say(step.remedy ? `${step.text}. ${step.remedy}` : step.text);
        else if (step.do === "mark the disk") await setMarker(member.plan.disk, step.marker);
        else if (step.do === "restart") this.own.restart(step.because);
        else if (step.do === "write the record") {
            this.record = await member.writeRecord(this.record!, step.changes);
        } else await this.onServer(step, looked);
    }

    private async onServer(step: ServerStep, looked: Sql): Promise<void> {
        const { pod, plan } = this.own.member;
        // The kubelet may replace the file at any moment. With an older value here, the next round gives the password again.
        const password = pod.password("replication-password");
        // A copy is decided only after its donor has answered with the cluster's data.
        if (step.do === "copy") await removeOldData(plan.disk);
        await this.own.session(step.do === "copy" ? undefined : STATEMENT_SECONDS, async (sql) => {
            // A decision is about one process of the server. This fails if the server has restarted since, perhaps on an empty disk.
            await looked("DO 0");
            if (step.do === "open for writes" && pod.clock.now() - this.askedAt > RECORD_SECONDS) {
                throw new Error("the record that allows it is too old");
            }
            await perform(step, sql, this.own);
        });
        if (GIVES_PASSWORD.includes(step.do)) this.givenPassword = password;
    }
}

const problemsIn = ({ steps }: Decision, self: string): Problem[] =>
    steps.flatMap((step) => {
        if (step.do !== "say" || step.remedy === undefined) return [];
        const what = step.text.startsWith(self) ? step.text : `${self} ${step.text}`;
        return { what, remedy: step.remedy };
    });

/** Asks the own server, and then all others at once. */
async function surveyOf(
    sql: Sql,
    { member, servers }: OwnServer,
    record: ClusterRecord,
    say: Log,
): Promise<Survey> {
    const own = await serverOf(sql);
    const ask = async (other: Sql): Promise<Server> => ({
        ...(await serverOf(other)),
        ...(own.cluster === "" && { logBytes: bytesOf(await logsOf(other)) }),
    });
    const { answers, errors } = await servers.askAll(
        othersOf(record, member.name),
        ask,
        SURVEY_SECONDS,
    );
    for (const [name, error] of errors) {
        // A planned member may not exist yet.
        if (record.members.includes(name)) say(`${name} does not answer: ${messageOf(error)}`);
    }
    return { own, others: answers };
}
