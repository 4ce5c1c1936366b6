// Mistakes of administrators, in random order on one database: changes with kubectl, and a wrong configuration. As long as something is
// wrong, the status or preview names it, with the remedy. The unit tests have each of these messages.
import { describe, expect } from "vitest";
import { kubectl } from "../../sandbox/index.js";
import { SEED } from "../harness/depth.js";
import { status } from "../harness/pods/command.js";
import type { FaultSubject } from "../harness/pods/faults.js";
import { journey, type Journey, type Step } from "../harness/pods/journey.js";
import { watchReadiness } from "../harness/pods/kubernetes.js";
import { SANDBOX } from "../harness/pods/place.js";
import { mysqlGroup, postgresql } from "../harness/pods/subjects.js";
import { sleep } from "../harness/pods/workload.js";
import { fullQuota } from "../pods/steps/interruptions.js";
import { podOf, rejoined } from "../pods/steps/short-faults.js";
import { deletedClaim, followStatus } from "../pods/steps/status.js";
import { shuffled } from "./order.js";

const ROUNDS = 2;
/** Limits for the time without an acknowledged write, in seconds: while a replica is down, and after the loss of the primary. */
const [ONE_AWAY, PRIMARY_LOST] = [15, 45];

const MYSQL = {
    ...mysqlGroup,
    dataDirectory: "/var/lib/mysql/data",
    wrong: { sql_mode: "STRICT" },
    right: { sql_mode: "STRICT_ALL_TABLES" },
    refusal: /REFUSED: MySQL does not start with these settings: .*sql_mode/,
};
const POSTGRESQL = {
    ...postgresql,
    dataDirectory: "/quorum/data/pgdata",
    wrong: { shared_preload_libraries: "pg_stat_statemens" },
    right: { shared_preload_libraries: "pg_stat_statements" },
    refusal: /REFUSED: PostgreSQL does not take these settings: .*pg_stat_statemens/,
};
type Subject = typeof MYSQL | typeof POSTGRESQL;

/** Waits for a pod that was told to end, and for its successor. */
const backAgain = (cluster: Journey<FaultSubject>) => sleep(2000).then(() => rejoined(cluster));

const habit = (
    title: string,
    seconds: number,
    make: (cluster: Journey<Subject>, replica: string) => Promise<unknown>,
): Step<Subject> => ({
    title,
    run: async (cluster) => {
        await make(cluster, (await cluster.followers())[0]!);
        await backAgain(cluster);
        expect((await cluster.check()).longestGap).toBeLessThan(seconds * 1000);
    },
});

const HABITS: Step<Subject>[] = [
    deletedClaim,
    fullQuota,
    habit("the primary's pod is deleted by force", PRIMARY_LOST, async (cluster) => {
        const pod = `${await cluster.leader()}-0`;
        await cluster.namespace.kubectl("delete", "pod", pod, "--force", "--grace-period=0");
    }),
    habit("a replica's data directory is emptied", ONE_AWAY, ({ namespace, subject }, replica) =>
        namespace.emptyDirectory(replica, subject.container, subject.dataDirectory),
    ),
    habit("a member is scaled to 0 until a refresh", ONE_AWAY, async (cluster, replica) => {
        await cluster.namespace.takeAway([replica]);
        expect((await cluster.up()).output).toContain(`${replica} was scaled to 0 by hand`);
        await cluster.up({}, "--refresh");
    }),
    habit("the Service for writes is deleted", ONE_AWAY, (cluster) =>
        cluster.withoutWriter(async () => {
            await cluster.namespace.kubectl("delete", "service", cluster.name);
            await followStatus(cluster, `Service ${cluster.name} was deleted`, "no");
        }),
    ),
    habit("two nodes are drained at once", PRIMARY_LOST, async (cluster, replica) => {
        const pods = [await podOf(cluster, await cluster.leader()), await podOf(cluster, replica)];
        const nodes = pods.map(({ spec }) => spec.nodeName);
        const options = [
            ...["--ignore-daemonsets", "--delete-emptydir-data", "--timeout=45s"],
            `--pod-selector=app.kubernetes.io/instance=${cluster.name}`,
        ];
        const watch = watchReadiness(cluster.namespace);
        try {
            const drains = nodes.map((node) => kubectl(["drain", node, ...options]));
            const ends = await Promise.allSettled(drains);
            expect(ends.map((end) => end.status).sort()).toEqual(["fulfilled", "rejected"]);
            expect(await status(cluster.namespace)).toMatch(/kubectl uncordon \w+/);
        } finally {
            await kubectl(["uncordon", ...nodes]);
            expect(await watch.fewestReady()).toBeGreaterThanOrEqual(2);
        }
    }),
    habit("every password in the Secret is edited", PRIMARY_LOST, async (cluster, replica) => {
        const { name, namespace, config } = cluster;
        const [secret, password] = [`${name}-credentials`, await cluster.password()];
        const { data } = await namespace.get<{ data: object }>("secret", secret);
        const keys = Object.keys(data).filter((key) => /^[a-z]+-password$/.test(key));
        const stringData = Object.fromEntries(keys.map((key) => [key, "hunter2"]));
        await namespace.kubectl("patch", "secret", secret, `-p=${JSON.stringify({ stringData })}`);
        // A member that starts now reads the edited Secret immediately.
        for (const member of [replica, await cluster.leader()]) {
            await namespace.deletePod(member);
            await backAgain(cluster);
        }
        await expect
            .poll(() => status(namespace), { timeout: 30_000 })
            .toMatch(/edited by hand: .*app-password.* quorum:credentials\.rotate/);
        // A refresh copies the edited values to the state of the stack. They must not reach the Secret for applications.
        await cluster.up({}, "--refresh");
        expect(await namespace.secret(`${name}-binding`, "password")).toBe(password);
        const { rotate = 0 } = (config["credentials"] ?? {}) as { rotate?: number };
        await cluster.withoutWriter(() => cluster.up({ credentials: { rotate: rotate + 1 } }));
    }),
    habit(
        "a pod's resources are edited until a refresh",
        PRIMARY_LOST,
        async (cluster, replica) => {
            await cluster.namespace.kubectl(
                ...["set", "resources", "statefulset", replica, "--limits=memory=1200Mi"],
                `--containers=${cluster.subject.container}`,
            );
            await backAgain(cluster);
            const edited = `the pod of StatefulSet ${replica} was changed by hand (kubectl-set)`;
            expect((await cluster.preview({})).output).toContain(edited);
            await cluster.up({}, "--refresh");
            await backAgain(cluster);
            expect((await cluster.preview({})).output).not.toContain(edited);
        },
    ),
    habit("a setting is misspelled, and then corrected", PRIMARY_LOST, async (cluster, replica) => {
        const { wrong, right, refusal } = cluster.subject;
        await cluster.refused({ settings: wrong }, refusal);
        // The wrong setting is already in the mounted files. A member that starts must ignore it.
        await cluster.namespace.deletePod(replica);
        await backAgain(cluster);
        await cluster.up({ settings: right });
    }),
];

describe.each([MYSQL, POSTGRESQL])(`seed ${SEED}`, async (subject) => {
    // Without `storage`, the disks are of the default StorageClass, which deletes a disk together with its claim.
    const place = { ...SANDBOX, config: { storage: {} } };
    journey<Subject>(subject, { place, steps: await shuffled(HABITS, ROUNDS) });
});
