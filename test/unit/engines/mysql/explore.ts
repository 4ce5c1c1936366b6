// A small model checker. It visits every state that a model reaches within a number of moves, and walks at random beyond that.
import * as fc from "fast-check";

export interface Move<World> {
    readonly name: string;
    readonly isFault?: boolean;
    /** Changes a copy of the world. */
    readonly make: (world: World) => void;
}

export interface Model<World> {
    /** A copy that {@link Move.make} may change. */
    copy(world: World): World;
    /** A text that is the same for equal worlds only. */
    key(world: World): string;
    moves(world: World): Move<World>[];
    /** The promise that this world breaks. */
    broken(world: World): string | undefined;
    /** Ends all faults, and lets every server and agent act once. */
    heal(world: World): void;
    isWhole(world: World): boolean;
}

export interface Result {
    readonly states: number;
    /** Moves and rounds of healing. */
    readonly steps: number;
    /** The broken promise, and the moves that lead there. */
    readonly found?: { readonly promise: string; readonly moves: readonly string[] };
}

export const NO_WAY_BACK = "no way back to all members online";

interface Visit<World> {
    readonly world: World;
    readonly faults: number;
    readonly by?: { readonly name: string; readonly from: Visit<World> };
}

class Checker<World> {
    public steps = 0;
    /** Worlds from which healing ends with a whole cluster. */
    private readonly healing = new Set<string>();

    public constructor(private readonly model: Model<World>) {}

    public after(from: Visit<World>, { name, isFault, make }: Move<World>): Visit<World> {
        const world = this.model.copy(from.world);
        make(world);
        this.steps++;
        return { world, faults: from.faults + Number(isFault ?? false), by: { name, from } };
    }

    public judge(visit: Visit<World>): Result["found"] {
        const promise = this.model.broken(visit.world) ?? this.afterHealing(visit.world);
        if (promise === undefined) return undefined;
        const moves: string[] = [];
        for (let at = visit; at.by; at = at.by.from) moves.unshift(at.by.name);
        return { promise, moves };
    }

    /** Healing has no choices, so it never ends if a world comes a second time. */
    private afterHealing(from: World): string | undefined {
        const { model } = this;
        const world = model.copy(from);
        const passed = new Set<string>();
        for (;;) {
            model.heal(world);
            this.steps++;
            const key = model.key(world);
            if (this.healing.has(key)) break;
            const promise = passed.has(key) ? NO_WAY_BACK : model.broken(world);
            if (promise !== undefined) return promise;
            passed.add(key);
            if (model.isWhole(world)) break;
        }
        for (const key of passed) this.healing.add(key);
        return undefined;
    }
}

/** Visits all worlds within `depth` moves, of which at most `faults` are faults. A finding has the fewest possible moves. */
export function exhaust<World>(
    model: Model<World>,
    start: World,
    limit: { readonly depth: number; readonly faults: number },
): Result {
    const checker = new Checker(model);
    /** World -> the fewest faults that led there. */
    const seen = new Map([[model.key(start), 0]]);
    let level: Visit<World>[] = [{ world: start, faults: 0 }];
    for (let depth = 0; depth < limit.depth; depth++) {
        const next: Visit<World>[] = [];
        for (const visit of level) {
            for (const move of model.moves(visit.world)) {
                if (move.isFault && visit.faults === limit.faults) continue;
                const reached = checker.after(visit, move);
                const key = model.key(reached.world);
                if ((seen.get(key) ?? Infinity) <= reached.faults) continue;
                seen.set(key, reached.faults);
                const found = checker.judge(reached);
                if (found) return { states: seen.size, steps: checker.steps, found };
                next.push(reached);
            }
        }
        level = next;
    }
    return { states: seen.size, steps: checker.steps };
}

/** One move in this many is a fault. With more, the agents would seldom get anywhere. */
const FAULT_EVERY = 5;

/** Makes random walks. The same seed gives the same walks. */
export async function wander<World>(
    model: Model<World>,
    start: World,
    { walks, length, seed }: Readonly<Record<"walks" | "length" | "seed", number>>,
): Promise<Result> {
    const checker = new Checker(model);
    const dice = fc.noBias(fc.array(fc.nat(), { minLength: length, maxLength: length }));
    for (const throws of await fc.sample(dice, { seed, numRuns: walks })) {
        let visit: Visit<World> = { world: start, faults: 0 };
        for (const number of throws) {
            const all = model.moves(visit.world);
            const isFault = number % FAULT_EVERY === 0;
            const ofKind = all.filter((move) => (move.isFault ?? false) === isFault);
            const moves = ofKind.length > 0 ? ofKind : all;
            visit = checker.after(visit, moves[Math.floor(number / FAULT_EVERY) % moves.length]!);
            const found = checker.judge(visit);
            if (found) return { states: 0, steps: checker.steps, found };
        }
    }
    return { states: walks * length, steps: checker.steps };
}
