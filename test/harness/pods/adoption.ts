// Tests of adoption and of power failures. Either a database is removed while clients write, and a new stack adopts its data, or all
// members lose power, one after another. Afterwards every member must have every acknowledged row. The tests run on real pods, with
// Pulumi's own Kubernetes provider.
import { execa } from "execa";
import { readFileSync } from "node:fs";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import {
    ensureSandbox,
    kubectl,
    kubeconfigPath,
    zoneDown,
    zoneUp,
} from "../../../sandbox/index.js";
import type { Subject } from "./subject.js";
import { apply, eventually, Namespace } from "./kubernetes.js";
import { unless } from "./skipped.js";
import { missingRows } from "./missing-rows.js";
import {
    clear,
    discard,
    LOCAL_STORAGE,
    OTHER_STORAGE,
    Stack,
    succeeded,
    type Config,
} from "./stack.js";
import { compare, sleep, Workload } from "./workload.js";

/** Number of clients that write at the same time. */
const CLIENTS = 4;
/** Time limit for the first acknowledged write, counted from the start of the second of three members. */
const WRITES_SECONDS = 60;
/** Longest delay before a member starts. */
const DELAY_SECONDS = 15;
/** Longest time over which the power cuts are spread. */
const CUTS_SECONDS = 60;
const ZONES = ["a", "b", "c"];

/** Keeps the pod of a member Pending, as if no node had room: a policy prevents its assignment to a node. */
async function hold({ name: namespace }: Namespace, member: string): Promise<void> {
    const policy = {
        apiVersion: "admissionregistration.k8s.io/v1",
        kind: "ValidatingAdmissionPolicy",
        metadata: { name: `hold-${member}` },
        spec: {
            matchConstraints: {
                namespaceSelector: { matchLabels: { "kubernetes.io/metadata.name": namespace } },
                resourceRules: [
                    {
                        apiGroups: [""],
                        apiVersions: ["v1"],
                        operations: ["CREATE"],
                        resources: ["pods/binding"],
                    },
                ],
            },
            validations: [{ expression: `object.metadata.name != "${member}-0"` }],
        },
    };
    const binding = {
        apiVersion: policy.apiVersion,
        kind: "ValidatingAdmissionPolicyBinding",
        metadata: policy.metadata,
        spec: { policyName: policy.metadata.name, validationActions: ["Deny"] },
    };
    await apply(policy, binding);
}

const release = (member: string): Promise<string> =>
    kubectl([
        ...["delete", "validatingadmissionpolicybindings,validatingadmissionpolicies"],
        ...[`hold-${member}`, "--ignore-not-found"],
    ]);

const random = (most: number): number => Math.random() * most;
const shuffled = <T>(all: readonly T[]): T[] =>
    all
        .map((value) => ({ value, key: Math.random() }))
        .sort((one, other) => one.key - other.key)
        .map(({ value }) => value);

export interface AdoptionRounds {
    /** Number of times that Pulumi's state is lost. */
    readonly lostStates: number;
    /** How often the database is removed and adopted. */
    readonly adoptions: number;
    /** How often all members lose power. */
    readonly powerCuts: number;
}

