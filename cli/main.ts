// The command `quorum`, also `kubectl quorum`. It needs only a kubeconfig, and loads neither Pulumi nor an engine (docs/cli.md).

import { run } from "./program";
import { standardOutput } from "./terminal";

// `quorum logs | head` closes the pipe early, which is no failure.
process.stdout.on("error", ({ code }: NodeJS.ErrnoException) =>
    process.exit(code === "EPIPE" ? 0 : 3),
);

void run(process.argv.slice(2), standardOutput(), process).then(
    (code) => (process.exitCode = code),
);
