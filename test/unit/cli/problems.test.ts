// The third answer of the status. test/pods/steps/status.ts carries out remedies on real clusters.
import { expect, test } from "vitest";
import { DAY, MINUTE } from "../../../components/pod/backup/time.js";
import { A, after, ago, B, C, metadata, NOW, type Scene } from "./scene.js";

const GIB = 2 ** 30;
const [NOT_CREATED, STARTED] = [
    { state: { waiting: { reason: "PodInitializing" } } },
    { state: { running: { startedAt: ago(10) } } },
];

/** The report of a disk of 10Gi that is 85 % full. */
const growing = (limit: number, more = {}) => ({
    disk: { free: 1.5 * GIB, size: 10 * GIB, isFull: false },
    growth: { limit: limit * GIB, requested: 10 * GIB, capacity: 10 * GIB, ...more },
});
const pendingFor = (seconds: number) =>
    growing(50, { requested: 13 * GIB, pendingSince: NOW / 1000 - seconds });

const warning = (uid: string, reason: string, message: string) => [
    { involvedObject: { uid: `uid-${uid}` }, reason, message },
];
const node = (more: object) => [
    {
        metadata: { name: "node-b" },
        status: { conditions: [{ type: "Ready", status: "True" }] },
        ...more,
    },
];
const job = (name: string, age: number, type: string, purpose = "membership") => ({
    metadata: {
        ...metadata(name, { "app.kubernetes.io/component": purpose }),
        creationTimestamp: ago(age),
    },
    status: {
        conditions: [
            { type, status: "True", message: "Job has reached the specified backoff limit" },
        ],
    },
});
const crashed = (restartCount: number, reason: string, seconds = 20, ran = 2) => ({
    restartCount,
    state: { waiting: { reason: "CrashLoopBackOff" } },
    lastState: {
        terminated: {
            reason,
            exitCode: 1,
            startedAt: ago(seconds + ran),
            finishedAt: ago(seconds),
        },
    },
});

function pending(scene: Scene, seconds: number, message: string): void {
    const member = scene.of(B);
    member.stops({ state: undefined });
    member.node = undefined;
    member.has("PodScheduled", "False", seconds, { message });
}

function silentServer(scene: Scene, seconds: number): void {
    Object.assign(scene.of(B), { server: undefined, report: { silence: "no answer within 8 s" } });
    scene.of(B).has("Ready", "False", seconds);
}

function withFormat(scene: Scene, format: string | undefined): void {
    scene.more.reached = { metadata: metadata("orders-reached"), data: format ? { format } : {} };
}

function withBackup(scene: Scene, receiver: string): void {
    scene.description = {
        backup: { hasDumps: false, periods: { base: 86_400, verification: 604_800 } },
    };
    scene.more.backup = { metadata: metadata("orders-backup"), data: { receiver } };
}

function withFollower(scene: Scene, progress: object): void {
    scene.description = {
        migration: { host: "old.example", database: "app", clusterDomain: "cluster.local" },
    };
    const follower = JSON.stringify({ at: NOW * 1000, isFollowed: true, ...progress });
    scene.more.follower = { metadata: metadata("orders-follower"), data: { follower } };
}

const archive = (baseAge: number, now = NOW * 1000) =>
    JSON.stringify({
        ...{
            archive: "s3://b/orders/1",
            at: now,
            began: now - 4 * DAY,
            isAnchored: true,
            bases: 1,
            bytes: 1,
        },
        ranges: [{ from: now - baseAge, to: now }],
        lastBase: { time: now - baseAge, bytes: 1 },
        checked: { at: now, until: now },
    });

/** Adds an add-on. Each instance has the status of its condition Ready, and the seconds since that has changed. */
function serves(
    scene: Scene,
    addon: string,
    ...instances: [string, number, phase?: string][]
): void {
    const { pods, services } = scene.snapshot;
    const own = (name: string) => metadata(name, { "app.kubernetes.io/component": addon });
    const added = instances.map(([status, seconds, phase], at) => ({
        metadata: own(`orders-${addon}-${at}`),
        status: {
            phase,
            conditions: [{ type: "Ready", status, lastTransitionTime: ago(seconds) }],
        },
    }));
    scene.description = { services: ["orders", `orders-${addon}`] };
    scene.more = { pods: [...pods, ...added], services: [...services, own(`orders-${addon}`)] };
}

