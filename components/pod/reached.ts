// The result of the last completed update, as its ConfigMap stores it. The key `format` has the number of its format (formats.ts).
//
//   1   has no number. It may have the key `toolsImage`, and default images that later releases refuse.
//   2   has neither.
//
// A release that removes or renames a key of the specification, or changes its meaning, appends a migration. A new key needs none.

import { Formats } from "./formats";
import { Refused } from "./log";

/** The result of the last update that completed the database. An add-on of that update may have failed. It is stored in a ConfigMap. */
export interface Reached {
    /** The stack that ran the update: `project/stack`. */
    readonly stack: string;
    /** The specification as the user wrote it. */
    readonly asked: unknown;
    /** The specification with all defaults of that time. */
    readonly specification: unknown;
}

type Data = Readonly<Record<string, string>>;

interface Keys1 {
    readonly toolsImage?: string;
    readonly agentImage?: string;
    readonly kine?: { readonly image?: string };
}

const withoutTools = (keys: Keys1): Keys1 =>
    Object.fromEntries(Object.entries(keys).filter(([key]) => key !== "toolsImage"));

/** A cluster keeps its defaults, but not a value that was asked for (rules/kept-defaults.ts). So these two count as asked for. */
function fromFormat1({
    stack,
    asked,
    specification,
}: Reached & Record<"asked" | "specification", Keys1>): Reached {
    const { agentImage, kine } = specification;
    const refused = {
        ...(agentImage === "node:24.11.1-bookworm-slim" && { agentImage }),
        ...(kine?.image === "rancher/kine:v0.16.4" && {
            kine: { ...asked.kine, image: kine.image },
        }),
    };
    return {
        stack,
        asked: { ...withoutTools(asked), ...refused },
        specification: withoutTools(specification),
    };
}

export const REACHED = new Formats<Reached>([fromFormat1]);

export const formatOfReached = (data: Data): number => Number(data["format"] ?? 1);

/** `name` is that of the ConfigMap. @throws Refused if it is damaged, and NewerFormat. */
export function readReached(name: string, data: Data): Reached {
    const what = `ConfigMap ${name}`;
    const format = formatOfReached(data);
    const objectIn = (key: string): object => {
        try {
            const value: unknown = JSON.parse(data[key] ?? "{}");
            if (value instanceof Object) return value;
        } catch {
            // Text that is no JSON has no object either.
        }
        throw new Refused(
            `${what} has no JSON object in ${key}: undo the change of that key. pulumi stack export has its value`,
        );
    };
    // A newer format need not have JSON there.
    REACHED.check(what, format);
    const [asked, specification] = ["asked.json", "specification.json"].map(objectIn);
    return REACHED.read(what, { format, stack: data["stack"] ?? "", asked, specification });
}
