// Programs from conda-forge, by the machine's own micromamba. No script of ours installs micromamba.

import { execa } from "execa";

export async function hasMicromamba(): Promise<boolean> {
    return !(await execa("micromamba", ["--version"], { reject: false })).failed;
}

/** The command that installs packages, each as NAME=VERSION, into a new folder. */
export const installCommand = (folder: string, packages: readonly string[]): string[] => [
    ...["micromamba", "create", "--yes", "--quiet", "--always-copy", "--prefix", folder],
    ...["--override-channels", "--channel", "conda-forge", ...packages],
];
