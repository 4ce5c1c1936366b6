// With `origin.server`: the follower, which keeps the cluster replicating from that server until the cutover (pod/backup/migration).

import * as pulumi from "@pulumi/pulumi";
import { originOf } from "../plan/backup";
import type { ServerOrigin } from "../pod/backup/task";
import { registerAccount } from "../objects/account";
import type { Cluster } from "../objects/cluster";
import { clientAccess, registerSecretAccess } from "./archive-pod";
import { registerArchiveJob, registerDeployment, registerStatus } from "./archive-workloads";
import type { AddOnArgs } from "./instances";

const COMPONENT = "follower";

/** Registers the follower, if the cluster's origin is a server. */
export function registerFollower(cluster: Cluster, addOnArgs: AddOnArgs): void {
    const origin = originOf(cluster.spec);
    if (origin?.from === "server") new Follower(cluster, origin, addOnArgs);
}

class Follower extends pulumi.ComponentResource {
    public constructor(
        parent: Cluster,
        origin: ServerOrigin,
        { database, record, connection }: AddOnArgs,
    ) {
        const name = `${parent.spec.name}-${COMPONENT}`;
        super("quorum:index:Follower", parent.named(name), {}, { parent: parent.parent });
        const cluster = parent.below(this);
        const metadata = cluster.metadata(name, COMPONENT);
        const status = registerStatus(cluster, metadata);
        const account = registerAccount(cluster, metadata, [
            ...clientAccess(cluster.spec),
            status.access,
        ]);
        const reader = { cluster, component: COMPONENT, account };
        const access = registerSecretAccess(reader, origin.secret);
        const pods = {
            ...reader,
            cluster: cluster.after([
                ...database,
                status.resource,
                ...account.dependencies,
                ...access,
            ]),
            task: { origin },
            record,
        };
        // The job asks for the cutover. The follower keeps its pod.
        const following = { ...pods, task: { origin: { ...origin, cutover: false } } };
        const follower = registerDeployment(following, name, 1, {
            role: "follow",
            work: { emptyDir: {} },
        });
        const waiting = { ...pods, cluster: pods.cluster.after([follower]) };
        registerArchiveJob(waiting, `${name}-check`, { role: "await-follower" }, connection);
        this.registerOutputs();
    }
}
