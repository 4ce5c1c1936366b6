// The steps that only MongoDB has. The recipes are read from the engine's page.
import { MongoClient } from "mongodb";
import { readFileSync } from "node:fs";
import type { LookupFunction } from "node:net";
import { expect } from "vitest";
import type { Journey, Step } from "../../harness/pods/journey.js";
import { eventually } from "../../harness/pods/kubernetes.js";
import { differenceOf } from "../../harness/pods/workload.js";

const PAGE = readFileSync(new URL("../../../docs/engines/mongodb.md", import.meta.url), "utf8");

const mongosh = (journey: Journey, member: string, code: string) =>
    journey.admin(member, "--quiet", "--eval", code);

const DOMAIN = "db.example.com";
/** The network of the nodes and of the machine on which the tests run. */
const NODE_NETWORK = "172.30.7.0/24";

/** A driver outside of Kubernetes that is given one member. It resolves no name but those in {@link DOMAIN}, and verifies each name. */
async function driverOutside(journey: Journey, seed: string): Promise<MongoClient> {
    const { members, binding } = (await journey.outputs()) as {
        members: { name: string; external: string }[];
        binding: { ca: string };
    };
    const lookup: LookupFunction = (host, { all }, done) => {
        const address = members
            .find(({ name }) => host === `${name}.${DOMAIN}`)
            ?.external.split(":")[0];
        if (address === undefined) done(new Error(`ENOTFOUND ${host}`), "");
        else done(null, all ? [{ address, family: 4 }] : address, 4);
    };
    const uri = `mongodb://app:${await journey.password()}@${seed}.${DOMAIN}/app?replicaSet=${journey.name}`;
    return new MongoClient(uri, { tls: true, ca: binding.ca, lookup }).connect();
}

export const fromOutside: Step = {
    title: "access from outside is opened and closed without a restart, and a driver there follows the primary",
    run: async (journey, { onTestFinished }) => {
        const pods = async () =>
            [...(await journey.namespace.members()).values()].map(({ metadata }) => metadata.uid);
        const before = await pods();
        const members = { type: "LoadBalancer", sourceRanges: [NODE_NETWORK] };
        await journey.up({
            access: { members, nodeRanges: [NODE_NETWORK] },
            names: { domain: DOMAIN },
        });
        const first = await journey.leader();
        const client = await driverOutside(journey, (await journey.followers())[0]!);
        onTestFinished(() => client.close());
        const rows = client.db().collection("outside");
        await rows.insertOne({ row: 1 });
        await mongosh(journey, first, "rs.stepDown(10).ok");
        expect(await journey.leader()).not.toBe(first);
        await rows.insertOne({ row: 2 });
        expect(await rows.distinct("row")).toEqual([1, 2]);
        await rows.drop();
        await client.close();

        await journey.up({ access: undefined, names: undefined });
        const named = "rs.conf().members.filter(({ horizons }) => horizons).length";
        expect(await mongosh(journey, await journey.leader(), named)).toBe("0");
        expect(await pods()).toEqual(before);
    },
};

export const staleMember: Step = {
    title: "after the recipe for a stale member, that member has no vote until it has copied the data",
    isCalm: true,
    run: async (journey) => {
        const { name, namespace } = journey;
        const [primary, pod] = [await journey.leader(), `${(await journey.followers())[0]!}-0`];
        const members = () => mongosh(journey, primary, "JSON.stringify(rs.conf().members)");
        const version = async () => Number(await mongosh(journey, primary, "rs.conf().version"));
        const [before, earlier] = [await members(), await version()];
        const recipe = /`tooStale` \| `kubectl (.*?)`/.exec(PAGE)![1]!;
        // A stale member writes nothing. This one would end when it misses its files.
        await journey.withoutWriter(async () => {
            const words = recipe.replace("orders", name).replace("POD", pod).split(" ");
            await namespace.kubectl(...words);
            await namespace.kubectl("delete", "pod", pod);
            await eventually("the vote to be given up and taken back", 300, async () => {
                return (await version()) >= earlier + 2;
            });
        });
        expect(await members()).toBe(before);
    },
};

export const twoLostDisks: Step = {
    title: "after the loss of two disks, the recipe and an unchanged update bring all members back",
    run: (journey) =>
        journey.withoutWriter(async () => {
            const { name, namespace, client, acknowledged } = journey;
            const last = journey.member("c");
            const host = (await namespace.members()).get(last)!.status.podIP!;
            await eventually(`${last} to have every write`, 30, async () => {
                return differenceOf(await client.ids(host), acknowledged).lost.length === 0;
            });
            await Promise.all(["a", "b"].map((zone) => namespace.loseDisk(journey.member(zone))));
            const recipe = /--admin --eval '(.*?)'/s.exec(PAGE)![1]!;
            await mongosh(journey, last, recipe.replace("orders", name));
            await eventually("a primary", 120, async () => {
                return (await mongosh(journey, last, "db.hello().isWritablePrimary")) === "true";
            });
            await journey.up();
        }),
};
