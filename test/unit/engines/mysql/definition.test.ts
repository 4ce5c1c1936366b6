// MySQL's memory, settings and configuration files.
import { describe, expect, test } from "vitest";
import { memoryPlan, mysql } from "../../../../components/engines/mysql/mysql.js";
import { binaryLogBytes } from "../../../../components/engines/mysql/pod/agent/start.js";
import type { MysqlAgentPlan } from "../../../../components/engines/mysql/pod/plans.js";
import { MIB, parseQuantity } from "../../../../components/specification/quantity.js";
import { remarksOn } from "../../../../components/rules/remarks.js";
import { given } from "../../given.js";

const { spec, facts } = given(mysql);
const specOf = (changes: object = {}) => spec({ name: "my", ...changes });
const configurationOf = (changes: object = {}): string =>
    Object.values(mysql.configuration(facts(specOf(changes)))).join("\n");

describe("memory", () => {
    const sizes = ["1Gi", "1536Mi", "2Gi", "4Gi", "16Gi", "64Gi"];

    test.each([
        ...["640Mi", "768Mi", ...sizes].map((size) => [size, false] as const),
        ...sizes.map((size) => [size, true] as const),
    ])("of %s is enough for all parts of a server (group: %s)", (size, group) => {
        const { transaction, ...shares } = memoryPlan(size, group);
        const sum = Object.values(shares).reduce((total, share) => total + share, 0);
        expect(sum).toBeLessThanOrEqual(parseQuantity(size));
        expect(transaction).toBeLessThanOrEqual(150_000_000);
        // The buffer pool is the most useful part, so a large server gives it more than half.
        if (parseQuantity(size) >= parseQuantity("16Gi")) {
            expect(shares.pool).toBeGreaterThan(parseQuantity(size) / 2);
        }
    });

    test.each([
        ["1Gi", 128],
        ["2Gi", 832],
        ["8Gi", 4864],
    ])("of %s leaves a buffer pool of %i MiB in a group", (size, pool) => {
        expect(memoryPlan(size, true).pool / MIB).toBe(pool);
    });

    test("the server refuses too large a transaction, and the group's messages are limited", () => {
        const { transaction, messages } = memoryPlan("1Gi", true);
        expect(messages).toBe(128 * MIB);
        const text = configurationOf({ resources: { memory: "1Gi" } });
        expect(text).toContain(`group_replication_transaction_size_limit = ${transaction}\n`);
        expect(text).toContain(`group_replication_message_cache_size = ${messages}\n`);
        expect(text).toContain(`max_allowed_packet = ${transaction}\n`);
    });
});

// Seen on 9.7.4: a server that started its channels by itself applied what its old source sent while it was out of its group. It
// was never admitted again. An asynchronous primary applied it without the channel's filter.
test.each(["group", "async"])("a server of replication %s starts no channel", (replication) => {
    const written = [
        ...configurationOf({ replication }).matchAll(/^skip_replica_start = (\w+)$/gm),
    ];
    expect(written.at(-1)![1]).toBe("ON");
});

test("a client whose machine is lost holds its locks for two minutes, and not for Linux's two hours", () => {
    const known = facts(specOf());
    const { sysctls } = mysql.member(known, known.first);
    const [idle, interval, probes] = ["time", "intvl", "probes"].map((name) =>
        Number(sysctls![`net.ipv4.tcp_keepalive_${name}`]),
    );
    expect(idle! + interval! * probes!).toBe(120);
});

test("a hotfix with a fourth number has the vendor's image", () => {
    expect(specOf({ version: "9.7.4.1" }).image).toBe("mysql:9.7.4.1");
});

test("a member can see that the whole database is being removed", () => {
    expect(mysql.homeAccess!(facts(specOf()))).toMatchObject([{ resource: "cronjobs" }]);
});

describe("disk", () => {
    test("holds all temporary files, so that they take no memory", () => {
        const text = configurationOf();
        for (const key of ["tmpdir", "innodb_tmpdir", "replica_load_tmpdir"]) {
            expect(text).toMatch(new RegExp(`^${key} = /var/lib/mysql/tmp$`, "m"));
        }
    });
});

