// What every part of the agent works with.

import type { Markers } from "../../../../pod/agent/markers";
import type { Member } from "../../../../pod/agent/member";
import type { ReplicaSet } from "../replica-set";

/** The mongod of this pod. Its host name is 127.0.0.1 here. */
export interface Server {
    readonly member: Member;
    readonly set: ReplicaSet;
    /** The directory in memory that the agent shares with mongod. It outlasts a restart of either container. */
    readonly files: Markers;
}

/** The file on the disk with the id of the replica set that the data belongs to. */
export const IDENTITY = "quorum-cluster";
