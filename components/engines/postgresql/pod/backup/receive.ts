// Receives the WAL with pg_receivewal.
//
// pg_receivewal does not use the slot. With a slot it would confirm WAL that only its own disk has, and that disk may be lost. The
// slot is moved here, when the store has the WAL.

import { randomBytes } from "node:crypto";
import { existsSync, linkSync, mkdirSync, readdirSync, rmSync } from "node:fs";
import type { Cluster } from "../../../../pod/backup/cluster";
import {
    type BackupContext,
    Gap,
    type LogStream,
    type Part,
    type Position,
} from "../../../../pod/backup/database";
import { truncateShared, writeShared } from "../../../../pod/shared-files";
import { emptied } from "../../../../pod/backup/files";

import { waitFor } from "../../../../pod/wait";
import { CURRENT_TIMELINE, type Server, serverAt, SYSTEM } from "./clients";
import { ARCHIVE_SLOT } from "./slot";
import * as wal from "./wal";

/** pg_receivewal reports once a second how far it has written. A cut waits for some of these reports. */
const REPORT_SECONDS = 1;
const REPORTS = 3;

export async function receive(
    { clock, runner }: BackupContext,
    cluster: Cluster,
    position: Position,
    folder: string,
): Promise<LogStream> {
    const primary = () => serverAt(runner, cluster, cluster.writeHost);
    let from = wal.pointOf(position);
    const server = await primary();
    const { system, timeline, history, file } = await continuing(server, from);

    // pg_receivewal begins after the last complete file in its folder.
    const first = wal.segmentOf(from.byte);
    const received = `${folder}/received`;
    const fileOf = (segment: number) =>
        `${received}/${wal.segmentName(wal.timelineOf(history, first), segment)}`;
    // It ignores a file with the number 0, and would begin at the server's newest file. An incomplete first file has the same meaning.
    const before = first === 1 ? `${fileOf(1)}.partial` : fileOf(first - 1);
    mkdirSync(received);
    writeShared(before, "");
    truncateShared(before, wal.SEGMENT);
    const name = `quorum-archive-${randomBytes(4).toString("hex")}`;
    const receiver = runner.start([
        ...["pg_receivewal", `--directory=${received}`, "--no-loop", "--no-sync", "--no-password"],
        `--status-interval=${REPORT_SECONDS}`,
        `--dbname=${server.replication} application_name=${name}`,
    ]);
    const written = async (current: Server) => {
        const query = `SELECT ${CURRENT_TIMELINE}, (SELECT write_lsn FROM pg_stat_replication WHERE application_name = '${name}')`;
        const [now, lsn] = (await current.ask("quorum", query)).split("|");
        if (/has already been removed/.test(receiver.errors())) {
            throw new Gap("the primary has removed WAL that was not archived yet");
        }
        if (receiver.hasEnded()) throw receiver.failure();
        if (Number(now) !== timeline) throw new Error("the primary has changed");
        return lsn ? wal.writtenUpTo(history, wal.parseLsn(lsn)) : 0;
    };
    return {
        cut: async (mark) => {
            const [current, confirmed] = [await primary(), wal.pointOf(mark.position).byte];
            let end = 0;
            await clock.sleep(REPORT_SECONDS);
            await waitFor({ seconds: REPORTS * REPORT_SECONDS, clock }, async () => {
                end = await written(current);
                return end >= confirmed;
            });
            const to = {
                system,
                history,
                byte: Math.max(from.byte, Math.min(end, confirmed)),
            };
            const hasNews = to.byte > from.byte;
            const parts = hasNews ? partsOf(from, to, folder, file) : [];
            from = wal.pointOf(wal.positionOf(to));
            const release = async () => {
                if (!hasNews) return;
                removeBefore(received, wal.segmentOf(to.byte));
                await advanceSlot(current, to.byte);
            };
            return { parts, to: wal.positionOf(to), release };
        },
        close: () => receiver.stop("KILL"),
    };
}

/** The primary's history, if it leads through the point. */
async function continuing(server: Server, from: wal.Point) {
    const query = `SELECT ${CURRENT_TIMELINE}, pg_current_wal_flush_lsn(), ${SYSTEM}`;
    const [number, lsn, system = ""] = (await server.ask("quorum", query)).split("|");
    if (system !== (from.system ?? system)) throw new Gap("a major upgrade has begun a new WAL");
    const timeline = Number(number);
    if (timeline < from.history.at(-1)![0]) throw new Error("a former primary still answers");
    const file = await server.historyOf(system, timeline);
    const history = wal.parseHistory(timeline, file);
    if (!wal.includes({ system, history, byte: wal.parseLsn(lsn!) }, from)) {
        throw new Gap("a failover has lost writes that the archive has. They stay in the archive");
    }
    return { system, timeline, history, file };
}

function partsOf(from: wal.Point, to: wal.Point, folder: string, history: string): Part[] {
    const links = emptied(`${folder}/cut`);
    const parts = wal.spansBetween(from, to).map(({ name, start, length }): Part => {
        const [file, path] = [`${folder}/received/${name}`, `${links}/${name}`];
        // pg_receivewal renames a file when it is full. A link keeps its name.
        try {
            linkSync(`${file}.partial`, path);
        } catch (error) {
            if (!existsSync(file)) throw error;
            linkSync(file, path);
        }
        return { name, at: start, content: [{ path, start, length }] };
    });
    const timeline = to.history.at(-1)![0];
    return timeline === from.history.at(-1)![0]
        ? parts
        : [{ name: wal.historyName(timeline), at: 0, content: [Buffer.from(history)] }, ...parts];
}

function removeBefore(folder: string, segment: number): void {
    const kept = wal.segmentName(0, segment).slice(8);
    for (const name of readdirSync(folder)) {
        if (wal.isSegmentName(name) && name.slice(8) < kept) rmSync(`${folder}/${name}`);
    }
}

async function advanceSlot(server: Server, byte: number): Promise<void> {
    const lsn = `'${wal.formatLsn(byte)}'`;
    await server.ask(
        "replication",
        `SELECT pg_replication_slot_advance(slot_name, ${lsn}) FROM pg_replication_slots
            WHERE slot_name = '${ARCHIVE_SLOT}' AND restart_lsn < ${lsn} AND wal_status <> 'lost'`,
    );
}
