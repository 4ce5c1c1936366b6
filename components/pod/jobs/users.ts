// The two jobs for `databases` and `users`. The first creates databases, and gives and takes rights. The second sets passwords. So
// nothing that a database's owner can disturb lies between a rotation and the Secrets of other users. The exception is a user that an
// administrator has dropped: the second job sets that one up again.
//
// They give an account only what is new in their plan, so a lock or a REVOKE by an administrator stays. The last job of an update checks
// their result (result.ts).
//
// The jobs keep no state outside of the database. A note for each account says what the account was given. So the first job finds the users
// that it must lock also after an interruption, and in the data of a restore or of an earlier stack.

import { ACCESS_LEVELS } from "../../specification/rights";
import { decoded } from "../kubernetes";
import { keepSecret, messageOf, Refused } from "../log";
import { MANAGED } from "../notes";
import { type Account, KINE_USER } from "../plans";
import { union, without } from "../record";
import type { Job } from "./job";
import type { UsersJob, UsersVerbs } from "./verbs";

/** The account existed before, and may have any right. */
const UNKNOWN = "unknown";
/** A job has locked the account. Later jobs end no session of it, because its routines run under its name for other users. */
const LOCKED = "locked";
/** The account may not have the rights in its note yet. */
const GRANTING = "granting";
/** Begins a word that says that the account's sessions must still be ended. */
const DISCONNECT = "disconnect:";
/** Begins a word with the UID of the cluster record for which a job has set the account's password. */
const PASSWORD = "password:";

/** What an engine gives as the note of an account that has replaced a managed one. That account is then locked, or taken over. */
export const NOTE_OF_ANOTHER = `${MANAGED} ${UNKNOWN}`;

/** How long a step may fail while a primary runs, in seconds. A failover takes less. */
const STEP_SECONDS = 60;
/** How long a member may take to get a change from the primary, in seconds. */
const REPLICATION_SECONDS = 30;

/** The words for what a user may do. A level of access includes the lower ones, so a higher level takes nothing away. */
const rightsOf = ({ access, rights }: Account): string[] => [
    ...Object.entries(access).flatMap(([database, level]) =>
        ACCESS_LEVELS.slice(0, ACCESS_LEVELS.indexOf(level) + 1).map(
            (each) => `${database}=${each}`,
        ),
    ),
    ...rights,
];

/** The user with only those rights that a note has too, at the same level. */
function unchangedPart({ name, access, rights }: Account, words: readonly string[]): Account {
    const levelIn = (database: string) =>
        ACCESS_LEVELS.findLast((level) => words.includes(`${database}=${level}`));
    const same = Object.entries(access).filter(([database, level]) => level === levelIn(database));
    return {
        name,
        access: Object.fromEntries(same),
        rights: rights.filter((right) => words.includes(right)),
    };
}

const wordsIn = (note = ""): string[] | undefined =>
    note.startsWith(MANAGED) ? note.slice(MANAGED.length).split(" ").filter(Boolean) : undefined;

const withoutAny = (words: readonly string[], beginning: string): string[] =>
    words.filter((word) => !word.startsWith(beginning));

/** The most names in one line of the log. */
const MAX_NAMED = 20;

export const listOf = (names: readonly string[]): string =>
    (names.slice(0, MAX_NAMED).join(", ") || "none") +
    (names.length > MAX_NAMED ? ` and ${names.length - MAX_NAMED} more` : "");

