// Benchmark: Kine on a database against etcd, as the datastore of a control plane.
import { randomBytes } from "node:crypto";
import { setTimeout as sleep } from "node:timers/promises";
import { within } from "../components/pod/wait.js";
import { kineOutput } from "../sandbox/kine.js";
import { Database } from "../test/harness/pods/backup.js";
import type { EtcdClient } from "../test/harness/pods/etcd-client.js";
import { kineClients, WITH_KINE } from "../test/harness/pods/kine-instances.js";
import { ADMIN_CLIENT } from "../test/harness/pods/kubernetes.js";
import { succeeded } from "../test/harness/pods/stack.js";
import { startEtcd } from "./etcd.js";
import { databaseOf, median, type Run, type Section, subjectOf, timed } from "./measure.js";

const OBJECTS = 10_000;
const OBJECT_BYTES = 1024;
const WRITERS = 16;
const WATCHED_WRITES = 20;
/** Time limit for an event. Without it, a lost event would stop the benchmark for ever. */
const EVENT_SECONDS = 60;

/** Each kubelet renews its Lease every 10 s, and the API server compacts every 5 minutes. */
const NODES = 100;
const [RENEWALS, PERIODS, PERIOD_SECONDS] = [30, 12, 300];

export const kine: Section = {
    name: "kine",
    title: "Kine against etcd",
    includes: [
        `One client sends the requests of an API server to [Kine](kine.md) and to etcd. Objects have ${OBJECT_BYTES} bytes, and each store has ${OBJECTS} of them.`,
        "Kine's two instances and the database's three members run in pods. etcd's three members are plain processes. Both have TLS on every connection, and wait for their disks.",
        `The changes are those of ${NODES} nodes in an hour, without the pauses: ${PERIODS} periods of ${NODES * RENEWALS} updates from ${WRITERS} writers. A compaction follows each period, and keeps that period's revisions. In a real hour, PostgreSQL's vacuum would run more often.`,
        "An instance of Kine looks every 20 ms for the writes of other instances. Kine's writes [commit one at a time](kine.md#how-api-servers-stay-right), and etcd's in batches.",
    ],
    run: async (run, atEnd) => {
        for (const engine of run.engines) {
            const database = await Database.open(databaseOf(run, engine), "bench-kine");
            const undo = [() => database.lose()];
            const remove = async () => {
                for (const step of undo.splice(0)) await step();
            };
            atEnd(remove);
            const allowChanges = engine === "mysql" ? ["trust:kine"] : [];
            succeeded(await database.up({ ...WITH_KINE, allowChanges }));
            const etcd = await startEtcd();
            undo.push(etcd.stop);
            const stores = [await kineStore(database), new Store("etcd", etcd.clients)] as const;
            await compareStores(run, subjectOf(run, engine), stores);
            await remove();
        }
    },
};

async function kineStore({ subject, namespace, stack }: Database): Promise<Store> {
    const clients = await kineClients(namespace, kineOutput(await stack.outputs())!);
    // MySQL keeps a table's size for a day.
    const analyze = async () => {
        const statement = ["--execute", "ANALYZE LOCAL TABLE kine.kine"];
        await namespace.inside(
            await subject.leader!(namespace),
            subject.container,
            ...ADMIN_CLIENT,
            ...statement,
        );
    };
    return new Store("Kine", clients, subject.engine === "mysql" ? analyze : undefined);
}

async function compareStores(
    run: Run,
    subject: string,
    stores: readonly [Store, Store],
): Promise<void> {
    /** Measures the stores alternately, and records the medians of each named value. */
    async function record(times: number, measure: (store: Store) => Promise<Measured>) {
        const all = stores.map((): Measured[] => []);
        for (let time = 0; time < times; time++) {
            run.signal.throwIfAborted();
            for (const [at, store] of stores.entries()) all[at]!.push(await measure(store));
        }
        for (const [place, { what, unit }] of all[0]![0]!.entries()) {
            const [ours, theirs] = all.map((each) =>
                each.map((values) => values[place]!.value),
            ) as [number[], number[]];
            const values = { [stores[0].name]: median(ours), [stores[1].name]: median(theirs) };
            run.record({
                subject,
                what,
                unit,
                values,
                ratios: ours.map((value, at) => value / theirs[at]!),
            });
        }
    }
    await record(1, (store) => store.fill());
    await record(1, (store) => store.size("size before the changes"));
    await record(3 * run.rounds, (store) => store.list());
    await record(run.rounds, (store) => store.watchDelays());
    for (const half of ["first", "second"]) {
        await record(PERIODS / 2, (store) => store.period(`${half} half hour`));
        await record(1, (store) => store.size(`size after the ${half} half hour`));
    }
    // Fails if a compaction has deleted an object.
    await stores[0].list();
    const { slowestCompaction } = stores[0];
    if (slowestCompaction > PERIOD_SECONDS)
        run.fail(
            `a compaction took ${Math.round(slowestCompaction)} s, so the table grows faster than it is compacted`,
        );
}

