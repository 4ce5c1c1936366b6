// The changes for which the fake engine plans a replacement. Quorum's tests show that no data is replaced, which means something only if
// these rules exist. No program runs here.

import * as fc from "fast-check";
import { describe, expect, test } from "vitest";
import { changesOf, isAnotherCluster } from "../../pulumi-engine/differences.js";
import { Planner, type Decision } from "../../pulumi-engine/planner.js";
import type { Registration } from "../../pulumi-engine/registration.js";
import { blankRegistration } from "../../pulumi-engine/requests.js";
import { parsePath } from "../../pulumi/property-path.js";
import { sameValue, UNKNOWN, type PropertyMap } from "../../pulumi-engine/values.js";

const PREFIX = "urn:pulumi:test::plan::";

function resource(
    type: string,
    name: string,
    inputs: PropertyMap,
    options: Partial<Registration> = {},
): Registration {
    const blank = blankRegistration(`${PREFIX}${type}::${name}`, type, name);
    return { ...blank, inputs, checkedInputs: inputs, ...options };
}

/** A planner's decisions in the second of two runs, by the resource's name. */
function decide(
    before: Registration[],
    after: Registration[],
): { decisions: Record<string, Decision>; deletions: string[] } {
    const first = new Planner(new Map());
    for (const registration of before) {
        first.decide(registration);
    }
    const state = new Map(before.map((registration) => [registration.urn, registration]));
    const second = new Planner(state);
    const decisions = Object.fromEntries(
        after.map((registration) => [registration.name, second.decide(registration)]),
    );
    const deletions = second.deletions().map(({ registration }) => registration.name);
    return { decisions, deletions };
}

/** A planner's decision on one object whose inputs change. */
function change(type: string, before: PropertyMap, after: PropertyMap, options = {}): Decision {
    const { decisions } = decide(
        [resource(type, "it", before, options)],
        [resource(type, "it", after, options)],
    );
    return decisions["it"]!;
}

const named = (more: PropertyMap): PropertyMap => ({ metadata: { name: "it" }, ...more });

describe("a change of a Kubernetes object", () => {
    test.each([
        ["apps/v1:StatefulSet", "spec.replicas", "update"],
        ["apps/v1:StatefulSet", "spec.template.spec.containers[0].image", "update"],
        ["apps/v1:StatefulSet", "spec.updateStrategy.type", "update"],
        ["apps/v1:StatefulSet", "spec.volumeClaimTemplates", "replace"],
        ["apps/v1:StatefulSet", "spec.serviceName", "replace"],
        ["apps/v1:StatefulSet", "spec.revisionHistoryLimit", "replace"],
        ["apps/v1:StatefulSet", "spec.podManagementPolicy", "replace"],
        ["apps/v1:StatefulSet", "spec.selector.matchLabels.app", "replace"],
        ["apps/v1:Deployment", "spec.selector.matchLabels.app", "replace"],
        ["apps/v1:Deployment", "spec.template.spec.containers[0].image", "update"],
        ["batch/v1:Job", "spec.template.spec.containers[0].image", "replace"],
        ["batch/v1:Job", "spec.backoffLimit", "update"],
        ["batch/v1:CronJob", "spec.jobTemplate.spec.template", "update"],
        ["core/v1:PersistentVolumeClaim", "spec.resources.requests.storage", "update"],
        ["core/v1:PersistentVolumeClaim", "spec.storageClassName", "replace"],
        ["core/v1:PersistentVolumeClaim", "spec.volumeName", "replace"],
        ["core/v1:PersistentVolumeClaim", "spec.accessModes[0]", "replace"],
        ["core/v1:PersistentVolume", "spec.capacity.storage", "update"],
        ["core/v1:PersistentVolume", "spec.local.path", "replace"],
        ["core/v1:Pod", "spec.containers[1].image", "replace"],
        ["core/v1:Pod", "spec.activeDeadlineSeconds", "update"],
        ["core/v1:Service", "spec.clusterIP", "replace"],
        ["core/v1:Service", "spec.ports[0].port", "update"],
        ["core/v1:ConfigMap", "data.conf", "replace"],
        ["core/v1:Secret", "stringData.password", "replace"],
        ["core/v1:Secret", "type", "replace"],
        ["policy/v1:PodDisruptionBudget", "spec.maxUnavailable", "update"],
        ["rbac.authorization.k8s.io/v1:RoleBinding", "roleRef.name", "replace"],
        ["rbac.authorization.k8s.io/v1:RoleBinding", "subjects[0].name", "update"],
        ["storage.k8s.io/v1:StorageClass", "parameters.type", "replace"],
        ["storage.k8s.io/v1:StorageClass", "allowVolumeExpansion", "update"],
        ["core/v1:ServiceAccount", "metadata.labels.app", "update"],
        ["core/v1:ServiceAccount", "metadata.namespace", "replace"],
    ])("%s %s: %s", (type, path, operation) => {
        const filled = (value: string): PropertyMap => {
            const root = named({});
            const elements = parsePath(path);
            let current: PropertyMap | PropertyMap[string][] = root;
            elements.forEach((element, index) => {
                const next =
                    index === elements.length - 1
                        ? value
                        : typeof elements[index + 1] === "number"
                          ? []
                          : {};
                const target = current as PropertyMap;
                target[element] ??= next;
                current = target[element] as PropertyMap;
            });
            return root;
        };
        const decision = change(`kubernetes:${type}`, filled("a"), filled("b"));
        expect(decision.operation).toBe(operation);
    });

    test("obeys ignoreChanges and replaceOnChanges", () => {
        const type = "kubernetes:apps/v1:StatefulSet";
        const [before, after] = [{ spec: { replicas: 1 } }, { spec: { replicas: 2 } }].map(
            named,
        ) as [PropertyMap, PropertyMap];
        const ignoring = { ignoreChanges: ["spec.replicas"] };
        expect(change(type, before, after, ignoring).operation).toBe("same");
        const replacing = { replaceOnChanges: ["spec.*"] };
        expect(change(type, before, after, replacing)).toMatchObject({
            operation: "replace",
            deleteBeforeReplace: true,
        });
    });

    test("replaces on a trigger, without deleting first", () => {
        const type = "kubernetes:batch/v1:Job";
        const before = resource(type, "it", named({}), { replacementTrigger: "3 members" });
        const after = resource(type, "it", named({}), { replacementTrigger: "5 members" });
        expect(decide([before], [after]).decisions["it"]).toMatchObject({
            operation: "replace",
            because: "its replacement trigger changed",
            deleteBeforeReplace: false,
        });
    });
});

