// The server's configuration file, which has its role. It counts only while the server runs: each start writes it anew.

import { readTextIfAny, storeShared } from "../../../../../pod/shared-files";
import type { CommitRule } from "../../leadership/rules";
import type { Source } from "../decide/steps";
import type { Local } from "./local";

export type Role =
    | { readonly is: "replica"; readonly source?: Source }
    | {
          readonly is: "primary";
          readonly term: number;
          readonly rule: CommitRule;
          /** Whether the server may not know yet that commits wait again (commits.ts). */
          readonly maySkipWaits: boolean;
      };

/** The name of a member's slot and of its connection in one term. */
export const nameIn = (term: number, member: string): string =>
    `t${term}_${member.replaceAll("-", "_")}`;

/** Matches these names, in SQL too. */
export const OF_A_TERM = /^t\d+_/;

/**
 * No connection has this name. The setting is never empty without need: its checkpointer tells a server that commits must wait, and a busy
 * one reads a new setting late.
 */
const NOBODY = "nobody";

/** The value of `synchronous_standby_names`. */
export function standbyNames(term: number, { confirmers, needed, isAsync }: CommitRule): string {
    if (needed === 0 || isAsync) return "";
    return `ANY ${needed} (${confirmers.map((name) => nameIn(term, name)).join() || NOBODY})`;
}

export const configurationOf = ({ home }: Local): string => `${home}/postgresql.conf`;

const quoted = (value: string) => `'${value.replaceAll(/['\\]/g, "$&$&")}'`;

function settingsOf({ name, conninfo }: Local, role: Role): Record<string, string> {
    if (role.is === "primary") {
        const { term, rule } = role;
        return { "quorum.term": `${term}`, synchronous_standby_names: standbyNames(term, rule) };
    }
    if (!role.source) return { synchronous_standby_names: NOBODY };
    const { primary, term } = role.source;
    return {
        synchronous_standby_names: NOBODY,
        primary_conninfo: `${conninfo(primary, "replication")} application_name=${nameIn(term, name)}`,
        primary_slot_name: nameIn(term, name),
    };
}

export function writeRole(local: Local, role: Role): void {
    const settings = Object.entries({ include: local.settings, ...settingsOf(local, role) });
    const lines = settings.map(([name, value]) => `${name} = ${quoted(value)}\n`);
    storeShared(configurationOf(local), `# ${JSON.stringify(role)}\n${lines.join("")}`);
}

export function readRole(local: Local): Role | undefined {
    const [, json] = /^# (.*)/.exec(readTextIfAny(configurationOf(local))) ?? [];
    return json === undefined ? undefined : (JSON.parse(json) as Role);
}
