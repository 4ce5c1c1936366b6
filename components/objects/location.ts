// Where a database is: its name, its namespace and its Kubernetes cluster. With other values, Pulumi would change or delete the objects of
// another database. The change rules refuse that, but they do not run in every update, and they run after Pulumi has stored a provider.

import * as pulumi from "@pulumi/pulumi";
import { setTimeout } from "timers/promises";
import { isDeepStrictEqual } from "util";

import { asKnown } from "../specification/late";
import { Refusal } from "../specification/refusal";
import type { ClusterSpec } from "../specification/spec";
import { inConfiguration } from "../specification/wording";
import { identifyingNamespace } from "../plan/names";
import { type KubernetesIdentity, NO_NAMESPACE } from "../plan/site";
import { type ClientSettings, connect, hasKubeconfig, reasonOf } from "../running/client";
import { readUid } from "../running/objects";
import { storedOutputs, type StoredResource, storedResources } from "../running/state";
import {
    hookOfUpdate,
    knowsHooks,
    revealed,
    sharedInUpdate,
    valueIfKnown,
} from "../running/update";
import type { AcceptedSpec } from "../rules/accept";
import { otherKubernetes, refusals } from "../rules/changes";
import { ChangeRefusedError, describe } from "../rules/remarks";
import type { Platform } from "./platform";

const LOCATION = "quorum:index:Location";

interface Stored {
    readonly name: string;
    readonly namespace: string;
    /** Left out if the platform creates the cluster. */
    readonly kubernetes?: KubernetesIdentity;
    readonly identifyingNamespace: string;
    /** The ID of the provider, or zone -> the ID of its provider. Unlike a URN, it stays when something is renamed. */
    readonly providers: string | Readonly<Record<string, string>>;
}

const locationsIn = (state: readonly StoredResource[]): Stored[] =>
    state
        .filter(({ type }) => type === LOCATION)
        .map(({ outputs }) => outputs as unknown as Stored);

export interface LocationArgs {
    readonly spec: ClusterSpec;
    readonly platform: Platform;
    /** The inputs of the database's component. */
    readonly inputs: Readonly<Record<string, unknown>>;
    /** Whether to compare with the state. The change rules do that if they run. */
    readonly mustCompare: boolean;
}

/** A resource without an object and without inputs. So the state keeps its outputs, also if an update fails or leaves it out. */
export class Location extends pulumi.ComponentResource {
    /** Resolves to the inputs that the change rules have accepted last. Fails with a Refusal if the database is elsewhere than the state says. */
    public readonly checked: Promise<unknown>;

    public constructor(name: string, args: LocationArgs, parent: pulumi.Resource) {
        super(LOCATION, name, {}, { parent });
        this.checked = this.checkAndStore(name, args);
    }

    /** The base class would store empty outputs when this method ends. */
    protected override async initialize(): Promise<void> {
        // The base class calls this method before the constructor has set any field.
        await Promise.resolve();
        await this.checked;
    }

    private async checkAndStore(
        name: string,
        { spec, platform, inputs, mustCompare }: LocationArgs,
    ) {
        const place = {
            name: spec.name,
            namespace: spec.namespace,
            kubernetes: inputs["kubernetes"],
        };
        const urn = (await valueIfKnown(this.urn))!;
        const stored = mustCompare ? await storedOutputs(urn) : {};
        const differs = ([key, value]: [string, unknown]) =>
            stored[key] !== undefined &&
            !isDeepStrictEqual(stored[key], asKnown(value, stored[key]));
        const changed = Object.entries(place)
            .filter(differs)
            .map(([key, value]) =>
                key === "kubernetes"
                    ? "the Kubernetes cluster is another one"
                    : `the ${key} was ${JSON.stringify(stored[key])}, and is ${JSON.stringify(value)}`,
            );
        if (changed.length > 0) {
            throw new Refusal(
                `${name}: ${changed.join("; ")}. The name, the namespace and the Kubernetes cluster of a database cannot change. Set them back.`,
            );
        }
        const { clusters, options } = platform;
        const accepted = stored["accepted"] ?? inputs;
        this.registerOutputs({
            ...place,
            accepted,
            identifyingNamespace: identifyingNamespace(spec),
            providers: clusters
                ? Object.fromEntries(
                      Object.entries(clusters).map(([zone, each]) => [
                          zone,
                          each.options.provider!.id,
                      ]),
                  )
                : options.provider!.id,
        });
        return accepted;
    }
}

/** `NAMESPACE/NAME` -> the database of this program. */
const declared = () => sharedInUpdate(declared, () => new Map<string, Declared>());

type Declared = Pick<AcceptedSpec, "spec" | "wording">;

/** Lets the hooks of the providers know a database's `allowChanges`, and how its messages name keys. */
export function declareDatabase(database: Declared): void {
    declared().set(`${database.spec.namespace}/${database.spec.name}`, database);
}

/**
 * The hooks of a provider. They keep the state's kubeconfig if the new one leads to another Kubernetes cluster: `destroy` and `refresh`
 * use the stored one, and run no check.
 */
export function providerHooks(name: string): pulumi.ResourceHookBinding | undefined {
    if (!knowsHooks()) return undefined;
    const settingsIn = async (inputs: unknown): Promise<ClientSettings> => {
        const { kubeconfig, context, cluster } = (await revealed(inputs)) as ClientSettings;
        return { kubeconfig, context, cluster };
    };
    const hook = hookOfUpdate(`${name}-same-kubernetes`, async ({ id, oldInputs, newInputs }) => {
        const settings = await settingsIn(newInputs);
        if (isDeepStrictEqual(settings, await settingsIn(oldInputs))) return;
        for (const stored of locationsIn(await storedResources())) {
            if (stored.kubernetes !== undefined) await checkKubernetes(stored, id, settings);
        }
    });
    return { beforeUpdate: [hook] };
}

async function checkKubernetes(stored: Stored, provider: string, settings: ClientSettings) {
    const byZone = (value: Stored["providers"]) =>
        typeof value === "string" ? { "": value } : value;
    const zone = Object.entries(byZone(stored.providers)).find(([, id]) => id === provider)?.[0];
    if (zone === undefined) return;
    const metadata = { name: stored.identifyingNamespace };
    const read = async () => {
        if (!hasKubeconfig(settings)) throw new Error("this process has no kubeconfig");
        return readUid(await connect(settings), { apiVersion: "v1", kind: "Namespace", metadata });
    };
    const uid = await read().catch((error: unknown) => {
        throw new Refusal(
            `${stored.name}: the running database could not be read from Kubernetes with the new kubeconfig or context (${reasonOf(error)}), so nothing was changed. Check both, and run the update again.`,
        );
    });
    const findings = otherKubernetes(byZone(stored.kubernetes!)[zone]!, uid ?? NO_NAMESPACE, zone);
    if (findings.length === 0) return;
    const { spec, wording = inConfiguration(pulumi.getProject()) } =
        (await declarationOf(stored)) ?? {};
    if (refusals(findings, spec?.allowChanges ?? []).length === 0) return;
    const texts = findings.map((each) => `${stored.name}: ${wording.say(describe(each))}`);
    throw new ChangeRefusedError(findings, texts);
}

/** How long a hook waits for a database, in seconds. A program may await something between the platform and the component. */
const DECLARATION_SECONDS = 30;

/** `undefined` if the program no longer has the database. */
async function declarationOf({ namespace, name }: Stored): Promise<Declared | undefined> {
    const key = `${namespace}/${name}`;
    for (let waited = 0; waited < DECLARATION_SECONDS && !declared().has(key); waited++)
        await setTimeout(1000);
    return declared().get(key);
}
