// Runs lists in two lanes. Tests on pods mostly wait, so the other lists use the processors meanwhile, at a low priority.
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
    const onPods = due.filter(({ isOnPods }) => isOnPods);
    const lane = async (own: typeof due, more: Manner) => {
        const outcomes: ListOutcome[] = [];
        for (const { name, files } of own) {
            const began = Date.now();
            const found = await step(name, () => vitest(files, { ...manner, ...more }));
            outcomes.push({ name, seconds: (Date.now() - began) / 1000, files: found });
        }
        return outcomes;
    };
    const lanes = await Promise.all([
        lane(
            due.filter(({ isOnPods }) => !isOnPods),
            onPods.length > 0 ? { workers: 1, isLowPriority: true } : {},
        ),
        lane(onPods, { workers: 1 }),
    ]);
    return lanes.flat();
}
