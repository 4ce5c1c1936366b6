// A migration whose pods run again, as for a new release of Quorum, while the configuration still asks for the cutover. The tests of the
// engines' jobs show the same for `failover:` entries and for new passwords.
import { expect, test, vi } from "vitest";
import { follow } from "../../../../components/pod/backup/migration/follower.js";
import { awaitFollower } from "../../../../components/pod/backup/migration/update.js";
import type { Pod } from "../../../../components/pod/backup/pod.js";
import type { Task } from "../../../../components/pod/backup/task.js";

const { data, sourceOf } = vi.hoisted(() => {
    const proof = { began: 1, ended: 2, tables: 1, rows: 1, closedAt: 3, again: 1, notes: [] };
    const done = { at: 4, proof, isResumed: false, isWithdrawn: true };
    const data: Record<string, string | null> = { follower: JSON.stringify({ at: 4, done }) };
    return { data, sourceOf: vi.fn() };
});
vi.mock("../../../../components/pod/backup/objects.js", () => ({
    getObject: () => Promise.resolve({ metadata: {}, data }),
    patchObject: (_kind: string, _name: object, patch: { data: object }) =>
        Promise.resolve(void Object.assign(data, patch.data)),
}));
vi.mock("../../../../components/pod/backup/migration/source.js", async (original) => ({
    ...(await original<object>()),
    sourceOf,
}));
// Each loop of the follower stops after its first round.
const { rounds } = vi.hoisted(() => ({ rounds: vi.fn(() => new Promise(() => undefined)) }));
vi.mock("../../../../components/pod/wait.js", async (original) => {
    const wait = await original<typeof import("../../../../components/pod/wait.js")>();
    const waitFor: typeof wait.waitFor = (how, attempt) =>
        how.seconds === Infinity ? wait.waitFor(how, attempt) : (rounds() as never);
    return { ...wait, waitFor, sleep: () => new Promise(() => undefined) };
});

const task = {
    cluster: { name: "orders", namespace: "shop", database: "app", clusterDomain: "cluster.local" },
    origin: { from: "server", host: "old", cutover: true },
} as unknown as Task;

test("the job succeeds without a second cutover, and takes its request back", async () => {
    await awaitFollower(task, () => false);
    expect(data["request"]).toBeNull();
});

test("the follower connects to no server, although a cutover is requested", async () => {
    data["request"] = JSON.stringify({ id: "again", at: Date.now() * 1000 });
    void follow({ task } as Pod);
    await vi.waitFor(() => expect(rounds).toHaveBeenCalled());
    expect(sourceOf).not.toHaveBeenCalled();
});
