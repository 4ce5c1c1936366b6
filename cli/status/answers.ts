// The first two answers: whether the cluster accepts writes, and whether it survives the loss of a member. Pure.
//
// A member whose agent is silent may or may not count. An answer is "yes" or "no" only if it holds in both cases.

import { ANY_ZONE, LEAST_REDUNDANT, MAIN_ROLE } from "../../components/plan/topology";
import { isFormed } from "../../components/pod/record";
import { failedLogins } from "./logins";
import { type Member, type Situation, stateText } from "./members";
import type { Answer, Status } from "./status";

/** The members of one role. Each role has its own quorum. */
interface Group {
    readonly role: string;
    readonly members: readonly Member[];
    readonly counting: readonly Member[];
    readonly silent: readonly Member[];
    readonly quorum: number;
}

function groupsOf({ members: all }: Situation): Group[] {
    return [...new Set(all.map(({ role }) => role))].map((role) => {
        const members = all.filter((member) => member.role === role);
        const counting = members.filter(({ report }) => report?.server?.counts);
        const silent = members.filter(({ state }) => state === "unknown");
        // A member that takes no part may know an old configuration.
        const quorum = Math.max(1, ...counting.map(({ report }) => report!.server!.quorum));
        return { role, members, counting, silent, quorum };
    });
}

const yes = (reason: string): Answer => ({ answer: "yes", reason });
const no = (reason: string): Answer => ({ answer: "no", reason });
const unknown = (silent: readonly Member[]): Answer => ({
    answer: "unknown",
    reason: silent.map(stateText).join(", "),
});

const names = (members: readonly Member[]): string => members.map(({ name }) => name).join(", ");

/** "2 of 3 members count, and writes need 2", with the members that are missing. */
function tally({ role, members, counting, quorum }: Group): string {
    const missing = members.filter((member) => !counting.includes(member));
    const why = (member: Member) =>
        member.state === "ready" ? `${member.name} does not count` : stateText(member);
    // Only a member that counts knows the quorum.
    if (counting.length === 0) return `no ${role} counts (${missing.map(why).join(", ")})`;
    return (
        `${counting.length} of ${members.length} ${role}s ${counting.length === 1 ? "counts" : "count"}, and writes need ${quorum}` +
        (missing.length > 0 ? ` (${missing.map(why).join(", ")})` : "")
    );
}

/** The members that say that they accept writes. */
export const writersOf = ({ members }: Situation): Member[] =>
    members.filter(({ role, report }) => role === MAIN_ROLE && report?.server?.acceptsWrites);

/** Whether the Service for writes may lead to a member. The address of a pod in another Kubernetes cluster is not known here. */
export function isBehindService(situation: Situation, member: Member): boolean {
    const { description, record, members } = situation;
    if (!description?.followsRecord) return true;
    if (!record?.address) return false;
    const hasAddress = ({ pod }: Member) => pod?.status?.podIP === record.address;
    return member.isRemote ? !members.some(hasAddress) : hasAddress(member);
}

export function acceptsWrites(situation: Situation): Answer {
    const answer = byMembers(situation);
    const failed = failedLogins(situation).find(
        ({ service, cause }) => service === situation.name && cause === "network",
    );
    return answer.answer === "yes" && failed
        ? no(`no connection through Service ${failed.service} succeeds`)
        : answer;
}

/** Whether a member behind the Service for writes accepts them. */
export const servesWrites = (situation: Situation): boolean =>
    byMembers(situation).answer === "yes";

function byMembers(situation: Situation): Answer {
    const { name, record, reached, services, members } = situation;
    if (record?.closing) return no("the database is closed for its removal");
    if (record && !reached && !isFormed(record)) return no("the cluster is not formed yet");
    if (members.length === 0) return no("it has no members");
    if (!services.some((each) => each.name === name)) return no(`Service ${name} is missing`);

    const groups = groupsOf(situation);
    const reachable = (member: Member) => isBehindService(situation, member);
    const writers = writersOf(situation);
    const serving = writers.filter(reachable);
    const silent = members.filter(({ state }) => state === "unknown");
    const short = groups.find((each) => each.counting.length + each.silent.length < each.quorum);
    if (short) return no(tally(short));
    if (serving.length > 0) {
        const isSure = groups.every(({ counting, quorum }) => counting.length >= quorum);
        return isSure ? yes(`on ${names(serving)}`) : unknown(silent);
    }
    if (silent.some((each) => each.role === MAIN_ROLE && reachable(each))) return unknown(silent);
    if (writers.length > 0) return no(`Service ${name} does not lead to ${names(writers)}`);
    const unready = members.filter(({ state }) => state !== "ready").map(stateText);
    return no(["no member takes them", ...unready].join(", "));
}

export function survivesLoss(situation: Situation, writes: Answer): Status["survivesLoss"] {
    const groups = groupsOf(situation).map((group) => ({
        ...group,
        // A member that is about to stop is no reserve.
        counting: group.counting.filter(({ state }) => state !== "stopping"),
    }));
    if (writes.answer === "no") return no("it accepts no writes now");
    const design = situation.description && designedWeakness(situation, groups);
    if (design) return { ...no(`by design, ${design}`), isByDesign: true };
    const short = groups.find((each) => each.counting.length + each.silent.length <= each.quorum);
    if (short) return no(tally(short));
    const isSure = groups.every(({ counting, quorum }) => counting.length > quorum);
    if (!isSure || writes.answer === "unknown")
        return unknown(groups.flatMap((each) => each.silent));
    const notes = [...groups.flatMap(sharedNodes), ...groups.flatMap(decisiveZones)];
    return yes([...groups.map(tally), ...notes].join("; "));
}

function designedWeakness({ members }: Situation, groups: readonly Group[]): string | undefined {
    const single = groups.find((group) => group.members.length === 1);
    if (single) return `it has one ${single.role}`;
    if (members.some(({ report }) => report?.server?.needsManualFailover)) {
        return "only a person replaces a lost primary";
    }
    const all = groups.find((group) => group.members.length === group.quorum);
    return all && `writes need all ${all.quorum} ${all.role}s`;
}

/** Members share a node only if `spread` allows it, so that is a note and no warning. */
function sharedNodes({ counting, quorum }: Group): string[] {
    const nodeOf = ({ pod }: Member) => pod?.spec?.nodeName;
    return [...new Set(counting.flatMap((member) => nodeOf(member) ?? []))].flatMap((node) => {
        const together = counting.filter((member) => nodeOf(member) === node);
        if (together.length < 2) return [];
        const effect =
            counting.length - together.length < quorum ? ", whose loss stops writes" : "";
        return `${names(together)} share node ${node}${effect}`;
    });
}

/** With three zones, engines keep their copies in different zones, whatever the number of members in each. */
function decisiveZones({ counting, quorum }: Group): string[] {
    const zones = Map.groupBy(counting, ({ zone }) => zone);
    if (zones.size >= LEAST_REDUNDANT || zones.has(ANY_ZONE)) return [];
    return [...zones]
        .filter(([, together]) => counting.length - together.length < quorum)
        .map(
            ([zone, together]) => `${names(together)} share zone ${zone}, whose loss stops writes`,
        );
}
