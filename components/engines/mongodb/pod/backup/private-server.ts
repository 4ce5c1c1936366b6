// A mongod on a copy of the data. The program talks to it by a socket in the pod.

import { rmSync } from "node:fs";
import { connect } from "node:net";
import { BSON, type Document, MongoClient } from "mongodb";
import type { BackupContext } from "../../../../pod/backup/database";
import type { Process } from "../../../../pod/runner";
import { readTextIfAny } from "../../../../pod/shared-files";
import { waitFor } from "../../../../pod/wait";
import { documentOf, documentsIn, encoded, type Value } from "./bson";

/** The start of an OP_MSG with one document: length, two ids, the operation's code, flags, and the kind of its section. */
const HEADER = { length: 21, codeAt: 12, code: 2013 };

const OPTIONS = [
    ...["--nounixsocket", "--quiet", "--setParameter=diagnosticDataCollectionEnabled=false"],
    // The server must change nothing by itself. The log has the deletions of TTL indexes and of sessions.
    "--setParameter=ttlMonitorEnabled=false",
    "--setParameter=disableLogicalSessionCacheRefresh=true",
    // Otherwise each base backup would have 200 MB of empty journal files.
    "--wiredTigerEngineConfigString=log=(prealloc=false)",
];

interface Start {
    readonly options?: readonly string[];
    /** The content of the server's keyfile, if it has one. It is the password of MongoDB's own user. */
    readonly keyfile?: string | undefined;
}

export class PrivateServer {
    public readonly uri: string;
    public readonly client: MongoClient;

    private constructor(
        private readonly socket: string,
        private readonly log: string,
        private readonly process: Process,
        password: string | undefined,
    ) {
        this.uri = `mongodb://${encodeURIComponent(socket)}`;
        // People's validators have regular expressions and texts that JavaScript does not accept.
        this.client = new MongoClient(this.uri, {
            ...{ directConnection: true, bsonRegExp: true, enableUtf8Validation: false },
            ...(password && { auth: { username: "__system", password }, authSource: "local" }),
        });
    }

    /** Resolves when the server has recovered. Only one in a replica set has a port, on the pod's loopback address. */
    public static async start({ runner, folder }: BackupContext, data: string, how: Start = {}) {
        const { options = [], keyfile } = how;
        const [socket, log] = [runner.pathOf("mongod.sock"), `${folder}/mongod.log`];
        const hasPort = options.some((option) => option.startsWith("--port="));
        rmSync(log, { force: true });
        const process = runner.start([
            ...["mongod", `--dbpath=${data}`, `--logpath=${log}`, ...OPTIONS, ...options],
            `--bind_ip=${socket}${hasPort ? ",127.0.0.1" : ""}`,
        ]);
        const server = new PrivateServer(socket, log, process, keyfile);
        const listens = () => process.hasEnded() || server.hasLogged("Waiting for connections");
        await waitFor({ seconds: Infinity, every: 0.2 }, listens);
        if (process.hasEnded()) throw server.failure();
        return server;
    }

    /** Runs a server for the time of `work`, and stops it cleanly. */
    public static async during<T>(
        context: BackupContext,
        data: string,
        how: Start,
        work: (server: PrivateServer) => Promise<T>,
    ): Promise<T> {
        const server = await PrivateServer.start(context, data, how);
        const result = await work(server).catch(async (error: unknown) => {
            const cause = server.process.hasEnded() ? server.failure() : error;
            await server.process.stop("KILL");
            await server.client.close();
            throw cause;
        });
        await server.stop();
        return result;
    }

    public hasLogged(message: string): boolean {
        return readTextIfAny(this.log).includes(`"msg":"${message}"`);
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

    /** The collections of all databases but those with the state of a replica set, without views. */
    public async collections() {
        const { databases } = await this.client.db().admin().listDatabases({ nameOnly: true });
        const found = [];
        for (const { name } of databases.filter(
            ({ name }) => !["config", "local"].includes(name),
        )) {
            const database = this.client.db(name);
            const listed = database.listCollections({ type: { $ne: "view" } }, { nameOnly: false });
            for await (const { name, options = {} } of listed)
                found.push({ database, collection: database.collection(name), options });
        }
        return found;
    }

    /** Stops the server. Rejects unless it has written its last checkpoint. */
    public async stop(): Promise<void> {
        await this.client.close();
        await this.process.stop("TERM");
        if (!/"msg":"Shutting down","attr":\{"exitCode":0\}/.test(readTextIfAny(this.log)))
            throw this.failure();
    }

    /** The first errors in the server's log. They may quote a whole document. */
    private failure(): Error {
        const lines = readTextIfAny(this.log).match(/(?<="s":"[EF]".*"msg":).*/g) ?? [];
        const said = lines.slice(0, 2).map((line) => line.slice(0, 400));
        return new Error(`mongod has failed: ${said.join(" ") || this.process.failure().message}`);
    }
}
