// The status judges the ways by which applications reach the database. test/servers/logins.test.ts has the logins themselves.
import { expect, test } from "vitest";
import type { FailedLogin } from "../../../components/pod/report.js";
import { A, after, B, C, metadata, type Scene } from "./scene.js";

const SERVICES = ["orders", "orders-read", "orders-pooler", "orders-pooler-read"];

/** A cluster with a pooler, whose members report these logins. */
function failing(scene: Scene, logins: [string, FailedLogin["cause"]][], members = scene.members) {
    const failedLogins = logins.map(([service, cause]) => ({ service, cause, message: "no" }));
    for (const member of scene.members)
        member.report = { failedLogins: members.includes(member) ? failedLogins : [] };
    scene.description = { services: SERVICES };
    scene.services.push(...SERVICES.slice(1));
    const instance = {
        metadata: metadata("orders-pooler-0", { "app.kubernetes.io/component": "pooler" }),
        status: { conditions: [{ type: "Ready", status: "True" }] },
    };
    scene.more.pods = [...scene.members.map(({ pod }) => pod), instance];
}

test.each<[string, FailedLogin["cause"], string, string, string]>([
    ["orders", "network", "critical", "through Service orders: no", "describe service orders;"],
    ["orders-read", "network", "warning", "through Service orders-read: no", "networkpolicies"],
    ["orders", "server", "warning", "through Service orders: no", "quorum logs orders"],
    ["orders", "password", "warning", "password in Secret orders-credentials", "rotate"],
    ["orders-pooler", "password", "warning", "which the database accepts", "--container follow"],
    [
        "orders-pooler-read",
        "network",
        "warning",
        "orders-pooler-read: no",
        "deployment/orders-pooler",
    ],
])("a login through %s that fails (%s) needs a person", (service, cause, verdict, what, remedy) => {
    expect(after((s) => failing(s, [[service, cause]]))).toMatchObject({
        verdict,
        problems: [
            {
                what: expect.stringContaining(what) as string,
                remedy: expect.stringContaining(remedy) as string,
            },
        ],
    });
});

test("a Service that fails is named, and not the pooler behind which it stands", () => {
    const { acceptsWrites, problems } = after((s) =>
        failing(s, [
            ["orders", "network"],
            ["orders-pooler", "server"],
        ]),
    );
    expect(acceptsWrites.reason).toBe("no connection through Service orders succeeds");
    expect(problems).toHaveLength(1);
});

const BROKEN: [string, "network"][] = [["orders", "network"]];

test.each<[string, (scene: Scene) => unknown, string[]?]>([
    ["one member gets through", (s) => failing(s, BROKEN, [s.of(A), s.of(B)])],
    [
        "a new primary has not tried yet",
        (s) => {
            failing(s, BROKEN);
            s.of(A).report = {};
        },
    ],
    [
        "the only member does not reach itself",
        (s) => {
            failing(s, BROKEN);
            s.of(A).observes({ quorum: 1 });
        },
        [A],
    ],
    [
        "a migration has not cut over",
        (s) => {
            failing(s, BROKEN);
            s.description = {
                ...s.description,
                migration: { host: "old", database: "app", clusterDomain: "local" },
            };
        },
    ],
])("a failed login says nothing if %s", (_, change, names) => {
    expect(after(change, names).verdict).toBe("healthy");
});

test("a member that takes no part hides no failure", () => {
    const status = after((s) => {
        failing(s, BROKEN, [s.of(A), s.of(B)]);
        s.of(C).observes({ counts: false });
    });
    expect(status.verdict).toBe("critical");
});

test("while a job runs, a failed login is shown and needs nobody yet", () => {
    const status = after((s) => {
        failing(s, [["orders-pooler", "password"]]);
        const labels = { "app.kubernetes.io/component": "rotation" };
        s.more.jobs = [{ metadata: metadata("job", labels), status: { active: 1 } }];
    });
    expect(status).toMatchObject({ verdict: "warning", problems: [] });
    expect(status.inProgress.at(-1)).toContain("Service orders-pooler refuses");
});
