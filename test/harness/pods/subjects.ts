// The tested engines: one subject for each way of replication, with its settings for the tests.
import type { Subject } from "./subject.js";
import { allIn } from "./command.js";
import type { FaultSubject } from "./faults.js";
import { leaderOf } from "./mongodb-client.js";
import { mongodbClient } from "./mongodb-in-sandbox.js";
import { mysqlClient, primaryOfRecord } from "./mysql-client.js";

import { postgresqlClient } from "./postgresql-client.js";
import { simulatorSqlClient } from "./simulator-client.js";
import { NO_MICROMAMBA } from "../lacks.js";
import { yugabytedbClient } from "./yugabytedb-client.js";

const mysql = {
    process: "mysqld",
    engine: "mysql",
    container: "mysql",
    image: "localhost/mysql:9.7",
    client: mysqlClient,
} as const;

export const mysqlAsync: FaultSubject = {
    ...mysql,
    title: "MySQL, asynchronous replication",
    cluster: "my-async",
    config: {
        replication: "async",
        version: "9.7.4",
        resources: { cpu: "100m", memory: "1Gi" },
    },
    failsOver: false,
    scale: { out: 5, again: 4 },
    leader: primaryOfRecord,
    allIn,
};

export const mysqlGroup: FaultSubject = {
    ...mysql,
    title: "MySQL, group replication",
    cluster: "my-group",
    config: {
        replication: "group",
        version: "9.7.4",
        resources: { cpu: "100m", memory: "1Gi" },
    },
    failsOver: true,
    scale: { out: 5, again: 5 },
    leader: primaryOfRecord,
    allIn,
};

export const postgresql: FaultSubject = {
    title: "PostgreSQL, quorum commit",
    cluster: "pgsql",
    engine: "postgresql",
    container: "postgresql",
    image: "localhost/postgresql:18",
    config: { resources: { cpu: "100m", memory: "512Mi" } },
    client: postgresqlClient,
    failsOver: true,
    scale: { out: 5, again: 4 },
    leader: primaryOfRecord,
    process: "postgres",
    allIn,
};

/** CockroachDB and KaiwuDB. */
const cockroachFamily = {
    simulator: true,
    client: (password: string) => simulatorSqlClient(26257, password),
    failsOver: true,
    scale: { out: 4, again: 5 },
} as const;

export const cockroachdb: Subject = {
    ...cockroachFamily,
    title: "CockroachDB (simulator)",
    cluster: "roach",
    engine: "cockroachdb",
    container: "cockroach",
    image: "localhost/cockroachdb-simulator:26.2.2",
    config: { version: "26.2.2", resources: { cpu: "50m", memory: "1Gi" } },
};

export const kaiwudb: Subject = {
    ...cockroachFamily,
    title: "KaiwuDB (simulator)",
    cluster: "kai",
    engine: "kaiwudb",
    container: "kwbase",
    image: "localhost/kaiwudb-simulator:3.4.0",
    config: { version: "3.4.0", resources: { cpu: "50m", memory: "1Gi" } },
};

export const mongodb: FaultSubject = {
    title: "MongoDB",
    lack: NO_MICROMAMBA,
    cluster: "mongo",
    engine: "mongodb",
    container: "mongodb",
    isFirstProcess: true,
    image: "localhost/mongo:8.0",
    config: { version: "8.0.23", resources: { cpu: "100m", memory: "1Gi" } },
    client: mongodbClient("mongo"),
    failsOver: true,
    scale: { out: 5, again: 4 },
    leader: leaderOf,
    process: "mongod",
    allIn,
};

export const yugabytedb: Subject = {
    title: "YugabyteDB (simulator)",
    simulator: true,
    cluster: "yuga",
    engine: "yugabytedb",
    container: "yugabytedb",
    image: "localhost/yugabytedb-simulator:2026.1.0.1-b1",
    config: { version: "2026.1.0.1-b1", resources: { cpu: "50m", memory: "1Gi" } },
    client: yugabytedbClient("yuga"),
    failsOver: true,
    scale: { out: 5, again: 5 },
};
