// Queries and changes in Kubernetes for the cluster tests.
import { execa } from "execa";
import { readdirSync, readFileSync, rmSync } from "node:fs";
import { release } from "../../../components/plan/kept-data.js";
import {
    kubeconfigPath,
    kubectl as sandboxKubectl,
    localDisks,
    nodeNames,
    readyNodes,
    type Sandbox,
    stateDirectory,
} from "../../../sandbox/index.js";
import { binary } from "../../../sandbox/tools.js";
import { ApiServer } from "./kube-client.js";
import { sleep } from "./workload.js";

/** The command that starts the engine's client as the administrator, in the database container of a member. */
export const ADMIN_CLIENT = ["bash", "/quorum/scripts/client.sh", "--admin"];

/** The fields of a pod that the tests use. */
export interface Pod {
    metadata: {
        namespace: string;
        name: string;
        uid: string;
        deletionTimestamp?: string;
        labels: Record<string, string>;
    };
    spec: {
        nodeName: string;
        containers: {
            name: string;
            image: string;
            volumeMounts?: { name: string; mountPath: string }[];
        }[];
    };
    status: {
        podIP?: string;
        startTime?: string;
        conditions?: { type: string; status: string }[];
        initContainerStatuses?: { name: string; restartCount: number }[];
        containerStatuses?: {
            name: string;
            restartCount: number;
            containerID: string;
            imageID: string;
            state?: { running?: { startedAt: string } };
        }[];
    };
}

/** Container -> the number of its restarts. The agent is among the init containers. */
export const restartsOf = ({ status }: Pod): Record<string, number> =>
    Object.fromEntries(
        [...(status.initContainerStatuses ?? []), ...(status.containerStatuses ?? [])].map(
            ({ name, restartCount }) => [name, restartCount],
        ),
    );

/** The fields of a claim that the tests use. */
interface Claim {
    readonly apiVersion: string;
    readonly kind: string;
    readonly metadata: {
        readonly name: string;
        readonly labels?: Readonly<Record<string, string>>;
        readonly annotations?: Readonly<Record<string, string>>;
    };
    readonly spec: Readonly<Record<string, unknown>>;
}

/**
 * Shell script that kills all processes of a container, and prints their number. The first process ignores signals from inside its
 * container, even SIGKILL, unless it handles them. Go's programs end by ABRT. mongod survives ABRT and QUIT for seconds at least, so it needs
 * {@link Namespace.killFromOutside}.
 */
export const KILL_ALL =
    "killed=-1; for each in /proc/[0-9]*; do [[ $each = /proc/1 ]] || ((++killed)); done; " +
    "kill -9 -1; kill -ABRT 1; kill -QUIT 1; sleep 3; echo $killed";

/** Creates objects in the sandbox, or updates them. */
export async function apply(...items: readonly object[]): Promise<void> {
    await execa(binary("kubernetes", "kubectl"), ["apply", "-f", "-"], {
        input: JSON.stringify({ apiVersion: "v1", kind: "List", items }),
        env: { KUBECONFIG: kubeconfigPath() },
    });
}

/** Label selector for the members that hold the data, without processes of other roles. */
export const MEMBERS = "app.kubernetes.io/component=member,quorum.dev/role=member";

/** Runs kubectl with `input` as standard input. Resolves to standard output. If the command fails, throws its error message. */
export type Kubectl = (args: readonly string[], input?: string) => Promise<string>;

/** A namespace of a Kubernetes cluster. Default: the sandbox. */
export class Namespace {
    private readonly anywhere: Kubectl;
    private server: ApiServer | undefined;

    public constructor(
        public readonly name: string,
        private readonly other?: Kubectl,
        /** The sandbox that `other` reaches, if it is one. */
        private readonly sandbox?: Sandbox,
    ) {
        this.anywhere = other ?? ((args) => sandboxKubectl(args));
    }

    /** Runs kubectl in this namespace. */
    public async kubectl(...args: readonly string[]): Promise<string> {
        return this.anywhere(["-n", this.name, ...args]);
    }

