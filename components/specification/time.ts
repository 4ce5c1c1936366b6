// Times as people copy them.

/** Day, clock and offset, which Pulumi follows by the name of the zone. A name alone, such as IST, can mean several zones. */
const PRINTED =
    /^(\d{4}-\d\d-\d\d) (\d\d:\d\d:\d\d(?:\.\d+)?) ?(?:Z|UTC|GMT|([+-]\d\d)(?::?(\d\d))?(?: \S+)?)$/;

/**
 * A time in RFC 3339, from the form in which a database or Pulumi prints it: `2027-01-31 14:05:00.25+01`, `2027-01-31 13:05:00 UTC` or
 * `2027-01-31 14:05:00 +0100 CET`. Any other text stays as it is.
 */
export function inRfc3339(text: string): string {
    const [, day, clock, hours = "+00", minutes = "00"] = PRINTED.exec(text.trim()) ?? [];
    return day === undefined
        ? text
        : `${day}T${clock!}${`${hours}:${minutes}`.replace("+00:00", "Z")}`;
}
