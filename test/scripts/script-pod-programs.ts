// Stand-ins for the programs that a job's scripts call. They answer from one object. Their output is that of the real programs: psql 15.18
// against PostgreSQL 15.18; MySQL's error 1064 is ER_PARSE_ERROR of its error reference, "... near '%s' at line %d"; Patroni's answers have
// the fields in the documents of its REST API (GET /cluster, GET /patroni).

/** The answer of a member's Patroni. */
export interface PatroniMember {
    readonly role: "leader" | "replica";
    readonly state: string;
    readonly lag?: number | string;
    /** The member has not reloaded its tags. */
    readonly ignoresTags?: boolean;
    readonly identity: string;
}

/** The state from which the programs answer, and what they record. */
export interface World {
    /** The cluster record. */
    annotations: Record<string, string>;
    address?: string;
    version?: number;
    /** The version of the image's Patroni; `null` for none. */
    patroni?: string | null;
    /** By name; `null` for a member that does not answer. */
    members?: Record<string, PatroniMember | null>;
    /** The existing roles and databases: "role app", "database app". */
    names?: readonly string[];
    /** The last leader, as Patroni's ConfigMap has it. While there is no leader, only this member may become one. */
    lastLeader?: string;
    /** PostgreSQL's parameters in Patroni's settings, and the members that wait for a restart because of `max_connections`. */
    parameters?: Record<string, string | null>;
    pending?: string[];
    /** Followers keep their number of connections until the leader has fewer, and go on waiting for a restart. */
    takesFewer?: boolean;
    /** Messages about invalid values, as `postgres -C` prints them (15.18). */
    refusedValues?: Readonly<Record<string, string>>;
    /** The message of a server that does not start with these settings (18.6), and the shared memory that they need, in MB. */
    startFails?: string;
    sharedMemory?: number;
    /** The options of each server that was started to test settings. */
    trials?: string[];
    /** Settings that were valid in the check, but that the running server does not accept. */
    untaken?: string;
    /** How many queries for these names are refused before one is answered. */
    refusedConnections?: number;
    /** Each server's report on WAL that cannot be archived. */
    archiving?: string;
    /** The leader's report on a copy in progress. */
    copy?: string;
    /** A statement with this text has a syntax error there. */
    syntaxErrorAt?: string;
    /** With the add-on pooler: the commands to its instance, by port, and the moments when leadership moved. */
    pooler?: string[];
    /** Free and total bytes of the disk of the member whose script runs. */
    disk?: readonly [free: number, total: number];
    /** Whether the members have not yet written the record's preferred leader into Patroni's configuration. */
    preferNobody?: boolean;
    /** The candidate of each switchover; `undefined` if Patroni was to choose. */
    candidates?: (string | undefined)[];
    /** Patroni refuses to move leadership this many times. */
    refusedSwitchovers?: number;
    /** Is asked first. If it returns undefined, the answer comes from the other fields. */
    readonly own?: (call: Call) => Answer | undefined;
    readonly statements: string[];
    readonly requests: { method: string; url: URL; config: string }[];
}

/** One program that a script calls. */
export interface Call {
    readonly program: string;
    readonly args: readonly string[];
    readonly input: string;
    /** The content of the file of `--config` or `--defaults-extra-file`. */
    readonly config: string;
}

export interface Answer {
    /** `killed`: the pod is lost at this moment, with everything that runs in it. */
    readonly code: number | "killed";
    readonly out?: string;
    readonly error?: string;
}

export function answer(
    world: World,
    program: string,
    args: readonly string[],
    input: string,
    config: string,
): Answer {
    const own = world.own?.({ program, args, input, config });
    if (own) return own;
    switch (program) {
        case "curl":
            return curl(world, args, input, config);
        case "getent":
            if (args.at(-1)!.includes("-pooler") && !world.pooler) return { code: 2 };
            return { code: 0, out: `${args.at(-1)!.split(".")[0]!} STREAM\n` };
        case "df":
            // The output of GNU's df with --output=avail,size.
            return {
                code: 0,
                out: `  Avail 1B-blocks\n${(world.disk ?? [9e9, 1e10]).join(" ")}\n`,
            };
        case "patroni":
            // As Patroni answers --version.
            return world.patroni === null
                ? { code: 127, error: "patroni: command not found" }
                : { code: 0, out: `patroni ${world.patroni ?? "4.1.0"}\n` };
        case "patronictl":
        case "initdb":
            return { code: 0 };
        case "postgres": {
            if (args[0] === "--describe-config") return { code: 0, out: DESCRIBED };
            const name = args[args.indexOf("-C") + 1]!;
            const refused = world.refusedValues?.[name];
            if (refused) return { code: 1, error: fatal(refused) };
            return name === "shared_memory_size"
                ? { code: 0, out: `${world.sharedMemory ?? 147}\n` }
                : { code: 0 };
        }
        case "pg_ctl": {
            if (args[0] !== "start") return { code: 0 };
            world.trials?.push(args.find((option) => option.startsWith("--options="))!);
            const end = "pg_ctl: could not start server\nExamine the log output.\n";
            return world.startFails === undefined
                ? { code: 0 }
                : { code: 1, error: `${fatal(world.startFails)}${end}` };
        }
        default:
            return sql(world, program, args, input);
    }
}

