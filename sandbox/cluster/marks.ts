// Records of a started sandbox: its form, its images, and whether its power was cut.

import { existsSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { RECIPES } from "../images/index.js";
import { hashOf, type ImageRecipe } from "../images/recipe.js";
import { FIRST, SANDBOXES, type Form, type Sandbox } from "./plan.js";

/** The version of a sandbox's files on this machine. A sandbox of another version is replaced and not repaired. */
const LAYOUT = 4;

interface Mark {
    readonly layout: number;
    readonly form: Form;
    /** Hashes of the recipes whose images all nodes get, including future nodes. */
    readonly images: readonly string[];
    /** The boot in which it was started. A reboot leaves its files, but none of its processes. */
    readonly boot: string;
}

function markFile(sandbox: Sandbox): string {
    return join(sandbox.directory, "started.json");
}

function bootId(): string {
    return readFileSync("/proc/sys/kernel/random/boot_id", "utf8").trim();
}

/** Records a completed start. A sandbox without this record is incomplete. */
export function writeMark(sandbox: Sandbox, form: Form, recipes: readonly ImageRecipe[]): void {
    const mark: Mark = { layout: LAYOUT, form, images: recipes.map(hashOf), boot: bootId() };
    writeFileSync(markFile(sandbox), JSON.stringify(mark));
}

function readMark(sandbox: Sandbox): Mark | undefined {
    try {
        const mark = JSON.parse(readFileSync(markFile(sandbox), "utf8")) as Mark;
        return mark.layout === LAYOUT && mark.boot === bootId() ? mark : undefined;
    } catch {
        return undefined;
    }
}

/** The form of a started sandbox. Undefined if it is not started. */
export function runningForm(sandbox = FIRST): Form | undefined {
    return readMark(sandbox)?.form;
}

/** The recipes of the images that a sandbox's nodes get. */
export function imagesOf(sandbox: Sandbox): ImageRecipe[] {
    const hashes = readMark(sandbox)?.images ?? [];
    return RECIPES.filter((recipe) => hashes.includes(hashOf(recipe)));
}

/** The started sandboxes whose machines come from the cloud. */
export function sandboxesOnCloud(): Sandbox[] {
    return SANDBOXES.filter((sandbox) => runningForm(sandbox)?.machines === "cloud");
}

export function isStarted(sandbox: Sandbox): boolean {
    return runningForm(sandbox) !== undefined;
}

/** The sandboxes that were started and not stopped, including those without power. */
export function startedSandboxes(): Sandbox[] {
    return SANDBOXES.filter(isStarted);
}

function darkMark(sandbox: Sandbox): string {
    return join(sandbox.directory, "dark");
}

/** True if the power of the whole sandbox, with its control plane, was cut on purpose. */
export function isDark(sandbox: Sandbox): boolean {
    return existsSync(darkMark(sandbox));
}

/** Records that the power was cut or restored. */
export function setDark(sandbox: Sandbox, isDarkNow: boolean): void {
    if (isDarkNow) writeFileSync(darkMark(sandbox), "");
    else rmSync(darkMark(sandbox), { force: true });
}
