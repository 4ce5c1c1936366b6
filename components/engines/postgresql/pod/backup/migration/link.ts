// The follower's verbs for PostgreSQL.

import type { BackupContext } from "../../../../../pod/backup/database";
import type { Cluster } from "../../../../../pod/backup/cluster";
import type { Both, Link, Table } from "../../../../../pod/backup/migration/link";
import { about, type Source } from "../../../../../pod/backup/migration/source";
import { waitFor } from "../../../../../pod/wait";
import { describe } from "./description";
import { Fence, open, preparedIn } from "./fence";
import { forcing } from "./forced";
import { dropTemporaryLogin } from "./temporary-login";
import { obstaclesIn } from "./obstacles";
import { openOld, openOutside } from "./old-server";
import { type StoredTable, storedTables } from "./relations";
import * as replication from "./replication";
import { rolesOf } from "./roles";
import { carrySequences, checksumOf, withoutWriters } from "./rows";
import { type Address, Session } from "./session";
import { storedSettings } from "./settings";
import { endState, entriesOf, PAIRS, UNGUARDING_AT_CUTOVER } from "./state";
import { followTables, replicatedTables } from "./tables";

const { SUBSCRIPTION, awaitConfirmation } = replication;

/** How long a table's writers wait for the new cluster to catch up, in seconds. */
const PAUSE_SECONDS = 1;
/** The age from which a prepared transaction stands in the way of a cutover, in seconds. */
const PREPARED_SECONDS = 1;

/** `locker` and `clock` are further sessions in the old database. The two that are outside close and open the databases. */
type Name = "old" | "locker" | "clock" | "outsideOld" | "new" | "outsideNew";

export class PostgresqlLink implements Link {
    private readonly opened = new Map<Name, Promise<Session>>();
    private readonly fences: { old?: Fence; new?: Fence } = {};
    private listed = new Map<string, StoredTable>();
    private uncreated: readonly string[] = [];
    private firstSettings: string | undefined;

    public constructor(
        private readonly context: BackupContext,
        private readonly source: Source,
        private readonly cluster: Cluster,
    ) {}

    public async isFollowing(): Promise<boolean> {
        const outside = await this.session("outsideNew");
        if (await outside.value<boolean>("SELECT pg_is_in_recovery()"))
            throw new Error("the cluster has no primary");
        return outside.value<boolean>(
            "SELECT EXISTS (SELECT FROM pg_subscription WHERE subname = $1)",
            SUBSCRIPTION,
        );
    }

    public async follow(): Promise<string | undefined> {
        const { context, source } = this;
        const sessions = await this.both();
        const look = async () => {
            const [slot] = await sessions.old.rows<{ active: boolean; behind: string }>(
                "SELECT active, pg_current_wal_flush_lsn() - confirmed_flush_lsn AS behind FROM pg_replication_slots WHERE slot_name = $1 AND wal_status <> 'lost'",
                source.label,
            );
            if (!slot)
                throw new Error(
                    `its replication slot ${source.label} is lost: begin again with a new stack`,
                );
            return slot.active && slot;
        };
        if (!(await look())) {
            await replication.renewLogin(sessions.new, source);
            await sessions.new.run(`ALTER SUBSCRIPTION ${SUBSCRIPTION} ENABLE`);
        }
        const [primary, outside] = [await this.primary(), await this.session("outsideNew")];
        const locker = () => this.session("locker");
        this.uncreated = await followTables({
            context,
            source,
            sessions,
            primary,
            outside,
            locker,
        });
        // A subscription that fails at a row connects again and again, so only its progress counts.
        const before = await waitFor({ seconds: 3, every: 0.1, clock: context.clock }, look);
        if (
            before &&
            (await awaitConfirmation(this.context.clock, sessions.old, source, PAUSE_SECONDS))
        )
            return undefined;
        const after = before && (await look());
        if (!after)
            throw new Error(
                `the subscription stops at an error, which the log of the primary's pod has (docs/migrate.md, "Schema changes")`,
            );
        return `${after.behind} bytes of WAL`;
    }

