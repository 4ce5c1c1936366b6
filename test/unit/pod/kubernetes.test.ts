// The Kubernetes client of pods over real HTTPS, against a server that gives prepared answers. test/pods shows that a real API server
// accepts these requests.
import { once } from "node:events";
import { readFileSync } from "node:fs";
import type { IncomingMessage, ServerResponse } from "node:http";
import { createServer } from "node:https";
import type { AddressInfo } from "node:net";
import { text } from "node:stream/consumers";
import { expect, onTestFinished, test } from "vitest";
import {
    isConflict,
    Kubernetes,
    overHttps,
    ownServer,
} from "../../../components/pod/kubernetes.js";
import { Authority } from "../../../sandbox/test/authority.js";
import { TestApi } from "./api.js";
import { Scene } from "./scene.js";

type Answer = (response: ServerResponse) => void;

const saying =
    (status: number, body: unknown, headers = {}): Answer =>
    (response) =>
        void response
            .writeHead(status, headers)
            .end(typeof body === "string" ? body : JSON.stringify(body));
const refusing = (code: number, message: string) => saying(code, { kind: "Status", code, message });
const FOUND = saying(200, { metadata: { uid: "7" } });

/** A server that gives these answers one after another, and a client with a mounted login for it. */
async function serving(answers: Answer[], seconds = 20) {
    const scene = new Scene();
    const authority = new Authority(scene.folder("authority"));
    const pair = readFileSync(authority.issue("api", "IP:127.0.0.1"));
    const requests: (Pick<IncomingMessage, "method" | "url" | "headers"> & { body: string })[] = [];
    let connections = 0;
    const server = createServer({ key: pair, cert: pair }, (request, response) => {
        const { method, url, headers } = request;
        void text(request).then((body) => {
            requests.push({ method, url, headers, body });
            answers.shift()!(response);
        });
    }).on("connection", () => (connections += 1));
    await once(server.listen(0, "127.0.0.1"), "listening");
    onTestFinished(() => server.close().closeAllConnections());
    const login = {
        server: `https://127.0.0.1:${(server.address() as AddressInfo).port}\n`,
        token: "first",
        "ca.crt": readFileSync(authority.file("ca.crt"), "utf8"),
    };
    scene.mount("api", login);
    const transport = overHttps({ files: `${scene.pod.paths.api}/`, seconds });
    const client = new Kubernetes(transport, "shop");
    return { scene, login, client, requests, connections: () => connections };
}

test("requests have the API's paths and share one connection", async () => {
    const { client, requests, connections } = await serving([FOUND, FOUND, FOUND]);
    expect(await client.get("endpointslices", "orders")).toEqual({ metadata: { uid: "7" } });
    await client.patch("secrets", "orders", { data: { key: null } });
    await client.delete("pods", "orders-a-0-0", { isDryRun: true });
    expect(requests.map(({ method, url, body }) => `${method!} ${url!} ${body}`)).toEqual([
        "GET /apis/discovery.k8s.io/v1/namespaces/shop/endpointslices/orders ",
        'PATCH /api/v1/namespaces/shop/secrets/orders?fieldManager=quorum {"data":{"key":null}}',
        "DELETE /api/v1/namespaces/shop/pods/orders-a-0-0?dryRun=All ",
    ]);
    expect(requests[1]!.headers["content-type"]).toBe("application/merge-patch+json");
    expect(connections()).toBe(1);
});

test("a new token and a new address are used as soon as they are mounted", async () => {
    const [first, second] = [await serving([FOUND]), await serving([FOUND])];
    await first.client.get("pods", "a");
    first.scene.mount("api", { ...second.login, token: "second" });
    await first.client.get("pods", "a");
    const tokens = [first, second].map(({ requests }) => requests[0]!.headers.authorization);
    expect(tokens).toEqual(["Bearer first", "Bearer second"]);
});

test("a server of another CA never gets the token", async () => {
    const [own, other] = [await serving([]), await serving([FOUND])];
    own.scene.mount("api", { server: other.login.server });
    await expect(own.client.get("pods", "a")).rejects.toThrow(/certificate/);
    expect(other.requests).toEqual([]);
});

test("only the API server's own 404 means that an object is missing", async () => {
    const { client } = await serving([
        refusing(404, 'pods "a" not found'),
        saying(404, "<h1>Not Found</h1>"),
        saying(404, { message: "no route to this cluster" }),
        refusing(403, 'pods "a" is forbidden'),
    ]);
    expect(await client.find("pods", "a")).toBeUndefined();
    await expect(client.find("pods", "a")).rejects.toThrow(
        "HTTP 404 is no answer of an API server",
    );
    await expect(client.delete("pods", "a")).rejects.toThrow("is no answer of an API server");
    await expect(client.find("pods", "a")).rejects.toThrow('"a" is forbidden in namespace shop');
});

test("a write that another writer has overtaken is a conflict", async () => {
    const { client } = await serving([refusing(409, "the object has been modified")]);
    await expect(client.patch("secrets", "a", {})).rejects.toSatisfy(isConflict);
});

test.each<[string, Answer]>([
    ["never begins", () => undefined],
    ["stops halfway", (response) => void response.writeHead(200).write("{")],
])("an answer that %s ends at the time limit", async (_, answer) => {
    const { client } = await serving([answer, answer], 0.5);
    await expect(client.find("pods", "a")).rejects.toThrow(/does not answer|aborted/);
});

test("a request is sent again if an idle connection was closed, and not if a new one is", async () => {
    const reset: Answer = (response) => void response.destroy();
    const { client, requests } = await serving([FOUND, reset, FOUND, reset, reset]);
    await client.get("pods", "a");
    expect(await client.get("pods", "a")).toEqual({ metadata: { uid: "7" } });
    await expect(client.get("pods", "a")).rejects.toThrow("socket hang up");
    expect(requests).toHaveLength(5);
});

test("the time is the API server's", async () => {
    const { client } = await serving([saying(200, {}, { date: "Sat, 01 Jan 2000 12:00:00 GMT" })]);
    await client.get("pods", "a");
    expect(client.date().toISOString()).toMatch(/^2000-01-01T12:00:/);
});

test("the pod's own API server may have an IPv6 address", () => {
    const env = { KUBERNETES_SERVICE_HOST: "fd00::1", KUBERNETES_SERVICE_PORT: "6443" };
    expect(ownServer(env)).toBe("https://[fd00::1]:6443");
    expect(ownServer({})).toBe("https://kubernetes.default.svc:443");
});

test("a member in another Kubernetes cluster reads the record where it is kept", async () => {
    const home = new TestApi();
    home.setRecord({ clusterId: "7" });
    const { pod, api } = new Scene({}, { home: home.transport });
    expect(await pod.records.read()).toMatchObject({ clusterId: "7" });
    expect(api.requests).toEqual([]);
});

test.each([
    ["orders-b-0", "b"],
    ["orders-c-12", "c"],
    ["orders-master-b-0", "b"],
    ["orders-a-b-0", "a-b"],
    ["orders-a-0", undefined],
    ["orders-bb-0", undefined],
    ["others-b-0", undefined],
])("a job knows the Kubernetes cluster of %s by its name: %s", (member, zone) => {
    const { transport } = new TestApi();
    const { pod } = new Scene({}, { remotes: { b: transport, c: transport, "a-b": transport } });
    expect(pod.kubernetesOf(member)).toBe(zone ? pod.remotes.get(zone) : pod.home);
});
