// The engine contract: everything that Quorum knows about one database, as data and pure functions.
// Engines never import a platform. The commands of a database are only in its engine's folder.

import type { Right } from "../specification/rights";
import type { Problem } from "../specification/problems";
import type {
    ClusterSpec,
    CompleteSpec,
    Durability,
    EngineName,
    PodSpec,
    Replication,
} from "../specification/spec";
import type { JobFacts, PodFacts } from "../plan/facts";
import type { Member, Role } from "../plan/topology";
import { PATHS } from "../pod/paths";
import { AGENT_PORT, type CertificatesPlan } from "../pod/plans";
import type { ClusterRecord } from "../pod/record";
import type { Driver } from "./bundle";

/** A port that the members listen on. */
export interface Port {
    readonly name: string;
    readonly port: number;
    /** `client`: open to applications. `peer`: open to the members only. `console`: open to operators. */
    readonly scope: "client" | "peer" | "console";
}

/** A Service for clients. */
export interface ClientService {
    /** Is appended to the cluster's name to make the Service's name. The Service for writes has an empty suffix. */
    readonly suffix: string;
    readonly ports: readonly Port[];
    /**
     * Where the Service leads. `leader`: to the one address in the cluster record, which the members keep up to date (pod/record.ts).
     * `ready`: to every ready member. `labels`: to every ready member whose pod has these labels, which the engine sets. Every engine has a
     * cluster record, also without a Service that leads to the address in it.
     */
    readonly target:
        | { readonly kind: "leader" }
        | { readonly kind: "ready" }
        | { readonly kind: "labels"; readonly labels: Readonly<Record<string, string>> };
}

/** The name of a client Service in the configuration: `write`, or the suffix without its hyphen, such as `read`. */
export const endpointName = ({ suffix }: Pick<ClientService, "suffix">): string =>
    suffix === "" ? "write" : suffix.slice(1);

/** Names that are refused for databases and for users. */
export interface ReservedNames {
    readonly names: readonly string[] | RegExp;
    /** Why the name is refused, as a clause that begins with "is". */
    readonly reason: string;
}

/** A password that Quorum generates, stores in the cluster's Secret and mounts as a file. */
export interface Credential {
    /** The key in the Secret, and the name of the file. */
    readonly key: string;
    readonly length: number;
    /** Whether `credentials.rotate` leaves it as it is. Default: false. */
    readonly isPermanent?: true;
}

/** A probe of a container: it sends an HTTP request, or opens a connection. */
export interface Probe {
    /** A request that must succeed. Default scheme: HTTP. With HTTPS, Kubernetes does not verify the certificate. */
    readonly http?: {
        readonly path: string;
        readonly port: number;
        readonly scheme?: "HTTP" | "HTTPS";
    };
    /** A port that must accept connections. This is the cheapest probe, because it starts no process. */
    readonly tcp?: number;
    readonly periodSeconds: number;
    readonly timeoutSeconds: number;
    readonly failureThreshold: number;
    /** For a liveness probe: the time between the order to stop and the kill. Default: the pod's grace period. */
    readonly graceSeconds?: number;
}

/** A directory in memory. Its content counts towards the memory limits of the containers that write it. */
interface Scratch {
    readonly path: string;
    /** The largest size of its content, as a Kubernetes quantity. */
    readonly size: string;
}

/** The programs that run in pods. Each engine has its own, except for `certificates`. */
export type ProgramName = "agent" | "jobs" | "backup" | "certificates";

