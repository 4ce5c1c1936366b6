// The pods of one archive, with the real backup program in them: the receiver, and the pods that take base backups.
import { takeBase } from "../../../components/pod/backup/base.js";
import type { DatabaseContext } from "../../../components/pod/backup/context.js";
import { baseRoles } from "../../../components/pod/backup/program.js";
import { Receiver } from "../../../components/pod/backup/receiver.js";
import { alarmsOf, readStatus, type Status } from "../../../components/pod/backup/status.js";
import { backupNames, type Task, urlOf } from "../../../components/pod/backup/task.js";
import { DAY, MINUTE, type Time, timeOn } from "../../../components/pod/backup/time.js";
import type { Request } from "../../../components/pod/kubernetes.js";
import { PATHS } from "../../../components/pod/paths.js";
import { Pod } from "../../../components/pod/pod.js";
import type { Runner } from "../../../components/pod/runner.js";
import { TestApi } from "../../unit/pod/api.js";
import type { History } from "../driver/history.js";
import { MEMBERS, Members } from "./database.js";
import { Process } from "./process.js";
import { Bucket, Disk } from "./store.js";

/** The recovery window. Minutes stand for days, so that objects expire within a history. */
export const KEPT = 3 * MINUTE;

const GRACE_SECONDS = 30;

const CLUSTER = {
    ...{ name: "orders", namespace: "shop", clusterDomain: "cluster.local", database: "app" },
    ...{ memberDomain: "shop.svc.cluster.local", engine: "imitation", version: "1", settings: {} },
};
const PERIODS = { base: 86_400, verification: 604_800 };
const TASK: Task = {
    cluster: CLUSTER,
    backup: { store: { bucket: "backups" }, keepDays: KEPT / DAY, periods: PERIODS },
};
export const ORIGIN = {
    from: "archive",
    store: TASK.backup!.store,
    archive: "orders/uid",
} as const;
const NAMES = backupNames(CLUSTER.name);
const SCALE = `${NAMES.extraBase}/scale`;

export class World {
    public readonly members: Members;
    public readonly bucket: Bucket;
    public receiver!: Process;
    /** The pod that takes a base backup out of turn. */
    public extraBase: Process | undefined;
    /** The chance that a process is killed during a request. */
    public mortality = 0;
    public isSpoolFull = false;
    public isApiAway = false;
    /** Runs after the receiver has written its status. */
    public onStatus: () => unknown = () => undefined;
    /** While this is set, new processes are those of a release with format 1. */
    public releaseBucket: Bucket | undefined;
    private readonly buckets = new Map<Process, Bucket | undefined>();
    private oldReceiver: Process | undefined;
    private readonly api = new TestApi();

    public constructor(
        public readonly history: History,
        isOfFormat1 = false,
    ) {
        this.members = new Members(history);
        this.bucket = new Bucket(history);
        if (isOfFormat1) this.releaseBucket = new Bucket(history, this.bucket);
        const specification = JSON.stringify({ layout: "multi-zone", names: {} });
        this.api.setRecord({ members: MEMBERS });
        this.api.put("configmaps", "orders-reached", {
            data: { "specification.json": specification },
        });
        this.api.put("configmaps", NAMES.status, { data: {} });
        this.api.put("deployments", SCALE);
        void this.keepReceiving();
    }

    public get now(): Time {
        return timeOn(this.history.clock);
    }

    public get status(): Status {
        return readStatus(
            this.api.get("configmaps", NAMES.status)!["data"] as Record<string, string>,
        );
    }

    public get alarms(): string[] {
        return alarmsOf(this.status, { cluster: CLUSTER, periods: PERIODS, now: this.now });
    }

    /** Runs a job to its end, and resolves to whether it has succeeded. */
    public run(name: string, work: (context: DatabaseContext) => Promise<unknown>) {
        const process = this.start(name);
        return process.run(() => work(this.contextOf(process)));
    }

    /** A new receiver starts, and the old one runs on for so many seconds. It is cut off from the API server meanwhile. */
    public async replaceReceiver(seconds: number): Promise<void> {
        if (this.oldReceiver) return;
        const old = (this.oldReceiver = this.receiver);
        old.name = "old receiver";
        void this.keepReceiving();
        await this.history.clock.sleep(seconds);
        old.isStopping = true;
        await this.history.clock.sleep(GRACE_SECONDS);
        old.kill("at the end of its grace period");
        this.oldReceiver = undefined;
    }

    /** Each process begins with an empty disk. */
    public contextOf(process: Process): DatabaseContext {
        const { clock, log } = process;
        const files = new Disk(() => this.isSpoolFull && process === this.receiver);
        const local = (request: Request) =>
            process.request(`${request.method} ${request.name}`, 0.05, () =>
                this.answer(process, request),
            );
        const bucket = this.buckets.get(process) ?? this.bucket;
        const tools = () => Promise.reject(new TypeError("the model has no tools"));
        return {
            pod: new Pod({ cluster: CLUSTER, paths: PATHS, clock, log, local, tools }),
            task: TASK,
            recordId: "uid",
            now: () => timeOn(clock),
            storeAt: (store, folder) => bucket.storeFor(process, files, urlOf(store, folder)),
            files,
            folder: "/work",
            runner: { isLost: false } as unknown as Runner,
            database: this.members.databaseFor(process, files),
        };
    }

    private start(name: string): Process {
        const process = new Process(this.history, name, () => this.mortality);
        this.buckets.set(process, this.releaseBucket);
        return process;
    }

    private answer(process: Process, request: Request) {
        if (this.isApiAway || process === this.oldReceiver)
            throw new Error("the API server does not answer");
        const response = this.api.answer(request);
        const { spec, data } = (request.patch ?? {}) as {
            spec?: { replicas: number };
            data?: object;
        };
        if (data && "receiver" in data) this.onStatus();
        if (spec?.replicas === 1 && !this.extraBase) void this.keepTakingBases();
        if (spec?.replicas === 0) {
            this.extraBase?.kill("by the receiver");
            this.extraBase = undefined;
        }
        return response;
    }

    private async keepReceiving(): Promise<void> {
        for (let isWanted = true; isWanted;) {
            const process = (this.receiver = this.start("receiver"));
            await process.run(() =>
                new Receiver(this.contextOf(process)).run(() => process.isStopping),
            );
            await this.pause();
            isWanted = this.receiver === process;
        }
    }

    /** Kubernetes restarts the container until its Deployment has no replica. */
    private async keepTakingBases(): Promise<void> {
        const role = baseRoles((context) => takeBase(context as DatabaseContext))["extra-base"]!;
        for (let isWanted = true; isWanted;) {
            const process = (this.extraBase = this.start("extra base"));
            await process.run(() =>
                this.pause().then(() => role(this.contextOf(process), () => false)),
            );
            isWanted = this.extraBase === process;
        }
    }

    /** The time that a container takes to start. */
    private pause(): Promise<void> {
        return this.history.clock.sleep(1 + 9 * this.history.random.next());
    }
}
