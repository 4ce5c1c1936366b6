// Reads the login for the old server from its Secret.

import { Refused } from "../../log";
import { readSecret } from "../cluster";
import type { TaskContext } from "../context";
import type { ServerOrigin } from "../task";
import type { Source } from "./source";

export async function sourceOf({ pod, task, recordId }: TaskContext): Promise<Source> {
    const { cluster, origin } = task;
    const { secret, host, port, database, tls, trustOwners, memberIds } = origin as ServerOrigin;
    const { username, password, "ca.crt": authority } = await readSecret(pod.local, secret);
    const isVerified = tls === "verify" || tls === "verify-ca";
    const problems = [
        (!username || !password) && "the keys username and password",
        isVerified &&
            !authority &&
            `the key ca.crt, with the certificate of the CA that has signed the certificate of ${host}. Add it, or choose another ` +
                "quorum:origin.server.tls (docs/migrate.md)",
    ].filter(Boolean);
    if (problems.length > 0) {
        throw new Refused(
            `Secret ${secret.namespace}/${secret.name} needs ${problems.join(", and ")}`,
        );
    }
    // `echo` leaves a line break in a Secret.
    const [user, word] = [username!, password!].map((value) => value.replace(/\r?\n$/, ""));
    return {
        ...{ host, port, database, tls, trustOwners, memberIds, username: user!, password: word! },
        authority: isVerified ? authority : undefined,
        label: `quorum_${cluster.name}_${recordId.slice(0, 8)}`.replaceAll("-", "_"),
    };
}
