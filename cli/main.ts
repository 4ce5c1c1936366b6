// The command `quorum`, also `kubectl quorum`. Except for `rehearse`, it needs only a kubeconfig, and loads neither Pulumi nor an engine (docs/cli.md).

import { run } from "./program";
import { standardOutput } from "./terminal";

/** The exit code after SIGPIPE. A reader such as `head` has closed the pipe, so the command may not have done all of its work. */
const BROKEN_PIPE = 141;

for (const output of [process.stdout, process.stderr]) {
    output.on("error", ({ code }: NodeJS.ErrnoException) =>
        process.exit(code === "EPIPE" ? BROKEN_PIPE : 3),
    );
}

void run(process.argv.slice(2), standardOutput(), process).then(
    (code) => (process.exitCode = code),
);
