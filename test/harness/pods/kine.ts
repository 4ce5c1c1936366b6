// Tests of the add-on Kine, for each engine that supports it. A second Kubernetes with one node stores everything in Kine, and runs the
// sample application. While the database loses its primary or is upgraded, the application answers every request, a Deployment scales, and no
// write that the API server acknowledged is lost.
//
// The tests prove nothing about K3s, or about clusters with many nodes.
import { randomBytes } from "node:crypto";
import { afterAll, describe, expect, test } from "vitest";
import { ruleGroupOf } from "../../../components/addons/monitoring/alerts.js";
import { acceptSpec } from "../../../components/rules/accept.js";
import { kubeconfigOf, ON_KINE } from "../../../sandbox/cluster/plan.js";
import { imageFor } from "../../../sandbox/index.js";
import {
    kineOutput,
    type KineOutput,
    startKubernetesOnKine,
    stopKubernetesOnKine,
} from "../../../sandbox/kine.js";
import { removePrometheus } from "../../../sandbox/monitoring/prometheus.js";
import { awaitShop, deployShop } from "../../../sandbox/shop/shop.js";
import { quorum, sqlAsAdmin, status } from "./command.js";
import type { EtcdClient } from "./etcd-client.js";
import type { FaultSubject } from "./faults.js";
import { kineClients, kineInstances, WITH_KINE } from "./kine-instances.js";
import { ApiServer, configMapClient, ConfigMapWatch } from "./kube-client.js";
import { eventually, isReady, restartsOf } from "./kubernetes.js";
import { Monitor } from "./monitoring.js";
import { askDeletedPod, shopDuring } from "./shop.js";
import type { Config } from "./stack.js";
import { openTrial } from "./trial.js";
import { differenceOf, sleep, Workload } from "./workload.js";

/** The namespace of the workload's ConfigMaps. */
const WRITES = "writes";

/** Above every id of the workload. */
const FIRST_PROBE = 1e9;

const END_SESSIONS =
    "SELECT pg_terminate_backend(pid, 5000) FROM pg_stat_activity WHERE usename = 'kine'";

/** A write that no instance of Kine makes. */
const insertOf = (key: string): string =>
    `INSERT INTO kine (name, created, deleted, create_revision, prev_revision, lease, value) VALUES ('${key}', 1, 0, 0, 0, 0, 'value')`;

const nameOf = (key: string): string => key.slice(key.lastIndexOf("/") + 1);

