// The base objects of a database cluster: everything that its members and jobs need before they start.

import type * as pulumi from "@pulumi/pulumi";
import { allowedBy } from "../specification/allowances";
import { majorOf } from "../specification/series";
import { updateIn } from "../plan/description";
import { certifiedOutside } from "../plan/outside";
import type { Running } from "../running/running";
import type { AcceptedSpec } from "../rules/accept";
import { Access } from "./access";
import { registerPolicy } from "./admission-policy";
import { Certificates } from "./certificates";
import type { Cluster } from "./cluster";
import { registerCredentials } from "./credentials";
import { registerFiles, registerReports } from "./config-maps";
import type { Holder } from "./lock";
import { membershipHash } from "./membership";
import type { Platform } from "./platform";
import { type Newest, registerRecord } from "./record";
import { type Place, registerRemoteClusters } from "./remote";
import { usersHashes } from "./users";

export interface BaseArgs {
    readonly input: AcceptedSpec["input"];
    readonly kubernetes: Platform;
    readonly holder: Holder;
    /** The running state before this update; `undefined` if Kubernetes could not be asked. */
    readonly running: Running | undefined;
    /** Whether this is a preview that cannot reach Kubernetes yet. */
    readonly isLater: boolean;
    /** Whether the cluster gets an admission policy. */
    readonly hasAdmissionPolicy: boolean;
}

export function registerBase(cluster: Cluster, args: BaseArgs) {
    const passwords = registerCredentials(cluster, {
        vault: args.kubernetes.vault,
        exists: args.running?.hasPasswords,
    });
    const access = new Access(cluster);
    const newest = newestOf(cluster, args);
    const record = registerRecord(cluster.below(access), newest, args);
    if (args.hasAdmissionPolicy) {
        registerPolicy(cluster);
    }
    const remotes = registerRemoteClusters(cluster, passwords.values, args);
    const places: Place[] = [{ cluster, access, base: [] }, ...remotes.clusters];
    const files = places.flatMap((place) => registerFiles(place.cluster));
    const basis: pulumi.Resource[] = [
        passwords.resource,
        ...files,
        registerReports(cluster.after(files)),
        ...access.base,
        record,
        ...remotes.base,
    ];
    const copies = remotes.clusters.flatMap(({ certificates }) => certificates);
    const certificates = new Certificates(cluster.after(basis), copies);
    return {
        passwords: passwords.values,
        access,
        record,
        /** What the record says about this update. */
        update: updateIn(newest),
        /** The certificate of the members' CA. */
        authority: certificates.authority,
        /** The same cluster, whose further objects wait for the base objects. */
        afterBase: cluster.after([...basis, certificates]),
        /** The Kubernetes clusters in which members run. */
        places,
    };
}

function newestOf(cluster: Cluster, { input, hasAdmissionPolicy, running }: BaseArgs): Newest {
    const { engine, facts, files, spec, surroundings } = cluster;
    return {
        plan: membershipHash(cluster),
        pods: files.roles,
        ...(engine.majorUpgrade && {
            wantedMajor: `${majorOf(spec.version)}`,
            previous: facts.previous,
        }),
        first: facts.first.name,
        mayBeBusy: allowedBy("membersAway", spec.allowChanges),
        hasPolicy: hasAdmissionPolicy,
        // Until the first update has completed, only the record stores which zones were chosen.
        ...(input.zones === undefined && { zones: spec.zones, spread: spec.spread }),
        rotate: `${spec.credentials?.rotate ?? ""}`,
        ...usersHashes(cluster, running),
        outside: certifiedOutside(facts, surroundings).apply((names) => names || undefined),
    };
}
