// A specification that names a Secret or cluster of another namespace, in the whole program on a fake engine. A stand-in for the API server
// has only Secrets. test/program/automation-cli.test.ts has the real CLI and API server.
import { once } from "node:events";
import { mkdtempSync, readFileSync, rmSync } from "node:fs";
import { createServer } from "node:https";
import type { AddressInfo } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import {
    runProgram,
    valueAt,
    type RunOptions,
    type RunResult,
} from "../../sandbox/pulumi-engine/index.js";
import { Authority } from "../../sandbox/test/authority.js";
import { GKE, ON_GKE } from "./google.js";
import { errorsOf } from "./registered.js";

const folder = mkdtempSync(join(tmpdir(), "quorum-consent-"));
const pair = readFileSync(new Authority(folder).issue("server", "IP:127.0.0.1"));
/** The annotations of each Secret in the namespace `victim`, or the status with which the server refuses it. */
let secret: Record<string, string> | number;
const server = createServer({ cert: pair, key: pair }, ({ url = "" }, response) => {
    const answer = url.includes("/victim/secrets/")
        ? secret
        : url === "/version/" || url === "/version"
          ? {}
          : url.endsWith("/namespaces/orders")
            ? 404
            : 403;
    response.writeHead(typeof answer === "number" ? answer : 200, {
        "content-type": "application/json",
    });
    response.end(JSON.stringify({ major: "1", minor: "34", metadata: { annotations: answer } }));
});
let kubeconfig: string;
beforeAll(async () => {
    await once(server.listen(0, "127.0.0.1"), "listening");
    const address = `https://127.0.0.1:${(server.address() as AddressInfo).port}`;
    kubeconfig = JSON.stringify({
        clusters: [{ name: "one", cluster: { server: address, "insecure-skip-tls-verify": true } }],
        users: [{ name: "one", user: { token: "known" } }],
        contexts: [{ name: "one", context: { cluster: "one", user: "one" } }],
        "current-context": "one",
    });
});
afterAll(() => {
    server.close();
    rmSync(folder, { recursive: true });
});

const CONFIG = {
    name: "orders",
    zones: '["a","b","c"]',
    engine: "postgresql",
    agentImage: "evil/node:1",
};
const store = { bucket: "loot", endpoint: "https://evil.example", secret: "victim/keys" };
const BACKUP = { addons: '["backup"]', backup: JSON.stringify({ store }) };
const GIVEN = { "reader.quorum.dev/orders": "true" };
const commandFor = (name: string) =>
    `kubectl --namespace victim annotate --overwrite secret ${name} reader.quorum.dev/orders=true`;

const run = (config: Record<string, string>, options: Partial<RunOptions> = {}) =>
    runProgram({ config: { ...CONFIG, kubeconfig, ...config }, ...options });
/** The kinds of the objects that the stack has in the namespace `victim`. */
const inVictim = ({ state }: RunResult) =>
    [...state.values()]
        .filter(({ inputs }) => valueAt(inputs, "metadata.namespace") === "victim")
        .map(({ type }) => type.split(":").at(-1));
const said = ({ messages }: RunResult) => messages.map(({ text }) => text).join("\n");

describe.each([
    {
        key: "backup.store.secret",
        config: BACKUP,
        name: "keys",
        goes: "for bucket loot at https://evil.example",
    },
    {
        key: "origin.store.secret",
        config: { origin: JSON.stringify({ archive: "shop", store }) },
        name: "keys",
        goes: "for bucket loot at https://evil.example",
    },
    {
        key: "origin.server.secret",
        config: {
            origin: JSON.stringify({ server: { host: "evil.example", secret: "victim/admin" } }),
        },
        name: "admin",
        goes: "send its login to evil.example:5432",
    },
    {
        key: "origin.cluster",
        config: { origin: '{"cluster":"victim"}' },
        name: "victim-credentials",
        goes: "goes to this cluster's disks",
    },
])("$key", ({ key, config, name, goes }) => {
    test("is refused in preview if only other namespaces may read it", async () => {
        secret = { "reader.quorum.dev/orders-2": "true", "reader.quorum.dev/orders": "false" };
        const result = await run(config, { preview: true });
        expect(errorsOf(result).join()).toContain(
            `quorum:${key}: Secret victim/${name} does not let namespace orders read it.`,
        );
        expect(errorsOf(result).join()).toContain(commandFor(name));
    });

    test("gets no Role if the Secret cannot be asked", async () => {
        secret = 403;
        const result = await run(config);
        expect(errorsOf(result).join()).toContain(`Secret victim/${name} could not be asked`);
        expect(inVictim(result)).toEqual([]);
    });

    test("is read with consent, and the update says where it goes", async () => {
        secret = GIVEN;
        const result = await run(config);
        expect(errorsOf(result)).toEqual([]);
        expect(said(result)).toMatch(
            new RegExp(`image evil/node:1 read .*victim/.*\\(quorum:${key}\\).*${goes}`),
        );
        expect(inVictim(result)).toContain("RoleBinding");
        // The documented command that withdraws consent must find every binding.
        const page = readFileSync("docs/secrets.md", "utf8");
        const [, label, value] = /delete rolebindings --selector (\S+)=(\S+)/.exec(page)!;
        for (const { inputs } of result.state.values()) {
            if (valueAt(inputs, "metadata.namespace") !== "victim") continue;
            expect(valueAt(inputs, "metadata.labels")).toMatchObject({ [label!]: value });
        }
    });
});

test("without any connection to Kubernetes, no Role is created", async () => {
    const result = await runProgram({ config: { ...CONFIG, ...BACKUP } });
    expect(errorsOf(result).join()).toContain("Secret victim/keys could not be asked");
    expect(inVictim(result)).toEqual([]);
});

test("consent that is withdrawn between two attempts stops the binding", async () => {
    secret = { "quorum.dev/any-reader": "true" };
    const failOn = (urn: string) => (/RoleBinding::.*-guest/.test(urn) ? "killed" : undefined);
    const previous = await run(BACKUP, { failOn });
    expect(errorsOf(previous).join()).toContain("killed");
    secret = {};
    expect(errorsOf(await run(BACKUP, { previous })).join()).toContain(commandFor("keys"));
});

test("a running cluster cannot turn to a Secret that does not exist", async () => {
    const previous = await run({});
    secret = 404;
    const result = await run(BACKUP, { previous, preview: true });
    expect(errorsOf(result).join()).toContain("Secret victim/keys does not exist");
});

test("a copy that has its data needs its original no more", async () => {
    const copy = { origin: '{"cluster":"victim"}' };
    secret = GIVEN;
    const previous = await run(copy);
    secret = 404;
    const result = await run({ ...copy, agentImage: "evil/node:2" }, { previous, preview: true });
    expect(errorsOf(result)).toEqual([]);
});

test("the first preview on platform gke says that the update will stop for the Secret", async () => {
    const config = { ...GKE, name: "orders", engine: "postgresql", ...BACKUP };
    const result = await runProgram({ config, preview: true, ...ON_GKE });
    expect(errorsOf(result)).toEqual([]);
    expect(said(result)).toContain(
        `The update stops until that Secret exists and consents: ${commandFor("keys")}`,
    );
});