export function adoption(
    subject: Subject,
    { adoptions, lostStates, powerCuts }: AdoptionRounds,
): void {
    describe(`${subject.title}: all members stop`, unless(subject.lack), () => {
        const cluster = `${subject.cluster}-kept`;
        // Several engines may be tested at the same time, and a node has memory for three members.
        const storage = subject.failsOver ? LOCAL_STORAGE : OTHER_STORAGE;
        const namespace = new Namespace(cluster);
        const config: Config = {
            name: cluster,
            zones: ZONES,
            engine: subject.engine,
            image: subject.image,
            storage,
            ...subject.config,
        };
        const members = ZONES.map((zone) => `${cluster}-${zone}-0`);
        /** Ids of all writes that were acknowledged so far. */
        const acknowledged: number[] = [];
        const stacks: Stack[] = [];

        const newStack = async (): Promise<Stack> => {
            const stack = await Stack.open(`test-${cluster}-${stacks.length}`, kubeconfigPath());
            stacks.push(stack);
            return stack;
        };
        const client = async () =>
            subject.client(await namespace.secret(`${cluster}-credentials`, "app-password"));

        /** Runs `action`. Until it ends, several clients write. */
        const underLoad = async (action: () => Promise<unknown>): Promise<void> => {
            const host = await namespace.serviceIp(cluster);
            const writer = await client();
            const loads = Array.from({ length: CLIENTS }, () =>
                Workload.start(writer, { write: host, read: host }),
            );
            await sleep(2000);
            await action().finally(async () => {
                for (const load of loads) acknowledged.push(...(await load.stop()).ids);
            });
        };

        /** Seconds from the start of the second of three members to the first acknowledged write. */
        const firstWrite = async (): Promise<number> => {
            let id = 0;
            await eventually("a write after the start", 5 * WRITES_SECONDS, async () => {
                const session = await (await client()).connect(await namespace.serviceIp(cluster));
                id = -Date.now();
                await session.write(id).finally(() => session.close());
                return true;
            });
            const written = Date.now();
            acknowledged.push(id);
            // The write may come before Kubernetes reports a second member as started.
            let started: number[] = [];
            await eventually("two members that have started", WRITES_SECONDS, async () => {
                started = [...(await namespace.members()).values()]
                    .flatMap(({ status }) => status.containerStatuses ?? [])
                    .filter(({ name }) => name === subject.container)
                    .flatMap(({ state }) =>
                        state?.running ? [Date.parse(state.running.startedAt)] : [],
                    )
                    .sort((one, other) => one - other);
                return started.length >= 2;
            });
            return (written - started[1]!) / 1000;
        };

        const everyMemberHasAll = async (): Promise<void> => {
            await namespace.ready(3, 240);
            const reader = await client();
            for (const [name, { status }] of await namespace.members()) {
                const { lost } = await missingRows(name, 60, () =>
                    compare(reader, status.podIP!, acknowledged),
                );
                expect(lost, `rows that ${name} lacks`).toEqual([]);
            }
        };

        /**
         * Starts the members in random order, with random delays. With `hasMissing`, the last member starts only after a write was
         * acknowledged.
         */
        const startApart = async (hasMissing: boolean): Promise<number> => {
            const [last, ...first] = shuffled(members);
            const letIn = async (member: string) => {
                await sleep(random(DELAY_SECONDS) * 1000);
                await release(member);
            };
            await Promise.all((hasMissing ? first : [last!, ...first]).map(letIn));
            const seconds = await firstWrite();
            await release(last!);
            return seconds;
        };

        beforeAll(async () => {
            await ensureSandbox([subject.engine]);
            const stack = await newStack();
            await clear(stack, namespace);
            succeeded(await stack.up(config));
            // Only after a second update does Pulumi's state contain the order in which members are deleted one after another.
            succeeded(await stack.up(config));
            await (await client()).prepare(await namespace.serviceIp(cluster));
        });
        afterAll(async () => {
            await ensureSandbox([subject.engine]);
            for (const member of members) await release(member);
            for (const stack of stacks) await discard(stack, namespace);
        });

        test.each(Array.from({ length: adoptions }, (_, round) => round + 1))(
            "a new stack adopts the data that `pulumi destroy` has kept, round %i",
            async (round) => {
                await underLoad(async () => succeeded(await stacks.at(-1)!.destroy()));
                for (const member of members) await hold(namespace, member);
                const stack = await newStack();
                const update = stack.up({ ...config, adopt: true }).then(succeeded);
                const hasMissing = round % 2 === 0;
                // Both are awaited together, because the error of a failed update explains more than a write that never succeeds.
                const [seconds] = await Promise.all([startApart(hasMissing), update]);
                await everyMemberHasAll();
                console.log(
                    `${subject.title}, round ${round}: ${acknowledged.length} rows, the first write after ${seconds.toFixed(0)} s` +
                        (hasMissing ? ", one member missing" : ""),
                );
                expect(seconds).toBeLessThan(WRITES_SECONDS);
            },
        );

        // After an adoption, Pulumi's state has other passwords than the servers.
        test("a deleted Secret with the passwords is restored by the command that the refusal names", async () => {
            const now = { ...config, adopt: true };
            const before = await namespace.secret(`${cluster}-credentials`, "app-password");
            await namespace.kubectl("delete", "secret", `${cluster}-credentials`);
            const refused = await stacks.at(-1)!.up(now, "--refresh");
            expect(refused.exitCode).not.toBe(0);
            const [, command] = /running member: (.*? --filename -)/.exec(
                refused.output.replace(/\s+/g, " "),
            )!;
            await execa("bash", ["-ec", command!], { env: { KUBECONFIG: kubeconfigPath() } });
            succeeded(await stacks.at(-1)!.up(config, "--refresh"));
            expect(await namespace.secret(`${cluster}-credentials`, "app-password")).toBe(before);
            // A member that starts now reads the restored Secret.
            await namespace.deletePod(members[0]!);
            await sleep(2000);
            await everyMemberHasAll();
        });

        test.each(Array.from({ length: lostStates }, (_, round) => round + 1))(
            "a new stack adopts the database after Pulumi's state was lost, round %i",
            async () => {
                const commands = wayBackWithoutState().replaceAll("orders", cluster);
                await underLoad(() =>
                    execa("bash", ["-ec", commands], { env: { KUBECONFIG: kubeconfigPath() } }),
                );
                succeeded(await (await newStack()).up({ ...config, adopt: true }));
                await everyMemberHasAll();
            },
        );

        test.each(Array.from({ length: powerCuts }, (_, round) => round + 1))(
            "no acknowledged write is lost when all members lose power one after another, round %i",
            async (round) => {
                await underLoad(async () => {
                    const total = random(CUTS_SECONDS) * 1000;
                    for (const zone of shuffled(ZONES)) {
                        await zoneDown(zone);
                        await sleep(total / ZONES.length);
                    }
                });
                for (const name of subject.forgets ?? []) {
                    const object = `${cluster}-${name}`;
                    await namespace.kubectl("delete", "configmap", object, "--ignore-not-found");
                }
                await Promise.all(
                    shuffled(ZONES).map(async (zone) => {
                        await sleep(random(DELAY_SECONDS) * 1000);
                        await zoneUp(zone);
                    }),
                );
                const seconds = await firstWrite();
                await everyMemberHasAll();
                console.log(
                    `${subject.title}, power cut ${round}: ${acknowledged.length} rows, the first write after ${seconds.toFixed(0)} s`,
                );
                expect(seconds).toBeLessThan(WRITES_SECONDS);
            },
        );
    });
}

/** The documented commands that remove a database after the loss of Pulumi's state, and keep its data. */
function wayBackWithoutState(): string {
    const page = readFileSync(new URL("../../../docs/day-2.md", import.meta.url), "utf8");
    const section = page.slice(page.indexOf("## When Pulumi's state is lost"));
    return /```sh\n([^]*?)```/.exec(section)![1]!;
}
