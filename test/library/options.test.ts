// The tables of docs/library.md: what Pulumi's options and flags do to a database. The kubelets are an imitation (kubelets.ts).
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from "vitest";
import { IS_LONG } from "../harness/depth.js";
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
        expect(succeeded(await stack.preview({}, "--save-plan=plan.json"))).toContain(
            "that resource needs retainOnDelete",
        );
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

    test.each([[["--continue-on-error"]], [["--exclude-protected"]]])(
        "protect: destroy --skip-preview %s deletes nothing of it",
        async (flags) => {
            const { isOk } = await unchanged(() => stack.destroy(...flags));
            expect(
                (await stack.resources()).filter(({ urn }) => urn.includes(":Location::")),
            ).toHaveLength(1);
            expect(isOk).toBe(flags.includes("--exclude-protected"));
        },
    );

    test("its namespace cannot leave the program", async () => {
        expect(refused(await stack.preview({ ownNamespace: false }))).toContain(
            "leaves the database's dependsOn",
        );
    });

    test("protect: it grows, with a plan", async () => {
        keep({ args: { replicas: 5 } });
        succeeded(await stack.preview({}, "--save-plan=plan.json"));
        expect(succeeded(await stack.up({}, "--plan=plan.json"))).toContain(
            "the caller's hook updates database",
        );
        expect(await members()).toHaveLength(5);
    });

    test("--target and --exclude: no member is deleted or restarted without its job", async () => {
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
            const excluded = await stack.up(
                { args: { replicas: 3 } },
                "--exclude",
                urnOf("Job", "database-membership"),
            );
            expect(refused(excluded)).toContain("cannot join or leave without the membership job");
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

    test("protect: no destroy deletes a claim after a failed growth", async () => {
        const claims = () => cluster.names("persistentvolumeclaims", "growing");
        await cluster.create("namespaces", { metadata: { name: "growing" } });
        const growing = await Stack.create(cluster, "growing", {
            entry: "providers",
            args: { ...args, namespace: "growing", replicas: 1 },
            options: { protect: true },
        });
        succeeded(await growing.up());
        cluster.failing.add("growing/membership");
        refused(await growing.up({ args: { replicas: 3 } }, "--continue-on-error"));
        cluster.failing.clear();
        expect(await claims()).toHaveLength(3);
        succeeded(await growing.destroy("--exclude-protected"));
        expect(await claims()).toHaveLength(3);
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

    test("aliases, parent, provider and providers: a rename, a move and another provider for the same cluster change no object", async () => {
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
            options: { protect: true, aliases },
        });
        const ended = cluster.ended.length;
        succeeded(await unchanged(() => stack.up()));
        expect(cluster.ended).toHaveLength(ended);
    });

    test("--replace and --target-replace: the component and its passwords are refused, and a job runs again", async () => {
        await unchanged(async () => {
            refused(await stack.up({}, "--replace", urnOf("Secret", "renamed-credentials")));
            refused(await stack.up({}, "--replace", urnOf("DatabaseCluster", "renamed")));
            const ended = cluster.ended.length;
            succeeded(await stack.up({}, "--target-replace", urnOf("Job", "renamed-membership")));
            expect(cluster.ended.slice(ended)).toEqual(["shop/membership"]);
        });
    });

    test.each([
        ["Service", "renamed-read-clients"],
        ["NetworkPolicy", "renamed-ingress"],
        ["EndpointSlice", "renamed-write"],
        ["PersistentVolumeClaim", "renamed-a-0-disk"],
    ])(
        "--replace of the %s is refused, and the next update deletes nothing",
        async (kind, name) => {
            await unchanged(async () => {
                const text = refused(await stack.up({}, "--replace", urnOf(kind, name)));
                expect(text).toMatch(new RegExp(`${kind} shop\\S* exists, and cannot be replaced`));
                if (kind === "PersistentVolumeClaim") succeeded(await stack.up());
            });
        },
    );

    test("refresh, --run-program, --refresh and --expect-no-changes: a deleted Service comes back", async () => {
        succeeded(
            await unchanged(() =>
                stack.pulumi({}, "refresh", "--yes", "--skip-preview", "--run-program"),
            ),
        );
        await cluster.delete("services", "team", "shop-read");
        succeeded(await stack.up({}, "--refresh"));
        expect(await cluster.names("services", "team")).toContain("shop-read");
        succeeded(await stack.preview({}, "--expect-no-changes"));
    });

    test("a secret argument, a wrong context and a provider that only renders are refused", async () => {
        expect(refused(await stack.preview({ provider: { context: "mine" } }))).toContain(
            "has no such context; its contexts are test",
        );
        const text = refused(await stack.preview({ secret: "hunter2" }));
        expect([text.includes("pod.annotations.token"), text.includes("hunter2")]).toEqual([
            true,
            false,
        ]);
        const rendering = await Stack.create(cluster, "rendered", {
            entry: "providers",
            provider: { renderYamlToDirectory: "yaml", kubeconfig: "" },
        });
        expect(refused(await rendering.preview())).toContain("A database cannot be rendered");
    });

    test("hideDiffs, version, pluginDownloadURL and transformations that change nothing change no object", async () => {
        const idle = {
            hideDiffs: ["pods"],
            version: "1.0.0",
            pluginDownloadURL: "https://example.com",
        };
        keep({ options: { protect: true, deletedWith: true, transformations: true, ...idle } });
        expect(succeeded(await unchanged(() => stack.up()))).toContain(
            "a transformation sees renamed-a-0",
        );
    });

    test("deletedWith, destroy --run-program --ignore-protect: it is destroyed with its namespace", async () => {
        succeeded(await stack.destroy("--run-program", "--ignore-protect"));
        expect(await cluster.names("namespaces")).not.toContain("team");
    });
});

