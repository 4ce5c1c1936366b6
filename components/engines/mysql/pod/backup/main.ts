// Backup and restore of MySQL: CLONE for bases and copies, a receiving thread for the log. pod/backup has the rest.

import { rmSync } from "node:fs";
import { main } from "../../../../pod/backup/main";
import { STORED } from "../stored";
import { takeCharacterSets } from "./clone-settings";
import { migrationOf } from "./migration";
import { hasAll, receive, unionOf } from "./receive";
import { detach, open } from "./recover";
import {
    authorityOf,
    endpointOf,
    gtids,
    memberAt,
    QUERY_SECONDS,
    seriesOf,
    startServer,
} from "./servers";
import { quoteString } from "../sql";

const MARK = `SELECT TIMESTAMPDIFF(MICROSECOND, '1970-01-01', UTC_TIMESTAMP(6)), @@global.super_read_only, ${gtids("executed")}`;

main((context) => {
    const { runner, kind, folder } = context;
    return {
        dataFolder: "data",
        storedSettings: STORED,
        cannotOpen: (version) =>
            seriesOf(version) === seriesOf(kind.version)
                ? undefined
                : `the data and the logs of MySQL ${version} need a server of that series, and an upgrade comes after that`,
        includes: hasAll,
        mark: async (cluster, host) => {
            const [row] = await (await memberAt(runner, cluster, host))(MARK, QUERY_SECONDS);
            return {
                time: Number(row![0]),
                isPrimary: row![1] === "0",
                position: unionOf(row![2]!),
            };
        },
        receive: (cluster, from, logs) => receive(context, cluster, from, logs),
        copy: async (cluster, donor, data) => {
            // Only a server can receive a clone. It needs the donor's plugins.
            const helper = `${folder}/helper`;
            const plugins = "--plugin-load-add=mysql_clone.so";
            const { sql, process } = await startServer(context, helper, [plugins]);
            await takeCharacterSets(sql, await memberAt(runner, cluster, donor));
            const password = quoteString((await cluster.passwords())("clone"));
            const { host, port } = await endpointOf(runner, cluster, donor);
            await sql(`SET GLOBAL clone_valid_donor_list='${host}:${port}', GLOBAL clone_ssl_ca='${await authorityOf(runner, cluster)}';
                CLONE INSTANCE FROM clone@'${host}':${port} IDENTIFIED BY ${password} DATA DIRECTORY='${data}' REQUIRE SSL`);
            await process.stop("KILL");
            rmSync(helper, { recursive: true });
            return unionOf(await detach(context, data, gtids("executed")));
        },
        open: (data, replay) => open(context, data, replay),
        migration: migrationOf(context),
    };
});
