// The commands of docs/kine.md that configure K3s. Every program in them is a stub, so this tests only where they stop.
import { execa } from "execa";
import { expect, test } from "vitest";
import { k3sCommands } from "../../workflow/k3s.js";

/** `sudo` prints the file that it would write. */
const STUBS = `
pulumi() { echo outputs; }
kubectl() { echo secret; }
jq() { cat; }
base64() { cat; }
sudo() { cat >/dev/null; basename "\${@: -1}"; }
`;

async function runWith(change: string) {
    const script = [STUBS, change, k3sCommands()].join("\n");
    const { failed, stdout } = await execa("bash", ["-c", script], { reject: false, lines: true });
    return { failed, written: stdout };
}

test("the configuration is written after the certificates", async () => {
    expect(await runWith("")).toEqual({
        failed: false,
        written: ["ca.crt", "client.crt", "client.key", "datastore.yaml"],
    });
});

// With an empty configuration, K3s would use SQLite.
test.each(["pulumi", "kubectl"])("nothing is written if %s fails", async (program) => {
    expect(await runWith(`${program}() { return 1; }`)).toEqual({ failed: true, written: [] });
});
