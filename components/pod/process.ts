// How the process of a program ends: its exit status, and its last line in the log.

import { log, messageOf, Refused } from "./log";

/** The last line of a program that has failed. */
export const failureLine = (error: unknown): string =>
    error instanceof Refused ? `REFUSED: ${error.message}` : `FAILED: ${messageOf(error)}`;

/** The command that the command line names. */
export function commandIn<Command>(
    commands: Readonly<Partial<Record<string, Command>>>,
    name: string,
): Command {
    if (Object.hasOwn(commands, name)) return commands[name]!;
    throw new Refused(`the commands are ${Object.keys(commands).join(", ")}`);
}

/** Does the work of a process, and ends the process. */
export function runProcess(work: () => Promise<unknown>, lineOf = failureLine): void {
    const fail = (error: unknown) => {
        log(lineOf(error));
        process.exit(1);
    };
    // Node.js would print the line of the source, which has most of the bundle. It would also print passwords.
    process.on("uncaughtException", fail);
    process.umask(0o077);
    // If the work waits for something that never comes, Node.js ends by itself. That is no success.
    process.once("beforeExit", () =>
        fail(new Error("the program waits for an answer that cannot come")),
    );
    work().then(() => process.stdout.write("", () => process.exit(0)), fail);
}
