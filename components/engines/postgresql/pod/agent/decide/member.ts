// One round of an agent's decisions, as a pure function. ../../leadership/README.md has the protocol.

import { termOf } from "../../leadership/history";
import { electionAmong, withVote } from "../../leadership/leadership";
import { lead } from "./primary";
import { follow } from "./replica";
import { finalPosition, type Memory, type Round, type Seen } from "./seen";
import { leaveTerm, type Step, write } from "./steps";

/** How long a primary goes on that reaches neither the API server nor its confirmers. It acknowledges nothing, but serves old reads. */
const ISOLATED_SECONDS = 6;

/** How long a suspected primary leaves the election to its replicas. It has the newest log, so its vote would elect it again. */
const YIELD_SECONDS = 4;

/** A disk that takes no part in the first election of a new record may have later terms. Their numbers must not be used again. */
const SKIPPED_TERMS = 1000;

export function decide(seen: Seen, before: Memory): { steps: Step[]; memory: Memory } {
    const memory = new Map<string, number>();
    const hasLasted = (condition: string, seconds: number) => {
        const key = `${condition} in term ${seen.state?.leadership.term ?? "unknown"}`;
        return seen.now - memory.getOrInsert(key, before.get(key) ?? seen.now) >= seconds;
    };
    const { state, server } = seen;
    if (state) return { steps: stepsOf({ ...seen, state, hasLasted }), memory };
    const isIsolated =
        server.is === "primary" && (server.followers ?? []).length < server.rule.needed;
    const mustStop = isIsolated && hasLasted("isolated", ISOLATED_SECONDS);
    return { steps: mustStop ? [{ do: "stop" }] : [], memory };
}

function stepsOf(round: Round): Step[] {
    const { self, marker, state } = round;
    const { leadership } = state;
    const term = termOf(marker?.history ?? []);
    // The record is new, or older than the disks. So it cannot say who has the acknowledged writes.
    if (term > leadership.term)
        return [write({ ...electionAmong(state.members, leadership), term: term + SKIPPED_TERMS })];
    if (leadership.votes) return vote(round);
    if (leadership.term === 0) return [];
    return leadership.primary === self ? lead(round) : follow(round);
}

function vote(round: Round): Step[] {
    const { self, state, hasLasted } = round;
    const { primary, suspecting, votes } = state.leadership;
    const yields = primary === self && suspecting.length > 0 && !hasLasted("vote", YIELD_SECONDS);
    const position = finalPosition(round);
    const mayVote = state.members.includes(self) && !(self in votes!) && !yields;
    return position && mayVote ? [write(withVote(state, self, position))] : leaveTerm(round);
}
