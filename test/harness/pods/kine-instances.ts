// Kine's instances in the sandbox, for tests and for the benchmark.
import { imageFor } from "../../../sandbox/index.js";
import { datastoreOf, type KineOutput } from "../../../sandbox/kine.js";
import { EtcdClient } from "./etcd-client.js";
import type { Namespace, Pod } from "./kubernetes.js";
import { type Config, LOCAL_STORAGE } from "./stack.js";

/** Configuration of the cluster, in addition to that of the database. */
export const WITH_KINE: Config = {
    storage: LOCAL_STORAGE,
    addons: ["kine"],
    kine: { image: imageFor("kine") },
};

export async function kineInstances(namespace: Namespace): Promise<Pod[]> {
    const selector = "app.kubernetes.io/component=kine";
    const output = await namespace.kubectl("get", "pods", "-l", selector, "-o", "json");
    return (JSON.parse(output) as { items: Pod[] }).items;
}

/** A client of each instance. */
export async function kineClients(namespace: Namespace, kine: KineOutput): Promise<EtcdClient[]> {
    const { hostname: name, port } = new URL(kine.endpoint);
    const tls = { datastore: await datastoreOf(kine), name };
    const pods = await kineInstances(namespace);
    return pods.map(({ status }) => new EtcdClient(`${status.podIP!}:${port}`, tls));
}