describe("an object that is deleted before it is recreated", () => {
    const claim = (storageClassName: string): Registration =>
        resource("kubernetes:core/v1:PersistentVolumeClaim", "claim", {
            metadata: { name: "claim" },
            spec: { storageClassName },
        });
    const user = (name: string, type: string, inputs: PropertyMap, by: string, more = {}) =>
        resource(
            type,
            name,
            { metadata: { name }, ...inputs },
            {
                dependencies: [claim("").urn],
                propertyDependencies: { [by]: [claim("").urn] },
                ...more,
            },
        );

    test("also deletes the objects that its change would replace, and no others", () => {
        const users = (): Registration[] => [
            user("config", "kubernetes:core/v1:ConfigMap", { data: { claim: "claim" } }, "data"),
            user("set", "kubernetes:apps/v1:StatefulSet", { spec: { serviceName: "a" } }, "spec"),
        ];
        const { decisions, deletions } = decide(
            [claim("slow"), ...users()],
            [claim("fast"), ...users()],
        );
        expect(decisions["claim"]!.deletedFirst.map(({ name }) => name)).toEqual(["config"]);
        expect(decisions["config"]).toMatchObject({
            operation: "replace",
            because: "a resource that it depends on is recreated",
        });
        expect(decisions["set"]!.operation).toBe("same");
        expect(deletions).toEqual([]);
    });

    test("also deletes the objects that are deleted with it", () => {
        const with_ = { deletedWith: claim("").urn };
        const tenant = (): Registration =>
            user("tenant", "kubernetes:core/v1:Service", {}, "spec", with_);
        const { decisions } = decide([claim("slow"), tenant()], [claim("fast"), tenant()]);
        expect(decisions["claim"]!.deletedFirst.map(({ name }) => name)).toEqual(["tenant"]);
    });

    test("is refused if a protected object would be deleted, too", () => {
        const guarded = (): Registration =>
            user("config", "kubernetes:core/v1:ConfigMap", { data: {} }, "data", { protect: true });
        const { decisions } = decide([claim("slow"), guarded()], [claim("fast"), guarded()]);
        expect(decisions["claim"]!.refusal).toContain(`"${guarded().urn}"`);
    });
});

test("random values are recreated for any other input", () => {
    const type = "random:index/randomPassword:RandomPassword";
    expect(change(type, { length: 24 }, { length: 32 }).operation).toBe("replace");
});

