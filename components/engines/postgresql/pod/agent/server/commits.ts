// Puts a rule for commits in force on a running primary, and shows that it holds.

import { waitFor } from "../../../../../pod/wait";
import { nameIn, OF_A_TERM } from "../../leadership/names";
import type { CommitRule } from "../../leadership/rules";
import { inBytes } from "../../sql";
import type { Local } from "./local";
import { reload } from "./postmaster";
import { readRole, standbyNames, writeRole } from "./role";

const WAIT_SECONDS = 1;
const CHECKPOINT_SECONDS = 600;

const SENDERS = `SELECT pid, sent_lsn::text AS sent FROM pg_stat_replication JOIN pg_stat_activity a USING (pid)
    WHERE a.application_name ~ $1 AND wait_event IS DISTINCT FROM 'WalSenderMain'`;

async function awaitThat({ clock }: Local, what: string, holds: () => Promise<boolean>) {
    if (!(await waitFor({ seconds: WAIT_SECONDS, every: 0.02, clock }, holds)))
        throw new Error(`it is not sure yet that ${what}`);
}

function primaryRole(local: Local) {
    const role = readRole(local);
    if (role?.is !== "primary") throw new Error("the server is no primary");
    return role;
}

/** WAL senders release the commits that wait, each by its own copy of the setting (src/backend/replication/syncrep.c). */
export async function enforce(local: Local, rule: CommitRule): Promise<void> {
    const { server } = local;
    const before = primaryRole(local);
    const names = standbyNames(before.term, rule);
    const role = {
        ...before,
        rule,
        maySkipWaits: before.maySkipWaits || !standbyNames(before.term, before.rule),
    };
    await reload(local, role);
    await awaitThat(local, `synchronous_standby_names is "${names}"`, async () => {
        const query = "SELECT current_setting('synchronous_standby_names') AS names";
        return (await server.freshRow<{ names: string }>(query)).names === names;
    });
    // A sender that waits, or has sent more, reads the setting before it reads another confirmation (walsender.c, WalSndLoop).
    const busy = () => server.rows<{ pid: number; sent: string }>(SENDERS, OF_A_TERM.source);
    let late = await busy();
    await awaitThat(local, "each WAL sender has read the rule", async () => {
        const now = await busy();
        late = late.filter(({ pid, sent }) =>
            now.some((each) => each.pid === pid && each.sent === sent),
        );
        return late.length === 0;
    });
    if (!role.maySkipWaits || names === "") return;
    // The checkpointer reads the setting between two checkpoints at the latest. No commit waits before that.
    await server.run(CHECKPOINT_SECONDS, ["CHECKPOINT", "CHECKPOINT"]);
    writeRole(local, { ...role, maySkipWaits: false });
}

export async function awaitConfirmers(local: Local, { confirmers, needed }: CommitRule) {
    const { term } = primaryRole(local);
    const { end } = await local.server.row<{ end: number }>(
        `SELECT ${inBytes("pg_current_wal_flush_lsn()")} AS end`,
    );
    await awaitThat(local, `${needed} of ${confirmers.join(", ")} have all writes`, async () => {
        const confirming = await local.server.rows(
            `SELECT DISTINCT application_name FROM pg_stat_replication WHERE application_name = ANY ($1) AND ${inBytes("flush_lsn")} >= $2`,
            ...[confirmers.map((name) => nameIn(term, name)), end],
        );
        return confirming.length >= needed;
    });
}
