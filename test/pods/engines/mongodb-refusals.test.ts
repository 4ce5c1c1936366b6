// Refusals and rollbacks of MongoDB's membership job. Each refusal is one sentence, and nothing is deleted or restarted.
import { MongoClient } from "mongodb";
import { mkdirSync, rmSync, writeFileSync } from "node:fs";
import { expect } from "vitest";
import { mongodbImage } from "../../../sandbox/images/mongodb.js";
import { localDisks, nodeNames } from "../../../sandbox/index.js";
import { eventually } from "../../harness/pods/kubernetes.js";
import { onlyInSandbox, releaseOf, usedPlace } from "../../harness/pods/place.js";
import { testUnless } from "../../harness/pods/skipped.js";
import { NO_MICROMAMBA } from "../../harness/lacks.js";
import { inOrder, openTrial, refusesOldDisks, restartRefused } from "../../harness/pods/trial.js";

const missing = usedPlace().isReal ? undefined : NO_MICROMAMBA;
const test = testUnless(missing);

const CLUSTER = "mongo-no";
const ADDRESS = "172.30.8.61";
/** The network of the nodes and of the machine on which the tests run. */
const NODE_NETWORK = "172.30.7.0/24";
const FOREIGN = "0123456789abcdef01234567";

/** The reason to skip the tests of access from outside of Kubernetes. It is undefined in the sandbox, where these tests run. */
const closed = missing ?? onlyInSandbox("the addresses exist only in the sandbox");
const access = {
    members: {
        type: "LoadBalancer",
        addresses: { [`${CLUSTER}-a-0`]: ADDRESS },
        sourceRanges: [NODE_NETWORK],
    },
    nodeRanges: [NODE_NETWORK],
};
const at = (version: string) => releaseOf("mongodb", version, mongodbImage(version));
const trial = openTrial({
    cluster: CLUSTER,
    images: ["mongodb"],
    container: "mongodb",
    config: {
        engine: "mongodb",
        replicas: 3,
        resources: { cpu: "50m", memory: "1Gi" },
        ...(closed === undefined && { access }),
        ...at("7.0.34"),
    },
});
const { namespace } = trial;

/** Runs JavaScript with a member's mongosh, as the user quorum on that member. */
const mongosh = (member: string, code: string): Promise<string> => {
    const line = `bash /quorum/scripts/client.sh --admin --quiet --eval '${code}' 2>&1 || true`;
    return trial.inside(member, "bash", "-c", line);
};

/** The members with their votes, from the configuration of the replica set. */
const votes = (): Promise<string> =>
    mongosh(
        trial.member("a"),
        'print(rs.conf().members.map((each) => each.host.split(".")[0] + "=" + each.votes).sort().join(" "))',
    );

/**
 * Name of the member that answers at an address; undefined if none does. If `ca` is given, the member must have a certificate for this
 * address.
 */
async function answers(address: string, ca?: string): Promise<string | undefined> {
    const options = {
        directConnection: true,
        serverSelectionTimeoutMS: 4000,
        tls: true,
        ...(ca === undefined ? { tlsInsecure: true } : { ca }),
    };
    const client = new MongoClient(`mongodb://${address}`, options);
    try {
        const hello = await client.db("admin").command({ hello: 1 });
        return String(hello["me"]).split(".")[0];
    } catch {
        return undefined;
    } finally {
        await client.close();
    }
}
const outputs = async () =>
    (await trial.outputs()) as {
        members: { name: string; external?: string }[];
        binding: { ca: string };
    };

test("a cluster of an older series is created", async () => {
    await trial.up();
    await namespace.ready(3);
});

testUnless(closed)(
    "members are reached from outside at fixed addresses, and at addresses that the cloud chooses",
    async () => {
        const { members, binding } = await outputs();
        expect(members[0]!.external).toBe(`${ADDRESS}:27017`);
        expect(await answers(members[0]!.external!, binding.ca)).toBe(members[0]!.name);
        for (const { name, external } of members) {
            expect(await answers(external!)).toBe(name);
        }
    },
);

testUnless(closed)(
    "access from outside is changed, limited to its networks, and closed without a restart",
    async () => {
        const before = await trial.everything();
        const { members } = await outputs();
        const asPorts = (network: string) => ({
            access: { members: { type: "NodePort", sourceRanges: [network] } },
        });
        await trial.up(asPorts(NODE_NETWORK));
        expect(await answers(members[0]!.external!)).toBe(undefined);
        const { external } = (await outputs()).members[1]!;
        const node = await namespace.kubectl(
            ...["get", "pod", `${trial.member("b")}-0`, "-o", "jsonpath={.status.hostIP}"],
        );
        const port = external!.replace("<node>", node);
        expect(await answers(port)).toBe(trial.member("b"));
        await trial.up(asPorts("192.0.2.0/24"));
        expect(await answers(port)).toBe(undefined);
        await trial.up({ access: {} });
        expect((await outputs()).members[1]).not.toHaveProperty("external");
        expect(await trial.everything()).toEqual(before);
    },
);

test("a second `rs.initiate` and two voting changes at once are refused", async () => {
    expect(
        await mongosh(trial.member("a"), `rs.initiate({_id: "${trial.name}", members: []})`),
    ).toContain("already initialized");
    const two =
        "const c = rs.conf(); for (const m of c.members.slice(1)) " +
        "{ m.votes = 0; m.priority = 0; } c.version++; rs.reconfig(c)";
    expect(await mongosh(trial.member("a"), two)).toMatch(/at most 1 voting member|more than one/i);
    expect(await votes()).toContain(
        ["a", "b", "c"].map((zone) => `${trial.member(zone)}=1`).join(" "),
    );
});