type Measured = readonly { readonly what: string; readonly unit: string; readonly value: number }[];

/** Calls `work` with each number below `count`, from {@link WRITERS} writers. Resolves to the calls in a second. */
async function rateOf(count: number, work: (number: number) => Promise<unknown>): Promise<number> {
    const writer = async (_: unknown, first: number) => {
        for (let number = first; number < count; number += WRITERS) await work(number);
    };
    return (
        (1000 * count) / (await timed(() => Promise.all(Array.from({ length: WRITERS }, writer))))
    );
}

class Store {
    /** In seconds. */
    public slowestCompaction = 0;
    /** Key -> its last revision. */
    private readonly revisions = new Map<string, number>();
    private newest = 0;

    /** The first client writes and reads. The second one is of another instance or member. */
    public constructor(
        public readonly name: string,
        private readonly clients: readonly EtcdClient[],
        private readonly refreshSize?: () => Promise<void>,
    ) {}

    public async fill(): Promise<Measured> {
        const value = await rateOf(OBJECTS, (number) =>
            this.write(`/registry/configmaps/${number}`),
        );
        return [{ what: "new objects", unit: "writes/s", value }];
    }

    public async list(): Promise<Measured> {
        const milliseconds = await timed(async () => {
            const { length } = await this.clients[0]!.keys("/registry/configmaps/");
            if (length !== OBJECTS)
                throw new Error(`${this.name} lists ${length} of ${OBJECTS} objects`);
        });
        return [{ what: `list of ${OBJECTS} objects`, unit: "s", value: milliseconds / 1000 }];
    }

    public async watchDelays(): Promise<Measured> {
        return [
            { what: "from a write to its event", unit: "ms", value: await this.watchDelay(0) },
            { what: "the same on another instance", unit: "ms", value: await this.watchDelay(1) },
        ];
    }

    /** Five minutes of changes, and the compaction of everything before them. */
    public async period(when: string): Promise<Measured> {
        const before = this.newest;
        const nodesInASecond = await rateOf(NODES, async (node) => {
            for (let count = 0; count < RENEWALS; count++)
                await this.write(`/registry/leases/${node}`);
        });
        const seconds = (await timed(() => this.clients[0]!.compact(before))) / 1000;
        if (!(await this.clients[0]!.isCompacted(before - 1)))
            throw new Error(`${this.name} has not compacted up to revision ${before}`);
        this.slowestCompaction = Math.max(this.slowestCompaction, seconds);
        return [
            { what: `updates, ${when}`, unit: "writes/s", value: nodesInASecond * RENEWALS },
            { what: `compaction of 5 minutes, ${when}`, unit: "s", value: seconds },
        ];
    }

    public async size(what: string): Promise<Measured> {
        await this.refreshSize?.();
        return [{ what, unit: "MB", value: (await this.clients[0]!.size()) / 1e6 }];
    }

    private async watchDelay(place: number): Promise<number> {
        let seen = (): void => undefined;
        const end = await this.clients[place]!.watch("/registry/pods/", () => seen());
        const delays: number[] = [];
        while (delays.length < WATCHED_WRITES) {
            // Otherwise each write would come directly after one of Kine's looks.
            await sleep(Math.random() * 100);
            const event = within(EVENT_SECONDS, new Promise<void>((resolve) => (seen = resolve)));
            delays.push(await timed(() => Promise.all([this.write("/registry/pods/one"), event])));
        }
        end();
        return median(delays);
    }

    /** Each key has one writer. So a refusal is a false conflict, or the store has lost the key's last write. */
    private async write(key: string): Promise<void> {
        const known = this.revisions.get(key) ?? 0;
        const { succeeded, header } = await this.clients[0]!.put(
            key,
            known,
            randomBytes(OBJECT_BYTES),
        );
        if (!succeeded)
            throw new Error(`${this.name} has refused a write of ${key} at its revision ${known}`);
        this.revisions.set(key, header.revision);
        this.newest = Math.max(this.newest, header.revision);
    }
}
