// The settings of ALTER SYSTEM. They take precedence over the agent's configuration.

import { storeShared } from "../../../../../pod/shared-files";
import type { ServerSettings } from "../../plans";
import type { Local } from "./local";

const FILE = "postgresql.auto.conf";

/** The lines that would change a member's role, hide its server, or let it acknowledge a write that it can lose. */
const HARMFUL = new RegExp(
    `^(${[
        "(synchronous_standby_names|primary_\\w+|recovery_target\\w*|recovery_min_apply_delay|restore_command|quorum\\.\\w+) =",
        "(listen_addresses|port|unix_socket_directories|hot_standby) =",
        "(synchronous_commit|fsync|full_page_writes|wal_log_hints) = '(?!(on|remote_apply)')",
        "wal_level = '(?!logical')",
    ].join("|")})`,
    "i",
);

/** ALTER SYSTEM writes each setting in this form. */
export const alteredSettings = ({ data }: Local): ServerSettings =>
    Object.fromEntries(
        data
            .read(FILE)
            .matchAll(/^(\S+) = '(.*)'$/gm)
            .map(([, name, value]) => [name!, value!]),
    );

/** Returns whether there was one. The server must then read its configuration again. */
export function removeHarmfulSettings({ data, name, log }: Local): boolean {
    const lines = data.read(FILE).split("\n");
    const harmful = lines.filter((line) => HARMFUL.test(line));
    if (harmful.length === 0) return false;
    storeShared(`${data.path}/${FILE}`, lines.filter((line) => !harmful.includes(line)).join("\n"));
    const names = harmful.map((line) => line.split(" ")[0]!).join(", ");
    log(`${name} resets ${names}, which ALTER SYSTEM has set: replication depends on that`);
    return true;
}
