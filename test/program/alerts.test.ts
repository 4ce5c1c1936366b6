// Every alert, with its real wait, in Debian's promtool. The series are written by hand: test/pods/steps/metrics.ts has real ones.
import { execa } from "execa";
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import path from "node:path";
import { beforeAll, expect, onTestFinished, test } from "vitest";
import { ruleGroupOf } from "../../components/addons/monitoring/alerts.js";
import { acceptSpec } from "../../components/rules/accept.js";
import { ALERT_NAMES, type AlertName } from "../../components/specification/keys/monitoring.js";
import { binary, ensureTools } from "../../sandbox/tools.js";

const { spec, engine } = acceptSpec({
    ...{ name: "orders", namespace: "shop", engine: "postgresql", zones: ["a", "b", "c"] },
    addons: ["backup", "kine", "monitoring"],
    backup: { store: { bucket: "backups" } },
});
const GROUP = ruleGroupOf(spec, engine);

/** The length of a scenario, in minutes. Its clock begins at 0. */
const END = 60;
const YEAR = 365 * 86_400;

/** `MEMBER/METRIC{LABELS}` -> its value in each minute; `undefined` where the series is missing. */
type Value = number | undefined;
type Scenario = Record<string, Value | ((minute: number) => Value)>;

/** The series of a healthy replica. */
const replica = (member: string): Scenario =>
    Object.fromEntries(
        Object.entries({
            ...{ quorum_member_ready: 1, quorum_member_writable: 0, quorum_member_problems: 0 },
            'quorum_member_counts{process="member"}': 1,
            'quorum_member_quorum{process="member"}': 2,
            ...{ quorum_member_lag_seconds: 0, pg_up: 1, 'up{component="monitoring"}': 1 },
            ...{ quorum_member_connections: 80, quorum_member_connections_limit: 100 },
            ...{ quorum_member_disk_used_bytes: 60, quorum_member_disk_size_bytes: 100 },
            'quorum_certificate_expiry_timestamp_seconds{certificate="member"}': YEAR,
            ...Object.fromEntries(
                ["a", "b", "c"].map((name) => [`quorum_cluster_member{name="${name}"}`, 1]),
            ),
        }).map(([series, value]) => [`${member}/${series}`, value]),
    );

const HEALTHY: Scenario = {
    ...{ ...replica("a"), ...replica("b"), ...replica("c"), "a/quorum_member_writable": 1 },
    'a/pg_database_wraparound_age_datfrozenxid_seconds{datname="app"}': 400e6,
    "a/pg_settings_autovacuum_freeze_max_age": 200e6,
    'kine/up{component="monitoring"}': 1,
    "kine/quorum_kine_revision": (minute) => 600 * minute,
    "kine/quorum_kine_compacted_revision": (minute) => 600 * Math.max(0, minute - (minute % 5) - 5),
    "/quorum_backup_alarms": 0,
    "/quorum_backup_recovery_point_timestamp_seconds": (minute) => 60 * minute - 60,
    "/quorum_backup_base_overdue_timestamp_seconds": YEAR,
    "/quorum_backup_verification_overdue_timestamp_seconds": YEAR,
    "/quorum_backup_verification_failed": 0,
};

const valueAt = (values: Scenario[string], minute: number): Value =>
    typeof values === "function" ? values(minute) : values;

/** The healthy series with this beginning are missing in these minutes. */
const away = (prefix: string, from = 0, to = Infinity): Scenario =>
    Object.fromEntries(
        Object.entries(HEALTHY)
            .filter(([series]) => series.startsWith(prefix))
            .map(([series, values]) => [
                series,
                (minute: number) =>
                    minute >= from && minute < to ? undefined : valueAt(values, minute),
            ]),
    );

const claim = (capacity: number, requested: number, limit: number): Scenario => ({
    "b/quorum_member_claim_capacity_bytes": capacity,
    "b/quorum_member_claim_requested_bytes": requested,
    "b/quorum_member_claim_limit_bytes": limit,
});

function inputOf(scenario: Scenario, cluster = "orders") {
    return Object.entries(scenario).map(([key, values]) => {
        const [, member, name, more] = /^(\w*)\/(\w+)\{?([^}]*)/.exec(key)!;
        const labels = [`namespace="shop",quorum_cluster="${cluster}",member="${member!}"`, more];
        const all = Array.from({ length: END + 1 }, (_, at) => valueAt(values, at) ?? "stale");
        return { series: `${name!}{${labels.filter(Boolean).join()}}`, values: all.join(" ") };
    });
}

