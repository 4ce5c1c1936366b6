// An update of Quorum itself: a released commit has created a cluster with rows and a backup, and the present code updates it while a
// client writes. The present code must understand the release's state, record, Secrets, disks and archive.
import { expect } from "vitest";
import { type ClusterRecord, recordOf } from "../../../components/pod/record.js";
import { REPORT_SECONDS } from "../../../components/pod/report.js";
import { SANDBOX_STORE } from "../../../sandbox/index.js";
import { allIn, status } from "../../harness/pods/command.js";
import { type Journey, journey, type Step } from "../../harness/pods/journey.js";
import { eventually, isReady } from "../../harness/pods/kubernetes.js";
import { checkOut, type Release } from "../../harness/pods/releases.js";
import { succeeded } from "../../harness/pods/stack.js";
import type { Subject } from "../../harness/pods/subject.js";
import { databaseOf, type Moment, momentOf, restoreOf, withCopy } from "./backup.js";
import { LONGEST_HAND_OVER } from "./restarts.js";

export const stalled: Step = {
    title: "an update whose programs cannot start leaves the release's members running",
    isCalm: true,
    run: async (cluster) => {
        const members = async () =>
            [...(await cluster.namespace.members())].map(([name, pod]) => [
                ...[name, pod.metadata.uid, isReady(pod)],
                pod.status.containerStatuses?.map((each) => each.restartCount),
            ]);
        const before = await members();
        const agentImage = "localhost/node:none";
        const reasons = "--output=jsonpath={.items[*].status..waiting.reason}";
        await cluster.killed({ agentImage }, async () =>
            (await cluster.namespace.kubectl("get", "pods", reasons)).includes("ImagePullBackOff"),
        );
        expect(await members()).toEqual(before);
    },
};

/** The most milliseconds without writes when PostgreSQL is carried over from Patroni. */
const LONGEST_CARRY_OVER = 30_000;

const recordIn = async ({ namespace, name }: Journey) =>
    recordOf(await namespace.get("endpointslice", `${name}-write`));

/** A step for a cluster of Patroni's. The writes after it show that this or the next update has carried it over. */
export const killedCarryOver: Step = {
    title: "an update that is killed at each step of the carry-over loses nothing",
    run: async (cluster) => {
        const moments: ((record: ClusterRecord) => unknown)[] = [
            ({ addresses }) => Object.keys(addresses).length > 0,
            ({ closing, durability }) => closing || durability,
            ({ durability }) => durability,
            ({ leadership }) => leadership,
        ];
        for (const hasCome of moments) {
            if (hasCome(await recordIn(cluster))) continue;
            await cluster.killed({}, async () => {
                if (!hasCome(await recordIn(cluster))) return false;
                await cluster.killJob().catch(() => undefined);
                return true;
            });
        }
        await cluster.up();
    },
};

/** A step for a cluster of Patroni's. */
export const takenBack = (release: Release): Step => ({
    title: "the release takes its cluster back after one member has got a new pod",
    run: async (cluster) => {
        const { namespace, stack, config } = cluster;
        const program = await checkOut(release);
        await cluster.killed({}, async () => {
            const { closing, addresses } = await recordIn(cluster);
            if (closing === "" && Object.keys(addresses).length === 0) return false;
            await cluster.killJob();
            return true;
        });
        expect((await recordIn(cluster)).durability).toBe("");
        const allowChanges = [`membersAway:${(await recordIn(cluster)).members.join()}`];
        succeeded(
            await stack.upWith(
                program,
                { ...config, ...release.config, allowChanges },
                "--refresh",
            ),
        );
        expect(await namespace.names("pods", "cluster-name")).toHaveLength(3);
    },
});

const updated: Step = {
    title: "the present code updates a cluster of a release, and the next update changes nothing",
    run: async (cluster) => {
        const password = await cluster.password();
        await cluster.up();
        const { longestGap } = await cluster.check();
        const longest =
            cluster.subject.engine === "postgresql" ? LONGEST_CARRY_OVER : LONGEST_HAND_OVER;
        if (cluster.subject.failsOver) expect(longestGap).toBeLessThan(longest);
        expect(await cluster.password()).toBe(password);
        // An update ends with ready pods. The agents' reports follow some seconds later.
        await eventually("the members' reports", REPORT_SECONDS, () => allIn(cluster.namespace, 3));
        // After it has changed a Job or a Service, the provider can store its earlier version, which its watch had cached
        // (https://github.com/pulumi/pulumi-kubernetes/pull/3980). Without a refresh, it would apply the change once more.
        expect((await cluster.up({}, "--refresh")).output).toMatch(/Resources:\n +\d+ unchanged\n/);
    },
};

/** Registers the journey. `first` are steps that run while the cluster is still the release's. */
export function updateFrom(release: Release, engine: Subject, first: readonly Step[] = []): void {
    const subject = { ...engine, title: `${engine.title}, from ${release.commit}` };
    let early: Moment | undefined;
    const noteMoment: Step = {
        title: "a release forms a cluster with rows and a backup",
        run: async (cluster) => {
            expect(databaseOf(cluster).objects()).toContainEqual(
                expect.stringMatching(/manifest\.json$/),
            );
            expect(await status(cluster.namespace)).toContain("made by an older Quorum");
            early = await momentOf(cluster);
        },
    };
    const restored: Step = {
        title: "the present code restores a time that the release has archived",
        run: async (cluster) => {
            const moment = early ?? (await momentOf(cluster));
            await databaseOf(cluster).archived();
            expect(await status(cluster.namespace)).not.toMatch(/older Quorum|^(Damage|Last gap)/m);
            await withCopy(cluster, restoreOf(cluster, moment), moment, (_, output) => {
                expect(output).toContain("every write that the log has until");
                return Promise.resolve();
            });
        },
    };
    journey(subject, {
        features: {
            images: ["backup", "postgresql"],
            config: { addons: ["backup"], backup: { store: SANDBOX_STORE } },
            create: async ({ stack, config }) => {
                early = undefined;
                const program = await checkOut(release);
                succeeded(await stack.upWith(program, { ...config, ...release.config }));
            },
        },
        steps: [noteMoment, ...first, updated, restored],
    });
}
