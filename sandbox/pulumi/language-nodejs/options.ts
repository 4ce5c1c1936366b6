// The options of the Node.js runtime, from `runtime:` in Pulumi.yaml.

import { PluginError } from "../grpc-handler.js";
import type { Tree, TreeObject } from "../property-tree.js";

export interface RuntimeOptions {
    /** Compile TypeScript while loading. Default: true. */
    readonly typescript: boolean;
    /** The file to use in place of tsconfig.json. */
    readonly tsconfig: string | undefined;
    /** Arguments for Node.js itself. */
    readonly nodeArguments: readonly string[];
}

function typed<T extends "boolean" | "string">(
    options: TreeObject,
    name: string,
    type: T,
): (T extends "boolean" ? boolean : string) | undefined {
    const value: Tree | undefined = options[name];
    if (value === undefined) return undefined;
    if (typeof value !== type) {
        throw new PluginError(`The runtime option "${name}" in Pulumi.yaml must be a ${type}.`);
    }
    return value as T extends "boolean" ? boolean : string;
}

/** Splits a text into arguments, with quotes as in a shell. Nothing is substituted. */
function splitArguments(text: string): string[] {
    const words = text.match(/(?:[^\s"']+|"[^"]*"|'[^']*')+/g) ?? [];
    return words.map((word) =>
        word.replace(/"([^"]*)"|'([^']*)'/g, (_all, double?: string, single?: string) =>
            String(double ?? single),
        ),
    );
}

export function parseOptions(options: TreeObject): RuntimeOptions {
    return {
        typescript: typed(options, "typescript", "boolean") ?? true,
        tsconfig: typed(options, "tsconfig", "string"),
        nodeArguments: splitArguments(typed(options, "nodeargs", "string") ?? ""),
    };
}
