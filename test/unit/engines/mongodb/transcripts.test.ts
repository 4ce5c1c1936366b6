// MongoDB's jobs and agent with the output of the real MongoDB as their servers' answers (sandbox/simulators/transcripts/mongodb; each file
// says where it was seen). Every file is used, and the decision is checked. No real mongod runs here.
import { readdirSync } from "node:fs";
import path from "node:path";
import { expect, test } from "vitest";
import { continueForming } from "../../../../components/engines/mongodb/pod/agent/forming.js";
import {
    healthyIn,
    type Hello,
    type Status,
    takesPart,
} from "../../../../components/engines/mongodb/pod/answers.js";
import { TRANSCRIPTS } from "../../../../sandbox/simulators/transcripts.js";
import { A, B, C } from "../../pod/scene.js";
import { SET_ID } from "./imitation.js";
import { MongoScene, THREE } from "./scene.js";
import { documentOf, errorOf } from "./transcript.js";

const used = new Set<string>();
const take = <T>(name: string, as: (name: string) => T): T => {
    used.add(name);
    return as(name);
};

/** Runs a job that gives a member its vote, and whose first command of this name fails. */
async function after(command: string, error: Error) {
    const scene = new MongoScene(THREE, {}, [1, 1, 0]);
    scene.set.once(command, error);
    return { ...(await scene.membership()), votes: scene.set.votes };
}

const refusal = ({ message }: Error) => `: ${message.replace(/\.$/, "")}.`;

test.each([
    "client--no-answer",
    "client--no-name",
    "client--refused",
    "reconfig--not-committed-yet",
    "reconfig--not-propagated",
    "reconfig--on-secondary-document",
    "reconfig--quorum-refused-login",
    "reconfig--quorum-unreachable",
])("%s is temporary: the job repeats the reconfiguration", async (name) => {
    expect(await after("replSetReconfig", take(name, errorOf))).toMatchObject({
        hasSucceeded: true,
        votes: "111",
    });
});

test.each([
    ["reconfig--default-write-concern", "replSetReconfig"],
    ["reconfig--two-votes", "replSetReconfig"],
    ["users-info--no-login", "usersInfo"],
    ["rs-status--not-initiated", "replSetGetStatus"],
    ["rs-status--removed", "replSetGetStatus"],
])("%s ends the job with the server's message", async (name, command) => {
    const error = take(name, errorOf);
    expect((await after(command, error)).output).toContain(refusal(error));
});

test("client--wrong-password ends the job", async () => {
    const { output } = await after("replSetGetConfig", take("client--wrong-password", errorOf));
    expect(output).toContain(
        `REFUSED: the members cannot be listed: ${A} does not take this stack's password`,
    );
});

test.each(["reconfig--foreign-set-id", "reconfig--foreign-set-name"])(
    "%s keeps the member out, and the job says why",
    async (name) => {
        const [scene, error] = [new MongoScene([A, B]), take(name, errorOf)];
        scene.set.once("replSetReconfig", error).states[C] = "OUTSIDE";
        expect((await scene.membership()).output).toContain(
            `REFUSED: ${C} cannot join the replica set${refusal(error)}`,
        );
    },
);

function forming(command: string, error: Error) {
    const scene = new MongoScene([], { clusterId: "", forming: A }).mount("disk", {
        "quorum-forming": "",
    });
    scene.set.once(command, error).states[A] = "OUTSIDE";
    return { scene, step: () => continueForming(scene.agent(A)) };
}
test.each([
    ["initiate--twice", "replSetInitiate"],
    ["create-user--twice", "createUser"],
])("%s means that an earlier attempt did it", async (name, command) => {
    const { scene, step } = forming(command, take(name, errorOf));
    await step();
    scene.set.primary = A;
    await step();
    expect(scene.api.record.clusterId).toBe(SET_ID);
});
test.each(["initiate--peers-down", "initiate--wrong-host"])(
    "%s ends the attempt, which the agent repeats",
    async (name) => {
        const error = take(name, errorOf);
        await expect(forming("replSetInitiate", error).step()).rejects.toBe(error);
    },
);

