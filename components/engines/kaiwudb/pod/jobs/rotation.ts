// A new password for the application's user. Quorum's programs log in by a certificate.

import type { Passwords } from "../../../../pod/jobs/passwords";
import type { RotationJob } from "../../../../pod/jobs/verbs";
import { quoteName, quoteString } from "../../../cockroachdb/pod/sql";
import { asRoot } from "./users";

export async function rotate(job: RotationJob, passwords: Passwords): Promise<void> {
    if (passwords.areRotated) return;
    if (!passwords.next) await passwords.storeNext(passwords.generate());
    const next = passwords.next!;
    const { pod } = job;

    await job.step("give the application's user a new password");
    await job.change("the password cannot be changed", () =>
        asRoot(pod, (session) =>
            session.rows(
                `ALTER USER ${quoteName(pod.cluster.database)} WITH PASSWORD ${quoteString(next["app-password"]!)}`,
            ),
        ),
    );
    await job.step("store the new password in the Secret, for pods and applications");
    await passwords.storeCurrent(next);
}
