// examples/python, with the packed package as a plugin and a generated SDK. The kubelets are an imitation (kubelets.ts). The program runs
// inline, so this does not test Pulumi's language host for Python, or `pulumi package add`.
import { execa } from "execa";
import { cpSync, mkdtempSync, readFileSync, writeFileSync } from "node:fs";
import { delimiter, join } from "node:path";
import { afterAll, beforeAll, describe, expect, inject, test } from "vitest";
import { parse, stringify } from "yaml";
import { programDirectory } from "../../sandbox/places.js";
import { preparePulumi } from "../../sandbox/pulumi/home.js";
import { unless } from "../harness/pods/skipped.js";
import { lackOf } from "../harness/lacks.js";
import { ScriptedCluster } from "./kubelets.js";
import { generateSdk, installRequirements, pythonVersion } from "./python.js";
import { refused, resultOf, succeeded } from "./stack.js";

const EXAMPLE = join(programDirectory, "examples", "python");
const FIXTURES = join(import.meta.dirname, "fixtures");
const MINUTES = 60_000;

const python = await pythonVersion();

describe("a program in Python", unless(lackOf("python3", Boolean(python))), () => {
    let cluster: ScriptedCluster;
    let cli: string;
    let place: { cwd: string; env: Record<string, string> };

    const pulumi = async (...args: string[]) => (await execa(cli, args, place)).stdout;
    const outputsOf = async (stack: string, ...flags: string[]) =>
        JSON.parse(await pulumi("stack", "output", "--json", "--stack", stack, ...flags)) as Record<
            string,
            unknown
        >;

    const run = (file: string, args: string[], env = {}) =>
        resultOf("python3", [join(FIXTURES, "inline.py"), file, ...args], {
            ...place,
            env: { ...place.env, ...env },
        });
    const example = (...args: string[]) => run(join(EXAMPLE, "__main__.py"), args);

    beforeAll(async () => {
        cluster = await ScriptedCluster.start();
        const cwd = mkdtempSync(join(inject("installation"), "python-"));
        const [KUBECONFIG, sdk] = [join(cwd, "kubeconfig"), join(cwd, "sdk")];
        // Only the example's provider knows the context. So the component must take its connection from that provider.
        const { "current-context": context, ...contexts } = parse(
            cluster.plane.kubeconfig,
        ) as Record<string, unknown>;
        writeFileSync(KUBECONFIG, stringify(contexts));
        // `pulumi package add` writes this entry. As in the example, the path has an alias in place of the scope.
        const packages = { quorum: "./plugin/node_modules/quorum" };
        const original = join(cwd, "../node_modules/@quorum-db/quorum");
        cpSync(original, join(cwd, packages.quorum), { recursive: true });
        const project = parse(readFileSync(join(EXAMPLE, "Pulumi.yaml"), "utf8")) as {
            config: object;
        };
        const config = { ...project.config, context };
        writeFileSync(join(cwd, "Pulumi.yaml"), stringify({ ...project, config, packages }));
        const prepared = await preparePulumi({ stateDir: join(cwd, "state") });
        const installed = await installRequirements(join(EXAMPLE, "requirements.txt"), python!);
        const PYTHONPATH = [installed, sdk].join(delimiter);
        cli = prepared.pulumi;
        place = { cwd, env: { ...prepared.env, KUBECONFIG, PYTHONPATH } };
        await generateSdk(await pulumi("package", "get-schema", packages.quorum), sdk);
    }, 10 * MINUTES);
    afterAll(() => cluster.stop());

    test("a new database gets the zones of the nodes, its admission policy, and a label from an output", async () => {
        expect(succeeded(await example("dev", "up"))).toContain(
            "members are spread over the nodes of zones a, b, c",
        );
        const { application } = await outputsOf("dev");
        expect(application).toMatch(/^shop-\w+$/);
        expect(await cluster.list("statefulsets", "orders")).toMatchObject(
            ["a", "b", "c"].map((zone) => ({
                metadata: { name: `orders-${zone}-0` },
                spec: { template: { metadata: { labels: { "used-by": application } } } },
            })),
        );
        const { deployment } = JSON.parse(await pulumi("stack", "export")) as {
            deployment: { resources: { type: string; protect?: boolean }[] };
        };
        const protectionOf = (kind: string) =>
            deployment.resources
                .filter(({ type }) => type.endsWith(`:${kind}`))
                .map(({ protect = false }) => protect);
        expect(protectionOf("ValidatingAdmissionPolicy")).toHaveLength(1);
        expect(protectionOf("DatabaseCluster")).toEqual([true]);
    });

    test("the outputs arrive, and the password is a secret", async () => {
        const outputs = await outputsOf("dev");
        expect(outputs).toMatchObject({
            endpoints: { write: "orders.orders.svc.cluster.local:5432" },
            pooler: { write: expect.stringContaining("orders-pooler") as unknown },
            readme: expect.stringContaining("orders-b-0") as unknown,
            password: "[secret]",
        });
        const { password } = await outputsOf("dev", "--show-secrets");
        const [secret] = await cluster.list("secrets", outputs["application"] as string);
        expect(atob(secret!.data!["DATABASE_URL"]!)).toContain(`:${password as string}@orders`);
        expect(await pulumi("stack", "export")).not.toContain(password);
    });

    test("a restart while a member is down is refused", async () => {
        await cluster.setDown("orders", "orders-a-0", true);
        await pulumi("config", "set", "--stack", "dev", "memory", "2Gi");
        // An update would wait two minutes for the member.
        const text = refused(await example("dev", "preview"));
        await pulumi("config", "rm", "--stack", "dev", "memory");
        await cluster.setDown("orders", "orders-a-0", false);
        expect(text).toContain("orders-a-0 is down, and the restart of");
    });

    test("a kubeconfig that would have no effect is refused", async () => {
        const env = { OWN_KUBECONFIG: cluster.plane.kubeconfig, PLATFORM: "gke" };
        expect(
            refused(await run(join(FIXTURES, "kubeconfig.py"), ["billing", "preview"], env)),
        ).toMatch(/kubeconfig.*has no effect beside platform gke/);
    });

    test("the argument kubeconfig takes the place of a provider, and every output of the schema arrives", async () => {
        const env = { KUBECONFIG: "missing", OWN_KUBECONFIG: cluster.plane.kubeconfig };
        succeeded(await run(join(FIXTURES, "kubeconfig.py"), ["billing", "up"], env));
        expect(await cluster.names("statefulsets", "billing")).toEqual(["billing-a-0"]);
        expect(await outputsOf("billing")).toEqual({
            namespace: "billing",
            users: {},
            member_details: [expect.objectContaining({ name: "billing-a-0", zone: "a" })],
            endpoints: {
                write: "billing.billing.svc.cluster.local:5432",
                read: "billing-read.billing.svc.cluster.local:5432",
            },
            credentials: "billing-credentials",
            binding: "[secret]",
            connection: "[secret]",
            commands: expect.objectContaining({ client: expect.any(String) as unknown }) as unknown,
            addons: {},
            // The SDK returns the argument. It is a secret, although the program has passed plain text.
            kubeconfig: "[secret]",
            readme: expect.stringContaining("billing-a-0") as unknown,
        });
    });
});
