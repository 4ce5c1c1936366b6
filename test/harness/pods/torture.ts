// Disturbed updates: each run changes a database through the real CLI, and something fails in the middle. The next `pulumi up` must
// continue from there. A client writes all the time, and counts its writes.
//
// After every run these conditions must hold:
//   1 an update that is not disturbed succeeds, and the one after it has nothing to do
//   2 every member is ready, and the cluster record lists exactly these members
//   3 it is still the same cluster, and no member has formed another one
//   4 no claim of a member that stayed was recreated
//   5 no acknowledged write is missing, and none is there twice
import * as fc from "fast-check";
import {
    ensureSandbox,
    kubeconfigPath,
    kubectl,
    zoneDown,
    zoneUp,
} from "../../../sandbox/index.js";
import { survives, type FaultName, type FaultSubject } from "./faults.js";
import { eventually, Namespace, signalControlPlane } from "./kubernetes.js";
import {
    clear,
    discard,
    LOCAL_STORAGE,
    OTHER_STORAGE,
    Stack,
    succeeded,
    type Config,
} from "./stack.js";
import { compare, sleep, Workload, type EngineClient, type Hosts } from "./workload.js";

/** The kinds of updates, each with the longest time that it takes on this sandbox, in seconds. */
const CHANGES = { job: 10, primary: 18, members: 45, restart: 60, image: 60 } as const;
/**
 * The faults: the CLI, the membership job, a member's pod, its processes or the API server is killed; one zone or all zones lose power; or
 * a member loses its disk while the other zones have no power.
 */
const FAULTS = ["cli", "job", "pod", "process", "api", "zone", "outage", "disk"] as const;
const ZONES = ["a", "b", "c"] as const;
/**
 * The kind of the update that follows one whose CLI was killed. After a restart or a new image it is the same kind, which reverts the
 * change, because an update with two risky changes is refused. In all other cases it is another kind.
 */
const afterwards = ({ change, moment }: Step): Step["change"] =>
    change === "restart" || change === "image"
        ? change
        : Math.floor(moment * 1000) % 2 === 0
          ? "members"
          : "primary";

/** One run. */
export interface Step {
    readonly change: keyof typeof CHANGES;
    readonly fault: (typeof FAULTS)[number];
    /** The zone that the fault hits, or the zone of the member that it hits. */
    readonly zone: (typeof ZONES)[number];
    /** When the fault happens, as a fraction of the time that the update takes. */
    readonly moment: number;
}

const step: fc.Arbitrary<Omit<Step, "fault">> = fc.record({
    // Quick updates are more frequent, because the faults disturb the same mechanisms in all updates.
    change: fc.constantFrom("job", "job", "primary", "primary", "members", "restart", "image"),
    zone: fc.constantFrom(...ZONES),
    moment: fc.double({ min: 0.1, max: 1, noNaN: true }),
});

/** Every fault once, in random order. */
const round = fc
    .shuffledSubarray([...FAULTS], { minLength: FAULTS.length })
    .chain((faults) =>
        fc.tuple(...faults.map((fault) => step.map((rest) => ({ ...rest, fault })))),
    );

/** The runs for a seed. The same seed always gives the same runs. */
export const stepsOf = async (seed: number): Promise<Step[]> =>
    (await fc.sample<Step[]>(round, { seed, numRuns: 100 })).flat();

/** A database that must survive the faults. */
export class Victim {
    private readonly namespace: Namespace;
    private readonly cluster: string;
    private config: Config;
    private stack!: Stack;
    private client!: EngineClient;
    private hosts!: Hosts;
    private readonly acknowledged: number[] = [];
    private claims = new Map<string, string>();
    private identity = "";
    private primary = 0;

    public constructor(
        private readonly subject: FaultSubject,
        number: number,
    ) {
        this.cluster = `${subject.cluster}-t${number}`;
        this.namespace = new Namespace(this.cluster);
        this.config = {
            name: this.cluster,
            zones: [...ZONES],
            replicas: 3,
            engine: subject.engine,
            image: subject.image,
            storage: number < 2 ? LOCAL_STORAGE : OTHER_STORAGE,
            ...subject.config,
        };
    }

    public async open(): Promise<void> {
        await ensureSandbox([this.subject.engine]);
        this.stack = await Stack.open(`test-${this.cluster}`, kubeconfigPath());
        await clear(this.stack, this.namespace);
        succeeded(await this.stack.up(this.config));
        this.client = this.subject.client(
            await this.namespace.secret(`${this.cluster}-credentials`, "app-password"),
        );
        this.hosts = {
            write: await this.namespace.serviceIp(this.cluster),
            read: await this.namespace.serviceIp(`${this.cluster}-read`),
        };
        await this.client.prepare(this.hosts.write);
        await this.check();
    }

