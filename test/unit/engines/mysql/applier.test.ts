// The applier's patterns, and the refusal of users that it cannot keep apart. test/servers/mysql/applier.test.ts has a real applier.
import * as fc from "fast-check";
import { describe, expect, test } from "vitest";
import { mysql } from "../../../../components/engines/mysql/mysql.js";
import { databasePatterns } from "../../../../components/engines/mysql/pod/applier.js";
import { objectsIn } from "../../../../components/engines/mysql/pod/object-grants.js";
import { SANDBOX_STORE } from "../../../../sandbox/index.js";
import { given } from "../../given.js";

describe("the patterns of the applier's databases", () => {
    const WILDCARDS: Partial<Record<string, string>> = { "\\_": "_", _: ".", "%": ".*" };
    const source = databasePatterns()
        .map((pattern) => pattern.replaceAll(/\\_|[_%]/g, (part) => WILDCARDS[part]!))
        .join("|");
    const PROTECTED = ["mysql", "sys", "quorum"];

    test.each(PROTECTED)("leave out %s, also where names ignore case", (name) => {
        expect(name).not.toMatch(new RegExp(`^(${source})$`, "i"));
    });

    test("cover every other name that the configuration accepts", async () => {
        const covered = new RegExp(`^(${source})$`);
        const near = fc.stringMatching(/^[msq][yu][so]?[qr]?[lu]?m?_?$/);
        const names = fc.oneof(near, fc.stringMatching(/^[a-z][a-z0-9_]{0,7}$/));
        const property = fc.property(
            names,
            (name) => covered.test(name) !== PROTECTED.includes(name),
        );
        await fc.assert(property, { numRuns: 5000 });
    });
});

test("partial_revokes is refused beside a database whose grants have an escaped underscore", () => {
    const partial = {
        settings: { partial_revokes: "ON" },
        allowChanges: ["setting:partial_revokes"],
    };
    expect(given(mysql).problemsOf(partial)).toEqual([]);
    expect(given(mysql).problemsOf({ ...partial, database: "my_shop" })).toMatchObject([
        { path: "settings.partial_revokes", reason: expect.stringContaining("my_shop") as string },
    ]);
});

test.each([
    ["GRANT SELECT ON `app`.`a``b` TO `r`@`%`", "TABLE a`b"],
    ['GRANT EXECUTE ON PROCEDURE "app"."p" TO "r"@"%"', "PROCEDURE p"],
    ["/* by hand */ revoke select (id)\non table app . t from r", "TABLE t"],
    ["REVOKE EXECUTE ON FUNCTION`f` FROM r", "FUNCTION f"],
    ["REVOKE SELECT ON tables FROM r", "TABLE tables"],
    ["CREATE INDEX i ON t (n)", ""],
])("the object of %j", (statement, expected) => {
    const objects = objectsIn(statement, "app");
    expect(objects.map(({ kind, name }) => `${kind} ${name}`).join()).toBe(expected);
});

describe("users that do not trust each other", () => {
    const refusals = (changes: object) =>
        given(mysql)
            .problemsOf(changes)
            .map(({ path, reason }) => `${path}: ${reason}`);
    const users = { reports: { access: { app: "read" } } };
    const alone = { replicas: 1, zones: ["a"] };

    test("are refused with the entry that allows them", () => {
        expect(refusals({ users })).toEqual([
            "users.reports: has other rights than app, and on MySQL's replicas and in its restores one user can gain the rights of all others " +
                '(SECURITY.md). Use separate clusters. If they trust each other, keep this entry: quorum:allowChanges ["trust:users"]',
        ]);
        expect(refusals({ users, allowChanges: ["trust:users"] })).toEqual([]);
    });

    test.each([
        [
            "a right on the server",
            { users: { shop: { access: { app: "owner" }, rights: ["monitor"] } } },
            "users",
        ],
        [
            "one member with backups",
            { ...alone, users, addons: ["backup"], backup: { store: SANDBOX_STORE } },
            "users",
        ],
        [
            "Kine, also if the users trust each other",
            { addons: ["kine"], allowChanges: ["trust:users"] },
            "kine",
        ],
        ["any user before 9.7", { version: "8.4.2" }, "server"],
    ])("include %s", (_, changes, who) => {
        expect(refusals(changes)).toEqual([expect.stringContaining(`["trust:${who}"]`)]);
    });

    test.each([
        ["all have the same rights", { users: { shop: { access: { app: "owner" } } } }],
        [
            "8.4 has a limited applier",
            {
                version: "8.4.2",
                settings: { partial_revokes: "ON" },
                allowChanges: ["setting:partial_revokes"],
            },
        ],
        ["no log is applied", { ...alone, users, addons: ["kine"] }],
    ])("need no entry if %s", (_, changes) => {
        expect(refusals(changes)).toEqual([]);
    });
});
