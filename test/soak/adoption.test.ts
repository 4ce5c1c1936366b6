// All members stop while a client writes, and start again in an order that the seed chooses.
import { execa } from "execa";
import { expect } from "vitest";
import { kubeconfigPath, kubectl, zoneDown, zoneUp } from "../../sandbox/index.js";
import { SEED } from "../harness/depth.js";
import { commandsWithoutState } from "../harness/documented-commands.js";
import { journey, type Journey, type Step } from "../harness/pods/journey.js";
import { apply, eventually, hasStartedSince } from "../harness/pods/kubernetes.js";
import { succeeded } from "../harness/pods/stack.js";
import { mongodb, mysqlAsync, mysqlGroup, postgresql } from "../harness/pods/subjects.js";
import { sleep } from "../harness/pods/workload.js";
import { Random } from "../simulation/driver/random.js";

const ROUNDS = [1, 2, 3, 4];
/** The longest pause between the stops or the starts of two members, in milliseconds. */
const LONGEST_PAUSE = 15_000;
/** The time limit of the first write after two of three members were let in, in seconds. */
const WRITE_SECONDS = 60;

const bash = (commands: string) =>
    execa("bash", ["-ec", commands], { env: { KUBECONFIG: kubeconfigPath() } });

/** Does something for the zones in a random order, with random pauses. */
async function apart(random: Random, zones: string[], work: (zone: string) => Promise<unknown>) {
    const left = [...zones];
    while (left.length > 0) {
        await sleep(random.between(0, LONGEST_PAUSE));
        await work(left.splice(random.between(0, left.length - 1), 1)[0]!);
    }
}

/** Keeps the pod of a member Pending, as if no node had room: a policy prevents its assignment to a node. */
function hold(member: string): Promise<void> {
    const name = `hold-${member}`;
    const head = { apiVersion: "admissionregistration.k8s.io/v1", metadata: { name } };
    const rule = { apiGroups: [""], apiVersions: ["v1"], operations: ["CREATE"] };
    const spec = {
        matchConstraints: { resourceRules: [{ ...rule, resources: ["pods/binding"] }] },
        validations: [{ expression: `object.metadata.name != "${member}-0"` }],
    };
    const binding = { policyName: name, validationActions: ["Deny"] };
    return apply(
        { ...head, kind: "ValidatingAdmissionPolicy", spec },
        { ...head, kind: "ValidatingAdmissionPolicyBinding", spec: binding },
    );
}

const POLICIES = "validatingadmissionpolicybindings,validatingadmissionpolicies";
const release = (member: string) =>
    kubectl(["delete", POLICIES, `hold-${member}`, "--ignore-not-found"]);

const firstWrite = (journey: Journey) =>
    eventually("the first write", WRITE_SECONDS, async () => {
        const id = -Date.now();
        await journey.client.write(await journey.namespace.serviceIp(journey.name), id);
        journey.acknowledged.push(id);
        return true;
    });

const adoption = (round: number): Step => ({
    title: `two members of an adopted database accept writes without the third (seed ${SEED}, round ${round})`,
    run: async (journey, { onTestFinished }) => {
        const random = new Random(SEED * 1000 + round);
        const members = ["a", "b", "c"].map((zone) => journey.member(zone));
        const last = random.oneOf(members)!;
        // Only after a second update does Pulumi's state contain the order in which members are deleted one after another.
        await journey.up();
        succeeded(await journey.destroy());
        onTestFinished(async () => {
            await Promise.all(members.map(release));
        });
        await journey.withoutWriter(async () => {
            await Promise.all(members.map(hold));
            const start = async () => {
                const isThere = async () => (await journey.namespace.members()).size === 3;
                await eventually("the members' pods", 180, isThere);
                const others = members.filter((member) => member !== last);
                await apart(random, others, release);
                await firstWrite(journey);
                await release(last);
            };
            await Promise.all([journey.up({ adopt: true }), start()]);
        });
    },
});

const powerCuts = (round: number): Step => ({
    title: `all members lose power one after another (seed ${SEED}, round ${round})`,
    run: async ({ namespace, subject }) => {
        const random = new Random(SEED * 1000 + round);
        await apart(random, ["a", "b", "c"], zoneDown);
        const began = Date.now();
        await apart(random, ["a", "b", "c"], zoneUp);
        await eventually("all members to start again", 300, async () => {
            const pods = [...(await namespace.members()).values()];
            return pods.every((pod) => hasStartedSince(pod, subject.container, began));
        });
    },
});

const lostState: Step = {
    title: "a new stack adopts the database after Pulumi's state was lost; the command of a refusal restores its deleted passwords",
    run: async (journey) => {
        const { name, namespace } = journey;
        // This cluster has no monitoring, whose kinds may be unknown here.
        await bash(
            commandsWithoutState()
                .replace(/.*podmonitors.*/, "")
                .replaceAll("orders", name),
        );
        await journey.stack.reset();
        await journey.withoutWriter(() => journey.up({ adopt: true }));

        // Now Pulumi's state has other passwords than the servers.
        const before = await journey.password();
        await namespace.release(`secret/${name}-credentials`);
        await namespace.kubectl("delete", "secret", `${name}-credentials`);
        const { output } = await journey.stack.up(journey.config, "--refresh");
        await bash(/running member: (.*? --filename -)/.exec(output.replace(/\s+/g, " "))![1]!);
        await journey.up({ adopt: undefined }, "--refresh");
        expect(await journey.password()).toBe(before);
        // A member that starts now reads the restored Secret.
        await namespace.deletePod(journey.member("a"));
    },
};

for (const subject of [postgresql, mysqlGroup, mysqlAsync, mongodb]) {
    journey(subject, { steps: [...ROUNDS.map(adoption), lostState, ...ROUNDS.map(powerCuts)] });
}
