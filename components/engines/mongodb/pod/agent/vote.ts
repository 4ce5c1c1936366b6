// The vote of a member that has lost its disk. MongoDB lets a member vote while it copies data (manual, "Resync a Member"). So it could
// help to elect a primary that lacks writes which the lost disk had acknowledged. Therefore the member starts only without its vote.

import { messageOf } from "../../../../pod/log";
import { without } from "../../../../pod/record";
import type { Hello } from "../answers";
import {
    abstaining,
    nameOf,
    OWED,
    reclaimingVote,
    type SetConfig,
    votersIn,
} from "../configuration";
import { NoPrimary } from "../replica-set";
import type { Server } from "./server";

const WAITS = "has an empty disk, and waits until it has no vote";

/** Resolves to whether the member may start with an empty disk. `members` are asked for the primary. */
export async function abstain(server: Server, members: readonly string[]): Promise<boolean> {
    const { member, set } = server;
    try {
        const primary = await set.primary(members);
        const { members: all } = await set.config(primary);
        if (!all.some((each) => nameOf(each) === member.name)) return true;
        if (isOneOfTwoVoters(member.name, all)) return true;
        if (await set.reconfigure(primary, abstaining(member.name))) return true;
        await member.waitBecause(`${WAITS}: no majority has the set's last change yet`);
    } catch (error) {
        if (!(error instanceof NoPrimary)) {
            await member.waitBecause(`${WAITS}: ${messageOf(error)}`);
        } else if (await isNeededForElection(server, error.answers)) {
            return true;
        } else {
            await member.waitBecause(
                `${WAITS}: the others have no primary`,
                "Start the members that are away. If half of the voters or more have lost their disks, follow the recipe in docs/engines/mongodb.md",
            );
        }
    }
    return false;
}

/** Of two voters the other one has every acknowledged write, and needs this vote to be primary. */
export function isOneOfTwoVoters(member: string, members: SetConfig["members"]): boolean {
    const voters = votersIn(members).map(nameOf);
    return voters.length === 2 && voters.includes(member);
}

/** Without a primary, all others must have the same configuration. One that is away may have got a vote since then, and newer writes. */
async function isNeededForElection({ member, set }: Server, answers: ReadonlyMap<string, Hello>) {
    const [witness] = [...answers].find(([, { setName }]) => setName !== undefined) ?? [];
    if (witness === undefined) return false;
    const { members, version } = await set.config(witness);
    if (!isOneOfTwoVoters(member.name, members)) return false;
    const others = without(members.map(nameOf), member.name);
    const hellos = await Promise.all(others.map((other) => set.helloIfAny(other)));
    return hellos.every((hello) => hello?.setVersion === version);
}

/** Takes the vote back when the member has copied the data. `hello` is what its server has just answered. */
export async function reclaimVote({ member, set }: Server, hello: Hello): Promise<void> {
    if (!hello.secondary || hello.tags?.[OWED] === undefined) return;
    const primary = await set.primary((await set.config(member.name)).members.map(nameOf));
    await set.reconfigure(primary, reclaimingVote(member.name));
}
