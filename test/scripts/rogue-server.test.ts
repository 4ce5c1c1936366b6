// Protection against a foreign server that answers at the name of every member, before the scripts know anything else about the cluster. No
// job may send it a password. The scripts are real. Their clients are stand-ins, which get an answer from the foreign server
// unless they verify it. test/faults/rogue-server.test.ts shows that the real clients then refuse it.
import { describe, expect, test, vi } from "vitest";
import { play } from "./mysql-scripts.js";
import { runScript } from "./script-pod.js";
import type { Call, PatroniMember } from "./script-pod-programs.js";

vi.setConfig({ testTimeout: 180_000 });

type Annotations = Readonly<Record<string, string>>;
const membersOf = (cluster: string) => ["a", "b", "c"].map((zone) => `${cluster}-${zone}-0`);

describe.concurrent("MySQL", () => {
    const members = membersOf("my").join(",");
    const ID = "0d2f4fc6-0000-0000-0000-000000000000";
    const NEW: Annotations = {};
    const DELETED: Annotations = { formed: "true" };
    const FORMED: Annotations = { "cluster-id": ID, members, primary: "my-b-0" };

    test.each([
        ["membership.sh", "group", NEW],
        ["membership.sh", "async", NEW],
        ["membership.sh", "group", DELETED],
        ["membership.sh", "async", DELETED],
        ["upgrade-check.sh", "group", FORMED],
        ["status.sh", "group", FORMED],
    ] as const)("%s, %s, with the record %j", async (script, replication, record) => {
        const { modes } = await play({
            ...{ script, record, replication },
            answers: [["*", ".", "1"]],
            env: {
                ROGUES: `my ${members.replaceAll(",", " ")}`,
                ...{ MEMBERS: members, FORMS: "my-a-0", PRIMARY: "my-a-0" },
                ...{ RECORD_UID: ID, TIMEOUT: "3", QUORUM_MEMBERS_SECONDS: "1" },
                ...{ QUORUM_LOST_SECONDS: "1", QUORUM_RESTART_SECONDS: "1" },
            },
        });
        expect(modes).not.toEqual([]);
        expect(modes.filter((mode) => !mode.endsWith(" VERIFY_IDENTITY"))).toEqual([]);
    });
});

describe.concurrent("PostgreSQL", () => {
    const members = membersOf("orders");
    const identity = "7380000000000000001";
    const plan: Annotations = { "quorum.dev/plan": "new" };
    const FORMED: Annotations = {
        ...plan,
        "quorum.dev/cluster-id": identity,
        "quorum.dev/members": members.join(","),
        "quorum.dev/preferred": "orders-b-0",
    };
    /** True for calls that do not use the pod's own socket. */
    const leavesThePod = ({ program, args }: Call): boolean =>
        program === "psql" ? args[0]!.includes("host=orders") : args.at(-1)!.includes(":8008/");
    const verifies = ({ args }: Call): boolean =>
        args.includes("--cacert")
            ? !args.includes("--insecure")
            : /sslmode=verify-full sslrootcert=\S+\/ca.crt /.test(args[0]!);

    test.each([
        ["membership.sh", plan],
        ["membership.sh", { ...plan, "quorum.dev/formed": "true" }],
        ["membership.sh", FORMED],
        ["upgrade-check.sh", FORMED],
        ["status.sh", FORMED],
    ])("%s, with the record %j", async (script, annotations) => {
        const calls: Call[] = [];
        const own = (call: Call) => {
            if (!leavesThePod(call)) return undefined;
            calls.push(call);
            return verifies(call) ? { code: 60, error: "certificate verify failed\n" } : undefined;
        };
        const follows: PatroniMember = { role: "replica", state: "streaming", identity };
        await runScript({
            engine: "postgresql",
            script: `quorum/scripts/${script}`,
            world: {
                annotations: { ...annotations },
                members: {
                    ...Object.fromEntries(members.map((name) => [name, follows])),
                    "orders-b-0": { ...follows, role: "leader", state: "running" },
                },
                ...{ own, statements: [], requests: [] },
            },
            env: {
                ...{ MEMBERS: members.join(","), FORMS: "orders-b-0", PRIMARY: "orders-b-0" },
                ...{ DATABASE: "app", QUORUM_DATABASE: "app", SETTINGS: "{}", TIMEOUT: "3" },
                ...{
                    QUORUM_PLAN: "plan=new",
                    FIRST: "orders-a-0",
                    MAX_LAG: "16777216",
                    QUORUM_MAJOR: "18",
                },
            },
            shorter: { ELECTION_SECONDS: 2, PATIENCE: 2 },
        });
        expect(calls).not.toEqual([]);
        const unverified = calls.filter((call) => !verifies(call));
        expect(unverified.map(({ args }) => args.join(" "))).toEqual([]);
    });
});
