// What an engine implements for its jobs. The order of the steps, and the state of members in the record, are not the engine's business.

import type {
    Account,
    Database,
    KineAccount,
    KinePlan,
    MajorUpgradePlan,
    MembershipPlan,
    ResultPlan,
    RotationPlan,
    UpgradeCheckPlan,
    UsersPlan,
} from "../plans";
import type { Pod } from "../pod";
import type { Changes } from "../record";
import type { Job } from "./job";
import type { KineTable } from "./kine/table";
import type { Passwords } from "./passwords";
import type { ProbeVerbs } from "./probe";

export type MembershipJob<Own = unknown> = Job<MembershipPlan<Own>>;
export type UpgradeCheckJob<Own = unknown> = Job<UpgradeCheckPlan<Own>>;
export type MajorUpgradeJob = Job<MajorUpgradePlan>;
export type RotationJob<Own = unknown> = Job<RotationPlan<Own>>;
export type UsersJob<Own = unknown> = Job<UsersPlan<Own>>;
export type ResultJob<Settings = unknown> = Job<ResultPlan<Settings>>;
export type KineJob<Own = unknown> = Job<KinePlan<Own>>;

/** A cluster that was formed or found. */
export interface Formed {
    readonly clusterId: string;
    /** The members with its data: at first the one that formed it, after a take-over all whose data was kept. */
    readonly holders: readonly string[];
    /** Further values, which the record gets in the same write. */
    readonly changes?: Changes;
}

/**
 * What the steps of the membership procedure mean to one database. Each verb may be called again at any time, even when its work is already
 * done. A question resolves to true only when the database has said yes. Without an answer it rejects or resolves to false, and is asked
 * again.
 */
export interface MembershipVerbs {
    /**
     * Whether a member is still a whole replica when it is marked as leaving, so that the database can go on from its disk alone. Default:
     * no, because {@link moveAway} has taken it out of the database by then.
     */
    readonly leavesWithData?: boolean;
    /** Whether a member accepts clients during {@link moveAway}. It is then taken out of the Services first (agent/draining.ts). Default: no. */
    readonly servesWhileLeaving?: boolean;
    /** Runs first. */
    prepare?(): Promise<void>;
    /** Finds a cluster that exists, although the record has none. */
    findRunning(): Promise<Formed | undefined>;
    /** Forms the cluster on this member, or finds it formed. For the data of an earlier stack it calls `refuseUnlessAdopted`. */
    form(member: string): Promise<Formed>;
    /** Runs before the job waits for any member: handles lost members, a missing leader, the second step of an upgrade. */
    gather?(): Promise<void>;
    /** Whether a member that was to leave still takes part, and can go on. If this rejects, it is asked again. */
    takesPart(member: string): Promise<boolean>;
    /** Whether the member takes part, with everything that it needs for that. */
    hasJoined(member: string): Promise<boolean>;
    /** Whether the member has joined and has its data. Default: {@link hasJoined}. */
    holdsData?(member: string): Promise<boolean>;
    /** How much of its data the member has copied, as the end of a sentence. */
    progress?(member: string): Promise<string | undefined>;
    /** Runs when all members have joined: settings, accounts, the application's database. */
    settle?(): Promise<void>;
    /** Moves leadership to the preferred member. */
    lead?(): Promise<void>;
    /** The members that the database lists. The record may lack some. If this rejects, it is asked again. */
    listed(): Promise<readonly string[]>;
    /** Refuses if these members must not leave, before anything is changed. */
    mayLeave?(members: readonly string[]): Promise<void>;
    /** Resolves when other members verifiably hold everything that these members hold. */
    moveAway?(members: readonly string[]): Promise<void>;
    /** Makes the member do what the record says now. If this rejects, it is tried again. Default: its pod is restarted. */
    shutOut?(member: string): Promise<void>;
    /** Whether the member no longer takes part. */
    isOut(member: string): Promise<boolean>;
    /** Runs when the member is out: removes what the database stores about it, and waits until the next member may leave. */
    forget?(member: string): Promise<void>;
    /** Runs last, when only planned members are left. */
    finish?(): Promise<void>;
}

/** The check before members are restarted. The checks throw `Refused` if a restart would do harm. */
export interface UpgradeCheckVerbs {
    /** Checks the next image and settings by themselves. It also runs for a new cluster. */
    checkImage?(): Promise<void>;
    /** Whether a cluster runs although the record has none, because the record was deleted. Default: none runs. */
    isRunning?(): Promise<boolean>;
    /** Checks the running cluster, usually with `awaitMembers`. */
    checkCluster(): Promise<void>;
}

