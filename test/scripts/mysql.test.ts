// The scripts of MySQL's members and jobs. Each test defines the answers of the servers and clients.
import { execa } from "execa";
import {
    mkdirSync,
    mkdtempSync,
    readdirSync,
    readFileSync,
    rmSync,
    statSync,
    utimesSync,
    writeFileSync,
} from "node:fs";
import { tmpdir } from "node:os";
import path from "node:path";
import { describe, expect, test } from "vitest";
import { play, type Answers } from "./mysql-scripts.js";

const SCRIPTS = path.resolve(import.meta.dirname, "../../components/engines/mysql/scripts");
const ID = "0d2f4fc6-0000-0000-0000-000000000000";
const RECORD = { "cluster-id": ID, primary: "my-b-0", members: "my-a-0,my-b-0,my-c-0" };
const OWN = "RIGHT JOIN";
const PEER = "SELECT COALESCE\\(\\(SELECT NULLIF\\(member_state";
const CLUSTER: Answers[number] = ["*", "table_comment", ID];
/** The annotations of the record that were written, in order. */
const changedBy = (patches: string): string[] =>
    [...patches.matchAll(/quorum\.dev\/([a-z-]+)/g)].map(([, name]) => name!);

describe("at the next start of the pod", () => {
    /** Runs initialise.sh up to the making of an empty server. Resolves to the files on the disk, without the script's own. */
    async function initialised(files: Record<string, string>, { ageSeconds = 0, freeMib = 9000 }) {
        const lab = mkdtempSync(path.join(tmpdir(), "quorum-disk-"));
        const disk = path.join(lab, "disk");
        for (const [name, text] of Object.entries(files)) {
            const file = path.join(disk, name);
            mkdirSync(path.dirname(file), { recursive: true });
            writeFileSync(file, text);
            const written = Date.now() / 1000 - ageSeconds;
            utimesSync(file, written, written);
        }
        for (const file of [
            "sql.sh",
            "accounts.sh",
            "initialise.sh",
            "../../shared/connect.sh",
            "../../shared/disk.sh",
        ]) {
            const text = readFileSync(path.join(SCRIPTS, file), "utf8")
                .replace(/\/(var\/lib\/mysql|tmp)\b/g, (place) => (place === "/tmp" ? lab : disk))
                .replace("mysqld --no", "exit #");
            writeFileSync(path.join(lab, path.basename(file)), text);
        }
        writeFileSync(path.join(lab, "df"), `#!/bin/sh\necho ${freeMib * 2 ** 20}`, {
            mode: 0o755,
        });
        const env = {
            QUORUM_CLUSTER: "my",
            QUORUM_MEMBER: "my-a-0",
            PATH: `${lab}:${process.env["PATH"] ?? ""}`,
        };
        await execa("bash", [path.join(lab, "initialise.sh")], { env, reject: false });
        const left = readdirSync(disk, { recursive: true, encoding: "utf8" })
            .filter((name) => name !== "quorum-member" && statSync(path.join(disk, name)).isFile())
            .map(
                (name) =>
                    [
                        name.replace(/-\d+/, ""),
                        readFileSync(path.join(disk, name), "utf8"),
                    ] as const,
            );
        rmSync(lab, { recursive: true });
        return Object.fromEntries(left);
    }
    const DATA = { "data/mysql.ibd": "rows" };
    const COPYING = { "seeded-for": "copying -" };
    const ASIDE = { "data.old/mysql.ibd": "rows", ...COPYING };
    const EMPTY = { "data/mysql.ibd": "" };
    const REMAINS = { "data.remains/saved.tar": "rows" };
    const [COPY, KEEP] = [{ "copy-anew": "" }, { "keep-data": "" }];

    test.each([
        ["a request for a copy sets the data aside", { ...DATA, ...COPY }, {}, ASIDE],
        ["an emptied data directory is set aside", { "data/saved.tar": "rows" }, {}, REMAINS],
        [
            "an empty owner's file locks nobody out",
            { ...DATA, ...COPY, "quorum-member": "" },
            {},
            ASIDE,
        ],
        ["a second request leaves that data alone", { ...ASIDE, ...EMPTY, ...COPY }, {}, ASIDE],
        ["a full disk has no room for it", { ...DATA, ...COPY }, { freeMib: 100 }, COPYING],
        ["an old request is dropped", { ...DATA, ...COPY }, { ageSeconds: 700 }, DATA],
        ["keep-data puts the data back", { ...ASIDE, ...EMPTY, ...KEEP }, {}, DATA],
        ["keep-data leaves a copy that was made since", { ...DATA, ...KEEP }, {}, DATA],
    ])("%s", async (_, before, conditions, after) => {
        expect(await initialised(before, conditions)).toEqual(after);
    });
});

test.concurrent("scripts use sessions that quorum:settings does not change", async () => {
    const { sessions } = await play({
        ...{ script: "status.sh", replication: "group", record: RECORD },
        answers: [],
    });
    expect(sessions).toEqual([
        expect.stringContaining(
            "quorum SET time_zone='SYSTEM', sql_mode='TRADITIONAL', lc_messages='en_US', autocommit=ON, ",
        ),
    ]);
});

