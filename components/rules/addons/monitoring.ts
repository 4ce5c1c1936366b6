// Rules for the add-on `monitoring`.

import { allowance } from "../../specification/allowances";
import { at } from "../../specification/input";
import type { Problem } from "../../specification/problems";
import type { CompleteSpec } from "../../specification/spec";
import { prometheusOf } from "../../plan/monitoring";
import type { Engine } from "../../engines/engine";
import type { Running } from "../../running/running";
import type { AddOn } from "./addon";
import type { Finding, Rule, RulesOf } from "../rule";

function problems(input: unknown, isNamed: boolean): Problem[] {
    const value = at(input, ["monitoring"]);
    const reason =
        'belongs to the add-on monitoring: add it (quorum:addons ["monitoring"]), or remove this key';
    return value === undefined || isNamed ? [] : [{ path: "monitoring", value, reason }];
}

function engineProblems({ monitoring }: CompleteSpec, engine: Engine): Problem[] {
    const value = monitoring?.image;
    const reason = `Quorum runs no exporter for ${engine.title}: remove this key`;
    return value === undefined || engine.exporter
        ? []
        : [{ path: "monitoring.image", value, reason }];
}

/** Refuses objects that Kubernetes does not know. Otherwise the update would fail at its end, after a wait for the CRDs. */
export function missingDefinitions(
    { monitoringKinds }: Running,
    { monitoring }: CompleteSpec,
): Finding[] {
    if (!monitoring || !monitoringKinds) return [];
    const { title, group, monitor, rules } = prometheusOf(monitoring);
    const missing = [monitor, rules].filter((kind) => !monitoringKinds.includes(kind));
    if (missing.length === 0) return [];
    return [
        {
            severity: "refused",
            path: "monitoring.kind",
            old: undefined,
            new: monitoring.kind,
            reason:
                `Kubernetes has no CRD for ${missing.join(" and ")} (${group}/v1). Install ${title} first, choose another ` +
                "quorum:monitoring.kind, or take monitoring out of quorum:addons (docs/monitoring.md).",
            override: allowance("room", "monitoring"),
        },
    ];
}

/** Who may read the metrics, as a sentence; nothing without the add-on. A wrong namespace or a missing label raises no error. */
export function readersOf({ monitoring }: CompleteSpec): string[] {
    if (!monitoring) return [];
    const { title, namespace } = prometheusOf(monitoring);
    const hint =
        monitoring.kind === "prometheus-operator" && Object.keys(monitoring.labels).length === 0
            ? " If your Prometheus selects monitors and rules by a label, as kube-prometheus-stack does, set quorum:monitoring.labels."
            : "";
    return [
        `the add-on monitoring makes objects for ${title}. Only pods of namespace ${namespace} may read the metrics ` +
            `(quorum:monitoring.namespace).${hint}`,
    ];
}

const readersRule: Rule = (old, wanted) =>
    readersOf(wanted)
        .filter((reason) => !readersOf(old).includes(reason))
        .map((reason) => ({
            severity: "announced",
            path: "monitoring",
            old: old.monitoring,
            new: wanted.monitoring,
            reason,
        }));

/** The change rules of the add-on's keys. */
const changes: RulesOf<`monitoring.${keyof NonNullable<CompleteSpec["monitoring"]>}`> = {
    "monitoring.kind": ["replaces the monitors and the rules", readersRule],
    "monitoring.namespace": ["changes the network policy", readersRule],
    "monitoring.labels": ["in place"],
    "monitoring.without": ["changes the rules"],
    "monitoring.runbooks": ["changes the rules"],
    "monitoring.image": ["replaces the exporters"],
};

/** The add-on `monitoring`. */
export const monitoring = {
    problems,
    engineProblems,
    changes,
    removal: "The monitors, the exporters and the dashboard are removed: NO ALERT FIRES ANY MORE.",
} satisfies AddOn & { changes: unknown };
