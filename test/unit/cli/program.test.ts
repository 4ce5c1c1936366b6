// The commands that only read, from the command line to the API server: status, list, logs and report.
import { execa } from "execa";
import { createRequire } from "node:module";
import path from "node:path";
import { describe, expect, test } from "vitest";
import { health } from "../../../automation/health.js";
import { ApiServer } from "./api-server.js";
import { A, B, C, metadata } from "./scene.js";

describe("status", () => {
    test("has an exit code for each verdict, judges by the API server's clock, and changes nothing", async () => {
        const api = await ApiServer.start();
        const exitCode = async () => (await api.quorum("status orders --namespace shop")).exitCode;
        expect(await exitCode()).toBe(0);
        api.scene.of(B).hasPod = false;
        expect(await exitCode()).toBe(1);
        api.scene.of(A).report = undefined;
        expect(await exitCode()).toBe(3);
        api.scene.of(C).hasPod = false;
        api.scene.of(A).hasPod = false;
        expect(await exitCode()).toBe(2);
        expect(api.changes).toEqual([]);
    });

    test("waits until the cluster is healthy, or until the time is up", async () => {
        const api = await ApiServer.start();
        api.scene.of(B).hasPod = false;
        const patient = api.quorum("status --wait 60");
        expect((await api.quorum("status --wait 1")).exitCode).toBe(1);
        api.scene.of(B).hasPod = true;
        expect((await patient).exitCode).toBe(0);
    });

    test("waits through an outage of the API server", async () => {
        const api = await ApiServer.start();
        api.answer = ({ pathname }) => (pathname.endsWith("/pods") ? 500 : undefined);
        const patient = api.quorum("status --wait 60");
        expect((await api.quorum("status --wait 1")).stderr).not.toBe("");
        api.answer = () => undefined;
        expect((await patient).exitCode).toBe(0);
    });

    test("prints as JSON what the Automation API returns", async () => {
        const api = await ApiServer.start();
        const returned = await health({ name: "orders", namespace: "shop" }, api);
        expect(JSON.parse((await api.quorum("status --json")).stdout)).toEqual(returned);
        expect(returned).toEqual(api.scene.status);
    });

    test("is a warning while a member is not ready, although that member counts", async () => {
        const api = await ApiServer.start();
        api.scene.of(B).observes({ unready: "it is 64 s behind" });
        expect((await api.quorum("status")).exitCode).toBe(1);
    });

    test("passes its context on to the commands that it advises", async () => {
        const api = await ApiServer.start();
        Object.assign(api.scene.of(B), { replicas: 0, hasPod: false });
        expect((await api.quorum("status --context test")).stdout).toContain(
            `: kubectl --context test --namespace shop scale statefulset ${B} `,
        );
        expect((await api.quorum("restart --context test")).stderr).toContain(
            "quorum --context test status orders --namespace shop",
        );
    });

    test("does not take a refused list for an empty one", async () => {
        const api = await ApiServer.start();
        api.answer = ({ pathname }) => (pathname.endsWith("/pods") ? 403 : undefined);
        expect(await api.quorum("status")).toEqual({
            exitCode: 3,
            stdout: "",
            stderr: expect.stringContaining("Reading needs Kubernetes' role view") as string,
        });
    });
});

describe("the cluster", () => {
    test("must be named if there are several", async () => {
        const api = await ApiServer.start();
        const other = {
            ...metadata("x", { "app.kubernetes.io/instance": "billing" }),
            namespace: "bank",
        };
        const items = [{ metadata: metadata("y") }, { metadata: other }];
        api.answer = ({ pathname }) => (pathname === "/api/v1/configmaps" ? { items } : undefined);
        expect((await api.quorum("status")).stderr).toBe(
            "There are several clusters. Name one:\n  orders --namespace shop\n  billing --namespace bank\n",
        );
        expect((await api.quorum("status order")).stderr).toMatch(
            /^There is no cluster order in the context test\. There are:\n/,
        );
        expect((await api.quorum("status orders")).exitCode).toBe(0);
    });

    test("is found in the namespace with its name by a login that may read only that", async () => {
        const api = await ApiServer.start();
        api.answer = ({ pathname }) =>
            /namespaces\/(orders|shop)\//.test(pathname) ? undefined : 403;
        expect((await api.quorum("status orders")).exitCode).toBe(0);
        expect((await api.quorum("status")).stderr).toContain("Name one with --namespace");
    });
});

