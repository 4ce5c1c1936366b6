// `npm run check`: searches in the built site with a real browser, as a reader does.
import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { test } from "node:test";
import { serve } from "@rspress/core";
import { chromium } from "playwright-core";
import config from "./rspress.config.js";

/** What people type -> the page that must be the first result. If one fails, put the standard words into the page's title or headings. */
const SEARCHES = {
    "point-in-time recovery": "backup",
    "create user": "users",
    "major upgrade": "upgrades",
    "disk full": "disks",
    "no space left on device": "disks",
    "restore backup": "backup",
    "disaster recovery": "backup",
    uninstall: "day-2",
    "high availability": "architecture",
    PITR: "backup",
    "connection string": "connect",
    "rotate password": "day-2",
    "scale replicas": "day-2",
    troubleshooting: "troubleshooting",
    "resize volume": "disks",
    "prometheus metrics": "monitoring",
    "load balancer": "access",
    "tls certificate": "tls",
    "migrate from RDS": "migrate",
    pgbouncer: "engines/postgresql",
    RBAC: "namespace",
    GKE: "gke",
    "failover time": "benchmarks",
    tolerations: "configuration",
};

const executablePath = execFileSync("which", ["chromium"], { encoding: "utf8" }).trim();
const { port, server } = await serve({ config });
const site = `http://localhost:${port}${config.base}`;
const browser = await chromium.launch({ executablePath });
const page = await browser.newPage();
page.setDefaultTimeout(120_000);

async function search(from: string, words: string): Promise<void> {
    await page.goto(from);
    await page.getByRole("button", { name: "Search" }).click();
    await page.locator("pagefind-modal input").fill(words);
}

for (const [words, expected] of Object.entries(SEARCHES)) {
    await test(`"${words}" leads to ${expected}`, async () => {
        await search(site, words);
        // Results load one by one, so the first link that appears can belong to a later result.
        await page.locator(".pf-results > li").first().getByRole("link").first().click();
        await page.waitForURL((url) => url.href !== site, { waitUntil: "commit" });
        // Rspress removes the extension from the address when the page has loaded.
        assert.equal(page.url().replace(/(\.html)?(#.*)?$/, ""), site + expected);
    });
}

await test("a result on the current page closes the search", async () => {
    await search(`${site}disks.html`, "disk full");
    await page.locator("pagefind-modal").getByRole("link", { name: "When a disk is full" }).click();
    await page.locator("pagefind-modal input").waitFor({ state: "hidden" });
    assert.equal(new URL(page.url()).hash, "#when-a-disk-is-full");
});

await test("Enter opens the first result", async () => {
    await search(site, "disk full");
    await page.locator(".pf-results > li").first().getByRole("link").first().waitFor();
    await page.keyboard.press("Enter");
    await page.waitForURL(/\/disks\b/, { waitUntil: "commit" });
});

await browser.close();
await server.close();
