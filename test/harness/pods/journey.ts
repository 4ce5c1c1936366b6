// A journey: one cluster on real pods, one client that writes all the time, and many steps. After each step every member must have every
// acknowledged write, exactly once.
//
// A step relies on no earlier one, so `vitest -t` can run it alone. After a failed step the cluster is formed again.
import { afterAll, beforeAll, describe, expect, test, type TestContext } from "vitest";
import { IS_LONG } from "../depth.js";
import { missingRows } from "./missing-rows.js";
import { SANDBOX, type Place } from "./place.js";
import { unless } from "./skipped.js";
import type { Config } from "./stack.js";
import type { Subject } from "./subject.js";
import { Trial } from "./trial.js";
import {
    differenceOf,
    type CountingClient,
    type Hosts,
    type Report,
    type Writer,
} from "./workload.js";
import { describeWrites, writesOf, type Lap } from "./writes.js";

/** One promise. It gets a cluster whose members are ready, and leaves one. */
export interface Step<S extends Subject = Subject> {
    readonly title: string;
    /** How many members the cluster has when the step begins. Default: 3. */
    readonly members?: (subject: S) => number;
    /** The reason why the step cannot run with this engine or in this place. */
    readonly unless?: (subject: S, place: Place) => string | undefined;
    /** Whether `make test` runs it too. Default: false. */
    readonly isShort?: true;
    /** Whether no primary stops in it. The writer then leaves the processors to the step. Default: false. */
    readonly isCalm?: true;
    readonly run: (journey: Journey<S>, context: TestContext) => Promise<unknown>;
}

/** What a cluster has beside its members. */
export interface Features {
    readonly config: Config;
    readonly images: readonly string[];
    /** Sets up what they need outside of the stack. Called each time before the cluster is formed. */
    readonly prepare?: () => Promise<void>;
    /** Creates the cluster. Default: an update. */
    readonly create?: (trial: Trial) => Promise<void>;
}

export interface Route<S extends Subject> {
    readonly steps: readonly Step<S>[];
    readonly features?: Features;
    /** Default: the sandbox. */
    readonly place?: Place;
}

/** With the default time limit, a job that is stuck would delay the report of its step by half an hour. */
const DEFAULTS: Config = { replicas: 3, membershipTimeout: 420 };

const NO_FEATURES: Features = { config: {}, images: [] };

/** The cluster of a journey, with its writer. */
export class Journey<S extends Subject = Subject> extends Trial {
    /** Logs in as the application, with the password that it had when the writer started. */
    public client!: CountingClient;
    /** The addresses of the Services. Without a leader, clients write and read through the same one. */
    public hosts!: Hosts;
    /** The ids of all writes that were acknowledged until the last {@link check}. */
    public acknowledged: number[] = [];
    /** The numbers of members that the cluster has had, the present one last. */
    public sizes: number[] = [];
    private writer: Writer | undefined;
    private laps: Lap[] = [];
    private isFormed = false;

    public constructor(
        public readonly subject: S,
        place: Place,
        private readonly features: Features,
    ) {
        const { cluster, container, engine, image, config } = subject;
        super(
            {
                cluster,
                container,
                images: [engine, ...features.images],
                config: { ...DEFAULTS, engine, image, ...config, ...features.config },
            },
            place,
        );
    }

    /** The application's password. */
    public password(): Promise<string> {
        return this.namespace.secret(`${this.name}-credentials`, "app-password");
    }

    /** The current leader. For an engine without one, any member. */
    public async leader(): Promise<string> {
        return (await this.subject.leader?.(this.namespace)) ?? this.member("a");
    }

    /** The members that do not lead, sorted. */
    public async followers(): Promise<string[]> {
        const leader = await this.leader();
        return [...(await this.namespace.members()).keys()]
            .filter((each) => each !== leader)
            .sort();
    }

    /** Waits until all planned members are ready. */
    public ready(seconds = 300): Promise<void> {
        return this.namespace.ready(this.config["replicas"] as number, seconds);
    }

    /** Adds or retires members. */
    public async scale(replicas: number): Promise<void> {
        const present = this.config["replicas"] as number;
        if (replicas === present) return;
        for (const change of replicas < present ? this.place.fewer(replicas) : [{ replicas }]) {
            await this.up(change);
        }
        this.sizes.push(replicas);
        await this.ready();
    }

