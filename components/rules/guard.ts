// The guard: the hooks by which `pulumi preview` and `pulumi up` report a change or refuse it, before anything is changed.

import * as pulumi from "@pulumi/pulumi";
import { setTimeout } from "timers/promises";

import { at, storedText } from "../specification/input";
import { asKnown } from "../specification/late";
import { Refusal } from "../specification/refusal";
import { inConfiguration } from "../specification/wording";

import { hookOfUpdate, knowsHooks, valueIfKnown } from "../running/update";
import type { Running } from "../running/running";
import { type AcceptedSpec, membersOf } from "./accept";
import { planned, refusals } from "./changes";
import { awayRule } from "./reality";
import {
    type ChangeContext,
    describe,
    type RecordedChange,
    refusalOf,
    type Remark,
    remarksAbout,
    remarksOn,
    remarksOnDrift,
} from "./remarks";
import type { Compared } from "./rule";

async function tell(remarks: readonly Remark[]): Promise<void> {
    for (const { severity, text } of remarks) {
        await (severity === "warning" ? pulumi.log.warn(text) : pulumi.log.info(text));
    }
}

/** Matches the keys that change machines, networks and Kubernetes itself. */
const PLATFORM_KEYS = /^(gke|machines)\b/;

/**
 * The hook of a platform that Quorum creates. If one of the platform's own keys is refused, the update stops before the
 * platform is planned. The platform's inputs must be the complete specification, and its outputs must include `endpoints`. The
 * hooks of the database cluster run later, and also check the running state.
 */
export function guardPlatform(
    name: string,
    { spec, wording }: Pick<AcceptedSpec, "spec" | "wording">,
): pulumi.ResourceHookBinding | undefined {
    if (!knowsHooks()) {
        return undefined;
    }
    const judge = (change: RecordedChange) => {
        // Stacks of older releases have no specification in these inputs.
        if ((change.oldInputs as Partial<Compared> | undefined)?.engine === undefined) {
            return;
        }
        const remarks = remarksOn(change, { input: spec, wording });
        const refusal = refusalOf(
            remarks.filter(({ finding }) => finding && PLATFORM_KEYS.test(finding.path)),
        );
        if (refusal) {
            throw refusal;
        }
    };
    return {
        beforeUpdate: [hookOfUpdate(`${name}-change-rules`, judge, { onDryRun: true })],
    };
}

/** What the guard knows about an update. */
export interface GuardContext extends ChangeContext {
    /** The new specification, with placeholders for values that a preview does not know. */
    readonly wanted: Compared;

    /** Reads the running state again. */
    readonly look: () => Promise<Running | undefined>;
}

/** How long an update waits for members that are down, in milliseconds. A killed update may have just restarted them. */
const PATIENCE = 120_000;
/** Time between two readings of the running state meanwhile, in milliseconds. */
const INTERVAL = 3000;

/** Whether an update is refused only because members are down. */
const waitsForMembers = (remarks: readonly Remark[]): boolean => {
    const refused = remarks.filter(({ severity }) => severity === "error");
    return (
        refused.length > 0 &&
        refused.every(({ finding }) => finding?.override?.startsWith("membersAway:"))
    );
};

/** The hooks that ask the change rules, in preview and in update. */
export class Guard {
    /** For the component: compares the specification of the last attempted update with the new one, before any child is planned. */
    public readonly ofCluster: pulumi.ResourceHookBinding = {};
    /** Whether this update creates the component. Known once the component is registered. */
    public isCreation = false;

    private readonly context: Promise<GuardContext>;
    private judged: Promise<void> | undefined;
    private hasRefused = false;
    private readonly restarted: string[] = [];

    /** `name` is that of the component. */
    public constructor(
        private readonly name: string,
        context: Promise<GuardContext>,
    ) {
        // A change by hand may be the cause of a refusal, so it is reported first.
        this.context = context.then(async (found) => {
            await tell(remarksOnDrift(found.wanted, found));
            return found;
        });
        // The component reports why there is no context.
        this.context.catch(() => undefined);
        if (!knowsHooks()) return;
        const ofChange = (change: RecordedChange) => (this.judged = this.judgeChange(change));
        const ofCreation = (change: RecordedChange) => {
            this.isCreation = true;
            return ofChange(change);
        };
        this.ofCluster = {
            beforeCreate: [this.hook("openings", ofCreation)],
            beforeUpdate: [this.hook("change-rules", ofChange)],
        };
    }

    /** Creates a hook that may refuse its step. */
    public hook(
        moment: string,
        check: (args: pulumi.ResourceHookArgs) => Promise<void>,
        options = { onDryRun: true },
    ): pulumi.ResourceHook {
        const run = (args: pulumi.ResourceHookArgs) =>
            check(args).catch((error: unknown) => {
                this.hasRefused = true;
                throw error;
            });
        return hookOfUpdate(`${this.name}-${moment}`, run, options);
    }

