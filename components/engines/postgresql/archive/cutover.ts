// Decides when a PostgreSQL source has sent its last write. A database has no switch that stops writes at once: a new default holds only
// for new sessions, and the WAL keeps growing with the writes of other databases.

import { about, type Following, type Source } from "../../archive/migration/source";
import { type Ask, relations } from "./obstacles";
import { parseLsn } from "./wal";

const stateOf = ({ label }: Source): string =>
    `SELECT current_setting('default_transaction_read_only'), clock_timestamp(), pg_current_wal_lsn(), confirmed_flush_lsn, active
        FROM (SELECT) AS one LEFT JOIN pg_replication_slots ON slot_name = '${label}' AND wal_status <> 'lost'`;

const unpublished = ({ label }: Source): string =>
    relations(`relkind = 'r' AND NOT EXISTS (SELECT FROM pg_publication_rel JOIN pg_publication p ON p.oid = prpubid
        WHERE prrelid = c.oid AND pubname = '${label}')`);

/** Sessions of clients that began before a time. A session whose start this user may not read counts too. */
const sessionsBefore = (time: string): string =>
    `FROM pg_stat_activity WHERE datname = current_database() AND usename IS NOT NULL AND pid <> pg_backend_pid()
        AND coalesce(backend_type, '') <> 'walsender' AND coalesce(backend_start < '${time}', true)`;

export class Closing {
    /** When the source was first seen closed, by its own clock. Older sessions can still write. */
    private closedAt: string | undefined;
    /** The end of its WAL when no such session was left. */
    private end: number | undefined;

    public constructor(private readonly database: string) {}

    /** With `source.cutover`, this ends the sessions that can still write on a closed source. */
    public async look(source: Source, ask: Ask): Promise<Following> {
        const [state, ...tables] = await ask(`${stateOf(source)}; ${unpublished(source)}`);
        const [readOnly, time, current, confirmed, isActive] = state!.split("|");
        if (!confirmed) {
            throw new Error(
                `its replication slot ${source.label} is lost: begin again with a new stack`,
            );
        }
        if (isActive !== "t") {
            throw new Error("the subscription does not run: the primary's log says why");
        }
        const isClosed = readOnly === "on";
        this.closedAt = isClosed ? (this.closedAt ?? time) : undefined;
        this.end = isClosed ? (this.end ?? (await this.lastWrite(source, ask))) : undefined;
        const behind = (this.end ?? parseLsn(current!)) - parseLsn(confirmed);
        const blocker = !isClosed
            ? `close the source: ALTER DATABASE ${this.database} SET default_transaction_read_only = on, and stop clients that override it`
            : this.end === undefined
              ? "sessions that began before the source was closed must end: the cutover ends those that its user may"
              : undefined;
        const strangers = about(
            tables,
            (names) =>
                `${names} were created after the copy, and are not replicated: drop them, or begin again`,
        );
        return {
            lag: behind > 0 ? `${behind} bytes of WAL` : undefined,
            isClosed,
            blocker: strangers ?? blocker,
        };
    }

    private async lastWrite({ cutover }: Source, ask: Ask): Promise<number | undefined> {
        const old = sessionsBefore(this.closedAt!);
        if (cutover)
            await ask(`SELECT pg_terminate_backend(pid, 1000) ${old}`).catch(() => undefined);
        const [count] = await ask(`SELECT count(*) ${old}`);
        if (count !== "0") return undefined;
        // The message is a commit that waits for the disk. So the position includes commits of sessions that did not wait.
        const [, end] = await ask(
            "SELECT pg_logical_emit_message(true, 'quorum', 'cutover'); SELECT pg_current_wal_lsn()",
        );
        return parseLsn(end!);
    }
}
