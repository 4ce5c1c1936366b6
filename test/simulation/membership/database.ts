// The database of the model: the simplest one that keeps its data on several members. It reports each promise that is broken. The journeys
// show on pods what real engines do behind the verbs.
import type { Markers } from "../../../components/pod/agent/markers.js";
import type { History } from "../driver/history.js";

export class Disk implements Markers {
    /** The cluster whose data is on the disk. */
    public cluster: string | undefined;
    protected readonly files = new Map<string, string>();

    public has = (name: string): boolean => this.files.has(name);
    public read = (name: string): string => this.files.get(name) ?? "";
    public write = (name: string, text: string): void => void this.files.set(name, text);
    /** This disk never gets a stamp, like those of the experimental engines. disks.ts has the model with stamps. */
    public store: Markers["store"] = () => {
        throw new Error("no stamps");
    };
    public remove = (name: string): void => void this.files.delete(name);
}

export interface Server {
    disk: Disk;
    runs: boolean;
    /** Whether the member's next pod gets a new disk. */
    isClaimDeleted: boolean;
}

export class Database {
    /** Each member that has a pod. */
    public readonly servers = new Map<string, Server>();
    /** The members that take part, whether they run or not. */
    public readonly inside = new Set<string>();
    private formed = 0;

    public constructor(private readonly history: History) {}

    /** Whether the member has every acknowledged write. A member that takes part has them all as soon as it runs. */
    public isWhole(member: string): boolean {
        const server = this.servers.get(member);
        return Boolean(server?.runs && this.inside.has(member) && server.disk.cluster);
    }

    public get whole(): string[] {
        return [...this.inside].filter((member) => this.isWhole(member));
    }

    /** The members that have data on a disk that they keep. */
    public get holders(): string[] {
        return [...this.servers]
            .filter(([, { disk, isClaimDeleted }]) => disk.cluster !== undefined && !isClaimDeleted)
            .map(([member]) => member);
    }

    /** The server starts with the data on its disk. */
    public start(member: string, forms: boolean): void {
        const server = this.servers.get(member)!;
        server.runs = true;
        if (forms && server.disk.cluster === undefined) {
            if ([...this.servers.values()].some(({ disk }) => disk.cluster)) {
                this.history.fail(`${member} forms a second cluster`);
            }
            server.disk.cluster = `cluster-${(this.formed += 1)}`;
            this.inside.clear();
            this.inside.add(member);
        } else if (server.disk.cluster !== undefined && !this.inside.has(member)) {
            this.history.fail(`${member} was retired, and comes back with its old data`);
        }
        this.copy();
    }

    /** Members that run with an empty disk get all data from a member that has it, and take part. */
    private copy(): void {
        const [source] = this.whole;
        if (source === undefined) return;
        for (const [member, { runs, disk }] of this.servers) {
            if (!runs || disk.cluster !== undefined) continue;
            disk.cluster = this.servers.get(source)!.disk.cluster;
            this.inside.add(member);
        }
    }
}
