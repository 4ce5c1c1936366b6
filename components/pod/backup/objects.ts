// The Kubernetes objects that the backup program reads and writes. They may be in another namespace.
//
// Secrets are read here and not mounted. So a changed one is used at once, and a missing one gives a message and not a pod that never starts.

import {
    decoded,
    isMissing,
    type Kind,
    Kubernetes,
    type KubernetesObject,
    overHttps,
    ownServer,
} from "../kubernetes";
import { messageOf, Refused } from "../log";
import { PATHS } from "../paths";
import type { Reference } from "./task";

/** The time limit of a request, in seconds. */
const SECONDS = 10;

/** A missing object is a refusal. Each request has its own connection, because hours may pass between two. */
async function ask<T>({ namespace }: Reference, request: (kubernetes: Kubernetes) => Promise<T>) {
    const login = { files: `${PATHS.api}/`, server: ownServer(process.env), seconds: SECONDS };
    try {
        return await request(new Kubernetes(overHttps({ ...login, isRare: true }), namespace));
    } catch (error) {
        throw isMissing(error) ? new Refused(messageOf(error)) : error;
    }
}

export const getObject = <K extends Kind>(kind: K, reference: Reference) =>
    ask(reference, (kubernetes) => kubernetes.get(kind, reference.name));

export const patchObject = (kind: Kind, reference: Reference, patch: object): Promise<unknown> =>
    ask(reference, (kubernetes) => kubernetes.patch(kind, reference.name, patch));

export const deleteObject = (kind: Kind, reference: Reference): Promise<unknown> =>
    ask(reference, (kubernetes) => kubernetes.delete(kind, reference.name));

const remembered = new Map<string, unknown>();

/** Reads an object. While the API server does not answer, its last answer counts, so that the log is still archived. */
export async function read<K extends Kind>(kind: K, reference: Reference) {
    const key = JSON.stringify([kind, reference]);
    try {
        remembered.set(key, await getObject(kind, reference));
    } catch (error) {
        if (error instanceof Refused || !remembered.has(key)) throw error;
    }
    return remembered.get(key) as KubernetesObject<K>;
}

export const readSecret = async (reference: Reference) => decoded(await read("secrets", reference));
