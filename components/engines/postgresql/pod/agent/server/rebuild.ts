// Gives a member new data from the primary, by PostgreSQL's own programs.

import { rmSync } from "node:fs";
import { waitFor } from "../../../../../pod/wait";
import { formatLsn } from "../../backup/wal";
import { nameIn } from "../../leadership/names";
import type { Marker } from "../decide/seen";
import type { Source } from "../decide/steps";
import { copyRequestIn, type Local } from "./local";
import { copyOf, readMarker, replaceByCopy } from "./marker";
import { isRunning, start, stop } from "./postmaster";
import { configurationOf } from "./role";
import { prepareTablespaces } from "./tablespaces";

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

/** Kills the programs that fetch data. Those of an agent that has died would go on writing. */
const END_FETCHING = [
    ...["bash", "-c"],
    `for each in /proc/[0-9]*; do
read -r name <"$each/comm" && [[ $name == pg_basebackup || $name == pg_rewind ]] && kill -KILL "\${each#/proc/}"
done 2>/dev/null || true`,
];

/** Runs one of them until its term ends. A frozen primary would keep it waiting, and the election may need this member's vote. */
async function fetch(
    { data, clock, hasEnded }: Local,
    { term }: Source,
    command: readonly string[],
) {
    let isDone = false;
    const watch = async () => {
        await waitFor({ seconds: Infinity, clock }, () => isDone || hasEnded(term));
        if (!isDone) await data.run(END_FETCHING);
    };
    watch().catch(() => undefined);
    await data.run(command, LONGEST_SECONDS).finally(() => (isDone = true));
}

/** Only the primary of this term has the slot. */
export async function copy(local: Local, source: Source, marker: Marker) {
    const [{ data, name, conninfo }, { primary, term }] = [local, source];
    await data.run(END_FETCHING);
    await checkTerm(local, source);
    const keepsData = (await readMarker(local)).marker !== undefined;
    if (!keepsData) await data.remove();
    const mappings = await prepareTablespaces(local, primary, keepsData);
    await data.removeFolder(copyOf(local));
    const command = await data.command(
        ...["pg_basebackup", `--pgdata=${copyOf(local)}`, "--checkpoint=fast", "--no-manifest"],
        ...[`--dbname=${conninfo(primary, "replication")}`, `--slot=${nameIn(term, name)}`],
        ...mappings,
    );
    await fetch(local, source, command);
    await replaceByCopy(local, marker);
    rmSync(copyRequestIn(local.home), { force: true });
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
    await fetch(local, source, command);
    await start(local, { is: "replica", source: { primary, term } });
    try {
        const isOpen = await waitFor({ seconds: LONGEST_SECONDS, every: 0.2, clock }, async () => {
            await checkTerm(local, source);
            if (!(await isRunning(local))) throw new Error("the server has ended after the rewind");
            if (await server.answers()) return true;
            if (await hasRemoved(local, primary, fork))
                throw new Error(
                    `${primary} has removed the WAL that this member needs after its rewind`,
                );
            return false;
        });
        if (!isOpen) throw new Error("the server does not open after the rewind");
    } finally {
        await stop(local);
    }
}
