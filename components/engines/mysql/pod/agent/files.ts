// The files by which the agent works with its disk and with the server's container (scripts/serve.sh, scripts/initialise.sh). The disk can
// hang, so calls for it never block the process.

import { constants, existsSync, readFileSync, rmSync, statSync, writeFileSync } from "node:fs";
import { access, readFile, rename, rm, statfs, unlink, writeFile } from "node:fs/promises";
import type { Marker, Space } from "./decide/seen";
import type { Pod } from "./pod";

export async function spaceOf({ folders }: Pod): Promise<Space> {
    const { bsize, bavail, blocks } = await statfs(folders.disk);
    return { free: bavail * bsize, size: blocks * bsize };
}

const markerFile = ({ folders }: Pod): string => `${folders.disk}/seeded-for`;
const COPYING = "copying ";

export async function markerOf(pod: Pod): Promise<Marker> {
    try {
        const content = (await readFile(markerFile(pod), "utf8")).trim();
        return content.startsWith(COPYING)
            ? { is: "copying", previous: content.slice(COPYING.length) }
            : { is: "seeded", for: content };
    } catch (error) {
        if ((error as NodeJS.ErrnoException).code === "ENOENT") return { is: "none" };
        throw error;
    }
}

export async function setMarker(pod: Pod, marker: Marker): Promise<void> {
    const file = markerFile(pod);
    if (marker.is === "none") return rm(file, { force: true });
    // An empty file would count as a seed.
    await writeFile(
        `${file}.new`,
        marker.is === "copying" ? COPYING + marker.previous : marker.for,
    );
    await rename(`${file}.new`, file);
}

/** The server gets a new UUID at its next start. */
export const forgetUuid = ({ folders }: Pod): Promise<void> =>
    rm(`${folders.disk}/data/auto.cnf`, { force: true });

/** What a person can ask of initialise.sh for the next start of the pod: to set the data aside, or to put it back. */
type Request = "copy-anew" | "keep-data";

export const request = ({ folders }: Pod, what: Request): Promise<void> =>
    writeFile(`${folders.disk}/${what}`, "");

/** Resolves to false if there was no such request. */
export async function withdraw({ folders }: Pod, what: Request): Promise<boolean> {
    try {
        await unlink(`${folders.disk}/${what}`);
        return true;
    } catch (error) {
        if ((error as NodeJS.ErrnoException).code === "ENOENT") return false;
        throw error;
    }
}

const oldData = ({ folders }: Pod): string => `${folders.disk}/data.old`;

/** Whether initialise.sh has set the member's data aside. */
export const hasOldData = (pod: Pod): Promise<boolean> =>
    access(oldData(pod)).then(
        () => true,
        () => false,
    );

/** Makes room for a copy. The folder is renamed first, so that a part of it is never put back. */
export async function removeOldData(pod: Pod): Promise<void> {
    const removed = `${oldData(pod)}.removed`;
    await rm(removed, { recursive: true, force: true });
    if (!(await hasOldData(pod))) return;
    await rename(oldData(pod), removed);
    await rm(removed, { recursive: true });
}

/** Makes serve.sh kill the server and start it again. Fails if the server's container does not run. */
export function restartServer({ folders }: Pod, because: string): void {
    // Node accepts a number as the flag, which its types do not say. Without O_NONBLOCK the pipe would wait for a reader.
    const flag = (constants.O_WRONLY | constants.O_NONBLOCK) as unknown as string;
    writeFileSync(`${folders.run}/restart`, `${because}\n`, { flag });
}

/** Whether the server's container has ended. A container that was killed leaves no sign. */
export const hasEnded = ({ folders }: Pod): boolean => existsSync(`${folders.run}/ended`);

/** Whether it has ended because it was told to stop. */
export const wasStopped = ({ folders }: Pod): boolean =>
    Boolean(statSync(`${folders.run}/ended`, { throwIfNoEntry: false })?.size);

/** The processor time of a starting server, as text; `undefined` if the server has answered since its start. */
export function progressOf({ folders }: Pod): string | undefined {
    if (!existsSync(`${folders.run}/starting`)) return undefined;
    const file = `${folders.run}/progress`;
    return existsSync(file) ? readFileSync(file, "utf8") : "";
}

export const markStarted = ({ folders }: Pod): void =>
    rmSync(`${folders.run}/starting`, { force: true });
