// What a cluster uses and the next release series has removed. No list says what that is: a member is compared with an empty server of the
// new image.

import type { UpgradeCheckJob } from "../../../../pod/jobs/verbs";
import { union } from "../../../../pod/record";
import { compareSeries, seriesOf } from "../../../../specification/series";
import { AS_ROOT } from "../accounts";
import { errorNumber, quoteName, quoteString, type Sql } from "../sql";
import { textsOf } from "../queries";
import type { Servers } from "../servers";
import { versionOfServer } from "../version";
import { callersOf, isBuiltIn } from "./calls";
import { withScratchServer } from "./scratch-server";

/** The new image's series, and a session of its empty server. */
interface Next {
    readonly series: string;
    readonly sql: Sql;
    /** Joins names for the refusal, which has limited room. */
    readonly list: (names: readonly string[]) => string;
}

const MOST_NAMES = 12;

/** A sentence with its remedy for each thing that the upgrade would break. There are none if no member that answers changes its series. */
export async function removedInNextSeries(
    job: UpgradeCheckJob,
    servers: Servers,
): Promise<string[]> {
    const { pod, record } = job;
    const series = seriesOf(await versionOfServer(job.pod));
    const older = [...(await servers.statesOf(union([record.primary], record.members)))]
        .filter(([, { version }]) => compareSeries(seriesOf(version), series) < 0)
        .map(([member]) => member);
    if (older.length === 0) return [];
    await job.step(`compare the cluster with an empty server of ${series}`);
    const list = (names: readonly string[]) => {
        if (names.length <= MOST_NAMES) return names.join(", ");
        for (const name of names) job.log(`not for ${series}: ${name}`);
        return `${names.slice(0, MOST_NAMES).join(", ")} and ${names.length - MOST_NAMES} more in the job's log`;
    };
    return withScratchServer(pod, async (sql) => {
        const next = { series, sql, list };
        const problems: string[] = [];
        // Plugins and persisted settings are not replicated. Plugins come first, because they bring settings and logins.
        for (const member of older) {
            for (const find of [removedPlugins, removedSettings]) {
                problems.push(...(await servers.ask(member, (old) => find(old, next, member))));
            }
        }
        for (const find of [removedLogins, removedFunctions]) {
            problems.push(...(await servers.ask(older[0]!, (old) => find(old, next))));
        }
        return problems;
    });
}

const PLUGINS = "information_schema.plugins WHERE plugin_status = 'ACTIVE'";
const pluginsOf = (sql: Sql) => textsOf(sql, `SELECT plugin_name AS text FROM ${PLUGINS}`);

/** Installs the member's plugins in the empty server. */
async function removedPlugins(old: Sql, next: Next, member: string): Promise<string[]> {
    const plugins = await old<{ name: string; file: string }>(
        `SELECT plugin_name AS name, plugin_library AS file FROM ${PLUGINS} AND plugin_library IS NOT NULL`,
    );
    for (const { name, file } of plugins) {
        await next
            .sql(`INSTALL PLUGIN ${quoteName(name)} SONAME ${quoteString(file)}`)
            .catch((error: unknown) => {
                if (errorNumber(error) === undefined) throw error;
            });
    }
    const present = await pluginsOf(next.sql);
    const lacking = plugins.map(({ name }) => name).filter((name) => !present.includes(name));
    if (lacking.length === 0) return [];
    return [
        `MySQL ${next.series} lacks plugins that ${member} has: ${next.list(lacking)}. Run UNINSTALL PLUGIN with each name on the primary, ${AS_ROOT}. Then copy each replica again that has them (docs/engines/mysql.md, recipes).`,
    ];
}

/** A name with a dot belongs to a component, which the empty server has not installed. */
async function removedSettings(old: Sql, next: Next, member: string): Promise<string[]> {
    const persisted = await textsOf(
        old,
        "SELECT variable_name AS text FROM performance_schema.persisted_variables WHERE variable_name NOT LIKE '%.%' ORDER BY 1",
    );
    const known = await next.sql<{ Variable_name: string }>("SHOW GLOBAL VARIABLES");
    const removed = persisted.filter((name) => known.every((row) => row.Variable_name !== name));
    if (removed.length === 0) return [];
    return [
        `MySQL ${next.series} has removed settings that SET PERSIST has set on ${member}: ${next.list(removed)}. ` +
            `Run RESET PERSIST with each name on ${member}, ${AS_ROOT}.`,
    ];
}

/** A locked account, such as a role or a definer, needs no login. */
async function removedLogins(old: Sql, next: Next): Promise<string[]> {
    const present = (await pluginsOf(next.sql)).map(quoteString);
    const accounts = await textsOf(
        old,
        `SELECT CONCAT(QUOTE(user), '@', QUOTE(host), ' (', plugin, ')') AS text FROM mysql.user
        WHERE account_locked = 'N' AND plugin NOT IN (${present.join()}) ORDER BY user, host`,
    );
    if (accounts.length === 0) return [];
    return [
        `MySQL ${next.series} lacks the login plugins of these accounts: ${next.list(accounts)}. ` +
            "Run ALTER USER ... IDENTIFIED WITH caching_sha2_password BY '...' for each on the primary, or drop it.",
    ];
}

/** A loadable function comes with its plugin, component or library, and not with the server. */
async function removedFunctions(old: Sql, next: Next): Promise<string[]> {
    const loadable = await textsOf(
        old,
        "SELECT UPPER(udf_name) AS text FROM performance_schema.user_defined_functions",
    );
    const uses: string[] = [];
    for (const [name, callers] of await callersOf(old)) {
        if (loadable.includes(name) || (await isBuiltIn(next.sql, name))) continue;
        if (!(await isBuiltIn(old, name))) continue;
        uses.push(...[...callers].map((caller) => `${name}() in ${caller}`));
    }
    if (uses.length === 0) return [];
    return [
        `MySQL ${next.series} has removed functions that stored code calls: ${next.list(uses.sort())}. ` +
            "Change or drop each of these objects (docs/engines/mysql.md, upgrades).",
    ];
}
