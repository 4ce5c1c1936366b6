// Facts about the vendors' images (vendors/*.json), which the sandbox's images follow. They come from build files, and not from the images.

import { readFileSync } from "node:fs";

export interface VendorFacts {
    /** The engine's default image. */
    readonly image: string;
    readonly source: string;
    /** The size of the download. */
    readonly megabytes: number;
    /** The ID of the database's user. */
    readonly user: number;
    /** Without the variables that only the image's own build and scripts read. */
    readonly environment: Readonly<Record<string, string>> & { readonly PATH: string };
    /** The sandbox installs this Patroni. Its bash is still Debian's. */
    readonly versions: { readonly bash: string; readonly patroni?: string };
    /** Programs that Debian has, and the image does not. */
    readonly lacks: readonly string[];
}

export const vendorFacts = (engine: string): VendorFacts =>
    JSON.parse(
        readFileSync(new URL(`vendors/${engine}.json`, import.meta.url), "utf8"),
    ) as VendorFacts;

/** An environment as the `Env` of an image. */
export const asEnv = (environment: Readonly<Record<string, string>>): string[] =>
    Object.entries(environment).map((variable) => variable.join("="));

/** The lines of a recipe that delete the programs which the vendor's image lacks. */
export const withoutLacking = ({ environment, lacks }: VendorFacts): string[] =>
    lacks.map((name) => `rm -f "$1"{${environment.PATH.replaceAll(":", ",")}}/${name}`);
