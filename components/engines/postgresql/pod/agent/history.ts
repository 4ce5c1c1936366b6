// The history of the data on this member's disk, and how far the data goes.
//
// PostgreSQL numbers timelines: a promotion takes the next number. If two members are promoted from the same timeline without knowledge of
// each other, one number stands for two histories, and their history files can be equal. [Seen: a replica then streamed the WAL of one
// history over that of the other.] Patroni compares only numbers (postgresql/rewind.py). But the first record of a timeline differs: it has
// the time of the promotion, in microseconds. The digits of that time are the timeline's *birth*.
//
// The number of a timeline has eight hexadecimal digits here, as in the names of WAL files. So numbers can be compared as text.

import { renameSync } from "node:fs";
import type { Entries } from "../../../../pod/record";
import { writeShared } from "../../../../pod/shared-files";
import { UNKNOWN } from "../newest";
import { type DataDirectory, ifProgramFailed } from "./data-directory";

/**
 * This file has NUMBER=BIRTH for each timeline of the data, because PostgreSQL recycles WAL files, and with them the first record of a
 * timeline. The file is part of the data, so that a copy of the leader's data has the leader's list.
 */
const BIRTHS_FILE = "quorum-timelines";
const KEPT_BIRTHS = 10;
/** The time limit of reading the WAL since the last checkpoint, in seconds. */
const WAL_SECONDS = 1800;

const eightDigits = (number: number): string => number.toString(16).toUpperCase().padStart(8, "0");

const halvesOf = (lsn: string): number[] => lsn.split("/").map((half) => parseInt(half, 16));

const textOf = (births: Entries): string =>
    Object.entries(births)
        .map(([timeline, birth]) => `${timeline}=${birth!}`)
        .join(",");

export class History {
    public constructor(private readonly data: DataDirectory) {}

    /** Timeline -> its birth, as the file has them. */
    public get births(): Entries {
        const entries = [...this.data.read(BIRTHS_FILE).matchAll(/(\w+)=(\w+)/g)];
        return Object.fromEntries(entries.map(([, timeline, birth]) => [timeline!, birth]));
    }

    public hasBirths(births: Entries): boolean {
        return textOf(births) === textOf(this.births);
    }

    public keepBirths(births: Entries): void {
        const file = `${this.data.path}/${BIRTHS_FILE}`;
        writeShared(`${file}.new`, textOf(births));
        renameSync(`${file}.new`, file);
    }

    /** Adds the birth of a timeline to the file, and resolves to all births there. */
    public async noteBirth(timeline: string): Promise<Entries> {
        const birth = await this.birthOf(timeline);
        if (birth !== UNKNOWN && birth !== this.births[timeline]) {
            const all = Object.entries({ ...this.births, [timeline]: birth });
            all.sort(([one], [other]) => (one < other ? -1 : 1));
            this.keepBirths(Object.fromEntries(all.slice(-KEPT_BIRTHS)));
        }
        return this.births;
    }

    public async newestTimeline(): Promise<string> {
        const control = await this.data.control();
        const begun = this.data
            .list("pg_wal")
            .flatMap((file) => /^([0-9A-F]{8})\.history$/.exec(file)?.[1] ?? [])
            // An empty history file is damaged, and does not say where its timeline begins.
            .filter((timeline) => this.beginOf(timeline) && this.filesOf(timeline).length > 0);
        const checkpointed = eightDigits(Number(control("Latest checkpoint's TimeLineID")));
        return [checkpointed, ...begun].sort().at(-1)!;
    }

    /** TIMELINE.BIRTH.RECORD: how far the data goes. */
    public async position(): Promise<string> {
        const timeline = await this.newestTimeline();
        return `${timeline}.${await this.birthOf(timeline)}.${await this.lastRecord(timeline)}`;
    }

    /**
     * Whether the data has left the cluster's history: its newest timeline has another birth than the leader has written into the record.
     */
    public async differsFrom(births: Entries): Promise<boolean> {
        if (!this.data.isComplete || Object.keys(births).length === 0) return false;
        const timeline = await this.newestTimeline();
        const known = births[timeline];
        return known !== undefined && ![known, UNKNOWN].includes(await this.birthOf(timeline));
    }

    private async birthOf(timeline: string): Promise<string> {
        const known = timeline === eightDigits(1) ? "0" : this.births[timeline];
        const begin = this.beginOf(timeline);
        if (known !== undefined || begin === undefined) return known ?? UNKNOWN;
        const record = await this.data
            .run(await this.waldump(timeline, begin, "--limit=1"))
            .catch((error: unknown) => ifProgramFailed(error).output);
        return /; time ([^;]*) UTC/.exec(record)?.[1]?.replaceAll(/\D/g, "") ?? UNKNOWN;
    }

    /**
     * Where the last complete record begins, in 16 hexadecimal digits. A standby has received more than it has replayed, and a crashed
     * server has written more than its control file says. So the WAL itself is read, from the last checkpoint on.
     */
    private async lastRecord(timeline: string): Promise<string> {
        const control = await this.data.control();
        const begin =
            parseInt(timeline, 16) === Number(control("Latest checkpoint's TimeLineID"))
                ? control("Latest checkpoint location")
                : this.beginOf(timeline)!;
        const dump = (...options: string[]) => this.waldump(timeline, begin, ...options);
        const complaint = await this.data
            .run(await dump("--quiet"), WAL_SECONDS)
            .catch((error: unknown) => ifProgramFailed(error).errors);
        let last = /WAL record at ([0-9A-F]+\/[0-9A-F]+):/.exec(complaint)?.[1];
        if (last === undefined) {
            // The last record ends exactly with its file, and no next file exists. This is slow, because it prints all records.
            const tail = ["bash", "-c", '"$@" | tail -n 20', "-", ...(await dump())];
            const records = await this.data.run(tail, WAL_SECONDS);
            last = [...records.matchAll(/^rmgr: .*?, lsn: ([^,]+),/gm)].at(-1)?.[1];
        }
        return halvesOf(last ?? begin)
            .map(eightDigits)
            .join("");
    }

    /** Without the name of a first file, pg_waldump takes the size of a segment from any file. It fails if that one has only zeros yet. */
    private async waldump(timeline: string, start: string, ...options: string[]) {
        const size = Number((await this.data.control())("Bytes per WAL segment"));
        const [high, low] = halvesOf(start);
        const first = timeline + eightDigits(high!) + eightDigits(Math.floor(low! / size));
        const files = [first, this.filesOf(timeline).at(-1) ?? first];
        const paths = files.map((file) => `${this.data.path}/pg_wal/${file}`);
        return this.data.command("pg_waldump", `--start=${start}`, ...options, ...paths);
    }

    /** Where a timeline branched off the previous one: the last line of its history file says that. */
    private beginOf(timeline: string): string | undefined {
        const lines = this.data.read(`pg_wal/${timeline}.history`);
        return [...lines.matchAll(/^\s*\d+\s+([0-9A-F]+\/[0-9A-F]+)/gm)].at(-1)?.[1];
    }

    private filesOf(timeline: string): string[] {
        return this.data
            .list("pg_wal")
            .filter((file) => file.length === 24 && file.startsWith(timeline));
    }
}