test.each<[string, (scene: Scene) => unknown, string]>([
    [
        `StatefulSet ${B} is scaled to 0`,
        (s) => (s.of(B).replicas = 0),
        `kubectl --namespace shop scale statefulset ${B} --replicas=1`,
    ],
    [`StatefulSet ${B} was deleted`, (s) => (s.of(B).replicas = undefined), "pulumi up --refresh"],
    [
        `Claim ${B} was deleted`,
        (s) => (s.of(B).claim = undefined),
        "Recreate it: pulumi up --refresh",
    ],
    [
        `Claim ${B} was deleted`,
        (s) => [
            (s.of(B).claim = undefined),
            (s.description = { disks: { canGrow: false, isBoundAtOnce: true } }),
        ],
        `kubectl patch pv shop-${B}`,
    ],
    [
        `Claim ${B} has lost its volume`,
        (s) => (s.of(B).claim = { status: { phase: "Lost" } }),
        `delete pvc,pod --selector quorum.dev/member=${B}`,
    ],
    [
        "Kubernetes no longer refuses to delete the data in namespace shop",
        (s) =>
            (s.more.namespaceObject = {
                metadata: { name: "shop", annotations: { "quorum.dev/keep": "false" } },
            }),
        "kubectl --namespace shop annotate namespace shop quorum.dev/keep-",
    ],
    [
        "Kubernetes no longer refuses to delete the data in secret orders-credentials",
        (s) =>
            (s.more.secrets = [
                { name: "orders-certificates" },
                { name: "orders-credentials", annotations: { "quorum.dev/keep": "false" } },
            ]),
        "kubectl --namespace shop annotate secret orders-credentials quorum.dev/keep-",
    ],
    [
        `Claim ${B} is being deleted, and no new pod can use it`,
        (s) =>
            (s.of(B).claim = {
                metadata: {
                    name: B,
                    deletionTimestamp: "2026-01-01T00:00:00Z",
                    finalizers: ["quorum.dev/keep"],
                },
            }),
        `kubectl --namespace shop patch pvc/${B}`,
    ],
    [
        `No node takes ${B}: 0/6 nodes are available: 2 Insufficient memory`,
        (s) =>
            pending(
                s,
                40,
                "0/6 nodes are available: 2 Insufficient memory. preemption: 0/6 nodes are available.",
            ),
        "lower quorum:resources",
    ],
    [
        `No node takes ${B}: 1 node(s) were unschedulable`,
        (s) => pending(s, 40, "1 node(s) were unschedulable."),
        "kubectl uncordon",
    ],
    [
        `No node takes ${B}: 6 node(s) had untolerated taint(s)`,
        (s) => pending(s, 40, "6 node(s) had untolerated taint(s)."),
        `describe pod ${B}-0`,
    ],
    [
        `${B} cannot pull the image postgresql:1`,
        (s) => s.of(B).stops({ state: { waiting: { reason: "ImagePullBackOff" } } }),
        "quorum:image",
    ],
    [
        `${B} cannot pull the image agent:1`,
        (s) => {
            s.of(B).stops(NOT_CREATED);
            Object.assign(s.of(B).agent, { state: { waiting: { reason: "ErrImagePull" } } });
        },
        "quorum:agentImage",
    ],
    [
        `The server of ${B} keeps crashing: 4 restarts, the last one after exit code 1`,
        (s) => s.of(B).stops(crashed(4, "Error")),
        `quorum logs ${B} --namespace shop --previous`,
    ],
    [
        `The server of ${B} ran out of memory 20 s ago`,
        (s) => s.of(B).stops(crashed(1, "OOMKilled")),
        "quorum:resources.memory",
    ],
    [
        `Secret orders-credentials is missing, so ${B} cannot start`,
        (s) => {
            s.of(B).stops(NOT_CREATED);
            Object.assign(s.of(B).agent, NOT_CREATED);
            s.more.events = warning(
                `${B}-0`,
                "FailedMount",
                'MountVolume.SetUp failed: secret "orders-credentials" not found',
            );
        },
        "Restart no member",
    ],
    [
        `Kubernetes refuses the pod of ${B}: exceeded quota`,
        (s) => [
            (s.of(B).hasPod = false),
            (s.more.events = warning(B, "FailedCreate", "exceeded quota")),
        ],
        "Change the quota",
    ],
    [
        `Node node-b of ${B} is not ready`,
        (s) => (s.more.nodes = node({ status: {} })),
        "kubectl delete node node-b",
    ],
    // The role view cannot read nodes.
    [
        `Node node-b of ${B} is not ready`,
        (s) => {
            s.of(B).has("Ready", "False");
            s.of(B).report = { at: ago(50) };
        },
        "Bring the node back",
    ],
    [
        `Node node-b is cordoned, so ${B} cannot start there again`,
        (s) => (s.more.nodes = node({ spec: { unschedulable: true } })),
        "kubectl uncordon node-b",
    ],
    [
        `The pod of ${B} should have ended 90 s ago: its node or its disk hangs`,
        (s) => (s.of(B).podMetadata = { deletionTimestamp: ago(90) }),
        "--force",
    ],
    [
        "No instance of Kine is ready, so its clients cannot reach the database",
        (s) => serves(s, "kine", ["False", 5], ["False", 5]),
        "kubectl --namespace shop logs orders-kine-0 --all-containers",
    ],
    [
        "No instance of the pooler is ready, so its clients cannot reach the database",
        (s) => serves(s, "pooler"),
        "Restore Deployment orders-pooler: pulumi up --refresh",
    ],
    [
        "An instance of the pooler is not ready",
        (s) => serves(s, "pooler", ["True", 900], ["False", 900]),
        "describe pod orders-pooler-1",
    ],
    ...(
        [
            ["kine", "Kine", "Raise quorum:kine.memoryLimit"],
            ["pooler", "the pooler", "Set quorum:pod.minMemory above its memory limit"],
        ] as const
    ).map(([addon, title, remedy]): [string, (scene: Scene) => unknown, string] => [
        `An instance of ${title} ran out of memory 20 s ago`,
        (s) => {
            serves(s, addon, ["True", 5], ["True", 900]);
            const lastState = { terminated: { reason: "OOMKilled", finishedAt: ago(20) } };
            const { status } = (s.more.pods as { status: object }[]).at(-2)!;
            Object.assign(status, { containerStatuses: [{ lastState }] });
        },
        remedy,
    ]),
    [
        "Service orders-kine was deleted",
        (s) => {
            s.description = { services: ["orders", "orders-kine"] };
        },
        "pulumi up --refresh",
    ],
    ["Service orders was deleted", (s) => s.services.shift(), "pulumi up --refresh"],
    [
        "ConfigMap orders-reports is missing or damaged, so the members' state is unknown",
        (s) => (s.description = undefined),
        "pulumi up --refresh",
    ],
    ["The cluster was made by an older Quorum", (s) => withFormat(s, undefined), "pulumi up"],
    [
        "The cluster's state was written by a newer Quorum, so this command may misread it",
        (s) => withFormat(s, "99"),
        "of that release",
    ],
    ["The cluster record was deleted", (s) => (s.record = undefined), "pulumi up"],
    [
        "ConfigMap orders-scripts-1 was deleted, and no member can start without it",
        (s) => (s.configMaps = []),
        "pulumi up --refresh",
    ],
    [
        "Secret orders-credentials is missing, so no member can start",
        (s) => (s.more.secrets = [{ name: "orders-certificates" }]),
        "Restart no member",
    ],
    [
        `${B} has not been ready for 10 min: it is offline`,
        (s) => {
            s.of(B).observes({ unready: "it is offline" });
            s.of(B).has("Ready", "False", 600);
        },
        `quorum logs ${B}`,
    ],
    [
        "A pulumi destroy has closed the database, and has not ended",
        (s) => (s.record!["quorum.dev/closing"] = "1"),
        "Repeat pulumi destroy",
    ],
    [
        "The database was destroyed, and its data was kept",
        (s) => [(s.description = undefined), s.members.splice(0)],
        "quorum:adopt true",
    ],
    [
        `The disk of ${B} is full: 0.0 KiB of 10.0 GiB are free`,
        (s) => (s.of(B).report = { disk: { free: 0, size: 10 * GIB, isFull: true } }),
        "quorum:storage.size 15Gi",
    ],
    [
        `The disk of ${B} is nearly full: 512.0 MiB of 10.0 GiB are free`,
        (s) => [
            (s.of(B).report = { disk: { free: GIB / 2, size: 10 * GIB, isFull: false } }),
            (s.description = { disks: { canGrow: false, isBoundAtOnce: true } }),
        ],
        "Delete data",
    ],
    [
        `The disk of ${B} has reached its limit: 1.5 GiB of 10.0 GiB are free`,
        (s) => (s.of(B).report = growing(10)),
        "quorum:storage.maxSize 15Gi",
    ],
    [
        `The disk of ${B} has not grown from 10.0 GiB to 13.0 GiB in 11 min`,
        (s) => (s.of(B).report = pendingFor(660)),
        `describe pvc ${B}`,
    ],
    [
        `The disk of ${B} has not grown from 10.0 GiB to 13.0 GiB in 11 min`,
        (s) => {
            s.of(B).report = pendingFor(660);
            s.of(B).claim = {
                status: { conditions: [{ type: "FileSystemResizePending", status: "True" }] },
            };
        },
        `quorum restart ${B}`,
    ],
    [
        `${B} holds foreign data`,
        (s) => (s.of(B).report = { waiting: { reason: "holds foreign data", remedy: "Empty it" } }),
        "Empty it",
    ],
    [
        `${B} cannot start: no room`,
        (s) => (s.of(B).report = { waiting: { reason: "cannot start: no room" } }),
        `quorum logs ${B}`,
    ],
    [
        `The server of ${B} does not answer: no answer within 8 s`,
        (s) => silentServer(s, 40),
        `quorum logs ${B}`,
    ],
    [
        `The agent of ${B} does not report, so the state of its server is unknown`,
        (s) => (s.of(B).report = undefined),
        `quorum logs ${B}`,
    ],
    [
        "A setting waits",
        (s) =>
            s.members.map(
                (m) => (m.report = { problems: [{ what: "A setting waits", remedy: "Restart" }] }),
            ),
        "Restart",
    ],
    [
        `${B}: A slot is lost`,
        (s) => (s.of(B).report = { problems: [{ what: "A slot is lost", remedy: "Copy it" }] }),
        "Copy it",
    ],
    [
        `An update has stopped before it has restarted ${A}`,
        (s) => (s.of(A).podHash = "previous"),
        "pulumi up --refresh",
    ],
    [
        "The membership job has failed: Job has reached the specified backoff limit",
        (s) => (s.more.jobs = [job("new", 10, "Failed"), job("old", 99, "Complete")]),
        "logs job/new",
    ],
    [
        "Job base cannot start, because its ConfigMap orders-backup-0123456789 was deleted",
        (s) =>
            (s.more.pods = [
                ...s.members.map(({ pod }) => pod),
                ...Object.entries({ base: "Pending", verify: "Running" }).map(([name, phase]) => ({
                    metadata: metadata(`${name}-x`, { "job-name": name }),
                    spec: { volumes: [{ configMap: { name: "orders-backup-0123456789" } }] },
                    status: { phase },
                })),
            ]),
        "delete job base",
    ],
    [
        "The members' certificate ends in 10 days",
        (s) => (s.of(C).report = { certificates: { member: ago(-864_000), authority: ago(-1e8) } }),
        "docs/tls.md",
    ],
    [
        "Migration: old.example has not been followed for 5 min: refused",
        (s) => withFollower(s, { failure: { since: NOW * 1000 - 5 * MINUTE, reason: "refused" } }),
        "the follower continues",
    ],
    [
        "ConfigMap orders-backup has a status that this release of quorum cannot read",
        (s) => withBackup(s, "{"),
        "Use the release",
    ],
])("%s", (what, change, remedy) => {
    const { problems, verdict } = after(change);
    expect(problems).toEqual([{ what, remedy: expect.stringContaining(remedy) as string }]);
    expect(verdict).not.toBe("healthy");
});