test.each(["step-down--lock-timeout", "step-down--nobody-caught-up"])(
    "%s is reported, and the member stops all the same",
    async (name) => {
        const [scene, error] = [new MongoScene(), take(name, errorOf)];
        scene.set.once("replSetStepDown", error);
        await scene.agent(A).verbs.stop!("restart");
        expect(scene.output).toContain(`${A} does not step down: ${error.message.slice(0, 40)}`);
    },
);

test.each(["fcv--confirm-unknown", "fcv--without-confirm"])(
    "%s ends the finalization",
    async (name) => {
        const [scene, error] = [new MongoScene(), take(name, errorOf)];
        scene.set.once("setFeatureCompatibilityVersion", error).compatibility = "7.0";
        expect((await scene.membership({ finalize: "8.0" })).output).toContain(refusal(error));
    },
);

test("fcv--upgrade-runs is not finalized: the job asks for it again", async () => {
    const [scene, runs] = [new MongoScene(), take("fcv--upgrade-runs", documentOf)];
    // One answer before the job asks for the upgrade, and one after the first time.
    scene.set.once("getParameter", runs).once("getParameter", runs);
    expect((await scene.membership({ finalize: "8.0" })).output).toContain(
        "the feature compatibility version is 8.0 and was 7.0",
    );
    expect(scene.set.asked("setFeatureCompatibilityVersion")).toHaveLength(2);
});

test.each([
    ["hello--primary", true],
    ["hello--secondary", true],
    ["hello--before-initiate", false],
])("%s takes part: %s", (name, expected) => {
    expect(takesPart(take(name, documentOf) as Hello)).toBe(expected);
});

/** The record that a job leaves behind if it finds an empty one, and gets these answers. */
async function found(hello: string, status?: unknown) {
    const scene = new MongoScene([A], { clusterId: "", members: [] });
    const config = take("rs-conf--three-members", documentOf);
    scene.set.always("hello", () => documentOf(hello));
    scene.set
        .always("replSetGetConfig", () => ({ config }))
        .always("replSetGetStatus", () => status);
    await scene.membership({ members: [A] });
    const { clusterId, members, forming: formsOn } = scene.api.record;
    return [clusterId, members.join(), formsOn];
}
/** A status that was shortened by `.map((m) => ({name, state, health}))`. */
const shortened = (name: string) => ({
    members: (take(name, documentOf) as { state: string }[]).map((each) => ({
        ...each,
        stateStr: each.state,
    })),
});
const SET = "67d13dcc1eee09bd3984d179";

test("hello--before-initiate is not a running set", async () => {
    expect(await found("hello--before-initiate")).toEqual(["", "", A]);
});
test("hello--secondary is a set without a primary, beside which none is formed", async () => {
    expect(await found("hello--secondary")).toEqual(["", "", ""]);
});
test("rs-conf--three-members and rs-status--three-healthy-8 are a set with its id", async () => {
    const status = take("rs-status--three-healthy-8", documentOf);
    expect(await found("hello--primary", status)).toEqual([
        SET,
        "mongo1:27017,mongo2:27017,mongo3:27017",
        "",
    ]);
});
test("rs-status-members--one-stopped still has a majority", async () => {
    const status = shortened("rs-status-members--one-stopped");
    expect(await found("hello--primary", status)).toEqual([SET, "mongo2:27017,mongo3:27017", ""]);
});
test("rs-status-members--minority-side has no majority, and fills no record", async () => {
    expect(await found("hello--primary", shortened("rs-status-members--minority-side"))).toEqual([
        "",
        "",
        "",
    ]);
});

test.each([
    ["rs-status-member--keyfile-differs", []],
    ["rs-status-member--name-not-found", []],
    ["rs-status-member--startup2", []],
    ["rs-status-members--two-never-reached", ["mongo1:27017"]],
])("in %s, only %j are not away", (name, healthy) => {
    expect(healthyIn({ members: [take(name, documentOf)].flat() } as unknown as Status)).toEqual(
        healthy,
    );
});

test("every file was used", () => {
    const idle = readdirSync(path.join(TRANSCRIPTS, "mongodb")).filter(
        (file) => !used.has(file.replace(/\.txt$/, "")),
    );
    expect(idle).toEqual([]);
});