    public async catchUp(seconds: number): Promise<boolean> {
        return awaitConfirmation(
            this.context.clock,
            await this.session("old"),
            this.source,
            seconds,
        );
    }

    public async obstacles(): Promise<string[]> {
        const { label } = this.source;
        const sessions = await this.both();
        const replicated = await replicatedTables({
            sessions,
            outside: await this.session("outsideNew"),
        });
        const tables = (await storedTables(sessions.old, label)).filter(({ hasRows }) => hasRows);
        const isWhole = await sessions.old.value<boolean | undefined>(
            `SELECT pubinsert AND pubupdate AND pubdelete AND pubtruncate AND NOT pubviaroot AND NOT EXISTS (SELECT FROM pg_publication_rel r,
                to_jsonb(r) AS j WHERE prpubid = p.oid AND coalesce(j->>'prqual', j->>'prattrs') IS NOT NULL) FROM pg_publication p WHERE pubname = $1`,
            label,
        );
        return [
            ...(await obstaclesIn(sessions.old, this.source)),
            await preparedIn(sessions.old, PREPARED_SECONDS),
            !isWhole &&
                `publication ${label} was changed or dropped, so writes may be missing: begin again with a new stack`,
            about(
                this.uncreated,
                (names) =>
                    `the partitions ${names} could not be created or dropped: do that by hand`,
            ),
            about(
                tables
                    .filter(({ name, isPublished }) => !isPublished || !replicated.has(name))
                    .map(({ name }) => name),
                (names) =>
                    `${names} are not replicated yet: the rows of a table follow once both sides have it with the same owner and a primary key, and no long transaction writes to it`,
            ),
        ].filter((obstacle) => typeof obstacle === "string");
    }

    public async describe() {
        const sessions = await this.both();
        // A session has the settings of its start.
        const settings = JSON.stringify([
            await storedSettings(sessions.old),
            await storedSettings(sessions.new),
        ]);
        if (settings !== (this.firstSettings ??= settings))
            throw new Error("a setting of the database or of a role has just changed");
        const pairs = await entriesOf(await this.session("outsideNew"), PAIRS);
        return describe(sessions, this.context.kind.database, pairs);
    }

    public async tables(): Promise<Table[]> {
        const sessions = await this.both();
        const shapeOf = ({ name, columns, types, hasRows }: StoredTable) =>
            JSON.stringify([name, columns, types, hasRows]);
        const current = new Map(
            (await storedTables(sessions.new, this.source.label)).map((table) => [
                shapeOf(table),
                table,
            ]),
        );
        const old = (await storedTables(sessions.old, this.source.label)).filter(
            (table) => table.hasRows && current.has(shapeOf(table)),
        );
        this.listed = new Map(old.map((table) => [table.name, table]));
        return old.map((table) => ({
            ...table,
            stamp: `${table.stamp} ${current.get(shapeOf(table))!.stamp}`,
        }));
    }

    public async checksums({ name }: Table, pause: boolean) {
        const sessions = await this.both();
        const begin = "BEGIN ISOLATION LEVEL REPEATABLE READ READ ONLY";
        const takeSnapshots = async () => {
            await sessions.old.run("SELECT");
            const isThere =
                this.fences.old !== undefined ||
                (await awaitConfirmation(
                    this.context.clock,
                    await this.session("clock"),
                    this.source,
                    PAUSE_SECONDS,
                ));
            await sessions.new.run("SELECT");
            return isThere;
        };
        // TRUNCATE would empty the table in every snapshot. The lock delays it, and takes no snapshot yet.
        await Promise.all([
            sessions.old.run(`${begin}; LOCK TABLE ONLY ${name} IN ACCESS SHARE MODE`),
            sessions.new.run(begin),
        ]);
        if (pause) await this.session("clock");
        const isAligned = pause
            ? await withoutWriters(await this.session("locker"), name, takeSnapshots)
            : await takeSnapshots();
        const table = this.listed.get(name)!;
        const sums =
            isAligned || !pause
                ? await Promise.all([
                      checksumOf(sessions.old, table),
                      checksumOf(sessions.new, table),
                  ])
                : undefined;
        await Promise.all([sessions.old.run("ROLLBACK"), sessions.new.run("ROLLBACK")]);
        return sums && { old: sums[0], new: sums[1] };
    }