test.each([
    [
        "status --context other",
        'the kubeconfig has no context "other". Check --kubeconfig and --context',
    ],
    ["status --kubeconfig /none", "There is no file /none"],
    ["stauts", "Did you mean status?"],
    ["backup verfy", "Did you mean verify?"],
    ["backup verfy orders", "quorum backup verify [cluster]"],
    ["sql --command x", "Arguments for the engine's client go after --."],
    ["port-forward --port 99999", "It must be at most 65535."],
    ["logs orders-z-0", `orders has no member orders-z-0. It has ${A}, ${B}, ${C}.`],
    ["logs --follow orders-z-0", "orders has no member orders-z-0."],
    [`logs --previous ${A}`, `No container of ${A} has restarted`],
    ["logs --tail many", "It must be a whole number."],
    ["backup verify orders --namespace shop", "orders has no backups. Set up the add-on backup"],
    ["port-forward --console orders --namespace shop", "PostgreSQL has no web console."],
])("quorum %s fails with a remedy", async (line, words) => {
    const { exitCode, stderr } = await (await ApiServer.start()).quorum(line);
    expect(stderr).toContain(words);
    expect(exitCode).toBe(3);
});

test("requests have the kubeconfig's whole impersonation, with one header for each value", async () => {
    const api = await ApiServer.start({
        as: "jane",
        "as-uid": "7",
        "as-groups": ["readers", "cn=a,ou=b"],
        "as-user-extra": { "example.com/scope": ["one", "two"] },
    });
    expect((await api.quorum("status")).exitCode).toBe(0);
    expect({ ...api.headers }).toMatchObject({
        authorization: ["Bearer token"],
        "impersonate-user": ["jane"],
        "impersonate-uid": ["7"],
        "impersonate-group": ["readers", "cn=a,ou=b"],
        "impersonate-extra-example.com%2fscope": ["one", "two"],
    });
});

test.each([
    ["status", true],
    [`logs ${A}`, false],
    ["sql --admin", false],
])("quorum %s lists Secrets: %s", async (line, lists) => {
    const api = await ApiServer.start();
    const paths: string[] = [];
    api.answer = ({ pathname }) => void paths.push(pathname);
    await api.quorum(`${line} --namespace shop`);
    expect(paths).toContain("/api/v1/namespaces/shop/pods");
    expect(paths.includes("/api/v1/namespaces/shop/secrets")).toBe(lists);
});

test("list has one row for each cluster", async () => {
    expect((await (await ApiServer.start()).quorum("list")).stdout).toBe(
        "NAMESPACE  NAME    ENGINE      READY  WRITES  VERDICT  STACK\n" +
            "shop       orders  PostgreSQL  3/3    yes     healthy  quorum/prod\n",
    );
});

const at = (second: number, text: string) => `2026-06-01T11:00:0${second}.000000000Z ${text}\n`;

test("logs takes the name of a pod, and fails if no log can be read", async () => {
    const api = await ApiServer.start();
    api.answer = ({ pathname }) => {
        if (!pathname.endsWith("/log")) return undefined;
        return pathname.includes(B) ? 500 : at(1, "one");
    };
    expect(await api.quorum(`logs ${A}-0`)).toMatchObject({
        exitCode: 0,
        stdout: expect.stringContaining("one") as string,
    });
    expect((await api.quorum(`logs ${B}`)).exitCode).toBe(3);
});

test("logs are merged by time and made printable, also if one cannot be read", async () => {
    const api = await ApiServer.start();
    const logs: Record<string, string | number> = {
        [`${A}-0/log postgresql`]: at(1, "one") + at(3, "\x1b[2Jthree"),
        [`${B}-0/log agent`]: at(2, "11:00:02 two"),
        [`${C}-0/log agent`]: 500,
    };
    api.answer = ({ pathname, searchParams }) =>
        pathname.endsWith("/log")
            ? (logs[`${pathname.split("/pods/")[1]!} ${searchParams.get("container")!}`] ?? "")
            : undefined;
    expect((await api.quorum("logs")).stdout.split("\n")).toEqual([
        ` ${C}/agent Kubernetes refuses: status 500.`,
        `2026-06-01T11:00:01.000 ${A}/postgresql one`,
        `2026-06-01T11:00:02.000 ${B}/agent two`,
        `2026-06-01T11:00:03.000 ${A}/postgresql  [2Jthree`,
        "",
    ]);
});

