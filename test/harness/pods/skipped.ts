// Tests that cannot run everywhere. The results show why a test was skipped.
import { test, type TestContext, type TestOptions } from "vitest";

declare module "vitest" {
    interface TaskMeta {
        /** Why the test was skipped, as a clause. */
        reason?: string;
    }
}

/** The options of a test or suite that is skipped if there is a reason against it. */
export const unless = (reason: string | undefined): TestOptions =>
    reason === undefined ? {} : { skip: true, meta: { reason } };

/** Registers a test. If there is a reason against it, the test is skipped. */
export const testUnless =
    (reason: string | undefined) =>
    (name: string, work: (context: TestContext) => Promise<void>): void =>
        test(name, unless(reason), work);

/** Skips a running test that has found a reason against it. */
export function skip(context: TestContext, reason: string): never {
    context.task.meta.reason = reason;
    context.skip(reason);
}
