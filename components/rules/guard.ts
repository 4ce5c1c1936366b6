// The guard: what `pulumi preview` and `pulumi up` report about a change or refuse, before anything is changed.

import * as pulumi from "@pulumi/pulumi";
import { setTimeout } from "timers/promises";

import { allowance, notNeeded, type Override } from "../specification/allowances";
import { asKnown } from "../specification/late";
import { Refusal } from "../specification/refusal";
import type { ClusterSpecInput } from "../specification/spec";
import { inConfiguration, type Wording } from "../specification/wording";

import { diskSizesOf } from "../plan/disks";
import { engineOf } from "../engines";
import { hookOfUpdate, knowsHooks, valueIfKnown } from "../running/update";
import type { Running } from "../running/running";
import { type AcceptedSpec, membersOf, reviveSpec } from "./accept";
import { openings } from "./access";
import { adoptionFindings, takeOverFindings } from "./adoption";
import { findChanges, planned, refusals } from "./changes";
import { readFindings } from "./consent";
import { growthOf } from "./disks";
import { liveFailovers } from "./failover";
import { doubtOf } from "./images";
import { dumpsOf } from "./addons/backup";
import { readersOf } from "./addons/monitoring";
import { beginningOf } from "./origin";
import { describePlaces } from "./places";
import { PLATFORMS } from "./platforms";
import { awayRule, driftOf, nothingToAdopt, occupied, startOf } from "./reality";
import { shortages } from "./room";
import type { Circumstances, Compared, Finding, Side } from "./rule";
import { firstUsers } from "./users";
import { zoneLossOf } from "./zones";

/** Thrown if the change rules refuse an update. The message lists every refusal. */
export class ChangeRefusedError extends Refusal {
    public constructor(
        public readonly findings: readonly Finding[],
        texts: readonly string[] = findings.map(describe),
    ) {
        super(texts.join("\n"));
    }
}

/** A finding as a sentence. */
export function describe({ path, old, new: wanted, reason, override }: Finding): string {
    const value = JSON.stringify(wanted);
    const change =
        path === ""
            ? "this update"
            : old === undefined
              ? `quorum:${path}${wanted === undefined ? "" : ` ${value}`}`
              : `quorum:${path} ${JSON.stringify(old)} -> ${value}`;
    const allow = override ? ` To do it anyway: quorum:allowChanges ["${override}"].` : "";
    const unfinished = override?.startsWith("unfinished:") ? ` ${UNFINISHED}` : "";
    return `${change}: ${reason}${unfinished}${allow}`;
}

const UNFINISHED =
    "The last update did not complete, so its changes may never have been applied. Nothing that holds data is replaced.";

/** Overrides that are checked by jobs in Kubernetes, or before the change rules. These cannot know whether they are needed. */
const READ_ELSEWHERE: readonly Override[] = [
    "failover",
    "image",
    "majorityLeaves",
    "membersAway",
    "passwords",
];

/**
 * Entries without which an image or a setting is refused. They are needed as long as the image or the setting stays, and not
 * only in the update that introduces it.
 */
function standingEntries(wanted: Compared): string[] {
    const { image, version, settings = {} } = wanted;
    const engine = engineOf(wanted.engine);
    const refusal = engine.choices.settings?.refusal;
    const doubted = Object.entries(settings).filter(
        ([name, value]) => refusal?.({ ...wanted, allowChanges: [] }, name, value) !== undefined,
    );
    return [
        ...(doubtOf(engine, image, version) ? [allowance("image", image)] : []),
        ...doubted.map(([name]) => allowance("setting", name)),
    ];
}