/** The upgrade of all members together. Each verb is a job. It may run again at any point, and also when it is done. */
export interface MajorUpgradeVerbs {
    /** Resolves when all members run the planned major version. */
    upgrade(): Promise<void>;
    /** Resolves when the work is done that needs no outage. */
    finish(): Promise<void>;
}

export interface NewPassword {
    readonly user: string;
    readonly password: string;
    /**
     * Whether the account has a password of this cluster. An engine that can have two then keeps that one, and every restriction of the
     * account is an administrator's and stays. Otherwise the account is unlocked.
     */
    readonly keepsPrevious: boolean;
}

/**
 * What the steps of the jobs for users and databases mean to one database (users.ts). A verb goes to the primary unless it names a member. It
 * may be called again at any time, and is called again if it rejects.
 */
export interface UsersVerbs {
    /** Whether a primary accepts writes. */
    isWritable(): Promise<boolean>;
    /** Name -> note of each account. The note is empty if there is none. For a note of an earlier account, see `NOTE_OF_ANOTHER`. */
    accounts(member?: string): Promise<ReadonlyMap<string, string>>;
    /** Stores a note that the user cannot change. An account that is missing is created, locked and without any right. */
    note(user: string, text: string): Promise<void>;
    /** Ends the user's logins. What it has created goes on working. */
    lock(user: string): Promise<void>;
    /** Whether Kine's job has created or taken over an account of this name. */
    isKines?(user: string): Promise<boolean>;
    /** Takes all rights away. */
    revoke(user: string): Promise<void>;
    /** Adds the rights that the user lacks. */
    grant(user: Account): Promise<void>;
    /** Whether the user has all of these rights. An administrator may have revoked some. */
    holds(user: Account): Promise<boolean>;
    /** Whether an administrator has locked or dropped the account, or has restricted its logins. */
    isShutOut(user: string): Promise<boolean>;
    /** Ends the user's sessions on a member. Rejects while one of them still runs. */
    disconnect(user: string, member: string): Promise<void>;
    /** Whether a database exists, and its creation is complete. It waits for no lock of a user. Left out together with `createDatabase`. */
    hasDatabase?(name: string): Promise<boolean>;
    /** Creates a database that is missing. Left out if a database exists by its first write. */
    createDatabase?(name: string): Promise<void>;
    /** The steps inside a database, which its owner can disturb. Resolves to sentences about what was left out. */
    prepareDatabase?(database: Database): Promise<readonly string[]>;
    /** Runs when all databases are prepared. Resolves to such sentences too. */
    finish?(): Promise<readonly string[]>;
    /** Sets the passwords. If a user can make this fail, it changes no password then. */
    setPasswords(passwords: readonly NewPassword[]): Promise<void>;
    /** Logs in at a member, and verifies the server. The user may be the application's. */
    logIn(user: string, password: string, member: string): Promise<void>;
}

/** What the last job of an update compares beside the users (result.ts). A difference is a sentence with its remedy, without a full stop. */
export interface ResultVerbs {
    /** The differences between a member's running server and quorum:settings. Rejects without an answer, also if there are no settings. */
    settings(member: string): Promise<readonly string[]>;
    /** The differences in what all members share. */
    data?(): Promise<readonly string[]>;
    logInAtPooler?(user: string, password: string, database: string): Promise<void>;
}

export interface KineVerbs {
    /** Creates Kine's database and its user where they are missing. */
    readonly prepare: (job: KineJob<never>, password: string) => Promise<void>;
    /** Left out if `prepare` creates the table too. It then has no generations, and no exporter. */
    readonly table?: (pod: Pod, account: KineAccount, password: () => string) => KineTable;
}

/** The jobs of one engine. Each gets the `own` part of its plan from the engine's definition. */
export interface Jobs {
    readonly membership: (job: MembershipJob<never>) => MembershipVerbs;
    readonly upgradeCheck: (job: UpgradeCheckJob<never>) => UpgradeCheckVerbs;
    readonly majorUpgrade?: (job: MajorUpgradeJob) => MajorUpgradeVerbs;
    /** Gives new passwords to the servers and to the Secret. It may run again at any point, and also when it is done. */
    readonly rotate?: (job: RotationJob<never>, passwords: Passwords) => Promise<void>;
    readonly users?: (job: UsersJob<never>) => UsersVerbs;
    /** Required together with `users`. */
    readonly result?: (job: ResultJob<never>) => ResultVerbs;
    readonly kine?: KineVerbs;
    /** Further commands, which run in the pods of add-ons. */
    readonly commands?: Readonly<Record<string, (pod: Pod, args: string[]) => Promise<void>>>;
    /** The client of a rehearsal. */
    readonly probe?: (pod: Pod) => ProbeVerbs;
}
