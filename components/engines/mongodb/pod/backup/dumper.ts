// MongoDB's dumps: mongodump with the oplog, from a secondary. Such a dump has the state of one instant, its end.

import { randomBytes } from "node:crypto";
import { existsSync, mkdirSync, readdirSync } from "node:fs";
import { gunzipSync } from "node:zlib";
import { type Db, type Document, MongoClient, Timestamp } from "mongodb";
import type { Dump, Dumper } from "../../../../pod/backup/dumps/dumper";
import { log, messageOf } from "../../../../pod/log";
import { PATHS } from "../../../../pod/paths";
import { memberAt } from "../../../../pod/pod";
import { readBytes, readText, readTextIfAny, writeShared } from "../../../../pod/shared-files";
import { waitFor } from "../../../../pod/wait";
import { type Hello, isBefore, primaryIn, type Status } from "../answers";
import { PORT } from "../plans";

/** The address of a verification's private server, and the seconds that it may take to start, and to become primary. */
const PRIVATE_PORT = 27099;
const PRIVATE_HOST = `127.0.0.1:${PRIVATE_PORT}`;
const START_SECONDS = 120;

/** How long a dump waits for a secondary to catch up, in seconds. After that it reads the primary. */
const DONOR_SECONDS = 30;

/** The time limit of a command, in seconds. The slowest ones search the oplog, or drop a database. */
const COMMAND_SECONDS = 1800;

/** The role `root` may not replay every entry of an oplog, for example a database's first view. So a load has a role with all rights. */
const REPLAY_ROLE = "quorumRestore";

/** mongorestore skips the application's user, which exists. So its roles are in a file of their own. */
const rolesIn = (folder: string): string => `${folder}/application-roles`;

/**
 * Without --drop, mongorestore adds the dump's users and leaves the existing ones as they are. With it, Quorum's own user would get its old
 * password, and the restore would lock itself out [measured: MongoDB 8.0.23, tools 100.13.0]. A collection may have documents that are
 * older than its validator.
 */
const RESTORE = [
    "mongorestore",
    "--gzip",
    "--oplogReplay",
    "--stopOnError",
    "--bypassDocumentValidation",
];

/** A replica set, or one server. */
interface Place {
    /** It has the password, so it is never an argument. */
    readonly uri: string;
    /** The certificate of the members' CA. Left out for a private server, which has no TLS. */
    readonly ca?: string;
}

/** The cluster's replica set, or its member at this host and port. */
async function placeOf({ cluster }: Dump, member?: string): Promise<Place> {
    const password = encodeURIComponent((await cluster.passwords())("admin"));
    const address =
        member === undefined
            ? `${cluster.writeHost}:${PORT}/?replicaSet=${cluster.name}`
            : `${member}/?directConnection=true&readPreference=secondaryPreferred`;
    const uri = `mongodb://quorum:${password}@${address}&authSource=admin&tls=true`;
    return { uri, ca: await cluster.authority() };
}

/** Runs one of the database tools. */
async function run(
    { runner }: Dump,
    { uri, ca }: Place,
    command: readonly string[],
): Promise<void> {
    const verified = ca === undefined ? uri : `${uri}&tlsCAFile=${PATHS.certificates}/ca.crt`;
    const config = runner.file("tools.yaml", `uri: ${JSON.stringify(verified)}\n`);
    await runner.run([...command, `--config=${config}`]).catch(withoutLogin);
}

/** Connects for the time of `work`. */
async function connected<T>(
    { uri, ca }: Place,
    work: (admin: Db, client: MongoClient) => Promise<T>,
): Promise<T> {
    const client = new MongoClient(uri, { ca, socketTimeoutMS: COMMAND_SECONDS * 1000 });
    try {
        return await work(client.db("admin"), client);
    } finally {
        await client.close();
    }
}

/**
 * Chooses the member to dump: a secondary that has all writes that the primary has now, or else the primary. All reads go to that one
 * member, because mongodump would mix members that are not equally far. `start` is the time of the primary's last write, in seconds.
 */
