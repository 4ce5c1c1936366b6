// Recipes of the sandbox's images. A recipe is plain data, so that its hash shows whether a cached image is current.

import { createHash } from "node:crypto";
import { programDirectory } from "../places.js";

/** A root file system from Debian packages, from files only, or a TypeScript program on Debian packages. */
export interface ImageRecipe {
    /** Short name. The archive's name in the cache begins with it. */
    readonly name: string;
    /** The images that are built. They have the same content and differ in their configuration. */
    readonly tags: readonly ImageTag[];
    readonly root: DebianRoot | FilesRoot | ProgramRoot;
    /** Seconds that its build takes, estimated for two cores. */
    readonly usually: number;
    /** Whether only long tests need it. `make images` then leaves it out, unless it is named or `IMAGE=all` is given. */
    readonly isOnRequest?: true;
    /** Whether it has packages of conda-forge. Without micromamba, `make images` leaves it out. */
    readonly needsMicromamba?: true;
}

export interface ImageTag {
    /** For example `localhost/mysql:9.7`. */
    readonly reference: string;
    /** The image's own configuration: user, entry point, environment, labels. */
    readonly config: ImageConfig;
}

/** The part of the OCI image configuration that we use, with its field names. */
export interface ImageConfig {
    readonly User?: string;
    readonly Env?: readonly string[];
    readonly Entrypoint?: readonly string[];
    readonly Cmd?: readonly string[];
    readonly WorkingDir?: string;
    readonly Labels?: Readonly<Record<string, string>>;
}

export interface DebianRoot {
    readonly kind: "debian";
    readonly suite: string;
    readonly packages: readonly string[];
    /** Shell lines run outside, before the packages are set up; `$1` is the root. */
    readonly before: readonly string[];
    /** Shell lines run outside, after the packages are set up; `$1` is the root. */
    readonly after: readonly string[];
}

export interface FilesRoot {
    readonly kind: "files";
    /** Path in the image -> file of this machine. */
    readonly files: Readonly<Record<string, string>>;
    /** Programs of this machine, copied with the libraries they load. */
    readonly programs: readonly string[];
    readonly folders: readonly string[];
    /** Path in the image -> target of the link. */
    readonly links: Readonly<Record<string, string>>;
}

/** A program's layer on a Debian root that several images share. When the program changes, only this layer is built again. */
export interface ProgramRoot {
    readonly kind: "program";
    readonly base: DebianRoot;
    /** TypeScript file that is bundled with all it imports, by esbuild. */
    readonly entry: string;
    /** Hash of its sources. When it changes, the image is built again. */
    readonly sources: string;
    /** Path of the bundle in the image. */
    readonly bundle: string;
    /** Path in the image -> file of this machine, for example a binary. */
    readonly files: Readonly<Record<string, string>>;
    /** Path in the image -> text of a script. */
    readonly scripts: Readonly<Record<string, string>>;
}

/** Raised when images are built in another way from the same recipes. */
const BUILDER_VERSION = 2;

/** Hash of everything in a recipe that changes the image. */
export function hashOf(recipe: ImageRecipe): string {
    return hashOfData({ ...recipe, usually: "" });
}

/** Hash of a recipe, or of a root that several recipes share. */
export function hashOfData(data: object): string {
    // All clones of the repository share the cache.
    const text = JSON.stringify([BUILDER_VERSION, data]).replaceAll(
        `${programDirectory}/sandbox`,
        "",
    );
    return createHash("sha256").update(text).digest("hex").slice(0, 16);
}

/**
 * Two tags of the same content, `TAG` and `TAG-r1`. They differ in a label, so that Kubernetes sees two images, and moving from one to the
 * other is a real rolling update.
 */
export function withRebuild(reference: string, config: ImageConfig): ImageTag[] {
    const revision = (number: string) => ({
        ...config,
        Labels: { ...config.Labels, "org.opencontainers.image.revision": number },
    });
    return [
        { reference, config: revision("0") },
        { reference: `${reference}-r1`, config: revision("1") },
    ];
}