test("a report has objects and logs, but no password and no value of a setting", async () => {
    const api = await ApiServer.start();
    const settings = { archive_command: "copy --to hunter2-bucket", short: "hunter2" };
    api.scene.more.reached = {
        metadata: metadata("orders-reached"),
        data: { "specification.json": JSON.stringify({ settings }) },
    };
    const env = [{ name: "QUORUM_TASK", value: "hunter2" }];
    const withPlan = { annotations: { "quorum.dev/program-plan": "hunter2" } };
    api.scene.more.jobs = [
        {
            metadata: metadata("orders-membership-1"),
            spec: { template: { metadata: withPlan, spec: { containers: [{ env }] } } },
        },
    ];
    const log = [
        "the client has sent hunter2-of-the-secret",
        `parameter changed to "${settings.archive_command}"`,
        "STATEMENT: ALTER ROLE a PASSWORD 'it''s hunter2'",
        'ERROR: syntax error at or near ""hunter2"" at character 30',
        "STATEMENT: CREATE ROLE a LOGIN PASSWORD hunter2",
        ...["STATEMENT: CREATE ROLE a", "\tLOGIN PASSWORD", "\t'hunter2';"],
        "STATEMENT:  create server s foreign data wrapper w options (secret_access_key 'hunter2')",
        "LOG:  statement: SELECT pgp_sym_encrypt(card, $$hunter2$$) FROM cards",
        `CONTEXT:  SQL statement "select f('hunter2')"`,
        ...["DETAIL:  Process 1 waits for a lock", "\tProcess 1: select f('hunter2')"],
        "DETAIL:  Failed process was running: select f('hunter2')",
        "LOG:  duration: 9 ms  bind <unnamed>: select f('hunter2')",
        "DETAIL:  Parameters: $1 = 'hunter2'",
        "cannot reach postgresql://app:a@hunter2@old/app",
        "ALTER USER a IDENTIFIED WITH caching_sha2_password BY 'hunter2'",
        "CHANGE REPLICATION SOURCE TO SOURCE_PASSWORD='a hunter2'",
        '{"createUser":"a","pwd":"hunter2"}',
        "host=old password=hunter2 postgresql://app:hunter2@old/app",
        'password authentication failed for user "app", see the key "app-password" there',
    ];
    const secret = {
        metadata: { name: "orders-credentials" },
        data: { "app-password": btoa("hunter2-of-the-secret") },
    };
    api.answer = ({ pathname }) => {
        if (pathname.endsWith("/secrets")) return { items: [secret] };
        return pathname.endsWith("/log") ? log.map((line) => at(1, line)).join("") : undefined;
    };
    const { stdout } = await api.quorum("report --output -");
    expect(stdout).not.toContain("hunter2");
    expect(stdout).not.toContain(secret.data["app-password"]);
    for (const kept of ["Accepts writes", "archive_command", "orders-membership-1", log.at(-1)!]) {
        expect(stdout).toContain(kept);
    }
});

test("a report hides a quoted error also inside JSON, and keeps the following lines of the status", async () => {
    const api = await ApiServer.start();
    const what = 'syntax error at or near "hunter2"';
    api.scene.of(B).report = { problems: [{ what, remedy: "Correct it" }] };
    api.answer = ({ pathname }) => (pathname.endsWith("/secrets") ? { items: [] } : undefined);
    const { stdout } = await api.quorum("report --output -");
    expect(stdout).not.toContain("hunter2");
    expect(stdout).toMatch(/^MEMBER +ZONE/m);
});

describe("the bundle", () => {
    const folder = path.resolve(import.meta.dirname, "../../../cli");

    test("has neither Pulumi nor an engine", async () => {
        const { bundle } = createRequire(import.meta.url)(`${folder}/bundle.cjs`) as {
            bundle: () => Promise<{ files: string[] }>;
        };
        const { files } = await bundle();
        expect(files).toContain("cli/status/judge.ts");
        expect(files.filter((file) => /@pulumi|components\/engines/.test(file))).toEqual([]);
    });

    test("runs with only a kubeconfig, and has no colour in a pipe", async () => {
        const { kubeconfig } = await ApiServer.start();
        const options = { env: { KUBECONFIG: kubeconfig }, extendEnv: false, cwd: "/" };
        const { stdout } = await execa(
            process.execPath,
            [`${folder}/quorum.cjs`, "status"],
            options,
        );
        expect(stdout).toMatch(/^Accepts writes {3}yes: on orders-a-0\n/);
    });

    test.each([
        ["stdout", "--help"],
        ["stderr", "no-such-command"],
    ] as const)("ends with 141 if nobody reads its %s", async (output, argument) => {
        const running = execa(process.execPath, [`${folder}/quorum.cjs`, argument], {
            reject: false,
        });
        running[output].destroy();
        expect((await running).exitCode).toBe(141);
    });
});