export async function giveRights(job: UsersJob, verbs: UsersVerbs): Promise<void> {
    const { users, databases } = job.plan;
    const accounts = await Accounts.read(job, verbs);
    const names = users.map(({ name }) => name);
    const removed = without(accounts.managed, ...names);

    await accounts.lock([...removed, ...names.filter((name) => accounts.isForeign(name))]);
    // No rotation changes its password any more.
    if (
        !job.plan.hasKine &&
        (await accounts.attempt("the users cannot be listed", async () =>
            verbs.isKines?.(KINE_USER),
        ))
    ) {
        await accounts.attempt(`user ${KINE_USER} cannot be locked`, () => verbs.lock(KINE_USER));
        removed.push(KINE_USER);
    }
    for (const { name } of databases) await accounts.createDatabase(name, users);
    await accounts.giveRights(users);
    const remarks: string[] = [];
    for (const database of databases) {
        const left = await accounts.attempt(
            `database ${database.name} cannot be prepared`,
            async () => verbs.prepareDatabase?.(database),
        );
        remarks.push(...(left ?? []));
    }
    remarks.push(...((await verbs.finish?.()) ?? []));
    const { revoked } = accounts;
    const complete = without(names, ...revoked);
    const results = [
        names.length > 0
            ? `these users have their rights: ${listOf(complete)}`
            : "there are no further users to create",
        ...(revoked.length > 0
            ? [`An administrator has revoked rights of these, which stays so: ${listOf(revoked)}`]
            : []),
        ...(removed.length > 0 ? [`These are locked: ${listOf(removed)}`] : []),
        ...remarks,
    ];
    job.log(`done: ${results.join(". ")}.`);
}

/**
 * Sets the passwords. It does not log in: a user can change its own password at once, and that must not keep the Secrets from the others,
 * whose previous passwords may have ended.
 */
export async function givePasswords(job: UsersJob, verbs: UsersVerbs): Promise<void> {
    const names = job.plan.users.map(({ name }) => name);
    const passwords = await readPasswords(job, names);
    const accounts = await Accounts.read(job, verbs);
    await accounts.restore(job.plan);
    await accounts.setPasswords(passwords);
    job.log(`done: these users have their passwords: ${listOf(names)}.`);
}

/** Ends the sessions that earlier jobs have left. Resolves to a sentence with a remedy for each member that may still have some. */
export async function missedMembers(job: Job, verbs: UsersVerbs): Promise<string[]> {
    const accounts = await Accounts.read(job, verbs);
    return accounts.disconnect(accounts.due(accounts.managed));
}

/** Reads the Secret itself, because a mounted copy may be out of date. Default: the passwords of all users that it has. */
export async function readPasswords(
    job: Job,
    users?: readonly string[],
): Promise<Record<string, string>> {
    const { home, names } = job.pod;
    const secret = await job.retry(`Secret ${names.users} cannot be read`, () =>
        home.find("secrets", names.users),
    );
    const values = secret ? decoded(secret) : {};
    await job.readRecord();
    const missing = (what: string) =>
        new Refused(
            `Secret ${names.users} ${what}. Nothing was changed; pulumi up --refresh writes it again.`,
        );
    if (!secret) throw missing("is missing");
    const passwordOf = (user: string) => {
        const password = values[user];
        if (password) return keepSecret(password);
        throw missing(`lacks the password of ${user}`);
    };
    return Object.fromEntries(
        (users ?? Object.keys(values)).map((name) => [name, passwordOf(name)]),
    );
}

/** The accounts of the database, with the words in their notes. */
class Accounts {
    /** The users that lack a right which they were given. */
    public readonly revoked: string[] = [];
    private readonly words = new Map<string, readonly string[]>();
    private readonly existing = new Set<string>();

    private constructor(
        private readonly job: Job,
        private readonly verbs: UsersVerbs,
    ) {}

    public static async read(job: Job, verbs: UsersVerbs): Promise<Accounts> {
        const accounts = new Accounts(job, verbs);
        const found = await accounts.attempt("the users cannot be listed", () => verbs.accounts());
        for (const [name, note] of found) {
            const words = wordsIn(note);
            accounts.existing.add(name);
            if (words) accounts.words.set(name, words);
        }
        return accounts;
    }

    public get managed(): string[] {
        return [...this.words.keys()].sort();
    }

    /** Whether the account has a password from somebody else: an administrator, or the stack of a restore's original. */
    public isForeign(name: string): boolean {
        return this.wordsOf(name).some(
            (word) => word === UNKNOWN || (word.startsWith(PASSWORD) && word !== this.ownPassword),
        );
    }

