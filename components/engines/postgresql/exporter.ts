// postgres_exporter, for the add-on monitoring (https://github.com/prometheus-community/postgres_exporter).

import type { ExporterPart } from "../engine";

const EXPORTER_IMAGE = "quay.io/prometheuscommunity/postgres-exporter:v0.19.1";

/** The name has a wrong unit: the value is a number of transactions. */
const OLDEST_ID_AGE = "pg_database_wraparound_age_datfrozenxid_seconds";

export const exporter: ExporterPart = {
    image: EXPORTER_IMAGE,
    // The path /probe connects to any server that a caller names. It would send a password from PGPASSWORD or PGPASSFILE, and does not
    // use this one.
    process: ({ host, user, passwordFile, authorityFile }) => ({
        command: ["postgres_exporter", "--collector.database_wraparound"],
        env: {
            DATA_SOURCE_URI: `${host}/postgres?sslmode=verify-full&sslrootcert=${authorityFile}&connect_timeout=10`,
            DATA_SOURCE_USER: user,
            DATA_SOURCE_PASS_FILE: passwordFile,
        },
    }),
    up: "pg_up",
    transactionIds: { age: OLDEST_ID_AGE, frozenAt: "pg_settings_autovacuum_freeze_max_age" },
    graphs: [
        {
            title: "Commits",
            unit: "ops",
            query: "sum by (member) (rate(pg_stat_database_xact_commit{}[$__rate_interval]))",
        },
        {
            title: "Blocks read from outside of the shared buffers",
            unit: "ops",
            query: "sum by (member) (rate(pg_stat_database_blks_read{}[$__rate_interval]))",
        },
        {
            title: "Longest transaction",
            unit: "s",
            query: "max by (member) (pg_stat_activity_max_tx_duration{})",
        },
        {
            title: "Age of the oldest transaction ID",
            unit: "short",
            query: `max by (datname) (${OLDEST_ID_AGE}{})`,
            legend: "{{datname}}",
        },
    ],
};
