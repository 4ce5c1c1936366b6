// `npm run changes:table`: writes docs/configuration.md, docs/changes.md and docs/stack-schema.json from the schema and the change rules,
// docs/commands.md from the command, the dashboard of the add-on monitoring, docs/benchmarks.md and docs/conformance.md from their records,
// and the README's picture.
import { writeFileSync } from "node:fs";
import path from "node:path";
import { format, resolveConfig } from "prettier";
import { writePage } from "../bench/page.js";
import { SECTIONS } from "../bench/sections.js";
import { changesPage, configurationPage } from "../test/unit/docs/changes-page.js";
import { stackSchema } from "../test/unit/specification/stack-schema.js";
import { commandsPage } from "./commands-page.js";
import { wholeDashboard } from "./dashboard.js";
import { PICTURE, picture } from "./picture.mjs";

const ROOT = path.resolve(import.meta.dirname, "..");

async function write(name: string, text: string): Promise<void> {
    const filepath = path.join(ROOT, name);
    writeFileSync(filepath, await format(text, { ...(await resolveConfig(filepath)), filepath }));
}

await write("docs/changes.md", changesPage());
await write("docs/commands.md", commandsPage());
await write("docs/configuration.md", configurationPage());
await write("docs/stack-schema.json", JSON.stringify(stackSchema()));
await write(
    "components/addons/monitoring/generated-dashboard.json",
    JSON.stringify(wholeDashboard()),
);
await writePage(SECTIONS);
writeFileSync(path.join(ROOT, PICTURE), picture());
