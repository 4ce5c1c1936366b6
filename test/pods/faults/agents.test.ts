// The agents of the real engines: what they use at rest, that a healthy database goes on without them, and that pods stop while they start.
import { readFileSync } from "node:fs";
import { setTimeout as sleep } from "node:timers/promises";
import { describe, expect, test, vi } from "vitest";
import {
    eventually,
    type Pod,
    processesOf,
    restartsOf,
    signalPod,
} from "../../harness/pods/kubernetes.js";
import { mongodbClient } from "../../harness/pods/mongodb-in-sandbox.js";
import { unless } from "../../harness/pods/skipped.js";
import { mongodb, mysqlGroup, postgresql } from "../../harness/pods/subjects.js";
import { openTrial } from "../../harness/pods/trial.js";
import { compare, Workload } from "../../harness/pods/workload.js";

const SUBJECTS = [
    postgresql,
    mysqlGroup,
    { ...mongodb, client: mongodbClient(`agents-${mongodb.cluster}`) },
];

/** Node.js names its process in one of these ways, depending on its release. */
const AGENT = "node|MainThread";
const WARM_UP_SECONDS = 30;
/** Seen: an agent of MySQL at rest used between 9.0 and 10.7 mCPU in five successive periods of 30 s. */
const REST_SECONDS = 120;

/** The processor time of a process in milliseconds: fields 14 and 15 of its `stat`, in hundredths of a second. */
function millisecondsOf(pid: number): number {
    const fields = readFileSync(`/proc/${pid}/stat`, "utf8").split(" ");
    return 10 * (Number(fields[13]) + Number(fields[14]));
}

/** The memory of a process in MiB, without the mapped files of Node.js, which all agents of a node share. */
const mebibytesOf = (pid: number): number =>
    Number(/^RssAnon:\s+(\d+)/m.exec(readFileSync(`/proc/${pid}/status`, "utf8"))![1]) / 1024;

for (const subject of SUBJECTS) {
    describe(subject.title, unless(subject.lack), () => {
        const { engine, image, container, config } = subject;
        const trial = openTrial({
            cluster: `agents-${subject.cluster}`,
            container,
            images: [engine],
            config: { engine, image, ...config },
        });
        const { name, namespace } = trial;
        const pods = async () => [...(await namespace.members()).values()];

        test("an agent at rest uses at most 10 mCPU and 50 MiB", async () => {
            await trial.up();
            // Node.js compiles an agent's loops in their first rounds.
            await sleep(WARM_UP_SECONDS * 1000);
            const agents = await Promise.all((await pods()).map((pod) => processesOf(pod, AGENT)));
            const before = agents.flat().map((pid) => [pid, millisecondsOf(pid)] as const);
            await sleep(REST_SECONDS * 1000);
            const used = before.map(([pid, spent]) => ({
                millicores: (millisecondsOf(pid) - spent) / REST_SECONDS,
                mebibytes: mebibytesOf(pid),
            }));
            console.log(subject.title, used);
            expect(used).toHaveLength(3);
            expect(Math.max(...used.map(({ millicores }) => millicores))).toBeLessThanOrEqual(10);
            expect(Math.max(...used.map(({ mebibytes }) => mebibytes))).toBeLessThanOrEqual(50);
        });

        test.each([
            ["hang", "STOP"],
            ["die", "KILL"],
        ] as const)(
            "no write fails and no server restarts while all agents %s",
            async (_, signal) => {
                const client = subject.client(
                    await namespace.secret(`${name}-credentials`, "app-password"),
                );
                const hosts = {
                    write: await namespace.serviceIp(name),
                    read: await namespace.serviceIp(`${name}-read`),
                };
                await client.prepare(hosts.write);
                const wanted = (await pods()).map((pod) => ({
                    [container]: 0,
                    agent: restartsOf(pod)["agent"]! + 1,
                }));
                const report = await Workload.during(client, hosts, async () => {
                    for (const pod of await pods()) await signalPod(pod, AGENT, signal);
                    await eventually("new agents", 120, async () =>
                        (await pods()).every(
                            (pod, at) => restartsOf(pod)["agent"] === wanted[at]!.agent,
                        ),
                    );
                    await namespace.ready(3);
                });
                expect((await pods()).map(restartsOf)).toEqual(wanted);
                expect(report.failures).toEqual([]);
                expect(await compare(client, hosts.write, report.ids)).toEqual({
                    lost: [],
                    doubled: [],
                });
            },
        );

        describe("a pod ends within a minute if it is deleted", () => {
            const member = `${name}-c-0`;
            const podNow = async () => (await namespace.members()).get(member);
            const setImage = (to: string) =>
                namespace.kubectl("set", "image", `statefulset/${member}`, `${container}=${to}`);
            const successorOf = ({ metadata }: Pod) =>
                vi.waitUntil(
                    () => podNow().then((pod) => pod?.metadata.uid !== metadata.uid && pod),
                    { timeout: 60_000, interval: 100 },
                );

            /** Deletes the member's next pod while a program starts in it. The program is held for a moment, as on a starved node. */
            async function deleteDuringStart(
                program: string,
                restart: () => Promise<unknown>,
                undo?: () => Promise<unknown>,
            ): Promise<void> {
                const old = (await podNow())!;
                await restart();
                const pod = await successorOf(old);
                const pid = await vi.waitUntil(async () => (await processesOf(pod, program))[0], {
                    timeout: 60_000,
                    interval: 5,
                });
                process.kill(pid, "SIGSTOP");
                await undo?.();
                await namespace.deletePod(member);
                await sleep(3000);
                await signalPod(pod, program, "CONT");
                await successorOf(pod);
                await namespace.ready(3);
            }

            test("while its agent starts, and the database's container has no image yet", () =>
                deleteDuringStart(
                    AGENT,
                    () => setImage("localhost/absent:1"),
                    () => setImage(image),
                ));

            test("while its server starts", () =>
                deleteDuringStart(`patroni|${subject.process}`, () => namespace.deletePod(member)));
        });
    });
}
