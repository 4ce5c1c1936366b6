// The histories of an archive: random faults, and single ones whose alarms have a time limit. Each ends with the same checks.
import { takeBase } from "../../../components/pod/backup/base.js";
import { piecesIn } from "../../../components/pod/backup/catalogue.js";
import { verify } from "../../../components/pod/backup/restore.js";
import { rowsOf } from "../../../components/pod/backup/status.js";
import { MINUTE, SECOND } from "../../../components/pod/backup/time.js";
import { waitFor } from "../../../components/pod/wait.js";
import type { History } from "../driver/history.js";
import { Restores } from "./restores.js";
import type { Bucket } from "./store.js";
import { KEPT, World } from "./world.js";

/** Makes a fault. One that lasts returns a promise of its end. */
type Fault = (world: World) => unknown;

const lasting = ({ history: { clock, random } }: World, least: number, most: number) =>
    clock.sleep(random.between(least, most));

const storeIs =
    (state: Bucket["state"], most: number): Fault =>
    async (world) => {
        world.bucket.state = state;
        await lasting(world, 10, most);
        world.bucket.state = "well";
    };

const frozen = (world: World, event: () => unknown) => {
    world.receiver.freeze(40);
    return lasting(world, 0, 30).then(event);
};

const MUTE_STORE = { "the store does not answer some uploads": storeIs("mute", 150) };

const SLOW_STORE = { "the store is slow": storeIs("slow", 90) };

const OVERLAPS = {
    "a receiver starts while the previous one stops": (world) => world.replaceReceiver(0),
    "a receiver starts while the previous one is cut off": (world) => world.replaceReceiver(90),
    "a receiver starts while the previous one is frozen": (world) =>
        frozen(world, () => world.replaceReceiver(90)),
} satisfies Record<string, Fault>;

/** The archive must get through these without a gap. */
const HARMLESS = {
    "the store is away": storeIs("away", 180),
    ...SLOW_STORE,
    "the store fails some requests": storeIs("failing", 90),
    ...MUTE_STORE,
    ...OVERLAPS,
    "processes are killed": async (world) => {
        world.mortality = 0.05;
        await lasting(world, 10, 90);
        world.mortality = 0;
    },
    "the receiver is replaced": (world) => (world.receiver.isStopping = true),
    "the receiver's disk is full": async (world) => {
        world.isSpoolFull = true;
        await lasting(world, 10, 60);
        world.isSpoolFull = false;
    },
    "the primary is lost": ({ members }) => members.failOver(0),
    "the primary is lost while the receiver is frozen": (world) =>
        frozen(world, () => world.members.failOver(0)),
} satisfies Record<string, Fault>;

const LOSSY_FAILOVER = {
    "a failover loses writes": ({ members, history }) =>
        members.failOver(history.random.between(1, 30)),
} satisfies Record<string, Fault>;

const PURGE = {
    "the log is purged while the receiver is frozen": (world) =>
        frozen(world, () => world.members.purge()),
} satisfies Record<string, Fault>;

class Course {
    public readonly world: World;
    public readonly restores: Restores;

    public constructor(
        private readonly history: History,
        isOfFormat1 = false,
    ) {
        this.world = new World(history, isOfFormat1);
        this.restores = new Restores(this.world);
        this.world.onStatus = () => history.random.chance(0.08) && this.restores.sample();
    }

    /** Fails unless something is true within so many seconds. */
    public async within(seconds: number, what: string, holds: () => boolean): Promise<void> {
        const { world, history } = this;
        if (await waitFor({ seconds, every: 5, clock: history.clock }, holds)) return;
        history.fail(`${what} within ${seconds} s. Alarms: ${world.alarms.join(" ") || "none"}`);
    }

    /** Waits until the status has the present time, and no base backup is wanted. */
    public catchUp(seconds: number): Promise<void> {
        const { world } = this;
        const start = world.now;
        return this.within(seconds, "the archive does not catch up", () => {
            const { isAnchored, failure, ranges } = world.status.receiver ?? {};
            return !!isAnchored && !failure && ranges!.at(-1)!.to >= start && !world.extraBase;
        });
    }

