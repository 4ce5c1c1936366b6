// A rehearsal: the pending change of a database is applied to a closed copy of it, and measured there (docs/rehearse.md).

import { randomBytes } from "node:crypto";
import { mkdir } from "node:fs/promises";
import { Failure } from "../../cli/failure";
import { Kubernetes } from "../../cli/kubernetes";
import { messageOf } from "../../components/pod/log";
import type { AcceptedSpec } from "../../components/rules/accept";
import { describeRehearsal } from "../../components/rules/rehearsal";
import type { Rehearsal } from "../../components/running/rehearsals";
import { accept, deploy, type Options, type Request } from "../database";
import { type Progress, UpdateFailedError } from "../events";
import type { Workspace } from "../stack";
import { compare, errorIn, reasonOf, reasonsOfJobs } from "./comparison";
import { type Cost, costOf } from "./copy";
import {
    beat,
    closeNetwork,
    createNamespace,
    grantAccess,
    HEARTBEAT_SECONDS,
    newNamespace,
} from "./namespace";
import { Observer, ProbeFailure, type Survey } from "./observation";
import { type Pending, pendingChange, storeResult } from "./original";
import { backendOf, Copies } from "./removal";

/** What a rehearsal is about to do. */
export interface Proposal {
    /** The change in words: `version 17 -> 18`. */
    readonly change: string;
    /** The original as `NAMESPACE/NAME`, and the context of its Kubernetes cluster. */
    readonly original: string;
    readonly context: string;
    readonly cost: Cost;
}

export interface RehearsalOptions extends Pick<Options, "signal" | "onProgress"> {
    /** Is called before anything is created. If it throws, so does the rehearsal. */
    readonly onProposal?: (proposal: Proposal) => void | Promise<void>;
}

export interface RehearsalResult extends Rehearsal {
    /** The line that `pulumi preview` prints for the change from now on. */
    readonly text: string;
}

/** What the steps of one rehearsal share. */
interface Stage extends Pending {
    readonly kubernetes: Kubernetes;
    readonly signal: AbortSignal;
    readonly say: (text: string) => void;
    /** Creates or changes the copy. */
    readonly apply: (spec: AcceptedSpec, listen?: (progress: Progress) => void) => Promise<unknown>;
}

/**
 * Tries the change from the running database to `request` on a copy: its version, image, settings and resources. The result is stored
 * beside the database, where `plan` and `deploy` find it. A change that breaks something resolves too, with `failures`. The copy is
 * removed before the promise is settled, also after an abort. The database's own stack is not opened.
 *
 * @throws NoRehearsalError, SpecError or ChangeRefusedError if there is no change that can be rehearsed.
 * @throws Error if the copy could not be made, measured or removed.
 * @example
 * const { failures, text } = await rehearse(workspace, { stack: "orders", spec: { ...spec, version: "18" } });
 */
export async function rehearse(
    workspace: Workspace,
    request: Request,
    { signal = new AbortController().signal, onProgress, onProposal }: RehearsalOptions = {},
): Promise<RehearsalResult> {
    const settings = { files: workspace.environment?.["KUBECONFIG"], ...request.kubernetes };
    const [asked, namespace] = [accept(request), newNamespace()];
    const say = (text: string) => onProgress?.({ text });
    const pending = await pendingChange(asked, settings, namespace);
    const { reached, change, copy } = pending;
    const kubernetes = await Kubernetes.open(settings);
    const original = `${reached.namespace}/${reached.name}`;
    await onProposal?.({
        change: change.text,
        original,
        context: kubernetes.context,
        cost: costOf(copy),
    });

    const copies = new Copies(kubernetes, reached.namespace);
    await removeLeftovers(copies, say, signal);
    signal.throwIfAborted();
    const own = throwAway(workspace, namespace);
    const apply: Stage["apply"] = ({ input: spec }, listen) => {
        const tell = (progress: Progress) => {
            listen?.(progress);
            // The copy's members have the names of the original's.
            onProgress?.({ ...progress, text: `copy: ${progress.text}` });
        };
        return deploy(own, { ...request, stack: "rehearsal", spec }, { signal, onProgress: tell });
    };
    await createNamespace(kubernetes, namespace, reached);
    const renew = () => void beat(kubernetes, namespace).catch(() => undefined);
    const heartbeat = setInterval(renew, HEARTBEAT_SECONDS.every * 1000);
    try {
        const stage = { ...pending, kubernetes, signal, say, apply };
        await makeCopy(stage, namespace);
        const result = await measure(stage);
        // An update that fails because the copy is taken away says nothing about the change.
        await beat(kubernetes, namespace);
        signal.throwIfAborted();
        await storeResult(kubernetes, pending, result);
        say(
            `the rehearsal has ${result.failures.length > 0 ? "failed" : "passed"}, and its result is stored`,
        );
        return {
            ...result,
            text: asked.wording.say(describeRehearsal(result, kubernetes.now * 1000)),
        };
    } catch (error) {
        // Ctrl-C also reaches Pulumi's CLI, which then fails in its own words.
        signal.throwIfAborted();
        throw error;
    } finally {
        say("remove the copy");
        await copies.remove(namespace).finally(() => clearInterval(heartbeat));
    }
}

