// Large specifications: accepted ones fit where they are stored, and others get a short refusal.
import { expect, test } from "vitest";
import { acceptSpec } from "../../../components/rules/accept.js";
import { refusalLines, refusalOf } from "../refused.js";

const GOOD = {
    name: "orders",
    engine: "mysql",
    zones: ["a", "b", "c"],
    allowChanges: ["trust:users"],
};

const many = (count: number, valueOf: (name: string) => unknown, prefix = "tenant_") =>
    Object.fromEntries(
        Array.from({ length: count }, (_, at) => `${prefix}${at}`).map((name) => [
            name,
            valueOf(name),
        ]),
    );

const tenants = (count: number, prefix?: string) => ({
    users: many(count, (name) => ({ access: { [name]: "owner" } }), prefix),
    databases: many(count, () => ({}), prefix),
});

test.each([
    [2000, "t".repeat(27)],
    [3000, "tenant_"],
])("%i tenants with names like %s1234 are accepted", (count, prefix) => {
    const { spec } = acceptSpec({ ...GOOD, ...tenants(count, prefix) });
    expect(Object.keys(spec.users!)).toHaveLength(count);
});

const nested = Array.from({ length: 10_000 }).reduce((inner) => ({ a: inner }), 1);

test.each([
    [
        /^quorum:databases = .*: has 5001 entries, and may have 5000/,
        { databases: many(5001, () => ({})) },
    ],
    [/^quorum:settings = .*: has 501 entries, and may have 500/, { settings: many(501, () => 1) }],
    [
        /^quorum:pod = .*: has 293 KiB, and may have 64/,
        { pod: { annotations: { a: "a".repeat(300_000) } } },
    ],
    [/^quorum:settings(\.a)+ = .*: is nested deeper/, { settings: nested }],
    // The first is too large only with its defaults.
    [/^the whole specification = .*: would take more than 1000 KiB/, tenants(4000)],
    [/^the whole specification = .*: would take more than 1000 KiB/, tenants(5000, "t".repeat(27))],
])("%s", (line, over) => {
    expect(refusalLines({ ...GOOD, ...over })).toEqual([expect.stringMatching(line)]);
});

test.each([
    [
        "a wrong database",
        { ...tenants(3000), users: many(3000, () => ({ access: { no: "read" } })) },
    ],
    ["a misspelt key", { users: many(5000, () => ({ acess: {} })) }],
    ["no access", { users: many(5000, () => ({})) }],
    ["an unknown key", many(4000, () => 1)],
    ["an unknown setting", { settings: many(500, () => 1) }],
])("many entries with %s get a short refusal", (_, over) => {
    const { message } = refusalOf({ ...GOOD, ...over });
    expect(message).toContain("has more than 50 problems");
    expect(message.length).toBeLessThan(30_000);
});
