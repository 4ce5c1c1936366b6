// The cluster record: annotations `quorum.dev/NAME` of the write Service's EndpointSlice, and the one address in that EndpointSlice.
// The API server orders all writes to it (optimistic locking by resourceVersion), so only one of two concurrent writers succeeds.

import { isDeepStrictEqual } from "node:util";

import { Formats } from "./formats";
import type { Kubernetes, KubernetesObject } from "./kubernetes";
import type { Disk, Epoch } from "./stamp";

/** A release may raise the number only when no pod of an earlier one is left, because these stop reading the record. */
export const RECORD_FORMATS = new Formats([]);

/** How a field is stored in its annotation. A missing annotation is the empty text. */
interface Field<T> {
    readonly annotation: string;
    read(text: string): T;
    write(value: T): string;
}

type Entries = Readonly<Partial<Record<string, string>>>;

const text = (annotation: string): Field<string> => ({
    annotation,
    read: (stored) => stored,
    write: (value) => value,
});

const flag = (annotation: string): Field<boolean> => ({
    annotation,
    read: (stored) => stored !== "",
    write: (value) => (value ? "true" : ""),
});

/** Stored as `A,B`. */
const list = (annotation: string): Field<readonly string[]> => ({
    annotation,
    read: (stored) => stored.split(",").filter(Boolean),
    write: (values) => [...new Set(values)].join(","),
});

/** Stored as `A=1,B=2`. An entry with the value `undefined` is left out. */
const entries = (annotation: string): Field<Entries> => ({
    annotation,
    read: (stored) =>
        Object.fromEntries(
            [...stored.matchAll(/([^,=]+)=([^,]*)/g)].map(([, key, value]) => [key!, value]),
        ),
    write: (values) =>
        Object.entries(values)
            .flatMap(([key, value]) => (value === undefined ? [] : `${key}=${value}`))
            .join(","),
});

/** Stored as JSON. Other text counts as no value. */
const json = <T>(annotation: string): Field<T | undefined> => ({
    annotation,
    read: (stored) => {
        try {
            return (JSON.parse(stored) as T | null) ?? undefined;
        } catch {
            return undefined;
        }
    },
    write: (value) => (value === undefined ? "" : JSON.stringify(value)),
});

/** Stored as a JSON object. */
const table = <T>(annotation: string): Field<Readonly<Partial<Record<string, T>>>> => ({
    annotation,
    read: (stored) => json<Record<string, T>>(annotation).read(stored) ?? {},
    write: (values) => JSON.stringify(values).replace(/^\{\}$/, ""),
});

/** The last attempt to upgrade all members together (engines/postgresql/pod/upgrade/steps.ts). */
export interface MajorUpgrade {
    /** No other attempt has this value. */
    readonly attempt: string;
    /** The cluster's identity before the upgrade. */
    readonly from: string;
    /** The new major version. */
    readonly major: string;
    readonly primary: string;
    readonly step: "check" | "stop" | "convert" | "link" | "committed" | "done" | "failed";
    /** The replicas that have done their part of this step. */
    readonly ready: readonly string[];
    /** Member -> a number that it raises while it takes part. */
    readonly beats: Readonly<Partial<Record<string, number>>>;
    /** The term in which the new data begins. */
    readonly term?: number;
    /** Where the old version's log ends. */
    readonly checkpoint?: string;
    /** The owners whose code may run as the superuser. Default: none. */
    readonly owners?: readonly string[];
    /** Whether a database takes no clients, because its unique indexes are not rebuilt yet. Default: false. */
    readonly isClosed?: boolean;
    /** Why it has failed, or what is left to do when it is done. */
    readonly notes: readonly string[];
}

