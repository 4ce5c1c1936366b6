// The log of a pod, in the form of the scripts' log (shared/record.sh).

/** A reason why a task cannot be done, which another attempt would not change. */
export class Refused extends Error {}

/**
 * An error's message on one line, without its full stop. A syntax error quotes the statement, which may have a password: that is removed.
 */
export const messageOf = (error: unknown): string =>
    (error instanceof Error ? error.message : String(error))
        .replace(/ near '[^]*/, "")
        .replaceAll(/\s+/g, " ")
        .replace(/[.\s]+$/, "");

export function log(text: string): void {
    process.stderr.write(`${new Date().toISOString().slice(11, 19)} ${text}\n`);
}
