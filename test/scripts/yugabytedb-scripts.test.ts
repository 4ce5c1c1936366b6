// The decisions of YugabyteDB's scripts on the output of the vendor's programs (sandbox/simulators/transcripts/yugabytedb), failures first.
// bash runs the real scripts, and functions stand for the programs. No process of YugabyteDB or of its simulator runs.
import { execa } from "execa";
import {
    chmodSync,
    existsSync,
    mkdirSync,
    mkdtempSync,
    readdirSync,
    readFileSync,
    rmSync,
    writeFileSync,
} from "node:fs";
import { tmpdir } from "node:os";
import path from "node:path";
import { describe, expect, onTestFinished, test } from "vitest";
import { transcript } from "../../sandbox/simulators/transcripts.js";

const engines = path.resolve(import.meta.dirname, "../../components/engines");

/** The output in a transcript, with some names replaced. */
function printed(name: string, names: Record<string, string> = {}): string {
    const body = transcript(`yugabytedb/${name}`).split("\n").slice(4).join("\n");
    return Object.entries(names).reduce((text, [from, to]) => text.replaceAll(from, to), body);
}

const address = (member: string) => `${member}.shop.svc.cluster.local`;
const MASTERS = ["a", "b", "c"].map((zone) => `orders-master-${zone}-0`);
const TSERVERS = ["a", "b", "c"].map((zone) => `orders-${zone}-0`);
const named = (hosts: readonly string[], members: readonly string[]) =>
    Object.fromEntries(hosts.map((host, index) => [host, address(members[index]!)]));

const HEALTHY = {
    list_all_masters: printed("list-all-masters--all-alive", named(["yb1", "yb2", "yb3"], MASTERS)),
    list_all_tablet_servers: printed(
        "list-all-tablet-servers--one-dead",
        named(["yb1", "yb2", "yb3"], TSERVERS),
    ).replace("60.54s          DEAD ", "0.54s           ALIVE"),
    get_universe_config: printed("get-universe-config--plain"),
    get_load_move_completion: printed("get-load-move-completion--nothing-to-move"),
    change_blacklist: printed("change-blacklist--done"),
    modify_placement_info: printed("modify-placement-info--done"),
    promote_auto_flags: printed("promote-auto-flags--nothing-new"),
    upgrade_ysql: printed("upgrade-ysql--done"),
    "api/v1/health-check": printed("http-health-check--healthy"),
    "api/v1/version": '{"git_hash":"0","version_number":"2026.1.0.1","build_number":"1"}',
    "api/v1/is-leader": '{"STATUS":"OK"}',
};
type Answers = Record<string, string | undefined>;

const RECORD = {
    token: "1111",
    "cluster-id": "c2ff4bc4-7b9c-4ce4-b68e-fb64b5f2027b",
    members: TSERVERS.join(","),
    series: "2026.1.0.1",
    finalized: "2026.1.0.1",
    plan: "p",
};

const ENV = {
    QUORUM_CLUSTER: "orders",
    QUORUM_NAMESPACE: "shop",
    QUORUM_CLUSTER_DOMAIN: "cluster.local",
    QUORUM_MEMBER_DOMAIN: "shop.svc.cluster.local",
    QUORUM_RECORD: "orders-write",
    QUORUM_DATABASE: "app",
    MASTERS: MASTERS.map((member) => `${address(member)}:7100`).join(","),
    MASTER_MEMBERS: MASTERS.join(","),
    MEMBERS: TSERVERS.join(","),
    PLACEMENT: "quorum.region.a:1",
    REPLICATION_FACTOR: "3",
    PLANNED: [...MASTERS, ...TSERVERS].join(","),
    FORMS: MASTERS[0]!,
    TIMEOUT: "5",
    SERIES: "2026.1.0.1",
    FIRST: MASTERS[0]!,
    MAY_BE_AWAY: "",
};

