// The version of an engine, read from the name of its image.

import { readImage } from "../specification/image";
import type { Engine } from "./engine";

/**
 * The number at the beginning of a tag, in the vendors' forms: `9.7.1` of `9.7.1-oracle`, `26.3.0-alpha.1` of `v26.3.0-alpha.1`,
 * `2026.1.0.1-b1` of YugabyteDB's builds. A number with more than four digits is a date or a build number, not a version.
 */
const VERSION_OF_TAG = /^v?(\d{1,4}(?:\.\d{1,4})*(?:-(?:alpha|beta|rc|b)\.?\d+)?)(?![0-9a-zA-Z])/;

/** The engine's version in the name of an image; `undefined` when the name has none (`latest`, only a digest). */
export function versionOfImage(engine: Engine, image: string): string | undefined {
    const reference = readImage(image);
    return reference === undefined
        ? undefined
        : (engine.versionOfRepository?.(reference.repository) ??
              engine.versionOfTag?.(reference.tag ?? "") ??
              VERSION_OF_TAG.exec(reference.tag ?? "")?.[1]);
}

/** True if all numbers that both versions have are equal, as in `9.7` and `9.7.4`: they can be the same version. */
export function versionsAgree(one: string, other: string): boolean {
    const [left, right] = [one, other].map((version) => version.match(/\d+/g)?.map(Number) ?? []);
    return left!.every((number, index) => (right![index] ?? number) === number);
}
