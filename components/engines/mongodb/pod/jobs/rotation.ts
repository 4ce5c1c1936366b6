// New passwords for the application's user and for Quorum's. An account has only one password, and open connections stay open. The Secret has
// the new passwords before a server gets them, so a job that dies in between can log in again.

import type { Passwords, PasswordSet } from "../../../../pod/jobs/passwords";
import type { RotationJob } from "../../../../pod/jobs/verbs";
import { CODES, hasCode } from "../answers";
import type { ReplicaSet } from "../replica-set";
import { Primary } from "./primary";

export async function rotate(job: RotationJob, set: ReplicaSet, passwords: Passwords) {
    if (passwords.areRotated) return;
    const { current } = passwords;
    if (!passwords.next) await passwords.storeNext(passwords.generate());
    const next = passwords.next!;
    const { database } = job.pod.cluster;

    const change = async (member: string, by: PasswordSet) => {
        const login = { username: "quorum", password: by["admin-password"]! };
        const update = (database: string, user: string, key: string) =>
            set.run(
                { member, database, login },
                { updateUser: user, pwd: next[key], writeConcern: { w: "majority" } },
            );
        await update(database, database, "app-password");
        await update("admin", "quorum", "admin-password");
        return true;
    };
    await job.step("give the accounts new passwords");
    await new Primary(job, set).await("the passwords cannot be changed", (member) =>
        change(member, current).catch((error: unknown) => {
            if (!hasCode(error, CODES.AuthenticationFailed)) throw error;
            return change(member, next);
        }),
    );
    await job.step("store the new passwords in the Secret, for pods and applications");
    await passwords.storeCurrent(next);
}
