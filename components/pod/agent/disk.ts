// Whether the member's disk has room for writes. The disk can hang, so the question never blocks the process.

import { statfs } from "node:fs/promises";
import { type Changes, type ClusterRecord, union, without } from "../record";

export const MIB = 1024 * 1024;

/** The time limit of the question for a disk's free space, in seconds. */
export const DISK_SECONDS = 2;

/** In bytes. */
export interface Space {
    readonly free: number;
    /** What is used, and what is free. Blocks that the file system reserves do not count, so the used share is that of `df`. */
    readonly size: number;
}

export async function spaceOf(disk: string): Promise<Space> {
    const { bsize, bavail, bfree, blocks } = await statfs(disk);
    return { free: bavail * bsize, size: (blocks - bfree + bavail) * bsize };
}

/**
 * The least free space for writes, in bytes: a fiftieth of the disk, from 16 MiB to 1 GiB. 16 MiB is one segment of PostgreSQL's log.
 * MySQL's tablespaces grow by 4 MiB at a time, but the log of one transaction can be larger.
 */
export const leastRoom = ({ size }: Space): number =>
    Math.min(1024 * MIB, Math.max(16 * MIB, size / 50));

/** A disk that was full needs twice the least room, so that leadership does not move back and forth. */
export const isFull = (record: ClusterRecord, member: string, space: Space): boolean =>
    space.free < leastRoom(space) * (record.full.includes(member) ? 2 : 1);

/** The change that makes the record's list of full disks true, and a line for the log. `undefined` if the list is true. */
export function fullDiskNews(
    record: ClusterRecord,
    member: string,
    space: Space,
): { readonly changes: Changes; readonly text: string } | undefined {
    const [was, is] = [record.full.includes(member), isFull(record, member, space)];
    if (was === is) return undefined;
    const [free, size] = [space.free, space.size].map((bytes) => Math.round(bytes / MIB));
    return is
        ? {
              changes: { full: union(record.full, [member]) },
              text: `the disk of ${member} is full: ${free!} of ${size!} MiB are free`,
          }
        : {
              changes: { full: without(record.full, member) },
              text: `the disk of ${member} has room again`,
          };
}