test("retainOnDelete of a parent keeps the data, also with onDelete delete", async () => {
    const args = { replicas: 1, storage: { onDelete: "delete" } };
    const stack = await Stack.create(cluster, "retained", {
        entry: "existingPlatform",
        args,
        parent: { retainOnDelete: true },
    });
    succeeded(await stack.up());
    const before = await cluster.objectsOf("retained");
    succeeded(await stack.destroy());
    expect(await cluster.objectsOf("retained")).toEqual(before);
});

test.runIf(IS_LONG).each([
    ["Namespace", "database-namespace", { name: "kept-own" }],
    [
        "PersistentVolumeClaim",
        "database-a-0-disk",
        { name: "kept-shared", namespace: "shared", createNamespace: false },
    ],
])("--exclude of a %s cannot report onDelete keep", async (kind, name, place) => {
    if ("namespace" in place)
        await cluster.create("namespaces", { metadata: { name: place.namespace } });
    const args = { ...place, replicas: 1, storage: { onDelete: "delete" } };
    const stack = await Stack.create(cluster, place.name, { entry: "existingPlatform", args });
    succeeded(await stack.up());
    const keeping = { args: { storage: { onDelete: "keep" } } };
    const text = refused(await stack.preview(keeping, "--exclude", urnOf(kind, name)));
    expect(text).toContain(`leaves ${name} out, so pulumi destroy would still delete data`);
    succeeded(await stack.up(keeping));
    succeeded(await stack.destroy());
    const namespace = "namespace" in place ? place.namespace : place.name;
    expect(await cluster.names("persistentvolumeclaims", namespace)).toContain(`${place.name}-a-0`);
});

test.each([false, true])(
    "transforms: a new database has the changed pods, with a new Kubernetes cluster: %s",
    async (newKubernetes) => {
        const name = `transformed-${newKubernetes}`;
        const stack = await Stack.create(cluster, name, {
            entry: "providers",
            args: { name, replicas: 1 },
            transform: { label: "yes" },
            newKubernetes,
        });
        succeeded(await stack.preview());
        succeeded(await stack.up());
        expect(await cluster.list("statefulsets", name)).toMatchObject([
            { spec: { template: { metadata: { labels: { transformed: "yes" } } } } },
        ]);
    },
);

