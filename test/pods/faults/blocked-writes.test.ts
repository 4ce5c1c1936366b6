// A primary that answers its agent, while the application's writes or connections fail or are unsafe. For each cause the status names
// it, and a real client succeeds after the printed remedy. No member restarts, and the primary stays.
import { describe, expect, onTestFinished, test } from "vitest";
import { healthOf, quorum, showsVerdict } from "../../harness/pods/command.js";
import { eventually } from "../../harness/pods/kubernetes.js";
import { mongodbClient } from "../../harness/pods/mongodb-in-sandbox.js";
import { openConnection } from "../../harness/pods/mysql-client.js";
import { carryOut } from "../../harness/pods/remedies.js";
import { unless } from "../../harness/pods/skipped.js";
import { mongodb, mysqlGroup, postgresql } from "../../harness/pods/subjects.js";
import { openTrial } from "../../harness/pods/trial.js";
import { countingHere, type EngineClient } from "../../harness/pods/workload.js";

interface Scene {
    readonly primary: string;
    readonly replicas: readonly string[];
    /** The address of the Service for writes, and the application's password. */
    readonly host: string;
    readonly password: string;
    readonly client: EngineClient;
    readonly replicationPassword: () => Promise<string>;
    /** Runs statements as the administrator. */
    readonly admin: (member: string, ...statements: string[]) => Promise<unknown>;
    readonly inside: (member: string, ...command: string[]) => Promise<unknown>;
}

interface Cause {
    readonly title: string;
    readonly cause: (scene: Scene) => Promise<unknown>;
    /** The answer to "Accepts writes". It is "yes" if other clients can still write. */
    readonly writes: "yes" | "no";
    /** Set if the client notices nothing, because only the safety of its writes suffers. */
    readonly isSilent?: true;
    /** The time limit until the status names the cause, and until it forgets it. Default: 60. */
    readonly seconds?: number;
    /** Parts of the problems. */
    readonly named: readonly string[];
    /** Ends a cause for which the status can only say where to look. */
    readonly end?: (scene: Scene) => Promise<unknown>;
}

const onPrimary =
    (...statements: string[]) =>
    ({ admin, primary }: Scene) =>
        admin(primary, ...statements);

const onReplicas = ({ admin, replicas }: Scene, statement: string) =>
    Promise.all(replicas.map((replica) => admin(replica, statement)));

/** Signals a process of PostgreSQL. `startup` replays the WAL; Patroni would undo `pg_wal_replay_pause()`. */
const signalling = (type: "startup" | "walreceiver", signal: string) =>
    `COPY (SELECT pid FROM pg_stat_activity WHERE backend_type = '${type}') TO PROGRAM 'read pid; kill -${signal} $pid'`;

const ALL_CONNECTIONS: Cause = {
    title: "all connections are in use",
    cause: async ({ client, host }) => {
        const open = () => client.connect(host).catch(() => undefined);
        // Sessions of Quorum come and go, so one refusal does not show that all connections are taken.
        for (let refusals = 0; refusals < 20;) {
            const session = await open();
            if (session) onTestFinished(() => session.close());
            else refusals++;
        }
    },
    writes: "yes",
    named: ["all of max_connections are in use"],
};

/** `clause` precedes the password in the engine's `ALTER USER`. */
const changedPassword = (clause: string): Cause => ({
    title: "the password of replication is changed",
    cause: onPrimary(`ALTER USER replication ${clause} 'another'`),
    writes: "yes",
    isSilent: true,
    seconds: 240,
    named: ["the password of replication was changed"],
    end: async (scene) =>
        onPrimary(`ALTER USER replication ${clause} '${await scene.replicationPassword()}'`)(scene),
});

