// A real KaiwuDB with the user and the database of a new cluster.
import type { LocalCluster } from "../../harness/servers/pods.js";
import { Server } from "../../harness/servers/servers.js";

export const startMember = (cluster: LocalCluster): Promise<Server> =>
    Server.empty(
        cluster,
        `CREATE DATABASE app; CREATE USER app WITH PASSWORD '${cluster.password("app")}'; GRANT ALL ON DATABASE app TO app;`,
    );
