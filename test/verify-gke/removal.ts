// Removes everything that a run created, whatever state it was left in, including what a destroyed stack keeps.
import { existsSync, readFileSync, rmSync } from "node:fs";
import type { Result, Stack, StackState, StateResource } from "../harness/pods/stack.js";
import type { Remedy } from "../verify/verification.js";
import { openStack } from "../verify/workspace.js";
import type { GoogleCloud } from "./cloud.js";
import { keptFileOf } from "./place.js";

type Report = (line: string) => void;

/** Whether a resource must be deleted on Google Cloud. All others are deleted with the Kubernetes cluster. */
const isOfGoogle = ({ type, custom }: StateResource): boolean =>
    !custom || type.startsWith("gcp:") || type.startsWith("pulumi:providers:gcp");

/** Whether a destroyed stack has kept this resource on Google Cloud, or the kept resources depend on it in the state. */
const isKept = (resource: StateResource): boolean =>
    isOfGoogle(resource) && (resource.retainOnDelete === true || !resource.type.startsWith("gcp:"));

/** A state with some of the resources. None of them is protected or kept any longer. */
function only(state: StackState, isWanted: (resource: StateResource) => boolean): StackState {
    const wanted = (state.deployment.resources ?? []).filter(isWanted);
    const urns = new Set(wanted.map(({ urn }) => urn));
    const known = (all: readonly string[] = []) => all.filter((urn) => urns.has(urn));
    const resources = wanted.map(({ parent, deletedWith, propertyDependencies, ...rest }) => ({
        ...rest,
        ...(parent !== undefined && urns.has(parent) && { parent }),
        ...(deletedWith !== undefined && urns.has(deletedWith) && { deletedWith }),
        dependencies: known(rest.dependencies),
        propertyDependencies: Object.fromEntries(
            Object.entries(propertyDependencies ?? {}).map(([name, all]) => [name, known(all)]),
        ),
        protect: false,
        retainOnDelete: false,
    }));
    // A resource that was being created when a run was killed is in no state. The search for leftovers finds it.
    const deployment = { ...state.deployment, resources, pending_operations: [] };
    return { ...state, deployment };
}

const isEmpty = ({ deployment }: StackState): boolean => (deployment.resources ?? []).length === 0;

/** The end of the CLI's output, where its errors are. */
const lastWords = ({ output }: Result): string => output.trim().split("\n").slice(-25).join("\n");

async function destroyAll(stack: Stack, report: Report): Promise<void> {
    const state = await stack.state();
    if (isEmpty(state)) return;
    await stack.replaceState(only(state, () => true));
    const first = await stack.destroy();
    if (first.exitCode === 0) return;
    // The usual cause is a Kubernetes cluster that no longer answers, or never did.
    report(
        `Not everything could be removed in order:\n${lastWords(first)}\nTrying again without Kubernetes:`,
    );
    await stack.replaceState(only(await stack.state(), isOfGoogle));
    const second = await stack.destroy("--refresh");
    if (second.exitCode !== 0) report(lastWords(second));
}

/** Removes the disks and passwords that a destroyed stack has kept, if no new stack has adopted them. */
async function destroyKept(cloud: GoogleCloud, stack: Stack, report: Report): Promise<void> {
    const file = keptFileOf(cloud);
    if (!existsSync(file) || !isEmpty(await stack.state())) return;
    const kept = JSON.parse(readFileSync(file, "utf8")) as StackState;
    await stack.replaceState(only(kept, isKept));
    const result = await stack.destroy("--refresh");
    if (result.exitCode === 0) rmSync(file);
    else report(lastWords(result));
}

/** Whether an earlier run left known resources. */
export async function isLeftBehind(cloud: GoogleCloud): Promise<boolean> {
    return existsSync(keptFileOf(cloud)) || !isEmpty(await (await openStack(cloud)).state());
}

/** Removes everything. Resolves to what is still there. */
export async function removeAll(cloud: GoogleCloud, report: Report): Promise<Remedy[]> {
    const stack = await openStack(cloud);
    await destroyAll(stack, report);
    await destroyKept(cloud, stack, report);
    const isKnown = !isEmpty(await stack.state());
    if (!isKnown) await stack.remove();
    return cloud.leftovers();
}