const fatal = (text: string) => `2026-12-20 18:12:11.797 GMT [14087] FATAL:  ${text}\n`;

/** Two lines of the output of `postgres --describe-config` (18.6). */
const DESCRIBED = [
    "max_connections\tpostmaster\tConnections and Authentication / Connection Settings\tINTEGER\t0\t1\t262143\tSets the maximum number of concurrent connections.\t\n",
    "work_mem\tuser\tResource Usage / Memory\tINTEGER\t0\t64\t2147483647\tSets the maximum memory to be used for query workspaces.\t\n",
].join("");

/** As with `--write-out '\n%{http_code}'`, the output ends with the status. */
function curl(world: World, args: readonly string[], input: string, config: string): Answer {
    const option = (name: string): string | undefined =>
        args.includes(name) ? args[args.indexOf(name) + 1] : undefined;
    const url = new URL(args.at(-1)!);
    const method = option("--request")!;
    world.requests.push({ method, url, config });
    if (url.pathname.includes("/endpointslices/")) {
        return record(world, option("--data-binary") === "@-" ? input : undefined);
    }
    if (url.port === "8008") {
        return patroni(world, url.hostname.split(".")[0]!, url.pathname, option("--data"));
    }
    if (url.pathname.endsWith("/configmaps/orders-config")) {
        return patronisSettings(world, method === "PATCH" ? input : undefined);
    }
    if (url.pathname.endsWith("-sync")) {
        return lock(world, method === "PATCH");
    }
    if (url.pathname.endsWith("-leader")) {
        const [name] = Object.entries(world.members ?? {}).find(
            ([, who]) => who?.role === "leader",
        )!;
        return http(200, JSON.stringify({ metadata: { annotations: { leader: `${name}-0` } } }));
    }
    const [, deleted] = /\/pods\/(.*)-0$/.exec(url.pathname) ?? [];
    if (deleted && method === "DELETE") {
        world.members![deleted] = null;
        return http(200, "{}");
    }
    return httpError(404);
}

/** Patroni's lock on leadership. If the lock is deleted, Patroni elects one of the members that answer. */
function lock(world: World, isTakenAway: boolean): Answer {
    if (isTakenAway) {
        delete world.lastLeader;
        const [name, next] = Object.entries(world.members ?? {}).find(([, member]) => member)!;
        world.members![name] = { ...next!, role: "leader", state: "running" };
    }
    const annotations = world.lastLeader ? { leader: `${world.lastLeader}-0` } : {};
    return http(200, JSON.stringify({ metadata: { annotations } }));
}

const http = (status: number, body: string): Answer => ({ code: 0, out: `${body}\n${status}` });
const httpError = (code: number): Answer => http(code, `{"kind":"Status","code":${code}}`);

interface RecordPatch {
    readonly metadata: {
        readonly resourceVersion: string;
        readonly annotations: Record<string, string | null>;
    };
    readonly endpoints?: readonly { readonly addresses: readonly string[] }[];
}

/** The API server keeps the record, and refuses a change of an older version. */
function record(world: World, body?: string): Answer {
    world.version ??= 1;
    if (body !== undefined) {
        const { metadata, endpoints } = JSON.parse(body) as RecordPatch;
        if (metadata.resourceVersion !== `${world.version}`) return httpError(409);
        const merged = Object.entries({ ...world.annotations, ...metadata.annotations });
        world.annotations = Object.fromEntries(
            merged.filter((entry): entry is [string, string] => entry[1] !== null),
        );
        if (endpoints) world.address = endpoints[0]?.addresses[0] ?? "";
        world.version += 1;
    }
    const { annotations, address } = world;
    const endpoints = address ? [{ addresses: [address] }] : [];
    const metadata = { resourceVersion: `${world.version}`, annotations };
    return http(200, JSON.stringify({ metadata, endpoints }));
}

