// Packs and installs the package once, for all tests of this folder.
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { TestProject } from "vitest/node";
import { installPackage } from "./package.js";

declare module "vitest" {
    export interface ProvidedContext {
        /** The folder whose `node_modules` has the package. */
        installation: string;
    }
}

export default async function setup(project: TestProject) {
    const folder = mkdtempSync(join(tmpdir(), "quorum-library-"));
    await installPackage(folder);
    project.provide("installation", folder);
    return () => rmSync(folder, { recursive: true, force: true });
}