/** The fields that Pulumi writes. Pods only read them. */
const PLANNED = {
    /** When this record was created. */
    made: text("made"),
    /** A cluster existed already when this record was created. */
    wasFormed: flag("formed"),
    /** The hash of the input of the newest update's membership job. */
    plan: text("plan"),
    /** The number of the passwords that the newest update asks for. */
    rotate: text("rotate"),
    /** The hash of the input of the newest update's job for users and databases. Empty if the cluster has never had that job. */
    users: text("users"),
    /** The same for the job that sets their passwords. */
    userPasswords: text("user-passwords"),
    /** The names outside of Kubernetes that the newest update wants in the members' certificate. */
    outside: text("outside"),
    /** The major version that the newest update asks for, where members' pods do not depend on it. */
    wantedMajor: text("wanted-major"),
    /** The release from which the newest update takes the programs of the previous major version. */
    previous: json<{ readonly major: number; readonly image: string }>("previous"),
    /** The hash of the pods that the newest update wants. */
    pods: text("pods"),
    /** The member that the newest update restarts first. */
    first: text("first"),
    /** The members whose long work delays no job of the newest update. In a job's plan, they would run that job again. */
    mayBeBusy: list("may-be-busy"),
    /** There is an admission policy. */
    hasPolicy: flag("policy"),
    /** Changes with each update that must run the membership job to repair the cluster. */
    repairs: text("repairs"),
    /** The zones and the spread that Quorum chose, when quorum:zones names none. */
    zones: list("zones"),
    spread: text("spread"),
};

/** The fields that jobs and agents write. */
const KEPT = {
    /** The number of the record's format. Records of earlier releases have none, and format 1. */
    format: text("format"),
    /** The identity of the cluster. It is written when the cluster is formed, and changes only in a major upgrade. */
    clusterId: text("cluster-id"),
    /** The member on which the cluster is being formed, until that is done. */
    forming: text("forming"),
    /** Members whose data is part of the cluster. */
    members: list("members"),
    /** Members that the newest update wants. No other member is admitted. */
    planned: list("planned"),
    /** Members that are leaving. They are not admitted. */
    leaving: list("leaving"),
    /** Members that have left for good. They are not admitted either. */
    retired: list("retired"),
    /** Retired member that is planned again -> the number of its return. Its disk is emptied once for each number. */
    returning: entries("returning"),
    /** Member -> the other cluster whose data is on its disk; empty for an empty disk. */
    found: entries("found"),
    epoch: json<Epoch>("epoch"),
    /** Member -> what its disk says. */
    disks: table<Disk>("disks"),
    /** Member -> the volume that counts. Without an entry, that is the one on which its stamp was written. */
    volumes: table<string>("volumes"),
    /** The data of an earlier stack is being taken over, so members with an empty disk report that, too. */
    isAdopting: flag("adopting"),
    /** The member that leads. */
    primary: text("primary"),
    /** The member that leads when all members are healthy. Asynchronous MySQL names it only while another member stands in. */
    preferred: text("preferred"),
    /** Members whose disk is full. They must not lead. */
    full: list("full"),
    /** Since when the whole database is being removed, in seconds since 1970. No member accepts writes then. */
    closing: text("closing"),
    /** The member that is about to stop, until it has started again. No other member stops before that. */
    turn: text("turn"),
    /** The value of `pods` for which the last check before a restart has passed. */
    checked: text("checked"),
    /** The members in `failover:` entries with which a membership job has completed. These entries allow nothing any more. */
    usedUp: list("used-up"),
};

