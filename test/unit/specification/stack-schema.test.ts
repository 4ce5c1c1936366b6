// The schema of stack files is that of the specification, takes the stacks of this repository, and marks errors.
import { readdirSync, readFileSync } from "node:fs";
import path from "node:path";
import { format, resolveConfig } from "prettier";
import { expect, test } from "vitest";
import { parse } from "yaml";
import { z } from "zod";
import { PROGRAM_KEYS } from "../../../components/specification/config.js";
import { stackSchema } from "./stack-schema.js";

const ROOT = path.resolve(import.meta.dirname, "../../..");
const FILE = path.join(ROOT, "docs/stack-schema.json");

const written = readFileSync(FILE, "utf8");
const schema = z.fromJSONSchema(JSON.parse(written) as z.core.JSONSchema.JSONSchema);
const isValid = (config: object): boolean => schema.safeParse({ config }).success;

test(
    "the schema is that of the specification (npm run changes:table)",
    { timeout: 300_000 },
    async () => {
        const text = JSON.stringify(stackSchema());
        expect(written).toBe(
            await format(text, { ...(await resolveConfig(FILE)), filepath: FILE }),
        );
    },
);

/** An interrupted test or benchmark leaves a stack file, which is left out here as in .gitignore. */
const stacks = readdirSync(ROOT).filter((file) => /^Pulumi\.(?!test-|bench).+\.yaml$/.test(file));

test.each(stacks)("%s names the schema and is valid by it", (file) => {
    const text = readFileSync(path.join(ROOT, file), "utf8");
    expect(text.split("\n")[0]).toBe("# yaml-language-server: $schema=docs/stack-schema.json");
    expect(schema.safeParse(parse(text)).error).toBeUndefined();
});

test.each([
    { "quorum:replicas": 5, "quorum:storage": { size: "20Gi" }, "gcp:project": "acme" },
    // As `pulumi config set` writes them.
    { "quorum:replicas": "5", "quorum:adopt": "true", "quorum:zones": '["a", "b"]' },
    { "quorum:version": 18, "quorum:settings": { max_connections: 400, autocommit: true } },
    { "quorum:kubeconfig": { secure: "AAAB" }, "quorum:context": "kind-kind" },
    { "quorum:clusters": { a: { context: "zone-a", server: "https://10.0.0.1:6443" } } },
])("a right configuration is valid: %j", (config) => {
    expect(isValid(config)).toBe(true);
});

test.each([
    { "quorum:replica": 5 },
    { replica: 5 },
    { "quorum:storage": { siz: "20Gi" } },
    { "quorum:storage.size": "20Gi" },
    { "quorum:engine": "oracle" },
    { "quorum:replicas": "five" },
    { "quorum:replicas": 0 },
    { "quorum:adopt": "yes" },
    { "quorum:clusters": { a: { context: "zone-a" } } },
])("a wrong configuration is not: %j", (config) => {
    expect(isValid(config)).toBe(false);
});

test("the keys of the program are in it, too", () => {
    expect([...PROGRAM_KEYS].filter((key) => !written.includes(`"quorum:${key}"`))).toEqual([]);
});
