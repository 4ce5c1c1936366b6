// mysqld_exporter, for the add-on monitoring (https://github.com/prometheus/mysqld_exporter).

import type { ExporterPart } from "../engine";
import { SQL_PORT } from "./pod/plans";

const EXPORTER_IMAGE = "quay.io/prometheus/mysqld-exporter:v0.19.0";

const rateOf = (counter: string) =>
    `sum by (member) (rate(mysql_global_status_${counter}{}[$__rate_interval]))`;

export const exporter: ExporterPart = {
    image: EXPORTER_IMAGE,
    // The path /probe connects to any server that a caller names, with the same section of this file. With ssl-ca, only a server with the
    // members' certificate gets the password (config/config.go).
    files: (authorityFile) => ({ "my.cnf": `[client]\nssl-ca = ${authorityFile}\n` }),
    process: ({ host, user, configuration }) => ({
        command: [
            "mysqld_exporter",
            `--config.my-cnf=${configuration}/my.cnf`,
            `--mysqld.address=${host}:${SQL_PORT}`,
            `--mysqld.username=${user}`,
            "--collect.perf_schema.replication_group_member_stats",
        ],
        passwordVariable: "MYSQLD_EXPORTER_PASSWORD",
    }),
    up: "mysql_up",
    graphs: [
        { title: "Statements", unit: "ops", query: rateOf("questions") },
        { title: "Slow queries", unit: "ops", query: rateOf("slow_queries") },
        {
            title: "Pages read from outside of the buffer pool",
            unit: "ops",
            query: rateOf("innodb_buffer_pool_reads"),
        },
        { title: "Waits for row locks", unit: "ops", query: rateOf("innodb_row_lock_waits") },
    ],
};
