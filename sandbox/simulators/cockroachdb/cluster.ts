// The replicated state of a simulated cluster, and the rules for its changes.

import { Refusal, type Store } from "../shared/index.js";
import type { Dialect } from "./dialect.js";

type Membership = "active" | "decommissioning" | "decommissioned";

/** A node in the cluster's state. */
export interface NodeRecord {
    readonly id: number;
    /** host:port */
    readonly address: string;
    readonly locality: string;
    readonly membership: Membership;
    /** Number of range replicas on the node. */
    readonly replicas: number;
}

/** The heartbeat of a node. */
export interface Liveness {
    readonly updatedAt: number;
    readonly startedAt: string;
    readonly build: string;
    readonly draining: boolean;
}

/** A node as `node status` shows it. */
export interface NodeStatus extends NodeRecord, Liveness {
    readonly isLive: boolean;
    /** Gossip has forgotten the node, so its gossiped values are printed as NULL. */
    readonly isForgotten: boolean;
}

/** A node without a heartbeat for this time is not live. Real: 9 s (liveness.go). */
const LIVE_MS = 6000;
export const HEARTBEAT_MS = 1000;
/** How long gossip remembers a silent node. Real: 2 h (NodeDescriptorTTL in gossip.go). */
const FORGOTTEN_MS = 30_000;

/** Maximum age of the ranges' metrics. Real: 10 s (DefaultMetricsSampleInterval). */
const COUNTED_MS = 3000;

/** Number of replicas that a node ends up with, and of those that move in one step. With these numbers a decommission takes seconds. */
const REPLICAS = 24;
const MOVED = 6;

const nodeKey = (id: number): string => `nodes/${String(id).padStart(4, "0")}`;

/** The replicated state of a cluster, accessed by the store of one node. */
export class Cluster {
    public constructor(
        private readonly store: Store,
        private readonly dialect: Dialect,
    ) {}

    public async nodes(): Promise<NodeStatus[]> {
        const records = await this.store.list("nodes/");
        const liveness = new Map(
            (await this.store.list("liveness/")).map(({ key, value }) => [
                key.split("/")[1],
                JSON.parse(value) as Liveness,
            ]),
        );
        const silentFor = ({ updatedAt }: Liveness): number => Date.now() - updatedAt;
        const starts = [...liveness.values()]
            .filter((said) => silentFor(said) < LIVE_MS)
            .map(({ startedAt }) => Date.parse(startedAt));
        return records.map(({ value }) => {
            const node = JSON.parse(value) as NodeRecord;
            const said = liveness.get(`${node.id}`) ?? {
                updatedAt: 0,
                startedAt: "",
                build: "",
                draining: false,
            };
            const isLive = silentFor(said) < LIVE_MS;
            // Gossip is in memory only. If all live nodes were started after the last heartbeat of this node, none of them knows it.
            const isUnknown = starts.every((at) => at > said.updatedAt);
            const isForgotten = !isLive && (silentFor(said) > FORGOTTEN_MS || isUnknown);
            return { ...node, ...said, isLive, isForgotten };
        });
    }

    /** The number of a new node. Numbers are never reused. */
    public async nextId(): Promise<number> {
        for (;;) {
            const [entry] = await this.store.list("next-id");
            if (!entry) {
                if (await this.store.create("next-id", "2")) return 1;
            } else if (await this.store.replace(entry, `${Number(entry.value) + 1}`)) {
                return Number(entry.value);
            }
        }
    }

    public async add(node: NodeRecord): Promise<void> {
        await this.store.put(nodeKey(node.id), JSON.stringify(node));
    }

    public async beat(id: number, liveness: Liveness): Promise<void> {
        await this.store.put(`liveness/${id}`, JSON.stringify(liveness));
    }

    /** Changes the record of a node. If another node changes it at the same time, `work` is called again. */
    public async change(
        id: number,
        work: (node: NodeRecord) => Partial<NodeRecord>,
    ): Promise<NodeRecord> {
        for (;;) {
            const [entry] = await this.store.list(nodeKey(id));
            if (!entry) throw new Refusal("node does not exist");
            const node = JSON.parse(entry.value) as NodeRecord;
            const changed = { ...node, ...work(node) };
            if (await this.store.replace(entry, JSON.stringify(changed))) return changed;
        }
    }

