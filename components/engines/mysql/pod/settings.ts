// Where a running server differs from quorum:settings.

import { quoteString, type Sql } from "./sql";
import { RUN, type Settings } from "./plans";
import { textsOf } from "./queries";

/** The settings for which the server has a value of SET PERSIST. That takes precedence over the option files. */
export async function persistedOf(sql: Sql, { values }: Settings): Promise<string[]> {
    const names = Object.keys(values).map((name) =>
        quoteString(name.replace(/^default_(?=time_zone$)/, "")),
    );
    if (names.length === 0) return [];
    return textsOf(
        sql,
        `SELECT variable_name AS text FROM performance_schema.persisted_variables WHERE variable_name IN (${names.join()}) ORDER BY 1`,
    );
}

/** The server knows from which file each variable comes, and the agent writes report_host into the option file (agent/start.ts). */
const startedWith = ({ optionFile }: Settings): string =>
    `SELECT 1 FROM performance_schema.variables_info WHERE variable_name = 'report_host' AND variable_path = '${RUN}/${optionFile}'`;

export const wasStartedWith = async (sql: Sql, settings: Settings): Promise<boolean> =>
    (await sql(startedWith(settings))).length > 0;

/** A clause for each setting that is not in force. A server that was started with other settings has none. */
export async function differencesOf(sql: Sql, settings: Settings): Promise<string[]> {
    if (settings.differences === undefined) return [];
    return textsOf(sql, `${settings.differences} AND EXISTS (${startedWith(settings)}) ORDER BY 1`);
}
