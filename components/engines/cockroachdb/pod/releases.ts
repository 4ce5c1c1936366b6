// CockroachDB's release series. The plan compares two configurations by them, and the check before an upgrade the running cluster.

/** The next regular series. There are four series a year. Those with an even number are regular, and an upgrade cannot skip them. */
export function nextRegular(from: string): string {
    const [year, number] = from.split(".").map(Number) as [number, number];
    const next = number + 2 - (number % 2);
    return next > 4 ? `${year + 1}.${next - 4}` : `${year}.${next}`;
}

/** The version of a build's tag. CockroachDB's tag begins with a v, and that of a KaiwuDB that was built from its source with a V. */
export const versionOf = (tag: string): string => tag.replace(/^v/i, "");