/** Checks which alerts have fired up to each of these minutes: `NAME`, or `NAME MEMBER`. */
async function expectFired(scenario: Scenario, fired: Record<number, readonly string[]>) {
    const folder = mkdtempSync(path.join(tmpdir(), "quorum-alerts-"));
    onTestFinished(() => rmSync(folder, { recursive: true }));
    const firing = `ALERTS{alertstate="firing", namespace="shop", quorum_cluster="orders"}`;
    const checks = Object.entries(fired).map(([minute, alerts]) => ({
        expr: `group by (alertname, member) (max_over_time(${firing}[2h]))`,
        eval_time: `${minute}m`,
        exp_samples: alerts
            .map((alert) => alert.split(" "))
            .map(([name, member = ""]) => ({
                labels: `{alertname="${name!}"${member && `, member="${member}"`}}`,
                value: 1,
            })),
    }));
    // A healthy neighbour in the same namespace must hide nothing.
    const series = [...inputOf({ ...HEALTHY, ...scenario }), ...inputOf(HEALTHY, "neighbour")];
    const tests = [{ interval: "1m", input_series: series, promql_expr_test: checks }];
    const write = (file: string, content: object) =>
        writeFileSync(path.join(folder, file), JSON.stringify(content));
    write("rules.yaml", { groups: [GROUP] });
    write("test.yaml", { rule_files: ["rules.yaml"], evaluation_interval: "30s", tests });
    const { all, exitCode } = await execa(binary("promtool"), ["test", "rules", "test.yaml"], {
        ...{ cwd: folder, all: true, reject: false },
    });
    expect(exitCode, all).toBe(0);
}

beforeAll(() => ensureTools(["promtool"], console.log));

/** A fault, the minute in which its alerts fire, and the alerts. No other alert may fire until then. */
const FAULTS: readonly (readonly [string, Scenario, number, ...`${AlertName}${string}`[]])[] = [
    ["no member takes writes", { "a/quorum_member_writable": 0 }, 2, "QuorumNotWritable"],
    [
        "all pods are gone",
        { ...away("a/"), ...away("b/"), ...away("c/") },
        5,
        "QuorumMetricsAbsent",
    ],
    ["a pod is gone", away("b/"), 10, "QuorumMemberDown b", "QuorumNextLossStopsWrites b"],
    [
        "a pod is gone, and writes need one member",
        {
            ...away("b/"),
            'a/quorum_member_quorum{process="member"}': 1,
            'c/quorum_member_quorum{process="member"}': 1,
        },
        10,
        "QuorumMemberDown b",
    ],
    [
        "a member comes and goes, and is never ready",
        { "b/quorum_member_ready": (minute) => (minute % 2 ? undefined : 0) },
        10,
        "QuorumMemberDown b",
    ],
    ["an agent reports a problem", { "c/quorum_member_problems": 1 }, 10, "QuorumMemberProblem c"],
    ["a replica lags", { "b/quorum_member_lag_seconds": 31 }, 10, "QuorumReplicationLag b"],
    ["connections run out", { "a/quorum_member_connections": 81 }, 5, "QuorumConnectionsHigh a"],
    ["a disk fills up", { "b/quorum_member_disk_used_bytes": 81 }, 5, "QuorumDiskFilling b"],
    [
        "a disk is nearly full, although it may grow",
        { "b/quorum_member_disk_used_bytes": 91, ...claim(100, 100, 400) },
        2,
        "QuorumDiskNearlyFull b",
    ],
    [
        "a disk fills up at its limit",
        { "b/quorum_member_disk_used_bytes": 81, ...claim(100, 100, 100) },
        5,
        "QuorumDiskFilling b",
        "QuorumDiskLimitNear b",
    ],
    [
        "the data comes near the limit",
        { "b/quorum_member_disk_used_bytes": 78, ...claim(100, 100, 110) },
        5,
        "QuorumDiskLimitNear b",
    ],
    [
        "a disk does not get its size",
        { "b/quorum_member_disk_used_bytes": 85, ...claim(100, 125, 400) },
        10,
        "QuorumDiskGrowthHangs b",
    ],
    [
        "a certificate ends",
        { 'b/quorum_certificate_expiry_timestamp_seconds{certificate="member"}': 29 * 86_400 },
        10,
        "QuorumCertificateExpiring",
    ],
    ["an exporter is locked out", { "b/pg_up": 0 }, 10, "QuorumExporterDown b"],
    [
        "an exporter does not answer",
        { "b/pg_up": undefined, 'b/up{component="monitoring"}': 0 },
        10,
        "QuorumExporterDown b",
    ],
    [
        "no exporter runs",
        { ...away("a/up"), ...away("b/up"), ...away("c/up") },
        10,
        "QuorumExporterDown",
    ],
    [
        "vacuum does not freeze old transaction IDs",
        { 'a/pg_database_wraparound_age_datfrozenxid_seconds{datname="app"}': 401e6 },
        10,
        "QuorumTransactionIdWraparound",
    ],
    [
        "the settings let transaction IDs become very old",
        {
            'a/pg_database_wraparound_age_datfrozenxid_seconds{datname="app"}': 1501e6,
            "a/pg_settings_autovacuum_freeze_max_age": 2000e6,
        },
        10,
        "QuorumTransactionIdWraparound",
    ],
    [
        "Kine's table is not compacted",
        { "kine/quorum_kine_compacted_revision": 0 },
        37,
        "QuorumKineCompactionBehind",
    ],
    [
        "Kine's table grows faster than it is compacted",
        { "kine/quorum_kine_compacted_revision": (minute) => 200 * minute },
        53,
        "QuorumKineCompactionBehind",
    ],
    ["Kine's exporter is gone", away("kine/"), 10, "QuorumExporterDown"],
    ["the backup has an alarm", { "/quorum_backup_alarms": 1 }, 10, "QuorumBackupAlarm"],
    ["the receiver is gone", away("/"), 10, "QuorumBackupSilent"],
    [
        "the archive stands still",
        { "/quorum_backup_recovery_point_timestamp_seconds": 1 },
        14,
        "QuorumBackupBehind",
    ],
    [
        "base backups do not come",
        { "/quorum_backup_base_overdue_timestamp_seconds": 599 },
        15,
        "QuorumBackupOld",
    ],
    [
        "a verification fails",
        { "/quorum_backup_verification_failed": 1 },
        5,
        "QuorumBackupUnverified",
    ],
    [
        "verifications do not come",
        { "/quorum_backup_verification_overdue_timestamp_seconds": 599 },
        15,
        "QuorumBackupUnverified",
    ],
];

