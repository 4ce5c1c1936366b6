// The names that other tools use for the keys of a specification, for users who come from them: Bitnami's charts; the operators
// of CloudNativePG, Percona, Zalando, MongoDB Community and KubeBlocks; hand-written StatefulSets; Amazon RDS. Names that
// Quorum's keys also have, at another place or as their beginning, need no entry here, because misplaced.ts finds them.

import type { OtherWords } from "./misplaced";

export const OTHER_TOOLS: OtherWords = {
    called: {
        name: "cluster clusterName identifier nameOverride fullnameOverride",
        engine: "type clusterDef clusterDefinitionRef componentDef",
        version: "engineVersion serviceVersion postgresVersion",
        image: "imageName dockerImage",
        replicas: "members instances replicaCount numberOfInstances nodes size count",
        database: "db dbName databaseName",
        logicalDecoding: "walLevel replicationSlots",
        settings:
            "parameters configuration config args extraFlags postgresql additionalMongodConfig",
        finalizeUpgrade: "featureCompatibilityVersion",
        clusterDomain: "clusterServiceDNSSuffix",
        storage: "persistence volume volumeSpec volumeClaimTemplates",
        "storage.size": "disk diskSize volumeSize allocatedStorage",
        "storage.maxSize": "maxAllocatedStorage storageAutoscaling",
        "storage.className": "storageType volumeType",
        "storage.onDelete": "terminationPolicy reclaimPolicy",
        "machines.type": "machineType nodeType",
        "pod.serviceAccountAnnotations": "serviceAccount",
        "pod.priorityClass": "priorityClassName podPriorityClassName",
        "access.clients.sourceRanges": "allowedSourceRanges loadBalancerSourceRanges",
    },
    without: {
        "backups snapshots backupRetentionPeriod backupWindow enableLogicalBackup pitr":
            'Backups are an add-on: quorum:addons ["backup"], with quorum:backup.store (docs/backup.md)',
        "metrics pmm exporter disableExporter prometheus serviceMonitor":
            'Metrics and alerts are an add-on: quorum:addons ["monitoring"] (docs/monitoring.md)',
        "tls ssl certificates sslSecretName security":
            "TLS is always on, with certificates that Quorum makes: docs/tls.md",
        "password rootPassword masterPassword auth secret existingSecret secretsName superuserSecret":
            "Quorum creates the passwords. The outputs binding and connection have the application's password: docs/connect.md",
        "user username masterUsername owner roles grants privileges":
            "The application's user has the name of its database (quorum:database). quorum:users has further users, and their access: docs/users.md",
        "region regions availabilityZone availabilityZones multiAz":
            "Members are spread over zones: name them in quorum:zones",
        "affinity podAntiAffinity topologySpreadConstraints topologyKey schedulingPolicy":
            "Quorum spreads the members over quorum:zones and nodes. quorum:spread says whether two may share a node; " +
            "quorum:pod.nodeSelector and quorum:pod.tolerations choose the nodes",
        "requests limits instanceClass instanceType":
            "CPU and memory of a member are quorum:resources.cpu and quorum:resources.memory",
        "service serviceType loadBalancer expose externalAccess publiclyAccessible enableMasterLoadBalancer":
            "quorum:access.clients.type lets in clients from outside of Kubernetes: docs/access.md",
        "architecture topology ha highAvailability":
            "It follows from the number of members: with quorum:replicas 3, a cluster survives the loss of one",
        "arbiter arbiters secondary readReplicas":
            "All members hold the data, and quorum:replicas counts all of them",
        "minSyncReplicas maxSyncReplicas synchronous synchronousMode":
            "quorum:durability says whether a write waits for a majority of the members",
        "connectionPooler enableConnectionPooler pgBouncer":
            'To get a pooler for PostgreSQL, set quorum:addons ["pooler"]',
        "proxy haproxy proxysql router":
            "No proxy is needed: the Service for writes follows the primary",
        "bootstrap initdb initdbScripts databaseInitSQL clone standby snapshotIdentifier":
            "A new database is empty, unless quorum:origin names an archive, a cluster or a server (docs/backup.md, docs/migrate.md)",
        "existingClaim accessModes walStorage":
            "Each member has one disk, which quorum:storage describes",
        "securityContext podSecurityContext containerSecurityContext runAsUser volumePermissions":
            "Members run as a fixed user that is not root and that owns their disks",
        "livenessProbe readinessProbe startupProbe terminationGracePeriodSeconds updateStrategy podManagementPolicy":
            "Quorum sets these values for each engine, and restarts members one by one",
        "podDisruptionBudget pdb minAvailable":
            "There always is a disruption budget: quorum:maxUnavailable says how many members may be down",
        "maintenanceWindow nodeMaintenanceWindow autoMinorVersionUpgrade upgradeOptions":
            "A database changes only when you run pulumi up",
        "env extraEnvVars sidecars initContainers extraVolumes tags schedulerName":
            "To change something that has no key, use a transform in your own program: docs/library.md",
        "storageEncrypted encryption kmsKeyId":
            "The StorageClass decides whether disks are encrypted: quorum:storage.className. On platform gke, " +
            "quorum:storage.disk.kmsKey names a key of your own",
        deletionProtection:
            "The data stays when the stack is destroyed, unless quorum:storage.onDelete is delete. Platform gke also has " +
            "quorum:gke.deletionProtection",
        port: "Each engine has its own port: the output endpoints shows it",
        "apiVersion kind metadata spec template containers componentSpecs":
            "A specification is not a Kubernetes manifest: docs/configuration.md lists its keys",
        "kubeConfig kubeConfigPath kubeContext":
            "Kubernetes is chosen by kubeconfig and context in a stack's configuration, and by the argument kubernetes in a program",
    },
};
