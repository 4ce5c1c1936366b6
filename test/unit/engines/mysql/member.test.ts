// The start, the stop and the report of a member, with imitated servers and tools. test/servers/mysql/member.test.ts has a real server.
import { readdirSync, readFileSync, statSync, utimesSync, writeFileSync } from "node:fs";
import { describe, expect, test, vi } from "vitest";
import { inspect } from "../../../../components/engines/mysql/pod/agent/problems.js";
import { agentVerbs } from "../../../../components/engines/mysql/pod/agent/verbs.js";
import { spaceOf } from "../../../../components/pod/agent/disk.js";
import { stop } from "../../../../components/pod/agent/main.js";
import type { Tools } from "../../../../components/pod/pod.js";
import { A, B, C } from "../../pod/scene.js";
import { EPOCH, stampFile } from "../../pod/stamps.js";
import { GIB } from "./given.js";
import { FORMED, KINDS, MysqlScene } from "./scene.js";
import { AWAY, STARTED, WITHOUT_DATA } from "./servers-imitation.js";

vi.mock(import("../../../../components/pod/agent/disk.js"), async (original) => ({
    ...(await original()),
    spaceOf: vi.fn(),
}));

/** A scene whose disk has so many free bytes. Its mysqld only writes a dictionary, with the text "new". */
function sceneWith(kind: "group" | "async" = "group", record: object = FORMED, free = GIB) {
    vi.mocked(spaceOf).mockResolvedValue({ free, size: 2 * GIB });
    const commands: (readonly string[])[] = [];
    const tools = {
        file: (name: string) => name,
        run: (command: readonly string[]) => {
            const data = /--datadir=(\S+)/.exec(command.join(" "))?.[1];
            if (data !== undefined) writeFileSync(`${data}/mysql.ibd`, "new");
            commands.push(command);
            return Promise.resolve("/usr/sbin/mysqld  Ver 9.7.4 for Linux on x86_64");
        },
    };
    const scene = new MysqlScene(kind, record, {
        tools: () => Promise.resolve(tools as unknown as Tools),
    });
    return Object.assign(scene, { commands });
}

describe("the start of the server's container", () => {
    /** Resolves to the files on the disk, without the owner's. */
    async function started(files: Record<string, string>, { ageSeconds = 0, free = GIB }) {
        const scene = sceneWith("group", FORMED, free).mount("disk", files);
        const [disk, written] = [scene.folder("disk"), Date.now() / 1000 - ageSeconds];
        for (const name of Object.keys(files)) utimesSync(`${disk}/${name}`, written, written);
        await agentVerbs(scene.ownServer()).start();
        const left = readdirSync(disk, { recursive: true, encoding: "utf8" })
            .filter((name) => name !== "quorum-member" && statSync(`${disk}/${name}`).isFile())
            .map(
                (name) =>
                    [name.replace(/-\d+/, ""), readFileSync(`${disk}/${name}`, "utf8")] as const,
            );
        return Object.fromEntries(left);
    }
    const DATA = { "data/mysql.ibd": "rows" };
    const NEW = { "data/mysql.ibd": "new" };
    const COPYING = { "seeded-for": "copying -", ...NEW };
    const ASIDE = { "data.old/mysql.ibd": "rows", ...COPYING };
    const COPIED = { "data/mysql.ibd.#clone": "rows" };
    const [COPY, KEEP] = [{ "copy-anew": "" }, { "keep-data": "" }];

    test.each([
        ["an interrupted initialisation begins again", { "data.new/ibdata1": "half" }, {}, NEW],
        ["a request for a copy sets the data aside", { ...DATA, ...COPY }, {}, ASIDE],
        [
            "an emptied data directory is set aside",
            { "data/saved.tar": "rows" },
            {},
            { "data.remains/saved.tar": "rows", ...NEW },
        ],
        ["a directory that is being copied to stays", COPIED, {}, COPIED],
        [
            "an empty owner's file locks nobody out",
            { ...DATA, ...COPY, "quorum-member": "" },
            {},
            ASIDE,
        ],
        ["a second request leaves that data alone", { ...ASIDE, ...COPY }, {}, ASIDE],
        ["a full disk has no room for it", { ...DATA, ...COPY }, { free: GIB / 10 }, COPYING],
        ["an old request is dropped", { ...DATA, ...COPY }, { ageSeconds: 700 }, DATA],
        ["keep-data puts the data back", { ...ASIDE, ...KEEP }, {}, DATA],
        ["keep-data leaves a copy that was made since", { ...DATA, ...KEEP }, {}, DATA],
    ])("%s", async (_, before, conditions, after) => {
        expect(await started(before, conditions)).toEqual(after);
    });

    test.each(KINDS)(
        "with %s replication, a copy of the disk is emptied while another member leads",
        async (kind) => {
            const scene = sceneWith(kind, { ...FORMED, primary: B, epoch: EPOCH });
            scene.mount("disk", { ...DATA, "quorum-stamp": stampFile(A, "another") });
            await agentVerbs(scene.ownServer()).start();
            expect(readFileSync(`${scene.folder("disk")}/data/mysql.ibd`, "utf8")).toBe("new");
        },
    );

    test.each(KINDS)(
        "with %s replication, a primary with a copy of its disk stays closed",
        async (kind) => {
            const scene = sceneWith(kind, { ...FORMED, epoch: EPOCH });
            scene.imitation.set(A, AWAY);
            const own = scene
                .mount("disk", { ...DATA, "quorum-stamp": stampFile(A, "another") })
                .ownServer();
            // It fails when the test has removed its disk.
            agentVerbs(own).start().catch(String);
            await expect.poll(() => own.member.waiting?.reason).toContain("has a copy of its disk");
            expect(readFileSync(`${scene.folder("disk")}/data/mysql.ibd`, "utf8")).toBe("rows");
        },
    );

    test("touches nothing on the disk of another member", async () => {
        const scene = sceneWith().mount("disk", {
            ...DATA,
            ...COPY,
            "quorum-member": `orders/${B}`,
        });
        const own = scene.ownServer();
        void agentVerbs(own).start();
        await scene.clock.sleep(5);
        expect(own.member.waiting?.reason).toContain(`was given the disk of orders/${B}`);
        expect(readdirSync(scene.folder("disk"))).toEqual(["copy-anew", "data", "quorum-member"]);
    });

    test("initialises a server with its permanent setting", async () => {
        const scene = sceneWith();
        scene.settings = { ...scene.settings, values: { lower_case_table_names: "1" } };
        await agentVerbs(scene.ownServer()).start();
        expect(scene.commands.at(-1)).toContain("--lower-case-table-names=1");
    });
});

