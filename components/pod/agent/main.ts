// The agent beside each member. Each engine's pod/agent/main.ts calls it with its verbs.
//
//   node agent.js run                     the agent: it lets the database start and stop, answers probes, and reports the member's state
//   node agent.js show-passwords ENGINE   prints the Secret with the passwords, from this pod's files
//   node agent.js trust-disk              lets a disk count that is outdated or a copy

import { readdirSync, readFileSync, statSync } from "node:fs";
import { clusterLabels, podOf } from "../../plan/names";
import { messageOf } from "../log";
import { AGENT_PORT, type AgentPlan } from "../plans";
import { type Pod, runCommand, variable } from "../pod";
import { writeShared } from "../shared-files";
import { within } from "../wait";
import { tendStamp } from "./counting";
import { ENDPOINT_SECONDS, completeEndpoint } from "./endpoint";
import { DiskGrowth, GROWTH_SECONDS } from "./growth";
import { answerHooks } from "./hooks";
import { LOGIN_SECONDS, Logins, type LoginVerbs } from "./logins";
import { every } from "./loops";
import { COMMAND, Member } from "./member";
import { collector } from "./metrics";
import { Observer } from "./observer";
import { Obstacles, SEARCH_SECONDS } from "./obstacles";
import { answerProbes } from "./probes";
import { LOOK_SECONDS, reporter } from "./reports";
import { awaitTurn } from "./turns";
import type { Agent, AgentVerbs } from "./verbs";

/** The end of the grace period that is left for the server's own shutdown, in seconds. */
const SHUTDOWN_SECONDS = 30;
/**
 * The least time between a server's start and its stop, in seconds. As process 1, a server ignores SIGTERM until it has a handler. It would
 * run until Kubernetes kills it at the end of the grace period.
 */
const HANDLER_SECONDS = 10;

/** The member that the plan describes. */
export const openMember = <Own>(pod: Pod): Member<Own> =>
    new Member(pod, pod.readPlan() as AgentPlan<Own>, variable("QUORUM_POD_IP"));

export function runAgent({ verbs, logins, commands }: Agent): void {
    runCommand({
        run: (pod) => {
            // Kubernetes stops the agent after the database's container has ended.
            process.removeAllListeners("SIGTERM").on("SIGTERM", () => process.exit(0));
            process.on("unhandledRejection", (error) => pod.log(messageOf(error)));
            const member = openMember<never>(pod);
            return run(member, verbs(member), logins?.(pod));
        },
        "show-passwords": (pod, [engine = ""]) =>
            Promise.resolve(JSON.stringify(secretOf(pod, engine))).then(console.log),
        "trust-disk": (pod) => openMember(pod).stamp.trust().then(console.log),
        ...commands,
    });
}

async function run(member: Member, verbs: AgentVerbs, loginVerbs?: LoginVerbs): Promise<never> {
    const { pod, plan } = member;
    const observer = new Observer(member, () => verbs.observe());
    const obstacles = new Obstacles(member, observer, verbs.obstacles?.bind(verbs));
    const growth = new DiskGrowth(member);
    const logins = new Logins(member, observer, loginVerbs);
    const metrics = collector(member, { observer, obstacles, growth }, verbs);
    await answerProbes(member, observer, AGENT_PORT, metrics).catch((error: unknown) => {
        throw new Error(`an agent seems to run in this pod (${messageOf(error)})`);
    });
    answerHooks(pod, {
        ...verbs.hooks,
        start: async () => {
            const command = await awaitStart(member, verbs);
            if (!command) return false;
            writeShared(`${pod.paths.run}/${COMMAND}`, command.map((word) => `${word}\0`).join(""));
            return true;
        },
        stop: () => within(plan.graceSeconds - SHUTDOWN_SECONDS, stop(member, verbs)),
    });
    every(pod, HANDLER_SECONDS, async () => (await hasMissedItsStop(member)) && process.exit(0));
    every(pod, ENDPOINT_SECONDS, () => completeEndpoint(member));
    every(pod, GROWTH_SECONDS, () => growth.next());
    const { standing } = verbs.turns;
    every(pod, LOOK_SECONDS, reporter(member, observer, obstacles, growth, { logins, standing }));
    if (loginVerbs) every(pod, LOGIN_SECONDS, () => logins.next());
    every(pod, SEARCH_SECONDS, () => obstacles.next());
    if (verbs.hasStamps) every(pod, 1, () => tendStamp(member, observer));
    verbs.run?.();
    return new Promise(() => undefined);
}

/**
 * Whether the pod is deleted, and the database's container has never started. Kubernetes then sends the agent SIGTERM at once, and as
 * process 1 the agent has ignored it if it had no handler yet. Rejects if the API server does not answer.
 */
export async function hasMissedItsStop(member: Member): Promise<boolean> {
    if (member.hasContainer) return false;
    const own = await member.pod.local.find("pods", podOf(member.name));
    return (!own || own.metadata.deletionTimestamp !== undefined) && !member.hasContainer;
}

/** Resolves to the server's command line, or to `undefined` if its container is told to stop first. */
export async function awaitStart(
    member: Member,
    verbs: AgentVerbs,
): Promise<readonly string[] | undefined> {
    const isWanted = () => !member.isStopping;
    member.awaitsStart = true;
    while (isWanted()) {
        try {
            const command = await verbs.start();
            member.waiting = undefined;
            if (!isWanted()) break;
            member.awaitsStart = false;
            member.startedAt = member.pod.clock.now();
            return command;
        } catch (error) {
            await member.waitBecause(`cannot start: ${messageOf(error)}`);
        }
    }
    return undefined;
}

/** Resolves when Kubernetes may stop the server. A step that fails does not keep the next one from running. */
export async function stop(member: Member, verbs: AgentVerbs): Promise<true> {
    const { clock } = member.pod;
    const since = clock.now();
    const failed = (error: unknown) => member.log(`before its stop: ${messageOf(error)}`);
    member.noteStopping();
    const early = member.startedAt + HANDLER_SECONDS - since;
    if (early > 0) await clock.sleep(early);
    await verbs.prepareStop?.().catch(failed);
    const turn = await awaitTurn(member, verbs.turns, since);
    if (member.isStopping) await verbs.stop?.(turn === "ends" ? "end" : "restart").catch(failed);
    return true;
}

/** The manifest that restores a deleted Secret (rules/reality.ts). */
function secretOf({ cluster, names, paths }: Pod, engine: string): object {
    const pathOf = (key: string) => `${paths.credentials}/${key}`;
    const keys = readdirSync(paths.credentials).filter((key) => statSync(pathOf(key)).isFile());
    return {
        apiVersion: "v1",
        kind: "Secret",
        type: "Opaque",
        metadata: {
            name: names.credentials,
            namespace: cluster.namespace,
            labels: clusterLabels({ name: cluster.name, engine }),
        },
        data: Object.fromEntries(keys.map((key) => [key, readFileSync(pathOf(key), "base64")])),
    };
}
