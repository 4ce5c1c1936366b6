// Runs the command `quorum` as people do: in a process of its own.
import { execa } from "execa";
import path from "node:path";
import { kubeconfigPath } from "../../sandbox/index.js";

export const QUORUM = path.resolve(import.meta.dirname, "../../cli/quorum.cjs");

/** Runs it on the sandbox, without kubectl. It does not reject: the exit codes 1 and 2 are answers. */
export const quorum = (
    args: readonly string[],
    { kubeconfig = kubeconfigPath(), input = "" } = {},
) =>
    execa(process.execPath, [QUORUM, ...args], {
        env: { KUBECONFIG: kubeconfig },
        extendEnv: false,
        input,
        reject: false,
        all: true,
    });
