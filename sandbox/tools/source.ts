// A place that a tool can come from.

import { compareSeries } from "../../components/specification/series.js";

/** The tool that is wanted, and two empty folders. */
export interface Order {
    readonly name: string;
    readonly version: string;
    readonly binaries: readonly string[];
    readonly work: string;
    /** Receives the binaries. */
    readonly output: string;
}

export interface Source {
    /** Follows the word "from" in a message. */
    readonly title: string;
    /** The usual duration. It is printed, so that a long build does not look like a hang. */
    readonly seconds: number;
    /** Whether this machine can use it. Otherwise the tool's next source is taken. */
    readonly isAvailable: () => Promise<boolean>;
    readonly install: (order: Order) => Promise<void>;
}

/** Whether the first version in a text is of this series or a later one. */
export function isAtLeast(text: string, least: string): boolean {
    const [found] = /\d+\.\d+/.exec(text) ?? [];
    return found !== undefined && compareSeries(found, least) >= 0;
}
