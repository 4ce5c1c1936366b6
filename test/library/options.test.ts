// The tables of docs/library.md: what Pulumi's options and flags do to a database. The kubelets are an imitation (kubelets.ts).
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from "vitest";
import { IS_SOAK } from "../harness/depth.js";
import { ScriptedCluster } from "./kubelets.js";
import { refused, type Scenario, Stack, succeeded } from "./stack.js";

let cluster: ScriptedCluster;
beforeAll(async () => {
    cluster = await ScriptedCluster.start();
});
afterAll(() => cluster.stop());

const urnOf = (kind: string, name: string) => `**:${kind}::${name}`;

describe("a database in the namespace of its program", () => {
    const args = { namespace: "team", createNamespace: false, storage: { onDelete: "delete" } };
    const members = () => cluster.names("statefulsets", "team");
    let stack: Stack;
    const keep = (change: Partial<Scenario>) =>
        (stack.base = { ...stack.base, ...change, args: { ...stack.base.args, ...change.args } });
    async function unchanged<T>(work: () => Promise<T>): Promise<T> {
        const before = await cluster.objectsOf("team");
        const result = await work();
        expect(await cluster.objectsOf("team")).toEqual(before);
        return result;
    }

    test("dependsOn, hooks, --save-plan and --plan: it is created with its namespace and StorageClass, as planned", async () => {
        const options = { protect: true };
        stack = await Stack.create(cluster, "shop", {
            entry: "existingPlatform",
            args,
            options,
            ownNamespace: true,
            hook: true,
            application: "1",
            outputs: true,
        });
        succeeded(await stack.preview({}, "--save-plan=plan.json"));
        expect(succeeded(await stack.up({}, "--plan=plan.json"))).toContain(
            "the caller's hook creates database",
        );
        const team: unknown = expect.stringMatching(/^[a-z]+-[a-z]+$/);
        expect(await cluster.list("statefulsets", "team")).toMatchObject(
            Array(3).fill({ spec: { template: { metadata: { labels: { team } } } } }),
        );
        expect(
            (await cluster.list("serviceaccounts", "team")).map(
                ({ metadata }) => metadata.annotations?.["team"],
            ),
        ).toContain("team");
    });

    test("the page and the host are no secrets, and the page has no password", async () => {
        const outputsOf = async (...flags: string[]) =>
            JSON.parse(
                succeeded(await stack.pulumi({}, "stack", "output", "--json", ...flags)),
            ) as Record<string, string>;
        const [shown, all] = [await outputsOf(), await outputsOf("--show-secrets")];
        expect(shown).toMatchObject({ host: "shop.team.svc.cluster.local", password: "[secret]" });
        expect(shown["readme"]).toMatch(
            /\| b \| shop-b-0 \|.*shop\.team\.svc\.cluster\.local:5432.*quorum sql shop --namespace team.*has no backups.*## Cost/s,
        );
        expect(shown["readme"]).not.toContain(all["password"]);
    });

    test("protect: destroy --skip-preview --continue-on-error deletes nothing of it", async () => {
        refused(await unchanged(() => stack.destroy("--continue-on-error")));
        const locations = (await stack.resources()).filter(({ urn }) =>
            urn.includes(":Location::"),
        );
        expect(locations).toHaveLength(1);
    });

    test("protect: destroy --exclude-protected deletes no claim after a failed growth, and nothing that was there before", async () => {
        const before = await cluster.objectsOf("team");
        keep({ args: { replicas: 5 } });
        cluster.failing.add("shop/membership");
        const text = refused(await stack.up({}, "--continue-on-error"));
        expect(text).toContain("the caller's hook updates database");
        cluster.failing.clear();
        succeeded(await stack.destroy("--exclude-protected"));
        expect(await cluster.objectsOf("team")).toEqual(expect.arrayContaining(before));
        expect(await cluster.names("persistentvolumeclaims", "team")).toHaveLength(5);
    });

    test("protect: it grows, also on the claims that the state has lost", async () => {
        succeeded(await stack.up());
        expect(await members()).toHaveLength(5);
        // Until this update, the claims have the second provider, and Pulumi refuses --target.
        succeeded(await unchanged(() => stack.up()));
    });

    test("--target: no member is deleted or restarted without its job", async () => {
        await unchanged(async () => {
            const leaving = await stack.up(
                { args: { replicas: 3 } },
                "--target",
                urnOf("StatefulSet", "database-a-1"),
            );
            expect(refused(leaving)).toMatch(/shop-a-1, shop-b-1 cannot join or leave/);
            const restart = await stack.up(
                { args: { resources: { memory: "2Gi" } } },
                "--target",
                "**:StatefulSet::**",
            );
            expect(refused(restart)).toContain("without the check before it");
        });
    });

    test("--continue-on-error: a refused change deletes nothing, and neither does a failed membership job", async () => {
        await unchanged(async () => {
            const text = refused(
                await stack.up({ args: { name: "other" } }, "--continue-on-error"),
            );
            expect(text).toContain('name "shop" -> "other"');
        });
        cluster.failing.add("shop/membership");
        expect(refused(await stack.up({ args: { replicas: 3 } }, "--continue-on-error"))).toContain(
            "cannot join or leave without the membership job",
        );
        cluster.failing.clear();
        expect(await members()).toHaveLength(5);
    });

    test("protect: it shrinks", async () => {
        keep({ args: { replicas: 3 } });
        succeeded(await stack.up());
        expect(await members()).toEqual(["shop-a-0", "shop-b-0", "shop-c-0"]);
    });

    test("transforms: a changed pod is a restart, with its checks", async () => {
        const transform = { label: "yes", secret: "token" };
        await cluster.setDown("team", "shop-a-0", true);
        expect(refused(await stack.preview({ transform }))).toContain(
            "shop-a-0 is down, and the restart of",
        );
        await cluster.setDown("team", "shop-a-0", false);
        cluster.failing.add("shop/upgrade-check");
        expect(refused(await unchanged(() => stack.up({ transform })))).toContain(
            "the check before a restart failed",
        );
        cluster.failing.clear();
        keep({ transform });
        expect(succeeded(await stack.up())).toContain("shop-a-0 is restarted, because a transform");
        expect(
            refused(
                await unchanged(() =>
                    stack.up({
                        transform: {
                            ...transform,
                            name: "-x",
                            annotations: { "pulumi.com/skipAwait": "true" },
                        },
                    }),
                ),
            ),
        ).toContain("a transform changes the name and wait for readiness");
    });

    test("aliases, parent, provider, providers, hideDiffs, version, pluginDownloadURL and transformations change no object", async () => {
        const idle = {
            hideDiffs: ["pods"],
            version: "1.0.0",
            pluginDownloadURL: "https://example.com",
        };
        const aliases = [
            {
                name: "database",
                parent: "urn:pulumi:shop::quorum::pulumi:pulumi:Stack::quorum-shop",
            },
        ];
        keep({
            component: "renamed",
            parent: {},
            entry: "providers",
            provider: { clusterIdentifier: "mine" },
            options: { protect: true, aliases, deletedWith: true, transformations: true, ...idle },
        });
        const ended = cluster.ended.length;
        expect(succeeded(await unchanged(() => stack.up()))).toContain(
            "a transformation sees renamed-a-0",
        );
        expect(cluster.ended).toHaveLength(ended);
    });

    test("--replace and --target-replace: the component, its passwords, a member and a claim are refused, and a job runs again", async () => {
        await unchanged(async () => {
            refused(await stack.up({}, "--replace", urnOf("Secret", "renamed-credentials")));
            refused(await stack.up({}, "--replace", urnOf("DatabaseCluster", "renamed")));
            const member = await stack.preview(
                {},
                "--replace",
                urnOf("StatefulSet", "renamed-a-0"),
            );
            expect(refused(member)).toContain(
                "StatefulSet shop-a-0 exists, and cannot be replaced",
            );
            const claim = await stack.up(
                {},
                "--replace",
                urnOf("PersistentVolumeClaim", "renamed-a-0-disk"),
            );
            expect(refused(claim)).toContain(
                "PersistentVolumeClaim shop-a-0 exists, and cannot be replaced",
            );
            const ended = cluster.ended.length;
            succeeded(await stack.up({}, "--target-replace", urnOf("Job", "renamed-membership")));
            expect(cluster.ended.slice(ended)).toEqual(["shop/membership"]);
        });
    });

    test("refresh, --run-program, --refresh and --expect-no-changes: a deleted Service comes back", async () => {
        succeeded(
            await unchanged(() =>
                stack.pulumi({}, "refresh", "--yes", "--skip-preview", "--run-program"),
            ),
        );
        await cluster.delete("services", "team", "shop-read");
        const others = await cluster.objectsOf("team");
        succeeded(await stack.up({}, "--refresh"));
        expect(await cluster.objectsOf("team")).toEqual(expect.arrayContaining(others));
        expect(await cluster.names("services", "team")).toContain("shop-read");
        succeeded(await stack.preview({}, "--expect-no-changes"));
    });

    test("a secret argument is refused without its value", async () => {
        const text = refused(await stack.preview({ secret: "hunter2" }));
        expect([text.includes("pod.annotations.token"), text.includes("hunter2")]).toEqual([
            true,
            false,
        ]);
    });

    test("deletedWith, destroy --run-program --ignore-protect: it is destroyed with its namespace", async () => {
        succeeded(await stack.destroy("--run-program", "--ignore-protect"));
        expect(await cluster.names("namespaces")).not.toContain("team");
    });
});