/** Registers the tests for one database. It begins with the version and image `from`, and is upgraded to `to`. */
export function carriesKine(subject: FaultSubject, from: { image: string }, to: Config): void {
    const { engine, container } = subject;
    const trial = openTrial({
        cluster: `kine-${subject.cluster}`,
        images: [engine, from.image, "kine", "monitoring"],
        container,
        config: { ...subject.config, ...WITH_KINE, engine, ...from },
    });
    const { namespace } = trial;
    const acknowledged: number[] = [];
    let kine: KineOutput;
    let api: ApiServer;

    const startKubernetes = async () => {
        await startKubernetesOnKine(kine);
        api = new ApiServer(kubeconfigOf(ON_KINE));
    };

    /** Works with the first instance that answers. */
    const withKine = async <T>(work: (client: EtcdClient) => Promise<T>): Promise<T> => {
        const clients = await kineClients(namespace, kine);
        return Promise.any(clients.map((client) => client.keys("/none/").then(() => client)))
            .then(work)
            .finally(() => clients.forEach((client) => client.close()));
    };

    const storedNames = async (): Promise<string[]> => {
        let keys: string[] = [];
        await eventually("Kine's list", 60, async () => {
            keys = await withKine((client) => client.keys(`/registry/configmaps/${WRITES}/`));
            return true;
        });
        return keys.map(nameOf);
    };
    const writer = () => configMapClient(api, WRITES, storedNames);

    /**
     * Writes, watches and uses the shop while `action` runs. Then compares the stored objects with the acknowledged writes. The watch may
     * expire only if `loginsFail`: an instance without a login cannot give it the writes that it has missed.
     */
    const underLoad = async (
        what: string,
        action: () => Promise<unknown>,
        { loginsFail = false } = {},
    ) => {
        const client = writer();
        const watch = await ConfigMapWatch.start(api, WRITES);
        const workload = Workload.start(client, { write: "", read: "" });
        const untilResumed = () => action().then(() => workload.resumed());
        const shop = await shopDuring(api, untilResumed).finally(() => workload.stop());
        const report = await workload.stop();
        acknowledged.push(...report.ids);
        const unseen = () => report.ids.filter((id) => !watch.seen.has(id)).length;
        await eventually("the watch to see every write", 60, () =>
            Promise.resolve(unseen() === 0),
        ).catch(() => undefined);
        await watch.stop();
        const stored = await (await client.connect("")).ids();
        const { lost, doubled } = differenceOf(stored, acknowledged);
        console.log(
            `${subject.title}, ${what}: ${report.acknowledged} writes acknowledged, ${report.failed} failed, ${lost.length} lost, ` +
                `longest gap ${(report.longestGap / 1000).toFixed(1)} s; ${shop.pages} pages, ${shop.failures.length} failed; ` +
                `scalings of ${shop.scalings.map(Math.round).join(", ")} s; the watch expired ${watch.expirations} times`,
        );
        expect(report.acknowledged).toBeGreaterThan(0);
        expect({ lost, doubled, unseen: unseen(), disorder: watch.disorder }).toEqual({
            lost: [],
            doubled: [],
            unseen: 0,
            disorder: 0,
        });
        expect(shop.failures).toEqual([]);
        if (!loginsFail) expect(watch.expirations).toBe(0);
        return report;
    };

    const asAdmin = async (...texts: string[]) => {
        const { all, exitCode } = await sqlAsAdmin(
            trial.name,
            texts.flatMap((text) => ["--command", text]),
        );
        expect(exitCode, all).toBe(0);
    };
    const twoInstances = () =>
        eventually("two instances again", 90, async () => {
            const pods = await kineInstances(namespace);
            return pods.length === 2 && pods.every(isReady);
        });

    describe(`Kine on ${subject.title}`, () => {
        afterAll(stopKubernetesOnKine);

        test("a Kubernetes without etcd runs the sample application", async () => {
            await trial.up();
            kine = kineOutput(await trial.outputs())!;
            await startKubernetes();
            await deployShop();
            expect(await awaitShop()).toContain("<p>teapot: 4 in stock</p>");
            await writer().prepare("");
        });

        test("the instances of Kine are in different zones", async () => {
            const zones = (await kineInstances(namespace)).map(({ spec }) => spec.nodeName[0]);
            expect(zones).toHaveLength(2);
            expect(new Set(zones).size).toBe(2);
        });

        test("names that differ only in case, in a space or in an accent are different objects", async () => {
            const roles = "/apis/rbac.authorization.k8s.io/v1/clusterroles";
            const names = ["tea", "Tea", "tea ", "téa", "茶"];
            for (const name of names) await api.ask("POST", roles, { metadata: { name } });
            await expect(api.ask("DELETE", `${roles}/TEA`)).rejects.toThrow("not found");
            expect(
                (await withKine((client) => client.keys("/registry/clusterroles/"))).map(nameOf),
            ).toEqual(expect.arrayContaining(names));
        });

        test("concurrent writers are never refused, and large objects are compacted", () =>
            withKine(async (client) => {
                let [revision, refused] = [0, 0];
                const write = async (key: string, known: number, value?: Buffer<ArrayBuffer>) => {
                    const { succeeded, header } = await client.put(key, known, value);
                    if (!succeeded) refused++;
                    return header.revision;
                };
                // The revisions of one step of the compaction are larger than a transaction of a MySQL group.
                for (let count = 0; count < 200; count++)
                    revision = await write("/large", revision, Buffer.alloc(100 * 1024, count));
                // Kine retains the last 1000 revisions.
                const writers = Array.from({ length: 16 }, async (_, writer) => {
                    for (let count = 0; count < 100; count++)
                        await write(`/small/${writer}-${count}`, 0);
                });
                await Promise.all(writers);
                await client.compact(revision);
                expect({ refused, isCompacted: await client.isCompacted(revision - 1) }).toEqual({
                    refused: 0,
                    isCompacted: true,
                });
            }));

        test("a watch gets a write that commits late, whatever the server's limit for locks is", () =>
            withKine(async (client) => {
                const seen: string[] = [];
                const endWatch = await client.watch("/late/", (key) => seen.push(key));
                const insert = insertOf("/late/row");
                // The control plane's leases are the later writes.
                const { all, exitCode } = await sqlAsAdmin(
                    trial.name,
                    engine === "mysql"
                        ? ["--execute", `USE kine; BEGIN; ${insert}; DO SLEEP(7); COMMIT`]
                        : [
                              "--command",
                              "\\connect kine",
                              "--command",
                              `${insert}; SELECT pg_sleep(7)`,
                          ],
                );
                expect(exitCode, all).toBe(0);
                await expect.poll(() => seen, { timeout: 20_000 }).toEqual(["/late/row"]);
                endWatch();
            }));

        test("a new control plane and a new node run the application that the database has", async () => {
            await stopKubernetesOnKine();
            await startKubernetes();
            expect(await awaitShop()).toContain("<p>teapot: 4 in stock</p>");
        });

        // That is longer than the pod's wait for a request, and than Kubernetes' default grace period.
        test("a deleted pod of the shop answers for 35 s, because requests keep coming", () =>
            askDeletedPod(api, 35));

        test("an update without a change changes nothing, and a refresh finds no drift", async () => {
            const { output } = await trial.up({}, "--refresh", "--expect-no-changes");
            expect(output).not.toMatch(/warning|error/);
            expect(output).toMatch(/Resources:\n +\d+ unchanged\n/);
        });

        test("nothing is lost, and the shop works, when an instance of Kine is deleted", () =>
            underLoad("an instance of Kine deleted", async () => {
                const [first] = await kineInstances(namespace);
                await namespace.kubectl("delete", "pod", first!.metadata.name);
                await twoInstances();
            }));

        // In a rotation, a watch can move to an instance that still has the previous password. Whether it expires then is chance: the API
        // server fills a cache again only if Kine ends its watch within a second.
        test.runIf(engine === "postgresql")(
            "a watch gets every write when it moves to an instance without a login",
            async () => {
                const moveWatch = async () => {
                    for (const { metadata } of await kineInstances(namespace)) {
                        await asAdmin("ALTER ROLE kine NOLOGIN");
                        await asAdmin(END_SESSIONS);
                        await namespace.kubectl("delete", "pod", metadata.name);
                        await sleep(5000);
                        // In a rotation, the new instance writes meanwhile.
                        await asAdmin(
                            "\\connect kine",
                            insertOf(`/${metadata.name}`),
                            "ALTER ROLE kine LOGIN",
                        );
                        await twoInstances();
                    }
                };
                const { failed } = await underLoad("instances without a login", moveWatch, {
                    loginsFail: true,
                });
                expect(failed, "writes that failed for the lack of a login").toBeGreaterThan(0);
            },
        );

        test("nothing is lost, and the shop works, when the primary is killed", async () => {
            const primary = await subject.leader(namespace);
            await underLoad("the primary's processes killed", async () => {
                await namespace.killContainer(primary, container);
                // A killed member still counts as ready for some seconds.
                await sleep(10_000);
                await namespace.ready(3);
            });
        });

        test("nothing is lost, and the shop works, when the primary's zone loses power", async ({
            onTestFinished,
        }) => {
            const primary = await subject.leader(namespace);
            const [watch, session] = [
                await ConfigMapWatch.start(api, WRITES),
                await writer().connect(""),
            ];
            onTestFinished(() => watch.stop());
            // Only the return of the power would end a query that hangs. So the watch must work before that.
            let id = FIRST_PROBE;
            const lose = () =>
                trial.without(primary, () =>
                    eventually("a write and its event without that zone", 180, async () => {
                        await session.write(++id);
                        await sleep(2000);
                        return watch.seen.has(id);
                    }),
                );
            await underLoad("the primary's zone without power", lose);
            await namespace.ready(3);
        });

        // The job asks the primary for its open transactions and ends its sessions, while Kine's statements have binary data.
        test("nothing is lost, and the shop works, while the leadership moves", async () => {
            const leader = await subject.leader(namespace);
            const primary = ["b", "c"]
                .map((zone) => trial.member(zone))
                .find((each) => each !== leader)!;
            await underLoad("a switchover", () => trial.up({ primary }));
            expect(await subject.leader(namespace)).toBe(primary);
        });

        test("nothing is lost, and the shop works, while Kine gets a new password", async () => {
            const password = () => namespace.secret(`${trial.name}-kine-database`, "password");
            const instances = async () =>
                (await kineInstances(namespace)).map(({ metadata }) => metadata.name);
            const rotate = async (step: string, ...options: string[]) => {
                const [before, readers] = [await password(), await instances()];
                const update = () => trial.up({ credentials: { rotate: 1 } }, ...options);
                await underLoad(step, update, { loginsFail: true });
                expect(await password()).not.toBe(before);
                await eventually("no instance with the previous password", 60, async () =>
                    (await instances()).every((name) => !readers.includes(name)),
                );
            };
            const importOlderState = await trial.saveState();
            await rotate("a new password");
            // This state lacks the new password, so Pulumi generates another one for the same number.
            await importOlderState();
            await rotate("a new password from an older state", "--refresh");
        });

        test.runIf(engine === "postgresql")(
            "the instances keep working if Kine's job refuses a new password",
            async () => {
                const rotated = { credentials: { rotate: 2 } };
                await asAdmin("GRANT kine TO app");
                await trial.refused(rotated, "these roles can act as kine");
                await asAdmin(END_SESSIONS);
                await eventually("a write on a new connection", 30, () =>
                    withKine((client) =>
                        client.put(`/after-refusal/${Date.now()}`, 0).then(() => true),
                    ),
                );
                expect((await quorum(["status", trial.name])).all).toContain(
                    "The kine-database job has failed",
                );
                await asAdmin("REVOKE kine FROM app CASCADE");
                await trial.refused({}, "Keep the number 2");
                await underLoad("a new password after a refusal", () => trial.up(rotated), {
                    loginsFail: true,
                });
            },
        );

        test("nothing is lost, and the shop works, while the database is upgraded", () =>
            underLoad("the upgrade", () => trial.up(to)));

        test.runIf(engine === "mysql")(
            "an instance that has lost all its connections is restarted",
            async () => {
                const execute = async (statements: string) => {
                    const { all, stdout, exitCode } = await sqlAsAdmin(trial.name, [
                        "-NB",
                        "--execute",
                        statements,
                    ]);
                    expect(exitCode, all).toBe(0);
                    return stdout;
                };
                const restarts = async () =>
                    (await kineInstances(namespace)).map((pod) => restartsOf(pod)["kine"]!);
                const before = await restarts();
                await execute("SET GLOBAL max_prepared_stmt_count = 0");
                const sessions = await execute(
                    "SELECT id FROM performance_schema.processlist WHERE user = 'kine'",
                );
                // A session may have ended since the query.
                await sqlAsAdmin(trial.name, [
                    "--force",
                    "--execute",
                    sessions.replaceAll(/\d+/g, "KILL $&;"),
                ]);
                // Each of two instances has 20 connections, and loses one each second.
                await sleep(30_000);
                await execute("SET GLOBAL max_prepared_stmt_count = DEFAULT");
                await eventually("the restart of both instances", 90, async () =>
                    (await restarts()).every((count, at) => count > before[at]!),
                );
                await twoInstances();
                await eventually("a write", 60, () =>
                    withKine((client) =>
                        client.put(`/after-restart/${Date.now()}`, 0).then(() => true),
                    ),
                );
            },
        );

        test("the alert's condition follows the compaction of the table", async ({
            onTestFinished,
        }) => {
            onTestFinished(removePrometheus);
            const monitor = new Monitor(trial.name);
            await monitor.start();
            const monitoring = { image: imageFor(`${engine}-monitoring`) };
            await trial.up({ addons: ["kine", "monitoring"], monitoring });
            await monitor.scrapes(7);
            const isBehind = async () =>
                (await monitor.query(hurriedCondition(trial.name, engine))).length > 0;
            await withKine(async (client) => {
                let revision = 0;
                for (let count = 0; count < 1200; count++)
                    revision = (await client.put("/churn", revision)).header.revision;
                await eventually("the condition", 120, isBehind);
                await client.compact((await client.put("/churn", revision)).header.revision);
            });
            await eventually("the end of the condition", 120, async () => !(await isBehind()));
        });

        // Helm keeps each revision of a release in a Secret, and an API server lists all Secrets when it starts.
        test("a list of 200 MB restarts no instance", () =>
            withKine(async (client) => {
                const restarts = async () => (await kineInstances(namespace)).map(restartsOf);
                const before = await restarts();
                for (let count = 0; count < 400; count++)
                    await client.put(`/releases/${count}`, 0, randomBytes(500_000));
                for (let count = 0; count < 2; count++)
                    expect(await client.keys("/releases/")).toHaveLength(400);
                expect(await restarts()).toEqual(before);
            }));

        test("the status names too little memory, and its remedy works", async () => {
            const kineKeys = WITH_KINE["kine"] as object;
            const list = () => withKine((client) => client.keys("/releases/"));
            await trial.up({ kine: { ...kineKeys, memoryLimit: "256Mi" } });
            await expect(list()).rejects.toThrow("UNAVAILABLE");
            await expect
                .poll(() => status(namespace), { timeout: 60_000, interval: 3000 })
                .toContain("Raise quorum:kine.memoryLimit");
            await trial.up({ kine: { ...kineKeys, memoryLimit: "1Gi" } });
            await eventually("the list", 60, async () => (await list()).length === 400);
            expect(await status(namespace)).not.toContain("kine.memoryLimit");
        });
    });
}

/** The alert's expression, with 20 seconds in place of its 30 minutes. test/program/alerts.test.ts has the real times. */
function hurriedCondition(name: string, engineName: string): string {
    const input = { name, engine: engineName, zones: ["a"], addons: ["kine", "monitoring"] };
    const { spec, engine } = acceptSpec({ ...input, replicas: 1 });
    const { rules } = ruleGroupOf(spec, engine);
    const { expr } = rules.find(({ alert }) => alert === "QuorumKineCompactionBehind")!;
    return expr.replaceAll("offset 30m", "offset 20s");
}
