// What keeps a member that answers its agent from taking or confirming writes (pod/agent/obstacles.ts). Heartbeats show none of this.

import { adminCommand, memberCommand, type Obstacle } from "../../../../pod/agent/obstacles";
import type { Observation } from "../../../../pod/report";
import { isBefore, type Optime, primaryIn, type Status } from "../answers";
import type { Server } from "./server";

/** The value of `userWriteBlockMode` while writes are blocked. */
const BLOCKED = 2;

/** The part of `replSetGetStatus` with the last operation that a majority has, and the last one on the server's own disk. */
interface Progress extends Status {
    readonly optimes: Readonly<Record<"lastCommittedOpTime" | "durableOpTime", Optime>>;
}

export async function obstacles({ member, set }: Server, seen: Observation): Promise<Obstacle[]> {
    const { name } = member;
    const isPrimary = seen.role === "primary";
    const denies = isPrimary ? "acceptsWrites" : "counts";
    const run = (script: string) => adminCommand(member, "mongodb", "--eval", script);
    if (await set.isLocked(name)) {
        const what = `${name} ${isPrimary ? "takes" : "confirms"} no writes, because fsyncLock has locked it`;
        // Each lock needs its own unlock.
        const remedy = `Wait if it is a backup. Otherwise unlock it: ${run("while (db.fsyncUnlock().lockCount > 0) {}")}`;
        return [{ key: "lock", what, remedy, denies }];
    }
    if (isPrimary) {
        const { repl } = await set.run<{ repl?: { userWriteBlockMode?: number } }>(name, {
            ...{ serverStatus: 1, metrics: 0, wiredTiger: 0, tcmalloc: 0, locks: 0 },
        });
        if (repl?.userWriteBlockMode === BLOCKED) {
            const what = `${name} refuses writes, because setUserWriteBlockMode has blocked them`;
            const remedy = `Allow them: ${run("db.adminCommand({ setUserWriteBlockMode: 1, global: false })")}`;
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
    const remedy = `Its log says why: ${memberCommand(member, "logs")}. If it hangs: ${memberCommand(member, "restart")}`;
    return [
        {
            key,
            what: `${name} confirms no writes, because its replication stands still`,
            remedy,
            denies,
        },
    ];
}
