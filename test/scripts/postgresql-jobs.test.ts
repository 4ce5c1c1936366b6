// The decisions and the output of PostgreSQL's jobs. The scripts are real, and the programs that they call are stand-ins (script-pod.ts).
// test/engines shows that PostgreSQL and Patroni answer like the stand-ins.
import { createHash, createHmac, pbkdf2Sync } from "node:crypto";
import { describe, expect, test, vi } from "vitest";
import { PASSWORD, runScript } from "./script-pod.js";
import type { PatroniMember, World } from "./script-pod-programs.js";

// A script starts several hundred processes, which take seconds even on an idle machine.
vi.setConfig({ testTimeout: 180_000 });

const IDENTITY = "7380000000000000001";
const leads: PatroniMember = { role: "leader", state: "running", identity: IDENTITY };
const follows: PatroniMember = { role: "replica", state: "streaming", identity: IDENTITY };
const away = null;

const MEMBERS = ["orders-a-0", "orders-b-0", "orders-c-0"];
const healthy = { "orders-a-0": follows, "orders-b-0": leads, "orders-c-0": follows };
const FORMED = {
    "quorum.dev/cluster-id": IDENTITY,
    "quorum.dev/members": MEMBERS.join(","),
    "quorum.dev/plan": "new",
    "quorum.dev/planned": MEMBERS.join(","),
    "quorum.dev/preferred": "orders-b-0",
};

const world = (changes: Partial<World> = {}): World => ({
    annotations: { ...FORMED },
    members: { ...healthy },
    address: "orders-b-0",
    names: ["role app", "database app"],
    statements: [],
    requests: [],
    ...changes,
});

const membership = async (of: World, env: Record<string, string> = {}) => ({
    world: of,
    statements: of.statements,
    ...(await runScript({
        engine: "postgresql",
        script: "quorum/scripts/membership.sh",
        world: of,
        env: {
            MEMBERS: MEMBERS.join(","),
            FORMS: "orders-b-0",
            PRIMARY: "orders-b-0",
            QUORUM_DATABASE: "app",
            TIMEOUT: "60",
            SETTINGS: "{}",
            QUORUM_PLAN: "plan=new",
            MEMORY: "1024",
            MAX_LAG: "16777216",
            ...env,
        },
        shorter: { ELECTION_SECONDS: 2, RELOAD_SECONDS: 0, ROOM_SECONDS: 1, PREFERENCE_SECONDS: 2 },
    })),
});

const upgradeCheck = (of: World, env: Record<string, string> = {}, image: readonly string[] = []) =>
    runScript({
        image,
        engine: "postgresql",
        script: "quorum/scripts/upgrade-check.sh",
        world: of,
        env: {
            FIRST: "orders-a-0",
            MAY_BE_AWAY: "",
            MAX_LAG: "16777216",
            TIMEOUT: "60",
            QUORUM_MAJOR: "18",
            ...env,
        },
        shorter: { PATIENCE: 2 },
    });

const created = (statements: readonly string[]) =>
    statements.join("\n").match(/CREATE \w+ "?\w+"?/g) ?? [];

