// Cheaper promises in Pulumi's SDK.

import { createRequire } from "module";

type Debuggable = (promise: unknown, context: unknown) => unknown;

let isSkipping = false;

/**
 * Leaves out the stacks that nobody reads. All other stacks stay as they are.
 *
 * Pulumi's SDK takes a stack for every property of a resource and for every message, and only prints it with
 * `PULUMI_DEBUG_PROMISE_LEAKS`. These stacks took a fifth of a preview (measured with `--cpu-prof`).
 */
export function skipUnreadStacks(): void {
    if (isSkipping || process.env["PULUMI_DEBUG_PROMISE_LEAKS"]) return;
    isSkipping = true;
    // An import would give a copy of the module's exports.
    const sdk = createRequire(__filename)("@pulumi/pulumi/runtime/debuggable") as {
        debuggablePromise: Debuggable;
    };
    const usual = sdk.debuggablePromise;
    const withoutStack: Debuggable = (promise, context) => {
        const limit = Error.stackTraceLimit;
        // Without a number, V8 takes no stack at all.
        Reflect.set(Error, "stackTraceLimit", undefined);
        try {
            return usual(promise, context);
        } finally {
            Error.stackTraceLimit = limit;
        }
    };
    Reflect.set(sdk, "debuggablePromise", withoutStack);
}