    private get ownPassword(): string {
        return `${PASSWORD}${this.job.record.uid}`;
    }

    public async lock(names: readonly string[]): Promise<void> {
        for (const name of names) {
            await this.job.step(`lock user ${name}`);
            // After an interruption, the next job must not take this lock for an administrator's.
            if (this.wordsOf(name).includes(this.ownPassword))
                await this.store(name, [...withoutAny(this.wordsOf(name), PASSWORD), PASSWORD]);
            await this.attempt(`user ${name} cannot be locked`, () => this.verbs.lock(name));
            const words = withoutAny(this.wordsOf(name), PASSWORD);
            await this.store(
                name,
                words.includes(LOCKED) ? words : union(words, [LOCKED, DISCONNECT]),
            );
        }
        // These include the sessions that an earlier job has left. They must end before their users get more rights.
        await this.disconnect(this.due(this.managed));
    }

    /** Rights on a database can end when it is dropped. So the users that had access to a missing one get their rights again. */
    public async createDatabase(name: string, users: readonly Account[]): Promise<void> {
        if ((await this.hasDatabase(name)) === false) {
            for (const user of users.map((each) => each.name)) {
                const words = this.wordsOf(user);
                if (words.includes(`${name}=read`))
                    await this.store(user, union(words, [GRANTING]));
            }
        }
        await this.attempt(`database ${name} cannot be created`, async () =>
            this.verbs.createDatabase?.(name),
        );
    }

    private hasDatabase(name: string): Promise<boolean | undefined> {
        return this.attempt(`database ${name} cannot be created`, async () =>
            this.verbs.hasDatabase?.(name),
        );
    }

    public async giveRights(users: readonly Account[]): Promise<void> {
        for (const user of users) await this.giveRightsTo(user);
        await this.disconnect(this.due(users.map(({ name }) => name)));
    }

    private async giveRightsTo(user: Account): Promise<void> {
        const { job, verbs } = this;
        const { name } = user;
        const [before, wanted] = [without(this.wordsOf(name), LOCKED), rightsOf(user)];
        const given = without(withoutAny(withoutAny(before, PASSWORD), DISCONNECT), GRANTING);
        const lost = without(given, ...wanted);
        if (before.includes(this.ownPassword) && !before.includes(GRANTING)) {
            const unchanged = unchangedPart(user, given);
            const holds = await this.attempt(`the rights of user ${name} cannot be read`, () =>
                verbs.holds(unchanged),
            );
            if (!holds) this.revoked.push(name);
            if (lost.length === 0 && without(wanted, ...given).length === 0) return;
            if (!holds) {
                const levels = Object.entries(unchanged.access).map((pair) => pair.join(": "));
                const held = [...levels, ...unchanged.rights].join(", ");
                throw new Refused(
                    `an administrator has revoked a right of user ${name} (a part of ${held}), and a change of that user would grant it again. Its rights were not changed. ` +
                        `Lower quorum:users.${name} to what the user may have, or grant the right again with quorum sql --admin.`,
                );
            }
        }
        await job.step(`give user ${name} its rights`);
        // The note has each right before the account has it, and until the account has lost it.
        await this.store(name, union(before, wanted, [GRANTING]));
        await this.attempt(`user ${name} cannot get its rights`, async () => {
            if (lost.length > 0) await verbs.revoke(name);
            await verbs.grant(user);
        });
        const kept = without(before, ...lost, GRANTING);
        await this.store(name, union(kept, wanted, lost.length > 0 ? [DISCONNECT] : []));
    }

    /**
     * Sets up the accounts that an administrator has dropped or replaced since the first job, which does not run for a rotation. They are
     * taken over like any foreign account, because a dropped user may still have sessions. Their databases may have been dropped with them.
     */
    public async restore({ users, databases }: UsersJob["plan"]): Promise<void> {
        for (const { name } of users) {
            if (!this.existing.has(name)) await this.store(name, [UNKNOWN]);
        }
        const foreign = users.filter(({ name }) => this.isForeign(name));
        if (foreign.length === 0) return;
        await this.lock(foreign.map(({ name }) => name));
        for (const { name } of databases) {
            if (!foreign.some(({ access }) => name in access)) continue;
            // A database that exists is left alone, because its owner could hold a lock on it.
            if (!(await this.hasDatabase(name))) await this.createDatabase(name, users);
        }
        await this.giveRights(foreign);
    }

