// The connection to Kubernetes for reading what runs: the kubeconfig and the login.
import { CoreV1Api } from "@kubernetes/client-node";
import * as pulumi from "@pulumi/pulumi";
import { chmodSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { createServer, type IncomingMessage, type Server } from "node:http";
import type { AddressInfo } from "node:net";
import { tmpdir } from "node:os";
import path from "node:path";
import { inspect } from "node:util";
import {
    afterAll,
    afterEach,
    beforeAll,
    beforeEach,
    describe,
    expect,
    onTestFinished,
    test,
    vi,
} from "vitest";
import { stringify } from "yaml";
import { Kubernetes } from "../../../cli/kubernetes.js";
import { connect } from "../../../components/running/client.js";
import { Connection } from "../../../components/running/connection.js";
import { existingPlatform } from "../../../components/index.js";
import { kubeconfigProblems } from "../../../components/platforms/existing-settings.js";
import { describeProblems } from "../../../components/specification/problems.js";
import { acceptSpec } from "../../../components/rules/accept.js";
import { lookAt } from "../../../components/running/running.js";
import { valueIfKnown } from "../../../components/running/update.js";
import { ApiServer } from "../cli/api-server.js";

const folder = mkdtempSync(path.join(tmpdir(), "quorum-client-"));
const asked: IncomingMessage[] = [];
let server: Server;
let url: string;
beforeAll(async () => {
    // A Kubernetes without objects.
    server = createServer((request, response) => {
        asked.push(request);
        response.writeHead(404, { "content-type": "application/json" }).end("{}");
    });
    await new Promise<void>((resolve) => server.listen(0, "127.0.0.1", resolve));
    url = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
});
afterAll(() => {
    server.close();
    rmSync(folder, { recursive: true });
});
beforeEach(() => {
    asked.length = 0;
    vi.stubEnv("HOME", folder);
});
afterEach(() => {
    vi.unstubAllEnvs();
});

const { spec } = acceptSpec({ name: "orders", engine: "mysql", zones: ["a"] });

interface Parts {
    readonly server?: string;
    readonly user?: object;
    readonly current?: string;
}
/** A kubeconfig with one cluster, user and context of this name. */
const kubeconfig = (name: string, { server = url, user = {}, current = name }: Parts = {}) => ({
    apiVersion: "v1",
    kind: "Config",
    "current-context": current,
    clusters: [{ name, cluster: { server, "insecure-skip-tls-verify": true } }],
    contexts: [{ name, context: { cluster: name, user: name } }],
    users: [{ name, user }],
});
const write = (name: string, content: unknown): string => {
    const file = path.join(folder, name);
    writeFileSync(file, typeof content === "string" ? content : JSON.stringify(content));
    return file;
};

describe("a login program", () => {
    const exec = (script: string, more = {}) => {
        const command = write("login", `#!/bin/sh\necho run >> "$0.log"\n${script}\n`);
        chmodSync(command, 0o755);
        rmSync(`${command}.log`, { force: true });
        return { apiVersion: "client.authentication.k8s.io/v1beta1", command, ...more };
    };
    const runs = () => readFileSync(path.join(folder, "login.log"), "utf8");

    test("runs once for all requests", async () => {
        const user = { exec: exec(`echo '{"status":{"token":"known"}}'`) };
        const text = JSON.stringify(kubeconfig("one", { user }));
        const found = await lookAt({ kubeconfig: text }, spec);
        expect(found).toMatchObject({ members: [], claims: [], jobs: [], takesPolicies: false });
        expect(asked.length).toBeGreaterThan(1);
        expect(new Set(asked.map(({ headers }) => headers.authorization))).toEqual(
            new Set(["Bearer known"]),
        );
        expect(runs()).toBe("run\n");
    });

    test("shows its prompt while it waits for a person, and waits for no input", async () => {
        const script = `read -r _; echo "enter the code 42" >&2; until [ -e "$0.done" ]; do sleep 0.1; done; echo '{"status":{}}'`;
        const user = { exec: exec(script) };
        const shown = vi.spyOn(process.stderr, "write").mockImplementation(() => {
            write("login.done", "");
            return true;
        });
        onTestFinished(() => shown.mockRestore());
        await connect({ kubeconfig: JSON.stringify(kubeconfig("one", { user })) });
        expect(shown.mock.calls.map(String)).toEqual(["enter the code 42\n"]);
    });

    test.each([
        ["", "Bearer 2"],
        [',"expirationTimestamp":"2999-01-01T00:00:00Z"', "Bearer 1"],
    ])(
        "runs again for a command that lasts, unless its token is known to be valid: %s",
        async (expiry, second) => {
            const user = {
                exec: exec(`echo '{"status":{"token":"'$(wc -l < "$0.log")'"${expiry}}}'`),
            };
            const command = await Kubernetes.open({
                kubeconfig: JSON.stringify(kubeconfig("one", { user })),
            });
            await command.find("pods", { name: "one" });
            const later = vi.spyOn(Date, "now").mockReturnValue(Date.now() + 3_600_000);
            await command.find("pods", { name: "one" }).finally(() => later.mockRestore());
            expect(asked.map(({ headers }) => headers.authorization)).toEqual(["Bearer 1", second]);
            // A connection keeps the certificate that it was opened with.
            expect(asked[1]!.socket).not.toBe(asked[0]!.socket);
        },
    );

    test("runs once for all readers of an update, and again only after a failed request", async () => {
        const user = { exec: exec(`echo '{"status":{"token":"known"}}'`) };
        const settings = { kubeconfig: JSON.stringify(kubeconfig("one", { user })) };
        const connection = new Connection(pulumi.output(settings));
        const fails = (code: number) => (): Promise<string> =>
            Promise.reject(Object.assign(new Error("no"), { code }));
        const answers = await Promise.all([
            connection.ask(() => Promise.resolve("pods")),
            // A missing right stays missing.
            connection.ask(fails(403)),
        ]);
        expect(answers).toEqual(["pods", undefined]);
        expect(await connection.ask(() => Promise.resolve("events"))).toBe("events");
        expect(runs()).toBe("run\n");
        expect(await connection.ask(fails(401))).toBe(undefined);
        expect(await connection.ask(() => Promise.resolve("pods"))).toBe("pods");
        expect(runs()).toBe("run\nrun\n");
    });

    test.each([
        [false, {}],
        [true, { cluster: { server: "http://192.0.2.1", "insecure-skip-tls-verify": true } }],
    ])(
        "is told what kubectl tells it, with provideClusterInfo: %s",
        async (provideClusterInfo, more) => {
            // The program returns its input as the token.
            const told = `printf '{"status":{"token":"%s"}}' "$(printf %s "$KUBERNETES_EXEC_INFO" | base64 --wrap=0)"`;
            const user = { exec: exec(told, { provideClusterInfo }) };
            const config = await connect({
                kubeconfig: JSON.stringify(kubeconfig("one", { server: "http://192.0.2.1", user })),
            });
            const options: { headers?: Record<string, string> } = {};
            await config.applyToHTTPSOptions(options);
            const token = options.headers!["Authorization"]!.replace("Bearer ", "");
            expect(JSON.parse(Buffer.from(token, "base64").toString())).toEqual({
                apiVersion: "client.authentication.k8s.io/v1beta1",
                kind: "ExecCredential",
                spec: { interactive: false, ...more },
            });
        },
    );
});

test("requests have the kubeconfig's whole impersonation, with one header for each value", async () => {
    const user = { token: "known", as: "jane", "as-groups": ["readers", "cn=a,ou=b"] };
    await lookAt({ kubeconfig: JSON.stringify(kubeconfig("one", { user })) }, spec);
    expect(asked.length).toBeGreaterThan(1);
    for (const { headersDistinct } of asked) {
        expect({ ...headersDistinct }).toMatchObject({
            authorization: ["Bearer known"],
            "impersonate-user": ["jane"],
            "impersonate-group": ["readers", "cn=a,ou=b"],
        });
    }
});

test("a kubeconfig may take a user's keys from another user, by YAML's merge key", async () => {
    const text = JSON.stringify(kubeconfig("one", { user: {} })).replace(
        /"users":.*\]/,
        "users: [{name: base, user: &base {token: known, as: jane, as-groups: [readers]}}, {name: one, user: {<<: *base}}]",
    );
    await lookAt({ kubeconfig: text }, spec);
    expect(asked[0]!.headers).toMatchObject({
        authorization: "Bearer known",
        "impersonate-user": "jane",
        "impersonate-group": "readers",
    });
});