describe("each process of the server", () => {
    test("exempts the accounts of machines from policies for people, and finds nothing of the previous one", async () => {
        const scene = sceneWith().mount("disk", { "tmp/sort": "" });
        const own = scene.ownServer();
        own.files.write("mysqld.sock.lock", "7");
        expect(await agentVerbs(own).hooks!["prepare"]!([])).toBe(true);
        const exempt = "PASSWORD EXPIRE NEVER PASSWORD HISTORY 0 PASSWORD REUSE INTERVAL 0 DAY;";
        expect(own.files.read("accounts.sql").split("\n")).toEqual(
            expect.arrayContaining([
                `ALTER USER IF EXISTS root@localhost, quorum@'%', replication@'%', clone@'%', quorum_admin@'%' WITH MAX_USER_CONNECTIONS 100000 ${exempt}`,
                `ALTER USER IF EXISTS 'app'@'%' ${exempt}`,
            ]),
        );
        expect(own.files.read("my-1.cnf")).toContain(`report_host = ${A}.shop.svc.cluster.local`);
        expect(own.files.has("mysqld.sock.lock")).toBe(false);
        expect(readdirSync(scene.folder("disk"), { recursive: true })).toEqual(["tmp"]);
    });

    test("waits for room on a full disk", async () => {
        const own = sceneWith("group", FORMED, 1000).ownServer();
        expect(await agentVerbs(own).hooks!["prepare"]!([])).toBe(false);
        expect(own.member.waiting?.remedy).toContain("quorum:storage.size");
    });
});

describe("a member that is told to stop", () => {
    const stopIn = (scene: MysqlScene) => {
        const own = scene.ownServer();
        return stop(own.member, agentVerbs(own));
    };

    test.each(KINDS)("waits until every member takes part (%s)", async (kind) => {
        const scene = sceneWith(kind);
        scene.imitation.set(B, STARTED).set(C, AWAY);
        scene.clock.after(20, () => scene.letLead(B).imitation.set(C, { failure: undefined }));
        scene.api.setRecord({ primary: B });
        await stopIn(scene);
        expect(scene.output).toContain(`${A} goes on until ${B} takes part`);
        expect([scene.api.record.turn, Math.round(scene.clock.now() / 10)]).toEqual([A, 2]);
    });

    test.each([
        [5, "waits until its rounds have handed over"],
        [60, "stops after 30 s without a handover"],
    ])("as an asynchronous primary, with a successor after %d s, %s", async (seconds) => {
        const scene = sceneWith("async");
        scene.clock.after(seconds, () => scene.api.setRecord({ primary: B }));
        await stopIn(scene);
        expect(Math.floor(scene.clock.now())).toBe(Math.min(seconds, 30));
    });

    test.each([
        [true, `address of ${B}`],
        [false, "old"],
    ])(
        "hands over, and never removes the address of the write Service (names resolve: %s)",
        async (hasNames, address) => {
            const scene = sceneWith("group", { ...FORMED, address: "old", preferred: B });
            scene.imitation.on(A, /ORDER BY member_host = 'orders-b-0\./, [
                { id: B, host: `${B}.shop` },
            ]).hasNames = hasNames;
            await stopIn(scene);
            expect(scene.imitation.get(B).isPrimary).toBe(true);
            expect(scene.api.record).toMatchObject({ primary: B, address, closing: "" });
        },
    );
});

