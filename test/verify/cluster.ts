// The Kubernetes cluster of a run: the one in the user's kubeconfig, or the sandbox, which is then used in the same way.
import { execa } from "execa";
import { readFileSync } from "node:fs";
import { parse } from "yaml";
import { acceptSpec } from "../../components/rules/accept.js";
import type { CompleteSpec, EngineName } from "../../components/specification/spec.js";
import { NODE_IMAGE } from "../../sandbox/images/node.js";
import { ensureSandbox, kubeconfigPath } from "../../sandbox/index.js";
import { stateDirectory } from "../../sandbox/places.js";
import type { Subject } from "../harness/pods/subject.js";
import type { Config } from "../harness/pods/stack.js";
import type { Trial } from "./list.js";
import { missingPrograms, PULUMI } from "./programs.js";
import { Refusal } from "./refusal.js";
import { IN_SANDBOX, NAME, realSubject, RESOURCES } from "./subjects.js";
import { roomOn, usable, type Node, type Room } from "./survey.js";
import { remedies } from "./verification.js";
import { kubeconfigOf, ownPulumi, sandboxPulumi, type Workspace } from "./workspace.js";

/** The parameters of a run. Plain values only, because its lists run in separate processes. */
export interface ClusterTrial extends Trial, Room {
    readonly engine: EngineName;
    readonly isSandbox: boolean;
    /** Directory with the files of all runs on this Kubernetes cluster. */
    readonly directory: string;
    /** The members' image. Default: the vendor's; in the sandbox, the sandbox's own. */
    readonly image?: string;
    /** The client's image, with Node.js and a shell. */
    readonly clientImage: string;
    /** Keys of the stack's configuration that the user gave. */
    readonly config: Config;
}

/**
 * The keys that a run chooses itself. With another name or namespace, the run would create objects that it neither announces nor removes.
 */
const OWN = ["name", "namespace", "engine", "image", "replicas", "zones", "layout", "platform"];

/** Reads keys of the stack's configuration from YAML. */
export function readKeys(text: string): Config {
    const refuse = (reason: string): never => {
        throw new Refusal(
            `Nothing was created. CONFIG must have keys of the stack in YAML, like '{privileged: true}'; ${reason}`,
        );
    };
    let config: unknown;
    try {
        config = parse(text);
    } catch (error) {
        refuse((error as Error).message.trimEnd());
    }
    if (config === null) return {};
    if (typeof config !== "object" || Array.isArray(config))
        return refuse(`this has no keys: ${text}`);
    const own = OWN.filter((key) => Object.hasOwn(config, key));
    if (own.length > 0) {
        refuse(
            `the run chooses ${own.join(", ")} itself, by ENGINE, IMAGE and the cluster's nodes`,
        );
    }
    return config as Config;
}

/** Log lines of kubectl, which prints one for each attempt before its error message. */
const LOGGED = /^[EWI]\d{4} .*\n/gm;

async function kubectl(...args: string[]): Promise<string> {
    const { failed, stdout, stderr } = await execa("kubectl", [...args, "--request-timeout=20s"], {
        reject: false,
        stdin: "ignore",
    });
    if (failed) {
        throw new Refusal(
            `Nothing was created. kubectl ${args.join(" ")}: ${stderr.replace(LOGGED, "")}\n` +
                "KUBECONFIG=FILE names another cluster.",
        );
    }
    return stdout;
}

/** A Kubernetes cluster on which a run is possible. */
export interface Found {
    readonly title: string;
    readonly directory: string;
    /** The zones and nodes for members with this configuration. Throws if something is missing. */
    readonly room: (config: Config) => Promise<Room>;
    /** Starts the cluster if necessary. Resolves to the text of its kubeconfig. */
    readonly start: (engine: EngineName, report: (line: string) => void) => Promise<string>;
}

