// Images that are not from the engine's vendor: refused at first, then allowed for as long as they run.
import { expect, test } from "vitest";
import { acceptSpec } from "../../../components/rules/accept.js";
import { remarksOn } from "../../../components/rules/remarks.js";
import type { ClusterSpecInput, EngineName } from "../../../components/specification/spec.js";

test.each<[EngineName, string, string]>([
    ["mysql", "bitnami/mysql:9.7.4", "is made by Bitnami, not by MySQL's vendor"],
    ["mysql", "mongo:9.7.4", "is an image of MongoDB, and quorum:engine is mysql"],
    ["mysql", "mysql:9.7.4", "is MySQL 9.7.4 by its name, and quorum:version is 9.7.5"],
])(
    "%s with image %s needs its entry in allowChanges, and gets no advice to remove it",
    (engine, image, reason) => {
        const version = reason.includes("9.7.5") ? "9.7.5" : "9.7.4";
        const asked = { name: "orders", engine, version, image, zones: ["a", "b", "c"] };
        expect(() => acceptSpec(asked)).toThrow(reason);
        const allowed: ClusterSpecInput = { ...asked, allowChanges: [`image:${image}`] };
        const { spec } = acceptSpec(allowed);
        const pods = { "orders-a-0": "same", "orders-b-0": "same", "orders-c-0": "same" };
        const inputs = { ...spec, pods };
        const update = { oldInputs: inputs, newInputs: inputs, oldOutputs: { endpoints: {} } };
        expect(remarksOn(update, { input: allowed })).toEqual([]);
    },
);
