// MongoDB's copies and the replay of its oplog, with the default release series, and in the soak with each. A restored server is compared
// with the original by the server's own hash of every collection, and by all options and indexes. The image's programs run on this machine.
import { execa } from "execa";
import * as fs from "node:fs";
import { Binary, BSON, type Db, Decimal128, Double, Long, MongoClient } from "mongodb";
import { describe, expect, onTestFinished, test } from "vitest";
import { mongodb as engine } from "../../../components/engines/mongodb/mongodb.js";
import {
    arrayOf,
    documentOf,
    encoded,
} from "../../../components/engines/mongodb/pod/backup/bson.js";
import { configurationFor, sync } from "../../../components/engines/mongodb/pod/backup/copy.js";
import {
    Entry,
    oplogOf,
    positionOf,
} from "../../../components/engines/mongodb/pod/backup/oplog.js";
import { PrivateServer } from "../../../components/engines/mongodb/pod/backup/private-server.js";
import { open } from "../../../components/engines/mongodb/pod/backup/recover.js";
import { COMPRESSOR } from "../../../components/engines/mongodb/pod/plans.js";
import { withSettings } from "../../../components/engines/mongodb/pod/settings.js";
import { HARMLESS } from "../../../components/engines/mongodb/settings.js";
import type { BackupContext } from "../../../components/pod/backup/database.js";
import { Runner } from "../../../components/pod/runner.js";
import { freePort } from "../../../sandbox/cluster/bare-control-plane.js";
import { mongodb, mongodbPrograms, RELEASES } from "../../../sandbox/images/mongodb.js";
import { programDirectory } from "../../../sandbox/places.js";
import { unless } from "../../harness/pods/skipped.js";
import { NO_MICROMAMBA } from "../../harness/lacks.js";
import { IS_SOAK } from "../../harness/depth.js";
import { rootOf } from "../../harness/servers/container.js";
import { withMongodbCopy } from "../../harness/servers/pods.js";
import { remove, scratchFolder } from "../../harness/servers/scratch.js";
import { instant, until } from "../../harness/servers/waiting.js";
import { given } from "../../unit/given.js";
import { SYSTEM_CLOCK } from "../../../components/pod/wait.js";

const awaitWrite = (client: MongoClient) =>
    until("a primary", () => client.db("app").collection("people").insertOne({}));

async function initiate(client: MongoClient, _id: string, port: number): Promise<void> {
    const members = [{ _id: 0, host: `0x7f000001:${port}` }];
    await client.db("admin").command({ replSetInitiate: { _id, members } });
    await awaitWrite(client);
}

