// Gives mongod the mounted certificates: at its start, and again when they change.

import type { Markers } from "../../../../pod/agent/markers";
import type { Pod } from "../../../../pod/pod";
import { PRIVATE_FILES } from "../plans";
import type { Server } from "./server";

/** The file with the certificates that mongod has loaded. */
const LOADED = "loaded.pem";

const mounted = (pod: Pod): string =>
    (pod.certificate("ca.crt") + pod.certificate("node.crt")).trimEnd();

/** After a change of the CA, the agent must still trust its server, to tell it to load the new certificates. */
export const trustedBy = (pod: Pod, files: Markers): string[] =>
    [pod.certificate("ca.crt"), files.read(LOADED)].filter(Boolean);

/** Copies the files, and notes them as loaded when `load` has succeeded. */
export async function provideCertificates(
    { member: { pod }, files }: Server,
    load?: () => Promise<unknown>,
): Promise<void> {
    const copied = mounted(pod);
    files.write(PRIVATE_FILES.pair, pod.certificate("node.key") + pod.certificate("node.crt"));
    files.write(PRIVATE_FILES.authority, pod.certificate("ca.crt"));
    await load?.();
    files.write(LOADED, copied);
}

/** Open connections are not affected. */
export async function reloadCertificates(server: Server): Promise<void> {
    const { member, set, files } = server;
    if (files.read(LOADED) === mounted(member.pod)) return;
    await provideCertificates(server, () => set.run(member.name, { rotateCertificates: 1 }));
    member.log(`${member.name} uses the new certificate`);
}
