// One Kubernetes cluster on Google Cloud, and Pulumi's provider for it.

import { Cluster, type ClusterArgs } from "@pulumi/gcp/container/cluster";
import * as k8s from "@pulumi/kubernetes";
import * as pulumi from "@pulumi/pulumi";
import { recurring } from "../../plan/gke-maintenance";
import { cloudLabels } from "../../plan/names";
import { FIXED_SETTINGS } from "../../objects/platform";
import type { GkeClusterArgs } from "./cluster-args";
import { kubeconfigOf } from "./kubeconfig";
import { NODE_SCOPES, type NodeAccount } from "./node-account";
import { NodePools } from "./pools";

/**
 * Inputs that keep the value with which the cluster was created. For some, a change would replace the cluster
 * (terraform-provider-google-beta 93c65b2, resource_container_cluster.go). Others are changed by Google itself, or by other tools.
 */
const FOR_EVER = [
    ...["name", "project", "location", "network", "subnetwork", "networkingMode", "description"],
    ...["ipAllocationPolicy", "clusterIpv4Cidr", "datapathProvider", "defaultMaxPodsPerNode"],
    ...["enableAutopilot", "userManagedKeysConfig", "confidentialNodes", "masterAuth"],
    ...["initialNodeCount", "nodeConfig", "nodePools", "nodeLocations", "nodeVersion"],
    ...["minMasterVersion", "resourceLabels", "enableL4IlbSubsetting"],
    // `enablePrivateEndpoint` is missing, because it may change: it opens and closes the address that Pulumi may use (gke.endpoint).
    ...["masterIpv4CidrBlock", "privateEndpointSubnetwork"].map(
        (key) => `privateClusterConfig.${key}`,
    ),
];

/** Google needs up to half an hour to create, change or delete a cluster. Its own Terraform module waits for 45 min. */
const TIMEOUT = "60m";

/** A Kubernetes cluster on Google Cloud, with its node pools. */
export class GkeCluster extends pulumi.ComponentResource {
    public readonly cluster: Cluster;
    public readonly pools: NodePools;
    /** Provider for its objects. It is available once the cluster has nodes. */
    public readonly provider: k8s.Provider;
    /** Returns the provider for objects that a killed update has left. */
    public readonly adoptingProvider: () => k8s.Provider;
    /** For kubectl. It contains no secret: `gke-gcloud-auth-plugin` gets a token. */
    public readonly kubeconfig: pulumi.Output<string>;
    /** URL of its API server within the network. */
    public readonly server: pulumi.Output<string>;

    public constructor(args: GkeClusterArgs) {
        const { spec, plan, kubernetes, placed, account, parent } = args;
        const name = args.named(kubernetes.name);
        super("quorum:index:GkeCluster", name, {}, { parent });
        this.cluster = new Cluster(name, clusterArgs(args), {
            parent: this,
            dependsOn: [...placed.ready, ...account.rights],
            protect: spec.gke!.deletionProtection,
            ignoreChanges: FOR_EVER,
            customTimeouts: { create: TIMEOUT, update: TIMEOUT, delete: TIMEOUT },
        });
        this.pools = new NodePools({ ...args, parent: this, cluster: this.cluster });
        this.kubeconfig = kubeconfigOf(this.cluster, spec.gke!.endpoint);
        this.server = pulumi.interpolate`https://${this.cluster.privateClusterConfig.privateEndpoint}`;
        const settings = {
            kubeconfig: this.kubeconfig,
            enableConfigMapMutable: true,
            enableSecretMutable: true,
            ...FIXED_SETTINGS,
            // Plain text: otherwise a preview that does not know the kubeconfig yet would replace every object.
            clusterIdentifier: `projects/${plan.project}/locations/${kubernetes.location}/clusters/${kubernetes.name}`,
        };
        const options = { parent: this, dependsOn: [...this.pools.all] };
        this.provider = new k8s.Provider(name, settings, options);
        let adopting: k8s.Provider | undefined;
        this.adoptingProvider = () =>
            (adopting ??= new k8s.Provider(
                `${name}-kept`,
                { ...settings, upsertExistingObjects: true },
                options,
            ));
        this.registerOutputs();
    }
}

/**
 * The nodes with which Google creates a cluster, one in each zone of its location. They are deleted immediately. By Google's defaults they
 * need 300 GB of SSD, and a new project has a quota of 250 GB (terraform-google-kubernetes-engine#1795). By default they also use the
 * project's default service account, which many organisations have disabled (terraform-provider-google#4435).
 */
const firstNodes = ({ email }: NodeAccount) => ({
    diskType: "pd-standard",
    diskSizeGb: 20,
    serviceAccount: email,
    oauthScopes: NODE_SCOPES,
});

function clusterArgs({ spec, plan, kubernetes, placed, account }: GkeClusterArgs): ClusterArgs {
    const gke = spec.gke!;
    const isPublic = gke.endpoint === "public";
    // Pods of the other Kubernetes clusters use the IP address. At the DNS name, Google requires more than a token of Kubernetes.
    const isPerZone = spec.layout === "cluster-per-zone";
    const hasAddress = gke.endpoint !== "dns" || isPerZone;
    return {
        name: kubernetes.name,
        project: plan.project,
        location: kubernetes.location,
        network: placed.network,
        subnetwork: placed.subnetwork,
        networkingMode: "VPC_NATIVE",
        ipAllocationPolicy: plan.network
            ? {
                  clusterSecondaryRangeName: kubernetes.podsName,
                  servicesSecondaryRangeName: kubernetes.servicesName,
              }
            : {
                  clusterIpv4CidrBlock: kubernetes.pods,
                  servicesIpv4CidrBlock: kubernetes.services,
              },
        // Enforces network policies.
        datapathProvider: "ADVANCED_DATAPATH",
        // Google creates every cluster with a node pool. It is deleted immediately, because the members' pools are resources of their own.
        initialNodeCount: 1,
        removeDefaultNodePool: true,
        nodeConfig: firstNodes(account),
        releaseChannel: { channel: gke.channel },
        maintenancePolicy: {
            recurringWindow: recurring(kubernetes.window),
            maintenanceExclusions: gke.exclusions.map(({ name, from, until }) => ({
                exclusionName: name,
                startTime: from,
                endTime: until,
                exclusionOptions: { scope: "NO_MINOR_OR_NODE_UPGRADES" },
            })),
        },
        privateClusterConfig: {
            enablePrivateNodes: true,
            // Closes the public address. Access by DNS name goes through Google and does not need it.
            enablePrivateEndpoint: gke.endpoint === "private" || (isPerZone && !isPublic),
        },
        controlPlaneEndpointsConfig: {
            dnsEndpointConfig: { allowExternalTraffic: gke.endpoint === "dns" },
            ipEndpointsConfig: { enabled: hasAddress },
        },
        ...(hasAddress && {
            masterAuthorizedNetworksConfig: {
                cidrBlocks: [...gke.authorizedNetworks, ...plan.peerRanges].map((cidrBlock) => ({
                    cidrBlock,
                })),
                gcpPublicCidrsAccessEnabled: false,
            },
        }),
        workloadIdentityConfig: { workloadPool: `${plan.project}.svc.id.goog` },
        addonsConfig: { gcePersistentDiskCsiDriverConfig: { enabled: true } },
        // Gives internal load balancers groups of nodes of their own. Without it they support at most 250 nodes. Google enables it by
        // itself from 1.36 on.
        enableL4IlbSubsetting: true,
        deletionProtection: gke.deletionProtection,
        resourceLabels: cloudLabels(spec),
    };
}
