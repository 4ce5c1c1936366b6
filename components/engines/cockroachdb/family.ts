// The common part of CockroachDB and its fork KaiwuDB. Every member accepts writes. The data is divided into ranges, each with three
// replicas that form a consensus group.

import { MIB, parseQuantity } from "../../specification/quantity";
import { seriesOf } from "../../specification/series";
import type { JobFacts, PodFacts } from "../../plan/facts";
import { type Member, SINGLE_ROLE } from "../../plan/topology";
import {
    askingAgent,
    type Engine,
    type JobPart,
    type MemberPlan,
    type Needs,
    type Port,
    type Probe,
} from "../engine";
import { sqlKeywords } from "../sql-keywords";
import {
    type AgentSettings,
    HTTP_PORT,
    type MembershipSettings,
    PRIVATE_CERTIFICATES,
    SQL_PORT,
    type UpgradeCheckSettings,
} from "./pod/plans";

const SQL: Port = { name: "sql", port: SQL_PORT, scope: "client" };

/** What differs between the two engines. */
export interface Kin extends Pick<
    Engine,
    | "name"
    | "title"
    | "defaultVersion"
    | "image"
    | "upgradeRefusal"
    | "validate"
    | "choices"
    | "backup"
    | "driver"
    | "folder"
> {
    /** The memory that the vendor recommends. */
    readonly defaultMemory: string;
    /** Name of the program and of its container. */
    readonly container: string;
    /** Whether the HTTP port has a console for people. */
    readonly hasConsole: boolean;
    /** Whether queries that are too large for memory write to /tmp, and not beside the data. */
    readonly spillsToTmp: boolean;
    /** How long a member may take to stop. */
    readonly graceSeconds: number;
    /** Further ports, without SQL and HTTP. */
    readonly ports: readonly Port[];
    /** The command line of the vendor's program, before its arguments. */
    readonly program: readonly string[];
    /** The time after which the replicas of a dead node are replaced (server.time_until_store_dead). */
    readonly deadSeconds: number;
    /** Further flags of the server, for a memory limit. */
    readonly flags: (limit: string) => readonly string[];
    /** Cluster settings that limit caches, for a memory limit. */
    readonly caches?: (limit: string) => Readonly<Record<string, string>>;
}

/** The user id of CockroachDB's chart. KaiwuDB's image runs as root by default. */
const USER = 1000;

/** Time for a member to start: a store with much data takes minutes to open. */
const STARTUP_SECONDS = 600;

const DISK = "/quorum/data";
const STORE = `${DISK}/store`;
const PRIVATE = { path: PRIVATE_CERTIFICATES, size: "1Mi" };

/**
 * The memory flags for a memory limit. The cache and SQL get `share` each, the rest is for the process itself. The flags have absolute
 * sizes: a fraction would follow the node's memory where the program cannot read the container's limit.
 */
export function memoryFlags(limit: string, share: number): string[] {
    const part = `${Math.floor((parseQuantity(limit) * share) / MIB)}MiB`;
    return [`--cache=${part}`, `--max-sql-memory=${part}`];
}

const http = ({ hasConsole }: Kin): Port => ({
    name: "http",
    port: HTTP_PORT,
    scope: hasConsole ? "console" : "peer",
});

function serverCommand(kin: Kin, facts: PodFacts, self: Member): string[] {
    const addressOf = (member: Member) => `${facts.address(member)}:${SQL_PORT}`;
    return [
        ...["env", `--chdir=${DISK}`, ...kin.program, "start"],
        `--certs-dir=${PRIVATE_CERTIFICATES}`,
        `--store=${STORE}`,
        `--listen-addr=0.0.0.0:${SQL_PORT}`,
        `--advertise-addr=${addressOf(self)}`,
        `--http-addr=0.0.0.0:${HTTP_PORT}`,
        // The join list does not change, so scaling restarts no member. A member may find its own name in it.
        `--join=${facts.seeds.map(addressOf).join()}`,
        // The zone is a locality tier: the database spreads the replicas of a range over zones.
        `--locality=zone=${self.zone}`,
        "--logtostderr=INFO",
        ...kin.flags(facts.spec.resources.memory),
    ];
}

/** The process answers as soon as it runs, also before it is part of the cluster. */
const health = (timing: Pick<Probe, "periodSeconds" | "failureThreshold">): Probe => ({
    http: { path: "/health", port: HTTP_PORT, scheme: "HTTPS" },
    timeoutSeconds: 5,
    ...timing,
});

