// Runs lists in two lanes. A list needs about one processor, and each lane has a sandbox of its own.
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
    const isAlone = due.length === 1;
    const waiting = new Set(due);
    const outcomes = new Map<string, ListOutcome>();
    async function lane(isSecond: boolean, order: typeof due): Promise<void> {
        for (const list of order) {
            if (!waiting.delete(list)) continue;
            const { name, files, isOnPods = false } = list;
            const began = Date.now();
            const sharing = {
                ...((isOnPods || !isAlone) && { workers: 1 }),
                isInTwin: isOnPods && isSecond,
            };
            const ran = await step(name, () => vitest(files, { ...manner, ...sharing }));
            outcomes.set(name, { name, seconds: (Date.now() - began) / 1000, files: ran });
        }
    }
    // The lanes work towards each other, so they end at about the same time.
    const anywhere = due.filter(({ needsRegistry }) => !needsRegistry);
    await Promise.all([
        lane(false, [
            ...due.filter(({ needsRegistry }) => needsRegistry),
            ...anywhere.toReversed(),
        ]),
        lane(true, anywhere),
    ]);
    return due.map(({ name }) => outcomes.get(name)!);
}
