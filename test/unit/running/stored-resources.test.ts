// The read of the stack's state while Pulumi writes it, with an imitated engine. The error is one of Pulumi's local backend.
import { setMockOptions } from "@pulumi/pulumi/runtime/settings.js";
import { expect, test } from "vitest";
import { storedResources } from "../../../components/running/state.js";

const HALF_WRITTEN =
    "2 UNKNOWN: invocation of pulumi:pulumi:readStackResourceOutputs returned an error: failed to load checkpoint: EOF";
const STORED = { type: "random:index:RandomUuid", outputs: { result: "id" } };

/** An engine that fails with these errors, and then answers. Returns the errors that are left. */
function failingWith(...errors: string[]): string[] {
    const answer = { getReturn: () => ({ toJavaScript: () => ({ outputs: { urn: STORED } }) }) };
    const invoke = (_: unknown, respond: (error: Error | null, response?: object) => void) => {
        const error = errors.shift();
        respond(error === undefined ? null : new Error(error), answer);
    };
    setMockOptions({ invoke }, "quorum", "test", false, "organization");
    return errors;
}

test("a read is repeated while the state is half written", async () => {
    failingWith(HALF_WRITTEN, HALF_WRITTEN);
    expect(await storedResources()).toEqual([{ ...STORED, urn: "urn" }]);
});

test("a state that stays unreadable is not taken for an empty one", async () => {
    failingWith(...Array.from({ length: 100 }, () => HALF_WRITTEN));
    await expect(storedResources()).rejects.toThrow("failed to load checkpoint");
});

test("another error is not tried again", async () => {
    const left = failingWith("access denied", "access denied");
    await expect(storedResources()).rejects.toThrow("access denied");
    expect(left).toHaveLength(1);
});
