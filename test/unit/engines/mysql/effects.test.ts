// The parts of the agent that act, without a MySQL server. A table of answers stands in for it. test/pods shows that real servers accept
// the statements.
import { readFileSync } from "node:fs";
import { describe, expect, test } from "vitest";
import {
    boundBinaryLogs,
    certificateLoader,
} from "../../../../components/engines/mysql/pod/agent/chores.js";
import { markerOf, setMarker } from "../../../../components/engines/mysql/pod/agent/disk.js";
import { tendEvents } from "../../../../components/engines/mysql/pod/agent/events.js";
import {
    perform,
    type ServerStep,
} from "../../../../components/engines/mysql/pod/agent/perform.js";
import { NETWORK, SESSION } from "../../../../components/engines/mysql/pod/connection.js";
import type { Sql } from "../../../../components/engines/mysql/pod/sql.js";
import { MARK, parseTransactions } from "../../../../components/engines/mysql/pod/transactions.js";
import { Authority } from "../../../../sandbox/test/authority.js";
import { PROTOCOLS, RogueServer } from "../../../harness/pods/rogue-server.js";
import { GIB, ID } from "./given.js";
import { MysqlScene } from "./scene.js";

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
    const statementsOf = async (
        step: ServerStep,
        executed = `${ID}:1-9`,
        kind: "group" | "async" = "group",
    ) => {
        const answers = { gtid_executed: [{ executed, purged: "", version: "" }] };
        const own = new MysqlScene(kind)
            .mount("credentials", { "replication-password": "it's" })
            .ownServer();
        return (await changesOf(answers, (sql) => perform(step, sql, own))).join("; ");
    };

    test.each<[ServerStep, RegExp]>([
        [
            { do: "join the group", name: ID, seeds: ["a", "b"] },
            /bootstrap_group=OFF;.*_stack='MYSQL';.*ssl_ca='\S+ca.crt';.*verify_server_cert=ON;.*seeds='a.shop.svc.cluster.local:3306,b.shop.svc.cluster.local:3306';.*PASSWORD='it\\'s'.*; START/,
        ],
        [
            { do: "follow", primary: "b" },
            /SOURCE_HOST='b.shop.svc.cluster.local'.*SOURCE_SSL_CA='\S+ca.crt', SOURCE_SSL_VERIFY_SERVER_CERT=1/,
        ],
        [
            { do: "copy", donor: "b" },
            /clone_ssl_ca='\S+ca.crt'; CLONE INSTANCE FROM clone@'b.shop.svc.cluster.local'.* REQUIRE SSL/,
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
        expect(await statementsOf(start, `${MARK}:6-7`)).toMatch(
            new RegExp(`^${marked}.*START GROUP`),
        );
        expect(await statementsOf({ do: "open for writes" }, `${MARK}:7`, "async")).toMatch(
            new RegExp(`^${marked}.*read_only=OFF$`),
        );
        expect(await statementsOf(start, `${MARK}:6-8`)).not.toContain("gtid_next");
    });

    test("a member of a group that no longer leads is not opened", async () => {
        await expect(statementsOf({ do: "open for writes" })).rejects.toThrow("no longer leads");
    });
});

// Agents and jobs have no other way to a member than this one (scene.ts checks that they give it the members' CA).
test("a server of another CA gets no password", async () => {
    const rogue = new RogueServer("127.0.0.1");
    await rogue.listen("127.0.0.1", 13_307, PROTOCOLS.mysql);
    const file = new Authority(new MysqlScene("group").folder("ca")).file("ca.crt");
    const to = { host: "127.0.0.1", port: 13_307, authority: readFileSync(file, "utf8") };
    const opened = NETWORK.open(to, { user: "quorum", password: "Sesame-0pen" }, SESSION, 5);
    await expect(opened).rejects.toThrow(/certificate/);
    rogue.close();
    expect(rogue.attempts).toBe(1);
    expect(rogue.heard.join()).not.toMatch(/Sesame|quorum/);
});

test("the marker on the disk has the form that earlier releases write", async () => {
    const scene = new MysqlScene("group");
    const disk = scene.folder("disk");
    expect(await markerOf(disk)).toEqual({ is: "none" });
    scene.mount("disk", { "seeded-for": "copying -" });
    expect(await markerOf(disk)).toEqual({ is: "discarded", previous: "-" });
    await setMarker(disk, { is: "seeded", for: ID });
    expect(readFileSync(`${disk}/seeded-for`, "utf8")).toBe(ID);
    await setMarker(disk, { is: "none" });
    expect(await markerOf(disk)).toEqual({ is: "none" });
});

test("a certificate is loaded once", async () => {
    const scene = new MysqlScene("group");
    const load = certificateLoader(scene.ownServer().member);
    const loads = async (certificate: string) => {
        scene.mount("certificates", { "node.crt": certificate });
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
