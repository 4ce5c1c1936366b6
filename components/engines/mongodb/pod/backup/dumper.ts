// MongoDB's dumps: mongodump with the oplog, from a secondary. Such a dump has the state of one instant, its end.

import { randomBytes } from "node:crypto";
import { existsSync, mkdirSync, readdirSync } from "node:fs";
import { gunzipSync } from "node:zlib";
import type { Dump, Dumper } from "../../../../pod/backup/dumps/dumper";
import { readBytes, readText, readTextIfAny, writeShared } from "../../../../pod/shared-files";
import { log, messageOf } from "../../../../pod/log";
import { waitFor } from "../../../../pod/wait";
import { PATHS } from "../../../../pod/paths";

/** The port of a verification's private server. */
const PRIVATE_PORT = 27099;

/**
 * Prints the member to dump, the time, and the roles of the application's user. A secondary is chosen when it has all writes that the primary has
 * now; after 30 s the primary is. All reads go to that one member: mongodump would otherwise mix members that are not equally far.
 */
const PREPARE = `
const members = () => admin.runCommand({ replSetGetStatus: 1 }).members;
const primary = members().find(({ stateStr }) => stateStr === "PRIMARY");
const isDonor = ({ stateStr, optime }) => stateStr === "SECONDARY" && optime.ts.greaterThanOrEqual(primary.optime.ts);
for (let left = members().length > 1 ? 30 : 0; left > 0 && !members().some(isDonor); left--) sleep(1000);
const { roles } = admin.getSiblingDB(application).getUser(application);
print(JSON.stringify({ donor: (members().find(isDonor) ?? primary).name, start: primary.optime.ts.t, roles }));`;

/** Prints database, collection and name of each index whose build runs now, or has failed since a time in seconds. */
const unbuiltSince = (start: number) => `
const building = admin.aggregate([{ $currentOp: { allUsers: true } }, { $match: { "command.createIndexes": { $exists: true } } }]).toArray();
const failed = admin.getSiblingDB("local").oplog.rs.find({ ts: { $gte: Timestamp({ t: ${start}, i: 0 }) }, op: "c", "o.abortIndexBuild": { $exists: true } }).toArray();
const builds = [...building.map(({ ns, command }) => ({ ...command, ns })), ...failed.map(({ ns, o }) => ({ ...o, ns }))];
const named = ({ ns, createIndexes, abortIndexBuild, indexes = [] }) => indexes.map(({ name }) => [ns.split(".")[0], createIndexes ?? abortIndexBuild, name]);
print(JSON.stringify(builds.flatMap(named)));`;

/** Drops every database but MongoDB's own. Users and roles stay, because they are stored in `admin`. */
const DROP_DATABASES = `
for (const { name } of admin.runCommand({ listDatabases: 1, nameOnly: true }).databases) {
    if (!["admin", "config", "local"].includes(name)) admin.getSiblingDB(name).dropDatabase();
}`;

/** The role `root` may not replay every entry of an oplog, for example a database's first view. So a load has a role with all rights. */
const ALLOW_REPLAY = `
if (!admin.getRole("quorumRestore")) {
    admin.createRole({ role: "quorumRestore", roles: [], privileges: [{ resource: { anyResource: true }, actions: ["anyAction"] }] });
}
admin.grantRolesToUser("quorum", ["quorumRestore"]);`;
const END_REPLAY = `admin.dropRole("quorumRestore");`;

/** Gives a private server the replica set and the users of a new cluster. */
const formWith = (password: string) => `
admin.runCommand({ replSetInitiate: { _id: "private", members: [{ _id: 0, host: "127.0.0.1:${PRIVATE_PORT}" }] } });
while (!admin.hello().isWritablePrimary) sleep(200);
admin.createUser({ user: "quorum", pwd: "${password}", roles: ["root"] });
admin.auth("quorum", "${password}");
admin.getSiblingDB(application).createUser({ user: application, pwd: "${password}", roles: ["dbOwner"] });`;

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

