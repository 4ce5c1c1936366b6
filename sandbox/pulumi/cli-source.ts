// What is removed from Pulumi's CLI before the sandbox compiles it: the SDKs of three clouds, which are a third of its code. This CLI keeps
// no state in a bucket, uses no cloud's key service, and has no `pulumi logs`. Its engine is unchanged.

import { readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";

const importsOf = (names: string) => new RegExp(`^\\t(\\w+ )?".*/(${names})".*\\n`, "gm");

/** File -> the parts that are cut out. */
const REMOVED: Readonly<Record<string, readonly RegExp[]>> = {
    // The published module has no SDK beside it.
    "go.mod": [/^replace .*\n/gm],
    "operations/resources.go": [/\tcase "cloud":.*?(?=\tdefault:)/s],
    "backend/diy/backend.go": [
        importsOf("azureblob|gcsblob|s3blob|authhelpers"),
        /\tif p\.Scheme == (gcs|azure)blob\.Scheme \{.*?\n\t\}\n/gs,
    ],
    "backend/diy/bucket.go": [
        importsOf("s3|url"),
        /\t\tvar input \*awss3.*?\n\t\t\}\n/s,
        /func fixupS3CopySource.*?\n\}\n/s,
    ],
    "secrets/cloud/manager.go": [
        importsOf("awskms|azurekeyvault|gcpkms|hashivault|cloudkms/v1|authhelpers"),
        /\tcase gcpkms\.Scheme:.*?(?=\tdefault:)/s,
    ],
};

/** Changes a copy of the module's source in place. */
export function removeClouds(folder: string): void {
    for (const cloud of ["aws", "cloud_aws", "gcp"])
        rmSync(join(folder, `operations/operations_${cloud}.go`));
    for (const [name, parts] of Object.entries(REMOVED)) {
        const file = join(folder, name);
        writeFileSync(
            file,
            parts.reduce((text, part) => text.replace(part, ""), readFileSync(file, "utf8")),
        );
    }
}
