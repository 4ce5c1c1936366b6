// The inputs of Google's resources that replace the resource when they change, and those that are required. The tables come from the
// schemas of Terraform's provider, from which Pulumi's is built: hashicorp/terraform-provider-google-beta 93c65b2 (2026-08-21),
// google-beta/services/*/resource_*.go, container/node_config.go, tpgiamresource/resource_iam_member.go. They have the fields with
// ForceNew, the fields with Required, and the rules in CustomizeDiff. The names are Pulumi's. All other inputs change in place.

/** Words as a list. */
function list(text: string): readonly string[] {
    return text.trim().split(/\s+/);
}

/** The fields below one block. */
function below(block: string, fields: string): readonly string[] {
    return list(fields).map((field) => `${block}.${field}`);
}

/** Blocks of nodeConfig in which every field replaces the pool, and single fields that do. */
const NODE_CONFIG = `
    advancedMachineFeatures bootDiskKmsKey confidentialNodes.confidentialInstanceType
    enableConfidentialStorage ephemeralStorageConfig ephemeralStorageLocalSsdConfig flexStart
    guestAccelerators hostMaintenancePolicy localNvmeSsdBlockConfig localSsdCount
    localSsdEncryptionMode maxRunDuration metadata minCpuPlatform nodeGroup oauthScopes preemptible
    reservationAffinity secondaryBootDisks serviceAccount shieldedInstanceConfig
    soleTenantConfig.nodeAffinities spot`;

const DISK = `
    asyncPrimaryDisk description diskEncryptionKey eraseWindowsVssSignature
    guestOsFeatures image interface licenses name physicalBlockSizeBytes project snapshot sourceDisk
    sourceImageEncryptionKey sourceSnapshotEncryptionKey type`;

/**
 * Type -> paths. A change at such a path or below it replaces the resource. If only some fields of a block do, these fields are listed
 * here, and the block is in FORCE_NEW_BLOCKS.
 */
export const FORCE_NEW: Readonly<Record<string, readonly string[]>> = {
    "gcp:container/cluster:Cluster": [
        ...list(`
            clusterIpv4Cidr dataplaneOptimizationMode datapathProvider defaultMaxPodsPerNode description
            enableAutopilot enableKubernetesAlpha enableTpu initialNodeCount location name network
            networkingMode nodePools project subnetwork tpuConfig confidentialNodes.enabled
            confidentialNodes.confidentialInstanceType
            clusterAutoscaling.autoProvisioningDefaults.bootDiskKmsKey`),
        ...below(
            "ipAllocationPolicy",
            "clusterIpv4CidrBlock clusterSecondaryRangeName podCidrOverprovisionConfig servicesIpv4CidrBlock servicesSecondaryRangeName",
        ),
        ...below("masterAuth", "clientCertificateConfig"),
        ...below("nodeConfig", NODE_CONFIG),
        ...below("privateClusterConfig", "masterIpv4CidrBlock privateEndpointSubnetwork"),
        ...below("userManagedKeysConfig", "aggregationCa clusterCa etcdApiCa etcdPeerCa"),
    ],
    "gcp:container/nodePool:NodePool": [
        ...list(`
            cluster initialNodeCount location maxPodsPerNode name namePrefix placementPolicy.policyName
            project queuedProvisioning`),
        ...below(
            "networkConfig",
            `acceleratorNetworkProfile additionalNodeNetworkConfigs additionalPodNetworkConfigs createPodRange
            podCidrOverprovisionConfig podIpv4CidrBlock podRange subnetwork`,
        ),
        ...below("nodeConfig", NODE_CONFIG),
    ],
    "gcp:compute/network:Network": list(
        "autoCreateSubnetworks description internalIpv6Range name networkProfile params project",
    ),
    "gcp:compute/subnetwork:Subnetwork": list(`
        description externalIpv6Prefix internalIpv6Prefix name network params project region
        reservedInternalRange resolveSubnetMask`),
    "gcp:compute/router:Router": list(
        "encryptedInterconnectRouter name nccGateway network params project region",
    ),
    "gcp:compute/routerNat:RouterNat": list(
        "endpointTypes initialNatIps name project region router type",
    ),
    "gcp:compute/address:Address": list(`
        address addressType description ipCollection ipVersion ipv6EndpointType name network networkTier
        prefixLength project purpose region subnetwork`),
    "gcp:compute/disk:Disk": [
        ...list(DISK),
        ...list(`
            architecture enableConfidentialCompute multiWriter params resourcePolicies sourceInstantSnapshot
            sourceStorageObject storagePool zone`),
    ],
    "gcp:compute/regionDisk:RegionDisk": [...list(DISK), "region", "replicaZones"],
    "gcp:serviceaccount/account:Account": list("accountId project"),
    "gcp:projects/iAMMember:IAMMember": list("condition member project role"),
    "gcp:dns/managedZone:ManagedZone": list(
        "dnsName name project reverseLookup serviceDirectoryConfig visibility",
    ),
    // Not `type`: the provider's update deletes the record of the old type and adds the new one.
    "gcp:dns/recordSet:RecordSet": list("managedZone name project routingPolicy.healthCheck"),
    "gcp:secretmanager/secret:Secret": list("project replication secretId tags"),
    "gcp:secretmanager/secretVersion:SecretVersion": list(
        "isSecretDataBase64 project secret secretData secretDataWoVersion",
    ),
};

