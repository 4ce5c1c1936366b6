// The errors of a run that the user can solve.
import { RunError } from "@pulumi/pulumi";

/** Only its message is printed, without a stack. */
export class Refusal extends Error {}

/** Runs a command. Errors that the user can solve are printed without a stack; a refused configuration is one of them. */
export async function plainly(work: () => Promise<void>): Promise<void> {
    try {
        await work();
    } catch (error) {
        const isPlain = error instanceof Refusal || RunError.isInstance(error);
        console.error(isPlain ? error.message : error);
        process.exitCode = 1;
    }
}
