// What is removed from Pulumi's CLI before the sandbox compiles it: the SDKs of three clouds, which are a third of its code, and an OpenAPI
// parser, which takes a quarter of the remaining time. This CLI keeps no state in a bucket, uses no cloud's key service, and has neither
// `pulumi env setup` nor `pulumi api`. Its engine is unchanged.

import { readdirSync, rmSync } from "node:fs";
import { join } from "node:path";
import { replaceIn } from "../tools/replace-in.js";

const importsOf = (...names: string[]) =>
    names.map((name) => new RegExp(`^\\t(?:\\w+ )?".*/${name}".*\\n`, "m"));

/** File -> the parts that are cut out. The file has each of them once. */
const REMOVED: Readonly<Record<string, readonly RegExp[]>> = {
    // The published module has no SDK beside it.
    "go.mod": [/^replace .*\/sdk\/.*\n/m, /^replace .*\/clipboard .*\n/m],
    "cmd/pulumi/pulumi.go": [...importsOf("cmd/pulumi/cloud"), /^\t+cloud\.NewAPICmd\(\),\n/m],
    "cmd/pulumi/cloud/envelope.go": [/^.*\[\]ParamSpec.*\n/m],
    "cmd/esc/cli/env.go": [/^.*newEnvSetupCmd.*\n/m],
    "backend/diy/backend.go": [
        ...importsOf("azureblob", "gcsblob", "s3blob", "authhelpers"),
        /\tif p\.Scheme == gcsblob\.Scheme \{.*?\n\t\}\n/s,
        /\tif p\.Scheme == azureblob\.Scheme \{.*?\n\t\}\n/s,
    ],
    "backend/diy/bucket.go": [
        ...importsOf("s3", "url"),
        /\t\tvar input \*awss3.*?\n\t\t\}\n/s,
        /func fixupS3CopySource.*?\n\}\n/s,
    ],
    "secrets/cloud/manager.go": [
        ...importsOf(
            "awskms",
            "azurekeyvault",
            "gcpkms",
            "hashivault",
            "cloudkms/v1",
            "authhelpers",
        ),
        /\tcase gcpkms\.Scheme:.*?(?=\tdefault:)/s,
    ],
};

/** The folder of `pulumi api`, and its files that other commands use. */
const API = { folder: "cmd/pulumi/cloud", shared: ["envelope.go", "resolve.go"] };

/** Changes a copy of the module's source in place. */
export function removeClouds(folder: string): void {
    for (const file of ["setup", "setup_aws", "setup_azure", "setup_gcp"])
        rmSync(join(folder, `cmd/esc/cli/${file}.go`));
    for (const name of readdirSync(join(folder, API.folder))) {
        if (!API.shared.includes(name)) rmSync(join(folder, API.folder, name), { recursive: true });
    }
    for (const [name, parts] of Object.entries(REMOVED))
        for (const part of parts) replaceIn(join(folder, name), part, "");
}
