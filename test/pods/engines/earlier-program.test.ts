// An update of Quorum itself: an earlier version of the program has created a database, and the current version updates it while clients
// write. The current version must understand the earlier one's records, Secrets and disks.
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { REPORT_SECONDS } from "../../../components/pod/report.js";
import { ensureSandbox, kubeconfigPath } from "../../../sandbox/index.js";
import { earlierVersion, WITH_SCRIPTS, type Version } from "../../harness/pods/earlier.js";
import { eventually, isReady, Namespace } from "../../harness/pods/kubernetes.js";
import { mongodbClient } from "../../harness/pods/mongodb-in-sandbox.js";
import { unless } from "../../harness/pods/skipped.js";
import { clear, discard, LOCAL_STORAGE, Stack, succeeded } from "../../harness/pods/stack.js";
import { mongodb, mysqlAsync, mysqlGroup, postgresql } from "../../harness/pods/subjects.js";
import { compare, Workload } from "../../harness/pods/workload.js";

/** Limit for the time without writes, in milliseconds, where another member takes over from a primary that restarts. */
const LONGEST_HAND_OVER = 10_000;

let earlier: Version;
beforeAll(async () => {
    earlier = await earlierVersion(WITH_SCRIPTS);
});

/** A member of MongoDB is ready only as a primary, or as a secondary that has caught up. */
async function areReady(namespace: Namespace, members: number): Promise<boolean> {
    return [...(await namespace.members()).values()].filter(isReady).length === members;
}

const CASES = [
    { subject: mysqlGroup, cluster: "old-group" },
    { subject: mysqlAsync, cluster: "old-async" },
    { subject: postgresql, cluster: "old-pgsql" },
    {
        subject: { ...mongodb, client: mongodbClient("old-mongo"), allIn: areReady },
        cluster: "old-mongo",
    },
];

for (const each of CASES)
    describe(each.subject.title, unless(each.subject.lack), () => updating(each));

function updating({ subject, cluster }: (typeof CASES)[number]): void {
    const namespace = new Namespace(cluster);
    const config = {
        ...subject.config,
        name: cluster,
        engine: subject.engine,
        image: subject.image,
        zones: ["a", "b", "c"],
        storage: LOCAL_STORAGE,
    };
    let stack: Stack;
    beforeAll(async () => {
        await ensureSandbox([subject.engine]);
        stack = await Stack.open(`test-${cluster}`, kubeconfigPath());
        await clear(stack, namespace);
        succeeded(await (await earlier.open(`test-${cluster}`, kubeconfigPath())).up(config));
    });
    afterAll(() => discard(stack, namespace));

    /** An update ends with ready pods. The agents' reports follow some seconds later. */
    async function expectMembers(count: number): Promise<void> {
        expect(await areReady(namespace, count)).toBe(true);
        await eventually(`reports of ${count} ready members`, REPORT_SECONDS, () =>
            subject.allIn(namespace, count),
        );
    }

    if (subject === mysqlGroup)
        test("keeps its members while the new programs cannot start", async () => {
            const members = async () =>
                [...(await namespace.members())].map(([name, pod]) => [
                    name,
                    isReady(pod),
                    pod.status.containerStatuses?.map((each) => each.restartCount),
                ]);
            const before = await members();
            // The update waits until its first job has reached its time limit.
            const stalled = await stack.up({
                ...config,
                agentImage: "localhost/node:none",
                membershipTimeout: 60,
            });
            expect(stalled.output).toContain("cannot pull image localhost/node:none");
            expect(await members()).toEqual(before);
        });

    test("is updated by the current version, and no acknowledged write is lost", async () => {
        const client = subject.client(
            await namespace.secret(`${cluster}-credentials`, "app-password"),
        );
        const hosts = {
            write: await namespace.serviceIp(cluster),
            read: await namespace.serviceIp(`${cluster}-read`),
        };
        await client.prepare(hosts.write);
        const report = await Workload.during(client, hosts, async () => {
            const result = await stack.up(config);
            console.log(result.output);
            succeeded(result);
        });
        console.log(
            `${report.acknowledged} writes, ${report.failed} failed, longest gap ${Math.round(report.longestGap)} ms`,
            report.failures,
        );
        expect(await compare(client, hosts.write, report.ids)).toEqual({ lost: [], doubled: [] });
        await expectMembers(3);
        if (subject.failsOver) expect(report.longestGap).toBeLessThan(LONGEST_HAND_OVER);

        const uids = async () =>
            [...(await namespace.members()).values()].map(({ metadata }) => metadata.uid).sort();
        const before = await uids();
        succeeded(await stack.up(config));
        expect(await uids()).toEqual(before);
        succeeded(await stack.up({ ...config, replicas: 5 }));
        await expectMembers(5);
    });
}
