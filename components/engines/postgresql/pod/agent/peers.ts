// The agent's questions to other members' servers. They go to the addresses in the record, so a failover needs no DNS.

import type { Member } from "../../../../pod/agent/member";
import { within } from "../../../../pod/wait";
import { adminLogin } from "../members";
import { type Network, SharedSession } from "../network";
import { WRONG_PASSWORD } from "../session";
import { TOO_MANY_CONNECTIONS } from "../sql";

const QUERY_SECONDS = 5;

/** How long a round waits for the primary's answer, in seconds. A later answer counts in a later round. */
const PATIENCE_SECONDS = 0.2;

/** A server that refuses a login in these ways runs. Another primary would refuse it too. */
const SIGNS_OF_LIFE = [WRONG_PASSWORD, TOO_MANY_CONNECTIONS, "28000"];

export class Peers {
    /** A member asks only one other at a time: the primary, or its own successor. */
    private peer: { readonly host: string; readonly session: SharedSession } | undefined;
    private question: { readonly member: string; readonly answer: Promise<boolean> } | undefined;

    public constructor(
        private readonly member: Member,
        private readonly network: Network,
    ) {}

    public async ask<Row extends object>(other: string, text: string): Promise<Row> {
        const { pod, record } = this.member;
        const host = record.addresses[other] ?? pod.hostOf(other);
        if (this.peer?.host !== host) {
            this.peer?.session.end();
            const login = () => ({
                ...adminLogin(pod, host),
                certifiedAs: pod.hostOf(other),
                seconds: QUERY_SECONDS,
            });
            this.peer = { host, session: new SharedSession(() => this.network.open(login())) };
        }
        return (await this.peer.session.rows<Row>(text))[0]!;
    }

    public async hears(member: string): Promise<boolean> {
        if (this.question?.member !== member) {
            const answer = this.ask<{ leads: boolean }>(
                member,
                "SELECT NOT pg_is_in_recovery() AS leads",
            ).then(
                ({ leads }) => leads,
                (error: unknown) => SIGNS_OF_LIFE.includes((error as { code: string }).code),
            );
            this.question = { member, answer };
        }
        const leads = await within(PATIENCE_SECONDS, this.question.answer).catch(() => undefined);
        if (leads !== undefined) this.question = undefined;
        return leads ?? false;
    }
}
