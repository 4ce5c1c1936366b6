// Parts that several engines share: the environment of pods, and access to the API server.

import type { JobFacts, PodFacts } from "../plan/facts";
import { addOnCertificates, MAX_SIZE_ANNOTATION, objectNames, podOf } from "../plan/names";
import type { Member } from "../plan/topology";
import type { AccessRule, Condition, Engine } from "./engine";

/** Environment variables of every container that say which cluster it belongs to (pod/pod.ts, and the scripts). */
export const clusterEnvironment = ({ spec, memberDomain }: PodFacts): Record<string, string> => ({
    QUORUM_CLUSTER: spec.name,
    QUORUM_NAMESPACE: spec.namespace,
    QUORUM_CLUSTER_DOMAIN: spec.clusterDomain,
    QUORUM_MEMBER_DOMAIN: memberDomain,
    QUORUM_DATABASE: spec.database,
});

/** Access to the cluster record, and to nothing else. */
export const recordAccess = (facts: PodFacts): AccessRule => ({
    apiGroup: "discovery.k8s.io",
    resource: "endpointslices",
    names: [facts.record],
    verbs: ["get", "patch"],
});

/** The right to read the CA by which pods verify the pooler. It does not depend on the add-on, so that adding it changes no member. */
export const poolerAccess = ({ isPooled }: Engine, { spec }: PodFacts): AccessRule[] =>
    (isPooled ? [addOnCertificates(spec, "pooler")] : []).map((name) => ({
        apiGroup: "",
        resource: "configmaps",
        names: [name],
        verbs: ["get"],
    }));

/** A member's rights in the Kubernetes cluster that has the record. Members in other clusters get only these there. */
export const homeAccess = (engine: Engine, facts: PodFacts): AccessRule[] => [
    recordAccess(facts),
    {
        apiGroup: "",
        resource: "configmaps",
        names: [objectNames(facts.spec).reports],
        verbs: ["get", "patch"],
        only: [onlyReports(objectNames(facts.spec).reports)],
    },
    ...poolerAccess(engine, facts),
    ...(engine.homeAccess?.(facts) ?? []),
];

/** The rights of a member, except those for its claim. */
export const memberAccess = (engine: Engine, facts: PodFacts, self: Member): AccessRule[] => [
    ...homeAccess(engine, facts),
    // A member that will not start again does not wait for others before it stops (pod/agent/turns.ts).
    { apiGroup: "apps", resource: "statefulsets", names: [self.name], verbs: ["get"] },
    // An agent that starts in a deleted pod ends by itself (pod/agent/main.ts).
    { apiGroup: "", resource: "pods", names: [podOf(self.name)], verbs: ["get"] },
];

const requestOf = (object: string) => `quantity(${object}.spec.resources.requests.storage)`;

/** The right to enlarge a member's claim (pod/claim.ts). Of `resources`, Kubernetes lets only the request for storage change. */
export const growthAccess = ({ name }: Member): AccessRule => ({
    apiGroup: "",
    resource: "persistentvolumeclaims",
    names: [name],
    verbs: ["get", "patch"],
    only: [
        {
            expression:
                `${sameBut("labels")} && ${sameBut("annotations")} && ${SAME_OWNERS} && ` +
                '[oldObject, object].all(each, each.spec.all(key, key == "resources" || object.spec[?key] == oldObject.spec[?key]))',
            message: "of a claim, only the size may change",
        },
        {
            expression:
                `!${requestOf("object")}.isLessThan(${requestOf("oldObject")}) && ` +
                `!${requestOf("object")}.isGreaterThan(quantity(oldObject.metadata.?annotations[?"${MAX_SIZE_ANNOTATION}"].orValue("0")))`,
            message: "a claim may only grow, and only up to storage.maxSize",
        },
    ],
});

/** A member always reads its claim, so it notices a new `storage.maxSize` without a restart. */
export const claimAccess = ({ spec }: JobFacts, self: Member): AccessRule => ({
    ...growthAccess(self),
    ...(spec.storage.maxSize === undefined && { verbs: ["get"] }),
});

/** The command `quorum` trusts the description in an annotation. A finalizer would stop a destroy, and `immutable` all further reports. */
const onlyReports = (name: string): Condition => ({
    expression:
        `object.metadata.name != "${name}" || ` +
        `(${sameBut("labels")} && ${sameBut("annotations")} && ${SAME_OWNERS} && !has(object.immutable))`,
    message: "of the members' reports, only the data may change",
});

/** Access to the object by which a member sees that the whole database is being removed (pod/agent/removal.ts). */
export const removalAccess = ({ spec }: PodFacts): AccessRule => ({
    apiGroup: "batch",
    resource: "cronjobs",
    names: [objectNames(spec).client],
    verbs: ["get"],
});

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
