// A pod for tests: the real code of pods, with an imitated API server and clock, and with its mounts in a temporary folder.
import { mkdirSync, mkdtempSync, realpathSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import path from "node:path";
import { onTestFinished } from "vitest";
import { Member } from "../../../components/pod/agent/member.js";
import { Job } from "../../../components/pod/jobs/job.js";
import { redacted } from "../../../components/pod/log.js";
import { PATHS, type Paths } from "../../../components/pod/paths.js";
import type {
    AgentPlan,
    ClusterNames,
    MembershipPlan,
    Update,
} from "../../../components/pod/plans.js";
import { Pod, type Surroundings } from "../../../components/pod/pod.js";
import { failureLine } from "../../../components/pod/process.js";
import { type RecordValues, TestApi } from "./api.js";
import { TestClock } from "./clock.js";

export const ORDERS: ClusterNames = {
    name: "orders",
    namespace: "shop",
    clusterDomain: "cluster.local",
    memberDomain: "shop.svc.cluster.local",
    database: "app",
};

export const [A, B, C] = ["orders-a-0", "orders-b-0", "orders-c-0"] as const;

/** The plan of a membership job for three members, of which the first one leads. */
export const membershipPlan = <Own>(
    own: Own,
    changes: Partial<MembershipPlan<Own>> = {},
): MembershipPlan<Own> => ({
    members: [A, B, C],
    planned: changes.members ?? [A, B, C],
    forms: A,
    primary: A,
    timeout: 300,
    adopt: false,
    deletesClaims: false,
    finalize: "",
    mayLeave: [],
    givenUp: [],
    forgotten: [],
    own,
    ...changes,
});

export interface Ending {
    readonly hasSucceeded: boolean;
    /** The whole log, with the last line that the process would print after a failure. */
    readonly output: string;
}

/** It must be made inside a test, which removes its files. */
export class Scene {
    public readonly api = new TestApi();
    public readonly clock = new TestClock();
    public readonly lines: string[] = [];
    public readonly root = realpathSync(mkdtempSync(path.join(tmpdir(), "quorum-pod-")));
    public readonly pod: Pod;

    public constructor(record: RecordValues = {}, surroundings: Partial<Surroundings> = {}) {
        onTestFinished(() => rmSync(this.root, { recursive: true, force: true }));
        this.api.setRecord(record);
        const paths = Object.keys(PATHS).map((name) => [name, this.folder(name)]);
        this.pod = new Pod({
            cluster: ORDERS,
            paths: Object.fromEntries(paths) as Paths,
            clock: this.clock,
            log: (line) => this.lines.push(redacted(line)),
            local: this.api.transport,
            tools: () => Promise.reject(new Error("this pod has no container with tools")),
            ...surroundings,
        });
    }

    public get output(): string {
        return this.lines.join("\n");
    }

    /** Creates a folder below the scene's own, and returns its path. */
    public folder(name: string): string {
        mkdirSync(path.join(this.root, name), { recursive: true });
        return path.join(this.root, name);
    }

    /** Writes files into a mount. */
    public mount(name: keyof Paths | "disk", files: Readonly<Record<string, string>>): this {
        for (const [file, text] of Object.entries(files)) {
            const folder = this.folder(path.join(name, path.dirname(file)));
            writeFileSync(path.join(folder, path.basename(file)), text);
        }
        return this;
    }

    public job<Plan extends { readonly timeout: number }>(plan: Plan, update?: Update): Job<Plan> {
        return new Job(this.pod, plan, update);
    }

    /** A member whose StatefulSet and claim exist. Its disk is the folder `disk`. */
    public member<Own>(name: string, own: Own, plan: Partial<AgentPlan<Own>> = {}): Member<Own> {
        this.api.put("statefulsets", name, { spec: { replicas: 1 } });
        this.api.put("persistentvolumeclaims", name, { metadata: { uid: `volume-of-${name}` } });
        const usual = { role: "member", zone: "a", disk: this.folder("disk"), graceSeconds: 300 };
        return new Member(this.pod, { member: name, ...usual, own, ...plan }, "10.0.0.1");
    }

    /** Waits for the end of a job's work. */
    public async ending(work: Promise<unknown>): Promise<Ending> {
        const hasSucceeded = await work.then(
            () => true,
            (error: unknown) => {
                this.pod.log(failureLine(error));
                return false;
            },
        );
        return { hasSucceeded, output: this.output };
    }
}
