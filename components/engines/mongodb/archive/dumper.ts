// MongoDB's dumps: mongodump with the oplog, from a secondary. Such a dump has the state of one instant, its end.

import { mkdirSync } from "node:fs";
import type { Dump, Dumper } from "../../archive/dumps/dumper";
import { readText, writeShared } from "../../archive/files";
import { log, messageOf } from "../../archive/log";
import { PATHS } from "../../engine";

/** The port of a verification's private server. */
const PRIVATE_PORT = 27099;

/**
 * Prints the member to dump, and the roles of the application's user. A secondary is chosen when it has all writes that the primary has
 * now; after 30 s the primary is. All reads go to that one member: mongodump would otherwise mix members that are not equally far.
 */
const PREPARE = `
const members = () => admin.runCommand({ replSetGetStatus: 1 }).members;
const primary = members().find(({ stateStr }) => stateStr === "PRIMARY");
const isDonor = ({ stateStr, optime }) => stateStr === "SECONDARY" && optime.ts.greaterThanOrEqual(primary.optime.ts);
for (let left = members().length > 1 ? 30 : 0; left > 0 && !members().some(isDonor); left--) sleep(1000);
const { roles } = admin.getSiblingDB(application).getUser(application);
print(JSON.stringify({ donor: (members().find(isDonor) ?? primary).name, roles }));`;

/** Drops every database but MongoDB's own. Users and roles stay, because they are stored in `admin`. */
const DROP_DATABASES = `
for (const { name } of admin.runCommand({ listDatabases: 1, nameOnly: true }).databases) {
    if (!["admin", "config", "local"].includes(name)) admin.getSiblingDB(name).dropDatabase();
}`;

/** mongorestore skips the application's user, which exists. So its roles are in a file of their own. */
const rolesIn = (folder: string): string => `${folder}/application-roles`;

/**
 * Without --drop, mongorestore adds the dump's users and leaves the existing ones as they are. With it, Quorum's own user would get its old
 * password, and the restore would lock itself out [measured: MongoDB 8.0.23, tools 100.13.0].
 */
const RESTORE = ["mongorestore", "--gzip", "--oplogReplay", "--stopOnError"];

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
async function run(dump: Dump, command: readonly string[], member?: string): Promise<void> {
    const { runner } = dump;
    const config = runner.file("tools.yaml", `uri: ${JSON.stringify(await uriOf(dump, member))}\n`);
    await runner.run([...command, `--config=${config}`]).catch(withoutLogin);
}

/** Runs JavaScript on the primary, and resolves to its output. It may use `admin`, and the name `application`. */
async function mongosh(dump: Dump, code: string): Promise<string> {
    const { runner, cluster } = dump;
    const [uri, application] = [await uriOf(dump), cluster.database].map((text) =>
        JSON.stringify(text),
    );
    const script = `const admin = connect(${uri!}).getSiblingDB("admin"), application = ${application!};${code}`;
    const file = runner.file("script.js", script);
    return runner.run(["mongosh", "--quiet", "--norc", "--nodb", file]).catch(withoutLogin);
}

/** The tools' errors quote the address. */
function withoutLogin(error: unknown): never {
    throw new Error(messageOf(error).replaceAll(/(?<=mongodb:\/\/)[^@\s]*@/g, ""));
}

export const dumper: Dumper = {
    make: async (dump) => {
        const { folder } = dump;
        const answer = (await mongosh(dump, PREPARE)).trimEnd().split("\n").at(-1)!;
        const { donor, roles } = JSON.parse(answer) as { donor: string; roles: unknown };
        log(`dump the data of ${donor.split(".")[0]!}`);
        await run(dump, ["mongodump", "--gzip", "--oplog", `--out=${folder}`], donor);
        writeShared(rolesIn(folder), JSON.stringify(roles));
    },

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
        const { folder } = dump;
        await mongosh(dump, DROP_DATABASES);
        await run(dump, [...RESTORE, `--dir=${folder}`]);
        const roles = JSON.stringify(JSON.parse(readText(rolesIn(folder))));
        await mongosh(
            dump,
            `admin.getSiblingDB(application).updateUser(application, { roles: ${roles} });`,
        );
    },
};
