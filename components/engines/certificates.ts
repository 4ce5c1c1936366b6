// The plans of the jobs for certificates (pod/certificates).

import type { PodFacts } from "../plan/facts";
import { objectNames } from "../plan/names";
import type { CertificatesPlan, WantedCertificate } from "../pod/plans";
import { running } from "./containers";
import type { ContainerPlan, Engine } from "./engine";
import { clusterEnvironment } from "./shared";

/** Validity, in days, of a certificate that members read only when they start: as long as the CA's. */
const LONG_DAYS = 3650;

/**
 * Validity, in days, of a certificate that members reload: as long as kubeadm's. It is renewed when four months are left, so sixteen weekly
 * attempts may fail.
 */
const RELOADED_DAYS = 365;

/** The names of a server for a port-forward, and for clients in its own pod. */
export const LOOPBACK = ["localhost", "127.0.0.1"];

/** The keys of the Secret that members and jobs mount. The CA's key is in another Secret. */
export const certificateFiles = ({ certificates: { user } }: Engine): string[] => [
    ...["ca.crt", "node.crt", "node.key"],
    ...(user === undefined ? [] : [`client.${user}.crt`, `client.${user}.key`]),
];

/** One CA, and one certificate that all members use. It is valid for every Service of the namespace, so scaling needs no new one. */
export function membersCertificates(
    { certificates: { keys, reloaded = false, commonName, user } }: Engine,
    { spec }: PodFacts,
    timeout: number,
): CertificatesPlan {
    const { name, namespace, clusterDomain } = spec;
    const short = `${name}.${namespace}`;
    const node: WantedCertificate = {
        file: "node",
        subject: { organization: "quorum", commonName: commonName ?? name },
        usages: ["server", "client"],
        names: [`*.${namespace}.svc.${clusterDomain}`, name, short, `${short}.svc`, ...LOOPBACK],
    };
    const users = (user === undefined ? [] : [user]).map((each): WantedCertificate => ({
        file: `client.${each}`,
        subject: { organization: "quorum", commonName: each },
        usages: ["client"],
    }));
    return {
        timeout,
        secret: objectNames(spec).certificates,
        keySecret: objectNames(spec).authority,
        authority: name,
        keys,
        days: reloaded ? RELOADED_DAYS : LONG_DAYS,
        certificates: [node, ...users],
        ofMembers: { areReloaded: reloaded },
    };
}

/** The container of a job for certificates. */
export const certifying = (facts: PodFacts, plan: CertificatesPlan): ContainerPlan => ({
    ...running(facts, "certificates", "make"),
    name: "certificates",
    env: clusterEnvironment(facts),
    plan: JSON.stringify(plan),
    api: true,
    resources: { cpu: "10m", memory: "96Mi" },
});