describe("accounts of machines", () => {
    const EXEMPT = "PASSWORD EXPIRE NEVER PASSWORD HISTORY 0 PASSWORD REUSE INTERVAL 0 DAY;";

    test("are exempt from policies for people whenever a server starts, on each member separately", async () => {
        const { statements } = await play({
            script: "serve.sh",
            replication: "group",
            record: {},
            answers: [],
            env: { QUORUM_SERVER_ID: "1" },
        });
        expect(statements.match(/^start: .*/gm)).toEqual([
            "start: SET sql_log_bin=0;",
            `start: ALTER USER IF EXISTS root@localhost, quorum@'%', replication@'%', clone@'%' WITH MAX_USER_CONNECTIONS 100000 ${EXEMPT}`,
            `start: ALTER USER IF EXISTS 'app'@'%' ${EXEMPT}`,
        ]);
    });
});

test.concurrent("a member starts with the settings of its pod, and never with others", async () => {
    const { statements } = await play({
        script: "serve.sh",
        replication: "group",
        record: {},
        answers: [],
        files: {
            "quorum/configuration/my.cnf":
                "!include /quorum/configuration/group.cnf\n!include /quorum/configuration/settings.cnf\n",
        },
        env: {
            QUORUM_SERVER_ID: "1",
            QUORUM_SETTINGS: 'sql_mode = "ANSI"\n',
            MYSQLD_SAYS: "[ERROR] anything",
        },
    });
    expect(statements.match(/(?<=^options: ).*/gm)).toEqual([
        "!include /quorum/configuration/group.cnf",
        "[mysqld]",
        "report_host = my-a-0.my.svc.cluster.local",
        'sql_mode = "ANSI"',
    ]);
});

