// Programs as other people write them, each with its own text. The kubelets are an imitation (kubelets.ts).
import { buildSync } from "esbuild";
import { execa } from "execa";
import { mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { ScriptedCluster } from "./kubelets.js";
import { refused, Stack, succeeded } from "./stack.js";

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
    const PROGRAM = `const shop = new DatabaseCluster("shop", { ...args, pod: { labels: pulumi.output({ team: "a" }) } });
const { binding, connection, credentials, endpoints, namespace } = shop;
for (const [name, value] of Object.entries({ ...binding, connection, credentials, write: endpoints.write, namespace }))
    new k8s.core.v1.Secret("uses-" + name, { stringData: { value: pulumi.interpolate\`\${value}\` } });`;
    const users = async () =>
        (await cluster.names("secrets", "default")).map((name) => name.split("-")[1]);
    beforeAll(async () => {
        stack = await create("shop");
        write(stack, PROGRAM);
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
            `new DatabaseCluster("shop", { ...args, pod: { labels: new random.RandomPet("team").id.apply((team) => ({ team })) } });`,
        );
        expect(refused(await stack.preview())).toMatch(
            /pod.labels .*is one output that is not known/,
        );
        write(stack, PROGRAM);
    });

    test("is not updated without Kubernetes, also with PULUMI_K8S_SKIP_UPDATE_UNREACHABLE", async () => {
        const file = join(stack.folder, "kubeconfig");
        const reachable = readFileSync(file, "utf8");
        const environment = { PULUMI_K8S_SKIP_UPDATE_UNREACHABLE: "true" };
        succeeded(await stack.up({ environment }));
        writeFileSync(file, reachable.replace(/(https:\/\/[^:]+):\d+/, "$1:1"));
        const larger = await stack.up({ environment, args: { storage: { size: "20Gi" } } });
        writeFileSync(file, reachable);
        expect(refused(larger)).toMatch(/unreachable|could not be read/);
    });

    test("cannot delete the database's namespace by a resource of its own", async ({ skip }) => {
        write(
            stack,
            `${PROGRAM}\nnew k8s.core.v1.Namespace("app-namespace", { metadata: { name: namespace } }, { parent: shop });`,
        );
        const second = await stack.up();
        skip(second.text.includes("already exists"), "this provider takes no object over");
        succeeded(second);
        write(stack, PROGRAM);
        const [, remedy] = /(pulumi state delete '[^']+')/.exec(refused(await stack.up()))!;
        await stack.shell(remedy!);
        succeeded(await stack.up());
        expect(await cluster.names("persistentvolumeclaims", "shop")).toHaveLength(1);
    });
});

describe("the Secret with the passwords is deleted", () => {
    let stack: Stack;
    let copy: object;
    let passwords: string[];
    beforeAll(async () => {
        stack = await create("lost", { credentials: { rotate: 1 } });
        succeeded(await stack.up());
        const { metadata, data } = (await credentialsOf("lost"))!;
        const { name, labels } = metadata;
        copy = { apiVersion: "v1", kind: "Secret", metadata: { name, labels }, data };
        passwords = Object.values(data!).filter(({ length }) => length > 10);
        await cluster.delete("secrets", "lost", name);
    });

    test("no update writes other passwords while no member is ready, and the state keeps the right ones", async () => {
        await cluster.setDown("lost", "lost-a-0", true);
        expect(refused(await stack.pulumi({}, "up", "--yes", "--refresh"))).toContain(
            "No member is ready that could print it",
        );
        await cluster.setDown("lost", "lost-a-0", false);
        expect(await credentialsOf("lost")).toBeUndefined();
        const { text } = await stack.pulumi({}, "stack", "export", "--show-secrets");
        expect(passwords.filter((password) => !text.includes(password))).toEqual([]);
    });

    test("a copy from kubectl apply leaves no password in clear in the state", async () => {
        await stack.shell(
            `kubectl --namespace lost apply --filename - <<<'${JSON.stringify(copy)}'`,
        );
        for (const flags of [[], ["--refresh", "--diff"]]) {
            const printed = succeeded(await stack.up({}, ...flags));
            const text = printed + (await stack.pulumi({}, "stack", "export")).text;
            expect(passwords.filter((password) => text.includes(password))).toEqual([]);
        }
    });
});

