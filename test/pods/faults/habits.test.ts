// Mistakes of administrators: manual changes with kubectl and a wrong configuration, one after another, on a running database while a
// client writes all the time. After each of them no acknowledged write may be lost, and writes must succeed again in time. As long as
// something is wrong, the status or preview names it, with the solution. Each mistake is made once. Then all are repeated in random order
// on the same database, until it has run for QUORUM_HABIT_MINUTES.
//
// Other mistakes have tests of their own: a deleted record (by-hand.ts), a pod that is deleted with its grace period and a restart of all
// members (conformance.ts), a full disk (disk-faults.test.ts), a killed update (killed-update.test.ts).
import { execa } from "execa";
import * as fc from "fast-check";
import { readFileSync } from "node:fs";
import { beforeAll, describe, expect, test } from "vitest";
import { kubeconfigPath, kubectl } from "../../../sandbox/index.js";
import { status } from "../../harness/pods/command.js";
import { eventually, watchReadiness } from "../../harness/pods/kubernetes.js";
import type { Config } from "../../harness/pods/stack.js";
import { mysqlClient } from "../../harness/pods/mysql-client.js";
import { mysqlGroup, postgresql } from "../../harness/pods/subjects.js";
import { openTrial } from "../../harness/pods/trial.js";
import {
    compare,
    sleep,
    Workload,
    type EngineClient,
    type Hosts,
} from "../../harness/pods/workload.js";

/** Names of the tested engines. Default: both. */
const WANTED = (process.env["QUORUM_HABITS"] ?? "mysql-group,postgresql").split(",");

/** How long the mistakes go on, in minutes. Default: 60. */
const MINUTES = Number(process.env["QUORUM_HABIT_MINUTES"] ?? 60);
/** The seed of their order. Default: 1. */
const SEED = Number(process.env["QUORUM_HABIT_SEED"] ?? 1);

/** Limits for the time without an acknowledged write, in seconds: while a replica is down, and after the loss of the primary. */
const [ONE_AWAY, PRIMARY_LOST] = [15, 45];
/** Limit for the time until every member has rejoined, in seconds. */
const IN_SECONDS = 180;

const SUBJECTS = {
    "mysql-group": {
        ...mysqlGroup,
        /** Heading of the engine's section in docs/import.md. */
        heading: "MySQL",
        dataDirectory: "/var/lib/mysql/data",
        /** A client for the database that the commands of that section restore. */
        restored: (password: string) => mysqlClient(password, "app", "app_restored"),
        wrong: { sql_mode: "STRICT" },
        right: { sql_mode: "STRICT_ALL_TABLES" },
        refusal: /REFUSED: MySQL does not start with these settings: .*sql_mode/,
    },
    postgresql: {
        ...postgresql,
        heading: "PostgreSQL",
        dataDirectory: "/quorum/data/pgdata",
        restored: postgresql.client,
        wrong: { shared_preload_libraries: "pg_stat_statemens" },
        right: { shared_preload_libraries: "pg_stat_statements" },
        refusal: /REFUSED: PostgreSQL does not take these settings: .*pg_stat_statemens/,
    },
} as const;