describe.concurrent("the membership job", () => {
    test("changes nothing in a cluster that is as planned", async () => {
        const { exitCode, output, statements, world: after } = await membership(world());
        expect(output).toContain("done: the members are orders-a-0 orders-b-0 orders-c-0");
        expect(exitCode).toBe(0);
        expect(created(statements)).toEqual([]);
        expect(after.annotations).toEqual(FORMED);
    });

    test("reports the progress of the copy to a member that it waits for", async () => {
        const { output } = await membership(
            world({
                members: { ...healthy, "orders-c-0": away },
                copy: ", 40 % of the data is copied",
            }),
            { TIMEOUT: "25" },
        );
        expect(output).toContain(
            "still waiting: orders-c-0 does not take part, 40 % of the data is copied\n",
        );
    });

    test("does not take a failed query for an answer: it creates the user and the database when there is an answer", async () => {
        const { exitCode, statements } = await membership(
            world({ names: [], refusedConnections: 2 }),
        );
        expect(created(statements)).toEqual(['CREATE ROLE "app"', 'CREATE DATABASE "app"']);
        expect(exitCode).toBe(0);
    });

    test("ends with a refusal if the query is never answered", async () => {
        const { exitCode, output } = await membership(
            world({ names: [], refusedConnections: 1000 }),
            { TIMEOUT: "8" },
        );
        expect(output).toContain(
            "REFUSED: the primary answers no SQL; its connections may all be taken within 8 seconds",
        );
        expect(exitCode).toBe(1);
    });

    test("quotes names, so that they may be words of SQL", async () => {
        const { statements } = await membership(world({ names: [] }), { QUORUM_DATABASE: "user" });
        expect(created(statements)).toEqual(['CREATE ROLE "user"', 'CREATE DATABASE "user"']);
        expect(statements.join("\n")).toContain('CREATE DATABASE "user" OWNER "user"');
    });

    test("sends the server no plain password of the application, and logs none if the server refuses", async () => {
        const { exitCode, output, statements } = await membership(
            world({ names: [], syntaxErrorAt: "LOGIN" }),
        );
        expect(exitCode).not.toBe(0);
        expect(output).toContain('ERROR:  syntax error at or near "LOGIN"');
        expect(output).not.toContain(PASSWORD.slice(0, 8));
        expect(output).not.toContain("SCRAM");
        expect(statements.join("\n")).not.toContain(PASSWORD);
    });

    test("gives the server a verifier of that password (RFC 5802)", async () => {
        const { statements } = await membership(world({ names: [] }));
        const found = /PASSWORD 'SCRAM-SHA-256\$(\d+):([^$]+)\$([^:]+):([^']+)'/.exec(
            statements.join("\n"),
        );
        const [, rounds, salt, stored, server] = found!;
        const key = pbkdf2Sync(
            PASSWORD,
            Buffer.from(salt!, "base64"),
            Number(rounds),
            32,
            "sha256",
        );
        const of = (name: string) => createHmac("sha256", key).update(name).digest();
        expect(stored).toBe(createHash("sha256").update(of("Client Key")).digest("base64"));
        expect(server).toBe(of("Server Key").toString("base64"));
    });

    test("sends the password of Patroni's REST API only with requests that change something", async () => {
        const { world: after } = await membership(world(), { PRIMARY: "orders-a-0" });
        const sent = after.requests
            .filter(({ config }) => config.includes(PASSWORD))
            .map(({ method, url }) => `${method} ${url.pathname}`);
        expect([...new Set(sent)].sort()).toEqual(["POST /switchover"]);
    });

    test("names no new leader to Patroni if all members know the preferred one, because a name makes the other members pause", async () => {
        const PRIMARY = "orders-a-0";
        const moved = world({ candidates: [] });
        await membership(moved, { PRIMARY });
        expect(moved.members![PRIMARY]!.role).toBe("leader");
        expect(moved.candidates).toEqual([undefined]);

        const older = world({ candidates: [], preferNobody: true });
        await membership(older, { PRIMARY });
        expect(older.members![PRIMARY]!.role).toBe("leader");
        expect(older.candidates).toEqual([`${PRIMARY}-0`]);
    });

    test("pauses the pooler only while leadership moves", async () => {
        const PRIMARY = "orders-a-0";
        const moved = world({ pooler: [], refusedSwitchovers: 1 });
        const { exitCode } = await membership(moved, { PRIMARY });
        expect(exitCode).toBe(0);
        const told = moved.pooler!.join("\n").split("switchover");
        const both = (command: string) => [`6432 ${command} app`, `6433 ${command} app`];
        const lines = told.map((part) => part.split("\n").filter(Boolean).sort());
        expect(lines).toEqual([
            both("PAUSE"),
            // Patroni refused to move leadership, so the clients continue.
            [...both("PAUSE"), ...both("RESUME")].sort(),
            // The new primary resumes the writes.
            ["6433 RESUME app"],
        ]);

        const quiet = world({ pooler: [] });
        await membership(quiet);
        expect(quiet.pooler).toEqual([]);
    });

    test("gives PostgreSQL its settings, and restarts the servers that need it, the leader last", async () => {
        const TUNED = '{"work_mem":"8MB","max_connections":"300"}';
        const SETTINGS = `{"postgresql":{"parameters":${TUNED}}}`;
        const { exitCode, output, world: tuned } = await membership(world(), { TUNED, SETTINGS });
        expect(exitCode).toBe(0);
        expect(tuned.parameters).toEqual({ work_mem: "8MB", max_connections: "300" });
        expect(output.match(/restart the server of [\w-]+/g)).toEqual(
            ["orders-a-0", "orders-c-0", "orders-b-0"].map(
                (name) => `restart the server of ${name}`,
            ),
        );
        expect(tuned.annotations["quorum.dev/settings"]).toMatch(
            /^\w{16},max_connections,work_mem$/,
        );

        // A removed setting goes back to the server's own value.
        const { world: after } = await membership(tuned);
        expect(after.parameters).toEqual({});
        expect(after.pending).toEqual([]);
        expect(after.annotations).toEqual(FORMED);
    });

    test("restarts the leader for fewer connections, and its followers a second time", async () => {
        const settings = { "quorum.dev/settings": "0123,max_connections" };
        const before = world({
            parameters: { max_connections: "300" },
            takesFewer: true,
            annotations: { ...FORMED, ...settings },
        });
        const { exitCode, output, world: after } = await membership(before);
        expect(exitCode).toBe(0);
        expect(output.match(/restart the server of [\w-]+/g)).toHaveLength(5);
        expect(after.pending).toEqual([]);
    });

    test("names settings that PostgreSQL does not accept, and tries them again next time", async () => {
        const env = { TUNED: '{"work_men":"8MB"}', SETTINGS: "{}" };
        const {
            exitCode,
            output,
            world: after,
        } = await membership(world({ untaken: "work_men" }), env);
        expect(exitCode).toBe(1);
        expect(output).toContain("REFUSED: PostgreSQL does not take these settings: work_men.");
        expect(after.annotations).toEqual({ ...FORMED, "quorum.dev/settings": "-,work_men" });
    });

    test.each([
        ["one replica lags", { "orders-a-0": { ...follows, lag: 1e8 } }, true],
        [
            "both replicas lag",
            { "orders-a-0": { ...follows, lag: 1e8 }, "orders-c-0": { ...follows, lag: 1e8 } },
            false,
        ],
    ])("begins quorum commit only if a majority has caught up: %s", async (_, lagging, begins) => {
        const env = { SETTINGS: '{"synchronous_mode":"quorum"}', TIMEOUT: "20" };
        const of = world({ members: { ...healthy, ...lagging } });
        const { exitCode, output } = await membership(of, env);
        expect(exitCode).toBe(begins ? 0 : 1);
        expect(output.includes("REFUSED: durability stays async")).toBe(!begins);
        expect(output.includes(`settings: ${env.SETTINGS}`)).toBe(begins);
    });

    test("retires no member while only that one has caught up", async () => {
        const of = world({ members: { ...healthy, "orders-a-0": { ...follows, lag: 1e8 } } });
        const env = { MEMBERS: "orders-a-0,orders-b-0", TIMEOUT: "20" };
        const { exitCode, output } = await membership(of, env);
        expect(output).toContain("REFUSED: a majority of the members that stay has not caught up");
        expect(exitCode).toBe(1);
        expect(of.annotations["quorum.dev/members"]).toContain("orders-c-0");
    });

    test.each([
        ["a member that stays lacks a few bytes", { "orders-a-0": { ...follows, lag: 100 } }],
        ["it still confirms writes", { "orders-c-0": { ...follows, ignoresTags: true } }],
    ])("does not stop a leaving member while %s", async (_, changed) => {
        const of = world({ members: { ...healthy, ...changed } });
        const { output } = await membership(of, {
            MEMBERS: "orders-a-0,orders-b-0",
            TIMEOUT: "20",
        });
        expect(output).toContain("REFUSED: a majority of the members that stay lacks writes");
        expect(of.annotations["quorum.dev/members"]).toContain("orders-c-0");
        expect(of.annotations["quorum.dev/draining"]).toBe("orders-c-0");
    });

    test("does not retire a member that has confirmed writes while it stopped", async () => {
        const members: NonNullable<World["members"]> = { ...healthy };
        members["orders-a-0"] = {
            ...follows,
            get lag() {
                return members["orders-c-0"] ? 0 : 100;
            },
        };
        const of = world({ members });
        const { output } = await membership(of, {
            MEMBERS: "orders-a-0,orders-b-0",
            TIMEOUT: "20",
        });
        expect(output).toContain("REFUSED: a majority of the members that stay lacks writes");
        expect(of.annotations["quorum.dev/leaving"]).toBe("orders-c-0");
    });

    test("lets a leaving member confirm writes again when it is planned again", async () => {
        const of = world({ annotations: { ...FORMED, "quorum.dev/draining": "orders-c-0" } });
        expect((await membership(of)).world.annotations).toEqual(FORMED);
    });

    test("refuses invalid values before it changes anything", async () => {
        const TUNED = '{"work_mem":"lots","random_page_cost":"1.5","work_men":"8MB"}';
        const refusedValues = {
            work_mem: 'invalid value for parameter "work_mem": "lots"',
            work_men: 'unrecognized configuration parameter "work_men"',
        };
        const {
            exitCode,
            output,
            world: after,
        } = await membership(world({ refusedValues }), { TUNED });
        expect(exitCode).toBe(1);
        expect(output).toContain(Object.values(refusedValues).join("; "));
        expect(after.annotations).toEqual(FORMED);
        expect(after.parameters).toBeUndefined();
    });

    test.each<[string, string, Partial<World>]>([
        [
            "do not start with, with the server's message",
            'could not access file "pg_stat_statemens": No such file or directory',
            { startFails: 'could not access file "pg_stat_statemens": No such file or directory' },
        ],
        [
            "have too little memory for",
            "they take 5053 MB of shared memory, and a member has only 1024 MB of memory",
            { sharedMemory: 5053 },
        ],
    ])("refuses settings that servers %s, before a member gets them", async (_, words, changes) => {
        const {
            exitCode,
            output,
            world: after,
        } = await membership(world(changes), {
            TUNED: '{"shared_preload_libraries":"pg_stat_statemens"}',
        });
        expect(output).toContain(`REFUSED: PostgreSQL does not take these settings: ${words}`);
        expect(exitCode).toBe(1);
        expect(after.annotations).toEqual(FORMED);
        expect(after.parameters).toBeUndefined();
    });

    test("tests settings without those that are merely large, and archives nothing of the test", async () => {
        const settings = { archive_mode: "on", max_connections: "5000", work_mem: "8MB" };
        const { world: after } = await membership(world({ trials: [], startFails: "not today" }), {
            TUNED: JSON.stringify(settings),
        });
        expect(after.trials).toHaveLength(1);
        expect(after.trials![0]).toMatch(/--archive_mode=on.*--work_mem=8MB.*--archive_mode=off/);
        expect(after.trials![0]).not.toContain("max_connections");
    });

    test("gives the right settings before it waits for a server that does not start with the wrong ones", async () => {
        const wrong = { shared_preload_libraries: "pg_stat_statemens" };
        const of: World = world({
            annotations: {
                ...FORMED,
                "quorum.dev/settings": "-,shared_preload_libraries,work_men",
            },
            parameters: { ...wrong, work_men: "8MB" },
            // Seen with Patroni 4.1.5: `start failed`, and `running` 4 s after the right value.
            own: ({ program, args }) =>
                program === "curl" &&
                args.at(-1)!.includes("//orders-c-0.") &&
                of.parameters!["shared_preload_libraries"] === wrong.shared_preload_libraries
                    ? {
                          code: 0,
                          out: '{"state":"start failed","patroni":{"name":"orders-c-0-0"}}\n200',
                      }
                    : undefined,
        });
        const right = { shared_preload_libraries: "pg_stat_statements" };
        const { exitCode, output } = await membership(of, { TUNED: JSON.stringify(right) });
        expect(output).toContain("done: the members are");
        expect(exitCode).toBe(0);
        expect(of.parameters).toEqual(right);
    });

    test("refuses fewer prepared transactions than exist, because no server would start with them", async () => {
        const before = world({
            parameters: { max_prepared_transactions: "10" },
            annotations: { ...FORMED, "quorum.dev/settings": "0123,max_prepared_transactions" },
            own: ({ program, input }) =>
                program === "psql" && input.includes("pg_prepared_xacts")
                    ? { code: 0, out: "2\n" }
                    : undefined,
        });
        const { exitCode, output, world: after } = await membership(before);
        expect(output).toContain(
            "REFUSED: 2 transactions are prepared, and with max_prepared_transactions 0 no server",
        );
        expect(exitCode).toBe(1);
        expect(after.parameters).toEqual({ max_prepared_transactions: "10" });
        const more = await membership(before, { TUNED: '{"max_prepared_transactions":"2"}' });
        expect(more.exitCode).toBe(0);
    });

    test("does not take a primary without an answer for one without prepared transactions", async () => {
        const silent = world({
            own: ({ input }) => (input.includes("pg_prepared_xacts") ? { code: 2 } : undefined),
        });
        const { output, world: after } = await membership(silent, {
            TUNED: '{"max_prepared_transactions":"0"}',
        });
        expect(output).toMatch(/REFUSED: \S+ does not say how many transactions are prepared/);
        expect(after.parameters).toEqual(world().parameters);
    });

    test("refuses settings that only a replica does not take", async () => {
        const overridden = world({
            own: ({ args, input }) =>
                input.includes("string_agg") && args[0]!.includes("host=orders-c-0.")
                    ? { code: 0, out: "work_mem\n" }
                    : undefined,
        });
        const { output } = await membership(overridden, { TUNED: '{"work_mem":"8MB"}' });
        expect(output).toContain(
            "REFUSED: PostgreSQL does not take these settings: work_mem. The log of orders-c-0",
        );
    });

    test("takes back the settings that a refused job had given to Patroni", async () => {
        const given = { TUNED: '{"random_page_cost":"1.5"}' };
        const SETTINGS = `{"postgresql":{"parameters":${given.TUNED}}}`;
        const refused = await membership(world({ untaken: "it" }), { ...given, SETTINGS });
        expect(refused.world.parameters).toEqual({ random_page_cost: "1.5" });
        const { world: after } = await membership({ ...refused.world, untaken: "" });
        expect(after.parameters).toEqual({});
        expect(after.annotations).toEqual(FORMED);
    });

    test("deletes the StatefulSets of a killed update, which Pulumi may not know", async () => {
        const before = world();
        const { exitCode, output } = await membership(before, { FORGOTTEN: "orders-a-1" });
        expect(exitCode).toBe(0);
        expect(output).toContain("StatefulSet orders-a-1 is deleted");
        const deleted = before.requests.filter(({ method }) => method === "DELETE");
        expect(deleted.map(({ url }) => url.pathname)).toEqual([
            "/apis/apps/v1/namespaces/shop/statefulsets/orders-a-1",
        ]);
    });

    test.each([
        ["gives Patroni no settings", "PATCH", "/configmaps/orders-config"],
        ["deletes no StatefulSet", "DELETE", "/statefulsets/orders-a-1"],
    ])("%s if a newer update began while it waited", async (_, verb, end) => {
        const of: World = world({
            own: ({ program, args }) => {
                const isIt = args.includes(verb) && new URL(args.at(-1)!).pathname.endsWith(end);
                if (program !== "curl" || !isIt || of.annotations["quorum.dev/plan"] === "newer") {
                    return undefined;
                }
                of.annotations["quorum.dev/plan"] = "newer";
                return { code: 28, error: "curl: (28) Connection timed out\n" };
            },
        });
        const { exitCode, output } = await membership(of, {
            ...{ FORGOTTEN: "orders-a-1", SETTINGS: '{"synchronous_node_count":2}' },
        });
        expect(output).toContain("REFUSED: a newer update has made another plan");
        expect(exitCode).toBe(1);
        const done = of.requests.filter(
            ({ method, url }) => method === verb && url.pathname.endsWith(end),
        );
        expect(done).toEqual([]);
    });

    test("refuses a plan without half of the members", async () => {
        const {
            exitCode,
            output,
            world: after,
        } = await membership(world(), {
            MEMBERS: "orders-b-0",
        });
        expect(output).toContain("REFUSED: 2 of the cluster's 3 members are not in the plan");
        expect(exitCode).toBe(1);
        expect(after.annotations).toEqual(FORMED);
    });
});

