// What the writer of a journey saw during one step. It travels in the metadata of the step's test, and so reaches every report.
import type { Report } from "./workload.js";

export interface Writes {
    readonly acknowledged: number;
    readonly failed: number;
    /** Acknowledged writes that a member lacks, summed over the members. */
    readonly lost: number;
    readonly doubled: number;
    /** Longest time between two acknowledged writes, in milliseconds. Left out for simulators, whose times say nothing. */
    readonly longestGap?: number;
}

declare module "vitest" {
    interface TaskMeta {
        /** Whether the test is a step of a journey, and so relies on no earlier test. */
        isStep?: true;
        writes?: Writes;
    }
}

/** A part of a step, with the result of the comparison at its end. */
export interface Lap extends Report {
    lost: number;
    doubled: number;
}

export function writesOf(laps: readonly Lap[], isSimulated: boolean): Writes {
    const sum = (key: "acknowledged" | "failed") => laps.reduce((all, lap) => all + lap[key], 0);
    const most = (key: "lost" | "doubled" | "longestGap") =>
        Math.round(Math.max(0, ...laps.map((lap) => lap[key])));
    return {
        acknowledged: sum("acknowledged"),
        failed: sum("failed"),
        lost: most("lost"),
        doubled: most("doubled"),
        ...(!isSimulated && { longestGap: most("longestGap") }),
    };
}

export const secondsOf = (milliseconds: number): string => `${(milliseconds / 1000).toFixed(1)} s`;

export const describeWrites = ({ longestGap, ...counts }: Writes): string =>
    `${counts.acknowledged} writes acknowledged, ${counts.failed} failed, ${counts.lost} lost, ${counts.doubled} doubled` +
    (longestGap === undefined ? "" : `, longest gap ${secondsOf(longestGap)}`);
