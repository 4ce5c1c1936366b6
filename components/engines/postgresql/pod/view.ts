// The state of the database cluster, from what each member's Patroni says about itself. Pure.

import { MAX_LAG_BYTES } from "./plans";

/** The answer to GET /patroni (patroni/api.py, get_postgresql_status). Most fields are missing while the server does not run. */
export interface Status {
    /** `name` is the name of the pod. */
    readonly patroni: { readonly name: string };
    readonly state: string;
    readonly role?: string;
    /** A replica has none while its server has another password of replication than the Secret. */
    readonly timeline?: number | null;
    /** Positions in the WAL, in bytes. */
    readonly xlog?: Readonly<
        Partial<Record<"location" | "received_location" | "replayed_location", number | null>>
    >;
    readonly replication_state?: string;
    /** The clients that replicate from this server. */
    readonly replication?: readonly {
        readonly application_name: string;
        readonly sync_state?: string;
    }[];
    readonly database_system_identifier?: string;
    readonly cluster_unlocked?: boolean;
    /** Whether a leader that cannot reach the API server has called this member lately. */
    readonly failsafe_mode_is_active?: boolean;
    readonly pending_restart?: boolean;
    readonly tags?: { readonly failover_priority?: number };
}

/** Patroni, its slots and its streams have the names of pods. */
export const memberOf = (pod: string): string => pod.replace(/-[^-]*$/, "");
const nameOf = (status: Status): string => memberOf(status.patroni.name);

/** The end of the WAL that a member has written. 0 while its server does not run. */
export const endOfWal = ({ xlog = {} }: Status): number =>
    Math.max(xlog.location ?? 0, xlog.received_location ?? 0, xlog.replayed_location ?? 0);

export const isRunningReplica = ({ role, state }: Status): boolean =>
    role === "replica" && state === "running";

export const isStreaming = (status: Status): boolean => status.replication_state === "streaming";

/** The members that have answered. A member that is missing here is unknown: it may be lost, or only out of reach. */
export class View {
    /** The running primary that holds the lock. Of several, the one on the newest timeline. */
    public readonly leader: string | undefined;
    private readonly statuses: ReadonlyMap<string, Status>;

    public constructor(statuses: readonly Status[]) {
        const [leader] = statuses
            .filter((each) => each.role === "primary" && each.state === "running")
            .filter((each) => !each.cluster_unlocked)
            .sort((one, other) => (other.timeline ?? 0) - (one.timeline ?? 0));
        this.leader = leader && nameOf(leader);
        this.statuses = new Map(statuses.map((each) => [nameOf(each), each]));
    }

    public statusOf(member: string | undefined): Status | undefined {
        return member === undefined ? undefined : this.statuses.get(member);
    }

    /** The leader, and the members that stream. */
    public get takingPart(): string[] {
        return this.those((status, member) => member === this.leader || isStreaming(status));
    }

    /** The leader, and the members that follow it closely. */
    public get upToDate(): string[] {
        return this.takingPart.filter((each) => (this.lagOf(each) ?? Infinity) <= MAX_LAG_BYTES);
    }

    /** The leader, and all members that it sends WAL to. Backups and other clients replicate too, under other names. */
    public get listedByLeader(): string[] | undefined {
        if (this.leader === undefined) return undefined;
        const { replication = [] } = this.statusOf(this.leader)!;
        const pods = replication.map((each) => each.application_name);
        return [this.leader, ...pods.filter((pod) => /-\d+-0$/.test(pod)).map(memberOf)];
    }

    /** How many bytes of the leader's WAL a member has not received; `undefined` if that is unknown. */
    public lagOf(member: string): number | undefined {
        if (member === this.leader) return 0;
        const leader = this.statusOf(this.leader);
        const received = this.statusOf(member)?.xlog?.received_location;
        return leader && received ? Math.max(0, endOfWal(leader) - received) : undefined;
    }

    /** Whether a replica has much WAL left to replay, as after a pause. It would have to replay that before it accepts writes. */
    public hasBacklog(member: string): boolean {
        const xlog = this.statusOf(member)?.xlog;
        return (
            (xlog?.received_location ?? 0) - (xlog?.replayed_location ?? Infinity) > MAX_LAG_BYTES
        );
    }

    /** The members that have data, whether or not their servers run. */
    public get withData(): string[] {
        return this.those(({ role }) => role !== "uninitialized");
    }

    /** Whether a server runs as primary, with or without the lock. A replica shows that by its stream, or by a call in failsafe mode. */
    public get hasPrimary(): boolean {
        const signs = (status: Status) =>
            (status.role === "primary" && status.state === "running") ||
            isStreaming(status) ||
            status.failsafe_mode_is_active === true;
        return this.those(signs).length > 0;
    }

    public get runningReplicas(): string[] {
        return this.those(isRunningReplica);
    }

    /** The replicas that Patroni could promote although another one has a newer timeline. It compares only positions in the WAL. */
    public get aheadOnOlderTimeline(): string[] {
        const replicas = [...this.statuses.values()].filter(isRunningReplica);
        const newest = this.newestTimelineOf(this.runningReplicas);
        const end = Math.max(
            ...replicas.filter(({ timeline }) => timeline === newest).map(endOfWal),
        );
        return replicas
            .filter((each) => (each.timeline ?? newest) < newest && endOfWal(each) >= end)
            .map(nameOf);
    }

    /** The highest timeline that one of these members reports; 0 if none reports one. */
    public newestTimelineOf(members: readonly string[]): number {
        return Math.max(0, ...members.map((member) => this.statusOf(member)?.timeline ?? 0));
    }

    /** Whether only this member has the priority of the preferred leader (agent/configuration.ts). */
    public prefers(member: string): boolean {
        return this.those(({ tags }) => (tags?.failover_priority ?? 1) > 1).join() === member;
    }

    private those(holds: (status: Status, member: string) => boolean): string[] {
        return [...this.statuses].flatMap(([member, each]) => (holds(each, member) ? member : []));
    }
}