describe.concurrent("a disk that is full", () => {
    const FULL: World["disk"] = [1e8, 1e10];
    // The script does not end by itself while the member keeps its role.
    const patroniCalls = (member: string, role: string, of: World, seconds = 4) =>
        runScript({
            engine: "postgresql",
            script: "quorum/scripts/lead.sh",
            args: ["on_role_change", role, "orders"],
            world: of,
            env: {
                QUORUM_MEMBER: member,
                HOSTNAME: `${member}-0`,
                QUORUM_POD_IP: member,
                QUORUM_DATABASE: "app",
            },
            shorter: { INTERVAL: 1, LOOK_INTERVAL: 1, ROUTING_SECONDS: 0 },
            seconds,
            isPatronis: true,
        });

    test("is not needed for Patroni to load new certificates", async () => {
        const { output } = await patroniCalls("orders-a-0", "replica", world());
        expect(output).toContain("shows the newest certificate");
        expect(output.match(/Patroni reloads/g)).toHaveLength(1);
    });

    test("makes the leader hand over to a follower with room", async () => {
        const of = world({ disk: FULL, pooler: [] });
        of.annotations["quorum.dev/full"] = "orders-a-0";
        const { exitCode, output } = await patroniCalls("orders-b-0", "primary", of, 60);
        expect(output).toContain("the disk of orders-b-0 is full: it hands over to orders-c-0");
        expect(of.members!["orders-c-0"]!.role).toBe("leader");
        expect(of.annotations["quorum.dev/full"]).toBe("orders-a-0,orders-b-0");
        expect(of.pooler!.join()).toContain("6432 PAUSE app,switchover");
        expect(exitCode).toBe(0);
    });

    test("keeps the leader if Patroni refuses and then names none, and the pooler resumes", async () => {
        const of: World = world({
            disk: FULL,
            pooler: [],
            refusedSwitchovers: 1000,
            own: ({ program, args }) =>
                program === "curl" &&
                args.at(-1)!.endsWith(":8008/cluster") &&
                of.pooler!.includes("switchover")
                    ? { code: 28, error: "curl: (28) Connection timed out\n" }
                    : undefined,
        });
        const { exitCode } = await patroniCalls("orders-b-0", "primary", of, 10);
        expect(of.pooler!.slice(of.pooler!.indexOf("switchover"))).toContain("6432 RESUME app");
        // The script was still running at the test's time limit, and so kept the write address up to date.
        expect(exitCode).toBe(124);
    });

    test("on every member changes no leader", async () => {
        const of = world({ disk: FULL });
        of.annotations["quorum.dev/full"] = "orders-a-0,orders-c-0";
        await patroniCalls("orders-b-0", "primary", of);
        expect(of.members!["orders-b-0"]!.role).toBe("leader");
        expect(of.requests.filter(({ url }) => url.pathname === "/switchover")).toEqual([]);
    });

    test("of a follower is noted in the record until there is room again", async () => {
        const of = world({ disk: FULL });
        await patroniCalls("orders-a-0", "replica", of);
        expect(of.annotations["quorum.dev/full"]).toBe("orders-a-0");
        of.disk = [9e9, 1e10];
        await patroniCalls("orders-a-0", "replica", of);
        expect(of.annotations["quorum.dev/full"]).toBeUndefined();
    });

    test("of the planned leader is reported by the job, which moves nothing", async () => {
        const of = world();
        of.annotations["quorum.dev/full"] = "orders-a-0";
        const { exitCode, output } = await membership(of, { PRIMARY: "orders-a-0" });
        expect(output).toContain("REFUSED: the disk of orders-a-0 is full: it cannot lead.");
        expect(exitCode).toBe(1);
        expect(of.members!["orders-b-0"]!.role).toBe("leader");
    });
});