describe("the membership job of a group", () => {
    const job = (
        record: Record<string, string>,
        answers: Answers,
        env: Record<string, string> = {},
    ) =>
        play({
            script: "membership.sh",
            replication: "group",
            record,
            answers,
            env: {
                MEMBERS: "my-a-0,my-b-0,my-c-0",
                FORMS: "my-a-0",
                PRIMARY: "my-a-0",
                RECORD_UID: ID,
                QUORUM_DATABASE: "app_db",
                TIMEOUT: "20",
                ...env,
            },
        });
    const HEALTHY: Answers = [
        ["my-a-0", OWN, "ONLINE\\tPRIMARY\\t1\\t3"],
        ["*", OWN, "ONLINE\\tSECONDARY\\t1\\t3"],
        ["*", PEER, "ONLINE"],
        CLUSTER,
        ["*", "^SELECT member_host", "my-a-0.my.svc\\nmy-b-0.my.svc\\nmy-c-0.my.svc"],
        ["*", "^SELECT 1", "1"],
    ];

    test.concurrent(
        "reports at once that a disk needs the passwords of an earlier stack",
        async () => {
            const denied =
                "ERROR 1045 (28000): Access denied for user 'quorum'@'10.0.0.7' (using password: YES)";
            const { exitCode, patches, log } = await job({}, [["*", ".", denied]]);
            expect(log).toContain(
                "REFUSED: my-a-0 holds data of an earlier stack, and takes other passwords",
            );
            expect(exitCode).toBe(1);
            expect(changedBy(patches)).toEqual(["planned", "leaving"]);
        },
    );

    test.concurrent("fills a deleted record again from the running group", async () => {
        const { exitCode, patches, statements, log } = await job({}, HEALTHY);
        expect(log).toContain("exists already, but its record is empty");
        expect(patches).toContain(
            `"quorum.dev/cluster-id":"${ID}","quorum.dev/forming":null,"quorum.dev/found":null,"quorum.dev/members":"my-a-0,my-b-0,my-c-0","quorum.dev/primary":"my-a-0"`,
        );
        expect(statements).not.toContain("bootstrap_group");
        expect(exitCode).toBe(0);
    });

    test.concurrent("accepts the running group even while a member is away", async () => {
        const { patches } = await job({}, [
            ["my-b-0", ".", "ERROR 2003 (HY000): Can't connect"],
            ...HEALTHY.filter(([, pattern]) => !pattern.startsWith("^SELECT member_host")),
            ["*", "^SELECT member_host", "my-a-0.my.svc\\nmy-c-0.my.svc"],
        ]);
        expect(patches).toContain('"quorum.dev/members":"my-a-0,my-c-0"');
    });

    test.concurrent("refuses to remove half of the members without permission", async () => {
        const { exitCode, log, patches } = await job(RECORD, HEALTHY, { MEMBERS: "my-a-0" });
        expect(exitCode).toBe(1);
        expect(log).toContain('quorum:allowChanges ["majorityLeaves:');
        expect(patches).toBe("");
    });

    test.concurrent(
        "names the open transactions that prevent a move of leadership, and moves nothing",
        async () => {
            const { exitCode, log, statements } = await job(
                RECORD,
                [
                    ["my-b-0", "innodb_trx", "app@10.1.1.1:5 (connection 77, open for 400 s)"],
                    ...HEALTHY,
                ],
                { QUORUM_OPEN_SECONDS: "1" },
            );
            expect(exitCode).toBe(1);
            expect(log).toMatch(
                /REFUSED: leadership stays with my-b-0.*connection 77, open for 400 s/,
            );
            expect(statements).not.toContain("set_as_primary");
        },
    );

    test.concurrent("moves leadership with a time limit on the server", async () => {
        const { exitCode, statements } = await job(RECORD, [
            ["*", "server_uuid'?$", "uuid-of-a"],
            ...HEALTHY,
        ]);
        expect(exitCode).toBe(0);
        expect(statements).toMatch(/group_replication_set_as_primary\('[^']*', 10\)/);
    });

    const LOST: Answers = [
        ["my-c-0", ".", "ERROR 2003 (HY000): Can't connect"],
        ["*", PEER, "OFFLINE"],
        ...HEALTHY.filter(([, pattern]) => pattern !== PEER),
    ];
    test.concurrent(
        "does not offer to give up a member that only refuses the password",
        async () => {
            const denied = "ERROR 1045 (28000): Access denied for user 'quorum'@'10.0.0.7'";
            const answers: Answers = [["my-c-0", ".", denied], ...LOST.slice(1)];
            const { exitCode, log } = await job(RECORD, answers, { QUORUM_LOST_SECONDS: "1" });
            expect(exitCode).toBe(1);
            expect(log).toContain(
                "REFUSED: my-c-0 runs, and does not take the passwords in Secret",
            );
            expect(log).not.toContain("failover:");
        },
    );
    test.concurrent(
        "waits for a lost member after an outage of all members, and names the override",
        async () => {
            const { exitCode, log, patches } = await job(RECORD, LOST, {
                QUORUM_LOST_SECONDS: "1",
            });
            expect(exitCode).toBe(1);
            expect(log).toMatch(
                /my-c-0 does not answer.*quorum:allowChanges \["failover:my-c-0"\]/,
            );
            expect(changedBy(patches)).toEqual(["planned", "leaving", "preferred"]);
        },
    );

    test.concurrent("goes on without a lost member if that is allowed", async () => {
        const { log, patches } = await job(RECORD, LOST, {
            QUORUM_LOST_SECONDS: "1",
            GIVEN_UP: "my-c-0",
            TIMEOUT: "5",
        });
        expect(log).toContain("go on without my-c-0: what only it had is lost");
        expect(patches).toContain('"quorum.dev/members":"my-a-0,my-b-0"');
    });

    test.concurrent(
        "lets another member restart the group if the lost one was to do that",
        async () => {
            const { patches } = await job({ ...RECORD, bootstrap: "my-c-0" }, LOST, {
                ...{ QUORUM_LOST_SECONDS: "1", GIVEN_UP: "my-c-0", TIMEOUT: "5" },
            });
            expect(patches).toContain(
                '"quorum.dev/members":"my-a-0,my-b-0","quorum.dev/bootstrap":null',
            );
        },
    );

    test.concurrent("moves nothing if a newer update has made another plan meanwhile", async () => {
        const { exitCode, log, statements } = await job(
            { ...RECORD, plan: "old" },
            [["*", "innodb_trx", "RECORD plan=new"], ...HEALTHY],
            { QUORUM_PLAN: "plan=old" },
        );
        expect(exitCode).toBe(1);
        expect(log).toContain("REFUSED: a newer update has made another plan");
        expect(statements).not.toContain("set_as_primary");
    });

    test.concurrent.each([
        ["is written with the leader", "", /"my-a-0"}},"endpoints":\[{"addresses":\["10.0.0.7"\]/],
        ["that cannot be resolved is left to the agent", "1", /"quorum.dev\/primary":"my-a-0"}}}/],
    ])("an address %s", async (_, NO_NAMES, expected) => {
        const { exitCode, patches } = await job(RECORD, HEALTHY, { NO_NAMES });
        expect(exitCode).toBe(0);
        expect(patches).toMatch(expected);
        expect(patches).not.toContain('"endpoints":[]');
    });

    const FIVE = { ...RECORD, primary: "my-a-0", members: "my-a-0,my-b-0,my-c-0,my-d-0,my-e-0" };
    test.concurrent(
        "retires two members together, each when the primary no longer lists it",
        async () => {
            const { exitCode, log, patches, deleted } = await job(FIVE, HEALTHY, {
                DELETE_CLAIMS: "true",
            });
            expect(exitCode).toBe(0);
            expect(log).toContain("== retire my-d-0 my-e-0");
            expect(deleted).toEqual([
                ...["pods/my-d-0-0", "persistentvolumeclaims/my-d-0"],
                ...["pods/my-e-0-0", "persistentvolumeclaims/my-e-0"],
            ]);
            expect(patches).toContain('"quorum.dev/members":"my-a-0,my-b-0,my-c-0"');
            expect(patches).toContain(
                '"quorum.dev/retired":"my-d-0,my-e-0","quorum.dev/leaving":null',
            );
        },
    );

    test.concurrent(
        "retires no member if the primary still lists it, or lists nothing",
        async () => {
            for (const answer of ["my-a-0.my\\nmy-d-0.my", ""]) {
                const { exitCode, log, deleted } = await job(
                    FIVE,
                    [["*", "^SELECT member_host", answer], ...HEALTHY],
                    { TIMEOUT: "4", DELETE_CLAIMS: "true" },
                );
                expect(exitCode).toBe(1);
                expect(log).toContain("REFUSED: my-d-0 still takes part within 4 seconds");
                expect(deleted).toEqual(["pods/my-d-0-0"]);
            }
        },
    );

    const LEAVING = { ...RECORD, primary: "my-a-0", members: "my-a-0,my-b-0", leaving: "my-c-0" };
    test.concurrent("keeps a member that was to leave and is in the group", async () => {
        const { exitCode, log, patches, deleted } = await job(LEAVING, HEALTHY);
        expect(exitCode).toBe(0);
        expect(log).toContain("my-c-0 was to leave, and stays");
        expect(patches).toContain(
            '"quorum.dev/leaving":null,"quorum.dev/members":"my-a-0,my-b-0,my-c-0"',
        );
        expect(deleted).toEqual([]);
    });

    test.concurrent("lets a member that had left come back with an empty disk", async () => {
        const { patches, deleted } = await job(LEAVING, [["my-c-0", PEER, "OFFLINE"], ...HEALTHY], {
            TIMEOUT: "4",
        });
        expect(patches).toContain('"quorum.dev/returning":"my-c-0=7"');
        expect(deleted).toEqual(["pods/my-c-0-0"]);
    });

    const FRESH: Answers = [
        ["*", OWN, "OFFLINE\\t-\\tNULL\\t0"],
        ["*", PEER, "OFFLINE"],
        ["*", "^SELECT 1", "1"],
        ["*", "super_read_only", "0"],
        ["*", "table_comment", "-"],
    ];
    test.concurrent("continues an interrupted formation", async () => {
        const own: Answers = [["my-a-0", "table_comment", ID]];
        const { log, statements, patches } = await job({ forming: "my-a-0" }, [...own, ...FRESH], {
            TIMEOUT: "4",
        });
        expect(log).toContain("== form the cluster on my-a-0");
        expect(statements).toMatch(
            new RegExp(
                `my-a-0: .*group_name='${ID}'; CHANGE .*SET GLOBAL group_replication_bootstrap_group=ON`,
            ),
        );
        expect(patches).toMatch(
            new RegExp(
                `"quorum.dev/cluster-id":"${ID}".*"quorum.dev/members":"my-a-0".*/primary":"my-a-0"`,
            ),
        );
    });

    test.concurrent.each([
        ["of another cluster", "my-a-0", "other"],
        ["of another cluster on another member", "my-b-0", "other"],
        // While a cluster is formed no other member has data, and a member that has joined is in the record.
        ["of a member that had joined", "my-b-0", ID],
        ["of a cluster whose record was emptied", "my-a-0", ID, {}],
    ])("does not take over data %s", async (_, member, id, record = { forming: "my-a-0" }) => {
        const answers: Answers = [[member, "table_comment", id], ...FRESH];
        const env = { QUORUM_RESTART_SECONDS: "1" };
        const { exitCode, log, statements } = await job(record, answers, env);
        expect(exitCode).toBe(1);
        expect(log).toContain(`REFUSED: ${member} holds data of cluster ${id}`);
        expect(statements).not.toContain("bootstrap_group=ON");
    });

    test.concurrent(
        "takes over an earlier stack's data through the member that has all of it",
        async () => {
            const { statements, patches } = await job(
                { forming: "my-a-0" },
                [
                    ["my-c-0", "table_comment", "-"],
                    ["*", "table_comment", "other"],
                    ["my-a-0", "^SELECT CONCAT_WS", "other:1-8"],
                    ["my-b-0", "^SELECT CONCAT_WS", "other:1-9"],
                    ["my-a-0", "GTID_SUBSET", "0"],
                    ["my-b-0", "GTID_SUBSET", "1"],
                    ...FRESH,
                ],
                { ADOPT: "true", TIMEOUT: "6" },
            );
            expect(statements).toMatch(/my-b-0: .*group_name='other'; CHANGE .*bootstrap_group=ON/);
            expect(statements).not.toMatch(/my-a-0: .*bootstrap_group=ON/);
            expect(patches).toMatch(
                /"quorum.dev\/cluster-id":"other".*"quorum.dev\/members":"my-a-0,my-b-0".*primary":"my-b-0"/,
            );
        },
    );

    test.concurrent.each([
        ["", undefined],
        ["my-a-0", "my-b-0"],
        ["my-b-0", "my-a-0"],
    ])("adopts diverged members only if one is given up: '%s'", async (GIVEN_UP, leader) => {
        const { log, statements } = await job(
            { forming: "my-a-0" },
            [
                ["my-c-0", "table_comment", "-"],
                ["*", "table_comment", "other"],
                ["*", "^SELECT CONCAT_WS", "other:1-9"],
                ["*", "GTID_SUBSET", "0"],
                ...FRESH,
            ],
            { ADOPT: "true", TIMEOUT: "6", GIVEN_UP },
        );
        expect(/(my-.-0): .*bootstrap_group=ON/.exec(statements)?.[1]).toBe(leader);
        expect(log.includes("REFUSED: my-a-0 and my-b-0 each have transactions")).toBe(!leader);
    });

    test.concurrent("forms nothing while a member does not say whether it has data", async () => {
        const { exitCode, statements } = await job(
            {},
            [
                ["*", OWN, "OFFLINE\\t-\\tNULL\\t0"],
                ["*", PEER, "OFFLINE"],
                ["*", "^SELECT 1", "1"],
                ["*", "table_comment", "ERROR 1040 (HY000): Too many connections"],
            ],
            { TIMEOUT: "3" },
        );
        expect(exitCode).toBe(1);
        expect(statements).not.toContain("bootstrap_group=ON");
    });

    test.concurrent(
        "grants the application its own database, and none with a similar name",
        async () => {
            const { statements } = await job(
                {},
                [
                    ["*", OWN, "OFFLINE\\t-\\tNULL\\t0"],
                    ["*", PEER, "OFFLINE"],
                    ["*", "^SELECT 1", "1"],
                    ["*", "table_comment", "-"],
                    ["*", "UUID\\(\\)", ID],
                    ["*", "super_read_only", "0"],
                ],
                { TIMEOUT: "3" },
            );
            expect(statements).toContain("GRANT ALL ON `app\\_db`.* TO 'app_db'@'%'");
            expect(statements).toMatch(
                /CREATE USER IF NOT EXISTS 'app_db'.* PASSWORD EXPIRE NEVER /,
            );
        },
    );
});

