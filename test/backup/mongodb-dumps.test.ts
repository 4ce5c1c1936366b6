// MongoDB's verification, which is also its restore, with dumps that once could not be loaded. The image's programs run on this machine.
import { execa } from "execa";
import { MongoClient, type Timestamp } from "mongodb";
import { mkdirSync, mkdtempSync, renameSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { expect, onTestFinished } from "vitest";
import type { Dump } from "../../components/pod/backup/dumps/dumper.js";
import { Runner } from "../../components/pod/runner.js";
import {
    dumper,
    refuseUnbuiltIndexes,
} from "../../components/engines/mongodb/pod/backup/dumper.js";
import { freePort } from "../../sandbox/cluster/bare-control-plane.js";
import { mongodb, mongodbPrograms } from "../../sandbox/images/mongodb.js";
import { programDirectory } from "../../sandbox/places.js";
import { ensureRoot } from "../../sandbox/roots.js";
import { eventually } from "../cluster/kubernetes.js";
import { testUnless } from "../cluster/skipped.js";
import { NO_MICROMAMBA } from "../lacks.js";

const test = testUnless(NO_MICROMAMBA);

/** Starts a replica set of one member, with one document in `people`. */
async function openServer() {
    const root = await ensureRoot(mongodb);
    const home = mkdtempSync(`${tmpdir()}/quorum-dump-`);
    const QUORUM_PROGRAMS = mongodbPrograms()
        .map((folder) => root + folder)
        .join(":");
    const tools = execa("bash", [`${programDirectory}/components/pod/scripts/runner.sh`], {
        env: { QUORUM_RUN: home, HOME: home, QUORUM_PROGRAMS },
        detached: true,
        reject: false,
    });
    const port = await freePort();
    const uri = `mongodb://127.0.0.1:${port}/app?directConnection=true`;
    const client = new MongoClient(uri);
    onTestFinished(async () => {
        await client.close();
        process.kill(-tools.pid!, "SIGKILL");
        await tools;
        rmSync(home, { recursive: true, maxRetries: 10 });
    });
    const runner = await Runner.open(home);
    mkdirSync(`${home}/data`);
    runner.start([
        "mongod",
        "--dbpath=data",
        `--port=${port}`,
        "--replSet=old",
        "--nounixsocket",
        "--setParameter=enableTestCommands=1",
    ]);
    await client.db("admin").command({ replSetInitiate: {} });
    const app = client.db();
    await eventually("a primary", 60, () => app.collection("people").insertOne({}).then(Boolean));
    const folder = `${home}/dump`;
    const mongodump = (...flags: string[]) =>
        runner.run(["mongodump", `--port=${port}`, "--gzip", ...flags]);
    const dump = { runner, folder, cluster: { database: "app" } } as unknown as Dump;
    return { home, folder, uri, client, app, mongodump, dump };
}

test("a dump loads with a document that is older than its validator, and with a first view in its oplog", async () => {
    const { home, folder, app, mongodump, dump } = await openServer();
    const { operationTime } = await app.command({
        collMod: "people",
        validator: { name: { $exists: true } },
    });

    await mongodump("--oplog", `--out=${folder}`);
    writeFileSync(`${folder}/application-roles`, "[]");
    // The dump gets the oplog of one that has taken longer.
    await app.createCollection("named", { viewOn: "people", pipeline: [] });
    const { t, i } = operationTime as Timestamp;
    const query = JSON.stringify({
        ts: { $gt: { $timestamp: { t, i } } },
        ns: { $regex: "^app" },
    });
    await mongodump("--db=local", "--collection=oplog.rs", `--query=${query}`, "--out=.");
    renameSync(`${home}/local/oplog.rs.bson.gz`, `${folder}/oplog.bson`);

    expect(await dumper.check(dump)).toContain("restored");
});

test("a dump fails if it has an index whose build runs or has failed, and the next one does not", async () => {
    const { folder, uri, client, app, mongodump, dump } = await openServer();
    const hold = (mode: string) =>
        client
            .db("admin")
            .command({ configureFailPoint: "hangAfterStartingIndexBuildUnlocked", mode });
    const people = app.collection("people");
    await people.insertMany([{ mail: "a" }, { mail: "a" }]);
    // This index is complete, and has the same name in a collection of the same name.
    await client.db("other").collection("people").createIndex({ mail: 1 });
    const start = Math.floor(Date.now() / 1000);
    await hold("alwaysOn");
    const build = people.createIndex({ mail: 1 }, { unique: true }, {}).catch(String);
    await eventually("the build to start", 60, () => people.indexExists("mail_1"));
    await mongodump("--oplog", `--out=${folder}`);
    const refusal = "the index mail_1 of app.people is being built, or its build has failed";
    await expect(refuseUnbuiltIndexes(dump, { uri }, start)).rejects.toThrow(refusal);
    await hold("off");
    expect(await build).toContain("E11000");
    await expect(refuseUnbuiltIndexes(dump, { uri }, start)).rejects.toThrow(refusal);
    await mongodump("--oplog", `--out=${folder}`);
    await refuseUnbuiltIndexes(dump, { uri }, start);
});
