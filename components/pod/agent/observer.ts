// The agent's view of its server, shared by the readiness probe and the report.

import { messageOf } from "../log";
import type { Observation, Report } from "../report";
import { within } from "../wait";
import type { Member } from "./member";

/** The time limit of one look, in seconds. It is shorter than that of a probe. */
const LOOK_SECONDS = 8;

export type View = Pick<Report, "server" | "silence">;

export class Observer {
    private last: { readonly view: View; readonly at: number } | undefined;
    /** A question that has no answer yet. It is not asked a second time. */
    private asked: Promise<Observation> | undefined;

    public constructor(
        private readonly member: Member,
        private readonly observe: () => Promise<Observation>,
    ) {}

    /** The newest view, if it is at most so many seconds old. Otherwise it asks the server. */
    public async view(seconds: number): Promise<View> {
        const { clock } = this.member.pod;
        if (this.last && clock.now() - this.last.at < seconds) return this.last.view;
        this.asked ??= this.observe().finally(() => (this.asked = undefined));
        const view = await within(LOOK_SECONDS, this.asked).then(
            (server) => ({ server }),
            (error: unknown) => ({ silence: messageOf(error) }),
        );
        this.last = { view, at: clock.now() };
        return view;
    }
}