test("--save-plan and --plan: a database on a Kubernetes cluster of the same update is created as planned", async () => {
    const stack = await Stack.create(cluster, "fresh", {
        entry: "providers",
        args: { replicas: 1, engine: "mysql" },
        newKubernetes: true,
    });
    expect(succeeded(await stack.preview({}, "--save-plan=plan.json"))).toContain(
        "the update checks whether the database exists",
    );
    succeeded(await stack.up({}, "--plan=plan.json"));
    expect(succeeded(await stack.preview({}, "--expect-no-changes"))).not.toContain(
        "the update checks",
    );
});

test.runIf(IS_LONG)(
    "--strict: a database with all add-ons is created and restarted as planned",
    async () => {
        await cluster.create("namespaces", { metadata: { name: "strict" } });
        await cluster.create("secrets", { metadata: { name: "keys" } }, "strict");
        const stack = await Stack.create(cluster, "strict", {
            entry: "existingPlatform",
            transform: {},
            args: {
                createNamespace: false,
                addons: ["backup", "kine", "pooler"],
                backup: { store: { bucket: "backups", region: "eu-west-1", secret: "keys" } },
            },
        });
        succeeded(await stack.pulumi({}, "up", "--yes", "--strict"));
        const restart = { args: { resources: { memory: "2Gi" } } };
        expect(succeeded(await stack.pulumi(restart, "up", "--yes", "--strict"))).toContain(
            "restarted",
        );
    },
);

test.runIf(IS_LONG)(
    "refresh and destroy do not follow kubectl config use-context to another cluster",
    async () => {
        const other = await ScriptedCluster.start();
        onTestFinished(() => other.stop());
        await other.create("namespaces", { metadata: { name: "switched" } });
        const args = { replicas: 1, storage: { onDelete: "delete" } };
        const stack = await Stack.create(cluster, "switched", { entry: "existingPlatform", args });
        succeeded(await stack.up());
        // Of several files, the first has the current context.
        const file = join(stack.folder, "production");
        writeFileSync(file, other.plane.kubeconfig.replaceAll('"test"', '"production"'));
        const environment = { KUBECONFIG: `${file}:${stack.environment["KUBECONFIG"]!}` };
        stack.base = { ...stack.base, environment };
        expect(refused(await stack.up({}, "--refresh"))).toContain("another Kubernetes cluster");
        succeeded(await stack.destroy());
        expect(await other.names("namespaces")).toContain("switched");
        expect(await cluster.names("namespaces")).not.toContain("switched");
    },
);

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

    test("is not deleted if its dependencies wait for it", async () => {
        const before = await cluster.objectsOf("below");
        expect(refused(await stack.up({ dependency: "circle" }))).toContain(
            "waits for a resource that waits for it",
        );
        expect(await cluster.objectsOf("below")).toEqual(before);
    });

    test("is not deleted either if the program runs on another copy of Pulumi's SDK", async () => {
        const before = await cluster.objectsOf("below");
        const environment = stack.installOwnSdk();
        expect(refused(await stack.up({ dependency: "circle", environment }))).toContain(
            "waits for a resource that waits for it",
        );
        expect(await cluster.objectsOf("below")).toEqual(before);
    });
});

test.runIf(IS_LONG)(
    "--target and --exclude: no member is added without the membership job, and no change rule is skipped",
    async () => {
        const stack = await Stack.create(cluster, "joined", {
            entry: "existingPlatform",
            args: { replicas: 1, storage: { onDelete: "delete" } },
        });
        succeeded(await stack.up());
        const before = await cluster.objectsOf("joined");
        const joining = await stack.up(
            { args: { replicas: 3 } },
            "--exclude",
            urnOf("Job", "database-membership"),
        );
        expect(refused(joining)).toContain("joined-b-0, joined-c-0 cannot join or leave");
        expect(await cluster.names("statefulsets", "joined")).toEqual(["joined-a-0"]);
        succeeded(await stack.up());
        const moving = await stack.up(
            { args: { primary: "joined-a-0", membershipTimeout: 700 } },
            "--exclude",
            urnOf("Job", "database-membership"),
        );
        expect(refused(moving)).toContain("leaves the membership job out");
        succeeded(await stack.up());
        const skipping = await stack.up(
            { args: { resources: { memory: "2Gi" } } },
            "--exclude",
            "**:StatefulSet::**",
        );
        expect(refused(skipping)).toContain("leaves joined-a-0 out, so it is not complete");
        succeeded(await stack.up());
        const without = ["--exclude", urnOf("DatabaseCluster", "database")];
        expect(refused(await stack.up({ args: { namespace: "moved" } }, ...without))).toContain(
            "cannot change. Set them back",
        );
        expect(
            refused(
                await stack.up(
                    { args: { storage: { onDelete: "delete", size: "5Gi" } } },
                    ...without,
                ),
            ),
        ).toContain("a disk cannot shrink");
        expect(
            refused(await stack.up({}, "--target-replace", urnOf("StatefulSet", "database-a-0"))),
        ).toContain("cannot be replaced");
        const other = await ScriptedCluster.start();
        const elsewhere = await stack
            .up({ kubeconfig: other.plane.kubeconfig }, ...without)
            .finally(() => other.stop());
        expect(refused(elsewhere)).toContain("another Kubernetes cluster than the one");
        expect(await cluster.objectsOf("joined")).toEqual(expect.arrayContaining(before));
    },
);

