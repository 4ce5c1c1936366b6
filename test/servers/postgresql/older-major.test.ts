// PostgreSQL 17 from an image whose PATH names 18, as in Spilo's.
import { afterAll, expect } from "vitest";
import { postgresql } from "../../../components/engines/postgresql/postgresql.js";
import { NO_MICROMAMBA } from "../../harness/lacks.js";
import { testUnless } from "../../harness/pods/skipped.js";
import { Bench, LocalCluster } from "../../harness/servers/pods.js";
import { Scripts } from "../../harness/servers/scripts.js";

const bench = new Bench();
afterAll(() => bench.close());

testUnless(NO_MICROMAMBA)("a setting that is new in 18 is refused for 17", async () => {
    const changes = { version: "17", settings: { log_lock_failures: "on" } };
    const scripts = new Scripts(new LocalCluster(bench, postgresql, changes));
    const { output } = await scripts.job("membership", postgresql.membership(scripts.facts));
    expect(output).toMatch(/REFUSED: .*unrecognized configuration parameter.*log_lock_failures/);
});
