// Tests of the add-on Kine, for each engine that supports it: a second kube-apiserver stores everything in Kine. If the database loses its
// primary, no write that the API server acknowledged is lost. The gap between writes is printed.
//
// The tests do not prove that pods run on the second control plane, which has no nodes, or that K3s works with Kine. They prove nothing
// about the loss of a whole machine, or about clusters with many objects.
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { kubectl } from "../../sandbox/index.js";
import {
    apiServerOnKine,
    kineOutput,
    stopKineApiServer,
    type KineOutput,
} from "../../sandbox/kine.js";
import { ApiServer, configMapClient, ConfigMapWatch } from "./kube-client.js";
import { eventually, isReady, type Namespace, type Pod } from "./kubernetes.js";
import { LOCAL_STORAGE, type Config } from "./stack.js";
import type { Trial } from "./trial.js";
import { compare, sleep, Workload } from "./workload.js";

/** A database that stores the data of Kine. */
export interface KineSubject {
    readonly title: string;
    /** Port of the second API server. */
    readonly port: number;
    /** Name of the database's container. */
    readonly container: string;
    readonly leader: (namespace: Namespace) => Promise<string>;
}

/** Configuration of the cluster, in addition to that of the database. */
export const WITH_KINE: Config = {
    storage: LOCAL_STORAGE,
    addons: ["kine"],
    kine: { image: "localhost/kine:0.16.4" },
};

/** A sample application. The API server must return its objects unchanged. */
const SAMPLE = "sample";
const CONFIG_MAP = { metadata: { name: "settings" }, data: { greeting: "hello" } };
const DEPLOYMENT = {
    metadata: { name: "web", labels: { app: "web" } },
    spec: {
        replicas: 2,
        selector: { matchLabels: { app: "web" } },
        template: {
            metadata: { labels: { app: "web" } },
            spec: { containers: [{ name: "web", image: "registry.example/web:1" }] },
        },
    },
};

/** Registers the tests for one database. The first test creates it. */
export function carriesKine(trial: Trial, subject: KineSubject): void {
    describe(subject.title, () => {
        const { namespace } = trial;
        const cluster = namespace.name;
        const acknowledged: number[] = [];
        let kine: KineOutput;
        let api: ApiServer;

        const startApiServer = async (): Promise<number> => {
            const started = performance.now();
            const { kubeconfig } = await apiServerOnKine(cluster, kine, subject.port);
            api = new ApiServer(kubeconfig);
            return performance.now() - started;
        };
        const instances = async (): Promise<Pod[]> => {
            const selector = "app.kubernetes.io/component=kine";
            const output = await kubectl([
                ...["-n", cluster, "get", "pods"],
                ...["-l", selector, "-o", "json"],
            ]);
            return (JSON.parse(output) as { items: Pod[] }).items;
        };

        /** Writes and watches all the time while `action` runs. Then compares the stored objects with the acknowledged writes. */
        const underLoad = async (what: string, action: () => Promise<unknown>): Promise<void> => {
            const client = configMapClient(api, SAMPLE);
            const watch = await ConfigMapWatch.start(api, SAMPLE);
            const report = await Workload.during(client, { write: "", read: "" }, async () => {
                await action();
                // A killed member still counts as ready for some seconds, so ready members do not show that the outage is over.
                await eventually("the API server to answer", 120, async () => {
                    await compare(client, "", []);
                    return true;
                });
            });
            acknowledged.push(...report.ids);
            const unseen = () => report.ids.filter((id) => !watch.seen.has(id)).length;
            await eventually("the watch to see every write", 60, () =>
                Promise.resolve(unseen() === 0),
            ).catch(() => undefined);
            await watch.stop();
            const { lost, doubled } = await compare(client, "", acknowledged);
            console.log(
                `${subject.title}, ${what}: ${report.acknowledged} writes acknowledged, ${report.failed} failed, ` +
                    `${lost.length} lost, longest gap ${(report.longestGap / 1000).toFixed(1)} s ` +
                    `(reads ${(report.longestReadGap / 1000).toFixed(1)} s), ` +
                    `${unseen()} not seen by the watch, ${watch.disorder} out of order` +
                    (report.failures.length > 0
                        ? `; the first failure: ${report.failures[0]!.trim()}`
                        : ""),
            );
            expect(report.acknowledged).toBeGreaterThan(0);
            expect({ lost, doubled, unseen: unseen(), disorder: watch.disorder }).toEqual({
                lost: [],
                doubled: [],
                unseen: 0,
                disorder: 0,
            });
        };

        // A killed run may have left its API server.
        beforeAll(() => stopKineApiServer(cluster));
        afterAll(() => stopKineApiServer(cluster));

        test("a second API server stores everything in Kine", async () => {
            await trial.up();
            kine = kineOutput(await trial.outputs())!;
            const took = await startApiServer();
            console.log(`${subject.title}: an API server is ready after ${Math.round(took)} ms`);
            expect(await api.ask("GET", "/readyz")).toBe("ok");
            expect(await api.ask("GET", "/readyz/etcd")).toBe("ok");
        });

        test("the instances of Kine are in different zones", async () => {
            const zones = (await instances()).map(({ spec }) => spec.nodeName.slice(0, 1));
            expect(zones).toHaveLength(2);
            expect(new Set(zones).size).toBe(2);
        });

        test("a new API server reads back the objects of an application", async () => {
            const paths = {
                settings: `/api/v1/namespaces/${SAMPLE}/configmaps`,
                web: `/apis/apps/v1/namespaces/${SAMPLE}/deployments`,
            };
            await api.ask("POST", "/api/v1/namespaces", { metadata: { name: SAMPLE } });
            await api.ask("POST", paths.settings, CONFIG_MAP);
            await api.ask("POST", paths.web, DEPLOYMENT);
            const check = async () => {
                expect(await api.get(`${paths.settings}/settings`)).toMatchObject(CONFIG_MAP);
                expect(await api.get(`${paths.web}/web`)).toMatchObject(DEPLOYMENT);
            };
            await check();
            await stopKineApiServer(cluster);
            await startApiServer();
            await check();
        });

        test("an update without a change changes nothing, and a refresh finds no drift", async () => {
            const { output } = await trial.up({}, "--refresh", "--expect-no-changes");
            expect(output).not.toMatch(/warning|error/);
            expect(output).toMatch(/Resources:\n +\d+ unchanged\n/);
        });

        test("every write is stored, and seen by a watch", async () => {
            await underLoad("steady", () => sleep(5000));
        });

        test("no acknowledged write is lost when an instance of Kine is deleted", async () => {
            await underLoad("an instance of Kine deleted", async () => {
                const [first] = await instances();
                await kubectl([
                    ...["-n", cluster, "delete", "pod", first!.metadata.name],
                    "--wait=false",
                ]);
                await sleep(3000);
                await eventually("two instances again", 90, async () => {
                    const pods = await instances();
                    return pods.length === 2 && pods.every(isReady);
                });
            });
        });

        test("no acknowledged write is lost when the pod of the database's primary is deleted", async () => {
            await underLoad("the primary's pod deleted", async () => {
                await namespace.deletePod(await subject.leader(namespace));
                await sleep(3000);
                await namespace.ready(3);
            });
        });

        test("no acknowledged write is lost when the database's primary is killed", async () => {
            await underLoad("the primary's processes killed", async () => {
                await namespace.killContainer(await subject.leader(namespace), subject.container);
                await sleep(3000);
                await namespace.ready(3);
            });
        });
    });
}