describe.concurrent("a leader that is lost for good", () => {
    const waiting: PatroniMember = { role: "replica", state: "running", identity: IDENTITY };
    const lost = (members: World["members"]) =>
        world({
            members: {
                "orders-a-0": waiting,
                "orders-b-0": away,
                "orders-c-0": waiting,
                ...members,
            },
            lastLeader: "orders-b-0",
        });
    const goOn = (of: World, env = {}) =>
        membership(of, { PRIMARY: "orders-a-0", TIMEOUT: "8", ...env });

    test("is still asked for if the API server does not name it at once", async () => {
        let silent = 1;
        const own: World["own"] = ({ program, args }) =>
            program === "curl" && args.at(-1)!.includes("-sync?pretty") && silent-- > 0
                ? { code: 28, error: "curl: (28) Connection timed out\n" }
                : undefined;
        const { output, world: after } = await goOn(
            { ...lost({}), own },
            { TIMEOUT: "15", GIVEN_UP: "orders-b-0" },
        );
        expect(silent).toBeLessThan(0);
        expect(output).toContain("give up writes that only orders-b-0 may have");
        expect(after.lastLeader).toBeUndefined();
    });
    test.each<[string, World]>([
        ["another member is away, too", lost({ "orders-c-0": away })],
        ["the others have not voted for one of them", lost({})],
    ])("is waited for if %s, until its writes are given up", async (_, of) => {
        const { exitCode, output, world: after } = await goOn(of);
        expect(exitCode).toBe(1);
        expect(output).toContain('quorum:allowChanges ["failover:orders-b-0"]');
        expect(after.lastLeader).toBe("orders-b-0");
        const other = await goOn(of, { GIVEN_UP: "orders-c-0" });
        expect(other.exitCode).toBe(1);
        const allowed = await goOn(of, { GIVEN_UP: "orders-b-0" });
        expect(allowed.output).toContain("give up writes that only orders-b-0 may have");
        expect(allowed.world.lastLeader).toBeUndefined();
    });
});