describe("the membership job with asynchronous replication", () => {
    const job = (
        record: Record<string, string>,
        answers: Answers,
        env: Record<string, string> = {},
    ) =>
        play({
            script: "membership.sh",
            replication: "async",
            record: { ...RECORD, primary: "my-a-0", ...record },
            answers: [
                ...answers,
                ["*", "^SELECT 1", "1"],
                ["*", "SHOW REPLICAS", "2\\tmy-b-0.my\\t3306\\t1\\tu-b"],
                CLUSTER,
                ["*", "^SELECT CONCAT_WS", `${ID}:1-9`],
                ["*", "gtid_executed'?$", `${ID}:1-9`],
                ["*", "GTID_SUBSET", "1"],
                ["*", "WAIT_FOR_EXECUTED", "0"],
                ["*", "replication_connection_status", "1"],
            ],
            env: {
                ...{ MEMBERS: "my-a-0,my-b-0", FORMS: "my-a-0", PRIMARY: "my-a-0" },
                ...{ QUORUM_DATABASE: "app_db", TIMEOUT: "20", RECORD_UID: ID, ...env },
            },
        });
    const AWAY = "ERROR 2003 (HY000): Can't connect";

    test.concurrent(
        "retires a member that no longer replicates, even if its machine is lost",
        async () => {
            const { exitCode, statements, patches, deleted } = await job({}, [
                ["my-c-0", ".", AWAY],
            ]);
            expect(exitCode).toBe(0);
            expect(statements).toMatch(/my-a-0: SELECT CONCAT\('KILL '.*Binlog Dump/);
            expect(deleted).toEqual(["pods/my-c-0-0"]);
            expect(patches).toContain('"quorum.dev/retired":"my-c-0"');
        },
    );

    test.concurrent("does not retire a member that still replicates from the primary", async () => {
        const replicas = "2\\tmy-b-0.my\\t3306\\t1\\tu-b\\n3\\tmy-c-0.my\\t3306\\t1\\tu-c";
        const { exitCode, log, patches } = await job({}, [["*", "SHOW REPLICAS", replicas]], {
            TIMEOUT: "4",
        });
        expect(exitCode).toBe(1);
        expect(log).toContain("REFUSED: my-c-0 still takes part within 4 seconds");
        expect(patches).not.toContain('"quorum.dev/retired":"my-c-0"');
    });

    test.concurrent("retires a member whose pod is gone", async () => {
        const { exitCode, patches } = await job({}, [["my-c-0", ".", AWAY]], {
            ...{ DELETING: "404", TIMEOUT: "10" },
        });
        expect(exitCode).toBe(0);
        expect(patches).toContain('"quorum.dev/retired":"my-c-0"');
    });

    test.concurrent("tries again if a claim could not be deleted at once", async () => {
        const { exitCode, log, deleted } = await job({}, [["my-c-0", ".", AWAY]], {
            ...{ DELETING: "200 503 200", DELETE_CLAIMS: "true" },
        });
        expect(exitCode).toBe(0);
        expect(log).toContain("claim my-c-0 is deleted as soon as its pod is gone");
        const claim = "persistentvolumeclaims/my-c-0";
        expect(deleted).toEqual(["pods/my-c-0-0", claim, claim]);
    });

    test.concurrent("fails, and retires nobody, if a claim cannot be deleted", async () => {
        const { exitCode, log, patches } = await job({}, [["my-c-0", ".", AWAY]], {
            ...{ DELETING: "200 403", DELETE_CLAIMS: "true", QUORUM_CLAIM_SECONDS: "1" },
        });
        expect(log).toMatch(
            /REFUSED: claim my-c-0 could not be deleted.* kubectl --namespace my delete persistentvolumeclaim my-c-0/,
        );
        expect(exitCode).toBe(1);
        expect(patches).not.toContain('"quorum.dev/retired":"my-c-0"');
    });

    const EMPTY: Answers = [["my-a-0", "table_comment", "-"]];
    test.concurrent("retires no member while the primary has lost its data", async () => {
        const { exitCode, log, patches, deleted } = await job({}, EMPTY, {
            ...{ DELETE_CLAIMS: "true", TIMEOUT: "4" },
        });
        expect(exitCode).toBe(1);
        expect(log).toContain("REFUSED: my-a-0 does not take part any more within 4 seconds");
        expect(patches).not.toContain('"quorum.dev/leaving":"');
        expect(deleted).toEqual([]);
    });

    test.concurrent("empties no disk while no other member has the data", async () => {
        const { exitCode, log, patches } = await job(
            { members: "my-a-0", leaving: "my-b-0" },
            [...EMPTY, ["my-b-0", "replication_connection_status", "0"]],
            { TIMEOUT: "4" },
        );
        expect(exitCode).toBe(1);
        expect(log).toContain("the disk of my-b-0 may be the last one that has the data");
        expect(patches).not.toContain("quorum.dev/returning");
    });

    test.concurrent.each([
        [
            "cannot be made read-only, and names the open transactions",
            "super_read_only=ON",
            "ERROR 1205 (HY000): Lock wait timeout exceeded; try restarting transaction",
            /REFUSED: leadership stays with my-b-0.*connection 77, open for 400 s/,
        ],
        [
            "does not report its transactions",
            "^SELECT @@global.gtid_executed",
            "ERROR 2013 (HY000): Lost connection to MySQL server during query",
            /REFUSED: my-a-0 did not receive every transaction of my-b-0/,
        ],
    ])("leaves leadership with a primary that %s", async (_, pattern, error, refusal) => {
        const { exitCode, log, patches, statements } = await job({ primary: "my-b-0" }, [
            ["my-b-0", pattern, error],
            ["my-b-0", "innodb_trx", "app@10.1.1.1:5 (connection 77, open for 400 s)"],
        ]);
        expect(exitCode).toBe(1);
        expect(log).toMatch(refusal);
        expect(statements).toContain("my-b-0: SET lock_wait_timeout=10; SET GLOBAL super_read_");
        expect(statements).not.toContain("super_read_only=OFF");
        expect(patches.match(/switchover":[^}]*/g)).toEqual([
            'switchover":"my-a-0"',
            'switchover":null',
        ]);
    });

    test.concurrent(
        "does not move leadership if the primary replicates from a foreign server",
        async () => {
            const { exitCode, log, statements } = await job({ primary: "my-b-0" }, [
                ["my-b-0", "GROUP_CONCAT\\(channel_name\\)", "old"],
            ]);
            expect(exitCode).toBe(1);
            expect(log).toContain(
                "REFUSED: leadership stays with my-b-0, which replicates from another server by the channel old.",
            );
            expect(statements).not.toContain("super_read_only=ON");
        },
    );

    test.concurrent(
        "does not move leadership if the primary does not say whether it replicates",
        async () => {
            const { log, statements } = await job({ primary: "my-b-0" }, [
                ["my-b-0", "GROUP_CONCAT\\(channel_name\\)", AWAY],
            ]);
            expect(log).toContain(
                "REFUSED: leadership stays with my-b-0, which does not say whether",
            );
            expect(statements).not.toContain("super_read_only=ON");
        },
    );

    test.concurrent("gives up a lost primary only if that is allowed", async () => {
        const lost: Answers = [["my-c-0", ".", AWAY]];
        const refused = await job({ primary: "my-c-0" }, lost, { QUORUM_RESTART_SECONDS: "1" });
        expect(refused.log).toContain('quorum:allowChanges ["failover:my-c-0"]');
        expect(refused.statements).not.toContain("super_read_only=OFF");
    });

    test.concurrent.each([
        ["my-c-0", false],
        ["my-c-0,my-b-0", true],
    ])("passes a member with other transactions only if given up: %s", async (GIVEN_UP, leads) => {
        const { log, statements } = await job(
            { primary: "my-c-0" },
            [
                ["my-c-0", ".", AWAY],
                ["my-a-0", "GTID_SUBSET.*-9'\\)", "0"],
            ],
            { GIVEN_UP, QUORUM_RESTART_SECONDS: "1", TIMEOUT: "6" },
        );
        expect(statements.includes("super_read_only=OFF")).toBe(leads);
        expect(log.includes('quorum:allowChanges ["failover:my-c-0,my-b-0"]')).toBe(!leads);
    });

    test.concurrent(
        "does not give leadership to a member that has lost its data, too",
        async () => {
            const { exitCode, log, statements } = await job(
                { primary: "my-c-0" },
                [["my-c-0", ".", AWAY], ...EMPTY],
                { GIVEN_UP: "my-c-0", QUORUM_RESTART_SECONDS: "1", TIMEOUT: "4" },
            );
            expect(exitCode).toBe(1);
            expect(log).toContain("REFUSED: my-a-0 does not have the data");
            expect(statements).not.toContain("super_read_only=OFF");
        },
    );

    test.concurrent.each([
        ["is still planned comes back by itself", "my-a-0,my-b-0,my-c-0", false],
        ["is no longer planned is retired", "my-a-0,my-b-0", true],
    ])("a lost primary that %s", async (_, members, isRetired) => {
        const { patches, statements } = await job({ primary: "my-c-0" }, [["my-c-0", ".", AWAY]], {
            ...{ MEMBERS: members, GIVEN_UP: "my-c-0", QUORUM_RESTART_SECONDS: "1" },
        });
        expect(statements).toMatch(
            /my-a-0: STOP REPLICA; RESET REPLICA ALL; SET GLOBAL super_read_only=OFF/,
        );
        expect(patches).toMatch(
            /"quorum.dev\/primary":"my-a-0".*"quorum.dev\/members":"my-a-0,my-b-0"/,
        );
        expect(patches.includes('"quorum.dev/retired":"my-c-0"')).toBe(isRetired);
    });
});

test.concurrent.each(["group", "async"] as const)(
    "each update gives the application's user what its tools need (%s)",
    async (replication) => {
        const { exitCode, statements } = await play({
            script: "membership.sh",
            replication,
            record: { ...RECORD, primary: "my-a-0" },
            answers: [
                ["*", OWN, "ONLINE\\tPRIMARY\\t1\\t3"],
                ["*", PEER, "ONLINE"],
                CLUSTER,
                ["*", "^SELECT member_host", "my-a-0.my\\nmy-b-0.my\\nmy-c-0.my"],
                ["*", "^SELECT 1", "1"],
                ["*", "replication_connection_status", "1"],
            ],
            env: {
                ...{ MEMBERS: "my-a-0,my-b-0,my-c-0", FORMS: "my-a-0", PRIMARY: "my-a-0" },
                ...{ QUORUM_DATABASE: "app_db", TIMEOUT: "20", RECORD_UID: ID },
            },
        });
        expect(exitCode).toBe(0);
        const [given] = /^my-a-0: GRANT.*$/m.exec(statements)!;
        expect(given).toContain("GRANT FLUSH_TABLES, XA_RECOVER_ADMIN ON *.* TO 'app_db'@'%'");
        expect(given).toContain("GRANT ALL ON `app\\_db\\_%`.* TO 'app_db'@'%'");
        expect(statements).toMatch(/^my-a-0: .*CREATE TABLE IF NOT EXISTS quorum.disabled_events/m);
        expect(statements).not.toMatch(/^my-[bc]-0: .*GRANT/m);
    },
);

describe("the check before a restart", () => {
    const check = (
        replication: "group" | "async",
        answers: Answers,
        env: Record<string, string> = {},
    ) =>
        play({
            script: "upgrade-check.sh",
            replication,
            record: RECORD,
            answers,
            env: { TIMEOUT: "300", FIRST: "my-b-0", QUORUM_MEMBERS_SECONDS: "2", ...env },
        });

    test.concurrent.each(["group", "async"] as const)(
        "passes if all members take part (%s)",
        async (replication) => {
            expect((await check(replication, [["*", ".", "in"]])).exitCode).toBe(0);
        },
    );

    test.concurrent.each(["group", "async"] as const)(
        "names a member that does not take part (%s)",
        async (replication) => {
            const { exitCode, log } = await check(replication, [
                ["my-c-0", ".", "ERROR"],
                ["*", ".", "in"],
            ]);
            expect(exitCode).toBe(1);
            expect(log).toMatch(
                /REFUSED.*my-c-0 \(ERROR\).*quorum:allowChanges \["membersAway:my-c-0"\]/,
            );
        },
    );

    test.concurrent("names the reason if the server does not start with the settings", async () => {
        // The messages of MySQL 9.7.4.
        const time = "2026-12-20T18:12:03.825489Z 0 [ERROR]";
        const reason = "/usr/sbin/mysqld: Error while setting value 'NONSENSE' to 'sql_mode'.";
        const MYSQLD_SAYS = `${time} [MY-000077] [Server] ${reason}\\n${time} [MY-010119] [Server] Aborting`;
        const { exitCode, log } = await check("group", [["*", ".", "in"]], { MYSQLD_SAYS });
        expect(exitCode).toBe(1);
        expect(log).toContain(`REFUSED: MySQL does not start with these settings: ${reason} No`);
    });

    test.concurrent.each([
        ["Europe/Berlin", 1],
        ["+02:00", 0],
    ])(
        "checks that the cluster knows the time zone of its settings (%s)",
        async (TIME_ZONE, code) => {
            const unknown = "ERROR 1298 (HY000) at line 1: Unknown or incorrect time zone";
            const { exitCode, log } = await check(
                "group",
                [
                    ["my-b-0", "^SET time_zone='Europe/Berlin'", unknown],
                    ["*", ".", "in"],
                ],
                { TIME_ZONE },
            );
            expect(exitCode).toBe(code);
            expect(log.includes("REFUSED: MySQL does not start with default_time_zone")).toBe(
                code === 1,
            );
        },
    );

    test.concurrent("lets the first member be away, because the update may repair it", async () => {
        const answers: Answers = [
            ["my-b-0", ".", "ERROR 2003 (HY000): Can't connect"],
            ["*", ".", "in"],
        ];
        expect((await check("group", answers)).exitCode).toBe(0);
    });

    test.concurrent("goes on without members if that is allowed", async () => {
        const answers: Answers = [
            ["my-c-0", ".", "OFFLINE"],
            ["*", ".", "in"],
        ];
        expect((await check("group", answers, { MAY_BE_AWAY: "my-c-0" })).exitCode).toBe(0);
    });
});

test.concurrent.each(["group", "async"] as const)(
    "status shows what it knows while members are away (%s)",
    async (replication) => {
        const { exitCode, log } = await play({
            script: "status.sh",
            replication,
            record: RECORD,
            answers: [
                ["my-a-0", "gtid_executed", "PRIMARY\\tONLINE\\t-"],
                ["my-a-0", ".", "1"],
                ["*", ".", "ERROR 2003 (HY000): Can't connect"],
            ],
        });
        expect(log).toMatch(
            /my-a-0 +PRIMARY[^]*my-c-0 +- +unreachable .*\n {2}See: .* describe pod my-c-0-0; pulumi preview/,
        );
        expect(exitCode).toBe(0);
    },
);

test.concurrent(
    "status shows what fills the disk, and why a member does not apply transactions",
    async () => {
        const { log } = await play({
            script: "status.sh",
            replication: "group",
            record: RECORD,
            answers: [
                ["*", "gtid_executed", "SECONDARY\\tONLINE\\t-"],
                ["*", "innodb_tablespaces", "300"],
                [
                    "*",
                    "SHOW BINARY LOGS",
                    "binlog.000001\\t104857600\\tNo\\nbinlog.000002\\t1048576\\tNo",
                ],
                ["my-c-0", "last_error_message", "  Error 'Duplicate entry' on query"],
                ["my-b-0", "its channel", "  its channel old from shop.example is OFF: start it"],
            ],
        });
        expect(log).toMatch(/my-b-0 .*\n {2}its channel old from shop.example is OFF/);
        expect(log).toMatch(/my-b-0 +SECONDARY +ONLINE +300 \+ 101 MiB/);
        expect(log).toMatch(/my-c-0 .*\n {2}Error 'Duplicate entry' on query/);
    },
);

test.concurrent(
    "status says when a member does not answer the question for its settings",
    async () => {
        const { log } = await play({
            ...{ script: "status.sh", replication: "group", record: RECORD },
            answers: [
                ["my-b-0", "variables_info", "ERROR 2013 (HY000): Lost connection"],
                ["*", "gtid_executed", "SECONDARY\\tONLINE\\t-"],
            ],
        });
        expect(log).toMatch(/my-b-0 .*\n {2}does not say which settings it has/);
    },
);

test.concurrent("status names the tables that only the primary has", async () => {
    const tables = "^SELECT CONCAT\\(table_schema";
    const { log } = await play({
        script: "status.sh",
        replication: "group",
        record: RECORD,
        answers: [
            ["my-b-0", tables, "quorum.cluster\\napp.orders\\napp.customer"],
            ["my-a-0", tables, "app.orders\\nquorum.cluster"],
            // This member is behind.
            ["my-c-0", tables, ""],
            ["*", "gtid_executed", "SECONDARY\\tONLINE\\t-"],
        ],
    });
    expect(log.match(/^ {2}lacks.*primary has: .*\. Copy/gm)).toEqual([
        "  lacks what the primary has: app.customer. These tables would be lost if this member became the primary. Copy",
    ]);
    expect(log).toMatch(/^my-a-0 .*\n {2}lacks/m);
});

test.concurrent(
    "a primary that stops hands over, and never removes the address of the write Service",
    async () => {
        for (const [NO_NAMES, endpoints] of [
            ["", ',"endpoints":[{"addresses":["10.0.0.7"],"conditions":{"ready":true}}]'],
            ["1", ""],
        ] as const) {
            const { patches } = await play({
                script: "before-stop.sh",
                replication: "group",
                record: { ...RECORD, primary: "my-a-0" },
                answers: [
                    ["local", "^SELECT member_role", "PRIMARY"],
                    ["local", "^SELECT m.member_id", "u-b\\tmy-b-0.my"],
                ],
                env: { NO_NAMES },
            });
            expect(patches.trim()).toBe(
                `{"metadata":{"resourceVersion":"7","annotations":{"quorum.dev/primary":"my-b-0"}}${endpoints}}`,
            );
        }
    },
);

describe("a member that is told to stop", () => {
    const ALL = "my-a-0\\nmy-b-0\\nmy-c-0";
    const stop = (replication: "group" | "async", answers: Answers) =>
        play({ script: "before-stop.sh", replication, record: RECORD, answers });

    test.concurrent("waits until every member is in its group", async () => {
        const { log, patches, statements } = await stop("group", [
            ["local", "member_state='ONLINE'$", "ONCE my-a-0\\nmy-b-0"],
            ["local", "member_state='ONLINE'$", ALL],
        ]);
        expect(log).toContain("my-a-0 goes on until my-c-0 takes part");
        expect(changedBy(patches)).toEqual(["turn"]);
        expect(patches).toContain('"quorum.dev/turn":"my-a-0"');
        // The member hands over after that.
        expect(statements.trim().split("\n").at(-1)).toContain("SELECT member_role");
    });

    test.concurrent("waits until every replica replicates and its primary answers", async () => {
        const { log, patches } = await stop("async", [
            ["my-b-0", "^SELECT CASE", "ONCE no connection to the primary"],
            ["my-c-0", "^SELECT CASE", "ONCE ERROR 2003 (HY000): Can't connect"],
            ["*", "^SELECT CASE", "in"],
        ]);
        expect(log).toContain("my-a-0 goes on until my-b-0 takes part");
        expect(changedBy(patches)).toEqual(["turn"]);
    });
});

test.concurrent("root can log in on a member only, through the member's own socket", async () => {
    const client = (files: Record<string, string>) =>
        play({
            ...{ script: "client.sh", args: ["--root"], replication: "group", files },
            ...{ record: {}, answers: [] },
        });
    expect((await client({ "run/mysqld/mysqld.sock": "" })).statements).toMatch(/^local: /);
    const elsewhere = await client({});
    expect(elsewhere.exitCode).toBe(1);
    expect(elsewhere.log).toContain("run this in the container mysql of a member");
});
