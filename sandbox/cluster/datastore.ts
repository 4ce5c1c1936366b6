// The datastore of the control plane on Kine: a Service of the first sandbox, and the certificates of its client.

import { existsSync, mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { ON_KINE } from "./plan.js";

/** By the options of kube-apiserver: `servers` is a URL such as `https://10.96.1.2:2379`, and the others are PEM texts. */
export type Datastore = Readonly<Record<"servers" | (typeof FILES)[number], string>>;

const FILES = ["cafile", "certfile", "keyfile"] as const;

const folder = (): string => join(ON_KINE.directory, "datastore");
const fileOf = (name: string): string => join(folder(), name);

export function writeDatastore(datastore: Datastore): void {
    mkdirSync(folder(), { recursive: true, mode: 0o711 });
    for (const [name, text] of Object.entries(datastore)) {
        writeFileSync(fileOf(name), text, { mode: 0o600 });
    }
}

/** True if {@link writeDatastore} has written exactly this. */
export const isWritten = (datastore: Datastore): boolean =>
    Object.entries(datastore).every(
        ([name, text]) => existsSync(fileOf(name)) && readFileSync(fileOf(name), "utf8") === text,
    );

/** The options of kube-apiserver. */
export const datastoreArguments = (): string[] => [
    `--etcd-servers=${readFileSync(fileOf("servers"), "utf8")}`,
    ...FILES.map((name) => `--etcd-${name}=${fileOf(name)}`),
];