test.each([
    ["again", {}, "is still gone"],
    ["rotating", { credentials: { rotate: 1 } }, "does not exist"],
])(
    "%s: allowChanges writes the first passwords again, and only with a refresh",
    async (name, args, failure) => {
        const stack = await create(name, args);
        succeeded(await stack.up());
        const { data } = (await credentialsOf(name))!;
        await cluster.delete("secrets", name, `${name}-credentials`);
        await cluster.setDown(name, `${name}-a-0`, true);
        const allowed = { args: { allowChanges: [`passwords:${name}`] } };
        expect(refused(await stack.up(allowed))).toContain(failure);
        succeeded(await stack.preview(allowed, "--refresh"));
        const update = stack.up(allowed, "--refresh");
        await expect.poll(() => credentialsOf(name), { timeout: 200_000 }).toBeDefined();
        await cluster.setDown(name, `${name}-a-0`, false);
        succeeded(await update);
        expect((await credentialsOf(name))!.data).toEqual(data);
    },
);

test("changed passwords are not overwritten if only the claims and the state are left", async () => {
    const stack = await create("wiped");
    succeeded(await stack.up());
    const kubectl = (line: string) => stack.shell(`kubectl --namespace wiped ${line}`);
    await kubectl(
        `patch secret wiped-credentials --patch '{"stringData":{"servers.app-password":"changed"}}'`,
    );
    succeeded(await stack.pulumi({}, "refresh", "--yes", "--skip-preview"));
    await kubectl("delete all,configmaps,secrets,endpointslices --all --wait=false");
    expect(refused(await stack.preview({}, "--refresh"))).toContain("wiped-credentials is gone");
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

describe("a service with @quorum-db/quorum/automation deletes nothing of another program", () => {
    let stack: Stack;
    const deploy = async (file: string) => {
        const { exitCode, all } = await execa("node", [file], {
            cwd: join(stack.folder, "service"),
            env: stack.environment,
            all: true,
            reject: false,
        });
        expect(await cluster.names("statefulsets", "tenant")).toHaveLength(1);
        return refused({ isOk: exitCode === 0, text: all });
    };
    beforeAll(async () => {
        stack = await create("tenant");
        write(
            stack,
            `new DatabaseCluster("database", args); new k8s.core.v1.ConfigMap("application");`,
        );
        succeeded(await stack.up());
        mkdirSync(join(stack.folder, "service"));
        writeFileSync(
            join(stack.folder, "service/index.js"),
            `exports.run = () => require("@quorum-db/quorum/automation").deploy({}, { stack: "tenant", spec: { engine: "postgresql", zones: ["a"] } });`,
        );
        for (const file of ["index.js", "dist/index.js"]) {
            const runner = `run-${file.replace("/", "-")}`;
            writeFileSync(join(stack.folder, "service", runner), `require("./${file}").run();`);
        }
    });

    test("from a bundle, beside which its own index.js is", async () => {
        const service = join(stack.folder, "service");
        buildSync({
            entryPoints: [join(service, "index.js")],
            outfile: join(service, "dist/index.js"),
            ...{ bundle: true, platform: "node", external: ["@pulumi/*"], logLevel: "error" },
        });
        expect(await deploy("run-dist-index.js")).toContain("cannot run from a bundle");
    });

    test("in the stack of another program", async () => {
        expect(await deploy("run-index.js")).toMatch(
            /belongs to another program.*ConfigMap::application/,
        );
    });

    test("or with protect, which it would remove", async () => {
        write(stack, `new DatabaseCluster("database", args, { protect: true });`);
        succeeded(await stack.up());
        expect(await deploy("run-index.js")).toContain("would unprotect");
    });
});