    public async setting(name: string): Promise<string> {
        const fallback = this.dialect.settings[name];
        if (fallback === undefined) throw new Refusal(`unknown cluster setting '${name}'`);
        return (await this.store.get(`settings/${name}`)) ?? fallback;
    }

    public async setSetting(name: string, value: string): Promise<void> {
        await this.setting(name);
        await this.store.put(`settings/${name}`, value);
        await this.store.put(`set-at/${name}`, `${Date.now()}`);
    }

    /** How long a setting has had this value, in milliseconds. 0 if it has another value, or was never set. */
    public async settingAge(name: string, value: string): Promise<number> {
        const at = await this.store.get(`set-at/${name}`);
        return at === undefined || (await this.setting(name)) !== value
            ? 0
            : Date.now() - Number(at);
    }

    public async replicationFactor(): Promise<number> {
        return Number((await this.store.get("zone/num_replicas")) ?? 3);
    }

    /** The series whose features are switched on. */
    public async activeVersion(): Promise<string> {
        return (await this.store.get("cluster/version")) ?? "";
    }

    /** Number of replicas that were on no live node at the last count. They have not been copied yet. */
    public async underReplicated(): Promise<number> {
        const isCounted = ({ isLive, startedAt }: NodeStatus): boolean =>
            isLive && Date.now() - Date.parse(startedAt) > COUNTED_MS;
        const lost = (await this.nodes()).filter(
            (node) => !isCounted(node) && node.membership !== "decommissioned",
        );
        return lost.reduce((sum, { replicas }) => sum + replicas, 0);
    }

    /** Why the replicas of these nodes cannot move, or `undefined` if they can. */
    public async blocked(leaving: readonly number[]): Promise<string | undefined> {
        const targets = (await this.nodes()).filter(
            ({ id, isLive, membership }) =>
                isLive && membership === "active" && !leaving.includes(id),
        );
        const factor = await this.replicationFactor();
        return targets.length >= factor
            ? undefined
            : `0 of ${targets.length} live stores are able to take a new replica for the range ` +
                  `(${targets.length} already have a voter, 0 already have a non-voter); likely not enough nodes in cluster`;
    }

    /** Switches on the features of a series permanently. Every node must run it. A dead node that was not decommissioned prevents it. */
    public async finalize(wanted: string): Promise<void> {
        const active = await this.activeVersion();
        if (wanted === active) return;
        const refusal = this.dialect.upgradeRefusal(active, wanted);
        if (refusal !== undefined) throw new Refusal(refusal);
        for (const node of await this.nodes()) {
            if (node.membership === "decommissioned") continue;
            if (!node.isLive) throw new Refusal(`n${node.id} required, but unavailable`);
            const series = this.dialect.series(node.build);
            if (series !== wanted) {
                throw new Refusal(
                    `binary version ${series} less than target cluster version ${wanted}`,
                );
            }
        }
        await this.store.put("cluster/version", wanted);
    }

    /** One step of the cluster's background work. Only one node runs it. */
    public async tick(): Promise<void> {
        const nodes = await this.nodes();
        for (const node of nodes) {
            const { id, isLive, membership, replicas } = node;
            if (membership === "active" && isLive && replicas < REPLICAS) {
                await this.change(id, (now) => ({
                    replicas: Math.min(REPLICAS, now.replicas + MOVED),
                }));
            }
            if (membership === "decommissioning" && replicas > 0 && !(await this.blocked([id]))) {
                await this.change(id, (now) =>
                    now.membership === "decommissioning"
                        ? { replicas: Math.max(0, now.replicas - MOVED) }
                        : {},
                );
            }
        }
        await this.upgradeByItself(nodes);
    }

    /** Without `cluster.auto_upgrade.enabled = false`, an upgrade is finalized as soon as the last node runs the new series. */
    private async upgradeByItself(nodes: readonly NodeStatus[]): Promise<void> {
        // All releases of KaiwuDB 3.x have the same cluster version.
        if (!this.dialect.isModern) return;
        const isHeld = (await this.setting("cluster.auto_upgrade.enabled")) === "false";
        const series = new Set(
            nodes
                .filter(({ membership }) => membership !== "decommissioned")
                .map(({ build }) => this.dialect.series(build)),
        );
        if (!isHeld && series.size === 1) {
            await this.finalize([...series][0]!).catch(() => undefined);
        }
    }
}
