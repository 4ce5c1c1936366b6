// The images of a run: their other names, and whether the nodes of a cluster can pull them.
import { engineOf } from "../../components/engines/index.js";
import { readImage } from "../../components/specification/image.js";
import { versionOfImage } from "../../components/engines/image-version.js";
import { podSecurity, RESTRICTED } from "../../components/objects/pod.js";
import type { EngineName } from "../../components/specification/spec.js";
import { eventually, type Kubectl } from "../harness/pods/kubernetes.js";
import { CLIENT_NAMESPACE, NAMESPACE, USER } from "./client-pod.js";
import type { Remedy } from "./verification.js";

/** The image of another version. It comes from the same repository, if the tag of this image contains its version. */
export function otherVersion(engine: EngineName, image: string, version: string): string {
    const definition = engineOf(engine);
    const own = versionOfImage(definition, image);
    return own !== undefined && readImage(image)?.tag?.includes(own) === true
        ? image.replace(/@.*$/, "").replace(own, version)
        : definition.image(version);
}

/**
 * The same image by its digest; undefined if the node has not pulled it by this name.
 *
 * @param imageId - As the status of the pod has it: `docker.io/library/mysql@sha256:...`.
 */
export function byDigest(image: string, imageId: string): string | undefined {
    const [, name, digest] = /^(?:.*:\/\/)?(.+)@(sha256:[0-9a-f]{64})$/.exec(imageId) ?? [];
    const own = image.replace(/@.*$/, "").replace(/:[^:/]*$/, "");
    return name !== undefined && !image.includes("@") && `/${name}`.endsWith(`/${own}`)
        ? `${image}@${digest!}`
        : undefined;
}

/** An image that a run needs, and how to choose another one. */
export interface Needed {
    readonly image: string;
    /** Its purpose, for example `the default image of KaiwuDB`. */
    readonly what: string;
    /** The option of make that names another image: `IMAGE=...` */
    readonly instead: string;
}

const POD = "images";

/** Limit for pulling the images. A longer pull is no reason to stop, because members wait for their images, too. */
const PULL_SECONDS = 900;

/** A pod that only makes its node pull the images. */
const MANIFEST = (images: readonly Needed[], imagePullPolicy: string) => ({
    apiVersion: "v1",
    kind: "Pod",
    metadata: { name: POD, namespace: CLIENT_NAMESPACE },
    spec: {
        restartPolicy: "Never",
        automountServiceAccountToken: false,
        securityContext: podSecurity(USER),
        containers: images.map(({ image }, index) => ({
            name: `image-${index}`,
            image,
            imagePullPolicy,
            command: ["true"],
            securityContext: RESTRICTED,
        })),
    },
});

interface Status {
    readonly containerStatuses?: readonly {
        readonly name: string;
        readonly state: {
            readonly waiting?: { readonly reason: string; readonly message?: string };
        };
    }[];
}

/** The images that a node cannot pull. An update would wait until its time limit for members with such an image. */
export async function missingImages(
    kubectl: Kubectl,
    images: readonly Needed[],
    pullPolicy: string,
    end: AbortSignal,
): Promise<Remedy[]> {
    const items = [NAMESPACE, MANIFEST(images, pullPolicy)];
    const manifest = JSON.stringify({ apiVersion: "v1", kind: "List", items });
    // A new namespace accepts no pod before it has its service account.
    await eventually("the namespace to take a pod", 60, async () => {
        await kubectl(["apply", "-f", "-"], manifest);
        return true;
    });
    const reasons = new Map<string, string>();
    const isDecided = async (): Promise<boolean> => {
        const text = await kubectl(["-n", CLIENT_NAMESPACE, "get", "pod", POD, "-o", "json"]);
        const { containerStatuses = [] } = (JSON.parse(text) as { status: Status }).status;
        for (const { name, state } of containerStatuses) {
            const { reason = "", message = reason } = state.waiting ?? {};
            // ErrImagePull contains the reason. The ImagePullBackOff after it does not contain it on every cluster.
            if (/Image/.test(reason) && !reasons.has(name)) reasons.set(name, message);
        }
        const isPulling = containerStatuses.some(
            ({ state }) => state.waiting?.reason === "ContainerCreating",
        );
        return end.aborted || (containerStatuses.length > 0 && !isPulling);
    };
    await eventually("the images to be pulled", PULL_SECONDS, isDecided).catch(() => undefined);
    await kubectl(["-n", CLIENT_NAMESPACE, "delete", "pod", POD, "--wait=false"]);
    return images.flatMap(({ image, what, instead }, index) => {
        const reason = reasons.get(`image-${index}`);
        return reason === undefined
            ? []
            : [{ what: `${image}, ${what}: ${reason}`, command: instead }];
    });
}
