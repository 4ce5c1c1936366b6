// A program of your own that uses the components: it creates a database on Google Cloud, and a Secret for an application.

import * as k8s from "@pulumi/kubernetes";
import * as pulumi from "@pulumi/pulumi";
import { DatabaseCluster, openPlatform, type ClusterSpecInput } from "../../components";

const project = new pulumi.Config("gcp").require("project");
const wanted: ClusterSpecInput = {
    name: "orders",
    engine: "postgresql",
    platform: "gke",
    gke: { project },
    zones: ["europe-west1-b", "europe-west1-c", "europe-west1-d"],
    machines: { type: "n2-standard-4" },
    storage: { size: "50Gi" },
};

export = async () => {
    // The platform: network, Kubernetes and node pools. Other programs may pass a provider of their own instead.
    const kubernetes = await openPlatform("kubernetes", wanted);
    const database = new DatabaseCluster("database", { ...wanted, kubernetes });

    // For the application: the URL, and the CA certificate that the URL refers to. Its pods mount this Secret at /bindings/orders.
    const shop = new k8s.core.v1.Namespace(
        "shop",
        { metadata: { name: "shop" } },
        kubernetes.options,
    );
    new k8s.core.v1.Secret(
        "shop-database",
        {
            metadata: { name: "database", namespace: shop.metadata.name },
            stringData: { url: database.connection, "ca.crt": database.binding.ca! },
        },
        kubernetes.options,
    );

    return { cost: kubernetes.cost?.total, kubeconfig: kubernetes.kubeconfig };
};