/** The current cluster of kubectl. The run continues there, even if the user selects another context meanwhile. */
export async function ownCluster(): Promise<Found> {
    const missing = await missingPrograms([
        PULUMI,
        ["kubectl", "help", "see https://kubernetes.io/docs/tasks/tools"],
    ]);
    if (missing.length > 0) {
        throw new Refusal(`Nothing was created. This is missing:\n${remedies(missing)}`);
    }
    const context = await kubectl("config", "current-context");
    const id = await kubectl("get", "namespace", "kube-system", "-o", "jsonpath={.metadata.uid}");
    const kubeconfig = await kubectl("config", "view", "--minify", "--flatten", "--raw");
    return {
        title: `the Kubernetes cluster of context ${context}`,
        directory: stateDirectory("clusters", `verify-${id}`),
        room: async ({ storage }) => {
            if (storage === undefined) requireDefault(await listed<StorageClass>("storageclasses"));
            return roomFor(await listed<Node>("nodes"));
        },
        start: () => Promise.resolve(kubeconfig),
    };
}

async function listed<T>(kind: string): Promise<readonly T[]> {
    return (JSON.parse(await kubectl("get", kind, "-o", "json")) as { items: T[] }).items;
}

interface StorageClass {
    readonly metadata: {
        readonly name: string;
        readonly annotations?: Readonly<Record<string, string>>;
    };
}

/** Throws if there is no default class, because members would wait for their disks for ever. */
export function requireDefault(classes: readonly StorageClass[]): void {
    const isDefault = ({ metadata }: StorageClass) =>
        metadata.annotations?.["storageclass.kubernetes.io/is-default-class"] === "true";
    if (classes.some(isDefault)) return;
    const names = classes.map(({ metadata }) => metadata.name).join(", ") || "none is there";
    throw new Refusal(
        `Nothing was created. The cluster has no default StorageClass: name one with CONFIG='{storage: {className: ...}}' (${names}).`,
    );
}

/** The zones and nodes for members. Throws if there are too few. */
export function roomFor(nodes: readonly Node[]): Room {
    const able = usable(nodes, RESOURCES.memory);
    const found = roomOn(able);
    if (found.room > 0) return found;
    if (able.length < 3) {
        throw new Refusal(
            `Nothing was created. Each member needs a node of its own with ${RESOURCES.memory} of memory, ` +
                `and the tests start with three: ${able.length} of ${nodes.length} nodes can run one. ` +
                "docs/verify.md says how kind and minikube get more.",
        );
    }
    const labels = able.map(({ metadata: { name } }, index) => ({
        what: `node ${name} is in no zone`,
        command: `kubectl label node ${name} topology.kubernetes.io/zone=${["a", "b", "c"][index % 3]!}`,
    }));
    throw new Refusal(
        `Nothing was created. Members are placed by zone, and too few nodes have one:\n${remedies(labels)}`,
    );
}

/** The sandbox, as `make sandbox` starts it: with two nodes in each zone. */
export const SANDBOX: Found = {
    title: "the SANDBOX, with its own images",
    directory: stateDirectory("pulumi", "verify"),
    room: () => Promise.resolve({ zones: ["a", "b", "c"], room: 6 }),
    start: async (engine, report) => {
        await ensureSandbox([engine, NODE_IMAGE], report);
        return readFileSync(kubeconfigPath(), "utf8");
    },
};

export const workspaceOf = (trial: ClusterTrial): Workspace => ({
    directory: trial.directory,
    stack: "test-verify",
    runner: async () => {
        const { pulumi, config } = await (trial.isSandbox ? sandboxPulumi : ownPulumi)(
            trial.directory,
        );
        const env = { ...pulumi.env, KUBECONFIG: kubeconfigOf(trial) };
        return { pulumi: { ...pulumi, env }, config };
    },
});

export function subjectOf({ isSandbox, engine, image }: ClusterTrial): Subject {
    const subject = isSandbox
        ? { ...IN_SANDBOX[engine], ...(image !== undefined && { image }) }
        : realSubject(engine, image);
    return { ...subject, cluster: NAME };
}

/** Keys that every configuration on this cluster contains. */
export const configOf = ({ isSandbox, config }: ClusterTrial): Config => ({
    ...(!isSandbox && { resources: RESOURCES }),
    ...config,
});

/** The specification with which a list begins. Throws all problems of the keys that the user gave. */
export function specOf(trial: ClusterTrial): CompleteSpec {
    const { engine, zones } = trial;
    const { cluster: name, image, config } = subjectOf(trial);
    const spec = { name, zones, replicas: 3, engine, image, ...config, ...configOf(trial) };
    return acceptSpec(spec).spec;
}
