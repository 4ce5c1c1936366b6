import { readFileSync, writeFileSync } from "node:fs";

/**
 * Replaces a part of a source file that is compiled in a changed form. A pattern must have no capturing group.
 *
 * @throws Error unless the file has the part exactly so many times, as after a change of the release.
 */
export function replaceIn(file: string, part: string | RegExp, by: string, times = 1): void {
    const rest = readFileSync(file, "utf8").split(part);
    if (rest.length !== times + 1)
        throw new Error(`${file} has ${part} ${rest.length - 1} times, and not ${times}`);
    writeFileSync(file, rest.join(by));
}
