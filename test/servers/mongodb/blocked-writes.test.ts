// Blocked writes on a real replica set of a primary and one secondary.
import { readFileSync } from "node:fs";
import { afterAll, beforeAll, describe } from "vitest";
import { mongodb } from "../../../components/engines/mongodb/mongodb.js";
import { obstacles } from "../../../components/engines/mongodb/pod/agent/obstacles.js";
import { sender } from "../../../components/engines/mongodb/pod/connections.js";
import { ReplicaSet } from "../../../components/engines/mongodb/pod/replica-set.js";
import { PATHS } from "../../../components/pod/paths.js";
import { NO_MICROMAMBA } from "../../harness/lacks.js";
import { clientOf } from "../../harness/pods/mongodb-client.js";
import { unless } from "../../harness/pods/skipped.js";
import { succeeded } from "../../harness/servers/container.js";
import { Bench, LocalCluster } from "../../harness/servers/pods.js";
import { Scripts } from "../../harness/servers/scripts.js";
import { Server } from "../../harness/servers/servers.js";
import { type Agent, blockedWrites, PRIMARY, REPLICA } from "../blocked-writes.js";

const bench = new Bench();
const cluster = new LocalCluster(bench, mongodb);
const scripts = new Scripts(cluster);
const [A, B] = [cluster.facts.first.name, "secondary"];
const hostOf = (member: string) => cluster.memberHost.replace(A, member);
/** The agents' connections in the present test. */
let set: ReplicaSet;

const agent: Agent = {
    cluster,
    client: clientOf(
        cluster.password("app"),
        () => Promise.resolve(bench.authorityText),
        { replicaSet: "bench" },
        () => Promise.resolve(false),
    ),
    searchIn: (scene) => {
        set = new ReplicaSet(scene.pod, sender(scene.pod));
        const [primary, secondary] = [scene.member(A, {}), scene.member(B, {})];
        return async () => [
            ...(await obstacles({ member: primary, set, files: primary.disk }, PRIMARY)),
            ...(await obstacles({ member: secondary, set, files: secondary.disk }, REPLICA)),
        ];
    },
    // All servers share this machine's network, so none of them has the address that a member has in its pod.
    shell: async (line, member) => {
        const script = readFileSync(`${cluster.files[PATHS.scripts]!}/client.sh`, "utf8");
        const folder = bench.newFolder({
            "client.sh": script.replace("127.0.0.1", hostOf(member)),
        });
        const plan = { command: ["bash", "-c", line], env: { QUORUM_MEMBER: member } };
        succeeded(await scripts.run(plan, { [PATHS.scripts]: folder }));
    },
};

const LOCK = { fsync: 1, lock: true };

describe("MongoDB", unless(NO_MICROMAMBA), () => {
    beforeAll(async () => {
        const tls = PATHS.certificates;
        const serving = `umask 077; cp ${PATHS.credentials}/keyfile /tmp; GLIBC_TUNABLES= exec mongod --keyFile=/tmp/keyfile --dbpath=/quorum/data \\
            --bind_ip=${bench.address(hostOf(B))} --nounixsocket --quiet --replSet=bench --oplogSize=100 --tlsMode=preferTLS \\
            --tlsCertificateKeyFile=${tls}/node.key --tlsCAFile=${tls}/ca.crt --tlsAllowConnectionsWithoutCertificates`;
        const mounts = { "/quorum/data": bench.newFolder(), [tls]: bench.certificates(hostOf(B)) };
        await scripts.start({ command: ["bash", "-c", serving] }, mounts);
        await Server.empty(
            cluster,
            `db.createUser({ user: "quorum", pwd: "${cluster.password("admin")}", roles: ["root"] });
            db.getSiblingDB("app").createUser({ user: "app", pwd: "${cluster.password("app")}", roles: ["readWrite"] });
            rs.add("${hostOf(B)}");
            for (let tries = 0; rs.status().writeMajorityCount < 2; tries++, sleep(100)) if (tries > 600) throw Error("no secondary")`,
        );
    });
    afterAll(() => bench.close());

    blockedWrites(agent, [
        {
            title: "the primary is locked twice",
            cause: () => set.run(A, LOCK).then(() => set.run(A, LOCK)),
            effect: "stops writes",
            named: ["takes no writes, because fsyncLock"],
        },
        {
            title: "the secondary is locked",
            cause: () => set.run(B, LOCK),
            effect: "stops writes",
            named: ["no majority confirms them", "confirms no writes, because fsyncLock"],
        },
        {
            title: "the writes of users are blocked",
            cause: () => set.run(A, { setUserWriteBlockMode: 1, global: true }),
            effect: "stops writes",
            named: ["setUserWriteBlockMode has blocked them"],
        },
        {
            title: "writes need all members by default",
            cause: () => set.run(A, { setDefaultRWConcern: 1, defaultWriteConcern: { w: 2 } }),
            effect: "is silent",
            named: ["the default write concern is w: 2", '"quorum":2'],
        },
        {
            title: "no secondary can be elected",
            cause: () =>
                agent.shell(
                    `bash ${PATHS.scripts}/client.sh --admin --eval 'c = rs.conf(); c.members[1].priority = 0; rs.reconfig(c)'`,
                    A,
                ),
            effect: "is silent",
            named: ["the priority 0", '"forbidsRestart":true'],
        },
    ]);
});
