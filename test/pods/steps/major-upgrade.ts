// Steps for PostgreSQL's major upgrade, on a cluster of 17 with a shop's schema. A step that ends with 18 gives its cluster up.
import { expect } from "vitest";
import { imageFor } from "../../../sandbox/index.js";
import { NO_MICROMAMBA } from "../../harness/lacks.js";
import { type Database, WITH_BACKUP } from "../../harness/pods/backup.js";
import { status } from "../../harness/pods/command.js";
import type { Features, Journey, Step } from "../../harness/pods/journey.js";
import { eventually } from "../../harness/pods/kubernetes.js";
import {
    fillShop,
    findsByIndex,
    inApp,
    NEW,
    OLD,
    recordIn,
    SHOP_OWNERS,
    shopOn,
    versionOn,
} from "../../harness/pods/major-upgrade.js";
import { succeeded } from "../../harness/pods/stack.js";
import { postgresql } from "../../harness/pods/subjects.js";
import { sleep } from "../../harness/pods/workload.js";
import { databaseOf, momentOf, restoreOf, withCopy } from "./backup.js";
import { podsOf } from "./users.js";

export const ofVersion17 = { ...postgresql, cluster: "major", lack: NO_MICROMAMBA };

export const UPGRADED_FEATURES: Features = {
    images: ["backup", "pooler"],
    config: {
        ...OLD,
        ...WITH_BACKUP,
        addons: ["backup", "pooler"],
        pooler: { image: imageFor("pooler") },
        settings: { shared_preload_libraries: "pg_stat_statements", work_mem: "5MB" },
    },
};

const NEWER = { ...NEW, allowChanges: [SHOP_OWNERS] };

/** Loads the shop, unless an earlier step has. Resolves to its content. */
async function shopOf(journey: Journey): Promise<string[]> {
    const database = databaseOf(journey);
    const isEmpty = (await inApp(database, "SELECT to_regclass('ballast') IS NULL")) === "t";
    if (isEmpty) await fillShop(database, 5);
    const shop = await shopOn(database);
    expect(shop.length).toBeGreaterThan(15);
    return shop;
}

async function expectShop(database: Database, shop: readonly string[]): Promise<void> {
    for (const member of (await database.namespace.members()).keys()) {
        expect(await versionOn(database, member)).toBe("18");
        expect(await shopOn(database, member)).toEqual(shop);
        expect(await findsByIndex(database, member)).toBe(true);
    }
}

export const refusedUpgrades: Step = {
    title: "an extension, a replication origin and a view that 18 cannot have are refused by their names",
    isCalm: true,
    run: async (journey) => {
        const [database, pods] = [databaseOf(journey), await podsOf(journey)];
        const refusal = async (obstacle: string, remedy: string) => {
            await inApp(database, obstacle);
            const { exitCode, output } = await journey.attempt(NEWER);
            expect(exitCode, output).not.toBe(0);
            await inApp(database, remedy);
            return output;
        };
        await journey.acceptsWrites();
        const first = await refusal(
            "CREATE EXTENSION vector; SELECT pg_replication_origin_create('own')",
            "DROP EXTENSION vector; SELECT pg_replication_origin_drop('own')",
        );
        expect(first).toMatch(
            /REFUSED: .*18 lacks extensions of database app: vector.*lacks libraries: vector.*replication origins: own/,
        );
        expect((await journey.acceptsWrites()).failures).toEqual([]);
        expect(await podsOf(journey)).toEqual(pods);
        const second = await refusal(
            "CREATE VIEW wal_writes AS SELECT wal_write FROM pg_stat_wal",
            "DROP VIEW wal_writes",
        );
        expect(second).toMatch(
            /REFUSED: .*column "wal_write" does not exist.*wal_writes.*still that of 17/,
        );
        expect(await versionOn(database)).toBe("17");
        // The members have the new image, and run 17 from a copy of the old one's files.
        const mounts = await journey.inside(await journey.leader(), "cat", "/proc/mounts");
        expect(mounts).toContain(" /usr/lib/postgresql/17 ");
        // The version can be set back.
        succeeded(await journey.preview({}));
    },
};

const NOW = ["--grace-period=0", "--force"];

async function killPod({ namespace }: Journey, member: string): Promise<void> {
    await namespace.killFromOutside(member, "postgresql");
    await namespace.kubectl("delete", "pod", `${member}-0`, ...NOW);
}

const JOBS = "app.kubernetes.io/component in (major-upgrade, after-upgrade)";

