import * as pulumi from "@pulumi/pulumi";
import { afterEach, expect, test, vi } from "vitest";

const usual: unknown = Reflect.get(Error, "prepareStackTrace");
afterEach(() => {
    Reflect.set(Error, "prepareStackTrace", usual);
    vi.unstubAllEnvs();
    vi.resetModules();
});

/** Counts the stacks that are translated while the SDK makes a promise. */
async function translationsOfPromise(): Promise<number> {
    const { skipUnreadStacks } = await import("../../../components/running/stack-traces.js");
    const translate = vi.fn(() => "translated");
    Error.prepareStackTrace = translate;
    skipUnreadStacks();
    pulumi.runtime.rpcKeepAlive()();
    return translate.mock.calls.length;
}

// First, because the next test changes the SDK for the rest of this file.
test("PULUMI_DEBUG_PROMISE_LEAKS keeps all stacks", async () => {
    vi.stubEnv("PULUMI_DEBUG_PROMISE_LEAKS", "true");
    expect(await translationsOfPromise()).toBeGreaterThan(0);
});

test("the stack of a promise of Pulumi's SDK is not translated, and that of an error is", async () => {
    expect(await translationsOfPromise()).toBe(0);
    expect(new Error().stack).toBe("translated");
});
