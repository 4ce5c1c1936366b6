// The commands that agents and jobs send to a replica set. Each is one attempt, and its caller repeats it.

import { messageOf } from "../../../pod/log";
import type { Pod } from "../../../pod/pod";
import { type Hello, isServerError, type Status } from "./answers";
import { type Change, nameOf, type SetConfig } from "./configuration";
import { COMMAND_SECONDS, type Send, type Target } from "./connections";
import { PORT } from "./plans";

/** How long a primary that steps down waits for a secondary to catch up. It accepts no writes meanwhile. */
export const CATCH_UP_SECONDS = 10;
/** How long it cannot be elected again. */
const STEP_DOWN_SECONDS = 30;
/**
 * Without a time limit the server waits for a majority for ever, and applies a change after the client has given up
 * (src/mongo/db/repl/replset_commands.cpp). The server gives up before the client does.
 */
const RECONFIGURE_SECONDS = COMMAND_SECONDS - 5;

/** No member has said that it is primary. `answers` has the members that have answered. */
export class NoPrimary extends Error {
    public constructor(
        public readonly answers: ReadonlyMap<string, Hello>,
        silences: readonly string[],
    ) {
        super(["no member is primary", ...silences].join("; "));
    }
}

export class ReplicaSet {
    public constructor(
        public readonly pod: Pod,
        private readonly send: Send,
    ) {}

    /** A member's host and port in the set's configuration. */
    public hostOf(member: string): string {
        return `${this.pod.hostOf(member)}:${PORT}`;
    }

    public run<T>(target: string | Target, command: Readonly<Record<string, unknown>>): Promise<T> {
        const to = typeof target === "string" ? { member: target } : target;
        return this.send(to, command) as Promise<T>;
    }

    public hello(member: string): Promise<Hello> {
        return this.run({ member, isAnonymous: true }, { hello: 1 });
    }

    /** Resolves to `undefined` if the member does not answer. */
    public helloIfAny(member: string): Promise<Hello | undefined> {
        return this.hello(member).catch(() => undefined);
    }

    public status(member: string): Promise<Status> {
        return this.run(member, { replSetGetStatus: 1 });
    }

    public async config(member: string): Promise<SetConfig> {
        return (await this.run<{ config: SetConfig }>(member, { replSetGetConfig: 1 })).config;
    }

    /** Whether a member is under `fsyncLock`, as for a snapshot of its disk. It can neither apply writes nor lead then. */
    public async isLocked(member: string): Promise<boolean> {
        // The filter matches no operation. One of another user can be too large to be listed, which fails the command.
        const { fsyncLock } = await this.run<{ fsyncLock?: boolean }>(member, {
            currentOp: 1,
            $ownOps: true,
            op: "",
        });
        return fsyncLock === true;
    }

    /** The lock can also block a login, so a member that does not answer counts as locked. */
    public mayBeLocked(member: string): Promise<boolean> {
        return this.isLocked(member).catch((error: unknown) => !isServerError(error));
    }

    /** The release that a member runs, for example `8.0.26`. */
    public async version(member: string): Promise<string> {
        return (await this.run<{ version: string }>(member, { buildInfo: 1 })).version;
    }

    /** Resolves to the first of these members that says it is primary. Otherwise rejects with {@link NoPrimary}. */
    public async primary(members: readonly string[]): Promise<string> {
        const answers = new Map<string, Hello>();
        const silences: string[] = [];
        const ask = async (member: string) => {
            const hello = await this.hello(member).catch((error: unknown) => {
                silences.push(`${member}: ${messageOf(error)}`);
                throw error;
            });
            answers.set(member, hello);
            if (!hello.isWritablePrimary) throw new Error(`${member} is not primary`);
            return member;
        };
        return Promise.any(members.map(ask)).catch(() => {
            throw new NoPrimary(answers, silences.sort());
        });
    }

    /**
     * Makes one step of a change. Resolves when a majority has the resulting configuration, also if nothing had to change. Resolves to
     * `undefined` if the step cannot be made yet.
     */
    public async reconfigure(
        primary: string,
        change: Change,
    ): Promise<"changed" | "unchanged" | undefined> {
        const { config, commitmentStatus } = await this.run<{
            config: SetConfig;
            commitmentStatus: boolean;
        }>(primary, { replSetGetConfig: 1, commitmentStatus: true });
        if (!commitmentStatus) return undefined;
        const step = change(config.members, primary);
        if (!step) return "unchanged";
        // A primary refuses a configuration in which it could not be primary.
        if (!step.members.some((each) => nameOf(each) === primary && each.priority > 0)) {
            this.pod.log(`${primary} leads, and steps down first: ${step.text}`);
            await this.stepDown(primary);
            return undefined;
        }
        await this.run(primary, {
            replSetReconfig: { ...config, version: config.version + 1, members: step.members },
            maxTimeMS: RECONFIGURE_SECONDS * 1000,
        });
        this.pod.log(step.text);
        return "changed";
    }

    /** Resolves to whether the primary has stepped down. It then tells a secondary that has all its writes to call an election at once. */
    public async stepDown(primary: string): Promise<boolean> {
        try {
            await this.run(primary, {
                replSetStepDown: STEP_DOWN_SECONDS,
                secondaryCatchUpPeriodSecs: CATCH_UP_SECONDS,
            });
            return true;
        } catch (error) {
            this.pod.log(`${primary} does not step down: ${messageOf(error)}`);
            return false;
        }
    }
}
