// In an archive of format 1, MongoDB has dumps in place of base backups: the output of `mongodump --gzip --oplog`.

import { existsSync, mkdirSync, renameSync, rmSync } from "node:fs";
import type { BackupContext } from "../../../../pod/backup/database";
import { PrivateServer } from "./private-server";

/** Quorum has added this file to each dump. */
export const isDump = (data: string): boolean => existsSync(`${data}/application-roles`);

/** Replaces a dump by a data directory with its databases, users and roles. Resolves to a standalone server on that. */
export async function loadDump(context: BackupContext, data: string): Promise<PrivateServer> {
    const dump = `${data}-dump`;
    rmSync(dump, { recursive: true, force: true });
    renameSync(data, dump);
    mkdirSync(data, { mode: 0o700 });
    const server = await PrivateServer.start(context, data);
    await context.runner.run([
        ...["mongorestore", "--gzip", "--oplogReplay", "--stopOnError"],
        ...[`--uri=${server.uri}`, `--dir=${dump}`],
    ]);
    rmSync(dump, { recursive: true });
    return server;
}