test("--save-plan, --plan and transforms: a database on a Kubernetes cluster of the same update is created and grows as planned", async () => {
    const stack = await Stack.create(cluster, "fresh", {
        entry: "providers",
        args: { replicas: 1, engine: "mysql" },
        newKubernetes: true,
        transform: { label: "yes" },
    });
    expect(succeeded(await stack.preview({}, "--save-plan=plan.json"))).toContain(
        "the update checks whether the database exists",
    );
    succeeded(await stack.up({}, "--plan=plan.json"));
    expect(await cluster.list("statefulsets", "fresh")).toMatchObject([
        { spec: { template: { metadata: { labels: { transformed: "yes" } } } } },
    ]);
    succeeded(await stack.pulumi({ args: { replicas: 3 } }, "up", "--yes", "--strict"));
});

test("--strict: a database with all add-ons is created as planned", async () => {
    await cluster.create("namespaces", { metadata: { name: "strict" } });
    await cluster.create("secrets", { metadata: { name: "keys" } }, "strict");
    const stack = await Stack.create(cluster, "strict", {
        entry: "existingPlatform",
        transform: {},
        args: {
            replicas: 1,
            createNamespace: false,
            addons: ["backup", "kine", "pooler"],
            backup: { store: { bucket: "backups", region: "eu-west-1", secret: "keys" } },
        },
    });
    succeeded(await stack.pulumi({}, "up", "--yes", "--strict"));
    if (!IS_SOAK) return;
    const restart = { args: { resources: { memory: "2Gi" } } };
    expect(succeeded(await stack.pulumi(restart, "up", "--yes", "--strict"))).toContain(
        "restarted",
    );
});

