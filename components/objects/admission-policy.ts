// The admission policy restricts what RBAC cannot: which part of an object an account may change, and which objects without a fixed name it
// may create or delete. It applies only to the cluster's own members and jobs. Members in other Kubernetes clusters (layout
// cluster-per-zone) are restricted only when they write the cluster record.
// https://kubernetes.io/docs/reference/access-authn-authz/validating-admission-policy/

import * as k8s from "@pulumi/kubernetes";
import type { JobFacts } from "../plan/facts";
import { objectNames } from "../plan/names";
import { annotationOf, type FieldName } from "../pod/record";
import type { Condition } from "../engines/engine";
import { growthAccess, memberAccess, recordAccess, SAME_OWNERS, sameBut } from "../engines/shared";
import type { Cluster } from "./cluster";
import { membershipAccess } from "./membership";
import { leaderService } from "./record";

/** The verbs that change something, and the names that admission has for them. */
const OPERATIONS: Readonly<Record<string, string>> = {
    create: "CREATE",
    patch: "UPDATE",
    delete: "DELETE",
};

/** Registers the policy and its binding to the cluster's namespace. */
export function registerPolicy(cluster: Cluster): void {
    const { spec, named, labels, parent } = cluster;
    const metadata = { name: objectNames(spec).policy, labels: labels() };
    const name = named(`${spec.name}-policy`);
    const policy = new k8s.admissionregistration.v1.ValidatingAdmissionPolicy(
        name,
        { metadata, spec: policyOf(cluster) },
        { parent },
    );
    new k8s.admissionregistration.v1.ValidatingAdmissionPolicyBinding(
        name,
        {
            metadata,
            spec: {
                policyName: policy.metadata.name,
                validationActions: ["Deny"],
                matchResources: {
                    namespaceSelector: {
                        matchLabels: { "kubernetes.io/metadata.name": spec.namespace },
                    },
                },
            },
        },
        { parent },
    );
}

function policyOf(
    cluster: Cluster,
): k8s.types.input.admissionregistration.v1.ValidatingAdmissionPolicySpec {
    const { engine, facts } = cluster;
    const rules = [
        { ...recordAccess(facts), only: recordConditions(cluster) },
        // All members have the same rights, except for the names of their own objects.
        ...memberAccess(engine, facts, facts.first),
        // Also without `storage.maxSize`: the policy then restricts this right before anybody gets it.
        growthAccess(facts.first),
        ...membershipAccess(cluster),
    ].flatMap(({ apiGroup, resource, verbs, only = [] }) =>
        verbs
            .filter((verb) => only.length > 0 && verb in OPERATIONS)
            .map((verb) => ({ apiGroup, resource, operation: OPERATIONS[verb]!, only })),
    );
    return {
        // If the policy cannot be evaluated, the request is refused. Only the cluster's own accounts are affected.
        failurePolicy: "Fail",
        matchConditions: [{ name: "members-and-jobs", expression: isOurs(facts) }],
        matchConstraints: {
            resourceRules: rules.map(({ apiGroup, resource, operation }) => ({
                apiGroups: [apiGroup],
                apiVersions: ["v1"],
                resources: [resource],
                operations: [operation],
            })),
        },
        // Kubernetes checks each expression against each kind, so the policy's status warns about fields that only some kinds have.
        validations: rules.flatMap(({ resource, operation, only }) =>
            only.map(({ expression, message }) => ({
                expression: `request.resource.resource != "${resource}" || request.operation != "${operation}" || (${expression})`,
                message,
            })),
        ),
    };
}

const accounts = ({ spec }: JobFacts, ...names: string[]): string =>
    `request.userInfo.username.matches("^system:serviceaccount:${spec.namespace}:(${names.join("|")})$")`;

const jobs = ({ spec }: JobFacts): string => `${objectNames(spec).membership}(-upgrade|-major)?`;

/** Matches the accounts of members and jobs, and the accounts that members in other Kubernetes clusters use here. */
const isOurs = (facts: JobFacts): string =>
    accounts(
        facts,
        `${facts.spec.name}-(.+-)?[0-9]+`,
        jobs(facts),
        `${facts.spec.name}-origin`,
        `${objectNames(facts.spec).recordAccess}-.+`,
    );

/** Annotations of the cluster record that only jobs and Pulumi write. */
const JOBS_OWN = (
    ["forming", "leaving", "plan", "planned", "pods", "repairs", "retired"] as const
).map(annotationOf);

/** CEL expressions for an annotation of the record: after the request, and before it. */
const now = (name: FieldName) => `object.metadata.?annotations[?"${annotationOf(name)}"]`;
const before = (name: FieldName) => `oldObject.metadata.?annotations[?"${annotationOf(name)}"]`;

/** The policy cannot check who owns an address, so the leading member may write any address. */
function recordConditions({ engine, facts }: Cluster): Condition[] {
    const same = (name: FieldName) => `${now(name)} == ${before(name)}`;
    // The primary commits a major upgrade, which changes the id. It can do that once, and only if an update asks for it.
    const keepsMajor = `(${same("major")} || !${before("major")}.hasValue())`;
    const upgrades = engine.majorUpgrade ? ` || !${keepsMajor}` : "";
    const ofMember = [
        `${JSON.stringify(JOBS_OWN)}.all(name, object.metadata.?annotations[?name] == oldObject.metadata.?annotations[?name])`,
        // Members add themselves to the list, and may not remove others: a removed member would empty its disk.
        `${before("members")}.orValue("").split(",").all(member, member == "" || member in ${now("members")}.orValue("").split(","))`,
        // In MongoDB, the member that forms the cluster writes the cluster's id itself.
        `(${same("clusterId")} || !${before("clusterId")}.hasValue() || ${before("forming")}.hasValue()${upgrades})`,
        ...(engine.majorUpgrade
            ? [same("wantedMajor"), `(${keepsMajor} || ${now("major")} == ${now("wantedMajor")})`]
            : []),
    ];
    return [
        {
            // With another label, the record would belong to another Service.
            expression: `${sameBut("labels")} && object.?ports == oldObject.?ports && ${SAME_OWNERS}`,
            message: "of the cluster record, only annotations and the address may change",
        },
        ...(leaderService(engine)
            ? []
            : [
                  {
                      expression: "object.?endpoints == oldObject.?endpoints",
                      message: "no Service uses this cluster record, so it takes no address",
                  },
              ]),
        {
            expression: `${accounts(facts, jobs(facts))} || (${ofMember.join(" && ")})`,
            message: "only jobs, and not members, may change which members belong to the cluster",
        },
    ];
}
