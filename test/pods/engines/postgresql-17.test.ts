// PostgreSQL 17 from an image whose PATH names 18, as in Spilo's.
import { expect } from "vitest";
import { testUnless } from "../../harness/pods/skipped.js";
import { NO_MICROMAMBA } from "../../harness/lacks.js";
import { postgresql } from "../../harness/pods/subjects.js";
import { openTrial } from "../../harness/pods/trial.js";

const { engine, container, config } = postgresql;
const trial = openTrial({
    cluster: "older",
    images: [engine],
    container,
    config: { ...config, engine, image: "localhost/postgresql:17", version: "17", replicas: 2 },
});

testUnless(NO_MICROMAMBA)("members run 17, and a setting is tried on 17", async () => {
    await trial.up();
    expect(await trial.admin(trial.member("b"), "-Atc", "SHOW server_version")).toMatch(/^17\./);
    // New in 18.
    await trial.refused(
        { settings: { log_lock_failures: "on" } },
        /unrecognized configuration parameter.*log_lock_failures/,
    );
});
