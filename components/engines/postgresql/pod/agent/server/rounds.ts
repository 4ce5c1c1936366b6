// One round of an agent that runs its server: it asks the servers, decides, and takes the steps.

import { rmSync } from "node:fs";
import { isDeepStrictEqual } from "node:util";
import type { ClusterState, Leadership } from "../../leadership/leadership";
import { decide } from "../decide/member";
import { finalPosition, type Memory, type Seen } from "../decide/seen";
import { describe, type Step } from "../decide/steps";
import { removeHarmfulSettings } from "./alter-system";
import { awaitConfirmers, enforce } from "./commits";
import { copyRequestIn, type Local } from "./local";
import { releaseData, writeMarker } from "./marker";
import { observe } from "./observe";
import {
    endConflicts,
    forgetLaterTimelines,
    isOutgrown,
    keepSlots,
    promote,
    reload,
    start,
    stop,
    stopFollowing,
} from "./postmaster";
import { copy, rewind } from "./rebuild";
import { keepSettings, readRole, textOf } from "./role";

/** One version of the cluster record. */
export interface Version {
    readonly state: ClusterState;
    /** Rejects if the record has changed since. */
    readonly write: (leadership: Leadership) => Promise<unknown>;
}

/** The pause between two rounds, in seconds. One change of the record is often followed by the next, so it is short for a while then. */
const PAUSE = { calm: 0.5, busy: 0.05 };
const BUSY_SECONDS = 3;

/** The time until kube-proxy uses a new address: it writes its rules at most once a second (--iptables-min-sync-period). */
export const ROUTING_SECONDS = 1;

/** The seconds between two looks for slots that have lost their WAL, and for limits that have risen. */
const SLOT_SECONDS = 5;

export class Rounds {
    /** What the last round has seen, and the step that is under way. */
    public seen: Seen | undefined;
    public step: Step | undefined;
    private memory: Memory = new Map();
    private changedAt = -Infinity;
    /** The configuration that the server was told to read. A step may have written the file without telling it. */
    private loaded: string | undefined;
    private limitsReadAt = -Infinity;
    private slots = { of: "", keptAt: -Infinity };

    public constructor(private readonly local: Local) {}

    /** For a time without rounds. No condition has lasted through it. */
    public forget(): void {
        [this.seen, this.memory, this.loaded] = [undefined, new Map(), undefined];
    }

    /**
     * Resolves to the seconds until the next round. Rejects if a step fails.
     *
     * @param version the record as it was read just now; `undefined` without an answer.
     */
    public async next(version: Version | undefined): Promise<number> {
        const { local } = this;
        if (removeHarmfulSettings(local)) this.loaded = undefined;
        const seen = await observe(local, version?.state);
        const { steps, memory } = decide(seen, this.memory);
        const { state, now } = seen;
        if (
            steps.length > 0 ||
            state?.successor !== undefined ||
            !isDeepStrictEqual(state, this.seen?.state)
        )
            this.changedAt = now;
        [this.seen, this.memory] = [seen, memory];
        for (const step of steps) {
            local.log(`${local.name} ${describe(step, state?.leadership)}`);
            [this.step, this.loaded, this.slots.of] = [step, undefined, ""];
            await this.perform(step, seen, version).finally(() => (this.step = undefined));
        }
        if (steps.length === 0) await this.tend(seen);
        // Clients that still come here would stay with a replica.
        if (steps.some((step) => isSparedAfter(step, seen))) return ROUTING_SECONDS;
        return now < this.changedAt + BUSY_SECONDS ? PAUSE.busy : PAUSE.calm;
    }

    /** Keeps the slots and the configuration of a running server current: settings, the certificate, and the primary's address. */
    private async tend(seen: Seen): Promise<void> {
        const { local } = this;
        const { server, now } = seen;
        if (server.is === "stopped") return;
        if (await this.tendReplay(seen)) return stop(local);
        const of = local.members().join();
        if (
            server.is === "primary" &&
            server.followers &&
            (of !== this.slots.of || now >= this.slots.keptAt + SLOT_SECONDS)
        ) {
            await keepSlots(local, server.term);
            this.slots = { of, keptAt: now };
        }
        const role = readRole(local)!;
        const text = textOf(local, role);
        if (text === this.loaded) return;
        await reload(local, role);
        keepSettings(local);
        this.loaded = text;
    }

    /** Keeps the replay of a replica going. Resolves to whether its server must restart for that. */
    private async tendReplay({ server, now, state }: Seen): Promise<boolean> {
        const { local } = this;
        if (server.is !== "replica" || server.replayed === 0) return false;
        const follows = server.follows !== undefined;
        // A handover and a vote wait for the replay.
        const isAwaited = follows ? state?.successor === local.name : !server.hasReplayedAll;
        if (isAwaited) await endConflicts(local);
        if (!follows || now < this.limitsReadAt + SLOT_SECONDS) return false;
        this.limitsReadAt = now;
        if (!(await isOutgrown(local))) return false;
        local.log(`${local.name} restarts its server for the higher limits of the primary`);
        return true;
    }

    private async perform(step: Step, seen: Seen, version: Version | undefined): Promise<unknown> {
        const { local } = this;
        switch (step.do) {
            case "write the record":
                return version!.write(step.leadership);
            case "mark the disk":
                writeMarker(local, step.marker);
                return;
            case "release the data":
                releaseData(local);
                return;
            case "stop":
                return stop(local);
            case "start as a replica":
                return start(local, { is: "replica" });
            case "follow":
                return reload(local, {
                    is: "replica",
                    source: { primary: step.primary, term: step.term },
                });
            case "stop following":
                return stopFollowing(local);
            case "forget later timelines":
                return forgetLaterTimelines(local, finalPosition(seen)!.end);
            case "lead": {
                const { term, rule } = step;
                rmSync(copyRequestIn(local.home), { force: true });
                return seen.server.is === "stopped"
                    ? start(local, { is: "primary", term, rule, maySkipWaits: false })
                    : promote(local, term, rule);
            }
            case "enforce":
                return enforce(local, step.rule);
            case "await the confirmers":
                return awaitConfirmers(local, step.rule);
            case "rewind":
                return rewind(local, step, step.fork);
            case "copy":
                return copy(local, step, step.marker);
        }
    }
}

/** Whether the step completes this member's handover, and the successor has enough confirmers without it. */
function isSparedAfter(step: Step, { self, state }: Seen): boolean {
    if (step.do !== "write the record" || state?.leadership.primary !== self) return false;
    const { primary, confirmers, needed } = step.leadership.rules.at(-1)!;
    return step.leadership.isServing && primary !== self && confirmers.length > needed;
}
