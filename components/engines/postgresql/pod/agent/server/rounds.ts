// The loop of an agent that runs its server: it reads the record, asks the servers, decides, and takes the steps.

import { isDeepStrictEqual } from "node:util";
import type { ClusterState, Leadership } from "../../leadership/leadership";
import { decide } from "../decide/member";
import type { Memory, Seen } from "../decide/seen";
import type { Step } from "../decide/steps";
import { awaitConfirmers, enforce } from "./commits";
import type { Local } from "./local";
import { releaseData, writeMarker } from "./marker";
import { observe } from "./observe";
import { forgetLaterTimelines, keepSlots, promote, reload, start, stop } from "./postmaster";
import { copy, rewind } from "./rebuild";

/** One version of the cluster record. */
export interface Version {
    readonly state: ClusterState;
    /** Rejects if the record has changed since. */
    readonly write: (leadership: Leadership) => Promise<unknown>;
}

/** The pause between two rounds, in seconds. One change of the record is often followed by the next, so it is short for a while then. */
const PAUSE = { calm: 0.5, busy: 0.05 };
const BUSY_SECONDS = 5;

export class Rounds {
    private memory: Memory = new Map();
    private state: ClusterState | undefined;
    private changedAt = -Infinity;

    public constructor(
        private readonly local: Local,
        private readonly read: () => Promise<Version>,
    ) {}

    /** Resolves to the seconds until the next round. Rejects if a step fails. */
    public async next(): Promise<number> {
        const { local } = this;
        const version = await this.read().catch(() => undefined);
        const seen = await observe(local, version?.state);
        const { steps, memory } = decide(seen, this.memory);
        this.memory = memory;
        for (const step of steps) {
            local.log(`${local.name}: ${step.do}`);
            await this.perform(step, seen, version);
        }
        const { server, state, now } = seen;
        if (steps.length === 0 && server.is === "primary" && server.followers)
            await keepSlots(local, server.term);
        if (steps.length > 0 || !isDeepStrictEqual(state, this.state)) this.changedAt = now;
        this.state = state;
        return now < this.changedAt + BUSY_SECONDS ? PAUSE.busy : PAUSE.calm;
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
                await reload(local, { is: "replica" });
                return local.server.rows("SELECT pg_wal_replay_resume()");
            case "forget later timelines":
                return forgetLaterTimelines(local);
            case "lead": {
                const { term, rule } = step;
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
