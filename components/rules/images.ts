// Rules for the members' images: the version must be known, and the image must come from the engine's vendor.

import { allowance } from "../specification/allowances";
import { readImage, repositoryOf } from "../specification/image";
import type { Problem } from "../specification/problems";
import { majorOf } from "../specification/series";
import { AGENT_IMAGE, type ClusterSpec, ENGINE_NAMES } from "../specification/spec";
import { engineOf } from "../engines";
import type { Engine } from "../engines/engine";
import { versionOfImage, versionsAgree } from "../engines/image-version";

/** Other publishers of images of these databases, by a part of the image's path. */
const PACKAGERS: Readonly<Record<string, string>> = {
    bitnami: "Bitnami",
    bitnamilegacy: "Bitnami",
    bitnamisecure: "Bitnami",
    "cloudnative-pg": "CloudNativePG",
    crunchydata: "Crunchy Data",
    mariadb: "MariaDB",
    percona: "Percona",
};

/**
 * The problems of an image. Its version determines what an upgrade does, so it must be known, and must be the configured one.
 */
export function imageProblems(
    { image, version, allowChanges }: ClusterSpec,
    engine: Engine,
): Problem[] {
    if (image === undefined) {
        return [];
    }
    const doubt = doubtOf(engine, image, version);
    if (doubt !== undefined && !allowChanges.includes(allowance("image", image))) {
        return [{ path: "image", value: image, reason: doubt }];
    }
    const reason =
        `quorum:image ${image} does not say which version of ${engine.title} is in it, and upgrades depend on that: ` +
        `write it here, for example ${engine.defaultVersion}`;
    return version === undefined && versionOfImage(engine, image) === undefined
        ? [{ path: "version", value: undefined, reason }]
        : [];
}

/** The release of Node.js in Docker's official image or a mirror of it; `NaN` if the image's name does not say it. */
function nodeOf(image: string): number {
    const { repository, tag = "" } = readImage(image) ?? {};
    return repository === "node" ? Number(/^(\d\d)([.-]|$)/.exec(tag)?.[1]) : NaN;
}

/** Refuses a Node.js that is too old for the pods' programs. A cluster keeps the default that it was created with, so it can have one. */
export function agentImageProblems({ agentImage }: ClusterSpec): Problem[] {
    const needed = nodeOf(AGENT_IMAGE);
    const reason = `must have Node.js ${needed} or newer: set it to ${AGENT_IMAGE}, or to your mirror of that image`;
    return nodeOf(agentImage) < needed ? [{ path: "agentImage", value: agentImage, reason }] : [];
}

/**
 * Why an image needs an entry in `allowChanges`; `undefined` if it needs none. The entry is needed as long as the image is
 * used.
 */
export function doubtOf(engine: Engine, image: string, version?: string): string | undefined {
    const entry = `quorum:allowChanges ["${allowance("image", image)}"]`;
    const other = ENGINE_NAMES.map(engineOf).find(
        (each) => each.name !== engine.name && isVendorsOf(each, image),
    );
    if (other) {
        return `is an image of ${other.title}, and quorum:engine is ${engine.name}. To accept it anyway: ${entry}.`;
    }
    const wanted = version ?? engine.defaultVersion;
    const packager = image.split(/[/:@]/).find((part) => Object.hasOwn(PACKAGERS, part));
    if (packager !== undefined) {
        return (
            `is made by ${PACKAGERS[packager]!}, not by ${engine.title}'s vendor. Its programs, paths and users may be ` +
            "different, and Quorum was never tested with it: " +
            `leave quorum:image out, or name a copy of ${engine.image(wanted)}. Once you have tested it: ${entry}.`
        );
    }
    const written = versionOfImage(engine, image);
    const newest = engine.versionOfRepository?.(repositoryOf(image));
    if (newest !== undefined && majorOf(wanted) < majorOf(newest)) return undefined;
    return written === undefined || versionsAgree(written, wanted)
        ? undefined
        : `is ${engine.title} ${written} by its name, and quorum:version is ` +
              `${wanted}${version === undefined ? " unless it is set" : ""}: make the two agree. To accept it anyway: ${entry}.`;
}

const isVendorsOf = (engine: Engine, image: string): boolean =>
    repositoryOf(engine.image(engine.defaultVersion)) === repositoryOf(image) ||
    engine.versionOfRepository?.(repositoryOf(image)) !== undefined;
