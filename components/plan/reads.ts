// The Secrets and clusters that a specification lets its pods read, and the consent that those of other namespaces must give. Pure.

import type { ClusterSpec } from "../specification/spec";
import { originOf, storeOf } from "./backup";
import { objectNames } from "./names";

/** A Secret, by its full name. */
export interface SecretName {
    readonly namespace: string;
    readonly name: string;
}

/** A Secret that pods read. The Secret with a cluster's passwords stands for that cluster. */
export interface Read {
    /** The key that names it. */
    readonly path: string;
    readonly secret: SecretName;
    /** What is read and where it goes, for preview. */
    readonly text: string;
}

type Reader = Parameters<typeof originOf>[0] & Pick<ClusterSpec, "agentImage">;

export const fullName = ({ namespace, name }: SecretName): string => `${namespace}/${name}`;

/** Everything that the keys `backup` and `origin` read. */
export function readsOf(spec: Reader): Read[] {
    const pods = `pods of namespace ${spec.namespace} with the image ${spec.agentImage} read`;
    const ofSecret = (path: string, secret: SecretName, use: string): Read => ({
        path,
        secret,
        text: `${pods} Secret ${fullName(secret)} (quorum:${path}), and ${use}.`,
    });
    const ofStore = (path: string, { secret, bucket, endpoint }: ReturnType<typeof storeOf>) => {
        const use = `use its keys for bucket ${bucket} at ${endpoint ?? "Amazon S3"}`;
        return secret ? [ofSecret(`${path}.secret`, secret, use)] : [];
    };
    const reads = spec.backup ? ofStore("backup.store", storeOf(spec, spec.backup.store)) : [];
    const origin = originOf(spec);
    if (origin?.from === "archive" && spec.origin?.store) {
        reads.push(...ofStore("origin.store", origin.store));
    } else if (origin?.from === "server") {
        const use = `send its login to ${origin.host}:${origin.port}`;
        reads.push(ofSecret("origin.server.secret", origin.secret, use));
    } else if (origin?.from === "cluster") {
        const { cluster } = origin;
        reads.push({
            path: "origin.cluster",
            secret: { namespace: cluster.namespace, name: objectNames(cluster).credentials },
            text: `${pods} the passwords and all data of cluster ${fullName(cluster)} (quorum:origin.cluster). The data goes to this cluster's disks.`,
        });
    }
    return reads;
}

/** The reads that need consent. */
export const foreignReadsOf = (spec: Reader): Read[] =>
    readsOf(spec).filter(({ secret }) => secret.namespace !== spec.namespace);

/** The annotation by which a Secret lets one namespace read it. Each reader has its own, so that a new one replaces no other. */
export const readerAnnotation = (namespace: string): string => `reader.quorum.dev/${namespace}`;
/** The annotation by which a Secret lets every namespace read it. */
export const ANY_READER = "quorum.dev/any-reader";

/** Whether a Secret with these annotations lets a namespace read it. */
export const consents = (
    annotations: Readonly<Record<string, string>> | undefined,
    reader: string,
): boolean => [readerAnnotation(reader), ANY_READER].some((name) => annotations?.[name] === "true");

/** The command by which the owner of a Secret consents. */
export const consentCommand = ({ namespace, name }: SecretName, reader: string): string =>
    `kubectl --namespace ${namespace} annotate --overwrite secret ${name} ${readerAnnotation(reader)}=true`;