testUnless(missing ?? onlyInSandbox("it needs the nodes' own directories"))(
    "a member whose disk has the data of another cluster is refused",
    async () => {
        // The fourth member is placed on the second node of zone a.
        const member = trial.member("a", 1);
        const disk = `${localDisks()[nodeNames.indexOf("a2")]!}/${CLUSTER}/${member}/member`;
        mkdirSync(`${disk}/db`, { recursive: true, mode: 0o777 });
        writeFileSync(`${disk}/db/WiredTiger`, "");
        writeFileSync(`${disk}/quorum-cluster`, FOREIGN);
        const before = await namespace.names("statefulsets");
        const result = await trial.attempt({ replicas: 5, membershipTimeout: 120 });
        expect(result.exitCode).not.toBe(0);
        expect(result.output).toContain(`REFUSED: ${member} holds data of cluster ${FOREIGN}`);
        expect(await namespace.names("statefulsets")).toEqual(expect.arrayContaining(before));
        await trial.up();
        await namespace.ready(3);
        // The data is removed, because a later test needs the disk for this member.
        rmSync(disk, { recursive: true });
    },
);

test("an upgrade that skips a series is refused by the plan", async () => {
    await trial.refused(
        at("8.3.7"),
        "a server of 8.3 accepts only data of 8.0 or 8.2, so upgrade to that first",
    );
});

test("an upgrade after one that was not finalized is refused before a member is touched", async () => {
    await trial.up(at("8.0.23"));
    await trial.refused(
        at("8.3.7"),
        "REFUSED: the feature compatibility version is 7.0, and servers of 8.3 start only on 8.3 or 8.0 or 8.2",
    );
    // The refused change is still in the state of the stack, so it is reverted before the next change.
    await trial.takeBack();
    await trial.refused(at("7.0.34"), "MongoDB cannot go back from 8.0.23 to 7.0.34");
});

test("an upgrade is not finalized, and no other is started, while a member does not answer", async () => {
    const silent = trial.member("c");
    const finalise = { finalizeUpgrade: "8.0", membershipTimeout: 60 };
    await trial.without(silent, async () => {
        await trial.refused(
            finalise,
            `REFUSED: ${silent} does not answer, so its release is unknown`,
        );
        // A real release has only one image.
        if (!usedPlace().isReal) {
            const image = `${at("8.0.23").image}-r1`;
            await trial.refused({ ...finalise, image }, restartRefused(silent));
        }
    });
    await namespace.ready(3, 300);
});

test("an upgrade is finalized once every member runs it, and cannot be undone after that", async () => {
    await trial.up({ finalizeUpgrade: "8.0" });
    inOrder(await trial.jobLog(), [
        "every member runs 8.0",
        "the feature compatibility version is 8.0 and was 7.0: Quorum has no way back",
    ]);
    await trial.refused(
        at("7.0.34"),
        'quorum:finalizeUpgrade = "8.0": is newer than quorum:version',
    );
});

/** Runs `work` while a remaining member applies no writes, so that no member can be retired. */
const whileCopying = async (work: () => Promise<void>): Promise<void> => {
    await mongosh(trial.member("b"), "db.adminCommand({fsync: 1, lock: true})");
    await work();
    await mongosh(trial.member("b"), "db.adminCommand({fsyncUnlock: 1})");
    // A member that was far behind is not ready.
    await namespace.ready(5);
};
const leaver = trial.member("a", 1);
const allVote = [
    ...[trial.member("a"), leaver, trial.member("b"), trial.member("b", 1), trial.member("c")],
]
    .sort()
    .map((name) => `${name}=1`)
    .join(" ");

test("a scale-in that is aborted is undone", async () => {
    await trial.up({ replicas: 5 });
    expect(await votes()).toContain(allVote);
    await whileCopying(async () => {
        const before = await trial.everything();
        const running = trial.attempt({ replicas: 3 });
        await eventually(`${leaver} to have no vote`, 60, async () =>
            (await votes()).includes(`${leaver}=0`),
        );
        await trial.killJob();
        expect((await running).exitCode).not.toBe(0);
        expect(await trial.everything()).toEqual(before);
    });
    await trial.up();
    expect(await trial.jobLog()).toContain(`${leaver} votes`);
    expect(await votes()).toContain(allVote);
});

test("a member whose retirement cannot be verified gets its vote back", async () => {
    await whileCopying(async () => {
        await trial.refused(
            { replicas: 3, membershipTimeout: 60 },
            "REFUSED: the members that stay have not caught up",
        );
    });
    expect(await votes()).toContain(allVote);
});

test("scaling in logs each step, takes one vote at a time, and removes a member only when the others have all its data", async () => {
    await trial.up({ replicas: 3 });
    inOrder(await trial.jobLog(), [
        `retire ${leaver}`,
        `${leaver} no longer votes`,
        "left to copy elsewhere: nothing",
        `verified, every member that stays has all that is on ${leaver}`,
        `removed from the replica set: ${leaver}`,
        "verified, the members are",
        `${leaver} is retired`,
    ]);
    await eventually(
        "the retired members to be gone",
        60,
        async () => (await namespace.members()).size === 3,
    );
});

if (!missing) refusesOldDisks(trial, "holds data of cluster");
