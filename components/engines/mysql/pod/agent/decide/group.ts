// The decisions of an agent with group replication. The group elects its primary. The agent joins its server to the group, writes the
// primary's address behind the write Service, and starts the group again after an outage of all members.

import { isFull } from "../../../../../pod/agent/disk";
import { exclusion, isFormed } from "../../../../../pod/record";
import { isIn, isOnline, lacksMajority, type Place, type Server } from "../../state";
import { includes, lacking } from "../../transactions";
import { enter, errantWarning, foreignData, othersOf, report, WAITS_FOR_FORMING } from "./member";
import { hasGoodData, repair, seed, withData } from "./seeding";
import type { Memory, Seen, Survey } from "./seen";
import {
    after,
    type Decision,
    NEEDS_SURVEY,
    type Outcome,
    say,
    type Step,
    warn,
    write,
} from "./steps";

/** All that an agent needs while its server lacks a majority. The API server may be unreachable, too. */
export type Glance = Pick<Seen, "now" | "self"> & { readonly place: Place };
export type GroupSeen = Seen & Glance;

/**
 * How long a server may be without a majority before it is killed, in seconds. The failure detector needs 5 s before that. When the network
 * is back, such a group stands still for up to 20 s: it repeats its open requests at growing intervals (wakeup_delay in XCom's
 * xcom_base.cc). [Measured: writes were back 1.5 to 17 s after an outage of 15 s.] A server would also need 20 s to leave that group.
 */
const MAJORITY_SECONDS = 3;

/** How long a primary may be alone in its group while all other members could join, in seconds. A join takes some seconds. */
const ALONE_SECONDS = 120;

/** What the agent does next. */
export function decideInGroup(seen: Glance | GroupSeen, memory: Memory): Outcome {
    if (lacksMajority(seen.place)) return withoutMajority(seen, memory);
    if (!("record" in seen)) return { steps: [], memory };
    if (!isFormed(seen.record)) return { steps: [WAITS_FOR_FORMING], memory: {} };
    const decide = isOnline(seen.place) ? online : isIn(seen.place) ? recovering : outside;
    return after(report(seen), decide(seen, memory));
}

function withoutMajority({ now, self }: Glance, memory: Memory): Decision {
    const since = memory.withoutMajoritySince ?? now;
    if (now - since < MAJORITY_SECONDS) {
        return { steps: [], memory: { withoutMajoritySince: since } };
    }
    const steps: Step[] = [
        say(`${self} cannot reach a majority of its group: it leaves it by a restart`),
        { do: "restart", because: "it could not reach a majority of its group" },
    ];
    return { steps, memory: {} };
}

/** The members that may be in a group that takes writes. */
const knownOf = ({ record }: Seen): string[] => [...record.members, ...record.leaving];

function online(seen: GroupSeen, memory: Memory): Outcome {
    const { place } = seen;
    // The others were told to go on without these members, or start their group again without waiting for these.
    if (!place.view.some(({ name }) => knownOf(seen).includes(name))) {
        const because = "the others have gone on without it";
        return { steps: [{ do: "restart", because }], memory: {} };
    }
    if (!knownOf(seen).includes(seen.self)) {
        // The others do not wait for a newcomer after an outage. So newcomers may be the rest of an old group, and not know it yet.
        if (!seen.survey) return NEEDS_SURVEY;
        const { others } = seen.survey;
        const confirms = (other: Server | undefined) =>
            other !== undefined && isOnline(other) && other.view.includes(seen.self);
        if (!knownOf(seen).some((name) => confirms(others.get(name)))) {
            return {
                steps: [say("waits until a member of the record has it in its group")],
                memory: {},
            };
        }
    }
    const renewal: Step[] = seen.hasNewPassword ? [{ do: "renew the password" }] : [];
    // A newcomer enters the record before it leads, so that the others wait for it after an outage.
    const role = place.isPrimary ? lead(seen, memory) : { steps: [], memory: {} };
    if (role === NEEDS_SURVEY) return role;
    return { ...role, steps: [...enter(seen), ...role.steps, ...renewal] };
}