    /** Names of all objects of a kind, sorted. */
    public async names(kind: string, selector?: string): Promise<string[]> {
        const selected = selector === undefined ? [] : ["-l", selector];
        const output = await this.kubectl(
            ...["get", kind, ...selected, "-o", "name", "--ignore-not-found"],
        );
        return output
            .split("\n")
            .filter(Boolean)
            .map((line) => line.split("/").at(-1)!)
            .sort();
    }

    public async get<T>(kind: string, name: string): Promise<T> {
        return JSON.parse(await this.kubectl("get", kind, name, "-o", "json")) as T;
    }

    /** One value of a Secret, as a pod reads it. */
    public async secret(name: string, key: string): Promise<string> {
        const { data } = await this.get<{ data: Record<string, string> }>("secret", name);
        return Buffer.from(data[key]!, "base64").toString();
    }

    /** Member -> its pod. */
    public async members(): Promise<Map<string, Pod>> {
        const { items } = await this.pods(MEMBERS);
        return new Map(items.map((pod) => [pod.metadata.labels["quorum.dev/member"]!, pod]));
    }

    /**
     * Reads pods directly from the sandbox's API server, because tests that wait do this twice a second, and kubectl takes 0.1 s of
     * processor time.
     */
    private async pods(selector: string): Promise<{ items: Pod[] }> {
        if (this.other && !this.sandbox) {
            const output = await this.kubectl("get", "pods", "-l", selector, "-o", "json");
            return JSON.parse(output) as { items: Pod[] };
        }
        this.server ??= new ApiServer(kubeconfigPath(this.sandbox));
        const query = `labelSelector=${encodeURIComponent(selector)}`;
        try {
            return await this.server.get(`/api/v1/namespaces/${this.name}/pods?${query}`, 30_000);
        } catch (error) {
            // A sandbox that was stopped and started has other certificates.
            this.server = undefined;
            throw error;
        }
    }

    /** Runs a command in a container of a member. */
    public async inside(
        member: string,
        container: string,
        ...command: readonly string[]
    ): Promise<string> {
        return this.kubectl("exec", `${member}-0`, "-c", container, "--", ...command);
    }

    /** Member -> size of its file system in GiB, from `df` in the member's container. */
    public async diskSizes(): Promise<Map<string, number>> {
        const sizes = new Map<string, number>();
        for (const [name, pod] of await this.members()) {
            const { container, path } = diskOf(pod);
            const df = ["df", "--block-size=1M", "--output=size", path];
            const output = await this.inside(name, container, ...df);
            sizes.set(name, Math.round(Number(output.trim().split("\n").at(-1)) / 1024));
        }
        return sizes;
    }

    /** Address of a Service of type ClusterIP. */
    public async serviceIp(name: string): Promise<string> {
        const service = await this.get<{ spec: { clusterIP: string } }>("service", name);
        return service.spec.clusterIP;
    }

    /** Deletes the pod of a member with its grace period, as an eviction would. */
    public async deletePod(member: string): Promise<void> {
        await this.kubectl("delete", "pod", `${member}-0`, "--wait=false");
    }

    /** Tells all members at once to restart. */
    public async restartAll(): Promise<void> {
        await this.kubectl("rollout", "restart", "statefulset");
    }

    /** Kills every process of a container at once, as a lack of memory would. Resolves to false if none could be killed. */
    public async killContainer(member: string, container: string): Promise<boolean> {
        const restarts = async () => restartsOf((await this.members()).get(member)!)[container]!;
        const before = await restarts();
        return this.inside(member, container, "bash", "-c", KILL_ALL).then(
            (killed) => Number(killed) > 0,
            // If the container ends, kubectl fails together with this shell. But it also fails without a connection.
            () =>
                eventually(
                    `${member} to restart`,
                    120,
                    async () => (await restarts()) > before,
                ).then(() => true),
        );
    }

