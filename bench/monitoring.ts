// Benchmark: what the add-on monitoring costs a database's throughput.
import { imageFor } from "../sandbox/index.js";
import { removePrometheus } from "../sandbox/monitoring/prometheus.js";
import { Database, NUMBERED } from "../test/harness/pods/backup.js";
import { Monitor } from "../test/harness/pods/monitoring.js";
import { succeeded } from "../test/harness/pods/stack.js";
import { databaseOf, median, type Run, type Section, subjectOf } from "./measure.js";
import { CLIENTS, throughput } from "./throughput.js";

/** The time of one side in a round. It includes two scrapes of each pod. */
const LOAD_SECONDS = 60;
/** The least ratio that the project aims at. */
const GOAL = 0.98;

export const monitoring: Section = {
    name: "monitoring",
    title: "Monitoring",
    includes: [
        `${CLIENTS} clients insert rows without a pause for ${LOAD_SECONDS} s, into one cluster of three members.`,
        "[The add-on](monitoring.md) is turned on and off between two measurements. It adds three exporters, the scrapes and the rules. Prometheus runs on the same machine in both cases.",
        `The goal is a ratio of at least ${GOAL}. If single rounds differ by more than that allows, the ratio does not prove it.`,
    ],
    run: async (run, atEnd) => {
        atEnd(removePrometheus);
        for (const engine of run.engines) {
            const made = [await Database.open(databaseOf(run, engine), "bench-monitored")];
            const remove = async () => made.pop()?.lose();
            atEnd(remove);
            await compareWrites(run, subjectOf(run, engine), made[0]!);
            await remove();
        }
    },
};

async function compareWrites(run: Run, subject: string, database: Database): Promise<void> {
    const monitor = new Monitor(database.name);
    await monitor.start(false);
    succeeded(await database.up());
    await database.ask(NUMBERED);
    const rates = { with: [] as number[], without: [] as number[] };
    for (let round = 0; round < run.rounds; round++) {
        const sides = ["without", "with"] as const;
        for (const side of round % 2 === 0 ? sides : sides.toReversed()) {
            const isOn = side === "with";
            const settings = isOn ? { image: imageFor("monitoring") } : undefined;
            succeeded(
                await database.up({ addons: isOn ? ["monitoring"] : [], monitoring: settings }),
            );
            await (isOn ? monitor.scrapes(6) : monitor.scrapesNothing());
            await database.ask("TRUNCATE numbered");
            rates[side].push((await throughput(run, database, LOAD_SECONDS)).rate);
        }
    }
    run.record({
        subject,
        what: "throughput",
        unit: "writes/s",
        values: { "with the add-on": median(rates.with), without: median(rates.without) },
        ratios: rates.with.map((rate, round) => rate / rates.without[round]!),
    });
}