describe("the report of a member", () => {
    const observed = (scene: MysqlScene) => agentVerbs(scene.ownServer()).observe();

    test.each([
        ["group", A, { role: "primary", acceptsWrites: true, quorum: 2, lagSeconds: undefined }],
        ["group", B, { role: "replica", acceptsWrites: false, quorum: 2, lagSeconds: 0 }],
        [
            "async",
            A,
            { role: "primary", acceptsWrites: true, quorum: 1, needsManualFailover: true },
        ],
        [
            "async",
            B,
            { role: "replica", acceptsWrites: false, quorum: 1, needsManualFailover: true },
        ],
    ] as const)("has its part in the cluster (%s, led by %s)", async (kind, primary, part) => {
        const healthy = { counts: true, unready: undefined, version: "9.7.4", problems: [] };
        expect(await observed(sceneWith(kind, { ...FORMED, primary }))).toMatchObject({
            ...healthy,
            ...part,
        });
    });

    test.each<[string, (scene: MysqlScene) => unknown]>([
        [
            "without a majority",
            ({ imitation }) =>
                imitation.set(B, { state: "UNREACHABLE" }).set(C, { state: "UNREACHABLE" }),
        ],
        ["with a full disk", () => vi.mocked(spaceOf).mockResolvedValue({ free: 0, size: GIB })],
    ])("says that a primary %s accepts no writes", async (_, harm) => {
        const scene = sceneWith();
        harm(scene);
        expect((await observed(scene)).acceptsWrites).toBe(false);
    });

    test("says why it does not apply transactions", async () => {
        const scene = sceneWith();
        scene.imitation
            .set(A, STARTED)
            .on(A, /last_error_message/, [{ text: "Error 'Duplicate entry\x1b[2J' on query." }]);
        expect(await observed(scene)).toMatchObject({
            counts: false,
            problems: [
                {
                    what: `replication has an error on ${A}: Error 'Duplicate entry%1B[2J' on query`,
                },
            ],
        });
    });

    test.each([
        [1062, "copy the member again"],
        [
            1040,
            "Its agent tries again: kubectl --namespace shop logs orders-a-0-0 --container agent$",
        ],
    ])("advises a new copy only for data that differs: error %d", async (number, remedy) => {
        const scene = sceneWith();
        scene.imitation
            .set(A, STARTED)
            .on(A, /last_error_message/, [{ number, text: "It failed" }]);
        expect((await observed(scene)).problems![0]!.remedy).toMatch(new RegExp(remedy));
    });

    test("has what its agent leaves to a person", async () => {
        const scene = sceneWith("async");
        scene.imitation.set(A, STARTED, WITHOUT_DATA);
        const verbs = agentVerbs(scene.ownServer());
        verbs.run!();
        await vi.waitFor(async () => {
            expect((await verbs.observe()).problems).toMatchObject([
                { what: `${A} is the primary but its disk is empty: it stays closed` },
            ]);
        });
    });

    const [SUMS, TABLES] = [
        /GROUP BY bucket/,
        /AS text FROM information_schema.tables.* IN \(7\)/s,
    ];
    const named = (...names: string[]) => names.map((text) => ({ text }));
    test.each<[string, (imitation: MysqlScene["imitation"]) => unknown, string[]]>([
        [
            "a channel that has stopped",
            (servers) =>
                servers.on(A, /channel_name NOT IN/, [
                    { name: "old", host: "shop.example", state: "OFF" },
                ]),
            [`the channel old from shop.example is OFF on ${A}`],
        ],
        [
            "nothing for a query without an answer, whose cause is unknown",
            (servers) => servers.on(A, /persisted_variables/, AWAY.failure),
            [],
        ],
        [
            "the tables that only the primary has",
            (servers) => servers.on(A, SUMS, []).on(A, TABLES, named("quorum.cluster")),
            [
                `${A} lacks what the primary has: app.customer. These tables would be lost if it became the primary`,
            ],
        ],
        [
            "no tables while it is behind",
            (servers) => servers.on(A, SUMS, []).on(A, TABLES, []),
            [],
        ],
        [
            "no tables, and reads no names, while their checksums are equal",
            (servers) => servers.on(A, TABLES, named("quorum.cluster")),
            [],
        ],
    ])("names %s", async (_, harm, expected) => {
        const scene = sceneWith("group", { ...FORMED, primary: B });
        scene.settings = { ...scene.settings, values: { max_connections: "400" } };
        scene.imitation.on("*", SUMS, [{ bucket: 7, total: "1031" }]);
        harm(scene.imitation.on("*", TABLES, named("quorum.cluster", "app.customer")));
        const own = scene.ownServer();
        const problems = await inspect(await own.held(), own, scene.api.record);
        expect(problems.map(({ what }) => what)).toEqual(expected);
    });
});