/** Starts a replica set of one member, with one document in `people`. */
async function openServer(release: string, settings: Record<string, string> = {}) {
    const root = await rootOf(mongodb);
    const folder = scratchFolder();
    const QUORUM_PROGRAMS = mongodbPrograms(release)
        .map((each) => root + each)
        .join(":");
    // All servers end with the runner, also when the test is killed.
    const script = `${programDirectory}/components/pod/scripts/runner.sh`;
    const tools = execa("unshare", ["--pid", "--mount-proc", "--kill-child", "bash", script], {
        env: { QUORUM_RUN: folder, HOME: folder, QUORUM_PROGRAMS },
        killSignal: "SIGKILL",
        reject: false,
    });
    const port = await freePort();
    const client = new MongoClient(`mongodb://127.0.0.1:${port}/app?directConnection=true`, {
        bsonRegExp: true,
    });
    onTestFinished(async () => {
        await client.close();
        tools.kill();
        await tools;
        remove(folder);
    });
    const runner = await Runner.open(folder);
    fs.mkdirSync(`${folder}/original`);
    const own = {
        net: { port, unixDomainSocket: { enabled: false } },
        storage: { dbPath: "original" },
        replication: { replSetName: "old" },
        setParameter: { enableTestCommands: 1, ttlMonitorSleepSecs: 1 },
    };
    runner.start([
        "mongod",
        "--config",
        runner.file("mongod.conf", JSON.stringify(withSettings(own, settings))),
    ]);
    const [admin, app] = [client.db("admin"), client.db()];
    await initiate(client, "old", port);
    const context = {
        clock: SYSTEM_CLOCK,
        runner,
        folder,
        kind: { database: "app", version: release, settings },
    } as BackupContext;
    const entries = () =>
        oplogOf(client)
            .find<Buffer>({}, { raw: true })
            .map((bytes) => Buffer.from(bytes))
            .toArray();
    let from = "";
    const takeBase = async () => {
        remove(`${folder}/base`);
        const config = await configurationFor(client);
        from = positionOf(
            (await withMongodbCopy(() => sync(context, `${folder}/base`, config))).ts,
        );
    };
    /** Restores the base with the oplog. The log has two pieces that overlap. */
    const restore = async (time?: string, edit = (all: Buffer[]) => all) => {
        const [all, data] = [edit(await entries()), `${folder}/restored`];
        fs.writeFileSync(`${folder}/1.bson`, Buffer.concat(all.slice(0, -2)));
        fs.writeFileSync(`${folder}/2.bson`, Buffer.concat(all.slice(-5)));
        remove(data);
        fs.cpSync(`${folder}/base`, data, { recursive: true });
        const { position } = new Entry(all.at(-1)!);
        const log = { folder, files: ["1.bson", "2.bson"], from, position };
        return open(context, data, { ...log, until: time ? Date.parse(time) * 1000 : undefined });
    };
    /** The state of the restored data, after a restart. A new replica set must then work on it. */
    const restoredState = async (...how: Parameters<typeof restore>) => {
        const opened = await restore(...how);
        await opened.check();
        await opened.stop();
        const [data, port] = [`${folder}/restored`, await freePort()];
        const state = await PrivateServer.during(context, data, {}, ({ client }) =>
            stateOf(client),
        );
        const options = ["--replSet=new", `--port=${port}`];
        await PrivateServer.during(context, data, { options }, ({ client }) =>
            initiate(client, "new", port),
        );
        await PrivateServer.during(context, data, { options }, ({ client }) => awaitWrite(client));
        return state;
    };
    const holding = (configureFailPoint: string) => (mode: "alwaysOn" | "off") =>
        admin.command({ configureFailPoint, mode });
    return {
        client,
        port,
        admin,
        app,
        entries,
        takeBase,
        restore,
        restoredState,
        holding,
    };
}

async function stateOf(client: MongoClient) {
    const state: Record<string, unknown> = {};
    for (const { name } of (await client.db().admin().listDatabases()).databases) {
        if (["config", "local"].includes(name)) continue;
        const database = client.db(name);
        const hashes = (await database.command({ dbHash: 1 }))["collections"] as Record<
            string,
            string
        >;
        for await (const { name: each, type, options } of database.listCollections(
            {},
            { nameOnly: false },
        )) {
            const collection = database.collection(each);
            const count = await collection.countDocuments();
            const indexes = type === "view" ? [] : await collection.indexes();
            state[collection.namespace] = {
                ...{ type, options, count, hash: hashes[each] },
                // As text, which keeps the order of their keys.
                indexes: indexes
                    .map(({ name, key, ...rest }) => [name, JSON.stringify(key), rest])
                    .sort(),
            };
        }
    }
    return state;
}

async function inTransaction(
    client: MongoClient,
    work: (app: Db, options: object) => Promise<unknown>,
) {
    await client.withSession((session) =>
        session.withTransaction(() => work(client.db(), { session })),
    );
}

/** A transaction that takes three entries of the oplog. */
const writeLarge = (client: MongoClient) =>
    inTransaction(client, async (app, options) => {
        for (let n = 0; n < 5; n++)
            await app.collection("people").insertOne({ pad: "x".repeat(7e6) }, options);
    });

