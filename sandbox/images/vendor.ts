// Facts about the vendors' images (vendors/*.json), which the sandbox's images follow. They come from build files, and not from the images.

import { readdirSync, readFileSync } from "node:fs";
import { basename } from "node:path";
import { hasMicromamba, installCommand } from "../conda.js";

/** A fact that is not known is left out. test/workflow/images.ts compares environment, versions and programs with the image. */
export interface VendorFacts {
    /** Quorum's default. */
    readonly image: string;
    readonly source: string;
    /** The size of the download. */
    readonly megabytes?: number;
    /** The ID of the user that the image has for its server. */
    readonly user?: number;
    /** Without the variables that only the image's own build and scripts read. */
    readonly environment: Readonly<Record<string, string>> & { readonly PATH: string };
    /** Of bash only where Quorum runs scripts. */
    readonly versions: { readonly bash?: string };
    /** Programs that Quorum needs. */
    readonly programs: readonly string[];
    /** Programs that Debian has, and the image does not. */
    readonly lacks: readonly string[];
}

export const VENDOR_IMAGES = readdirSync(new URL("vendors", import.meta.url)).map((file) =>
    basename(file, ".json"),
);

export const vendorFacts = (name: string): VendorFacts =>
    JSON.parse(
        readFileSync(new URL(`vendors/${name}.json`, import.meta.url), "utf8"),
    ) as VendorFacts;

/** An environment as the `Env` of an image. */
export const asEnv = (environment: Readonly<Record<string, string>>): string[] =>
    Object.entries(environment).map((variable) => variable.join("="));

/** The lines of a recipe that delete the programs which the vendor's image lacks. */
export const withoutLacking = ({ environment, lacks }: VendorFacts): string[] =>
    lacks.map((name) => `rm -f "$1"{${environment.PATH.replaceAll(":", ",")}}/${name}`);

/** The lines of a recipe that install the vendor's version of bash. Without micromamba, Debian's stays. */
export const withBash = ({ versions: { bash } }: VendorFacts): string[] =>
    bash !== undefined && hasMicromamba()
        ? [
              installCommand('"$1"/opt/bash', [`bash=${bash}`]).join(" "),
              'rm -rf "$1"/opt/bash/{include,share,lib/*.a,lib/lib*san.*}',
              'ln -sf /opt/bash/bin/bash "$1"/usr/bin/bash',
          ]
        : [];
