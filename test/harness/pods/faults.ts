// Faults that last for seconds: a frozen database, a network that is cut, one-way or slow, and a control plane or DNS that does not answer.
// The tests are shared by the engines and run on real pods, while a client writes and reads all the time. Afterwards every member has
// rejoined, writes succeed within seconds, and no acknowledged write is lost.
//
// The tests prove nothing about a network with high latency and full bandwidth, which the kernel here cannot imitate.
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import {
    disturbNetwork,
    ensureSandbox,
    healNetwork,
    kubeconfigPath,
    type NetworkFault,
} from "../../../sandbox/index.js";
import { haveReportedSince } from "./command.js";
import type { Subject } from "./subject.js";
import { eventually, Namespace, signalControlPlane, signalPod } from "./kubernetes.js";
import { missingRows } from "./missing-rows.js";
import { clear, discard, LOCAL_STORAGE, Stack, succeeded, type Config } from "./stack.js";
import { compare, sleep, Workload, type EngineClient, type Hosts } from "./workload.js";

/** The settings of the fault tests, in addition to those of the conformance tests. */
export interface FaultSubject extends Subject {
    readonly leader: NonNullable<Subject["leader"]>;
    /** Name of the database's processes, which the tests freeze. */
    readonly process: string;
    /** The longest failover that the engine's timers allow, in seconds, if it can outlast a fault. It counts only if the leader has changed. */
    readonly failoverSeconds?: number;
    /** Whether the database reports that every member has joined. */
    readonly allIn: (namespace: Namespace, members: number) => Promise<boolean>;
}

/** A database under load that a fault affects. */
export interface Target {
    readonly subject: FaultSubject;
    readonly namespace: Namespace;
    readonly client: EngineClient;
    readonly hosts: Hosts;
}

/** Starts the fault. Resolves to a function that ends it. */
type Fault = (target: Target) => Promise<() => Promise<unknown>>;

const frozen =
    (who: "leader" | "follower"): Fault =>
    async ({ subject, namespace }) => {
        const leader = await subject.leader(namespace);
        const members = [...(await namespace.members())];
        const [, pod] = members.find(([name]) => (name === leader) === (who === "leader"))!;
        await signalPod(pod, subject.process, "STOP");
        return () => signalPod(pod, subject.process, "CONT");
    };

const network =
    (fault: NetworkFault, where: "everywhere" | "leader"): Fault =>
    async ({ subject, namespace }) => {
        const leader = await subject.leader(namespace);
        const node = (await namespace.members()).get(leader)!.spec.nodeName;
        await disturbNetwork(fault, where === "leader" ? [node] : undefined);
        return () => healNetwork();
    };

/** Freezes a program of the control plane, and kills the leader immediately after that. */
const leaderKilledWithout =
    (program: "kube-apiserver" | "coredns"): Fault =>
    async ({ subject, namespace }) => {
        const pod = (await namespace.members()).get(await subject.leader(namespace))!;
        await signalControlPlane(program, "STOP");
        const end = () => signalControlPlane(program, "CONT");
        await signalPod(pod, subject.process, "KILL").catch(async (error: unknown) => {
            await end();
            throw error;
        });
        return end;
    };

/** The faults, by their names in the tests. */
const FAULTS = {
    "a frozen follower": frozen("follower"),
    "a frozen leader": frozen("leader"),
    "nodes that cannot reach each other": network("cut", "everywhere"),
    "a leader's node without a network": network("cut", "leader"),
    "a leader's node that sends but does not receive": network("deaf", "leader"),
    "a network of 2 Mbit/s": network("slow", "everywhere"),
    "an API server that does not answer while the leader is killed":
        leaderKilledWithout("kube-apiserver"),
    "a DNS that does not answer while the leader is killed": leaderKilledWithout("coredns"),
} satisfies Record<string, Fault>;

export type FaultName = keyof typeof FAULTS;

/** Duration of a fault. */
const FAULT_SECONDS = 15;
/** Limit for the time from the end of a fault to the next acknowledged write. */
const BACK_SECONDS = 10;
/** Limit for the time from the end of a fault until every member has rejoined. */
const IN_SECONDS = 120;

/**
 * Applies a fault under load. Writes must succeed again in time, every member must rejoin, and no acknowledged write may be lost. Resolves
 * to the ids of the acknowledged writes.
 */