    /**
     * Resolves when the component is registered, and the change rules accept the update. Pulumi runs no hook if the component's inputs
     * are the same, or if `--target` or `--exclude` leaves it out. The rules then compare with the last completed update, or
     * else with the inputs that `locate` finds.
     *
     * @throws Refusal, because `--continue-on-error` goes on after a failed hook.
     */
    public async accept(
        component: pulumi.Resource,
        locate: (mustCompare: boolean) => Promise<unknown>,
    ): Promise<void> {
        const { running, wanted } = await this.context;
        await valueIfKnown(component.urn);
        this.checkAccepted();
        // In another place, the look has not found the database of the stack's state.
        const accepted = await locate(this.judged === undefined && running !== undefined);
        if (this.judged || !running) return;
        const { reached } = running;
        // An unchanged retry has the entries of `allowChanges` on purpose, also if the last completed update had the same.
        const isRetry = Object.entries(wanted).every(
            ([key, value]) => storedText(asKnown(at(accepted, [key]), value)) === storedText(value),
        );
        const entries = isRetry && { allowChanges: [] };
        const old = reached
            ? {
                  oldInputs: {
                      ...(reached.specification as object),
                      pods: wanted.pods,
                      ...entries,
                  },
                  oldOutputs: { endpoints: {} },
              }
            : { oldInputs: asKnown(accepted, wanted) };
        await this.judgeChange({ ...old, newInputs: wanted }, { isQuiet: true });
    }

    /** Applies the rules for a new database, although the state has the component. */
    public async judgeAsNew(): Promise<void> {
        await this.judgeChange({ newInputs: (await this.context).wanted }, { isQuiet: true });
    }

    /** Runs before a member is created. Pulumi would delete a replaced StatefulSet without any check, and after its successor. */
    public async judgeCreation(member: string): Promise<void> {
        const { running, wanted, look } = await this.context;
        const has = (found: Running | undefined) =>
            found?.members.some(({ name }) => name === member) === true;
        // An update that was killed may have created a new member without storing it.
        const isOld =
            running?.reached &&
            membersOf(running.reached.specification).some(({ name }) => name === member);
        if (isOld && has(running) && has(await look())) {
            const kubectl = `kubectl --namespace ${wanted.namespace}`;
            throw new Refusal(
                `${wanted.name}: StatefulSet ${member} exists, and cannot be replaced. While all other members are ready, restart it with: ` +
                    `${kubectl} rollout restart statefulset ${member}. To recreate it, delete it (its data stays), and run pulumi up --refresh.`,
            );
        }
    }

    /** Runs before a restart that the specification does not explain. Its usual cause is a transform. */
    public async judgeRestart(member: string): Promise<void> {
        const { wanted, wording = inConfiguration(), running, look } = await this.context;
        const isPreview = pulumi.runtime.isDryRun();
        // In an update, the members before this one are back already.
        this.restarted.splice(0, isPreview ? 0 : Infinity);
        this.restarted.push(member);
        const pods = Object.fromEntries(this.restarted.map((name) => [name, "changed"]));
        const side = planned({ ...wanted, pods: { ...wanted.pods, ...pods } });
        const said = remarksAbout(wanted, wording);
        await this.judge(isPreview ? running : ((await look()) ?? running), (found) => {
            const refused = refusals(awayRule(side, side, { running: found }), wanted.allowChanges);
            return refused.length > 0
                ? refused.map((finding) => said("error", describe(finding), finding))
                : [
                      said(
                          "info",
                          `${member} is restarted, because a transform or a refresh changes its pod. Members restart one by one.`,
                      ),
                  ];
        });
    }

    /** @throws Refusal if a hook has refused a step. */
    public checkAccepted(): void {
        if (this.hasRefused)
            throw new Refusal(
                `${this.name}: a change was refused, so this update deletes nothing.`,
            );
    }

    private async judgeChange(
        { oldInputs, newInputs, oldOutputs }: RecordedChange,
        { isQuiet = false } = {},
    ): Promise<void> {
        const context = await this.context;
        const change = {
            oldInputs,
            oldOutputs,
            newInputs: asKnown(newInputs, oldInputs, context.wanted),
        };
        await this.judge(context.running, (running) =>
            remarksOn(change, { ...context, running }).filter(
                ({ severity, finding }) =>
                    !isQuiet || severity === "error" || finding?.severity === "announced",
            ),
        );
    }

    /** Reports the remarks on the running state, or throws their refusal. An update waits for members that are down. */
    private async judge(
        first: Running | undefined,
        remarksOf: (running: Running | undefined) => Remark[],
    ): Promise<void> {
        const { look } = await this.context;
        let [running, remarks] = [first, remarksOf(first)];
        const end = Date.now() + PATIENCE;
        while (!pulumi.runtime.isDryRun() && waitsForMembers(remarks) && Date.now() < end) {
            await setTimeout(INTERVAL);
            running = (await look()) ?? running;
            remarks = remarksOf(running);
        }
        const refusal = refusalOf(remarks);
        if (refusal) throw refusal;
        await tell(remarks);
    }
}
