// A user's terminal, in which the steps of .github/workflows/images.yaml type their commands.
import { execa } from "execa";

export interface Terminal {
    /** A clone of the repository, with its packages. */
    readonly cwd: string;
    readonly env: Readonly<Record<string, string>>;
    /** The image that runs in place of a default one, by the name of its facts, or `store`. Default: the vendor's runs. */
    readonly images?: Readonly<Record<string, string>>;
}

/** Returns a function that prints and runs a command line, and resolves to its standard output. */
export const typingIn =
    ({ cwd, env }: Terminal) =>
    async (line: string, input = ""): Promise<string> => {
        console.log(`$ ${line}`);
        return (await execa("bash", ["-o", "pipefail", "-c", line], { cwd, env, input })).stdout;
    };

export type Type = ReturnType<typeof typingIn>;

/** Sets keys of the stack's configuration by their paths. A key without a value stays as it is. */
export async function configure(
    type: Type,
    keys: Readonly<Record<string, string | undefined>>,
): Promise<void> {
    for (const [key, value] of Object.entries(keys)) {
        if (value) await type(`npx pulumi config set --path --plaintext 'quorum:${key}' ${value}`);
    }
}
