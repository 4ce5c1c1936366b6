// Everything that a database cluster must know before it registers a resource: the values of its arguments, and what runs already.

import * as pulumi from "@pulumi/pulumi";
import { outputsIn, replaceOutputs, withUnknown } from "./specification/late";
import { type Problem, SpecError } from "./specification/problems";
import { Refusal } from "./specification/refusal";
import type { ClusterSpecInput, CompleteSpec } from "./specification/spec";
import type { Wording } from "./specification/wording";
import { factsOf } from "./plan/facts";
import { identifyingNamespace } from "./plan/names";
import { surroundingsOf } from "./plan/outside";
import { NO_NAMESPACE } from "./plan/site";
import { homeOf } from "./plan/topology";
import { clientOf } from "./running/provider";
import { hasPolicy, type Running } from "./running/running";
import { type Clients, inspect, type Inspection } from "./running/inspection";
import { storedResources } from "./running/state";
import {
    awaitDependencies,
    knowsHooks,
    sharedInUpdate,
    unknownText,
    valueIfKnown,
} from "./running/update";
import { acceptSpec } from "./rules/accept";
import { acceptPlaced } from "./rules/places";
import { checkOriginJob, checkParallel, checkPasswords, checkRights } from "./rules/reality";
import { checkBindings, checkReceivers } from "./rules/users";
import { hasChangedPasswords } from "./objects/credentials";
import { filesOf } from "./objects/files";
import { readIdentity } from "./objects/identity";
import { killedJobsOf } from "./objects/job";
import type { Platform } from "./objects/platform";
import { kubeconfigProblems } from "./platforms/existing-settings";

/** The arguments and options of a component. */
export interface Asked {
    readonly name: string;
    /** Returns the component. It exists only after the first `await`. */
    readonly component: () => pulumi.Resource;
    /** The specification, with its outputs. */
    readonly keys: unknown;
    readonly wording: Wording;
    readonly kubernetes: Platform;
    readonly opts: Pick<pulumi.ResourceOptions, "dependsOn" | "parent">;
}

export type Request = Awaited<ReturnType<typeof requestOf>>;

/**
 * Waits for the component's dependencies, looks at the running cluster, and accepts the specification with what it has found.
 *
 * @throws SpecError or another Refusal. Then nothing was changed.
 */
export async function requestOf(asked: Asked) {
    const { name, wording, kubernetes } = asked;
    const { input, unknown } = await valuesOf(asked);
    const checked = acceptSpec(input, [], wording).spec;
    const { urns, isPending } = await awaitDependencies(asked.component(), asked.opts);
    const clients = clientsOf(kubernetes, checked);
    const inspection = await inspect(clients, checked, urns.join());
    // With --continue-on-error, the outputs of a failed resource are unknown in an update too.
    if (!pulumi.runtime.isDryRun() && (inspection.isLater || unknown.length > 0)) {
        throw new Refusal(
            `${checked.name}: a resource that the database depends on has failed or was left out, so nothing was changed. Correct that, and run the whole update again.`,
        );
    }
    // Rights come first, because the provider's read would fail without them.
    const running =
        inspection.running && isPending ? withoutForecast(inspection.running) : inspection.running;
    checkRights(running, checked, wording);
    checkReceivers(running, checked, wording);
    const identity = await identify(asked, checked, { ...inspection, isPending });
    const accepted = acceptPlaced(input, inspection.running, wording);
    const { spec, engine, plan } = accepted;
    claimNamespace(name, spec, running, wording);
    // The first read of the state creates a provider. A saved plan must have it, so preview and update always read.
    const state = await sharedInUpdate(storedResources, storedResources);
    checkPasswords(running, spec, wording, hasChangedPasswords(state, spec, engine));
    for (const warning of checkBindings(running, spec, state)) await pulumi.log.warn(warning);
    checkOriginJob(running, spec);
    checkParallel(running, accepted);

    if (inspection.isLater || isPending) {
        const what = inspection.isLater
            ? "whether the database exists, and its state"
            : "the namespace, the rights and the room for new members";
        await pulumi.log.info(
            `${spec.name}: the update checks ${what}, after it has changed the resources that the database depends on.`,
        );
    }

    // A saved plan has each claim's `ignoreChanges`. So a preview that cannot look yet assumes the usual case, in which no claim is resized.
    const facts = factsOf(spec, plan, inspection.isLater ? { claims: [] } : inspection.running);
    const files = filesOf(engine, facts);
    const wanted = { ...spec, pods: files.pods };
    const hashes = unknown.some(({ path }) => path.startsWith("pod."))
        ? [files.roles, ...Object.values(files.pods)]
        : [];
    const unknownTexts = [...unknown.map(({ placeholder }) => placeholder), ...hashes];
    const stack = `${pulumi.getProject()}/${pulumi.getStack()}`;
    const { settings } = inspection;
    return {
        ...{ name, accepted, input, wording, stack, wanted, kubernetes, running, unknownTexts },
        state,
        hasLooked: running !== undefined && settings !== undefined,
        isLater: inspection.isLater,
        // Whoever creates a Kubernetes cluster may also create policies in it.
        hasAdmissionPolicy: running
            ? hasPolicy(running)
            : inspection.isLater || settings !== undefined,
        look: async () => (await inspect(clients, spec)).running,
        parts: {
            engine,
            facts,
            files,
            killedJobs: killedJobsOf(running, state),
            surroundings: kubernetes.surroundings ?? surroundingsOf(spec),
        },
        /** The component's inputs. Pulumi stores them, and the change rules compare the next update's inputs with them. */
        inputs: { ...withUnknown(wanted, unknownTexts), kubernetes: identity } as Record<
            string,
            unknown
        >,
    };
}

