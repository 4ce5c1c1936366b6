// The output `commands`. test/unit/cli/program.test.ts shows that the command accepts such lines.
import { expect, test } from "vitest";
import { commandsOf } from "../../../components/objects/outputs.js";
import { acceptSpec } from "../../../components/rules/accept.js";

function commands(keys: object): Record<string, string> {
    const input = { name: "orders", namespace: "shop", engine: "mysql", zones: ["a", "b", "c"] };
    const { spec, engine } = acceptSpec({ ...input, ...keys });
    return commandsOf(engine, spec);
}

test("each command names the cluster and its namespace, and none downloads a package", () => {
    expect(commands({})).toEqual({
        client: "quorum sql orders --namespace shop",
        status: "quorum status orders --namespace shop",
        portForward: "quorum port-forward orders --namespace shop",
    });
});

test("a web console and the add-on backup add their commands", () => {
    expect(commands({ engine: "cockroachdb" })["console"]).toBe(
        "quorum port-forward --console orders --namespace shop",
    );
    expect(
        commands({ addons: ["backup"], backup: { store: { bucket: "backups" } } }),
    ).toMatchObject({
        backupNow: "quorum backup orders --namespace shop",
        verifyNow: "quorum backup verify orders --namespace shop",
    });
});