    public async closeNew(): Promise<void> {
        this.fences.new = await Fence.close(
            this.context.clock,
            await this.primary(),
            await this.session("new"),
            await this.session("outsideNew"),
        );
    }

    public async closeOld(): Promise<void> {
        this.close("locker", "clock");
        this.fences.old = await Fence.close(
            this.context.clock,
            this.source,
            await this.session("old"),
            await this.session("outsideOld"),
            this.source.label,
        );
    }

    public async carrySequences() {
        return carrySequences(await this.both());
    }

    public async laterWrites(): Promise<string[]> {
        const sessions = await this.both();
        await sessions.new.run(`ALTER SUBSCRIPTION ${SUBSCRIPTION} DISABLE`);
        await replication.awaitRelease(this.context.clock, sessions.old, this.source);
        const unsent = await replication.unsentChanges(sessions.old, this.source);
        return [
            ...(unsent > 0
                ? [
                      `${unsent} rows were changed on ${this.source.host} after it was closed: stop that writer`,
                  ]
                : []),
            ...(await this.fences.old!.breaches()),
            ...(await this.fences.new!.breaches()),
        ];
    }

    public async reopen(): Promise<void> {
        // The old server comes first, because applications wait for it. `follow` enables the subscription.
        await open(await this.session("outsideOld"), this.source.database);
        await open(await this.session("outsideNew"), this.context.kind.database);
    }

    public async finish(): Promise<void> {
        if (await this.isFollowing()) {
            const primary = await this.session("new");
            await primary.run(`BEGIN; ${await forcing(primary)}
                ALTER SUBSCRIPTION ${SUBSCRIPTION} SET (slot_name = NONE); DROP SUBSCRIPTION ${SUBSCRIPTION}; ${UNGUARDING_AT_CUTOVER}; COMMIT`);
        }
        await open(await this.session("outsideNew"), this.context.kind.database);
    }

    public async withdraw(): Promise<void> {
        const [outsideOld, outsideNew] = [
            await this.session("outsideOld"),
            await this.session("outsideNew"),
        ];
        await replication.dropSlot(this.context.clock, outsideOld, this.source);
        await dropTemporaryLogin(outsideNew, this.context.kind.database);
        await endState(outsideNew, await rolesOf(outsideOld), this.context.kind.database);
        // Another link cannot enter the closed database. A publication without a slot does no harm.
        if (this.fences.old)
            await replication.dropPublication(await this.session("old"), this.source);
    }

    public readonly end = (): void => this.close(...this.opened.keys());

    private close(...names: readonly Name[]): void {
        for (const name of names) {
            this.opened.get(name)?.then(
                (session) => session.end(),
                () => undefined,
            );
            this.opened.delete(name);
        }
    }

    private async primary(): Promise<Address> {
        const { cluster, context } = this;
        const [password, authority] = [
            (await cluster.passwords())("admin"),
            await cluster.authority(),
        ];
        return {
            host: cluster.writeHost,
            database: context.kind.database,
            username: "quorum",
            password,
            tls: "verify",
            authority,
        };
    }

    private async both(): Promise<Both<Session>> {
        return { old: await this.session("old"), new: await this.session("new") };
    }

    private session(name: Name): Promise<Session> {
        const connect = async () => {
            if (name === "new") return Session.open(await this.primary());
            if (name === "outsideNew")
                return Session.open({ ...(await this.primary()), database: "postgres" });
            return name === "outsideOld" ? openOutside(this.source) : openOld(this.source);
        };
        if (!this.opened.has(name)) this.opened.set(name, connect());
        return this.opened.get(name)!;
    }
}
