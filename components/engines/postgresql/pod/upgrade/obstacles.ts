// What keeps a running cluster from a major upgrade, as far as its catalogue and the image show it. The check before members are restarted
// asks this, and so does the primary before writes stop.

import { formatBytes } from "../../../../pod/backup/catalogue";
import { Refused } from "../../../../pod/log";
import type { Pod, Tools } from "../../../../pod/pod";
import type { Report } from "../../../../pod/report";
import { CommandError } from "../../../../pod/runner";
import { FOLLOWER } from "../accounts";
import { type AskNames, DATABASES } from "./databases";
import { LIBRARIES, missingLibraries, PROGRAM_SECONDS } from "./libraries";
import { commandOf } from "./pg-upgrade";

export interface Candidate {
    readonly pod: Pod;
    /** Asks the primary. The account needs only the role pg_monitor. */
    readonly ask: AskNames;
    readonly members: readonly string[];
    readonly from: string;
    readonly to: string;
}

/** A query for names -> the sentence about them. */
const OF_CLUSTER: Readonly<Record<string, (names: string) => string>> = {
    "SELECT gid AS name FROM pg_prepared_xacts": (names) =>
        `transactions are prepared: ${names}. End them by COMMIT PREPARED or ROLLBACK PREPARED`,
    "SELECT spcname AS name FROM pg_tablespace WHERE oid >= 16384": (names) =>
        `the server has tablespaces: ${names}. Move their objects to pg_default, and DROP TABLESPACE`,
    [`SELECT rolname AS name FROM pg_roles WHERE rolname = '${FOLLOWER}' AND rolcanlogin`]: () =>
        "the cluster still follows another server. Finish that migration with quorum:origin.cutover",
    "SELECT roname AS name FROM pg_replication_origin WHERE roname !~ '^pg_'": (names) =>
        `pg_upgrade would lose the positions of these replication origins: ${names}. Stop their writers, note pg_replication_origin_status, drop them, and create them again afterwards`,
    // pg_upgrade accepts a slot only if its reader has confirmed every change before the stop.
    "SELECT slot_name AS name FROM pg_replication_slots WHERE slot_type = 'logical' AND NOT active":
        (names) =>
            `logical slots have no reader: ${names}. Start their readers, or remove them from quorum:logicalDecoding.slots`,
};

const EXTENSIONS = "SELECT extname AS name FROM pg_extension";

/** Lines for a configuration file. Settings of extensions have a dot, and only their libraries know them. */
const SETTINGS = `SELECT name || ' = ' || ltrim(quote_literal(reset_val), 'E') AS name FROM pg_settings
    WHERE source = 'configuration file' AND name !~ '\\.|_file$'`;

/** The bytes of a database's catalogue, and two pages for each relation, which the new cluster creates empty. */
const CATALOGUE_BYTES = `SELECT (16384 * count(*) + sum(pg_total_relation_size(oid))
    FILTER (WHERE oid < 16384 AND relkind = 'r' AND relname <> 'pg_largeobject'))::text AS name FROM pg_class`;
/** The primary has the catalogue in the new directory, in the trial's, and in a dump. */
const CATALOGUES = 3;
/** The WAL of two new clusters, and the room that a member needs to go on writing. */
const SPARE_BYTES = 256 * 1024 * 1024;

/** @throws Refused with every obstacle and its remedy. */
export async function refuseObstacles(candidate: Candidate): Promise<void> {
    const { pod, ask, from, to } = candidate;
    const tools = await pod.tools();
    await refuseMissingPrograms(tools, from, to);
    const databases = await ask("postgres", DATABASES);
    const obstacles = [
        ...(await missingExtensions(tools, candidate, databases)),
        ...(await removedSettings(tools, candidate)),
        ...(await lackOfRoom(candidate, databases)),
    ];
    for (const [query, sentence] of Object.entries(OF_CLUSTER)) {
        const names = await ask("postgres", query);
        if (names.length > 0) obstacles.push(sentence(listOf(names)));
    }
    if (obstacles.length > 0) {
        const all = obstacles.map((text, at) => `(${at + 1}) ${text}`).join(". ");
        throw new Refused(
            `${all}. Change a key other than quorum:image in an update of its own, with quorum:version ${from}`,
        );
    }
}

