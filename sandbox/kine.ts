// The second Kubernetes of `make up ADDON=kine`. It has no etcd: its API server stores everything in the add-on Kine of a database cluster.

import { existsSync, readFileSync, renameSync, writeFileSync } from "node:fs";
import { parse, stringify } from "yaml";
import { startSandbox, stopSandboxOnKine } from "./cluster/cluster.js";
import { type Datastore, isWritten, writeDatastore } from "./cluster/datastore.js";
import { isStarted } from "./cluster/marks.js";
import { FIRST, kubeconfigOf, ON_KINE, ONE_NODE_ON_KINE } from "./cluster/plan.js";
import { sandboxKubectl } from "./cluster/readiness.js";
import type { Step } from "./cluster/turn.js";

/** Its context in the first sandbox's kubeconfig. */
export const KINE_CONTEXT = "kine";

/** The output `addons.kine` of the program. */
export interface KineOutput {
    readonly endpoint: string;
    readonly certificates: string;
}

/** The output `addons.kine` among a stack's outputs. Undefined if the stack has no Kine. */
export function kineOutput(outputs: Record<string, unknown>): KineOutput | undefined {
    const { kine } = (outputs["addons"] ?? {}) as { kine?: KineOutput };
    return kine;
}

/** Kine by the IP address of its Service, because a control plane does not use the name server of the first sandbox. */
export async function datastoreOf({ endpoint, certificates }: KineOutput): Promise<Datastore> {
    const { hostname, port } = new URL(endpoint);
    const [service, namespace] = hostname.split(".") as [string, string];
    const get = async <T>(...names: string[]) =>
        JSON.parse(await sandboxKubectl("get", ...names, "-n", namespace, "-o", "json")) as T;
    const { spec } = await get<{ spec: { clusterIP: string } }>("service", service);
    const { data } = await get<{ data: Record<string, string> }>("secret", certificates);
    const pem = (name: string): string => Buffer.from(data[name]!, "base64").toString();
    return {
        servers: `https://${spec.clusterIP}:${port}`,
        cafile: pem("ca.crt"),
        certfile: pem("client.crt"),
        keyfile: pem("client.key"),
    };
}

/**
 * Starts a control plane and a node on this Kine, and waits until the node is Ready. A control plane that runs is replaced only if Kine's
 * address or certificates have changed. The new one finds all objects in the database.
 */
export async function startKubernetesOnKine(kine: KineOutput, step?: Step): Promise<void> {
    const datastore = await datastoreOf(kine);
    if (!isWritten(datastore)) {
        await stopKubernetesOnKine();
        writeDatastore(datastore);
    }
    await startSandbox([], step, ONE_NODE_ON_KINE);
    setContext(readKubeconfig(kubeconfigOf(ON_KINE)));
}

/** Stops the control plane and its node. Their objects stay in the database. */
export async function stopKubernetesOnKine(): Promise<void> {
    if (existsSync(ON_KINE.directory)) await stopSandboxOnKine();
    if (isStarted(FIRST)) setContext(undefined);
}

type Kubeconfig = Record<"clusters" | "users" | "contexts", { name: string }[]>;

const readKubeconfig = (file: string) => parse(readFileSync(file, "utf8")) as Kubeconfig;

/** Adds the cluster and the user of a kubeconfig to that of the first sandbox, or removes them. Its current context stays. */
function setContext(own: Kubeconfig | undefined): void {
    const [file, name] = [kubeconfigOf(FIRST), KINE_CONTEXT];
    const kubeconfig = readKubeconfig(file);
    const entries = own && { ...own, contexts: [{ context: { cluster: name, user: name } }] };
    for (const kind of ["clusters", "users", "contexts"] as const) {
        kubeconfig[kind] = [
            ...kubeconfig[kind].filter((entry) => entry.name !== name),
            ...(entries ? [{ ...entries[kind][0], name }] : []),
        ];
    }
    // Others read the file at any time.
    writeFileSync(`${file}.new`, stringify(kubeconfig), { mode: 0o600 });
    renameSync(`${file}.new`, file);
}