test("Patroni resumes after the removal of the database has paused it, even if members start late", async () => {
    const waiting: PatroniMember = { role: "replica", state: "stopped", identity: IDENTITY };
    const members: World["members"] = Object.fromEntries(MEMBERS.map((name) => [name, waiting]));
    // The members answer only after ELECTION_SECONDS.
    const started = Date.now() + 6000;
    const settings = { ttl: 20, pause: true as boolean | undefined };
    const own: World["own"] = ({ program, args, input }) => {
        const address = args.at(-1)!;
        if (program !== "curl") return undefined;
        if (address.includes(":8008/") && Date.now() < started) {
            return { code: 7, error: "curl: (7) Connection refused\n" };
        }
        if (!address.includes("/configmaps/orders-config") || !settings.pause) return undefined;
        if (args.includes("PATCH")) {
            const { metadata } = JSON.parse(input) as {
                metadata: { annotations: { config: string } };
            };
            Object.assign(settings, { pause: undefined }, JSON.parse(metadata.annotations.config));
            members["orders-b-0"] = leads;
            members["orders-a-0"] = members["orders-c-0"] = follows;
        }
        const annotations = { config: JSON.stringify(settings) };
        const found = { metadata: { resourceVersion: "7", annotations } };
        return { code: 0, out: `${JSON.stringify(found)}\n200` };
    };
    const { exitCode, output } = await membership(world({ members, own }));
    expect(output).toContain("the cluster has no leader");
    expect(settings).toEqual({ ttl: 20 });
    expect(exitCode).toBe(0);
});

