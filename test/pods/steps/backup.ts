// Steps for the archive, with a real S3 server, and for clusters that start from an archive or from a running cluster. test/servers/backup
// damages archives, and the simulation has the receiver's outages.
import { expect } from "vitest";
import { ARCHIVE_SLOT } from "../../../components/engines/postgresql/pod/backup/slot.js";
import {
    SANDBOX_STORE,
    startObjectStore,
    stopObjectStore,
    storeKeys,
} from "../../../sandbox/index.js";
import { Database } from "../../harness/pods/backup.js";
import { status } from "../../harness/pods/command.js";
import type { Journey, Step } from "../../harness/pods/journey.js";
import { eventually } from "../../harness/pods/kubernetes.js";
import { isAllowed, runAs } from "../../harness/pods/logins.js";
import { mongodbClient } from "../../harness/pods/mongodb-in-sandbox.js";
import { type Config, OTHER_STORAGE, succeeded } from "../../harness/pods/stack.js";
import { countingHere, differenceOf, sleep } from "../../harness/pods/workload.js";
import { loginOf, readOf } from "./users.js";

export const databaseOf = ({ subject, name, stack }: Journey): Database =>
    new Database(subject, name, stack);

/** Waits until the archive reaches the present, and checks that it has had no gap since the cluster was formed. */
async function expectNoGap(journey: Journey): Promise<void> {
    await databaseOf(journey).archived(180);
    const { ranges, lastGap } = (await databaseOf(journey).status()).receiver!;
    expect({ ranges: ranges.length, lastGap }).toEqual({ ranges: 1, lastGap: undefined });
}

/** A time between two writes. */
export interface Moment {
    readonly time: string;
    /** The writes that were acknowledged before it. */
    readonly ids: readonly number[];
    /** Every write with a higher id was sent after it. */
    readonly lastId: number;
}

/** Resolves when the writer has written both before and after the moment. */
export async function momentOf(journey: Journey): Promise<Moment> {
    await journey.acceptsWrites();
    const ids = [...journey.acknowledged];
    await sleep(10);
    // As PostgreSQL prints it.
    const time = new Date().toISOString().replace("T", " ").replace("Z", "+00");
    await sleep(100);
    const lastId = (await journey.acceptsWrites()).ids.at(-1)!;
    await journey.acceptsWrites();
    return { time, ids, lastId };
}

/** Forms a second cluster with one member, which must have the writes until that moment. Then runs `check`, and removes the cluster. */
export async function withCopy(
    { subject, name }: Journey,
    config: Config,
    { ids, lastId }: Omit<Moment, "time">,
    check: (copy: Database, output: string) => Promise<unknown>,
): Promise<void> {
    const copy = await Database.open(subject, `${name}-copy`);
    try {
        const result = await copy.up({ replicas: 1, storage: OTHER_STORAGE, ...config });
        succeeded(result);
        const client = subject.engine === "mongodb" ? mongodbClient(copy.name) : subject.client;
        const host = await copy.namespace.serviceIp(copy.name);
        const rows = await countingHere(client(await copy.password())).ids(host);
        expect(differenceOf(rows, ids)).toEqual({ lost: [], doubled: [] });
        expect(rows.filter((id) => id > lastId)).toEqual([]);
        await check(copy, result.output);
    } finally {
        await copy.lose();
    }
}

/** The configuration of a restore from the journey's archive. */
export const restoreOf = ({ name }: Journey, { time }: Moment): Config => ({
    origin: { archive: name, store: SANDBOX_STORE, time },
});

export const wholeArchive: Step = {
    title: "the archive has no gap, and the store's keys are in no object, argument, log or container of the database",
    isCalm: true,
    run: async (journey) => {
        const { namespace, name, subject } = journey;
        await expectNoGap(journey);
        expect(await status(namespace)).toMatch(
            /^Encryption +none by Quorum\n.*\nRecovery window +20.*\nLast base backup +20.*iB\n/m,
        );
        const receiver = `deployment/${name}-backup-receiver`;
        const seen = await Promise.all([
            namespace.kubectl("get", "all,configmaps", "--output=json"),
            namespace.kubectl("logs", receiver, "--all-containers"),
            namespace.kubectl(
                ...["exec", receiver, "--container", subject.container, "--", "bash", "-c"],
                "cat /proc/[0-9]*/{cmdline,environ}; find /quorum/run /var/run/secrets -type f -exec cat {} +; true",
            ),
        ]);
        expect(seen).not.toContain("");
        expect(seen.join()).not.toContain(storeKeys().AWS_SECRET_ACCESS_KEY);
        // With the account's token, a container could read the Secret.
        expect(seen[2]).not.toMatch(/eyJ[\w-]+\.eyJ/);
    },
};

