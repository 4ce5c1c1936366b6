// The database of the model of disks. A write is acknowledged when a majority has it, and a majority elects the longest log. It trusts every
// server that runs, and uses the positions of lost writes again. So only the stamps protect it from old disks.
import type { History } from "../driver/history.js";
import { Disk } from "./database.js";

export class Volume extends Disk {
    public override store = this.write;
    public log: number[] = [];
    /** Whether a person has given its member up. That ends when it is emptied. */
    public isGivenUp = false;
    /** Whether it is a restored snapshot. That ends when it is emptied. */
    public isOlder = false;

    public constructor(public id: string) {
        super();
    }

    public snapshot(id: string): Volume {
        const copy = Object.assign(new Volume(id), { cluster: this.cluster, log: [...this.log] });
        for (const [name, text] of this.files) copy.write(name, text);
        return copy;
    }

    public empty(): void {
        [this.cluster, this.log, this.isGivenUp, this.isOlder] = [undefined, [], false, false];
    }
}

export class Replicas {
    /** Member -> its volume. It may outlive the member. */
    public readonly volumes = new Map<string, Volume>();
    public readonly running = new Set<string>();
    public voters = new Set<string>();
    public leader: string | undefined;
    /** Whether the next election waits for all voters, as the first one after an adoption does. */
    public comparesAll = false;
    private acknowledged: number[] = [];
    private numbers = 0;
    /** Whether only members that were given up have elected a leader. No disk knew better: docs/limits.md says so. */
    private hasOpenedBlindly = false;

    public constructor(private readonly history: History) {}

    /** The voters that run with data. */
    public get present(): string[] {
        return [...this.voters].filter(
            (each) => this.running.has(each) && this.volumes.get(each)!.cluster,
        );
    }

    private get hasMajority(): boolean {
        return this.present.length * 2 > this.voters.size;
    }

    public start(member: string, forms: boolean): void {
        const volume = this.volumes.get(member)!;
        this.running.add(member);
        if (forms) {
            volume.cluster ??= `cluster-${(this.numbers += 1)}`;
            this.voters = new Set([member]);
        }
        this.react();
    }

    public stop(member: string): void {
        this.running.delete(member);
        if (this.leader === member || !this.hasMajority) this.leader = undefined;
        this.react();
    }

    /** Elects a leader, and lets each server join that runs. */
    public react(): void {
        this.leader ??= this.elected();
        if (this.leader === undefined) return;
        for (const member of this.running) {
            const volume = this.volumes.get(member)!;
            if (volume.cluster && this.voters.has(member)) continue;
            const { cluster, log } = this.volumes.get(this.leader)!;
            if (!this.hasOpenedBlindly && volume.log.some((number, at) => log[at] !== number))
                this.history.fail(`${member} joins with writes that were given up`);
            volume.cluster = cluster;
            this.catchUp(member);
            this.voters.add(member);
        }
    }

    public write(): void {
        if (this.leader === undefined) return;
        const number = (this.numbers += 1);
        this.volumes.get(this.leader)!.log.push(number);
        const holders = new Set([this.leader]);
        while (holders.size * 2 <= this.voters.size)
            holders.add(this.history.random.oneOf(this.present)!);
        for (const member of holders) this.catchUp(member);
        this.acknowledged.push(number);
        this.history.note(`write ${number} is on ${[...holders].join()}`);
        this.history.count("writes");
    }

    /** Takes a voter out, when those that stay have everything. */
    public remove(member: string, stayers: readonly string[]): void {
        if (this.leader === undefined || !stayers.every((each) => this.present.includes(each)))
            throw new Error("not all members take part");
        for (const each of stayers) this.catchUp(each);
        this.voters.delete(member);
        this.stop(member);
    }

    /** Runs while a person gives members up. That is the only way to lose an acknowledged write. */
    public forgive(): void {
        const volumes = [...this.voters].flatMap((member) => this.volumes.get(member) ?? []);
        const kept = volumes.flatMap(({ log, isGivenUp, isOlder }) =>
            isGivenUp || isOlder ? [] : log,
        );
        this.acknowledged = this.acknowledged.filter((number) => kept.includes(number));
    }

    private catchUp(member: string): void {
        const { log } = this.volumes.get(member)!;
        log.push(...this.volumes.get(this.leader!)!.log.slice(log.length));
    }

    private elected(): string | undefined {
        const { present, volumes } = this;
        if (!this.hasMajority || (this.comparesAll && present.length < this.voters.size))
            return undefined;
        this.comparesAll = false;
        const [leader] = present.toSorted(
            (a, b) => volumes.get(b)!.log.length - volumes.get(a)!.log.length,
        );
        const lost = this.acknowledged.filter(
            (number) => !volumes.get(leader!)!.log.includes(number),
        );
        this.history.note(`${present.join()} elect ${leader!}`);
        if (present.every((member) => volumes.get(member)!.isGivenUp)) {
            this.acknowledged = this.acknowledged.filter((number) => !lost.includes(number));
            this.hasOpenedBlindly = true;
            this.history.count("openings with only members that were given up");
        } else if (lost.length > 0) {
            this.history.fail(`${leader!} leads without the acknowledged writes ${lost.join()}`);
        }
        return leader;
    }
}
