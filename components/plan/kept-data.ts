// The admission policy with which the API server refuses to delete kept data, and the command that releases an object from it.
// objects/kept-data.ts applies the policy.

import type { ClusterSpec } from "../specification/spec";
import { clusterLabels, clusterSelector, objectNames, selectorText } from "./names";

/** As an annotation with the value `RELEASED`, it lets an object be deleted. As a finalizer, it guards an object where there is no policy. */
export const KEEP = "quorum.dev/keep";
export const RELEASED = "false";

/** A strategic merge patch of an object's metadata that removes the finalizer, and no other. */
export const WITHOUT_FINALIZER = { "$deleteFromPrimitiveList/finalizers": [KEEP] };

/** Lets objects (`KIND/NAME`) be deleted, whether the policy or the finalizer guards them. */
export function release(namespace: string, objects: readonly string[]): string {
    const metadata = { annotations: { [KEEP]: RELEASED }, ...WITHOUT_FINALIZER };
    return `kubectl --namespace ${namespace} patch ${objects.join(" ")} -p '${JSON.stringify({ metadata })}'`;
}

/** Deletes what a stack has kept. A namespace that is not Quorum's stays guarded: it may have other databases. */
export function deletionOf(
    spec: Named & Pick<ClusterSpec, "createNamespace">,
    claims: readonly { readonly name: string }[],
): string {
    const { namespace, createNamespace } = spec;
    const inside = [
        ...claims.map(({ name }) => `pvc/${name}`),
        `secret/${objectNames(spec).credentials}`,
    ];
    return createNamespace
        ? `${release(namespace, [`namespace/${namespace}`, ...inside])}; kubectl delete namespace ${namespace}`
        : `${release(namespace, inside)}; kubectl --namespace ${namespace} delete pvc,secret,configmap,endpointslice --selector ${selectorText(spec)}`;
}

/** The objects of one Kubernetes cluster that hold data, in addition to the namespace. */
export interface Guarded {
    readonly claims: boolean;
    readonly passwords: boolean;
}

type Named = Pick<ClusterSpec, "name" | "namespace" | "engine">;

/** The names of the policy and of its binding. */
export const guardNames = (spec: Named) =>
    ["ValidatingAdmissionPolicy", "ValidatingAdmissionPolicyBinding"].map((kind) => ({
        apiVersion: "admissionregistration.k8s.io/v1",
        kind,
        metadata: { name: `keep.${objectNames(spec).policy}` },
    }));

/** The policy and its binding. They belong to the namespace with this UID, so Kubernetes deletes them after it. */
export function guardObjects(spec: Named, guarded: Guarded, uid: string) {
    const owner = { apiVersion: "v1", kind: "Namespace", name: spec.namespace, uid };
    return guardNames(spec).map(({ metadata, ...type }) => ({
        ...type,
        metadata: { ...metadata, labels: clusterLabels(spec), ownerReferences: [owner] },
        spec: type.kind.endsWith("Binding")
            ? { policyName: metadata.name, validationActions: ["Deny"] }
            : policyOf(spec, guarded),
    }));
}

const label = (name: string) => `oldObject.metadata.?labels[?"${name}"].orValue("")`;

const isReleased = (object: string) =>
    `${object}.metadata.?annotations[?"${KEEP}"].orValue("") == "${RELEASED}"`;

/** The expressions read names from `oldObject`, because a request that deletes a whole collection has none. */
function policyOf(spec: Named, { claims, passwords }: Guarded) {
    const { name, namespace } = spec;
    const { credentials, membership } = objectNames(spec);
    const isOurs = Object.entries(clusterSelector(spec))
        .map(([key, value]) => `${label(key)} == "${value}"`)
        .join(" && ");
    const inside = (isKept: string) =>
        `${isOurs} && ${isKept} && !(${isReleased("namespaceObject")})`;
    const kept = `the database ${name} (storage.onDelete keep)`;
    const releasing = (kind: string) =>
        `kubectl --namespace ${namespace} annotate --overwrite ${kind} " + oldObject.metadata.name + " ${KEEP}=${RELEASED}`;
    const rules = [
        {
            resource: "namespaces",
            isKept: "true",
            message: `This namespace has the data of ${kept}. If a Pulumi program has a resource for the namespace, give it retainOnDelete, or remove it with pulumi state delete. To let the namespace be deleted WITH ALL DATA: ${releasing("namespace")}`,
        },
        claims && {
            resource: "persistentvolumeclaims",
            isKept: inside(
                [
                    // A person's copy of a claim has the label of the original.
                    `${label("quorum.dev/member")} == oldObject.metadata.name`,
                    // A claim without a disk has no data, and a deletion that has begun cannot be taken back.
                    'oldObject.?status.?phase.orValue("") == "Bound"',
                    "!has(oldObject.metadata.deletionTimestamp)",
                    // That job deletes the claims of the members that it has retired.
                    `request.userInfo.username != "system:serviceaccount:${namespace}:${membership}"`,
                ].join(" && "),
            ),
            message: `This claim has data of ${kept}. To let it be deleted WITH ITS DATA: ${releasing("pvc")}`,
        },
        passwords && {
            resource: "secrets",
            isKept: inside(`oldObject.metadata.name == "${credentials}"`),
            message: `This Secret has the passwords of ${kept}. Without them nobody can read its data. To let it be deleted: ${releasing("secret")}`,
        },
    ].filter((rule) => rule !== false);
    return {
        failurePolicy: "Fail",
        matchConstraints: {
            namespaceSelector: { matchLabels: { "kubernetes.io/metadata.name": namespace } },
            resourceRules: [
                {
                    apiGroups: [""],
                    apiVersions: ["v1"],
                    resources: rules.map(({ resource }) => resource),
                    operations: ["DELETE"],
                },
            ],
        },
        validations: rules.map(({ resource, isKept, message }) => ({
            expression: `request.resource.resource != "${resource}" || ${isReleased("oldObject")} || !(${isKept})`,
            messageExpression: `"${message}"`,
            reason: "Forbidden",
        })),
    };
}
