// The plan of an update: the comparison of two runs of the program, for each resource, with the rules of the engine and of the
// Kubernetes provider. As text, a plan is a golden file for review.

import { Planner, type Decision } from "./planner.js";
import type { Change } from "./differences.js";
import type { Operation, Registration, RunResult } from "./registration.js";
import { ROOT_STACK_TYPE } from "./urn.js";

export interface PlannedStep {
    urn: string;
    type: string;
    name: string;
    custom: boolean;
    operation: Operation;
    /** The changes of the inputs; empty for a resource that is created, deleted or left. */
    changes: Change[];
    /** For a replacement: the old resource is deleted before the new one is created. */
    deleteBeforeReplace: boolean;
    /** For a replacement that no input of the resource asks for: the reason. */
    because: string;
    /** Why the engine would refuse the step; "" if it accepts the step. */
    refusal: string;
}

/**
 * The steps from the state that `previous` left to the registrations of `next`: in the order of registration, and then the deletions in
 * their order. Without `previous`, everything is created.
 */
export function planBetween(previous: RunResult | undefined, next: RunResult): PlannedStep[] {
    if (next.exitCode !== 0) {
        const reasons = next.messages.filter((message) => message.severity === "error");
        throw new Error(
            `a failed run has no plan; it failed with:\n${reasons.map(({ text }) => text).join("\n")}`,
        );
    }
    const state = previous?.state ?? new Map<string, Registration>();
    const planner = new Planner(state, next.config);
    // The planner completes what it decides on; the run's own registrations stay as they are.
    const steps = next.resources.map((registration) => {
        const copy = { ...registration };
        return plannedStep(copy, planner.decide(copy));
    });
    const deletions = planner
        .deletions()
        .filter(({ step }) => step === "delete")
        .map(({ registration }) => deletionStep(registration));
    return [...steps, ...deletions];
}

function plannedStep(registration: Registration, decision: Decision): PlannedStep {
    const { urn, type, name, custom } = registration;
    const { operation, changes, deleteBeforeReplace, because, refusal } = decision;
    return {
        urn,
        type,
        name,
        custom,
        operation,
        changes,
        deleteBeforeReplace: operation === "replace" && deleteBeforeReplace,
        because,
        refusal,
    };
}

function deletionStep({ urn, type, name, custom, protect }: Registration): PlannedStep {
    return {
        urn,
        type,
        name,
        custom,
        operation: "delete",
        changes: [],
        deleteBeforeReplace: false,
        because: "",
        refusal: protect ? `${name} is protected` : "",
    };
}

/** The steps that do something, without the stack itself. */
export function effectiveSteps(plan: readonly PlannedStep[]): PlannedStep[] {
    return plan.filter(
        ({ operation, type }) =>
            operation !== "same" && operation !== "read" && type !== ROOT_STACK_TYPE,
    );
}

/** The sorted names of the resources with one operation, and of one type if it is given. */
export function namesOf(
    plan: readonly PlannedStep[],
    operation: Operation,
    type?: string,
): string[] {
    return plan
        .filter((step) => step.operation === operation && (type ?? step.type) === step.type)
        .map((step) => step.name)
        .sort();
}

const MARKS: Record<Operation, string> = {
    create: "+ ",
    update: "~ ",
    replace: "+-",
    delete: "- ",
    same: "  ",
    read: "> ",
};

/** One line for each step that does something, and one more for each change of an update or replacement. */
export function formatPlan(plan: readonly PlannedStep[]): string {
    const lines = effectiveSteps(plan).flatMap((step) => [
        formatStep(step),
        ...step.changes.map(formatChange),
    ]);
    return lines.map((line) => `${line}\n`).join("");
}

function formatStep(step: PlannedStep): string {
    const notes = [
        step.deleteBeforeReplace ? "deleted first" : "",
        step.because,
        step.refusal === "" ? "" : "refused",
    ].filter((note) => note !== "");
    const suffix = notes.length === 0 ? "" : ` (${notes.join("; ")})`;
    return `${MARKS[step.operation]} ${step.operation} ${step.type} ${step.name}${suffix}`;
}

function formatChange({ path, kind, replaces }: Change): string {
    return `       ${kind} ${path}${replaces ? " (replaces)" : ""}`;
}
