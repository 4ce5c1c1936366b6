// The files of a stack's configuration as they were typed, for unquoted.ts. Pulumi does not tell a program about `--config-file`.

import { existsSync, readFileSync } from "node:fs";
import * as path from "node:path";
import { parse } from "yaml";
import { fromJson, PROGRAM_KEYS } from "./config";
import { at } from "./input";
import { plainProblems, type Problem } from "./problems";
import { SPEC_KEYS } from "./spec";
import { changedValues, numbersForText } from "./unquoted";

export interface StackPlace {
    /** The folder with the project's file. */
    readonly root: string;
    readonly project: string;
    readonly stack: string;
}

/** The values of a configuration that Pulumi has changed. `values` is that of `stackConfig`. */
export function unquotedProblems(
    values: Readonly<Record<string, string>>,
    place: StackPlace,
): Problem[] {
    const files = filesOf(place);
    const problems = Object.entries(values)
        .filter(([key]) => SPEC_KEYS.includes(key) || PROGRAM_KEYS.has(key))
        .flatMap(([key, text]) => {
            const arrived = /^[[{]/.test(text) ? fromJson(text) : text;
            // Such a value is refused anyway, and may be nested too deeply to be compared.
            if (plainProblems(arrived).length > 0) return [];
            const changed = [
                ...files.map(({ name, valueOf }) => [name, valueOf(key)] as const),
                // JSON loses digits in the same way.
                ["its JSON", arrived !== text && asTyped(text)] as const,
            ].flatMap(([name, typed]) => changedValues(typed, arrived, name, [key]));
            return [...changed, ...numbersForText(key, arrived)];
        });
    return [...Map.groupBy(problems, ({ path }) => path).values()].map(([first]) => first!);
}

/** The stack's file and the project's, each with the value of a key in it. */
function filesOf({ root, project, stack }: StackPlace) {
    const read = (name: string) => {
        const file = path.resolve(root, name);
        return existsSync(file) ? asTyped(readFileSync(file, "utf8")) : undefined;
    };
    const valueIn = (file: unknown, key: string) =>
        at(file, ["config", `${project}:${key}`]) ?? at(file, ["config", key]);
    return ["yaml", "yml", "json"].flatMap((extension) => {
        const projectName = `Pulumi.${extension}`;
        const ofProject = read(projectName);
        if (!ofProject) return [];
        const folder = at(ofProject, ["stackConfigDir"]) as string | undefined;
        const stackName = path.join(folder ?? "", `Pulumi.${stack}.${extension}`);
        const ofStack = read(stackName);
        const declared = (key: string) => {
            const found = valueIn(ofProject, key);
            return at(found, ["value"]) ?? at(found, ["default"]) ?? found;
        };
        return [
            { name: stackName, valueOf: (key: string) => valueIn(ofStack, key) },
            { name: projectName, valueOf: declared },
        ];
    });
}

/** YAML with every value as text. Pulumi also takes a lone CR for the end of a line. The check for repeated keys would take quadratic time. */
const asTyped = (text: string): unknown =>
    parse(text.replaceAll(/\r\n?/g, "\n"), {
        schema: "failsafe",
        merge: true,
        uniqueKeys: false,
        maxAliasCount: -1,
        logLevel: "silent",
    });
