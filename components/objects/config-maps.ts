// The ConfigMaps that pods mount (engines/files.ts), and the one into which agents write their reports.

import * as k8s from "@pulumi/kubernetes";
import type * as pulumi from "@pulumi/pulumi";
import { periodsOf } from "../plan/backup";
import { type Description, DESCRIPTION_ANNOTATION } from "../plan/description";
import { addOnServices, objectNames } from "../plan/names";
import { STORAGE_DRIVERS } from "../rules/storage";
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
export function registerReports(cluster: Cluster): pulumi.Resource {
    const { spec, named, metadata, options } = cluster;
    const name = objectNames(spec).reports;
    const annotations = { [DESCRIPTION_ANNOTATION]: JSON.stringify(descriptionOf(cluster)) };
    return new k8s.core.v1.ConfigMap(
        named(name),
        { metadata: { ...metadata(name, "reports"), annotations } },
        { ...options, ignoreChanges: ["data"] },
    );
}

function descriptionOf({ engine, facts, files }: Cluster): Description {
    const { spec } = facts;
    const { backup, origin, database, clusterDomain } = spec;
    const write = engine.services[0]!;
    const { cannotGrow, bindsAtOnce } = STORAGE_DRIVERS[spec.storage.driver];
    return {
        title: engine.title,
        container: engine.container,
        port: write.ports[0]!.port,
        consolePort: engine.ports(spec).find(({ scope }) => scope === "console")?.port,
        followsRecord: write.target.kind === "leader",
        services: [
            ...engine.services.map(({ suffix }) => spec.name + suffix),
            objectNames(spec).peers,
            ...Object.entries(addOnServices(spec))
                .filter(([addOn]) => spec.addons.some((each) => each === addOn))
                .flatMap(([, services]) => Object.values(services)),
        ],
        members: facts.chain.map(({ name, role, zone }) => ({
            name,
            role,
            zone,
            isRemote: facts.isRemote({ zone }),
            podHash: files.pods[name],
        })),
        disks: { canGrow: cannotGrow === undefined, isBoundAtOnce: bindsAtOnce },

        backup: backup && {
            hasDumps: engine.backup.dumps !== undefined,
            periods: periodsOf(backup),
        },
        migration: origin?.server && { host: origin.server.host, database, clusterDomain },
    };
}
