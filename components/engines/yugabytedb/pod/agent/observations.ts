// What the agent sees of its master or tserver, for the readiness probe and the report. Each look asks the consoles. The vendor's tools are
// processes, so their good answer is used again for a while.

import { whyDraining } from "../../../../pod/agent/draining";
import { type Markers, markersIn } from "../../../../pod/agent/markers";
import type { Member } from "../../../../pod/agent/member";
import { messageOf } from "../../../../pod/log";
import { type ClusterRecord, union, without } from "../../../../pod/record";
import type { Observation, Problem } from "../../../../pod/report";
import { CommandError } from "../../../../pod/runner";
import { within } from "../../../../pod/wait";
import { type AgentPart, BIN, MAJORITY } from "../plans";
import { LATE_SECONDS, type Universe } from "../universe";
import { SUPERUSER, ysql } from "../sql";
import { certificatesOf, hasCatalogue, LOST_DISK, tokenOnDisk } from "./start";

/** How long a tool's good answer counts, in seconds, if the process and the masters' leader stay the same. */
const RECHECK_SECONDS = 30;
/** The time limit of yb-ts-cli, and of a statement, in seconds. */
const TOOL_SECONDS = 4;
/** How long a look waits for the record, in seconds. The rest of its time is for the members. */
const RECORD_SECONDS = 2;
/** This file exists when a tserver's tablets have caught up after its start. Tablets that it gets later do not make it unready. */
const CAUGHT_UP = "caught-up";

export class Observations {
    private readonly markers: Markers;
    private confirmed: { readonly leader: string | undefined; readonly at: number } | undefined;

    public constructor(
        private readonly member: Member<AgentPart>,
        private readonly universe: Universe,
    ) {
        this.markers = markersIn(member.pod.paths.run);
    }

    /** Runs before a new process starts. */
    public forgetProcess(): void {
        this.confirmed = undefined;
        this.markers.remove(CAUGHT_UP);
    }

    public async observe(): Promise<Observation> {
        const { member, universe } = this;
        const version = await universe.releaseOf(member.name, "127.0.0.1");
        const [record, leader] = await Promise.all([
            // A member stays ready while the API server is away.
            within(RECORD_SECONDS, member.readRecord()).catch(() => undefined),
            universe.leader(),
        ]);
        const seen = await (universe.processOf(member.name) === "master"
            ? this.ofMaster(record, leader)
            : this.ofTserver(record, leader));
        return { ...seen, role: seen.counts ? "peer" : undefined, version };
    }

    /** A master is ready when it answers. After the universe was formed, the leader must also list it as alive and in its group. */
    private async ofMaster(
        record: ClusterRecord | undefined,
        leader: string | undefined,
    ): Promise<Observation> {
        const { member, universe } = this;
        // No process starts without the record's token, so this record was deleted and recreated. The membership job restores the rest.
        if (record?.token === "") {
            const changes = { token: tokenOnDisk(member), isRestored: true };
            await member.writeRecord(record, changes).catch(() => undefined);
        }
        const why = await this.confirm(leader, async () => {
            if (leader === undefined) throw new Error("the masters have no leader");
            if ((await universe.find(member.name))?.isAlive) return;
            throw new Error("the masters' leader does not list it as alive and in its group");
        });
        const unready = record?.clusterId === "" ? undefined : why;
        const problems = [
            ...(unready !== undefined && !hasCatalogue(member) ? [lostDisk(member.name)] : []),
            ...(leader === member.name ? await lostCopies(universe, leader) : []),
        ];
        return { unready, counts: !why, quorum: MAJORITY, acceptsWrites: false, problems };
    }

    /** A tserver is ready when its tablets have caught up with their logs and its SQL answers, which needs the masters. */
    private async ofTserver(
        record: ClusterRecord | undefined,
        leader: string | undefined,
    ): Promise<Observation> {
        const { member, universe } = this;
        const others = without((record ?? member.record).members, member.name);
        const [why, running] = await Promise.all([
            this.confirm(leader, () => this.checkTablets().then(() => this.checkSql())),
            universe.running(others),
        ]);
        const absent = without(others, ...running);
        const quorum = tserverQuorum(others.length + 1, absent, member.plan.own.hasZonePerCopy);
        return {
            // While the data of an earlier stack is taken over, the first tserver alone has no majority. And Pulumi creates the next one
            // only when the previous one is ready.
            unready: whyDraining(member) ?? (record?.mayAdopt ? undefined : why),
            counts: !why,
            quorum,
            acceptsWrites: !why && leader !== undefined && running.length + 1 >= quorum,
        };
    }

    /** Resolves to the reason why `check` fails, or to `undefined` if it succeeds or has succeeded recently. */
    private async confirm(leader: string | undefined, check: () => Promise<void>) {
        const [last, at] = [this.confirmed, this.member.pod.clock.now()];
        if (last && last.leader === leader && at < last.at + RECHECK_SECONDS) return undefined;
        const why = await check().then(() => undefined, messageOf);
        this.confirmed = why === undefined ? { leader, at } : undefined;
        return why;
    }

    private async checkTablets(): Promise<void> {
        const { member, universe, markers } = this;
        if (markers.has(CAUGHT_UP)) return;
        const command = [
            `${BIN}/yb-ts-cli`,
            `--server_address=${universe.addressOf(member.name)}`,
            `--certs_dir_name=${certificatesOf(member)}`,
            `--timeout_ms=${TOOL_SECONDS * 1000}`,
            "is_server_ready",
        ];
        const tools = await member.pod.tools();
        const answer = await tools.run(command, { seconds: TOOL_SECONDS + LATE_SECONDS });
        if (!answer.includes("Tablet server is ready")) throw new Error("it replays its logs");
        markers.write(CAUGHT_UP, "");
    }

    private async checkSql(): Promise<void> {
        const { pod, name } = this.member;
        const host = pod.hostOf(name);
        const session = {
            ...{ host, database: SUPERUSER, seconds: TOOL_SECONDS + LATE_SECONDS },
            ...{ user: SUPERUSER, password: pod.password("superuser-password") },
            ...{ certificates: certificatesOf(this.member), certificate: `node.${host}` },
        };
        await ysql(pod, session, "SELECT 1").catch((error: unknown) => {
            // Until the membership job has set this password, the server refuses it. That is an answer: it has read the table of users.
            if (error instanceof CommandError && error.errors.includes("authentication failed"))
                return;
            throw new Error(`its SQL does not answer: ${messageOf(error)}`);
        });
    }
}

/**
 * How many of the tservers must take part, so that every tablet has a majority of its copies. Any one may be away. Several may be away if
 * they are in one zone, and each copy is in another zone.
 */
function tserverQuorum(all: number, absent: readonly string[], hasZonePerCopy: boolean): number {
    const zones = union(absent.map((member) => member.replace(/-\d+$/, "")));
    return Math.max(MAJORITY, all - (hasZonePerCopy && zones.length === 1 ? absent.length : 1));
}

const lostDisk = (master: string): Problem => ({
    what: `${master} has lost its disk, and does not join the other masters by itself`,
    remedy: `Add it by hand (${LOST_DISK})`,
});

/** Copies that are missing while all tservers are alive come back by themselves. */
async function lostCopies(universe: Universe, leader: string): Promise<Problem[]> {
    const health = await universe.health(leader).catch(() => undefined);
    if (!health?.dead || !health.underReplicated) return [];
    return [
        {
            what: `tablets lack a copy (${health.underReplicated}), because tservers are dead (${health.dead})`,
            remedy: "Bring the dead tservers back. After 15 minutes their tablets are copied to other tservers of the same zone, if there are any",
        },
    ];
}