/** Fields that only some engines use. */
const OF_ENGINES = {
    /** MySQL: the member that may start the group again when no member is in it. */
    bootstrap: text("bootstrap"),
    /** MySQL: the next leader, while leadership moves. Only the membership job changes roles then. */
    switchover: text("switchover"),
    /** Asynchronous MySQL: the primary that hands over by itself, until its clients have moved. */
    handover: text("handover"),
    /** PostgreSQL: who leads, and who has the acknowledged writes (engines/postgresql/pod/leadership). */
    leadership: json<object>("leadership"),
    /** PostgreSQL: the value of quorum:durability. Empty in a cluster that Patroni runs. */
    durability: text("durability"),
    /** PostgreSQL: the member to which the primary is to hand over. */
    successor: text("successor"),
    /** PostgreSQL: member -> the address of its pod. So a failover needs no DNS. */
    addresses: entries("addresses"),
    /** PostgreSQL: the servers' settings that an update can change without new pods. */
    parameters: table<string>("parameters"),
    /** PostgreSQL: the hash of those settings, once they are in force. */
    settings: text("settings"),
    /** PostgreSQL: the member whose server is to restart for a setting. */
    restart: text("restart"),
    /** PostgreSQL: whether members keep their WAL for the add-on backup. */
    isArchived: flag("archived"),
    /** PostgreSQL: the slots of quorum:logicalDecoding that were created. */
    slots: list("slots"),
    /** Members that are about to leave. On PostgreSQL they must confirm no more writes, and on leaderless engines they get no new clients. */
    draining: list("draining"),
    /** PostgreSQL: the major version of the data. */
    major: text("major"),
    upgrade: json<MajorUpgrade>("upgrade"),
    /** PostgreSQL: the `attempt` of the last major upgrade after which all indexes were found valid. */
    comparedUpgrade: text("compared-upgrade"),
    /** CockroachDB, KaiwuDB: the member on which `init` has succeeded, until the cluster is formed. */
    initialized: text("initialized"),
    /** CockroachDB, KaiwuDB: node id -> its member. */
    nodes: entries("nodes"),
    /** CockroachDB, KaiwuDB: ids of the nodes that are out for good. */
    final: list("final"),
    /** KaiwuDB: the sizes that its caches were given last. */
    caches: entries("caches"),
    /** YugabyteDB: a value that each disk keeps from its first use. */
    token: text("token"),
    /** YugabyteDB: a master has written the token back into a record that was deleted. */
    isRestored: flag("restored"),
    /** YugabyteDB: members may take the data of an earlier stack over. */
    mayAdopt: flag("adopt"),
    /** YugabyteDB: the release series that the members were last allowed to run, and the one that was finalized last. */
    series: text("series"),
    finalized: text("finalized"),
};

const FIELDS = { ...PLANNED, ...KEPT, ...OF_ENGINES };

type Values<Fields> = {
    readonly [Name in keyof Fields]: Fields[Name] extends Field<infer T> ? T : never;
};

/** A pod and its node. */
export interface Target {
    readonly namespace: string;
    readonly pod: string;
    readonly node: string;
}

interface Address {
    /** The address behind the write Service; empty while that Service is closed. */
    readonly address: string;
    /** The pod with that address, once its agent has said so (agent/endpoint.ts). It is written only together with the address. */
    readonly target?: Target | undefined;
}

/** One version of the record. A text or a list is empty if the record lacks it. */
export interface ClusterRecord extends Values<typeof FIELDS>, Address {
    /** The API server refuses a write if the record has another version by then. */
    readonly version: string;
    /** The UID of the object. No other cluster has it. */
    readonly uid: string;
    /** The API server's time of the object's creation, in RFC 3339. */
    readonly created: string;
}

/** New values of fields. An empty value removes its annotation. */
export type Changes = Partial<Values<typeof KEPT & typeof OF_ENGINES> & Address>;

export type FieldName = keyof typeof FIELDS;

/** The name of a field's annotation. */
export const annotationOf = (name: FieldName): string => `quorum.dev/${FIELDS[name].annotation}`;

/** @throws NewerFormat */
export function recordOf({
    metadata,
    endpoints,
}: KubernetesObject<"endpointslices">): ClusterRecord {
    const format = metadata.annotations?.[annotationOf("format")] ?? 1;
    RECORD_FORMATS.check("the cluster record", Number(format));
    const values = (Object.keys(FIELDS) as FieldName[]).map((name) => [
        name,
        FIELDS[name].read(metadata.annotations?.[annotationOf(name)] ?? ""),
    ]);
    const { addresses, nodeName: node, targetRef } = endpoints?.[0] ?? {};
    const { namespace = "", name: pod = "" } = targetRef ?? {};
    return {
        ...(Object.fromEntries(values) as Values<typeof FIELDS>),
        address: addresses?.[0] ?? "",
        ...(node !== undefined && { target: { namespace, pod, node } }),
        version: metadata.resourceVersion ?? "",
        uid: metadata.uid ?? "",
        created: metadata.creationTimestamp ?? "",
    };
}