/** Each step changes the database `app`, or another one. They run once before the base backup and once after it, with another `n`. */
const STEPS: Record<string, (client: MongoClient, app: Db, n: number) => Promise<unknown>> = {
    "values that JavaScript's objects change": async (_, app, n) => {
        const ordered = new Map<string, unknown>([
            ["b", 1],
            ["10", 2],
            ["2", 3],
            ["$id", 4],
            ["$ref", "a"],
            ["a.b", 5],
        ]);
        const values = [
            new Double(1),
            Long.fromInt(1),
            -0,
            NaN,
            Decimal128.fromString("1.10"),
            new Binary(Buffer.of(1), 2),
        ];
        const more = [
            new BSON.BSONRegExp("a", "isx"),
            new BSON.BSONSymbol("s"),
            new BSON.Code("f", { a: 1 }),
            new BSON.MinKey(),
            "\0é",
        ];
        await app.collection("odd").insertOne({ n, ordered, values, more });
        await app.collection("odd").createIndex(
            new Map([
                [`k${n}`, 1],
                ["0", -1],
            ]),
        );
    },
    "inserts, updates and deletions": async (_, app, n) => {
        const people = app.collection("people");
        await people.insertMany(
            Array.from({ length: 2500 }, (_, at) => ({ at, n, list: [1, 2, 3] })),
        );
        await people.updateMany({ at: { $lt: 50 } }, [
            { $set: { list: { $slice: ["$list", 1] }, z: n } },
        ]);
        await people.findOneAndUpdate({ at: 60, n }, { $inc: { at: 0.5 }, $unset: { list: 1 } });
        await people.replaceOne({ at: -n }, { at: -n }, { upsert: true });
        await people.deleteMany({ at: { $gt: 2000 } });
    },
    transactions: async (client, _, n) => {
        await writeLarge(client);
        await inTransaction(client, async (app, options) => {
            await app.collection(`made${n}`).createIndex({ n: 1 }, {}, options);
            await app.collection(`made${n}`).insertOne({ n }, options);
            await app.collection("people").deleteMany({ pad: { $exists: true } }, options);
        });
    },
    indexes: async (_, app, n) => {
        const mails = app.collection("mails");
        // The second time, this is an index of the base backup.
        await mails.dropIndex("mail_1").catch(() => undefined);
        await mails.insertMany([{ mail: "a" }, { mail: "a" }]);
        await expect(mails.createIndex({ mail: 1 }, { unique: true }, {})).rejects.toThrow(
            "E11000",
        );
        await mails.deleteMany({ mail: "a" });
        await mails.insertOne({ mail: "a" });
        await mails.createIndex(
            { mail: 1 },
            { unique: n === 1, partialFilterExpression: { mail: "a" } },
            {},
        );
        await mails.createIndexes([
            { key: { [`p${n}`]: "2dsphere" } },
            { key: { [`w${n}.$**`]: 1 } },
        ]);
        await app.command({ collMod: "mails", index: { name: `p${n}_2dsphere`, hidden: true } });
        await app.collection(`texts${n}`).createIndex({ a: "text" }, { weights: { a: 3 } }, {});
    },
    "an index that becomes unique": async (_, app, n) => {
        await app.collection(`codes${n}`).insertOne({ code: 1 });
        await app.collection(`codes${n}`).createIndex({ code: 1 });
        for (const change of [{ prepareUnique: true }, { unique: true }])
            await app.command({ collMod: `codes${n}`, index: { name: "code_1", ...change } });
    },
    "renames, $out and another database": async (client, app, n) => {
        await app.collection("next").insertOne({ n });
        await app.collection("next").createIndex({ [`n${n}`]: 1 });
        await app.renameCollection("next", "current", { dropTarget: true });
        await app
            .collection("people")
            .aggregate([{ $limit: n }, { $out: "report" }])
            .toArray();
        await app.collection("report").createIndex({ at: 1 });
        await app.collection("moved").insertOne({ n });
        await client
            .db("admin")
            .command({ renameCollection: "app.moved", to: "other.moved", dropTarget: true });
        await client.db(`gone${n - 1}`).dropDatabase();
        await client.db(`gone${n}`).collection("a").insertOne({});
    },
    "kinds of collections": async (_, app, n) => {
        await app.createCollection(`capped${n}`, { capped: true, size: 4096, max: 3 });
        await app.createCollection(`clustered${n}`, {
            clusteredIndex: { key: { _id: 1 }, unique: true },
        });
        await app.createCollection(`german${n}`, { collation: { locale: "de", strength: 1 } });
        await app.createCollection(`images${n}`, {
            changeStreamPreAndPostImages: { enabled: true },
        });
        for (const name of [
            "capped1",
            "clustered1",
            `capped${n}`,
            `clustered${n}`,
            `german${n}`,
            `images${n}`,
            `plain${n}`,
        ]) {
            for (let at = 0; at < 5; at++) await app.collection(name).insertOne({ at });
            await app.collection(name).updateMany({}, { $inc: { at: 1 } });
        }
        await app.command({ convertToCapped: `plain${n}`, size: 8192 });
    },
    "time series": async (_, app, n) => {
        await app.createCollection(`series${n}`, {
            timeseries: { timeField: "time", metaField: "place" },
        });
        for (const series of [app.collection("series1"), app.collection(`series${n}`)]) {
            for (let at = 0; at < 9; at++)
                await series.insertOne({ time: new Date(), place: at % 3, at });
            await series.createIndex({ [`v${n}`]: 1 });
            await series.updateMany({ place: 1 }, { $set: { place: 7 } });
            await series.deleteMany({ place: 2 });
        }
        await app.command({ collMod: "series1", expireAfterSeconds: 86_400 * n });
    },
    "views, and a validator that is newer than a document": async (client, app, n) => {
        await app.createCollection(`named${n}`, { viewOn: "people", pipeline: [] });
        await app.command({ collMod: "named1", viewOn: "people", pipeline: [{ $limit: n }] });
        await client.db("other").createCollection("brief", { viewOn: "a", pipeline: [] });
        await client.db("other").dropCollection("brief");
        await app.command({ collMod: "report", validator: { name: { $exists: true } } });
        await app.collection("report").insertOne({}, { bypassDocumentValidation: true });
        await app.command({ collMod: "report", validator: {} });
        await app.command({ collMod: "current", validator: { name: { $exists: true } } });
    },
    "the largest and the deepest document": async (_, app, n) => {
        const nested = (depth: number): unknown => (depth === 0 ? 1 : { a: nested(depth - 1) });
        const limits = app.collection<{ _id: number; a: unknown }>("limits");
        await limits.deleteMany({});
        await limits.insertOne({ _id: n, a: nested(178) });
        await app.createCollection(`deep${n}`, { validator: { a: { $ne: nested(195) } } });
        await limits.insertOne({ _id: -n, a: "x".repeat(2 ** 24 - 22) });
    },
    "what a dump or applyOps would change": async (_, app, n) => {
        const create = (name: string, options: object) =>
            app.createCollection(`${name}${n}`, options);
        const collation = { locale: "en", strength: 2 };
        const cased = await create("cased", { collation });
        await cased.insertMany([{ k: "a" }, { k: "A" }]);
        await cased.createIndex({ k: 1 }, { unique: true, collation: { locale: "simple" } }, {});
        const grown = await create("grown", { capped: true, size: 4096 });
        await grown.insertMany(Array.from({ length: 20 }, () => ({})));
        await grown.updateMany({}, { $set: { pad: "x".repeat(1000) } });
        const series = await create("collated", {
            timeseries: { timeField: "t", metaField: "m" },
            collation,
        });
        await series.dropIndex("m_1_t_1");
        await create("matched", { validator: { mail: new BSON.BSONRegExp("(?i)^[a-z]+$") } });
        // Recovery writes a validator into the server's log.
        await create("logged", { validator: { msg: "Waiting for connections" } });
        const fields = [{ path: "ssn", bsonType: "string", keyId: new BSON.UUID() }];
        await app.command({ create: `encrypted${n}`, encryptedFields: { fields } });
        await create("dated", {
            viewOn: "people",
            pipeline: [{ $set: { a: { $literal: { $date: "soon" } } } }],
        });
    },
    "users and roles": async (_, app, n) => {
        await app.command({ createRole: `role${n}`, privileges: [], roles: ["read"] });
        await app.command({ createUser: `user${n}`, pwd: "first", roles: [`role${n}`] });
        await app.command({ updateUser: "user1", pwd: `second${n}` });
        if (n === 1) await app.command({ dropRole: "role1" });
    },
};

