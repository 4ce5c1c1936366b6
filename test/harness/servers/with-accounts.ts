// Plain servers that have the accounts of a formed cluster, so that its jobs can log in. `options` are further options of the server.
import { writeFileSync } from "node:fs";
import { createApplication } from "../../../components/engines/mysql/pod/jobs/application.js";
import { accountsCreation } from "../../../components/engines/postgresql/pod/accounts.js";
import { postgresql } from "../../../components/engines/postgresql/postgresql.js";
import { PATHS } from "../../../components/pod/paths.js";
import type { Pod } from "../../../components/pod/pod.js";
import type { LocalCluster } from "./pods.js";
import { Server } from "./servers.js";

/** Over the network, the server has a member's rules for logins. */
export function postgresqlWithAccounts(
    cluster: LocalCluster,
    ...options: string[]
): Promise<Server> {
    const rules = postgresql.configuration(cluster.facts)["pg_hba.conf"]!;
    writeFileSync(`${cluster.disk}/hba.conf`, `local all all trust\n${rules}`);
    const accounts = [
        // A member creates these before it gets any settings, so its statistics do not have them.
        "SET pg_stat_statements.track_utility = off",

        ...accountsCreation((account) => cluster.password(account)),
        "SET ROLE quorum; SET createrole_self_grant = 'set, inherit'",
        `CREATE ROLE app LOGIN PASSWORD '${cluster.password("app")}'; CREATE DATABASE app OWNER app`,
    ];
    return Server.empty(
        cluster,
        accounts.join(";"),
        ...["--hba_file=/quorum/data/hba.conf", `--ssl_ca_file=${PATHS.certificates}/ca.crt`],
        ...["--shared_preload_libraries=pg_stat_statements", "--max_prepared_transactions=2"],
        ...options,
    );
}

export async function mysqlWithAccounts(
    cluster: LocalCluster,
    ...options: string[]
): Promise<Server> {
    const by = (account: string) => `IDENTIFIED BY '${cluster.password(account)}'`;
    const statements = [
        `CREATE USER quorum ${by("admin")}, replication ${by("replication")}, clone ${by("clone")}`,
        "GRANT ALL ON *.* TO quorum WITH GRANT OPTION",
        `ALTER USER root@localhost ${by("root")}`,
    ];
    const note = (statement: string) => (statements.push(statement), Promise.resolve([]));
    const pod = { cluster: cluster.spec, password: () => cluster.password("app") };
    await createApplication(note, pod as unknown as Pod, cluster.record);
    const own = ["--plugin-load-add=mysql_clone.so", "--log-bin-trust-function-creators"];
    return Server.empty(cluster, statements.join(";"), ...own, ...options);
}
