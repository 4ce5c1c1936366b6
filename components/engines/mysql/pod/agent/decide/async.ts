// The decisions of an agent with asynchronous replication. The record names the primary, and only the membership job and the primary's own
// agent (handover.ts) change that. The agent opens the primary for writes, and makes every other server a read-only replica of it.

import { isFull } from "../../../../../pod/agent/disk";
import { type ClusterRecord, exclusion, isFormed } from "../../../../../pod/record";
import type { Server } from "../../state";
import { includes, isClosed, lacking } from "../../transactions";
import { endOfHandover, handOver, stopsNow } from "./handover";
import { enter, errantWarning, foreignData, report, WAITS_FOR_FORMING } from "./member";
import { awaitsCopy, discard, hasGoodData, repair, replace, seed, withData } from "./seeding";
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

export type AsyncSeen = Seen & { readonly own: Server };

/** What the agent does next. */
export function decideAsync(seen: AsyncSeen, memory: Memory): Outcome {
    if (!isFormed(seen.record)) return { steps: [WAITS_FOR_FORMING], memory: {} };
    const first = [...report(seen), ...endOfHandover(seen)];
    const steps = withoutRole(seen);
    if (steps) return after(first, { steps, memory: {} });
    if (seen.record.primary !== seen.self)
        return after(first, asReplica(seen, { failure: memory.failure }));
    const leading = lead(seen);
    const isOpen = leading.length === 0 && !seen.own.isReadOnly && seen.record.address !== "";
    return after(first, isOpen ? handOver(seen, memory) : { steps: leading, memory });
}

/** The steps of a member that must neither lead nor replicate now; `undefined` for any other. */
function withoutRole(seen: AsyncSeen): Step[] | undefined {
    const { self, record, own } = seen;
    const foreign = foreignData(seen, own);
    if (foreign !== undefined) return [foreign];
    const excluded = exclusion(record, self);
    if (excluded !== undefined) {
        const stop: Step[] = own.channel ? [{ do: "stop replication", forGood: true }] : [];
        return [say(excluded), ...close(own), ...stop];
    }
    if (record.closing !== "" && isClosed(own.executed)) {
        const text = `the database is closed until the next update: ${self} takes no writes and does not replicate`;
        return [say(text)];
    }
    if (record.switchover !== "") return [say(`waits for the switchover to ${record.switchover}`)];
    if (record.primary === "") return [say("waits for a primary")];
    return undefined;
}

const close = (own: Server): Step[] => (own.isReadOnly ? [] : [{ do: "close for writes" }]);

function lead(seen: AsyncSeen): Step[] {
    const { self, address, record, own } = seen;
    if (own.cluster === "") {
        const remedy = `Name another primary (quorum:primary), and allow the failover: quorum:allowChanges ["failover:${self}"]`;
        return [warn("is the primary but its disk is empty: it stays closed", remedy)];
    }
    if (record.closing !== "") return close(own);
    if (isFull(record, self, seen.space)) {
        const text = `the disk of ${self} is full: writes are refused until there is room`;
        return record.address === "" ? [] : [write({ address: "" }), say(text)];
    }
    const opening: Step[] = [{ do: "open for writes" }, say(`${self} is open for writes`)];
    const routing = [write({ address }), say(`writes go to ${address}`)];
    return [
        // A step that was decided before the job promoted this server may have left a channel.
        ...(own.isReadOnly || own.channel ? opening : []),
        ...(address === "" || address === record.address ? [] : routing),
    ];
}

const replicates = ({ channel }: Server): boolean =>
    channel !== undefined && channel.receiver !== "OFF" && channel.applies;

/** Whether the channel has the right source and password. A new agent does not know the password, so it checks the data once. */
const isSetUp = ({ record, hasNewPassword }: Seen, own: Server): boolean =>
    own.channel?.source === record.primary && !hasNewPassword;

