// What pg_upgrade leaves to the administrator: the versions of extensions, and the statistics that it does not carry over.

import { messageOf } from "../../../../pod/log";
import type { Tools } from "../../../../pod/pod";
import { commandOf } from "./pg-upgrade";

/** Resolves to the first column of a statement's rows. The superuser runs it. */
export type AskNames = (database: string, statement: string) => Promise<string[]>;

export const DATABASES =
    "SELECT datname AS name FROM pg_database WHERE datallowconn AND datconnlimit <> -2";

const UPDATES = `SELECT format('ALTER EXTENSION %I UPDATE', name) AS name FROM pg_available_extensions
    WHERE installed_version <> default_version`;

/** Resolves to a sentence for each step that has failed. The database works without them, and an owner's view can make an update fail. */
export async function finishUpgrade(
    tools: Tools,
    ask: AskNames,
    { major, sockets }: { readonly major: string; readonly sockets: string },
): Promise<string[]> {
    const notes: string[] = [];
    for (const database of await ask("postgres", DATABASES)) {
        for (const update of await ask(database, UPDATES)) {
            await ask(database, update).catch((error: unknown) =>
                notes.push(
                    `an extension of database ${JSON.stringify(database)} keeps its old version (${messageOf(error)}). Fix that, and run this there with quorum sql --admin: ${update}`,
                ),
            );
        }
    }
    const analysis = ["--all", "--analyze-only", "--missing-stats-only", "--quiet"];
    await tools
        .run(commandOf(major, "vacuumdb", `--host=${sockets}`, "--username=postgres", ...analysis))
        .catch((error: unknown) =>
            notes.push(
                `some statistics are missing (${messageOf(error)}). Run ANALYZE in each database`,
            ),
        );
    return notes;
}
