// `make torture MINUTES=30 SEED=7 CLUSTERS=3`: disturbs updates of MySQL and PostgreSQL side by side, for this many minutes.
import { afterAll, beforeAll, expect, test } from "vitest";
import { mysqlGroup, postgresql } from "../harness/pods/subjects.js";
import { stepsOf, Victim } from "../harness/pods/torture.js";

/** Duration of the disturbances. With preparation and cleanup, the default run takes ten minutes. */
const MINUTES = Number(process.env["QUORUM_TORTURE_MINUTES"] ?? 2);
const SEED = Number(process.env["QUORUM_TORTURE_SEED"] ?? 1);
/** The only kind of fault in this run. Default: all kinds. */
const FAULT = process.env["QUORUM_TORTURE_FAULT"] ?? "";
/** Number of databases, alternately MySQL and PostgreSQL. On a machine with 24 GiB the sandbox has memory for three of them. */
const CLUSTERS = Number(process.env["QUORUM_TORTURE_CLUSTERS"] ?? 2);

const victims = Array.from(
    { length: CLUSTERS },
    (_, number) => new Victim([mysqlGroup, postgresql][number % 2]!, number),
);
beforeAll(() => Promise.all(victims.map((victim) => victim.open())));
afterAll(() => Promise.all(victims.map((victim) => victim.close())));

/** Only two of the faults. `make test ARGS=faults` runs all of them. */
test.each(["nodes that cannot reach each other", "a frozen leader"] as const)(
    "writes succeed again and none is lost after seconds of %s",
    async (fault) => {
        await Promise.all(victims.map((victim) => victim.survives(fault)));
    },
);

test.runIf(CLUSTERS > 1)(
    "PostgreSQL's replicas take over by themselves from a leader that was lost after them",
    async () => {
        await victims[1]!.survivesLeaderLostLast();
    },
);

test(
    `an update continues after any failure in the middle of the previous one, and no write is lost (seed ${SEED}, ${MINUTES} min)`,
    async () => {
        const end = Date.now() + MINUTES * 60_000;
        let runs = 0;
        await Promise.all(
            victims.map(async (victim, number) => {
                const steps = await stepsOf(SEED * victims.length + number);
                for (const [index, step] of steps.entries()) {
                    if (FAULT !== "" && step.fault !== FAULT) continue;
                    if (Date.now() > end) break;
                    const said = await victim.suffer(step).catch((error: unknown) => {
                        const run = `seed ${SEED}, run ${index + 1}: ${JSON.stringify(step)}`;
                        throw new Error(`${run}: ${String(error)}`, { cause: error });
                    });
                    console.log(`${++runs}. run ${index + 1} of ${said}`);
                }
            }),
        );
        expect(runs).toBeGreaterThan(0);
    },
    (MINUTES + 15) * 60_000,
);
