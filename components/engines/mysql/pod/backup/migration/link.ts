// The verbs of the follower and the cutover.

import type { Cluster } from "../../../../../pod/backup/cluster";
import type { Checksum } from "../../../../../pod/backup/migration/checksum";
import type {
    Both,
    Description,
    Descriptions,
    Link,
    Table,
} from "../../../../../pod/backup/migration/link";
import type { Source } from "../../../../../pod/backup/migration/source";
import type { Clock } from "../../../../../pod/wait";
import { parseTransactions } from "../../transactions";
import { quoteString } from "../../sql";
import { asApplier } from "./applier";
import { carryAccounts, carryPrograms } from "./carrying";
import { removeChannel, removeChannels, stopChannel, tendChannel } from "./channel";
import { exactDefaultsOf } from "./columns";
import { countersOf, describeSchema, describeSettings } from "./description";
import { alteration, endBlockers, isClosed, refusesWrites, setClosed } from "./fence";
import { decide, handOver } from "./handover";
import { type Alteration, carryIndexes } from "./indexes";
import { notesOf, obstaclesOf } from "./obstacles";
import { type Column, qualified, summaryOf, tablesOf } from "./rows";
import { Sessions, type Side } from "./sessions";
import { BEGIN_SNAPSHOT, executedBy, hasReached, whilePaused } from "./snapshot";
import { stampsOf, Statements } from "./stamps";
import { setAuthority, setStage, stageOf } from "./state";
import { Watch, without } from "./writes";

/** How long one look at the replication goes on skipping statements. */
const SKIPPING_SECONDS = 20;

export class MysqlLink implements Link {
    private readonly sessions: Sessions;
    private readonly watches: Partial<Record<Side, Watch>> = {};
    private readonly largestRows = new Map<string, number>();
    private columns = new Map<string, Column[]>();
    private statements: Statements | undefined;
    private hasClosedOld = false;

    public constructor(
        private readonly clock: Clock,
        private readonly source: Source,
        cluster: Cluster,
        private readonly database: string,
    ) {
        this.sessions = new Sessions(source, cluster, database);
    }

    private async setClosed(side: Side, wanted: boolean): Promise<void> {
        const session = await this.sessions.with(side);
        this.watches[side]?.own.add(alteration(session, true));
        await setClosed(this.clock, session, await this.sessions.with(side, "second"), wanted);
    }

    /** Quorum changes the new database by statements that the replication does not carry. */
    private async whileOpen(work: () => Promise<void>): Promise<void> {
        this.watches.new?.own.add(alteration(await this.sessions.primary(), false));
        await this.setClosed("new", false);
        await work().finally(() => this.setClosed("new", true));
    }

    private async alter(alterations: readonly Alteration[]): Promise<void> {
        if (alterations.length === 0) return;
        const primary = await this.sessions.primary();
        const defaults = await exactDefaultsOf(primary);
        await this.whileOpen(async () => {
            for (const [table, clauses] of alterations) {
                const all = [...clauses, ...(defaults.get(table) ?? [])];
                const statement = `ALTER TABLE ${qualified(primary, table)} ${all.join()}`;
                this.watches.new?.own.add(statement);
                await primary.run(statement);
            }
        });
    }

    private async tendChannel(): Promise<boolean> {
        const primary = await this.sessions.primary();
        return tendChannel(this.clock, this.sessions, (work) =>
            this.whileOpen(() =>
                asApplier(primary, (login) => this.sessions.openPrimary(login), work),
            ),
        );
    }

    public async isFollowing(): Promise<boolean> {
        return ["following", "closing"].includes(
            (await stageOf(await this.sessions.primary())) ?? "",
        );
    }

