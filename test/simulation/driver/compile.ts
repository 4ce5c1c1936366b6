// Compiles a model together with the real code that it imports, with a planted defect or without one.
import { build, type Plugin } from "esbuild";
import { readFileSync } from "node:fs";
import { createRequire } from "node:module";
import path from "node:path";
import { compileFunction } from "node:vm";
import * as vitest from "vitest";
import { ROOT } from "../../lists.js";

/** A change of the real source: a file below components/, a text that occurs once in it, and the replacement. */
export type Defect = readonly [file: string, right: string, wrong: string];

function planting([file, right, wrong]: Defect): Plugin {
    const source = path.join(ROOT, "components", file);
    const parts = readFileSync(source, "utf8").split(right);
    if (parts.length !== 2) {
        throw new Error(`${file} must contain "${right}" once, not ${parts.length - 1} times.`);
    }
    const planted = { contents: parts.join(wrong), loader: "ts" } as const;
    return {
        name: "defect",
        setup: (bundler) =>
            bundler.onLoad({ filter: /\.ts$/ }, (loaded) =>
                loaded.path === source ? planted : undefined,
            ),
    };
}

/** Resolves to a function that loads the file and returns its exports. Each load has its own module variables. */
export async function compile(file: string, defect?: Defect): Promise<() => unknown> {
    const { outputFiles } = await build({
        entryPoints: [file],
        bundle: true,
        packages: "external",
        platform: "node",
        write: false,
        plugins: defect ? [planting(defect)] : [],
    });
    const run = compileFunction(outputFiles[0]!.text, ["module", "require"], {
        filename: `bundle of ${path.basename(file)}`,
    });
    const required = createRequire(file);
    return () => {
        const module = { exports: {} };
        // Vitest refuses to be loaded by `require`.
        run.call(undefined, module, (name: string): unknown =>
            name === "vitest" ? vitest : (required(name) as unknown),
        );
        return module.exports;
    };
}
