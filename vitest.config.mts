import { defineConfig } from "vitest/config";

/** Tests of Quorum, and of the lab that they need. */
const both = (kind: string) => [`test/${kind}/**/*.test.ts`, `sandbox/test/${kind}/**/*.test.ts`];

/** The files of a project that share the sandbox run one after another. */
const ONE_AT_A_TIME = { maxWorkers: 1 };

/** Tests on simulators, for databases whose own images are not available where the tests run. */
const SIMULATED = ["cockroachdb", "kaiwudb", "yugabytedb"].map(
    (engine) => `test/cluster/${engine}*.test.ts`,
);

/** All tests of the real engines, tests of manual changes, and the example service. */
const ENGINES = [
    "mysql-group",
    "mysql-async",
    "mysql-per-zone",
    "mysql-old-logs",
    "mysql-agent",
    "postgresql",
    "postgresql-pooler",
    "postgresql-lost-slot",
    "mongodb*",
    "kine-postgresql",
    "rogue-server",
    "habits",
    "earlier-program",
    "tenants",
].map((name) => `test/cluster/${name}.test.ts`);

/** A database is removed and adopted: once on one engine in `cluster`, and twenty times on each of these engines in `engines`. */
const ADOPTION = {
    file: "test/cluster/adoption.test.ts",
    often: {
        QUORUM_ADOPTED: "postgresql,mysql-group,mysql-async,mongodb",
        QUORUM_ADOPTIONS: "20",
        QUORUM_LOST_STATES: "1",
        QUORUM_POWER_CUTS: "5",
    },
};

/** Every account gets a new password: on one engine in `cluster`, and on all three in `engines`. */
const ROTATION = {
    file: "test/cluster/rotation.test.ts",
    all: { QUORUM_ROTATED: "new-group,new-async,new-pgsql" },
};

/** Backup and restore: one way through on one engine in `cluster`, and everything on all three in `backup`. */
const BACKUP = {
    file: "test/cluster/backup.test.ts",
    more: ["test/cluster/backup-{outages,origins,dumps}.test.ts"],
    all: {
        QUORUM_BACKED_UP: process.env["QUORUM_BACKED_UP"] ?? "postgresql,mysql-group,mysql-async",
    },
};

/** The project `backup` runs these files with their long lists. */
const SERVERS = "test/servers/**/*.test.ts";

/** Zones lose power, which affects all clusters. */
const TORTURE = ["test/cluster/torture.test.ts"];

/** Faults that last for seconds, several times each; and changes of the machines and disks under the members. */
const FAULTS = [
    "test/cluster/*-faults.test.ts",
    "test/cluster/killed-update.test.ts",
    "test/cluster/gke-machines.test.ts",
    "test/cluster/verify-gke.test.ts",
    "sandbox/test/cluster/{gce-disks,power}.test.ts",
];

/** Whole runs of `make verify`, one for each engine. */
const VERIFY = ["test/cluster/verify.test.ts"];

/**
 * A first database on clusters as people have them. Each needs another form of the sandbox. `laptop` tests one of them, and `shapes` all.
 */
const SHAPES = ["test/cluster/shapes.test.ts"];

/** On the sandbox in the form of Google's machines. It must restart to take another form. */
const CLOUD = ["sandbox/test/cluster/{cloud-names,pools}.test.ts", "test/cluster/gke.test.ts"];

/** On three Kubernetes clusters side by side. */
const SIDE_BY_SIDE = [
    "sandbox/test/cluster/side-by-side.test.ts",
    "test/cluster/cluster-per-zone.test.ts",
];

/** Without this, Debian's bash takes an outermost shell whose input is a socket for one that rshd started, and reads bashrc. */
const RSHD = { SHLVL: "1" };

