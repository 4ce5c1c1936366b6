// Opens a copy of the data with a private server, and prepares it for a new cluster.

import { randomUUID } from "node:crypto";
import type { BackupContext, Replay } from "../../../../pod/backup/database";
import type { Opened } from "../../../../pod/backup/opened";
import { onCode, Refused } from "../../../../pod/log";
import { MANAGED } from "../../../../pod/notes";
import { writeShared } from "../../../../pod/shared-files";
import { formatTime, MINUTE, SECOND, timeOn } from "../../../../pod/backup/time";
import type { Clock } from "../../../../pod/wait";
import { CODES } from "../answers";
import { OWNER_ROLES, RESTORED, USERS_DATABASE } from "../plans";
import { isDump, loadDump } from "./dump";
import { lastEntry } from "./oplog";
import { type Collection, type PrivateServer, TOLERANT } from "./private-server";
import { replayed } from "./replay";

/** How long a restore waits until the clock has passed the data. */
const MOST_AHEAD = 10 * MINUTE;
/** The number of collections that a note names. */
const LISTED = 10;
/** The collections of the database `config` that have an administrator's choices. */
const CHOICES = ["clusterParameters", "settings"];
/** What mongosh prints -> the same value in SQL, which the verification takes for false. */
const FALSE: Partial<Record<string, string>> = { false: "f", null: "NULL" };

export async function open(context: BackupContext, data: string, log?: Replay): Promise<Opened> {
    const { runner, kind } = context;
    const server = await (isDump(data) ? loadDump(context, data) : recovered(context, data, log));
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
            await renew(server, "admin", "quorum", passwordOf("admin"), ["root"]);
            await renew(server, kind.database, kind.database, passwordOf("app"), OWNER_ROLES);
            await endOriginalLogins(server);
            // With these keys, the new cluster's administrator could sign a cluster time for the original.
            await server.client.db("admin").collection("system.keys").deleteMany({});
            writeShared(`${data}/${RESTORED}`, "");
        },
        stop: () => server.stop(),
    };
}

async function recovered(context: BackupContext, data: string, log: Replay | undefined) {
    const server = await replayed(context, data, log);
    await awaitClock(context.clock, server);
    await leaveReplicaSet(server);
    return server;
}

/**
 * Removes the replica set's state, and the work that had not ended: transactions and index builds. The database `config` refers to the
 * oplog. With its pre-images and without their oplog, a server crashes at every start [measured: 8.0.23].
 */
async function leaveReplicaSet(server: PrivateServer): Promise<void> {
    for (const { database, name, unbuilt } of await server.collections())
        for (const index of unbuilt) await database.command({ dropIndexes: name, index });
    const config = server.client.db("config");
    for (const collection of await config.collections())
        if (!CHOICES.includes(collection.collectionName)) await collection.deleteMany({});
    // The new set begins with one member, which cannot satisfy a number or a tag.
    const w = "defaultWriteConcern.w";
    await config
        .collection("settings")
        .updateMany({ [w]: { $exists: true } }, { $set: { [w]: "majority" } });
    await server.client.db("local").dropDatabase();
}

/**
 * A new replica set takes its timestamps from the clock. If the data has later ones, the server returns old documents and then crashes
 * [measured: 8.0.23]. A set's timestamps never go back, so one primary with a fast clock is enough for that.
 */
async function awaitClock(clock: Clock, { client }: PrivateServer): Promise<void> {
    const end = ((await lastEntry(client)).ts.t + 1) * SECOND;
    if (end - timeOn(clock) > MOST_AHEAD) {
        throw new Refused(
            `the data has timestamps until ${formatTime(end)}, because a member's clock was ahead, or this machine's is behind. ` +
                "MongoDB cannot form a replica set on it before that time: wait until then, or choose an earlier quorum:origin.time",
        );
    }
    await clock.sleep(Math.max(0, end - timeOn(clock)) / SECOND);
}

/** No command reaches a collection by a name that is not UTF-8. */
const hasBadName = ({ name }: Collection): boolean => name.includes("\uFFFD");

const expires = ({ options, indexes }: Collection): boolean =>
    [options, ...indexes].some((each) => "expireAfterSeconds" in each);

async function check(server: PrivateServer): Promise<void> {
    for (const { database, name } of (await server.collections()).filter(
        (each) => !hasBadName(each),
    )) {
        const { valid, errors } = await database.command({ validate: name }, TOLERANT);
        if (valid === true) continue;
        throw new Error(
            `collection ${database.databaseName}.${name} is damaged: ${String(errors)}`,
        );
    }
}

async function notesOf(server: PrivateServer): Promise<string[]> {
    const all = await server.collections();
    const about = (some: readonly Collection[], note: (names: string) => string) => {
        const names = some
            .slice(0, LISTED)
            .map(({ database, name }) =>
                JSON.stringify(
                    `${database.databaseName}.${name.replace(/^system\.buckets\./, "")}`,
                ),
            );
        const more = some.length > LISTED ? ` and ${some.length - LISTED} more` : "";
        return some.length === 0 ? [] : [note(names.join(", ") + more)];
    };
    return [
        ...about(
            all.filter(expires),
            (names) =>
                `a restored cluster deletes the expired documents of these collections within a minute: ${names}. ` +
                "The setting setParameter.ttlMonitorEnabled false (quorum:settings) stops that",
        ),
        ...about(
            all.filter(hasBadName),
            (names) =>
                `a verification cannot check these collections, because their names are not UTF-8: ${names}`,
        ),
    ];
}

/**
 * The passwords of `users` are in the original's Secrets. MongoDB cannot lock an account, so each gets a password that nobody has. The new
 * cluster's jobs set those of the accounts that it names.
 */
async function endOriginalLogins({ client }: PrivateServer): Promise<void> {
    const home = client.db(USERS_DATABASE);
    const filter = { "customData.note": { $regex: `^${MANAGED}` } };
    const { users } = (await home.command({ usersInfo: 1, filter })) as {
        users: { user: string }[];
    };
    for (const { user } of users) await home.command({ updateUser: user, pwd: randomUUID() });
}

/** An account that exists keeps its roles. */
async function renew(
    { client }: PrivateServer,
    database: string,
    user: string,
    pwd: string,
    roles: readonly string[],
): Promise<void> {
    const home = client.db(database);
    await home
        .command({ updateUser: user, pwd })
        .catch(onCode(CODES.UserNotFound, () => home.command({ createUser: user, pwd, roles })));
}
