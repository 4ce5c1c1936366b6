// piped.sh, with a client that says what it has read when it sees the end of its input.
import { execa } from "execa";
import { once } from "node:events";
import { copyFileSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import path from "node:path";
import { expect, onTestFinished, test } from "vitest";

/** Without `input`, the input stays open. */
function run(client: string, input?: string) {
    const folder = mkdtempSync(path.join(tmpdir(), "quorum-piped-"));
    onTestFinished(() => rmSync(folder, { recursive: true }));
    copyFileSync("components/pod/scripts/piped.sh", `${folder}/piped.sh`);
    writeFileSync(`${folder}/client.sh`, client);
    const options = { reject: false, detached: true, ...(input !== undefined && { input }) };
    return execa("bash", [`${folder}/piped.sh`, "a b"], options);
}

const MARK = "\0ended\0";
const COMMITTING = 'text=$(cat); echo "$1 commits $text"; exit 7';

test("the client gets its arguments and the whole input, and its exit code is passed on", async () => {
    expect(await run(COMMITTING, "4\n0\nü3\nend0\n")).toMatchObject({
        stdout: "a b commits 0\nüend",
        stderr: MARK,
        exitCode: 7,
    });
});

test.each(["", "3\none", "3\none3\ntw", "3\none1"])(
    "the client sees no end of an input that is cut off after %j",
    async (input) => {
        expect(await run(COMMITTING, input)).toMatchObject({ stdout: "", exitCode: 137 });
    },
);

test("a client may end while the input is open, and the rest of the input is read", async () => {
    const running = run("echo done; exit 3");
    running.stdin.write(`200000\n${"x".repeat(200_000)}`);
    await once(running.stderr, "data");
    running.stdin.write("0\n");
    expect(await running).toMatchObject({ stdout: "done", stderr: MARK, exitCode: 3 });
});

test("a client that reads no more goes on", async () => {
    const input = `200000\n${"x".repeat(200_000)}0\n`;
    expect(await run("exec <&-; sleep 0.2; echo done", input)).toMatchObject({
        stdout: "done",
        exitCode: 0,
    });
});
