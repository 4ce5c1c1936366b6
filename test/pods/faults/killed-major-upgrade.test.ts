// PostgreSQL's major upgrade on real pods, killed at random moments under writes and with backups. QUORUM_UPGRADE_KILLS sets the
// number of rounds, QUORUM_UPGRADE_VICTIMS what is killed, and QUORUM_UPGRADE_MEGABYTES the size of the data.
import { randomInt } from "node:crypto";
import { afterAll, beforeAll, expect } from "vitest";
import { ensureSandbox } from "../../../sandbox/index.js";
import { type Database, WITH_BACKUP, Writers } from "../../harness/pods/backup.js";
import { eventually } from "../../harness/pods/kubernetes.js";
import {
    findsByIndex,
    longestGap,
    OLD_IN_NEW_IMAGE,
    openShop,
    recordIn,
    shopOn,
    versionOn,
} from "../../harness/pods/major-upgrade.js";
import { testUnless } from "../../harness/pods/skipped.js";
import { succeeded } from "../../harness/pods/stack.js";
import { postgresql } from "../../harness/pods/subjects.js";
import { sleep } from "../../harness/pods/workload.js";
import { NO_MICROMAMBA } from "../../harness/lacks.js";

/** Step -> the longest time from its beginning to the kill, in seconds. A step takes about that long, the last one until the update ends. */
const DELAYS = { check: 10, stop: 3, convert: 8, link: 4, committed: 25 };
const STEPS = [...Object.keys(DELAYS), "done", "failed"];

const NOW = ["--grace-period=0", "--force"];
const killPod = async ({ namespace }: Database, member: string) => {
    await namespace.killFromOutside(member, "postgresql");
    await namespace.kubectl("delete", "pod", `${member}-0`, ...NOW);
};

/** The CLI is killed by the stack itself. */
const KILLS: Readonly<Record<string, (database: Database, primary: string) => Promise<unknown>>> = {
    primary: killPod,
    cli: () => Promise.resolve(),
    job: ({ namespace }) =>
        namespace.kubectl(
            "delete",
            "pods",
            "-l",
            "app.kubernetes.io/component in (major-upgrade, after-upgrade)",
            ...NOW,
        ),
    replica: (database, primary) =>
        killPod(database, MEMBERS.filter((each) => each !== primary)[randomInt(2)]!),
    agent: ({ namespace }, primary) => namespace.inside(primary, "agent", "sh", "-c", "kill 1"),
};
const victims = process.env["QUORUM_UPGRADE_VICTIMS"]?.split(",") ?? Object.keys(KILLS);
const rounds = Number(process.env["QUORUM_UPGRADE_KILLS"] ?? victims.length);
const MEGABYTES = Number(process.env["QUORUM_UPGRADE_MEGABYTES"] ?? 5);
/** Runs with other victims can share a sandbox. */
const NAME = `killed-${victims[0]!}`;
const MEMBERS = ["a", "b", "c"].map((zone) => `${NAME}-${zone}-0`);

/** A cluster of 17, or none. */
let shop: { database: Database; content: string[]; writers: Writers } | undefined;

beforeAll(() => ensureSandbox(["postgresql", "backup"]));
afterAll(remove);

async function remove(): Promise<void> {
    await shop?.writers.stop();
    await shop?.database.lose();
    shop = undefined;
}

/** Starts the upgrade, and kills something in it. Resolves to the step in which that was. */
async function killedUpgrade(database: Database, victim: string): Promise<string> {
    const wanted = { ...database.config, version: "18" };
    const earlier = (await recordIn(database)).upgrade?.attempt;
    const target = randomInt(STEPS.indexOf("done"));
    let hit = "";
    const kill = async () => {
        for (let step = -1; step < target;) {
            await sleep(500);
            const { upgrade } = await recordIn(database);
            if (upgrade && upgrade.attempt !== earlier) step = STEPS.indexOf(upgrade.step);
        }
        await sleep(randomInt(Object.values(DELAYS)[target]! * 1000));
        const { step, primary } = (await recordIn(database)).upgrade!;
        hit = step;
        await KILLS[victim]!(database, primary);
        return true;
    };
    if (victim === "cli") await database.stack.killedUp(wanted, kill);
    else await Promise.all([database.stack.up(wanted), kill()]);
    return hit;
}

for (let round = 0; round < rounds; round++) {
    const victim = victims[round % victims.length]!;
    testUnless(NO_MICROMAMBA)(
        `${round + 1}: after a kill of the ${victim}, the next update has all rows`,
        async () => {
            if (!shop) {
                const database = await openShop(NAME, MEGABYTES, {
                    ...OLD_IN_NEW_IMAGE,
                    ...WITH_BACKUP,
                });
                shop = { database, content: await shopOn(database), writers: new Writers() };
            }
            const { database, content, writers } = shop;
            writers.start(await database.numberedConnector(), 1, 200);
            const began = Date.now();
            const step = await killedUpgrade(database, victim);
            // After an upgrade that has failed, people try again or go back.
            const goesBack =
                (await recordIn(database)).upgrade!.step === "failed" && randomInt(4) > 0;
            const version = goesBack ? "17" : "18";
            succeeded(await database.stack.up({ ...database.config, version }));
            const gap = (await longestGap(writers, began)).toFixed(0);
            await writers.stop();
            console.log(
                `round ${round + 1}: ${victim} killed in step ${step}; then ${version}; ${gap} s without writes`,
            );
            expect(writers.wrongAt(Date.now(), await database.rows()).lost).toEqual([]);
            await eventually("all members to take part", 180, () =>
                postgresql.allIn(database.namespace, 3),
            );
            for (const member of MEMBERS) {
                expect(await versionOn(database, member)).toBe(version);
                expect(await shopOn(database, member)).toEqual(content);
                expect(await findsByIndex(database, member)).toBe(true);
            }
            await database.archived();
            if (version === "18") await remove();
        },
    );
}
