// The add-on monitoring on real pods, with Debian's Prometheus and Alertmanager. A real fault makes each alert reach Alertmanager, and the
// alert resolves after its runbook. disk-alerts.test.ts has the alerts about disks.
//
// Most faults are awaited with copies of the rules that wait for 40 s only. test/program/alerts.test.ts tests the real waits. The Prometheus
// Operator is an imitation, and there is no Grafana (sandbox/monitoring).
import { X509Certificate } from "node:crypto";
import { setTimeout as sleep } from "node:timers/promises";
import { afterAll, describe, expect, onTestFinished, test } from "vitest";
import { issue } from "../../../components/pod/certificates/authority.js";
import type { Task } from "../../../components/pod/backup/task.js";
import { encoded } from "../../../components/pod/kubernetes.js";
import { ALERT_NAMES } from "../../../components/specification/keys/monitoring.js";
import { imageFor, kubectl, startObjectStore, stopObjectStore } from "../../../sandbox/index.js";
import { removePrometheus } from "../../../sandbox/monitoring/prometheus.js";
import { WITH_BACKUP } from "../../harness/pods/backup.js";
import { healthOf, quorum, showsVerdict } from "../../harness/pods/command.js";
import { eventually } from "../../harness/pods/kubernetes.js";
import { mongodbClient } from "../../harness/pods/mongodb-in-sandbox.js";
import { Monitor } from "../../harness/pods/monitoring.js";
import { carryOut, codeOfRunbook, followRunbook } from "../../harness/pods/remedies.js";
import { PROTOCOLS, RogueServer } from "../../harness/pods/rogue-server.js";
import { unless } from "../../harness/pods/skipped.js";
import { mongodb, mysqlGroup, postgresql } from "../../harness/pods/subjects.js";
import { openTrial } from "../../harness/pods/trial.js";
import { countingHere } from "../../harness/pods/workload.js";

/** Address of this machine for the sandbox's pods. */
const HERE = "172.30.7.254";
const ROGUE = `${HERE}:15000`;

/** Signals the process that replays PostgreSQL's WAL. Patroni would undo `pg_wal_replay_pause()`. */
const signalling = (signal: string) =>
    `COPY (SELECT pid FROM pg_stat_activity WHERE backend_type = 'startup') TO PROGRAM 'read pid; kill -${signal} $pid'`;

const MANY_TRANSACTIONS =
    "DO $$ BEGIN FOR each IN 1..210000 LOOP PERFORM pg_current_xact_id(); COMMIT; END LOOP; END $$";

const SUBJECTS = [
    {
        ...postgresql,
        // The least value. With it, a test can make a transaction ID too old.
        config: { ...postgresql.config, settings: { autovacuum_freeze_max_age: "100000" } },
        flag: "--command",
        blockWrites: ["ALTER DATABASE app SET default_transaction_read_only=on"],
        lockOut: [
            "ALTER ROLE quorum_monitor PASSWORD 'another'",
            "SELECT pg_terminate_backend(pid) FROM pg_stat_activity WHERE usename = 'quorum_monitor'",
        ],
        probe: `/probe?target=${encodeURIComponent(`postgresql://quorum_monitor@${ROGUE}/postgres?sslmode=require`)}`,
        protocol: PROTOCOLS.postgresql,
        // The other faults are the same for all engines.
        hasAllFaults: true,
    },
    {
        ...mysqlGroup,
        flag: "--execute",
        blockWrites: ["SET GLOBAL super_read_only=ON"],
        lockOut: ["ALTER USER quorum_monitor IDENTIFIED BY 'Another-0ne'"],
        probe: `/probe?target=${ROGUE}`,
        protocol: PROTOCOLS.mysql,
        hasAllFaults: false,
    },
    {
        ...mongodb,
        client: mongodbClient(`alert-${mongodb.cluster}`),
        flag: "--eval",
        blockWrites: ["db.adminCommand({ setUserWriteBlockMode: 1, global: true })"],
        lockOut: ['db.getSiblingDB("admin").dropUser("quorum_monitor")'],
        probe: `/scrape?target=${ROGUE}`,
        protocol: PROTOCOLS.mongodb,
        hasAllFaults: false,
    },
];

afterAll(removePrometheus);