for (const [title, fault, minute, ...alerts] of FAULTS) {
    test(`alerts fire in time, and not earlier, when ${title}`, () =>
        expectFired(fault, { [minute - 1]: [], [minute]: alerts }));
}

test.each<[string, Scenario]>([
    ["on a healthy cluster", {}],
    [
        "in an upgrade in which each member is away for nine minutes, without a pause",
        {
            ...{ ...away("b/", 5, 14), ...away("c/", 14, 23), ...away("a/", 23, 32) },
            "b/quorum_member_writable": (minute) => (minute < 25 ? 0 : 1),
            "a/quorum_member_writable": (minute) => (minute < 23 ? 1 : undefined),
        },
    ],
    [
        "while a new member copies its data for an hour",
        {
            ...replica("d"),
            ...{ "d/quorum_member_ready": 0, "d/quorum_member_lag_seconds": 900, "d/pg_up": 0 },
            'd/quorum_member_counts{process="member"}': 0,
        },
    ],
    ["for the exporter of a member that leaves", { ...replica("d"), "d/pg_up": 0 }],
    [
        "for Kine's table without a control plane",
        { "kine/quorum_kine_revision": 9000, "kine/quorum_kine_compacted_revision": 3000 },
    ],
    [
        "for the revisions that Kine always keeps",
        {
            "kine/quorum_kine_revision": (minute) => 10 * minute,
            "kine/quorum_kine_compacted_revision": 0,
        },
    ],
    [
        "for a disk that is about to grow by itself",
        { "b/quorum_member_disk_used_bytes": 85, ...claim(100, 100, 400) },
    ],
])("no alert fires %s", (_, scenario) => expectFired(scenario, { [END]: [] }));

test("every alert has a rule, a test and a runbook", () => {
    const tested = FAULTS.flatMap(([, , , ...alerts]) => alerts.map((each) => each.split(" ")[0]));
    const page = readFileSync(path.resolve(import.meta.dirname, "../../docs/alerts.md"), "utf8");
    const runbooks = [...page.matchAll(/^## (\w+)\n\n\*\*(\w+)\*\* after (\d+) minutes/gm)];
    expect(new Set(tested)).toEqual(new Set(ALERT_NAMES));
    expect(GROUP.rules.map(({ alert }) => alert)).toEqual(ALERT_NAMES);
    expect(
        runbooks.map(([, name, severity, minutes]) => [
            name,
            severity!.toLowerCase(),
            `${minutes!}m`,
        ]),
    ).toEqual(GROUP.rules.map((rule) => [rule.alert, rule.labels.severity, rule.for]));
});

test("an alert links to its runbook if the page has an address", () => {
    const runbooks = "https://git.example.com/docs/alerts.md";
    const linked = ruleGroupOf({ ...spec, monitoring: { ...spec.monitoring!, runbooks } }, engine);
    expect(linked.rules[0]!.annotations.runbook_url).toBe(`${runbooks}#quorumnotwritable`);
    expect(GROUP.rules[0]!.annotations).not.toHaveProperty("runbook_url");
});
