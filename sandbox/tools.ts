// The sandbox's Go programs, built once from their modules, or taken from conda-forge. The cache keeps them by name and version.

import { execa } from "execa";
import { createHash } from "node:crypto";
import { existsSync, mkdirSync, readFileSync, renameSync, rmSync, writeFileSync } from "node:fs";
import { delimiter, dirname, join } from "node:path";
import { hasMicromamba, installCommand } from "./conda.js";
import { SandboxError } from "./failure.js";
import { withLock } from "./lock.js";
import { cacheDirectory, programDirectory } from "./places.js";
import * as kubernetesProvider from "./pulumi/kubernetes-provider.js";

const KUBERNETES_VERSION = "1.34.3";
/** The nearest release to that of `npx pulumi` whose Go module can be had. */
const PULUMI_VERSION = "3.260.0";
const KINE_VERSION = "0.16.4";

/** The oldest CLI with the component hooks that the program uses. */
const LEAST_PULUMI: readonly [number, number] = [3, 238];

/** The version that the tools' go.mod files require. */
const LEAST_GO: readonly [number, number] = [1, 25];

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
    | "kubeconform"
    | "versitygw";

interface ChangedModule {
    /** MODULE@VERSION */
    readonly module: string;
    /** Dependency -> the version whose source is compiled in its place. All other dependencies keep their versions. */
    readonly replaced: Readonly<Record<string, string>>;
    /** Changes the files in a copy of the module. */
    readonly prepare: (folder: string) => void;
}

/** A build and its binaries. Each tool is a separate Go module, because the tools' dependencies conflict. */
interface Tool {
    readonly name: ToolName;
    readonly version: string;
    /** Counts the ways in which the sandbox has built this version, from 2 on. The cache may still have the result of an earlier way. */
    readonly recipe?: number;
    /** Binary name -> main package. */
    readonly binaries: Readonly<Record<string, string>>;
    /** conda-forge's packages with these binaries. On a machine with micromamba they replace the build. */
    readonly packages?: readonly string[];
    readonly requires: readonly string[];
    readonly replaces?: readonly string[];
    readonly tags?: string;
    /** Package variable -> value, set by the linker. */
    readonly variables?: Readonly<Record<string, string>>;
    /** Source of a main package of our own. Among the binaries, its name is ".". */
    readonly main?: string;
    /** Built by `go install PACKAGE@VERSION`, for modules that need no go.mod of our own. */
    readonly install?: boolean;
    /** Folder of a module in this repository, which has its own go.mod. */
    readonly folder?: string;
    /** A module that is changed before it is built. */
    readonly changed?: ChangedModule;
    /** Duration with empty caches, measured on two cores. It is printed, so that a long build does not look like a hang. */
    readonly usually: string;
}

