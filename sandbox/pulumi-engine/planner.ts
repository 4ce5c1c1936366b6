// The engine's decision on each registration, given the state after the previous run: create, update, replace or keep the resource, and
// delete it at the end if it is no longer registered. The rules are those of pulumi/pulumi pkg/resource/deploy (step_generator.go), but the
// code is our own.

import { createHash } from "node:crypto";
import { changesOf, isAnotherCluster, namespaceOf, type Change } from "./differences.js";
import { kindOf } from "./force-new.js";
import { urnName } from "../pulumi/urn.js";
import { gcpDeletesFirst, gcpNamed } from "./gcp/types.js";
import { resetAt, valueAt } from "./property-path.js";
import type { Operation, Registration } from "./registration.js";
import { isMap, sameValue, UNKNOWN, withoutSecrets } from "./values.js";
import type { PropertyMap, Value } from "./values.js";

const AUTONAMED = "pulumi.com/autonamed";

export interface Decision {
    operation: Exclude<Operation, "delete">;
    old: Registration | undefined;
    changes: Change[];
    /** For a replacement: delete the old resource first. Otherwise the new one is created first, and the old one is deleted at the end. */
    deleteBeforeReplace: boolean;
    /** The old resource was already deleted, together with a resource that it depends on. */
    alreadyDeleted: boolean;
    /** Dependents that must be deleted before the old resource, in the order of their deletion. */
    deletedFirst: Registration[];
    /** The reason for a replacement that no changed input of the resource causes. */
    because: string;
    /** Why the engine refuses the step; "" if it accepts it. */
    refusal: string;
}

/** A deletion at the end of the run. */
export interface Deletion {
    registration: Registration;
    step: "delete" | "delete-replaced";
}

/** The resources that must exist before this one is created, and that must not be deleted before this one. */
export function edgesOf(registration: Registration): string[] {
    const edges = [
        ...registration.dependencies,
        ...Object.values(registration.propertyDependencies).flat(),
        ...registration.replaceWith,
        registration.parent,
        registration.deletedWith,
        urnOfProvider(registration.provider),
    ];
    return [...new Set(edges)].filter((urn) => urn !== "" && urn !== registration.urn);
}

/** `URN::ID` -> URN. */
function urnOfProvider(reference: string): string {
    return reference === "" ? "" : reference.slice(0, reference.lastIndexOf("::"));
}

export class Planner {
    private readonly registered = new Map<string, Registration>();
    private readonly replaced = new Map<string, Registration>();
    /** URNs of old resources that are already deleted because of a replacement. */
    private readonly takenDown = new Set<string>();
    private readonly pendingDeletes: Registration[] = [];

    constructor(
        private readonly state: ReadonlyMap<string, Registration>,
        /** The stack configuration: `kubernetes:*` keys configure the default Kubernetes provider. */
        private readonly config: Readonly<Record<string, string>> = {},
    ) {}

    /** The inputs of the provider with this reference; those of the default provider for "". */
    providerInputs(reference: string, packageName: string): PropertyMap {
        const urn = urnOfProvider(reference);
        return (
            this.registered.get(urn)?.checkedInputs ?? this.providerInputsBefore(urn, packageName)
        );
    }

    private providerInputsBefore(urn: string, packageName: string): PropertyMap {
        if (urn !== "") {
            return this.state.get(urn)?.checkedInputs ?? {};
        }
        const prefix = `${packageName}:`;
        const keys = Object.entries(this.config).filter(([key]) => key.startsWith(prefix));
        return Object.fromEntries(keys.map(([key, value]) => [key.slice(prefix.length), value]));
    }

    /** Decides on a registration, and sets its checked inputs and its generation. */
    decide(registration: Registration): Decision {
        this.registered.set(registration.urn, registration);
        const old = this.state.get(registration.urn);
        const decision = this.decisionOn(registration, old);
        if (decision.operation === "replace" && old !== undefined) {
            registration.generation = old.generation + 1;
            registration.checkedInputs = this.checked(registration, undefined);
            this.replaced.set(registration.urn, old);
            if (registration.protect && old.protect && !decision.alreadyDeleted) {
                decision.refusal = protectedFromReplacement(registration.urn);
            }
            this.takeDown(decision, old);
        } else if (!registration.custom) {
            // The state keeps a component's arguments as the program gave them.
            registration.checkedInputs = registration.inputs;
        }
        return decision;
    }