    public async close(): Promise<void> {
        await ensureSandbox([this.subject.engine]);
        await discard(this.stack, this.namespace);
    }

    /** Applies a fault that lasts for seconds, while no update runs. */
    public async survives(fault: FaultName): Promise<void> {
        const { subject, namespace, client, hosts } = this;
        this.acknowledged.push(...(await survives({ subject, namespace, client, hosts }, fault)));
        await this.check();
    }

    /** The leader notices that all other members are away, and then loses its disk. No update runs. */
    public async survivesLeaderLostLast(): Promise<void> {
        const leader = await this.subject.leader(this.namespace);
        const load = Workload.start(this.client, this.hosts);
        try {
            await withoutPower(
                ZONES.filter((zone) => leader !== `${this.cluster}-${zone}-0`),
                () => sleep(NOTICE_SECONDS * 1000).then(() => this.namespace.loseDisk(leader)),
            );
            await this.check();
        } finally {
            this.acknowledged.push(...(await load.stop()).ids);
        }
        await this.check();
    }

    /** One run. Throws the number of the condition that does not hold. */
    public async suffer(step: Step): Promise<string> {
        const started = Date.now();
        const change = this.next(step);
        this.config = { ...this.config, ...change };
        const load = Workload.start(this.client, this.hosts);
        let updates = 1;
        let then = "";
        const watch = setTimeout(() => void this.printEvidence(step), SLOW_SECONDS * 1000);
        try {
            await this.disturbed(step);
            if (step.fault === "cli") {
                // The next update may contain another change.
                const other = this.next({ change: afterwards(step) });
                this.config = { ...this.config, ...other };
                then = `, then ${JSON.stringify(other)}`;
            }
            updates += await this.converge();
        } finally {
            clearTimeout(watch);
            this.acknowledged.push(...(await load.stop()).ids);
        }
        const { acknowledged, failed } = await load.stop();
        await this.check();
        const when = Math.round(CHANGES[step.change] * step.moment);
        return (
            `${this.cluster}: ${JSON.stringify(change)}, ${step.fault} ${step.zone} after ${when} s${then}: ` +
            `${updates} updates, ${Math.round((Date.now() - started) / 1000)} s, ` +
            `${acknowledged} writes acknowledged, ${failed} failed, 0 lost`
        );
    }

    /** The pods and their logs are gone when the test has reached its time limit. */
    private async printEvidence(step: Step): Promise<void> {
        const ask = (...args: string[]) => this.namespace.kubectl(...args).catch(String);
        const logs = ["--selector=app.kubernetes.io/component", "--all-containers", "--prefix"];
        console.log(
            [
                `${this.cluster}: ${JSON.stringify(step)} has not ended after ${SLOW_SECONDS} s`,
                await ask("get", "pods,jobs,statefulsets", "--output=wide"),
                await ask("get", "endpointslice", `${this.cluster}-write`, "--output=yaml"),
                await ask("logs", ...logs, "--tail=30", "--ignore-errors"),
            ].join("\n"),
        );
    }

    private next({ change }: Pick<Step, "change">): Config {
        switch (change) {
            case "job":
                return { membershipTimeout: this.config["membershipTimeout"] === 900 ? 901 : 900 };
            case "primary":
                this.primary = (this.primary + 1) % ZONES.length;
                return { primary: `${this.cluster}-${ZONES[this.primary]!}-0` };
            case "members":
                return { replicas: this.config["replicas"] === 3 ? 5 : 3 };
            case "image": {
                const { image, upgrade } = this.subject;
                const other = upgrade?.image ?? `${image}-r1`;
                return { image: this.config["image"] === image ? other : image };
            }
            case "restart": {
                const { cpu, memory } = this.config["resources"] as Record<string, string>;
                return { resources: { cpu: cpu === "100m" ? "101m" : "100m", memory } };
            }
        }
    }

    /** Runs the update, with the fault in its middle. The update may succeed or fail. */
    private async disturbed({ change, fault, zone, moment }: Step): Promise<void> {
        const pause = CHANGES[change] * moment * 1000;
        if (fault === "cli") {
            const end = Date.now() + pause;
            await this.stack.killedUp(this.config, () => Promise.resolve(Date.now() > end));
            return;
        }
        const update = this.stack.up(this.config);
        await sleep(pause);
        // Faults of the other databases affect this one, too: the API server may be down now, or may not have loaded its access rules yet.
        await eventually(`${fault} to strike`, 60, async () => {
            await this.strike(fault, zone);
            return true;
        });
        await update;
    }