export const storeAway: Step = {
    title: "a store that is away for 20 s raises an alarm, fails no write, and makes no gap",
    run: async (journey) => {
        const hasAlarm = async () =>
            /: The log has not been archived .*refused/.test(await status(journey.namespace));
        await journey.acceptsWrites();
        await stopObjectStore();
        await Promise.all([sleep(20_000), eventually("an alarm", 60, hasAlarm)]).finally(() =>
            startObjectStore(),
        );
        await expectNoGap(journey);
        expect(await hasAlarm()).toBe(false);
        expect((await journey.acceptsWrites()).failures).toEqual([]);
    },
};

/** More than the 128 MB of WAL that a server keeps without a slot. */
const SEGMENTS = 12;

/** The gap stays in the archive, so this step must come after those that expect none. */
export const lostArchiveSlot: Step = {
    title: "the archive's slot loses its WAL: the gap is reported, the agents recreate the slot, and the archive goes on",
    isCalm: true,
    run: async (journey) => {
        const [database, leader] = [databaseOf(journey), await journey.leader()];
        const sql = (member: string, ...statements: string[]) =>
            journey.admin(member, "-qAt", ...statements.flatMap((each) => ["-c", each]));
        const hasSlot = async (member: string, condition: string) =>
            (await sql(
                member,
                `SELECT EXISTS (SELECT FROM pg_replication_slots WHERE ${condition})`,
            )) === "t";
        const receiver = async () => (await database.status()).receiver!;
        const own = `slot_name = '${ARCHIVE_SLOT}'`;

        await database.archived(180);
        await stopObjectStore();
        try {
            await eventually(
                "the receiver to fail",
                90,
                async () => (await receiver()).failure !== undefined,
            );
            const segment = "SELECT pg_logical_emit_message(false, '', ''), pg_switch_wal()";
            await sql(leader, ...Array<string>(SEGMENTS).fill(segment));
            // The limit applies to the replicas' slots too.
            const isBehind = "active AND pg_current_wal_lsn() - restart_lsn > 64 * 2 ^ 20";
            await eventually(
                "the replicas to catch up",
                60,
                async () => !(await hasSlot(leader, isBehind)),
            );
            const kept = await sql(
                leader,
                `SELECT restart_lsn FROM pg_replication_slots WHERE ${own}`,
            );
            await sql(
                leader,
                "ALTER SYSTEM SET max_slot_wal_keep_size = '96MB'",
                "SELECT pg_reload_conf()",
            );
            await eventually("the slot to lose its WAL", 60, async () => {
                await sql(leader, "CHECKPOINT");
                // The agent may have replaced the lost slot already.
                return !(await hasSlot(leader, `${own} AND restart_lsn = '${kept}'`));
            });
            await sql(
                leader,
                "ALTER SYSTEM RESET max_slot_wal_keep_size",
                "SELECT pg_reload_conf()",
            );
        } finally {
            await startObjectStore();
        }

        await eventually(
            "the gap to be reported",
            90,
            async () => (await receiver()).lastGap !== undefined,
        );
        await database.archived(300);
        expect(await status(journey.namespace)).toMatch(
            /^Recovery window .*\n {2}gap, then .*\nLast gap .*not archived yet$/m,
        );
        for (const member of [leader, ...(await journey.followers())]) {
            await eventually(`${member} to have the slot again`, 60, () =>
                hasSlot(member, `${own} AND wal_status <> 'lost'`),
            );
        }
    },
};

export const verified: Step = {
    title: "a verification restores a random time, and the status shows it",
    isCalm: true,
    run: async (journey) => {
        const said = await databaseOf(journey).command("verifyNow");
        expect(await status(journey.namespace), said).toMatch(
            /^Last verification +20.*restored to 20\S+ and checked in \d+ s$/m,
        );
    },
};

