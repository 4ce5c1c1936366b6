// Tests that cannot run everywhere. The results show why a test was skipped.
import { test, type TestContext } from "vitest";
import { hasMicromamba } from "../../sandbox/conda.js";

declare module "vitest" {
    interface TaskMeta {
        /** Why the test was skipped, as a clause. */
        reason?: string;
    }
}

/** Registers a test. If there is a reason against it, the test is skipped. */
export const testUnless =
    (reason: string | undefined) =>
    (name: string, work: (context: TestContext) => Promise<void>): void => {
        if (reason === undefined) test(name, work);
        else test.skip(name, { meta: { reason } }, work);
    };

/** Skips a running test that has found a reason against it. */
export function skip(context: TestContext, reason: string): never {
    context.task.meta.reason = reason;
    context.skip(reason);
}

/** Why the sandbox cannot run MongoDB on this machine; `undefined` if it can. */
export const NO_MONGODB = hasMicromamba() ? undefined : "MongoDB's image needs micromamba";