/** A name may have any character, also a line break. */
const listOf = (names: readonly string[]): string =>
    names.map((name) => (/^[\w.-]+$/.test(name) ? name : JSON.stringify(name))).join(", ");

async function refuseMissingPrograms(tools: Tools, from: string, to: string): Promise<void> {
    for (const command of [commandOf(from, "postgres"), commandOf(to, "pg_upgrade")]) {
        await tools.run([...command, "--version"]).catch((error: unknown) => {
            if (!(error instanceof CommandError)) throw error;
            throw new Refused(
                `${command.at(-1)!} does not run in the image. Name an image of PostgreSQL ${to} that is built on the same Linux release as the present one, or that has ${from} too (quorum:image)`,
            );
        });
    }
}

async function missingExtensions(tools: Tools, { ask, to }: Candidate, databases: string[]) {
    const shared = (await tools.run(commandOf(to, "pg_config", "--sharedir"))).trim();
    const files = (await tools.run(["ls", `${shared}/extension`])).split("\n");
    const remedy = "Name an image with all of them (quorum:image), or drop what uses them";
    const [obstacles, used] = [[] as string[], new Set<string>()];
    for (const database of databases) {
        for (const library of await ask(database, LIBRARIES)) used.add(library);
        const installed = await ask(database, EXTENSIONS);
        const missing = installed.filter((name) => !files.includes(`${name}.control`));
        if (missing.length === 0) continue;
        obstacles.push(
            `PostgreSQL ${to} lacks extensions of database ${listOf([database])}: ${listOf(missing)}. ${remedy}`,
        );
    }
    const libraries = await missingLibraries(tools, to, [...used].sort());
    return libraries.length === 0
        ? obstacles
        : [...obstacles, `PostgreSQL ${to} lacks libraries: ${listOf(libraries)}. ${remedy}`];
}

/** `postgres -C` reads a configuration file without a data directory, and names every line that it does not accept. */
async function removedSettings(tools: Tools, { ask, to }: Candidate): Promise<string[]> {
    const file = tools.file("upgrade.conf", (await ask("postgres", SETTINGS)).join("\n"));
    const command = commandOf(to, "postgres", "-D", "/tmp", `--config_file=${file}`, "-C", "port");
    try {
        await tools.run(command, { seconds: PROGRAM_SECONDS });
        return [];
    } catch (error) {
        if (!(error instanceof CommandError)) throw error;
        const complaints = [...error.errors.matchAll(/LOG: {2}(.*?)( in file .*)?$/gm)];
        const said = complaints.map(([, text]) => text).join("; ") || error.message;
        return [
            `PostgreSQL ${to} does not take these settings: ${said}. Remove them from quorum:settings, or RESET them where ALTER SYSTEM has set them`,
        ];
    }
}

async function lackOfRoom({ pod, ask, members }: Candidate, databases: string[]) {
    let needed = SPARE_BYTES;
    for (const database of databases) {
        needed += CATALOGUES * Number((await ask(database, CATALOGUE_BYTES))[0]);
    }
    const { data = {} } = await pod.home.get("configmaps", pod.names.reports);
    const short = members.flatMap((member) => {
        const free = (JSON.parse(data[member] ?? "{}") as Partial<Report>).disk?.free;
        if (free === undefined) return `${member} has not reported its disk`;
        return free < needed ? `${member} has ${formatBytes(free)}` : [];
    });
    return short.length === 0
        ? []
        : [
              `each disk needs ${formatBytes(needed)} of free space, and ${short.join(", ")}. Raise quorum:storage.size`,
          ];
}
