// Opens a copy of the data with a private server, and prepares it for a new cluster.

import type { BackupContext, Replay } from "../../../../pod/backup/database";
import type { Opened } from "../../../../pod/backup/opened";
import { onCode } from "../../../../pod/log";
import { writeShared } from "../../../../pod/shared-files";
import { CODES } from "../answers";
import { RESTORED } from "../plans";
import type { PrivateServer } from "./private-server";
import { replayed } from "./replay";

/** The number of collections that a note names. */
const LISTED = 10;
/** What mongosh prints -> the same value in SQL, which the verification takes for false. */
const FALSE: Partial<Record<string, string>> = { false: "f", null: "NULL" };

export async function open(context: BackupContext, data: string, log?: Replay): Promise<Opened> {
    const { runner, kind } = context;
    const server = await replayed(context, data, log);
    await leaveReplicaSet(server);
    return {
        check: () => check(server),
        notes: () => notesOf(server),
        // A view reads only its own database. So the owner's code gains nothing by this connection, which has no login.
        query: async (text) => {
            const shell = ["mongosh", "--norc", "--quiet", "--json=relaxed", `--eval=${text}`];
            const answer = (await runner.run([...shell, `${server.uri}/${kind.database}`])).trim();
            return FALSE[answer] ?? answer;
        },
        renew: async (passwordOf) => {
            await renew(server, "admin", "quorum", passwordOf("admin"), "root");
            await renew(server, kind.database, kind.database, passwordOf("app"), "dbOwner");
            writeShared(`${data}/${RESTORED}`, "");
        },
        stop: () => server.stop(),
    };
}

/** Removes the replica set's state, and the work that had not ended: transactions and index builds. */
async function leaveReplicaSet(server: PrivateServer): Promise<void> {
    for (const { database, collection } of await server.collections()) {
        const listed = database.runCursorCommand({
            listIndexes: collection.collectionName,
            includeBuildUUIDs: true,
        });
        for (const { spec } of (await listed.toArray()) as { spec?: { name: string } }[])
            if (spec) await collection.dropIndex(spec.name);
    }
    for (const name of ["transactions", "image_collection", "system.indexBuilds"])
        await server.client.db("config").collection(name).deleteMany({});
    await server.client.db("local").dropDatabase();
}

async function check(server: PrivateServer): Promise<void> {
    for (const { database, collection } of await server.collections()) {
        const { valid, errors } = await database.command({ validate: collection.collectionName });
        if (valid === true) continue;
        throw new Error(`collection ${collection.namespace} is damaged: ${String(errors)}`);
    }
}

async function notesOf(server: PrivateServer): Promise<string[]> {
    const expiring: string[] = [];
    for (const { collection, options } of await server.collections()) {
        if (collection.collectionName.startsWith("system.")) continue;
        const all = [options, ...(await collection.indexes())];
        if (all.some((each) => "expireAfterSeconds" in each))
            expiring.push(JSON.stringify(collection.namespace));
    }
    if (expiring.length === 0) return [];
    const more = expiring.length > LISTED ? ` and ${expiring.length - LISTED} more` : "";
    return [
        `a restored cluster deletes the expired documents of these collections within a minute: ${expiring.slice(0, LISTED).join(", ")}${more}. ` +
            "The setting setParameter.ttlMonitorEnabled false (quorum:settings) stops that",
    ];
}

/** An account that exists keeps its roles. */
async function renew(
    { client }: PrivateServer,
    database: string,
    user: string,
    pwd: string,
    role: string,
): Promise<void> {
    const home = client.db(database);
    await home
        .command({ updateUser: user, pwd })
        .catch(
            onCode(CODES.UserNotFound, () =>
                home.command({ createUser: user, pwd, roles: [role] }),
            ),
        );
}
