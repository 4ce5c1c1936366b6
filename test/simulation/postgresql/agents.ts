// The agents of the model: the real decisions, and an imitation of their steps. Any time may pass between reading the record, asking the
// servers, and each step. A read of the record is never older than the request, as Kubernetes promises for a GET.
import { decide } from "../../../components/engines/postgresql/pod/agent/decide/member.js";
import type { Step } from "../../../components/engines/postgresql/pod/agent/decide/steps.js";
import { areConfirmed, observe, stop, termLed } from "./servers.js";
import { emptyDisk, type Member, type World } from "./world.js";

/** The time limit of a step that waits for the server. */
const STEP_SECONDS = 1;

/** Takes the agent's next action. With `isCalm`, the API server answers each request. */
export function act(world: World, member: Member, isCalm: boolean): void {
    const { agent } = member;
    const [step] = agent.steps;
    if (step) {
        const result = perform(world, member, step, isCalm);
        if (result === "goes on") return;
        world.history.note(`${member.name}: ${describe(step)}${result ? "" : " (no success)"}`);
        agent.steps = result ? agent.steps.slice(1) : [];
        agent.began = undefined;
    } else if (agent.read) {
        Object.assign(agent, decide(seenBy(world, member), agent.memory));
    } else {
        const state = world.has(`${member.name}>api`) ? undefined : world.state;
        agent.read = { state, version: world.version };
        return;
    }
    if (agent.steps.length === 0) agent.read = undefined;
}

function seenBy(world: World, member: Member) {
    const { state } = member.agent.read!;
    const successor = world.logIn(member, state?.successor);
    const loaded = successor?.loaded;
    const follows = loaded?.is === "replica" && loaded.source?.term === state!.leadership.term;
    return {
        ...{ self: member.name, now: world.now, state, marker: member.disk.marker },
        ...{
            isReleased: member.disk.isReleased,
            wantsCopy: world.toRebuild.has(member.name),
            server: observe(member),
        },
        hearsPrimary: termLed(world.logIn(member, state?.leadership.primary)) !== undefined,
        successorEnd: follows ? successor!.replayed : undefined,
    };
}

function perform(world: World, member: Member, step: Step, isCalm: boolean): boolean | "goes on" {
    const { agent, disk, process, configuration } = member;
    const waiting = () => world.now - agent.began!.at < STEP_SECONDS && "goes on";
    const isUnlucky = () => !isCalm && world.history.random.chance(0.1);
    switch (step.do) {
        case "write the record": {
            const write = { version: agent.read!.version, leadership: step.leadership };
            if (world.has(`${member.name}>api`) || isUnlucky()) {
                world.late.push(write);
                return false;
            }
            return world.write(write.version, write.leadership);
        }
        case "mark the disk":
        case "release the data":
            disk.marker = step.do === "mark the disk" ? step.marker : undefined;
            disk.isReleased = !disk.marker;
            return true;
        case "forget later timelines":
            // The model has no timelines.
            return true;
        case "stop":
            stop(world, member);
            return true;
        case "start as a replica":
            member.configuration = { is: "replica" };
            return true;
        case "follow":
        case "stop following":
            if (!configuration) return false;
            member.configuration = { is: "replica", ...(step.do === "follow" && { source: step }) };
            return true;
        case "lead":
            // A server that has ended since the decision would start without a promotion.
            if (!configuration && !disk.marker!.isPrimary) return false;
            member.configuration = {
                is: "primary",
                term: step.term,
                rule: step.rule,
                isHalfDone: isUnlucky(),
            };
            return true;
        case "enforce":
            if (configuration?.is !== "primary") return false;
            if (!agent.began) member.configuration = { ...configuration, rule: step.rule };
            agent.began ??= { at: world.now, log: disk.log };
            return process?.loaded === member.configuration || waiting();
        case "await the confirmers":
            if (!process || !termLed(process)) return false;
            agent.began ??= { at: world.now, log: disk.log };
            return areConfirmed(process, step.rule, agent.began.log.length) || waiting();
        case "rewind":
        case "copy":
            return fetch(world, member, step);
    }
}

/** The new data is the primary's at the beginning of the step. */
function fetch(world: World, member: Member, step: Extract<Step, { do: "rewind" | "copy" }>) {
    const { agent, disk } = member;
    if (termLed(world.logIn(member, step.primary)) !== step.term) return false;
    if (!agent.began) {
        agent.began = { at: world.now, log: world.members.get(step.primary)!.disk.log };
        return "goes on";
    }
    if (world.history.random.chance(0.7)) return "goes on";
    world.history.count(
        step.do === "rewind" ? "rewinds" : disk.marker ? "copies beside" : "copies",
    );
    const { log } = agent.began;
    if (step.do === "rewind")
        Object.assign(disk, { log, oldest: Math.min(disk.oldest, step.fork) });
    else member.disk = { ...emptyDisk(), log, oldest: log.length, marker: step.marker };
    member.hasLostDisk = false;
    if (step.do === "copy") world.toRebuild.delete(member.name);
    return true;
}

function describe(step: Step): string {
    const { do: what, ...details } = step;
    if (step.do !== "write the record") return `${what} ${JSON.stringify(details)}`;
    const { term, primary, rules, votes, suspecting, rebuilding, isServing } = step.leadership;
    return [
        `${what}: term ${term} of ${primary}${isServing ? ", serving" : ""}`,
        ...rules.map((rule) => `${rule.primary} and ${rule.needed} of ${rule.confirmers.join("")}`),
        `suspecting ${suspecting.join("")}, rebuilding ${rebuilding.join("")}`,
        ...(votes ? [`votes of ${Object.keys(votes).join("")}`] : []),
    ].join("; ");
}
