// Uniform resource names: `urn:pulumi:STACK::PROJECT::PARENT-TYPES$TYPE::NAME`.

export const ROOT_STACK_TYPE = "pulumi:pulumi:Stack";

/** The parts that all URNs of a stack have in common. */
export interface StackIdentity {
    stack: string;
    project: string;
}

export function createUrn(at: StackIdentity, parent: string, type: string, name: string): string {
    const [, , parentType = ""] = parent.split("::");
    const qualified =
        parentType === "" || parentType === ROOT_STACK_TYPE ? type : `${parentType}$${type}`;
    return `urn:pulumi:${at.stack}::${at.project}::${qualified}::${name}`;
}
