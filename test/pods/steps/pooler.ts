// Steps for PostgreSQL's pooler, and for a logical slot. Both must follow the primary.
import { expect } from "vitest";
import { imageFor } from "../../../sandbox/index.js";
import type { Journey, Step } from "../../harness/pods/journey.js";
import { eventually } from "../../harness/pods/kubernetes.js";
import { postgresqlClient } from "../../harness/pods/postgresql-client.js";
import { compare, sleep, Workload } from "../../harness/pods/workload.js";

/** Time limit of a request, in milliseconds. It is long, because transactions wait in the pooler while the primary moves. */
const PATIENCE = 30_000;

/** Runs `work` while clients write and read through the pooler. Their writes count among the journey's. */
async function throughPooler(journey: Journey, clients: number, work: () => Promise<unknown>) {
    const { name, namespace } = journey;
    const client = postgresqlClient(await journey.password(), "app", "app", PATIENCE);
    const hosts = {
        write: await namespace.serviceIp(`${name}-pooler`),
        read: await namespace.serviceIp(`${name}-pooler-read`),
    };
    const workloads = Array.from({ length: clients }, () => Workload.start(client, hosts));
    const stop = () => Promise.all(workloads.map((workload) => workload.stop()));
    await Promise.all(workloads.map((workload) => workload.resumed()))
        .then(work)
        .finally(stop);
    const reports = await stop();
    for (const { ids } of reports) for (const id of ids) journey.acknowledged.push(id);
    return { reports, difference: () => compare(client, hosts.write, journey.acknowledged) };
}

async function failsNoTransaction(journey: Journey, work: () => Promise<unknown>): Promise<void> {
    const { reports } = await throughPooler(journey, 2, work);
    expect(reports.flatMap(({ failures }) => failures)).toEqual([]);
    expect(reports.map(({ failedReads }) => failedReads)).toEqual([0, 0]);
}

/** The same step, in which no transaction through the pooler may fail. */
export const pooled = (step: Step): Step => ({
    ...step,
    title: `${step.title}; no transaction through the pooler fails meanwhile`,
    run: (journey, context) => failsNoTransaction(journey, () => step.run(journey, context)),
});

/** The agent pauses the pooler when the primary's pod ends, and the membership job does so in a switchover. */
export const movingPrimary: Step = {
    title: "while the primary moves, no transaction through the pooler fails, and a logical slot keeps its changes",
    run: async (journey) => {
        const ask = async (query: string) => {
            const options = ["--dbname=app", "--tuples-only", "--no-align", "--command", query];
            return (await journey.admin(await journey.leader(), ...options)).trim();
        };
        const audit = { database: "app", plugin: "test_decoding" };
        await journey.up({ logicalDecoding: { slots: { audit } } });
        await journey.ready();
        await journey.acceptsWrites();
        const [id, first] = [-Date.now(), await journey.leader()];
        await journey.client.write(journey.hosts.write, id);

        await failsNoTransaction(journey, async () => {
            await journey.namespace.deletePod(first);
            await eventually(
                "another primary",
                120,
                async () => (await journey.leader()) !== first,
            );
            await journey.ready();
            const changes = `pg_logical_slot_get_changes('audit', NULL, NULL) WHERE data LIKE '%:${id}'`;
            expect(await ask(`SELECT count(*) FROM ${changes}`)).toBe("1");

            const preferred = journey.config["primary"] ?? journey.member("a");
            const primary = (await journey.followers()).find((each) => each !== preferred)!;
            await journey.up({ logicalDecoding: undefined, primary });
            expect(await journey.leader()).toBe(primary);
        });
        // The removed slot is dropped, and the level of the WAL stays.
        const state =
            "SELECT current_setting('wal_level'), count(*) FROM pg_replication_slots WHERE slot_type = 'logical'";
        await expect.poll(() => ask(state), { timeout: 30_000, interval: 2000 }).toBe("logical|0");
    },
};

export const fullPool: Step = {
    title: "a full pool serves again while the former primary has no power",
    run: async (journey) => {
        const { namespace, place, config } = journey;
        // Each instance then has two connections for writes to each of the two databases.
        await journey.up({ pooler: { image: imageFor("pooler"), connections: 16 } });
        const leader = await journey.leader();
        const { difference } = await throughPooler(journey, 8, async () => {
            await sleep(2000);
            await place.power!.off(namespace, leader);
        });
        await eventually("the rows, through the pooler", 150, async () => {
            expect(await difference()).toEqual({ lost: [], doubled: [] });
            return true;
        }).finally(() => place.power!.on(namespace, leader));
        await journey.ready();
        await journey.up({ pooler: config["pooler"] });
    },
};
