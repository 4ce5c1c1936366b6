// The generated dashboard, and the page about the metrics.
import { readFileSync } from "node:fs";
import { expect, test } from "vitest";
import { METRICS } from "../../../components/pod/metrics.js";
import { wholeDashboard } from "../../../scripts/dashboard.js";

const committed = readFileSync("components/addons/monitoring/generated-dashboard.json", "utf8");

test("the dashboard is what `npm run changes:table` writes", () => {
    expect(JSON.parse(committed)).toEqual(JSON.parse(JSON.stringify(wholeDashboard())));
});

test("docs/monitoring.md has every metric", () => {
    const page = readFileSync("docs/monitoring.md", "utf8");
    expect(Object.keys(METRICS).filter((name) => !page.includes(`\`${name}\``))).toEqual([]);
});
