// A stand-in for Pulumi's CLI, for the Automation API. It keeps stacks in memory and runs the fake engine. It does not prove that the real
// CLI accepts these commands and sends these events; test/pods/platforms/existing/tenants.test.ts does. The program's temporary log lines
// are left out.
import { credentials } from "@grpc/grpc-js";
import type { EngineEvent, PulumiCommand } from "@pulumi/pulumi/automation/index.js";
import errors from "@pulumi/pulumi/automation/errors.js";
import eventsService from "@pulumi/pulumi/proto/events_grpc_pb.js";
import eventsProto from "@pulumi/pulumi/proto/events_pb.js";
import { runProgram, Secret, type Registration, type RunOptions, type RunResult } from "./index.js";
import { SECRET_SIGNATURE, SIGNATURE_KEY } from "../pulumi/property-tree.js";
import { isMap, sameValue, type Value } from "./values.js";

interface FakeStack {
    config: Record<string, string>;
    last?: RunResult;
}

/** The output of one command. */
type Answer = string | Promise<string>;

export class FakeCli {
    public readonly stacks = new Map<string, FakeStack>();
    /** The commands so far, without their options. */
    public readonly commands: string[] = [];
    /** A provider's failures, as in {@link RunOptions}. */
    public failOn: RunOptions["failOn"];
    /** Updates wait for this before they end or are interrupted. */
    public gate: Promise<void> = Promise.resolve();

    /** The command in the form that the Automation API takes. */
    public get command(): PulumiCommand {
        const run = async (
            args: string[],
            _folder: string,
            _environment: object,
            _onOutput?: unknown,
            _onError?: unknown,
            signal?: AbortSignal,
        ) => {
            const options = args.findIndex((arg) => arg.startsWith("-"));
            this.commands.push(args.slice(0, options).join(" "));
            return { stdout: await this.answer(args, signal), stderr: "", code: 0 };
        };
        return { command: "pulumi", version: "3.259.0", run } as unknown as PulumiCommand;
    }

    private answer(args: string[], signal?: AbortSignal): Answer {
        const [verb, noun] = args as [string, string];
        const name = optionOf(args, "--stack") ?? args.at(-1)!;
        if (verb === "stack" && noun === "init") {
            this.stacks.set(args[2]!, { config: {} });
            return "";
        }
        if (verb === "stack" && noun === "ls") {
            return JSON.stringify([...this.stacks.keys()].map((each) => ({ name: each })));
        }
        const stack = this.stacks.get(name);
        if (stack === undefined) {
            throw failed(`error: no stack named '${name}' found`);
        }
        switch (verb === "stack" || verb === "config" ? `${verb} ${noun}` : verb) {
            case "config set-all":
                stack.config = configIn(args);
                return "";
            case "stack export":
                return JSON.stringify({ version: 3, deployment: checkpointOf(stack.last) });
            case "stack output":
                return JSON.stringify(
                    Object.fromEntries(
                        Object.entries(stack.last?.outputs ?? {}).map(([key, value]) => [
                            key,
                            args.includes("--show-secrets") ? inClear(value) : value,
                        ]),
                    ),
                );
            case "stack history":
                return "[]";
            case "stack rm":
                this.stacks.delete(name);
                return "";
            case "preview":
            case "up":
                return this.run(name, stack, args, signal);
            case "destroy":
                return this.destroy(stack);
            default:
                throw new Error(`the fake CLI has no ${args.join(" ")}`);
        }
    }

    /** Deletes the resources in the reverse order of their creation. */
    private destroy(stack: FakeStack): Answer {
        const state = new Map(stack.last?.state);
        for (const urn of [...state.keys()].reverse()) {
            if (this.failOn?.(urn) !== undefined) {
                stack.last = { ...stack.last!, state };
                throw failed("error: the update did not complete");
            }
            state.delete(urn);
        }
        delete stack.last;
        return "";
    }

    private async run(
        name: string,
        stack: FakeStack,
        args: string[],
        signal?: AbortSignal,
    ): Promise<string> {
        const preview = args[0] === "preview";
        const previous = stack.last;
        const result = await runProgram({
            config: stack.config,
            stack: name,
            preview,
            ...(previous && { previous }),
            ...(this.failOn && { failOn: this.failOn }),
        });
        if (!preview) {
            stack.last = result;
            await this.gate;
        }
        await send(optionOf(args, "--event-log")!, eventsOf(result, previous));
        if (result.exitCode !== 0 || signal?.aborted) {
            throw failed("error: the update did not complete");
        }
        return "";
    }
}