describe("a database below a parent", () => {
    let stack: Stack;

    test("may depend on that parent, have a twin, and have a child with the caller's provider", async () => {
        const base = {
            entry: "providers",
            provider: { namespace: "kube-public", deleteUnreachable: true },
            parent: {},
            dependency: "parent",
            child: true,
        } as const;
        stack = await Stack.create(cluster, "below", {
            ...base,
            args: { replicas: 1, storage: { onDelete: "delete" } },
        });
        // With one provider for both, a destroy of its parent would take the twin along.
        expect(succeeded(await stack.preview({ twin: true }, "--diff"))).toContain(
            "test:index:Other$pulumi:providers:kubernetes",
        );
        succeeded(await stack.up());
        expect(await cluster.names("configmaps", "kube-public")).toContain("child");
    });

    test("stays in the state after a refresh on a machine with another name for the context", async () => {
        const file = stack.environment["KUBECONFIG"]!;
        const { length } = await stack.resources();
        writeFileSync(file, cluster.plane.kubeconfig.replaceAll('"test"', '"theirs"'));
        onTestFinished(() => writeFileSync(file, cluster.plane.kubeconfig));
        refused(await stack.pulumi({}, "refresh", "--yes", "--skip-preview"));
        expect(await stack.resources()).toHaveLength(length);
    });

    test("is not deleted if its dependencies wait for it, also if the program runs on another copy of Pulumi's SDK", async () => {
        const before = await cluster.objectsOf("below");
        for (const isOwnSdk of [false, true]) {
            const environment = isOwnSdk ? stack.installOwnSdk() : {};
            const text = refused(await stack.up({ dependency: "circle", environment }));
            expect(text).toContain("waits for a resource that waits for it");
            expect(await cluster.objectsOf("below")).toEqual(before);
            stack.base = { ...stack.base, environment };
        }
    });

    test("keeps its data with retainOnDelete of the parent, also with onDelete delete", async () => {
        const before = await cluster.objectsOf("below");
        succeeded(await stack.up({ parent: { retainOnDelete: true } }));
        succeeded(await stack.destroy());
        expect(await cluster.objectsOf("below")).toEqual(before);
    });
});

