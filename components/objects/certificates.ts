// The certificates by which members and clients verify members: a Secret with the CA's and the members' certificates, and the job that
// creates missing ones. The CA's key has a Secret of its own, which no pod mounts. Pulumi creates both Secrets and never reads their
// content, so the private keys are in Kubernetes and not in the stack's state.

import * as k8s from "@pulumi/kubernetes";
import * as pulumi from "@pulumi/pulumi";
import { objectNames } from "../plan/names";
import { certifiedOutside } from "../plan/outside";
import { certifying, membersCertificates } from "../engines/certificates";
import type { AccessRule } from "../engines/engine";
import { recordAccess } from "../engines/shared";
import { registerAccount } from "./account";
import type { Cluster, Metadata } from "./cluster";
import { type Job, ofUpdate, registerCronJob, registerJob } from "./job";
import { isKept } from "./namespace";
import { idAfter, uidOf } from "./identity";

/** Time limit of the job. */
const SECONDS = 180;

/** Schedule on which the job also runs without an update: Sundays at 03:17. */
export const WEEKLY = "17 3 * * 0";

/** The Secrets in other Kubernetes clusters. A new one is empty, so its UID runs the job again. */
type Copies = readonly k8s.core.v1.Secret[];

/** The certificates in Pulumi's tree. Members wait for them. */
export class Certificates extends pulumi.ComponentResource {
    /** Certificate of the CA, PEM. */
    public readonly authority: pulumi.Output<string>;

    public constructor(database: Cluster, copies: Copies) {
        const name = database.named(database.spec.name);
        super("quorum:index:Certificates", name, {}, { parent: database.parent });
        this.authority = registerCertificates(database.below(this), copies);
        this.registerOutputs();
    }
}

function registerCertificates(cluster: Cluster, copies: Copies): pulumi.Output<string> {
    const { facts, spec, surroundings, adoptingProvider } = cluster;
    const { certificates: name, authority } = objectNames(spec);
    const component = "certificates";
    const metadata = cluster.metadata(name, component);
    // The CA is kept with the data. So clients still trust it after another stack has taken the data over (`adopt`).
    const kept = { retainOnDelete: isKept(spec), provider: adoptingProvider };
    const secrets = registerSecrets(cluster, metadata, authority, kept);
    // The certificates that clients may read.
    const shown = new k8s.core.v1.ConfigMap(
        cluster.named(name),
        { metadata },
        { ...cluster.options, ignoreChanges: ["data"] },
    );
    const ready = cluster.after([...secrets.resources, shown]);
    const making: Job = {
        name,
        component,
        containers: [certifying(facts, membersCertificates(cluster.engine, facts, SECONDS))],
        env: {
            ...secrets.env,
            ...ofUpdate("outside", certifiedOutside(facts, surroundings)),
            SHOWN_UID: uidOf(shown),
            // The job copies the certificates to members in other Kubernetes clusters.
            ...(facts.remoteZones.length > 0 && {
                COPY_UIDS: pulumi.all(copies.map(uidOf)).apply((uids) => uids.join(",")),
            }),
        },
        reachesRemotes: true,
        seconds: SECONDS,
        // Every step can run twice.
        retries: 2,
        account: registerAccount(cluster, metadata, [
            secrets.access,
            { apiGroup: "", resource: "configmaps", names: [name], verbs: ["patch"] },
            // The record says whether a newer update needs other names in the certificates.
            { ...recordAccess(facts), verbs: ["get"] },
        ]),
    };
    const job = registerJob(ready, { ...making, name: `${name}-job` });
    if (cluster.engine.certificates.reloaded) {
        registerCronJob(ready, making, WEEKLY);
    }
    const { data } = new ShownAuthority(
        cluster.named(`${name}-shown`),
        metadata,
        job,
        cluster.parent,
    );
    // In a preview `data` may be undefined, although the SDK's types exclude that.
    return data.apply((files: Record<string, string> | undefined) => files?.["ca.crt"] ?? "");
}

/** Registers the Secrets of a job that creates certificates (pod/certificates), with the rights and the environment for them. */
export function registerSecrets(
    { named, options }: Cluster,
    metadata: Metadata,
    authority: string,
    kept: Pick<pulumi.CustomResourceOptions, "retainOnDelete" | "provider"> = {},
) {
    const names = [metadata.name, authority];
    const [secret, key] = names.map(
        (name) =>
            new k8s.core.v1.Secret(
                named(name),
                { metadata: { ...metadata, name }, type: "Opaque" },
                { ...options, ...kept, ignoreChanges: ["data", "stringData"] },
            ),
    ) as [k8s.core.v1.Secret, k8s.core.v1.Secret];
    const access: AccessRule = {
        apiGroup: "",
        resource: "secrets",
        names,
        verbs: ["get", "patch"],
    };
    return {
        resources: [secret, key],
        access,
        env: {
            // A Secret that was deleted by hand is recreated empty. Its new UID runs the job again.
            SECRET_UID: uidOf(secret),
            KEY_SECRET_UID: uidOf(key),
        },
    };
}

/** The ConfigMap after the job has written it. Pulumi only reads it, and the provider stores no inputs except those given here. */
class ShownAuthority extends pulumi.CustomResource {
    declare public readonly data: pulumi.Output<Record<string, string>>;

    public constructor(
        name: string,
        metadata: Metadata,
        job: k8s.batch.v1.Job,
        parent: pulumi.Resource,
    ) {
        const known = { apiVersion: "v1", kind: "ConfigMap", metadata, data: undefined };
        const id = idAfter(job, metadata);
        super("kubernetes:core/v1:ConfigMap", name, known, { id, parent });
    }
}
