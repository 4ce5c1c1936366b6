// Places where the tests run their clusters: the sandbox, or another Kubernetes. A place defines which faults are possible there, and where
// the client runs.
import { expect } from "vitest";
import { ensureSandbox, kubeconfigPath, zoneDown, zoneUp } from "../../../sandbox/index.js";
import type { Subject } from "./subject.js";
import { isLost, Namespace } from "./kubernetes.js";
import { clear, discard, LOCAL_STORAGE, Stack, succeeded, type Config } from "./stack.js";
import { countingHere, type CountingClient } from "./workload.js";

/** A database cluster that needs a place: its name, and its images. */
export interface PlacedCluster {
    readonly cluster: string;
    readonly images: readonly string[];
}

/** Stops a member without warning. In the sandbox this stops its whole zone. */
export interface PowerSwitch {
    off(namespace: Namespace, member: string): Promise<void>;
    /** Waits until Kubernetes and the other members have noticed the failure. */
    isNoticed(namespace: Namespace, member: string): Promise<void>;
    on(namespace: Namespace, member: string): Promise<void>;
}

/** A place for the clusters of the tests. */
export interface Place {
    /** One to three zones. The names of the members contain them. */
    readonly zones: readonly string[];
    /** Configuration of all clusters in this place. */
    readonly config: Config;
    /** Configuration that depends on the number of members. */
    configFor?(replicas: number): Config;
    /** Whether the processes of its pods can be killed from this machine. */
    readonly isOnThisMachine?: boolean;
    /** The name of every cluster in this place. Default: each test has its own. */
    readonly cluster?: string;
    /** Whether the real databases run there, also of engines that have a simulator. */
    readonly isReal?: boolean;
    /** The image of another version, for tests that upgrade. Default: the image of the engine's simulator. */
    imageOf?(version: string): string;
    /** Left out where members must not be stopped without warning, and no disk may be wiped. */
    readonly power?: PowerSwitch;
    /** How many members have a node there. Default: as many as the tests need. */
    readonly room?: number;
    /** Configurations that change machines and disks while the database runs. Left out if the stack does not create them. */
    readonly machines?: { readonly larger: Config; readonly largerDisks: Config };
    open(placed: PlacedCluster): Promise<Stack>;
    namespaceOf(cluster: string): Namespace;
    /** Called after the cluster was created or recreated, because the address of its Kubernetes may have changed. */
    reached?(stack: Stack): Promise<void>;
    /** The client for a cluster that runs. */
    clientOf(subject: Subject, appPassword: string): Promise<CountingClient>;
    /** Another name of the members' image, for an upgrade; undefined if it has none. */
    newImage(subject: Subject): Promise<string | undefined>;
    /** The changes that retire members, one for each update. */
    fewer(replicas: number): readonly Config[];
    /** Destroys the stack of a cluster and keeps its data. Runs the updates that this needs before. */
    destroyKeepingData(
        stack: Stack,
        subject: Subject,
        up: (change: Config) => Promise<unknown>,
    ): Promise<void>;
    /** Removes a cluster and its stack, unless the process that started the tests does that. */
    leave(stack: Stack, placed: PlacedCluster): Promise<void>;
}

/** The zones as the tests name them, in the order of the place's zones. */
const LETTERS = ["a", "b", "c"];

/**
 * Name of a member, for its zone and index in the sandbox: `b`, 0. With fewer than three zones, it is the member that is planned instead.
 */
export function memberOf(
    { zones }: Pick<Place, "zones">,
    cluster: string,
    letter: string,
    index = 0,
): string {
    const position = LETTERS.indexOf(letter) + LETTERS.length * index;
    const zone = [...zones].sort()[position % zones.length]!;
    return `${cluster}-${zone}-${Math.floor(position / zones.length)}`;
}

/** Destroys a stack, and checks that no member runs and that the passwords are kept. */
export async function destroyAndKeep(stack: Stack, namespace: Namespace): Promise<void> {
    succeeded(await stack.destroy());
    expect(await namespace.names("statefulsets")).toEqual([]);
    expect(await namespace.names("secrets")).toContain(`${namespace.name}-credentials`);
}

/** The second name of a subject's image. The sandbox stores each image under two names. */
export const rebuilt = ({ image }: Subject): Promise<string> => Promise.resolve(`${image}-r1`);

/** The zone of a member in the sandbox. Members are named `<cluster>-<zone>-<index>`. */
export const zoneOf = (member: string): string => member.split("-").at(-2)!;

/** The sandbox: six machines in three zones, with disks of their own. */
export const SANDBOX: Place = {
    zones: ["a", "b", "c"],
    config: { storage: LOCAL_STORAGE },
    isOnThisMachine: true,
    power: {
        off: (_, member) => zoneDown(zoneOf(member)),
        isNoticed: (_, member) => isLost(zoneOf(member)),
        on: (_, member) => zoneUp(zoneOf(member)),
    },
    open: async ({ cluster, images }) => {
        await ensureSandbox(images);
        const stack = await Stack.open(`test-${cluster}`, kubeconfigPath());
        // An interrupted run may have left a database.
        await clear(stack, SANDBOX.namespaceOf(cluster));
        return stack;
    },
    namespaceOf: (cluster) => new Namespace(cluster),
    clientOf: (subject, appPassword) => Promise.resolve(countingHere(subject.client(appPassword))),
    newImage: rebuilt,
    fewer: (replicas) => [{ replicas }],
    destroyKeepingData: async (stack, { cluster }) => {
        const namespace = SANDBOX.namespaceOf(cluster);
        await destroyAndKeep(stack, namespace);
        await expect(namespace.kubectl("delete", "namespace", cluster)).rejects.toThrow(
            "This namespace has the data of the database",
        );
    },
    leave: async (stack, { cluster, images }) => {
        // A failed test may have left a zone without power, where nothing can be removed.
        await ensureSandbox(images);
        await discard(stack, SANDBOX.namespaceOf(cluster));
    },
};

let used = SANDBOX;

/** The place of all tests that do not choose one. */
export const usedPlace = (): Place => used;

/** Sets that place. It must be called before the file with the tests is loaded. */
export const usePlace = (place: Place): void => {
    used = place;
};

/** Configuration for a version of an engine. `inSandbox` is its image there. */
export const releaseOf = (
    engine: string,
    version: string,
    inSandbox = `localhost/${engine}-simulator:${version}`,
): { version: string; image: string } => ({
    version,
    image: used.imageOf?.(version) ?? inSandbox,
});

/** The reason to skip a test outside the sandbox, for {@link testUnless}. */
export const onlyInSandbox = (reason: string): string | undefined =>
    used === SANDBOX ? undefined : reason;