    /** Kills a container from this machine, so only in the sandbox. From inside, its first process cannot be killed. */
    public async killFromOutside(member: string, container: string): Promise<boolean> {
        const { containerStatuses = [] } = (await this.members()).get(member)!.status;
        const id = containerStatuses.find(({ name }) => name === container)!.containerID.slice(-64);
        const killed = readdirSync("/proc").filter((pid) => {
            try {
                return (
                    readFileSync(`/proc/${pid}/cgroup`, "utf8").includes(id) &&
                    process.kill(Number(pid), "SIGKILL")
                );
            } catch {
                // It is no process, or has ended.
                return false;
            }
        });
        return killed.length > 0;
    }

    /** Replaces the disk of a member with a new, empty one. */
    public async loseDisk(member: string): Promise<void> {
        if (this.other) {
            await this.renewClaim(member);
            return;
        }
        // The content of the disk is deleted while the database still runs.
        const pod = (await this.members()).get(member)!;
        this.emptyDisk(member, pod.spec.nodeName);
        await this.kubectl("delete", "pod", `${member}-0`, "--grace-period=0", "--force");
    }

    /** Deletes the content of a member's local disk on a node of the sandbox. */
    public emptyDisk(member: string, node: string): void {
        const folder = `${localDisks()[nodeNames.indexOf(node)]!}/${this.name}/${member}`;
        for (const entry of readdirSync(folder)) {
            rmSync(`${folder}/${entry}`, { recursive: true, force: true });
        }
    }

    /** Empties a directory of a running member, and restarts its pod. The other files on its disk stay. */
    public async emptyDirectory(
        member: string,
        container: string,
        directory: string,
    ): Promise<void> {
        const pod = (await this.members()).get(member)!;
        // The server is frozen first, so that it neither writes new files nor ends the container.
        await signalPod(pod, "mysqld|postgres|mongod", "STOP");
        await this.inside(member, container, "bash", "-ec", `cd ${directory}; rm -r -- *`);
        await this.kubectl("delete", "pod", `${member}-0`, "--grace-period=1");
    }

    /** Recreates the claim of a member, and with it the disk. This is for places where the tests cannot reach the content of a disk. */
    private async renewClaim(member: string): Promise<void> {
        const { metadata, spec, ...claim } = await this.get<Claim>("persistentvolumeclaim", member);
        const { name, labels, annotations = {} } = metadata;
        // Without the fields that Kubernetes has set for the old disk.
        const asked = Object.entries(spec).filter(([key]) => key !== "volumeName");
        const kept = Object.entries(annotations).filter(([key]) => !/^(pv|volume)\./.test(key));
        const anew = {
            apiVersion: claim.apiVersion,
            kind: claim.kind,
            metadata: { name, labels, annotations: Object.fromEntries(kept) },
            spec: Object.fromEntries(asked),
        };
        await this.takeAway([member]);
        await this.release(`pvc/${member}`);
        await this.kubectl("delete", "persistentvolumeclaim", member);
        await this.anywhere(["-n", this.name, "create", "-f", "-"], JSON.stringify(anew));
        await this.bringBack([member]);
    }

    /** Stops members at once, and keeps them stopped. */
    public async takeAway(members: readonly string[]): Promise<void> {
        const pods = members.map((member) => `${member}-0`);
        // The pods are deleted before the members are scaled down. Otherwise each member would hand over and drain, which may take minutes.
        // With a grace period of one second, no other pod gets the disk before this one has released it.
        await this.kubectl(
            ...["delete", "pods", ...pods, "--grace-period=1", "--wait=false"],
            "--ignore-not-found",
        );
        await this.kubectl("scale", "statefulset", ...members, "--replicas=0");
    }

    public async bringBack(members: readonly string[]): Promise<void> {
        await this.kubectl("scale", "statefulset", ...members, "--replicas=1");
    }

    /**
     * Removes all members, also those that a killed run left and no stack knows. Otherwise the deletion of their claims would wait for the
     * pods forever. The data is not needed, so the members get no time to hand over or to close the database.
     */
    public async removeMembers(): Promise<void> {
        const all = ["--all", "--ignore-not-found", "--wait=false"];
        await this.kubectl("delete", "statefulsets", ...all, "--cascade=orphan");
        await this.kubectl("delete", "pods", ...all, "--grace-period=1");
    }

