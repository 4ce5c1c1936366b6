// Where an update starts after earlier ones have failed, or with a state that is older than the cluster.

import { parseQuantity } from "../specification/quantity";
import { majorOf, seriesOf } from "../specification/series";
import type { CompleteSpec } from "../specification/spec";
import { engineOf } from "../engines";
import { versionOfImage, versionsAgree } from "../engines/image-version";
import type { Running } from "../running/running";
import { memberNames, reviveSpec } from "./accept";
import type { Compared } from "./rule";

/**
 * The specification from which an update starts. The stack's state has the specification of the last attempted update. If that
 * update failed, parts of it were never applied; and a state from a backup is older than the cluster. So the starting point is
 * the specification of the last completed update, corrected by what runs.
 */
export function startOf(attempted: Compared, running: Running | undefined): Compared {
    if (running?.reached === undefined) {
        const { image, version } = attempted;
        const releases = running ? releasesOf(running, attempted, attempted) : [];
        const old = { ...attempted, ...newestOf([{ image, version }, ...releases]) };
        return withVersionOfData(old, running);
    }
    const reached = reviveSpec(running.reached.specification);
    const known = memberNames(reached);
    const { members, claims } = running;
    const { allowChanges, finalizeUpgrade, primary, replicas, storage, zones } = attempted;
    const leader = running.record?.preferred || running.record?.primary;
    const hasGrown = claims.some(({ size }) => same(size, storage.size));
    const pods = members.flatMap(({ name, pod }) => (pod === undefined ? [] : [[name, pod]]));
    const old: Compared = {
        // An optional key that only the failed update had may have been applied. So the rules judge its removal.
        ...attempted,
        ...reached,
        // `reached` was read in the new place, where it may be that of another database.
        name: attempted.name,
        namespace: attempted.namespace,
        allowChanges,
        // A member that has run this image once may have changed its data.
        ...newestOf([
            ...releasesOf(running, attempted, reached),
            ...startedOf(running, attempted, reached),
        ]),
        ...(members.some(({ name }) => !known.includes(name)) && { replicas, zones }),
        // The job may have moved leadership before it ended.
        ...(primary !== reached.primary && leader && { primary: leader }),
        storage: { ...reached.storage, ...(hasGrown && { size: storage.size }) },
        // It is unknown whether the job had already finalized the upgrade.
        ...(finalizeUpgrade !== undefined && { finalizeUpgrade }),
        ...(pods.length > 0 && { pods: Object.fromEntries(pods) as Record<string, string> }),
    };
    return withVersionOfData(old, running);
}

/** Where a job upgrades the data, the members' image says nothing about its major version. The cluster record does. */
function withVersionOfData(spec: Compared, running: Running | undefined): Compared {
    const major = running?.record?.major;
    return major && Number(major) !== majorOf(spec.version) ? { ...spec, version: major } : spec;
}

type Release = Pick<CompleteSpec, "image" | "version">;

/** The releases that incomplete updates have given to members. After `--target` or two failures, neither specification has them. */
function releasesOf({ members }: Running, attempted: Compared, reached: CompleteSpec): Release[] {
    const versionOf = (image: string) => versionOfImage(engineOf(reached.engine), image);
    return members.flatMap(({ name, pod, image, version: declared = reached.version }) => {
        if (image === "") return [];
        const version = versionOf(image);
        // A digest or a tag such as `stable` names no version.
        if (version === undefined && declared !== reached.version)
            return { image, version: declared };
        if (image === attempted.image) return { image, version: attempted.version };
        if (version === undefined || version === versionOf(reached.image)) return [];
        // A webhook or an earlier attempt may have named another registry.
        if (version === versionOf(attempted.image)) return { image, version: attempted.version };
        return pod === attempted.pods?.[name] ? [] : { image, version };
    });
}

/** The release of the last update, if a stamp says that its server has run. The pod that would show that may be gone. */
function startedOf({ record }: Running, { image, version }: Compared, reached: Release): Release[] {
    const isAttempted = (started: string) =>
        seriesOf(version) === seriesOf(reached.version)
            ? versionsAgree(started, version) && !versionsAgree(started, reached.version)
            : seriesOf(started) === seriesOf(version);
    const all = Object.values(record?.disks ?? {}).flatMap((disk) => disk?.stamp?.version ?? []);
    return all.some(isAttempted) ? [{ image, version }] : [];
}

const newestOf = (releases: Release[]): Release | undefined =>
    releases.sort((one, other) =>
        other.version.localeCompare(one.version, "en", { numeric: true }),
    )[0];

const same = (one: string, other: string): boolean =>
    one === other || (one !== "" && parseQuantity(one) === parseQuantity(other));
