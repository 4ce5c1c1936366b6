// An imitated database of three members with one writer, and its log. As in MySQL, a replay applies every write in its files once. A write
// is acknowledged at the instant of its commit, and all clocks agree.
import {
    type Database,
    Gap,
    type LogStream,
    type Position,
    type Replay,
} from "../../../components/pod/backup/database.js";
import type { Opened } from "../../../components/pod/backup/opened.js";
import { SECOND, type Time, timeOn } from "../../../components/pod/backup/time.js";
import type { History } from "../driver/history.js";
import type { Process } from "./process.js";
import type { Disk } from "./store.js";

export const MEMBERS = ["orders-a-0", "orders-b-0", "orders-c-0"];

/** Its id is also the position after it. */
interface Write {
    readonly id: number;
    readonly time: Time;
    /** The log of the primary that has made it, and its place there. */
    readonly log: readonly Write[];
    readonly index: number;
    /** When a failover has lost it. */
    lost?: Time;
}

export class Members {
    /** Whether the members drop their log as soon as a receiver has released it. Real ones keep some of it. */
    public dropsAtOnce = true;
    /** Whether the writer makes pauses in which the archive gets only empty pieces. */
    public hasPauses = true;
    private readonly all: Write[] = [];
    private log: Write[] = [];
    /** The log can be received from this index on. */
    private kept = 0;
    private primary = 0;
    /** The number of failovers, and the time from which the last one has a primary. */
    private term = 0;
    private electedAt: Time = 0;
    private nextWrite: Time;

    public constructor(private readonly history: History) {
        this.nextWrite = timeOn(history.clock) - 60 * SECOND;
    }

    /** Every write that was acknowledged so far. */
    public get writes(): readonly Write[] {
        this.now();
        return this.all;
    }

    /** Another member becomes the primary after some seconds. It lacks the writes of the last `lag` seconds. */
    public failOver(lag: number): void {
        const [now, end] = [this.now(), this.endBefore(lag).index];
        for (const write of this.log.slice(end + 1)) write.lost = now;
        this.log = this.log.slice(0, end + 1);
        this.kept = Math.min(this.kept, end);
        this.primary = (this.primary + 1) % MEMBERS.length;
        this.term++;
        this.electedAt = now + this.history.random.between(5, 25) * SECOND;
        this.nextWrite = this.electedAt + 1;
    }

    /** The members drop their whole log, as they do when it fills their disks. */
    public purge(): void {
        this.kept = this.endBefore(0).index;
    }

    /** The engine's part of the backup program, in one process. */
    public databaseFor(process: Process, disk: Disk): Database {
        return {
            dataFolder: "data",
            storedSettings: {},
            cannotOpen: () => undefined,
            includes: this.includes,
            mark: (_, host) =>
                process.request("a query", 0.1, () => ({
                    time: this.now(),
                    position: `${this.endOf(host).id}`,
                    isPrimary: this.isPrimary(host),
                })),
            receive: (_, from) =>
                process.request("the start of the stream", 2, () =>
                    this.stream(process, disk, from),
                ),
            copy: async (_, host, data) => {
                const position = await process.request(
                    "the copy",
                    10,
                    () => `${this.endOf(host).id}`,
                );
                disk.write(data, Buffer.from(position));
                return position;
            },
            open: (data, replay) => Promise.resolve(this.open(disk.files.get(data)!, replay)),
        };
    }

    private readonly includes = (all: Position, part: Position): boolean => {
        const [later, earlier] = [this.at(all), this.at(part)];
        return earlier.index <= later.index && later.log[earlier.index] === earlier;
    };

    private at(position: Position): Write {
        return this.all[Number(position)]!;
    }

    /** Makes the writes that are due, and returns the time. */
    private now(): Time {
        const [{ random, clock }, { all, log }] = [this.history, this];
        const now = timeOn(clock);
        while (this.nextWrite <= now) {
            const write = { id: all.length, time: this.nextWrite, log, index: log.length };
            all.push(write);
            log.push(write);
            const most = this.hasPauses && random.chance(0.02) ? 120 : 6;
            this.nextWrite += random.between(1, most * SECOND);
        }
        return now;
    }

    /** The last write of so many seconds ago. */
    private endBefore(seconds: number): Write {
        const time = this.now() - seconds * SECOND;
        return this.log.findLast((write) => write.time <= time) ?? this.log[0]!;
    }

    private isPrimary(host: string): boolean {
        const name = host.split(".")[0]!;
        if (!MEMBERS.includes(name) || name === MEMBERS[this.primary]) {
            if (this.now() < this.electedAt) throw new Error("the database does not answer");
            return true;
        }
        return false;
    }

    /** The two replicas are 2 s and 12 s behind. */
    private endOf(host: string): Write {
        if (this.isPrimary(host)) return this.endBefore(0);
        return this.endBefore(host.startsWith(MEMBERS.at(this.primary - 1)!) ? 2 : 12);
    }

    private refuseGap(from: Write): void {
        const reason =
            this.log[from.index] !== from
                ? "a failover has lost writes that the archive has"
                : from.index < this.kept && "the primary has removed log that was not archived yet";
        if (reason) throw new Gap(reason);
    }

    private stream(process: Process, disk: Disk, position: Position): LogStream {
        const { term } = this;
        let from = this.at(position);
        this.isPrimary("");
        this.refuseGap(from);
        const cut = () => {
            if (term !== this.term) throw new Error("the primary has changed");
            if (disk.isFull()) throw new Error("no space left on device");
            this.refuseGap(from);
            // The stream is often behind the primary's last mark.
            const lag = this.history.random.oneOf([0, 0, 3, 15])!;
            const writes = this.log.slice(from.index + 1, this.endBefore(lag).index + 1);
            const end = (from = writes.at(-1) ?? from);
            const release = () =>
                process.request("the release of the log", 0.1, () => {
                    if (term === this.term && this.dropsAtOnce)
                        this.kept = Math.max(this.kept, end.index);
                });
            const parts = writes.map(({ id }) => ({ name: `${id}`, at: 0, content: [] }));
            return { parts, to: `${end.id}`, release };
        };
        return { cut: () => process.request("a cut", 1, cut), close: () => Promise.resolve() };
    }

    /** Every query answers with the ids of all rows. */
    private open(data: Buffer, { files = [], until = Infinity }: Partial<Replay> = {}): Opened {
        const { log, index } = this.at(data.toString());
        const replayed = files.map((name) => this.at(name)).filter(({ time }) => time <= until);
        const rows = new Set([...log.slice(0, index + 1), ...replayed].map(({ id }) => id));
        const nothing = () => Promise.resolve();
        return {
            ...{ check: nothing, renew: nothing, stop: nothing },
            notes: () => Promise.resolve([]),
            query: () => Promise.resolve([...rows].join()),
        };
    }
}
