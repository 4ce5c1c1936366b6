// The user's Kubernetes cluster as a place for the tests. Everything goes through kubectl, and stays in namespaces of the run.
import { eventually, Namespace } from "../harness/pods/kubernetes.js";
import { destroyAndKeep, rebuilt, type Place, type PowerSwitch } from "../harness/pods/place.js";
import { sleep } from "../harness/pods/workload.js";
import { clientBeside } from "./client-pod.js";
import { configOf, subjectOf, workspaceOf, type ClusterTrial } from "./cluster.js";
import { byDigest, otherVersion } from "./images.js";
import { NAME } from "./subjects.js";
import { kubectlOf, openForList } from "./workspace.js";

/** Names of the StatefulSets of all roles that have the zone and index of a member: `-a-0`. */
const besides = async (namespace: Namespace, member: string): Promise<string[]> =>
    (await namespace.names("statefulsets")).filter((name) =>
        name.endsWith(member.slice(namespace.name.length)),
    );

/**
 * Time until the other members have noticed a loss, in milliseconds, counted from when Kubernetes has. MongoDB's members wait 10 s for a
 * heartbeat (heartbeatTimeoutSecs).
 */
const MISSED = 20_000;

/** Stops pods and keeps them stopped. The machines stay on, because they may run other pods. */
export const SCALING: PowerSwitch = {
    off: async (namespace, member) => namespace.takeAway(await besides(namespace, member)),
    isNoticed: async (namespace, member) => {
        await eventually(
            `${member} to be gone`,
            60,
            async () => !(await namespace.members()).has(member),
        );
        await sleep(MISSED);
    },
    on: async (namespace, member) => namespace.bringBack(await besides(namespace, member)),
};

export function clusterPlace(trial: ClusterTrial): Place {
    const workspace = workspaceOf(trial);
    const kubectl = kubectlOf(workspace);
    const namespace = new Namespace(NAME, kubectl);
    const { engine, isSandbox, zones, room, clientImage } = trial;
    const subject = subjectOf(trial);
    return {
        zones,
        room,
        cluster: NAME,
        isReal: subject.simulator !== true,
        config: configOf(trial),
        power: SCALING,
        open: () => openForList(workspace, trial.startedBy),
        namespaceOf: () => namespace,
        clientOf: (subject, password) =>
            clientBeside(kubectl, namespace, clientImage, subject, password),
        newImage: isSandbox
            ? rebuilt
            : async ({ image, container }) => {
                  const [pod] = (await namespace.members()).values();
                  const { imageID = "" } =
                      pod?.status.containerStatuses?.find(({ name }) => name === container) ?? {};
                  return byDigest(image, imageID);
              },
        ...(!isSandbox && {
            imageOf: (version: string) => otherVersion(engine, subject.image, version),
        }),
        fewer: (replicas) => [{ replicas }],
        destroyKeepingData: (stack) => destroyAndKeep(stack, namespace),
        // The process that started the list removes the cluster, after it has read the logs of a failure.
        leave: () => Promise.resolve(),
    };
}
