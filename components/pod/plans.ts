// What the Pulumi program tells the programs in pods. Both sides compile against these types. A plan is a mounted file of JSON,
// because Linux starts no program with a variable of more than 128 KiB. Its part `own` has the engine's type.

import type { AccessLevel, Right } from "../specification/rights";

export const PLAN_FILE = "plan.json";

/** The annotation of a pod from which the kubelet writes that file. So a plan is created, replaced and deleted together with its pod. */
export const PLAN_ANNOTATION = "quorum.dev/program-plan";

/** The variables QUORUM_CLUSTER, QUORUM_NAMESPACE and so on. Shell scripts read them, too. */
export interface ClusterNames {
    readonly name: string;
    readonly namespace: string;
    readonly clusterDomain: string;
    /** The domain of the members' host names. */
    readonly memberDomain: string;
    /** The name of the application's database and user. */
    readonly database: string;
}

/** The port at which an agent answers the kubelet's probes, and serves its metrics. No Service leads there. */
export const AGENT_PORT = 8081;

export interface AgentPlan<Own = unknown> {
    readonly member: string;
    /** The kind of process, in engines with several kinds. */
    readonly role: string;
    readonly zone: string;
    /** Where the member's disk is mounted. */
    readonly disk: string;
    readonly graceSeconds: number;
    readonly own: Own;
}

/** Names that quorum:allowChanges allows for a rule. */
export type Allowed = readonly string[];

export interface JobPlan<Own = unknown> {
    /** How long the job waits without progress, in seconds. */
    readonly timeout: number;
    readonly own: Own;
}

export interface MembershipPlan<Own = unknown> extends JobPlan<Own> {
    /** The members that hold data, in the order in which they start: some wait until the previous one has joined. */
    readonly members: readonly string[];
    /** All members, including those of other roles, which never leave. */
    readonly planned: readonly string[];
    /** The member on which the cluster is formed. */
    readonly forms: string;
    /** The preferred leader. Empty where no member leads. */
    readonly primary: string;
    /** Whether the data of an earlier stack may be taken over. */
    readonly adopt: boolean;
    /** Whether the job deletes the claims of retired members, because Pulumi keeps them. */
    readonly deletesClaims: boolean;
    /** The release series to finalize; empty if there is none. */
    readonly finalize: string;
    /** Members that may leave although they are half of the cluster or more. */
    readonly mayLeave: Allowed;
    /** Members that are lost for good. Writes that only they have are given up. */
    readonly givenUp: Allowed;
    /** Members that a killed update has created, and that Pulumi may not know. */
    readonly forgotten: readonly string[];
}

export interface UpgradeCheckPlan<Own = unknown> extends JobPlan<Own> {
    /** Members that may be away, beside the one that is restarted first. */
    readonly mayBeAway: Allowed;
}

export interface MajorUpgradePlan extends JobPlan {
    /** The major version that the data must have. */
    readonly major: string;
    /** Whether the change rules knew the version of the data. Otherwise no preview has announced an upgrade. */
    readonly isAnnounced: boolean;
    /** The owners whose code may run as the superuser. */
    readonly owners: Allowed;
}

export interface RotationPlan<Own = unknown> extends JobPlan<Own> {
    /** The value of `credentials.rotate`. */
    readonly number: string;
    /** Key in the Secret -> length of its password. */
    readonly lengths: Readonly<Record<string, number>>;
}

/** A user as the database knows it. */
export interface Account {
    readonly name: string;
    /** Database -> the user's access there. */
    readonly access: Readonly<Record<string, AccessLevel>>;
    readonly rights: readonly Right[];
}

export interface Database {
    readonly name: string;
    readonly extensions: readonly string[];
}

export interface UsersPlan<Own = unknown> extends JobPlan<Own> {
    /** The Secret `<cluster>-users` has their passwords. */
    readonly users: readonly Account[];
    readonly databases: readonly Database[];
    /** Without the add-on, Kine's account is locked. */
    readonly hasKine: boolean;
}

export interface KineAccount {
    readonly database: string;
    readonly user: string;
}

export type KinePlan<Own = unknown> = JobPlan<Own> & KineAccount;

export interface KineInstancePlan extends KineAccount {
    /** Kine's program and its arguments. */
    readonly command: readonly string[];
    /** The URL of Kine's metrics. */
    readonly metrics: string;
}

/** Kine's database and its user. The user has rights on this database only. */
export const KINE_DATABASE = "kine";
export const KINE_USER = "kine";
/**
 * How long a server waits for Kine inside a transaction, in seconds. Kine sends each insert and its commit separately. If its machine is lost
 * in between, the writes of all other instances wait for that transaction. Kubernetes' controllers end after 10 s without a write.
 */
export const KINE_IDLE_SECONDS = 6;

/** The distinguished name of a certificate. */
export interface Subject {
    readonly organization?: string;
    readonly commonName: string;
}

/** A certificate that is stored as `FILE.crt` and `FILE.key`. */
export interface WantedCertificate {
    readonly file: string;
    readonly subject: Subject;
    readonly usages: readonly ("server" | "client")[];
    /** DNS names and IP addresses. */
    readonly names?: readonly string[];
    /** Services whose names and addresses are added. */
    readonly services?: readonly string[];
}

export interface CertificatesPlan {
    readonly timeout: number;
    /** The Secret with the certificates. */
    readonly secret: string;
    /** The Secret with the CA's key. */
    readonly keySecret: string;
    /** The common name of the CA. */
    readonly authority: string;
    readonly keys: "EC" | "RSA";
    /** The validity of the certificates. */
    readonly days: number;
    readonly certificates: readonly WantedCertificate[];
    /**
     * Only for the members' certificates. The first one then also gets the names outside of Kubernetes ({@link Update}), the CA's certificate is
     * written into the ConfigMap with the Secret's name, and the certificates are copied to the other Kubernetes clusters.
     */
    readonly ofMembers?: { readonly areReloaded: boolean };
}

/**
 * The variable QUORUM_UPDATE of a job is `FIELD=VALUE`: a field of the cluster record as the job's own update has written it. With another
 * value in the record, the job is out of date.
 */
export interface Update {
    readonly field:
        "plan" | "pods" | "wantedMajor" | "rotate" | "users" | "userPasswords" | "outside";
    readonly value: string;
}

export interface ResultPlan<Settings = unknown> extends JobPlan {
    /** `quorum:settings` in the engine's form. Left out if there are none. */
    readonly settings?: Settings;
    /** Whether the cluster has the job for users and databases. */
    readonly managesUsers: boolean;
    /** Whether the Secret with the users' passwords exists. */
    readonly hasUsers: boolean;
    /** Whether the application can log in. It cannot before the cutover of a migration. */
    readonly isOpen: boolean;
    /** User -> the database at which it logs in through the pooler. Empty without that add-on. */
    readonly pooled: Readonly<Record<string, string>>;
}
