// What `make verify` and `make verify-gke` announce. Without a terminal nobody can agree, so they create nothing.
import { execa } from "execa";
import { expect, test } from "vitest";
import { ROOT } from "../lists.js";

async function announced(...args: string[]): Promise<string> {
    const options = { cwd: ROOT, all: true, reject: false, stdin: "ignore" } as const;
    const { all, exitCode } = await execa("make", [...args, "YES=", "REMOVE="], options);
    expect(all).toContain("Nothing was created");
    expect(exitCode).not.toBe(0);
    return all;
}

test("the promises are listed, and those that need a power switch are left out on Google Cloud", async () => {
    const [checked, leftOut] = (await announced("verify-gke", "CLOUD=stand-in")).split("Left out:");
    expect(checked).toContain("  - larger machines replace the old ones");
    expect(checked).not.toContain("power");
    expect(leftOut).toContain("when a zone loses power (it cuts the power of machines");
});

test("ONLY chooses promises by their words, and words of no promise are refused", async () => {
    const sandbox = ["verify", "ENGINE=postgresql", "CLUSTER=sandbox"];
    expect((await announced(...sandbox, "ONLY=switchover")).match(/^ {2}- .*/gm)).toEqual([
        "  - a switchover by configuration loses no transaction",
        "  - the other promises, and the refusals of updates (ONLY is set)",
    ]);
    expect(await announced(...sandbox, "ONLY=teapot")).toContain(
        'No promise has the words "teapot"',
    );
});