test.runIf(IS_LONG)(
    "--target that leaves a new database out is refused, and leaves a state that the next update accepts",
    async () => {
        const stack = await Stack.create(cluster, "skipped", {
            entry: "existingPlatform",
            args: { replicas: 1 },
            count: 1,
        });
        succeeded(await stack.up());
        expect(
            refused(
                await stack.up({ count: 2 }, "--target", urnOf("DatabaseCluster", "database-0")),
            ),
        ).toContain("run it without --target");
        succeeded(await stack.up());
    },
);

describe.runIf(IS_LONG)("after an update that has failed or was refused", () => {
    const base = {
        entry: "existingPlatform",
        args: { replicas: 1, storage: { onDelete: "delete" } },
    } as const;
    let stack: Stack;

    test("--exclude of the component does not hide another name or namespace", async () => {
        stack = await Stack.create(cluster, "failed", base);
        succeeded(await stack.up());
        cluster.failing.add("failed/membership");
        refused(await stack.up({ args: { replicas: 3 } }));
        cluster.failing.clear();
        for (const args of [{ namespace: "moved" }, { name: "other", namespace: "failed" }]) {
            const text = refused(
                await stack.up({ args }, "--exclude", urnOf("DatabaseCluster", "database")),
            );
            expect(text).toContain("cannot change. Set them back");
        }
    });

    test("destroy does not use a kubeconfig that was refused, also after a rename of the stack and with an old override", async () => {
        const other = await ScriptedCluster.start();
        onTestFinished(() => other.stop());
        succeeded(await (await Stack.create(other, "failed", base)).up());
        const before = await other.objectsOf("failed");
        succeeded(await stack.pulumi({}, "stack", "rename", "renamed"));
        const args = { allowChanges: ["kubernetes:earlier"] };
        expect(refused(await stack.up({ kubeconfig: other.plane.kubeconfig, args }))).toContain(
            "another Kubernetes cluster",
        );
        succeeded(await stack.destroy());
        expect(await other.objectsOf("failed")).toEqual(before);
        expect(await cluster.names("namespaces")).not.toContain("failed");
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

test("docs/library.md has every option of Pulumi's SDK, and a test here or in many.test.ts names each option and flag of its tables", () => {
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
    const words = (read("options.test.ts") + read("many.test.ts")).split(/[^\w-]+/);
    expect(named.filter((name) => !words.includes(name))).toEqual([]);
});

test.runIf(IS_LONG)(
    "refresh --run-program is refused for a database that is not created yet, and for one that is to grow",
    async () => {
        const stack = await Stack.create(cluster, "early", {
            entry: "providers",
            args: { replicas: 1 },
        });
        const refresh = (args = {}) =>
            stack.pulumi({ args }, "refresh", "--yes", "--skip-preview", "--run-program");
        expect(refused(await refresh())).toContain("has not got the database's lock");
        succeeded(await stack.up());
        expect(refused(await refresh({ replicas: 3 }))).toContain("cannot join or leave");
        succeeded(await stack.up());
    },
);
