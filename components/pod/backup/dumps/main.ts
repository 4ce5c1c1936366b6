// The program for engines whose log is not archived. The vendor's own tool makes a dump on a schedule, and a new cluster can load one. The
// store, the catalogue, the expiry and the alarms are those of ../main.ts, with dumps in place of base backups.
//
//   node backup.js watch   keeps the status current, and has the first dump taken
//   node backup.js find    checks the origin before a new cluster is formed
//   node backup.js load    loads the origin's dump into that cluster
//
// The roles base, extra-base, verify, check and first-check are as in ../main.ts.

import { serveMetrics } from "../metrics";
import { baseRoles, beginWork, runRole, statusRoles } from "../program";
import type { Dumper } from "./dumper";
import { checkOrigin, loadOrigin } from "./origin";
import { alarmsOf, rowsOf } from "./status";
import { takeDump, verifyDump } from "./take";
import { watch } from "./watcher";

export function main(dumper: Dumper): void {
    runRole({
        ...statusRoles({ alarmsOf, rowsOf }),
        ...baseRoles(async (context) => takeDump(await beginWork(context), dumper)),
        watch: (context) => {
            serveMetrics(context, alarmsOf);
            return watch(context);
        },
        verify: async (context) => verifyDump(await beginWork(context), dumper),
        find: (context) => checkOrigin(context, dumper),
        load: async (context) => loadOrigin(await beginWork(context), dumper),
    });
}
