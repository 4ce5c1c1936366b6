// A member that was away for so long that the others no longer have the operations that it lacks (`tooStale`) never catches up. It gives up
// its vote, and starts again with an empty disk (start.ts).

import { type Hello, takesPart } from "../answers";
import { abstaining, nameOf } from "../configuration";
import type { Server } from "./server";
import { isOneOfTwoVoters } from "./vote";

/** mongod tries each other member as its source, and one of them again after a minute (src/mongo/db/repl/sync_source_resolver.cpp). */
const STALE_SECONDS = 90;

/** This file asks the next start to remove the data. A new pod lacks it, and finds the member stale again. */
const STALE = "too-stale";

/** Returns a function that is given each answer of the server. */
export function staleWatch({ member, set, files }: Server): (hello: Hello) => Promise<void> {
    const { pod, name } = member;
    let since: number | undefined;
    return async (hello) => {
        const before = since;
        since = undefined;
        if (takesPart(hello) || hello.setName === undefined) return;
        // A member that copies its data may have no users yet, and refuses the login.
        if (!(await set.status(name).catch(() => undefined))?.tooStale) return;
        since = before ?? pod.clock.now();
        if (pod.clock.now() < since + STALE_SECONDS) return;
        const primary = await set.primary(member.record.members);
        const { members } = await set.config(primary);
        if (!members.some((each) => nameOf(each) === name)) return;
        // The primary may need this vote to stay, so it goes while the server still runs. The set refuses that without another majority.
        const hasAbstained = () => set.reconfigure(primary, abstaining(name));
        if (!isOneOfTwoVoters(name, members) && !(await hasAbstained())) return;
        since = undefined;
        pod.log(`${name} was away for longer than the oplog reaches: it is copied again`);
        files.write(STALE, "");
        // mongod is the first process of its container.
        await (await pod.tools()).run(["bash", "-c", "kill -TERM 1"], { seconds: 10 });
    };
}

/** Removes stale data before a start, unless it has become the only data that can be reached. */
export async function removeIfStale({ member, set, files }: Server, remove: () => Promise<void>) {
    if (!files.has(STALE)) return;
    const { members } = await member.readRecord();
    const hellos = await Promise.all(members.map((each) => set.helloIfAny(each)));
    if (hellos.some(takesPart)) await remove();
    files.remove(STALE);
}
