// The errors that Quorum throws on purpose, as Pulumi's runner sees them.
import { RunError } from "@pulumi/pulumi";
import { expect, test } from "vitest";
import { SpecError } from "../../../components/specification/problems.js";
import { Refusal } from "../../../components/specification/refusal.js";
import { ChangeRefusedError } from "../../../components/rules/remarks.js";

test.each([
    ["Refusal", new Refusal("no")],
    ["SpecError", new SpecError([{ path: "replicas", value: 4, reason: "use 3 or 5" }])],
    ["ChangeRefusedError", new ChangeRefusedError([], ["no"])],
])("%s has no stack frames, because Pulumi would need a minute to print them", (name, error) => {
    expect(RunError.isInstance(error)).toBe(true);
    expect(error.stack).toBe(`${name}: ${error.message}`);
});