/** In the order in which `make up` needs them. */
const TOOLS: readonly Tool[] = [
    {
        name: "etcd",
        version: "3.6.14",
        binaries: { etcd: "go.etcd.io/etcd/server/v3", etcdctl: "go.etcd.io/etcd/etcdctl/v3" },
        requires: ["go.etcd.io/etcd/server/v3@v3.6.14", "go.etcd.io/etcd/etcdctl/v3@v3.6.14"],
        usually: "40 s",
    },
    {
        name: "kubernetes",
        version: KUBERNETES_VERSION,
        binaries: Object.fromEntries(
            [
                "kube-apiserver",
                "kube-controller-manager",
                "kube-scheduler",
                "kubelet",
                "kube-proxy",
                "kubectl",
                "kubeadm",
            ].map((name) => [name, `k8s.io/kubernetes/cmd/${name}`]),
        ),
        packages: ["kubernetes-server", "kubernetes-node", "kubernetes-client"],
        requires: [`k8s.io/kubernetes@v${KUBERNETES_VERSION}`],
        replaces: KUBERNETES_STAGING_MODULES.map(
            (name) => `k8s.io/${name}=k8s.io/${name}@v0.${KUBERNETES_VERSION.slice(2)}`,
        ),
        // Without these /version reports v0.0.0 and clients cannot parse it.
        variables: Object.fromEntries(
            ["k8s.io/component-base/version", "k8s.io/client-go/pkg/version"].flatMap((name) => [
                [`${name}.gitVersion`, `v${KUBERNETES_VERSION}`],
                [`${name}.gitMajor`, "1"],
                [`${name}.gitMinor`, "34"],
            ]),
        ),
        usually: "10 s with micromamba, and 8 min without",
    },
    {
        name: "pulumi",
        version: PULUMI_VERSION,
        binaries: { pulumi: "github.com/pulumi/pulumi/pkg/v3/cmd/pulumi" },
        requires: [
            `github.com/pulumi/pulumi/pkg/v3@v${PULUMI_VERSION}`,
            `github.com/pulumi/pulumi/sdk/v3@v${PULUMI_VERSION}`,
        ],
        variables: {
            "github.com/pulumi/pulumi/sdk/v3/go/common/version.Version": `v${PULUMI_VERSION}`,
        },
        usually: "5.5 min",
    },
    {
        name: "pulumi-python-sdk",
        version: PULUMI_VERSION,
        binaries: { "pulumi-python-sdk": "." },
        requires: [
            `github.com/pulumi/pulumi/pkg/v3@v${PULUMI_VERSION}`,
            `github.com/pulumi/pulumi/sdk/v3@v${PULUMI_VERSION}`,
        ],
        main: PYTHON_SDK,
        usually: "5 s after pulumi",
    },
    {
        // Built only where the CLI cannot download the provider (pulumi/home.ts).
        name: "pulumi-kubernetes",
        version: kubernetesProvider.RELEASE,
        recipe: 2,
        binaries: { "pulumi-resource-kubernetes": `./${kubernetesProvider.MAIN_PACKAGE}` },
        requires: [],
        changed: {
            module: `${kubernetesProvider.MODULE}@${kubernetesProvider.MODULE_VERSION}`,
            replaced: kubernetesProvider.REPLACED,
            prepare: kubernetesProvider.prepareSource,
        },
        variables: {
            [`${kubernetesProvider.MODULE}/pkg/version.Version`]: kubernetesProvider.RELEASE,
        },
        usually: "5 min",
    },
    {
        name: "coredns",
        version: "1.13.2",
        recipe: 2,
        binaries: { coredns: "." },
        requires: ["github.com/coredns/coredns@v1.13.2"],
        main: COREDNS,
        usually: "2 min",
    },
    {
        name: "kine",
        version: KINE_VERSION,
        binaries: { kine: "github.com/k3s-io/kine" },
        requires: [],
        install: true,
        tags: "nats",
        variables: { "github.com/k3s-io/kine/pkg/version.Version": `v${KINE_VERSION}` },
        usually: "2 min",
    },
    {
        name: "kine-yugabytedb",
        version: `${KINE_VERSION}-${hashOfModule(KINE_YUGABYTEDB)}`,
        binaries: { "kine-yugabytedb": "." },
        requires: [],
        folder: KINE_YUGABYTEDB,
        usually: "20 s after kine",
    },
    {
        name: "kubeconform",
        version: "0.7.0",
        binaries: { kubeconform: "github.com/yannh/kubeconform/cmd/kubeconform" },
        requires: [],
        install: true,
        usually: "10 s",
    },
    {
        name: "versitygw",
        version: "1.8.0",
        binaries: { versitygw: "github.com/versity/versitygw/cmd/versitygw" },
        requires: ["github.com/versity/versitygw@v1.8.0"],
        usually: "2 min",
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

/** All tools except the Kubernetes provider, which is built only where the CLI cannot download it (pulumi/home.ts). */
export const ALL_TOOLS: readonly ToolName[] = TOOLS.map((tool) => tool.name).filter(
    (name) => name !== "pulumi-kubernetes",
);

/** The tools that `make up` needs with every engine. */
export const CLUSTER_TOOLS: readonly ToolName[] = ["etcd", "kubernetes", "coredns"];

export type Report = (line: string) => void;

function toolNamed(name: ToolName): Tool {
    return TOOLS.find((tool) => tool.name === name)!;
}

function folderOf({ name, version, recipe }: Tool): string {
    const suffix = recipe === undefined ? "" : `-r${recipe}`;
    return cacheDirectory("tools", `${name}-${version}${suffix}`);
}

/** The version of a tool, without "v". */
export function toolVersion(name: ToolName): string {
    return toolNamed(name).version;
}

/** Path of a tool's binary, whether it is built or not. For example `binary("kubernetes", "kubectl")`. */
export function binary(name: ToolName, file: string = name): string {
    return join(folderOf(toolNamed(name)), file);
}

/** True if the tool is built. */
export function isBuilt(name: ToolName): boolean {
    return existsSync(folderOf(toolNamed(name)));
}

/** The two leading numbers of the first version in a text, or undefined. */
function versionIn(text: string): readonly [number, number] | undefined {
    const found = /(\d+)\.(\d+)/.exec(text);
    return found === null ? undefined : [Number(found[1]), Number(found[2])];
}

function isAtLeast(
    found: readonly [number, number] | undefined,
    least: readonly [number, number],
): boolean {
    if (found === undefined) return false;
    return found[0] > least[0] || (found[0] === least[0] && found[1] >= least[1]);
}

async function requireGo(): Promise<void> {
    const go = await execa("go", ["env", "GOVERSION"], {
        reject: false,
        env: { GOTOOLCHAIN: "local" },
    });
    const least = LEAST_GO.join(".");
    if (go.exitCode !== 0) {
        throw new SandboxError(
            `Building the sandbox's tools needs Go ${least} or newer, and no "go" was found on PATH.`,
        );
    }
    if (!isAtLeast(versionIn(go.stdout), LEAST_GO)) {
        throw new SandboxError(
            `Building the sandbox's tools needs Go ${least} or newer, and "go" on PATH is ${go.stdout}.`,
        );
    }
}

/**
 * The user's PATH, without the folders of packages that npm and npx add. There, `pulumi` is a package that downloads the CLI at its first
 * call. So `npx vitest` would run another CLI than `make up`, and none without a network.
 */
export const userPath = (): string =>
    (process.env["PATH"] ?? "")
        .split(delimiter)
        .filter((folder) => !folder.endsWith(join("node_modules", ".bin")))
        .join(delimiter);

/** The `pulumi` in the user's PATH if it is new enough. Otherwise the path of the one that the sandbox builds. */
export async function pulumiBinary(): Promise<string> {
    const found = await execa("pulumi", ["version"], {
        reject: false,
        env: { PATH: userPath(), PULUMI_SKIP_UPDATE_CHECK: "true" },
    });
    const fits = found.exitCode === 0 && isAtLeast(versionIn(found.stdout), LEAST_PULUMI);
    return fits ? "pulumi" : binary("pulumi");
}

function elapsed(since: number): string {
    const seconds = Math.round((Date.now() - since) / 1000);
    return seconds < 60 ? `${seconds} s` : `${Math.floor(seconds / 60)} min ${seconds % 60} s`;
}

async function build(tool: Tool): Promise<void> {
    const target = folderOf(tool);
    const work = cacheDirectory("build", `${tool.name}-${tool.version}`);
    const output = `${work}.out`;
    // An interrupted build leaves these folders. Go's own caches keep what it had compiled.
    rmSync(work, { recursive: true, force: true });
    rmSync(output, { recursive: true, force: true });
    mkdirSync(work, { recursive: true });
    mkdirSync(output, { recursive: true });
    const go = async (args: readonly string[], env: Record<string, string> = {}) => {
        const run = await execa("go", args, {
            cwd: work,
            reject: false,
            all: true,
            env: {
                GOTOOLCHAIN: "local",
                GOFLAGS: "-mod=mod",
                GOWORK: "off",
                CGO_ENABLED: "0",
                // The compiler collects its garbage less often.
                GOGC: "400",
                ...env,
            },
        });
        if (run.exitCode !== 0) {
            const log = `${work}.log`;
            writeFileSync(log, run.all);
            throw new SandboxError(
                `Building ${tool.name} ${tool.version} failed at "go ${args[0]}": ` +
                    `${run.all.trim().split("\n").slice(-3).join(" | ")} (full output: ${log}).`,
            );
        }
        return run;
    };
    const variables = Object.entries(tool.variables ?? {}).map(
        ([name, value]) => `-X ${name}=${value}`,
    );
    // No debug information and no inlining: a new machine waits for the compiler, and hardly for these tools.
    const flags = [
        "-trimpath",
        "-gcflags=all=-dwarf=false -c=1 -l",
        "-ldflags",
        ["-s", "-w", ...variables].join(" "),
    ];
    if (tool.tags !== undefined) flags.push("-tags", tool.tags);
    if (tool.packages !== undefined && (await hasMicromamba())) {
        const prefix = join(work, "packages");
        const pinned = tool.packages.map((name) => `${name}=${tool.version}`);
        const [program, ...words] = installCommand(prefix, pinned);
        await execa(program!, words);
        for (const file of Object.keys(tool.binaries)) {
            renameSync(join(prefix, "bin", file), join(output, file));
        }
    } else if (tool.install === true) {
        for (const name of Object.values(tool.binaries)) {
            await go(["install", ...flags, `${name}@v${tool.version}`], { GOBIN: output });
        }
    } else if (tool.folder !== undefined) {
        const target = join(output, tool.name);
        await go(["build", "-C", tool.folder, ...flags, "-o", target], { GOFLAGS: "" });
    } else if (tool.changed !== undefined) {
        const { module, replaced, prepare } = tool.changed;
        // Go's cache of modules is read-only.
        const copyOf = async (name: string) => {
            const { stdout } = await go(["mod", "download", "-json", name]);
            const copy = join(work, name.replaceAll(/\W/g, "-"));
            const { Dir: original } = JSON.parse(stdout) as { Dir: string };
            await execa("cp", ["--recursive", "--no-preserve=mode", original, copy]);
            return copy;
        };
        const source = await copyOf(module);
        prepare(source);
        for (const [name, version] of Object.entries(replaced)) {
            const copy = await copyOf(`${name}@${version}`);
            // With its own requirements, Go would raise the versions of other dependencies.
            writeFileSync(join(copy, "go.mod"), `module ${name}\ngo 1.24\n`);
            await go(["mod", "edit", `-replace=${name}=${copy}`, join(source, "go.mod")]);
        }
        for (const [file, name] of Object.entries(tool.binaries)) {
            await go(["build", "-C", source, ...flags, "-o", join(output, file), name]);
        }
    } else {
        await go(["mod", "init", `quorum.dev/sandbox/${tool.name}`]);
        await go([
            "mod",
            "edit",
            ...tool.requires.map((module) => `-require=${module}`),
            ...(tool.replaces ?? []).map((module) => `-replace=${module}`),
        ]);
        if (tool.main !== undefined) writeFileSync(join(work, "main.go"), tool.main);
        const names = Object.entries(tool.binaries);
        const folderNamesFit = names.every(([file, name]) => name.endsWith(`/${file}`));
        if (folderNamesFit) {
            // With one command for all binaries, Go compiles shared packages once and links in parallel.
            await go(["build", ...flags, "-o", `${output}/`, ...names.map(([, name]) => name)]);
        } else {
            for (const [file, name] of names) {
                await go(["build", ...flags, "-o", join(output, file), name]);
            }
        }
    }
    mkdirSync(dirname(target), { recursive: true });
    renameSync(output, target);
    rmSync(work, { recursive: true, force: true });
}

/**
 * Builds the tools that the cache does not have. Safe to interrupt at any point: a tool appears in the cache only when it is complete, and
 * the next run continues with the first that is missing.
 */
export async function ensureTools(names: readonly ToolName[], report: Report): Promise<void> {
    const usesOtherPulumi = names.includes("pulumi") && (await pulumiBinary()) === "pulumi";
    const wanted = TOOLS.filter(
        (tool) => names.includes(tool.name) && !(tool.name === "pulumi" && usesOtherPulumi),
    );
    if (wanted.every((tool) => isBuilt(tool.name))) return;
    await requireGo();
    await withLock(
        cacheDirectory("tools.lock"),
        async () => {
            for (const tool of wanted) {
                if (isBuilt(tool.name)) continue;
                const start = Date.now();
                report(`build ${tool.name} ${tool.version} (usually ${tool.usually} when cold)`);
                await build(tool);
                report(`built ${tool.name} ${tool.version} in ${elapsed(start)}`);
            }
        },
        (pid) => report(`wait for another build of the tools (pid ${pid})`),
    );
}