function asReplica(seen: AsyncSeen, memory: Memory): Outcome {
    const { self, record, own, survey } = seen;
    // During a copy the server is not super_read_only.
    if (own.copy.state === "running") return { steps: [say("is being copied to")], memory };
    if (!own.isReadOnly) {
        const text = `${record.primary} leads: this member is closed for writes`;
        return { steps: [say(text), ...close(own)], memory };
    }
    // The successor must keep the data that the primary has seen, until the record names it.
    if (record.handover === record.primary) return { steps: [], memory };
    // A primary that has handed over for an upgrade must not replicate from the later version.
    if (stopsNow(seen) && !own.channel) return { steps: [], memory };
    const isMember = record.members.includes(self);
    if (isMember && hasGoodData(seen, own) && replicates(own) && isSetUp(seen, own)) {
        return { steps: enter(seen), memory };
    }
    return survey ? follow(seen, survey, memory) : NEEDS_SURVEY;
}

function follow(seen: Seen, survey: Survey, remembered: Memory): Decision {
    const { self, record } = seen;
    const { own } = survey;
    const primary = withData(seen, survey, record.primary);
    const [broken, memory] = repair(seen, survey, remembered);
    const discarding = broken.length > 0 ? broken : ifPastLogs(seen, survey);
    if (discarding.length > 0) return { steps: discarding, memory };
    // A server that has no data and replicates gets all data that way.
    const isFilling = own.cluster === "" && replicates(own) && !awaitsCopy(seen.marker);
    const isDonor = ({ channel }: Server) => channel?.receiver === "ON";
    const seeding = isFilling ? undefined : seed(seen, survey, { isDonor, logsOf: record.primary });
    const steps = [...(seeding?.steps ?? [])];
    if (seeding?.isDone === false) return { steps, memory };
    const isMember = record.members.includes(self);
    if (!isSetUp(seen, own) || !replicates(own)) {
        if (!primary) return { steps: [...steps, say(`waits for ${record.primary}`)], memory };
        // A new source deletes the relay log, which may have the only copy of a lost primary's last writes.
        if (!includes(primary.executed, isMember ? own.held : own.executed)) {
            // A newcomer's data is only a copy, of a primary that was given up since then.
            return { steps: isMember ? stayOut(self, own, primary) : [discard(own)], memory };
        }
        if (isSetUp(seen, own)) {
            steps.push({ do: "resume replication" });
        } else {
            steps.push(say(`${self} replicates from ${record.primary}`));
            steps.push({ do: "follow", primary: record.primary });
        }
    }
    if (!isMember && primary) steps.push({ do: "catch up", to: primary.executed }, ...enter(seen));
    return { steps, memory };
}

/** A replica that was away for too long would ask the primary for purged logs for ever. */
function ifPastLogs(seen: Seen, survey: Survey): Step[] {
    const { channel, held } = survey.own;
    const purged = survey.others.get(seen.record.primary)?.purged;
    return channel?.receiver === "OFF" && channel.hasFailed && purged && !includes(held, purged)
        ? replace(seen, survey, "lacks transactions that are no longer in the logs of the primary")
        : [];
}

/** The member may have the only copy of these transactions, so a person must decide. It applies them first, so that SQL shows them. */
function stayOut(self: string, own: Server, primary: Server): Step[] {
    const { channel, executed, held } = own;
    const errant = lacking(primary.executed, held);
    const said = errantWarning(self, errant);
    if (!includes(executed, errant)) {
        return channel?.applies ? [said] : [said, { do: "apply the relay log" }];
    }
    const isStopped = !channel || (channel.receiver === "OFF" && !channel.applies);
    return isStopped ? [said] : [said, { do: "stop replication", forGood: false }];
}

/**
 * The target of the write Service in a Kubernetes cluster without the record (layout cluster-per-zone): the agent's own pod, or the load
 * balancer of the primary in another zone. `undefined` if this agent must leave the Service as it is.
 */
export function localTarget(
    { primary, address, switchover }: ClusterRecord,
    self: string,
): "own pod" | "load balancer" | undefined {
    const zoneOf = (member: string) => member.slice(0, member.lastIndexOf("-"));
    if (address === "" || switchover !== "") return undefined;
    if (primary === self) return "own pod";
    return zoneOf(primary) === zoneOf(self) ? undefined : "load balancer";
}
