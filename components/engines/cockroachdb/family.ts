// The common part of CockroachDB and its fork KaiwuDB. Every member accepts writes. The data is divided into ranges, each with three
// replicas that form a consensus group.

import * as path from "path";
import { MIB, parseQuantity } from "../../specification/quantity";
import { seriesOf } from "../../specification/series";
import type { JobFacts, PodFacts } from "../../plan/facts";
import { type Member, SINGLE_ROLE } from "../../plan/topology";
import {
    type ContainerPlan,
    type Engine,
    type MemberPlan,
    type Port,
    type Probe,
    script,
} from "../engine";
import { clusterEnvironment, endingAccess, recordAccess, SHARED_SCRIPTS } from "../shared";
import { sqlKeywords } from "../sql-keywords";

/** The port for SQL, and for traffic between the nodes. */
export const SQL: Port = { name: "sql", port: 26257, scope: "client" };
/** The port for health and metrics. CockroachDB's console is there, too, and KaiwuDB's REST API. */
const HTTP = { name: "http", port: 8080 } as const;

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
    /** The folder of the engine's dialect.sh. */
    readonly dialect: string;
    /** Memory flags for a memory limit, as variables of serve.sh. */
    readonly memory: (limit: string) => Readonly<Record<string, string>>;
    /** Cluster settings that limit caches, for a memory limit. */
    readonly caches?: (limit: string) => Readonly<Record<string, string>>;
}

/** The user id of CockroachDB's chart. KaiwuDB's image runs as root by default. */
const USER = 1000;

/** Time for a member to start: a store with much data takes minutes to open. */
const STARTUP_SECONDS = 600;

const DISK = "/quorum/data";
/** A directory in memory, for copies of the certificates with the file mode that the program requires. */
const PRIVATE = { path: "/run/quorum", size: "1Mi" };

/**
 * The memory flags for a memory limit. The cache and SQL get `share` each, the rest is for the process itself. The flags have absolute
 * sizes: a fraction would follow the node's memory where the program cannot read the container's limit.
 */
export function memoryFlags(limit: string, share: number): { CACHE: string; SQL_MEMORY: string } {
    const part = `${Math.floor((parseQuantity(limit) * share) / MIB)}MiB`;
    return { CACHE: part, SQL_MEMORY: part };
}

const http = ({ hasConsole }: Kin): Port => ({
    ...HTTP,
    scope: hasConsole ? "console" : "peer",
});

const environment = (facts: PodFacts): Record<string, string> => ({
    ...clusterEnvironment(facts),
    SEEDS: facts.seeds.map(({ name }) => name).join(","),
});

function member(kin: Kin, facts: PodFacts, self: Member): MemberPlan {
    const health = (probe: Pick<Probe, "periodSeconds" | "failureThreshold">): Probe => ({
        http: { path: "/health", port: HTTP.port, scheme: "HTTPS" },
        timeoutSeconds: 5,
        ...probe,
    });
    return {
        graceSeconds: kin.graceSeconds,
        init: [],
        containers: [
            {
                name: kin.container,
                command: script("serve.sh"),
                env: {
                    ...environment(facts),
                    ...kin.memory(facts.spec.resources.memory),
                    QUORUM_MEMBER: self.name,
                    QUORUM_ZONE: self.zone,
                },
                ports: [SQL, http(kin), ...kin.ports],
                api: true,
                certificates: true,
                data: DISK,
                scratch: { private: PRIVATE, ...(!kin.spillsToTmp && { tmp: "/tmp" }) },
                ...(kin.spillsToTmp && { temporary: "/tmp" }),
                resources: "spec",
                // The process answers as soon as it runs, also before it is part of the cluster.
                startup: health({
                    periodSeconds: 2,
                    failureThreshold: STARTUP_SECONDS / 2,
                }),
                readiness: {
                    command: script("ready.sh"),
                    periodSeconds: 2,
                    timeoutSeconds: 5,
                    failureThreshold: 2,
                },
                liveness: health({ periodSeconds: 10, failureThreshold: 6 }),
                preStop: script("before-stop.sh"),
            },
        ],
    };
}

/** The common part of all jobs. Scaling does not change it, so scaling does not run the jobs for certificates and upgrades again. */
const job = (facts: PodFacts, name: string, file: string, env: Record<string, string>) => ({
    name,
    command: script(file),
    api: true,
    scratch: { private: PRIVATE, tmp: "/tmp" },
    resources: { cpu: "50m", memory: "256Mi" },
    env: {
        ...environment(facts),
        ...env,
    },
});

/** What a container needs to run client.sh. */
export const rootClient = (facts: PodFacts) => ({
    certificates: true,
    scratch: { private: PRIVATE, tmp: "/tmp" },
    env: environment(facts),
});

const LICENCE = "/quorum/licence";

const pairs = (values: Readonly<Record<string, string>>): string =>
    Object.entries(values)
        .map(([name, value]) => `${name}=${value}`)
        .join(",");

function membership(kin: Kin, facts: JobFacts): ContainerPlan {
    const { spec } = facts;
    const { licence } = spec;
    return {
        ...job(facts, "membership", "membership.sh", {
            ...(spec.timeSeriesDatabase && { TIME_SERIES_DATABASE: spec.timeSeriesDatabase }),
            LICENCE_ORGANIZATION: licence?.organization ?? "",
            ...(kin.caches && { CACHES: pairs(kin.caches(spec.resources.memory)) }),
        }),
        certificates: true,
        credentials: true,
        ...(licence && { secrets: { [LICENCE]: licence.secret } }),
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
        certificates: {
            mounted: ["ca.crt", "node.crt", "node.key", "client.root.crt", "client.root.key"],
            job: (facts, secret) =>
                job(facts, "certificates", "certificates.sh", { SECRET: secret }),
        },
        upgradeCheck: (facts) => ({
            ...job(facts, "upgrade-check", "upgrade-check.sh", {
                SERIES: seriesOf(facts.spec.version),
            }),
            certificates: true,
        }),
        configuration: () => ({}),
        scripts: () => [SHARED_SCRIPTS, path.join(__dirname, "scripts"), kin.dialect],
        member: (facts, self) => member(kin, facts, self),
        memberAccess: (facts, self) => [recordAccess(facts), endingAccess(self)],
        client: (facts) => ({ ...rootClient(facts), api: true }),
        ...(kin.backup && { backup: kin.backup }),
        membership: (facts) => membership(kin, facts),
        protocol: {
            name: "postgresql",
            parameters: () => ({ sslmode: "require" }),
            verifying: (authority) => ({ sslmode: "verify-full", sslrootcert: authority }),
        },
    };
}
