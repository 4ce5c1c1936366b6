// The example service over HTTP, with a stand-in for the CLI (cli.ts): the requests that it accepts, and what it keeps of a database.
import { execa } from "execa";
import type { FastifyInstance, InjectOptions } from "fastify";
import { createServer as listenOn, type AddressInfo } from "node:net";
import { once } from "node:events";
import { beforeEach, expect, test } from "vitest";
import { deploy, type Request } from "../../automation/index.js";
import { createServer } from "../../examples/tenants/server.js";
import { Tenants } from "../../examples/tenants/tenants.js";
import { FakeCli } from "../../sandbox/pulumi-engine/cli.js";

const COMMON: Request["spec"] = { engine: "postgresql", zones: ["a", "b", "c"], replicas: 1 };

let cli: FakeCli;
let tenants: Tenants;
let server: FastifyInstance;
beforeEach(async () => {
    cli = new FakeCli();
    tenants = await Tenants.open({ workspace: { pulumi: cli.command }, common: COMMON, limit: 5 });
    server = createServer(tenants);
});

const statusOf = async (request: InjectOptions) => (await server.inject(request)).statusCode;

test("a page of another site cannot send requests, whichever name it uses for the service", async () => {
    const url = "/databases";
    const headers = (host: string, origin?: string) => ({ host, ...(origin && { origin }) });
    const from = (host: string, origin?: string) =>
        statusOf({ method: "GET", url, headers: headers(host, origin) });
    expect(await from("127.0.0.1:8080")).toBe(200);
    expect(await from("localhost:8080", "http://localhost:8080")).toBe(200);
    expect(await from("evil.example:8080")).toBe(403);
    expect(await from("localhost.evil.example")).toBe(403);
    expect(await from("localhost:8080", "http://evil.example")).toBe(403);
    expect(await from("localhost:8080", "null")).toBe(403);
});

test("a database is created only by JSON with a name", async () => {
    const create = (type: string, payload: string) =>
        statusOf({
            method: "POST",
            url: "/databases",
            headers: { "content-type": type },
            payload,
        });
    expect(await create("text/plain", '{"name":"shop"}')).toBe(415);
    expect(await create("application/json", "{}")).toBe(400);
    expect(await create("application/json", "null")).toBe(400);
    expect(tenants.all).toEqual([]);
    expect(await create("application/json", '{"name":"shop"}')).toBe(202);
    await tenants.settled();
    expect(tenants.all).toMatchObject([{ name: "shop", members: { "shop-a-0": "ready" } }]);
});

test("a database beyond the limit is refused with the CLI's wording", async () => {
    tenants = await Tenants.open({ workspace: { pulumi: cli.command }, common: COMMON, limit: 2 });
    for (const name of ["shop", "wiki"]) tenants.create(name, {});
    const payload = { name: "mail" };
    const third = await createServer(tenants).inject({
        method: "POST",
        url: "/databases",
        payload,
    });
    await tenants.settled();
    expect(third.statusCode).toBe(422);
    expect(third.json()).toMatchObject({
        message:
            "The configuration has 1 problem; nothing was changed.\n" +
            '  quorum:name = "mail": this installation has 2 databases, which is its limit. Delete one first.',
    });
});

test("a stack that belongs to no tenant is not planned, and its password is not shown", async () => {
    await deploy({ pulumi: cli.command }, { stack: "prod", spec: COMMON });
    expect(await statusOf({ method: "GET", url: "/databases/prod/connection" })).toBe(404);
    expect(await statusOf({ method: "POST", url: "/databases/prod/plan", payload: {} })).toBe(404);
});

test("a refused change is forgotten, and the database stays as it was", async () => {
    tenants.create("shop", { version: "18" });
    await tenants.settled();
    const change = (payload: object) =>
        statusOf({ method: "PATCH", url: "/databases/shop", payload });
    expect(await change({ version: "17" })).toBe(202);
    await tenants.settled();
    expect(tenants.all[0]).toMatchObject({ wish: { version: "18" } });
    expect(tenants.all[0]!.problem).toContain("quorum:version");
    expect(await change({})).toBe(202);
    await tenants.settled();
    expect(tenants.all[0]!.problem).toBeUndefined();
});

test("a second service ends if the port is taken, before it changes anything", async () => {
    const first = listenOn().listen(0, "127.0.0.1");
    await once(first, "listening");
    const { port } = first.address() as AddressInfo;
    const second = await execa("node", ["--import", "tsx", "examples/tenants/main.ts"], {
        // No sandbox can store its state there, so the service would fail even if it ignored the port.
        env: { PORT: `${port}`, QUORUM_STATE: "/dev/null" },
        reject: false,
        timeout: 60_000,
    });
    first.close();
    expect(second.exitCode).toBe(1);
    expect(second.stdout).toBe("");
    expect(second.stderr).toContain(`EADDRINUSE: address already in use 127.0.0.1:${port}`);
});
