// The decisions of CockroachDB's and KaiwuDB's scripts. The scripts are real. The program and the API server are stand-ins that answer from
// files. These are the answers of the real programs (sandbox/simulators/transcripts, where each file names its source).
import { execa } from "execa";
import {
    chmodSync,
    cpSync,
    existsSync,
    mkdirSync,
    mkdtempSync,
    readdirSync,
    readFileSync,
    rmSync,
    utimesSync,
    writeFileSync,
} from "node:fs";
import { tmpdir } from "node:os";
import path from "node:path";
import { afterEach, describe, expect, test } from "vitest";
import { allowanceSchema, allowedBy } from "../../components/specification/allowances.js";
import { transcript as textOf } from "../../sandbox/simulators/transcripts.js";

const ENGINES = path.resolve(import.meta.dirname, "../../components/engines");
type Name = "cockroachdb" | "kaiwudb";

/** The program's standard output: without the head of the transcript and without standard error. */
const transcript = (engine: Name, name: string): string =>
    textOf(`${engine}/${name}`)
        .split("\n")
        .filter((line) => !/^(.* )?# (stderr|exit code|took)|^#/.test(line))
        .join("\n");

/** The program's standard error. */
const errorsOf = (engine: Name, name: string): string =>
    textOf(`${engine}/${name}`)
        .split("\n")
        .flatMap((line) => /^# stderr: (.*)/.exec(line)?.[1] ?? [])
        .join("\n");

/** The first lines of the program's stand-in. They log the arguments and the statement, and define functions for answers. */
const PROGRAM = `#!/usr/bin/env bash
shift 2
statement=''
[[ $1 != sql ]] || statement=$(cat)
printf '%s %s\\n' "$*" "$statement" >>"$WORLD/asked"
say() { cat "$WORLD/$1"; }
fail() { cat "$WORLD/$1" >&2; exit 1; }
# Prints one line of a file at each call, in order. After the last line, it repeats that one.
next() {
  local at; at=$(($(cat "$WORLD/$1.at" 2>/dev/null || echo 0) + 1)); echo "$at" >"$WORLD/$1.at"
  local all; all=$(wc -l <"$WORLD/$1"); sed -n "$((at < all ? at : all))p" "$WORLD/$1"
}
`;

/** Applies a merge patch of annotations, as the API server does. */
const CURL = `#!/usr/bin/env bash
method=GET
while (($#)); do
  case $1 in
    --request) method=$2 ;;
    */pods/*) echo "\${1##*/}" >>"$WORLD/deleted" ;;
    */health*) [[ -e $WORLD/serves ]]; exit ;;
    */_status/vars) cat "$WORLD/vars"; scraped=1 ;;
  esac
  shift
done
[[ -z \${scraped:-} ]] || exit 0
case $method in
  GET) cat "$WORLD/record" ;;
  PATCH) data=$(cat); printf '%s\\n' "$data" >>"$WORLD/patches"; DATA=$data "$NODE" "$WORLD/patch.cjs" ;;
esac
printf '\\n200'
`;
const PATCH = `
const fs = require("fs"), file = process.env.WORLD + "/record";
const record = JSON.parse(fs.readFileSync(file, "utf8"));
for (const [name, value] of Object.entries(JSON.parse(process.env.DATA).metadata.annotations))
    if (value === null) delete record.metadata.annotations[name];
    else record.metadata.annotations[name] = value;
fs.writeFileSync(file, JSON.stringify(record));
`;

const worlds: string[] = [];
afterEach(() => {
    for (const world of worlds.splice(0)) rmSync(world, { recursive: true, force: true });
});

/** The stand-ins for one database cluster, in a folder of their own. */
class World {
    public readonly folder = mkdtempSync(path.join(tmpdir(), "quorum-family-"));
    private printed = "";

    public constructor(
        private readonly engine: Name,
        options: {
            /** The program's answers: branches of a `case` on its arguments and the statement. */
            readonly program: string;
            readonly annotations?: Record<string, string>;
            readonly files?: Record<string, string>;
            readonly created?: string;
        },
    ) {
        worlds.push(this.folder);
        const scripts = path.join(this.folder, "scripts");
        for (const part of ["shared", "cockroachdb/scripts", `${engine}/dialect`]) {
            cpSync(path.join(ENGINES, part), scripts, { recursive: true });
        }
        for (const [name, text] of Object.entries(options.files ?? {})) this.put(name, text);
        this.put("patch.cjs", PATCH);
        this.put(
            "record",
            JSON.stringify({
                metadata: {
                    resourceVersion: "7",
                    creationTimestamp: options.created ?? "2020-01-01T00:00:00Z",
                    annotations: Object.fromEntries(
                        Object.entries(options.annotations ?? {}).map(([name, value]) => [
                            `quorum.dev/${name}`,
                            value,
                        ]),
                    ),
                },
            }),
        );
        this.stub(
            "timeout",
            `${PROGRAM}case "$* $statement" in\n${options.program}\n*) echo "ERROR: not expected: $* $statement" >&2; exit 1 ;;\nesac\n`,
        );
        this.stub("curl", CURL);
        this.stub("install", "#!/usr/bin/env bash\n");
        this.stub("mkdir", "#!/usr/bin/env bash\n");
        this.stub("sleep", "#!/usr/bin/env bash\nread -rt 0.1 <> <(:) || true\n");
    }

    public put(name: string, text: string): void {
        writeFileSync(path.join(this.folder, name), text);
    }

    private stub(name: string, text: string): void {
        this.put(name, text);
        chmodSync(path.join(this.folder, name), 0o755);
    }

    /** Changes the record as Pulumi does. */
    public annotate(annotations: Record<string, string>): void {
        const record = JSON.parse(this.read("record")) as {
            metadata: { annotations: Record<string, string> };
        };
        for (const [name, value] of Object.entries(annotations)) {
            record.metadata.annotations[`quorum.dev/${name}`] = value;
        }
        this.put("record", JSON.stringify(record));
    }

    private read(name: string): string {
        const file = path.join(this.folder, name);
        return existsSync(file) ? readFileSync(file, "utf8") : "";
    }

    /** The program's calls, one on each line. */
    public get asked(): string {
        return this.read("asked");
    }

    /** The deleted pods, one on each line. */
    public get deleted(): string {
        return this.read("deleted");
    }

    /** Everything that was written to the record. */
    public get patches(): string {
        return this.read("patches");
    }

    public get record(): Record<string, string> {
        const { metadata } = JSON.parse(this.read("record")) as {
            metadata: { annotations: Record<string, string> };
        };
        return Object.fromEntries(
            Object.entries(metadata.annotations).map(([name, value]) => [
                name.replace("quorum.dev/", ""),
                value,
            ]),
        );
    }

    private async bash(args: readonly string[], env: Record<string, string>) {
        const running = execa("bash", args, {
            all: true,
            reject: false,
            env: {
                WORLD: this.folder,
                TMPDIR: this.folder,
                NODE: process.execPath,
                PATH: `${this.folder}:${process.env["PATH"]!}`,
                QUORUM_TOOLS: this.folder,
                QUORUM_NAMESPACE: "shop",
                QUORUM_CLUSTER_DOMAIN: "cluster.local",
                QUORUM_MEMBER_DOMAIN: "shop.svc.cluster.local",
                QUORUM_RECORD: "orders",
                QUORUM_CLUSTER: "orders",
                MEMBERS: "orders-a,orders-b,orders-c",
                SEEDS: "orders-a,orders-b,orders-c",
                FIRST: "orders-a",
                FORMS: "orders-a",
                QUORUM_DATABASE: "orders",
                TIMEOUT: "60",
                QUORUM_PATIENCE: "2",
                SERIES: this.engine === "kaiwudb" ? "3.2" : "26.2",
                IMAGE: "database:1",
                ADOPT: "false",
                MAY_BE_AWAY: "",
                ...env,
            },
        });
        running.all.on("data", (data) => (this.printed += String(data)));
        const { all, exitCode } = await running;
        return { exitCode, log: all };
    }

    /** Waits until a script has printed this text. */
    public async hasSaid(text: string): Promise<void> {
        await expect.poll(() => this.printed, { timeout: 60_000 }).toContain(text);
    }

    /** Runs a script to its end. */
    public run(script: string, env: Record<string, string> = {}) {
        return this.bash([path.join(this.folder, "scripts", script)], env);
    }

    /** Runs a member's start script up to the database program. The log has the arguments of that program. */
    public async start(env: Record<string, string> = {}) {
        const disk = path.join(this.folder, "disk");
        mkdirSync(disk, { recursive: true });
        const script = readFileSync(path.join(this.folder, "scripts/serve.sh"), "utf8")
            .replace("DISK=/quorum/data", `DISK=${disk}`)
            .replace("run_program", "exec echo");
        this.put("scripts/start-here.sh", script);
        const member = { QUORUM_MEMBER: "orders-a", QUORUM_ZONE: "a", CACHE: "", SQL_MEMORY: "" };
        return this.run("start-here.sh", { ...member, BUFFER_POOL: "1024", ...env });
    }

    /** Runs one line of bash, with the functions that the jobs share. */
    public line(line: string, env: Record<string, string> = {}) {
        const sources = ["record", "job", "members", "procedure", "family", "checks"].map(
            (name) => `source ${this.folder}/scripts/${name}.sh`,
        );
        return this.bash(["-euc", [...sources, "record_read", line].join("\n")], env);
    }
}

const HEADS = {
    cockroachdb:
        "id,address,sql_address,build,started_at,updated_at,locality,is_available,is_live,gossiped_replicas,is_decommissioning,membership,is_draining",
    kaiwudb:
        "id,address,sql_address,build,started_at,updated_at,locality,start_mode,is_available,is_live,gossiped_replicas,is_decommissioning,is_draining",
} as const;
const address = (member: string): string => `${member}.shop.svc.cluster.local:26257`;
/** A row of `node status --decommission`. Without a member, it is the row of a node whose address gossip has forgotten. */
function row(
    engine: Name,
    id: number,
    member: string | undefined,
    node: { live?: boolean; membership?: string } = {},
): string {
    const { live = true, membership = "active" } = node;
    const gossip = (value: string): string => (member === undefined ? "NULL" : value);
    const at = gossip(address(member ?? ""));
    return [
        id,
        at,
        at,
        gossip(engine === "kaiwudb" ? "3.2.1" : "v26.2.2"),
        gossip("2026-03-01 08:07:54.76191"),
        "2026-03-01 09:22:09.792831",
        gossip("zone=a"),
        ...(engine === "kaiwudb" ? [gossip("start")] : []),
        live,
        live,
        gossip(live ? "42" : "0"),
        membership !== "active",
        ...(engine === "kaiwudb" ? [] : [membership]),
        false,
    ].join(",");
}
const status = (engine: Name, ...rows: string[]): string => [HEADS[engine], ...rows, ""].join("\n");
const three = (engine: Name): string[] =>
    ["a", "b", "c"].map((zone, index) => row(engine, index + 1, `orders-${zone}`));

/** The answers about the application's database, which are the same for all clusters. */
const REST = `
*"SELECT 1;"*) say one ;;
*"CREATE DATABASE"*) printf '%s\\n' CREATE ;;
*"SHOW ZONE CONFIGURATION"*) printf 'target\\traw_config_sql\\nRANGE default\\tnum_replicas = 3\\n' ;;
*"auto_upgrade"*) echo 'SET CLUSTER SETTING' ;;
*"SHOW CLUSTER SETTING version"*) printf 'version\\n26.2\\n' ;;`;
const GATED = `
*"SET allow_unsafe_internals = on;"*cluster_id*) printf 'SET\\ncrdb_internal.cluster_id\\nthis-one\\n' ;;
*"SET allow_unsafe_internals = on;"*kv_store_status*) say lacking ;;
*"SET allow_unsafe_internals = on;"*kv_node_status*) echo SET; say written ;;
*crdb_internal*) fail refused ;;${REST}`;
const OPEN = `
*kwdb_internal.cluster_id*) printf 'kwdb_internal.cluster_id\\nthis-one\\n' ;;
*kv_store_status*) say lacking ;;
*kv_node_status*) say written ;;${REST}`;
const common = {
    one: transcript("cockroachdb", "sql-select-1-tsv--answer"),
    refused: transcript("cockroachdb", "sql-cluster-id--refused"),
    written: "node_id\taddress\n",
};
const cockroachFiles = {
    ...common,
    lacking: transcript("cockroachdb", "sql-kv-store-status-tsv--after-set"),
};
const kaiwuFiles = { ...common, lacking: "sum\n0\n" };
const FORMED = { "cluster-id": "this-one", members: "orders-a,orders-b,orders-c" };

describe("CockroachDB's internals", () => {
    test("are queried in a session that has access to them, and the output of SET is not taken for an answer", async () => {
        const world = new World("cockroachdb", {
            program: `*"node status"*) say status ;;${GATED}`,
            annotations: FORMED,
            files: { ...cockroachFiles, status: status("cockroachdb", ...three("cockroachdb")) },
        });
        expect(await world.run("membership.sh")).toMatchObject({
            exitCode: 0,
            log: expect.stringContaining(
                "done: the members are orders-a orders-b orders-c",
            ) as string,
        });
        expect(world.record).toMatchObject(FORMED);
    });

    test("that cannot be read are named by the job that needs them", async () => {
        const world = new World("cockroachdb", {
            program: `*crdb_internal*) fail refused ;;\n*"node status"*) say status ;;${REST}`,
            annotations: FORMED,
            files: { ...cockroachFiles, status: status("cockroachdb", ...three("cockroachdb")) },
        });
        const { exitCode, log } = await world.run("membership.sh", { TIMEOUT: "2" });
        expect(exitCode).toBe(1);
        expect(log).toContain("Access to crdb_internal and system is restricted");
    });
});

describe("nodes without an address", () => {
    const program = `*"node status"*) say status ;;\n*kv_node_status*) say written ;;${REST}`;
    test("belong to the member whose address they wrote", async () => {
        const world = new World("cockroachdb", {
            program,
            files: {
                ...common,
                status: transcript("cockroachdb", "node-status-decommission-csv--dead-active-null"),
                written: `SET\nnode_id\taddress\n1\t${address("orders-c")}\n`,
            },
        });
        const { log } = await world.line("nodes_at anywhere");
        expect(log).toContain("1 orders-c - dead false -\n");
        expect(log).toContain("6 - - dead false -\n");
        expect(log).toMatch(/^8 \S+ 22.1.22\S+ dead false /m);
        expect(log).toMatch(/^9 \S+ 22.1.22\S+ live false 2026-03-17T00:26/m);
        expect(log).not.toContain("NULL");
    });

    test("belong to the member that the record names", async () => {
        const world = new World("cockroachdb", {
            program,
            annotations: { nodes: "3=orders-d,4=orders-e" },
            files: {
                ...common,
                status: transcript(
                    "cockroachdb",
                    "node-status-decommission-csv--decommissioned-null",
                ),
            },
        });
        const { log } = await world.line("nodes_at anywhere");
        expect(log).toContain("3 orders-d - left true -\n");
        expect(log).toContain("4 orders-e - left true -\n");
    });

    test("of KaiwuDB belong to the member whose address they wrote, after a restart of all nodes", async () => {
        const world = new World("kaiwudb", {
            program,
            files: {
                ...common,
                status: transcript("kaiwudb", "status-restarted-with-dead"),
                written: transcript("kaiwudb", "kv-node-status-restarted").replace(
                    /^(\w+),([^,]+),.*$/gm,
                    "$1\t$2",
                ),
            },
        });
        const { log } = await world.line("nodes_at anywhere");
        expect(log).toContain("4 127 - dead true -\n");
        expect(log).not.toContain("NULL");
    });
});

test("a KaiwuDB node that was decommissioned and recommissioned keeps its disk", async () => {
    const world = new World("kaiwudb", {
        program: `*"node status"*) say status ;;${OPEN}`,
        annotations: { ...FORMED, final: "3" },
        files: {
            ...kaiwuFiles,
            // Every node is live, and none is decommissioning: the state after `node recommission`.
            status: transcript("kaiwudb", "node-status-decommission-csv--all-live"),
        },
    });
    const { exitCode, log } = await world.run("membership.sh");
    expect(log).toContain("done: the members are orders-a orders-b orders-c");
    expect(exitCode).toBe(0);
    expect(world.deleted).toBe("");
    expect(world.record["returning"]).toBeUndefined();
    expect(world.record["final"] ?? "").toBe("");
});

test("replicas are counted in the last table that decommissioning prints", async () => {
    const world = new World("kaiwudb", {
        program: `*"node decommission 3 --wait=none"*) say table ;;${REST}`,
        files: { ...common, table: transcript("kaiwudb", "decommission-all-4") },
    });
    expect((await world.line("replicas_of 3")).log).toBe("0");
});

describe("a dead node that has lost its address", () => {
    test.each([
        ["is retired if its member has another node now", "61\n20\n0\n", true],
        ["does not stop the job while its replicas cannot move yet", "61\n", false],
    ])("of CockroachDB %s", async (_, counts, isFinal) => {
        const engine = "cockroachdb";
        const alive = [...three(engine).slice(0, 2), row(engine, 4, "orders-c")];
        const world = new World(engine, {
            program: `
*"node status"*) if [[ -e $WORLD/gone ]]; then say after; else say status; fi ;;
*"node decommission 3 --dry-run --checks=enabled"*) ;;
*"node decommission 3 --dry-run --checks=skip"*) printf 'id,is_live,replicas,is_decommissioning,membership,is_draining\\n3,false,%s,true,decommissioning,false\\n' "$(next counts)" ;;
*"node decommission 3 --wait=none"*) ;;
*"node decommission 3 --wait=all"*) : >"$WORLD/gone" ;;${GATED}`,
            annotations: FORMED,
            files: {
                ...cockroachFiles,
                counts,
                written: `node_id\taddress\n3\t${address("orders-c")}\n`,
                status: status(engine, ...alive, row(engine, 3, undefined, { live: false })),
                after: status(
                    engine,
                    ...alive,
                    row(engine, 3, undefined, { live: false, membership: "decommissioned" }),
                ),
            },
        });
        const { exitCode, log } = await world.run("membership.sh", { QUORUM_STILL_SECONDS: "2" });
        expect(log).toContain("retire orders-c (node 3)");
        expect(log).toContain("node 3: 61 replicas left to move");
        expect(log.includes("orders-c (node 3) is decommissioned")).toBe(isFinal);
        expect(log.includes("goes on: the others replace the replicas of orders-c")).toBe(!isFinal);
        expect(exitCode).toBe(0);
        expect(world.patches).not.toContain("NULL");
        expect(world.record["members"]).toBe(FORMED.members);
    });

    test("of KaiwuDB does not prevent the takeover of a cluster that was scaled in", async () => {
        const world = new World("kaiwudb", {
            program: `
*"node status"*) say status ;;
*"node decommission 4 --wait=none"*) say counted ;;${OPEN}`,
            files: {
                ...kaiwuFiles,
                status: transcript("kaiwudb", "node-status-decommission-csv--gone-null"),
                counted: transcript("kaiwudb", "decommission-dead-noaddress-all"),
                written: `node_id\taddress\n4\t${address("orders-d")}\n`,
            },
        });
        const { exitCode, log } = await world.run("membership.sh", { ADOPT: "true" });
        expect(log).toContain("done: the members are orders-a orders-b orders-c");
        expect(exitCode).toBe(0);
        expect(log).not.toContain("== retire");
        expect(world.patches).not.toContain("NULL");
        expect(world.record).toMatchObject({ ...FORMED, final: "4" });
    });

    test.each(["kaiwudb", "cockroachdb"] as const)(
        "of %s, decommissioned, does not prevent a restart",
        async (engine) => {
            const dead = { live: false, membership: "decommissioned" };
            const world = new World(engine, {
                program: `
*"node status"*) say status ;;
*"node decommission 4 --wait=none"*) say counted ;;${engine === "kaiwudb" ? OPEN : GATED}`,
                annotations: FORMED,
                files: {
                    ...(engine === "kaiwudb" ? kaiwuFiles : cockroachFiles),
                    status: status(engine, ...three(engine), row(engine, 4, undefined, dead)),
                    counted: transcript("kaiwudb", "decommission-dead-noaddress-all"),
                },
            });
            const { exitCode, log } = await world.run("upgrade-check.sh");
            expect(log).toContain("done: the members may be restarted");
            expect(exitCode).toBe(0);
        },
    );
});

describe("before members are restarted", () => {
    const at = (...dead: string[]) => {
        const engine = "cockroachdb";
        return new World(engine, {
            program: `*"node status"*) say status ;;${GATED}`,
            annotations: FORMED,
            files: {
                ...cockroachFiles,
                status: status(
                    engine,
                    ...["a", "b", "c"].map((zone, index) =>
                        row(engine, index + 1, `orders-${zone}`, { live: !dead.includes(zone) }),
                    ),
                ),
            },
        });
    };
    test("a member that is away stops the restart, and is named", async () => {
        const { exitCode, log } = await at("b").run("upgrade-check.sh");
        expect(exitCode).toBe(1);
        expect(log).toMatch(
            /REFUSED: the nodes of orders-b are not live: .* quorum:allowChanges \["membersAway:orders-b"\]/,
        );
    });
    test("the first member to be restarted may be away", async () => {
        expect((await at("a").run("upgrade-check.sh")).exitCode).toBe(0);
    });
    test("another member may be allowed to be away, and only that one", async () => {
        const other = await at("b").run("upgrade-check.sh", { MAY_BE_AWAY: "orders-c" });
        expect(other.exitCode).toBe(1);
        const { exitCode, log } = await at("b").run("upgrade-check.sh", { MAY_BE_AWAY: "*" });
        expect(exitCode).toBe(0);
        expect(log).toContain(
            "the nodes of orders-b are not live, and quorum:allowChanges lets the update go on",
        );
    });
    test("ranges that lack a replica stop the restart", async () => {
        const world = at();
        world.put("lacking", "SET\nsum\n8\n");
        const { exitCode, log } = await world.run("upgrade-check.sh");
        expect(exitCode).toBe(1);
        expect(log).toContain("REFUSED: some ranges have too few replicas");
    });
});

describe("a node that was told to leave, before members are restarted", () => {
    const engine = "cockroachdb";
    const leaving = (node: object, ...others: string[]) =>
        new World(engine, {
            program: `
*"node status"*) if [[ -e $WORLD/told ]]; then say after; else say status; fi ;;
*"node decommission 3 --wait=none"*) : >"$WORLD/told" ;;${GATED}`,
            annotations: FORMED,
            files: {
                ...cockroachFiles,
                status: status(
                    engine,
                    ...three(engine).slice(0, 2),
                    row(engine, 3, "orders-c", { membership: "decommissioning", ...node }),
                    ...others,
                ),
                after: status(
                    engine,
                    ...three(engine).slice(0, 2),
                    row(engine, 3, "orders-c", { membership: "decommissioned", live: false }),
                    ...others,
                ),
            },
        });
    test("stops the restart: a restarted node would never be ready", async () => {
        const world = leaving({});
        const { exitCode, log } = await world.run("upgrade-check.sh");
        expect(log).toContain("REFUSED: node 3 (orders-c) is being decommissioned");
        expect(exitCode).toBe(1);
        expect(world.asked).not.toContain("node decommission");
    });
    test("is decommissioned for good if its member is unknown and it holds no replica", async () => {
        const ofNobody = transcript(
            "cockroachdb",
            "node-status-decommission-csv--decommissioned-null",
        )
            .split("\n")
            .find((line) => line.startsWith("4,NULL"))!;
        const world = new World(engine, {
            program: `
*"node status"*) if [[ -e $WORLD/told ]]; then say after; else say status; fi ;;
*"node decommission 4 --wait=none"*) : >"$WORLD/told" ;;${GATED}`,
            annotations: FORMED,
            files: {
                ...cockroachFiles,
                status: status(
                    engine,
                    ...three(engine),
                    ofNobody.replace(",decommissioned,", ",decommissioning,"),
                ),
                after: status(engine, ...three(engine), ofNobody),
            },
        });
        const { exitCode, log } = await world.run("upgrade-check.sh");
        expect(log).toContain("done: the members may be restarted");
        expect(exitCode).toBe(0);
    });
    test("is not reported as leaving if the server only refuses to count its replicas", async () => {
        const world = new World("kaiwudb", {
            program: `
*"node status"*) say status ;;
*"node decommission 4 "*) fail upgrading ;;${OPEN}`,
            annotations: { ...FORMED, nodes: "4=orders-d" },
            files: {
                ...kaiwuFiles,
                status: status(
                    "kaiwudb",
                    ...three("kaiwudb"),
                    transcript("kaiwudb", "status-upgrading")
                        .split("\n")
                        .find((line) => line.startsWith("4,NULL"))!,
                ),
                upgrading: errorsOf("kaiwudb", "recommission-while-upgrading"),
            },
        });
        const { exitCode, log } = await world.run("upgrade-check.sh");
        expect(log).toContain("REFUSED: it is unknown whether node 4 (orders-d) has left (ERROR: ");
        expect(log).toContain("can not run node decommission when cluster has node UPGRADING");
        expect(exitCode).toBe(1);
    });
    test("is decommissioned for good if its member has another node now and it holds no replica", async () => {
        const world = leaving({ live: false }, row(engine, 4, "orders-c"));
        const { exitCode, log } = await world.run("upgrade-check.sh");
        expect(log).toContain("done: the members may be restarted");
        expect(exitCode).toBe(0);
    });
});

test("an upgrade from an unknown version is refused, with an override that works", async () => {
    const world = new World("cockroachdb", {
        program: `
*"node status"*) say status ;;
*"SHOW CLUSTER SETTING version"*) fail refused ;;${GATED}`,
        annotations: FORMED,
        files: { ...cockroachFiles, status: status("cockroachdb", ...three("cockroachdb")) },
    });
    const { exitCode, log } = await world.run("upgrade-check.sh");
    expect(exitCode).toBe(1);
    const [, entry] = /quorum:allowChanges \["([^"]*)"\]/.exec(log)!;
    expect(allowanceSchema.safeParse(entry).success).toBe(true);
    const MAY_BE_AWAY = allowedBy("membersAway", [entry!]).join();
    expect((await world.run("upgrade-check.sh", { MAY_BE_AWAY })).exitCode).toBe(0);
});

describe("finalizing", () => {
    const finalise = (answers: string) =>
        new World("cockroachdb", {
            program: `
*"node status"*) say status ;;
*"SHOW CLUSTER SETTING version"*) if [[ -e $WORLD/final ]]; then printf 'version\\n26.2\\n'; else printf 'version\\n25.4-upgrading-to-26.2-step-004\\n'; fi ;;
*"SET CLUSTER SETTING version = '26.2'"*) ${answers} ;;${GATED}`,
            annotations: FORMED,
            files: { ...cockroachFiles, status: status("cockroachdb", ...three("cockroachdb")) },
        }).run("membership.sh", { FINALIZE: "26.2" });
    test("goes on when the connection breaks: finished steps stay finished", async () => {
        const { exitCode, log } = await finalise(
            'if [[ -e $WORLD/begun ]]; then : >"$WORLD/final"; else : >"$WORLD/begun"; echo "ERROR: connection lost." >&2; exit 1; fi',
        );
        expect(log).toContain("the upgrade to 26.2 is finalized");
        expect(exitCode).toBe(0);
    });
    test("ends if the server refuses it", async () => {
        const { exitCode, log } = await finalise(
            'echo "ERROR: n4 required, but unavailable" >&2; exit 1',
        );
        expect(log).toContain("REFUSED: the server does not finalize the upgrade to 26.2");
        expect(log).toContain("n4 required, but unavailable");
        expect(exitCode).toBe(1);
    });
});

describe("an upgrade to KaiwuDB 3.2", () => {
    const from = (build: string, setForLong: number) =>
        new World("kaiwudb", {
            program: `
*"node status"*) say status ;;
*"FROM system.settings WHERE name = 'ts.raft_log.sync_period' AND value = '0s'"*) printf 'count\\n%s\\n' ${setForLong} ;;${OPEN}`,
            annotations: FORMED,
            files: {
                ...kaiwuFiles,
                status: status("kaiwudb", ...three("kaiwudb")).replaceAll("3.2.1", build),
            },
        });
    test("requires the log of time series to be on disk for five minutes", async () => {
        const { exitCode, log } = await from("3.1.0", 0).run("upgrade-check.sh");
        expect(exitCode).toBe(1);
        expect(log).toContain("SET CLUSTER SETTING ts.raft_log.sync_period = '0s'; then wait five");
        expect((await from("3.1.0", 1).run("upgrade-check.sh")).exitCode).toBe(0);
    });
    test("has no such requirement if all members run 3.2 already, or stay below it", async () => {
        // A program that was built from the source reports its version with a V.
        expect((await from("V3.2.1", 0).run("upgrade-check.sh")).exitCode).toBe(0);
        const restart = await from("3.1.0", 0).run("upgrade-check.sh", { SERIES: "3.1" });
        expect(restart.exitCode).toBe(0);
    });
});

describe("a member that an update has restarted", () => {
    const vars = (...lacking: number[]) =>
        lacking
            .map((ranges, store) => `ranges_underreplicated{store="${store}"} ${ranges}.0\n`)
            .join("# HELP\n");
    const running = async (engine: Name = "cockroachdb") => {
        const world = new World(engine, {
            program: "",
            annotations: { ...FORMED, made: "then", pods: "old" },
            files: { serves: "", vars: vars(0, 7) },
        });
        expect((await world.start()).log).toContain("start --certs-dir=");
        return world;
    };
    const sinceStart = (world: World, seconds: number) => {
        const then = new Date(Date.now() - 1000 * seconds);
        utimesSync(path.join(world.folder, "catching-up"), then, then);
    };
    test("is ready when no node reports a range that lacks a replica", async () => {
        const world = await running();
        expect((await world.run("ready.sh")).exitCode).toBe(0);
        world.annotate({ pods: "new" });
        await world.start();
        sinceStart(world, 21);
        expect(await world.run("ready.sh")).toEqual({
            exitCode: 1,
            log: "some ranges may have too few replicas since the restart",
        });
        world.put("vars", vars(0, 0));
        expect((await world.run("ready.sh")).exitCode).toBe(0);
        // One success is enough: later losses are no reason to turn clients away.
        world.put("vars", vars(0, 7));
        expect((await world.run("ready.sh")).exitCode).toBe(0);
    });
    test("is held back for ten minutes at most", async () => {
        const world = await running();
        world.annotate({ pods: "new" });
        await world.start();
        sinceStart(world, 590);
        expect((await world.run("ready.sh")).exitCode).toBe(1);
        sinceStart(world, 601);
        expect((await world.run("ready.sh")).exitCode).toBe(0);
    });
    test("of KaiwuDB is held back for as long as a dead node's replicas are not recreated", async () => {
        const [, hours, minutes] = /^(\d+):(\d+):00$/m.exec(
            transcript("kaiwudb", "sql-time-until-store-dead"),
        )!;
        const dead = 3600 * Number(hours) + 60 * Number(minutes);
        const world = await running("kaiwudb");
        world.annotate({ pods: "new" });
        await world.start({ BUFFER_POOL: "512" });
        sinceStart(world, dead + 60);
        expect((await world.run("ready.sh")).exitCode).toBe(1);
        sinceStart(world, dead + 301);
        expect((await world.run("ready.sh")).exitCode).toBe(0);
    });
    test("ignores a count that may be from before the restart", async () => {
        const world = await running();
        world.annotate({ pods: "new" });
        world.put("vars", vars(0, 0));
        await world.start();
        expect((await world.run("ready.sh")).exitCode).toBe(1);
        sinceStart(world, 21);
        expect((await world.run("ready.sh")).exitCode).toBe(0);
    });
    test("is held back after an update only: not after a power loss, and not when a new stack takes it over", async () => {
        const world = await running();
        await world.start();
        expect((await world.run("ready.sh")).exitCode).toBe(0);
        world.annotate({ pods: "new", made: "now" });
        await world.start();
        expect((await world.run("ready.sh")).exitCode).toBe(0);
    });
    test("that does not serve is not ready", async () => {
        const world = await running();
        rmSync(path.join(world.folder, "serves"));
        expect((await world.run("ready.sh")).exitCode).toBe(1);
    });
});

describe("scaling in KaiwuDB", () => {
    const scaleIn = (lacking: string) =>
        new World("kaiwudb", {
            program: `
*"node status"*) if [[ -e $WORLD/deleted ]]; then say after; else say status; fi ;;
*kv_store_status*) printf 'sum\\n%s\\n' "$(next numbers)" ;;
*"node decommission 4 --wait=none"*) printf 'id,is_live,replicas,is_decommissioning,is_draining\\n4,true,0,true,false\\n' ;;${OPEN}`,
            annotations: { ...FORMED, members: `${FORMED.members},orders-d` },
            files: {
                ...kaiwuFiles,
                numbers: lacking,
                status: status("kaiwudb", ...three("kaiwudb"), row("kaiwudb", 4, "orders-d")),
                after: transcript("kaiwudb", "node-status-decommission-csv--decommissioned"),
            },
        });
    test("waits for a metric that lags", async () => {
        const world = scaleIn("59\n12\n0\n");
        const { exitCode, log } = await world.run("membership.sh");
        const [before] = world.asked.split("node decommission");
        expect(before!.match(/kv_store_status/g)).toHaveLength(3);
        expect(log).toContain("orders-d is decommissioned, it holds no replica");
        expect(exitCode).toBe(0);
        expect(world.record).toMatchObject({ ...FORMED, retired: "orders-d", final: "4" });
    });
    test("asks the live nodes, and reports ranges that stay under-replicated", async () => {
        const world = scaleIn("59\n");
        const { exitCode, log } = await world.run("membership.sh", { TIMEOUT: "4" });
        expect(log).toContain(
            "REFUSED: some ranges have too few replicas: orders-d cannot leave within 4 seconds",
        );
        expect(exitCode).toBe(1);
        expect(world.asked).toContain("WHERE node_id IN (1,2,3,4)");
        expect(world.asked).not.toContain("node decommission");
    });
    test("is refused while a node is UPGRADING, which only is_available shows", async () => {
        const world = new World("kaiwudb", {
            program: `*"node status"*) say status ;;${OPEN}`,
            files: {
                ...kaiwuFiles,
                status: transcript("kaiwudb", "node-status-decommission-csv--upgrading"),
            },
        });
        const { exitCode, log } = await world.line("check_others");
        expect(log).toContain("REFUSED: orders-c is down or not healthy");
        expect(exitCode).toBe(1);
    });
});

/** Writes the functions of the membership job, without their calls, into functions.sh. */
function writeJobFunctions({ folder }: World): void {
    const functions = readFileSync(path.join(folder, "scripts/membership.sh"), "utf8")
        .replace(/^procedure$/m, "")
        .replace(/^source .*$/gm, "");
    writeFileSync(path.join(folder, "functions.sh"), functions);
}

test.each([
    "leave",
    "verb_move_away orders-c",
    "verb_forget orders-c",
    "if verb_takes_part orders-c; then :; fi",
    "undo_decommissioning",
    "note_nodes",
    "retire_dead",
    "check_dead",
    "finalize",
])("a failed list of nodes is not taken for a list without leaving nodes: %s", async (steps) => {
    const world = new World("cockroachdb", { program: REST, files: common });
    writeJobFunctions(world);
    const { exitCode, log } = await world.line(
        `source ${world.folder}/functions.sh; set -euo pipefail
             nodes() { return 1; }; is_finalized() { return 1; }; switch_on() { log "final"; exit 0; }
             ${steps}; log "trusted"`,
        { TIMEOUT: "1", FINALIZE: "26.2" },
    );
    expect(log).toContain("REFUSED: the nodes could not be listed");
    expect(log).not.toMatch(/trusted|final$/m);
    expect(exitCode).toBe(1);
});

describe("members that leave", () => {
    const engine = "cockroachdb";
    const MEMBERS = "orders-a,orders-b,orders-c";
    const is = (membership: string, live = true) => ({ live, membership });
    const leavers = (node?: { live?: boolean; membership?: string }) =>
        status(
            engine,
            ...three(engine),
            row(engine, 4, "orders-d", node),
            row(engine, 5, "orders-e", node),
        );
    test("are emptied together, then stopped, and only then decommissioned for good", async () => {
        const world = new World(engine, {
            program: `
*"node status"*) if [[ -e $WORLD/finished ]]; then say final; elif [[ -e $WORLD/deleted ]]; then say stopped; elif [[ -e $WORLD/told ]]; then say leaving; else say status; fi ;;
*"node decommission 4 5 --dry-run --checks=enabled"*) ;;
*"node decommission 4 5 --wait=none"*) : >"$WORLD/told" ;;
*"node decommission 4 5 --dry-run --checks=skip"*) say "$(next counts)" ;;
*"node decommission "[45]" --wait=all"*) [[ -e $WORLD/deleted ]] && : >"$WORLD/finished" ;;${GATED}`,
            annotations: { ...FORMED, members: `${MEMBERS},orders-d,orders-e` },
            files: {
                ...cockroachFiles,
                counts: "many\nfew\nnone\n",
                many: "id,is_live,replicas\n4,true,30,\n5,true,12,\n",
                few: "id,is_live,replicas\n4,true,0,\n5,true,1,\n",
                none: "id,is_live,replicas\n4,true,0,\n5,true,0,\n",
                status: leavers(),
                leaving: leavers(is("decommissioning")),
                stopped: leavers(is("decommissioning", false)),
                final: leavers(is("decommissioned", false)),
            },
        });
        const { exitCode, log } = await world.run("membership.sh");
        expect(log).toContain("== retire orders-d orders-e");
        expect(log).toMatch(/node 4 5: 42 replicas left[^]*node 4 5: 1 rep[^]*node 4 5: 0 rep/);
        expect(log).toContain("orders-e is retired");
        expect(exitCode).toBe(0);
        expect(world.deleted).toBe("orders-d-0\norders-e-0\n");
        expect(world.record).toMatchObject({ ...FORMED, retired: "orders-d,orders-e" });
        expect(world.record["leaving"]).toBeUndefined();
    });

    /** The job that was to retire orders-c was killed, and orders-c is planned again. */
    const again = (annotations: Record<string, string>, node: object) =>
        new World(engine, {
            program: `
*"node status"*) if [[ -e $WORLD/deleted ]]; then say anew; elif [[ -e $WORLD/stays ]]; then say after; else say status; fi ;;
*"node recommission 3"*) : >"$WORLD/stays" ;;${GATED}`,
            annotations: { ...FORMED, ...annotations },
            files: {
                ...cockroachFiles,
                status: status(
                    engine,
                    ...three(engine).slice(0, 2),
                    row(engine, 3, "orders-c", node),
                ),
                after: status(engine, ...three(engine)),
                anew: status(
                    engine,
                    ...three(engine).slice(0, 2),
                    row(engine, 3, "orders-c", is("decommissioned", false)),
                    row(engine, 4, "orders-c"),
                ),
            },
        });
    test.each([
        ["runs", true],
        ["was stopped", false],
    ])("keep their data if they are planned again: the node %s", async (_, live) => {
        const world = again(
            { members: "orders-a,orders-b", leaving: "orders-c" },
            is("decommissioning", live),
        );
        const { exitCode, log } = await world.run("membership.sh");
        expect(log).toContain("orders-c is planned again: undo its decommissioning (node 3)");
        expect(log).toContain("orders-c was to leave, and stays");
        expect(exitCode).toBe(0);
        expect(world.deleted).toBe("");
        expect(world.record).toMatchObject(FORMED);
        expect(world.record["leaving"]).toBeUndefined();
    });
    test.each([
        ["leaving", { members: "orders-a,orders-b", leaving: "orders-c" }],
        ["retired", { members: "orders-a,orders-b", retired: "orders-c" }],
        ["a member, decommissioned by hand", {}],
    ])(
        "come back with an empty disk if their node is decommissioned for good: %s",
        async (_, annotations) => {
            const world = again(annotations, is("decommissioned"));
            const { exitCode, log } = await world.run("membership.sh");
            expect(log).toContain("orders-c was retired: it comes back with an empty disk");
            expect(exitCode).toBe(0);
            expect(world.asked).not.toContain("recommission");
            expect(world.deleted).toBe("orders-c-0\n");
            expect(world.patches).toMatch(/"quorum.dev\/returning":"orders-c=\d+"/);
            expect(world.record["members"]!.split(",").sort().join()).toBe(MEMBERS);
            expect(world.record["retired"] ?? world.record["leaving"]).toBeUndefined();
        },
    );
});

test("a member that was told to leave and is planned again stays, and the job says when it needs a restart", async () => {
    const engine = "cockroachdb";
    const leaving = row(engine, 3, "orders-c", { membership: "decommissioning" });
    const world = new World(engine, {
        program: `
*"node status"*) if [[ -e $WORLD/stays ]]; then say after; else say status; fi ;;
*"node recommission 3"*) : >"$WORLD/stays" ;;${GATED}`,
        annotations: FORMED,
        files: {
            ...cockroachFiles,
            status: status(engine, ...three(engine).slice(0, 2), leaving),
            after: status(engine, ...three(engine)),
        },
    });
    const { exitCode, log } = await world.run("membership.sh");
    expect(log).toContain("orders-c is planned again: undo its decommissioning (node 3)");
    expect(log).toContain("kubectl --namespace shop delete pod orders-c-0");
    expect(exitCode).toBe(0);
    expect(world.record).toEqual(expect.objectContaining(FORMED));
    expect(world.deleted).toBe("");
});

describe("half of the members", () => {
    test.each(["kaiwudb", "cockroachdb"] as const)(
        "of %s do not leave without permission",
        async (engine) => {
            const world = new World(engine, {
                program: `*"node status"*) say status ;;${engine === "kaiwudb" ? OPEN : GATED}`,
                annotations: { ...FORMED, members: `${FORMED.members},orders-d,orders-e,orders-f` },
                files: {
                    ...(engine === "kaiwudb" ? kaiwuFiles : cockroachFiles),
                    status: status(engine, ...three(engine)),
                },
            });
            const { exitCode, log } = await world.run("membership.sh");
            expect(log).toContain("half or more would leave at once");
            expect(exitCode).toBe(1);
            expect(world.asked).not.toContain("decommission 4");
        },
    );
});

describe("a record without a cluster", () => {
    const world = (engine: Name, created: string, annotations = {}) =>
        new World(engine, {
            annotations,
            program: `
*"node status"*) say status ;;
"init"*) fail init ;;${engine === "kaiwudb" ? OPEN : GATED}`,
            created,
            files: {
                init: "ERROR: cluster has already been initialized\n",
                ...(engine === "kaiwudb" ? kaiwuFiles : cockroachFiles),
                status: status(engine, ...three(engine)),
            },
        });
    test.each(["kaiwudb", "cockroachdb"] as const)(
        "is filled again if %s ran before the record was created",
        async (engine) => {
            const healed = world(engine, "2026-03-01T09:00:00Z");
            const { exitCode, log } = await healed.run("membership.sh");
            expect(log).toContain(
                "exists already, but its record is empty: the record gets the members orders-a orders-b orders-c",
            );
            expect(exitCode).toBe(0);
            expect(healed.record).toMatchObject({
                ...FORMED,
                nodes: "1=orders-a,2=orders-b,3=orders-c",
            });
        },
    );
    test("takes over a stopped cluster if Pulumi has recorded that there was one", async () => {
        const stopped = world("cockroachdb", "2026-03-01T08:00:00Z", { formed: "true" });
        const { exitCode, log } = await stopped.run("membership.sh");
        expect(log).toContain("take over the cluster that is on the disks");
        expect(exitCode).toBe(0);
        expect(stopped.asked).not.toMatch(/^init/m);
        expect(stopped.record).toMatchObject(FORMED);
    });
    test("does not take over a KaiwuDB member that has joined another cluster", async () => {
        const foreign = world("kaiwudb", "2026-03-01T08:00:00Z");
        foreign.put(
            "init",
            "ERROR: rpc error: code = Unknown desc = already connected to cluster\n",
        );
        const { exitCode, log } = await foreign.run("membership.sh");
        expect(log).toContain("REFUSED: orders-a holds the data of another cluster");
        expect(exitCode).toBe(1);
    });
    test("does not take over kept disks whose database started after the record was created", async () => {
        const { exitCode, log } = await world("cockroachdb", "2026-03-01T08:00:00Z").run(
            "membership.sh",
        );
        expect(log).toContain("REFUSED: orders-a holds the data of another cluster");
        expect(exitCode).toBe(1);
    });
});

test("the application's user has all rights in the database for time series, which only root can create", async () => {
    const world = new World("kaiwudb", {
        program: `*"node status"*) say status ;;${OPEN}`,
        annotations: FORMED,
        files: { ...kaiwuFiles, status: status("kaiwudb", ...three("kaiwudb")) },
    });
    await world.run("membership.sh");
    expect(world.asked).not.toContain("TS DATABASE");
    expect((await world.run("membership.sh", { TIME_SERIES_DATABASE: "metrics" })).exitCode).toBe(
        0,
    );
    expect(world.asked).toContain(
        "CREATE TS DATABASE IF NOT EXISTS metrics;\nGRANT ALL ON DATABASE metrics TO orders;\n",
    );
});

test("KaiwuDB's caches get their sizes once, and manual sizes stay until the memory changes", async () => {
    const world = new World("kaiwudb", {
        program: `*"node status"*) say status ;;${OPEN}`,
        annotations: FORMED,
        files: { ...kaiwuFiles, status: status("kaiwudb", ...three("kaiwudb")) },
    });
    const [blocks, rows] = ["ts.block.lru_cache.max_limit", "ts.last_cache_size.max_limit"];
    const CACHES = `${blocks}=1024MiB,${rows}=128MiB`;
    const timesSet = () => world.asked.split(`SET CLUSTER SETTING ${rows} = `).length - 1;
    expect((await world.run("membership.sh", { CACHES })).exitCode).toBe(0);
    expect(world.asked).toContain(`SET CLUSTER SETTING ${blocks} = '1024MiB';`);
    expect(world.record["caches"]).toBe(CACHES);
    await world.run("membership.sh", { CACHES });
    expect(timesSet()).toBe(1);
    await world.run("membership.sh", { CACHES: `${blocks}=512MiB,${rows}=64MiB` });
    expect(timesSet()).toBe(2);
});

test("an apostrophe in the licence's organisation is escaped", async () => {
    const world = new World("cockroachdb", { program: REST, files: common });
    writeJobFunctions(world);
    const { log } = await world.line(
        `sql_at() { cat; }; cat() { if (($#)); then echo text; else command cat; fi; }; hushed() { "$@" >&2; }
         source ${world.folder}/functions.sh; apply_licence`,
        { LICENCE_ORGANIZATION: "O'Brien & Sons" },
    );
    expect(log).toContain("cluster.organization = 'O''Brien & Sons';");
});

test("settings are those of the newest update", async () => {
    const annotations = { ...FORMED, plan: "newer" };
    const world = new World("cockroachdb", { program: REST, files: common, annotations });
    writeJobFunctions(world);
    const { log } = await world.line(`source ${world.folder}/functions.sh; apply_settings`, {
        QUORUM_PLAN: "plan=older",
    });
    expect(log).toContain("REFUSED: a newer update has made another plan");
    expect(world.asked).not.toContain("CREATE DATABASE");
});

test("a statement that cannot be parsed is not printed, because it may have a password", async () => {
    const world = new World("cockroachdb", { program: REST, files: common });
    // The form of KWDB's lexer.go (kwbase/pkg/sql/parser): the statement, and a mark below the place.
    const error = [
        'ERROR: at or near "password": syntax error',
        "SQLSTATE: 42601",
        "DETAIL: source SQL:",
        "CREATE USER orders WITH PASSWORD 'hunter2'",
        "                        ^",
    ];
    world.put("error", error.join("\n"));
    const { log } = await world.line('hushed bash -c "cat $WORLD/error >&2" || true; said');
    expect(log).toBe(' (ERROR: at or near "password": syntax error SQLSTATE: 42601 )');
});

describe("a member is started", () => {
    const world = (engine: Name) => new World(engine, { program: "", annotations: FORMED });
    test("with an empty disk once for each return, also with the record of an older release", async () => {
        const returning = world("cockroachdb");
        const store = path.join(returning.folder, "disk/store");
        const startWith = async (number: string) => {
            cpSync(path.join(returning.folder, "patch.cjs"), path.join(store, "data"));
            returning.annotate({ returning: `orders-a=${number}` });
            expect((await returning.start()).log).toContain("start --certs-dir=");
            return existsSync(path.join(store, "data"));
        };
        expect([await startWith("3"), await startWith("3"), await startWith("712")]).toEqual([
            false,
            true,
            false,
        ]);
    });
    test.each(["leaving", "retired"])("but not while the record has it as %s", async (list) => {
        const closed = world("cockroachdb");
        closed.annotate({ [list]: "orders-a" });
        const starting = closed.start();
        await closed.hasSaid("it stays closed");
        closed.annotate({ [list]: "" });
        expect((await starting).log).toMatch(
            /orders-a was retired: its data is out of date, and it stays closed\n[^]*start --certs-dir=/,
        );
    });
    test.each(["kaiwudb", "cockroachdb"] as const)(
        "%s: with its log in the pod's log",
        async (engine) => {
            expect((await world(engine).start()).log).toContain(" --logtostderr=INFO");
        },
    );
    test("KaiwuDB: without an upgrade's mark, with a buffer pool of its size, and without leftovers of large queries", async () => {
        const kaiwu = world("kaiwudb");
        kaiwu.put("kwdb_aB3dE6", "rows");
        const { log } = await kaiwu.start({ BUFFER_POOL: "512" });
        expect(log).toMatch(/ --brpc-addr=0.0.0.0:27257 --buffer-pool-size=512$/);
        expect(readdirSync(kaiwu.folder)).not.toContain("kwdb_aB3dE6");
    });
});

test("a member that is told to stop waits for missing replicas, and for a count that is new enough", async () => {
    const world = new World("cockroachdb", {
        program: "",
        annotations: FORMED,
        files: { serves: "", vars: "ranges_underreplicated 7.0\n" },
    });
    const family = readFileSync(path.join(world.folder, "scripts/family.sh"), "utf8");
    world.put("scripts/family.sh", family.replace("COUNT_SECONDS=20", "COUNT_SECONDS=5"));
    const started = performance.now();
    const stopping = world.run("before-stop.sh", { QUORUM_MEMBER: "orders-a" });
    await world.hasSaid("orders-a goes on until the others have copies of what it holds");
    expect(world.record["turn"]).toBeUndefined();
    world.put("vars", "ranges_underreplicated 0.0\n");
    expect((await stopping).exitCode).toBe(0);
    // Bash counts whole seconds.
    expect(performance.now() - started).toBeGreaterThan(4000);
    expect(world.record["turn"]).toBe("orders-a");
    // No member serves, so there is nothing to wait for.
    rmSync(path.join(world.folder, "serves"));
    world.annotate({ turn: "" });
    await world.run("before-stop.sh", { QUORUM_MEMBER: "orders-a" });
    expect(world.record["turn"]).toBe("");
});

describe("status", () => {
    const FORMED = { members: "orders-a,orders-b,orders-c" };
    const table = transcript("kaiwudb", "node-status-decommission-csv--dead");
    test("comes from the first member that answers, and names the members before it", async () => {
        const world = new World("kaiwudb", {
            program: `"node status "*=orders-a.*) echo "Is the server running?" >&2; exit 1 ;;\n"node status "*=orders-b.*) say table ;;`,
            annotations: FORMED,
            files: { table },
        });
        const { exitCode, log } = await world.run("status.sh");
        expect(log).toMatch(/^[\d:]+ orders-a does not answer \(Is the server running\? \)\n/);
        expect(log).toContain(table.trim());
        expect(exitCode).toBe(0);
    });
    test("fails when no member answers", async () => {
        const world = new World("kaiwudb", {
            program: `*) exit 1 ;;`,
            annotations: FORMED,
        });
        const { exitCode, log } = await world.run("status.sh");
        expect(log.split("\n").map((line) => line.slice(9))).toEqual([
            "orders-a does not answer",
            "orders-b does not answer",
            "orders-c does not answer",
            "no member answers",
        ]);
        expect(exitCode).toBe(1);
    });
});