const MYSQL: readonly Cause[] = [
    ...["read_only", "super_read_only", "offline_mode", "transaction_read_only"].map(
        (variable): Cause => ({
            title: `${variable} is set`,
            cause: onPrimary(`SET GLOBAL ${variable}=ON`),
            writes: "no",
            named: [`because ${variable} is ON`],
        }),
    ),
    {
        title: "the application holds the global read lock",
        cause: async ({ host, password }) => {
            const connection = await openConnection(host, password);
            connection.on("error", () => undefined);
            onTestFinished(() => connection.destroy());
            await connection.query("FLUSH TABLES WITH READ LOCK");
        },
        writes: "no",
        named: ["of app has run FLUSH TABLES WITH READ LOCK"],
    },
    {
        title: "commits are not flushed",
        cause: onPrimary(
            "SET GLOBAL sync_binlog=0",
            "SET PERSIST innodb_flush_log_at_trx_commit=2",
        ),
        writes: "yes",
        isSilent: true,
        named: ["sync_binlog is 0", "innodb_flush_log_at_trx_commit is 2"],
    },
    ALL_CONNECTIONS,
    changedPassword("IDENTIFIED BY"),
    {
        title: "commits wait for a semi-synchronous replica",
        cause: onPrimary(
            "INSTALL PLUGIN rpl_semi_sync_source SONAME 'semisync_source.so'",
            "SET GLOBAL rpl_semi_sync_source_timeout=600000, GLOBAL rpl_semi_sync_source_enabled=ON",
        ),
        writes: "no",
        named: ["no semi-synchronous replica confirms them"],
    },
];

const POSTGRESQL: readonly Cause[] = [
    ...["SYSTEM", "DATABASE app"].map((object): Cause => ({
        title: `ALTER ${object} makes transactions read-only`,
        cause: onPrimary(
            `ALTER ${object} SET default_transaction_read_only=on`,
            "SELECT pg_reload_conf()",
        ),
        writes: "no",
        named: ["default_transaction_read_only is on"],
    })),
    ALL_CONNECTIONS,
    changedPassword("PASSWORD"),
    {
        title: "the postmaster is stopped",
        cause: ({ inside, primary }) =>
            inside(
                primary,
                "bash",
                "-c",
                "kill -STOP $(head -1 /quorum/data/pgdata/postmaster.pid)",
            ),
        writes: "no",
        named: ["starts no new sessions"],
    },
    {
        title: "commits wait for the replay",
        cause: async (scene) => {
            await scene.admin(scene.primary, "ALTER ROLE app SET synchronous_commit=remote_apply");
            await onReplicas(scene, signalling("startup", "STOP"));
        },
        writes: "yes",
        named: ["its replicas do not confirm them"],
        end: (scene) => onReplicas(scene, signalling("startup", "CONT")),
    },
    ...["synchronous_standby_names", "synchronous_commit"].map((setting): Cause => ({
        title: `ALTER SYSTEM turns ${setting} off`,
        cause: onPrimary(
            `ALTER SYSTEM SET ${setting}='${setting.endsWith("names") ? "" : "off"}'`,
            "SELECT pg_reload_conf()",
        ),
        writes: "yes",
        isSilent: true,
        named: [`ALTER SYSTEM has set ${setting}`],
    })),
    ...[
        ["--set", "synchronous_mode"],
        ["--pg", "fsync"],
    ].map(([option, setting]): Cause => ({
        title: `patronictl turns ${setting!} off`,
        cause: ({ inside, primary }) =>
            inside(
                primary,
                "patronictl",
                "--config-file",
                "/run/quorum/patroni",
                "edit-config",
                "--force",
                option!,
                `${setting!}=off`,
            ),
        writes: "yes",
        isSilent: true,
        named: [`--force ${option!} ${setting!}=`],
    })),
    {
        title: "a replica's WAL receiver hangs",
        cause: ({ admin, replicas }) => admin(replicas[0]!, signalling("walreceiver", "STOP")),
        writes: "yes",
        isSilent: true,
        named: ["2 of 3 members count", "its WAL receiver hangs"],
        end: (scene) => onReplicas(scene, signalling("walreceiver", "CONT")),
    },
];

