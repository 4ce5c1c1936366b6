// The promise of the status: each time that it calls restorable is restored to exactly the writes that were acknowledged until then.
import type { Range } from "../../../components/pod/backup/catalogue.js";
import { fromArchive } from "../../../components/pod/backup/origin.js";
import { formatTime, type Time } from "../../../components/pod/backup/time.js";
import { messageOf, Refused } from "../../../components/pod/log.js";
import { Process } from "./process.js";
import { KEPT, ORIGIN, type World } from "./world.js";

export class Restores {
    /** Whether objects were harmed, and the status need not know that yet. A restore may be refused then, and still must not be wrong. */
    public mayBeRefused = false;
    /** A base backup of format 1 that no log continues has only what its replica had. */
    public areInstantsExact = true;
    /** Ranges that the status has shown. Expiry must keep their newer times. */
    private readonly shown: Range[] = [];

    public constructor(private readonly world: World) {}

    /** Restores the newest time of the status, where mistakes are the most likely, or one of an earlier status. */
    public async sample(): Promise<void> {
        const { random } = this.world.history;
        const newest = this.world.status.receiver?.ranges.at(-1);
        // An instant moves on while the log is on its way to a new base backup.
        if (!newest || newest.from === newest.to) return;
        this.shown.push(newest);
        if (random.chance(0.5)) return this.check(newest, newest.to);
        const range = random.oneOf(this.shown)!;
        return this.check(range, random.between(range.from, range.to));
    }

    /** Restores both ends of each range and a time between them, and the archive without a time. */
    public async all(): Promise<void> {
        const { ranges } = this.world.status.receiver!;
        for (const { from, to } of ranges) {
            if (from === to && !this.areInstantsExact) continue;
            for (const time of new Set([from, to, this.world.history.random.between(from, to)]))
                await this.check({ from, to }, time);
        }
        const rows = await this.restore(undefined);
        if (rows instanceof Refused) this.fail(`the end is not restored: ${rows.message}`);
        else this.compare(rows, ranges.at(-1)!.to, true);
    }

    private async check({ from, to }: Range, time: Time): Promise<void> {
        const rows = await this.restore(time);
        // A range of one instant is a base backup that no log has reached. Its restore says that it has later writes too.
        if (!(rows instanceof Refused)) this.compare(rows, time, from === to);
        else if (!this.mayBeRefused && time >= this.world.now - KEPT)
            this.fail(`a time of the status is not restored: ${rows.message}`);
    }

    private async restore(time: Time | undefined): Promise<ReadonlySet<number> | Refused> {
        const { world } = this;
        const context = world.contextOf(new Process(world.history, "origin"));
        try {
            const server = await fromArchive(context, {
                ...ORIGIN,
                time: time === undefined ? undefined : formatTime(time),
            });
            world.history.count("restores");
            return new Set((await server.query("")).split(",").map(Number));
        } catch (error) {
            if (error instanceof Refused) return error;
            throw new Error(`a restore fails: ${messageOf(error)}`, { cause: error });
        }
    }

    /** A write that a later failover has lost may be there or not: the archive keeps it only if it had arrived. */
    private compare(rows: ReadonlySet<number>, until: Time, mayHaveLater: boolean): void {
        for (const { id, time, lost } of this.world.members.writes) {
            const wrong = !rows.has(id)
                ? time <= until && lost === undefined && "lacks the acknowledged write"
                : time > until
                  ? !mayHaveLater && "has the later write"
                  : lost !== undefined && lost < until && "has the lost write";
            if (wrong) this.fail(`the restore to ${formatTime(until)} ${wrong} ${id}`);
        }
    }

    private fail(promise: string): void {
        this.world.history.fail(promise);
    }
}
