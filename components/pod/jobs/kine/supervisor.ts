// The first process of an instance of Kine. It runs Kine within one generation of the table (generation.ts), and then starts it again.
// Kubernetes would pause for up to five minutes between two starts of a container.
//
// While the database is away, Kine keeps running. Its clients then stay connected, and do not back off.

import { type Log, messageOf, RoundLog } from "../../log";
import type { KineInstancePlan } from "../../plans";
import type { Clock } from "../../wait";
import { beginGeneration, endGeneration, type State, stateOf } from "./generation";
import { Instance } from "./instance";
import { convert, type KineTable, type Session, type Sql, using } from "./table";

/** In seconds: the time between two looks at the table, and the time limit of one. */
const LOOK = { every: 1, limit: 2 };

const INCOMPLETE =
    "the table kine is missing or incomplete. If no import runs, import a dump, or raise quorum:credentials.rotate to begin with an empty table";

export interface Supervised {
    readonly plan: KineInstancePlan;
    /** Left out for an engine whose table has no generations. */
    readonly table: KineTable | undefined;
    /** Kine's `--endpoint` as it is now. */
    readonly endpoint: () => string;
    readonly clock: Clock;
    readonly log: Log;
}

export class Supervisor {
    private instance: Instance | undefined;
    /** The table as the running or previous instance has served it. */
    private served: State | undefined;
    /** A session that lasts as long as the instance. If it ends, Kine's connections may have ended too. */
    private sentinel: { readonly session: Session; isLost: boolean } | undefined;
    /** Whether a stopped instance had crossed into a later generation, and no further one has begun yet. */
    private hasCrossed = false;
    private isStopping = false;

    public constructor(private readonly given: Supervised) {}

    /** Never resolves. Rejects if the kernel kills Kine, so that Kubernetes reports the lack of memory. */
    public async run(): Promise<never> {
        const { clock, log } = this.given;
        const rounds = new RoundLog(log);
        for (;;) {
            if (this.instance?.wasKilled) throw new Error("Kine was killed");
            const pause = clock.sleep(LOOK.every);
            await this.round().catch((error: unknown) => rounds.say(messageOf(error)));
            rounds.endRound();
            await pause;
        }
    }

    /** Lets Kine finish its requests. */
    public async stop(): Promise<void> {
        this.isStopping = true;
        await this.instance?.stop("SIGTERM");
    }

    private async round(): Promise<void> {
        const { plan, table, endpoint, clock, log } = this.given;
        if (this.instance && this.sentinel) {
            const { sentinel } = this;
            sentinel.session.sql("SELECT 1").catch(() => (sentinel.isLost = true));
        }
        const reason = this.instance && (await this.reasonToRestart(this.instance));
        if (this.instance && !reason) return;
        if (reason) log(`restart Kine: ${reason}`);
        await this.instance?.stop("SIGKILL");
        this.hasCrossed ||= this.instance?.hasCrossed ?? false;
        this.instance = undefined;
        if (table) await this.prepare(table);
        if (!this.isStopping) this.instance = new Instance(plan, endpoint(), clock);
    }

    private async reasonToRestart(instance: Instance): Promise<string | undefined> {
        const { table } = this.given;
        if (instance.hasEnded) return "it has ended";
        if (table) {
            const state = await this.look(table);
            if (state.generation !== this.served!.generation)
                return "the table's generation has ended";
            this.served = state;
        }
        if (this.sentinel?.isLost) return "connections to the database have ended";
        if (instance.hasCrossed) return "its watches have skipped revisions";
        return (await instance.isStalled()) ? "its watches stand still" : undefined;
    }

    /** Each look has a new session, because an old one could still lead to a former primary. */
    private look(table: KineTable): Promise<State> {
        return using(table.open(LOOK.limit), (sql) => stateOf(table, sql, this.served?.newest));
    }

    /** Resolves when the table has a generation in which Kine may start. */
    private async prepare(table: KineTable): Promise<void> {
        const { identity } = await this.look(table);
        if (identity === undefined) throw new Error(INCOMPLETE);
        const session = await table.open();
        // A large table takes long, so there is no time limit. But a lost primary never answers.
        const done = new AbortController();
        void this.untilChanged(table, identity, done.signal).then(session.close);
        this.served = await this.enterGeneration(table, session.sql).finally(() => done.abort());
        this.sentinel?.session.close();
        this.sentinel = undefined;
        this.sentinel = { session: await table.open(), isLost: false };
    }

    private async untilChanged(table: KineTable, identity: string, done: AbortSignal) {
        const { promise, resolve } = Promise.withResolvers<undefined>();
        done.addEventListener("abort", () => resolve(undefined));
        for (;;) {
            await Promise.race([promise, this.given.clock.sleep(LOOK.every)]);
            if (done.aborted) return;
            const state = await this.look(table).catch(() => ({ identity }));
            if (state.identity !== identity) return;
        }
    }

    private async enterGeneration(table: KineTable, sql: Sql): Promise<State> {
        const { clock, log } = this.given;
        await table.lock(sql);
        await convert(table, sql, log);
        let state = await stateOf(table, sql, this.served?.newest);
        if (state.identity === undefined) throw new Error(INCOMPLETE);
        // A generation that another instance has begun since then has already made the clients list again.
        const isCutOff = this.sentinel?.isLost && state.generation === this.served?.generation;
        if (state.generation === undefined || isCutOff || this.hasCrossed) {
            await endGeneration(sql);
            const revision = await beginGeneration(table, sql, state, clock.date());
            log(`the revision has jumped to ${revision}: API servers list again`);
            this.hasCrossed = false;
            state = await stateOf(table, sql);
            if (state.generation === undefined) throw new Error("the primary has changed again");
        }
        await table.beforeStart?.(sql);
        return state;
    }
}
