// The source of Pulumi's own Kubernetes provider, and what is changed in it before the sandbox compiles it.
//
// Pulumi publishes the provider's Go module in few versions. This one is the commit of a release.

import { mkdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { replaceIn } from "../tools/replace-in.js";

/** The release whose source is compiled. The provider reports this version itself. */
export const RELEASE = "4.25.0";

export const MODULE = "github.com/pulumi/pulumi-kubernetes/provider/v4";

/** The version under which the Go module of the release is published. */
export const MODULE_VERSION = "v4.0.0-20260115033456-f47bc2d6f199";

const CLIENT = "k8s.io/client-go";

/** Dependencies of that release whose own versions can no longer be had, each with a near one that can. The client keeps its version. */
export const REPLACED = {
    [CLIENT]: "v0.33.3",
    "github.com/fluxcd/pkg/ssa": "v0.48.0",
    "github.com/pgavlin/fx/v2": "v2.0.12",
    "github.com/pulumi/esc": "v0.22.0",
    "github.com/pulumi/pulumi-kubernetes/sdk/v4": "v4.22.2",
    "github.com/theory/jsonpath": "v0.12.2",
    "golang.org/x/exp": "v0.0.0-20260410095643-746e56fc9e2f",
};

/** The main package, as a path inside the module. */
export const MAIN_PACKAGE = "cmd/pulumi-resource-kubernetes";

/**
 * The component resources for YAML files, Helm charts and Kustomize folders. They alone import the Go SDK of all Kubernetes kinds,
 * whose compilation takes longer than that of everything else. Quorum has no such resource: one that a program asks for is refused
 * as an unknown type.
 */
const COMPONENTS = /^.*\bprovider(?:helmv4|kustomizev2|yamlv2)\b.*\n/gm;

/**
 * Until January 2026, the provider compared only fields of the status when it waited for the update of a StatefulSet. Before the controller
 * had seen the change, these fields still said that all was ready, and the next member was restarted at the same time
 * (https://github.com/pulumi/pulumi-kubernetes/pull/4094). The release that the program asks for waits for the controller.
 */
const STATUS = "\tvar updateStrategyType string\n";
const WAIT_FOR_CONTROLLER = `\tif seen, _ := openapi.Pluck(statefulset.Object, "status", "observedGeneration"); seen != any(sia.currentGeneration) {
\t\treturn
\t}
`;

/**
 * Since 4.29, the provider creates an object with a POST, which fails if the object exists, unless `upsertExistingObjects` is set
 * (https://github.com/pulumi/pulumi-kubernetes/issues/2926). It also has the setting `enablePatchForce`. A setting comes before its
 * environment variable. 4.25 already hides "already exists" in a preview. Each provider is a process, so the settings can be global.
 */
const SETTINGS = `package await

import "os"

var upserts, forces bool

func ReadSettings(settings map[string]string) {
	isOn := func(key, variable string) bool {
		value, isSet := settings["kubernetes:config:"+key]
		return value == "true" || !isSet && os.Getenv(variable) == "true"
	}
	upserts = isOn("upsertExistingObjects", "PULUMI_K8S_UPSERT_EXISTING_OBJECTS")
	forces = isOn("enablePatchForce", "PULUMI_K8S_ENABLE_PATCH_FORCE")
}
`;

/** What 4.34.2 prints after Kubernetes' error. */
const EXISTS = `

The resource already exists in the cluster. This can happen when:

  - Renaming a Pulumi resource: use an alias to preserve the identity,
    or use deleteBeforeReplace if the resource needs replacement.
  - Managing an existing resource: use a Patch resource (e.g. NamespacePatch)
    to manage specific fields without owning the resource lifecycle.
  - Adopting a resource into Pulumi: use \`pulumi import\`. Note that
    protected resources (e.g. kube-system) cannot be deleted on destroy.
  - Intentional upsert: set upsertExistingObjects on the provider to allow
    server-side apply to update existing objects on create.`;

function refuseExistingObjects(folder: string): void {
    writeFileSync(join(folder, "pkg/await/settings.go"), SETTINGS);
    const configure = "\tvars := req.GetVariables()\n";
    replaceIn(
        join(folder, "pkg/provider/provider.go"),
        configure,
        `${configure}\tawait.ReadSettings(vars)\n`,
    );
    const file = join(folder, "pkg/await/await.go");
    const isPatch = "kinds.IsPatchResource(c.URN, c.Inputs.GetKind())";
    replaceIn(file, "if c.ServerSideApply {", `if c.ServerSideApply && (upserts || ${isPatch}) {`);
    // The first update hands the fields of this manager over to its own.
    replaceIn(file, /(?<=CreateOptions\{\s+FieldManager: )c\.FieldManager/, '"pulumi-kubernetes"');
    const created = "retrier.Do(apierrors.IsNotFound, meta.IsNoMatchError)\n";
    const refusal = `return nil, fmt.Errorf(${JSON.stringify(`%w${EXISTS}`)}, err)`;
    replaceIn(file, created, `${created}\tif apierrors.IsAlreadyExists(err) { ${refusal} }\n`);
    replaceIn(file, /if enabled, exists := os\.LookupEnv\([^}]*\}/, "if forces { return true }");
    replaceIn(file, '\t"os"\n', "");
}

/** The generator of SDKs for custom resources. It alone imports a large part of the API server. It now answers with an error. */
const GENERATOR = { import: /^.*openapi\/builder"\n/m, calls: /(?<=:= )builder\..*/g };

/** Of the informers and listers for all Kubernetes kinds, the provider uses only this interface. */
const INFORMERS = `package informers

import "${CLIENT}/tools/cache"

type GenericInformer interface {
	Informer() cache.SharedIndexInformer
	Lister() cache.GenericLister
}
`;

/** Changes the copies of the module's source and of its replaced dependencies in place. */
export function prepareSource(
    folder: string,
    dependencies: Readonly<Record<string, string>>,
): void {
    replaceIn(join(folder, "pkg/await/statefulset.go"), STATUS, WAIT_FOR_CONTROLLER + STATUS);
    refuseExistingObjects(folder);
    replaceIn(join(folder, "pkg/provider/provider_construct.go"), COMPONENTS, "", 7);
    const generator = join(folder, "pkg/provider/provider_parameterize.go");
    replaceIn(generator, GENERATOR.import, "");
    replaceIn(generator, GENERATOR.calls, "(*spec.Swagger)(nil), errors.ErrUnsupported", 2);
    const informers = join(dependencies[CLIENT]!, "informers");
    rmSync(informers, { recursive: true });
    mkdirSync(informers);
    writeFileSync(join(informers, "generic.go"), INFORMERS);
    // Pulumi's build makes the files that the main package embeds in the same way.
    const main = join(folder, MAIN_PACKAGE);
    const schema = JSON.parse(readFileSync(join(main, "schema.json"), "utf8")) as object;
    writeFileSync(join(main, "schema-embed.json"), JSON.stringify({ ...schema, version: RELEASE }));
    const mapping = readFileSync(join(main, "terraform-mapping.json"), "utf8");
    writeFileSync(join(main, "terraform-mapping-embed.json"), mapping);
}
