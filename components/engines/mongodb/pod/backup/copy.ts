// Copies a member's data by MongoDB's own initial sync. The free edition has no physical backup of a running server, and a dump is not
// exact: it cuts capped collections, changes indexes of time series, and fails beside renames [measured: tools 100.13.0].
//
// The server that syncs is not in the replica set. Its own configuration lists the donor and itself, with the version and the term of the
// real one. Servers fetch only a newer configuration, so each side keeps its own, and the members never count that server.

import { mkdirSync } from "node:fs";
import type { Document, MongoClient } from "mongodb";
import type { Cluster } from "../../../../pod/backup/cluster";
import type { BackupContext, Position } from "../../../../pod/backup/database";
import { PATHS } from "../../../../pod/paths";
import { type Clock, waitFor } from "../../../../pod/wait";
import type { Optime } from "../answers";
import { connected } from "./members";
import { lastEntry, oplogOf, positionOf } from "./oplog";
import { PrivateServer } from "./private-server";
import { awaitMajority } from "./receive";
import { ALONE } from "./replay";

const PORT = 27099;
/** The syncing server in its own configuration. */
const SELF = {
    // No real member gets this id, so the server's progress cannot count for one.
    _id: 1_000_000_000,
    // This is 127.0.0.1. mongod refuses that spelling beside other hosts.
    host: `0x7f000001:${PORT}`,
    votes: 0,
    priority: 0,
    hidden: true,
};

const OPTIONS = [
    `--port=${PORT}`,
    // A replay appends the log of a long time, and none of it may be removed before it is applied. The size is only a limit, in MB.
    "--oplogSize=100000000",
    ...[
        "numInitialSyncAttempts=1",
        // A donor that restarts is waited for.
        "initialSyncTransientErrorRetryPeriodSeconds=300",
    ].map((each) => `--setParameter=${each}`),
];

/** How long a copy waits until a majority has its last write, in seconds. */
const MAJORITY_SECONDS = 300;
const NO_MAJORITY = "no majority of the members has confirmed the writes of the copy";

export async function copy(
    context: BackupContext,
    cluster: Cluster,
    host: string,
    data: string,
): Promise<Position> {
    const { runner } = context;
    const keyfile = (await cluster.passwords())("keyfile");
    const pair = runner.pathOf("member.pem");
    await runner.run(["sh", "-c", `cat ${PATHS.certificates}/node.* >${pair}`]);
    // mongod uses TLS only if it has a certificate. That of a copy has another CA than the original's members, so they do not get it.
    const options = [
        ...[`--keyFile=${runner.file("keyfile", keyfile)}`, "--tlsMode=preferTLS"],
        `--tlsCAFile=${runner.file("ca.crt", await cluster.authority())}`,
        ...[`--tlsCertificateKeyFile=${pair}`, "--setParameter=tlsWithholdClientCertificate=true"],
    ];
    const config = await connected(cluster, host, configurationFor);
    const last = await sync(context, data, config, { options, keyfile });
    await connected(cluster, cluster.writeHost, (client) =>
        refuseRollback(context.clock, client, last),
    );
    return positionOf(last.ts);
}

/** The configuration for a server that syncs from this member. */
export async function configurationFor(donor: MongoClient): Promise<Document> {
    const admin = donor.db("admin");
    const { me } = await admin.command({ hello: 1 });
    const { config } = (await admin.command({ replSetGetConfig: 1 })) as {
        config: Record<"_id" | "version" | "term", unknown> & {
            members: { _id: number; host: string }[];
            settings: { replicaSetId: unknown };
        };
    };
    const { _id, host } = config.members.find((member) => member.host === me)!;
    return {
        _id: config._id,
        version: config.version,
        // A forced configuration has no term.
        ...(config.term !== undefined && { term: config.term }),
        protocolVersion: 1,
        members: [{ _id, host }, SELF],
        settings: { replicaSetId: config.settings.replicaSetId },
    };
}

/** Fills a new data directory, and resolves to the last entry of its oplog. `login` is left out for a donor without security. */
export async function sync(
    context: BackupContext,
    data: string,
    config: Document,
    login?: { readonly options: readonly string[]; readonly keyfile: string },
) {
    mkdirSync(data);
    await PrivateServer.during(context, data, {}, ({ client }) => configure(client, config));
    const options = [`--replSet=${String(config["_id"])}`, ...OPTIONS, ...(login?.options ?? [])];
    await PrivateServer.during(context, data, { options, keyfile: login?.keyfile }, (server) =>
        awaitSync(context.clock, server),
    );
    return PrivateServer.during(context, data, {}, async ({ client }) => {
        await configure(client, ALONE);
        return lastEntry(client);
    });
}

async function configure(client: MongoClient, config: Document): Promise<void> {
    const stored = client.db("local").collection("system.replset");
    await stored.deleteMany({});
    await stored.insertOne(config);
}

async function awaitSync(clock: Clock, server: PrivateServer): Promise<void> {
    const ask = (command: Document) => {
        if (server.log.has("This node is not a member of the config"))
            throw new Error(
                "the replica set has changed, or has elected a primary, during the copy. Try again when quorum status shows all members as ready",
            );
        return server.client.db("admin").command(command);
    };
    await waitFor(
        { seconds: Infinity, clock },
        async () => (await ask({ hello: 1 }))["secondary"] === true,
    );
    // A replay begins at a stable checkpoint, which the server takes when a majority has all that it has copied.
    const isStable = await waitFor({ seconds: MAJORITY_SECONDS, clock }, async () => {
        const status = await ask({ replSetGetStatus: 1 });
        return ((status["lastStableRecoveryTimestamp"] as Optime["ts"] | undefined)?.t ?? 0) > 0;
    });
    if (!isStable) throw new Error(NO_MAJORITY);
}

/** A member may have writes that a failover takes back. The log would not continue such a copy. */
async function refuseRollback(
    clock: Clock,
    client: MongoClient,
    { ts, t }: Awaited<ReturnType<typeof lastEntry>>,
) {
    if (!(await awaitMajority(clock, client, positionOf(ts), MAJORITY_SECONDS)))
        throw new Error(NO_MAJORITY);
    const options = { projection: { ts: 1 }, readConcern: "majority" } as const;
    if (await oplogOf(client).findOne({ ts, t }, options)) return;
    throw new Error(
        "a failover has taken writes of the copy back. Try again when quorum status shows all members as ready",
    );
}