/** A leftover that cannot be removed does not stop this rehearsal. */
async function removeLeftovers(copies: Copies, say: Stage["say"], signal: AbortSignal) {
    const onWait = (copy: string) =>
        say(`wait for a sign that the rehearsal in namespace ${copy} still runs`);
    for (const copy of await copies.leftOver(onWait, signal)) {
        say(`remove ${copy}, which an earlier rehearsal has left`);
        await copies
            .remove(copy)
            .catch((error: unknown) =>
                say(
                    `${copy} stays: ${messageOf(error)}. Delete that namespace, or leave it to the next rehearsal`,
                ),
            );
    }
}

/** The workspace of the copy's stack. Only this process knows its passphrase. */
const throwAway = ({ environment, pulumi }: Workspace, namespace: string): Workspace => ({
    pulumi,
    backend: `file://${backendOf(namespace)}`,
    secretsProvider: "passphrase",
    environment: { ...environment, PULUMI_CONFIG_PASSPHRASE: randomBytes(24).toString("hex") },
});

async function makeCopy({ kubernetes, reached, copy, say, apply }: Stage, namespace: string) {
    say(`copy ${reached.name} into namespace ${namespace}`);
    await mkdir(backendOf(namespace), { mode: 0o700 });
    await closeNetwork(kubernetes, namespace, reached);
    await grantAccess(kubernetes, namespace, reached);
    await apply(copy.before).catch((cause: unknown) => {
        const reason =
            cause instanceof UpdateFailedError ? reasonOf(cause.errors) : messageOf(cause);
        throw new Failure(`The copy could not be made: ${reason}.`, { cause });
    });
}

async function measure(stage: Stage): Promise<Rehearsal> {
    const { kubernetes, change, copy, signal, say } = stage;
    const observer = new Observer(kubernetes, copy.before.spec, signal);
    const before = await surveyBefore(stage, observer);
    await observer.startWrites();

    say(`apply ${change.text} to the copy, while a client writes`);
    const [began, start] = [kubernetes.now, performance.now()];
    const failures = await applyChange(stage);
    const seconds = (performance.now() - start) / 1000;
    if (failures.length === 0) {
        failures.push(...(await observer.leftByUpgrade()));
        if (copy.after.engine.rehearsal!.handsBack) await observer.awaitPreferredLeader();
    }
    const { isWriting, lastError = "no answer", ...writes } = await observer.stopWrites();
    if (!isWriting) failures.push(`the copy accepts no writes any more: ${lastError}`);
    const logged = await observer.loggedSince(began, copy.before.engine);

    const tables = before.readings.filter(({ isOther }) => !isOther);
    const rows = tables.reduce((sum, each) => sum + each.rows, 0);
    return {
        ...(failures.length > 0
            ? { failures, queries: [] }
            : await compareAfter(stage, observer, before, writes.acknowledged)),
        ...{ change: change.text, at: new Date(kubernetes.now).toISOString() },
        ...{ data: { bytes: before.bytes, tables: tables.length, rows }, seconds, writes, logged },
    };
}

/** Resolves to what broke. An update that fails without a job's reason and before any member, as without an API server, proves nothing. */
async function applyChange({ copy, apply }: Stage): Promise<string[]> {
    const stages = new Set<Progress["stage"]>();
    try {
        await apply(copy.after, ({ stage }) => stages.add(stage));
        return [];
    } catch (cause) {
        if (!(cause instanceof UpdateFailedError)) throw cause;
        const reason = reasonOf(cause.errors);
        if (stages.has("updating") || reasonsOfJobs(cause.errors).length > 0) return [reason];
        throw new Failure(
            `There is no result, because the change has not reached the copy: ${reason}.`,
            { cause },
        );
    }
}

async function surveyBefore({ queries, say }: Stage, observer: Observer): Promise<Survey> {
    say("read the copy's data and answers");
    const survey = await observer.survey(queries).catch((error: unknown) => {
        if (!(error instanceof ProbeFailure)) throw error;
        throw new Failure(`The copy's client fails before the change: ${error.message}.`);
    });
    const broken = Object.entries(survey.answers).flatMap(([name, runs]) => {
        const error = errorIn(runs);
        return error === undefined ? [] : `\n  ${name}: ${error}`;
    });
    if (broken.length === 0) return survey;
    throw new Failure(
        `These queries fail before the change. Correct them in rehearsalQueries:${broken.join("")}`,
    );
}

async function compareAfter(
    { queries, say }: Stage,
    observer: Observer,
    before: Survey,
    acknowledged: number,
) {
    say("read the data and the answers again");
    try {
        return compare(queries, before, await observer.survey(queries, acknowledged));
    } catch (error) {
        if (!(error instanceof ProbeFailure)) throw error;
        return { failures: [`the data cannot be read any more: ${error.message}`], queries: [] };
    }
}
