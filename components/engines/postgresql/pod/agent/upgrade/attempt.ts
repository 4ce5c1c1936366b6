// One attempt of a major upgrade (../../upgrade/steps.ts), as one member takes part in it.

import { mkdirSync, rmSync } from "node:fs";
import { isMajority } from "../../../../../pod/jobs/job";
import type { Tools } from "../../../../../pod/pod";
import {
    type Changes,
    type ClusterRecord,
    type MajorUpgrade,
    union,
    without,
} from "../../../../../pod/record";
import { type Process, STARTED } from "../../../../../pod/runner";
import { readTextIfAny, writeShared } from "../../../../../pod/shared-files";
import { waitFor, within } from "../../../../../pod/wait";
import type { ServerSettings } from "../../plans";
import { commandOf, type Directory, optionsOf, QUIET } from "../../upgrade/pg-upgrade";
import { BEAT_SECONDS, isUndecided, silenceWatch } from "../../upgrade/steps";
import type { Context } from "../context";
import { stop } from "../server/postmaster";

/** The seconds between two looks at the record. Writes wait for most of them. */
const LOOK_SECONDS = 0.25;
const START_SECONDS = 120;

/** The folder with everything that an upgrade puts on the disk. */
export const folderOf = ({ member }: Context): string => `${member.plan.disk}/upgrade`;
export const newDataOf = (context: Context): string => `${folderOf(context)}/new`;

/** This file has the start time of the server's container while programs of an upgrade may run there. It outlasts a restart of the agent. */
const usedFile = ({ member }: Context): string => `${member.plan.own.home}/upgrading`;
const containerOf = ({ member }: Context): string =>
    readTextIfAny(`${member.pod.paths.run}/${STARTED}`);

export const mayHaveLeftovers = (context: Context): boolean =>
    readTextIfAny(usedFile(context)) === (containerOf(context) || undefined);

export class Attempt {
    public readonly old: Directory;
    public readonly next: Directory;
    /** The folder for the sockets of this attempt's servers. */
    public readonly sockets: string;
    /** The replicas that confirm the first write. With the primary they are a majority. The others run nothing on the new data. */
    public readonly confirming: readonly string[];
    /** Whether this member has stopped its server. No round may start it before this attempt has ended. */
    public hasStopped = false;
    /** Set while pg_upgrade runs. If it is killed, the server that it has started goes on. */
    public mayLeaveServer = false;
    private readonly servers: Process[] = [];

    public constructor(
        public readonly context: Context,
        public readonly upgrade: MajorUpgrade,
        public readonly members: readonly string[],
    ) {
        this.old = { path: context.data.path, major: context.data.major };
        this.next = { path: newDataOf(context), major: upgrade.major };
        this.sockets = `${context.member.plan.own.home}/upgrade`;
        this.confirming = without(members, upgrade.primary).filter(
            (_, others) => !isMajority(others + 1, members.length),
        );
    }

    /** Removes the files of earlier attempts. A server whose directory is gone ends by itself. */
    public async prepare(): Promise<void> {
        await this.context.data.removeFolder(folderOf(this.context));
        rmSync(this.sockets, { recursive: true, force: true });
        for (const folder of [folderOf(this.context), this.sockets]) mkdirSync(folder);
    }

    /** Changes the upgrade in the record, together with other fields. Rejects if it is decided, or no longer wanted. */
    public async change(
        change: (upgrade: MajorUpgrade, record: ClusterRecord) => Partial<MajorUpgrade>,
        others: Changes = {},
    ): Promise<void> {
        await this.context.member.changeRecord((record) => {
            const upgrade = this.own(record.upgrade);
            if (!isUndecided(upgrade)) throw new Error("the upgrade has ended");
            if (record.wantedMajor !== upgrade.major) {
                throw new Error(`a newer update asks for PostgreSQL ${record.wantedMajor}`);
            }
            return { ...others, upgrade: { ...upgrade, ...change(upgrade, record) } };
        });
    }

    /** Says that this member has done its part of a step. A write that is repeated must not count for the next step. */
    public finishStep(own: MajorUpgrade["step"]): Promise<void> {
        const { name } = this.context.member;
        return this.change(({ step, ready }) =>
            step === own ? { ready: union(ready, [name]) } : {},
        );
    }

    /** Gives signs of life until the work has ended. */
    public async whileBeating(work: Promise<void>): Promise<void> {
        const { name } = this.context.member;
        const beat = () =>
            this.change(({ beats }) => ({ beats: { ...beats, [name]: (beats[name] ?? 0) + 1 } }));
        const timer = setInterval(() => void beat().catch(() => undefined), BEAT_SECONDS * 1000);
        await work.finally(() => clearInterval(timer));
    }

    /** Waits until the upgrade is in a state. Rejects if it fails, if a member is silent, or at the limit. Default: no limit. */
    public async await(
        holds: (upgrade: MajorUpgrade) => boolean,
        { seconds = Infinity, otherwise = "" } = {},
    ) {
        const { member, clock } = this.context;
        const silence = silenceWatch(this.members, clock.now);
        const found = await waitFor({ seconds, every: LOOK_SECONDS, clock }, async () => {
            const record = await member.readRecord().catch(() => undefined);
            if (!record) return undefined;
            const upgrade = this.own(record.upgrade);
            if (holds(upgrade)) return upgrade;
            const reason = silence(upgrade);
            if (reason !== undefined) throw new Error(reason);
            return undefined;
        });
        if (!found) throw new Error(`${otherwise} within ${seconds} s`);
        return found;
    }

    public async stopServer(): Promise<void> {
        this.hasStopped = true;
        await this.context.exclusively(() => stop(this.context.local));
    }

    /** The programs for the time in which the member's server does not run. Unless {@link stopPrograms} has ended them, the container is restarted. */
    public async tools(): Promise<Tools> {
        const tools = await this.context.member.pod.tools();
        writeShared(usedFile(this.context), containerOf(this.context));
        return tools;
    }

    /** Stops the servers of this attempt. */
    public async stopPrograms(): Promise<void> {
        for (const server of this.servers.splice(0))
            await within(START_SECONDS, server.stop("INT"));
        if (!this.mayLeaveServer) rmSync(usedFile(this.context), { force: true });
    }

    /** Starts a server that the rounds do not know. Resolves when it accepts connections, or follows a primary. */
    public async startServer(
        tools: Tools,
        { major, path }: Directory,
        settings: ServerSettings,
        ...flags: string[]
    ): Promise<Process> {
        const options = optionsOf({ ...QUIET, unix_socket_directories: this.sockets, ...settings });
        const server = tools.start(commandOf(major, "postgres", "-D", path, ...flags, ...options));
        this.servers.push(server);
        const isUp = () => /^(ready|standby)/m.test(readTextIfAny(`${path}/postmaster.pid`));
        const patience = { seconds: START_SECONDS, every: 0.1, clock: this.context.clock };
        if ((await waitFor(patience, () => server.hasEnded() || isUp())) && !server.hasEnded()) {
            return server;
        }
        throw new Error(`PostgreSQL ${major} does not start: ${server.failure().message}`);
    }

    private own(upgrade: MajorUpgrade | undefined): MajorUpgrade {
        if (upgrade?.attempt === this.upgrade.attempt && upgrade.step !== "failed") return upgrade;
        throw new Error("the upgrade has ended");
    }
}