const MONGODB: readonly Cause[] = [
    {
        title: "the primary is locked twice",
        cause: onPrimary("db.fsyncLock()", "db.fsyncLock()"),
        writes: "no",
        named: ["takes no writes, because fsyncLock"],
    },
    {
        title: "both secondaries are locked",
        cause: (scene) => onReplicas(scene, "db.fsyncLock()"),
        writes: "no",
        named: [
            "1 of 3 members counts",
            "no majority confirms them",
            "confirms no writes, because fsyncLock",
        ],
    },
    {
        title: "writes need all members by default",
        cause: onPrimary(
            "db.adminCommand({ setDefaultRWConcern: 1, defaultWriteConcern: { w: 3 } })",
        ),
        writes: "yes",
        isSilent: true,
        named: ["the default write concern is w: 3", "writes need all 3 members"],
    },
    {
        title: "no secondary can be elected",
        cause: onPrimary(
            "c = rs.conf(); c.members.filter(m => m.host != db.hello().me).forEach(m => m.priority = 0); rs.reconfig(c)",
        ),
        writes: "yes",
        isSilent: true,
        named: ["the priority 0", "only a person replaces a lost primary"],
    },
    {
        title: "the writes of users are blocked",
        cause: onPrimary("db.adminCommand({ setUserWriteBlockMode: 1, global: true })"),
        writes: "no",
        named: ["setUserWriteBlockMode has blocked them"],
    },
];

const SUBJECTS = [
    { ...postgresql, causes: POSTGRESQL, flag: "--command" },
    { ...mysqlGroup, causes: MYSQL, flag: "--execute" },
    {
        ...mongodb,
        causes: MONGODB,
        flag: "--eval",
        client: mongodbClient(`blocked-${mongodb.cluster}`),
    },
];

for (const subject of SUBJECTS) {
    describe(subject.title, unless(subject.lack), () => {
        const { engine, image, container, config, flag } = subject;
        const trial = openTrial({
            cluster: `blocked-${subject.cluster}`,
            container,
            images: [engine],
            config: { engine, image, ...config },
        });
        const { name, namespace } = trial;
        const healthy = () => showsVerdict(namespace, "healthy", 60);
        const members = async () =>
            (await healthOf(namespace)).members.map(({ name, role, restarts }) => ({
                name,
                role,
                restarts,
            }));

        async function newScene(): Promise<Scene> {
            const all = await members();
            const [primary, ...replicas] = ["primary", "replica"].flatMap((role) =>
                all.filter((each) => each.role === role).map((each) => each.name),
            );
            const password = await namespace.secret(`${name}-credentials`, "app-password");
            const inside = (member: string, ...command: string[]) =>
                trial.inside(member, ...command);
            const admin = async (member: string, ...statements: string[]) => {
                for (const each of statements) await trial.admin(member, flag, each);
            };
            const [host, client] = [await namespace.serviceIp(name), subject.client(password)];
            return {
                primary: primary!,
                replicas,
                host,
                password,
                client,
                admin,
                inside,
                replicationPassword: () =>
                    namespace.secret(`${name}-credentials`, "replication-password"),
            };
        }

        test("a new cluster is healthy", async () => {
            await trial.up();
            await healthy();
            const { client, host } = await newScene();
            await client.prepare(host);
        });

        test.each(subject.causes)(
            "the status names the cause and a remedy when $title",
            async ({ cause, writes, isSilent, seconds = 60, named, end }) => {
                await healthy();
                const [scene, before] = [await newScene(), await members()];
                const write = () => countingHere(scene.client).write(scene.host, 1);
                await write();
                const expectEffect = () => (isSilent ? write() : expect(write()).rejects.toThrow());
                await cause(scene);
                await expectEffect();
                await eventually("the cause in the status", seconds, async () => {
                    const status = JSON.stringify(await healthOf(namespace));
                    if (!named.every((part) => status.includes(part))) throw new Error(status);
                    return true;
                });
                const { stdout, exitCode } = await quorum(["status", name]);
                console.log(stdout.split("\n\n")[0]);
                expect(stdout).toMatch(new RegExp(`^Accepts writes +${writes}`));
                expect(exitCode).toBe(writes === "no" ? 2 : 1);
                await expectEffect();
                // Members notice their causes at different times.
                const done = new Set<string>();
                await eventually("a healthy status after the remedies", seconds, async () => {
                    const { problems, verdict } = await healthOf(namespace);
                    for (const { what, remedy } of problems.filter(({ what }) => !done.has(what))) {
                        done.add(what);
                        await carryOut(remedy);
                    }
                    if (verdict !== "healthy") await end?.(scene);
                    return verdict === "healthy";
                });
                await write();
                expect(await members()).toEqual(before);
            },
        );
    });
}