    public async follow(): Promise<string | undefined> {
        const primary = await this.sessions.primary();
        await setAuthority(primary, this.source.authority);
        try {
            // Statements that are skipped come in series, and the applier stops at each.
            const end = this.clock.now() + SKIPPING_SECONDS;
            while ((await this.tendChannel()) && this.clock.now() < end)
                await this.clock.sleep(0.1);
        } finally {
            // This comes second, because only the channel ends a prepared transaction that it has brought.
            await this.setClosed("new", true);
        }
        const servers = await this.sessions.both();
        const isNear = () => this.catchUp(1);
        await carryIndexes(servers, isNear, (alterations) => this.alter(alterations));
        await carryPrograms(servers, isNear, {
            whileOpen: (work) => this.whileOpen(work),
            open: (login) => this.sessions.openPrimary(login),
        });
        await carryAccounts(servers, isNear);
        const behind = without(await executedBy(servers.old), await executedBy(primary));
        const count = [...parseTransactions(behind).values()]
            .flat()
            .reduce((sum, [first, last]) => sum + last - first + 1, 0);
        return count > 0 ? `${count} transactions` : undefined;
    }

    public async catchUp(seconds: number): Promise<boolean> {
        const servers = await this.sessions.both();
        const [gtids, end] = [await executedBy(servers.old), this.clock.now() + seconds];
        while (!(await hasReached(servers.new, gtids, 0.1))) {
            if (this.clock.now() > end) return false;
            await this.tendChannel();
            // The statement that has closed the old database arrives here too, and waits for readers.
            if (this.hasClosedOld) await endBlockers(servers.new);
        }
        return true;
    }

    public async obstacles(): Promise<string[]> {
        return obstaclesOf(await this.sessions.both(), this.source);
    }

    public async describe(): Promise<Descriptions> {
        const both = await this.sessions.onBoth(
            async (session, side) =>
                new Map([
                    ...(await describeSchema(session, this.database, side)),
                    ...(await describeSettings(session)),
                ]),
        );
        const servers = await this.sessions.both();
        const running = await servers.new.list(`SELECT event_name FROM information_schema.events
            WHERE event_schema = ${quoteString(this.database)} AND status = 'ENABLED'`);
        for (const name of running)
            both.new.set(`event ${name}: state`, "enabled before the cutover");
        return { ...both, notes: await notesOf(servers, this.largestRows) };
    }

    public async tables(): Promise<Table[]> {
        const columns = await this.sessions.onBoth(tablesOf);
        const stamps = await this.sessions.onBoth(stampsOf);
        await this.statements?.read();
        const old = await this.sessions.with("old");
        const sizes = await old.rows(`SELECT table_name, data_length FROM information_schema.tables
            WHERE table_schema = ${quoteString(old.database)} AND table_type = 'BASE TABLE'`);
        this.columns = columns.old;
        const layoutOf = (side: Side, name: string) => JSON.stringify(columns[side].get(name));
        return sizes
            .filter(
                ([name]) =>
                    columns.old.has(name!) && layoutOf("old", name!) === layoutOf("new", name!),
            )
            .map(([name, bytes]) => ({
                ...{ name: name!, bytes: Number(bytes) },
                // The new cluster computes generated columns again, without all settings of the writer's session.
                isDoubtful: columns.old.get(name!)!.some(({ isGenerated }) => isGenerated),
                stamp: [
                    stamps.old(name!),
                    stamps.new(name!),
                    layoutOf("old", name!),
                    this.statements?.about(name!) ?? 0,
                ].join(" "),
            }));
    }

    public async checksums({ name }: Table, pause: boolean): Promise<Both<Checksum> | undefined> {
        const servers = await this.sessions.both();
        const begin = async (seconds: number) => {
            await servers.old.run(BEGIN_SNAPSHOT);
            const isThere = await hasReached(servers.new, await executedBy(servers.old), seconds);
            await servers.new.run(BEGIN_SNAPSHOT);
            return isThere;
        };
        // Writers are not paused for a cluster that is far behind.
        const isSameCommit =
            pause &&
            (await this.catchUp(1)) &&
            (await whilePaused(
                await this.sessions.with("old", "second"),
                { tables: [name], seconds: 1 },
                () => begin(1),
            ));
        if (!pause) await begin(1);
        const summaries =
            pause && !isSameCommit
                ? undefined
                : await this.sessions.onBoth((session) =>
                      summaryOf(session, name, this.columns.get(name)!),
                  );
        await this.sessions.onBoth((session) => session.run("COMMIT"));
        if (summaries) this.largestRows.set(name, summaries.new.largestRow);
        return summaries && { old: summaries.old.checksum, new: summaries.new.checksum };
    }