function lead(seen: GroupSeen, memory: Memory): Outcome {
    const { self, address, record, place } = seen;
    if (record.closing !== "") {
        // A primary that is elected while the database is being removed (../closing.ts) opens itself.
        const closing: Step[] = place.isReadOnly ? [] : [{ do: "close for writes" }];
        return { steps: [staysClosed(self), ...closing], memory: {} };
    }
    if (isFull(record, self, seen.space)) return handOver(seen, memory);
    if (record.primary === self && record.address === address && record.bootstrap === "") {
        return place.view.length === 1 ? alone(seen, memory) : { steps: [], memory: {} };
    }
    // Without an address in the record, an interrupted removal may have closed this server.
    const opening: Step[] = record.address === "" ? [{ do: "open for writes" }] : [];
    const leads = [
        write({ primary: self, address, bootstrap: "" }),
        say(`${self} leads: writes go to ${address}`),
    ];
    return { steps: [...opening, ...leads], memory: {} };
}

const staysClosed = (self: string): Step =>
    say(`the database is closed until the next update: ${self} takes no writes and joins no group`);

/** Writes would hang on a full disk. Each round asks the next member with room to lead. After the last one, writes are refused. */
function handOver({ self, record, place }: GroupSeen, { handOvers = 0 }: Memory): Decision {
    const next = place.view.filter(
        (other) => isOnline(other) && other.name !== self && !record.full.includes(other.name),
    )[handOvers];
    if (next) {
        const steps: Step[] = [
            say(`the disk of ${self} is full: it hands over to ${next.name}`),
            { do: "hand over", id: next.id },
        ];
        return { steps, memory: { handOvers: handOvers + 1 } };
    }
    const refusal = [
        write({ address: "", bootstrap: "" }),
        say(
            `the disk of ${self} is full, and no other member can lead: writes are refused until there is room`,
        ),
    ];
    return { steps: record.address === "" ? [] : refusal, memory: {} };
}

/**
 * A primary that is alone in its view can still store earlier incarnations of the other members. Then it refuses them for ever ("Old
 * incarnation found while trying to add node"), while it counts as healthy. So it leaves, and the group starts again as after an outage. It
 * must not start the next group at once: a member may have joined the old one in the last moment.
 */
function alone(seen: GroupSeen, memory: Memory): Outcome {
    const { now, self, record, survey } = seen;
    const missing = othersOf(record, self);
    if (missing.length === 0) return { steps: [], memory: {} };
    if (!survey) return NEEDS_SURVEY;
    const couldJoin = (name: string) => {
        const other = survey.others.get(name);
        const isWaiting = other && !isIn(other) && other.copy.state !== "running";
        return isWaiting && includes(survey.own.held, other.held);
    };
    // The next group needs an answer of every known member. A newcomer counts only with data: without, it was never in this group.
    const isRefusing =
        knownOf(seen).every((name) => name === self || couldJoin(name)) &&
        missing.some(
            (name) =>
                record.members.includes(name) ||
                (record.planned.includes(name) && withData(seen, survey, name) && couldJoin(name)),
        );
    if (!isRefusing) return { steps: [], memory: {} };
    const since = memory.aloneSince ?? now;
    if (now - since < ALONE_SECONDS) {
        const text = "is alone in its group; the others answer and are refused or still start";
        return { steps: [say(text)], memory: { aloneSince: since } };
    }
    const text = `${self} was alone although every other member answers: it ends its group, so that a new one can start`;
    return { steps: [say(text), { do: "leave the group" }], memory: {} };
}

/** Ends a recovery that cannot succeed. The server itself would go on trying for ten minutes. */
function recovering(seen: GroupSeen, memory: Memory): Outcome {
    if (!seen.survey) return NEEDS_SURVEY;
    const [steps, next] = repair(seen, seen.survey, aboutFailure(memory));
    return { steps: steps.length > 0 ? [...steps, { do: "leave the group" }] : [], memory: next };
}

const aboutFailure = ({ failure }: Memory): Memory => (failure ? { failure } : {});