/** One project for each kind of test, so that a quick selection can run alone. */
export default defineConfig({
    test: {
        // By default vitest leaves one processor free, which is half of two. This limit holds for all projects together. Projects with a
        // limit of their own still run one file at a time.
        maxWorkers: "100%",
        projects: [
            {
                test: {
                    name: "unit",
                    include: both("unit"),
                    // Other work may run on the machine, too.
                    testTimeout: 90_000,
                    env: RSHD,
                },
            },
            {
                // The scripts of the pods as local processes. There are hundreds of them, on a machine with other work.
                test: {
                    name: "scripts",
                    include: ["test/scripts/**/*.test.ts"],
                    // Real shells with waits of seconds: a busy machine can delay one of them past its moment.
                    retry: 1,
                    testTimeout: 90_000,
                    env: RSHD,
                },
            },
            {
                // The packed package in other programs, with the real CLI and a real API server.
                test: {
                    name: "library",
                    include: ["test/library/**/*.test.ts"],
                    globalSetup: "test/library/setup.ts",
                    testTimeout: 900_000,
                    hookTimeout: 180_000,
                },
            },
            {
                test: {
                    name: "program",
                    include: both("program"),
                    // Others have priority (test/run.ts).
                    testTimeout: 900_000,
                    hookTimeout: 900_000,
                },
            },
            {
                // Every key of platform gke, where `program` tests one of each kind; and many more random changes.
                test: {
                    name: "keys",
                    include: ["test/program/{keys,any-change}.test.ts"],
                    env: { QUORUM_KEYS: "all", QUORUM_CHANGES: "400" },
                    testTimeout: 900_000,
                    hookTimeout: 180_000,
                },
            },
            {
                test: {
                    name: "stand-ins",
                    include: both("stand-ins"),
                    // It shares the machine with `unit`.
                    testTimeout: 900_000,
                    hookTimeout: 900_000,
                },
            },
            {
                // The backup program with real servers, without Kubernetes.
                test: {
                    name: "servers",
                    include: [SERVERS],
                    testTimeout: 600_000,
                    hookTimeout: 900_000,
                },
            },
            {
                test: {
                    name: "sandbox",
                    include: ["sandbox/test/cluster/**/*.test.ts"],
                    exclude: [...CLOUD, ...SIDE_BY_SIDE, ...FAULTS],
                    testTimeout: 300_000,
                    hookTimeout: 600_000,
                    ...ONE_AT_A_TIME,
                },
            },
            {
                // Two files at a time, each on nodes of its own (test/cluster/stack.ts).
                test: {
                    name: "cluster",
                    include: ["test/cluster/**/*.test.ts"],
                    exclude: [
                        ...SIMULATED,
                        ...ENGINES,
                        ...BACKUP.more,
                        ...FAULTS,
                        ...TORTURE,
                        ...VERIFY,
                        ...SHAPES,
                        ...CLOUD,
                        ...SIDE_BY_SIDE,
                    ],
                    globalSetup: "test/cluster/sandbox.ts",
                    testTimeout: 900_000,
                    hookTimeout: 900_000,
                },
            },
            {
                test: {
                    name: "torture",
                    include: TORTURE,
                    testTimeout: 900_000,
                    hookTimeout: 900_000,
                    ...ONE_AT_A_TIME,
                },
            },
            {
                test: {
                    name: "laptop",
                    include: SHAPES,
                    testTimeout: 900_000,
                    hookTimeout: 900_000,
                    ...ONE_AT_A_TIME,
                },
            },
            {
                test: {
                    name: "shapes",
                    include: SHAPES,
                    env: { QUORUM_SHAPES: "all" },
                    testTimeout: 900_000,
                    hookTimeout: 900_000,
                    ...ONE_AT_A_TIME,
                },
            },
            {
                test: {
                    name: "cloud",
                    include: CLOUD,
                    testTimeout: 900_000,
                    hookTimeout: 900_000,
                    ...ONE_AT_A_TIME,
                },
            },
            {
                test: {
                    name: "side-by-side",
                    include: SIDE_BY_SIDE,
                    testTimeout: 900_000,
                    hookTimeout: 900_000,
                    ...ONE_AT_A_TIME,
                },
            },
            {
                test: {
                    name: "engines",
                    include: [...ENGINES, ADOPTION.file, ROTATION.file],
                    env: { ...ADOPTION.often, ...ROTATION.all },
                    testTimeout: 900_000,
                    hookTimeout: 900_000,
                    ...ONE_AT_A_TIME,
                },
            },
            {
                test: {
                    name: "backup",
                    include: [SERVERS, BACKUP.file, ...BACKUP.more],
                    env: { ...BACKUP.all, QUORUM_LONG: "1" },
                    testTimeout: 1_800_000,
                    hookTimeout: 900_000,
                    ...ONE_AT_A_TIME,
                },
            },
            {
                test: {
                    name: "faults",
                    include: FAULTS,
                    testTimeout: 1_800_000,
                    hookTimeout: 900_000,
                    ...ONE_AT_A_TIME,
                },
            },
            {
                test: {
                    name: "verify",
                    include: VERIFY,
                    testTimeout: 2 * 3_600_000,
                    hookTimeout: 900_000,
                    ...ONE_AT_A_TIME,
                },
            },
            {
                test: {
                    name: "simulators",
                    include: SIMULATED,
                    testTimeout: 900_000,
                    hookTimeout: 900_000,
                    ...ONE_AT_A_TIME,
                },
            },
        ],
    },
});
