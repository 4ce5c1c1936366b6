// A small model checker. It visits every state that a model reaches within a number of moves, and walks at random beyond that.
import { IS_LONG, IS_SOAK } from "../../harness/depth.js";
import type { History } from "../driver/history.js";
import type { Scenario } from "../driver/simulation.js";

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

export const NO_WAY_BACK = "no way back to all members online";

/** A scenario for a file that exports its model. */
type Search<World> = Scenario<{ readonly MODEL: Model<World> }>;

/** The moves that a search adds at this depth of the run. Each one makes it three to six times as long. */
export const MORE_MOVES = IS_SOAK ? 1 : IS_LONG ? 0 : -2;

interface Visit<World> {
    readonly world: World;
    readonly faults: number;
    readonly by?: { readonly name: string; readonly from: Visit<World> };
}

class Checker<World> {
    /** Worlds from which healing ends with a whole cluster. */
    private readonly healing = new Set<string>();

    public constructor(
        private readonly model: Model<World>,
        private readonly history: History,
    ) {}

    public after(from: Visit<World>, { name, isFault, make }: Move<World>): Visit<World> {
        const world = this.model.copy(from.world);
        make(world);
        return { world, faults: from.faults + Number(isFault ?? false), by: { name, from } };
    }

    /** Reports a broken promise with the moves that lead there. */
    public keepsPromises(visit: Visit<World>): boolean {
        const promise = this.model.broken(visit.world) ?? this.afterHealing(visit.world);
        if (promise === undefined) return true;
        const moves: string[] = [];
        for (let at = visit; at.by; at = at.by.from) moves.unshift(at.by.name);
        for (const move of moves) this.history.note(move);
        this.history.fail(promise);
        return false;
    }

    /** Healing has no choices, so it never ends if a world comes a second time. */
    private afterHealing(from: World): string | undefined {
        const { model } = this;
        const world = model.copy(from);
        const passed = new Set<string>();
        for (;;) {
            model.heal(world);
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

/**
 * Visits all worlds within `depth` moves, of which at most `faults` are faults. A decision is a move, and so is each of its steps.
 * A finding has the fewest possible moves.
 */
export const exhaust = <World>(
    start: World,
    limit: { readonly depth: number; readonly faults: number },
): Search<World> => ({
    histories: "exhaustive",
    reaches: { states: 1000 },
    run: ({ MODEL: model }, history) => {
        const checker = new Checker(model, history);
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
                    if (!checker.keepsPromises(reached)) return;
                    next.push(reached);
                }
            }
            level = next;
        }
        history.count("states", seen.size);
    },
});

/** The moves of a walk, and the share of faults among them. With more faults, the agents would seldom get anywhere. */
const WALK = { moves: 100, faults: 0.2 };

/** Each history is a random walk. */
export const wander = <World>(start: World, histories: number): Search<World> => ({
    histories,
    run: ({ MODEL: model }, history) => {
        const checker = new Checker(model, history);
        let visit: Visit<World> = { world: start, faults: 0 };
        for (let made = 0; made < WALK.moves; made++) {
            const all = model.moves(visit.world);
            const isFault = history.random.chance(WALK.faults);
            const ofKind = all.filter((move) => (move.isFault ?? false) === isFault);
            visit = checker.after(visit, history.random.oneOf(ofKind.length > 0 ? ofKind : all)!);
            if (!checker.keepsPromises(visit)) return;
        }
        history.count("faults", visit.faults);
    },
});
