// MongoDB's jobs and agent in a test's pod, with an imitated replica set.
import { execaSync } from "execa";
import { agentVerbs } from "../../../../components/engines/mongodb/pod/agent/verbs.js";
import { membershipVerbs } from "../../../../components/engines/mongodb/pod/jobs/membership.js";
import { upgradeCheckVerbs } from "../../../../components/engines/mongodb/pod/jobs/upgrades.js";
import type { PlannedSet } from "../../../../components/engines/mongodb/pod/plans.js";
import { ReplicaSet } from "../../../../components/engines/mongodb/pod/replica-set.js";
import { markersIn } from "../../../../components/pod/agent/markers.js";
import { runMembership } from "../../../../components/pod/jobs/procedure.js";
import { runUpgradeCheck } from "../../../../components/pod/jobs/upgrade-check.js";
import type { MembershipPlan } from "../../../../components/pod/plans.js";
import type { Tools } from "../../../../components/pod/pod.js";
import type { RecordValues } from "../../pod/api.js";
import { A, B, C, type Ending, membershipPlan, Scene } from "../../pod/scene.js";
import { ImitatedSet, SET_ID, zoneOf } from "./imitation.js";

export const THREE = [A, B, C];
export const PASSWORD = "the-password-of-quorum";

export class MongoScene extends Scene {
    public readonly set: ImitatedSet;
    /** The commands that were run in the database's container. Only `rm` and `mkdir` have an effect. */
    public readonly commands: string[];
    /** The programs that fail in that container. */
    public readonly failing: string[];

    /** A formed cluster of these members. */
    public constructor(
        members: readonly string[] = THREE,
        record: RecordValues = {},
        votes?: number[],
    ) {
        const [commands, failing]: [string[], string[]] = [[], ["numactl"]];
        const run = ([program = "", ...args]: readonly string[]) => {
            commands.push([program, ...args].join(" "));
            if (failing.includes(program))
                return Promise.reject(new Error(`${program} has failed`));
            if (["rm", "mkdir"].includes(program)) execaSync(program, args);
            return Promise.resolve(
                program === "mongod" ? "db version v8.0.23\nBuild Info: {}" : "",
            );
        };
        const tools = () => Promise.resolve({ run } as unknown as Tools);
        super({ clusterId: SET_ID, members, ...record }, { tools });
        [this.commands, this.failing] = [commands, failing];
        this.set = new ImitatedSet(this.clock, members, votes);
        this.mount("credentials", {
            keyfile: "keyfile",
            "admin-password": PASSWORD,
            "app-password": "the-password-of-app",
        });
        this.mount("certificates", {
            "ca.crt": "ca\n",
            "node.crt": "certificate\n",
            "node.key": "key\n",
        });
        this.api.before = ({ method, kind, name }) => {
            if (method === "DELETE" && kind === "pods") this.set.states[name.slice(0, -2)] = "DOWN";
            return undefined;
        };
    }

    /** The deletions in Kubernetes, as `KIND/NAME`. */
    public get deleted(): string[] {
        return this.api.requests.flatMap((request) => /^DELETE (.*)/.exec(request)?.[1] ?? []);
    }

    private get replicaSet(): ReplicaSet {
        return new ReplicaSet(this.pod, this.set.send);
    }

    /** Runs the membership job. By default it plans three members, and all planned members vote. */
    public membership(
        changes: Partial<MembershipPlan<PlannedSet>> = {},
        outsideDomain?: string,
    ): Promise<Ending> {
        const members = (changes.members ?? THREE).map((name) => ({
            name,
            zone: zoneOf(name),
            votes: 1 as const,
        }));
        const job = this.job(
            membershipPlan<PlannedSet>({ members, outsideDomain }, { timeout: 60, ...changes }),
        );
        return this.ending(runMembership(job, membershipVerbs(job, this.replicaSet)));
    }

    /** Runs the check before a restart with 8.0. */
    public upgradeCheck(mayBeAway: readonly string[] = []): Promise<Ending> {
        const job = this.job({
            timeout: 300,
            mayBeAway,
            own: { series: "8.0", sources: ["8.0", "7.0"] },
        });
        return this.ending(runUpgradeCheck(job, upgradeCheckVerbs(job, this.replicaSet)));
    }

    /** A new process of a member's agent. */
    public agent(name: string) {
        const member = this.member(name, {}, { zone: zoneOf(name) });
        const server = { member, set: this.replicaSet, files: markersIn(this.folder("private")) };
        return { ...server, verbs: agentVerbs(server) };
    }
}
