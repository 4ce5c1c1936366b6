// The cluster record as typed values. engines/shared/record.sh explains each field, and the membership job writes most of them.

/** The fields of the record that an agent uses. A text is empty if the record lacks it. */
export interface ClusterRecord {
    /** The API server refuses a write if the record has another version by then. */
    readonly version: string;
    /** The cluster's identity. Empty until the cluster is formed. */
    readonly cluster: string;
    readonly primary: string;
    /** The address behind the write Service. */
    readonly address: string;
    readonly members: readonly string[];
    readonly planned: readonly string[];
    readonly leaving: readonly string[];
    readonly retired: readonly string[];
    /** Entries MEMBER=NUMBER: retired members that come back. */
    readonly returning: readonly string[];
    readonly full: readonly string[];
    readonly bootstrap: string;
    readonly switchover: string;
    readonly turn: string;
    readonly isClosing: boolean;
}

/** The fields that an agent may write. */
export type Changes = Partial<
    Pick<
        ClusterRecord,
        "primary" | "address" | "members" | "returning" | "full" | "bootstrap" | "turn"
    >
>;

/** The parts of the EndpointSlice that hold the record. */
export interface EndpointSlice {
    readonly metadata: {
        readonly resourceVersion: string;
        readonly annotations?: Readonly<Record<string, string>>;
    };
    readonly endpoints?: readonly { readonly addresses: readonly string[] }[] | null;
}

export function recordOf({ metadata, endpoints }: EndpointSlice): ClusterRecord {
    const text = (name: string) => metadata.annotations?.[`quorum.dev/${name}`] ?? "";
    const list = (name: string) => text(name).split(",").filter(Boolean);
    return {
        version: metadata.resourceVersion,
        cluster: text("forming") === "" ? text("cluster-id") : "",
        primary: text("primary"),
        address: endpoints?.[0]?.addresses[0] ?? "",
        members: list("members"),
        planned: list("planned"),
        leaving: list("leaving"),
        retired: list("retired"),
        returning: list("returning"),
        full: list("full"),
        bootstrap: text("bootstrap"),
        switchover: text("switchover"),
        turn: text("turn"),
        isClosing: text("closing") !== "",
    };
}

/** The merge patch that makes these changes in this version of the record, and in no other. */
export function patchOf(version: string, { address, ...fields }: Changes): object {
    const annotations = Object.entries(fields).map(
        ([name, value]) => [`quorum.dev/${name}`, [value].flat().join(",") || null] as const,
    );
    return {
        metadata: { resourceVersion: version, annotations: Object.fromEntries(annotations) },
        ...(address !== undefined && {
            endpoints: address ? [{ addresses: [address], conditions: { ready: true } }] : [],
        }),
    };
}

/** The number of a retired member's return; empty if the member is not returning. */
export const returnOf = ({ returning }: ClusterRecord, member: string): string =>
    returning.find((entry) => entry.startsWith(`${member}=`))?.slice(member.length + 1) ?? "";

/** The other members that a survey asks: all that the record names, except retired ones. */
export const othersOf = (record: ClusterRecord, self: string): string[] =>
    [...new Set([...record.members, ...record.leaving, ...record.planned, record.primary])].filter(
        (name) => name !== self && name !== "",
    );