test.each(["*SECRET", "|SECRET", ">SECRET", '"a" SECRET'])(
    "the error about a kubeconfig with the password %s does not quote it",
    async (password) => {
        const text = `users:\n- name: one\n  user:\n    password: ${password}\n`;
        const error = await connect({ kubeconfig: text }).catch((each: unknown) => each);
        expect(inspect(error)).toContain("the kubeconfig is not valid YAML");
        expect(inspect(error)).not.toContain("SECRET");
    },
);

test("a kubeconfig may close a list at the indentation of its key, as for kubectl", async () => {
    const { users, ...rest } = kubeconfig("one");
    const text = `${stringify(rest)}users:\n- name: ${users[0]!.name}\n  user:\n    as-groups: [\n      readers\n    ]\n`;
    await lookAt({ kubeconfig: text }, spec);
    expect(asked[0]!.headers["impersonate-group"]).toBe("readers");
});

test("a Kubernetes that cannot be reached is reported with the address and the reason", async () => {
    const closed = JSON.stringify(kubeconfig("one", { server: "http://localhost:1" }));
    await expect(lookAt({ kubeconfig: closed }, spec)).rejects.toThrow(/localhost:1.*ECONNREFUSED/);
});

describe.each<[string, (kubeconfig: string) => Promise<unknown>]>([
    [
        "the program",
        async (kubeconfig) =>
            (await connect({ kubeconfig })).makeApiClient(CoreV1Api).readNode({ name: "one" }),
    ],
    [
        "the command",
        async (kubeconfig) =>
            (await Kubernetes.open({ kubeconfig })).find("nodes", { name: "one" }),
    ],
])("%s repeats a request after 429", (_, read) => {
    test.each([
        [2, 3, "answered"],
        [Infinity, 11, expect.stringContaining("429")],
    ])("%d times: %d requests", async (refusals, requests, outcome: unknown) => {
        const api = await ApiServer.start();
        let count = 0;
        api.answer = () => (count++ < refusals ? 429 : {});
        const ended = await read(api.kubeconfig).then(() => "answered", String);
        expect([count, ended]).toEqual([requests, outcome]);
    });
});

