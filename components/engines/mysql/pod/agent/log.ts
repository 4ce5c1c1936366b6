// The agent's log, which people read to learn what a member waits for.

/** A syntax error quotes the statement, which may have a password. That part is removed. */
export const messageOf = (error: unknown): string =>
    (error instanceof Error ? error.message : String(error)).replace(/ near '[^]*/, "");

export function log(text: string): void {
    process.stderr.write(`${new Date().toISOString().slice(11, 19)} ${text}\n`);
}

/** The log of a loop. It leaves out the lines that the previous round had, too. */
export class RoundLog {
    private previous = new Set<string>();
    private current = new Set<string>();

    public readonly say = (text: string): void => {
        if (!this.previous.has(text)) log(text);
        this.current.add(text);
    };

    public endRound(): void {
        [this.previous, this.current] = [this.current, new Set()];
    }
}
