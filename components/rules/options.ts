// Pulumi's resource options that a database cluster refuses. docs/library.md says what the others do.

import type * as pulumi from "@pulumi/pulumi";
import { Refusal } from "../specification/refusal";

const NEVER_REPLACED =
    "a database is never replaced. To begin again, use another name, or restore with the argument origin";

/** Option -> why it is refused. */
const REFUSED = {
    ignoreChanges:
        "it would hide a change from the change rules, and the members would still get it. Leave the argument unchanged instead",
    retainOnDelete:
        'members that leave would keep running. To keep the data, use storage.onDelete "keep", which is the default',
    customTimeouts: "it has no effect on a component. Use the argument membershipTimeout",
    replaceOnChanges: NEVER_REPLACED,
    replacementTrigger: NEVER_REPLACED,
    replaceWith: NEVER_REPLACED,
    envVarMappings:
        "it is an option of providers, and Quorum does not pass it on. Name the kubeconfig in the provider",
    stateMigrations:
        "it would rewrite the state that the change rules compare with. To rename or move a database, use the option aliases",
    urn: "a database cannot be looked up. Use the outputs of its stack",
    id: "a database cannot be looked up. To take kept data over, use the argument adopt",
} satisfies Partial<Record<keyof pulumi.ComponentResourceOptions, string>>;

/** A plugin gets every option, with an empty value if the program has none. */
const isSet = (value: unknown): boolean =>
    Array.isArray(value) || (value && Object.getPrototypeOf(value) === Object.prototype)
        ? Object.values(value).some(isSet)
        : value !== undefined && value !== null && value !== false && value !== "";

/** @throws Refusal with every option that a database cluster cannot follow. */
export function checkOptions(name: string, opts: pulumi.ComponentResourceOptions): void {
    const refused = Object.entries(REFUSED)
        .filter(([option]) => isSet(opts[option as keyof typeof REFUSED]))
        .map(([option, reason]) => `${name}: the option ${option} is refused: ${reason}.`);
    if (refused.length > 0) throw new Refusal(refused.join("\n"));
}
