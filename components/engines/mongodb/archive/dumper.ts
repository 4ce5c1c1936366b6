// MongoDB's dumps: mongodump with the oplog, from a secondary. Such a dump has the state of one instant, its end.

import { mkdirSync } from "node:fs";
import type { Dump, Dumper } from "../../archive/dumps/dumper";
import { messageOf } from "../../archive/log";
import { PATHS } from "../../engine";

/** The port of a verification's private server. */
const PRIVATE_PORT = 27099;

/** Drops every database but MongoDB's own. Users and roles stay, because they are stored in `admin`. */
const DROP_DATABASES = `
const admin = connect(uri).getSiblingDB("admin");
for (const { name } of admin.runCommand({ listDatabases: 1, nameOnly: true }).databases) {
    if (!["admin", "config", "local"].includes(name)) admin.getSiblingDB(name).dropDatabase();
}`;

/**
 * Without --drop, mongorestore adds the dump's users and leaves the existing ones as they are. With it, Quorum's own user would get its old
 * password, and the restore would lock itself out [measured: MongoDB 8.0.23, tools 100.13.0].
 */
const RESTORE = ["mongorestore", "--gzip", "--oplogReplay", "--stopOnError"];

async function uriOf({ cluster }: Dump): Promise<string> {
    const password = encodeURIComponent((await cluster.passwords())("admin"));
    const tls = `tls=true&tlsCAFile=${PATHS.certificates}/ca.crt`;
    return `mongodb://quorum:${password}@${cluster.writeHost}:27017/?replicaSet=${cluster.name}&authSource=admin&${tls}`;
}

/** Runs one of the database tools. The address is in a file, because it has the password. The tools' errors quote that address. */
async function run(dump: Dump, command: readonly string[]): Promise<void> {
    const { runner } = dump;
    const uri = await uriOf(dump);
    const config = runner.file("tools.yaml", `uri: ${JSON.stringify(uri)}\n`);
    await runner.run([...command, `--config=${config}`]).catch(withoutLogin);
}

function withoutLogin(error: unknown): never {
    throw new Error(messageOf(error).replaceAll(/(?<=mongodb:\/\/)[^@\s]*@/g, ""));
}

export const dumper: Dumper = {
    make: (dump) =>
        run(dump, [
            ...["mongodump", "--gzip", "--oplog", `--out=${dump.folder}`],
            // A secondary that is further behind would give a dump that is older than it says. 90 s is the least that MongoDB accepts.
            '--readPreference={"mode":"secondaryPreferred","maxStalenessSeconds":90}',
        ]),

    check: async ({ runner, folder }) => {
        const data = `${folder}-restored`;
        mkdirSync(data);
        const server = runner.start([
            ...["mongod", `--dbpath=${data}`, `--logpath=${data}.log`, "--nounixsocket"],
            ...["--bind_ip=127.0.0.1", `--port=${PRIVATE_PORT}`, "--wiredTigerCacheSizeGB=0.25"],
        ]);
        try {
            await runner.run([...RESTORE, `--host=127.0.0.1:${PRIVATE_PORT}`, `--dir=${folder}`]);
        } finally {
            await server.stop("KILL");
        }
        return "restored on a private server, with its indexes";
    },

    load: async (dump) => {
        const { runner, folder } = dump;
        const script = `const uri = ${JSON.stringify(await uriOf(dump))};${DROP_DATABASES}`;
        await runner
            .run(["mongosh", "--quiet", "--norc", "--nodb", runner.file("drop.js", script)])
            .catch(withoutLogin);
        await run(dump, [...RESTORE, `--dir=${folder}`]);
    },
};
