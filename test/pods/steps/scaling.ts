// Steps that add and retire members.
import { expect } from "vitest";
import type { Journey, Step } from "../../harness/pods/journey.js";
import { MEMBERS } from "../../harness/pods/kubernetes.js";
import type { Place } from "../../harness/pods/place.js";
import type { Subject } from "../../harness/pods/subject.js";
import { noPowerSwitch } from "./outages.js";

function noRoom({ scale }: Subject, { room = Infinity }: Place): string | undefined {
    const most = Math.max(scale.out, scale.again);
    return most > room
        ? `${most} members need a node each, and there are nodes for ${room}`
        : undefined;
}

async function expectThreeMembers({ namespace }: Journey): Promise<void> {
    expect(await namespace.names("statefulsets", MEMBERS)).toHaveLength(3);
    expect(await namespace.names("persistentvolumeclaims", MEMBERS)).toHaveLength(3);
}

export const added: Step = {
    title: "members are added without a restart of the existing ones",
    isCalm: true,
    unless: noRoom,
    run: async (journey) => {
        const before = await journey.namespace.members();
        await journey.scale(journey.subject.scale.out);
        const after = await journey.namespace.members();
        for (const [name, pod] of before) {
            expect(after.get(name)!.metadata.uid).toBe(pod.metadata.uid);
        }
    },
};

export const retired: Step = {
    title: "a member that leaves takes no data with it, and its claim is deleted",
    isCalm: true,
    unless: noRoom,
    members: ({ scale }) => scale.out,
    run: async (journey) => {
        await journey.scale(3);
        await expectThreeMembers(journey);
    },
};

export const returned: Step = {
    title: "a member that returns after its retirement is seeded again",
    isCalm: true,
    unless: noRoom,
    run: async (journey) => {
        const { again } = journey.subject.scale;
        if (journey.sizes.length === 1) for (const size of [again, 3]) await journey.scale(size);
        await journey.scale(again);
    },
};

export const failedJob: Step = {
    title: "a membership job that fails deletes nothing, and the next update continues",
    unless: (subject, place) => noPowerSwitch(subject, place) ?? noRoom(subject, place),
    members: ({ scale }) => scale.again,
    run: async (journey) => {
        // Zone c has no power. The job must first move leadership there, so it may not retire a member. For an engine without a
        // leader, it may not retire a member while a remaining one is down.
        const { namespace, subject } = journey;
        const away = journey.member("c");
        const wanted = { replicas: 3, ...(subject.leader && { primary: away }) };
        const objects = () => namespace.names("statefulsets,persistentvolumeclaims");
        const before = await objects();
        await journey.without(away, async () => {
            const failed = await journey.attempt({ ...wanted, membershipTimeout: 60 });
            expect(failed.exitCode).not.toBe(0);
            expect(failed.output).toContain("REFUSED");
            expect(await objects()).toEqual(before);
        });
        await journey.ready();
        await journey.up(wanted);
        await expectThreeMembers(journey);
        if (subject.leader) expect(await journey.leader()).toBe(away);
    },
};
