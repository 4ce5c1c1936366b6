// `npm run release -- TAG OWNER/REPOSITORY`: writes the files of a release into release/, and publishes nothing. It tries the package as
// a user would. .github/workflows/release.yaml signs and publishes the files.

import { Command } from "commander";
import { execFileSync } from "node:child_process";
import * as fs from "node:fs";
import { tmpdir } from "node:os";
import { join, resolve } from "node:path";
import manifest from "../../package.json";
import { NOTICES, packagesIn } from "../notices";
import { distTagOf, notesOf, problemsOf } from "./rules";
import { type Sbom, sbomOf } from "./sbom";

const FOLDER = resolve("release");

/** Returns the program's output. Throws if it fails. */
function run(cwd: string, program: string, ...args: string[]): string {
    console.log(`$ ${program} ${args.join(" ")}`);
    return execFileSync(program, args, {
        cwd,
        encoding: "utf8",
        stdio: ["ignore", "pipe", "inherit"],
        maxBuffer: Infinity,
    });
}

/** Returns the path of the tarball. */
function pack(): string {
    fs.rmSync(FOLDER, { recursive: true, force: true });
    fs.mkdirSync(FOLDER);
    run(".", "npm", "pack", "--loglevel=warn", "--pack-destination", FOLDER);
    return join(FOLDER, fs.readdirSync(FOLDER)[0]!);
}

/** The tests link the package to the checkout's dependencies. Only this installation shows that package.json names all of them. */
function tryInEmptyFolder(tarball: string): void {
    const folder = fs.mkdtempSync(join(tmpdir(), "quorum-release-"));
    try {
        fs.writeFileSync(join(folder, "package.json"), "{}");
        run(folder, "npm", "install", tarball);
        const program = `import { DatabaseCluster } from "${manifest.name}"; import { deploy } from "${manifest.name}/automation";`;
        run(folder, "node", "--input-type=module", "--eval", program);
        run(folder, "node_modules/.bin/quorum", "--help");
    } finally {
        fs.rmSync(folder, { recursive: true });
    }
}

function writeSbom(tarball: string): void {
    const notices = run(".", "tar", "-xzOf", tarball, `package/dist/${NOTICES}`);
    const whole = run(".", "npm", "sbom", "--sbom-format=cyclonedx", "--package-lock-only");
    const sbom = sbomOf(JSON.parse(whole) as Sbom, packagesIn(notices), manifest);
    fs.writeFileSync(join(FOLDER, "sbom.cdx.json"), JSON.stringify(sbom, null, 2));
}

const command: Command = new Command("release")
    .description("Writes the package, its SBOM and its notes into release/. Publishes nothing")
    .argument("<tag>", "the tag of Git, such as v1.2.3")
    .argument("<repository>", "the repository on GitHub, as OWNER/NAME")
    .action((tag: string, repository: string) => {
        const changelog = fs.readFileSync("CHANGELOG.md", "utf8");
        const problems = problemsOf({ tag, repository, manifest, changelog });
        if (problems.length > 0) command.error(["Nothing was built.", ...problems].join("\n  "));
        const tarball = pack();
        tryInEmptyFolder(tarball);
        writeSbom(tarball);
        const files = `https://github.com/${repository}/blob/${tag}/`;
        // The page of a release is not at the root of the repository.
        const notes = notesOf(changelog, manifest.version).replaceAll(/(?<=\]\()(?!\w+:)/g, files);
        fs.writeFileSync(join(FOLDER, "notes.md"), `${notes}\n`);
        const outputs = process.env["GITHUB_OUTPUT"];
        if (outputs) fs.appendFileSync(outputs, `dist-tag=${distTagOf(manifest.version)}\n`);
    });
command.parse();