export const baseFromSecondary: Step = {
    title: "a base backup comes from the secondary that has caught up",
    isCalm: true,
    run: async (journey) => {
        const [behind, current] = await journey.followers();
        // A locked member applies no more writes.
        await journey.admin(behind!, "--eval", "db.fsyncLock()");
        try {
            await journey.acceptsWrites();
            await databaseOf(journey).archived();
            const said = await databaseOf(journey).command("backupNow");
            expect(said).toContain(`copy the data of ${current!}`);
        } finally {
            await journey.admin(behind!, "--eval", "db.fsyncUnlock()");
        }
    },
};

/** For each engine: settings of the restored cluster, and a question to its member with the answer. */
const RESTORED: Readonly<Record<string, { settings?: Config; ask: string; answer: string }>> = {
    postgresql: { settings: { work_mem: "5MB" }, ask: "SHOW work_mem", answer: "5MB" },
    mysql: {
        ask: "SELECT COUNT(*) FROM performance_schema.replication_connection_configuration WHERE host LIKE '%.svc%' AND host NOT LIKE '%-copy%'",
        answer: "0",
    },
    mongodb: {
        settings: {
            "operationProfiling.slowOpThresholdMs": 250,
            "setParameter.ttlMonitorEnabled": false,
        },
        ask: "[db.getProfilingStatus().slowms, db.adminCommand({ getParameter: 1, ttlMonitorEnabled: 1 }).ttlMonitorEnabled].join()",
        answer: "250,false",
    },
};

export const restored: Step = {
    title: "a restore to a time has exactly the rows of that time, with its own passwords, users and backups",
    isCalm: true,
    run: async (journey) => {
        const { settings, ask, answer } = RESTORED[journey.subject.engine]!;
        const moment = await momentOf(journey);
        await databaseOf(journey).archived();
        const config = {
            ...restoreOf(journey, moment),
            settings,
            addons: ["backup"],
            // The journey's own backups use the nodes' disks.
            backup: { store: SANDBOX_STORE, scratch: { className: "sandbox-disk", size: "1Gi" } },
            databases: { billing: {} },
            users: { reports: { access: { app: "read" } } },
            ...(journey.subject.engine === "mysql" && { allowChanges: ["trust:users"] }),
        };
        await withCopy(journey, config, moment, async (copy, output) => {
            expect(output).toContain("every write that the log has until");
            expect(output).toMatch(/These are locked: .*billing/);
            for (const user of ["app", "reports"]) {
                const own = await loginOf(copy, user);
                const old = { ...own, password: (await loginOf(journey, user)).password };
                expect(await runAs(own, "app", readOf(own))).toHaveLength(1);
                expect(await isAllowed(runAs(old, "app", readOf(own)))).toBe(false);
            }
            expect(await copy.asSuperuser(`${copy.name}-a-0`, ask)).toBe(answer);
            await copy.archived();
            await eventually("the scratch disk to be deleted", 120, async () =>
                (await copy.namespace.names("persistentvolumeclaims")).every(
                    (name) => !name.includes("-base-"),
                ),
            );
            // A member must not keep the limits of the private server that has restored its data.
            expect(await status(copy.namespace)).not.toMatch(/^Needs a person +yes/m);
        });
    },
};

export const copied: Step = {
    title: "a copy of a cluster under load comes from a replica, fails no write, and keeps no access",
    run: async (journey) => {
        const { name, namespace } = journey;
        const consent = `reader.quorum.dev/${name}-copy=true`;
        await namespace.kubectl("annotate", "secret", `${name}-credentials`, consent);
        await journey.acceptsWrites();
        const written = { ids: [...journey.acknowledged], lastId: Infinity };
        await withCopy(journey, { origin: { cluster: name } }, written, async (copy) => {
            const job = ["--selector=quorum.dev/task=origin", "--tail=-1"];
            const log = await copy.namespace.kubectl("logs", ...job);
            expect(await journey.followers()).toContain(/copy the data of ([\w-]+)/.exec(log)?.[1]);
            const own = `app.kubernetes.io/instance=${copy.name}`;
            expect(await namespace.names("rolebindings", own)).toEqual([]);
            succeeded(await copy.up());
            const origin = "app.kubernetes.io/component=origin";
            expect(await copy.namespace.names("jobs", origin)).toEqual([]);
        });
        expect((await journey.acceptsWrites()).failures).toEqual([]);
    },
};
