// The containers of members and jobs. An engine says what its server and its tools need, and the rest is the same for all engines.

import type { PodFacts } from "../plan/facts";
import type { Member } from "../plan/topology";
import { METRICS_PORT } from "../pod/metrics";
import { PATHS } from "../pod/paths";
import { AGENT_PORT, type AgentPlan } from "../pod/plans";
import {
    type ContainerPlan,
    type Engine,
    type JobPart,
    type Port,
    type ProgramName,
    script,
} from "./engine";
import { clusterEnvironment } from "./shared";

export const AGENT_CONTAINER = "agent";

/** Pods always have this port, so the add-on monitoring restarts none. Only that add-on opens it to others. */
export const METRICS: Port = { ...METRICS_PORT, scope: "peer" };

/**
 * Options of Node.js. Node.js 24 was seen to hang for ever in `process.exit`, waiting for a background compiler (nodejs/node#54918). An
 * agent waits most of the time, so it also has a small young generation, and no threads for the garbage collector.
 */
const NODE_OPTIONS = {
    agent: ["--max-semi-space-size=1", "--single-threaded", "--v8-pool-size=1"],
    others: ["--no-concurrent-recompilation", "--no-concurrent-sparkplug"],
};

/** An agent at rest uses less than 10 mCPU and 50 MiB (docs/architecture.md). */
const AGENT_RESOURCES = { cpu: "10m", memory: "96Mi" };
const JOB_RESOURCES = { cpu: "50m", memory: "128Mi" };

/** The file of a program in its container. */
export const programFile = (program: ProgramName): string => `${PATHS.program}/${program}.js`;

/** A container in `agentImage` that runs a command of a program. */
export const running = (
    facts: Pick<PodFacts, "spec">,
    program: ProgramName,
    ...args: string[]
): Pick<ContainerPlan, "image" | "program" | "command"> => ({
    image: facts.spec.agentImage,
    program,
    command: [
        "node",
        ...NODE_OPTIONS[program === "agent" ? "agent" : "others"],
        programFile(program),
        ...args,
    ],
});

/** The folder in which a program and the database's container exchange requests. */
const SHARED = { requests: PATHS.run };

/** The server first, and then its agent. */
export function memberContainers(engine: Engine, facts: PodFacts, self: Member): ContainerPlan[] {
    const { server, graceSeconds, agent: own } = engine.member(facts, self);
    const { name: member, role, zone } = self;
    const plan: AgentPlan = { member, role, zone, disk: server.data, graceSeconds, own };
    const common = {
        configuration: true,
        certificates: true,
        data: server.data,
        scratch: { ...server.scratch, ...SHARED },
    };
    return [
        {
            ...server,
            ...common,
            name: engine.container,
            command: script("start.sh"),
            preStop: script("ask.sh", "stop"),
            env: { ...clusterEnvironment(facts), QUORUM_MEMBER: member, ...server.env },
            resources: server.resources ?? "spec",
        },
        {
            ...running(facts, "agent", "run"),
            ...common,
            name: AGENT_CONTAINER,
            // So it starts before the server, and is stopped only after the server, which may wait for minutes until its turn.
            isSidecar: true,
            env: clusterEnvironment(facts),
            plan: JSON.stringify(plan),
            ports: [METRICS],
            api: true,
            credentials: true,
            resources: AGENT_RESOURCES,
            liveness: {
                http: { path: "/alive", port: AGENT_PORT },
                periodSeconds: 5,
                timeoutSeconds: 5,
                failureThreshold: 4,
                // An agent that hangs does not end by a signal.
                graceSeconds: 1,
            },
        },
    ];
}

/** The jobs of an engine, by the commands of pod/jobs/main.ts. */
export type JobName =
    | "membership"
    | "upgrade-check"
    | "major-upgrade"
    | "after-upgrade"
    | "rotation"
    | "users"
    | "user-passwords"
    | "result"
    | "kine"
    | "probe";

/** The program first, and then the vendor's tools if the job needs any. `plan` is left out where only the resources matter. */
export function jobContainers(
    engine: Engine,
    facts: PodFacts,
    name: JobName,
    { own, tools, secrets, configuration }: JobPart,
    plan: object = {},
): ContainerPlan[] {
    const scratch = tools && { scratch: { ...tools.scratch, ...SHARED } };
    const program: ContainerPlan = {
        ...running(facts, "jobs", name),
        ...scratch,
        name,
        env: clusterEnvironment(facts),
        plan: JSON.stringify({ ...plan, own }),
        api: name !== "kine",
        // The job for new passwords reads the Secret itself.
        credentials: name !== "rotation",
        certificates: true,
        secrets,
        configuration,
        resources: JOB_RESOURCES,
    };
    if (!tools) return [program];
    const runner = { name: engine.container, command: script("runner.sh"), isSidecar: true };
    const env = { ...clusterEnvironment(facts), ...tools.env };
    return [program, { ...tools, ...scratch, ...runner, env }];
}
