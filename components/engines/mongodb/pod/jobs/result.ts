// What the last job of an update compares on MongoDB, beside the users.

import type { ResultJob, ResultVerbs } from "../../../../pod/jobs/verbs";
import type { ReplicaSet } from "../replica-set";
import type { Settings } from "../settings";

const PARAMETER = "setParameter.";

/** Settings that the server has as parameters, or in the answer of the command `profile`. Commands can change these while it runs. */
const CHANGEABLE: Readonly<Record<string, readonly string[]>> = {
    "systemLog.verbosity": ["parameters", "logLevel"],
    "systemLog.quiet": ["parameters", "quiet"],
    "operationProfiling.slowOpThresholdMs": ["profile", "slowms"],
    "operationProfiling.slowOpSampleRate": ["profile", "sampleRate"],
};

const pathOf = (name: string): readonly string[] =>
    name.startsWith(PARAMETER)
        ? ["parameters", name.slice(PARAMETER.length)]
        : (CHANGEABLE[name] ?? ["options", ...name.split(".")]);

const valueAt = (answer: unknown, path: readonly string[]): unknown =>
    path.reduce((part, key) => (part as Record<string, unknown> | undefined)?.[key], answer);

/** The server shows lists and documents in its own form, and hides some values. Those count as equal. */
function isEqual(found: unknown, wanted: string): boolean {
    if (typeof found === "boolean") return found === /^(true|1)$/i.test(wanted);
    if (typeof found === "number") return found === Number(wanted);
    return typeof found === "string" ? [wanted, "<password>"].includes(found) : found !== undefined;
}

export const resultVerbs = ({ plan }: ResultJob<Settings>, set: ReplicaSet): ResultVerbs => ({
    settings: async (member) => {
        const { parsed } = await set.run<{ parsed: object }>(member, { getCmdLineOpts: 1 });
        if (!plan.settings) return [];
        const running = {
            options: parsed,
            parameters: await set.run(member, { getParameter: "*" }),
            profile: await set.run(member, { profile: -1 }),
        };
        const differences = Object.entries(plan.settings)
            .map(([name, wanted]) => ({ name, wanted, found: valueAt(running, pathOf(name)) }))
            .filter(({ found, wanted }) => !isEqual(found, wanted))
            .map(
                ({ name, found = null, wanted }) =>
                    `${name} is ${JSON.stringify(found)} and not ${wanted}`,
            );
        return differences.length === 0
            ? []
            : [
                  `${member} has other settings: ${differences.join("; ")}. Correct quorum:settings, or restart that member if a command has changed them`,
              ];
    },
});
