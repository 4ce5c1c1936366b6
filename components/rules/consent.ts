// Rules for Secrets and clusters of other namespaces: a specification can name any of them, so each must consent.

import type * as pulumi from "@pulumi/pulumi";
import { Refusal } from "../specification/refusal";
import type { CompleteSpec } from "../specification/spec";
import { consentCommand, fullName, type Read, readsOf, type SecretName } from "../plan/reads";
import type { Connection } from "../running/connection";
import { type Consent, readConsent } from "../running/consent";
import { hookOfUpdate, knowsHooks } from "../running/update";
import type { Running } from "../running/running";
import type { Circumstances, Finding } from "./rule";

function reasonOf(consent: Exclude<Consent, "given">, secret: SecretName, reader: string): string {
    const [name, command] = [fullName(secret), consentCommand(secret, reader)];
    switch (consent) {
        case "withheld":
            return `Secret ${name} does not let namespace ${reader} read it. Its owner allows that with: ${command}`;
        case "no Secret":
            return `Secret ${name} does not exist. When it does, its owner lets namespace ${reader} read it with: ${command}`;
        case "unknown":
            return (
                `Secret ${name} could not be asked whether namespace ${reader} may read it. Kubernetes must answer, and the login must ` +
                "be allowed to get that Secret. A Secret in the cluster's own " +
                "namespace needs none of this."
            );
    }
}

function findingOf({ path, secret, text }: Read, reader: string, running?: Running): Finding {
    const change = { path, old: undefined, new: undefined };
    const isOwn = secret.namespace === reader;
    const consent = isOwn ? "given" : (running?.consents?.[fullName(secret)] ?? "unknown");
    if (consent === "given") return { ...change, severity: "announced", reason: text };
    if (consent !== "unknown") {
        return { ...change, severity: "refused", reason: reasonOf(consent, secret, reader) };
    }
    // For example on platform gke, before the first update has created Kubernetes.
    const reason = `${text} The update stops until that Secret exists and consents: ${consentCommand(secret, reader)}`;
    return { ...change, severity: "announced", reason };
}

/** Announces what an update begins to read or sends to another place, and refuses what is known to have no consent. */
export function readFindings(
    old: CompleteSpec | undefined,
    wanted: CompleteSpec,
    { running, kind }: Partial<Circumstances>,
): Finding[] {
    // A cluster that has its data reads no archive or cluster again, and these may be gone. It still follows a server.
    const isFormed = kind === "running" || kind === "recordLost";
    const reading = isFormed && !wanted.origin?.server ? { ...wanted, origin: undefined } : wanted;
    const before = old ? readsOf(old).map(({ text }) => text) : [];
    return readsOf(reading)
        .filter(({ text }) => !before.includes(text))
        .map((read) => findingOf(read, wanted.namespace, running));
}

/**
 * The hooks of a Role and its binding in another namespace: Pulumi writes them only if all these Secrets consent at that moment. Pods
 * cannot enforce this, because the specification chooses their image. The findings above cannot either: `--target` skips them.
 */
export function consentHooks(
    name: string,
    secrets: readonly SecretName[],
    reader: string,
    connection: Connection | undefined,
): pulumi.ResourceHookBinding | undefined {
    if (!knowsHooks()) return undefined;
    const hook = hookOfUpdate(name, async () => {
        for (const secret of secrets) {
            const ask = () => connection?.ask((config) => readConsent(config, secret, reader));
            // After a failure the connection logs in again. Its login may have expired during a long update.
            const consent = (await ask()) ?? (await ask()) ?? "unknown";
            if (consent !== "given") throw new Refusal(reasonOf(consent, secret, reader));
        }
    });
    return { beforeCreate: [hook], beforeUpdate: [hook] };
}