function optionOf(args: string[], option: string): string | undefined {
    const at = args.indexOf(option);
    return at === -1 ? undefined : args[at + 1];
}

function configIn(args: string[]): Record<string, string> {
    const pairs = args.filter((_, at) => ["--plaintext", "--secret"].includes(args[at - 1]!));
    return Object.fromEntries(
        pairs.map((pair) => [pair.slice(0, pair.indexOf("=")), pair.slice(pair.indexOf("=") + 1)]),
    );
}

/** The error that the Automation API makes of a command's output. */
function failed(stderr: string): Error {
    const { createCommandError } = errors as unknown as {
        createCommandError: (result: { stderr: string }) => Error;
    };
    return createCommandError({ stderr });
}

const inClear = (value: unknown): unknown =>
    JSON.parse(JSON.stringify(value), (_, part: unknown) =>
        typeof part === "object" && part !== null && "secret" in part ? part.secret : part,
    );

/** A state in the form of `stack export --show-secrets`. */
const checkpointOf = (last: RunResult | undefined) => ({
    resources: [...(last?.state.values() ?? [])].map(
        ({ type, urn, checkedInputs, outputs, dependencies }) => ({
            dependencies,
            type,
            urn,
            inputs: stored(checkedInputs),
            outputs: stored(outputs),
        }),
    ),
});

function stored(value: Value): unknown {
    if (value instanceof Secret) {
        return {
            [SIGNATURE_KEY]: SECRET_SIGNATURE,
            plaintext: JSON.stringify(stored(value.value)),
        };
    }
    if (Array.isArray(value)) {
        return value.map(stored);
    }
    return isMap(value)
        ? Object.fromEntries(Object.entries(value).map(([key, each]) => [key, stored(each)]))
        : value;
}

type StepMetadata = NonNullable<EngineEvent["resourcePreEvent"]>["metadata"];

/** The events that the engine would have sent for a run. */
function eventsOf(result: RunResult, previous: RunResult | undefined): Partial<EngineEvent>[] {
    const planning = result.preview;
    const steps = result.resources.map((next): StepMetadata => {
        const old = previous?.state.get(next.urn);
        const state = (of: Registration) =>
            ({ inputs: stored(of.checkedInputs), outputs: stored(of.outputs) }) as never;
        const same = old !== undefined && sameValue(old.checkedInputs, next.checkedInputs);
        return {
            op: old === undefined ? "create" : same ? "same" : "update",
            urn: next.urn,
            type: next.type,
            provider: "",
            ...(old && { old: state(old) }),
            new: state(next),
        };
    });
    const resourceChanges: Record<string, number> = {};
    for (const { op } of steps) {
        resourceChanges[op] = (resourceChanges[op] ?? 0) + 1;
    }
    return [
        ...steps.flatMap((metadata): Partial<EngineEvent>[] => [
            { resourcePreEvent: { metadata, planning } },
            { resOutputsEvent: { metadata, planning } },
        ]),
        ...result.messages.map(({ severity, text, urn }) => ({
            diagnosticEvent: { severity, message: `${text}\n`, urn, color: "never" },
        })),
        {
            summaryEvent: {
                maybeCorrupt: false,
                durationSeconds: 0,
                resourceChanges: resourceChanges,
                policyPacks: {},
            },
        },
    ];
}

/** Sends events to the address where the Automation API listens: tcp://HOST:PORT. */
async function send(log: string, events: readonly Partial<EngineEvent>[]): Promise<void> {
    const address = log.replace("tcp://", "");
    const client = new eventsService.EventsClient(address, credentials.createInsecure());
    await new Promise<void>((resolve, reject) => {
        const stream = client.streamEvents((error) => {
            if (error) {
                reject(error);
            } else {
                resolve();
            }
        });
        for (const event of events) {
            const request = new eventsProto.EventRequest();
            request.setEvent(JSON.stringify(event));
            stream.write(request);
        }
        stream.end();
    });
    client.close();
}
