// A reader's one terminal: a shell that keeps its folder and variables from one command to the next.
import { execa } from "execa";
import { randomUUID } from "node:crypto";
import { stripVTControlCharacters } from "node:util";

/** It starts a shell that reads the following commands, until `exit`. */
export const OPENS_SHELL = "make shell";

/** Variables of make, npm and vitest, which a reader's terminal does not have. */
const NOT_THE_READERS = /^(MAKE|MFLAGS|npm_|VITEST|NODE_ENV|FORCE_COLOR)/;

export interface Terminal {
    /** Resolves to the exit code, and to standard output and standard error as a screen mixes them. */
    readonly type: (command: string) => Promise<{ exitCode: number; printed: string }>;
    /** Ends the shells and whatever they still run. */
    readonly close: () => void;
}

export function openTerminal(cwd: string): Terminal {
    const env = Object.entries(process.env).filter(([name]) => !NOT_THE_READERS.test(name));
    const shell = execa("bash", {
        cwd,
        env: { ...Object.fromEntries(env), SHELL: "/bin/bash" },
        ...{ extendEnv: false, buffer: false, reject: false, detached: true },
    });
    const lines = shell.iterable({ preserveNewlines: true })[Symbol.asyncIterator]();
    const prompt = randomUUID();
    shell.stdin.write("exec 2>&1\n");
    return {
        async type(command) {
            // Any other command that reads its input would take the next line away from the shell.
            const input = command.startsWith(OPENS_SHELL) ? "" : "</dev/null";
            shell.stdin.write(`set -o pipefail; { ${command}\n} ${input}\necho ${prompt} $?\n`);
            let printed = "";
            for (let next = await lines.next(); !next.done; next = await lines.next()) {
                const [text = "", exitCode] = next.value.split(prompt);
                printed += stripVTControlCharacters(text).replace(/[ \t\r]+$/m, "");
                if (exitCode !== undefined) return { exitCode: Number(exitCode), printed };
            }
            throw new Error(`The terminal has ended during: ${command}\n${printed}`);
        },
        close() {
            if (shell.nodeChildProcess.exitCode === null) process.kill(-shell.pid!, "SIGTERM");
        },
    };
}
