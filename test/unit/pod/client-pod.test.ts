// The lifetime of the client pod. The script is the real one; files stand for the pod's processes and for the time. Tests on real
// pods show that a process of `kubectl exec` has no parent there.
import { execa } from "execa";
import { chmodSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import path from "node:path";
import { expect, test } from "vitest";

const SCRIPT = path.resolve(import.meta.dirname, "../../../components/pod/scripts/while-used.sh");

test("the client pod stays while it is in use, and for half a minute after that", async () => {
    const root = mkdtempSync(path.join(tmpdir(), "quorum-client-"));
    const processes = { 1: 0, 7: 0, 8: 7, 9: 1 };
    for (const [id, parent] of Object.entries(processes)) {
        mkdirSync(path.join(root, id));
        writeFileSync(path.join(root, id, "status"), `Name:\tbash\nPPid:\t${parent}\n`);
    }
    // The process of `kubectl exec` ends in the fifth second.
    const sleep = `#!/bin/bash\necho >>${root}/seconds\nif (($(wc -l <${root}/seconds) == 5)); then rm -r ${root}/[78]; fi\n`;
    writeFileSync(path.join(root, "sleep"), sleep);
    chmodSync(path.join(root, "sleep"), 0o755);
    const script = readFileSync(SCRIPT, "utf8").replace("/proc/", `${root}/`);
    try {
        await execa("bash", ["-c", script], {
            env: { PATH: `${root}:${process.env["PATH"]!}` },
            timeout: 60_000,
        });
        expect(readFileSync(path.join(root, "seconds"), "utf8")).toHaveLength(5 + 29);
    } finally {
        rmSync(root, { recursive: true });
    }
});
