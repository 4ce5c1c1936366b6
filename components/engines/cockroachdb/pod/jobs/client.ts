// The vendor's own client, as root. It runs in the job's container of the members' image.

import type { Pod } from "../../../../pod/pod";
import { messageOf } from "../../../../pod/log";
import { CommandError, type RunOptions } from "../../../../pod/runner";
import { PRIVATE_CERTIFICATES, SQL_PORT } from "../plans";

/** The time limit of a command, unless it has its own. */
export const COMMAND_SECONDS = 30;

/** The client has ended with an error. The message has all of its errors. */
export class ClientError extends Error {
    public constructor(
        errors: string,
        public readonly output: string,
    ) {
        // A syntax error ends with the statement, which may have a password.
        super(errors.replace(/^DETAIL: source SQL[^]*/m, "").trim() || "the client has failed");
    }
}

export class Client {
    public constructor(
        private readonly pod: Pod,
        private readonly program: readonly string[],
    ) {}

    /** Runs a command against one member, and resolves to its output. */
    public async run(member: string, words: readonly string[], options: RunOptions = {}) {
        const { input = "", seconds = COMMAND_SECONDS } = options;
        const host = `--host=${this.pod.hostOf(member)}:${SQL_PORT}`;
        const command = [...this.program, ...words, `--certs-dir=${PRIVATE_CERTIFICATES}`, host];
        const tools = await this.pod.tools();
        return tools.run(command, { input, seconds }).catch((error: unknown) => {
            if (error instanceof CommandError) throw new ClientError(error.errors, error.output);
            throw new Error(`${member} does not answer: ${messageOf(error)}`);
        });
    }

    /**
     * Resolves to the rows of a query. Statements go to standard input, because other processes can see arguments. Before the header, the
     * client prints the tag of a statement SET, in every format (pkg/cli/clisqlexec/run_query.go).
     */
    public async sql(member: string, input: string, seconds = COMMAND_SECONDS): Promise<string[]> {
        const output = await this.run(member, ["sql", "--format=tsv"], { input, seconds });
        return output
            .replace(/^SET\n/, "")
            .trimEnd()
            .split("\n")
            .slice(1);
    }
}