/** One container of a member, or of a job. */
export interface ContainerPlan {
    readonly name: string;
    /** Default: the members' image, with the scripts at {@link PATHS.scripts}. */
    readonly image?: string;
    /** Mounts this program at {@link PATHS.program}, with the engine's driver. */
    readonly program?: ProgramName;
    /** The program's plan as JSON (pod/plans.ts), mounted below {@link PATHS.plan}. One container of a pod can have one. */
    readonly plan?: string;
    /** The set of files that has the plan, if that can be long. Default: the plan is an annotation of the pod. */
    readonly planIn?: "users";
    /** Whether the container starts before the pod's others, and is stopped after them. Default: false. */
    readonly isSidecar?: boolean;
    readonly command: readonly string[];
    readonly env?: Readonly<Record<string, string>>;
    readonly ports?: readonly Port[];
    readonly startup?: Probe;
    readonly readiness?: Probe;
    readonly liveness?: Probe;
    readonly preStop?: readonly string[];
    /** Mounts the files of {@link Engine.configuration} below {@link PATHS.configuration}. A change of them replaces the pod. */
    readonly configuration?: boolean | undefined;
    /** Mounts the credentials as files below {@link PATHS.credentials}. */
    readonly credentials?: boolean;
    /** Mounts the members' certificates ({@link Engine.certificates}) below {@link PATHS.certificates}. */
    readonly certificates?: boolean;
    /** Mounts Secrets that are not the cluster's own: path -> name of the Secret. */
    readonly secrets?: Readonly<Record<string, string>> | undefined;
    /** Mounts the member's disk at this path. */
    readonly data?: string;
    /** Mounts a second directory of the member's disk, for temporary files that are too large for memory. Quorum does not empty it. */
    readonly temporary?: string;
    /** Writable directories in memory, empty at first: name -> path. Containers of a pod share them by name. */
    readonly scratch?: Readonly<Record<string, string | Scratch>>;
    /** Mounts single files of the engine's folder `scripts`: path -> file name. */
    readonly files?: Readonly<Record<string, string>>;
    /** Mounts copies of folders of another image, at the same paths. One container of a pod can have them. */
    readonly borrows?: { readonly image: string; readonly folders: readonly string[] } | undefined;
    /** Mounts a token of the pod's service account below {@link PATHS.api}. */
    readonly api?: boolean;
    /** Requests and limits. `spec`: those of `quorum:resources`, for containers that run the database. */
    readonly resources?: { readonly cpu: string; readonly memory: string } | "spec";
}

/** What a container of the database's image needs for the vendor's programs. */
export type Needs = Pick<
    ContainerPlan,
    "env" | "configuration" | "credentials" | "certificates" | "scratch" | "files" | "borrows"
>;

/** An engine's part of a job. A change of it runs the job again. */
export interface JobPart extends Pick<ContainerPlan, "secrets" | "configuration"> {
    /** The part `own` of the job's plan. It must be JSON. */
    readonly own: unknown;
    /**
     * A second container, in the members' image, for a job that runs the vendor's programs (`Pod.tools`). The job's program mounts the same
     * scratch directories.
     */
    readonly tools?: (Needs & Pick<ContainerPlan, "resources">) | undefined;
    /** Whether another image of the members runs a membership job with {@link tools} again. Default: false. Other jobs always run again. */
    readonly followsImage?: boolean;
}

/** The pod of a member, without the parts that all engines have in common (identity, volumes, security, placement). */
export interface MemberPlan {
    /** The database's container. It gets the certificates and the configuration. The agent mounts the same disk and scratch directories. */
    readonly server: Needs &
        Pick<ContainerPlan, "ports" | "startup" | "readiness" | "liveness" | "temporary"> & {
            readonly data: string;
            /** For a role with other needs. Default: `quorum:resources`. */
            readonly resources?: ContainerPlan["resources"];
        };
    /** The part `own` of the agent's plan. It must be JSON. */
    readonly agent: unknown;
    /** Time for the preStop hook and a clean stop, before Kubernetes kills the processes. As long as the engine's documents ask for. */
    readonly graceSeconds: number;
    readonly labels?: Readonly<Record<string, string>>;
    /** Host names that resolve to 127.0.0.1 inside the pod, whatever DNS says. */
    readonly ownNames?: readonly string[];
    /** Kernel settings of the pod's network, by name. Kubernetes must count them as safe (docs, "Safe and Unsafe Sysctls"). */
    readonly sysctls?: Readonly<Record<string, string>>;
}

/** Requests that a pod's service account may send. The names of a member's objects may depend on {@link PodFacts} and the member only. */
export interface AccessRule {
    readonly apiGroup: string;
    readonly resource: string;
    readonly names?: readonly string[];
    readonly verbs: readonly string[];
    /** Conditions on these requests that RBAC cannot express (admission-policy.ts). */
    readonly only?: readonly Condition[];
}

/** A condition that the API server checks for a request. */
export interface Condition {
    /** A CEL expression over `object` and `oldObject`. */
    readonly expression: string;
    /** The error message of a refused request. */
    readonly message: string;
}

/** How an engine serves the add-on Kine (addons/kine.ts). */
export interface KinePart {
    /** The reasons why a cluster with this specification cannot serve Kine. */
    readonly validate: (spec: CompleteSpec) => Problem[];
    /**
     * Kine's `--endpoint`: the driver and the write Service, with Kine's user. Kine gets the certificate of the members' CA.
     */
    readonly endpoint: (facts: PodFacts, password: string) => string;
    /** The end of Kine's password, for servers that require more than letters and digits. A change replaces Kine's instances. */
    readonly passwordEnd?: string;
    /** The server's settings that Kine needs. They are defaults of `quorum:settings` while the add-on is on. */
    readonly settings?: (
        spec: Pick<CompleteSpec, "replication">,
    ) => Readonly<Record<string, string>> | undefined;
    /** Environment variables with Kine's options (k3s-io/kine, pkg/app/app.go). */
    readonly options?: Readonly<Record<string, string>>;
    /**
     * Why Kine's published image does not work with this engine, as a clause. Left out when it works. With a reason, `kine.image` must name
     * an image that supports {@link endpoint}.
     */
    readonly plainRefusal?: string;
    /** The job that creates the database, its user and the table if they are missing. */
    readonly database: (facts: PodFacts) => JobPart;
}

