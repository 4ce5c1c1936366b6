// Folders of the sandbox outside of the checkout: the cache for everything that takes long to build, and the state of the running sandbox.

import { homedir } from "node:os";
import { dirname, join, resolve } from "node:path";
import { fileURLToPath } from "node:url";

/** The folder of the Pulumi program: the root of the checkout. */
export const programDirectory = dirname(dirname(fileURLToPath(import.meta.url)));

/** Built tools, images and container stores. `make clean` keeps them. Set by QUORUM_CACHE. */
export function cacheDirectory(...below: string[]): string {
    return join(resolve(given("QUORUM_CACHE") ?? join(homedir(), ".cache", "quorum")), ...below);
}

/** The state of the running sandbox. `make clean` deletes it. Set by QUORUM_STATE. */
export function stateDirectory(...below: string[]): string {
    return join(resolve(given("QUORUM_STATE") ?? defaultState()), ...below);
}

/** Directory of the stand-in for Google Cloud (sandbox/cloud). `pulumi destroy` keeps it, and `make stop` deletes it. */
export function cloudDirectory(): string {
    return stateDirectory("cloud");
}

/** `make verify` on the user's own cluster runs without root, and then cannot write to /var/lib. */
function defaultState(): string {
    return process.getuid?.() === 0
        ? "/var/lib/quorum-sandbox"
        : join(homedir(), ".local", "state", "quorum");
}

/** The value of an environment variable. Make exports unset variables as empty strings. */
function given(variable: string): string | undefined {
    const value = process.env[variable];
    return value === "" ? undefined : value;
}