test("ignoreChanges, retainOnDelete, customTimeouts, replaceOnChanges, replacementTrigger, replaceWith, envVarMappings, stateMigrations, id and urn are refused at once", async () => {
    const options = {
        ...{
            ignoreChanges: ["replicas"],
            retainOnDelete: true,
            customTimeouts: { create: "1h" },
            replaceOnChanges: ["*"],
        },
        ...{
            replacementTrigger: 0,
            replaceWith: ["other"],
            envVarMappings: { A: "B" },
            stateMigrations: ["any"],
            id: "shop",
            urn: "urn",
        },
    };
    const stack = await Stack.create(cluster, "optioned", { entry: "existingPlatform", options });
    const text = refused(await stack.up());
    for (const option of Object.keys(options))
        expect(text).toContain(`the option ${option} is refused`);
    expect(await cluster.names("namespaces")).not.toContain("optioned");
});

test("docs/library.md has every option of Pulumi's SDK, and a test of this folder names each option and flag of its tables", () => {
    const read = (file: string) => readFileSync(join(import.meta.dirname, file), "utf8");
    const page = read("../../docs/library.md");
    const types = read("../../node_modules/@pulumi/pulumi/resource.d.ts").matchAll(
        /^export interface \w*ResourceOptions .*?^}/gms,
    );
    const options = [...types].flatMap(([body]) =>
        [...body.matchAll(/^ {4}(\w+)\?:/gm)].map(([, name]) => name!),
    );
    expect(options).toContain("protect");
    expect(options.filter((option) => !page.includes(`\`${option}\``))).toEqual([]);
    const rows = /## Pulumi's options.*## Transforms/s.exec(page)![0].matchAll(/^\| (`.*?) +\|/gm);
    const named = [...rows].flatMap(([, cell]) => cell!.replaceAll("`", "").split(", "));
    const words = ["options", "partial", "many"]
        .map((file) => read(`${file}.test.ts`))
        .join()
        .split(/[^\w-]+/);
    expect(named.filter((name) => !words.includes(name))).toEqual([]);
});