/** How an engine is backed up and restored: the add-on backup, and `origin`. */
interface BackupPart {
    /** What the container needs in which the backup program runs the database's tools. */
    readonly tools: (facts: PodFacts) => Omit<Needs, "credentials">;
    readonly requests: { readonly cpu: string; readonly memory: string };
    /** Whether `origin.server` is accepted. The program's `Database` then has a `migration`. */
    readonly followsServers?: true;
    /** Left out where the log is archived. Otherwise the archive has dumps only, and the only origin is an archive. */
    readonly dumps?: {
        /** What a dump is, as a noun phrase: "an export by ysql_dump". */
        readonly means: string;
        /** Whether the members write to the store by themselves. Then they get its keys, and a dump needs no scratch disk. */
        readonly isDirect?: true;
        /** What preview says about the risks of a load, as sentences. */
        readonly loadWarning?: string;
    };
}

/** How a change is tried on a copy (docs/rehearse.md). The engine must be able to copy a cluster, and its jobs must have a `probe`. */
export interface RehearsalPart {
    /** The settings for the copy. With them no scheduled job runs, and nothing is archived. */
    readonly closed: (settings: Readonly<Record<string, string>>) => Record<string, string>;
    /** Matches an error in a line of the server's log, without its time. */
    readonly loggedError: RegExp;
    /** Whether a member that has taken over in a restart hands back by itself, to the one that the record prefers. */
    readonly handsBack: boolean;
}

/** A graph on the dashboard. */
export interface Graph {
    readonly title: string;
    /** One of Grafana's units. */
    readonly unit: string;
    /** In PromQL. `{}` after a metric selects the series of one cluster. */
    readonly query: string;
    /** Default: the member's name. */
    readonly legend?: string;
}

/** The program that serves the engine's own metrics, for the add-on monitoring. Each member has one. */
export interface ExporterPart {
    readonly image: string;
    /** Files for the folder `configuration`. `authorityFile` has the certificate of the members' CA. */
    readonly files?: (authorityFile: string) => Readonly<Record<string, string>>;
    /** The exporter must verify its server, and give its password to no other. The command gets `--web.listen-address`. */
    readonly process: (
        target: Readonly<
            Record<"host" | "user" | "passwordFile" | "authorityFile" | "configuration", string>
        >,
    ) => {
        readonly command: readonly string[];
        readonly env?: Readonly<Record<string, string>>;
        /** The environment variable for the password, if the exporter cannot read it from a file. */
        readonly passwordVariable?: string;
    };
    /** A metric that is above 0 only while the exporter can read from its server. */
    readonly up: string;
    /** For a server whose transaction IDs wrap around: the metrics of the oldest ID's age, and of the age at which the server freezes it. */
    readonly transactionIds?: Readonly<Record<"age" | "frozenAt", string>>;
    /** After a change, `npm run changes:table` writes the dashboard. */
    readonly graphs: readonly Graph[];
}

/** Certificates that a job of Quorum makes for the members, in the Secret `<cluster>-certificates`. */
interface CertificatesPart extends Pick<CertificatesPlan, "keys"> {
    /** Members load a new certificate without a restart. Then a CronJob renews certificates between updates, too. */
    readonly reloaded?: boolean;
    /** The common name of the members' certificate `node.crt`, for servers that require one. Default: the cluster's name. */
    readonly commonName?: string;
    /** A user that logs in by a certificate, which is `client.USER.crt`. */
    readonly user?: string;
}

/** The protocol between clients and the database. */
interface Protocol {
    /** The name in URLs and service bindings, by which clients choose their driver. */
    readonly name: "mongodb" | "mysql" | "postgresql";
    /**
     * Parameters in the URL of a client that verifies the members. `authority` is the file with the CA's certificate.
     */
    readonly verifying: (authority: string, spec: PodSpec) => Readonly<Record<string, string>>;
}