/** Blocks in which only some fields replace the resource. Adding or removing the whole block replaces it, too. */
export const FORCE_NEW_BLOCKS: Readonly<Record<string, readonly string[]>> = {
    "gcp:container/cluster:Cluster": list("confidentialNodes ipAllocationPolicy nodeConfig"),
    "gcp:container/nodePool:NodePool": list(
        "nodeConfig placementPolicy nodeConfig.sandboxConfig nodeConfig.soleTenantConfig",
    ),
};

/** Decides by the old and the new value whether a change replaces the resource. `news` has all new inputs. */
export type ReplacesWhen = (
    old: unknown,
    wanted: unknown,
    news: Readonly<Record<string, unknown>>,
) => boolean;

const isSmaller: ReplacesWhen = (old, wanted) => Number(wanted) < Number(old);
const isSwitchedOff: ReplacesWhen = (old, wanted) => old === true && wanted !== true;
/** hyperDiskIopsUpdateDiffSuppress of resource_compute_disk.go. */
const isNoHyperdisk: ReplacesWhen = (_old, _wanted, news) => {
    const type = news["type"];
    return typeof type !== "string" || !type.includes("hyperdisk");
};
/** IsShrinkageIpCidr: the new range does not contain all of the old one. */
const isShrunkRange: ReplacesWhen = (old, wanted) => {
    if (typeof old !== "string" || typeof wanted !== "string") return false;
    const [before, after] = [rangeOf(old), rangeOf(wanted)];
    return after.bits > before.bits || !holds(after, before.address);
};

interface Range {
    readonly address: number;
    readonly bits: number;
}

function rangeOf(cidr: string): Range {
    const [address = "", bits = "32"] = cidr.split("/");
    const value = address.split(".").reduce((sum, part) => sum * 256 + Number(part), 0);
    return { address: value, bits: Number(bits) };
}

function holds(range: Range, address: number): boolean {
    const size = 2 ** (32 - range.bits);
    return Math.floor(range.address / size) === Math.floor(address / size);
}

/** Type -> top-level input -> whether its change replaces the resource. */
export const FORCE_NEW_WHEN: Readonly<Record<string, Readonly<Record<string, ReplacesWhen>>>> = {
    "gcp:container/cluster:Cluster": {
        enableFqdnNetworkPolicy: isSwitchedOff,
        enableL4IlbSubsetting: isSwitchedOff,
    },
    "gcp:compute/disk:Disk": { provisionedIops: isNoHyperdisk, size: isSmaller },
    "gcp:compute/regionDisk:RegionDisk": { provisionedIops: isNoHyperdisk, size: isSmaller },
    "gcp:compute/subnetwork:Subnetwork": { ipCidrRange: isShrunkRange },
};

/**
 * The inputs that Terraform's schema or Google's API requires. Names are left out if Pulumi generates missing ones (autonaming). project,
 * region, zone and a cluster's location may come from the provider's configuration.
 */
export const REQUIRED: Readonly<Record<string, readonly string[]>> = {
    "gcp:container/cluster:Cluster": [],
    "gcp:container/nodePool:NodePool": ["cluster"],
    "gcp:compute/network:Network": [],
    "gcp:compute/subnetwork:Subnetwork": ["network"],
    "gcp:compute/router:Router": [],
    "gcp:compute/routerNat:RouterNat": ["router", "sourceSubnetworkIpRangesToNat"],
    "gcp:compute/address:Address": [],
    "gcp:compute/disk:Disk": [],
    "gcp:compute/regionDisk:RegionDisk": ["replicaZones"],
    "gcp:serviceaccount/account:Account": [],
    "gcp:projects/iAMMember:IAMMember": ["member", "project", "role"],
    "gcp:dns/managedZone:ManagedZone": ["dnsName"],
    "gcp:dns/recordSet:RecordSet": ["managedZone", "name", "type"],
    "gcp:secretmanager/secret:Secret": ["replication"],
    "gcp:secretmanager/secretVersion:SecretVersion": ["secret"],
};
