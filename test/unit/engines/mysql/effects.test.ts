// The parts of the agent that act, without a MySQL server. A table of answers stands in for it. test/engines shows that real servers accept
// the statements.
import { copyFileSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import path from "node:path";
import { afterAll, describe, expect, test } from "vitest";
import { agentProgram } from "../../../../components/engines/mysql/agent-program.js";
import {
    boundBinaryLogs,
    certificateLoader,
} from "../../../../components/engines/mysql/pod/agent/chores.js";
import { type Sql, withOther } from "../../../../components/engines/mysql/pod/connection.js";
import {
    MARK,
    parseTransactions,
} from "../../../../components/engines/mysql/pod/transactions.js";
import { tendEvents } from "../../../../components/engines/mysql/pod/agent/events.js";
import { markerOf, setMarker } from "../../../../components/engines/mysql/pod/agent/files.js";
import { messageOf } from "../../../../components/engines/mysql/pod/agent/log.js";
import { perform, type ServerStep } from "../../../../components/engines/mysql/pod/agent/perform.js";
import type { Pod } from "../../../../components/engines/mysql/pod/agent/pod.js";
import { Authority } from "../../../../sandbox/test/authority.js";
import { PROTOCOLS, RogueServer } from "../../../cluster/rogue-server.js";
import { GIB, ID } from "./given.js";

const folder = mkdtempSync(path.join(tmpdir(), "quorum-agent-"));
afterAll(() => rmSync(folder, { recursive: true }));

const POD: Pod = {
    ...{
        member: "a",
        namespace: "my",
        ip: "10.0.0.1",
        isGroup: true,
        record: "my-write",
        domain: "my.svc",
    },
    ...{ interval: 1, maxLag: 30, probePort: 0, apiServer: "" },
    folders: {
        disk: folder,
        run: folder,
        credentials: folder,
        certificates: folder,
        account: folder,
        recordAccess: folder,
    },
};

/** Runs `work` with answers by a part of the statement. Resolves to the statements that are no queries. */
async function changesOf(answers: Record<string, object[]>, work: (sql: Sql) => Promise<unknown>) {
    const statements: string[] = [];
    await work((statement) => {
        if (!/^(SELECT|SHOW)/.test(statement)) statements.push(statement.replace(/\s+/g, " "));
        const [, rows = []] =
            Object.entries(answers).find(([part]) => statement.includes(part)) ?? [];
        return Promise.resolve(rows as never[]);
    });
    return statements;
}
const quiet = () => undefined;

describe("steps", () => {
    const statementsOf = async (step: ServerStep, executed = `${ID}:1-9`, pod = POD) => {
        const answers = { gtid_executed: [{ executed, purged: "" }] };
        const passwords = { replication: "it's", clone: "secret" };
        return (await changesOf(answers, (sql) => perform(step, sql, pod, passwords))).join("; ");
    };

    test.each<[ServerStep, RegExp]>([
        [
            { do: "join the group", name: ID, seeds: ["a", "b"] },
            /bootstrap_group=OFF;.*_stack='MYSQL';.*ssl_ca='\S+ca.crt';.*verify_server_cert=ON;.*seeds='a.my.svc:3306,b.my.svc:3306';.*PASSWORD='it\\'s'.*; START/,
        ],
        [
            { do: "follow", primary: "b" },
            /SOURCE_HOST='b.my.svc'.*SOURCE_SSL_CA='\S+ca.crt', SOURCE_SSL_VERIFY_SERVER_CERT=1/,
        ],
        [
            { do: "copy", donor: "b" },
            /clone_ssl_ca='\S+ca.crt'; CLONE INSTANCE FROM clone@'b.my.svc'.* REQUIRE SSL/,
        ],
    ])(
        "the server verifies the other one before it sends a password: %j",
        async (step, expected) => {
            expect(await statementsOf(step)).toMatch(expected);
        },
    );

    test("a closed database is marked as opened before it accepts writes", async () => {
        const marked = `SET gtid_next='${MARK}:8'; BEGIN; COMMIT;`;
        const start = { do: "start the group", name: ID } as const;
        const pod = { ...POD, isGroup: false };
        expect(await statementsOf(start, `${MARK}:6-7`)).toMatch(
            new RegExp(`^${marked}.*START GROUP`),
        );
        expect(await statementsOf({ do: "open for writes" }, `${MARK}:7`, pod)).toMatch(
            new RegExp(`^${marked}.*read_only=OFF$`),
        );
        expect(await statementsOf(start, `${MARK}:6-8`)).not.toContain("gtid_next");
    });

    test("a member of a group that no longer leads is not opened", async () => {
        await expect(statementsOf({ do: "open for writes" })).rejects.toThrow("no longer leads");
    });
});

test("the log has the reason of a failure, and not the statement", () => {
    expect(messageOf(new Error("You have an error near 'PASSWORD='hunter2'\n' at line 1"))).toBe(
        "You have an error",
    );
});

test("a server of another CA gets no password", async () => {
    const rogue = new RogueServer("127.0.0.1");
    await rogue.listen("127.0.0.1", 13_307, PROTOCOLS.mysql);
    copyFileSync(
        new Authority(mkdtempSync(path.join(folder, "ca-"))).file("ca.crt"),
        path.join(folder, "ca.crt"),
    );
    writeFileSync(path.join(folder, "admin-password"), "Sesame-0pen");
    const asked = withOther({ ...POD, domain: "0.0.1" }, "127", (sql) => sql("SELECT 1"), 13_307);
    await expect(asked).rejects.toThrow(/certificate/);
    rogue.close();
    expect(rogue.attempts).toBe(1);
    expect(rogue.heard.join()).not.toMatch(/Sesame|quorum/);
});

test("the marker on the disk has the form that initialise.sh and earlier releases write", async () => {
    expect(await markerOf(POD)).toEqual({ is: "none" });
    const script = new URL(
        "../../../../components/engines/mysql/scripts/initialise.sh",
        import.meta.url,
    );
    const source = readFileSync(script, "utf8");
    const [, text] = /printf '(.*)' >"\$SEEDED"/.exec(source)!;
    const [, file] = /SEEDED=\/var\/lib\/mysql\/(\S+)/.exec(source)!;
    writeFileSync(path.join(folder, file!), text!);
    expect(await markerOf(POD)).toEqual({ is: "copying", previous: "-" });
    await setMarker(POD, { is: "seeded", for: ID });
    expect(readFileSync(path.join(folder, file!), "utf8")).toBe(ID);
    await setMarker(POD, { is: "none" });
    expect(await markerOf(POD)).toEqual({ is: "none" });
});

test("a certificate is loaded once", async () => {
    const load = certificateLoader(POD);
    const loads = async (certificate: string) => {
        writeFileSync(path.join(folder, "node.crt"), certificate);
        writeFileSync(path.join(folder, "ca.crt"), "");
        return (await changesOf({}, (sql) => load(sql, quiet))).length;
    };
    expect([await loads("one"), await loads("one"), await loads("two")]).toEqual([1, 0, 1]);
});

describe("scheduled events", () => {
    const event = {
        schema: "app",
        name: "ti`dy",
        definer: "a@pp@%",
        charset: "latin1",
        collation: "latin1_bin",
    };
    const tended = (isReadOnly: number, ...marked: object[]) =>
        changesOf({ read_only: [{ isReadOnly }], SIDE_DISABLED: marked }, (sql) =>
            tendEvents(sql, "a", quiet),
        );

    test("run on a new primary with their definer, unless they were disabled by hand", async () => {
        const statements = await tended(
            0,
            { ...event, isDisabled: 0 },
            { ...event, name: "off", isDisabled: 1 },
        );
        expect(statements.filter((each) => each.startsWith("ALTER"))).toEqual([
            "ALTER DEFINER=`a@pp`@`%` EVENT `app`.`ti``dy` ENABLE",
            "ALTER DEFINER=`a@pp`@`%` EVENT `app`.`off` DISABLE",
        ]);
        expect(statements.slice(1, 3)).toEqual([
            "LOCK INSTANCE FOR BACKUP",
            "SET character_set_client=latin1, collation_connection=latin1_bin",
        ]);
        expect(statements.at(-2)).toContain("INSERT INTO quorum.disabled_events");
    });

    test("are left alone while the cluster follows another server", async () => {
        const answers = { read_only: [{ isReadOnly: 0 }], SIDE_DISABLED: [event] };
        const following = { ...answers, "quorum.origin": [{ authority: "" }] };
        expect(await changesOf(following, (sql) => tendEvents(sql, "a", quiet))).toEqual([]);
    });

    test("are left alone on a read-only server", async () => {
        expect(await tended(1, event)).toEqual([]);
    });
});

describe("binary logs that take more than a fifth of the disk", () => {
    const file = (number: number) => ({ Log_name: `binlog.${number}`, File_size: GIB * 0.09 });
    const answers = {
        "SHOW BINARY LOGS": [1, 2, 3, 4].map(file),
        "'binlog.2'": [{ Event_type: "Previous_gtids", Info: `${ID}:1-9` }],
        "'binlog.3'": [{ Event_type: "Previous_gtids", Info: `${ID}:1-19` }],
    };

    test.each<[string, string | undefined, number, number[]]>([
        ["are removed until they fit", `${ID}:1-99`, 0.5, [2, 3]],
        ["stay while a member has not applied them", `${ID}:1-10`, 0.05, [2]],
        ["stay while a member does not answer", undefined, 0.5, []],
        ["are removed without that member when the disk is nearly full", undefined, 0.05, [2, 3]],
    ])("%s", async (_, applied, free, purged) => {
        const others = () =>
            Promise.resolve([applied === undefined ? undefined : parseTransactions(applied)]);
        const space = { free: GIB * free, size: GIB };
        expect(
            await changesOf(answers, (sql) => boundBinaryLogs(sql, space, others, quiet)),
        ).toEqual(purged.map((number) => `PURGE BINARY LOGS TO 'binlog.${number}'`));
    });
});

test("the program leaves room for the scripts in a ConfigMap of 1 MiB, and names no path of this machine", () => {
    const program = agentProgram();
    expect(Buffer.byteLength(program)).toBeLessThan(700 * 1024);
    expect(program).not.toContain(path.resolve(import.meta.dirname, "../../.."));
});
