// New passwords for all accounts. An account has only one password. So the new ones go into the Secret in one write, and the leader gives
// them to the accounts as soon as its own pod has them (agent/leader.ts). Open connections stay open. This job ends when new connections
// need the new passwords.

import type { Passwords } from "../../../../pod/jobs/passwords";
import type { RotationJob } from "../../../../pod/jobs/verbs";
import { verifiedLogin } from "../members";
import { type Network, withSession } from "../network";

export async function rotate(job: RotationJob, passwords: Passwords, network: Network) {
    const { pod } = job;
    if (!passwords.areRotated) {
        await job.step("give the pods new passwords");
        await passwords.storeCurrent(passwords.generate());
    }
    const { database } = pod.cluster;
    const password = passwords.current["app-password"]!;
    const login = verifiedLogin(pod, {
        host: pod.serviceHost(),
        database,
        user: database,
        password,
    });
    await job.retry("the leader does not take the new passwords yet", () =>
        withSession(network, login, (session) => session.rows("SELECT 1")),
    );
}