describe("KUBECONFIG with several files", () => {
    const reached = async (...files: string[]) => {
        vi.stubEnv("KUBECONFIG", files.join(path.delimiter));
        const config = await connect({});
        return [config.getCurrentCluster()!.server, config.getCurrentUser()!.token];
    };

    // The expected result is that of `kubectl config view` 1.34.
    test("is merged as by kubectl: the first file wins, and a missing file is skipped", async () => {
        const play = kubeconfig("play", { server: "http://play", user: { token: "1" } });
        const first = write("first", play);
        const other = kubeconfig("other", { current: "" });
        const incomplete = { name: "incomplete", context: { namespace: "orders" } };
        const none = write("none", { ...other, contexts: [incomplete, ...other.contexts] });
        const second = write("second", {
            ...kubeconfig("play", { server: "http://production", user: { token: "2" } }),
        });
        const last = write("last", kubeconfig("last", { server: "http://last" }));
        expect(await reached(first, last)).toEqual(["http://play", "1"]);
        expect(await reached(path.join(folder, "gone"), none, first, second, last)).toEqual([
            "http://play",
            "1",
        ]);
        writeFileSync(path.join(folder, "empty"), "");
        expect(await reached(path.join(folder, "empty"), last)).toContain("http://last");
        expect(await reached(second, first)).toEqual(["http://production", "2"]);
    });
});

test("a kubeconfig may be an object, as @pulumi/eks returns it", async () => {
    await pulumi.runtime.setMocks({
        newResource: ({ name, inputs }) => ({ id: name, state: inputs as object }),
        call: () => ({}),
    });
    const given = { kubeconfig: pulumi.output(kubeconfig("eks")) };
    const { client } = existingPlatform("kubernetes", given);
    await lookAt((await valueIfKnown(client))!, spec);
    expect(asked.length).toBeGreaterThan(0);
});

describe("a kubeconfig in the configuration", () => {
    const said = (settings: object, input: object = {}) => {
        const problems = kubeconfigProblems(input, settings);
        return problems.length === 0
            ? ""
            : describeProblems(problems).split("\n").slice(1).join("\n");
    };
    beforeEach(() => {
        const file = write("one", kubeconfig("kind-play"));
        const other = write("two", kubeconfig("production", { current: "" }));
        vi.stubEnv("KUBECONFIG", [file, other].join(path.delimiter));
    });

    test("is accepted if it exists", () => {
        expect(said({})).toBe("");
        expect(said({ context: "production" })).toBe("");
        expect(said({ kubeconfig: "~/one" })).toBe("");
        expect(said({ kubeconfig: JSON.stringify(kubeconfig("text")), context: "text" })).toBe("");
    });

    test("is refused if it does not exist or cannot be read, and its content is never shown", () => {
        const none = '  quorum:kubeconfig = "...": there is no such file, or it is no kubeconfig';
        expect(said({ kubeconfig: "/not/there.yaml" })).toBe(none);
        expect(said({ kubeconfig: "token: [hidden" })).toBe(none);
        expect(said({ kubeconfig: write("table", "a,b,c") })).toBe(none);
    });

    test("is refused without the context, with a list of its contexts", () => {
        expect(said({ context: "kind-quorum" })).toBe(
            '  quorum:context = "kind-quorum": the kubeconfig has no such context; its contexts are kind-play, production',
        );
        // The state after `kind delete cluster`.
        expect(said({ kubeconfig: path.join(folder, "two") })).toBe(
            "  quorum:context is missing: the kubeconfig has no current context; its contexts are production",
        );
    });

    test("is checked for each zone", () => {
        const clusters = JSON.stringify({
            a: { context: "production", server: "https://a" },
            b: { context: "b", server: "https://b" },
        });
        expect(said({ clusters }, { layout: "cluster-per-zone" })).toContain(
            'quorum:clusters.b.context = "b": the kubeconfig has no such context',
        );
    });

    test("is not checked on another platform, or on a machine without any kubeconfig", () => {
        expect(said({ context: "b" }, { platform: "gke" })).toBe("");
        vi.stubEnv("KUBECONFIG", path.join(folder, "gone"));
        expect(said({ context: "b" })).toBe("");
    });
});

test("a login by tokenFile is used, as in kubectl", async () => {
    const user = { tokenFile: write("token", "from-a-file") };
    await lookAt({ kubeconfig: write("with-token", kubeconfig("one", { user })) }, spec);
    expect(asked[0]!.headers.authorization).toBe("Bearer from-a-file");
});
