// Backup and restore of MongoDB: an initial sync for bases and copies, and the oplog for the log. pod/backup has the rest.

import { main } from "../../../../pod/backup/main";
import { seriesOf } from "../../../../specification/series";
import { DATA } from "../plans";
import { copy } from "./copy";
import { connected, markOf } from "./members";
import { includes } from "./oplog";
import { receive } from "./receive";
import { open } from "./recover";

main((context) => {
    const { clock, kind } = context;
    return {
        dataFolder: DATA,
        storedSettings: {},
        cannotOpen: (version) =>
            seriesOf(version) === seriesOf(kind.version)
                ? undefined
                : `the data and the oplog of MongoDB ${version} need a server of that series, and an upgrade comes after that`,
        includes,
        mark: (cluster, host) => connected(cluster, host, markOf),
        receive: (cluster, from, logs) => Promise.resolve(receive(clock, cluster, from, logs)),
        copy: (cluster, host, data) => copy(context, cluster, host, data),
        open: (data, replay) => open(context, data, replay),
    };
});
