// The decisions of the member that the record names as the primary.

import { union } from "../../../../../pod/record";
import { compare, positionIn, termOf } from "../../leadership/history";
import { nextTerm, staying, withElection } from "../../leadership/leadership";
import { type CommitRule, isSameRule, neededAmong, withRule } from "../../leadership/rules";
import { finalPosition, type Marker, type Primary, type Round } from "./seen";
import { enterTerm, leaveTerm, mark, type Step, write } from "./steps";

/** How long commits wait for a replica before a primary with the durability `preferred` goes on alone. */
const ALONE_SECONDS = 4;

/** How long a stopped primary waits for its successor to replay the last WAL. An election follows then. */
const HANDOVER_SECONDS = 2;

/** How long a server may take to answer as a primary. It then starts as a replica: a killed agent may have left its promotion half done. */
const START_SECONDS = 30;

export function lead(round: Round): Step[] {
    const { marker, server, state } = round;
    const { leadership } = state;
    const { term } = leadership;
    if (!marker) return [write(withElection(leadership))];
    if (server.is === "primary" && server.term === term) return serve(round, marker, server);
    const become: Step = { do: "lead", term, rule: leadership.rules.at(-1)! };
    if (server.is === "stopped" && termOf(marker.history) === term) {
        if (marker.isPrimary) return [become];
        if (server.lastRecord !== undefined) return handOver(round, server.lastRecord);
    }
    const position = finalPosition(round);
    if (!position) return leaveTerm(round);
    // Otherwise it has led in this term and stopped, or its data is not what was elected.
    const elected = positionIn(leadership.history, leadership.history.at(-1)!.start);
    if (compare(position, elected) !== 0) return [write(withElection(leadership))];
    return [...enterTerm(leadership), become];
}

/** A rule enters the record before it is enforced. The earlier ones leave the record when its confirmers have all their writes. */
function serve(round: Round, marker: Marker, { followers, rule: given }: Primary): Step[] {
    const { leadership, successor } = round.state;
    if (!followers)
        return round.hasLasted("start", START_SECONDS) ? [write(withElection(leadership))] : [];
    if (!marker.isPrimary) return [mark({ ...marker, isPrimary: true })];
    const [last, rule] = [leadership.rules.at(-1)!, wantedRule(round, followers)];
    const enforce: Step = { do: "enforce", rule };
    if (!isSameRule(rule, last))
        return [write({ ...leadership, rules: withRule(leadership.rules, rule) }), enforce];
    const confirming = rule.confirmers.filter((name) => followers.includes(name));
    if (leadership.rules.length > 1 || !leadership.isServing || !isSameRule(rule, given)) {
        if (confirming.length < rule.needed) return isSameRule(rule, given) ? [] : [enforce];
        const settled = { ...leadership, rules: [rule], isServing: true };
        return [enforce, { do: "await the confirmers", rule }, write(settled)];
    }
    return confirming.includes(successor!) ? leaveTerm(round) : [];
}

/** A member becomes a confirmer when it follows. It stays one while it is away, until it leaves or asks for new data. */
function wantedRule({ self, state, hasLasted }: Round, followers: readonly string[]): CommitRule {
    const { leadership, durability } = state;
    const [last, members] = [leadership.rules.at(-1)!, staying(state)];
    const isFit = (name: string) => members.includes(name) && !leadership.rebuilding.includes(name);
    const present = followers.filter(isFit);
    const known = union(last.confirmers, present).sort();
    const rule = { primary: self, needed: neededAmong(members), isAsync: durability === "async" };
    if (present.length >= rule.needed) return { ...rule, confirmers: known.filter(isFit) };
    if (durability === "preferred" && (last.needed === 0 || hasLasted("alone", ALONE_SECONDS)))
        return { ...rule, confirmers: [], needed: 0 };
    return { ...rule, confirmers: known, needed: Math.max(rule.needed, last.needed) };
}

/** The stopped primary has every acknowledged write. So a successor with its whole log needs no votes, and clients can move at once. */
function handOver(round: Round, lastRecord: number): Step[] {
    const { self, state, successorEnd: end = 0, hasLasted } = round;
    const { leadership, successor } = state;
    if (successor !== undefined && state.members.includes(successor) && end > lastRecord) {
        const present = [self, ...leadership.rules.at(-1)!.confirmers];
        const next = nextTerm(state, successor, positionIn(leadership.history, end), present);
        return [write({ ...next, isServing: true })];
    }
    return hasLasted("handover", HANDOVER_SECONDS) ? [write(withElection(leadership))] : [];
}