/** The second step of an upgrade: it switches the new features on, and there is no way back. */
interface Finalize {
    /** The release series of a version, for example `26.2` of `26.2.3`. */
    readonly series: (version: string) => string;
    /** The effect of finalizing on a running cluster, as a sentence without its full stop. */
    readonly effect: string;
}

/** Settings of the database server (`quorum:settings`). */
interface SettingsPart {
    /** Whether the server tells names apart by their case. Default: it does not, and a name must be in lower case. */
    readonly isCaseSensitive?: true;
    /** Why a setting is refused, as a clause; `undefined` when it is accepted. */
    readonly refusal: (spec: CompleteSpec, name: string, value: string) => string | undefined;
    /** When a changed setting takes effect: after a restart of the members, or at once for most settings. */
    readonly taken: "by a restart" | "at once";
    /** Settings that cannot change after a server was initialised, with their defaults. */
    readonly permanent?: Readonly<Record<string, string>>;
    /** Settings that the stored data depends on, with their defaults. A backup gets and records them, and a restore may need the same. */
    readonly stored?: Readonly<Record<string, string>>;
}

/** New passwords for a running cluster (`quorum:credentials.rotate`). */
export interface RotationPart {
    /** The job that gives new passwords to the servers and writes them into the cluster's Secret. */
    readonly job: (facts: JobFacts) => JobPart;
    /** What happens to the previous passwords, as a sentence without its full stop. */
    readonly effect: string;
}

/** Further users and databases (`quorum:users`, `quorum:databases`). The engine's jobs have the verbs `users`. */
interface UsersPart {
    /** The rights on the whole server that it has. */
    readonly rights: readonly Right[];
    /** The database in the binding of a user without access to any. */
    readonly emptyDatabase: string;
    /** Parameters in the URLs of these users, in addition to those of the {@link Protocol}. */
    readonly parameters?: Readonly<Record<string, string>>;
    /** The engine's part of the job. */
    readonly job: (facts: JobFacts) => JobPart;
    /** What the job may do in Kubernetes, beside reading the cluster record and the passwords. */
    readonly access?: (facts: JobFacts) => readonly AccessRule[];
}

/** Configuration keys that only some engines accept. A key that is missing here is refused. */
export interface Choices {
    /** The values of `replication`. */
    readonly replication?: readonly Replication[];
    /** The values of `durability`. */
    readonly durability?: readonly Durability[];
    /** Why the image may need `privileged`, as a clause. */
    readonly privileged?: string;
    /** `settings` is accepted. */
    readonly settings?: SettingsPart;
    /** `timeSeriesDatabase` is accepted: the engine keeps time series in separate databases. */
    readonly timeSeriesDatabase?: true;
    /** `licence` is accepted. */
    readonly licence?: true;
    /** `users` is accepted. */
    readonly users?: UsersPart;
    /** `databases` is accepted. */
    readonly databases?: { readonly hasExtensions: boolean };
    /** `logicalDecoding` is accepted. */
    readonly logicalDecoding?: true;
    /** `credentials` is accepted. */
    readonly credentials?: RotationPart;
    /**
     * The second step of an upgrade, after all members run the new release. The membership job does it.
     */
    readonly finalizeUpgrade?: Finalize;
}

/**
 * One database. Its scripts include `client.sh`, an interactive client. It runs in the client pod ({@link Engine.client}) as the
 * application's user, and with `--admin` in a member's container as the administrator.
 */