    /**
     * Waits for the next acknowledged write, and checks that every member has every acknowledged write exactly once. Resolves to what the
     * writer has seen since the previous check. Each step ends with a check.
     */
    public async check(): Promise<Report> {
        const lap = this.note(await this.writer!.lap());
        const found = await Promise.all(
            [...(await this.namespace.members())].map(([name, pod]) =>
                missingRows(name, 30, async () =>
                    differenceOf(await this.client.ids(pod.status.podIP!), this.acknowledged),
                ),
            ),
        );
        lap.lost = found.flatMap((each) => each.lost).length;
        lap.doubled = found.flatMap((each) => each.doubled).length;
        expect({ lost: lap.lost, doubled: lap.doubled }).toEqual({ lost: 0, doubled: 0 });
        return lap;
    }

    /** Waits for the next acknowledged write. Unlike {@link check} it asks no member, so some may be down. */
    public async acceptsWrites(): Promise<Report> {
        return this.note(await this.writer!.lap());
    }

    /** Stops the writer for `work`, which may replace the Services or the password. Then connects as a restarted application does. */
    public async withoutWriter(work: () => Promise<unknown>): Promise<void> {
        this.note(await this.writer!.stop());
        this.writer = undefined;
        await work();
        await this.connect();
        this.writer = await this.client.start(this.hosts);
    }

    /** For a step that leaves no usable cluster. It is not checked at its end, and the next step gets a new cluster. */
    public async giveUp(): Promise<void> {
        this.isFormed = false;
        await this.writer?.stop().catch(() => undefined);
        this.writer = undefined;
    }

    /** Runs a step with all that it needs before and after. */
    public async take(step: Step<S>, context: TestContext): Promise<void> {
        try {
            if (!this.isFormed) await this.form();
            this.writer!.calm?.(true);
            await this.scale(step.members?.(this.subject) ?? 3);
            this.writer!.calm?.(step.isCalm === true);
            await step.run(this, context);
            if (!this.writer) return;
            await this.ready();
            await this.check();
        } catch (error) {
            // A skipped step has changed nothing.
            if (context.task.meta.reason === undefined) await this.giveUp();
            throw error;
        } finally {
            const laps = this.laps.splice(0);
            if (laps.length > 0) {
                context.task.meta.writes = writesOf(laps, this.subject.simulator === true);
                const failures = [...new Set(laps.flatMap((lap) => lap.failures))].slice(0, 3);
                console.log([describeWrites(context.task.meta.writes), ...failures].join("\n  "));
            }
        }
    }

    public override async close(): Promise<void> {
        await this.giveUp();
        await super.close();
    }

    private note(report: Report): Lap {
        // One by one, because a long run has more ids than a function can take as arguments.
        for (const id of report.ids) this.acknowledged.push(id);
        this.laps.push({ ...report, lost: 0, doubled: 0 });
        return this.laps.at(-1)!;
    }

    private async form(): Promise<void> {
        if (this.sizes.length > 0) await this.reopen();
        [this.sizes, this.acknowledged] = [[3], []];
        await this.features.prepare?.();
        await (this.features.create?.(this) ?? this.up());
        await this.connect();
        await this.client.prepare(this.hosts.write);
        this.writer = await this.client.start(this.hosts);
        this.isFormed = true;
    }

    private async connect(): Promise<void> {
        const { name, namespace, subject } = this;
        await this.place.reached?.(this.stack);
        await this.ready();
        this.client = await this.place.clientOf(subject, await this.password());
        this.hosts = {
            write: await namespace.serviceIp(name),
            read: await namespace.serviceIp(subject.leader ? `${name}-read` : name),
        };
    }
}

/** Registers the steps as tests. */
export function journey<S extends Subject>(subject: S, route: Route<S>): void {
    const { steps, features = NO_FEATURES, place = SANDBOX } = route;
    describe(subject.title, unless(subject.lack), () => {
        const cluster = new Journey(subject, place, features);
        beforeAll(() => cluster.open());
        afterAll(() => cluster.close());
        for (const step of steps.filter(({ isShort }) => IS_LONG || isShort)) {
            const { skip = false, meta } = unless(step.unless?.(subject, place));
            test(step.title, { skip, meta: { ...meta, isStep: true } }, (context) =>
                cluster.take(step, context),
            );
        }
    });
}
