// The exact admission policy of a cluster. test/program/rights.test.ts shows its effect in the API server.
import { expect, test } from "vitest";
import { DatabaseCluster, existingPlatform } from "../../components/index.js";
import type { EngineName } from "../../components/specification/spec.js";
import { EMPTY_RECORD } from "../../components/pod/record.js";
import type { Running } from "../../components/running/running.js";
import { see } from "./seeing.js";
import { registerHere } from "../../sandbox/pulumi-engine/here.js";
import { withoutSecrets } from "../../sandbox/pulumi-engine/index.js";

const NOTHING: Running = { members: [], claims: [], jobs: [] };

async function policies(engine: EngineName, running: Running | undefined, zones = ["a", "b", "c"]) {
    const { resources } = await registerHere(() => {
        see(running);
        const kubernetes = existingPlatform("kubernetes");
        new DatabaseCluster("database", {
            ...{ name: "orders", namespace: "shop", engine, zones },
            kubernetes,
        });
    });
    return resources
        .filter(({ type }) => type.includes("ValidatingAdmissionPolicy"))
        .map(({ inputs }) => withoutSecrets(inputs) as { spec: Record<string, unknown> });
}

test("a policy is created if that is possible, and stays if another user may create none", async () => {
    expect(await policies("mysql", undefined)).toEqual([]);
    expect(await policies("mysql", { ...NOTHING, takesPolicies: false })).toEqual([]);
    const made = await policies("mysql", { ...NOTHING, takesPolicies: true });
    expect(made).toHaveLength(2);
    const record = { ...EMPTY_RECORD, hasPolicy: true };
    expect(await policies("mysql", { ...NOTHING, takesPolicies: false, record })).toEqual(made);
});

test.each([
    [["a", "b", "c"], "orders-b-0"],
    [[], "orders-1"],
])("with the zones %j, the policy applies to the member %s", async (zones, member) => {
    const [policy] = await policies("mysql", { ...NOTHING, takesPolicies: true }, zones);
    const [condition] = policy!.spec["matchConditions"] as { expression: string }[];
    const accounts = new RegExp(/matches\("(.*)"\)/.exec(condition!.expression)![1]!);
    expect(`system:serviceaccount:shop:${member}`).toMatch(accounts);
    expect("system:serviceaccount:shop:orders-backup").not.toMatch(accounts);
});

