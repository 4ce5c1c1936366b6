// One MySQL cluster, changed by hand. With the real CLI, the program asks
// Kubernetes what runs before it plans anything. test/unit/rules/reality.test.ts shows its conclusion from each answer.
import { afterAll, describe, expect, test } from "vitest";
import { kubeconfigPath } from "../../../sandbox/index.js";

import { status } from "../../harness/pods/command.js";
import { LOCAL_STORAGE, Stack, succeeded } from "../../harness/pods/stack.js";
import { openConnection } from "../../harness/pods/mysql-client.js";
import { mysqlGroup } from "../../harness/pods/subjects.js";
import { openTrial } from "../../harness/pods/trial.js";

const { engine, image, container } = mysqlGroup;
const settings = { default_time_zone: "+01:00" };
const config = { ...mysqlGroup.config, storage: LOCAL_STORAGE, engine, image, settings };
const trial = openTrial({ cluster: "real", images: [engine], container, config });

test("every member of a new cluster runs with quorum:settings", async () => {
    await trial.up();
    for (const zone of ["a", "b", "c"]) {
        const value = await trial.admin(
            trial.member(zone),
            "--skip-column-names",
            "--execute",
            "SELECT @@global.time_zone",
        );
        expect(value.trim()).toBe("+01:00");
    }
    await expect
        .poll(() => status(trial.namespace), { timeout: 30_000 })
        .toMatch(/^Needs a person +no$/m);
});

test("an application can use named time zones, triggers, functions, and tables without a primary key", async () => {
    const { password } = new URL((await trial.outputs())["connection"] as string);
    const application = await openConnection(await trial.namespace.serviceIp("real"), password);
    try {
        for (const statement of [
            "SET time_zone = 'Europe/Berlin'",
            "CREATE TABLE counted (n INT)",
            "CREATE TRIGGER doubles BEFORE INSERT ON counted FOR EACH ROW SET NEW.n = 2 * NEW.n",
            "CREATE FUNCTION half(n INT) RETURNS INT DETERMINISTIC RETURN n DIV 2",
            "INSERT INTO counted VALUES (21)",
        ]) {
            await application.query(statement);
        }
        const [rows] = await application.query("SELECT n, half(n) AS half FROM counted");
        expect(rows).toEqual([{ n: 42, half: 21 }]);
    } finally {
        application.destroy();
    }
});

test("the agent's command show-passwords prints the Secret with the passwords", async () => {
    const { namespace } = trial;
    const { data, metadata } = await namespace.get<{ data: object; metadata: { labels: object } }>(
        "secret",
        "real-credentials",
    );
    const command = ["node", "/quorum/program/agent.js", "show-passwords", engine];
    expect(JSON.parse(await namespace.inside(trial.member("a"), "agent", ...command))).toEqual({
        apiVersion: "v1",
        kind: "Secret",
        type: "Opaque",
        metadata: { name: "real-credentials", namespace: "real", labels: metadata.labels },
        data,
    });
});

test("`--target` does not bypass a refusal", async () => {
    const older = { version: "8.4.10", image: "localhost/mysql:8.4" };
    const { exitCode, output } = await trial.preview(older, "--target", "**::database-a-0");
    expect(exitCode).not.toBe(0);
    expect(output).toContain("MySQL cannot go back");
});

describe("a second stack", () => {
    let other: Stack;
    afterAll(() => other.remove());

    test("is refused while the database runs, even if the stack would adopt its data", async () => {
        other = await Stack.open("test-real-other", kubeconfigPath());
        const wanted = { ...config, name: "real", zones: ["a", "b", "c"], adopt: true };
        const { exitCode, output } = await other.preview(wanted);
        expect(exitCode).not.toBe(0);
        expect(output).toMatch(/real in namespace real runs already, of stack quorum\/test-real:/);
    });

    test("is refused if its engine is not that of the kept data", async () => {
        succeeded(await trial.destroy());
        const postgresql = { name: "real", engine: "postgresql", zones: ["a", "b", "c"] };
        const { exitCode, output } = await other.preview({ ...postgresql, adopt: true });
        expect(exitCode).not.toBe(0);
        expect(output).toContain(
            'quorum:engine "mysql" -> "postgresql": an earlier stack kept the data',
        );
    });
});
