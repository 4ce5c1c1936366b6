// The state that an interrupted `pulumi destroy` leaves of MySQL, made with kubectl: the database is closed and its members are gone, but
// the cluster record is still there.
import { expect, test } from "vitest";
import {
    isClosed,
    lastMark,
    parseTransactions,
} from "../../../components/engines/mysql/pod/transactions.js";
import type { FaultStory } from "./faults.js";
import { MEMBERS } from "./kubernetes.js";
import { missingRows } from "./missing-rows.js";
import { openConnection } from "./mysql-client.js";
import { compare, sleep, Workload } from "./workload.js";

/** Registers the test that the next update opens the database again. */
export function interruptedDestroy(story: FaultStory): void {
    test("the update after an interrupted destroy opens the database on every member", async () => {
        const { namespace } = story;
        const write = () => Workload.during(story.client(), story.hosts(), () => sleep(2000));
        const before = await write();
        await namespace.kubectl("delete", "cronjobs,jobs", "--all");
        await namespace.kubectl("delete", "statefulsets", "-l", MEMBERS, "--cascade=foreground");
        expect(await namespace.kubectl("get", "endpointslices", "-o", "yaml")).toContain(
            "quorum.dev/closing",
        );
        await story.refreshed();
        await story.up();
        await namespace.ready(3);
        const after = await write();
        expect(after.acknowledged).toBeGreaterThan(0);
        for (const [name, pod] of await namespace.members()) {
            const host = pod.status.podIP!;
            const ids = [...before.ids, ...after.ids];
            expect(
                (await missingRows(name, 30, () => compare(story.client(), host, ids))).lost,
            ).toEqual([]);
            const connection = await openConnection(host, story.password());
            const [rows] = await connection.query("SELECT @@global.gtid_executed AS executed");
            await connection.end();
            const executed = parseTransactions((rows as { executed: string }[])[0]!.executed);
            expect(lastMark(executed)).toBeGreaterThan(0);
            expect(isClosed(executed)).toBe(false);
        }
    });
}
