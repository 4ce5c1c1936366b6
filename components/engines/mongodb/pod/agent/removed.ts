// Restarts a server that has not found itself in the configuration on its disk (REMOVED). mongod looks only once, at its start. After that
// only a restart or another member's heartbeat can help, and after an outage of all members nobody sends one.

import type { Hello } from "../answers";
import { REMOVED_SECONDS } from "../plans";
import type { Server } from "./server";

/** This file exists from the start of a member with data until its server was seen in the replica set. A later removal is meant. */
const EXPECTED = "expected-in-set";

export function expectInSet({ files }: Server, isExpected: boolean): void {
    if (isExpected) files.write(EXPECTED, "");
    else files.remove(EXPECTED);
}

export const isExpectedInSet = ({ files }: Server): boolean => files.has(EXPECTED);

/** Returns a function that is given each answer of the server. A server without an answer is busy or starting, and is left alone. */
export function restarter(server: Server): (hello: Hello | undefined) => Promise<void> {
    const { pod, name } = server.member;
    let since: number | undefined;
    return async (hello) => {
        if (hello && !hello.isreplicaset) expectInSet(server, false);
        since = hello && isExpectedInSet(server) ? (since ?? pod.clock.now()) : undefined;
        if (since === undefined || pod.clock.now() < since + REMOVED_SECONDS) return;
        since = undefined;
        pod.log(
            `${name} is in no replica set, and its disk has one (REMOVED): its server is restarted`,
        );
        // mongod is the first process of its container.
        await (await pod.tools()).run(["bash", "-c", "kill -TERM 1"], { seconds: 10 });
    };
}
