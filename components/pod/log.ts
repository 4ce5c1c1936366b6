// The log of a pod, which people read to learn what it waits for.

/** A reason why a task cannot be done, which another attempt would not change. */
export class Refused extends Error {}

export type Log = (text: string) => void;

const secrets = new Set<string>();
/** Shorter values are not Quorum's passwords, and may be ordinary words. */
const SHORTEST_SECRET = 12;

/** Keeps a password out of every later line of the log and every error message. Returns the password. */
export function keepSecret(password: string): string {
    if (password.length >= SHORTEST_SECRET) secrets.add(password);
    return password;
}

/** The longest first, because one password can contain another: a person may make the new one from the old one. */
export const redacted = (text: string): string =>
    [...secrets]
        .sort((one, other) => other.length - one.length)
        .reduce((rest, secret) => rest.replaceAll(secret, "[password]"), text);

/**
 * An error's message on one line, without its full stop. A syntax error quotes the statement, which may have a password: that is removed.
 */
export const messageOf = (error: unknown): string =>
    redacted(error instanceof Error ? error.message : String(error))
        .replace(/ near '[^]*/, "")
        .replaceAll(/\s+/g, " ")
        .replace(/[.\s]+$/, "");

export function log(text: string): void {
    process.stderr.write(`${new Date().toISOString().slice(11, 19)} ${redacted(text)}\n`);
}

/** The log of a loop. It leaves out the lines that the previous round had, too. */
export class RoundLog {
    private previous = new Set<string>();
    private current = new Set<string>();

    public constructor(private readonly write: Log = log) {}

    public readonly say: Log = (text) => {
        if (!this.previous.has(text)) this.write(text);
        this.current.add(text);
    };

    public endRound(): void {
        [this.previous, this.current] = [this.current, new Set()];
    }
}

/** For `catch`: accepts a driver's error with this code, and perhaps runs something else instead. */
export const onCode =
    (code: number | string, instead?: () => Promise<unknown>) =>
    async (error: unknown): Promise<void> => {
        if ((error as { code?: unknown }).code !== code) throw error;
        await instead?.();
    };
