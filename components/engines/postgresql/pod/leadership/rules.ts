// Which members have an acknowledged write.

import { without } from "../../../../pod/record";

/** A write that is acknowledged by this rule is on the disk of the primary, and on those of `needed` confirmers. */
export interface CommitRule {
    readonly primary: string;
    /** In the order of their names. */
    readonly confirmers: readonly string[];
    readonly needed: number;
    /** Whether commits do not wait for the confirmers. Elections still do, so that they lose little. */
    readonly isAsync: boolean;
}

/** The replicas that are a majority together with the primary. */
export const neededAmong = (members: readonly string[]): number => Math.floor(members.length / 2);

/** Whether each write of these rules is on one of these members. When they have all left their term, these rules acknowledge nothing more. */
export const cover = (members: readonly string[], rules: readonly CommitRule[]): boolean =>
    rules.every(
        ({ primary, confirmers, needed }) =>
            members.includes(primary) || without(confirmers, ...members).length < needed,
    );

export const isSameRule = (one: CommitRule, other: CommitRule): boolean =>
    one.primary === other.primary &&
    one.needed === other.needed &&
    one.isAsync === other.isAsync &&
    one.confirmers.join() === other.confirmers.join();

/** The rules with a new last one. */
export const withRule = (rules: readonly CommitRule[], rule: CommitRule): CommitRule[] => [
    ...rules.filter((each) => !isSameRule(each, rule)),
    rule,
];
