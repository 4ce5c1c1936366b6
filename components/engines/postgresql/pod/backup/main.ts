// Backup and restore of PostgreSQL: pg_basebackup for bases and copies, pg_receivewal for the log. pod/backup has the rest.

import { readdirSync } from "node:fs";
import { majorOf } from "../../../../specification/series";
import { main } from "../../../../pod/backup/main";
import { markOf, serverAt, SYSTEM } from "./clients";
import { migrationOf } from "./migration";
import { receive } from "./receive";
import { endOfCopy, open } from "./recover";
import { includes, parseHistory, pointOf, positionOf } from "./wal";

main((context) => {
    const { runner, kind } = context;
    return {
        dataFolder: "pgdata",
        storedSettings: {},
        cannotOpen: (version) =>
            majorOf(version) === majorOf(kind.version)
                ? undefined
                : `PostgreSQL ${majorOf(kind.version)} cannot read the data of PostgreSQL ${majorOf(version)}`,
        upgrades: (version) => majorOf(version) < majorOf(kind.version),
        includes: (all, part) => includes(pointOf(all), pointOf(part)),
        mark: async (cluster, host) => markOf(await serverAt(runner, cluster, host)),
        receive: (cluster, from, folder) => receive(context, cluster, from, folder),
        copy: async (cluster, host, data) => {
            const server = await serverAt(runner, cluster, host);
            await runner.run([
                ...["pg_basebackup", `--pgdata=${data}`, `--dbname=${server.replication}`],
                ...["--wal-method=stream", "--checkpoint=fast", "--no-sync", "--no-password"],
            ]);
            if (
                readdirSync(`${data}/pg_tblspc`, { withFileTypes: true }).some((each) =>
                    each.isSymbolicLink(),
                )
            ) {
                throw new Error(
                    "the server has a tablespace, which no backup or copy includes: move its objects to pg_default, and DROP TABLESPACE",
                );
            }
            const { timeline, byte } = endOfCopy(data);
            const system = await server.ask("quorum", `SELECT ${SYSTEM}`);
            const history = parseHistory(timeline, await server.historyOf(system, timeline));
            return positionOf({ system, history, byte });
        },
        open: (data, replay, owners) => open(context, data, replay, owners),
        migration: migrationOf(context),
    };
});
