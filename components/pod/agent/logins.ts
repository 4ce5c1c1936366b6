// Logs in as the application does: through each Service, with the mounted password. `quorum status` has no password, and may be outside of
// the network, so the agents try for it. Only the report learns of the result.

import { messageOf } from "../log";
import type { FailedLogin, Observation } from "../report";
import { within } from "../wait";
import type { Member } from "./member";
import type { Observer } from "./observer";

export interface LoginVerbs {
    /** The Services through which applications reach the database now. The first is the one for writes. */
    services(): Promise<readonly string[]>;
    /** Opens a new connection, and waits for the answer to a constant statement. */
    logIn(service: string): Promise<unknown>;
    /** `locked`: an administrator has turned the account off, so no application uses it. */
    causeOf(error: unknown): FailedLogin["cause"] | "locked";
}

/** The seconds between two rounds. A login costs the agent about 10 ms of CPU. */
export const LOGIN_SECONDS = 30;
/** The same after a failure, so that its end shows soon. A wrong password is not repeated so often, because servers count such attempts. */
const FOLLOW_SECONDS = 5;
/** The time limit of a login, in seconds. */
export const ATTEMPT_SECONDS = 10;
/** How long a login must fail before it is reported, in seconds. A handover or a pause of the pooler is shorter. */
const FAILING_SECONDS = 20;
/** The same for a password that the primary refuses. In a rotation, the kubelet may take two minutes to mount the new one. */
const MOUNT_SECONDS = 180;

export class Logins {
    private failures: readonly (FailedLogin & { readonly since: number })[] = [];
    /** The member's role in the last round. Left out if that has tried nothing. */
    private role: Observation["role"];
    private triedAt = -Infinity;

    public constructor(
        private readonly member: Member,
        private readonly observer: Observer,
        private readonly verbs?: LoginVerbs,
    ) {}

    /** Runs one round. Resolves to the seconds until the next one. */
    public async next(): Promise<number> {
        const { member, verbs } = this;
        const { server } = await this.observer.view(FOLLOW_SECONDS);
        // A member that is cut off or stops says nothing about the Services.
        const role = verbs && server?.counts && !member.isStopping ? server.role : undefined;
        // After a failover, the time without a primary does not count against the new one.
        if (role !== this.role) [this.failures, this.role] = [[], undefined];
        if (role === undefined) return FOLLOW_SECONDS;
        const found = await tryAll(verbs!);
        const now = member.pod.clock.now();
        this.failures = found.map((failure) => ({
            ...failure,
            since:
                this.failures.find(
                    ({ service, cause }) => service === failure.service && cause === failure.cause,
                )?.since ?? now,
        }));
        [this.role, this.triedAt] = [role, now];
        return found.some(({ cause }) => cause !== "password") ? FOLLOW_SECONDS : LOGIN_SECONDS;
    }

    /** The failures for the report. `undefined` until the member has tried in its present role. */
    public lasting(server: Observation | undefined): readonly FailedLogin[] | undefined {
        const patience = ({ service, cause }: FailedLogin) =>
            cause === "password" && service === this.member.pod.cluster.name
                ? MOUNT_SECONDS
                : FAILING_SECONDS;
        if (this.role === undefined || this.role !== server?.role) return undefined;
        return this.failures
            .filter((failure) => this.triedAt - failure.since >= patience(failure))
            .map(({ service, cause, message }) => ({ service, cause, message }));
    }
}

async function tryAll(verbs: LoginVerbs): Promise<FailedLogin[]> {
    type Found = Omit<FailedLogin, "cause"> & { cause: ReturnType<LoginVerbs["causeOf"]> };
    const attempt = (service: string): Promise<Found[]> =>
        within(ATTEMPT_SECONDS, verbs.logIn(service)).then(
            () => [],
            (error: unknown) => [
                { service, cause: verbs.causeOf(error), message: messageOf(error) },
            ],
        );
    const [writes, ...others] = await verbs.services();
    const found = await attempt(writes!);
    // What the primary says about the account holds for every way to it.
    if (!found.some(({ cause }) => cause === "password" || cause === "locked"))
        found.push(...(await Promise.all(others.map(attempt))).flat());
    return found.filter((failure): failure is FailedLogin => failure.cause !== "locked");
}

/** The Services for writes and for reads. */
export const ownServices = ({ name }: { readonly name: string }): string[] => [
    name,
    `${name}-read`,
];
