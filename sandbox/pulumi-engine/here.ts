// The fake engine without a separate process for the program: it runs a function that registers resources. This takes a tenth of the time,
// for tests that plan hundreds of changes. Hooks do not run here, so tests of the rules call the rules themselves.

import { setImmediate, setTimeout } from "node:timers/promises";
import { setMocks, MockMonitor } from "@pulumi/pulumi/runtime/mocks.js";
import * as settings from "@pulumi/pulumi/runtime/settings.js";
import { Deployment } from "./deployment.js";
import type { ComputedOutputs } from "./provider-outputs.js";
import type { RunResult } from "./registration.js";
import { monitorOf } from "./server.js";

const AT = { stack: "test", project: "quorum" };

/** The SDK exports this function for its own programs, but does not declare its type. */
const { waitForRPCs } = settings as unknown as { waitForRPCs: () => Promise<void> };

/** Runs the function and returns what it registered. Calls must not overlap, because the SDK supports one program for each process. */
export async function registerHere(
    register: () => void,
    previous?: RunResult,
    computed: ComputedOutputs = () => undefined,
): Promise<RunResult> {
    const deployment = new Deployment({
        at: AT,
        preview: false,
        outputsUnknown: false,
        config: {},
        state: previous?.state ?? new Map(),
        failOn: () => undefined,
        computed,
        invokes: {},
    });
    const nobody = () => {
        throw new Error("the mocks must not be called");
    };
    await setMocks({ newResource: nobody, call: nobody }, AT.project, AT.stack);
    settings.setMockOptions(clientOf(deployment), AT.project, AT.stack, false, "organization");
    const failures: unknown[] = [];
    const note = (error: unknown) => failures.push(error);
    process.on("unhandledRejection", note);
    // The SDK records a stack trace for each resource and each promise, which takes two thirds of the time.
    const { stackTraceLimit } = Error;
    Error.stackTraceLimit = 0;
    try {
        register();
        await Promise.race([waitForRPCs(), failureOf(deployment, failures)]);
    } finally {
        // Node.js reports a rejection only after the promises that were pending with it.
        await setImmediate();
        Error.stackTraceLimit = stackTraceLimit;
        process.off("unhandledRejection", note);
    }
    if (failures.length > 0) {
        throw failures[0];
    }
    return {
        exitCode: 0,
        preview: false,
        ...AT,
        config: {},
        messages: deployment.messages,
        stdout: "",
        stderr: "",
        process: undefined,
        resources: deployment.resources,
        outputs: {},
        invokes: deployment.invokes,
        steps: deployment.steps,
        state: deployment.stateAfter(),
        duration: 0,
    };
}

type Handler = (call: unknown, respond: unknown) => void;

/** Rejects when the deployment has failed, or the program has `failures`. The SDK itself would wait forever. */
async function failureOf(deployment: Deployment, failures: readonly unknown[]): Promise<void> {
    while (!deployment.failed) {
        if (failures.length > 0) throw failures[0];
        await setTimeout(20, undefined, { ref: false });
    }
    const errors = deployment.messages.filter(({ severity }) => severity === "error");
    throw new Error(errors.map(({ text }) => text).join("\n"));
}

/** The deployment in the form of a client for the SDK. The SDK takes it for a mock, which has no hooks. */
function clientOf(deployment: Deployment): object {
    const methods = Object.entries(monitorOf(deployment) as Record<string, unknown>)
        .filter(([name]) => name !== "registerResourceHook")
        .map(([name, handler]): [string, Handler] => [
            name,
            (request, respond) => {
                (handler as Handler)({ request }, respond);
            },
        ]);
    const mock = Object.create(MockMonitor.prototype) as object;
    return Object.assign(mock, Object.fromEntries(methods));
}
