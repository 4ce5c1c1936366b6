// The instances of an add-on. They have no state, so a Deployment spreads them over the zones, and each of them serves every client.

import * as k8s from "@pulumi/kubernetes";
import * as pulumi from "@pulumi/pulumi";
import type { AddonName } from "../specification/spec";
import { HOST_LABEL, ZONE_LABEL } from "../plan/names";
import type { Connection } from "../running/connection";
import { hashOf } from "../engines/bundle";
import type { Account } from "../objects/account";
import type { Cluster } from "../objects/cluster";
import type { Logins } from "../objects/users";
import {
    inZones,
    LOST_NODE,
    placement,
    podMetadata,
    podSecurity,
    probe,
    rolloutSeconds,
    waiting,
} from "../objects/pod";

/** The user `nobody` of most images. */
const NOBODY = 65534;

/** The database cluster that an add-on serves. */
export interface AddOnArgs {
    /** The resources of the running database. */
    readonly database: readonly pulumi.Resource[];
    /** Left out if the cluster has no users beside the application's. */
    readonly logins?: Logins | undefined;
    /** The UID of the cluster record. */
    readonly record: pulumi.Output<string>;
    /** How the program reads the log of a job, to show its progress. */
    readonly connection?: Connection | undefined;
}

/** An add-on of a cluster. All of its objects are made from this value. */
export interface ClusterAddOn {
    /** The cluster, with its objects below the add-on's component. */
    readonly cluster: Cluster;
    readonly kind: AddonName;
    /** Name of the Deployment, and prefix of all other names. */
    readonly name: string;
}

export const addOnOf = (cluster: Cluster, kind: AddonName): ClusterAddOn => ({
    cluster,
    kind,
    name: `${cluster.spec.name}-${kind}`,
});

/** Selects the instances. */
const selectorOf = ({ cluster, kind }: ClusterAddOn): Record<string, string> => ({
    "app.kubernetes.io/instance": cluster.spec.name,
    "app.kubernetes.io/component": kind,
});

/** Annotations of a pod. Another value replaces the pod. */
export type Annotations = Readonly<Record<string, pulumi.Input<string>>>;

/**
 * Annotations of a pod that reads passwords when it starts. They follow the passwords themselves, because one number of
 * `credentials.rotate` can give several of them, for example with an older state.
 *
 * Whoever can read the pod can read the hash. So `secrets` must contain a generated password, which nobody can guess.
 */
export const followingPasswords = (secrets: pulumi.Input<string | object>): Annotations => ({
    "quorum.dev/passwords": pulumi.unsecret(pulumi.jsonStringify(secrets).apply(hashOf)),
});

/** Registers a ConfigMap. With the hash of its files as an annotation, a change of them replaces the instances. */
export function registerConfigMap(
    { cluster, kind }: ClusterAddOn,
    name: string,
    data: Readonly<Record<string, string>>,
): { readonly resource: pulumi.Resource; readonly checksum: string } {
    return {
        resource: new k8s.core.v1.ConfigMap(
            cluster.named(name),
            { metadata: cluster.metadata(name, kind), data },
            cluster.options,
        ),
        checksum: hashOf(JSON.stringify(data)),
    };
}

/** The fields of a Service. Clients use `port`, and instances listen on `targetPort`, which is the same by default. */
type Service = Partial<k8s.types.input.core.v1.ServiceSpec> & {
    readonly port: number;
    readonly targetPort?: number;
};

/** Registers a Service in front of the instances. */
export function registerService(
    addOn: ClusterAddOn,
    name: string,
    portName: string,
    { port, targetPort = port, ...rest }: Service,
): k8s.core.v1.Service {
    const { cluster, kind } = addOn;
    return new k8s.core.v1.Service(
        cluster.named(`${name}-service`),
        {
            metadata: {
                ...cluster.metadata(name, kind),
                // The server's certificate contains the address of the Service, and the instances start after the certificate exists. So
                // Pulumi must not wait for instances here.
                annotations: { "pulumi.com/skipAwait": "true" },
            },
            spec: {
                type: "ClusterIP",
                selector: selectorOf(addOn),
                ports: [{ name: portName, port, targetPort, protocol: "TCP" }],
                ...rest,
            },
        },
        cluster.options,
    );
}

/** Probes whether a port accepts connections. */
export const reachable = (tcp: number, periodSeconds: number, failureThreshold: number) =>
    probe({ tcp, periodSeconds, timeoutSeconds: 3, failureThreshold });