function clientsOf(
    { client, clusters = {}, foundClusters }: Platform,
    spec: CompleteSpec,
): Clients {
    const remotes = Object.entries(clusters)
        .filter(([zone]) => spec.zones.includes(zone) && zone !== (homeOf(spec) ?? zone))
        .flatMap(([zone, { options }]) => {
            const settings = foundClusters ? foundClusters[zone] : clientOf(options.provider!);
            return settings ? [[zone, pulumi.output(settings)] as const] : [];
        });
    return { home: client, remotes: Object.fromEntries(remotes) };
}

/** @throws SpecError if another database of this program creates the same namespace in the same Kubernetes cluster. */
function claimNamespace(
    name: string,
    spec: CompleteSpec,
    running: Running | undefined,
    wording: Wording,
): void {
    if (!spec.createNamespace || running?.identity === undefined) return;
    const creators = sharedInUpdate(claimNamespace, () => new Map<string, string>());
    const key = `${running.identity}/${spec.namespace}`;
    const other = creators.get(key);
    creators.set(key, other ?? name);
    if (other === undefined) return;
    const reason = `is also that of ${other}, and each would create and delete it: choose another. To share one, create it yourself, and set quorum:createNamespace false for both`;
    throw new SpecError([{ path: "namespace", value: spec.namespace, reason }], wording);
}

const SECRET =
    "is a secret, and Kubernetes would store it in clear. If it is not confidential, pass it through pulumi.unsecret";
const UNKNOWN_KEYS =
    "is one output that is not known yet, so its entries cannot be planned. Write a plain map or list, with outputs as its values";

/** Waits for the outputs in a specification. Those that a preview does not know keep their placeholders. */
async function valuesOf({ keys, wording }: Asked) {
    const values = new Map<string, unknown>();
    const unknown: { path: string; placeholder: string }[] = [];
    const problems: Problem[] = [];
    for (const { path, output, placeholder } of outputsIn(keys)) {
        // In a list, `undefined` differs from a value that is not known.
        const known = await valueIfKnown(output.apply((value) => [value]));
        if (await pulumi.isSecret(output)) problems.push({ path, value: "...", reason: SECRET });
        else if (!known && typeof placeholder === "string") unknown.push({ path, placeholder });
        else if (!known) problems.push({ path, value: "...", reason: UNKNOWN_KEYS });
        values.set(path, known ? known[0] : placeholder);
    }
    if (problems.length > 0) throw new SpecError(problems, wording);
    return {
        input: replaceOutputs(keys, ({ path }) => values.get(path)) as ClusterSpecInput,
        unknown,
    };
}

/** The running state without the parts that resources of the same update may still provide. */
const withoutForecast = ({ consents = {}, ...running }: Running): Running => ({
    ...running,

    inventory: undefined,
    quotas: [],
    missingRights: [],
    refusedSecrets: {},
    isNamespaceExpected: true,
    consents: Object.fromEntries(
        Object.entries(consents).filter(([, consent]) => consent !== "no Secret"),
    ),
});

const INLINE =
    "An inline program does not get the envVars of its workspace, as the provider does: name the kubeconfig in the provider, or in existingPlatform.";

/**
 * Reads the identity of Kubernetes through the provider, and checks that the look has seen the same cluster. Resolves to the identity that
 * the change rules compare.
 */
async function identify(
    { name, wording, kubernetes, opts }: Asked,
    spec: CompleteSpec,
    inspection: Inspection & { readonly isPending: boolean },
) {
    const { running, failure = "", isLater, isPending } = inspection;
    const namespace = identifyingNamespace(spec);
    // The provider's own message for a wrong context advises to delete the state's resources.
    const problems =
        inspection.settings && !running ? kubeconfigProblems({}, inspection.settings) : [];
    if (problems.length > 0) throw new SpecError(problems, wording);
    const isMissing = running !== undefined && !spec.createNamespace && !running.namespace;
    if (isMissing && !isPending) return NO_NAMESPACE;
    // A preview must be able to plan the change of a platform that lets this machine in.
    const isOptional = kubernetes.isCreated && pulumi.runtime.isDryRun();
    if (isOptional && !running && !isLater) {
        await pulumi.log.warn(
            `${spec.name}: the running database could not be read from Kubernetes (${failure}).`,
        );
    }
    const { first, all } = readIdentity(name, kubernetes, {
        namespace,
        isSkipped: isMissing || isLater || isOptional,
        parent: opts.parent,
    });
    // Only a provider that reaches a real cluster reads a UID.
    const uid = knowsHooks() ? await valueIfKnown(first) : undefined;
    if (uid !== undefined && !running) {
        throw new Refusal(
            `${spec.name}: the running database could not be read from Kubernetes (${failure}), so nothing was changed.${inspection.settings ? " Run the update again when Kubernetes answers. A proxy must be the kubeconfig's proxy-url: Quorum does not read HTTPS_PROXY." : ` ${INLINE}`}`,
        );
    }
    if (uid !== undefined && uid !== running?.identity) {
        throw new Refusal(
            `${spec.name}: this program reads another Kubernetes cluster than its provider changes, so nothing was changed. The UID of namespace ${namespace} is ` +
                `${running?.identity ?? "unknown"} for the program, and ${uid} for the provider. ${INLINE}`,
        );
    }
    if (kubernetes.isCreated) return undefined;
    // A plain value, because a saved plan must have the same dependencies as its update.
    const known = await valueIfKnown(pulumi.output([all]));
    return known ? known[0] : unknownText();
}
