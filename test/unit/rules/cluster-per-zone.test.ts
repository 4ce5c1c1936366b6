// Engines and changes that layout cluster-per-zone refuses.
import { expect, test } from "vitest";
import { acceptSpec } from "../../../components/rules/accept.js";
import { findChanges, refusals } from "../../../components/rules/changes.js";
import { refusalLines } from "../refused.js";

const BASE = {
    name: "orders",
    engine: "mysql",
    replication: "async",
    layout: "cluster-per-zone",
    zones: ["a", "b", "c"],
    names: { domain: "db.example.com" },
    access: {
        members: { type: "LoadBalancer", sourceRanges: ["192.0.2.0/24"] },
        peerRanges: ["10.0.0.0/16"],
    },
};

test.each([
    [{ replication: "group" }, "replication group needs one network"],
    [{ engine: "postgresql", replication: undefined }, "at the addresses of their pods"],
])("%j is refused", (over, reason) => {
    expect(refusalLines({ ...BASE, ...over }).join()).toContain(reason);
});

test.each([
    [{ zones: ["a", "b", "c", "0"], replicas: 4 }, "cluster of zone a holds the cluster record"],
    [{ names: { domain: "db.example.org" } }, "members know one another by these names"],
    [{ layout: "multi-zone", access: {} }, "cannot change in a running cluster"],
])("the change %j is refused", (over, reason) => {
    const changes = findChanges(acceptSpec(BASE).spec, acceptSpec({ ...BASE, ...over }).spec);
    expect(
        refusals(changes, [])
            .map((each) => each.reason)
            .join(),
    ).toContain(reason);
});
