// A mongod on a copy of the data. It is in no replica set, and listens only to a socket in the pod.

import { connect } from "node:net";
import { rmSync } from "node:fs";
import { BSON, type Document, MongoClient } from "mongodb";
import type { BackupContext } from "../../../../pod/backup/database";
import type { Process } from "../../../../pod/runner";
import { readTextIfAny } from "../../../../pod/shared-files";
import { waitFor } from "../../../../pod/wait";
import { documentOf, documentsIn, encoded, type Value } from "./bson";

/** The start of an OP_MSG with one document: length, two ids, the operation's code, flags, and the kind of its section. */
const HEADER = { length: 21, codeAt: 12, code: 2013 };

export class PrivateServer {
    public readonly uri: string;
    public readonly client: MongoClient;

    private constructor(
        private readonly socket: string,
        private readonly process: Process,
    ) {
        this.uri = `mongodb://${encodeURIComponent(socket)}`;
        this.client = new MongoClient(this.uri);
    }

    public static async start({ runner, folder }: BackupContext, data: string) {
        const [socket, log] = [runner.pathOf("mongod.sock"), `${folder}/mongod.log`];
        rmSync(log, { force: true });
        const process = runner.start([
            ...["mongod", `--dbpath=${data}`, `--logpath=${log}`, `--bind_ip=${socket}`],
            // The log has the deletions of TTL indexes. By the clock of today, they would delete more.
            ...["--nounixsocket", "--quiet", "--setParameter=ttlMonitorEnabled=false"],
            "--setParameter=diagnosticDataCollectionEnabled=false",
        ]);
        const listens = () => readTextIfAny(log).includes("Waiting for connections");
        await waitFor({ seconds: Infinity, every: 0.2 }, () => process.hasEnded() || listens());
        if (!process.hasEnded()) return new PrivateServer(socket, process);
        const fatal = /^.*"s":"[EF]".*$/m.exec(readTextIfAny(log));
        throw fatal ? new Error(`mongod does not start: ${fatal[0]}`) : process.failure();
    }

    /** Runs a command whose values keep their bytes. The driver has no way to do that. */
    public async run(database: string, command: Readonly<Record<string, Value>>): Promise<void> {
        const { bytes } = documentOf(Object.entries({ ...command, $db: encoded(database) }));
        const header = Buffer.alloc(HEADER.length);
        header.writeInt32LE(HEADER.length + bytes.length);
        header.writeInt32LE(HEADER.code, HEADER.codeAt);
        const connection = connect(this.socket);
        connection.write(Buffer.concat([header, bytes]));
        for await (const message of documentsIn(connection)) {
            const options = { validation: { utf8: false } } as const;
            const answer: Document = BSON.deserialize(message.subarray(HEADER.length), options);
            if (answer["ok"] === 1) return;
            throw new Error(String(answer["errmsg"]));
        }
        throw new Error("mongod has ended without an answer");
    }

    /** The collections of all databases but MongoDB's own, without views. */
    public async collections() {
        const { databases } = await this.client.db().admin().listDatabases({ nameOnly: true });
        const found = [];
        for (const { name } of databases.filter(({ name }) => !isInternal(name))) {
            const database = this.client.db(name);
            const listed = database.listCollections({ type: { $ne: "view" } }, { nameOnly: false });
            for await (const { name, options = {} } of listed)
                found.push({ database, collection: database.collection(name), options });
        }
        return found;
    }

    /** Only after TERM are all writes on the disk. */
    public async stop(signal: "TERM" | "KILL"): Promise<void> {
        await this.client.close();
        await this.process.stop(signal);
    }
}

/** These databases have the state of a replica set, such as its sessions. They are in no backup. */
export const isInternal = (database: string): boolean => ["config", "local"].includes(database);
