// Conformance tests: Quorum's promises, written once for all engines and checked with each of them on real pods, while a client writes and
// reads all the time. No acknowledged write may be lost. The longest gap between writes is printed for each step.
//
// The tests prove nothing about slower hardware or networks, or about large databases.
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { IS_LONG } from "../long.js";
import type { Row } from "./conformance-record.js";
import { describeRow } from "./conformance-rows.js";
import {
    eventually,
    hasStartedSince,
    isReady,
    MEMBERS,
    type Namespace,
    type Pod,
    watchReadiness,
} from "./kubernetes.js";
import { missingRows } from "./missing-rows.js";
import { memberOf, SANDBOX } from "./place.js";
import { skip, testUnless, unless } from "./skipped.js";
import { succeeded, type Config, type Result, type Stack } from "./stack.js";
import type { Subject } from "./subject.js";
import { differenceOf, sleep, type CountingClient, type Hosts, type Report } from "./workload.js";

/** Limit for the time without writes during a planned handover, in milliseconds. A restart of all members at once would take longer. */
const LONGEST_HAND_OVER = 10_000;

/** Key of the application's password in each cluster's Secret. */
const PASSWORD_KEY = "app-password";

/**
 * Registers the tests of one subject. Each test needs the result of the previous one, so they run in order. `core` runs only
 * forming, scaling, a killed primary and adoption.
 */
