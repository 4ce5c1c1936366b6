// `npm run release -- TAG OWNER/REPOSITORY`: writes the files of a release into release/, and publishes nothing.
// .github/workflows/release.yaml signs and publishes the files.

import { Command } from "commander";
import { spawnSync } from "node:child_process";
import * as fs from "node:fs";
import { join } from "node:path";
import manifest from "../../package.json";
import { NOTICES, packagesIn } from "../notices";
import { FOLDER, run, tarball } from "./files";
import { distTagOf, greenCommitOf, notesOf, problemsOf, RESULTS } from "./rules";
import { type Sbom, sbomOf } from "./sbom";

function changedSinceRun(): string[] | undefined {
    const tested = greenCommitOf(fs.readFileSync(RESULTS, "utf8"));
    if (tested === undefined) return undefined;
    const diff = spawnSync("git", ["diff", "--name-only", tested, "--"], { encoding: "utf8" });
    return diff.status === 0 ? diff.stdout.split("\n").filter(Boolean) : undefined;
}

function pack(): void {
    fs.rmSync(FOLDER, { recursive: true, force: true });
    fs.mkdirSync(FOLDER);
    run(".", "npm", "pack", "--loglevel=warn", "--pack-destination", FOLDER);
}

function writeSbom(): void {
    const notices = run(".", "tar", "-xzOf", tarball(), `package/dist/${NOTICES}`);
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
        const problems = problemsOf({
            tag,
            repository,
            manifest,
            changelog,
            changedSinceRun: changedSinceRun(),
        });
        if (problems.length > 0) command.error(["Nothing was built.", ...problems].join("\n  "));
        pack();
        writeSbom();
        const files = `https://github.com/${repository}/blob/${tag}/`;
        // The page of a release is not at the root of the repository.
        const notes = notesOf(changelog, manifest.version).replaceAll(/(?<=\]\()(?!\w+:)/g, files);
        fs.writeFileSync(join(FOLDER, "notes.md"), `${notes}\n`);
        const outputs = process.env["GITHUB_OUTPUT"];
        if (outputs) fs.appendFileSync(outputs, `dist-tag=${distTagOf(manifest.version)}\n`);
    });
command.parse();
