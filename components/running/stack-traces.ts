// Cheaper stack traces for the promises of Pulumi's SDK.

let isSkipping = false;

/**
 * Stops the translation of stacks that nobody reads. All other stacks stay as they are.
 *
 * Pulumi's SDK takes a stack for every property of a resource and for every message, and only prints it with
 * `PULUMI_DEBUG_PROMISE_LEAKS`. Their translation by source maps took a sixth of a preview (measured with `--cpu-prof`).
 */
export function skipUnreadStacks(): void {
    const usual: unknown = Reflect.get(Error, "prepareStackTrace");
    if (isSkipping || typeof usual !== "function" || process.env["PULUMI_DEBUG_PROMISE_LEAKS"])
        return;
    isSkipping = true;
    Error.prepareStackTrace = (error, frames): unknown =>
        error.message === "" && frames[0]?.getFunctionName() === "debuggablePromise"
            ? error.name
            : Reflect.apply(usual, Error, [error, frames]);
}
