// Gives a member new data from the primary, by PostgreSQL's own programs.

import { waitFor } from "../../../../../pod/wait";
import { formatLsn } from "../../backup/wal";
import type { Marker } from "../decide/seen";
import type { Source } from "../decide/steps";
import type { Local } from "./local";
import { copyOf, readMarker, replaceByCopy } from "./marker";
import { isRunning, start, stop } from "./postmaster";
import { configurationOf, nameIn } from "./role";

/** The time limit of a copy or a rewind, and of the replay after it. */
const LONGEST_SECONDS = 48 * 3600;

/** Whether the primary has removed the WAL at this position. The first eight digits of a segment's name are its timeline. */
export async function hasRemoved({ ask }: Local, primary: string, position: number) {
    const query = `SELECT min(right(name, 16)) > right(pg_walfile_name('${formatLsn(position)}'), 16) AS "isRemoved"
        FROM pg_ls_waldir() WHERE name ~ '^[0-9A-F]{24}$'`;
    return (await ask<{ isRemoved: boolean }>(primary, query)).isRemoved;
}

/** A server never returns to a term that it has left. */
async function checkTerm({ ask }: Local, { primary, term }: Source): Promise<void> {
    const query = "SELECT current_setting('quorum.term', true) AS term";
    if ((await ask<{ term: string | null }>(primary, query)).term !== `${term}`)
        throw new Error(`${primary} has left term ${term}`);
}

/** Only the primary of this term has the slot. */
export async function copy(local: Local, { primary, term }: Source, marker: Marker) {
    const { data, name, conninfo } = local;
    if (!(await readMarker(local)).marker) await data.remove();
    await data.removeFolder(copyOf(local));
    const command = await data.command(
        ...["pg_basebackup", `--pgdata=${copyOf(local)}`, "--checkpoint=fast", "--no-manifest"],
        ...[`--dbname=${conninfo(primary, "replication")}`, `--slot=${nameIn(term, name)}`],
    );
    await data.run(command, LONGEST_SECONDS);
    await replaceByCopy(local, marker);
}

/** The data is complete only when the server has replayed the primary's WAL up to the end of the rewind. */
export async function rewind(local: Local, source: Source, fork: number): Promise<void> {
    const { data, server, clock, conninfo } = local;
    const { primary, term } = source;
    await checkTerm(local, source);
    if (await hasRemoved(local, primary, fork))
        throw new Error(
            `${primary} has removed the WAL that this member would need after a rewind`,
        );
    const command = await data.command(
        ...["pg_rewind", `--target-pgdata=${data.path}`, `--config-file=${configurationOf(local)}`],
        `--source-server=${conninfo(primary, "rewind")} dbname=postgres`,
    );
    await data.run(command, LONGEST_SECONDS);
    await start(local, { is: "replica", source: { primary, term } });
    try {
        const isOpen = await waitFor({ seconds: LONGEST_SECONDS, every: 0.2, clock }, async () => {
            await checkTerm(local, source);
            if (!(await isRunning(local))) throw new Error("the server has ended after the rewind");
            return server.isInRecovery().catch(() => false);
        });
        if (!isOpen) throw new Error("the server does not open after the rewind");
    } finally {
        await stop(local);
    }
}
