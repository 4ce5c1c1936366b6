// The result of a program's run: its registrations, its messages and the state of its stack.

import type { PropertyMap, UNKNOWN, Value } from "./values.js";

/** The hooks that are bound to a resource, by the moment at which the engine calls them. */
export type HookMoment =
    | "beforeCreate"
    | "afterCreate"
    | "beforeUpdate"
    | "afterUpdate"
    | "beforeDelete"
    | "afterDelete";

export interface CustomTimeouts {
    create?: string;
    update?: string;
    delete?: string;
    read?: string;
}

/** One resource as the program registered it, with the engine's results. */
export interface Registration {
    urn: string;
    type: string;
    name: string;
    /** As the program gave them. */
    inputs: PropertyMap;
    /** As the state has them: after `ignoreChanges`, and for custom resources with generated names. */
    checkedInputs: PropertyMap;
    /** The outputs that the program received. For a component: the values that it passed to `registerOutputs`. */
    outputs: PropertyMap;
    /** URN of the parent; "" for the stack itself. */
    parent: string;
    /** URNs of all explicit and implicit dependencies. */
    dependencies: string[];
    /** The URNs that each input depends on. */
    propertyDependencies: Record<string, string[]>;
    /** The resource's own value, or the parent's. */
    protect: boolean;
    ignoreChanges: string[];
    customTimeouts: CustomTimeouts;
    /** Undefined: the provider decides. */
    deleteBeforeReplace: boolean | undefined;
    retainOnDelete: boolean;
    /** URN; "" if it is not set. */
    deletedWith: string;
    /** URNs. */
    replaceWith: string[];
    replaceOnChanges: string[];
    replacementTrigger: Value | undefined;
    additionalSecretOutputs: string[];
    hideDiffs: string[];
    /** `URN::ID` of an explicit provider, possibly from the parent; "" for the default provider. */
    provider: string;
    /** `URN::ID` for each package: the providers that a component passes to its children. */
    providers: Record<string, string>;
    version: string;
    hooks: Partial<Record<HookMoment, string[]>>;
    custom: boolean;
    /** False for a resource that is only read (`get`). */
    managed: boolean;
    /** "" for components, and in previews for new resources. */
    id: string;
    importId: string;
    /** How often the resource has been replaced; a generated name or value changes with it. */
    generation: number;
    /** The resource exists but never became ready; the next update tries again. */
    initError: string | undefined;
}

export type Severity = "info" | "warning" | "error";

/** A diagnostic message of the program or the engine. `urn` is "" if the message is about no resource. */
export interface Message {
    severity: Severity;
    text: string;
    urn: string;
}

export interface InvokeCall {
    token: string;
    args: PropertyMap;
    provider: string;
    result: PropertyMap;
}

/** The engine's operation on a resource. */
export type Operation = "create" | "update" | "replace" | "delete" | "same" | "read";

/** A step of the engine. A replacement consists of a creation and a deletion, in either order. */
export interface Step {
    urn: string;
    step: Operation | "create-replacement" | "delete-replaced";
}

/** A stack output; secrets are `{ secret: value }`. */
export type StackOutput =
    | null
    | boolean
    | number
    | string
    | typeof UNKNOWN
    | StackOutput[]
    | { [key: string]: StackOutput };

/** The report of the program's process when it ends. */
export interface ProcessReport {
    loadedFiles: readonly string[];
    /** Processor time, in milliseconds. */
    cpu: number;
    /** The peak of its memory, in MiB. */
    memory: number;
}

export interface RunResult {
    /** 0 if the program and every step succeeded, 255 if a step failed, otherwise the program's own exit code. */
    exitCode: number;
    preview: boolean;
    stack: string;
    project: string;
    config: Record<string, string>;
    messages: Message[];
    stdout: string;
    stderr: string;
    /** Undefined without the option `report`. */
    process: ProcessReport | undefined;
    /** In the order in which the program registered them. */
    resources: Registration[];
    outputs: Record<string, StackOutput>;
    invokes: InvokeCall[];
    /** In the order in which they were taken (previews: planned). */
    steps: Step[];
    /**
     * The stack's state after the run: the registered resources, and those of the previous state that the run has not deleted. A preview
     * changes nothing.
     */
    state: ReadonlyMap<string, Registration>;
    /** Wall-clock time of the run, in milliseconds. */
    duration: number;
}