describe.concurrent("a deleted cluster record", () => {
    const empty = { "quorum.dev/plan": "new" };

    test("is filled again from a healthy cluster, without adopt", async () => {
        const {
            exitCode,
            output,
            world: after,
        } = await membership(world({ annotations: { ...empty } }));
        expect(output).toContain("exists already, but its record is empty");
        expect(after.annotations).toEqual(FORMED);
        expect(exitCode).toBe(0);
    });

    test("is filled again while one member is away and waits with its data", async () => {
        const found = { ...empty, "quorum.dev/found": `orders-c-0=${IDENTITY}` };
        const { world: after } = await membership(
            world({ annotations: found, members: { ...healthy, "orders-c-0": away } }),
            { TIMEOUT: "6" },
        );
        expect(after.annotations).toEqual({
            ...FORMED,
            "quorum.dev/members": "orders-a-0,orders-b-0",
        });
    });

    test("does not let half of the cluster leave", async () => {
        const {
            exitCode,
            output,
            world: after,
        } = await membership(world({ annotations: { ...empty } }), { MEMBERS: "orders-b-0" });
        expect(output).toContain("REFUSED: 2 of the cluster's 3 members are not in the plan");
        expect(exitCode).toBe(1);
        expect(after.annotations["quorum.dev/retired"]).toBeUndefined();
    });

    test("is not filled from one member of three", async () => {
        const other = { ...follows, identity: "7380000000000000002" };
        const { output, world: after } = await membership(
            world({
                annotations: { ...empty },
                members: { "orders-a-0": other, "orders-b-0": leads, "orders-c-0": away },
            }),
            { TIMEOUT: "5", FORMS: "orders-a-0" },
        );
        expect(output).toContain("REFUSED: orders-a-0 did not form the cluster");
        expect(after.annotations["quorum.dev/cluster-id"]).toBeUndefined();
    });
});