export function conformance(
    subject: Subject,
    extent: "whole" | "core" = IS_LONG ? "whole" : "core",
    place = SANDBOX,
): void {
    const { engine, image } = subject;
    const scale =
        extent === "core" ? { ...subject.scale, out: subject.isOdd ? 5 : 4 } : subject.scale;
    const { power, room = Infinity } = place;
    const most = Math.max(scale.out, scale.again);
    const noRoom =
        most > room
            ? `${most} members need a node each, and there are nodes for ${room}`
            : undefined;
    const noPower = power
        ? undefined
        : "it cuts the power of machines, or wipes the disk of a running database";
    const testScaling = testUnless(noRoom);
    const notCore = extent === "core" ? "it runs only in its whole list" : undefined;
    const testInWhole = testUnless(notCore);
    const testWithPowerSwitch = testUnless(notCore ?? noPower);
    /** Number of members after the tests of scaling. */
    const count = (notCore ?? noRoom) === undefined ? scale.again : 3;
    describe(subject.title, unless(subject.lack), () => {
        const placed = { cluster: subject.cluster, images: [engine] };
        const namespace = place.namespaceOf(subject.cluster);
        const member = (letter: string) => memberOf(place, subject.cluster, letter);
        const rows: Row[] = [];
        const acknowledged: number[] = [];
        let config: Config = {
            name: subject.cluster,
            zones: place.zones,
            replicas: 3,
            engine,
            image,
            ...subject.config,
            ...place.config,
        };
        let stack: Stack;
        let client: CountingClient;
        let hosts: Hosts;
        const { leader } = subject;

        /** Connects as an application does. For an engine without a leader, clients write and read through the same Service. */
        const connect = async (): Promise<void> => {
            const password = await namespace.secret(`${subject.cluster}-credentials`, PASSWORD_KEY);
            client = await place.clientOf(subject, password);
            hosts = {
                write: await namespace.serviceIp(subject.cluster),
                read: await namespace.serviceIp(`${subject.cluster}${leader ? "-read" : ""}`),
            };
        };

        const expectLeader = async (name: string): Promise<void> => {
            if (leader) expect(await leader(namespace)).toBe(name);
        };

        /** The current leader. For an engine without a leader, any member. */
        const leading = async (): Promise<string> =>
            leader ? await leader(namespace) : member("a");

        const attempt = (all: Config) =>
            stack.up({ ...all, ...place.configFor?.(all["replicas"] as number) });

        const up = async (change: Config = {}): Promise<Result> => {
            config = { ...config, ...change };
            const result = await attempt(config);
            succeeded(result);
            return result;
        };

        /** Checks that every member has every acknowledged write exactly once. Replicas may need a moment to catch up. */
        const verify = async (promise: string, report: Report): Promise<void> => {
            // One by one, because a long run has more ids than a function can take as arguments.
            for (const id of report.ids) acknowledged.push(id);
            let lost = 0;
            let doubled = 0;
            for (const [name, pod] of await namespace.members()) {
                const found = await missingRows(name, 30, async () =>
                    differenceOf(await client.ids(pod.status.podIP!), acknowledged),
                );
                lost += found.lost.length;
                doubled += found.doubled.length;
            }
            const test = expect.getState().currentTestName ?? "";
            rows.push({ test, promise, report, lost, doubled });
            console.log(describeRow(rows.at(-1)!));
            expect({ lost, doubled }).toEqual({ lost: 0, doubled: 0 });
            expect(report.acknowledged).toBeGreaterThan(0);
        };

        const underLoad = async (
            promise: string,
            action: () => Promise<unknown>,
        ): Promise<void> => {
            const report = await client.during(hosts, action);
            await verify(promise, report);
        };

        beforeAll(async () => {
            stack = await place.open(placed);
        });

        afterAll(async ({}, suite) => {
            await place.keep(subject, { suite, rows, isWhole: extent === "whole" });
            await place.leave(stack, placed);
        });

        test("a cluster is formed; what is written through `write` is read through `read` and on every member", async () => {
            await up();
            await place.reached?.(stack);
            await namespace.ready(3);
            await connect();
            await client.prepare(hosts.write);
            await underLoad("steady", () => sleep(2000));
            await expectLeader(member("a"));
        });

        testInWhole(
            "an update without a change changes nothing, and a refresh finds no drift",
            async () => {
                const again = await up();
                expect(again.output).toMatch(/Resources:\n +\d+ unchanged\n/);
                const refreshed = await stack.refresh("--expect-no-changes");
                expect(refreshed.output).toMatch(/Resources:\n +\d+ unchanged\n/);
                expect(refreshed.exitCode).toBe(0);
            },
        );

        testScaling("members are added without a restart of the existing ones", async () => {
            const before = await namespace.members();
            await underLoad(`scale out 3 to ${scale.out}`, () => up({ replicas: scale.out }));
            const after = await namespace.members();
            expect(after.size).toBe(scale.out);
            for (const [name, pod] of before) {
                expect(after.get(name)!.metadata.uid).toBe(pod.metadata.uid);
            }
        });

        testScaling(
            "a member that leaves takes no data with it, and its claim is deleted",
            async () => {
                await underLoad(`scale in ${scale.out} to ${scale.back}`, async () => {
                    for (const change of place.fewer(scale.back)) await up(change);
                });
                await eventually(
                    "the retired members to be gone",
                    60,
                    async () => (await namespace.members()).size === scale.back,
                );
                expect(await namespace.names("persistentvolumeclaims", MEMBERS)).toHaveLength(
                    scale.back,
                );
            },
        );

        testUnless(notCore ?? noRoom)(
            "a member that returns after its retirement is seeded again",
            async () => {
                await underLoad(`scale out ${scale.back} to ${scale.again}`, () =>
                    up({ replicas: scale.again }),
                );
                await namespace.ready(scale.again);
            },
        );

        if (place.machines) {
            const { larger, largerDisks } = place.machines;
            test("disks grow while the database runs, and the update ends when every file system has grown", async () => {
                const before = await namespace.diskSizes();
                await underLoad("disks grow", () => up(largerDisks));
                const after = await namespace.diskSizes();
                expect(after.size).toBe(count);
                for (const [name, size] of after) {
                    expect(size).toBeGreaterThan(before.get(name)! * 1.8);
                }
            });

            test("larger machines replace the old ones, with at most one member down at a time", async () => {
                const watch = watchReadiness(namespace);
                await underLoad("larger machines", () => up(larger));
                expect(await watch.fewestReady()).toBeGreaterThanOrEqual(count - 1);
                await namespace.ready(count);
            });
        }

        const last = leader ? ", the primary last" : "";
        testInWhole(`a new image is rolled out one member at a time${last}`, async (context) => {
            const wanted = subject.upgrade?.image ?? (await place.newImage(subject));
            if (wanted === undefined) {
                skip(context, "there is neither a second image nor a digest of this one");
            }
            const order: string[] = [];
            const watching = watchImages(namespace, subject.container, wanted, order);
            await underLoad("image upgrade", () =>
                up(subject.upgrade?.config ?? { image: wanted }),
            );
            watching.stop();
            await watching.done;
            expect(order).toHaveLength(count);
            expect(order.at(-1)).toBe(member("a"));
        });

        if (leader) {
            testInWhole("a switchover by configuration loses no transaction", async () => {
                await underLoad("switchover", () => up({ primary: member("c") }));
                await expectLeader(member("c"));
                await namespace.ready(count);
                await underLoad("switchover back", () => up({ primary: member("a") }));
                await expectLeader(member("a"));
            });
        }

        testInWhole(
            `${leader ? "a replica" : "a member"}'s pod is deleted and comes back`,
            async () => {
                await underLoad("replica's pod deleted", async () => {
                    await namespace.deletePod(member("b"));
                    await sleep(2000);
                    await namespace.ready(count);
                });
            },
        );

        const one = leader ? "the primary" : "another member";
        testInWhole(`writes continue after ${one}'s pod was deleted`, async () => {
            await underLoad("primary's pod deleted", async () => {
                await namespace.deletePod(await leading());
                await sleep(3000);
                await namespace.ready(count);
            });
        });

        const noKill =
            subject.isFirstProcess && !place.isOnThisMachine
                ? "only its node can kill the first process of a container"
                : undefined;
        testUnless(noKill)(`writes continue after ${one}'s processes were killed`, async () => {
            await underLoad("primary's processes killed", async () => {
                const kill = subject.isFirstProcess ? "killFromOutside" : "killContainer";
                const isKilled = await namespace[kill](await leading(), subject.container);
                expect(isKilled).toBe(true);
                await sleep(3000);
                await namespace.ready(count);
            });
        });

        // In a place without room for more members, no member was added that could leave now.
        testUnless(notCore ?? noPower ?? noRoom)(
            "a membership job that fails deletes nothing, and the next update continues",
            async () => {
                // Zone c has no power. The job must first move leadership there, so it may not retire a member. For an engine without a
                // leader, it may not retire a member while a remaining one is down.
                const wanted = {
                    replicas: 3,
                    ...(leader && { primary: member("c") }),
                };
                const before = await namespace.names("statefulsets");
                const claims = await namespace.names("persistentvolumeclaims");
                await power!.off(namespace, member("c"));
                await power!.isNoticed(namespace, member("c"));
                const failed = await attempt({ ...config, ...wanted, membershipTimeout: 60 });
                expect(failed.exitCode).not.toBe(0);
                expect(failed.output).toContain("REFUSED");
                expect(await namespace.names("statefulsets")).toEqual(before);
                expect(await namespace.names("persistentvolumeclaims")).toEqual(claims);
                await power!.on(namespace, member("c"));
                await namespace.ready(count, 300);
                await underLoad("the next update continues", () => up(wanted));
                expect(await namespace.names("statefulsets", MEMBERS)).toHaveLength(3);
                await expectLeader(member("c"));
            },
        );

        testInWhole(
            "members restart one at a time, even if all are told to restart at once",
            async () => {
                const before = await namespace.members();
                const runs = ({ status }: Pod): boolean =>
                    (status.containerStatuses ?? []).some(
                        ({ name, state }) =>
                            name === subject.container && state?.running !== undefined,
                    );
                const watch = watchReadiness(namespace, runs);
                await underLoad("restart of all members", async () => {
                    await namespace.restartAll();
                    await eventually("every member to have another pod", 400, async () =>
                        [...(await namespace.members())].every(
                            ([name, { metadata }]) =>
                                metadata.uid !== before.get(name)!.metadata.uid,
                        ),
                    );
                    await namespace.ready(before.size);
                });
                expect(await watch.fewestReady()).toBeGreaterThanOrEqual(before.size - 1);
                expect(rows.at(-1)!.report.longestGap).toBeLessThan(LONGEST_HAND_OVER);
            },
        );

        /** After a short outage Kubernetes still reports a pod as ready. So this first waits for the new container. */
        const outage = async (members: readonly string[], seconds: number): Promise<void> => {
            const began = Date.now();
            for (const each of members) await power!.off(namespace, each);
            await sleep(seconds * 1000);
            for (const each of members) await power!.on(namespace, each);
            await eventually(`${members.join(", ")} to start again`, 300, async () => {
                const pods = await namespace.members();
                return members.every((each) =>
                    hasStartedSince(pods.get(each), subject.container, began),
                );
            });
            await namespace.ready(3, 300);
        };

        testWithPowerSwitch("no acknowledged write is lost when a zone loses power", async () => {
            // Without failover, writes would only wait until the primary has power again. So a replica's zone loses power instead.
            const lost = subject.failsOver ? await leading() : member("b");
            await underLoad(
                `zone ${subject.failsOver ? "of the primary" : "of a replica"} without power`,
                () => outage([lost], subject.failsOver ? 30 : 10),
            );
        });

        testWithPowerSwitch(
            "the cluster recovers by itself after all members lost power",
            async () => {
                await underLoad("outage of all zones", () =>
                    outage(["a", "b", "c"].map(member), 5),
                );
            },
        );

        testWithPowerSwitch(
            "a first member that lost its disk forms no second cluster while the others cannot be reached",
            async () => {
                const first = member("b");
                // The disk of the leader is the most dangerous one to lose.
                if (leader && subject.failsOver) await up({ primary: first });
                await power!.off(namespace, member("a"));
                await power!.off(namespace, member("c"));
                await subject.leadsAlone?.(namespace);
                await namespace.loseDisk(first);
                await eventually(`${first} to run again`, 60, async () => {
                    const pod = (await namespace.members()).get(first);
                    return (
                        pod?.status.containerStatuses?.some(
                            ({ name }) => name === subject.container,
                        ) ?? false
                    );
                });
                // Long enough for a second cluster to form, if the member would form one.
                for (let second = 0; second < 20; second++) {
                    await expect(client.write(hosts.write, 0)).rejects.toThrow();
                    expect(isReady((await namespace.members()).get(first)!)).toBe(false);
                    await sleep(1000);
                }
                await power!.on(namespace, member("a"));
                await power!.on(namespace, member("c"));
                // The other members have every acknowledged write, so the membership job of this update lets one of them lead.
                if (subject.leadsAlone) await up({ primary: member("c") });
                await namespace.ready(3, 300);
                await underLoad("after the first member's disk was lost", () => sleep(1000));
            },
        );

        test("`pulumi destroy` keeps the data, and a new stack adopts it", async () => {
            await place.destroyKeepingData(stack, subject, up);
            await up({ adopt: true });
            await place.reached?.(stack);
            await namespace.ready(config["replicas"] as number);
            await connect();
            await underLoad("after destroy and adopt", () => sleep(1000));
        });
    });
}

/** Records the order in which the pods of the members get the new image. */
function watchImages(
    namespace: Namespace,
    container: string,
    wanted: string,
    order: string[],
): { stop: () => void; done: Promise<void> } {
    const stop = new AbortController();
    const done = (async () => {
        while (!stop.signal.aborted) {
            for (const [name, pod] of await namespace
                .members()
                .catch(() => new Map<string, never>())) {
                const image = pod.spec.containers.find(
                    (each: { name: string }) => each.name === container,
                )?.image;
                if (image === wanted && !order.includes(name)) {
                    order.push(name);
                }
            }
            await sleep(300);
        }
    })();
    return { stop: () => stop.abort(), done };
}
