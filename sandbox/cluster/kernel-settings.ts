// Kernel settings of this machine that the sandbox needs or that kubelet changes. The sandbox records their values first, and restores them
// at its end.

import { existsSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";

/** Minimum values. Six nodes, each with a container runtime, watch many files. */
const LEAST: Readonly<Record<string, number>> = {
    "fs/inotify/max_user_instances": 8192,
    "fs/inotify/max_user_watches": 524_288,
};

/** The settings that kubelet changes (documentation of its field `protectKernelDefaults`). */
const CHANGED_BY_KUBELET = [
    "vm/overcommit_memory",
    "vm/panic_on_oom",
    "kernel/panic",
    "kernel/panic_on_oops",
    "kernel/keys/root_maxkeys",
    "kernel/keys/root_maxbytes",
];

function fileOf(setting: string): string {
    return join("/proc/sys", setting);
}

/** Shared by all sandboxes of this machine. */
const RECORD = "/var/lib/quorum-kernel-settings.json";

/** Records the current values, once, and raises those that are too low. */
export function changeKernelSettings(): void {
    if (!existsSync(RECORD)) {
        const present = [...Object.keys(LEAST), ...CHANGED_BY_KUBELET]
            .filter((setting) => existsSync(fileOf(setting)))
            .map((setting) => [setting, readFileSync(fileOf(setting), "utf8").trim()]);
        writeFileSync(RECORD, JSON.stringify(Object.fromEntries(present)));
    }
    for (const [setting, least] of Object.entries(LEAST)) {
        const file = fileOf(setting);
        if (Number(readFileSync(file, "utf8")) < least) writeFileSync(file, String(least));
    }
}

/** Restores the recorded values. */
export function restoreKernelSettings(): void {
    if (!existsSync(RECORD)) return;
    const values = JSON.parse(readFileSync(RECORD, "utf8")) as Record<string, string>;
    for (const [setting, value] of Object.entries(values)) {
        if (readFileSync(fileOf(setting), "utf8").trim() !== value) {
            writeFileSync(fileOf(setting), value);
        }
    }
    rmSync(RECORD);
}
