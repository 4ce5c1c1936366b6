// MongoDB's own driver outside of Kubernetes. It knows only the members' names in `names.domain`, and verifies each member by that name.
// The load balancers are the sandbox's stand-in, and this file is the DNS.
import { MongoClient } from "mongodb";
import type { LookupFunction } from "node:net";
import { expect, onTestFinished } from "vitest";
import { leaderOf } from "../../harness/pods/mongodb-client.js";
import { testUnless } from "../../harness/pods/skipped.js";
import { mongodb } from "../../harness/pods/subjects.js";
import { openTrial } from "../../harness/pods/trial.js";
import { NO_MICROMAMBA } from "../../harness/lacks.js";

const test = testUnless(NO_MICROMAMBA);
const { engine, container, image, config } = mongodb;
const trial = openTrial({
    cluster: "horizon",
    images: [engine],
    container,
    config: { ...config, engine, image },
});

const DOMAIN = "db.example.com";
/** The network of the nodes and of the machine on which the tests run. */
const NODE_NETWORK = "172.30.7.0/24";
const access = {
    members: { type: "LoadBalancer", sourceRanges: [NODE_NETWORK] },
    nodeRanges: [NODE_NETWORK],
};

/** A driver that is given one member. It resolves no name but those in {@link DOMAIN}. */
async function connect(): Promise<MongoClient> {
    const { members, binding } = (await trial.outputs()) as {
        members: { name: string; external: string }[];
        binding: { ca: string; password: string };
    };
    const lookup: LookupFunction = (host, { all }, done) => {
        const address = members
            .find(({ name }) => host === `${name}.${DOMAIN}`)
            ?.external.split(":")[0];
        if (address === undefined) done(new Error(`ENOTFOUND ${host}`), "");
        else done(null, all ? [{ address, family: 4 }] : address, 4);
    };
    const uri = `mongodb://app:${binding.password}@${trial.member("b")}.${DOMAIN}/app?replicaSet=${trial.name}`;
    const client = new MongoClient(uri, { tls: true, ca: binding.ca, lookup });
    onTestFinished(() => client.close());
    return client.connect();
}

/** All members, as the primary names them to this client. */
async function membersOf(client: MongoClient): Promise<string[]> {
    const hello = (await client.db().command({ hello: 1 })) as {
        hosts: string[];
        passives?: string[];
    };
    return [...hello.hosts, ...(hello.passives ?? [])].sort();
}

const named = (...members: string[]) => members.map((member) => `${member}.${DOMAIN}:27017`).sort();
const THREE = ["a", "b", "c"].map((zone) => trial.member(zone));

test("a running cluster is opened without a restart, and a driver finds the primary through a secondary", async () => {
    await trial.up();
    const before = await trial.everything();
    await trial.up({ access, names: { domain: DOMAIN } });
    expect(await trial.everything()).toEqual(before);
    const client = await connect();
    expect(await membersOf(client)).toEqual(named(...THREE));
    await client.db().collection("rows").insertOne({ row: 1 });
});

test("the driver follows leadership, and is told the name of a new member", async () => {
    const client = await connect();
    await trial.up({ primary: trial.member("c"), replicas: 4 });
    expect(await leaderOf(trial.namespace)).toBe(trial.member("c"));
    await client.db().collection("rows").insertOne({ row: 2 });
    expect(await client.db().collection("rows").distinct("row")).toEqual([1, 2]);
    expect(await membersOf(client)).toEqual(named(...THREE, trial.member("a", 1)));
});

test("the names leave the replica set together with the access", async () => {
    await trial.up({ access: {}, names: {} });
    const code = "rs.conf().members.filter(({ horizons }) => horizons).length";
    expect(await trial.admin(trial.member("c"), "--quiet", "--eval", code)).toBe("0");
});