/** How each victim is killed. The stack kills the CLI itself. */
export const KILLS = {
    primary: killPod,
    replica: async (journey, primary) => {
        const members = [...(await journey.namespace.members()).keys()];
        await killPod(
            journey,
            members.find((each) => each !== primary)!,
        );
    },
    agent: ({ namespace }, primary) => namespace.inside(primary, "agent", "sh", "-c", "kill 1"),
    job: ({ namespace }) => namespace.kubectl("delete", "pods", "-l", JOBS, ...NOW),
    CLI: () => Promise.resolve(),
} satisfies Record<string, (journey: Journey, primary: string) => Promise<unknown>>;

/** The steps of an upgrade, with the seconds that each one takes. The last one lasts until the update ends. */
export const SECONDS = { check: 10, stop: 3, convert: 8, link: 4, committed: 25 };
const STEPS = [...Object.keys(SECONDS), "done", "failed"];

export interface Kill {
    readonly victim: keyof typeof KILLS;
    readonly step: keyof typeof SECONDS;
    /** The time from the beginning of that step, in seconds. */
    readonly delay: number;
}

/** Starts the upgrade, kills something in it, and runs the update again. */
async function upgradeWith(journey: Journey, { victim, step, delay }: Kill): Promise<void> {
    const upgrade = async () => (await recordIn(databaseOf(journey))).upgrade;
    const earlier = (await upgrade())?.attempt;
    const kill = async () => {
        await eventually(`the step ${step}`, 300, async () => {
            const now = await upgrade();
            return now?.attempt !== earlier && STEPS.indexOf(now!.step) >= STEPS.indexOf(step);
        });
        await sleep(delay * 1000);
        const { step: reached, primary } = (await upgrade())!;
        console.log(`the ${victim} is killed in step ${reached}`);
        await KILLS[victim](journey, primary);
        return true;
    };
    if (victim === "CLI") await journey.killed(NEWER, kill);
    else await Promise.all([journey.attempt(NEWER), kill()]);
    await journey.up(NEWER);
    await journey.ready();
}

async function expectSettings(journey: Journey): Promise<void> {
    const { name, namespace, subject } = journey;
    const database = databaseOf(journey);
    const questions = `SHOW work_mem;
        SELECT count(*) FROM pg_available_extensions WHERE installed_version <> default_version;
        SELECT count(*) > 0 FROM pg_stats WHERE tablename = 'ballast';
        SELECT count(DISTINCT statistics_name) FROM pg_stats_ext;
        SELECT count(*) > 0 FROM pg_stat_statements`;
    expect((await inApp(database, questions)).split("\n")).toEqual(["8MB", "0", "t", "2", "t"]);
    expect(await database.asSuperuser((await journey.followers())[0]!, "SHOW work_mem")).toBe(
        "5MB",
    );
    for (const member of (await namespace.members()).keys())
        expect(await journey.inside(member, "ls", "/quorum/data")).not.toContain("upgrade");
    const client = subject.client(await journey.password());
    await (await client.connect(await namespace.serviceIp(`${name}-pooler`))).close();
    await expect
        .poll(() => status(namespace), { timeout: 60_000, interval: 3000 })
        .toMatch(/^Needs a person +no/m);
    succeeded(await journey.preview({}, "--expect-no-changes"));
}

/** A replica was upgraded by links, and not by pg_upgrade. */
async function expectSoundReplica(journey: Journey): Promise<void> {
    const leader = await journey.leader();
    await journey.namespace.deletePod(leader);
    await eventually("another primary", 120, async () => (await journey.leader()) !== leader);
    await journey.acceptsWrites();
    const options = ["--host=/run/postgresql", "--install-missing", "--heapallindexed", "app"];
    await journey.inside(await journey.leader(), "pg_amcheck", ...options);
    await journey.ready();
}

/** `restore` is the time to which the archive is restored at the end, when the cluster is lost: before or after the upgrade. */
export const killedUpgrade = (kill: Kill, restore: "before" | "after"): Step => ({
    title: `an upgrade whose ${kill.victim} is killed ${kill.delay} s into step ${kill.step} loses nothing, and a time ${restore} it is restored in 18`,
    run: async (journey) => {
        const [database, shop] = [databaseOf(journey), await shopOf(journey)];
        const before = await momentOf(journey);
        await database.archived(300);
        await upgradeWith(journey, kill);
        await journey.check();
        await expectShop(database, shop);
        await expectSettings(journey);
        await database.archived(300);
        const moment = { before, after: await momentOf(journey) }[restore];
        await expectSoundReplica(journey);
        await journey.check();
        await database.archived(300);

        await journey.giveUp();
        await journey.namespace.removeMembers();
        await journey.namespace.remove();
        const config = { ...restoreOf(journey, moment), allowChanges: [SHOP_OWNERS] };
        await withCopy(journey, config, moment, (copy) => expectShop(copy, shop));
    },
});
