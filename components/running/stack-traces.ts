// Cheaper stack traces while resources are registered.

/**
 * Runs synchronous work. Meanwhile, the stack of an error without a message is not translated by source maps.
 *
 * Pulumi's SDK takes such a stack for every property of a resource, and only prints it if a promise leaks. Their translation took a tenth
 * of a preview (measured with `--cpu-prof`). Errors with a message keep their usual stack.
 */
export function withPlainStacks<T>(work: () => T): T {
    const usual: unknown = Reflect.get(Error, "prepareStackTrace");
    if (typeof usual !== "function") return work();
    const plain = (error: Error, frames: readonly unknown[]): unknown =>
        error.message === ""
            ? `${error.name}\n    at ${frames.join("\n    at ")}`
            : Reflect.apply(usual, Error, [error, frames]);
    Reflect.set(Error, "prepareStackTrace", plain);
    try {
        return work();
    } finally {
        Reflect.set(Error, "prepareStackTrace", usual);
    }
}