describe.concurrent("the check before members are restarted", () => {
    test("passes if all members lead or follow", async () => {
        const { exitCode, output } = await upgradeCheck(world());
        expect(output).toContain("done: the members may be restarted");
        expect(exitCode).toBe(0);
    });

    test.each([
        ["4.0.4", "REFUSED: the image has patroni 4.0.4, which reports a lagging replica as ready"],
        ["3.3.8", "REFUSED: the image has patroni 3.3.8"],
        ["(wrapped) 4.0.4", "which reports a lagging replica as ready"],
        ["", "REFUSED: the image's Patroni does not say its version"],
        [null, "REFUSED: the image has no Patroni"],
    ])("refuses an image with Patroni %s, also for a new cluster", async (patroni, refusal) => {
        const { exitCode, output } = await upgradeCheck(
            world({ annotations: {}, members: {}, patroni }),
        );
        expect(output).toContain(refusal);
        expect(exitCode).toBe(1);
    });

    test("has nothing to check before the cluster is formed", async () => {
        const { exitCode, output } = await upgradeCheck(world({ annotations: {}, members: {} }));
        expect(output).toContain("nothing was formed yet");
        expect(exitCode).toBe(0);
    });

    test.each<[string, Partial<World>]>([
        ["is away", { members: { ...healthy, "orders-c-0": away } }],
        [
            "does not stream",
            { members: { ...healthy, "orders-c-0": { ...follows, state: "in archive recovery" } } },
        ],
        [
            "is far behind",
            { members: { ...healthy, "orders-c-0": { ...follows, lag: 17_000_000 } } },
        ],
        [
            "does not report how far behind it is",
            { members: { ...healthy, "orders-c-0": { ...follows, lag: "unknown" } } },
        ],
    ])("refuses, and names a member that %s", async (_, changes) => {
        const { exitCode, output } = await upgradeCheck(world(changes));
        expect(output).toContain(
            "REFUSED: orders-c-0 neither leads nor follows the primary closely, and a restart would take another member away",
        );
        expect(output).toContain('quorum:allowChanges ["membersAway:orders-c-0"]');
        expect(exitCode).toBe(1);
    });

    test("lets the first member to be restarted be away", async () => {
        const { exitCode } = await upgradeCheck(
            world({ members: { ...healthy, "orders-a-0": away } }),
        );
        expect(exitCode).toBe(0);
    });

    test("refuses an image without the libraries that the databases use", async () => {
        const has = ["plpgsql.so", "pg_cron.so"].map((name) => `usr/lib/postgresql/18/lib/${name}`);
        const using = (...libraries: string[]) =>
            world({
                own: ({ program, args, input }) => {
                    const lines = input.includes("FROM pg_database")
                        ? ["database postgres", "database app"]
                        : input.includes("probin") && args[0]!.includes("dbname='app' ")
                          ? libraries.map((name) => `library ${name}`)
                          : undefined;
                    return program === "psql" && lines
                        ? { code: 0, out: `${lines.join("\n")}\n` }
                        : undefined;
                },
            });
        const lacking = using("pg_cron", "$libdir/postgis-3", "timescaledb");
        const { exitCode, output } = await upgradeCheck(lacking, {}, has);
        expect(output).toContain(
            "REFUSED: the image has no library postgis-3, timescaledb, which the databases use",
        );
        expect(output).toContain('quorum:allowChanges ["image:postgis-3,timescaledb"]');
        expect(exitCode).toBe(1);

        const allowed = { MAY_LACK: "postgis-3,timescaledb" };
        expect((await upgradeCheck(lacking, allowed, has)).exitCode).toBe(0);
        expect((await upgradeCheck(using("pg_cron"), {}, has)).exitCode).toBe(0);
    });

    test("lets others be away if that is allowed, and names them", async () => {
        const { exitCode, output } = await upgradeCheck(
            world({ members: { ...healthy, "orders-c-0": away } }),
            { MAY_BE_AWAY: "orders-c-0" },
        );
        expect(output).toContain("orders-c-0 neither leads nor follows");
        expect(exitCode).toBe(0);
    });
});

