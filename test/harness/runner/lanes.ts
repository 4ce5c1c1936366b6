// Runs lists in two lanes. The second has the lists that only compute, at the lowest priority, and so takes the time in which the first
// waits. Two lanes of equal priority gain nothing on two processors: a sandbox with a database needs a third of them all the time.
import { filesOf, type List } from "../../lists.js";
import { type Manner, type Outcome, step, vitest } from "./outcome.js";

/** The result of a list, or of some of its files. */
export interface ListOutcome {
    readonly name: string;
    readonly seconds: number;
    readonly files: readonly Outcome[];
}

/** Runs the chosen files of each list. A failure ends no lane. */
export async function inLanes(
    lists: readonly List[],
    isChosen: (file: string, list: List) => boolean,
    manner: Manner,
): Promise<ListOutcome[]> {
    const due = lists
        .map((list) => ({ ...list, files: filesOf(list).filter((file) => isChosen(file, list)) }))
        .filter(({ files }) => files.length > 0);
    const outcomes = new Map<string, ListOutcome>();
    async function lane(own: typeof due): Promise<void> {
        for (const { name, files, isOnPods, isPatient } of own) {
            const began = Date.now();
            const sharing = { ...(isOnPods && { workers: 1 }), ...(isPatient && { yields: true }) };
            const ran = await step(name, () => vitest(files, { ...manner, ...sharing }));
            outcomes.set(name, { name, seconds: (Date.now() - began) / 1000, files: ran });
        }
    }
    const {
        patient = [],
        onPods = [],
        others = [],
    } = Object.groupBy(due, (list) =>
        list.isPatient ? "patient" : list.isOnPods ? "onPods" : "others",
    );
    await lane(others);
    await Promise.all([lane(onPods), lane(patient)]);
    return due.map(({ name }) => outcomes.get(name)!);
}
