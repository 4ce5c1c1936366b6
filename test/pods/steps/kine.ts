// Steps for the add-on Kine. The API server of a second Kubernetes stores everything in it, and must lose no write and no event.
// docs/tutorials/kine.md runs an application there. The steps prove nothing about K3s, or about clusters with many nodes.
import { randomBytes } from "node:crypto";
import { expect } from "vitest";
import { kubeconfigOf, ON_KINE } from "../../../sandbox/cluster/plan.js";
import {
    kineOutput,
    type KineOutput,
    startKubernetesOnKine,
    stopKubernetesOnKine,
} from "../../../sandbox/kine.js";
import { status } from "../../harness/pods/command.js";
import type { EtcdClient } from "../../harness/pods/etcd-client.js";
import type { Features, Journey, Step } from "../../harness/pods/journey.js";
import { kineClients, kineInstances, WITH_KINE } from "../../harness/pods/kine-instances.js";
import { ApiServer, configMapClient, ConfigMapWatch } from "../../harness/pods/kube-client.js";
import { eventually, isReady, restartsOf } from "../../harness/pods/kubernetes.js";
import type { Config, Stack } from "../../harness/pods/stack.js";
import { differenceOf, sleep, Workload } from "../../harness/pods/workload.js";
import { nextRotation } from "./rotation.js";

/** The namespace of the workload's ConfigMaps. */
const WRITES = "writes";

/** `images` are those that `config` names. A file with such a journey stops the second Kubernetes at its end. */
export const withKine = (config: Config = {}, ...images: string[]): Features => ({
    images: ["kine", ...images],
    config: { ...WITH_KINE, ...config },
    prepare: stopKubernetesOnKine,
});

/** A journey has another stack each time that its cluster is formed. */
const outputs = new WeakMap<Stack, KineOutput>();

/** Starts the second Kubernetes, unless it runs on this cluster. */
async function kineOf(journey: Journey): Promise<KineOutput> {
    if (!outputs.has(journey.stack)) {
        const kine = kineOutput(await journey.outputs())!;
        await startKubernetesOnKine(kine);
        const api = new ApiServer(kubeconfigOf(ON_KINE));
        await api.ask("POST", "/api/v1/namespaces", { metadata: { name: WRITES } });
        outputs.set(journey.stack, kine);
    }
    return outputs.get(journey.stack)!;
}

/** Works with the first instance that answers. */
async function onInstance<T>(journey: Journey, work: (client: EtcdClient) => Promise<T>) {
    const clients = await kineClients(journey.namespace, await kineOf(journey));
    return Promise.any(clients.map((client) => client.keys("/none/").then(() => client)))
        .then(work)
        .finally(() => clients.forEach((client) => client.close()));
}

async function storedNames(journey: Journey): Promise<string[]> {
    let keys: string[] = [];
    await eventually("Kine's list", 60, async () => {
        keys = await onInstance(journey, (client) =>
            client.keys(`/registry/configmaps/${WRITES}/`),
        );
        return true;
    });
    return keys.map((key) => key.slice(key.lastIndexOf("/") + 1));
}

/**
 * Writes and watches while `action` runs. Then compares the stored objects and the events with the acknowledged writes.  The watch may
 * expire only with `mayExpire`: when connections to the database have ended, every API server lists again.
 */
async function underLoad(
    journey: Journey,
    action: (load: Workload) => Promise<unknown>,
    { mayExpire = false } = {},
) {
    await kineOf(journey);
    const api = new ApiServer(kubeconfigOf(ON_KINE));
    const client = configMapClient(api, WRITES, () => storedNames(journey));
    const watch = await ConfigMapWatch.start(api, WRITES);
    const workload = Workload.start(client, { write: "", read: "" });
    try {
        await workload.resumed();
        await action(workload);
        await workload.resumed();
        const { ids, longestGap, failed } = await workload.stop();
        console.log(
            `Kine: ${ids.length} writes, ${failed} failed, longest gap ${Math.round(longestGap)} ms`,
        );
        const stored = await (await client.connect("")).ids();
        expect(differenceOf(stored, ids)).toEqual({ lost: [], doubled: [] });
        const unseen = () => ids.filter((id) => !watch.seen.has(id));
        await expect.poll(unseen, { timeout: 60_000 }).toEqual([]);
        expect(watch.disorder).toBe(0);
        if (!mayExpire) expect(watch.expirations).toBe(0);
    } finally {
        await workload.stop();
        await watch.stop();
    }
}

/** The same step, while a Kubernetes uses the database. */
export const underKine = (step: Step): Step => ({
    ...step,
    title: `${step.title}; a Kubernetes on Kine loses no write meanwhile, and its clients see each one`,
    run: (journey, context) =>
        underLoad(
            journey,
            async () => {
                await step.run(journey, context);
                await journey.ready();
            },
            { mayExpire: true },
        ),
});

