// A real replica set of three servers: long work, a member that cannot catch up, and clients that hold every connection. The agent's code
// runs in this process.
import { connect } from "node:net";
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from "vitest";
import { mongodb } from "../../../components/engines/mongodb/mongodb.js";
import { staleWatch } from "../../../components/engines/mongodb/pod/agent/stale.js";
import { sender } from "../../../components/engines/mongodb/pod/connections.js";
import { PORT } from "../../../components/engines/mongodb/pod/plans.js";
import { ReplicaSet } from "../../../components/engines/mongodb/pod/replica-set.js";
import { standingOf } from "../../../components/engines/mongodb/pod/standing.js";
import { PATHS } from "../../../components/pod/paths.js";
import type { Tools } from "../../../components/pod/pod.js";
import { NO_MICROMAMBA } from "../../harness/lacks.js";
import { unless } from "../../harness/pods/skipped.js";
import type { Container } from "../../harness/servers/container.js";
import { Bench, LocalCluster } from "../../harness/servers/pods.js";
import { Scripts } from "../../harness/servers/scripts.js";
import { soon, until } from "../../harness/servers/waiting.js";
import { TestClock } from "../../unit/pod/clock.js";
import { podIn } from "../stops.js";

const LIMIT = "net.maxIncomingConnections";
const bench = new Bench();
const cluster = new LocalCluster(bench, mongodb, {
    settings: { [LIMIT]: "100" },
    allowChanges: [`setting:${LIMIT}`],
});
const scripts = new Scripts(cluster);
const [A, B, C] = [cluster.facts.first.name, "second", "third"];
const hostOf = (member: string) => cluster.memberHost.replace(A, member);
const addresses = {
    [A]: cluster.address,
    [B]: bench.address(hostOf(B)),
    [C]: bench.address(hostOf(C)),
};
let third: Container;

function start(member: string, disk: string, options = ""): Promise<Container> {
    const tls = PATHS.certificates;
    // The limit of connections is as in a member's configuration.
    const { net } = JSON.parse(mongodb.configuration(cluster.facts)["mongod.conf"]!) as {
        net: object;
    };
    const limits = Object.entries(net).filter(([key]) => key.startsWith("maxIncoming"));
    const serving = `umask 077; cp ${PATHS.credentials}/keyfile /tmp; echo '${JSON.stringify({ net: Object.fromEntries(limits) })}' >/tmp/conf
        GLIBC_TUNABLES= exec mongod --config=/tmp/conf --keyFile=/tmp/keyfile --dbpath=/quorum/data --setParameter=enableTestCommands=1 ${options} \\
        --bind_ip=${addresses[member]!} --nounixsocket --quiet --replSet=bench --oplogSize=1 --syncdelay=1 --tlsMode=preferTLS \\
        --tlsCertificateKeyFile=${tls}/node.key --tlsCAFile=${tls}/ca.crt --tlsAllowConnectionsWithoutCertificates`;
    const mounts = { "/quorum/data": disk, [tls]: bench.certificates(hostOf(member)) };
    return scripts.start({ command: ["bash", "-c", serving] }, mounts);
}

function open(): ReplicaSet {
    const { pod } = podIn(cluster, {});
    return new ReplicaSet(pod, sender(pod));
}

const insert = (set: ReplicaSet, count: number, bytes: number) =>
    set.run(
        { member: A, database: "app" },
        { insert: "orders", documents: Array(count).fill({ text: "x".repeat(bytes) }) },
    );

