// The texts that editors show for the keys of a specification (describe-keys.ts): complete, and without repetition.
import { expect, test } from "vitest";
import { z } from "zod";
import { specSchema } from "../../../components/specification/spec.js";
import { describeKeys, type Part } from "../../../scripts/describe-keys.js";

const TIMEOUT = 300_000;

test("each key has a description, and a default or a requirement", { timeout: TIMEOUT }, () => {
    const texts = describeKeys();
    const faulty: string[] = [];
    const read = ({ properties = {}, required = [], ...part }: Part, path: readonly string[]) => {
        for (const [name, value] of Object.entries(properties)) {
            const key = [...path, name].join(".");
            const text = texts.get(key)!.join(" ");
            // The keys of a section have defaults of their own.
            const mustBeGiven = required.includes(name) || value.properties !== undefined;
            const isComplete = mustBeGiven || /\b(Default: |Required )/.test(text);
            if (text === "" || !isComplete || text.split("Default: ").length > 2) {
                faulty.push(`${key}: ${text}`);
            }
            read(value, [...path, name]);
        }
        const inner = part.items ?? part.additionalProperties;
        if (inner) {
            read(inner, path);
        }
    };
    read(z.toJSONSchema(specSchema, { io: "input" }) as Part, []);
    expect(faulty).toEqual([]);
});