export interface Instances {
    readonly replicas: number;
    /** Time in which clients may finish, in seconds. */
    readonly graceSeconds: number;
    /** Further labels of the pod. They tell the instances of several Deployments of one add-on apart. */
    readonly labels?: Record<string, string>;
    /** Annotations of the pod. Another value restarts the instances. */
    readonly annotations: Annotations;
    /** Default: the instances have no access to the API server. */
    readonly account?: Account;
    readonly initContainers?: k8s.types.input.core.v1.Container[];
    readonly containers: k8s.types.input.core.v1.Container[];
    readonly volumes: k8s.types.input.core.v1.Volume[];
    /** The resources that the instances need before they start. */
    readonly after: readonly pulumi.Resource[];
}

export function registerInstances(
    addOn: ClusterAddOn,
    instances: Instances,
): k8s.apps.v1.Deployment {
    const { cluster, kind, name } = addOn;
    const { spec } = cluster;
    const { replicas, graceSeconds, account, initContainers, containers, volumes } = instances;
    const metadata = cluster.metadata(name, kind);
    const selector = { matchLabels: { ...selectorOf(addOn), ...instances.labels } };
    const spread = { maxSkew: 1, labelSelector: selector, matchLabelKeys: ["pod-template-hash"] };
    const byZone = {
        ...spread,
        topologyKey: ZONE_LABEL,
        whenUnsatisfiable: "DoNotSchedule",
        // Without this, a zone without a running node would keep instances out of the other zones.
        nodeTaintsPolicy: "Honor",
    };
    return new k8s.apps.v1.Deployment(
        cluster.named(name),
        {
            metadata,
            spec: {
                replicas,
                revisionHistoryLimit: 3,
                progressDeadlineSeconds: rolloutSeconds(spec),
                // A new instance starts before an old one stops. Meanwhile the limit of connections is exceeded by one instance's share.
                strategy: {
                    type: "RollingUpdate",
                    rollingUpdate: { maxSurge: 1, maxUnavailable: 0 },
                },
                selector,
                template: {
                    metadata: podMetadata(
                        spec,
                        { ...metadata.labels, ...instances.labels },
                        instances.annotations,
                    ),
                    spec: {
                        ...(account && { serviceAccountName: account.name }),
                        automountServiceAccountToken: false,
                        enableServiceLinks: false,
                        terminationGracePeriodSeconds: graceSeconds,
                        ...placement(spec, { tolerations: LOST_NODE }),
                        securityContext: podSecurity(NOBODY),
                        affinity: inZones(spec.zones),
                        topologySpreadConstraints: [
                            // No node without the label satisfies this constraint.
                            ...(spec.zones.length > 0 ? [byZone] : []),
                            {
                                ...spread,
                                topologyKey: HOST_LABEL,
                                whenUnsatisfiable: "ScheduleAnyway",
                            },
                        ],
                        ...(initContainers && { initContainers }),
                        containers,
                        volumes,
                    },
                },
            },
        },
        {
            parent: cluster.parent,
            dependsOn: [...instances.after, ...(account?.dependencies ?? [])],
            ...waiting(rolloutSeconds(spec)),
        },
    );
}

/**
 * Opens ports of the instances. By default they are open to every address, because clients may be outside of the pod network. The add-on
 * itself decides which clients it accepts.
 */
export function openPorts(
    addOn: ClusterAddOn,
    ports: readonly number[],
    from?: k8s.types.input.networking.v1.NetworkPolicyPeer[],
): void {
    const { cluster, kind, name } = addOn;
    new k8s.networking.v1.NetworkPolicy(
        cluster.named(`${name}-ingress`),
        {
            metadata: cluster.metadata(name, kind),
            spec: {
                podSelector: { matchLabels: selectorOf(addOn) },
                policyTypes: ["Ingress"],
                ingress: [
                    {
                        ports: ports.map((port) => ({ port, protocol: "TCP" })),
                        ...(from && { from }),
                    },
                ],
            },
        },
        cluster.options,
    );
}

export function registerBudget(addOn: ClusterAddOn): void {
    const { cluster, kind, name } = addOn;
    new k8s.policy.v1.PodDisruptionBudget(
        cluster.named(`${name}-budget`),
        {
            metadata: cluster.metadata(name, kind),
            spec: { maxUnavailable: 1, selector: { matchLabels: selectorOf(addOn) } },
        },
        cluster.options,
    );
}
