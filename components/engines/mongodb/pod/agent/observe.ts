// What a member's server says about itself, for its readiness and for `quorum status`.

import { memberAt } from "../../../../pod/pod";
import type { Observation, Problem } from "../../../../pod/report";
import {
    CODES,
    entryOf,
    hasCode,
    healthyIn,
    type Hello,
    lagOf,
    primaryIn,
    takesPart,
} from "../answers";
import { nameOf } from "../configuration";
import { MAX_VOTERS } from "../plans";
import { isExpectedInSet } from "./removed";
import type { Server } from "./server";

/** A secondary that is further behind is not ready. An idle primary writes only every 10 s, so a lag of 10 s means nothing. */
const MOST_LAG_SECONDS = 30;

const majorityOf = (voters: number): number => Math.floor(voters / 2) + 1;

export function observer(server: Server): () => Promise<Observation> {
    const { member, set } = server;
    let version: string | undefined;
    return async () => {
        const hello = await set.hello(member.name);
        if (!takesPart(hello)) return absent(server, hello);
        const role = hello.isWritablePrimary ? "primary" : "replica";
        const electable = (hello.hosts ?? []).map(memberAt);
        const status = await set.status(member.name).catch((error: unknown) => {
            if (!hasCode(error, CODES.AuthenticationFailed)) throw error;
        });
        // All members have the same users. If this made them unready, the Services would lead nowhere, although clients can log in.
        if (!status) {
            const [acceptsWrites, counts] = [
                hello.isWritablePrimary,
                electable.includes(member.name),
            ];
            const quorum = majorityOf(electable.length);
            return { role, acceptsWrites, counts, quorum, problems: [refusedLogin(member)] };
        }
        version ??= await set.version(member.name);
        // Only the configuration says whether a member that cannot be elected has a vote.
        const voters =
            status.members.length > electable.length
                ? (await set.config(member.name)).members
                      .filter(({ votes }) => votes > 0)
                      .map(nameOf)
                : electable;
        const quorum = majorityOf(voters.length);
        const present = healthyIn(status).filter((each) => voters.includes(each));
        const lag = hello.isWritablePrimary ? undefined : lagOf(status, member.name);
        return {
            role,
            // Without a primary the lag is unknown, and the member goes on serving reads.
            unready:
                lag !== undefined && lag > MOST_LAG_SECONDS ? `it is ${lag} s behind` : undefined,
            acceptsWrites: hello.isWritablePrimary && present.length >= quorum,
            counts: present.includes(member.name) && primaryIn(status) !== undefined,
            quorum,
            needsManualFailover: electable.length === 1 && voters.length > 1 ? true : undefined,
            lagSeconds: lag,
            version,
        };
    };
}

const refusedLogin = ({ name, pod }: Server["member"]): Problem => ({
    what: `${name} refuses the password of the user quorum, so its lag is unknown and it cannot hand over`,
    remedy: `After new passwords (quorum:credentials.rotate), wait two minutes. Otherwise put that user's password into the keys of Secret ${pod.names.credentials} that end with admin-password`,
});

/** A member that is neither PRIMARY nor SECONDARY. */
async function absent(server: Server, hello: Hello): Promise<Observation> {
    const { name, record } = server.member;
    const voters = hello.hosts?.length ?? Math.min(MAX_VOTERS, record.members.length);
    const because = (unready: string): Observation => ({
        unready,
        acceptsWrites: false,
        counts: false,
        quorum: majorityOf(voters),
        problems: [],
    });
    if (hello.isreplicaset) {
        return isExpectedInSet(server)
            ? because("it does not find itself in the replica set on its disk (REMOVED)")
            : because("it is in no replica set");
    }
    // A member that copies its data may have no users yet, and refuses the login.
    const status = await server.set.status(name).catch(() => undefined);
    if (status?.tooStale)
        return because("it was away for longer than the oplog reaches, and is to be copied again");
    const state = (status && entryOf(status, name)?.stateStr) ?? "STARTUP2";
    return because(
        state === "STARTUP2" ? "it starts, or copies its data" : `its state is ${state}`,
    );
}