    private decisionOn(registration: Registration, old: Registration | undefined): Decision {
        const decision: Decision = {
            operation: "same",
            old,
            changes: [],
            deleteBeforeReplace: registration.deleteBeforeReplace ?? false,
            alreadyDeleted: old !== undefined && this.takenDown.has(old.urn),
            deletedFirst: [],
            because: "",
            refusal: "",
        };
        if (!registration.managed) {
            return { ...decision, operation: "read" };
        }
        if (old?.managed !== true) {
            registration.checkedInputs = this.checked(registration, undefined);
            return { ...decision, operation: "create" };
        }
        registration.generation = old.generation;
        registration.checkedInputs = this.checked(registration, old);
        decision.changes = this.changes(registration, old, registration.checkedInputs);
        decision.because = this.outerReason(registration, old);
        if (decision.because !== "" || decision.changes.some((change) => change.replaces)) {
            const byProvider =
                decision.because === "" &&
                (keepsItsName(registration, old) || gcpDeletesFirst(registration));
            decision.deleteBeforeReplace =
                decision.alreadyDeleted || (registration.deleteBeforeReplace ?? byProvider);
            return { ...decision, operation: "replace" };
        }
        const changed = registration.custom
            ? decision.changes.length > 0 || old.initError !== undefined
            : !sameValue(old.checkedInputs, registration.checkedInputs);
        return { ...decision, operation: changed ? "update" : "same" };
    }

    /** The reason to replace a resource that no changed input replaces; "" if there is none. */
    private outerReason(registration: Registration, old: Registration): string {
        if (this.takenDown.has(old.urn)) {
            return "a resource that it depends on is recreated";
        }
        if (triggered(old.replacementTrigger, registration.replacementTrigger)) {
            return "its replacement trigger changed";
        }
        const partner = registration.replaceWith.find((urn) => this.replaced.has(urn));
        if (partner !== undefined) {
            return `it is replaced with ${urnName(partner)}`;
        }
        if (this.replaced.has(registration.deletedWith)) {
            return `it is deleted with ${urnName(registration.deletedWith)}`;
        }
        if (registration.custom !== old.custom) {
            return "it became a component, or is no longer one";
        }
        if (registration.type === "pulumi:providers:kubernetes") {
            return isAnotherCluster(old.checkedInputs, registration.checkedInputs)
                ? "it connects to another cluster"
                : "";
        }
        return this.providerReason(registration, old);
    }

    private providerReason(registration: Registration, old: Registration): string {
        const packageName = registration.type.split(":")[0]!;
        if (registration.provider === old.provider || packageName !== "kubernetes") {
            return "";
        }
        const former = urnOfProvider(old.provider);
        const before = this.providerInputsBefore(former, packageName);
        const now = this.providerInputs(registration.provider, packageName);
        return isAnotherCluster(before, now) ? "its provider connects to another cluster" : "";
    }

    private changes(registration: Registration, old: Registration, next: PropertyMap): Change[] {
        const { provider, type } = registration;
        const providerInputs = this.providerInputs(provider, type.split(":")[0]!);
        return changesOf(registration, old.checkedInputs, next, providerInputs);
    }

    /** The inputs after the provider's `Check`: ignored changes are reset, and the object has a name. */
    private checked(registration: Registration, old: Registration | undefined): PropertyMap {
        const inputs =
            old === undefined
                ? registration.inputs
                : resetAt(registration.inputs, old.checkedInputs, registration.ignoreChanges);
        const kind = kindOf(registration.type);
        if (!registration.custom) {
            return inputs;
        }
        if (kind === undefined) {
            return gcpNamed(registration, inputs, old, hashOf(registration));
        }
        const given = valueAt(inputs, "metadata");
        const metadata: PropertyMap = isMap(given) ? { ...given } : {};
        if (given === UNKNOWN) {
            return inputs;
        }
        const namespace = namespaceOf(
            kind,
            inputs,
            this.providerInputs(registration.provider, "kubernetes"),
        );
        if (namespace !== undefined) {
            metadata["namespace"] = namespace;
        }
        this.nameObject(registration, metadata, old);
        return { ...inputs, metadata };
    }

    /** Generates a name for an object without one. An existing object keeps its generated name. */
    private nameObject(
        registration: Registration,
        metadata: PropertyMap,
        old: Registration | undefined,
    ): void {
        if (metadata["name"] !== undefined || metadata["generateName"] !== undefined) {
            return;
        }
        const before = old === undefined ? undefined : old.checkedInputs;
        if (before !== undefined && !isAutonamed(before)) {
            return;
        }
        metadata["name"] = valueAt(before, "metadata.name") ?? generatedName(registration);
        const annotations = metadata["annotations"];
        metadata["annotations"] = {
            ...(isMap(annotations) ? annotations : {}),
            [AUTONAMED]: "true",
        };
    }

