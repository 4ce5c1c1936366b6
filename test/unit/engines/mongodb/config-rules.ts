// An imitation of the server's checks of a replica set's configuration. Rules and messages are those of
// https://www.mongodb.com/docs/v8.0/reference/command/replSetReconfig/ and .../replica-configuration/.

import { serverError } from "./transcript.js";

/** A member in the configuration, with all defaults. */
export interface ConfigMember {
    readonly _id: number;
    readonly host: string;
    readonly priority: number;
    readonly votes: number;
    readonly hidden?: boolean;
    readonly secondaryDelaySecs?: number;
    readonly tags: Readonly<Record<string, string>>;
    readonly horizons?: Readonly<Record<string, string>>;
}

export interface SetConfig {
    readonly _id: string;
    readonly version: number;
    readonly term: number;
    readonly members: readonly ConfigMember[];
    readonly settings: { readonly replicaSetId: string };
}

const MAX_MEMBERS = 50;
const MAX_VOTERS = 7;

const invalid = (message: string) => serverError(93, message);
const incompatible = (message: string) => serverError(103, message);

/** Checks the members of one configuration. */
function checkMembers(members: readonly ConfigMember[]): void {
    if (members.length === 0 || members.length > MAX_MEMBERS) {
        throw invalid(
            `Replica set configuration contains ${members.length} members, but must have at least 1 and no more than ${MAX_MEMBERS}`,
        );
    }
    for (const key of ["_id", "host"] as const) {
        const values = members.map((member) => member[key]);
        const twice = values.find((value, index) => values.indexOf(value) !== index);
        if (twice !== undefined) {
            throw invalid(`Found two member configurations with same ${key} field, ${twice}`);
        }
    }
    if (new Set(members.map(({ horizons = {} }) => Object.keys(horizons).join())).size > 1) {
        throw invalid("Saw a replica set member with a different horizon mapping");
    }
    const voters = members.filter(({ votes }) => votes > 0).length;
    if (voters === 0 || voters > MAX_VOTERS) {
        throw invalid(
            `Replica set configuration contains ${voters} voting members, but must be at least 1 and no more than ${MAX_VOTERS}`,
        );
    }
    if (members.some(({ votes }) => votes !== 0 && votes !== 1)) {
        throw invalid("votes field value must be 0 or 1");
    }
    if (members.some(({ votes, priority }) => votes === 0 && priority > 0)) {
        throw invalid("priority must be 0 when non-voting (votes:0)");
    }
    if (members.some((each) => (each.hidden ?? each.secondaryDelaySecs) && each.priority > 0)) {
        throw invalid("priority must be 0 when hidden=true, and when secondaryDelaySecs is used");
    }
    if (!members.some(({ priority }) => priority > 0)) {
        throw invalid(
            "Replica set configuration must contain at least one non-arbiter member with priority > 0",
        );
    }
}

const versionOf = ({ version, term }: SetConfig): string => `{version: ${version}, term: ${term}}`;

/** Checks a change of the configuration. `self` is the primary that makes it. */
export function checkChange(old: SetConfig, next: SetConfig, self: string): void {
    checkMembers(next.members);
    if (next._id !== old._id) {
        throw incompatible(
            `New and old configurations differ in replica set name; old was ${old._id}, and new is ${next._id}`,
        );
    }
    if (next.version <= old.version) {
        throw incompatible(
            `New replica set configuration version and term must be greater than old, but ${versionOf(next)} is not greater than ${versionOf(old)} for replica set ${old._id}`,
        );
    }
    const own = next.members.find(({ host }) => host === self);
    if (own === undefined || own.priority === 0) {
        throw incompatible(
            `This node, ${self}, with _id ${own?._id ?? "none"} is not electable under the new configuration`,
        );
    }
    const voters = (config: SetConfig) =>
        config.members.filter(({ votes }) => votes > 0).map(({ host }) => host);
    const [before, after] = [voters(old), voters(next)];
    const changed = [
        ...before.filter((host) => !after.includes(host)),
        ...after.filter((host) => !before.includes(host)),
    ];
    if (changed.length > 1) {
        throw incompatible(
            "Non force replica set reconfig can only add or remove at most 1 voting member.",
        );
    }
}
