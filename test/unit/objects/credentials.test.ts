// The Secret with the passwords: a manual edit has no effect. The reviewed manifests (test/program/golden) show what pods see of the
// Secret, and test/soak/habits.test.ts shows it on real pods.
import { expect, test } from "vitest";
import { passwordsIn, secretOf } from "../../../components/objects/credentials.js";
import { engineOf } from "../../../components/engines/index.js";

const passwords = (engine: "mysql" | "cockroachdb") =>
    Object.fromEntries(engineOf(engine).credentials.map(({ key }) => [key, `made for ${key}`]));
const secret = (engine: "mysql" | "cockroachdb", layout: "multi-zone" | "cluster-per-zone") =>
    secretOf(engineOf(engine), { layout }, { ...passwords(engine), rotated: "1" });

test("an edited password is ignored: applications keep the password of the servers", () => {
    const edited = { ...secret("mysql", "multi-zone"), "app-password": "hunter2" };
    expect(passwordsIn(edited)).toEqual({ ...passwords("mysql"), rotated: "1" });
});

test.each([
    ["cockroachdb", "multi-zone"],
    ["mysql", "cluster-per-zone"],
] as const)(
    "an edited password counts if passwords are changed by hand: %s, %s",
    (engine, layout) => {
        const edited = { ...secret(engine, layout), "app-password": "new" };
        expect(passwordsIn(edited)["app-password"]).toBe("new");
    },
);
