// The example service, started as its README says, and used over HTTP: it manages two databases at the same time through the Automation
// API, with the real CLI and real PostgreSQL. The databases are deleted at the end.
import { execa } from "execa";
import { afterAll, beforeAll, expect, test } from "vitest";
import type { Database } from "../../../../examples/tenants/tenants.js";
import type { Plan } from "../../../../automation/index.js";
import { ensureSandbox, kubectl } from "../../../../sandbox/index.js";
import { eventually, Namespace } from "../../../harness/pods/kubernetes.js";

const PORT = 8181;
const NAMES = ["shop", "wiki"];
/** Time limit of an update. */
const SECONDS = 300;

let service: ReturnType<typeof start>;
const start = () =>
    execa("node", ["--import", "tsx", "examples/tenants/main.ts"], {
        env: { PORT: `${PORT}` },
        all: true,
        reject: false,
    });

async function ask(method: string, path: string, body?: object) {
    const response = await fetch(`http://127.0.0.1:${PORT}${path}`, {
        method,
        ...(body && {
            headers: { "content-type": "application/json" },
            body: JSON.stringify(body),
        }),
    });
    const text = await response.text();
    const isJson = response.headers.get("content-type")?.startsWith("application/json");
    return { status: response.status, answer: isJson ? (JSON.parse(text) as unknown) : text };
}

const databases = async () => (await ask("GET", "/databases")).answer as Database[];
const named = async (name: string) => (await databases()).find((each) => each.name === name)!;

const idle = (what: string) =>
    eventually(what, SECONDS, async () => (await databases()).every(({ activity }) => !activity));

async function deleteAll(): Promise<void> {
    await idle("the service to be idle");
    for (const { name } of await databases()) {
        await ask("DELETE", `/databases/${name}`);
    }
    await idle("all databases to be deleted");
}

beforeAll(async () => {
    await ensureSandbox(["postgresql"]);
    service = start();
    await eventually("the service", 120, async () => (await ask("GET", "/")).status === 200);
    await deleteAll();
});

afterAll(async () => {
    await deleteAll();
    service.kill();
    await service;
});

test("two databases are created at once", async () => {
    for (const name of NAMES) {
        expect((await ask("POST", "/databases", { name, replicas: 1 })).status).toBe(202);
    }
    await idle("both databases");
    expect(
        (await databases()).map(({ name, members, problem }) => [name, members, problem]),
    ).toEqual(NAMES.map((name) => [name, { [`${name}-a-0`]: "ready" }, undefined]));
    for (const name of NAMES) await new Namespace(name).ready(1, 10);
});

test("scaling can be previewed, stopped in the middle, and continued", async () => {
    const planned = (await ask("POST", "/databases/shop/plan", { replicas: 3 })).answer as Plan;
    expect(planned.refused).toBe(false);
    expect(planned.remarks.map(({ text }) => text)).toEqual(
        expect.arrayContaining([
            "shop: shop-b-0 joins in zone b, and copies the data from the other members.",
            "shop: shop-c-0 joins in zone c, and copies the data from the other members.",
        ]),
    );

    await ask("PATCH", "/databases/shop", { replicas: 3 });
    const joins = async () => Object.values((await named("shop")).members).includes("joining");
    await eventually("a member that joins", SECONDS, joins);
    await ask("POST", "/databases/shop/stop");
    await idle("the update to end");
    expect((await named("shop")).problem).toBe("It was stopped.");

    const news = new Set<string | undefined>();
    await ask("PATCH", "/databases/shop", {});
    await eventually("the update to continue", SECONDS, async () => {
        const { activity, news: said } = await named("shop");
        news.add(said);
        return activity === undefined;
    });
    expect(await named("shop")).toMatchObject({
        members: { "shop-a-0": "ready", "shop-b-0": "ready", "shop-c-0": "ready" },
    });
    expect((await named("shop")).problem).toBeUndefined();
    await new Namespace("shop").ready(3, 10);
    // Only the membership job says these. The test sees a sample of its lines, because each replaces the previous one.
    expect([...news].join("\n")).toMatch(
        /stream|part of the cluster|still waiting|the members are/,
    );
});

test("a deleted database leaves nothing in Kubernetes", async () => {
    await deleteAll();
    expect(await databases()).toEqual([]);
    const namespaces = await kubectl(["get", "namespaces", "-o", "name"]);
    expect(NAMES.filter((name) => namespaces.includes(`namespace/${name}`))).toEqual([]);
});
