// Layout `cluster-per-zone`: all Kubernetes clusters of a database but the first one. Only the first one has the cluster record, so that
// all writes to the record have one order. Members in the others access the record there.

import * as k8s from "@pulumi/kubernetes";
import * as pulumi from "@pulumi/pulumi";
import { objectNames } from "../plan/names";
import { homeOf, type Member } from "../plan/topology";
import { homeAccess } from "../engines/shared";
import { Connection } from "../running/connection";
import { clientOf } from "../running/provider";
import { Access } from "./access";
import { type AccountToken, registerToken } from "./account";
import { type Cluster, clusterOf } from "./cluster";
import { copyCredentials } from "./credentials";
import type { Holder } from "./lock";
import { retiringAccess } from "./membership";
import { inNamespace } from "./namespace";
import { adoptingProviderOf, type Platform, type ZoneCluster } from "./platform";
import { registerMirror } from "./record";

type Passwords = pulumi.Output<Record<string, string>>;
/** Zone -> its Kubernetes cluster. */
type ZoneClusters = Readonly<Record<string, ZoneCluster>>;

/** A Kubernetes cluster in which members run. */
export interface Place {
    readonly cluster: Cluster;
    readonly access: Access;
    /** What members need there before they start, in addition to what all members need. */
    readonly base: readonly pulumi.Resource[];
}

export const placeOf = (member: Member, places: readonly Place[]): Place =>
    places.find(({ cluster }) => cluster.has(member))!;

/** Another Kubernetes cluster in Pulumi's tree: its members, and the objects that they need. */
export class RemoteCluster extends pulumi.ComponentResource implements Place {
    public readonly cluster: Cluster;
    public readonly access: Access;
    public readonly base: readonly pulumi.Resource[];
    /** The account with which the jobs access this Kubernetes cluster. */
    public readonly token: AccountToken;
    /** The Secrets that the job for certificates fills. */
    public readonly certificates: readonly k8s.core.v1.Secret[];

    public constructor(
        home: Cluster,
        zone: string,
        clusters: ZoneClusters,
        credentials: Passwords,
        holder: Holder,
    ) {
        const { spec, parent } = home;
        const onZone = clusters[zone]!.options;
        const adoptingProvider = adoptingProviderOf(spec, clusters[zone]);
        const name = home.named(`${spec.name}-${zone}`);
        super("quorum:index:RemoteCluster", name, {}, pulumi.mergeOptions(onZone, { parent }));
        const names = objectNames(spec);
        const connection = new Connection(clientOf(onZone.provider!));
        const parts = { ...home, parent: this, dependsOn: [], zone, adoptingProvider, connection };
        const cluster = inNamespace(clusterOf(parts), holder);
        const { named, metadata, options } = cluster;
        const access = new Access(cluster);
        const record = registerRecordToken(home, zone);
        const recordAccess = new k8s.core.v1.Secret(
            named(names.recordAccess),
            {
                metadata: metadata(names.recordAccess),
                type: "Opaque",
                stringData: {
                    server: clusters[homeOf(spec)!]!.server,
                    token: record.token,
                    "ca.crt": record.authority,
                },
            },
            options,
        );
        const certificates = [
            new k8s.core.v1.Secret(
                named(names.certificates),
                { metadata: metadata(names.certificates, "certificates"), type: "Opaque" },
                { ...options, ignoreChanges: ["data", "stringData"] },
            ),
        ];
        this.cluster = cluster;
        this.access = access;
        this.certificates = certificates;
        this.token = registerJobsToken(cluster);
        this.base = [
            copyCredentials(cluster, credentials),
            ...registerMirror(cluster.below(access)),
            ...access.base,
            ...this.certificates,
            recordAccess,
        ];
        this.registerOutputs();
    }
}

/** Registers the account of the jobs. They copy certificates there, and remove members. */
function registerJobsToken(cluster: Cluster): AccountToken {
    const { spec } = cluster;
    const { certificates, membership } = objectNames(spec);
    return registerToken(cluster, cluster.metadata(membership, "membership"), [
        { apiGroup: "", resource: "secrets", names: [certificates], verbs: ["patch"] },
        ...retiringAccess(cluster),
    ]);
}

/** Registers all Kubernetes clusters but the first one, which gets a Secret for access to them. Other layouts have only one. */
export function registerRemoteClusters(
    home: Cluster,
    credentials: Passwords,
    { kubernetes, holder }: { readonly kubernetes: Platform; readonly holder: Holder },
): { clusters: RemoteCluster[]; base: pulumi.Resource[] } {
    const { facts } = home;
    // These include zones without members, where the membership job removes what retired members have left.
    const zones = facts.remoteZones;
    if (zones.length === 0) {
        return { clusters: [], base: [] };
    }
    const clusters = kubernetes.clusters!;
    const remotes = zones.map(
        (zone) => new RemoteCluster(home, zone, clusters, credentials, holder),
    );
    return { clusters: remotes, base: [registerRemotes(home, remotes, clusters)] };
}

/** An account beside the cluster record, with which the members of a zone access the record. */
function registerRecordToken(home: Cluster, zone: string): AccountToken {
    const { engine, facts, spec } = home;
    const name = `${objectNames(spec).recordAccess}-${zone}`;
    return registerToken(home, home.metadata(name, "member"), homeAccess(engine, facts));
}

/** The Secret with which the jobs access the other Kubernetes clusters. */
function registerRemotes(
    { spec, named, metadata, options }: Cluster,
    remotes: readonly RemoteCluster[],
    clusters: ZoneClusters,
): pulumi.Resource {
    const name = objectNames(spec).remotes;
    const data = remotes.flatMap(({ cluster: { zone = "" }, token }) => [
        [`${zone}.server`, clusters[zone]!.server],
        [`${zone}.token`, token.token],
        [`${zone}.ca.crt`, token.authority],
    ]);
    return new k8s.core.v1.Secret(
        named(name),
        {
            metadata: metadata(name),
            type: "Opaque",
            stringData: Object.fromEntries(data) as Record<string, pulumi.Input<string>>,
        },
        options,
    );
}
