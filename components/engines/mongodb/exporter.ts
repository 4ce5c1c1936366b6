// Percona's mongodb_exporter, for the add-on monitoring (https://github.com/percona/mongodb_exporter).

import type { ExporterPart } from "../engine";
import { PORT, USERS_DATABASE } from "./pod/plans";

const EXPORTER_IMAGE = "percona/mongodb_exporter:0.47.2";

export const exporter: ExporterPart = {
    image: EXPORTER_IMAGE,
    // Its path /scrape accepts only the server of this URL (exporter/server.go).
    process: ({ host, user, authorityFile }) => ({
        command: [
            "/mongodb_exporter",
            `--mongodb.uri=mongodb://${host}:${PORT}/${USERS_DATABASE}?tls=true&tlsCAFile=${authorityFile}`,
            `--mongodb.user=${user}`,
            "--mongodb.global-conn-pool",
            "--collector.diagnosticdata",
        ],
        passwordVariable: "MONGODB_PASSWORD",
    }),
    // mongodb_up stays 1 while the server refuses every question (seen with 0.47.2).
    up: "mongodb_ss_uptime",
    graphs: [
        {
            title: "Operations",
            unit: "ops",
            query: "sum by (legacy_op_type) (rate(mongodb_ss_opcounters{}[$__rate_interval]))",
            legend: "{{legacy_op_type}}",
        },
        {
            title: "Data in the cache",
            unit: "bytes",
            query: "max by (member) (mongodb_ss_wt_cache_bytes_currently_in_the_cache{})",
        },
    ],
};
