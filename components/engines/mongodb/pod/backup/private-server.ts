// A mongod on a copy of the data. The program talks to it by a socket in the pod.

import { connect } from "node:net";
import { BSON, type Db, type Document, MongoClient } from "mongodb";
import type { BackupContext } from "../../../../pod/backup/database";
import type { Process } from "../../../../pod/runner";
import { waitFor } from "../../../../pod/wait";
import { seriesOf } from "../../../../specification/series";
import { COMPRESSOR } from "../plans";
import { documentOf, documentsIn, encoded, type Value } from "./bson";
import { ServerLog } from "./server-log";

/** The start of an OP_MSG with one document: length, two ids, the operation's code, flags, and the kind of its section. */
const HEADER = { length: 21, codeAt: 12, code: 2013 };

/** People's validators and indexes have regular expressions and texts that JavaScript does not accept. */
export const TOLERANT = { bsonRegExp: true, enableUtf8Validation: false };

const optionsOf = ({ version, settings }: BackupContext["kind"]) => [
    // The copy must not be larger than a member's data.
    `--wiredTigerCollectionBlockCompressor=${settings[COMPRESSOR.name] ?? COMPRESSOR.standard}`,
    // The server must not give an index build up that the original completes.
    ...(seriesOf(version) === "7.0" ? [] : ["--setParameter=indexBuildMinAvailableDiskSpaceMB=0"]),
    ...["--nounixsocket", "--quiet", "--setParameter=diagnosticDataCollectionEnabled=false"],
    // The server must change nothing by itself. The log has the deletions of TTL indexes and of sessions.
    "--setParameter=ttlMonitorEnabled=false",
    "--setParameter=disableLogicalSessionCacheRefresh=true",
    // A secondary would wait 15 s for its clients before it stops.
    "--setParameter=shutdownTimeoutMillisForSignaledShutdown=0",
    // The most that the server accepts. A validator may have the members' limit, and the commands that carry it have some more levels.
    "--setParameter=maxBSONDepth=250",
    // Otherwise each base backup would have 200 MB of empty journal files.
    "--wiredTigerEngineConfigString=log=(prealloc=false)",
];

interface Start {
    readonly options?: readonly string[];
    /** The content of the server's keyfile, if it has one. It is the password of MongoDB's own user. */
    readonly keyfile?: string | undefined;
}

export interface Collection {
    readonly database: Db;
    readonly name: string;
    readonly options: Document;
    readonly indexes: readonly Document[];
    /** The names of the indexes whose build has not ended. */
    readonly unbuilt: readonly string[];
}

export class PrivateServer {
    public readonly uri: string;
    public readonly client: MongoClient;

    private constructor(
        private readonly socket: string,
        public readonly log: ServerLog,
        private readonly process: Process,
        password: string | undefined,
    ) {
        this.uri = `mongodb://${encodeURIComponent(socket)}`;
        this.client = new MongoClient(this.uri, {
            ...{ directConnection: true, ...TOLERANT },
            ...(password && { auth: { username: "__system", password }, authSource: "local" }),
        });
    }

    /** Resolves when the server has recovered. Only one in a replica set has a port, on the pod's loopback address. */
    public static async start(
        { clock, runner, kind, folder }: BackupContext,
        data: string,
        how: Start = {},
    ) {
        const { options = [], keyfile } = how;
        const [socket, log] = [runner.pathOf("mongod.sock"), new ServerLog(`${folder}/mongod.log`)];
        const hasPort = options.some((option) => option.startsWith("--port="));
        const process = runner.start([
            ...[
                "mongod",
                `--dbpath=${data}`,
                `--logpath=${log.path}`,
                ...optionsOf(kind),
                ...options,
            ],
            `--bind_ip=${socket}${hasPort ? ",127.0.0.1" : ""}`,
        ]);
        const server = new PrivateServer(socket, log, process, keyfile);
        const listens = () => process.hasEnded() || log.has("Waiting for connections");
        await waitFor({ seconds: Infinity, every: 0.2, clock }, listens);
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
            const answer = BSON.deserialize(message.subarray(HEADER.length), options);
            if (answer["ok"] === 1) return;
            throw new Error(String(answer["errmsg"]));
        }
        throw new Error("mongod has ended without an answer");
    }

    /** The collections of all databases but those with the state of a replica set. A time series appears as its buckets. */
    public async collections(): Promise<Collection[]> {
        const { databases } = await this.client.db().admin().listDatabases({ nameOnly: true });
        const found: Collection[] = [];
        for (const { name } of databases.filter(
            ({ name }) => !["config", "local"].includes(name),
        )) {
            const database = this.client.db(name);
            const listed = database.listCollections({}, { nameOnly: false });
            for await (const { name, info, options = {} } of listed) {
                if (!info?.uuid) continue;
                // The UUID also finds a collection whose name is not UTF-8.
                const all = (await database
                    .runCursorCommand({ listIndexes: info.uuid, includeBuildUUIDs: true }, TOLERANT)
                    .toArray()) as Document[];
                const indexes = all.filter((index) => !("buildUUID" in index));
                const unbuilt = all
                    .filter((index) => "buildUUID" in index)
                    .map(({ spec }) => (spec as { name: string }).name);
                found.push({ database, name, options, indexes, unbuilt });
            }
        }
        return found;
    }

    /** Stops the server. Rejects unless it has written its last checkpoint. */
    public async stop(): Promise<void> {
        await this.client.close();
        await this.process.stop("TERM");
        if (!this.log.hasCleanEnd) throw this.failure();
    }

    private failure(): Error {
        const said = this.log.errors || this.process.errors().trim();
        return new Error(
            `mongod has failed: ${said || "it has left no message, as when it runs out of memory (quorum:resources.memory)"}`,
        );
    }
}