/** The line of each script where its own work begins, after its functions. */
const BEGINS: Record<string, RegExp> = {
    "membership.sh": /^procedure$/m,
    "upgrade-check.sh": /^read_record$/m,
    "ready.sh": /^export ADMIN_MS/m,
    "serve.sh": /^while await_admission/m,
    "before-stop.sh": /^if \[\[ \$ROLE == master/m,
};

/** Applies a merge patch to the file of the record. */
const PATCH = `const [file, patch] = process.argv.slice(2);
const fs = require("node:fs");
const record = JSON.parse(fs.readFileSync(file, "utf8"));
const { annotations } = record.metadata;
Object.assign(annotations, JSON.parse(patch).metadata.annotations);
for (const name in annotations) if (annotations[name] === null) delete annotations[name];
fs.writeFileSync(file, JSON.stringify(record));`;

interface Run {
    /** Answers that differ from {@link HEALTHY}: of yb-admin's commands, and of consoles' pages. `undefined`: no answer. */
    answers?: Answers;
    record?: Record<string, string>;
    env?: Record<string, string>;
    /** Lines of bash before the script's own work. */
    before?: string;
    /** Lines of bash in place of the script's own work. */
    steps?: string;
}
interface Result {
    exitCode: number | undefined;
    output: string;
    log: string;
    /** Commands of yb-admin that change something, and writes to the record. */
    changes: string[];
    /** The record at the end. */
    record: Record<string, string>;
}

async function run(script: string, given: Run = {}): Promise<Result> {
    const home = mkdtempSync(path.join(tmpdir(), "yugabytedb-"));
    onTestFinished(() => rmSync(home, { recursive: true, force: true }));
    const here = (text: string) =>
        text
            .replaceAll("/quorum/credentials", `${home}/credentials`)
            .replaceAll("/quorum/data", `${home}/data`)
            .replaceAll("/quorum/certificates", `${home}/mounted`)
            .replaceAll("/run/quorum", `${home}/run`)
            .replaceAll("/home/yugabyte/bin", `${home}/bin`)
            .replaceAll("/tmp/caught-up", `${home}/caught-up`);
    for (const folder of ["credentials", "data", "mounted", "run", "bin", "answers"]) {
        mkdirSync(path.join(home, folder));
    }
    for (const key of ["superuser-password", "app-password"]) {
        writeFileSync(path.join(home, "credentials", key), `secret-of-${key}`);
    }
    for (const folder of ["shared", "yugabytedb/scripts"]) {
        for (const file of readdirSync(path.join(engines, folder))) {
            if (!file.endsWith(".sh")) continue;
            const text = readFileSync(path.join(engines, folder, file), "utf8");
            writeFileSync(path.join(home, file), here(text));
        }
    }
    const answers: Answers = { ...HEALTHY, ...given.answers };
    for (const [name, text] of Object.entries(answers)) {
        if (text !== undefined) {
            writeFileSync(path.join(home, "answers", name.replaceAll("/", "_")), text);
        }
    }
    const annotations = Object.entries(given.record ?? RECORD).map(
        ([name, value]) => `"quorum.dev/${name}":"${value}"`,
    );
    const recordFile = path.join(home, "record");
    writeFileSync(
        recordFile,
        `{"metadata":{"resourceVersion":"7","annotations":{${annotations.join(",")}}}}`,
    );
    writeFileSync(path.join(home, "patch.cjs"), PATCH);
    const stubs = `
home=${home}
admin() {
  case $1 in list_* | get_*) ;; *) echo "$*" >>$home/changes ;; esac
  cat "$home/answers/$1" 2>/dev/null
}
kube() {
  case $1 in
    GET) cat $home/record ;;
    *) echo "$1 \${3:-$2}" >>$home/changes ;;
  esac
  [[ $1 != PATCH ]] || "${process.execPath}" $home/patch.cjs $home/record "$3"
}
sleep() { :; }
wait_until() {
  local what=$2 n
  shift 2
  for n in 1 2 3; do if "$@"; then return; fi; done
  log "gave up: $what"
  return 1
}
${given.before ?? ""}
`;
    // Answers with a page of a console, chosen by the end of the address.
    const curl = `#!/usr/bin/env bash
for page; do :; done
[[ $page == http://:* ]] && exit 3
[[ \${SILENT:-} != "" && $page == *"$SILENT"* ]] && exit 7
page=\${page#http://*/}
cat "${home}/answers/\${page//\\//_}" 2>/dev/null || exit 22
`;
    writeFileSync(path.join(home, "bin/curl"), curl);
    chmodSync(path.join(home, "bin/curl"), 0o755);
    const text = readFileSync(path.join(home, script), "utf8");
    const begins = BEGINS[script] ? text.search(BEGINS[script]) : text.length;
    const main = given.steps ?? text.slice(begins);
    writeFileSync(path.join(home, script), `${text.slice(0, begins)}\n${stubs}\n${main}\n`);
    const { exitCode, stdout, stderr } = await execa("bash", [path.join(home, script)], {
        reject: false,
        timeout: 30_000,
        env: {
            ...ENV,
            ...given.env,
            PATH: `${home}/bin:${process.env["PATH"]!}`,
            QUORUM_TOOLS: `${home}/bin`,
        },
    });
    const changes = path.join(home, "changes");
    return {
        exitCode,
        output: stdout,
        log: stderr,
        changes: existsSync(changes) ? readFileSync(changes, "utf8").trimEnd().split("\n") : [],
        record: kept(readFileSync(recordFile, "utf8")),
    };
}

const kept = (record: string): Record<string, string> => {
    const { metadata } = JSON.parse(record) as {
        metadata: { annotations: Record<string, string> };
    };
    const entries = Object.entries(metadata.annotations);
    return Object.fromEntries(entries.map(([name, text]) => [name.split("/")[1]!, text]));
};

const failing = (answer: string) => `admin() { printf '%s\\n' '${answer}' >&2; return 1; }`;

describe("before members are restarted", () => {
    const check = (given: Run = {}) => run("upgrade-check.sh", given);

    test("the update goes on if all members are there", async () => {
        const { exitCode, log, changes } = await check();
        expect([exitCode, log]).toEqual([0, expect.stringContaining("done: the members may run")]);
        expect(changes).toEqual([]);
    });

    test.each([
        ["unreachable-2025", ["10.0.0.1", "10.0.0.2", "10.0.0.3"]],
        ["unreachable-unknown", ["127.0.0.1", "127.0.0.2", "127.0.0.3"]],
    ])("a master that does not answer stops the update: %s", async (name, hosts) => {
        const list_all_masters = printed(`list-all-masters--${name}`, named(hosts, MASTERS));
        const { exitCode, log, changes } = await check({ answers: { list_all_masters } });
        expect(exitCode).toBe(1);
        expect(log).toContain(
            'REFUSED: orders-master-c-0 is away: a restart would take another member away, and tablets and masters need two of three. Bring it back first. No member was touched. To go on all the same: quorum:allowChanges ["membersAway:orders-master-c-0"].',
        );
        expect(changes).toEqual([]);
        const first = await check({
            answers: { list_all_masters },
            env: { FIRST: "orders-master-c-0" },
        });
        expect([first.exitCode, first.log]).toEqual([0, expect.stringContaining("done:")]);
    });

    test("half of the masters away stop the update, whichever is restarted first", async () => {
        const list_all_masters = printed(
            "list-all-masters--unreachable-address-known",
            named(["IP1:PORT", "IP2:PORT", "IP6:PORT"], MASTERS),
        ).replaceAll("cluster.local", "cluster.local:7100");
        const { exitCode, log } = await check({ answers: { list_all_masters } });
        expect(exitCode).toBe(1);
        expect(log).toContain("REFUSED: orders-master-b-0 is away");
    });

    test("a tserver that is dead or missing stops the update", async () => {
        const hosts = ["yb1", "yb2", "yb3"];
        const dead = printed("list-all-tablet-servers--one-dead", named(hosts, TSERVERS));
        const { exitCode, log } = await check({ answers: { list_all_tablet_servers: dead } });
        expect(exitCode).toBe(1);
        expect(log).toContain("REFUSED: orders-c-0 is away");
        const absent = dead.replace(/^.*DEAD.*\n/m, "");
        const gone = await check({ answers: { list_all_tablet_servers: absent } });
        expect(gone.log).toContain("REFUSED: orders-c-0 is away");
        const allowed = await check({
            answers: { list_all_tablet_servers: dead },
            env: { MAY_BE_AWAY: "*" },
        });
        expect(allowed.exitCode).toBe(0);
        expect(allowed.log).toContain("orders-c-0 is away");
    });

    test("a tserver that died a moment ago and still counts as alive stops the update", async () => {
        const { exitCode, log } = await check({ env: { SILENT: `${address("orders-b-0")}:9000` } });
        expect(exitCode).toBe(1);
        expect(log).toContain("REFUSED: orders-b-0 is away");
    });

    test.each(["no-leader", "without-certificates"])(
        "the masters' answer %s stops the update",
        async (why) => {
            const before = failing(printed(`yb-admin--${why}`).replaceAll("'", ""));
            const { exitCode, log, changes } = await check({ before });
            expect(exitCode).toBe(1);
            expect(log).toContain("REFUSED: the masters' leader is away");
            expect(changes).toEqual([]);
            const allowed = await check({ before, env: { MAY_BE_AWAY: "*" } });
            expect(allowed.exitCode).toBe(0);
        },
    );

    test.each(["dead-node", "error"])(
        "the health check's answer %s stops the update",
        async (name) => {
            const health = printed(`http-health-check--${name}`);
            const { exitCode, log } = await check({ answers: { "api/v1/health-check": health } });
            expect(exitCode).toBe(1);
            expect(log).toContain("REFUSED: some tablets lack a copy");
        },
    );

    test("a deleted record is not taken for a universe that was never formed", async () => {
        const record = { plan: "p" };
        const hosts = ["yb1", "yb2", "yb3"];
        const dead = printed("list-all-masters--all-alive", named(hosts, MASTERS)).replace(
            "ALIVE    \tFOLLOWER",
            "NETWORK_ERROR \tUNKNOWN_ROLE",
        );
        const { exitCode, log } = await check({ record, answers: { list_all_masters: dead } });
        expect(exitCode).toBe(1);
        expect(log).toContain("REFUSED: orders-master-b-0 is away");
        const upgrade = await check({ record, env: { SERIES: "2026.2.0.0" } });
        expect(upgrade.log).toContain("REFUSED: the cluster record was deleted");
        const never = await check({ record, answers: { "api/v1/version": undefined } });
        expect([never.exitCode, never.log]).toEqual([
            0,
            expect.stringContaining("nothing was formed yet"),
        ]);
    });

    describe("an upgrade after one within the series that was not finalized", () => {
        /** Runs the check. `running` is bash that prints the release of a master or a tserver. */
        const after = (running: string) =>
            check({
                record: { ...RECORD, series: "2026.1.1.1" },
                env: { SERIES: "2026.1.1.2" },
                before: `release_at() { ${running}; }`,
            });

        test("is refused if all members run that release", async () => {
            const { exitCode, log } = await check({
                record: { ...RECORD, series: "2026.1.1.1" },
                env: { SERIES: "2026.1.1.2" },
                answers: { "api/v1/version": '{"version_number":"2026.1.1.1"}' },
            });
            expect(exitCode).toBe(1);
            expect(log).toContain("REFUSED: the upgrade to 2026.1.1.1 was never finalized");
        });
        test("goes on if no member ever ran that release, as with an image that does not start", async () => {
            const { exitCode, log, changes } = await after(
                "[[ $1 != *master-a* ]] && echo 2026.1.0.1",
            );
            expect(exitCode).toBe(0);
            expect(log).toContain("no member runs 2026.1.1.1: that upgrade never began");
            expect(changes.join()).toContain('"quorum.dev/series":"2026.1.1.2"');
        });
        test("is refused if some members run that release, with the way back", async () => {
            const { exitCode, log, changes } = await after(
                "[[ $1 == *master* ]] && echo 2026.1.1.1 || echo 2026.1.0.1",
            );
            expect(exitCode).toBe(1);
            expect(log).toContain("what answers runs 2026.1.0.1, 2026.1.1.1");
            expect(log).toContain("go back to 2026.1.0.1: set quorum:version as it was");
            expect(changes).toEqual([]);
        });
    });
});

describe("an answer that failed, or is empty, is no answer", () => {
    const ask = (steps: string, given: Run = {}) => run("membership.sh", { ...given, steps });

    test.each(["no-leader", "without-certificates"])("from masters that say %s", async (why) => {
        const before = failing(printed(`yb-admin--${why}`).replaceAll("'", ""));
        const steps = `for question in has_leader read_masters read_tservers read_config "is_alive orders-a-0" \\
          "master_is_alive orders-master-a-0" "tablets_on orders-a-0" "is_not_alive orders-a-0" is_moved all_replicated; do
            if $question; then echo "$question"; fi; done`;
        expect((await ask(steps, { before })).output).toBe("");
    });

    test("from a client that succeeds and prints nothing", async () => {
        const answers = {
            list_all_masters: "",
            list_all_tablet_servers: "",
            get_universe_config: "",
            get_load_move_completion: "",
        };
        const steps = `for question in read_masters read_tservers read_config is_moved "is_not_alive orders-a-0"; do
            if $question; then echo "$question"; fi; done`;
        expect((await ask(steps, { answers })).output).toBe("");
    });

    test.each([
        ["some", 4],
        ["none", 0],
    ])(
        "a tserver with %s tablets has %i, including those that start or failed",
        async (name, n) => {
            const list = printed(`list-tablets-for-tablet-server--${name}`);
            const answers = { list_tablets_for_tablet_server: list };
            expect((await ask("tablets_on orders-a-0", { answers })).output).toBe(`${n}`);
        },
    );
    test("a tablet that moved away and waits for its deletion does not count", async () => {
        const list = printed("list-tablets-for-tablet-server--some").replace(
            /(RUNNING|BOOTSTRAPPING|FAILED) /g,
            "SHUTDOWN ",
        );
        const answers = { list_tablets_for_tablet_server: list };
        expect((await ask("tablets_on orders-a-0", { answers })).output).toBe("0");
    });
    test("a list that was refused, or is empty, does not mean that there are no tablets", async () => {
        const refused = printed("list-tablets-for-tablet-server--unknown-uuid");
        const before = `refused() { admin_of "$@"; }; eval "$(declare -f admin | sed '1s/admin/admin_of/')"
          admin() { if [[ $1 == list_tablets* ]]; then echo '${refused}' >&2; return 1; fi; admin_of "$@"; }`;
        const steps = "if holds_nothing orders-a-0; then echo empty; fi";
        expect((await ask(steps, { before })).output).toBe("");
        expect((await ask(steps, { answers: { list_tablets_for_tablet_server: "" } })).output).toBe(
            "",
        );
    });

    test.each([
        ["done", true],
        ["moving", false],
        ["not-started", false],
        ["nothing-to-move", true],
    ])("a move that is %s has ended: %s", async (name, ended) => {
        const answers = {
            get_load_move_completion: printed(`get-load-move-completion--${name}`),
        };
        const { output } = await ask("if is_moved; then echo ended; fi", { answers });
        expect(output).toBe(ended ? "ended" : "");
    });

    test.each([
        ["plain", "c2ff4bc4-7b9c-4ce4-b68e-fb64b5f2027b", ""],
        [
            "blacklist-one",
            "e3dcb2a9-c1e7-4c58-937d-73f9583b5132",
            "yb-tserver-5.yb-tservers.yb-operator.svc.cluster.local",
        ],
        [
            "blacklist-two",
            "e3dcb2a9-c1e7-4c58-937d-73f9583b5132",
            "yb-tserver-5.yb-tservers yb-tserver-4.yb-tservers",
        ],
    ])("the universe's configuration, %s", async (name, id, hosts) => {
        const answers = { get_universe_config: printed(`get-universe-config--${name}`) };
        const { output } = await ask(
            "says_identity; echo $identity; blacklisted | paste -s -d ' '",
            { answers },
        );
        expect(output.trimEnd()).toBe(`${id}\n${hosts}`.trimEnd());
    });

    test.each([
        ["all-alive", ["yb1", "yb2", "yb3"], "LEADER FOLLOWER FOLLOWER"],
        ["no-broadcast", ["127.0.0.1", "127.0.0.2", "127.0.0.3"], "FOLLOWER FOLLOWER LEADER"],
        [
            "kubernetes",
            [0, 1, 2].map((n) => `yb-master-${n}.yb-masters.yugabytedb.svc.cluster.local`),
            "LEADER FOLLOWER FOLLOWER",
        ],
    ])("the masters, %s", async (name, hosts, roles) => {
        const list_all_masters = printed(`list-all-masters--${name}`, named(hosts, MASTERS));
        const steps =
            "masters_now | cut -d ' ' -f 3 | paste -s -d ' '; master_is_alive orders-master-b-0";
        const { exitCode, output } = await ask(steps, { answers: { list_all_masters } });
        expect([exitCode, output]).toEqual([0, roles]);
    });

    test("lists contain this cluster's members only", async () => {
        const list_all_tablet_servers = `${HEALTHY.list_all_tablet_servers}5d77aa UNKNOWN 0.7s ALIVE\n6e88bb 10.0.0.9:9100 0.7s ALIVE\n7f99cc orders-d-0.other.svc.cluster.local:9100 0.7s ALIVE\n`;
        const { output } = await ask("verb_listed", { answers: { list_all_tablet_servers } });
        expect(output.split("\n").sort()).toEqual(TSERVERS);
    });

    test("a leaving member that runs is not dead, even if a new leader does not list it yet", async () => {
        const list_all_tablet_servers = HEALTHY.list_all_tablet_servers.replace(
            /^.*orders-c-0.*\n/m,
            "",
        );
        const steps = "if is_not_alive orders-c-0; then echo dead; fi";
        expect((await ask(steps, { answers: { list_all_tablet_servers } })).output).toBe("");
        const env = { SILENT: address("orders-c-0") };
        expect((await ask(steps, { answers: { list_all_tablet_servers }, env })).output).toBe(
            "dead",
        );
    });

    test("a failed query for the application's user is repeated, and the user is then created once", async () => {
        const before = `as_superuser() { local text; text=$(cat); case $text in
          'SELECT 1') echo 1 ;;
          SELECT*) [[ -e $home/asked ]] && { echo 0; return; }; touch $home/asked; echo 'ERROR: Timed out' >&2; return 1 ;;
          *) echo "\${text%%PASSWORD*}" | grep -o 'CREATE [A-Z]* [a-z]*' >>$home/changes ;; esac; }`;
        const { exitCode, changes } = await ask("make_accounts", { before });
        expect(exitCode).toBe(0);
        expect(changes).toEqual(["CREATE ROLE app", "CREATE DATABASE app"]);
    });

    test("client and server both show a certificate, and the server's has its name", async () => {
        const before = `cat >$home/bin/ysqlsh <<'CLIENT'
#!/usr/bin/env bash
echo "$PGSSLMODE \${PGSSLROOTCERT##*/} \${PGSSLCERT##*/} \${PGSSLKEY##*/} $2"
CLIENT
chmod +x $home/bin/ysqlsh
touch $home/mounted/node.{crt,key}`;
        const steps = "as_superuser <<<'SELECT 1'";
        const { output } = await ask(steps, { before });
        expect(output).toBe(`verify-full ca.crt node.crt node.key ${address("orders")}`);
    });

    test("a failed statement with a password is not in the server's log", async () => {
        const before = `ysql() { cat >>$home/changes; [[ $3 == *default ]] || return 1; }`;
        const { changes } = await ask("takes_sql || true", { before });
        expect(changes.find((line) => line.includes("secret-of"))).toMatch(
            /^SET log_min_error_statement = panic; ALTER ROLE yugabyte PASSWORD/,
        );
    });
});

describe("finalizing", () => {
    const finalize = (given: Run = {}) =>
        run("membership.sh", {
            steps: "finalize",
            ...given,
            record: { ...RECORD, series: "2026.1.1.1" },
            env: { FINALIZE: "2026.1.1.1" },
            answers: { "api/v1/version": '{"version_number":"2026.1.1.1"}', ...given.answers },
        });

    test("is done after an upgrade within a series", async () => {
        const { exitCode, changes } = await finalize();
        expect(exitCode).toBe(0);
        expect(changes.slice(0, 2)).toEqual(["promote_auto_flags", "upgrade_ysql"]);
        expect(changes[2]).toContain('"quorum.dev/finalized":"2026.1.1.1"');
    });
    test("reports that the promoted flags need a restart", async () => {
        const restart = printed("promote-auto-flags--restart-needed");
        const { log } = await finalize({ answers: { promote_auto_flags: restart } });
        expect(log).toContain("some of the promoted flags work only after a restart");
        expect((await finalize()).log).not.toContain("after a restart");
    });
    test.each(["no-sql", "no-tserver"])(
        "is not complete while upgrade_ysql says %s",
        async (name) => {
            const refused = printed(`upgrade-ysql--${name}`);
            const before = `eval "$(declare -f admin | sed '1s/admin/admin_of/')"
          admin() { admin_of "$@"; if [[ $1 == upgrade_ysql ]]; then cat >&2 <<'REFUSED'
${refused}
REFUSED
            return 1; fi; }`;
            const { exitCode, changes, log } = await finalize({ before });
            expect(exitCode).toBe(1);
            expect(log).toContain("REFUSED: the YSQL catalogue could not be upgraded");
            expect(changes.join()).not.toContain("finalized");
        },
    );
});

describe("a record that was deleted and recreated", () => {
    const env = { ROLE: "master", QUORUM_ADDRESS: address(MASTERS[0]!), RPC_PORT: "7100" };

    test("gets the token back from a running master", async () => {
        const before = `echo '1111 ${MASTERS[0]!}' >"$home/data/quorum-member"`;
        const { exitCode, changes } = await run("ready.sh", { env, before, record: {} });
        expect(exitCode).toBe(0);
        expect(changes.join()).toContain('"quorum.dev/token":"1111"');
        expect((await run("ready.sh", { env, before })).changes).toEqual([]);
    });
    test("gets no new token beside a running universe", async () => {
        const { exitCode, log, changes } = await run("membership.sh", { record: { plan: "p" } });
        expect(exitCode).toBe(1);
        expect(log).toContain("REFUSED: no master has written the token back");
        expect(changes).toEqual([]);
    });
    test("is filled with the universe and its live members", async () => {
        const record = { token: "1111", restored: "true", plan: "p" };
        const steps = (finalize: string) => `FINALIZE=${finalize}; form`;
        const filled = await run("membership.sh", { record, steps: steps("") });
        expect([filled.exitCode, filled.changes.length]).toEqual([0, 1]);
        expect(filled.record).toEqual({
            ...{ token: "1111", plan: "p", series: "2026.1.0.1" },
            "cluster-id": "c2ff4bc4-7b9c-4ce4-b68e-fb64b5f2027b",
            members: "orders-b-0,orders-c-0,orders-a-0",
        });
        const before = await run("membership.sh", { record, steps: steps("2025.2.3.0") });
        expect(before.record["finalized"]).toBe("2025.2.3.0");
    });
});

test("a new universe has its release finalized, and no tserver yet", async () => {
    const { exitCode, log, changes, record } = await run("membership.sh", {
        record: { token: "1111", plan: "p" },
        steps: "form",
    });
    expect([exitCode, log]).toEqual([0, expect.stringContaining("the cluster is c2ff4bc4")]);
    expect(changes).toContain("modify_placement_info quorum.region.a:1 3");
    expect(record).toEqual({
        ...{ token: "1111", plan: "p", series: "2026.1.0.1", finalized: "2026.1.0.1" },
        "cluster-id": "c2ff4bc4-7b9c-4ce4-b68e-fb64b5f2027b",
    });
});

describe("a membership job does not remove", () => {
    const job = (given: Run = {}) => run("membership.sh", given);

    test("half of the tservers at once", async () => {
        const { exitCode, log, changes } = await job({
            record: { ...RECORD, members: "orders-a-0,orders-b-0,orders-c-0,orders-a-1" },
            env: { MEMBERS: "orders-a-0,orders-b-0" },
        });
        expect(exitCode).toBe(1);
        expect(log).toContain("REFUSED: 2 of the cluster's 4 members are not in the plan");
        expect(changes).toEqual([]);
    });
    test("any tserver while a tablet lacks a copy", async () => {
        const { exitCode, log, changes } = await job({
            before: universe(ALL),
            record: { ...RECORD, members: ALL.join(",") },
            answers: { ...done, "api/v1/health-check": printed("http-health-check--dead-node") },
        });
        expect(exitCode).toBe(1);
        expect(log).toContain(
            "REFUSED: some tablets lack a copy, so none can be taken away (those of a member that died get another one after 15 minutes)",
        );
        expect(withoutRecord(changes)).toEqual([]);
    });
    test("a master", async () => {
        const { exitCode, log, changes } = await job({
            env: { MASTER_MEMBERS: "orders-master-a-0,orders-master-b-0,orders-master-d-0" },
        });
        expect(exitCode).toBe(1);
        expect(log).toContain("REFUSED: master orders-master-c-0 is not in the plan");
        expect(changes).toEqual([]);
    });
});

/**
 * Stand-ins for tservers that leave. A tserver is dead after a restart of its pod, as long as the record lists it as leaving or retired.
 * The masters notice that at once. `moved` is the answer of get_load_move_completion.
 */
const universe = (tservers: readonly string[], moved = "nothing-to-move") => `
tserver_runs() {
  [[ -e $home/closed-$1 ]] || return 0
  record_read
  ! list_has "$record_leaving,$record_retired" "$1" && rm "$home/closed-$1"
}
tservers_now() {
  local each
  for each in ${tservers.join(" ")}; do
    [[ ! -e $home/forgotten-$each ]] || continue
    echo "$(address_of "$each") $(tserver_runs "$each" && echo ALIVE || echo DEAD) uuid-of-$each"
  done
}
blacklisted() { cat $home/blacklist 2>/dev/null || true; }
restart_pod() { echo "restart $1" >>$home/changes; touch "$home/closed-$1"; }
eval "$(declare -f admin | sed '1s/admin/admin_of/')"
admin() {
  admin_of "$@" || return
  case "$1 \${2:-}" in
    'change_blacklist ADD') blacklisted | grep -qx "\${3%:*}" || echo "\${3%:*}" >>$home/blacklist ;;
    'change_blacklist REMOVE') sed -i "/^\${3%:*}\$/d" $home/blacklist ;;
    'remove_tablet_server '*) touch "$home/forgotten-\${2#uuid-of-}" ;;
  esac
}
is_moved() { [[ ${moved} == nothing-to-move || ! -s $home/blacklist ]]; }
make_accounts() { :; }`;
const LEAVERS = ["orders-a-1", "orders-b-1"];
const ALL = [...TSERVERS, ...LEAVERS];
const done = {
    remove_tablet_server: "",
    list_tablets_for_tablet_server: printed("list-tablets-for-tablet-server--none"),
};
const withoutRecord = (changes: readonly string[]) =>
    changes.filter((change) => !change.startsWith("PATCH"));

describe("tservers that leave", () => {
    const retire = (given: Run = {}) =>
        run("membership.sh", {
            before: universe(ALL),
            record: { ...RECORD, members: ALL.join(",") },
            answers: done,
            ...given,
        });

    test("are emptied together, so that no data moves between them, and are forgotten once they are dead", async () => {
        const { exitCode, log, changes, record } = await retire();
        expect([exitCode, log]).toEqual([0, expect.stringContaining("done: the members are")]);
        const [a, b] = LEAVERS.map((leaver) => `${address(leaver)}:9100`);
        expect(withoutRecord(changes)).toEqual([
            ...[`change_blacklist ADD ${a}`, `change_blacklist ADD ${b}`],
            ...["restart orders-a-1", "restart orders-b-1"],
            ...["remove_tablet_server uuid-of-orders-a-1", `change_blacklist REMOVE ${a}`],
            ...["remove_tablet_server uuid-of-orders-b-1", `change_blacklist REMOVE ${b}`],
        ]);
        expect(record).toMatchObject({
            members: TSERVERS.join(","),
            retired: LEAVERS.join(","),
        });
        expect(record).not.toHaveProperty("leaving");
    });
    test("leave even if the masters do not forget them", async () => {
        const { exitCode, log } = await retire({
            answers: { ...done, remove_tablet_server: undefined },
        });
        expect(exitCode).toBe(0);
        expect(log).toContain("orders-a-1 stays listed as dead");
        expect(log).toContain("orders-a-1 is off the blacklist");
    });
    test("are not closed before their data has moved, even if no job ever added them", async () => {
        const { exitCode, log, changes, record } = await retire({
            before: universe(ALL, "moving"),
            record: { ...RECORD, planned: [...MASTERS, ...ALL].join(",") },
        });
        expect(exitCode).toBe(1);
        expect(log).toContain("REFUSED: the data of orders-a-1 orders-b-1 has not moved away");
        expect(changes.join()).not.toContain("restart");
        expect(record).toMatchObject({ members: ALL.join(",") });
        expect(record).not.toHaveProperty("leaving");
    });
});

describe("a tserver that is planned again", () => {
    const again = (shutOut: Record<string, string>, before: string) =>
        run("membership.sh", {
            before,
            record: { ...RECORD, ...shutOut },
            env: { MEMBERS: ALL.join(",") },
        });
    const closed = (moved?: string) =>
        `${universe(ALL, moved)}\ntouch $home/closed-orders-a-1; address_of orders-a-1 >$home/blacklist`;
    const off = `change_blacklist REMOVE ${address("orders-a-1")}:9100`;

    test("stays as it is while its data moves", async () => {
        const { exitCode, changes, record } = await again(
            { members: ALL.join(",") },
            `${universe(ALL, "moving")}\naddress_of orders-a-1 >$home/blacklist`,
        );
        expect([exitCode, withoutRecord(changes)]).toEqual([0, [off]]);
        expect(record).not.toHaveProperty("returning");
    });
    test.each(["leaving", "retired"])(
        "comes back with an empty disk after it was closed (%s), and only then leaves the blacklist",
        async (list) => {
            const { exitCode, log, changes, record } = await again(
                { [list]: "orders-a-1" },
                closed(),
            );
            expect([exitCode, withoutRecord(changes).slice(-2)]).toEqual([
                0,
                ["restart orders-a-1", off],
            ]);
            expect(log).toContain("orders-a-1 was retired: it comes back with an empty disk");
            expect(changes.join()).toContain('"quorum.dev/returning":"orders-a-1=7"');
            expect(record["members"]!.split(",").sort()).toEqual([...ALL].sort());
            expect(record).not.toHaveProperty(list);
        },
    );
    test("keeps its disk while the masters know of data on it", async () => {
        const { exitCode, log, changes } = await again({ leaving: "orders-a-1" }, closed("moving"));
        expect([exitCode, log]).toEqual([
            0,
            expect.stringContaining("orders-a-1 was to leave, and stays"),
        ]);
        expect(changes.join()).not.toMatch(/restart|returning/);
    });
});

test("for members that run with old certificates after new ones were made, the job names the command", async () => {
    const before = failing(printed("yb-admin--without-certificates"));
    const { exitCode, log } = await run("membership.sh", { before });
    expect(exitCode).toBe(1);
    expect(log).toContain(
        "kubectl --namespace shop delete pods --selector app.kubernetes.io/instance=orders,app.kubernetes.io/component=member",
    );
});

describe("a tserver is ready", () => {
    const env = { ROLE: "tserver", QUORUM_ADDRESS: address(TSERVERS[0]!), RPC_PORT: "9100" };
    const ready = (tablets: string, exit: number, answer: string, status: number) =>
        run("ready.sh", {
            env,
            before: `cat >$home/bin/yb-ts-cli <<'CLI'
#!/usr/bin/env bash
cat <<'OUT'
${tablets}
OUT
exit ${exit}
CLI
chmod +x $home/bin/yb-ts-cli
ysql() { cat >/dev/null; cat <<'OUT'
${answer}
OUT
return ${status}; }`,
        }).then(({ exitCode }) => exitCode === 0);
    const caughtUp = printed("yb-ts-cli-is-server-ready--ready");

    test.each(["pg11", "pg15"])(
        "when it refuses a password, which needs the users' table: %s",
        async (version) =>
            expect(await ready(caughtUp, 0, printed(`ysqlsh--wrong-password-${version}`), 2)).toBe(
                true,
            ),
    );
    test("not while tablets replay their logs", async () =>
        expect(await ready(printed("yb-ts-cli-is-server-ready--not-ready"), 1, "1", 0)).toBe(
            false,
        ));
    test("not while its own certificate is refused", async () => {
        const answer = "FATAL:  Handshake failed: Network error: Endpoint does not match";
        expect(await ready(caughtUp, 0, answer, 2)).toBe(false);
    });
});

describe("a member that is told to stop", () => {
    const catchingUp = printed("are-nodes-safe-to-take-down--catching-up");
    /** Number of questions that the stopping member asks, if `answer` is the reply to the first `times` of them. */
    const stop = async (answer: string, times: number, silent?: string, role = "tserver") => {
        const isMaster = role === "master";
        const member = (isMaster ? MASTERS : TSERVERS)[1]!;
        const before = `eval "$(declare -f admin | sed '1s/admin/admin_of/')"
admin() {
  if [[ $1 != are_nodes* ]]; then admin_of "$@"; return; fi
  echo "$*" >>$home/changes
  (($(wc -l <$home/changes) <= ${times})) || return 0
  echo '${answer}' >&2
  return 1
}
sleep() { SECONDS=$((SECONDS + 20 * $1)); }`;
        const { exitCode, changes, log, record } = await run("before-stop.sh", {
            before,
            env: {
                ROLE: role,
                RPC_PORT: isMaster ? "7100" : "9100",
                QUORUM_MEMBER: member,
                QUORUM_ADDRESS: address(member),
                ...(silent && { SILENT: address(silent) }),
            },
        });
        expect(exitCode).toBe(0);
        const asked = changes.filter((each) => each.startsWith("are_nodes"));
        for (const question of asked) {
            expect(question).toBe(
                `are_nodes_safe_to_take_down ${isMaster ? "9671a45b35da496588e36cf92e10e5f6" : "4f5e4f2de0294c44bc30c15d1e4ce337"}`,
            );
        }
        expect(record["turn"]).toBe(member);
        return { asked: asked.length, log };
    };

    test("waits while copies on the previous member are behind", async () => {
        const { asked, log } = await stop(catchingUp, 3);
        expect(asked).toBe(4);
        expect(log).toContain("orders-b-0 goes on until the others have copies of what it holds");
    });
    test("waits as a master too, because the catalogue is a tablet of the masters", async () => {
        const { asked, log } = await stop(catchingUp, 3, undefined, "master");
        expect(asked).toBe(4);
        expect(log).toContain("orders-master-b-0 goes on until the others have copies");
        // Whether the tservers run does not matter for the masters.
        expect((await stop(catchingUp, 3, TSERVERS[2], "master")).asked).toBe(4);
    });
    test("stops at once if nothing is behind", async () => {
        expect(await stop(catchingUp, 0)).toEqual({ asked: 1, log: "" });
    });
    test.each([
        ["tserver", TSERVERS[2]!],
        ["master", MASTERS[2]!],
    ])("waits while another %s is away", async (role, away) => {
        const { asked, log } = await stop(catchingUp, 0, away, role);
        expect(asked).toBe(0);
        expect(log).toContain(`goes on until ${away} takes part`);
        expect(log).toContain("has waited for 180 seconds, and stops");
    });
    test("waits for only a part of its grace period", async () => {
        const { asked } = await stop(catchingUp, 999);
        expect(asked).toBeGreaterThan(5);
        expect(asked).toBeLessThan(12);
    });
    test("does not wait for masters that do not answer", async () => {
        expect((await stop(printed("yb-admin--no-leader").replaceAll("'", ""), 99)).asked).toBe(1);
    });
});

describe("a member that starts", () => {
    const before = `cat >$home/bin/getent <<'GETENT'
#!/usr/bin/env bash
case $(cat "$0.asked" 2>/dev/null) in
  '') echo >"$0.asked" 1; exit 2 ;;
  1) echo >"$0.asked" 2; echo "10.0.0.7 STREAM $2" ;;
  *) echo "10.0.0.8 STREAM $2" ;;
esac
GETENT
cat >$home/bin/yb-tserver <<'PROCESS'
#!/usr/bin/env bash
echo "started after $(cat "\${0%/*}/getent.asked")" | cat - <(printf '%s\\n' "$@" | grep join || true)
PROCESS
cp $home/bin/yb-{tserver,master}
cat >$home/bin/tini <<'TINI'
#!/usr/bin/env bash
exec "$@"
TINI
chmod +x $home/bin/*
touch $home/mounted/{ca.crt,node.crt,node.key}`;
    const start = (role: string, member: string, record?: Record<string, string>, disk = "") =>
        run("serve.sh", {
            before: before + disk,
            ...(record && { record }),
            env: {
                ROLE: role,
                QUORUM_MEMBER: member,
                QUORUM_ADDRESS: address(member),
                QUORUM_POD_IP: "10.0.0.8",
                RPC_PORT: "9100",
            },
        });

    test("waits until its name leads to its own pod", async () => {
        const { exitCode, output, log } = await start("tserver", TSERVERS[0]!);
        expect([exitCode, output]).toEqual([0, "started after 2"]);
        expect(log).toContain(
            "waits until DNS has the address 10.0.0.8 for orders-a-0.shop.svc.cluster.local",
        );
    });
    const closed = '\nwait_because() { log "$QUORUM_MEMBER $*"; exit 9; }';
    const used = (token: string) =>
        `\nmkdir -p $home/data/{yb-data,pg_data_15}; echo '${token} ${TSERVERS[0]!}' >$home/data/quorum-member`;
    const listing = `; echo 'ls "\${0%/*}/../data"' >>$home/bin/yb-tserver`;

    test.each([
        ["leaving", "was retired: its data is out of date, and it stays closed"],
        ["retired", "was retired: its data is out of date, and it stays closed"],
    ])("stays closed if it is %s", async (list, why) => {
        const record = { ...RECORD, [list]: TSERVERS[0]! };
        const { exitCode, log } = await start("tserver", TSERVERS[0]!, record, closed);
        expect([exitCode, log]).toEqual([9, expect.stringContaining(`orders-a-0 ${why}`)]);
    });
    test("stays closed with the disk of another cluster, and reports that to the job", async () => {
        const disk = used("2222") + closed;
        const { exitCode, log, record } = await start("tserver", TSERVERS[0]!, RECORD, disk);
        expect([exitCode, record["found"]]).toEqual([9, "orders-a-0=2222"]);
        expect(log).toContain("REFUSED: its disk holds data of another cluster");
        const job = { record: { ...record, token: "1111" }, steps: "verb_has_joined orders-a-0" };
        expect((await run("membership.sh", job)).log).toContain(
            "REFUSED: the disks of orders-a-0 hold data of another cluster",
        );
        // The disk may have been replaced since.
        const next = await run("membership.sh", { ...job, steps: "verb_prepare" });
        expect([next.exitCode, next.record["found"]]).toEqual([0, undefined]);
    });
    test("comes back with an empty disk, once for each retirement", async () => {
        const record = { ...RECORD, returning: "orders-a-0=7" };
        const first = await start("tserver", TSERVERS[0]!, record, used("1111") + listing);
        expect(first.output.split("\n").slice(1)).toEqual(["quorum-member", "quorum-returned"]);
        expect(first.log).toContain(
            "orders-a-0 was retired and comes back: its old data is removed",
        );
        const again = `${used("1111")}; printf 7 >$home/data/quorum-returned${listing}`;
        const second = await start("tserver", TSERVERS[0]!, record, again);
        expect(second.output).toContain("yb-data");
    });
    test("creates no second universe, even while the record is filled again", async () => {
        const joins = "started after 2\n--master_join_existing_universe=true";
        const record = { token: "1111", restored: "true" };
        expect((await start("master", MASTERS[0]!)).output).toBe(joins);
        expect((await start("master", MASTERS[0]!, record)).output).toBe(joins);
        expect((await start("master", MASTERS[0]!, { token: "1111" })).output).toBe(
            "started after 2",
        );
    });
    // The path comes from a yb-master's log: "Could not load Raft group metadata from .../yb-data/master/tablet-meta/000...".
    test("may still create YSQL's catalogue if it restarts before that exists", async () => {
        const tablets = "$home/data/yb-data/master/tablet-meta";
        const disk = `
mkdir -p ${tablets}
echo '1111 ${MASTERS[0]!}' >$home/data/quorum-member`;
        const formed = await start(
            "master",
            MASTERS[0]!,
            RECORD,
            `${disk}; touch ${tablets}/${"0".repeat(32)}`,
        );
        expect([formed.exitCode, formed.output]).toEqual([0, "started after 2"]);
        const empty = await start("master", MASTERS[0]!, RECORD, disk);
        expect(empty.output).toContain("--master_join_existing_universe=true");
    });
});