function patroni(world: World, name: string, path: string, body?: string): Answer {
    const members = world.members ?? {};
    const self = members[name];
    if (!self) {
        const error = `curl: (7) Failed to connect to ${name} port 8008: Connection refused\n`;
        return { code: 7, error };
    }
    const json = (value: object): Answer => http(200, JSON.stringify(value));
    const preferred = world.preferNobody ? undefined : world.annotations["quorum.dev/preferred"];
    switch (path) {
        case "/config":
            return json({ synchronous_mode_strict: true });
        case "/patroni": {
            const leads = self.role === "leader";
            const { lag = 0 } = self;
            const draining = world.annotations["quorum.dev/draining"]?.split(",") ?? [];
            const confirms = (member: string) =>
                !draining.includes(member) || members[member]?.ignoresTags;
            return json({
                state: "running",
                role: leads ? "primary" : "replica",
                timeline: 1,
                xlog: leads
                    ? { location: POSITION }
                    : typeof lag === "number"
                      ? { received_location: POSITION - lag }
                      : {},
                ...(!leads && { replication_state: self.state }),
                ...(leads && {
                    replication: Object.entries(members).flatMap(([each, other]) =>
                        other?.role === "replica"
                            ? [
                                  {
                                      application_name: `${each}-0`,
                                      sync_state: confirms(each) ? "quorum" : "async",
                                  },
                              ]
                            : [],
                    ),
                }),
                ...(name === preferred && { tags: { failover_priority: 2 } }),
                patroni: { name: `${name}-0` },
                database_system_identifier: self.identity,
                ...(world.pending?.includes(name) && { pending_restart: true }),
            });
        }
        case "/restart":
            if (world.takesFewer && self.role !== "leader")
                return http(200, "restarted successfully");
            world.takesFewer = false;
            world.pending = world.pending?.filter((other) => other !== name) ?? [];
            return http(200, "restarted successfully");
        case "/switchover": {
            world.pooler?.push("switchover");
            if ((world.refusedSwitchovers ?? 0) > 0) {
                world.refusedSwitchovers! -= 1;
                return http(412, "candidate name does not match with sync_standby");
            }
            const { leader, candidate } = JSON.parse(body!) as Record<string, string>;
            world.candidates?.push(candidate);
            const { identity } = self;
            const member = (pod: string): string => pod.replace(/-0$/, "");
            members[member(leader!)] = { role: "replica", state: "streaming", identity };
            const next = candidate === undefined ? preferred! : member(candidate);
            members[next] = { role: "leader", state: "running", identity };
            // The new leader's lead.sh writes its address there.
            world.address = next;
            return http(200, "Successfully switched over");
        }
        default:
            return json({});
    }
}

/** The end of the leader's log. */
const POSITION = 1e9;

/** Patroni's settings in its ConfigMap. A server that needs a restart for new settings reports that. */
function patronisSettings(world: World, body?: string): Answer {
    if (body !== undefined) {
        const { metadata } = JSON.parse(body) as { metadata: { annotations: { config: string } } };
        const given = JSON.parse(metadata.annotations.config) as {
            postgresql?: { parameters?: World["parameters"] };
        };
        const before = world.parameters?.["max_connections"];
        world.parameters = given.postgresql?.parameters ?? {};
        if (world.parameters["max_connections"] !== before) {
            world.pending = Object.keys(world.members ?? {});
        }
    }
    const config = JSON.stringify({ ttl: 20, postgresql: { parameters: world.parameters ?? {} } });
    return http(
        200,
        JSON.stringify({ metadata: { resourceVersion: "7", annotations: { config } } }),
    );
}

function sql(world: World, program: string, args: readonly string[], text: string): Answer {
    const pooler = /port=(\d+) dbname=pgbouncer/.exec(args[0] ?? "");
    if (pooler) {
        world.pooler!.push(`${pooler[1]!} ${args[args.indexOf("--command") + 1]!}`);
        return { code: 0 };
    }
    const asked = [...text.matchAll(/(rol|dat)name = '(\w+)'/g)].map(
        ([, kind, name]) => `${kind === "rol" ? "role" : "database"} ${name!}`,
    );
    if (asked.length > 0 && (world.refusedConnections ?? 0) > 0) {
        world.refusedConnections! -= 1;
        return {
            code: 2,
            error:
                'psql: error: connection to server at "orders" (10.0.0.1), port 5432 failed: FATAL:  ' +
                "remaining connection slots are reserved for non-replication superuser connections\n",
        };
    }
    world.statements.push(text);
    const at = world.syntaxErrorAt === undefined ? -1 : text.indexOf(world.syntaxErrorAt);
    if (at >= 0) return syntaxError(program, args, text, at);
    if (world.copy !== undefined && text.includes("pg_stat_progress_basebackup")) {
        return { code: 0, out: `${world.copy}\n` };
    }
    if (text.includes("pg_stat_archiver")) return { code: 0, out: world.archiving ?? "" };
    if (text.includes("string_agg")) return { code: 0, out: `${world.untaken ?? ""}\n` };
    if (asked.length > 0) {
        return {
            code: 0,
            out: `${asked.map((name) => (world.names?.includes(name) ? 1 : 0)).join(" ")}\n`,
        };
    }
    return { code: 0, out: text.startsWith("SELECT 1") ? "1\n" : "0\n" };
}

function syntaxError(program: string, args: readonly string[], text: string, at: number): Answer {
    if (program === "mysql") {
        const error =
            "ERROR 1064 (42000) at line 3: You have an error in your SQL syntax; check the manual that corresponds to " +
            `your MySQL server version for the right syntax to use near '${text.slice(at, at + 80)}' at line 1\n`;
        return { code: 1, error };
    }
    const [token] = /^\S+/.exec(text.slice(at))!;
    const line = text.slice(text.lastIndexOf("\n", at) + 1).split("\n")[0]!;
    const error = `ERROR:  syntax error at or near "${token}"`;
    return {
        code: 3,
        error: args.includes("--set=VERBOSITY=terse")
            ? `${error} at character ${at + 1}\n`
            : `${error}\nLINE 1: ${line}\n        ^\n`,
    };
}