/** The entries of `allowChanges` that are not needed. They are reported, so that users remove old entries. */
function idleEntries(
    findings: readonly Finding[],
    old: Compared,
    wanted: Compared,
    circumstances: Circumstances,
) {
    const standing = standingEntries(wanted);
    const live = liveFailovers(old, wanted, circumstances);
    const isOver = (entry: string) =>
        circumstances.completed && old.allowChanges.includes(entry) && !live.includes(entry);
    const { forcesFailover } = engineOf(wanted.engine);
    const elsewhere = READ_ELSEWHERE.filter((rule) => rule !== "failover" || forcesFailover);
    return wanted.allowChanges.filter(
        (entry) =>
            !standing.includes(entry) &&
            !findings.some(
                ({ severity, override }) => severity === "refused" && override === entry,
            ) &&
            (isOver(entry) || !elsewhere.some((rule) => entry.startsWith(`${rule}:`))),
    );
}

/** The specification in a stack's state, with everything else that is compared. */
function compared(stored: unknown): Compared {
    const { kubernetes, pods } = stored as Compared;
    return {
        ...reviveSpec(stored),
        ...(kubernetes !== undefined && { kubernetes }),
        ...(pods && { pods }),
    };
}

/**
 * An update of a component, as Pulumi's hooks and the events of its engine describe it. Without old inputs, the component is
 * created.
 */
export interface RecordedChange {
    readonly oldInputs?: unknown;
    readonly newInputs?: unknown;
    readonly oldOutputs?: unknown;
}

/** A sentence about a change, as the CLI prints it in preview and update. */
export interface Remark {
    /** An `error` stops the update. */
    readonly severity: "error" | "warning" | "info";
    readonly text: string;
    /**
     * Left out if the remark is not about a changed key, but about costs, an override that is not needed, or a change by hand.
     */
    readonly finding?: Finding;
}

/** What is known about a change, in addition to the two specifications. */
export interface ChangeContext {
    /** The specification as the user wrote it. Keys that it leaves open have defaults, which can differ between releases. */
    readonly input: ClusterSpecInput;
    readonly wording?: Wording;
    /** The running state of the cluster; left out if Kubernetes was not asked. */
    readonly running?: Running | undefined;
    /** The name of the stack, as in {@link Running.reached}. */
    readonly stack?: string;
}

/** The remarks on a change, before anything is changed. If the change is refused, there are only the reasons. */
export function remarksOn(
    change: RecordedChange,
    { input, wording = inConfiguration(), running, stack }: ChangeContext,
): Remark[] {
    const attempted = change.oldInputs === undefined ? undefined : compared(change.oldInputs);
    const wanted = asKnown(change.newInputs, attempted) as Compared;
    const said = remarksAbout(wanted, wording);
    const isSet = (key: string) => (input as Record<string, unknown>)[key] !== undefined;
    const kept = running?.reached && compared(running.reached.specification);
    if (attempted === undefined) {
        const reads = readFindings(undefined, wanted, running ? { running } : {});
        const adopted = adoptionFindings(kept, wanted, { isSet, running });
        const refused = refusedBeginning(kept, wanted, [...adopted, ...reads], running, stack);
        if (refused.length > 0) {
            return refused.map((finding) => said("error", describe(finding), finding));
        }
        // For a new cluster, preview announces the chosen zones, the access from outside, users, the origin, dumps, and the Secrets that pods read.
        const texts = [
            ...(running && !isSet("zones") ? [describePlaces(wanted, running)] : []),
            ...zoneLossOf(wanted),
            ...experimentsOf(wanted),
            ...openings(wanted),
            ...firstUsers(wanted),
            ...beginningOf(wanted),
            ...growthOf(wanted),
            ...dumpsOf(wanted).map((text) => `the add-on backup ${text}`),
            ...readersOf(wanted),
            ...reads.map(({ reason }) => reason),
        ];
        return [...texts.map((text) => said("info", text)), ...acceptedRemarks(adopted, said)];
    }
    // Pulumi's engine drops the outputs of a component when its update begins. They only exist if the update has completed.
    const outputs = change.oldOutputs as Record<string, unknown> | undefined;
    const completed = outputs?.["endpoints"] !== undefined;
    const { old, ...start } = startOf(attempted, completed, running);
    const circumstances = { isSet, completed, ...start, ...(running && { running }) };
    const findings = [
        ...takeOverFindings(kept, wanted, {
            running,
            isInterrupted: attempted.adopt && !completed,
        }),
        ...findChanges(old, wanted, circumstances),
        ...readFindings(old, wanted, circumstances),
    ];
    const refused = refusals(findings, wanted.allowChanges);
    if (refused.length > 0) {
        return refused.map((finding) => said("error", describe(finding), finding));
    }
    const idle = idleEntries(findings, attempted, wanted, circumstances);
    const cost = PLATFORMS[wanted.platform].costChange?.(
        asGrown(old, running),
        asGrown(wanted, running),
    );
    return [
        ...idle.map((entry) => said("warning", notNeeded(entry))),
        ...acceptedRemarks(findings, said),
        ...(cost === undefined ? [] : [said("info", cost)]),
    ];
}

