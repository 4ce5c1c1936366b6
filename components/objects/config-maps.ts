// The ConfigMaps that pods mount (engines/files.ts), and the one into which agents write their reports.

import * as k8s from "@pulumi/kubernetes";
import type * as pulumi from "@pulumi/pulumi";
import { objectNames } from "../plan/names";
import type { Cluster } from "./cluster";

/**
 * Registers the sets of files. Pulumi's name has the hash, too. So a changed set is another resource and no replacement: Pulumi deletes the
 * previous one only when an update has succeeded, and an update that is taken back finds it again.
 */
export function registerFiles({
    files,
    zone,
    named,
    metadata,
    options,
}: Cluster): pulumi.Resource[] {
    const { scripts, configuration, agent, driver } = files.sets;
    // Only members run in the other Kubernetes clusters.
    const sets =
        zone === undefined ? Object.values(files.sets) : [scripts, configuration, agent, driver];
    return sets
        .filter((set) => set !== undefined)
        .map(
            ({ name, data }) =>
                new k8s.core.v1.ConfigMap(
                    named(name),
                    { metadata: metadata(name, "files"), immutable: true, data },
                    // The name stands for the code, whose compressed form may differ between machines.
                    { ...options, ignoreChanges: ["data"] },
                ),
        );
}

/** Registers the ConfigMap with the members' reports (pod/report.ts). */
export function registerReports({ spec, named, metadata, options }: Cluster): pulumi.Resource {
    const name = objectNames(spec).reports;
    return new k8s.core.v1.ConfigMap(
        named(name),
        { metadata: metadata(name, "reports") },
        { ...options, ignoreChanges: ["data"] },
    );
}