    /** Lets objects (`KIND/NAME`) be deleted although they hold kept data. */
    public async release(...objects: string[]): Promise<void> {
        await this.anywhere(release(this.name, objects).replaceAll("'", "").split(" ").slice(1));
    }

    /** Removes the namespace and what its database has left: the namespace for storage, and the data on the nodes' disks. */
    public async remove(): Promise<void> {
        await this.removeObjects();
        wipeLocalDisks(this.name);
    }

    /** Removes the namespace and the objects for its disks. The data on local disks stays, as after the loss of a Kubernetes cluster. */
    public async removeObjects(): Promise<void> {
        const namespaces = [this.name, `${this.name}-storage`];
        const held = `--output=jsonpath={range .items[?(@.metadata.finalizers)]}{.kind}/{.metadata.name} {end}`;
        const guarded = [
            await this.anywhere([
                "get",
                "namespace",
                this.name,
                "--ignore-not-found",
                "--output=name",
            ]),
            await this.kubectl("get", "persistentvolumeclaims,secrets", held),
        ].flatMap((text) => text.match(/\S+/g) ?? []);
        // What an earlier deletion has left can vanish meanwhile. If the guard stays, the next command says so.
        if (guarded.length > 0) await this.release(...guarded).catch(() => undefined);
        await this.anywhere(["delete", "namespace", ...namespaces, "--ignore-not-found"]);
        // The copy of a rehearsal has the same label, and its claims would keep its volumes.
        await this.anywhere([
            "delete",
            "namespaces",
            "-l",
            `quorum.dev/original-namespace=${this.name}`,
        ]);
        for (const kind of ["persistentvolumes", "storageclass"]) {
            await this.anywhere(["delete", kind, "-l", `app.kubernetes.io/instance=${this.name}`]);
        }
        // Kubernetes before 1.30 does not have these kinds.
        const policies = "validatingadmissionpolicies,validatingadmissionpolicybindings";
        await this.anywhere([
            ...["delete", policies, "-l", `app.kubernetes.io/instance=${this.name}`],
        ]).catch(() => undefined);
    }

    /** Name -> uid, for all objects of a kind. */
    public async uids(kind: string): Promise<Map<string, string>> {
        const output = await this.kubectl("get", kind, "-o", "json");
        const { items } = JSON.parse(output) as { items: Pick<Pod, "metadata">[] };
        return new Map(items.map(({ metadata }) => [metadata.name, metadata.uid]));
    }

    /** Waits until all existing members are ready, whatever their number. Returns without an error when the time is up. */
    public async settled(seconds = 90): Promise<void> {
        await eventually("all members to be ready", seconds, async () =>
            [...(await this.members()).values()].every(isReady),
        ).catch(() => undefined);
    }

    /** Waits until there are exactly `count` members, and all of them are ready. */
    public async ready(count: number, seconds = 180): Promise<void> {
        await eventually(`${count} ready members in ${this.name}`, seconds, async () => {
            const pods = [...(await this.members()).values()];
            return pods.length === count && pods.every(isReady);
        }).catch(async (error: unknown) => {
            // The next test replaces the pods, and with them the evidence.
            for (const [name, pod] of await this.members()) {
                if (isReady(pod)) continue;
                const log = this.kubectl("logs", `${name}-0`, "--all-containers", "--tail=20");
                console.log(`${name} is not ready:\n${await log.catch(String)}`);
            }
            throw error;
        });
    }
}

/** The container and path of a member's disk. Each engine has a path of its own. */
export function diskOf({ spec }: Pod): { container: string; path: string } {
    for (const { name, volumeMounts = [] } of spec.containers) {
        const disk = volumeMounts.find((mount) => mount.name === "data");
        if (disk) return { container: name, path: disk.mountPath };
    }
    throw new Error("no container of the pod has a disk");
}

/** Deletes the data of a namespace on local disks, because Kubernetes never does. */
function wipeLocalDisks(namespace: string): void {
    for (const folder of localDisks()) {
        rmSync(`${folder}/${namespace}`, { recursive: true, force: true });
    }
}