test("status names members that do not answer, full disks, and disks that fill up because WAL cannot be archived", async () => {
    const { exitCode, output } = await runScript({
        engine: "postgresql",
        script: "quorum/scripts/status.sh",
        world: world({
            annotations: { ...FORMED, "quorum.dev/full": "orders-c-0" },
            members: { "orders-a-0": leads, "orders-b-0": away },
            // The output of PostgreSQL 18.6 with archive_command=false, asked as the script does.
            archiving:
                "archive_command fails, the last time at 12:31:28 UTC. Its disk keeps 20 MB of WAL, and fills up until the command succeeds.\n",
        }),
        env: {},
    });
    expect(output.split("\n").filter((line) => line !== "")).toEqual([
        "orders-a-0: archive_command fails, the last time at 12:31:28 UTC. Its disk keeps 20 MB of WAL, and fills up until the command succeeds.",
        "orders-b-0: does not answer. The list has what it said last. See: kubectl --namespace shop describe pod orders-b-0-0; pulumi preview lists what was changed by hand.",
        "orders-c-0: does not answer. The list has what it said last. See: kubectl --namespace shop describe pod orders-c-0-0; pulumi preview lists what was changed by hand.",
        "orders-c-0: its disk is full. It leads only when no other has room.",
    ]);
    expect(exitCode).toBe(0);
});