    private async strike(fault: Exclude<Step["fault"], "cli">, zone: Step["zone"]): Promise<void> {
        const member = `${this.cluster}-${zone}-0`;
        const deletePods = ["-n", this.cluster, "delete", "pods", "--ignore-not-found"];
        switch (fault) {
            case "job":
                await kubectl([...deletePods, "--grace-period=0", "--force", "-l", JOBS]);
                break;
            case "pod":
                await kubectl([...deletePods, "--wait=false", `${member}-0`]);
                break;
            case "process":
                await this.namespace.killContainer(member, this.subject.container);
                break;
            case "api":
                await signalControlPlane("kube-apiserver", "KILL");
                break;
            case "zone":
                await withoutPower([zone], () => sleep(5000));
                break;
            case "outage":
                await withoutPower(ZONES, () => sleep(5000));
                break;
            case "disk":
                await withoutPower(
                    ZONES.filter((other) => other !== zone),
                    async () => {
                        await this.namespace.loseDisk(member);
                        // Long enough for another cluster to form, if the member would form one.
                        await sleep(10_000);
                    },
                );
        }
    }

    /** Condition 1: runs updates until there is nothing to do. Resolves to their number. */
    private async converge(): Promise<number> {
        let options: string[] = [];
        for (let attempt = 1; ; attempt++) {
            // Members that are down recover by themselves. Until then, no update may restart another member.
            await this.namespace.settled();
            const { exitCode, output } = await this.stack.up(this.config, ...options);
            if (exitCode === 0 && /Resources:\s+\d+ unchanged/.test(output)) {
                return attempt;
            }
            // A killed update has changed a member without storing that, and its change was taken back. The refusal asks for a refresh.
            options = output.includes("has another pod than Pulumi's state says")
                ? ["--refresh"]
                : [];
            if (attempt === MOST_UPDATES) {
                throw new Error(
                    `1: after ${attempt} updates there is still something to do\n${output}`,
                );
            }
        }
    }

    /** Waits until conditions 2 to 5 hold. The faults of the other databases may delay that. */
    private check(): Promise<void> {
        return eventually("conditions 2 to 5 to hold", 240, async () => {
            await this.hold();
            return true;
        });
    }

    private async hold(): Promise<void> {
        const members = this.config["replicas"] as number;
        await this.namespace.ready(members);
        const { metadata } = await this.namespace.get<{
            metadata: { annotations: Record<string, string> };
        }>("endpointslice", `${this.cluster}-write`);
        const pods = await this.namespace.members();
        const known = metadata.annotations["quorum.dev/members"]!.split(",").sort().join();
        expect(2, known, [...pods.keys()].sort().join());
        const identity = metadata.annotations["quorum.dev/cluster-id"]!;
        expect(3, identity, this.identity || identity);
        this.identity = identity;
        const claims = await this.namespace.uids("persistentvolumeclaims");
        for (const [name, uid] of claims) {
            expect(4, uid, this.claims.get(name) ?? uid);
        }
        this.claims = claims;
        for (const [name, pod] of pods) {
            const { lost, doubled } = await compare(
                this.client,
                pod.status.podIP!,
                this.acknowledged,
            );
            expect(
                5,
                `${name} lacks ${lost.join()}, twice ${doubled.join()}`,
                `${name} lacks , twice `,
            );
        }
    }
}

/** Two rounds of Patroni's loop. */
const NOTICE_SECONDS = 6;
/** A run takes up to three minutes. */
const SLOW_SECONDS = 300;
const JOBS = "app.kubernetes.io/component=membership";
/**
 * Limit for the updates after a fault. Two are enough, one that continues and one without a change, unless one asks for a refresh, or
 * faults of other databases disturb them.
 */
const MOST_UPDATES = 6;

function expect(row: number, found: string, wanted: string): void {
    if (found !== wanted) {
        throw new Error(`${row}: ${found}, and not ${wanted}`);
    }
}

async function withoutPower(zones: readonly string[], action: () => Promise<void>): Promise<void> {
    for (const zone of zones) await zoneDown(zone);
    try {
        await action();
    } finally {
        for (const zone of zones) await zoneUp(zone);
    }
}
