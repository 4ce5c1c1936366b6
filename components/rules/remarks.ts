// What preview and update print about a change: the findings of judge.ts as sentences, and what a new database is announced with.

import { notNeeded } from "../specification/allowances";
import { asKnown } from "../specification/late";
import { Refusal } from "../specification/refusal";
import type { ClusterSpecInput } from "../specification/spec";
import { inConfiguration, type Wording } from "../specification/wording";

import { diskSizesOf } from "../plan/disks";
import { engineOf } from "../engines";
import type { Running } from "../running/running";
import { reviveSpec } from "./accept";
import { openings } from "./access";
import { baselineOf } from "./baseline";
import { planned, refusals } from "./changes";
import { growthOf } from "./disks";
import { dumpsOf, encryptionOf } from "./addons/backup";
import { readersOf } from "./addons/monitoring";
import { idleEntries, judge } from "./judge";
import { beginningOf } from "./origin";
import { describePlaces } from "./places";
import { PLATFORMS } from "./platforms";
import { driftOf } from "./reality";
import type { Compared, Finding, Side } from "./rule";
import { firstUsers, openPortOf } from "./users";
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
    // Pulumi's engine drops the outputs of a component when its update begins. They only exist if the update has completed.
    const completed =
        (change.oldOutputs as Record<string, unknown> | undefined)?.["endpoints"] !== undefined;
    const wanted = asKnown(change.newInputs, attempted) as Compared;
    const baseline = baselineOf(attempted && { attempted, completed }, wanted, running);
    const isSet = (key: string) => (input as Record<string, unknown>)[key] !== undefined;
    const findings = judge(baseline, wanted, { isSet, stack });

    const said = remarksAbout(wanted, wording);
    const refused = refusals(findings, wanted.allowChanges);
    if (refused.length > 0)
        return refused.map((finding) => said("error", describe(finding), finding));
    const places = running && !isSet("zones") ? [describePlaces(wanted, running)] : [];
    const news = attempted ? [] : [...places, ...firstNews(wanted)];
    const cost =
        attempted &&
        PLATFORMS[wanted.platform].costChange?.(
            asGrown(baseline.old!, running),
            asGrown(wanted, running),
        );
    return [
        ...idleEntries(findings, baseline, wanted).map((entry) =>
            said("warning", notNeeded(entry)),
        ),
        ...news.map((text) => said("info", text)),
        ...acceptedRemarks(findings, said),
        ...(cost === undefined ? [] : [said("info", cost)]),
    ];
}

/** What a new database is announced with. */
const firstNews = (wanted: Compared): string[] => [
    ...zoneLossOf(wanted),
    ...experimentsOf(wanted),
    ...openPortOf(wanted),
    ...openings(wanted),
    ...firstUsers(wanted),
    ...beginningOf(wanted),
    ...growthOf(wanted),
    ...dumpsOf(wanted).map((text) => `the add-on backup ${text}`),
    ...encryptionOf(wanted),
    ...readersOf(wanted),
];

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
              `support for ${parts.join(" and ")} is experimental: Quorum's regular tests run only simulators (docs/verify.md).`,
          ];
}

/** Begins each remark with the cluster's name, because one update can have several clusters. */
export const remarksAbout =
    ({ name }: Pick<Compared, "name">, { say }: Wording) =>
    (severity: Remark["severity"], text: string, finding?: Finding): Remark => ({
        severity,
        text: `${name}: ${say(text)}`,
        ...(finding && { finding }),
    });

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