export async function survives(target: Target, fault: FaultName): Promise<readonly number[]> {
    const { subject, namespace, client, hosts } = target;
    const leader = await subject.leader(namespace);
    const load = Workload.start(client, hosts);
    let end: () => Promise<unknown> = () => Promise.resolve();
    const acknowledged: number[] = [];
    let back = Infinity;
    try {
        await sleep(1000);
        end = await FAULTS[fault](target);
        await sleep(FAULT_SECONDS * 1000);
        await end();
        const [ended, endedAt] = [performance.now(), Date.now()];
        const probe = Workload.start(client, hosts);
        await probe.resumed(60).finally(() => probe.stop());
        back = (performance.now() - ended) / 1000;
        acknowledged.push(...(await probe.stop()).ids);
        await eventually(
            "every member to have joined",
            IN_SECONDS,
            async () =>
                (await haveReportedSince(namespace, endedAt)) && subject.allIn(namespace, 3),
        );
        await load.resumed();
    } finally {
        await end();
        await load.stop();
    }
    const report = await load.stop();
    acknowledged.push(...report.ids);
    await namespace.ready(3);
    let lost = 0;
    for (const [name, pod] of await namespace.members()) {
        const missing = await missingRows(name, 30, () =>
            compare(client, pod.status.podIP!, acknowledged),
        );
        lost += missing.lost.length;
    }
    console.log(
        `${subject.title}, ${fault}: ${report.acknowledged} writes acknowledged, ${report.failed} failed, ${lost} lost, ` +
            `longest gap ${(report.longestGap / 1000).toFixed(1)} s, writes again ${back.toFixed(1)} s after the end`,
    );
    expect(lost).toBe(0);
    const failover = (await subject.leader(namespace)) === leader ? 0 : subject.failoverSeconds;
    expect(back).toBeLessThan(Math.max(BACK_SECONDS, (failover ?? 0) - FAULT_SECONDS));
    return acknowledged;
}

/** Access to the database under test, for the tests that only one engine has. */
export interface FaultStory {
    readonly namespace: Namespace;
    readonly up: (change?: Config) => Promise<string>;
    /** The output of a preview with the current configuration. */
    readonly preview: () => Promise<string>;
    readonly client: () => EngineClient;
    readonly hosts: () => { write: string; read: string };
    readonly leading: () => Promise<string>;
    /** Refreshes the state of the stack, so that the next update recreates what was deleted by hand. */
    readonly refreshed: () => Promise<void>;
    /** The application's password. */
    readonly password: () => string;
}

/** Registers a test for each fault, `rounds` times, and then the tests that only this engine has. */
export function faults(
    subject: FaultSubject,
    rounds: number,
    more: (story: FaultStory) => void = () => undefined,
): void {
    describe(`${subject.title}, faults that last for seconds`, () => {
        const cluster = `${subject.cluster}-f`;
        const namespace = new Namespace(cluster);
        let config: Config = {
            name: cluster,
            zones: ["a", "b", "c"],
            replicas: 3,
            engine: subject.engine,
            image: subject.image,
            storage: LOCAL_STORAGE,
            ...subject.config,
        };
        let stack: Stack;
        let client: EngineClient;
        let password: string;
        let hosts: { write: string; read: string };

        const up = async (change: Config = {}): Promise<string> => {
            config = { ...config, ...change };
            const result = await stack.up(config);
            succeeded(result);
            return result.output;
        };
        const leading = async (): Promise<string> => subject.leader(namespace);

        beforeAll(async () => {
            await ensureSandbox([subject.engine]);
            stack = await Stack.open(`test-${cluster}`, kubeconfigPath());
            await clear(stack, namespace);
            await up();
            await namespace.ready(3);
            password = await namespace.secret(`${cluster}-credentials`, "app-password");
            client = subject.client(password);
            hosts = {
                write: await namespace.serviceIp(cluster),
                read: await namespace.serviceIp(`${cluster}-read`),
            };
            await client.prepare(hosts.write);
        });

        afterAll(async () => {
            await healNetwork();
            await ensureSandbox([subject.engine]);
            await discard(stack, namespace);
        });

        for (let round = 1; round <= rounds; round++) {
            test.each(Object.keys(FAULTS) as FaultName[])(
                `no acknowledged write is lost after ${FAULT_SECONDS} s of %s, round ${round}`,
                async (fault) => {
                    await survives({ subject, namespace, client, hosts }, fault);
                },
            );
        }

        more({
            namespace,
            up,
            preview: async () => (await stack.preview(config)).output,
            client: () => client,
            hosts: () => hosts,
            leading,
            refreshed: async () => succeeded(await stack.refresh()),
            password: () => password,
        });
    });
}