    private async close(side: Side): Promise<void> {
        const session = await this.sessions.with(side);
        this.watches[side] = await Watch.after(session, this.database, () =>
            this.setClosed(side, true),
        );
        if (await refusesWrites(session)) return;
        throw new Error(
            `somebody has opened ${session.database} again: let nobody run ALTER SCHEMA during the cutover`,
        );
    }

    public async closeNew(): Promise<void> {
        // After a refused cutover, the statement that has opened the old database may still be on its way.
        await this.catchUp(1);
        await this.close("new");
        this.statements = await Statements.fromNow(await this.sessions.with("old"), this.database);
    }

    public async closeOld(): Promise<void> {
        // The logs since the beginning of the comparison are read now, while the old server still takes writes. The second reading has
        // what was written during the first.
        await this.statements?.read();
        await this.writesTo("new");
        await this.statements?.read();
        // A database that somebody else has closed stays closed after a refusal.
        if (!(await isClosed(await this.sessions.with("old")))) {
            await setStage(await this.sessions.primary(), "closing");
            this.hasClosedOld = true;
        }
        await this.close("old");
    }

    public async carrySequences(): Promise<Both<Description>> {
        const before = await this.sessions.onBoth(countersOf);
        await this.alter(
            [...before.old]
                .filter(([table, next]) => (before.new.get(table) ?? next) !== next)
                .map(([table, next]) => [table, [`AUTO_INCREMENT = ${next}`]]),
        );
        return this.sessions.onBoth(async (session) => {
            const counters = [...(await countersOf(session))];
            return new Map(
                counters.map(([table, next]) => [`table ${table}: AUTO_INCREMENT`, next]),
            );
        });
    }

    private async writesTo(side: Side): Promise<string[]> {
        const watch = this.watches[side];
        if (!watch) throw new Error(`the ${side} database was not closed`);
        const old = await this.sessions.with("old");
        return watch.look(side === "new" ? () => executedBy(old) : undefined);
    }

    public async laterWrites(): Promise<string[]> {
        await stopChannel(await this.sessions.primary());
        const signs = await this.sessions.onBoth(async (session, side) => {
            const server = side === "old" ? "the old server" : "the new cluster";
            return [
                ...(await this.writesTo(side)).map((sign) => `${server} has ${sign}`),
                ...((await refusesWrites(session)) ? [] : [`${server} was opened again`]),
            ];
        });
        return [...signs.old, ...signs.new];
    }

    /** The new database stays closed, as it is during the whole follow. */
    public async reopen(): Promise<void> {
        // The old server's clients do not wait for a new cluster that is away.
        const stage = await this.sessions
            .primary()
            .then(stageOf)
            .catch(() => "closing");
        if (stage !== "closing") return;
        await this.setClosed("old", false);
        this.hasClosedOld = false;
        await setStage(await this.sessions.primary(), "following");
    }

    public async finish(): Promise<void> {
        const primary = await this.sessions.primary();
        if (await this.isFollowing()) await decide(await this.sessions.both());
        if ((await stageOf(primary)) === undefined) return;
        await removeChannel(primary);
        await this.setClosed("new", false);
        await removeChannels(this.sessions);
        await handOver(primary);
    }

    /** Quorum creates nothing on the old server. */
    public async withdraw(): Promise<void> {}

    public readonly end = (): void => this.sessions.close();
}