function outside(seen: GroupSeen, remembered: Memory): Outcome {
    const { self, record, survey } = seen;
    const memory = aboutFailure(remembered);
    // A claim is for one attempt. If it stayed, a member with newer transactions could never start the group. The server refuses to leave
    // while that attempt still runs.
    if (record.bootstrap === self) {
        return { steps: [{ do: "leave the group" }, write({ bootstrap: "" })], memory };
    }
    if (record.closing !== "") {
        // In the state ERROR the server refuses every commit, also the job's opening mark.
        const leaving: Step[] = seen.place.state === "ERROR" ? [{ do: "leave the group" }] : [];
        return { steps: [staysClosed(self), ...leaving], memory };
    }
    const excluded = exclusion(record, self);
    if (excluded !== undefined) return { steps: [say(excluded)], memory };
    if (!survey) return NEEDS_SURVEY;
    const foreign = foreignData(seen, survey.own);
    if (foreign !== undefined) return { steps: [foreign], memory };
    if (isIn(survey.own)) return { steps: [], memory };
    const hasGroup = knownOf(seen).some((name) => survey.others.get(name)?.state === "ONLINE");
    return hasGroup ? join(seen, survey, memory) : { steps: bringBack(seen, survey), memory };
}

function join(seen: GroupSeen, survey: Survey, remembered: Memory): Decision {
    const [discarding, memory] = repair(seen, survey, remembered);
    if (discarding.length > 0) return { steps: discarding, memory };
    const { steps, isDone } = seed(seen, survey, { isDonor: isOnline });
    // The group expels a crashed server only after 5 s. A join before that fails after 90 s [measured: MySQL 9.7.4].
    const isListed = [...survey.others.values()].some(
        (other) => isOnline(other) && other.view.includes(seen.self),
    );
    const joining: Step[] = isListed
        ? [say("waits until the group has expelled its previous server")]
        : [
              say(`${seen.self} joins the group`),
              { do: "join the group", name: seen.record.clusterId, seeds: knownOf(seen) },
          ];
    // Only the group's answer is certain, so the member tries to join anyway.
    const warning = hasGoodData(seen, survey.own) ? ifErrant(seen, survey) : [];
    return { steps: isDone ? [...steps, ...warning, ...joining] : steps, memory };
}

/** The group refuses a server with transactions of its own, and only the server's log says why. */
function ifErrant({ self, record }: Seen, { own, others }: Survey): Step[] {
    const primary = others.get(record.primary);
    const isKnown = [...others.values()].some(
        (other) => isOnline(other) && includes(other.held, own.held),
    );
    return primary && isOnline(primary) && !isKnown
        ? [errantWarning(self, lacking(primary.held, own.held))]
        : [];
}

/**
 * Starts the group after an outage of all members. Every member must answer and be out of any group, because a majority that this member
 * cannot see may still be working. The member that starts the group has the transactions of all others, except of leaving ones. It first
 * claims that in the record. The API server lets only one claim succeed, so there are never two groups.
 */
function bringBack(seen: GroupSeen, { own, others }: Survey): Step[] {
    const { self, record } = seen;
    if (!record.members.includes(self)) return [];
    if (own.cluster === "") {
        return [
            say(
                "its disk is empty and no other member is online: it waits until you bring back a member with data",
            ),
        ];
    }
    const silent = knownOf(seen).find((name) => name !== self && !others.has(name));
    const awaited = silent ?? [...others].find(([, other]) => isIn(other))?.[0];
    if (awaited !== undefined) {
        const state = others.get(awaited)?.state ?? "no answer";
        const text = `waits for ${awaited} (${state}) before the group can be brought back`;
        const remedy = `Get ${awaited} running. If it is lost for good, run pulumi up with quorum:allowChanges ["failover:${awaited}"]`;
        return [silent === undefined ? say(text) : warn(text, remedy)];
    }
    // Of equal members the last primary starts the group, so that the address for writes stays. After that the first by name does.
    const precedes = (name: string) =>
        self !== record.primary && (name === record.primary || name < self);
    const better = record.members.find((name) => {
        const other = others.get(name);
        if (!other) return false;
        const isEqual = other.cluster === own.cluster && includes(other.held, own.held);
        return !includes(own.held, other.held) || (isEqual && precedes(name));
    });
    // If each of two members has transactions that the other lacks, both would wait for ever.
    const last = others.get(record.primary)?.held ?? own.held;
    if (!includes(last, own.held) && !includes(own.held, last)) {
        return [errantWarning(self, lacking(last, own.held))];
    }
    if (better !== undefined) return [say(`leaves it to ${better} to bring the group back`)];
    if (record.bootstrap !== "") {
        return [say(`${record.bootstrap} has claimed to bring the group back`)];
    }
    return [
        write({ bootstrap: self }),
        say(`all members were out: ${self} has every transaction and brings the group back`),
        { do: "start the group", name: record.clusterId },
    ];
}
