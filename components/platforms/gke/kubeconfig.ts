// Kubeconfigs for Kubernetes on Google Cloud. An exec plugin gets a token whenever one is needed, so no token is stored, and none expires
// during a long update.

import type { Cluster } from "@pulumi/gcp/container/cluster";
import { getCluster } from "@pulumi/gcp/container/getCluster";
import * as pulumi from "@pulumi/pulumi";
import { accessSync, constants } from "fs";
import { delimiter, join } from "path";
import { Refusal } from "../../specification/refusal";
import type { ClusterSpec } from "../../specification/spec";
import { gkePlanOf } from "../../plan/gke";
import type { ClientSettings } from "../../running/client";
import type { AcceptedSpec } from "../../rules/accept";

const PLUGIN = "gke-gcloud-auth-plugin";

type Endpoint = NonNullable<ClusterSpec["gke"]>["endpoint"];

/** The kubeconfig of a cluster. It contains no secret. */
export const kubeconfigOf = (cluster: Cluster, endpoint: Endpoint): pulumi.Output<string> =>
    pulumi
        .all([
            cluster.name,
            // `endpoint` is always the public address, even if that is closed (terraform-google-kubernetes-engine#828).
            endpoint === "private"
                ? cluster.privateClusterConfig.privateEndpoint
                : cluster.endpoint,
            // The certificate is public. But masterAuth also has a client's key. So all of it is a secret, and the kubeconfig would be one.
            pulumi.unsecret(cluster.masterAuth.apply((auth) => auth.clusterCaCertificate)),
            cluster.controlPlaneEndpointsConfig,
        ])
        .apply(([name, address, authority, { dnsEndpointConfig }]) =>
            kubeconfigText(endpoint, {
                name,
                address,
                authority,
                dnsName: dnsEndpointConfig.endpoint,
            }),
        );

/**
 * Finds the Kubernetes cluster that an earlier update has created: that of `zone`, or else the one with the cluster record. If it does not exist,
 * Google's provider returns an error (terraform-provider-google-beta, data_source_google_container_cluster.go).
 */
export async function findKubernetes(
    accepted: AcceptedSpec,
    zone?: string,
): Promise<ClientSettings | undefined> {
    requirePlugin();
    const { project, clusters } = gkePlanOf(accepted.spec, accepted.plan);
    const { name, location } = clusters.find((each) => each.location === zone) ?? clusters[0]!;
    const found = await getCluster({ project, location, name }).catch(() => undefined);
    const endpoint = accepted.spec.gke!.endpoint;
    return (
        found && {
            kubeconfig: kubeconfigText(endpoint, {
                name,
                address:
                    endpoint === "private"
                        ? found.privateClusterConfigs[0]!.privateEndpoint
                        : found.endpoint,
                authority: found.masterAuths[0]!.clusterCaCertificate,
                dnsName: found.controlPlaneEndpointsConfigs[0]!.dnsEndpointConfigs[0]!.endpoint,
            }),
        }
    );
}

interface ControlPlane {
    readonly name: string;
    readonly address: string;
    /** Certificate of the cluster's CA, base64. */
    readonly authority: string;
    readonly dnsName: string;
}

function kubeconfigText(
    endpoint: Endpoint,
    { name, address, authority, dnsName }: ControlPlane,
): string {
    const cluster =
        endpoint === "dns"
            ? // The DNS name is Google's, and has a certificate that every client trusts.
              { server: `https://${dnsName}` }
            : { server: `https://${address}`, "certificate-authority-data": authority };
    const exec = {
        apiVersion: "client.authentication.k8s.io/v1beta1",
        command: PLUGIN,
        installHint: INSTALL,
        provideClusterInfo: true,
        interactiveMode: "Never",
    };
    return JSON.stringify({
        apiVersion: "v1",
        kind: "Config",
        "current-context": name,
        clusters: [{ name, cluster }],
        contexts: [{ name, context: { cluster: name, user: name } }],
        users: [{ name, user: { exec } }],
    });
}

interface Kubeconfig {
    readonly clusters: readonly object[];
    readonly contexts: readonly object[];
    readonly users: readonly object[];
}

/** One kubeconfig for several clusters, with a context for each. The current context is that of the first cluster. */
export const mergedKubeconfig = (
    kubeconfigs: readonly pulumi.Output<string>[],
): pulumi.Output<string> =>
    pulumi.all([...kubeconfigs]).apply((texts) => {
        const read = texts.map((text) => JSON.parse(text) as Kubeconfig);
        return JSON.stringify({
            ...read[0],
            clusters: read.flatMap(({ clusters }) => clusters),
            contexts: read.flatMap(({ contexts }) => contexts),
            users: read.flatMap(({ users }) => users),
        });
    });

const INSTALL = `Install it: gcloud components install ${PLUGIN}, or the package google-cloud-cli-${PLUGIN} of your system.`;

/**
 * Checks for the plugin before anything is created. Without it the first object in Kubernetes would fail, after 20 minutes.
 *
 * @throws Refusal with the command that installs it.
 */
export function requirePlugin(path = process.env.PATH ?? ""): void {
    const isThere = path.split(delimiter).some((folder) => {
        try {
            accessSync(join(folder, PLUGIN), constants.X_OK);
            return folder !== "";
        } catch {
            return false;
        }
    });
    if (!isThere) {
        throw new Refusal(
            `Platform gke needs ${PLUGIN}, by which Pulumi and kubectl reach the cluster, and it is not on PATH. ` +
                `${INSTALL} Nothing was changed.`,
        );
    }
}
