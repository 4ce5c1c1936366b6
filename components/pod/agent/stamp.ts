// Keeps the stamp on the member's disk (../stamp.ts), and repeats it in the cluster record.
//
// A disk of an earlier release has no stamp. It counts as it is, and gets one as soon as its server takes part.

import { VOLUME_ANNOTATION } from "../../plan/names";
import { Formats } from "../formats";
import { Refused } from "../log";
import type { Pod } from "../pod";
import { type Changes, type ClusterRecord, isFormed } from "../record";
import { type Disk, isCopy, isOutdated, type Stamp, stampIn } from "../stamp";
import type { Markers } from "./markers";

const FILE = "quorum-stamp";
const FORMATS = new Formats<Stamp>([]);

/** Why a disk does not count. */
export type Flaw = "outdated" | "copy";

/** The member whose disk it is (member.ts). */
interface Owner {
    readonly name: string;
    readonly pod: Pod;
    readonly plan: { readonly disk: string };
    readonly disk: Markers;
    changeRecord(
        change: (record: ClusterRecord) => Changes,
        known?: ClusterRecord,
    ): Promise<ClusterRecord>;
}

export class DiskStamp {
    /** As it was read or written last. The disk can hang, so it is read only for a start, and written only for a change. */
    private stamp: Stamp | undefined;
    private hasRead = false;
    private volume: string | undefined;
    /** The version of the server that this agent has let start. */
    private started: string | undefined;
    /** Whether the server's last start had no data, and no stamp was written since. */
    private isEmpty = false;
    /** Whether the record may still name the member's previous volume. */
    private isNew = false;

    public constructor(private readonly member: Owner) {}

    /** Reads the disk before a start. Returns whether it has a stamp. That is about the data, and is removed if they are gone. */
    public read(hasData: boolean): boolean {
        this.isEmpty = !hasData;
        if (!hasData) this.member.disk.remove(FILE);
        return this.load() !== undefined;
    }

    public get version(): string | undefined {
        return this.stamp?.version;
    }

    /** @throws if the disk cannot store it. */
    public noteVersion(version: string): void {
        this.started = version;
        if (this.stamp) this.write({ ...this.stamp, version });
    }

    /** Why the disk does not count in the cluster of this record, as of the last {@link update}. */
    public flawIn(record: ClusterRecord): Flaw | undefined {
        const { epoch } = record;
        const stamp = epoch && stampIn(epoch, this.disk);
        if (!stamp || !isFormed(record)) return undefined;
        if (isOutdated(epoch, stamp)) return "outdated";
        return isCopy(record, this.disk) && !this.isNew ? "copy" : undefined;
    }

    /**
     * Stores the record's epoch on the disk, and tells the record what the disk says. Resolves to the record after that.
     *
     * @param takesPart whether the server has shown that its data is this cluster's.
     */
    public async update(record: ClusterRecord, takesPart = false): Promise<ClusterRecord> {
        const { member } = this;
        if (!this.hasRead) this.load();
        if (this.stamp ?? record.epoch) await this.findVolume();
        try {
            this.follow(record, takesPart);
        } catch {
            // A full disk keeps its stamp, and its server must start all the same. The job names a member that it waits for.
        }
        const isAsked = isFormed(record)
            ? record.epoch?.members[member.name] !== undefined
            : this.stamp !== undefined || record.isAdopting;
        if (!isAsked) return record;
        const { isNew } = this;
        const told = await member.changeRecord((now) => this.answerTo(now), record);
        if (isNew) this.isNew = false;
        return told;
    }

    /** The command `trust-disk`: a person says that the disk has everything that the member has acknowledged. */
    public async trust(): Promise<string> {
        const { member } = this;
        const stamp = this.load();
        if (!stamp)
            throw new Refused(`the disk of ${member.name} has no stamp, and counts as it is`);
        const volume = await this.findVolume();
        const { epoch = stamp.epoch } = await member.changeRecord(({ volumes }) => ({
            volumes: { ...volumes, [member.name]: volume },
        }));
        const since = Math.max(epoch.number, Math.floor(member.pod.clock.date() / 1000));
        this.write({ ...stamp, volume, since });
        return `The disk of ${member.name} counts as it is.`;
    }

    private get disk(): Disk {
        return this.stamp ? { volume: this.volume, stamp: this.stamp } : {};
    }

    private answerTo({ disks, volumes }: ClusterRecord) {
        const { name } = this.member;
        const own = this.stamp?.volume === this.volume ? this.volume : undefined;
        return {
            disks: { ...disks, [name]: this.disk },
            volumes: { ...volumes, [name]: this.isNew ? own : (volumes[name] ?? own) },
        };
    }

    private follow(record: ClusterRecord, takesPart: boolean): void {
        const [{ epoch }, member, volume] = [record, this.member.name, this.volume!];
        if (!epoch) return;
        const [stamp, since] = [stampIn(epoch, this.disk), epoch.members[member]];
        if (since !== undefined && (this.isEmpty || (takesPart && !stamp))) {
            this.write({ member, volume, since, epoch, version: this.started });
            [this.isEmpty, this.isNew] = [false, true];
        } else if (stamp) {
            // A copy that the record names has become the member's own volume.
            const isTaken = stamp.volume !== volume && record.volumes[member] === volume;
            const isNewer = stamp.epoch.number < epoch.number;
            if (isTaken || isNewer)
                this.write({ ...stamp, ...(isTaken && { volume }), ...(isNewer && { epoch }) });
        }
    }

    /** Pulumi names the disks of Quorum's own drivers, because they outlive their claims. */
    private async findVolume(): Promise<string> {
        const { pod, name } = this.member;
        if (this.volume !== undefined) return this.volume;
        const { metadata } = await pod.local.get("persistentvolumeclaims", name);
        return (this.volume = metadata.annotations?.[VOLUME_ANNOTATION] ?? metadata.uid!);
    }

    private load(): Stamp | undefined {
        const { disk, plan } = this.member;
        const [text, file] = [disk.read(FILE), `${plan.disk}/${FILE}`];
        const stored = text === "" ? undefined : objectIn(text);
        const stamp = stored && FORMATS.read(file, stored);
        if (text !== "" && !isStamp(stamp))
            throw new Refused(
                `${file} is damaged. Give the member an empty disk, or delete that file if the data is current`,
            );
        this.hasRead = true;
        // The disk of another member is left as it is (admission.ts).
        return (this.stamp = stamp?.member === this.member.name ? stamp : undefined);
    }

    private write(stamp: Stamp): void {
        if (JSON.stringify(stamp) === JSON.stringify(this.stamp)) return;
        this.member.disk.store(FILE, JSON.stringify(FORMATS.numbered(stamp)));
        this.stamp = stamp;
    }
}

function objectIn(text: string): object {
    try {
        return Object(JSON.parse(text)) as object;
    } catch {
        return {};
    }
}

const isStamp = (stamp: Partial<Stamp> | undefined): boolean =>
    typeof stamp?.since === "number" && typeof stamp.epoch?.members === "object";