async function chooseDonor(admin: Db): Promise<{ donor: string; start: number }> {
    const statusNow = () => admin.command({ replSetGetStatus: 1 }) as Promise<Status>;
    const status = await statusNow();
    const primary = primaryIn(status);
    if (!primary) throw new Error("no member is primary");
    const secondary = await waitFor(
        { seconds: status.members.length > 1 ? DONOR_SECONDS : 0 },
        async () =>
            (await statusNow()).members.find(
                ({ stateStr, optime }) =>
                    stateStr === "SECONDARY" && !isBefore(optime, primary.optime),
            ),
    );
    return { donor: (secondary ?? primary).name, start: primary.optime.ts.t };
}

/** An index build as `$currentOp` has it in `command`, and the oplog in `o`. */
interface Build {
    readonly createIndexes?: string;
    readonly abortIndexBuild?: string;
    readonly indexes?: readonly { readonly name: string }[];
}

/** The indexes whose build runs now, or has failed since a time in seconds. */
async function unbuiltIndexes(admin: Db, client: MongoClient, start: number) {
    const running = await admin
        .aggregate<{ ns: string; command: Build }>([
            { $currentOp: { allUsers: true } },
            { $match: { "command.createIndexes": { $exists: true } } },
        ])
        .toArray();
    const since = { $gte: new Timestamp({ t: start, i: 0 }) };
    const failed = await client
        .db("local")
        .collection("oplog.rs")
        .find<{ ns: string; o: Build }>({
            ts: since,
            op: "c",
            "o.abortIndexBuild": { $exists: true },
        })
        .toArray();
    return [...running, ...failed.map(({ ns, o }) => ({ ns, command: o }))].flatMap(
        ({ ns, command: { createIndexes, abortIndexBuild, indexes = [] } }) =>
            indexes.map(({ name }) => ({
                database: ns.split(".")[0]!,
                collection: (createIndexes ?? abortIndexBuild)!,
                name,
            })),
    );
}

/**
 * Fails if the dump has an index that the server has not completed. mongodump takes such an index, and mongorestore ignores that its build
 * has failed. So the dump would never load [measured: MongoDB 8.0.23, tools 100.13.0]. `start` is the dump's start, in seconds.
 */
export async function refuseUnbuiltIndexes(dump: Dump, place: Place, start: number): Promise<void> {
    const unbuilt = await connected(place, (admin, client) => unbuiltIndexes(admin, client, start));
    const found = unbuilt.find(({ database, collection, name }) =>
        indexesIn(`${dump.folder}/${database}`, collection).includes(name),
    );
    if (found) {
        throw new Error(
            `the index ${found.name} of ${found.database}.${found.collection} is being built, or its build has failed, so this dump might not load. ` +
                "Start a backup when the build has ended.",
        );
    }
}

/** The names of a collection's indexes in the dump of a database. A file's name does not tell its collection if that has a long name. */
function indexesIn(folder: string, collection: string): string[] {
    interface Metadata {
        collectionName?: string;
        indexes?: { name: string }[] | null;
    }
    return (existsSync(folder) ? readdirSync(folder) : [])
        .filter((file) => file.endsWith(".metadata.json.gz"))
        .map(
            (file) => JSON.parse(gunzipSync(readBytes(`${folder}/${file}`)).toString()) as Metadata,
        )
        .filter(
            ({ collectionName }) => collectionName === collection.replace(/^system\.buckets\./, ""),
        )
        .flatMap(({ indexes }) => (indexes ?? []).map(({ name }) => name));
}

/** The tools' errors quote the address. */
function withoutLogin(error: unknown): never {
    throw new Error(messageOf(error).replaceAll(/(?<=mongodb:\/\/)[^@\s]*@/g, ""));
}

/** Drops every database but MongoDB's own. Users and roles stay, because they are stored in `admin`. */
async function dropDatabases(client: MongoClient): Promise<void> {
    const { databases } = await client.db().admin().listDatabases({ nameOnly: true });
    for (const { name } of databases) {
        if (!["admin", "config", "local"].includes(name)) await client.db(name).dropDatabase();
    }
}