describe.for(IS_SOAK ? RELEASES : RELEASES.slice(0, 1))(
    "MongoDB %s",
    unless(NO_MICROMAMBA),
    (release) => {
        test("the restore to the end of a step equals the original at that time", async () => {
            const { client, app, takeBase, restoredState } = await openServer(release);
            for (const step of Object.values(STEPS)) await step(client, app, 1);
            await takeBase();
            const moments = [
                { name: "the base", time: await instant(), state: await stateOf(client) },
            ];
            for (const [name, step] of Object.entries(STEPS)) {
                await step(client, app, 2);
                moments.push({ name, time: await instant(), state: await stateOf(client) });
            }
            for (const { name, time, state } of moments.filter((_, at) => at % 6 === 0))
                expect(await restoredState(time), name).toEqual(state);
        });

        test("a base backup beside all those steps leads to the original, and the replica set does not notice it", async () => {
            const { client, admin, app, takeBase, restoredState } = await openServer(release);
            const config = async () =>
                (await admin.command({ replSetGetConfig: 1 }))["config"] as unknown;
            const before = await config();
            const base = { isTaken: false };
            const taking = takeBase().finally(() => (base.isTaken = true));
            for (let n = 1; !base.isTaken; n++)
                for (const step of Object.values(STEPS)) await step(client, app, n);
            await taking;
            expect(await restoredState()).toEqual(await stateOf(client));
            expect(await config()).toEqual(before);
        });

        test("a base backup fails if the replica set changes, and does not undo that change", async () => {
            const { admin, app, takeBase, holding } = await openServer(release);
            const hold = holding("hangBeforeListDatabases");
            const { count } = await hold("alwaysOn");
            const taking = takeBase().catch(String);
            await admin.command({
                waitForFailPoint: "hangBeforeListDatabases",
                timesEntered: Number(count) + 1,
                maxTimeMS: 120_000,
            });
            const { config } = (await admin.command({ replSetGetConfig: 1 })) as {
                config: { version: number };
            };
            await admin.command({ replSetReconfig: { ...config, version: config.version + 1 } });
            expect(await taking).toContain("the replica set has changed");
            await hold("off");
            await app.collection("people").insertOne({});
            expect((await admin.command({ hello: 1 }))["setVersion"]).toBe(config.version + 1);
        });

        test("names that are not UTF-8, the members' compression and the default concerns are restored, and a TTL index deletes nothing", async () => {
            const { port, admin, app, takeBase, restore } = await openServer(release, {
                [COMPRESSOR.name]: "zstd",
                "setParameter.ttlMonitorEnabled": "false",
            });
            const name = { type: 2, bytes: Buffer.from("\x05\0\0\0caf\xe9\0", "latin1") };
            // The test's server has a port in place of the socket.
            const run = PrivateServer.prototype.run.bind({ socket: port }, "app");
            await run({ create: name });
            const filter = documentOf([["city", name]]);
            const index = documentOf(
                Object.entries({ name, key: encoded({ a: 1 }), partialFilterExpression: filter }),
            );
            const second = documentOf(
                Object.entries({
                    name: encoded("b"),
                    key: encoded({ b: 1 }),
                    partialFilterExpression: filter,
                }),
            );
            await run({ createIndexes: encoded("people"), indexes: arrayOf([index, second]) });
            await app.collection("sessions").createIndex({ at: 1 }, { expireAfterSeconds: 1 }, {});
            await app.collection("sessions").insertOne({ at: new Date(0) });
            const defaultReadConcern = { level: "majority" };
            const defaultWriteConcern = { w: 3, wtimeout: 5000 };
            const writeConcern = { w: 1 };
            await admin.command({
                setDefaultRWConcern: 1,
                defaultReadConcern,
                defaultWriteConcern,
                writeConcern,
            });
            await takeBase();
            const opened = await restore();
            await opened.check();
            expect(await opened.notes()).toEqual([
                expect.stringContaining('minute: "app.sessions".'),
                expect.stringContaining('not UTF-8: "app.caf\uFFFD"'),
            ]);
            expect(await opened.query("db.people.stats().wiredTiger.creationString")).toContain(
                "block_compressor=zstd",
            );
            // A single member can satisfy these concerns.
            const stored = await opened.query('db.getSiblingDB("config").settings.findOne()');
            expect(JSON.parse(stored)).toMatchObject({
                defaultReadConcern,
                defaultWriteConcern: { w: "majority", wtimeout: 5000 },
            });
            // The user's query has the values of SQL.
            const answers = {
                "db.adminCommand({ getParameter: 1, ttlMonitorEnabled: 1 }).ttlMonitorEnabled": "f",
                "db.sessions.countDocuments()": "1",
                "db.none.findOne()": "NULL",
            };
            for (const [query, answer] of Object.entries(answers))
                expect(await opened.query(query)).toBe(answer);
            await opened.stop();
        });

        test("a transaction is restored whole or not at all. Timestamps ahead of the clock are refused, and an earlier time is restored", async () => {
            const { client, app, takeBase, restore, restoredState } = await openServer(release);
            await takeBase();
            const [time, state] = [await instant(), await stateOf(client)];
            await writeLarge(client);
            const cut = (all: Buffer[]) =>
                all.slice(0, all.findLastIndex((bytes) => bytes.includes("partialTxn")) + 1);
            expect(await restoredState(undefined, cut)).toEqual(state);
            await client.withSession(async (session) => {
                const clusterTime = new BSON.Timestamp({
                    t: Math.floor(Date.now() / 1000) + 3600,
                    i: 1,
                });
                session.advanceClusterTime({
                    clusterTime,
                    signature: { hash: new Binary(Buffer.alloc(20)), keyId: Long.ZERO },
                });
                await app.collection("people").insertOne({}, { session });
            });
            expect(await restoredState(time)).toEqual(state);
            await expect(restore()).rejects.toThrow("because a member's clock was ahead");
        });

        test("a base backup in the middle of $out leads to its result", async () => {
            const { client, app, takeBase, restoredState, holding } = await openServer(release);
            const hold = holding("outWaitAfterTempCollectionCreation");
            await hold("alwaysOn");
            const out = app
                .collection("people")
                .aggregate([{ $out: "report" }])
                .toArray();
            await until("its temporary collection", async () =>
                (await app.collections()).some(({ collectionName }) =>
                    collectionName.startsWith("tmp."),
                ),
            );
            await takeBase();
            await hold("off");
            await out;
            expect(await restoredState()).toEqual(await stateOf(client));
        });

        test("an index whose build runs during the base backup is restored only from its end on", async () => {
            const { client, app, takeBase, restoredState, holding } = await openServer(release);
            const hold = holding("hangAfterStartingIndexBuildUnlocked");
            const people = app.collection("people");
            await people.insertMany([{ mail: "a" }, { mail: "a" }]);
            const before = await stateOf(client);
            await hold("alwaysOn");
            const builds = [
                people.createIndex({ mail: 1 }, { unique: true }, {}).catch(String),
                people.createIndex({ name: 1 }),
            ];
            await until("the builds to start", () => people.indexExists(["mail_1", "name_1"]));
            await takeBase();
            const time = await instant();
            await hold("off");
            expect(await Promise.all(builds)).toEqual([
                expect.stringContaining("E11000"),
                "name_1",
            ]);
            expect(await restoredState(time)).toEqual(before);
            expect(await restoredState()).toEqual(await stateOf(client));
        });

        test.for(["first", "last"])(
            "the server starts with the %s accepted value of every setting",
            async (end) => {
                const spec = given(engine).spec({});
                const values = [
                    "0",
                    "0.25",
                    "1",
                    "5",
                    "50",
                    "100",
                    "8760",
                    "10000",
                    "2147483647",
                    "false",
                    "true",
                    "off",
                    "all",
                    "none",
                    "disabled",
                    "zstd",
                    "snappy,zlib",
                ];
                const settings = Object.entries(HARMLESS).map(([name, { has }]) => {
                    const accepted = values.filter((value) => has(value, spec));
                    return [name, accepted.at(end === "first" ? 0 : -1)!] as const;
                });
                const { admin } = await openServer(release, Object.fromEntries(settings));
                const { parsed } = await admin.command({ getCmdLineOpts: 1 });
                for (const [name, value] of settings)
                    expect(parsed, name).toHaveProperty(
                        name,
                        expect.toSatisfy((found) => String(found) === value),
                    );
            },
        );
    },
);