    public async setPasswords(passwords: Readonly<Record<string, string>>): Promise<void> {
        const own = this.ownPassword;
        const logins = Object.entries(passwords).map(([user, password]) => ({
            user,
            password,
            keepsPrevious: this.wordsOf(user).includes(own),
        }));
        await this.attempt("the passwords cannot be set", () => this.verbs.setPasswords(logins));
        for (const { user } of logins.filter(({ keepsPrevious }) => !keepsPrevious)) {
            await this.store(user, [...withoutAny(this.wordsOf(user), PASSWORD), own]);
        }
    }

    /**
     * Repeats an action until it succeeds. Waits for a primary as long as the job may run.
     *
     * @throws Refused with the action's error, if that lasts although a primary runs.
     */
    public async attempt<T>(what: string, action: () => Promise<T>): Promise<T> {
        const { job, verbs } = this;
        let cause = "";
        await job.await("no primary takes writes", () => verbs.isWritable());
        const ended = await job.waitUpTo(STEP_SECONDS, what, async () => {
            try {
                await job.lookAtRecord();
                return { result: await action() };
            } catch (error) {
                cause = messageOf(error);
                throw error;
            }
        });
        // Thousands of users take longer than the job waits for a primary.
        job.movesOn();
        if (ended) return ended.result;
        throw new Refused(
            `${what}: ${cause}. No data was deleted; run pulumi up again when that is fixed.`,
        );
    }

    /**
     * Ends sessions on every member, because a session can keep what its user has lost. A replica must have the change before that, or
     * the user could connect again. It has the change when it shows a note that was written afterwards.
     *
     * A member that is down must not keep a user from being locked. So this resolves to a sentence for each member that it has missed, and
     * the word stays in the notes for the next job.
     */
    public async disconnect(names: readonly string[]): Promise<string[]> {
        const { job, verbs } = this;
        if (names.length === 0) return [];
        const word = `${DISCONNECT}${crypto.randomUUID().slice(0, 8)}`;
        const others = (name: string) => withoutAny(this.wordsOf(name), DISCONNECT);
        for (const name of names) await this.store(name, [...others(name), word]);
        const missed: string[] = [];
        for (const member of job.record.members) {
            const what = `the sessions of ${listOf(names)} on ${member} cannot be ended`;
            let cause = "it lags behind the primary";
            const isDone = await job.waitUpTo(REPLICATION_SECONDS, what, async () => {
                try {
                    const found = await verbs.accounts(member);
                    if (!names.every((name) => wordsIn(found.get(name))?.includes(word)))
                        return false;
                    for (const name of names) await verbs.disconnect(name, member);
                    return true;
                } catch (error) {
                    cause = messageOf(error);
                    throw error;
                }
            });
            if (isDone) continue;
            missed.push(
                `${member} may still serve ${listOf(names)} as before (${cause}). Restart that member, or wait until it is back`,
            );
        }
        if (missed.length === 0) for (const name of names) await this.store(name, others(name));
        return missed;
    }

    /** Those whose sessions must still be ended. */
    public due(names: readonly string[]): string[] {
        return names.filter((name) =>
            this.wordsOf(name).some((word) => word.startsWith(DISCONNECT)),
        );
    }

    private wordsOf(name: string): readonly string[] {
        return this.words.get(name) ?? (this.existing.has(name) ? [UNKNOWN] : []);
    }

    private async store(name: string, words: readonly string[]): Promise<void> {
        await this.attempt(`user ${name} cannot be changed`, () =>
            this.verbs.note(name, [MANAGED, ...words].join(" ")),
        );
        this.words.set(name, words);
    }
}
