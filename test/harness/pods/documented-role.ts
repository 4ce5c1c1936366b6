// The Role for a login that is limited to one namespace, as docs/namespace.md prints it.
import { readFileSync } from "node:fs";
import { parse } from "yaml";
import type { TreeObject } from "../../../sandbox/pulumi/property-tree.js";

export function documentedRole(): TreeObject {
    const page = readFileSync(new URL("../../../docs/namespace.md", import.meta.url), "utf8");
    return parse(/```yaml\n([^]*?)```/.exec(page)![1]!) as TreeObject;
}
