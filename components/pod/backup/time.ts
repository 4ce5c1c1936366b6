// Points in time. Both databases note a commit to the microsecond, so times are microseconds since 1970.

import { type Clock, SYSTEM_CLOCK } from "../wait";

export type Time = number;

export const SECOND = 1_000_000;
export const MINUTE = 60 * SECOND;
export const HOUR = 60 * MINUTE;
export const DAY = 24 * HOUR;

export const timeOn = (clock: Clock): Time => clock.date() * 1000;

/** The time outside of pods. Code in pods asks the pod's clock. */
export const now = (): Time => timeOn(SYSTEM_CLOCK);

/** Reads a time in RFC 3339. Digits below a microsecond are dropped. */
export function parseTime(text: string): Time {
    const [fraction = "", digits = ""] = /\.(\d+)/.exec(text) ?? [];
    return (
        Date.parse(text.replace(fraction, "")) * 1000 + Number(digits.padEnd(6, "0").slice(0, 6))
    );
}

/** A time in RFC 3339 and UTC, with a fraction of a second only if it has one. */
export function formatTime(time: Time): string {
    const fraction = time % SECOND;
    const whole = new Date((time - fraction) / 1000).toISOString().slice(0, 19);
    return `${whole}${fraction === 0 ? "" : `.${`${fraction}`.padStart(6, "0")}`}Z`;
}

/** The whole second before a time, and the one after it. Users copy the ends of a range, so both must lie inside of it. */
export const secondBefore = (time: Time): string => formatTime(Math.floor(time / SECOND) * SECOND);
export const secondAfter = (time: Time): string => formatTime(Math.ceil(time / SECOND) * SECOND);

/** A duration in the largest unit of which it has two. */
export function formatDuration(duration: number): string {
    const units = [
        [DAY, "days"],
        [HOUR, "h"],
        [MINUTE, "min"],
    ] as const;
    const [size, name] = units.find(([unit]) => duration >= 2 * unit) ?? [SECOND, "s"];
    return `${Math.max(0, Math.round(duration / size))} ${name}`;
}