    private takeDown(decision: Decision, old: Registration): void {
        if (decision.alreadyDeleted) {
            return;
        }
        if (!decision.deleteBeforeReplace) {
            this.pendingDeletes.push(old);
            return;
        }
        decision.deletedFirst = this.dependentsTakenDownWith(old).reverse();
        for (const dependent of [...decision.deletedFirst, old]) {
            this.takenDown.add(dependent.urn);
        }
        const blocked = decision.deletedFirst.find((dependent) => dependent.protect);
        if (blocked !== undefined && decision.refusal === "") {
            decision.refusal = protectedFromReplacement(blocked.urn);
        }
    }

    /**
     * The resources that must be deleted before one that is deleted before its replacement: those that use it as their provider, those that
     * are deleted with it, and those that its change would replace. In dependency order.
     */
    private dependentsTakenDownWith(root: Registration): Registration[] {
        const down = new Set([root.urn]);
        const dependents: Registration[] = [];
        for (const resource of this.state.values()) {
            const settled = this.registered.has(resource.urn) || this.takenDown.has(resource.urn);
            if (!settled && resource.managed && this.goesDownWith(resource, down)) {
                down.add(resource.urn);
                dependents.push(resource);
            }
        }
        return dependents;
    }

    private goesDownWith(resource: Registration, down: ReadonlySet<string>): boolean {
        if ([resource.deletedWith, ...resource.replaceWith].some((urn) => down.has(urn))) {
            return true;
        }
        if (!resource.custom) {
            return false;
        }
        if (down.has(urnOfProvider(resource.provider))) {
            return true;
        }
        const dependent = Object.entries(resource.propertyDependencies)
            .filter(([, urns]) => urns.some((urn) => down.has(urn)))
            .map(([key]): [string, Value] => [key, UNKNOWN]);
        const next = { ...resource.checkedInputs, ...Object.fromEntries(dependent) };
        return this.changes(resource, resource, next).some((change) => change.replaces);
    }

    /** The deletions at the end of the run, in their order. */
    deletions(): Deletion[] {
        const gone = [...this.state.values()].filter(
            (old) => !this.registered.has(old.urn) && !this.takenDown.has(old.urn) && old.managed,
        );
        const steps = new Map<string, Deletion>();
        for (const registration of gone) {
            steps.set(registration.urn, { registration, step: "delete" });
        }
        for (const registration of this.pendingDeletes) {
            steps.set(registration.urn, { registration, step: "delete-replaced" });
        }
        return inDeletionOrder([...steps.values()].map((deletion) => deletion.registration)).map(
            (registration) => steps.get(registration.urn)!,
        );
    }
}

/**
 * Sorts dependents before the resources that they depend on, in the same waves as the engine. Each resource is deleted as late as possible.
 * So disks, which depend on nothing, are deleted after all resources that used one of them.
 */
function inDeletionOrder(registrations: readonly Registration[]): Registration[] {
    let left = [...registrations];
    const waves: Registration[][] = [];
    while (left.length > 0) {
        const urns = new Set(left.map(({ urn }) => urn));
        const wave = left.filter((resource) => !edgesOf(resource).some((urn) => urns.has(urn)));
        if (wave.length === 0) {
            throw new Error(`a cycle of dependencies: ${[...urns].join(", ")}`);
        }
        waves.push(wave);
        left = left.filter((resource) => !wave.includes(resource));
    }
    return waves.flat().reverse();
}

/** Deterministic stand-in for a random suffix; it changes when the resource is replaced. */
export function hashOf(registration: Registration, salt = ""): string {
    return createHash("sha256")
        .update(`${registration.urn} ${registration.generation} ${salt}`)
        .digest("hex");
}

function generatedName(registration: Registration): string {
    return `${registration.name}-${hashOf(registration).slice(0, 8)}`;
}

function isAutonamed(inputs: PropertyMap): boolean {
    return valueAt(inputs, ["metadata", "annotations", AUTONAMED]) === "true";
}

/**
 * True if the replacement of a Kubernetes object has the same name and namespace, so that the provider must delete the old object first.
 */
function keepsItsName(registration: Registration, old: Registration): boolean {
    const [before, now] = [old.checkedInputs, registration.checkedInputs];
    return (
        kindOf(registration.type) !== undefined &&
        !isAutonamed(now) &&
        typeof valueAt(now, "metadata.name") === "string" &&
        ["metadata.name", "metadata.namespace"].every((path) =>
            sameValue(valueAt(before, path), valueAt(now, path)),
        )
    );
}

function triggered(before: Value | undefined, now: Value | undefined): boolean {
    if (before === undefined || before === null || now === undefined || now === null) {
        return false;
    }
    return now === UNKNOWN || !sameValue(withoutSecrets(before), withoutSecrets(now));
}

function protectedFromReplacement(urn: string): string {
    return (
        `unable to replace resource "${urn}" as it is currently marked for protection: ` +
        "remove `protect` from it and run an update first"
    );
}
