// Kubernetes' label selectors.

export type Labels = Readonly<Record<string, string>>;

interface Requirement {
    readonly key: string;
    readonly operator: string;
    readonly values?: readonly string[];
}

export interface LabelSelector {
    readonly matchLabels?: Labels;
    readonly matchExpressions?: readonly Requirement[];
}

function meets(labels: Labels, { key, operator, values = [] }: Requirement): boolean {
    const value = labels[key];
    const isListed = value !== undefined && values.includes(value);
    switch (operator) {
        case "In":
            return isListed;
        case "NotIn":
            // Also true without the label.
            return !isListed;
        case "Exists":
            return value !== undefined;
        case "DoesNotExist":
            return value === undefined;
        default:
            throw new Error(`Kubernetes has no operator "${operator}" in a label selector.`);
    }
}

/** True if a selector matches these labels. An empty selector matches everything. */
export function selects(selector: LabelSelector, labels: Labels): boolean {
    return (
        Object.entries(selector.matchLabels ?? {}).every(([key, value]) => labels[key] === value) &&
        (selector.matchExpressions ?? []).every((requirement) => meets(labels, requirement))
    );
}
