// How an update writes its result, and reads that of the previous one. pod/reached.ts has the formats.

import * as pulumi from "@pulumi/pulumi";
import { NewerFormat } from "../pod/formats";
import { REACHED, type Reached, readReached } from "../pod/reached";
import { at, storedText } from "../specification/input";
import { specSchema } from "../specification/spec";

/** The data of the ConfigMap that stores {@link Reached}. */
export const writeReached = ({ stack, asked, specification }: Reached) => ({
    format: `${REACHED.current}`,
    stack,
    "asked.json": textOf(asked),
    "specification.json": textOf(specification),
});

const textOf = (input: unknown) => pulumi.output({ input }).apply(({ input }) => storedText(input));

/**
 * The migrations remove all keys that no longer exist. So an unknown key or add-on is a later release's, and an update would undo it
 * without a change rule.
 *
 * @throws Refused, NewerFormat
 */
export function reachedIn(name: string, data: Readonly<Record<string, string>>): Reached {
    const reached = readReached(name, data);
    const { specification } = reached;
    const unknown = (specSchema.safeParse(specification).error?.issues ?? []).flatMap((issue) => {
        if (issue.code === "unrecognized_keys")
            return issue.keys.map((key) => `the key ${[...issue.path, key].join(".")}`);
        const isAddOn = issue.code === "invalid_value" && issue.path[0] === "addons";
        return isAddOn ? `the add-on ${String(at(specification, issue.path))}` : [];
    });
    if (unknown.length === 0) return reached;
    throw new NewerFormat(`ConfigMap ${name}`, `this release does not know ${unknown[0]!}`);
}
