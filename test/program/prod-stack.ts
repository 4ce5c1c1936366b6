// The stack `prod` of this repository for tests with Pulumi's own CLI: a copy of its files, with the sandbox's stand-in for Google Cloud.
// The tests create nothing there.

import { execa } from "execa";
import { cpSync, mkdirSync, mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { programDirectory } from "../../sandbox/places.js";
import { preparePulumi, type PreparedPulumi } from "../../sandbox/pulumi/home.js";

export class ProdStack {
    private constructor(
        private readonly prepared: PreparedPulumi,
        /** A folder for the files of a test. */
        public readonly folder: string,
    ) {}

    public static async make(): Promise<ProdStack> {
        const folder = mkdtempSync(join(tmpdir(), "quorum-prod-"));
        const prepared = await preparePulumi({
            stateDir: join(folder, "state"),
            cloud: join(folder, "cloud"),
        });
        const stack = new ProdStack(prepared, folder);
        // `pulumi stack init` writes to the stack's file, so this must be a copy.
        mkdirSync(stack.project);
        for (const file of ["Pulumi.yaml", "Pulumi.prod.yaml"]) {
            cpSync(join(programDirectory, file), join(stack.project, file));
        }
        const made = await stack.pulumi(stack.project, "stack", "init", "prod", "--no-select");
        if (made.exitCode !== 0) throw new Error(made.stderr);
        return stack;
    }

    public remove(): void {
        rmSync(this.folder, { recursive: true, force: true });
    }

    /** The copy of the project's files. */
    public get project(): string {
        return join(this.folder, "project");
    }

    /** Runs the CLI in a folder. */
    public pulumi(cwd: string, ...args: string[]) {
        return execa(this.prepared.pulumi, [...args, "--non-interactive"], {
            cwd,
            env: this.prepared.env,
            reject: false,
        });
    }

    /** `pulumi config ARGS`. */
    public config(...args: string[]) {
        return this.pulumi(this.project, "config", ...args, "--stack", "prod");
    }

    /** `pulumi preview --json` of the checkout's program. */
    public preview() {
        const file = join(this.project, "Pulumi.prod.yaml");
        const args = ["--stack", "prod", "--config-file", file, "--json"];
        return this.pulumi(programDirectory, "preview", ...args);
    }
}
