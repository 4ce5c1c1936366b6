// Runs the containers of a cluster's jobs and members from their plans, with the images, the mounts and the environment of their pods.
import { KINE_ACCOUNT } from "../../../components/addons/kine-pod.js";

import {
    jobContainers,
    type JobName,
    memberContainers,
} from "../../../components/engines/containers.js";
import type { ContainerPlan, JobPart } from "../../../components/engines/engine.js";
import { clusterEnvironment } from "../../../components/engines/shared.js";
import { objectNames } from "../../../components/plan/names.js";
import { PATHS } from "../../../components/pod/paths.js";
import { PLAN_FILE, type UpgradeCheckPlan } from "../../../components/pod/plans.js";
import { annotationsOf } from "../../../components/pod/record.js";
import { recipeFor } from "../../../sandbox/images/index.js";
import { node } from "../../../sandbox/images/node.js";
import type { ImageRecipe } from "../../../sandbox/images/recipe.js";
import type { Container, Ending } from "./container.js";
import type { LocalCluster } from "./pods.js";

/** Path in the container -> folder of this machine. */
type Mounts = Readonly<Record<string, string>>;

/** The time limit of a job's waits, in seconds. */
const TIMEOUT = 30;

export const KINE_PASSWORD = "of-kine-Aa1";

export class Scripts {
    public readonly facts;
    public readonly mounts: Mounts;

    public constructor(private readonly cluster: LocalCluster) {
        const { bench, engine, spec } = cluster;
        this.facts = cluster.facts;
        const passwords = engine.credentials.map(({ key }): [string, string] => [
            key,
            cluster.password(key.replace("-password", "")),
        ]);
        this.mounts = {
            ...cluster.files,
            [PATHS.certificates]: cluster.certificates,
            [PATHS.credentials]: bench.newFolder(Object.fromEntries(passwords)),
            [PATHS.kinePassword]: bench.newFolder({
                password: KINE_PASSWORD,
                endpoint: engine.kine?.endpoint(this.facts, KINE_PASSWORD) ?? "",
            }),
        };
        const { name } = this.facts.first;
        bench.api.put(`${spec.namespace}/endpointslices/${objectNames(spec).record}`, {
            metadata: {
                resourceVersion: "1",
                annotations: annotationsOf({
                    clusterId: "1",
                    primary: name,
                    first: name,
                    ...(engine.leaderless && { members: [name] }),
                }),
            },
        });
    }

    /** Starts a container: in the image of Node.js if it has a program, and otherwise in the engine's, with the client pod's variables. */
    public async start(
        {
            command,
            env,
            program,
            plan,
            image,
            network,
        }: Pick<ContainerPlan, "command" | "env" | "program" | "plan"> & {
            image?: string | ImageRecipe | undefined;
            network?: string;
        },
        mounts: Mounts = {},
    ): Promise<Container> {
        const { bench, engine, address } = this.cluster;
        const api = await bench.apiAccess();
        return bench.start({
            image: program ? node : typeof image === "object" ? image : recipeFor(engine.name)!,
            command,
            network,
            mounts: {
                ...this.mounts,
                ...api.mounts,
                ...(program && this.cluster.programMounts(program)),
                ...(plan !== undefined && { [PATHS.plan]: bench.newFolder({ [PLAN_FILE]: plan }) }),
                ...mounts,
            },
            env: {
                ...clusterEnvironment(this.facts),
                ...(!program && engine.client(this.facts).env),
                ...api.env,
                QUORUM_POD_IP: address,
                ...env,
            },
        });
    }

    public async run(...args: Parameters<Scripts["start"]>): Promise<Ending> {
        return (await this.start(...args)).ended;
    }

    /** Starts the containers of a pod, such as those of `memberContainers`. They share their scratch directories, which `mounts` may replace. */
    public startPod(plans: readonly ContainerPlan[], mounts: Mounts = {}): Promise<Container[]> {
        const paths = plans
            .flatMap(({ scratch = {} }) => Object.values(scratch))
            .map((each) => (typeof each === "string" ? each : each.path));
        const scratch = Object.fromEntries(
            [...new Set(paths)].map((path) => [path, this.cluster.bench.newFolder()]),
        );
        return Promise.all(plans.map((plan) => this.start(plan, { ...scratch, ...mounts })));
    }

    /**
     * The pod of the first member, for {@link startPod}: the plans of its server and its agent, and their mounts. Both listen only on the
     * cluster's address, so the agent must reach its server by a socket. `sockets` is the folder of this machine that has MySQL's.
     */
    public member() {
        const { bench, engine, address, disk } = this.cluster;
        const [server, agent] = memberContainers(engine, this.facts, this.facts.first);
        const files = Object.entries(engine.configuration(this.facts)).map(
            ([name, text]): [string, string] => [name, text.replace(/0\.0\.0\.0$/m, address)],
        );
        const sockets = bench.newFolder();
        const mounts = {
            [server!.data!]: disk,
            "/run/mysqld": sockets,
            [PATHS.run]: bench.newFolder(),
            [PATHS.configuration]: bench.newFolder(Object.fromEntries(files)),
        };
        return { server: server!, agent: agent!, mounts, sockets };
    }

    /** Runs a job to its end. `plan` is its plan without the engine's part. */
    public async job(name: JobName, part: JobPart, plan: object = {}): Promise<Ending> {
        const whole = { timeout: TIMEOUT, ...plan };
        const plans = jobContainers(this.cluster.engine, this.facts, name, part, whole);
        const [program, tools] = await this.startPod(plans);
        return program!.ended.finally(tools?.kill);
    }

    /** The check before members are restarted. `own` changes the engine's part of its plan. */
    public upgradeCheck(own: object = {}): Promise<Ending> {
        const part = this.cluster.engine.upgradeCheck(this.facts);
        const plan: Partial<UpgradeCheckPlan> = { mayBeAway: [] };
        const changed = { ...part, own: { ...(part.own as object), ...own } };
        return this.job("upgrade-check", changed, plan);
    }

    /** The job that creates Kine's database. */
    public kineJob(): Promise<Ending> {
        return this.job("kine", this.cluster.engine.kine!.database(this.facts), KINE_ACCOUNT);
    }
}