    public async end(mayHaveGap: boolean): Promise<void> {
        const { world, history } = this;
        // Two jobs that write the index at once can make damage appear for a moment.
        await this.within(70, "damage does not end", () => !world.status.receiver!.damage);
        const { ranges, lastGap } = world.status.receiver!;
        const spans = ranges.filter(({ from, to }) => from < to).length;
        if (lastGap) history.count("gaps");
        if (!mayHaveGap && (lastGap || spans !== 1))
            history.fail(`the archive has a gap: ${JSON.stringify({ ranges, lastGap })}`);
        if (world.bucket.chains.size > 1 && !lastGap) history.fail("the status hides a gap");
        await this.restores.all();
    }
}

/** Faults come at random, also during each other and before the first base backup. Base backups run on a schedule meanwhile. */
async function randomFaults(
    history: History,
    kinds: Readonly<Record<string, Fault>>,
    mayHaveGap: boolean,
): Promise<void> {
    const course = new Course(history);
    const [{ world }, { random, clock }] = [course, history];
    const all = Object.entries(kinds);
    // With few kinds in one history, each pair of them meets more often.
    const faults = Array.from({ length: 3 }, () => random.oneOf(all)!);
    let isOver = false;
    const schedule = async () => {
        await lasting(world, 0, 90);
        while (!isOver) {
            await world.run("base", takeBase);
            await lasting(world, 20, 90);
        }
    };
    const fault = async (after: number) => {
        await clock.sleep(after);
        const [name, make] = random.oneOf(faults)!;
        history.note(name.toUpperCase());
        await make(world);
    };
    const scheduled = schedule();
    await Promise.all(Array.from({ length: 6 }, () => fault(random.between(1, 180))));
    history.note("THE FAULTS HAVE ENDED");
    isOver = true;
    await scheduled;
    await course.catchUp(300);
    await course.end(mayHaveGap);
}

export const harmlessFaults = (history: History) => randomFaults(history, HARMLESS, false);

export const anyFaults = (history: History) =>
    randomFaults(history, { ...HARMLESS, ...LOSSY_FAILOVER, ...PURGE }, true);

export const twoReceivers = (history: History) =>
    randomFaults(history, { ...OVERLAPS, ...SLOW_STORE, ...LOSSY_FAILOVER, ...PURGE }, true);

export const lostAnswers = (history: History) =>
    randomFaults(history, { ...MUTE_STORE, ...LOSSY_FAILOVER }, true);

/** An archive with one base backup, of a database that is written to all the time. */
async function steady(history: History, isOfFormat1 = false): Promise<Course> {
    const course = new Course(history, isOfFormat1);
    course.world.members.hasPauses = false;
    await course.catchUp(120);
    await lasting(course.world, 0, 60);
    return course;
}

/** An archive of format 1 gets a new receiver. `during` runs from then on, and in the end all of format 1 has expired. */
async function update(history: History, mayHaveGap: boolean, during: (world: World) => unknown) {
    const course = await steady(history, true);
    const { world, restores } = course;
    restores.areInstantsExact = false;
    await restores.all();
    const { objects } = world.releaseBucket!;
    await during(world);
    await course.catchUp(300);
    await course.end(mayHaveGap);
    for (const pause of [0, KEPT / SECOND]) {
        await history.clock.sleep(pause);
        await world.run("base", takeBase);
    }
    const data = [...objects.keys()].filter((path) => path.endsWith("/data.tar.gz"));
    if (data.some((path) => world.bucket.objects.has(path))) history.fail("format 1 stays");
}

/** The status of each moment counts, because a restore may come before the next receiver. */
export const killedUpdate = (history: History) =>
    update(history, false, async (world) => {
        const restores = new Restores(world);
        world.releaseBucket = undefined;
        world.receiver.kill("by the update");
        world.mortality = 0.1;
        for (let left = 12; left > 0; left--) {
            await history.clock.sleep(5);
            await restores.all();
        }
        world.mortality = 0;
    });