describe.each(Object.entries(SUBJECTS).filter(([name]) => WANTED.includes(name)))(
    "%s",
    (_, subject) => {
        const { engine, image, container } = subject;
        const cluster = `${subject.cluster}-habits`;
        const config = { ...subject.config, engine, image };
        const trial = openTrial({ cluster, images: [engine], container, config });
        const { namespace } = trial;
        const acknowledged: number[] = [];
        let password: string;
        let client: EngineClient;
        let hosts: Hosts;
        let began: number;

        const habits: (() => Promise<void>)[] = [];
        /** The mistake that is being made, and the number of all so far. */
        const current = { name: "", number: 0 };
        /** Registers a mistake as a test, and for the repetitions. */
        const habit = (name: string, make: () => Promise<void>) => {
            const counted = () => {
                Object.assign(current, { name, number: current.number + 1 });
                return make();
            };
            habits.push(counted);
            test(name, counted);
        };

        const leader = () => subject.leader(namespace);
        const follower = async () => {
            const leading = await leader();
            return [...(await namespace.members()).keys()].sort().find((name) => name !== leading)!;
        };
        const said = () => status(namespace);
        const previewed = async (change: Config = {}) => (await trial.preview(change)).output;
        const connect = async () => {
            hosts = {
                write: await namespace.serviceIp(cluster),
                read: await namespace.serviceIp(`${cluster}-read`),
            };
        };
        const everybodyIn = async () => {
            await namespace.ready(3, IN_SECONDS);
            await eventually("every member to have joined", IN_SECONDS, () =>
                subject.allIn(namespace, 3),
            );
        };

        /** Runs a mistake under load until every member has rejoined. No write may be lost, and no gap may be longer than `seconds`. */
        const survives = async (seconds: number, mistake: () => Promise<void>) => {
            const report = await Workload.during(client, hosts, async () => {
                await mistake();
                await everybodyIn();
            });
            acknowledged.push(...report.ids);
            console.log(
                `${subject.title}, ${current.number}. ${current.name}: ` +
                    `${report.acknowledged} writes acknowledged, ${report.failed} failed, ` +
                    `longest gap ${(report.longestGap / 1000).toFixed(1)} s`,
            );
            for (const [name, pod] of await namespace.members()) {
                await eventually(`${name} to have every write`, 60, async () => {
                    return (
                        (await compare(client, pod.status.podIP!, acknowledged)).lost.length === 0
                    );
                });
            }
            expect(report.acknowledged).toBeGreaterThan(0);
            expect(report.longestGap).toBeLessThan(seconds * 1000);
        };

        beforeAll(async () => {
            // Without `storage`, the disks are of the default StorageClass, which deletes a disk together with its claim.
            await trial.up({ storage: {} });
            password = await namespace.secret(`${cluster}-credentials`, "app-password");
            client = subject.client(password);
            await connect();
            await client.prepare(hosts.write);
            began = performance.now();
        });

        habit("writes continue after the primary's pod was deleted by force", async () => {
            await survives(PRIMARY_LOST, async () => {
                const pod = `${await leader()}-0`;
                await namespace.kubectl("delete", "pod", pod, "--force", "--grace-period=0");
                await sleep(2000);
            });
        });

        habit(
            "status and update name a member that was scaled to 0, and a refresh restores it",
            async () => {
                await survives(ONE_AWAY, async () => {
                    const member = await follower();
                    await namespace.kubectl("scale", "statefulset", member, "--replicas=0");
                    await eventually(`${member} to be gone`, 120, async () => {
                        return !(await namespace.members()).has(member);
                    });
                    expect(await said()).toContain(`StatefulSet ${member} is scaled to 0`);
                    expect((await trial.up()).output).toContain(
                        `StatefulSet ${member} was scaled to 0 by hand: pulumi up --refresh sets it back to 1.`,
                    );
                    await trial.up({}, "--refresh");
                });
            },
        );

        habit("only one member is evicted when two nodes are drained at once", async () => {
            const away = [await leader(), await follower()];
            const members = await namespace.members();
            const nodes = away.map((member) => members.get(member)!.spec.nodeName);
            const drain = (node: string) =>
                execa(
                    "kubectl",
                    [
                        ...["drain", node, "--ignore-daemonsets", "--delete-emptydir-data"],
                        ...[`--pod-selector=app.kubernetes.io/instance=${cluster}`],
                        "--timeout=45s",
                    ],
                    { env: { KUBECONFIG: kubeconfigPath() }, all: true, reject: false },
                );
            await survives(PRIMARY_LOST, async () => {
                const watch = watchReadiness(namespace);
                try {
                    const ends = await Promise.all(nodes.map(drain));
                    expect(ends.filter(({ exitCode }) => exitCode === 0)).toHaveLength(1);
                    expect(ends.map(({ all }) => all).join()).toContain("disruption budget");
                    expect(await said()).toMatch(/kubectl uncordon \w+/);
                } finally {
                    await kubectl(["uncordon", ...nodes]);
                    expect(await watch.fewestReady()).toBeGreaterThanOrEqual(2);
                }
            });
        });

        habit("a replica is copied again after its claim and its pod were deleted", async () => {
            await survives(ONE_AWAY, async () => {
                const member = await follower();
                const claims = await namespace.uids("persistentvolumeclaims");
                await namespace.kubectl("delete", "persistentvolumeclaim", member, "--wait=false");
                expect(await previewed()).toContain(
                    `claim ${member} is being deleted: ITS DATA IS LOST when its pod stops.`,
                );
                await namespace.deletePod(member);
                await eventually("the claim to be gone", 120, async () => {
                    return !(await namespace.uids("persistentvolumeclaims")).has(member);
                });
                expect((await trial.up({}, "--refresh")).output).toContain(
                    `claim ${member} is gone: pulumi up --refresh makes an empty one`,
                );
                const now = await namespace.uids("persistentvolumeclaims");
                expect(now.get(member)).not.toBe(claims.get(member));
            });
        });

        habit("a replica is copied again after its data directory was emptied", async () => {
            await survives(ONE_AWAY, async () => {
                await namespace.emptyDirectory(await follower(), container, subject.dataDirectory);
            });
        });

        habit("a refresh restores the deleted Service for writes", async () => {
            await namespace.kubectl("delete", "service", cluster);
            await namespace.kubectl("delete", "jobs", "--all");
            expect(await previewed()).toContain(
                `Service ${cluster} is gone: pulumi up --refresh recreates it.`,
            );
            await trial.up({}, "--refresh");
            await connect();
            await survives(ONE_AWAY, () => Promise.resolve());
        });

        habit("members restart although every password in the Secret was edited", async () => {
            const { data } = await namespace.get<{ data: Record<string, string> }>(
                "secret",
                `${cluster}-credentials`,
            );
            const edited = Object.keys(data).filter((key) => /^[a-z]+-password$/.test(key));
            expect(edited).toContain("replication-password");
            const typed = `hunter${current.number}`;
            const stringData = Object.fromEntries(edited.map((key) => [key, typed]));
            await survives(PRIMARY_LOST, async () => {
                await namespace.kubectl(
                    ...["patch", "secret", `${cluster}-credentials`],
                    ...["--patch", JSON.stringify({ stringData })],
                );
                // A member that starts now reads the edited Secret immediately.
                await namespace.deletePod(await follower());
                await sleep(2000);
                await everybodyIn();
                await namespace.deletePod(await leader());
                await sleep(2000);
                await everybodyIn();
                await expect
                    .poll(said, { timeout: 30_000 })
                    .toMatch(
                        /edited by hand: .*app-password.* quorum:credentials\.rotate 1; pulumi up/,
                    );
                // A refresh copies the edited values to the state of the stack. They must not reach the Secret for applications.
                await trial.up({}, "--refresh");
            });
            expect(await namespace.secret(`${cluster}-binding`, "password")).toBe(password);
        });

        habit("a refresh reverts edited resources of a member's pod", async () => {
            await survives(PRIMARY_LOST, async () => {
                const member = await follower();
                await namespace.kubectl(
                    ...["set", "resources", "statefulset", member, "--containers", container],
                    "--limits=memory=1200Mi",
                );
                await sleep(2000);
                await everybodyIn();
                expect(await previewed()).toContain(
                    `the pod of StatefulSet ${member} was changed by hand (kubectl-set): pulumi up --refresh sets it back`,
                );
                await trial.up({}, "--refresh");
                await everybodyIn();
                expect(await previewed()).not.toContain("was changed by hand");
            });
        });

        habit("preview and update name a quota that leaves no room for a job", async () => {
            await survives(ONE_AWAY, async () => {
                await namespace.kubectl("delete", "events", "--field-selector=reason=FailedCreate");
                await namespace.kubectl("create", "quota", "tired", "--hard=pods=3");
                await eventually("the quota to be counted", 60, async () => {
                    const { status: counted } = await namespace.get<{
                        status: { used?: Record<string, string> };
                    }>("resourcequota", "tired");
                    return Number(counted.used?.["pods"]) >= 3;
                });
                // Only a change makes the update run a job.
                const change = { membershipTimeout: 1700 - current.number };
                expect(await previewed(change)).toContain(
                    `ResourceQuota tired of namespace ${cluster} leaves 0 pods, and the jobs of an update need 2 pods`,
                );
                const update = trial.up(change);
                await eventually("a pod to be refused", 120, async () =>
                    (
                        await namespace.kubectl(
                            "get",
                            "events",
                            "--field-selector=reason=FailedCreate",
                        )
                    ).includes("exceeded quota: tired"),
                );
                // The update looks for such a refusal every 10 s.
                await sleep(15_000);
                await namespace.kubectl("delete", "quota", "tired");
                expect((await update).output).toMatch(
                    /Kubernetes creates no pod for Job \S+: exceeded quota: tired, .* The update waits until this is corrected\./,
                );
            });
        });

        habit("a misspelled setting is refused, and the corrected one is applied", async () => {
            await trial.refused({ settings: subject.wrong }, subject.refusal);
            // The wrong setting is already in the mounted files. A member that starts must ignore it.
            await namespace.deletePod(await follower());
            await sleep(2000);
            await everybodyIn();
            await survives(PRIMARY_LOST, async () => {
                await trial.up({ settings: subject.right });
            });
        });

        test.runIf(MINUTES > 0)(
            `no write is lost in ${MINUTES} minutes of these mistakes`,
            { timeout: (MINUTES + 15) * 60_000 },
            async () => {
                const minutes = () => (performance.now() - began) / 60_000;
                const all = fc.shuffledSubarray(habits, { minLength: habits.length });
                // A round of all mistakes takes more than a minute.
                const rounds = await fc.sample(all, { seed: SEED, numRuns: MINUTES + 1 });
                for (const next of rounds.flat()) {
                    if (minutes() >= MINUTES) break;
                    await next();
                }
                console.log(
                    `${subject.title}: ${current.number} mistakes in ${minutes().toFixed(0)} minutes, ` +
                        `${acknowledged.length} writes acknowledged`,
                );
                expect(minutes()).toBeGreaterThanOrEqual(MINUTES);
            },
        );

        test("the commands in docs/import.md save the data and restore it", async () => {
            const commands = documented(subject.heading)
                .replaceAll("127.0.0.1", hosts.write)
                .replaceAll("--password ", `--password=${password} `);
            await trial.inside(
                await leader(),
                ...["env", `PGPASSWORD=${password}`, "bash", "-ec"],
                `cd /tmp\n${commands}`,
            );
            expect(
                (await compare(subject.restored(password), hosts.write, acknowledged)).lost,
            ).toEqual([]);
        });
    },
);

/** The commands in docs/import.md that save a database and restore it. */
function documented(heading: string): string {
    const page = readFileSync(new URL("../../../docs/import.md", import.meta.url), "utf8");
    const part = page.split(/^## /m).find((each) => each.startsWith(`${heading}\n`))!;
    const saving = part.slice(part.indexOf("**Save your data"));
    return [...saving.matchAll(/```sh\n([^]*?)```/g)].map(([, commands]) => commands!).join("");
}
