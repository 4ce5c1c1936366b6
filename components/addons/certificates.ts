// The certificates of an add-on: a CA, the server's certificate, and one for clients if they must show one. A job creates missing ones.

import * as k8s from "@pulumi/kubernetes";
import { addOnCertificates } from "../plan/names";
import type { WantedCertificate } from "../pod/plans";
import { certifying, LOOPBACK } from "../engines/certificates";
import { registerAccount } from "../objects/account";
import { registerSecrets, WEEKLY } from "../objects/certificates";
import { uidOf } from "../objects/identity";
import { type Job, registerCronJob, registerJob } from "../objects/job";
import type { ClusterAddOn } from "./instances";

/** Time limit of the job. */
const SECONDS = 300;

export interface ServerCertificates {
    /** The Services whose names and addresses are in the server's certificate. The first one is its subject. */
    readonly services: readonly k8s.core.v1.Service[];
    readonly serviceNames: readonly string[];
    /** How long the certificates of server and clients are valid. */
    readonly days: number;
    /** Whether clients must show a certificate. */
    readonly clients: boolean;
    /** Whether the server accepts a new certificate without a restart. Then the job renews it in time, also without an update. */
    readonly reloaded: boolean;
}

/** Name of the Secret with ca.crt, server.crt and server.key, and client.crt and client.key if clients show a certificate. */
export const certificatesOf = ({ cluster, kind }: ClusterAddOn): string =>
    addOnCertificates(cluster.spec, kind);

/** Registers the Secret with the certificates, the Secret with the CA's key, the ConfigMap with the CA's certificate, and the job that creates what is missing in them. */
export function registerServerCertificates(
    addOn: ClusterAddOn,
    { services, serviceNames, days, clients, reloaded }: ServerCertificates,
): k8s.batch.v1.Job {
    const { cluster, kind } = addOn;
    const name = certificatesOf(addOn);
    const metadata = cluster.metadata(name, kind);
    const [keySecret, subject] = [`${addOn.name}-ca`, serviceNames[0]!];
    const secrets = registerSecrets(cluster, metadata, keySecret);
    const server: WantedCertificate = {
        file: "server",
        subject: { commonName: subject },
        usages: ["server"],
        names: LOOPBACK,
        services: serviceNames,
    };
    const client: WantedCertificate = {
        file: "client",
        subject: { organization: "quorum", commonName: `${subject}-client` },
        usages: ["client"],
    };
    const shown = new k8s.core.v1.ConfigMap(
        cluster.named(name),
        { metadata },
        { ...cluster.options, ignoreChanges: ["data"] },
    );
    const ready = cluster.after([...secrets.resources, shown, ...services]);
    const job: Job = {
        name,
        component: `${kind}-certificates`,
        containers: [
            certifying(cluster.facts, {
                timeout: SECONDS,
                secret: name,
                keySecret,
                authority: subject,
                keys: "EC",
                days,
                certificates: clients ? [server, client] : [server],
            }),
        ],
        env: { ...secrets.env, SHOWN_UID: uidOf(shown) },
        seconds: SECONDS,
        retries: 2,
        account: registerAccount(cluster, metadata, [
            secrets.access,
            { apiGroup: "", resource: "configmaps", names: [name], verbs: ["patch"] },
        ]),
    };
    if (reloaded) {
        registerCronJob(ready, job, WEEKLY);
    }
    return registerJob(ready, job);
}

/** The volume with the server's certificate and the CA's, without the CA's key. */
export const certificatesVolume = (addOn: ClusterAddOn): k8s.types.input.core.v1.Volume => ({
    name: "certificates",
    secret: {
        secretName: certificatesOf(addOn),
        items: ["ca.crt", "server.crt", "server.key"].map((key) => ({ key, path: key })),
        defaultMode: 0o440,
    },
});
