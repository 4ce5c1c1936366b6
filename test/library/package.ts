// The package that `npm pack` makes, installed outside of the checkout. Its dependencies are links to those of the checkout, so no registry
// is needed.
import { execa } from "execa";
import { cpSync, mkdirSync, readFileSync, symlinkSync } from "node:fs";
import { dirname, join } from "node:path";
import { programDirectory as ROOT } from "../../sandbox/places.js";

/** Installs the package into `node_modules` of a folder. Resolves to the names of its files. */
export async function installPackage(folder: string): Promise<string[]> {
    // `npm pack` writes beside the sources, where another test may pack at the same time.
    const sources = join(folder, "sources");
    cpSync(ROOT, sources, {
        recursive: true,
        filter: (file) => !/^\/(node_modules|\.git|dist)$/.test(file.slice(ROOT.length)),
    });
    symlinkSync(join(ROOT, "node_modules"), join(sources, "node_modules"));
    const { stdout } = await execa("npm", ["pack", "--json", "--pack-destination", folder], {
        cwd: sources,
    });
    // The build's own output comes first.
    const [{ filename, files }] = JSON.parse(stdout.slice(stdout.lastIndexOf("\n[") + 1)) as [
        { filename: string; files: { path: string }[] },
    ];
    const installed = join(folder, "node_modules/@quorum-db/quorum");
    mkdirSync(installed, { recursive: true });
    await execa("tar", ["-xzf", join(folder, filename), "--strip-components=1", "-C", installed]);
    // The packages that npm would install, and that of Pulumi's template. Google's package is not among them.
    const { dependencies } = JSON.parse(readFileSync(join(installed, "package.json"), "utf8")) as {
        dependencies: object;
    };
    for (const name of [...Object.keys(dependencies), "@types/node"]) {
        mkdirSync(dirname(join(folder, "node_modules", name)), { recursive: true });
        symlinkSync(join(ROOT, "node_modules", name), join(folder, "node_modules", name));
    }
    return files.map(({ path }) => path);
}