/** The remarks on a change that is accepted. Each refusal among its findings is overridden. */
function acceptedRemarks(
    findings: readonly Finding[],
    said: ReturnType<typeof remarksAbout>,
): Remark[] {
    const that = (severity: Finding["severity"]) =>
        findings.filter((finding) => finding.severity === severity);
    return [
        ...that("refused").map((finding) =>
            said("warning", `allowed by quorum:allowChanges: ${describe(finding)}`, finding),
        ),
        ...that("announced").map((finding) => said("info", finding.reason, finding)),
    ];
}

/** A specification with the size that new disks get, for the costs of a change. */
function asGrown(spec: Compared, running: Running | undefined): Side {
    const side = planned(spec);
    const { largest } = diskSizesOf(side, side.plan, running);
    return { ...side, storage: { ...side.storage, size: largest } };
}

/** One line about the parts that Quorum's tests have never run for real. */
function experimentsOf({ engine, platform }: Compared): string[] {
    const { title, isExperimental } = engineOf(engine);
    const parts = [
        ...(isExperimental ? [title] : []),
        ...(PLATFORMS[platform].isExperimental ? [`platform ${platform}`] : []),
    ];
    return parts.length === 0
        ? []
        : [
              `support for ${parts.join(" and ")} is experimental: Quorum's tests have run only simulators (docs/verify.md).`,
          ];
}

/** Begins each remark with the cluster's name, because one update can have several clusters. */
const remarksAbout =
    ({ name }: Pick<Compared, "name">, { say }: Wording) =>
    (severity: Remark["severity"], text: string, finding?: Finding): Remark => ({
        severity,
        text: `${name}: ${say(text)}`,
        ...(finding && { finding }),
    });

/** Why a new database cluster cannot be created here: another one is in its place, Kubernetes has no room, or `findings` refuse it. */
function refusedBeginning(
    kept: Compared | undefined,
    wanted: Compared,
    findings: readonly Finding[],
    running: Running | undefined,
    stack: string | undefined,
): Finding[] {
    const reason =
        running && (occupied(running, wanted, stack) ?? nothingToAdopt(running, wanted, kept));
    if (reason !== undefined) {
        return [{ severity: "refused", path: "", old: undefined, new: undefined, reason }];
    }
    return [
        ...(running ? refusals(shortages(running, planned(wanted)), wanted.allowChanges) : []),
        ...refusals(findings, wanted.allowChanges),
    ];
}

/** Warnings about objects that were changed or deleted by hand, even if this update does not concern them. */
export function remarksOnDrift(
    wanted: Compared,
    { wording = inConfiguration(), running }: Pick<ChangeContext, "wording" | "running">,
): Remark[] {
    const said = remarksAbout(wanted, wording);
    return running ? driftOf(running, planned(wanted)).map((text) => said("warning", text)) : [];
}

/** The error that stops an update; `undefined` if nothing does. */
export function refusalOf(remarks: readonly Remark[]): ChangeRefusedError | undefined {
    const refused = remarks.filter(({ severity }) => severity === "error");
    return refused.length === 0
        ? undefined
        : new ChangeRefusedError(
              refused.map(({ finding }) => finding!),
              refused.map(({ text }) => text),
          );
}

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
        const old = reached
            ? {
                  oldInputs: { ...(reached.specification as object), pods: wanted.pods },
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
