// The user of the exporters.
import { expect, test } from "vitest";
import { engineOf } from "../../../components/engines/index.js";
import { MONITOR_USER, usersOf } from "../../../components/plan/users.js";
import { ENGINE_NAMES } from "../../../components/specification/spec.js";
import { given } from "../given.js";

test.each(ENGINE_NAMES)("with monitoring, %s gets it only if it has an exporter", (name) => {
    const engine = engineOf(name);
    const users = usersOf(given(engine).spec({ addons: ["monitoring"] }));
    expect(users.map((user) => user.name)).toEqual(engine.exporter ? [MONITOR_USER] : []);
});
