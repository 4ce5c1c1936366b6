// PostgreSQL: faults that last for seconds, three times each; two members that are lost in turn; and local disks whose claim or node is lost.
import { execa } from "execa";
import { describe, expect, test } from "vitest";
import { disturbNetwork, healNetwork, kubeconfigPath, kubectl } from "../../../sandbox/index.js";
import { connect } from "../../harness/pods/backup.js";
import { faults } from "../../harness/pods/faults.js";
import {
    ADMIN_CLIENT,
    commandLinesOf,
    eventually,
    signalControlPlane,
    signalPod,
} from "../../harness/pods/kubernetes.js";
import { missingRows } from "../../harness/pods/missing-rows.js";
import { hasVoters } from "../../harness/pods/patroni.js";
import { LOCAL_STORAGE } from "../../harness/pods/stack.js";
import { postgresql } from "../../harness/pods/subjects.js";
import { compare, sleep, Workload } from "../../harness/pods/workload.js";

const ROUNDS = Number(process.env["QUORUM_FAULT_ROUNDS"] ?? 3);

interface Annotated {
    readonly metadata: { readonly annotations: Partial<Record<string, string>> };
}

faults(postgresql, ROUNDS, (story) => {
    /** Runs a command that a message contains. */
    const run = (command: string) =>
        execa(command, { shell: true, env: { KUBECONFIG: kubeconfigPath() } });
    const placeOf = async (member: string) =>
        (await story.namespace.members()).get(member)!.spec.nodeName;

    const scale = (member: string, pods: number) =>
        story.namespace.kubectl("scale", "statefulset", member, `--replicas=${pods}`);
    const allIn = (seconds = 120) =>
        eventually("every member to have joined", seconds, () =>
            postgresql.allIn(story.namespace, 3),
        );
    /** The leader, and the two replicas. */
    async function roles() {
        const leader = await story.leading();
        const [one, other] = [...(await story.namespace.members()).keys()]
            .filter((name) => name !== leader)
            .sort();
        await hasVoters(story.namespace, `${one!}-0,${other!}-0`);
        return [leader, one!, other!] as const;
    }

    const inside = (member: string, ...command: string[]) =>
        story.namespace.inside(member, postgresql.container, ...command);
    const sqlIn = (member: string, sql: string) =>
        inside(member, ...ADMIN_CLIENT, "-qAt", "-c", sql);

    /** The leader is frozen first, so that it hands nothing over. */
    async function lose(leader: string) {
        const pod = (await story.namespace.members()).get(leader)!;
        await signalPod(pod, "patroni|postgres", "STOP");
        await scale(leader, 0);
        await signalPod(pod, "patroni|postgres", "KILL");
    }

    async function isRefusedPromotion(member: string) {
        const since = `--since-time=${new Date().toISOString()}`;
        await eventually("the promotion to be refused", 120, async () =>
            (
                await story.namespace.kubectl("logs", since, `${member}-0`, "--container=agent")
            ).includes("is not promoted"),
        );
    }

    /** Starts a stopped member. It must join, and every member must have the acknowledged writes. */
    async function returnsWithoutLoss(member: string, ids: readonly number[]) {
        await scale(member, 1);
        await allIn(180);
        expect(ids.length).toBeGreaterThan(0);
        for (const [name, { status }] of await story.namespace.members()) {
            const missing = await missingRows(name, 30, () =>
                compare(story.client(), status.podIP!, ids),
            );
            expect(missing.lost).toEqual([]);
        }
    }

    test.each(["with its data", "empty"])(
        "a lagging replica is not promoted after the loss of the other replica and the leader; the other returns %s",
        async (state) => {
            const { namespace } = story;
            const [leader, ahead, behind] = await roles();
            const sender = await sqlIn(
                leader,
                `SELECT pid FROM pg_stat_replication WHERE application_name = '${behind}-0'`,
            );
            await inside(leader, "bash", "-c", `kill -STOP ${sender}`);
            const { ids } = await Workload.during(story.client(), story.hosts(), () => sleep(1000));
            const aheadsNode = await placeOf(ahead);
            await scale(ahead, 0);
            await hasVoters(namespace, `${behind}-0`);

            await lose(leader);
            if (state === "empty") {
                namespace.emptyDisk(ahead, aheadsNode);
                await scale(ahead, 1);
            }
            await isRefusedPromotion(behind);

            if (state !== "empty") {
                await scale(ahead, 1);
                await eventually(
                    `${ahead} to lead`,
                    120,
                    async () => (await story.leading()) === ahead,
                );
            }
            await returnsWithoutLoss(leader, ids);
        },
    );

    test("a replica that was cut off is not promoted while the others, which have restarted, end their election", async () => {
        const { namespace } = story;
        const [leader, ahead, behind] = await roles();
        const others = [leader, ahead];
        const podsOfOthers = async () =>
            [...(await namespace.members())].flatMap(([name, pod]) => (name === behind ? [] : pod));
        const loseOthers = async () => {
            for (const pod of await podsOfOthers()) await signalPod(pod, ".*", "STOP");
            await namespace.takeAway(others);
            await eventually(
                "their pods to be gone",
                60,
                async () => (await podsOfOthers()).length === 0,
            );
        };
        const hasLastLeader = async () =>
            (await namespace.kubectl(
                ...["get", "configmap", `${namespace.name}-sync`],
                "--output=jsonpath={.metadata.annotations.leader}",
            )) !== "";

        let ids: readonly number[];
        await disturbNetwork("cut", [await placeOf(behind)]);
        try {
            ({ ids } = await Workload.during(story.client(), story.hosts(), () => sleep(3000), 60));
            await loseOthers();
            await namespace.bringBack(others);
            await eventually("the election to end", 120, async () => !(await hasLastLeader()));
            // The elected member needs some seconds to start. They last longer here, as after a crash with much WAL.
            await loseOthers();
            expect(await hasLastLeader()).toBe(false);
        } finally {
            await healNetwork();
        }
        await isRefusedPromotion(behind);
        await namespace.bringBack(others);
        await returnsWithoutLoss(leader, ids);
    });

    // The shared fault kills only the server, which Patroni starts again in place. It causes no failover.
    test.each([
        ["DNS", "coredns"],
        ["the API server", "kube-apiserver"],
    ] as const)(
        "a failover waits while %s does not answer, and ends when it does",
        async (service, program) => {
            const [leader, ...replicas] = await roles();
            const pods = await story.namespace.members();
            const failOver = async () => {
                // The leader's lock outlasts the moment between these two steps.
                await lose(leader);
                await signalControlPlane(program, "STOP");
                try {
                    await sleep(2 * postgresql.failoverSeconds! * 1000);
                    for (const replica of replicas) {
                        const address = pods.get(replica)!.status.podIP!;
                        const { ask, close } = await connect(
                            "postgresql",
                            address,
                            story.password(),
                        );
                        const answer = await ask("SELECT pg_is_in_recovery()").finally(close);
                        expect(answer, replica).toEqual([["true"]]);
                    }
                } finally {
                    await signalControlPlane(program, "CONT");
                }
            };
            const report = await Workload.during(story.client(), story.hosts(), failOver, 60);
            console.log(
                `Failover without ${service}: longest gap ${(report.longestGap / 1000).toFixed(1)} s`,
            );
            expect(replicas).toContain(await story.leading());
            await returnsWithoutLoss(leader, report.ids);
        },
    );

    test("a replica takes over although the preferred one is not in Patroni's failsafe list", async () => {
        const { namespace } = story;
        const record = await namespace.get<Annotated>("endpointslice", `${namespace.name}-write`);
        const preferred = record.metadata.annotations["quorum.dev/preferred"]!;
        if ((await story.leading()) === preferred) {
            await scale(preferred, 0);
            await eventually(
                "another leader",
                60,
                async () => ![undefined, "", preferred].includes(await story.leading()),
            );
            await scale(preferred, 1);
            await allIn();
        }
        const [leader, ...replicas] = await roles();
        const other = replicas.find((name) => name !== preferred)!;
        const { ids } = await Workload.during(story.client(), story.hosts(), () => sleep(1000));
        await lose(leader);
        // The leader leaves this list behind if it stops within seconds after the preferred member has come back.
        const lock = ["configmap", `${namespace.name}-leader`] as const;
        const { annotations } = (await namespace.get<Annotated>(...lock)).metadata;
        const list = {
            ...(JSON.parse(annotations["failsafe"]!) as object),
            [`${preferred}-0`]: undefined,
        };
        await namespace.kubectl(
            "annotate",
            "--overwrite",
            ...lock,
            `failsafe=${JSON.stringify(list)}`,
        );
        await eventually(`${other} to lead`, 60, async () => (await story.leading()) === other);
        await returnsWithoutLoss(leader, ids);
    });

    // Patroni promotes no member that is missing in this list. The leader removes each member from it whose pod is gone.
    describe("after the loss of a leader that was alone in Patroni's failsafe list", () => {
        const lock = () => ["configmap", `${story.namespace.name}-leader`] as const;
        const writeSome = () => Workload.during(story.client(), story.hosts(), () => sleep(1000));
        const oneLeadsOf = (members: readonly string[], seconds = 120) =>
            eventually(`${members.join(" or ")} to lead`, seconds, async () =>
                members.includes(await story.leading()),
            );
        async function leaveAlone(replicas: readonly string[]) {
            await story.namespace.takeAway(replicas);
            await eventually("the list to name only the leader", 60, async () => {
                const { annotations } = (await story.namespace.get<Annotated>(...lock())).metadata;
                return Object.keys(JSON.parse(annotations["failsafe"]!) as object).length === 1;
            });
        }

        test("a replica takes over when all replicas are back", async () => {
            const [leader, ...replicas] = await roles();
            const { ids } = await writeSome();
            await leaveAlone(replicas);
            await hasVoters(story.namespace, "");
            await lose(leader);
            await story.namespace.bringBack(replicas);
            await oneLeadsOf(replicas);
            await returnsWithoutLoss(leader, ids);
        });

        test("no acknowledged write is lost if that leader was only cut off, and has stayed primary", async () => {
            const [leader, ...replicas] = await roles();
            const cutOff = async () => {
                await sleep(1000);
                await leaveAlone(replicas);
                const pod = (await story.namespace.members()).get(leader)!;
                await disturbNetwork("cut", [pod.spec.nodeName]);
                try {
                    await story.namespace.bringBack(replicas);
                    await eventually("a replica to be labelled as primary", 120, async () =>
                        (await story.namespace.names("pods", "role=primary")).some(
                            (pod) => pod !== `${leader}-0`,
                        ),
                    );
                    await sleep(5000);
                    // Only a primary has a WAL writer.
                    expect((await commandLinesOf(pod, "postgres")).join()).toContain("walwriter");
                } finally {
                    await healNetwork();
                }
                await allIn(180);
            };
            const { ids } = await Workload.during(story.client(), story.hosts(), cutOff, 60);
            await returnsWithoutLoss(leader, ids);
        });

        test("the elected replica leads after a start of all replicas", async () => {
            const [leader, ...replicas] = await roles();
            const { ids } = await writeSome();
            await lose(leader);
            await story.namespace.takeAway(replicas);
            // The leader leaves these notes behind if it stops after it has changed the list, and before it has changed the voters.
            const list = JSON.stringify({ [`${leader}-0`]: "https://127.0.0.1:1/patroni" });
            await story.namespace.kubectl("annotate", "--overwrite", ...lock(), `failsafe=${list}`);
            await eventually(
                "all pods to be gone",
                60,
                async () => (await story.namespace.members()).size === 0,
            );
            await story.namespace.bringBack(replicas);
            await oneLeadsOf(replicas);
            await returnsWithoutLoss(leader, ids);
        });

        test.each(["async", "quorum"])(
            "with durability %s, the only replica leads when the leader's writes are given up, and not before",
            async (durability) => {
                await story.up({ durability, allowChanges: [] });
                await allIn();
                const leader = await story.leading();
                const replicas = [...(await story.namespace.members()).keys()].filter(
                    (name) => name !== leader,
                );
                const { ids } = await writeSome();
                await leaveAlone(replicas);
                // More WAL than a replica may lack in an automatic failover.
                await sqlIn(
                    leader,
                    "SELECT pg_logical_emit_message(false, '', repeat('x', 10000000), true)",
                );
                await sleep(5000);
                await lose(leader);
                await scale(replicas[0]!, 1);
                await sleep(45_000);
                expect(await sqlIn(replicas[0]!, "SELECT pg_is_in_recovery()")).toBe("t");
                await Promise.all([
                    story.up({ allowChanges: [`failover:${leader}`] }),
                    oneLeadsOf([replicas[0]!], 150).finally(() =>
                        story.namespace.bringBack([leader, replicas[1]!]),
                    ),
                ]);
                await returnsWithoutLoss(leader, ids);
            },
        );
    });

    test("a replica takes over although the lost leader had much WAL that it never acknowledged", async () => {
        const { namespace } = story;
        const [leader] = await roles();
        const { ids } = await Workload.during(story.client(), story.hosts(), () => sleep(1000));
        const senders = await sqlIn(leader, "SELECT pid FROM pg_stat_replication");
        await inside(leader, "bash", "-c", `kill -STOP ${senders.replaceAll("\n", " ")}`);
        const end = await sqlIn(
            leader,
            "SELECT pg_logical_emit_message(false, '', repeat('x', 10000000), true) - '0/0'",
        );
        await eventually("Patroni to have noted the leader's position", 15, async () => {
            const { metadata } = await namespace.get<{
                metadata: { annotations: { optime: string } };
            }>("configmap", `${namespace.name}-leader`);
            return Number(metadata.annotations.optime) >= Number(end);
        });
        await lose(leader);
        await eventually("a replica to lead", 90, async () => (await story.leading()) !== leader);
        await returnsWithoutLoss(leader, ids);
    });

    test("the leader can hand over while a replica is away", async () => {
        const [leader, away, next] = await roles();
        await scale(away, 0);
        await hasVoters(story.namespace, `${next}-0`);
        const report = await Workload.during(story.client(), story.hosts(), async () => {
            await inside(
                leader,
                ...["patronictl", "--config-file=/run/quorum/patroni"],
                ...["switchover", "--force", `--candidate=${next}-0`],
            );
            await eventually(`${next} to lead`, 60, async () => (await story.leading()) === next);
            await hasVoters(story.namespace, `${leader}-0`);
        });
        console.log(
            `switchover without ${away}: longest gap ${(report.longestGap / 1000).toFixed(1)} s`,
        );
        await returnsWithoutLoss(away, report.ids);
    });

    test("a member starts with a data directory that its group may write to, and with empty lock files", async () => {
        const { namespace } = story;
        const [, member] = await roles();
        const restarts = async () =>
            (await namespace.members())
                .get(member)!
                .status.containerStatuses!.find(({ name }) => name === postgresql.container)!
                .restartCount;
        const before = await restarts();
        await inside(
            member,
            "bash",
            "-ec",
            "cd /quorum/data/pgdata; chmod -R g+rwX .; truncate --size=0 postmaster.pid /run/postgresql/.s.PGSQL.5432.lock",
        );
        await namespace.killContainer(member, postgresql.container);
        await eventually("the container to restart", 60, async () => (await restarts()) > before);
        await eventually(
            "the server to answer",
            90,
            async () => (await sqlIn(member, "SELECT 1")) === "1",
        );
        await allIn();
    });

    test("the command that preview prints binds a local disk again whose claim was deleted", async () => {
        const { name } = story.namespace;
        const member = `${name}-c-0`;
        await kubectl(["-n", name, "delete", "pvc,pod", "-l", `quorum.dev/member=${member}`]);
        const command = /kubectl patch pv .*?\}'/.exec(await story.preview())![0];
        await run(command);
        await story.refreshed();
        await story.up();
        await allIn();
    });

    test("a member whose node is lost starts on another one, as docs/day-2.md says", async () => {
        const { name } = story.namespace;
        const member = `${name}-c-0`;
        const { driver, nodes } = LOCAL_STORAGE;
        const [lost, other] = nodes["c"]!;
        const change = {
            storage: { driver, nodes: { ...nodes, c: [other, lost] } },
            allowChanges: [`diskLost:${member}`],
        };
        expect(await placeOf(member)).toBe(lost);
        await kubectl(["-n", name, "delete", "pvc,pod", "-l", `quorum.dev/member=${member}`]);
        await kubectl(["delete", "pv", `${name}-${member}`]);
        await story.refreshed();
        await story.up(change);
        expect(await placeOf(member)).toBe(other);
        await allIn();
    });
});
