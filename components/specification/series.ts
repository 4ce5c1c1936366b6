// Release series of versions: 26.2 is the series of 26.2.3.

/** The release series of a version: `26.2` for `26.2.3`. */
export const seriesOf = (version: string): string => version.split(".").slice(0, 2).join(".");

/** The first number of a version: 18 for `18.6`. */
export const majorOf = (version: string): number => Number(version.split(".")[0]);

/**
 * Compares two release series, such as `26.2` and `25.4`, number by number. The result is negative if the first one is older.
 */
export function compareSeries(one: string, other: string): number {
    const [left, right] = [one, other].map((series) => series.split(".").map(Number));
    const differs = left!.findIndex((number, index) => number !== right![index]);
    return differs === -1 ? left!.length - right!.length : left![differs]! - (right![differs] ?? 0);
}