for (const subject of SUBJECTS) {
    describe(subject.title, unless(subject.lack), () => {
        const { engine, image, container, config, flag, hasAllFaults } = subject;
        const trial = openTrial({
            cluster: `alert-${subject.cluster}`,
            container,
            images: [engine, "monitoring", `${engine}-monitoring`, "backup"],
            config: { engine, image, ...config, ...WITH_BACKUP },
        });
        const { name, namespace } = trial;
        const monitor = new Monitor(name);
        const addons = ["backup", "monitoring"];
        const monitoring = {
            image: imageFor(`${engine}-monitoring`),
            // These members have folders on this machine's own disk, which may be full.
            without: ALERT_NAMES.filter((alert) => alert.startsWith("QuorumDisk")),
        };
        const admin = async (member: string, ...statements: string[]) => {
            for (const each of statements) await trial.admin(member, flag, each);
        };
        const withRole = async (role: string) =>
            (await healthOf(namespace)).members.findLast((each) => each.role === role)!.name;
        const followStatus = async () => {
            for (const { remedy } of (await healthOf(namespace)).problems) await carryOut(remedy);
        };
        const client = async () =>
            subject.client(await namespace.secret(`${name}-credentials`, "app-password"));

        test("preview refuses the add-on while the CRDs of its kind are missing", async () => {
            await trial.up();
            await monitor.start();
            const { exitCode, output } = await trial.preview({
                addons,
                monitoring: { kind: "google" },
            });
            expect(output).toContain("Kubernetes has no CRD for PodMonitoring and Rules");
            expect(exitCode).not.toBe(0);
        });

        test("turning it on restarts no member, and only the named namespace reads the metrics", async () => {
            const before = await trial.everything();
            await monitor.raises(["QuorumMetricsAbsent", "QuorumBackupSilent"], {
                cause: () =>
                    trial.up({ addons, monitoring: { ...monitoring, namespace: "other" } }),
                remedy: () => trial.up({ monitoring }),
            });
            expect(await trial.everything()).toEqual(before);
            // Three agents, three exporters, and the backup.
            await monitor.scrapes(7);
        });

        test("no alert fires on an idle cluster, and every query of the dashboard returns data", async () => {
            await monitor.quiet();
            const since = Date.now();
            expect((await quorum(["backup", "verify", name])).exitCode).toBe(0);
            await sleep(60_000);
            const { empty, count } = await monitor.askDashboard(namespace);
            expect(count).toBeGreaterThan(15);
            expect(empty).toEqual([]);
            expect(await monitor.firedSince(since, "hurried")).toEqual([]);
        });

        test("an exporter gives its password to no server that a caller names", async () => {
            const rogue = new RogueServer("rogue");
            onTestFinished(() => rogue.close());
            await rogue.listen(HERE, Number(ROGUE.split(":")[1]), subject.protocol);
            const [exporter] = await monitor.query(
                `up{namespace="${name}", component="monitoring"}`,
            );
            const url = `http://${exporter!.metric["instance"]!}${subject.probe}`;
            // The rogue server never completes a login, so an exporter that talks to it may never answer.
            const asking = `fetch("${url}", { signal: AbortSignal.timeout(15000) }).then((r) => r.status, String).then(console.log)`;
            const status = await kubectl([
                ...[
                    "--namespace=monitoring",
                    "exec",
                    "deployment/prometheus",
                    "--container=operator",
                ],
                ...["--", "node", "--eval", asking],
            ]);
            // MongoDB's exporter refuses the target. The others connect to it.
            if (engine === "mongodb") expect(status).toContain("404");
            else expect(rogue.attempts).toBeGreaterThan(0);
            const password = await namespace.secret(`${name}-user-quorum-monitor`, "password");
            expect(rogue.heard.join()).not.toContain(password.slice(0, 16));
        });

        test("blocked writes page, also by the rule with its real wait", () =>
            withRole("primary").then((primary) =>
                monitor.raises(["QuorumNotWritable", `QuorumMemberProblem ${primary}`], {
                    cause: async () => {
                        await admin(primary, ...subject.blockWrites);
                        if (!hasAllFaults) return;
                        const pages = (alerts: string[]) => alerts.includes("QuorumNotWritable");
                        await monitor.await("the original alert", 300, pages, "original");
                    },
                    remedy: followStatus,
                }),
            ));

        test("a member without a pod raises its alerts", async () => {
            const replica = await withRole("replica");
            await monitor.raises(
                [`QuorumMemberDown ${replica}`, `QuorumNextLossStopsWrites ${replica}`],
                { cause: () => namespace.takeAway([replica]), remedy: followStatus },
            );
            await showsVerdict(namespace, "healthy", 180);
        });

        test("an exporter that is locked out raises its alert, and new passwords end it", async () => {
            const primary = await withRole("primary");
            await monitor.raises([`QuorumExporterDown ${primary}`], {
                cause: () => admin(primary, ...subject.lockOut),
                remedy: () => trial.up({ credentials: { rotate: 1 } }),
            });
            await monitor.quiet();
        });

        describe.runIf(hasAllFaults).concurrent("faults that do not affect one another", () => {
            test("too many connections", async () => {
                const [primary, host] = [
                    await withRole("primary"),
                    await namespace.serviceIp(name),
                ];
                const sessions: { close(): Promise<void> }[] = [];
                await monitor.raises([`QuorumConnectionsHigh ${primary}`], {
                    cause: async () => {
                        const application = await client();
                        while (sessions.length < 78) sessions.push(await application.connect(host));
                    },
                    remedy: () => Promise.all(sessions.map((session) => session.close())),
                });
            });

            test("a replica that does not replay", async () => {
                const [replica, host] = [
                    await withRole("replica"),
                    await namespace.serviceIp(name),
                ];
                const writer = countingHere(await client());
                await writer.prepare(host);
                await monitor.raises([`QuorumReplicationLag ${replica}`], {
                    cause: async () => {
                        await admin(replica, signalling("STOP"));
                        await writer.write(host, 1);
                    },
                    // It stands for the end of a long query, or of a slow disk.
                    remedy: () => admin(replica, signalling("CONT")),
                });
            });

            test("a certificate that was not renewed", () =>
                monitor.raises(["QuorumCertificateExpiring"], {
                    cause: shortenCertificate,
                    remedy: () => followRunbook("QuorumCertificateExpiring", namespace),
                }));

            test("a store that is away", () =>
                monitor.raises(["QuorumBackupAlarm", "QuorumBackupBehind"], {
                    cause: stopObjectStore,
                    remedy: startObjectStore,
                }));
        });

        test.runIf(engine === "postgresql")("a transaction that stays open", async () => {
            const primary = await withRole("primary");
            const alert = "QuorumTransactionIdWraparound";
            await monitor.raises([alert], {
                cause: async () => {
                    // The remedy ends this session.
                    admin(primary, "SELECT pg_current_xact_id(), pg_sleep(900)").catch(String);
                    await sleep(10_000);
                    await admin(primary, MANY_TRANSACTIONS);
                },
                remedy: async () => {
                    const list = await trial.admin(primary, flag, codeOfRunbook(alert));
                    await admin(primary, /(SELECT|ROLLBACK) [^|]+/.exec(list)![0]);
                },
            });
        });

        /** Gives the members a certificate of their CA that ends in 20 days. */
        async function shortenCertificate(): Promise<void> {
            const secret = `${name}-certificates`;
            const present = new X509Certificate(await namespace.secret(secret, "node.crt"));
            const names = present.subjectAltName!.split(", ").map((each) => each.split(":")[1]!);
            const { certificate, key } = issue(
                {
                    certificate: await namespace.secret(secret, "ca.crt"),
                    key: await namespace.secret(`${name}-ca`, "ca.key"),
                },
                {
                    file: "node",
                    subject: { commonName: name },
                    usages: ["server", "client"],
                    names,
                },
                { keys: present.publicKey.asymmetricKeyType === "rsa" ? "RSA" : "EC", days: 20 },
            );
            const patch = { data: encoded({ "node.crt": certificate, "node.key": key }) };
            await namespace.kubectl("patch", "secret", secret, "--patch", JSON.stringify(patch));
        }

        describe.runIf(hasAllFaults)("backups", () => {
            const receiver = `${name}-backup-receiver`;

            test("a receiver that is stopped", () =>
                monitor.raises(["QuorumBackupSilent"], {
                    cause: () => namespace.kubectl("scale", "deployment", receiver, "--replicas=0"),
                    remedy: () => followRunbook("QuorumBackupSilent", namespace),
                }));

            // The shortest schedule is hourly. So the test tells the receiver a shorter period, in which no base backup comes.
            test("base backups that do not come", async () => {
                const path =
                    "{.spec.template.spec.containers[0].env[?(@.name=='QUORUM_TASK')].value}";
                const text = await namespace.kubectl(
                    "get",
                    "deployment",
                    receiver,
                    `-o=jsonpath=${path}`,
                );
                const task = JSON.parse(text) as Task;
                const periods = { ...task.backup!.periods, base: 10 };
                const tell = (value: string) =>
                    namespace.kubectl(
                        "set",
                        "env",
                        `deployment/${receiver}`,
                        `QUORUM_TASK=${value}`,
                    );
                await monitor
                    .raises(["QuorumBackupOld"], {
                        cause: () =>
                            tell(JSON.stringify({ ...task, backup: { ...task.backup, periods } })),
                        remedy: () => followRunbook("QuorumBackupOld", namespace),
                    })
                    .finally(() => tell(text));
            });

            test("a verification that fails", () =>
                monitor.raises(["QuorumBackupUnverified"], {
                    cause: async () => {
                        const verify = { query: "SELECT count(*) FROM missing" };
                        await trial.up({ backup: { ...WITH_BACKUP.backup, verify } });
                        expect((await quorum(["backup", "verify", name])).exitCode).not.toBe(0);
                    },
                    remedy: async () => {
                        await trial.up({ backup: WITH_BACKUP.backup });
                        await followRunbook("QuorumBackupUnverified", namespace);
                    },
                }));
        });

        test("members join and leave without an alert, even by the hurried rules", async () => {
            await monitor.quiet();
            const since = Date.now();
            await trial.up({ replicas: 5 });
            await monitor.scrapes(11);
            await trial.up({ replicas: 3 });
            await monitor.scrapes(7);
            expect(await monitor.firedSince(since, "hurried")).toEqual([]);
        });

        test("an upgrade raises no alert", async () => {
            const since = Date.now();
            await trial.up({ image: `${image}-r1` });
            await eventually("three ready members", 120, async () => {
                const [ready] = await monitor.query("sum(quorum_member_ready{})");
                return ready?.value[1] === "3";
            });
            console.log(
                "hurried rules in the upgrade:",
                await monitor.firedSince(since, "hurried"),
            );
            expect(await monitor.firedSince(since, "original")).toEqual([]);
        });
    });
}
