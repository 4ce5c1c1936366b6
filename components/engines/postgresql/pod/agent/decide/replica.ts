// The decisions of a member while the record names another one as the primary.

import { isDeepStrictEqual } from "node:util";
import { without } from "../../../../../pod/record";
import { forkOf } from "../../leadership/history";
import { dependsOn, type Leadership, withElection } from "../../leadership/leadership";
import { cover } from "../../leadership/rules";
import { finalPosition, type Round } from "./seen";
import { enterTerm, leaveTerm, mark, type Step, write } from "./steps";

/** How long a primary may be silent. A shorter time would cause needless failovers, and no time can cause a loss. */
const SILENT_SECONDS = 4;

/** How long a member waits for the primary to do without its data. It then copies beside that data, which needs room for both. */
const RELEASE_SECONDS = 10;

const listing = (names: readonly string[], name: string, isListed: boolean) => [
    ...without(names, name),
    ...(isListed ? [name] : []),
];

export function follow(round: Round): Step[] {
    // The waits of both go on in each round.
    const steps = replicate(round);
    const suspicion = suspect(round);
    return suspicion ? [write(suspicion)] : steps;
}

/** The term ends only if the members that suspect the primary can elect another one. So a replica that is cut off disturbs nothing. */
function suspect(round: Round): Leadership | undefined {
    const { self, state, marker, isReleased, hearsPrimary, hasLasted } = round;
    const { leadership } = state;
    const canVote = (marker !== undefined || isReleased) && state.members.includes(self);
    const suspects = canVote && !hearsPrimary && hasLasted("silence", SILENT_SECONDS);
    const suspecting = listing(leadership.suspecting, self, suspects);
    const changed = { ...leadership, suspecting };
    if (suspects && cover(suspecting, leadership.rules)) return withElection(changed);
    return suspecting.length === leadership.suspecting.length ? undefined : changed;
}

function replicate(round: Round): Step[] {
    const { self, state, marker, server } = round;
    const { leadership } = state;
    const { primary, term, history, rebuilding } = leadership;
    if (!marker || round.wantsCopy) return rebuild(round);
    const isInTerm = isDeepStrictEqual(marker.history, history);
    if (isInTerm && server.is === "replica" && server.follows === term) {
        if (server.isStuck) return rebuild(round);
        if (!rebuilding.includes(self)) return [];
        return [write({ ...leadership, rebuilding: listing(rebuilding, self, false) })];
    }
    const connect: Step = { do: "follow", primary, term };
    if (isInTerm && server.is === "replica") return [connect];
    const position = finalPosition(round);
    if (!position) return leaveTerm(round);
    const fork = forkOf(position, history);
    return fork === undefined || position.end > fork
        ? rebuild(round, fork)
        : [...enterTerm(leadership), connect];
}

/**
 * The member says first that it needs new data. The primary then takes it out of its rule, if the other replicas can confirm without it.
 *
 * @param fork the position to which it can be rewound. Default: it is copied.
 */
function rebuild(round: Round, fork?: number): Step[] {
    const { self, state, marker, hearsPrimary, hasLasted } = round;
    const { leadership } = state;
    const { primary, term, history, rebuilding } = leadership;
    if (!rebuilding.includes(self))
        return [write({ ...leadership, rebuilding: listing(rebuilding, self, true) })];
    if (!hearsPrimary) return [];
    const rebuilt = { history, isPrimary: false };
    const copy: Step = { do: "copy", primary, term, marker: rebuilt };
    if (!marker) return [{ do: "stop" }, copy];
    if (dependsOn(leadership, self))
        return hasLasted("needed", RELEASE_SECONDS) ? [{ do: "stop" }, copy] : [];
    const inPlace: Step[] =
        fork === undefined ? [copy] : [{ do: "rewind", primary, term, fork }, mark(rebuilt)];
    return [{ do: "stop" }, { do: "release the data" }, ...inPlace];
}