describe("MongoDB", unless(NO_MICROMAMBA), () => {
    const disk = bench.newFolder();
    beforeAll(async () => {
        await Promise.all([A, B].map((member) => start(member, bench.newFolder())));
        third = await start(C, disk);
    });
    afterAll(() => bench.close());

    test("is formed", async () => {
        const [set, first] = [open(), { member: A, isAnonymous: true }];
        const members = [A, B, C].map((member, _id) => ({ _id, host: set.hostOf(member) }));
        // A busy machine must not cause an election.
        const settings = { electionTimeoutMillis: 600_000 };
        await until("the set", () =>
            set.run(first, {
                replSetInitiate: { _id: "bench", members: members.slice(0, 1), settings },
            }),
        );
        const user = { createUser: "quorum", pwd: cluster.password("admin"), roles: ["root"] };
        await until("the user", () => set.run(first, user));
        await set.run(A, { setDefaultRWConcern: 1, defaultWriteConcern: { w: "majority" } });
        for (const count of [2, 3]) {
            await until("the next member", async () => {
                const config = await set.config(A);
                return set.run(A, {
                    replSetReconfig: {
                        ...config,
                        version: config.version + 1,
                        members: members.slice(0, count),
                    },
                });
            });
        }
        await soon(() => set.status(A)).toMatchObject({ votingMembersCount: 3 });
    });

    test("a set at rest has no work, and a locked member cannot take over", async () => {
        const set = open();
        await insert(set, 200, 100);
        expect(await standingOf(set, A)).toEqual({ role: "primary", work: [] });
        await soon(() => standingOf(set, B)).toEqual({ role: "replica", work: [] });
        await set.run(B, { fsync: 1, lock: true });
        expect((await standingOf(set, B)).delay).toBe("is locked by fsyncLock");
        await set.run(B, { fsyncUnlock: 1 });
    });

    test("an index build shows on the primary and on a secondary", async () => {
        const set = open();
        const hang = (mode: string) =>
            Promise.all(
                [A, B].map((member) =>
                    set.run(member, {
                        configureFailPoint: "hangAfterStartingIndexBuildUnlocked",
                        mode,
                    }),
                ),
            );
        await hang("alwaysOn");
        const indexes = [{ key: { text: 1 }, name: "text" }];
        const building = set
            .run({ member: A, database: "app" }, { createIndexes: "orders", indexes })
            .catch(String);
        const work = [{ kind: "schema change", what: "builds an index of app.orders" }];
        await soon(() => standingOf(set, B)).toMatchObject({ work });
        await soon(() => standingOf(set, A)).toMatchObject({ work });
        await hang("off");
        await building;
        await set.run({ member: A, database: "app" }, { dropIndexes: "orders", index: "text" });
        await soon(async () => (await standingOf(set, B)).work).toEqual([]);
    });

    test("the member's own agent connects while applications hold every connection", async () => {
        let refusals = 0;
        for (let count = 0; count < 120; count++) {
            const socket = connect({ host: addresses[B]!, port: PORT, localAddress: "127.0.0.2" });
            socket.on("error", () => undefined).on("close", () => refusals++);
            onTestFinished(() => void socket.destroy());
        }
        await until("a full server", () => refusals >= 20);
        // This process connects from 127.0.0.1.
        expect((await standingOf(open(), B)).role).toBe("replica");
    });

    test("both ends of an initial sync say so", async () => {
        await third.kill();
        const hang = `--setParameter='failpoint.initialSyncHangCollectionClonerAfterHandlingBatchResponse={mode:"alwaysOn",data:{nss:"app.orders"}}' --setParameter=collectionClonerBatchSize=10 --setParameter=collectionClonerUsesExhaust=false`;
        third = await start(C, bench.newFolder(), hang);
        const set = open();
        await until("the copy", () => third.output().includes("Blocking until fail point"));
        const all = await Promise.all([A, B, C].map((member) => standingOf(set, member)));
        expect(all.flatMap(({ work }) => work)).toMatchObject([
            { kind: "gives a copy" },
            { kind: "gets a copy", percent: expect.any(Number) as number },
        ]);
        await third.kill();
    });

    test("a member that is too stale gives up its vote, and its server is stopped", async () => {
        const set = open();
        // This is more than the oplogs of 1 MB.
        for (let count = 0; count < 5; count++) await insert(set, 20, 100_000);
        third = await start(C, disk);
        await until(
            "a stale member",
            async () => {
                await insert(set, 1, 100_000);
                return (await set.status(C)).tooStale;
            },
            () => third.output().slice(-3000),
        );
        const [scene, clock, commands] = [
            podIn(cluster, { members: [A, B, C] }),
            new TestClock(),
            [] as string[],
        ];
        const run = (command: string[]) => Promise.resolve(commands.push(command.at(-1)!));
        Object.assign(scene.pod, {
            clock,
            tools: () => Promise.resolve({ run } as unknown as Tools),
        });
        const member = scene.member(C, {});
        await member.readRecord();
        const watch = staleWatch({ member, set, files: member.disk });
        await watch(await set.hello(C));
        await clock.sleep(90);
        await until("the stop", async () => {
            await watch(await set.hello(C));
            return commands.length > 0;
        });
        expect(commands).toEqual(["kill -TERM 1"]);
        expect((await set.config(A)).members.map(({ votes }) => votes)).toEqual([1, 1, 0]);
    });
});
