// The object store for backups: versitygw, a real S3 server over a directory. It runs beside the control plane, so it outlives every
// namespace, disk and zone. It is started with the image of the add-on backup, and stopped with the sandbox.

import { execa } from "execa";
import { randomBytes } from "node:crypto";
import { existsSync, mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { binary } from "../tools.js";
import { FIRST, kubeconfigOf } from "./plan.js";
import { isRunning, type Part, powerOffPart, powerOnPart } from "./processes.js";

const ADDRESS = `${FIRST.hub.address}:7070`;
const SECRET = { namespace: "default", name: "object-store" };

/** The value of `backup.store` for this store. */
export const SANDBOX_STORE = {
    bucket: "backups",
    endpoint: `http://${ADDRESS}`,
    secret: `${SECRET.namespace}/${SECRET.name}`,
} as const;

const place = { directory: join(FIRST.directory, "object-store") };

/** The bucket, as a path on this machine. Each object is a file. */
export const bucketDirectory = (): string => join(place.directory, "buckets", SANDBOX_STORE.bucket);

/** The store's keys, as its Secret has them. They are made once for each sandbox. */
export function storeKeys(): Record<"AWS_ACCESS_KEY_ID" | "AWS_SECRET_ACCESS_KEY", string> {
    const file = join(place.directory, "key");
    if (!existsSync(file)) writeFileSync(file, randomBytes(20).toString("hex"), { mode: 0o600 });
    return { AWS_ACCESS_KEY_ID: "sandbox", AWS_SECRET_ACCESS_KEY: readFileSync(file, "utf8") };
}

/** Starts the store unless it runs, and creates its Secret. */
export async function startObjectStore(): Promise<void> {
    if (isRunning(place)) return;
    for (const name of ["log", "pids"]) {
        mkdirSync(join(place.directory, name), { recursive: true, mode: 0o700 });
    }
    mkdirSync(bucketDirectory(), { recursive: true });
    const keys = storeKeys();
    // Every cluster of the sandbox may use the store (docs/secrets.md).
    const metadata = { ...SECRET, annotations: { "quorum.dev/any-reader": "true" } };
    const secret = { apiVersion: "v1", kind: "Secret", metadata, stringData: keys };
    await execa(binary("kubernetes", "kubectl"), ["apply", "--server-side", "--filename=-"], {
        input: JSON.stringify(secret),
        env: { KUBECONFIG: kubeconfigOf(FIRST) },
    });
    const part: Part = {
        ...place,
        name: "object store",
        sandbox: FIRST,
        namespace: FIRST.hub.namespace,
        script: "object-store.sh",
        env: {
            VERSITYGW: binary("versitygw"),
            ADDRESS,
            ROOT_ACCESS_KEY: keys.AWS_ACCESS_KEY_ID,
            ROOT_SECRET_KEY: keys.AWS_SECRET_ACCESS_KEY,
        },
    };
    await powerOnPart(part);
}

/** Kills the store. Its objects stay. */
export const stopObjectStore = (): Promise<void> => powerOffPart(place);

/** Whether the store runs; `undefined` if this sandbox has never had one. */
export const objectStoreRuns = (): boolean | undefined =>
    existsSync(place.directory) ? isRunning(place) : undefined;