/** Whether a container of a pod has started after this time, in milliseconds. After a short outage, only this shows that `isReady` is current. */
export function hasStartedSince(pod: Pod | undefined, container: string, time: number): boolean {
    return (pod?.status.containerStatuses ?? []).some(
        ({ name, state }) =>
            name === container && Date.parse(state?.running?.startedAt ?? "") > time,
    );
}

/** Whether a pod is ready and not being deleted. */
export function isReady(pod: Pod): boolean {
    return (
        pod.metadata.deletionTimestamp === undefined &&
        (pod.status.conditions ?? []).some(
            ({ type, status }) => type === "Ready" && status === "True",
        )
    );
}

/**
 * Sends a signal to the processes of this name in a pod of the sandbox. The signal comes from outside of the container, which may have no
 * program for that.
 */
export async function signalPod(pod: Pod, name: string, signal: Signal): Promise<void> {
    const own = await processesOf(pod, name);
    // After a long freeze, Kubernetes may have restarted the container. Then there is no process to continue.
    if (own.length === 0 && signal !== "CONT")
        throw new Error(`${pod.metadata.name} has no process ${name}`);
    for (const pid of own) {
        try {
            process.kill(pid, `SIG${signal}`);
        } catch {
            // This process has ended together with the previous one.
        }
    }
}

type Signal = "STOP" | "CONT" | "KILL";

/** Process ids of this name in a pod, as this machine numbers them. */
export async function processesOf(pod: Pod, name: string): Promise<number[]> {
    return (await processes(name)).filter((pid) => about(pid, "cgroup").includes(pod.metadata.uid));
}

/** Sends a signal to a program of the sandbox's control plane. */
export async function signalControlPlane(
    program: "kube-apiserver" | "coredns",
    signal: Signal,
): Promise<void> {
    for (const pid of await processes(program)) {
        if (about(pid, "cmdline").includes(`${stateDirectory()}/`))
            process.kill(pid, `SIG${signal}`);
    }
}

async function processes(name: string): Promise<number[]> {
    const { stdout } = await execa("pgrep", ["-x", name], { reject: false });
    return stdout.split("\n").filter(Boolean).map(Number);
}

/** A file of /proc about a process; empty if the process has ended. */
function about(pid: number, file: "cgroup" | "cmdline"): string {
    try {
        return readFileSync(`/proc/${pid}/${file}`, "utf8");
    } catch {
        return "";
    }
}

/**
 * Counts the ready members once a second, or the members that `counts` selects. `fewestReady` ends this, and resolves to the lowest count.
 */
export function watchReadiness(
    namespace: Namespace,
    counts: (pod: Pod) => boolean = isReady,
): { fewestReady: () => Promise<number> } {
    let fewest = Infinity;
    let watching = true;
    const look = async () => {
        while (watching) {
            // While the API server does not answer, the number of ready members is unknown.
            const pods = await namespace.members().catch(() => undefined);
            if (pods) fewest = Math.min(fewest, [...pods.values()].filter(counts).length);
            await sleep(1000);
        }
    };
    const done = look();
    return {
        fewestReady: async () => {
            watching = false;
            await done;
            return fewest;
        },
    };
}

/** Waits until Kubernetes has noticed that a zone has no power. Otherwise the pod of a job could be scheduled to a dead node. */
export async function isLost(zone: string): Promise<void> {
    await eventually(`zone ${zone} to be known as lost`, 60, async () =>
        (await readyNodes()).every((node) => !node.startsWith(zone)),
    );
}

/** Repeats a check until it succeeds, or throws when the time is up. */
export async function eventually(
    what: string,
    seconds: number,
    isSo: () => Promise<boolean>,
): Promise<void> {
    const deadline = Date.now() + seconds * 1000;
    let last: unknown;
    do {
        try {
            if (await isSo()) {
                return;
            }
            last = undefined;
        } catch (error) {
            last = error;
        }
        await sleep(500);
    } while (Date.now() < deadline);
    // The summary of `make test` has messages, and no causes.
    const reason = last instanceof Error ? `: ${last.message}` : "";
    throw new Error(`waited ${seconds} s for ${what}, without success${reason}`, { cause: last });
}
