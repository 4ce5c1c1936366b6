// Patroni's DCS (distributed configuration store): the annotations of its ConfigMaps, with its settings, the leader's lock, and its note of
// the members that confirm writes.

import { isDeepStrictEqual } from "node:util";
import { podOf } from "../../../plan/names";
import { unlessMissing } from "../../../pod/kubernetes";
import type { Pod } from "../../../pod/pod";
import type { PatroniSettings } from "./plans";
import { memberOf } from "./view";

/** ConfigMap -> the annotations that Quorum reads (patroni/dcs/kubernetes.py). */
interface Annotations {
    /** `initialize` is the identity of the database, once initdb is complete. The others are JSON. */
    readonly config: "initialize" | "config" | "history";
    /** `leader` is the pod that holds the lock, and `optime` its position. The others are JSON; `failsafe` has the pods that the leader knows. */
    readonly leader: "leader" | "renewTime" | "optime" | "failsafe" | "slots" | "retain_slots";
    /** With quorum commit: the last leader, and its voters. Any group of more than `quorum` voters has every acknowledged write. */
    readonly sync: "leader" | "sync_standby" | "quorum";
}

export type Key = keyof Annotations;

/** The annotations of one ConfigMap. They are empty if it does not exist. */
export type Notes<K extends Key> = Readonly<Partial<Record<Annotations[K], string>>> & {
    /** The version of the ConfigMap, if it exists. */
    readonly version?: string | undefined;
};

/** The change that removes the note of the last leader and its voters. */
export const NO_LAST_LEADER = { leader: null, sync_standby: null, quorum: null };

/** The last leader that Patroni has noted; empty if there is none. With quorum commit only that member is sure to have every write. */
export const lastLeaderOf = (sync: Notes<"sync">): string => memberOf(sync.leader ?? "");

/**
 * The note that an election leaves with quorum commit: no last leader, and the elected member as the only voter. Patroni ignores a note
 * without a leader (patroni/dcs/__init__.py, SyncState), and the next leader replaces it.
 */
export const electionNote = (member: string) => ({
    leader: null,
    sync_standby: podOf(member),
    quorum: "0",
});

/** The member of an {@link electionNote}, which has every acknowledged write; empty for any other note. */
export const electedOf = (sync: Notes<"sync">): string =>
    lastLeaderOf(sync) === "" ? (votersOf(sync)[0] ?? "") : "";

export const votersOf = ({ sync_standby = "" }: Notes<"sync">): string[] =>
    [...new Set(sync_standby.split(","))].filter(Boolean).map(memberOf);

/**
 * The members in Patroni's failsafe list; `undefined` if there is no list. A leader that cannot reach the API server stays primary while it
 * reaches them. So Patroni promotes no other member, and logs no reason (patroni/ha.py, is_healthiest_node). The leader leaves out
 * each member that has no pod. Quorum changes the list only to let a member replace a lost leader.
 */
export const failsafeListOf = ({ failsafe }: Notes<"leader">): string[] | undefined =>
    failsafe?.startsWith("{")
        ? Object.keys(JSON.parse(failsafe) as object).map(memberOf)
        : undefined;

/** Whether the failsafe list lets Patroni promote a member. */
export const passesFailsafe = (lock: Notes<"leader">, member: string): boolean =>
    failsafeListOf(lock)?.includes(member) ?? true;

/** The failsafe list with one more member. The next leader writes the addresses again. */
export const failsafeWith = ({ failsafe = "{}" }: Notes<"leader">, member: string): string =>
    JSON.stringify({ ...(JSON.parse(failsafe) as object), [podOf(member)]: "" });

/**
 * Whether a leader needs another member to acknowledge a write. A leader without voters takes the confirmation of any client that replicates
 * (`synchronous_standby_names = '*'`), and a client of logical decoding gives one.
 */
export function needsReplica(config: Notes<"config">): boolean {
    const { synchronous_mode_strict, postgresql } = settingsOf(config);
    return synchronous_mode_strict === true && postgresql?.parameters?.["wal_level"] !== "logical";
}

export const settingsOf = ({ config }: Notes<"config">): PatroniSettings =>
    config ? (JSON.parse(config) as PatroniSettings) : {};

const isObject = (value: unknown): value is Record<string, unknown> =>
    typeof value === "object" && value !== null && !Array.isArray(value);

/** Settings after a change, as Patroni merges them (patroni/utils.py, patch_config). */
function merged(old: unknown, change: unknown): unknown {
    if (!isObject(change)) return change;
    const all = new Map(Object.entries(isObject(old) ? old : {}));
    for (const [name, value] of Object.entries(change)) {
        if (value === null) all.delete(name);
        else all.set(name, merged(all.get(name), value));
    }
    return Object.fromEntries(all);
}

/** Every method rejects if the API server does not answer. */
export class Dcs {
    public constructor(private readonly pod: Pod) {}

    public async read<K extends Key>(key: K): Promise<Notes<K>> {
        const { metadata } = (await this.pod.local.find("configmaps", this.nameOf(key))) ?? {};
        return { ...metadata?.annotations, version: metadata?.resourceVersion } as Notes<K>;
    }

    /** Changes annotations, if the ConfigMap exists; `null` removes one. With `version`, it rejects if there is a newer one. */
    public async change<K extends Key>(
        key: K,
        annotations: Partial<Record<Annotations[K], string | null>>,
        version?: string,
    ): Promise<void> {
        const metadata = { resourceVersion: version, annotations };
        await unlessMissing(this.pod.local.patch("configmaps", this.nameOf(key), { metadata }));
    }

    /**
     * Changes Patroni's settings where they differ, and resolves to false if there are none yet: the first leader creates them. The REST
     * API must not be used for this: when no member leads, a request to it can result in two leaders (members.ts, `view`).
     */
    public async configure(change: PatroniSettings): Promise<boolean> {
        const notes = await this.read("config");
        if (notes.version === undefined) return false;
        const settings = merged(settingsOf(notes), change);
        if (!isDeepStrictEqual(settings, settingsOf(notes))) {
            await this.change("config", { config: JSON.stringify(settings) }, notes.version);
        }
        return true;
    }

    /**
     * Ends the pause that a removal of the whole database has left (agent/stop.ts). A paused Patroni starts no server and promotes none.
     */
    public resume(): Promise<boolean> {
        return this.configure({ pause: null });
    }

    private nameOf(key: Key): string {
        return `${this.pod.cluster.name}-${key}`;
    }
}
