// docs/changes.md and docs/configuration.md match the schema and the change rules, and docs/commands.md matches the command.
import { readFileSync } from "node:fs";
import path from "node:path";
import { format, resolveConfig } from "prettier";
import { expect, test } from "vitest";
import { commandsPage } from "../../../scripts/commands-page.js";
import { changesPage, configurationPage } from "./changes-page.js";

const ROOT = path.resolve(import.meta.dirname, "../../..");

test.each([
    ["docs/changes.md", changesPage],
    ["docs/commands.md", commandsPage],
    ["docs/configuration.md", configurationPage],
])("%s is up to date (npm run changes:table writes it)", async (name, write) => {
    const filepath = path.join(ROOT, name);
    const text = readFileSync(filepath, "utf8");
    expect(text).toBe(await format(write(), { ...(await resolveConfig(filepath)), filepath }));
});