const twoInstances = ({ namespace }: Journey) =>
    eventually("two instances again", 90, async () => {
        const pods = await kineInstances(namespace);
        return pods.length === 2 && pods.every(isReady);
    });

export const deletedInstance: Step = {
    title: "Kine's instances are in different zones, and nothing is lost when one is deleted",
    run: (journey) =>
        underLoad(journey, async () => {
            const instances = await kineInstances(journey.namespace);
            expect(new Set(instances.map(({ spec }) => spec.nodeName[0])).size).toBe(2);
            await journey.namespace.kubectl("delete", "pod", instances[0]!.metadata.name);
            await twoInstances(journey);
        }),
};

export const newKinePassword: Step = {
    title: "nothing is lost while Kine gets a new password, and a refresh then finds no drift",
    run: (journey) =>
        journey.withoutWriter(async () => {
            const { name, namespace } = journey;
            const password = () => namespace.secret(`${name}-kine-database`, "password");
            const instances = async () =>
                (await kineInstances(namespace)).map(({ metadata }) => metadata.name);
            const [before, readers] = [await password(), await instances()];
            await underLoad(journey, () => journey.up(nextRotation(journey)), { mayExpire: true });
            expect(await password()).not.toBe(before);
            await eventually("no instance with the previous password", 60, async () =>
                (await instances()).every((each) => !readers.includes(each)),
            );
            await journey.up({}, "--refresh", "--expect-no-changes");
        }),
};

export const removedKine: Step = {
    title: "the update that removes Kine locks its user, and keeps its table",
    isCalm: true,
    run: async (journey) => {
        await stopKubernetesOnKine();
        await journey.up({ addons: [], kine: undefined });
        const query =
            "SELECT rolcanlogin, (SELECT count(*) > 100 FROM kine) FROM pg_roles WHERE rolname = 'kine'";
        const answer = await journey.admin(await journey.leader(), "--dbname=kine", "-Atc", query);
        expect(answer.trim()).toBe("f|t");
    },
};

// In a rotation, a watch can move to an instance that still has the previous password.
export const withoutLogin: Step = {
    title: "a watch gets every write when it moves to an instance without a login",
    run: (journey) => {
        const asAdmin = async (...texts: string[]) =>
            journey.admin(await journey.leader(), ...texts.flatMap((text) => ["--command", text]));
        const moveWatch = async (load: Workload) => {
            for (const { metadata } of await kineInstances(journey.namespace)) {
                await asAdmin("ALTER ROLE kine NOLOGIN");
                await asAdmin(
                    "SELECT pg_terminate_backend(pid, 5000) FROM pg_stat_activity WHERE usename = 'kine'",
                );
                await journey.namespace.kubectl("delete", "pod", metadata.name);
                await sleep(5000);
                // In a rotation, the new instance writes meanwhile.
                const insert = `INSERT INTO kine (name, created, deleted, create_revision, prev_revision, lease, value)
                    VALUES ('/${metadata.name}', 1, 0, 0, 0, 0, 'value')`;
                await asAdmin("\\connect kine", insert, "ALTER ROLE kine LOGIN");
                await twoInstances(journey);
                await load.resumed();
            }
        };
        return underLoad(journey, moveWatch, { mayExpire: true });
    },
};

const restarts = async ({ namespace }: Journey) =>
    (await kineInstances(namespace)).map((pod) => restartsOf(pod)["kine"]!);

// Helm keeps each revision of a release in a Secret, and an API server lists all Secrets when it starts.
export const largeList: Step = {
    title: "a list of 200 MB restarts no instance; with too little memory, the status names the remedy",
    run: async (journey) => {
        const list = () => onInstance(journey, (client) => client.keys("/releases/"));
        const before = await restarts(journey);
        await onInstance(journey, async (client) => {
            for (let count = 0; count < 400; count++)
                await client.put(`/releases/${count}`, 0, randomBytes(500_000));
        });
        for (let count = 0; count < 2; count++) expect(await list()).toHaveLength(400);
        expect(await restarts(journey)).toEqual(before);

        const kine = journey.config["kine"] as object;
        await journey.up({ kine: { ...kine, memoryLimit: "256Mi" } });
        await expect(list()).rejects.toThrow("UNAVAILABLE");
        await expect
            .poll(() => status(journey.namespace), { timeout: 60_000, interval: 3000 })
            .toContain("Raise quorum:kine.memoryLimit");
        await journey.up({ kine: { ...kine, memoryLimit: "1Gi" } });
        await eventually("the list", 60, async () => (await list()).length === 400);
        expect(await status(journey.namespace)).not.toContain("kine.memoryLimit");
    },
};
