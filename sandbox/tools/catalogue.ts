// The sandbox's tools, each with its sources: the maker's release first, then a package, and the Go module last.

import { createHash } from "node:crypto";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { programDirectory } from "../places.js";
import { removeClouds } from "../pulumi/cli-source.js";
import * as kubernetesProvider from "../pulumi/kubernetes-provider.js";
import { compiled, filesOfModule } from "./go.js";
import { type Download, downloaded, fromConda, fromDebian } from "./released.js";
import type { Source } from "./source.js";

const KUBERNETES_VERSION = "1.34.3";
/** That of the package @pulumi/pulumi. */
const PULUMI_VERSION = "3.280.0";
const KINE_VERSION = "0.18.0";
/** That of Debian 13. */
const ETCD_VERSION = "3.5.16";
const COREDNS_VERSION = "1.13.2";
const VERSITYGW_VERSION = "1.8.0";
const MONGODB_EXPORTER_VERSION = "0.47.2";

const KUBERNETES_BINARIES = [
    "kube-apiserver",
    "kube-controller-manager",
    "kube-scheduler",
    "kubelet",
    "kube-proxy",
    "kubectl",
    "kubeadm",
];

/** Kubernetes' own repository replaces these modules by folders, so a build outside of it must replace them, too. */
const KUBERNETES_STAGING_MODULES =
    "api apiextensions-apiserver apimachinery apiserver cli-runtime client-go cloud-provider cluster-bootstrap code-generator component-base component-helpers controller-manager cri-api cri-client csi-translation-lib dynamic-resource-allocation endpointslice externaljwt kms kube-aggregator kube-controller-manager kube-proxy kube-scheduler kubectl kubelet metrics mount-utils pod-security-admission sample-apiserver sample-cli-plugin sample-controller".split(
        " ",
    );

/**
 * CoreDNS with only the plugins that the sandbox's name server uses (cluster/control-plane.ts). All plugins together would bring the SDKs
 * of three clouds.
 */
const COREDNS = `package main

import (
	"github.com/coredns/coredns/coremain"
${["auto", "bind", "errors", "forward", "health", "kubernetes", "template"]
    .map((plugin) => `\t_ "github.com/coredns/coredns/plugin/${plugin}"\n`)
    .join("")})

func main() { coremain.Run() }
`;

/** Pulumi's generator of Python SDKs, without the language host around it. It reads a schema, and prints the files as JSON. */
const PYTHON_SDK = `package main

import (
	"encoding/json"
	"log"
	"os"

	"github.com/pulumi/pulumi/pkg/v3/codegen/python"
	"github.com/pulumi/pulumi/pkg/v3/codegen/schema"
)

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}

func main() {
	var spec schema.PackageSpec
	check(json.NewDecoder(os.Stdin).Decode(&spec))
	pkg, err := schema.ImportSpec(spec, nil, schema.NewNullLoader(), schema.ValidationOptions{})
	check(err)
	files, err := python.GeneratePackage("quorum", pkg, nil, nil)
	check(err)
	check(json.NewEncoder(os.Stdout).Encode(files))
}
`;

/** Quorum's own Kine for YugabyteDB. */
const KINE_YUGABYTEDB = join(programDirectory, "components/engines/yugabytedb/kine");

export type ToolName =
    | "etcd"
    | "kubernetes"
    | "pulumi"
    | "pulumi-python-sdk"
    | "pulumi-kubernetes"
    | "coredns"
    | "kine"
    | "kine-yugabytedb"
    | "actionlint"
    | "promtool"
    | "prometheus-operator-crds"
    | "google-prometheus-crds"
    | "mongodb_exporter"
    | "versitygw";

export interface Tool {
    readonly name: ToolName;
    readonly version: string;
    /** Counts the ways in which the sandbox has built this version, from 2 on. The cache may still have the result of an earlier way. */
    readonly recipe?: number;
    /** Default: one, with the tool's name. */
    readonly binaries?: readonly string[];
    /** The first one that is available is taken. The last one always is. */
    readonly sources: readonly Source[];
}

/** Go's name of this machine's processor. */
const ARCH = process.arch === "arm64" ? "arm64" : "amd64";

