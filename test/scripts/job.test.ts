// The functions in engines/shared/job.sh that all jobs use, run by bash with an invented cluster record. test/engines shows the jobs on
// real pods.
import { execa } from "execa";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import path from "node:path";
import { expect, onTestFinished, test } from "vitest";

const JOB = path.resolve(import.meta.dirname, "../../components/engines/shared/job.sh");

/** Runs steps with the functions of job.sh, as a job does. */
async function run(steps: string): Promise<{ exitCode: number | undefined; lines: string[] }> {
    const script = `set -euo pipefail; TIMEOUT=3; log() { echo "$*"; }; source ${JOB}\n${steps}`;
    const { exitCode, stdout } = await execa("bash", ["-c", script], { reject: false });
    return { exitCode, lines: stdout.split("\n") };
}

test("a record that cannot be read at first is read again", async () => {
    const steps = "asked=0; record_read() { ((++asked > 2)); }; read_record; log asked $asked";
    expect(await run(steps)).toEqual({ exitCode: 0, lines: ["asked 3"] });
});

test("a record that cannot be read at all ends the job with a message", async () => {
    const { exitCode, lines } = await run("record_read() { false; }; read_record; log never");
    expect(exitCode).toBe(1);
    expect(lines.at(-1)).toBe(
        "REFUSED: the cluster record could not be read within 3 seconds. No disk was deleted; run pulumi up again when that is fixed.",
    );
});

test("a job that ends with a failed command names that command", async () => {
    const { exitCode, lines } = await run("move() { grep -q word /dev/null; }; move; log never");
    expect(exitCode).toBe(1);
    expect(lines).toHaveLength(1);
    expect(lines[0]).toMatch(/^failed in .*: grep -q word/);
});

test("a failure that a job handles is not reported", async () => {
    const steps = "false || true; if false; then :; fi; text=$(false; echo inside); log $text";
    expect(await run(steps)).toEqual({ exitCode: 0, lines: ["inside"] });
});

test("a wait may exceed the job's time limit, and fails only if nothing has moved for that time", async () => {
    // This takes longer than the job's time limit.
    const moving = "replicas=6; empty() { ((--replicas)) && moves_on; ((replicas == 0)); }";
    expect(await run(`${moving}; await "data moves" empty; log empty`)).toEqual({
        exitCode: 0,
        lines: ["empty"],
    });
    const { exitCode, lines } = await run('still() { false; }; await "nothing moves" still');
    expect(exitCode).toBe(1);
    expect(lines.at(-1)).toMatch(/^REFUSED: nothing moves within 3 seconds/);
});

test("a job reports another DNS domain before it creates anything with the wrong names", async () => {
    const searched = "search shop.svc.acme.internal svc.acme.internal acme.internal lan";
    const folder = mkdtempSync(path.join(tmpdir(), "quorum-job-"));
    onTestFinished(() => rmSync(folder, { recursive: true }));
    const file = path.join(folder, "resolv.conf");
    const begin = async (domain: string, list: string) => {
        writeFileSync(file, `nameserver 10.96.0.10\n${list}\noptions ndots:5\n`);
        const script = `set -euo pipefail; log() { echo "$*"; }; source ${JOB}; log goes on`;
        const { stdout } = await execa("bash", ["-c", script], {
            reject: false,
            env: {
                QUORUM_NAMESPACE: "shop",
                QUORUM_CLUSTER_DOMAIN: domain,
                QUORUM_RESOLV_CONF: file,
            },
        });
        return stdout;
    };
    expect(await begin("cluster.local", searched)).toBe(
        "REFUSED: the DNS domain of this Kubernetes is acme.internal, and quorum:clusterDomain is cluster.local: pulumi config set quorum:clusterDomain acme.internal",
    );
    expect(await begin("acme.internal", searched)).toBe("goes on");
    // A pod with its own search list.
    expect(await begin("cluster.local", "search lan")).toBe("goes on");
});
