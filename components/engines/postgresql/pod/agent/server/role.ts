// The server's configuration file, which has its role. It counts only while the server runs: each start writes it anew.

import { existsSync, renameSync } from "node:fs";
import { readTextIfAny, storeShared } from "../../../../../pod/shared-files";
import { nameIn } from "../../leadership/names";
import type { CommitRule } from "../../leadership/rules";
import type { ServerSettings } from "../../plans";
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

/** The file in the data directory with what initdb has chosen. */
const BASE = "postgresql.base.conf";

const quoted = (value: string) => `'${value.replaceAll(/['\\]/g, "$&$&").replaceAll("\n", "\\n")}'`;

export const linesOf = (settings: ServerSettings): string =>
    Object.entries(settings)
        .map(([name, value]) => `${name} = ${quoted(value)}\n`)
        .join("");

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

export function textOf(local: Local, role: Role): string {
    const settings = {
        include_if_exists: `${local.data.path}/${BASE}`,
        ...{ ...local.settings(), hba_file: local.access },
        ...settingsOf(local, role),
    };
    return `# ${JSON.stringify(role)}\n${linesOf(settings)}`;
}

export function writeRole(local: Local, role: Role): void {
    storeShared(configurationOf(local), textOf(local, role));
}

/** Keeps the settings without the role in the data directory too, where a restore and pg_upgrade read them. */
export function keepSettings({ data, settings }: Local): void {
    const [file, base] = [`${data.path}/postgresql.conf`, `${data.path}/${BASE}`];
    const text = linesOf({ include_if_exists: BASE, ...settings() });
    if (!existsSync(base) && existsSync(file)) renameSync(file, base);
    if (readTextIfAny(file) !== text) storeShared(file, text);
}

export function readRole(local: Local): Role | undefined {
    const [, json] = /^# (.*)/.exec(readTextIfAny(configurationOf(local))) ?? [];
    return json === undefined ? undefined : (JSON.parse(json) as Role);
}
