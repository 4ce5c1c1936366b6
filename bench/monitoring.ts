// Benchmark: what the add-on monitoring costs a database's throughput.
import { setTimeout as sleep } from "node:timers/promises";
import { imageFor } from "../sandbox/index.js";
import { removePrometheus } from "../sandbox/monitoring/prometheus.js";
import { Database, NUMBERED, Writers } from "../test/cluster/backup.js";
import { Monitor } from "../test/cluster/monitoring.js";
import { succeeded } from "../test/cluster/stack.js";
import { mysqlAsync, mysqlGroup, postgresql } from "../test/cluster/subjects.js";
import { load, median, type Run, type Section } from "./measure.js";

const CLIENTS = 4;
/** The time of one side in a round. It includes two scrapes of each pod. */
const LOAD_SECONDS = 60;
/** The least ratio that the project aims at. */
const GOAL = 0.98;

export const monitoring: Section = {
    name: "monitoring",
    title: "The add-on monitoring",
    includes: [
        `${CLIENTS} clients insert rows without a pause for ${LOAD_SECONDS} s, into one cluster of three members`,
        "the add-on is turned on and off between two measurements, and the side that begins a round alternates",
        "with the add-on: three exporters, the scrapes and the rules. Prometheus runs on this machine in both cases",
    ],
    run: async (run, atEnd) => {
        atEnd(removePrometheus);
        for (const engine of run.engines) {
            const mysql = run.replication === "group" ? mysqlGroup : mysqlAsync;
            const subject = engine === "mysql" ? mysql : postgresql;
            const made = [await Database.open(subject, "bench-monitored")];
            const remove = async () => made.pop()?.lose();
            atEnd(remove);
            run.print(subject.title);
            await compareWrites(run, made[0]!);
            await remove();
        }
    },
};

async function compareWrites(run: Run, database: Database): Promise<void> {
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
            rates[side].push(await writesPerSecond(run, database));
        }
    }
    const [on, off] = [median(rates.with), median(rates.without)];
    const ratios = rates.with.map((rate, round) => (rate / rates.without[round]!).toFixed(2));
    run.print(
        `  writes a second: with the add-on ${on.toFixed(1)}, without ${off.toFixed(1)}, RATIO ${(on / off).toFixed(3)} (goal: at least ${GOAL})`,
    );
    run.print(`  single rounds: ${ratios.join(", ")}; load average ${load().toFixed(1)}`);
}

async function writesPerSecond({ signal }: Run, database: Database): Promise<number> {
    await database.ask("TRUNCATE numbered");
    const writers = new Writers();
    writers.start(await database.numberedConnector(), CLIENTS, 0);
    await sleep(LOAD_SECONDS * 1000, undefined, { signal }).finally(() => writers.stop());
    return writers.writes.filter(({ acknowledged }) => acknowledged).length / LOAD_SECONDS;
}
