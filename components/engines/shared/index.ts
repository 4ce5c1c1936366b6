// Parts that several engines share: scripts, the environment of pods and jobs, access to the API server, and certificates.

import type { PodFacts } from "../../plan/facts";
import { objectNames } from "../../plan/names";
import type { Member } from "../../plan/topology";
import { type AccessRule, type CertificatesPart, type ContainerPlan, script } from "../engine";

/** The folder of the shared scripts, for {@link Engine.scripts}. */
export const SHARED_SCRIPTS = __dirname;

/** Environment variables of every pod and job that say which cluster it belongs to (scripts: record.sh, connect.sh). */
export const clusterEnvironment = ({
    spec,
    memberDomain,
    record,
}: PodFacts): Record<string, string> => ({
    QUORUM_CLUSTER: spec.name,
    QUORUM_NAMESPACE: spec.namespace,
    QUORUM_CLUSTER_DOMAIN: spec.clusterDomain,
    QUORUM_MEMBER_DOMAIN: memberDomain,
    QUORUM_RECORD: record,
    QUORUM_DATABASE: spec.database,
});

/** Access to the cluster record (record.sh), and to nothing else. */
export const recordAccess = (facts: PodFacts): AccessRule => ({
    apiGroup: "discovery.k8s.io",
    resource: "endpointslices",
    names: [facts.record],
    verbs: ["get", "patch"],
});

/** Access to the member's own StatefulSet. A member that will not start again does not wait for others before it stops (turns.sh). */
export const endingAccess = (self: Member): AccessRule => ({
    apiGroup: "apps",
    resource: "statefulsets",
    names: [self.name],
    verbs: ["get"],
});

/** Access to the objects by which a member sees that the whole database is being removed (removal.sh). */
export const removalAccess = ({ spec }: PodFacts, self: Member): readonly AccessRule[] => [
    endingAccess(self),
    { apiGroup: "batch", resource: "cronjobs", names: [objectNames(spec).client], verbs: ["get"] },
];

/** CEL: the request changes no label (or annotation) of the object except these. */
export function sameBut(part: "labels" | "annotations", ...but: readonly string[]): string {
    const isSame = `object.metadata.?${part}[?key] == oldObject.metadata.?${part}[?key]`;
    const all = `all(key, key in ${JSON.stringify(but)} || ${isSame})`;
    return `[oldObject, object].all(each, each.metadata.?${part}.orValue({}).${all})`;
}

/** CEL: the request changes no owner and no finalizer. With another owner, the garbage collector would delete the object. */
export const SAME_OWNERS = ["ownerReferences", "finalizers"]
    .map((part) => `object.metadata.?${part} == oldObject.metadata.?${part}`)
    .join(" && ");

/** Mounts of jobs and of the client pod, which connect to the members and to the API server. */
export const CLIENT_MOUNTS = {
    api: true,
    credentials: true,
    certificates: true,
    scratch: { tmp: "/tmp" },
} as const satisfies Partial<ContainerPlan>;

/** A job that makes the certificates in this Secret (scripts: authority.sh). */
export const certifying = (
    facts: PodFacts,
    secret: string,
    file: string,
    env: Readonly<Record<string, string>>,
): Omit<ContainerPlan, "resources"> => ({
    name: "certificates",
    command: script(file),
    api: true,
    scratch: { tmp: "/tmp" },
    env: {
        ...clusterEnvironment(facts),
        SECRET: secret,
        ...env,
    },
});

/** Validity, in days, of a certificate that members read only when they start: as long as the CA's (authority.sh). */
export const AUTHORITY_DAYS = 3650;

/**
 * Validity, in days, of a certificate that members reload: as long as kubeadm's. It is renewed when four months are left, so sixteen weekly
 * attempts may fail.
 */
export const RELOADED_DAYS = 365;

/** One CA, and one certificate for all members (certificates.sh). */
export const membersCertificates = (
    keys: "EC" | "RSA",
    { reloaded = false }: Pick<CertificatesPart, "reloaded"> = {},
): CertificatesPart => ({
    mounted: ["ca.crt", "node.crt", "node.key"],
    reloaded,
    job: (facts, secret) =>
        certifying(facts, secret, "certificates.sh", {
            DAYS: `${reloaded ? RELOADED_DAYS : AUTHORITY_DAYS}`,
            KEYS: keys,
        }),
});
