// A migration whose pods run again, as for a new release of Quorum, while the configuration still asks for the cutover. The tests of the
// engines' jobs show the same for `failover:` entries and for new passwords.
import { expect, test } from "vitest";
import { follow } from "../../../../components/pod/backup/migration/follower.js";
import { readJournal, writeRequest } from "../../../../components/pod/backup/migration/journal.js";
import { awaitFollower } from "../../../../components/pod/backup/migration/update.js";
import { ORDERS, Scene } from "../scene.js";
import { contextOf } from "./context.js";

function afterCutover() {
    const scene = new Scene();
    const proof = { began: 1, ended: 2, tables: 1, rows: 1, closedAt: 3, again: 1, notes: [] };
    const done = { at: 4, proof, isResumed: false, isWithdrawn: true };
    const data = { follower: JSON.stringify({ at: 4, done }) };
    scene.api.put("configmaps", "orders-follower", { data });
    const secret = { namespace: "shop", name: "old-server" };
    const origin = { from: "server", host: "old", cutover: true, secret };
    return { scene, context: contextOf(scene, { task: { cluster: ORDERS, origin }, runner: {} }) };
}

test("the job succeeds without a second cutover, and takes its request back", async () => {
    const { scene, context } = afterCutover();
    await awaitFollower(context, () => false);
    expect((await readJournal(scene.pod)).request).toBeUndefined();
});

test("the follower connects to no server, although a cutover is requested", async () => {
    const { scene, context } = afterCutover();
    await writeRequest(scene.pod, { id: "again", at: context.now() });
    void follow(context);
    await scene.clock.sleep(15);
    // Each connection begins with the login in the Secret.
    expect(scene.api.requests).not.toContain("GET secrets/old-server");
    expect((await readJournal(scene.pod)).progress!.at).toBeGreaterThan(4);
});