test("the policy applies to the cluster's members and jobs, in its namespace", async () => {
    const [policy, binding] = await policies("mongodb", { ...NOTHING, takesPolicies: true });
    expect(binding!.spec).toEqual({
        policyName: "orders.shop.quorum.dev",
        validationActions: ["Deny"],
        matchResources: {
            namespaceSelector: { matchLabels: { "kubernetes.io/metadata.name": "shop" } },
        },
    });
    expect(policy).toMatchInlineSnapshot(`
      {
        "apiVersion": "admissionregistration.k8s.io/v1",
        "kind": "ValidatingAdmissionPolicy",
        "metadata": {
          "annotations": {
            "pulumi.com/patchForce": "true",
          },
          "labels": {
            "app.kubernetes.io/instance": "orders",
            "app.kubernetes.io/managed-by": "pulumi",
            "app.kubernetes.io/name": "mongodb",
            "app.kubernetes.io/part-of": "quorum",
          },
          "name": "orders.shop.quorum.dev",
        },
        "spec": {
          "failurePolicy": "Fail",
          "matchConditions": [
            {
              "expression": "request.userInfo.username.matches("^system:serviceaccount:shop:(orders-(.+-)?[0-9]+|orders-membership(-upgrade|-major)?|orders-origin|orders-record-access-.+)$")",
              "name": "members-and-jobs",
            },
          ],
          "matchConstraints": {
            "resourceRules": [
              {
                "apiGroups": [
                  "discovery.k8s.io",
                ],
                "apiVersions": [
                  "v1",
                ],
                "operations": [
                  "UPDATE",
                ],
                "resources": [
                  "endpointslices",
                ],
              },
              {
                "apiGroups": [
                  "",
                ],
                "apiVersions": [
                  "v1",
                ],
                "operations": [
                  "UPDATE",
                ],
                "resources": [
                  "configmaps",
                ],
              },
              {
                "apiGroups": [
                  "",
                ],
                "apiVersions": [
                  "v1",
                ],
                "operations": [
                  "UPDATE",
                ],
                "resources": [
                  "persistentvolumeclaims",
                ],
              },
              {
                "apiGroups": [
                  "",
                ],
                "apiVersions": [
                  "v1",
                ],
                "operations": [
                  "DELETE",
                ],
                "resources": [
                  "pods",
                ],
              },
              {
                "apiGroups": [
                  "apps",
                ],
                "apiVersions": [
                  "v1",
                ],
                "operations": [
                  "DELETE",
                ],
                "resources": [
                  "statefulsets",
                ],
              },
              {
                "apiGroups": [
                  "",
                ],
                "apiVersions": [
                  "v1",
                ],
                "operations": [
                  "DELETE",
                ],
                "resources": [
                  "persistentvolumeclaims",
                ],
              },
            ],
          },
          "validations": [
            {
              "expression": "request.resource.resource != "endpointslices" || request.operation != "UPDATE" || ([oldObject, object].all(each, each.metadata.?labels.orValue({}).all(key, key in [] || object.metadata.?labels[?key] == oldObject.metadata.?labels[?key])) && object.?ports == oldObject.?ports && object.metadata.?ownerReferences == oldObject.metadata.?ownerReferences && object.metadata.?finalizers == oldObject.metadata.?finalizers)",
              "message": "of the cluster record, only annotations and the address may change",
            },
            {
              "expression": "request.resource.resource != "endpointslices" || request.operation != "UPDATE" || (object.?endpoints == oldObject.?endpoints)",
              "message": "no Service uses this cluster record, so it takes no address",
            },
            {
              "expression": "request.resource.resource != "endpointslices" || request.operation != "UPDATE" || (request.userInfo.username.matches("^system:serviceaccount:shop:(orders-membership(-upgrade|-major)?)$") || (["quorum.dev/forming","quorum.dev/leaving","quorum.dev/plan","quorum.dev/planned","quorum.dev/pods","quorum.dev/repairs","quorum.dev/retired"].all(name, object.metadata.?annotations[?name] == oldObject.metadata.?annotations[?name]) && oldObject.metadata.?annotations[?"quorum.dev/members"].orValue("").split(",").all(member, member == "" || member in object.metadata.?annotations[?"quorum.dev/members"].orValue("").split(",")) && (object.metadata.?annotations[?"quorum.dev/cluster-id"] == oldObject.metadata.?annotations[?"quorum.dev/cluster-id"] || !oldObject.metadata.?annotations[?"quorum.dev/cluster-id"].hasValue() || oldObject.metadata.?annotations[?"quorum.dev/forming"].hasValue())))",
              "message": "only jobs, and not members, may change which members belong to the cluster",
            },
            {
              "expression": "request.resource.resource != "configmaps" || request.operation != "UPDATE" || (object.metadata.name != "orders-reports" || ([oldObject, object].all(each, each.metadata.?labels.orValue({}).all(key, key in [] || object.metadata.?labels[?key] == oldObject.metadata.?labels[?key])) && [oldObject, object].all(each, each.metadata.?annotations.orValue({}).all(key, key in [] || object.metadata.?annotations[?key] == oldObject.metadata.?annotations[?key])) && object.metadata.?ownerReferences == oldObject.metadata.?ownerReferences && object.metadata.?finalizers == oldObject.metadata.?finalizers && !has(object.immutable)))",
              "message": "of the members' reports, only the data may change",
            },
            {
              "expression": "request.resource.resource != "persistentvolumeclaims" || request.operation != "UPDATE" || ([oldObject, object].all(each, each.metadata.?labels.orValue({}).all(key, key in [] || object.metadata.?labels[?key] == oldObject.metadata.?labels[?key])) && [oldObject, object].all(each, each.metadata.?annotations.orValue({}).all(key, key in [] || object.metadata.?annotations[?key] == oldObject.metadata.?annotations[?key])) && object.metadata.?ownerReferences == oldObject.metadata.?ownerReferences && object.metadata.?finalizers == oldObject.metadata.?finalizers && [oldObject, object].all(each, each.spec.all(key, key == "resources" || object.spec[?key] == oldObject.spec[?key])))",
              "message": "of a claim, only the size may change",
            },
            {
              "expression": "request.resource.resource != "persistentvolumeclaims" || request.operation != "UPDATE" || (!quantity(object.spec.resources.requests.storage).isLessThan(quantity(oldObject.spec.resources.requests.storage)) && !quantity(object.spec.resources.requests.storage).isGreaterThan(quantity(oldObject.metadata.?annotations[?"quorum.dev/max-size"].orValue("0"))))",
              "message": "a claim may only grow, and only up to storage.maxSize",
            },
            {
              "expression": "request.resource.resource != "pods" || request.operation != "DELETE" || (oldObject.metadata.?labels[?"app.kubernetes.io/instance"].orValue("") == "orders" && oldObject.metadata.?labels[?"app.kubernetes.io/component"].orValue("") == "member")",
              "message": "only pods, claims and StatefulSets of members of orders may be deleted",
            },
            {
              "expression": "request.resource.resource != "statefulsets" || request.operation != "DELETE" || (oldObject.metadata.?labels[?"app.kubernetes.io/instance"].orValue("") == "orders" && oldObject.metadata.?labels[?"app.kubernetes.io/component"].orValue("") == "member")",
              "message": "only pods, claims and StatefulSets of members of orders may be deleted",
            },
            {
              "expression": "request.resource.resource != "persistentvolumeclaims" || request.operation != "DELETE" || (oldObject.metadata.?labels[?"app.kubernetes.io/instance"].orValue("") == "orders" && oldObject.metadata.?labels[?"app.kubernetes.io/component"].orValue("") == "member")",
              "message": "only pods, claims and StatefulSets of members of orders may be deleted",
            },
          ],
        },
      }
    `);
});

test("PostgreSQL's policy covers each right to change something", async () => {
    const [policy] = await policies("postgresql", { ...NOTHING, takesPolicies: true });
    const { matchConstraints } = policy!.spec as {
        matchConstraints: { resourceRules: { resources: string[]; operations: string[] }[] };
    };
    const asked = matchConstraints.resourceRules.map(
        ({ resources, operations }) => `${operations.join()} ${resources.join()}`,
    );
    expect(asked).toEqual([
        "UPDATE endpointslices",
        "UPDATE configmaps",
        "UPDATE persistentvolumeclaims",
        "DELETE pods",
        "DELETE statefulsets",
        "DELETE persistentvolumeclaims",
    ]);
});
