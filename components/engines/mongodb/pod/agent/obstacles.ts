// What keeps a member that answers its agent from taking or confirming writes (pod/agent/obstacles.ts). Heartbeats show none of this.

import { adminCommand, memberCommand, type Obstacle } from "../../../../pod/agent/obstacles";
import type { Observation } from "../../../../pod/report";
import { isBefore, type Optime, primaryIn, type Status } from "../answers";
import { nameOf } from "../configuration";
import type { Server } from "./server";

/** The value of `userWriteBlockMode` while writes are blocked. */
const BLOCKED = 2;

/** The part of `replSetGetStatus` with the last operation that a majority has, and the last one on the server's own disk. */
interface Progress extends Status {
    readonly optimes: Readonly<Record<"lastCommittedOpTime" | "durableOpTime", Optime>>;
}

const mongosh = ({ member }: Server, script: string): string =>
    adminCommand(member, "mongodb", "--eval", script);

export async function obstacles(server: Server, seen: Observation): Promise<Obstacle[]> {
    const blocking = await blocks(server, seen);
    if (seen.role !== "primary" || blocking.length > 0) return blocking;
    return [...(await otherWriteConcern(server)), ...(await unelectable(server))];
}

/** Clients that name no write concern get this one. */
async function otherWriteConcern(server: Server): Promise<Obstacle[]> {
    const { defaultWriteConcern: { w = "majority" } = {} } = await server.set.run<{
        defaultWriteConcern?: { w?: number | string };
    }>(server.member.name, { getDefaultRWConcern: 1, inMemory: true });
    if (w === "majority") return [];
    const reset =
        'db.adminCommand({ setDefaultRWConcern: 1, defaultWriteConcern: { w: "majority" } })';
    return [
        {
            key: "concern",
            what: `the default write concern is w: ${w}. With fewer than a majority acknowledged writes can be lost, and with more a lost member can stop writes`,
            remedy: `Set it back: ${mongosh(server, reset)}`,
            ...(typeof w === "number" && { quorum: w }),
        },
    ];
}

/** Quorum gives every voter the priority 1. Hidden and delayed members have 0. */
async function unelectable(server: Server): Promise<Obstacle[]> {
    const { members } = await server.set.config(server.member.name);
    const passive = members.filter(({ votes, priority }) => votes > 0 && priority === 0);
    if (passive.length === 0) return [];
    const reset =
        "c = rs.conf(); c.members.filter(m => m.votes && !m.priority).forEach(m => Object.assign(m, { priority: 1, hidden: false, secondaryDelaySecs: 0 })); rs.reconfig(c)";
    return [
        {
            key: "priority",
            what: `rs.reconfig has given ${passive.map(nameOf).join(", ")} the priority 0, and such a member replaces no lost primary`,
            remedy: `Set it back: ${mongosh(server, reset)}`,
            forbidsRestart:
                members.filter(({ priority }) => priority > 0).length === 1 || undefined,
        },
    ];
}

async function blocks(server: Server, seen: Observation): Promise<Obstacle[]> {
    const { member, set } = server;
    const { name } = member;
    const isPrimary = seen.role === "primary";
    const denies = isPrimary ? "acceptsWrites" : "counts";
    if (await set.isLocked(name)) {
        const what = `${name} ${isPrimary ? "takes" : "confirms"} no writes, because fsyncLock has locked it`;
        // Each lock needs its own unlock.
        const remedy = `Wait if it is a backup. Otherwise unlock it: ${mongosh(server, "while (db.fsyncUnlock().lockCount > 0) {}")}`;
        return [{ key: "lock", what, remedy, denies }];
    }
    if (isPrimary) {
        const { repl } = await set.run<{ repl?: { userWriteBlockMode?: number } }>(name, {
            ...{ serverStatus: 1, metrics: 0, wiredTiger: 0, tcmalloc: 0, locks: 0 },
        });
        if (repl?.userWriteBlockMode === BLOCKED) {
            const what = `${name} refuses writes, because setUserWriteBlockMode has blocked them`;
            const remedy = `Allow them: ${mongosh(server, "db.adminCommand({ setUserWriteBlockMode: 1, global: false })")}`;
            return [{ key: "block", what, remedy, denies }];
        }
    }
    // The status names members that are away.
    if (!seen[denies]) return [];
    const status = await set.run<Progress>(name, { replSetGetStatus: 1 });
    const reached = status.optimes[isPrimary ? "lastCommittedOpTime" : "durableOpTime"];
    const newest = primaryIn(status)?.optime;
    if (!newest || !isBefore(reached, newest)) return [];
    // Under load a member is always behind. Each step forward changes the key, so only a standstill is reported.
    const key = `standstill ${reached.ts.t} ${reached.ts.i}`;
    if (isPrimary) {
        const what = `writes hang on ${name}, because no majority confirms them`;
        return [{ key, what, remedy: "Put right the members that confirm no writes", denies }];
    }
    const remedy = `Its log says why: ${memberCommand(member, "logs")}`;
    return [
        {
            key,
            what: `${name} confirms no writes, because its replication stands still`,
            remedy,
            denies,
        },
    ];
}