describe("settings", () => {
    test("are in the file that is included last", () => {
        const known = facts(specOf({ settings: { max_connections: "400" } }));
        const files = mysql.configuration(known);
        const last = files["my.cnf"]!.trim().split("/").at(-1)!;
        expect(files[last]).toBe('[mysqld]\nmax_connections = "400"\n');
    });

    // These are the names that the shell scripts of earlier releases have computed. A new job meets servers that they have started.
    test.each([
        [undefined, "my-01ba4719c80b6fe9.cnf"],
        [{ max_connections: "400" }, "my-105f9b243e6e698f.cnf"],
    ])("%j have the option file %s", (settings, name) => {
        const known = facts(specOf({ settings }));
        const { agent } = mysql.member(known, known.first);
        expect((agent as MysqlAgentPlan).settings.optionFile).toBe(name);
    });

    const refused = (name: string, value: string, allowChanges: string[] = []) =>
        mysql.choices.settings!.refusal(specOf({ allowChanges }), name, value);

    test.each([
        ["max_connections", "400"],
        ["lower_case_table_names", "1"],
        ["sql_mode", "ANSI"],
        ["log_slow_slave_statements", "ON"],
        ["default_password_lifetime", "90"],
        ["binlog_format", "row"],
        ["innodb_doublewrite", "1"],
        ["sql_mode", "STRICT_TRANS_TABLES,NO_ENGINE_SUBSTITUTION"],
        ["disabled_storage_engines", "MyISAM"],
        ["default_storage_engine", "InnoDB"],
        ...["SYSTEM", "+02:00", "-05:00", "+14:00", "Europe/Berlin", "UTC"].map((zone) => [
            "default_time_zone",
            zone,
        ]),
    ])("%s = %s is harmless, and is accepted", (name, value) => {
        expect(refused(name, value)).toBeUndefined();
    });

    const ROWS = "makes members hold other rows than the primary";
    const QUORUMS = "is Quorum's to set";
    test.each([
        ...[
            "binlog_ignore_db",
            "binlog_do_db",
            "replicate_wild_ignore_table",
            "replicate_do_db",
        ].map((name) => [name, "audit", ROWS]),
        ["slave_exec_mode", "IDEMPOTENT", ROWS],
        ["replica_skip_errors", "all", ROWS],
        ["binlog_ignore_d", "audit", ROWS],
        ["innodb_force_recovery", "1", "is for data that is lost already"],
        ["binlog_format", "MIXED", "must be ROW"],
        ["innodb_doublewrite", "OFF", "must be ON"],
        ["performance_schema", "0", "must be ON"],
        ["lower_case_table_names", "2", "must be 0"],
        ["max_connections", "1", "must be at least 20"],
        ["sql_mode", "ANSI,PAD_CHAR_TO_FULL_LENGTH", "with that mode a group accepts no writes"],
        ["performance_schema_show_processlist", "ON", "the event of a removed user would go on"],
        ["sql_mode", "2147483648", "with that mode a group accepts no writes"],
        ["disabled_storage_engines", "MyISAM,InnoDB", "must not have InnoDB"],
        ["default_storage_engine", "MyISAM", "must be InnoDB"],
        ...["Europe/Berln", "+15:00", "+0200", "02:00", ""].map((zone) => [
            "default_time_zone",
            zone,
            "is no time zone",
        ]),
        ["log_slave_updates", "OFF", QUORUMS],
        ["innodb_buffer_pool_siz", "8G", QUORUMS],
        ["innodb_doublewrit", "ON", QUORUMS],
        ["skip_name_resolve", "OFF", QUORUMS],
        ...["skip_innodb_doublewrite", "loose_binlog_ignore_db", "maximum_max_connections"].map(
            (name) => [name, "1", "MySQL reads it as another setting"],
        ),
    ])("%s = %s is refused, even with an entry in allowChanges", (name, value, why) => {
        expect(refused(name, value, [`setting:${name}`])).toContain(why);
    });

    test("a setting that is not known to be harmless needs an entry in allowChanges", () => {
        const message = refused("innodb_fast_shutdown", "2");
        expect(message).toBe(
            "is not known to be harmless for the data and for Quorum. To use it at your own risk, keep this entry for as long as the " +
                'setting: quorum:allowChanges ["setting:innodb_fast_shutdown"]',
        );
        expect(refused("innodb_fast_shutdown", "2", ["setting:innodb_fast_shutdown"])).toBe(
            undefined,
        );
        expect(refused("innodb_fast_shutdown", "2", ["setting:innodb_status_file"])).toBe(message);
        expect(refused("max_conections", "400")).toContain("did you mean max_connections?");
    });

    test("that entry is needed only as long as the setting stays", () => {
        const allowChanges = ["setting:innodb_fast_shutdown"];
        const remarks = (settings: Record<string, string>) => {
            const pods = { "my-a-0": "same", "my-b-0": "same", "my-c-0": "same" };
            const inputs = { ...specOf({ settings, allowChanges }), pods };
            return remarksOn(
                { oldInputs: inputs, newInputs: inputs, oldOutputs: { endpoints: {} } },
                { input: inputs },
            ).map(({ text }) => text);
        };
        expect(remarks({ innodb_fast_shutdown: "2" })).toEqual([]);
        expect(remarks({})).toEqual([
            "my: quorum:allowChanges names setting:innodb_fast_shutdown, which nothing in this update needs: take it out.",
        ]);
    });
});

describe("binary logs", () => {
    test.each([
        ["1Gi", 16],
        ["10Gi", 102],
        ["1Ti", 256],
    ])("have files of a hundredth of a disk of %s: %i MiB", (size, expected) => {
        expect(binaryLogBytes({ size: parseQuantity(size) })).toBe(expected * MIB);
    });

    test("do not change the configuration when a disk grows, so no member restarts", () => {
        expect(configurationOf({ storage: { size: "20Gi" } })).toBe(configurationOf());
    });
});
