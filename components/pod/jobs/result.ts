// The last job of an update. It compares the running members with what the update has asked for, and fails with a sentence for each
// difference. Earlier jobs do not fail for these, because one user or one member must not keep the Secrets from everybody else.

import { messageOf, Refused } from "../log";
import { without } from "../record";
import { type Report, STALE_SECONDS } from "../report";
import { pauseAfter } from "../wait";
import { listOf, missedMembers, readPasswords } from "./users";
import type { ResultJob, ResultVerbs, UsersVerbs } from "./verbs";

/** How long a difference may last, in seconds. A replica and the pooler get a change within that time. */
const PATIENCE_SECONDS = 20;

export async function compareResult(job: ResultJob, users: UsersVerbs, verbs: ResultVerbs) {
    const { plan, pod } = job;
    await job.readRecord();
    const missed = plan.managesUsers ? await missedMembers(job, users) : [];
    const passwords = {
        ...(plan.isOpen && { [pod.cluster.database]: pod.password("app-password") }),
        ...(plan.hasUsers && (await readPasswords(job))),
    };
    await job.step("compare the members with the configuration");
    const comparison = new Comparison(job, users, verbs, passwords);
    let unmet = await comparison.differences();
    const end = job.age + Math.min(PATIENCE_SECONDS, plan.timeout);
    while (unmet.length > 0 && job.age < end) {
        await pod.clock.sleep(pauseAfter(job.age));
        unmet = await comparison.differences();
    }
    if (missed.length + unmet.length > 0) {
        throw new Refused(
            `the result of this update does not hold. ${[...missed, ...unmet].join(". ")}. Then run pulumi up again.`,
        );
    }
    job.log(`done: ${comparison.summary().join(". ")}.`);
}

/** It can be repeated, and then leaves out the logins that have succeeded. */
class Comparison {
    /** Member or Service -> the users that have not logged in there yet. */
    private readonly waiting = new Map<string, readonly string[]>();
    private readonly shutOut = new Set<string>();
    private absent: string[] = [];

    public constructor(
        private readonly job: ResultJob,
        private readonly users: UsersVerbs,
        private readonly verbs: ResultVerbs,
        private readonly passwords: Readonly<Record<string, string>>,
    ) {}

    /** A sentence and its remedy for each difference. */
    public async differences(): Promise<string[]> {
        const { job, verbs } = this;
        const { members } = await job.readRecord();
        this.absent = [];
        const ofMembers = await Promise.all(members.map((member) => this.ofMember(member)));
        if (this.absent.length === members.length)
            return ["No member is ready. quorum status says what to repair"];
        const ofData = await verbs
            .data?.()
            .catch((error: unknown) => [silence("The primary", error)]);
        const refusals = ofMembers.flatMap(({ refusal }) => refusal ?? []);
        const remedy =
            "If somebody has changed a password, raise quorum:credentials.rotate. Otherwise see quorum status";
        const ofLogins = refusals.length > 0 ? [...refusals, remedy] : [];
        return [
            ...ofMembers.flatMap(({ others }) => others),
            ...ofLogins,
            ...(await this.ofPooler()),
            ...(ofData ?? []),
        ];
    }

    public summary(): string[] {
        const { plan, record } = this.job;
        const accepted = without(Object.keys(this.passwords), ...this.shutOut).sort();
        const results = [
            ...(plan.settings === undefined ? [] : ["the settings are in force"]),
            ...(accepted.length > 0
                ? [`the passwords of these users are accepted: ${listOf(accepted)}`]
                : []),
        ];
        const compared = without(record.members, ...this.absent).join(", ");
        return [
            `compared ${compared}${results.length > 0 ? `: ${results.join(", and ")}` : ""}`,
            ...(this.absent.length > 0
                ? [`Not compared, because down or not ready: ${this.absent.toSorted().join(", ")}`]
                : []),
            ...(this.shutOut.size > 0
                ? [`Locked by an administrator, and left so: ${listOf([...this.shutOut].sort())}`]
                : []),
        ];
    }

    /** A member without clients may be silent, or lack a password: it gets every change before it is ready again. */
    private async ofMember(
        member: string,
    ): Promise<{ others: readonly string[]; refusal?: readonly string[] }> {
        const { job, users, verbs } = this;
        const excused = async (sentence: string) => {
            if (!(await isAbsent(job, member))) return [sentence];
            this.absent.push(member);
            return [];
        };
        let settings: readonly string[];
        try {
            settings = await verbs.settings(member);
        } catch (error) {
            return { others: await excused(silence(member, error)) };
        }
        const refusal = await this.logInAt(member, Object.keys(this.passwords), (user, password) =>
            users.logIn(user, password, member),
        );
        return { others: settings, refusal: refusal ? await excused(refusal) : [] };
    }

    private async ofPooler(): Promise<string[]> {
        const { plan, pod } = this.job;
        const { name, namespace } = pod.cluster;
        const refusal = await this.logInAt(
            "the pooler",
            Object.keys(plan.pooled),
            (user, password) => this.verbs.logInAtPooler!(user, password, plan.pooled[user]!),
        );
        const remedy = `See its log: kubectl --namespace ${namespace} logs deployment/${name}-pooler --all-containers`;
        return refusal ? [`${refusal}. ${remedy}`] : [];
    }

    /** Resolves to a sentence about the users that cannot log in, if there are any. */
    private async logInAt(
        place: string,
        all: readonly string[],
        logIn: (user: string, password: string) => Promise<void>,
    ): Promise<string | undefined> {
        const refused: string[] = [];
        let cause = "";
        for (const user of this.waiting.get(place) ?? all) {
            try {
                if (!this.shutOut.has(user)) await logIn(user, this.passwords[user]!);
            } catch (error) {
                if (await this.users.isShutOut(user).catch(() => false)) {
                    this.shutOut.add(user);
                } else {
                    refused.push(user);
                    cause ||= messageOf(error);
                }
            }
        }
        this.waiting.set(place, refused);
        return refused.length === 0
            ? undefined
            : `These users cannot log in at ${place} with the password in their Secret: ${listOf(refused)} (${cause})`;
    }
}

const silence = (who: string, error: unknown): string =>
    `${who} cannot be compared (${messageOf(error)}). quorum status says what to repair`;

/** Whether the member's own agent says that it has no clients, or has fallen silent. Without a report it is false. */
async function isAbsent({ pod: { home, names } }: ResultJob, member: string): Promise<boolean> {
    try {
        const { data } = await home.get("configmaps", names.reports);
        const { at, server } = JSON.parse(data![member]!) as Report;
        const isStale = home.date().getTime() - Date.parse(at) > STALE_SECONDS * 1000;
        return isStale || !server || server.unready !== undefined;
    } catch {
        return false;
    }
}