const member = (kin: Kin, facts: PodFacts, self: Member): MemberPlan => ({
    graceSeconds: kin.graceSeconds,
    server: {
        ports: [SQL, http(kin), ...kin.ports],
        data: DISK,
        scratch: { private: PRIVATE, ...(!kin.spillsToTmp && { tmp: "/tmp" }) },
        ...(kin.spillsToTmp && { temporary: "/tmp" }),
        startup: health({ periodSeconds: 2, failureThreshold: STARTUP_SECONDS / 2 }),
        readiness: askingAgent({ periodSeconds: 2, failureThreshold: 2 }),
        liveness: health({ periodSeconds: 10, failureThreshold: 6 }),
    },
    agent: {
        command: serverCommand(kin, facts, self),
        store: STORE,
        deadSeconds: kin.deadSeconds,
    } satisfies AgentSettings,
});

/** What a container needs to run the vendor's client as root. */
export const ROOT_CLIENT: Needs = {
    certificates: true,
    scratch: { private: PRIVATE, tmp: "/tmp" },
};

const TOOLS = { ...ROOT_CLIENT, resources: { cpu: "50m", memory: "256Mi" } };

const LICENCE = "/quorum/licence";

function membership(kin: Kin, { spec }: JobFacts): JobPart {
    const { licence, timeSeriesDatabase } = spec;
    return {
        own: {
            timeSeriesDatabase,
            licence: licence && { organization: licence.organization, file: `${LICENCE}/licence` },
            caches: kin.caches?.(spec.resources.memory) ?? {},
        } satisfies MembershipSettings,
        tools: TOOLS,
        secrets: licence && { [LICENCE]: licence.secret },
    };
}

/** The engine CockroachDB or KaiwuDB. */
export function familyEngine(kin: Kin): Engine {
    return {
        name: kin.name,
        title: kin.title,
        isExperimental: true,
        defaultVersion: kin.defaultVersion,
        image: kin.image,
        defaultMemory: kin.defaultMemory,
        container: kin.container,
        user: USER,
        roles: SINGLE_ROLE,
        leaderless: true,
        ports: () => [SQL, http(kin), ...kin.ports],
        services: [{ suffix: "", ports: [SQL], target: { kind: "ready" } }],
        credentials: [{ key: "app-password", length: 32 }],
        reservedNames: [
            {
                names: ["system", "postgres", "defaultdb", "root", "admin", "node"],
                reason: `is a database or an account of ${kin.title}'s own`,
            },
            {
                // https://www.cockroachlabs.com/docs/stable/create-user: these names and prefixes are refused.
                names: /^(pg_.*|crdb_internal.*|kwdb_internal.*|information_schema|public|none)$/,
                reason: `is a name that ${kin.title} reserves`,
            },
            // CockroachDB's own keywords: sql.y, cockroachdb_extra_reserved_keyword and cockroachdb_extra_type_func_name_keyword.
            sqlKeywords("index", "nothing", "family"),
        ],
        versionForm: /^\d+\.\d+\.\d+$/,
        copies: 3,
        // Every range has three replicas, each on another member.
        minimumReplicas: 3,
        // The replicas of each range vote, always three of them. The number of members does not matter.
        votes: () => false,
        validate: kin.validate,
        clusterPerZoneRefusal: () => undefined,
        upgradeRefusal: kin.upgradeRefusal,
        choices: kin.choices,
        // The vendor asks for CN=node with all names as alternative names, wildcards included, and for CN=root
        // (https://www.cockroachlabs.com/docs/v26.2/authentication#using-cockroach-cert-or-openssl-commands). Keys and usages are those of
        // `cockroach cert` and `kwbase cert` (pkg/security/x509.go). Go's tls.X509KeyPair reads the keys, and knows their format PKCS #8.
        certificates: { keys: "RSA", commonName: "node", user: "root" },
        upgradeCheck: ({ spec }) => ({
            own: { series: seriesOf(spec.version) } satisfies UpgradeCheckSettings,
            tools: TOOLS,
        }),
        configuration: () => ({}),
        folder: kin.folder,
        member: (facts, self) => member(kin, facts, self),
        client: () => ({ certificates: true, credentials: true, scratch: { tmp: "/tmp" } }),
        backup: kin.backup,
        ...(kin.driver && { driver: kin.driver }),
        membership: (facts) => membership(kin, facts),
        protocol: {
            name: "postgresql",
            verifying: (authority) => ({ sslmode: "verify-full", sslrootcert: authority }),
        },
    };
}