/** The address of the replica set, or of one member. It has the password, so it is never an argument. */
async function uriOf({ cluster }: Dump, member?: string): Promise<string> {
    const password = encodeURIComponent((await cluster.passwords())("admin"));
    const place =
        member === undefined
            ? `${cluster.writeHost}:27017/?replicaSet=${cluster.name}`
            : `${member}/?directConnection=true&readPreference=secondaryPreferred`;
    return `mongodb://quorum:${password}@${place}&authSource=admin&tls=true&tlsCAFile=${PATHS.certificates}/ca.crt`;
}

/** Runs one of the database tools. */
async function run({ runner }: Dump, uri: string, command: readonly string[]): Promise<void> {
    const config = runner.file("tools.yaml", `uri: ${JSON.stringify(uri)}\n`);
    await runner.run([...command, `--config=${config}`]).catch(withoutLogin);
}

/** Runs JavaScript on the primary, and resolves to its output. It may use `admin`, and the name `application`. */
async function mongosh({ runner, cluster }: Dump, uri: string, code: string): Promise<string> {
    const script = `const admin = connect(${JSON.stringify(uri)}).getSiblingDB("admin"), application = ${JSON.stringify(cluster.database)};${code}`;
    const file = runner.file("script.js", script);
    return runner.run(["mongosh", "--quiet", "--norc", "--nodb", file]).catch(withoutLogin);
}

/** Runs JavaScript whose last line of output is JSON. */
const ask = async <T>(dump: Dump, uri: string, code: string): Promise<T> =>
    JSON.parse((await mongosh(dump, uri, code)).trimEnd().split("\n").at(-1)!) as T;

/**
 * Fails if the dump has an index that the server has not completed. mongodump takes such an index, and mongorestore ignores that its build
 * has failed. So the dump would never load [measured: MongoDB 8.0.23, tools 100.13.0]. `start` is the dump's start, in seconds.
 */
export async function refuseUnbuiltIndexes(dump: Dump, uri: string, start: number): Promise<void> {
    type Index = [database: string, collection: string, index: string];
    const found = (await ask<Index[]>(dump, uri, unbuiltSince(start))).find(
        ([database, collection, index]) =>
            indexesIn(`${dump.folder}/${database}`, collection).includes(index),
    );
    if (found) {
        throw new Error(
            `the index ${found[2]} of ${found[0]}.${found[1]} is being built, or its build has failed, so this dump might not load. ` +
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

/** Loads a dump into a replica set. A restore and a verification both do exactly this. */
async function loadInto(dump: Dump, uri: string): Promise<void> {
    const { folder } = dump;
    await mongosh(dump, uri, DROP_DATABASES + ALLOW_REPLAY);
    await run(dump, uri, [...RESTORE, `--dir=${folder}`]);
    const roles = JSON.stringify(JSON.parse(readText(rolesIn(folder))));
    await mongosh(
        dump,
        uri,
        `admin.getSiblingDB(application).updateUser(application, { roles: ${roles} });${END_REPLAY}`,
    );
}

export const dumper: Dumper = {
    make: async (dump) => {
        const { folder } = dump;
        const { donor, start, roles } = await ask<{ donor: string; start: number; roles: unknown }>(
            dump,
            await uriOf(dump),
            PREPARE,
        );
        const uri = await uriOf(dump, donor);
        log(`dump the data of ${donor.split(".")[0]!}`);
        await run(dump, uri, ["mongodump", "--gzip", "--oplog", `--out=${folder}`]);
        await refuseUnbuiltIndexes(dump, uri, start);
        writeShared(rolesIn(folder), JSON.stringify(roles));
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
        const place = `127.0.0.1:${PRIVATE_PORT}/?directConnection=true`;
        try {
            await waitFor(
                { seconds: 120, every: 0.2 },
                () =>
                    server.hasEnded() ||
                    readTextIfAny(`${data}.log`).includes("Waiting for connections"),
            );
            if (server.hasEnded()) throw server.failure();
            await mongosh(dump, `mongodb://${place}`, formWith(password));
            await loadInto(dump, `mongodb://quorum:${password}@${place}&authSource=admin`);
        } finally {
            await server.stop("KILL");
        }
        return "restored on a private server, with its indexes";
    },

    load: async (dump) => loadInto(dump, await uriOf(dump)),
};
