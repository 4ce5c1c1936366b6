// The announcement of a run: what it will create, check and cost. The user sees it before being asked.
import { cloudOf, type Trial } from "./trial.js";
import { HOURS, mostPriceOf } from "./price.js";
import { promisesOf } from "../verify/promises.js";
import { LIST, NAME } from "./cloud.js";

/** The zones whose prices are shown for the stand-in, which has no prices. */
const PRICED = ["europe-west1-b", "europe-west1-c", "europe-west1-d"];

const listed = (all: readonly string[]): string[] => all.map((each) => `  - ${each}`);

function price(trial: Trial): string[] {
    const isStandIn = trial.project === undefined;
    const most = mostPriceOf(isStandIn ? { ...trial, zones: PRICED } : trial);
    const lead = isStandIn
        ? "It costs nothing here. On Google Cloud, in europe-west1, it would cost"
        : "It costs";
    const atLeast = most.unknown.length > 0 ? " plus the parts without a price" : "";
    return [
        `${lead} at most ${most.hour.toFixed(2)} USD an hour${atLeast}: ${most.run.toFixed(2)} USD for ${HOURS} hours.`,
        `That is an estimate of the duration on Google Cloud, which was never measured. The prices are list prices on demand.`,
        ...most.unknown.map((reason) => `Without price: ${reason}`),
        `Paid by use, and not included: ${most.byUse.join("; ")}.`,
    ];
}

export async function announcement(trial: Trial): Promise<string> {
    const cloud = cloudOf(trial);
    const { title, scale } = cloud.subjectOf(trial.engine);
    const { checked, leftOut } = await promisesOf(LIST, trial);
    return [
        `The conformance tests on ${cloud.title}.`,
        "",
        `${title}, under the name ${NAME}, in ${trial.zones.join(", ")}: a network, a Kubernetes cluster, 3 to ${scale.out} members,`,
        `each with a disk, on machines of type ${trial.machine}, later ${trial.largerMachine}, and 3 machines for the system.`,
        "All of it is removed at the end, after a failure, and after Ctrl-C.",
        "",
        ...price(trial),
        "",
        "Checked, while a client in the cluster writes all the time:",
        ...listed(checked),
        ...(leftOut.length > 0 ? ["Left out:", ...listed(leftOut)] : []),
    ].join("\n");
}
