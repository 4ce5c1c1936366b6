// Follows the relay logs of a server that only receives, and turns them into binary logs with whole transactions.

import { randomBytes } from "node:crypto";
import { existsSync } from "node:fs";
import { rm } from "node:fs/promises";
import type { Bytes, Part } from "../../../../pod/backup/database";
import { EVENT, eventsOf, Gtids, MAGIC, transactionOf } from "./binlog";

/** The server id of Quorum's private servers. */
export const PRIVATE_ID = 4_000_000_000;

export const relayName = (number: number): string => `relay.${`${number}`.padStart(6, "0")}`;

/** The events with which each part begins. */
const OPENING = [EVENT.format, EVENT.previousGtids, EVENT.rotate];

type Span = Exclude<Bytes, Buffer>;

export class RelayLogs {
    /** The end of the last whole transaction, or of the last event outside of one. */
    private cursor = { file: 1, byte: MAGIC.length };
    private removed = 0;
    /** The events with which the source has begun its current file. They say how the following ones are to be read. */
    private readonly opening = new Map<number, Buffer>();

    public constructor(private readonly folder: string) {}

    /** The whole transactions that have arrived since the previous call. Each part is a binary log of its own. */
    public take(): { parts: Part[]; gtids: string } {
        const parts: Part[] = [];
        const gtids = new Gtids();
        let content: Bytes[] | undefined;
        // After a lost connection, the source sends an incomplete transaction again from its start.
        let open:
            | {
                  transaction: NonNullable<ReturnType<typeof transactionOf>>;
                  spans: Span[];
                  left: number;
              }
            | undefined;
        for (const { file, path, event } of this.events()) {
            const transaction = transactionOf(event);
            if (transaction) open = { transaction, spans: [], left: transaction.length };
            if (event.server === PRIVATE_ID) {
                // A server refuses a log without this event. The receiving server's first one is the shortest: it has no GTID.
                const isFirst = event.type === EVENT.previousGtids && !this.opening.has(event.type);
                if (isFirst) this.opening.set(event.type, Buffer.from(event.bytes));
            } else if (event.type === EVENT.format || event.type === EVENT.rotate) {
                this.opening.set(event.type, Buffer.from(event.bytes));
                content = undefined;
            } else if (open) {
                append(open.spans, { path, start: event.start, length: event.length });
                open.left -= event.length;
            }
            if (open && open.left <= 0) {
                if (!content) {
                    content = [MAGIC, ...OPENING.map((type) => this.opening.get(type)!)];
                    parts.push({
                        name: `binlog.${randomBytes(8).toString("hex")}`,
                        at: 0,
                        content,
                    });
                }
                for (const span of open.spans) append(content, span);
                gtids.add(open.transaction);
                open = undefined;
            }
            if (!open) this.cursor = { file, byte: event.start + event.length };
        }
        return { parts, gtids: gtids.toString() };
    }

    /** Deletes the files that have nothing left to take. The server does not read them. */
    public async removeTaken(): Promise<void> {
        while (this.removed + 1 < this.cursor.file) await rm(this.pathOf(++this.removed));
    }

    private pathOf(file: number): string {
        return `${this.folder}/${relayName(file)}`;
    }

    private *events() {
        for (
            let { file, byte } = this.cursor, isLast = false;
            !isLast;
            file++, byte = MAGIC.length
        ) {
            // Checked first: a file is complete once the next one exists.
            isLast = !existsSync(this.pathOf(file + 1));
            const path = this.pathOf(file);
            for (const event of eventsOf(path, byte)) yield { file, path, event };
        }
    }
}

function append(list: Bytes[], span: Span): void {
    const last = list.at(-1);
    const isNext =
        last &&
        !Buffer.isBuffer(last) &&
        last.path === span.path &&
        last.start + last.length === span.start;
    if (isNext) list[list.length - 1] = { ...last, length: last.length + span.length };
    else list.push(span);
}
