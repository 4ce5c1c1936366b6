// No packet leaves this machine.
// Not proven here: that IPv6 is off in pods of the host's network.

import { execa } from "execa";
import { afterAll, beforeAll, expect, test } from "vitest";
import { ensureSandbox, NODES } from "../../index.js";
import { webPod, World } from "./world.js";

/** An address for documentation (RFC 5737). It belongs to no real host, and is outside of the sandbox's ranges. */
const OUTER_ADDRESS = "192.0.2.1";

const world = new World("sandbox-networks");

beforeAll(async () => {
    await ensureSandbox();
    await world.create();
    await world.apply(webPod("here", "a1"));
    await world.ready("here");
});

afterAll(() => world.remove());

async function inPod(line: string): Promise<string> {
    return world.kubectl("exec", "here", "--", "sh", "-c", line);
}

test.each(["quorum-hub", ...NODES.map((node) => node.namespace)])(
    "%s has no route out of this machine",
    async (namespace) => {
        const lookup = await execa("ip", ["-n", namespace, "route", "get", OUTER_ADDRESS], {
            reject: false,
        });
        expect(lookup.stderr).toContain("Network is unreachable");
        const defaults = await execa("ip", ["-n", namespace, "route", "show", "default"]);
        expect(defaults.stdout).toBe("");
    },
);

test("a pod's connection to an external address fails", async () => {
    const attempt = `curl --silent --max-time 5 http://${OUTER_ADDRESS}/; echo "ended with $?"`;
    // 7: refused, because there is no route. 28: no answer. Either way, no host was reached.
    expect(await inPod(attempt)).toMatch(/^ended with (7|28)$/);
});

test("this machine forwards no packets from the sandbox", async () => {
    const rules = await execa("ip", ["-4", "rule", "show"]);
    expect(rules.stdout).toMatch(/from all iif quorum0 prohibit/);
});

test("a request for an external name is answered, and does not time out", async () => {
    expect(await inPod("nslookup example.com || true")).toContain("NXDOMAIN");
});
