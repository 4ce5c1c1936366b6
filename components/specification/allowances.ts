// Entries of `allowChanges`, as a refusal prints them: `version:9.7.4->9.7.1`. An entry allows that one change and no other.

import { z } from "zod";
import { nearest } from "./nearest";

/**
 * The refusals that can be overridden, and what each entry names.
 *
 * - `backup`: an upgrade to the named version or image without a recent base backup, or fewer days that can be restored
 * - `combination`: one update has several risky changes
 * - `diskLost`: the named members leave their disks, and start on other nodes
 * - `downtime`: a cutover may stop writes for the named seconds, to compare tables again
 * - `failover`: the named members are lost for good, with the writes that only they had acknowledged
 * - `image`: an image of another vendor, one that contradicts `version`, or one without the named libraries
 * - `kubernetes`: the update uses another Kubernetes cluster than the last one, and looks for the database's objects there
 * - `majorityLeaves`: the named members, half of all or more, leave at once
 * - `membersAway`: members are restarted although the named ones are down, behind, or busy with long work
 * - `owner`: code of the named roles may run as the superuser, in a major upgrade or in the load of a dump
 * - `passwords`: the named database gets the passwords that Pulumi once generated, because their Secret is gone and no member is ready
 * - `rehearsal`: the named change is made although its rehearsal has failed, or is required and missing
 * - `room`: members are created although Kubernetes has no room for them; the entry names the members, or what is missing
 * - `setting`: the named server setting is not known to be harmless
 * - `trust`: on MySQL, `users` or `kine` share a cluster, although one user can gain the others' rights on replicas and in restores.
 *   With `server`, a version before 9.7 runs, where it can gain all rights
 * - `unfinished`: a change that an incomplete update began is taken back
 * - `version`: a downgrade, or an upgrade that skips a version
 */
export const OVERRIDES = [
    "backup",
    "combination",
    "diskLost",
    "downtime",
    "failover",
    "image",
    "kubernetes",
    "majorityLeaves",
    "membersAway",
    "owner",
    "passwords",
    "rehearsal",
    "room",
    "setting",
    "trust",
    "unfinished",
    "version",
] as const;
export type Override = (typeof OVERRIDES)[number];

/** An entry of `allowChanges`. */
export type Allowance = `${Override}:${string}`;

const EXAMPLE = "version:9.7.4->9.7.1";

/** The entry that allows one change. It contains no spaces, so that users can copy it into a shell. */
export const allowance = (rule: Override, change: string): Allowance =>
    `${rule}:${change.replaceAll(/\s+/g, "")}`;

/** The members or changes that the entries for one rule name. */
export const allowedBy = (rule: Override, allowed: readonly string[]): readonly string[] =>
    allowed
        .filter((entry) => entry.startsWith(`${rule}:`))
        .flatMap((entry) => entry.slice(rule.length + 1).split(","));

/** The entry that allows a change for some members. Like the jobs, it takes entries that name them in another order, one by one, or with others. */
export function allowanceFor(
    rule: Override,
    members: readonly string[],
    allowed: readonly string[],
): Allowance {
    const naming = members.map((member) =>
        allowed.find((entry) => allowedBy(rule, [entry]).includes(member)),
    );
    return naming.includes(undefined) ? allowance(rule, members.join()) : (naming[0] as Allowance);
}

/** Why a server setting that Quorum does not know is refused; `undefined` if an entry allows it. `near` is a known one with a similar name. */
export function unknownSetting(name: string, near: string | undefined, allowed: readonly string[]) {
    const entry = allowance("setting", name);
    return allowed.includes(entry)
        ? undefined
        : `is not known to be harmless for the data and for Quorum${near === undefined ? "" : `; did you mean ${near}?`}. ` +
              `To use it at your own risk, keep this entry for as long as the setting: quorum:allowChanges ["${entry}"]`;
}

/** @internal The schema of an entry. */
export const allowanceSchema = z.string().superRefine((entry, context) => {
    const [written = "", change = ""] = entry.split(/:(.*)/s);
    const rule = OVERRIDES.find((name) => name === written);
    if (rule === undefined || change === "" || change.split(",").includes("*")) {
        const near = nearest(OVERRIDES, written);
        const message =
            rule === undefined
                ? `must begin with one of ${OVERRIDES.join(", ")}${near === undefined ? "" : `; did you mean "${near}"?`}`
                : `must name the one change that it allows: write what the refusal prints, such as ${EXAMPLE}`;
        context.addIssue({ code: "custom", message });
    } else if (rule === "downtime" && !/^\d+s$/.test(change)) {
        context.addIssue({ code: "custom", message: "must name seconds, such as downtime:60s" });
    }
});

/** The warning about an entry that overrides nothing. */
export const notNeeded = (entry: string): string =>
    `quorum:allowChanges names ${entry}, which nothing in this update needs: take it out.`;
