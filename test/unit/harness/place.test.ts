// The members that the cluster tests name, in clusters with any zones.
import { expect, test } from "vitest";
import { planOf } from "../../../components/plan/topology.js";
import { memberOf } from "../../harness/pods/place.js";

test.each([
    [["a", "b", "c"]],
    [["europe-west1-d", "europe-west1-b", "europe-west1-c"]],
    [["one", "two"]],
    [["minikube"]],
])("in zones %s they are members of the plan, each a different one", (zones) => {
    const spec = { name: "orders", zones, replicas: 5, primary: undefined, maxUnavailable: 1 };
    const meant = [
        ...(["a", "b", "c"] as const).map((letter) => memberOf({ zones }, "orders", letter)),
        ...(["a", "b"] as const).map((letter) => memberOf({ zones }, "orders", letter, 1)),
    ];
    const { members, primary } = planOf(spec);
    expect([...meant].sort()).toEqual(members.map(({ name }) => name));
    // The tests expect the first one to lead.
    expect(meant[0]).toBe(primary.name);
});