function onGitHub(
    repository: string,
    version: string,
    file: string,
    sums = `${file}.sha256`,
): Download {
    const release = `https://github.com/${repository}/releases/download/v${version}`;
    return { url: `${release}/${file}`, sums: `${release}/${sums}` };
}

/** In the order in which `make up` needs them. */
export const TOOLS: readonly Tool[] = [
    {
        name: "etcd",
        version: ETCD_VERSION,
        sources: [
            downloaded([
                onGitHub(
                    "etcd-io/etcd",
                    ETCD_VERSION,
                    `etcd-v${ETCD_VERSION}-linux-${ARCH}.tar.gz`,
                    "SHA256SUMS",
                ),
            ]),
            fromDebian("trixie", "etcd-server"),
        ],
    },
    {
        name: "kubernetes",
        version: KUBERNETES_VERSION,
        binaries: KUBERNETES_BINARIES,
        sources: [
            downloaded(
                KUBERNETES_BINARIES.map((name) => {
                    const url = `https://dl.k8s.io/release/v${KUBERNETES_VERSION}/bin/linux/${ARCH}/${name}`;
                    return { url, sums: `${url}.sha256` };
                }),
            ),
            fromConda(
                KUBERNETES_VERSION,
                "kubernetes-server",
                "kubernetes-node",
                "kubernetes-client",
            ),
            compiled({
                seconds: 480,
                binaries: Object.fromEntries(
                    KUBERNETES_BINARIES.map((name) => [name, `k8s.io/kubernetes/cmd/${name}`]),
                ),
                requires: [`k8s.io/kubernetes@v${KUBERNETES_VERSION}`],
                replaces: KUBERNETES_STAGING_MODULES.map(
                    (name) => `k8s.io/${name}=k8s.io/${name}@v0.${KUBERNETES_VERSION.slice(2)}`,
                ),
                // Without these /version reports v0.0.0 and clients cannot parse it.
                variables: Object.fromEntries(
                    ["k8s.io/component-base/version", "k8s.io/client-go/pkg/version"].flatMap(
                        (name) => [
                            [`${name}.gitVersion`, `v${KUBERNETES_VERSION}`],
                            [`${name}.gitMajor`, "1"],
                            [`${name}.gitMinor`, "34"],
                        ],
                    ),
                ),
            }),
        ],
    },
    {
        name: "pulumi",
        version: PULUMI_VERSION,
        sources: [
            downloaded(
                [
                    onGitHub(
                        "pulumi/pulumi",
                        PULUMI_VERSION,
                        `pulumi-v${PULUMI_VERSION}-linux-${process.arch}.tar.gz`,
                        `pulumi-${PULUMI_VERSION}-checksums.txt`,
                    ),
                ],
                ["pulumi-language-nodejs"],
            ),
            compiled({
                seconds: 240,
                binaries: { pulumi: "./cmd/pulumi" },
                changed: {
                    module: `github.com/pulumi/pulumi/pkg/v3@v${PULUMI_VERSION}`,
                    prepare: removeClouds,
                },
                variables: {
                    "github.com/pulumi/pulumi/sdk/v3/go/common/version.Version": `v${PULUMI_VERSION}`,
                },
            }),
        ],
    },
    {
        name: "pulumi-python-sdk",
        version: PULUMI_VERSION,
        sources: [
            compiled({
                seconds: 20,
                binaries: { "pulumi-python-sdk": "." },
                requires: [
                    `github.com/pulumi/pulumi/pkg/v3@v${PULUMI_VERSION}`,
                    `github.com/pulumi/pulumi/sdk/v3@v${PULUMI_VERSION}`,
                ],
                main: PYTHON_SDK,
            }),
        ],
    },
    {
        // Built only where the CLI cannot download the provider (pulumi/home.ts).
        name: "pulumi-kubernetes",
        version: kubernetesProvider.RELEASE,
        recipe: 4,
        sources: [
            compiled({
                seconds: 240,
                binaries: { "pulumi-resource-kubernetes": `./${kubernetesProvider.MAIN_PACKAGE}` },
                changed: {
                    module: `${kubernetesProvider.MODULE}@${kubernetesProvider.MODULE_VERSION}`,
                    replaced: kubernetesProvider.REPLACED,
                    prepare: kubernetesProvider.prepareSource,
                },
                variables: {
                    [`${kubernetesProvider.MODULE}/pkg/version.Version`]:
                        kubernetesProvider.RELEASE,
                },
            }),
        ],
    },
    {
        name: "coredns",
        version: COREDNS_VERSION,
        recipe: 3,
        sources: [
            downloaded([
                onGitHub(
                    "coredns/coredns",
                    COREDNS_VERSION,
                    `coredns_${COREDNS_VERSION}_linux_${ARCH}.tgz`,
                ),
            ]),
            fromConda("1.8.4", "coredns"),
            compiled({
                seconds: 150,
                binaries: { coredns: "." },
                requires: [`github.com/coredns/coredns@v${COREDNS_VERSION}`],
                main: COREDNS,
            }),
        ],
    },
    {
        name: "kine",
        version: KINE_VERSION,
        sources: [
            downloaded([
                {
                    ...onGitHub(
                        "k3s-io/kine",
                        KINE_VERSION,
                        `kine-${ARCH}`,
                        `sha256sum-${ARCH}.txt`,
                    ),
                    saveAs: "kine",
                },
            ]),
            compiled({
                seconds: 120,
                binaries: { kine: "." },
                changed: { module: `github.com/k3s-io/kine@v${KINE_VERSION}` },
                tags: "nats",
                variables: { "github.com/k3s-io/kine/pkg/version.Version": `v${KINE_VERSION}` },
            }),
        ],
    },
    {
        name: "kine-yugabytedb",
        version: `${KINE_VERSION}-${hashOfModule(KINE_YUGABYTEDB)}`,
        sources: [
            compiled({
                seconds: 30,
                binaries: { "kine-yugabytedb": "." },
                folder: KINE_YUGABYTEDB,
            }),
        ],
    },
    {
        name: "actionlint",
        version: "1.7.12",
        sources: [
            fromConda("1.7.12", "actionlint"),
            compiled({
                seconds: 20,
                binaries: { actionlint: "github.com/rhysd/actionlint/cmd/actionlint" },
                install: true,
            }),
        ],
    },
    // The same release as the Prometheus of images/monitoring.ts.
    { name: "promtool", version: "sid", sources: [fromDebian("sid", "promtool")] },
    {
        name: "prometheus-operator-crds",
        version: "0.86.1",
        binaries: ["podmonitors", "prometheusrules"].map(
            (kind) => `monitoring.coreos.com_${kind}.yaml`,
        ),
        sources: [
            filesOfModule(
                "github.com/prometheus-operator/prometheus-operator",
                "example/prometheus-operator-crd",
            ),
        ],
    },
    {
        name: "google-prometheus-crds",
        version: "0.19.4",
        binaries: ["podmonitorings", "rules"].map(
            (kind) => `monitoring.googleapis.com_${kind}.yaml`,
        ),
        sources: [
            filesOfModule(
                "github.com/GoogleCloudPlatform/prometheus-engine",
                "charts/operator/crds",
            ),
        ],
    },
    {
        name: "mongodb_exporter",
        version: MONGODB_EXPORTER_VERSION,
        sources: [
            compiled({
                seconds: 240,
                binaries: { mongodb_exporter: "github.com/percona/mongodb_exporter" },
                install: true,
            }),
        ],
    },
    {
        name: "versitygw",
        version: VERSITYGW_VERSION,
        sources: [
            downloaded([
                onGitHub(
                    "versity/versitygw",
                    VERSITYGW_VERSION,
                    `versitygw_v${VERSITYGW_VERSION}_Linux_${ARCH.replace("amd64", "x86_64")}.tar.gz`,
                    "checksums.txt",
                ),
            ]),
            compiled({
                seconds: 120,
                binaries: { versitygw: "github.com/versity/versitygw/cmd/versitygw" },
                requires: [`github.com/versity/versitygw@v${VERSITYGW_VERSION}`],
            }),
        ],
    },
];

/** Hash of the files from which a module of this repository is built. */
function hashOfModule(folder: string): string {
    const hash = createHash("sha256");
    for (const file of ["go.mod", "go.sum", "main.go", "schema.sql"]) {
        hash.update(readFileSync(join(folder, file)));
    }
    return hash.digest("hex").slice(0, 16);
}