test("an alarm of the backups needs a person", () => {
    expect(after((s) => withBackup(s, archive(3 * DAY))).problems).toEqual([
        {
            what: "The newest base backup is 3 days old: take one with quorum backup orders --namespace shop",
        },
    ]);
});

test.each<[string, (scene: Scene) => unknown]>([
    ["an instance of Kine that starts", (s) => serves(s, "kine", ["True", 900], ["False", 20])],
    ["an evicted instance", (s) => serves(s, "kine", ["True", 900], ["False", 900, "Failed"])],
    [
        "an add-on that waits for the restart of a member",
        (s) => {
            s.of(B).hasPod = false;
            serves(s, "kine");
        },
    ],
    [
        "an add-on that an update removes",
        (s) => {
            serves(s, "pooler");
            s.description = {};
        },
    ],
    ["a pod that is being replaced", (s) => (s.of(B).hasPod = false)],
    [
        "a pod that has just begun to wait for a node",
        (s) => pending(s, 5, "unbound immediate PersistentVolumeClaims"),
    ],
    [
        "a container that has just started",
        (s) => {
            s.of(B).stops(STARTED);
            s.of(B).report = { at: ago(20) };
        },
    ],
    [
        "a server that has just started, and does not answer yet",
        (s) => {
            silentServer(s, 3600);
            s.of(B).stops(STARTED);
        },
    ],
    ["a disk that has just begun to grow", (s) => (s.of(B).report = pendingFor(90))],
    ["kills that are 12 minutes apart", (s) => s.of(B).stops(crashed(3, "Error", 20, 720))],
    [
        "a server that has outlived its last run",
        (s) =>
            s
                .of(B)
                .stops({ ...crashed(5, "Error", 70), state: { running: { startedAt: ago(60) } } }),
    ],
    ["one crash", (s) => s.of(B).stops(crashed(1, "Error"))],
    [
        "a lack of memory two hours ago",
        (s) => (s.of(B).container["lastState"] = crashed(1, "OOMKilled", 7200).lastState),
    ],
    ["a copy", (s) => s.of(B).observes({ counts: false, unready: "it copies the data" })],
    [
        "a wait without a remedy",
        (s) => (s.of(B).report = { waiting: { reason: "waits for the cluster to be formed" } }),
    ],
    [
        "a planned member that is not created yet",
        (s) => [
            Object.assign(s.of(C), { replicas: undefined, hasPod: false, report: undefined }),
            (s.record!["quorum.dev/members"] = A),
        ],
    ],
    [
        "a failed job before one that has succeeded",
        (s) => (s.more.jobs = [job("new", 10, "Complete"), job("old", 99, "Failed")]),
    ],
    ["a failed client", (s) => (s.more.jobs = [job("client", 10, "Failed", "client")])],
    ["a sound archive", (s) => withBackup(s, archive(DAY))],
    ["a migration that follows", (s) => withFollower(s, { lag: "2 s" })],
])("no person is needed for %s", (_, change) => expect(after(change).problems).toEqual([]));

test("causes come first, and warnings about the future last", () => {
    const { problems } = after((scene) => {
        const problems = [{ what: `${C} is away`, remedy: "Bring it back" }];
        scene.of(A).report = { problems, disk: { free: 1, size: 20, isFull: false } };
        scene.of(C).replicas = 0;
        scene.services.shift();
    });
    expect(problems.map(({ what }) => what.split(":")[0])).toEqual([
        "Service orders was deleted",
        `StatefulSet ${C} is scaled to 0`,
        `${C} is away`,
        `The disk of ${A} is nearly full`,
    ]);
});

test("a server that does not answer gets no restart, because it may recover from a crash", () => {
    expect(after((s) => silentServer(s, 900)).problems[0]!.remedy).not.toContain("restart");
});