describe("a change of a Google resource", () => {
    const pool = "gcp:container/nodePool:NodePool";
    const disk = "gcp:compute/disk:Disk";
    const role = "gcp:projects/iAMMember:IAMMember";
    const replacing = ({ changes }: Decision): string[] =>
        changes.filter(({ replaces }) => replaces).map(({ path }) => path);
    const config = (nodeConfig: PropertyMap): PropertyMap => ({ name: "it", nodeConfig });

    test.each<[string, PropertyMap, PropertyMap, string[]]>([
        ["inside of a block", { spot: false }, { spot: true }, ["nodeConfig.spot"]],
        ["beside it", { spot: true, machineType: "a" }, { spot: true, machineType: "b" }, []],
        [
            "of a block that comes as a whole",
            {},
            { sandboxConfig: { type: "GVISOR" } },
            ["nodeConfig.sandboxConfig"],
        ],
        [
            "in a block that stays",
            { sandboxConfig: { type: "GVISOR" } },
            { sandboxConfig: { type: "OTHER" } },
            [],
        ],
        ["to what is not known yet", { spot: false }, { spot: UNKNOWN }, ["nodeConfig.spot"]],
    ])("%s replaces where the provider's tables say so", (_where, before, after, paths) => {
        expect(replacing(change(pool, config(before), config(after)))).toEqual(paths);
    });

    test("replaces by its value where the tables ask for it", () => {
        const sized = (size: PropertyMap[string]): PropertyMap => ({ name: "it", size });
        expect(change(disk, sized(10), sized(20)).operation).toBe("update");
        expect(change(disk, sized(20), sized(10)).operation).toBe("replace");
        expect(change(disk, sized(10), sized(UNKNOWN)).operation).toBe("replace");
    });

    test("deletes first if the program chose the name, even if it chooses another one", () => {
        const [here, there] = [
            { name: "it", zone: "b" },
            { name: "it", zone: "c" },
        ];
        expect(change(disk, here, there)).toMatchObject({
            operation: "replace",
            deleteBeforeReplace: true,
        });
        expect(change(disk, here, { ...here, name: "other" })).toMatchObject({
            operation: "replace",
            deleteBeforeReplace: true,
        });
        expect(change(disk, here, there, { deleteBeforeReplace: false })).toMatchObject({
            operation: "replace",
            deleteBeforeReplace: false,
        });
        expect(change(role, { role: "a" }, { role: "b" }).deleteBeforeReplace).toBe(true);
    });

    test("is not ignored if a list becomes longer", () => {
        const [one, two] = [["a"], ["a", "b"]].map((licenses) => ({ name: "it", licenses }));
        for (const ignored of ["licenses[1]", "licenses[*]"]) {
            const decision = change(disk, one!, two!, { ignoreChanges: [ignored] });
            expect(replacing(decision)).toEqual(["licenses[1]"]);
        }
    });

    test("is not ignored with what comes beside it", () => {
        const networkConfig = { podRange: "pods", enablePrivateNodes: true };
        const decision = change(
            pool,
            { name: "it" },
            { name: "it", networkConfig },
            { ignoreChanges: ["networkConfig.podRange"] },
        );
        expect(decision.changes).toEqual([{ path: "networkConfig", kind: "add", replaces: false }]);
    });
});

describe("a Kubernetes provider", () => {
    const kubeconfig = (server: string, token: string): string =>
        JSON.stringify({
            "current-context": "here",
            contexts: [{ name: "here", context: { cluster: "one", user: "me" } }],
            clusters: [{ name: "one", cluster: { server } }],
            users: [{ name: "me", user: { token } }],
        });

    test("is another cluster if the active cluster of its kubeconfig is another one", () => {
        const here = { kubeconfig: kubeconfig("https://a", "1") };
        expect(isAnotherCluster(here, { kubeconfig: kubeconfig("https://a", "2") })).toBe(false);
        expect(isAnotherCluster(here, { kubeconfig: kubeconfig("https://b", "1") })).toBe(true);
        expect(isAnotherCluster(here, { kubeconfig: UNKNOWN })).toBe(true);
    });

    test("that connects to another cluster replaces its objects", () => {
        const run = (clusterIdentifier: string): Registration[] => {
            const provider = resource("pulumi:providers:kubernetes", "it", { clusterIdentifier });
            const on = { provider: `${provider.urn}::${clusterIdentifier}` };
            return [provider, resource("kubernetes:core/v1:Namespace", "home", named({}), on)];
        };
        expect(decide(run("one"), run("two")).decisions["home"]!.operation).toBe("replace");
    });

    test("is identified by its clusterIdentifier, whatever the kubeconfig", () => {
        const one = { clusterIdentifier: "one", kubeconfig: kubeconfig("https://a", "1") };
        expect(isAnotherCluster(one, { ...one, kubeconfig: UNKNOWN })).toBe(false);
        expect(isAnotherCluster(one, { ...one, clusterIdentifier: "two" })).toBe(true);
    });
});

const json = fc.dictionary(
    fc.string({ minLength: 1 }),
    fc.jsonValue(),
) as fc.Arbitrary<PropertyMap>;

test("inputs have changes exactly when they differ", async () => {
    const it = resource("a:b:C", "it", {});
    await fc.assert(
        fc.property(json, json, (before, after) => {
            expect(changesOf(it, before, before, {})).toEqual([]);
            const changed = changesOf(it, before, after, {}).length > 0;
            expect(changed).toBe(!sameValue(before, after));
        }),
    );
});
