// `make verify-gke` on the stand-in for Google Cloud. The tests prove that the command works as documented, and nothing about Google.
import { afterAll, beforeAll, expect, test } from "vitest";
import { stopSandbox } from "../../../../sandbox/index.js";
import { cleansUp, ON_STAND_IN, passes } from "../../../harness/pods/verify.js";

beforeAll(() => stopSandbox());
afterAll(() => stopSandbox());

test("a promise is kept, and nothing is left afterwards", async () => {
    const { output } = await passes(ON_STAND_IN, "ONLY=is formed");
    expect(output).toContain("SANDBOX'S STAND-IN for Google Cloud");
    // The removal counts, too.
    expect(output).toMatch(/\n2 passed, 0 failed$/);
});

test("a run first removes what a killed run left, and leaves nothing after Ctrl-C in the middle of an update", () =>
    cleansUp(ON_STAND_IN));
