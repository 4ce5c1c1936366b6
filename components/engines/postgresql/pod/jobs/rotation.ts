// New passwords for all accounts. An account has only one password. So the new ones go into the Secret in one write, and the leader gives
// them to the accounts as soon as its own pod has them (agent/leader.ts). Open connections stay open. This job ends when new connections
// need the new passwords.

import type { Passwords } from "../../../../pod/jobs/passwords";
import type { RotationJob } from "../../../../pod/jobs/verbs";
import { onCode, Refused } from "../../../../pod/log";
import { verifiedLogin } from "../members";
import { identityOf, type Network, withSession } from "../network";
import { type Session, WRONG_PASSWORD } from "../session";
import { lockOnRoles } from "./users/verbs";

export async function rotate(job: RotationJob, passwords: Passwords, network: Network) {
    const { pod } = job;
    // Not as the application, whose account an administrator may have locked.
    const onPrimary = <T>(work: (session: Session) => Promise<T>) => {
        const password = passwords.current["superuser-password"]!;
        const login = { host: pod.serviceHost(), database: "postgres", user: "postgres", password };
        return withSession(
            network,
            { ...verifiedLogin(pod, login), identity: identityOf(pod) },
            work,
        );
    };
    if (!passwords.areRotated) {
        // The leader needs no password for the change, so a rotation also repairs one that was changed by hand.
        await job.retry("no password was changed, because the primary does not answer", () =>
            onPrimary(refuseLockedRoles).catch(onCode(WRONG_PASSWORD)),
        );
        await job.step("give the pods new passwords");
        await passwords.storeCurrent(passwords.generate());
    }
    await job.retry("the leader does not take the new passwords yet", () =>
        onPrimary((session) => session.rows("SELECT 1")),
    );
}

async function refuseLockedRoles(session: Session): Promise<void> {
    const lock = await lockOnRoles(session);
    if (lock !== undefined) throw new Refused(`no password was changed, because ${lock}`);
}