/** The release's receiver runs on, and its job takes a base backup meanwhile. */
const overlap = (history: History, fault?: Fault) =>
    update(history, fault !== undefined, async (world) => {
        const { random } = history;
        world.members.dropsAtOnce = false;
        world.members.hasPauses = true;
        const base = world.run("old base", (context) =>
            lasting(world, 0, 90).then(() => takeBase(context)),
        );
        world.releaseBucket = undefined;
        await Promise.all([
            base,
            world.replaceReceiver(random.oneOf([0, 90])!),
            lasting(world, 0, 60).then(() => fault?.(world)),
        ]);
    });

export const overlappingUpdate = (history: History) => overlap(history);

export const lossyUpdate = (history: History) =>
    overlap(history, history.random.oneOf(Object.values({ ...LOSSY_FAILOVER, ...PURGE })));

const hasAlarm = (world: World, alarm: RegExp) => world.alarms.some((each) => alarm.test(each));

export async function longOutage(history: History): Promise<void> {
    const course = await steady(history);
    const { world } = course;
    world.bucket.state = "away";
    await course.within(60, "no alarm", () => hasAlarm(world, /not been archived.*refused/));
    await history.clock.sleep(600);
    world.bucket.state = "well";
    await course.catchUp(60);
    await course.within(60, "the alarms do not end", () => world.alarms.length === 0);
    await course.end(false);
}

/** The status stands still meanwhile, so the store is asked. */
export async function apiAway(history: History): Promise<void> {
    const course = await steady(history);
    const { world } = course;
    world.isApiAway = true;
    await history.clock.sleep(120);
    const pieces = piecesIn([...world.bucket.objects.keys()].map((path) => ({ path })));
    if (world.now - pieces.at(-1)!.until > MINUTE) history.fail("the log is not archived");
    world.members.failOver(60);
    await history.clock.sleep(90);
    world.receiver.kill("before it can report the gap");
    world.isApiAway = false;
    await course.catchUp(180);
    await course.end(true);
}

export async function purgedLog(history: History): Promise<void> {
    const course = await steady(history);
    const { world } = course;
    world.bucket.state = "away";
    await lasting(world, 60, 120);
    world.members.purge();
    world.bucket.state = "well";
    await course.within(60, "the gap is not reported", () => hasAlarm(world, /has a gap, because/));
    await course.catchUp(120);
    const labels = rowsOf(world.status, world.now).map(([label]) => label);
    if (!labels.join().includes("Recovery window,  gap, then,Last gap"))
        history.fail(`the status hides a gap: ${labels.join()}`);
    await course.end(true);
}

/** A job on the schedule and one by hand begin in the same second, at a time when earlier base backups expire. */
export async function twoBases(history: History): Promise<void> {
    const course = await steady(history);
    const { world } = course;
    await world.run("base", takeBase);
    await history.clock.sleep(KEPT / SECOND);
    const results = await Promise.all(["one", "other"].map((name) => world.run(name, takeBase)));
    if (results.includes(false)) history.fail("a base backup fails");
    await history.clock.sleep(35);
    const { length } = [...world.bucket.objects.keys()].filter((path) =>
        path.endsWith("/manifest.json"),
    );
    if (length < 3) history.fail(`the archive has ${length} base backups in place of 3`);
    await course.end(false);
}

/** The object keeps its size and its time, so only a verification reads it. */
export async function damagedBase(history: History): Promise<void> {
    const course = await steady(history);
    const { world, restores } = course;
    restores.mayBeRefused = true;
    for (const [path, object] of world.bucket.objects)
        if (path.endsWith("/data.tar.gz"))
            object.content = Buffer.alloc(object.content.length, "0");
    if (await world.run("verification", (context) => verify(context, history.random.next())))
        history.fail("a damaged base backup passes the verification");
    await course.within(0, "no alarm", () => hasAlarm(world, /verification failed.*checksum/));
    await course.within(70, "no alarm", () => hasAlarm(world, /^The archive is damaged/));
    await course.catchUp(120);
    restores.mayBeRefused = false;
    world.onStatus = () => undefined;
    await restores.all();
}