async function allowReplay(admin: Db): Promise<void> {
    const { roles } = (await admin.command({ rolesInfo: REPLAY_ROLE })) as { roles: unknown[] };
    const privileges = [{ resource: { anyResource: true }, actions: ["anyAction"] }];
    if (roles.length === 0) await admin.command({ createRole: REPLAY_ROLE, roles: [], privileges });
    await admin.command({ grantRolesToUser: "quorum", roles: [REPLAY_ROLE] });
}

/** Loads a dump into a replica set. A restore and a verification both do exactly this. */
async function loadInto(dump: Dump, place: Place): Promise<void> {
    const { folder, cluster } = dump;
    await connected(place, (admin, client) => dropDatabases(client).then(() => allowReplay(admin)));
    await run(dump, place, [...RESTORE, `--dir=${folder}`]);
    const roles = JSON.parse(readText(rolesIn(folder))) as unknown;
    await connected(place, async (admin, client) => {
        await client.db(cluster.database).command({ updateUser: cluster.database, roles });
        await admin.command({ dropRole: REPLAY_ROLE });
    });
}

/** Gives a private server the replica set and the users of a new cluster. */
async function formPrivately({ cluster: { database } }: Dump, pwd: string): Promise<Place> {
    const address = `${PRIVATE_HOST}/?directConnection=true`;
    await connected({ uri: `mongodb://${address}` }, async (admin) => {
        await admin.command({
            replSetInitiate: { _id: "private", members: [{ _id: 0, host: PRIVATE_HOST }] },
        });
        const leads = async () => ((await admin.command({ hello: 1 })) as Hello).isWritablePrimary;
        await waitFor({ seconds: START_SECONDS, every: 0.2 }, leads);
        await admin.command({ createUser: "quorum", pwd, roles: ["root"] });
    });
    const place = { uri: `mongodb://quorum:${pwd}@${address}&authSource=admin` };
    await connected(place, (_, client) =>
        client.db(database).command({ createUser: database, pwd, roles: ["dbOwner"] }),
    );
    return place;
}

export const dumper: Dumper = {
    make: async (dump) => {
        const { folder, cluster } = dump;
        const { donor, start, users } = await connected(
            await placeOf(dump),
            async (admin, client) => ({
                ...(await chooseDonor(admin)),
                users: (await client.db(cluster.database).command({ usersInfo: cluster.database }))[
                    "users"
                ] as Document[],
            }),
        );
        if (!users[0]) throw new Error(`the user ${cluster.database} does not exist`);
        const place = await placeOf(dump, donor);
        log(`dump the data of ${memberAt(donor)}`);
        await run(dump, place, ["mongodump", "--gzip", "--oplog", `--out=${folder}`]);
        await refuseUnbuiltIndexes(dump, place, start);
        writeShared(rolesIn(folder), JSON.stringify(users[0]["roles"]));
    },

    check: async (dump) => {
        const { runner, folder } = dump;
        const data = `${folder}-restored`;
        mkdirSync(data);
        const password = randomBytes(24).toString("hex");
        const server = runner.start([
            ...["mongod", `--dbpath=${data}`, `--logpath=${data}.log`, "--nounixsocket"],
            ...["--bind_ip=127.0.0.1", `--port=${PRIVATE_PORT}`, "--wiredTigerCacheSizeGB=0.25"],
            ...[
                "--replSet=private",
                "--oplogSize=100",
                `--keyFile=${runner.file("keyfile", password)}`,
            ],
        ]);
        try {
            await waitFor(
                { seconds: START_SECONDS, every: 0.2 },
                () =>
                    server.hasEnded() ||
                    readTextIfAny(`${data}.log`).includes("Waiting for connections"),
            );
            if (server.hasEnded()) throw server.failure();
            await loadInto(dump, await formPrivately(dump, password));
        } finally {
            await server.stop("KILL");
        }
        return "restored on a private server, with its indexes";
    },

    load: async (dump) => loadInto(dump, await placeOf(dump)),
};
