// What a component's name and its argument `kubernetes` must have in common with the specification.

import { SpecError } from "../specification/problems";
import { Refusal } from "../specification/refusal";
import { homeOf } from "../plan/topology";
import type { AcceptedSpec } from "./accept";

/** A job's name is a label of its pods. Pulumi adds 9 characters to the name of the resource. */
const MAX_JOB_NAME = 63 - 9;

/** The longest ending that a job adds to the component's name. */
export function longestJobEnding({ spec, plan }: Pick<AcceptedSpec, "spec" | "plan">): number {
    const members = spec.storage.driver === "local" ? plan.members : [];
    const directories = members.map(({ name }) => `${name.slice(spec.name.length)}-directory`);
    return Math.max(...["-membership-upgrade", ...directories].map(({ length }) => length));
}

/** @throws Refusal if Kubernetes would refuse the names of the jobs, which begin with the component's. */
export function checkComponentName(component: string, accepted: AcceptedSpec): void {
    const most = MAX_JOB_NAME - longestJobEnding(accepted);
    if (/^[a-z0-9][-a-z0-9]*$/.test(component) && component.length <= most) return;
    throw new Refusal(
        `${component}: the names of Kubernetes jobs begin with the component's name. So it must have at most ${most} lower-case letters, digits and '-'. ` +
            "Choose another name; if the stack has the component already, keep the old one as an alias.",
    );
}

/**
 * Checks the zones of a platform that has a Kubernetes cluster for each. Its first zone by name must be the one with the cluster record.
 *
 * @throws SpecError if Pulumi would create the database's objects in another Kubernetes cluster than the specification means.
 */
export function checkClusters(zones: readonly string[] | undefined, accepted: AcceptedSpec): void {
    const reason = whyNotOn(zones, accepted);
    if (reason === undefined) return;
    throw new SpecError(
        [{ path: "layout", value: accepted.spec.layout, reason }],
        accepted.wording,
    );
}

function whyNotOn(zones: readonly string[] | undefined, { spec }: AcceptedSpec) {
    const home = homeOf(spec);
    if (home === undefined) {
        return zones && "needs one Kubernetes cluster: use existingPlatform, not existingPlatforms";
    }
    if (!zones && spec.zones.length === 1) return undefined;
    const missing = spec.zones.filter((zone) => !zones?.includes(zone));
    if (missing.length > 0) {
        return `needs a Kubernetes cluster for each zone, and there is none for ${missing.join(", ")}: set \`kubernetes\` to the result of existingPlatforms`;
    }
    const earlier = zones!.filter((zone) => zone < home);
    return earlier.length === 0
        ? undefined
        : `keeps the cluster record in zone ${home}, and the platform begins with zone ${earlier.join(", ")}: give this database an existingPlatforms with only its own zones`;
}
