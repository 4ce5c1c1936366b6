// What a rehearsal needs to know about PostgreSQL. The origin job has disabled the copy's subscriptions, and dropped ALTER SYSTEM.

import type { RehearsalPart } from "../engine";

/** A preloaded library that runs scheduled jobs -> the settings that stop them, from its documentation. */
const SCHEDULERS = {
    pg_cron: { "cron.launch_active_jobs": "off" },
    pg_partman_bgw: { "pg_partman_bgw.dbname": "" },
    timescaledb: { "timescaledb.max_background_workers": "0" },
};

export const rehearsal: RehearsalPart = {
    closed: (settings) => {
        const libraries = settings["shared_preload_libraries"] ?? "";
        const stops = Object.entries(SCHEDULERS)
            .filter(([library]) => libraries.includes(library))
            .flatMap(([, values]) => Object.entries(values));
        const isArchiving = (name: string) => /^archive_(command|library)$/.test(name);
        const all = Object.entries(settings);
        return Object.fromEntries([
            ...all.filter(([name]) => !isArchiving(name)),
            // Without a command, `archive_mode` would keep all WAL.
            ...(all.some(([name]) => isArchiving(name))
                ? [["archive_command", "true"] as const]
                : []),
            ...stops,
        ]);
    },
    handsBack: false,
    // Every restart ends connections and refuses new ones. A new primary is read-only at first, and gets its slots later.
    loggedError:
        /\b(ERROR|FATAL|PANIC): {2}(?!the database system is|terminating \w+( process)? due to administrator|could not (connect to the primary|receive data from WAL|send end-of-streaming)|streaming replication receiver|cannot execute INSERT in a read-only|.*replication slot "quorum_\w+" does not exist).*/,
};
