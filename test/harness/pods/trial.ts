// The database cluster of a test: its stack, its namespace, and the configuration that was last applied.
import { afterAll, beforeAll, expect } from "vitest";
import { ADMIN_CLIENT, type Namespace } from "./kubernetes.js";
import { memberOf, onlyInSandbox, usedPlace, type PlacedCluster } from "./place.js";
import { testUnless } from "./skipped.js";
import { succeeded, type Config, type Result, type Stack } from "./stack.js";

/** The cluster of a trial. */
export interface TrialSubject extends PlacedCluster {
    /** The database's container. */
    readonly container: string;
    readonly config: Config;
}

/** A cluster, with the configuration that was last applied. */
export class Trial {
    /** Name of the cluster and of its namespace. */
    public readonly name: string;
    public readonly namespace: Namespace;
    /** The configuration that was last applied. */
    public config: Config;
    public stack!: Stack;
    private readonly first: Config;

    public constructor(
        private readonly wanted: TrialSubject,
        public readonly place = usedPlace(),
    ) {
        this.name = place.cluster ?? wanted.cluster;
        this.namespace = place.namespaceOf(this.name);
        this.first = { name: this.name, zones: place.zones, ...wanted.config, ...place.config };
        this.config = this.first;
    }

    private get placed(): PlacedCluster {
        return { cluster: this.name, images: this.wanted.images };
    }

    public async open(): Promise<void> {
        this.stack = await this.place.open(this.placed);
    }

    public async close(): Promise<void> {
        await this.place.leave(this.stack, this.placed);
    }

    /** Removes the cluster, and begins again with the first configuration. */
    public async reopen(): Promise<void> {
        await this.place.leave(this.stack, this.placed);
        this.config = this.first;
        await this.open();
    }

    /** The whole configuration after a change. */
    private changed(change: Config): Config {
        const all = { ...this.config, ...change };
        return { ...all, ...this.place.configFor?.(all["replicas"] as number) };
    }

    /** Name of the member with this zone and index in the sandbox. */
    public member(zone: string, index = 0): string {
        return memberOf(this.place, this.name, zone, index);
    }

    /** Runs `work` while a member is down, as after a power failure of its zone. */
    public async without(member: string, work: () => Promise<void>): Promise<void> {
        const power = this.place.power!;
        await power.off(this.namespace, member);
        await power.isNoticed(this.namespace, member);
        await work();
        await power.on(this.namespace, member);
    }

    /** An update that must succeed. Later updates keep its change. */
    public async up(change: Config = {}, ...options: string[]): Promise<Result> {
        this.config = { ...this.config, ...change };
        const result = await this.stack.up(this.changed({}), ...options);
        succeeded(result);
        return result;
    }

    /** Previews a change. */
    public async preview(change: Config, ...options: string[]): Promise<Result> {
        return this.stack.preview(this.changed(change), ...options);
    }

    /** Starts `quorum rehearse` for a change. */
    public rehearse(change: Config, ...options: string[]) {
        return this.stack.rehearse(this.changed(change), ...options);
    }

    /** Exports the stack's state. Resolves to a function that imports it again. */
    public async saveState(): Promise<() => Promise<void>> {
        const state = await this.stack.state();
        return () => this.stack.replaceState(state);
    }

    /** Destroys the stack. Its data is kept as configured. */
    public async destroy(): Promise<Result> {
        return this.stack.destroy();
    }

    /** The outputs of the last update, with secrets in plain text. */
    public async outputs(): Promise<Record<string, unknown>> {
        return this.stack.outputs();
    }

    /** An update that may succeed or fail. Later updates do not keep its change. */
    public async attempt(change: Config): Promise<Result> {
        return this.stack.up(this.changed(change));
    }

    /** Starts an update, and kills its CLI when `isSo` resolves to true. The jobs that it has started continue. */
    public async killed(change: Config, isSo: () => Promise<boolean>): Promise<void> {
        await this.stack.killedUp(this.changed(change), isSo);
    }

    /** An update that must be refused with these words, and must leave all members, pods and claims unchanged. */
    public async refused(change: Config, words: string | RegExp): Promise<void> {
        const before = await this.everything();
        const result = await this.attempt(change);
        expect(result.exitCode).not.toBe(0);
        expect(result.output).toMatch(words);
        expect(await this.everything()).toEqual(before);
    }

    /** Reverts a refused update by applying the previous configuration. This needs no `allowChanges`. */
    public async takeBack(): Promise<void> {
        await this.up();
    }

    /**
     * Deletes the stack and all objects, but not the data on the disks. Then creates a cluster on the same disks. This must be refused with
     * these words, because the configuration does not adopt the data.
     */
    public async refusesOldDisks(words: string | RegExp): Promise<void> {
        succeeded(await this.stack.destroy());
        await this.namespace.removeObjects();
        const result = await this.attempt({ membershipTimeout: 60 });
        expect(result.exitCode).not.toBe(0);
        expect(result.output).toMatch(words);
    }

    /** The members, claims and pods, which a refusal must not change. */
    public async everything(): Promise<readonly string[]> {
        const pods = [...(await this.namespace.members())];
        return [
            ...(await this.namespace.names("statefulsets")),
            ...(await this.namespace.names("persistentvolumeclaims")),
            ...pods.map(([name, pod]) => `${name} ${pod.metadata.uid}`).sort(),
        ];
    }

    /** Runs a command in the database container of a member. */
    public async inside(member: string, ...command: string[]): Promise<string> {
        return this.namespace.inside(member, this.wanted.container, ...command);
    }

    /** Runs the engine's client on a member, as the administrator. */
    public async admin(member: string, ...args: string[]): Promise<string> {
        return this.inside(member, ...ADMIN_CLIENT, ...args);
    }

    /** The log of the latest membership job. */
    public async jobLog(): Promise<string> {
        return this.logOf((await this.jobPods()).at(-1)!);
    }

    /** The pods of all membership jobs, the newest last. */
    public async jobPods(): Promise<string[]> {
        const pods = await this.namespace.kubectl(
            ...["get", "pods", "-l", MEMBERSHIP],
            ...["--sort-by=.metadata.creationTimestamp", "-o", "name"],
        );
        return pods.trim().split("\n");
    }

    /** The log of a pod, by the name that {@link jobPods} gives it. */
    public async logOf(pod: string): Promise<string> {
        return this.namespace.kubectl("logs", pod);
    }

    /** Kills the membership job that runs now, as the failure of a node would. */
    public async killJob(): Promise<void> {
        await this.namespace.kubectl(
            ...["delete", "pods", "-l", MEMBERSHIP],
            ...["--field-selector=status.phase=Running", "--grace-period=0", "--force"],
        );
    }
}

const MEMBERSHIP = "app.kubernetes.io/component=membership";

/** Opens a trial before the tests of a file, and closes it after them. */
export function openTrial(subject: TrialSubject): Trial {
    const trial = new Trial(subject);
    beforeAll(() => trial.open());
    afterAll(() => trial.close());
    return trial;
}

/** Registers the test of {@link Trial.refusesOldDisks}. It removes the cluster, so it must be the last test of a file. */
export const refusesOldDisks = (trial: Trial, words: string): void =>
    testUnless(onlyInSandbox("the disks are deleted with their claims"))(
        "a new cluster refuses the disks of another one",
        () => trial.refusesOldDisks(words),
    );

/** Asserts that a log contains these words, in this order. */
export function inOrder(log: string, words: readonly string[]): void {
    const places = words.map((each) => log.indexOf(each));
    expect(places, log).not.toContain(-1);
    expect(places, log).toEqual([...places].sort((a, b) => a - b));
}
