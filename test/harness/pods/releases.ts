// The released commits of Quorum. A checkout of each, with the packages of its time, creates clusters for the present code to update.
import { execa } from "execa";
import { existsSync, renameSync, rmSync } from "node:fs";
import { createRequire } from "node:module";
import { imageFor } from "../../../sandbox/index.js";
import { cacheDirectory, programDirectory } from "../../../sandbox/places.js";
import type { Config } from "./stack.js";

export interface Release {
    readonly commit: string;
    /** The keys that only this release has, and needs in the sandbox. */
    readonly config: Config;
}

export const FORMAT_1: Release = {
    commit: "9ab8aee",
    config: { toolsImage: imageFor("postgresql") },
};

export const FORMAT_2: Release = { commit: "3e68b2e0", config: {} };

/** The sandbox has plugins only for the versions of this checkout's lockfile. Each release's package.json allows them. */
const PROVIDERS = ["@pulumi/kubernetes", "@pulumi/random"].map((name) => {
    const { version } = createRequire(import.meta.url)(`${name}/package.json`) as {
        version: string;
    };
    return `${name}@${version}`;
});

/** Resolves to the folder of the release's program. It is kept for later runs. */
export async function checkOut({ commit }: Release): Promise<string> {
    const folder = cacheDirectory("releases", [commit, ...PROVIDERS].join("-").replaceAll("/", ""));
    if (existsSync(folder)) return folder;
    const cwd = `${folder}.unfinished`;
    rmSync(cwd, { recursive: true, force: true });
    await execa`git clone --quiet --no-checkout ${programDirectory} ${cwd}`;
    await execa({ cwd })`git checkout --quiet ${commit}`;
    await execa({ cwd })`npm install --no-save --no-audit --no-fund ${PROVIDERS}`;
    renameSync(cwd, folder);
    return folder;
}
