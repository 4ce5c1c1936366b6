// `make verify` and `make verify-gke` with all their promises. test/pods/platforms runs each with one.
import { expect, onTestFinished, test } from "vitest";
import { stopSandbox } from "../../sandbox/index.js";
import { cleansUp, ON_STAND_IN, onSandbox, passes } from "../harness/pods/verify.js";

test("make verify keeps every promise and refusal", async () => {
    expect((await passes(onSandbox("postgresql"))).page).toContain("## Refusals\n");
});

test("make verify cleans up after a killed run and after Ctrl-C", () =>
    cleansUp(onSandbox("postgresql")));

test("make verify-gke keeps every promise", async () => {
    await stopSandbox();
    onTestFinished(() => stopSandbox());
    expect((await passes(ON_STAND_IN)).output).toMatch(/\n14 passed, 0 failed, 4 skipped$/);
});
