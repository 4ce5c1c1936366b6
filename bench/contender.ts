// A cluster whose write gaps are measured: Quorum's own, or one without Quorum.
import { eventually, type Pod } from "../test/harness/pods/kubernetes.js";
import { compare, type Difference, type EngineClient } from "../test/harness/pods/workload.js";

/** A Service may need this long to reach a new primary. */
const CONNECT_SECONDS = 60;

/** A cluster under test, with the operations that the disturbances need. */
export interface Contender {
    readonly name: string;
    /** Whether Quorum has made it. A benchmark fails if such a cluster loses a write; the others' losses are only printed. */
    readonly isQuorum?: boolean;
    readonly client: () => Promise<EngineClient>;
    readonly hosts: () => Promise<{ write: string; read: string }>;
    readonly pods: () => Promise<readonly Pod[]>;
    readonly leadersPod: () => Promise<Pod>;
    readonly moveLeadership: () => Promise<void>;
    readonly killLeader: () => Promise<void>;
    /** Resolves when all members are healthy again. */
    readonly healthy: () => Promise<void>;
}

/** The writes that a cluster has acknowledged in all rounds. A later disturbance, also of the other cluster, could lose any of them. */
export class AcknowledgedWrites {
    private ids: readonly number[] = [];

    public constructor(
        private readonly run: Record<"fail" | "print", (line: string) => void>,
        private readonly contender: Pick<Contender, "name" | "isQuorum" | "client" | "hosts">,
    ) {}

    public add(ids: readonly number[]): void {
        this.ids = this.ids.concat(ids);
    }

    /** Compares them with the primary's rows, and reports any difference. The first answer counts: a primary must not lag. */
    public async check(when: string): Promise<void> {
        const { name, isQuorum, client, hosts } = this.contender;
        let difference!: Difference;
        await eventually(`the primary of ${name} to answer`, CONNECT_SECONDS, async () => {
            difference = await compare(await client(), (await hosts()).write, this.ids);
            return true;
        });
        const { lost, doubled } = difference;
        if (lost.length + doubled.length === 0) return;
        const say = isQuorum ? this.run.fail : this.run.print;
        say(
            `${when}: ${name} has LOST ${lost.length} of ${this.ids.length} acknowledged writes, and has ${doubled.length} twice`,
        );
    }
}
