// An update after an interrupted removal. That removal has closed the database (../marks.ts), and the procedure opens it. A majority that
// kept the closing mark would let a later stack adopt the data without the primary and its newer rows. So the marks are changed first.

import { allowance, givenUpBy, isAllowed } from "../../../../pod/jobs/job";
import { union, without } from "../../../../pod/record";
import { markOpened } from "../marks";
import type { Server } from "../state";
import { isClosed } from "../transactions";
import type { Context, Replication } from "./replication";

export async function reopen({ job, servers }: Context, replication: Replication): Promise<void> {
    if (job.record.closing === "") return;
    const { members: planned, own } = job.plan;
    const givenUp = givenUpBy(job);
    let unmarked: string[] = [];
    const what = () =>
        `the database stays closed: too few members answer${unmarked.length > 0 ? `, not ${unmarked.join(" ")}` : ""} ` +
        `(if one is lost for good, and its disk will not return: ${allowance("failover", "MEMBER")})`;
    await job.await(what, async () => {
        const { members } = job.record;
        const all = union(members, planned);
        const running = await replication.findRunning();
        // The members of a running cluster get the mark from its primary.
        const followers = running ? without(running.holders, running.leader) : [];
        const failed: string[] = [];
        for (const member of without(all, ...followers)) {
            await servers.change(member, markOpened).catch(() => failed.push(member));
        }
        unmarked = failed.filter(
            (member) => members.includes(member) && !isAllowed(givenUp, member),
        );
        // A group that has stopped starts only on a member that has all transactions of the others, marks included.
        if (unmarked.length > 0 && own.isGroup && !running) return false;
        const states = await servers.statesOf(all);
        // A later stack may plan the members of before this update, or those after it.
        return [members, planned].every((each) =>
            isHalfOpen(
                each
                    .filter((member) => !isAllowed(givenUp, member))
                    .map((member) => states.get(member)),
            ),
        );
    });
}

/** Whether at least half of the servers that may have data are known to be without a closing mark. `undefined` did not answer. */
function isHalfOpen(servers: readonly (Server | undefined)[]): boolean {
    const possible = servers.filter((server) => server?.cluster !== "");
    const opened = possible.filter((server) => server && !isClosed(server.executed));
    return opened.length * 2 >= possible.length;
}
