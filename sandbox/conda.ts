// Programs from conda-forge, by the machine's own micromamba. No script of ours installs micromamba.

import { findOnPath } from "./command.js";

export const hasMicromamba = (): boolean => findOnPath("micromamba") !== undefined;

/** The command that installs packages, each as NAME=VERSION, into a new folder. */
export const installCommand = (folder: string, packages: readonly string[]): string[] => [
    ...["micromamba", "create", "--yes", "--quiet", "--always-copy", "--prefix", folder],
    ...["--override-channels", "--channel", "conda-forge", ...packages],
];