/** A record in which nothing was written yet. */
export const EMPTY_RECORD = recordOf({ metadata: {} });

const stored = (name: FieldName, value: unknown): string =>
    (FIELDS[name] as Field<unknown>).write(value);

/** Annotation -> its text; `null` where the annotation is removed. */
export const annotationsOf = (
    values: Partial<Values<typeof FIELDS>>,
): Record<string, string | null> =>
    Object.fromEntries(
        (Object.entries(values) as [FieldName, unknown][])
            .filter(([, value]) => value !== undefined)
            .map(([name, value]) => [annotationOf(name), stored(name, value) || null]),
    );

const endpointOf = (address: string, target: Target | undefined) => ({
    addresses: [address],
    conditions: { ready: true },
    ...(target && {
        nodeName: target.node,
        targetRef: { kind: "Pod", namespace: target.namespace, name: target.pod },
    }),
});

/** The merge patch that makes these changes in this version of the record, and in no other. */
export const patchOf = (version: string, { address, target, ...fields }: Changes): object => ({
    metadata: { resourceVersion: version, annotations: annotationsOf(fields) },
    ...(address !== undefined && {
        endpoints: address ? [endpointOf(address, target)] : [],
    }),
});

/** Whether the record has all these values already. */
export const hasValues = (
    record: ClusterRecord,
    { address, target, ...fields }: Changes,
): boolean =>
    (address ?? record.address) === record.address &&
    isDeepStrictEqual(target ?? record.target, record.target) &&
    (Object.entries(fields) as [FieldName, unknown][]).every(
        ([name, value]) =>
            value === undefined || stored(name, value) === stored(name, record[name]),
    );

/** Whether the cluster exists. The member that forms it may write the identity before the membership job has entered that member. */
export const isFormed = ({ clusterId, forming }: ClusterRecord): boolean =>
    clusterId !== "" && forming === "";

/** Why a member must not take part, whatever is on its disk, as a clause. `undefined` if there is no such reason. */
export function exclusion(record: ClusterRecord, member: string): string | undefined {
    if (union(record.leaving, record.retired).includes(member)) {
        return "was retired: its data is out of date, and it stays closed until pulumi up takes it back or removes it";
    }
    const wanted = union(record.planned, record.members, [record.forming]);
    return record.planned.length === 0 || wanted.includes(member)
        ? undefined
        : "is not in the plan of the newest update: it stays closed until pulumi up takes it back or removes it";
}

/** A list of members without some of them. */
export const without = (members: readonly string[], ...others: readonly string[]): string[] =>
    members.filter((member) => !others.includes(member));

/** The members of all lists, each once, in their first order. An empty name is left out. */
export const union = (...lists: readonly (readonly string[])[]): string[] => [
    ...new Set(lists.flat().filter(Boolean)),
];

/** Reads and writes the record. Every method rejects if the API server does not answer. */
export class RecordClient {
    public constructor(
        private readonly kubernetes: Kubernetes,
        private readonly name: string,
    ) {}

    public async read(): Promise<ClusterRecord> {
        return recordOf(await this.kubernetes.get("endpointslices", this.name));
    }

    /** Resolves to the changed record. Rejects with a conflict if another writer has changed the record since `record` was read. */
    public async write(record: ClusterRecord, changes: Changes): Promise<ClusterRecord> {
        // An address that stays keeps its target.
        const kept = changes.address === record.address ? record.target : undefined;
        const patch = patchOf(record.version, { ...changes, target: changes.target ?? kept });
        return recordOf(await this.kubernetes.patch("endpointslices", this.name, patch));
    }
}
