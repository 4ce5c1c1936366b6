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
    const lanes = [...Map.groupBy(due, ({ lane }) => lane)];
    const outcomes = await Promise.all(
        lanes.map(async ([number, own]) => {
            const found: ListOutcome[] = [];
            for (const { name, files, isOnPods } of own) {
                const began = Date.now();
                const isAlone = lanes.length === 1;
                const sharing = {
                    ...((isOnPods ?? !isAlone) && { workers: 1 }),
                    isInTwin: isOnPods === true && number === 2 && !isAlone,
                };
                const ran = await step(name, () => vitest(files, { ...manner, ...sharing }));
                found.push({ name, seconds: (Date.now() - began) / 1000, files: ran });
            }
            return found;
        }),
    );
    const place = ({ name }: ListOutcome) => lists.findIndex((list) => list.name === name);
    return outcomes.flat().sort((one, other) => place(one) - place(other));
}