export interface Engine {
    readonly name: EngineName;
    readonly title: string;
    /** Whether the regular tests run only a simulator of it. The preview of a new cluster says so. */
    readonly isExperimental?: true;
    /** The newest supported release, pinned. */
    readonly defaultVersion: string;
    /** The vendor's image for a version. */
    readonly image: (version: string) => string;
    /**
     * Reads the database's version from the name of an image's repository, if the tag has another version: 18 from `spilo-18:4.1-p2`.
     * Such an image also has older versions. Returns `undefined` for any other repository. Left out when the tag has the version.
     */
    readonly versionOfRepository?: (repository: string) => string | undefined;
    /** Reads the database's version from a tag that does not begin with it: 18 from `0.8.1-pg18`. Left out if all tags do. */
    readonly versionOfTag?: (tag: string) => string | undefined;
    /** A member's memory when the configuration has none. Default: `1Gi`. */
    readonly defaultMemory?: string;
    /** The name of the database container. */
    readonly container: string;
    /** User id and group id of the processes, and group id of the disk. */
    readonly user: number;
    readonly roles: readonly Role[];
    readonly ports: (spec: PodSpec) => readonly Port[];
    readonly services: readonly ClientService[];
    /**
     * Whether every ready member accepts writes. Then no member leads: `primary` is refused, the Service for writes leads to every ready
     * member (target `ready`), and {@link Plan.primary} is only the member that is restarted last.
     */
    readonly leaderless?: boolean;
    /** Whether only the membership job adds members again after the loss of a majority. An unchanged update then runs the job. */
    readonly rejoinsByJob?: true;
    /** Whether its membership job gives up the members that `failover:` entries name. Preview then announces the loss of writes. */
    readonly forcesFailover?: true;
    readonly credentials: readonly Credential[];
    /** Databases and accounts of the engine and of Quorum, and words that the engine does not accept as a name. */
    readonly reservedNames: readonly ReservedNames[];
    /** The least number of members. */
    readonly minimumReplicas: number;
    /** The greatest number of members at one time, including members that are leaving; `undefined` where the engine has no limit. */
    readonly maximumReplicas?: (spec: ClusterSpec) => number | undefined;
    /** The number of members that hold each piece of the data. Left out where all members hold all data. */
    readonly copies?: number;
    /** Whether members vote for a leader. Then an even number of members is refused. */
    readonly votes: (spec: ClusterSpec) => boolean;
    readonly choices: Choices;
    /** The form of versions for which the vendor has an {@link image}. */
    readonly versionForm: RegExp;
    /** The engine's own rules for a specification. */
    readonly validate: (spec: CompleteSpec) => Problem[];
    /**
     * Why members cannot be in several Kubernetes clusters (layout `cluster-per-zone`), as a sentence without its full stop;
     * `undefined` when they can.
     */
    readonly clusterPerZoneRefusal: (spec: CompleteSpec) => string | undefined;
    /** Why a running cluster cannot change from one version to another; `undefined` when it can. */
    readonly upgradeRefusal: (from: string, to: string) => string | undefined;
    /**
     * What a change of the major version does, as sentences for the preview. Only for an engine whose members are upgraded together, by
     * the jobs' verbs `majorUpgrade`. The members' pods must not depend on the version then, and the record has that of the data.
     */
    readonly majorUpgrade?: (to: string) => string;
    /** Why the next update of this cluster must restart all members at once, as sentences for the preview; `undefined` if it need not. */
    readonly stopOfAll?: (record: ClusterRecord) => string | undefined;
    readonly certificates: CertificatesPart;
    /** The job that checks the cluster before members are restarted. Scaling must not change it. */
    readonly upgradeCheck: (facts: JobFacts) => JobPart;
    /** Configuration files. A change restarts the members one by one. */
    readonly configuration: (facts: PodFacts) => Readonly<Record<string, string>>;
    /** The engine's folder `pod`. It has `main.ts` in `agent`, `jobs` and perhaps `backup`, and its shell scripts in `scripts`. */
    readonly folder: string;
    /** The npm package by which those programs talk to the database. Left out if they use only the vendor's programs. */
    readonly driver?: Driver;
    readonly member: (facts: PodFacts, member: Member) => MemberPlan;
    /** Access of every member in the Kubernetes cluster that has the record, in addition to that record and the reports. */
    readonly homeAccess?: (facts: PodFacts) => readonly AccessRule[];
    /** What `client.sh` needs in the client pod, for people (client-pod.ts). */
    readonly client: (facts: PodFacts) => Needs;
    readonly membership: (facts: JobFacts) => JobPart;
    /** Access of the engine's jobs, in addition to changing the cluster record and deleting the claims of retired members. */
    readonly jobAccess?: (facts: JobFacts) => readonly AccessRule[];
    /** The clients' protocol. The password of the application's user is the Secret's key `app-password`. */
    readonly protocol: Protocol;
    readonly backup: BackupPart;
    /** Left out when no change can be rehearsed. */
    readonly rehearsal?: RehearsalPart;
    /** Left out when the engine cannot serve Kine. Then the add-on is refused. */
    readonly kine?: KinePart;
    /** Left out if the add-on monitoring has only the agents' metrics. */
    readonly exporter?: ExporterPart;
    /** Whether the add-on `pooler` (PgBouncer) is supported: the engine's agents pause PgBouncer before a leading member stops. */
    readonly isPooled?: true;
}

/** The command line that runs one of the cluster's scripts. */
export function script(name: string, ...args: string[]): readonly string[] {
    return ["bash", `${PATHS.scripts}/${name}`, ...args];
}

/** A readiness probe that the agent answers, by the engine's verb `observe`. */
export const askingAgent = (timing: Pick<Probe, "periodSeconds" | "failureThreshold">): Probe => ({
    http: { path: "/ready", port: AGENT_PORT },
    timeoutSeconds: 10,
    ...timing,
});
