// What the files in pg_wal say. They need no connection to the server.

import { formatLsn, isSegmentName, parseHistory, parseLsn, SEGMENT } from "../../backup/wal";
import { type DataDirectory, ifProgramFailed } from "../data-directory";

/** The time limit for reading the WAL since the last checkpoint. */
const READ_SECONDS = 600;

/** The timeline in the name of a file; 0 for other names. */
export const timelineOf = (file: string): number =>
    /^[\dA-F]{8}/.test(file) ? parseInt(file.slice(0, 8), 16) : 0;

const startOf = (segment: string): number =>
    parseLsn(`${segment.slice(8, 16)}/${segment.slice(22)}000000`);

/** Where the last whole record ends, from a position on. A primary that is lost may have sent a part of a record. */
export async function endOfRecords(data: DataDirectory, from: number): Promise<number> {
    const all = data.list("pg_wal").filter(isSegmentName);
    const timeline = timelineOf(all.at(-1)!);
    const starts = all.filter((file) => timelineOf(file) === timeline).map(startOf);
    const start = Math.max(from, starts[0]!);
    // pg_waldump prints no result if it needs a file that is missing.
    let end = start - (start % SEGMENT);
    while (starts.includes(end)) end += SEGMENT;
    if (end <= start) return from;
    const command = await data.command(
        ...["pg_waldump", `--path=${data.path}/pg_wal`, `--timeline=${timeline}`, "--stats"],
        ...[`--start=${formatLsn(start)}`, `--end=${formatLsn(end)}`],
    );
    const result = await data.run(command, READ_SECONDS).catch(ifProgramFailed);
    const { output, errors } = typeof result === "string" ? { output: result, errors: "" } : result;
    const [, last] = /^WAL statistics between \S+ and (\S+):/.exec(output) ?? [];
    if (last) return Math.max(from, parseLsn(last));
    if (errors === "" || /could not find a valid record|error in WAL record/.test(errors))
        return from;
    throw new Error(`the WAL cannot be read: ${errors}`);
}

/** The files of the timelines that begin at or after a position, the newest first. */
export async function filesAfter(data: DataDirectory, position: number): Promise<string[]> {
    const files = data.list("pg_wal");
    const beginOf = (file: string) =>
        parseHistory(timelineOf(file), data.read(`pg_wal/${file}`)).at(-1)![1];
    const begun = files.filter((file) => file.endsWith(".history") && beginOf(file) < position);
    const reached = Math.max(1, ...begun.map(timelineOf));
    const later = files.filter((file) => timelineOf(file) > reached);
    if (later.length === 0) return [];
    // The history file of the data's own timeline may be missing.
    const own = Number((await data.control())("Latest checkpoint's TimeLineID"));
    return later.filter((file) => timelineOf(file) > own).reverse();
}
