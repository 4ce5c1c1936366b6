// Programs as other people write them, each with its own text. The kubelets are an imitation (kubelets.ts).
import { buildSync } from "esbuild";
import { mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { release } from "../../components/plan/kept-data.js";
import { IS_SOAK } from "../harness/depth.js";
import { ScriptedCluster } from "./kubelets.js";
import { refused, resultOf, Stack, succeeded } from "./stack.js";

let cluster: ScriptedCluster;
beforeAll(async () => {
    cluster = await ScriptedCluster.start();
});
afterAll(() => cluster.stop());

const create = (name: string, args = {}) =>
    Stack.create(cluster, name, { entry: "existingPlatform", args: { replicas: 1, ...args } });

function write({ folder }: Stack, body: string): void {
    const head = `const k8s = require("@pulumi/kubernetes"), pulumi = require("@pulumi/pulumi"), random = require("@pulumi/random");
const { DatabaseCluster } = require("@quorum-db/quorum");
const { args } = JSON.parse(process.env.SCENARIO);`;
    writeFileSync(join(folder, "index.js"), `${head}\n${body}`);
}

const credentialsOf = async (name: string) =>
    (await cluster.list("secrets", name)).find(
        ({ metadata }) => metadata.name === `${name}-credentials`,
    );

describe("an application beside the database", () => {
    let stack: Stack;
    const PROGRAM = `const shop = new DatabaseCluster("database", { ...args, pod: { labels: pulumi.output({ team: "a" }) } });
const { binding, connection, credentials, endpoints, namespace } = shop;
for (const [name, value] of Object.entries({ ...binding, connection, credentials, write: endpoints.write, namespace }))
    new k8s.core.v1.Secret("uses-" + name, { stringData: { value: pulumi.interpolate\`\${value}\` } });`;
    const users = async () =>
        (await cluster.names("secrets", "default")).map((name) => name.split("-")[1]);
    beforeAll(async () => {
        stack = await create("shop");
        write(stack, PROGRAM);
        stack.base = { ...stack.base, environment: { PULUMI_K8S_SKIP_UPDATE_UNREACHABLE: "true" } };
    });

    test("gets the namespace at once, and all other outputs when the database answers", async () => {
        cluster.failing.add("shop/membership");
        refused(await stack.up({}, "--continue-on-error"));
        expect(await users()).toEqual(["namespace"]);
        cluster.failing.clear();
        succeeded(await stack.up());
        expect(await users()).toEqual(
            expect.arrayContaining(["connection", "credentials", "host", "password", "write"]),
        );
        const [member] = await cluster.list("statefulsets", "shop");
        expect(member!.spec).toMatchObject({ template: { metadata: { labels: { team: "a" } } } });
    });

    test("is not replaced when the database grows", async () => {
        const text = succeeded(await stack.preview({ args: { replicas: 3 } }));
        expect(text).toContain("shop-b-0");
        expect(text).not.toContain("uses-");
    });

    test("cannot give a whole map that preview does not know", async () => {
        write(
            stack,
            `new DatabaseCluster("database", { ...args, pod: { labels: new random.RandomPet("team").id.apply((team) => ({ team })) } });`,
        );
        expect(refused(await stack.preview())).toMatch(
            /pod.labels .*is one output that is not known/,
        );
        write(stack, PROGRAM);
    });

    test("is not updated without Kubernetes, also with PULUMI_K8S_SKIP_UPDATE_UNREACHABLE", async () => {
        const file = join(stack.folder, "kubeconfig");
        const reachable = readFileSync(file, "utf8");
        writeFileSync(file, reachable.replace(/(https:\/\/[^:]+):\d+/, "$1:1"));
        const larger = await stack.up({ args: { storage: { size: "20Gi" } } });
        writeFileSync(file, reachable);
        expect(refused(larger)).toMatch(/unreachable|could not be read/);
    });

    test("cannot delete the database's namespace by a resource of its own that has taken it over", async () => {
        write(
            stack,
            `${PROGRAM}
const provider = new k8s.Provider("upserting", { upsertExistingObjects: true });
new k8s.core.v1.Namespace("app-namespace", { metadata: { name: namespace } }, { parent: shop, provider });`,
        );
        succeeded(await stack.up());
        write(stack, PROGRAM);
        expect(refused(await stack.up())).toContain("remove it with pulumi state delete");
        const { urn } = (await stack.resources()).find(({ urn }) =>
            urn.endsWith("::app-namespace"),
        )!;
        await stack.shell(`pulumi state delete '${urn}'`);
    });

    describe("is not deleted by a service with @quorum-db/quorum/automation", () => {
        const service = (file = "") => join(stack.folder, "service", file);
        const deploy = async (file: string) => {
            const place = { cwd: service(), env: stack.environment };
            const result = await resultOf("node", ["--eval", `require("./${file}").run()`], place);
            expect(await cluster.names("statefulsets", "shop")).toHaveLength(1);
            return refused(result);
        };
        beforeAll(() => {
            mkdirSync(service());
            writeFileSync(
                service("index.js"),
                `exports.run = () => require("@quorum-db/quorum/automation").deploy({}, { stack: "shop", spec: { engine: "postgresql", zones: ["a"] } });`,
            );
        });

        test("from a bundle, beside which its own index.js is", async () => {
            buildSync({
                entryPoints: [service("index.js")],
                outfile: service("dist/index.js"),
                ...{ bundle: true, platform: "node", external: ["@pulumi/*"], logLevel: "error" },
            });
            expect(await deploy("dist/index.js")).toContain("cannot run from a bundle");
        });

        test("in the stack of another program", async () => {
            expect(await deploy("index.js")).toMatch(
                /belongs to another program, and this call would delete urn:/,
            );
        });

        test("or with protect, which it would remove", async () => {
            write(
                stack,
                `new DatabaseCluster("database", { ...args, pod: { labels: { team: "a" } } }, { protect: true });`,
            );
            succeeded(await stack.up());
            expect(await cluster.names("persistentvolumeclaims", "shop")).toHaveLength(1);
            expect(await deploy("index.js")).toContain("would unprotect");
        });
    });
});

describe.each([
    { name: "lost", args: {}, failure: "is still gone" },
    ...(IS_SOAK
        ? [{ name: "rotating", args: { credentials: { rotate: 1 } }, failure: "does not exist" }]
        : []),
])("the Secret with the passwords is deleted, with $args", ({ name, args, failure }) => {
    let stack: Stack;
    let original: NonNullable<Awaited<ReturnType<typeof credentialsOf>>>;
    const passwords = () => Object.values(original.data!).filter(({ length }) => length > 10);
    const kubectl = (line: string) => stack.shell(`kubectl --namespace ${name} ${line}`);
    const secret = `secret/${name}-credentials`;
    const remove = async () => {
        await stack.shell(release(name, [secret]));
        await kubectl(`delete ${secret}`);
    };
    beforeAll(async () => {
        stack = await create(name, args);
        succeeded(await stack.up());
        original = (await credentialsOf(name))!;
        await remove();
        await cluster.setDown(name, `${name}-a-0`, true);
    });

    test("no update writes other passwords while no member is ready, and the state keeps the right ones", async () => {
        expect(refused(await stack.pulumi({}, "up", "--yes", "--refresh"))).toContain(
            "No member is ready that could print it",
        );
        expect(await credentialsOf(name)).toBeUndefined();
        const { text } = await stack.pulumi({}, "stack", "export", "--show-secrets");
        expect(passwords().filter((password) => !text.includes(password))).toEqual([]);
    });

    test("allowChanges writes the first passwords again, and only with a refresh", async () => {
        const allowed = { args: { allowChanges: [`passwords:${name}`] } };
        expect(refused(await stack.up(allowed))).toContain(failure);
        const update = stack.pulumi(allowed, "up", "--yes", "--refresh");
        await expect.poll(() => credentialsOf(name), { timeout: 200_000 }).toBeDefined();
        await cluster.setDown(name, `${name}-a-0`, false);
        succeeded(await update);
        expect((await credentialsOf(name))!.data).toEqual(original.data);
    });

    test("a copy from kubectl apply leaves no password in clear in the state", async () => {
        const {
            metadata: { labels },
            data,
        } = original;
        const metadata = { name: `${name}-credentials`, labels };
        const copy = JSON.stringify({ apiVersion: "v1", kind: "Secret", metadata, data });
        await remove();
        await kubectl(`apply --filename - <<<'${copy}'`);
        for (const flags of [[], ["--refresh", "--diff"]]) {
            const printed = succeeded(await stack.up({}, ...flags));
            const text = printed + (await stack.pulumi({}, "stack", "export")).text;
            expect(passwords().filter((password) => text.includes(password))).toEqual([]);
        }
    });

    test("changed passwords are not overwritten if only the claims and the state are left", async () => {
        await kubectl(
            `patch secret ${name}-credentials --patch '{"stringData":{"servers.app-password":"changed"}}'`,
        );
        succeeded(await stack.pulumi({}, "refresh", "--yes", "--skip-preview"));
        await stack.shell(release(name, [secret]));
        await kubectl("delete all,configmaps,secrets,endpointslices --all --wait=false");
        expect(refused(await stack.preview({}, "--refresh"))).toContain(
            `${name}-credentials is gone`,
        );
    });
});

test("a backend with the deprecated layout has a preview", async () => {
    const stack = await create("unused");
    mkdirSync(join(stack.folder, "legacy"));
    const environment = {
        PULUMI_BACKEND_URL: `file://${stack.folder}/legacy`,
        PULUMI_DIY_BACKEND_LEGACY_LAYOUT: "1",
        PULUMI_DIY_BACKEND_IGNORE_DEPRECATION_ERROR: "1",
    };
    succeeded(await stack.pulumi({ environment }, "stack", "init", "old"));
    succeeded(await stack.preview({ environment }));
});
