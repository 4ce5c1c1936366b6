// The backup program of archive-dumps.test.ts. It needs no database: its dump is a file with the time of its start.

import type { Dump } from "../../../../../components/pod/backup/dumps/dumper.js";
import { main } from "../../../../../components/pod/backup/dumps/main.js";

const read = ({ runner, folder }: Dump) => runner.run(["cat", `${folder}/dump`]);

main({
    make: async ({ runner, folder }) => {
        await runner.run(["sh", "-c", `date +%s >${folder}/dump`]);
    },
    check: (dump) => read(dump).then(() => "read"),
    load: async (dump) => {
        console.log("loaded", await read(dump));
        return [];
    },
});
