// `make bench`: measures and records the figures of docs/benchmarks.md. Each compares things that are measured alternately in one run.
//   make bench                                     all sections
//   make bench ARGS="preview rest --rounds 5"      some of them
//   make bench ARGS="--replication async"          with MySQL's asynchronous replication
//   make bench ARGS="gaps --engine postgresql"     write gaps of one engine
//   make bench ARGS="gaps --rounds 1 --busy"       on a busy machine: does not wait for other work to end
import { execa } from "execa";
import { readFileSync } from "node:fs";
import { cpus, totalmem } from "node:os";
import { parseArgs } from "node:util";
import { describePlugins, preparePulumi } from "../sandbox/index.js";
import { commit } from "../test/harness/runner/commit.js";
import { backup } from "./backup.js";
import { busy } from "./busy.js";
import { ENGINES, REPLICATIONS, type EngineName, type Replication } from "./cluster.js";
import { kine } from "./kine.js";
import { load, type Run, type Section } from "./measure.js";
import { monitoring } from "./monitoring.js";
import { writePage } from "./page.js";
import {
    amount,
    type Figure,
    range,
    ratio,
    readResults,
    type Result,
    withResult,
    writeResults,
} from "./record.js";
import { rest } from "./rest.js";
import { openSandbox } from "./sandbox.js";
import { SECTIONS } from "./sections.js";

const DEFAULT_ROUNDS = 3;
/** Time limit for a command to end after Ctrl-C. */
const SETTLE_MILLISECONDS = 60_000;

const print = (line: string): void => console.log(line);
const interruption = new AbortController();

interface Wish {
    readonly sections: readonly Section[];
    readonly rounds: number;
    readonly replication: Replication;
    readonly engines: readonly EngineName[];
    readonly busy: boolean;
}

function wanted(): Wish {
    const { positionals, values } = parseArgs({
        allowPositionals: true,
        options: {
            rounds: { type: "string", default: `${DEFAULT_ROUNDS}` },
            replication: { type: "string", default: REPLICATIONS[0] },
            engine: { type: "string" },
            busy: { type: "boolean", default: false },
        },
    });
    const unknown = positionals.filter((name) =>
        SECTIONS.every((section) => section.name !== name),
    );
    const rounds = Number(values.rounds);
    const replication = REPLICATIONS.find((name) => name === values.replication);
    const engines = ENGINES.filter((name) => name === (values.engine ?? name));
    if (
        unknown.length > 0 ||
        engines.length === 0 ||
        replication === undefined ||
        !Number.isInteger(rounds) ||
        rounds < 1
    ) {
        const names = SECTIONS.map(({ name }) => name).join(", ");
        throw new Error(
            `Unknown arguments in "${process.argv.slice(2).join(" ")}". Sections: ${names}; ` +
                `--rounds takes a number from 1 on, --replication one of ${REPLICATIONS.join(", ")}, ` +
                `--engine one of ${ENGINES.join(", ")}.`,
        );
    }
    const isWanted = ({ name }: Section): boolean =>
        positionals.length === 0 || positionals.includes(name);
    return { sections: SECTIONS.filter(isWanted), rounds, replication, engines, busy: values.busy };
}

const MACHINE = `${cpus().length} cores, ${Math.round(totalmem() / 1024 ** 3)} GiB, Node ${process.versions.node}`;

async function describeMachine(wish: Wish): Promise<void> {
    print(`${MACHINE}, load average ${load().toFixed(1)}`);
    if (!needsSandbox(wish)) {
        return;
    }
    const plugins = await preparePulumi();
    print(`MySQL replication: ${wish.replication}`);
    describePlugins(plugins).forEach(print);
}

function describe(figure: Figure): string {
    const sides = Object.keys(figure.values);
    const values = sides.map((side) => `${side} ${amount(figure.values[side]!, figure.unit)}`);
    const ratios = sides.slice(1).map((side) => `RATIO ${ratio(figure, sides[0]!, side) ?? "–"}`);
    return `${figure.subject}, ${figure.what}: ${[...values, ...ratios].join(", ")}`;
}

async function measure(section: Section, wish: Wish): Promise<Result> {
    print(`\n${section.title}`);
    section.includes.forEach((line) => print(`  ${line}`));
    const [figures, failures, loads] = [[] as Figure[], [] as string[], [load()]];
    const measured = await commit();
    const fail = (line: string): void => {
        print(`  FAILED: ${line}`);
        failures.push(line);
        process.exitCode = 1;
    };
    await runSection(section, {
        ...wish,
        print: (line) => print(`  ${line}`),
        record: (figure) => {
            print(`  ${describe(figure)}`);
            figures.push(figure);
            loads.push(load());
        },
        fail,
        signal: interruption.signal,
    }).catch((error: unknown) => {
        if (interruption.signal.aborted) throw error;
        // Otherwise the page would keep the figures of an earlier run.
        console.error(error);
        fail(`the run has ended early: ${String(error).split("\n")[0]!}`);
    });
    return {
        date: new Date().toISOString().slice(0, 10),
        commit: measured,
        conditions: `${MACHINE}, load average ${range(loads, 1)}, \`--rounds ${wish.rounds}${wish.busy ? " --busy" : ""}\``,
        failures,
        figures,
    };
}

/** Updates the record, the page and the charts. The charts' library is among the site's packages, which only site/ may import. */
async function publish({ name }: Section, result: Result, wish: Wish): Promise<void> {
    const isWhole = wish.engines.length === ENGINES.length && wish.replication === REPLICATIONS[0];
    const old = readResults();
    writeResults({ ...old, [name]: withResult(old[name] ?? [], result, isWhole) });
    await writePage(SECTIONS);
    await execa("npm", ["--prefix", "site", "run", "charts"]);
}

async function runSection(section: Section, run: Run): Promise<void> {
    const undo: (() => Promise<unknown>)[] = [];
    const work = section.run(run, (step) => undo.push(step));
    try {
        await Promise.race([work, interrupted()]);
    } finally {
        // A command that still runs would recreate what is removed.
        await Promise.race([work.catch(() => undefined), pause(SETTLE_MILLISECONDS)]);
        for (const step of undo.reverse()) {
            await step().catch((error: unknown) => {
                console.error("  could not remove everything:", error);
                process.exitCode = 1;
            });
        }
    }
}

const interrupted = (): Promise<never> =>
    new Promise((_, reject) => {
        const stop = (): void => reject(new Error("interrupted"));
        interruption.signal.addEventListener("abort", stop, { once: true });
        if (interruption.signal.aborted) {
            stop();
        }
    });

const pause = (milliseconds: number): Promise<void> =>
    new Promise((resolve) => void setTimeout(resolve, milliseconds).unref());

/** Stops the run. Ctrl-C also reaches the running commands. Other signals reach only this process, so it interrupts its children. */
function interrupt(signal: NodeJS.Signals): void {
    if (interruption.signal.aborted) {
        return;
    }
    print(`\n${signal}: removing everything that was created`);
    interruption.abort();
    if (signal !== "SIGINT") {
        const own = readFileSync(`/proc/self/task/${process.pid}/children`, "utf8");
        for (const child of own.split(" ").filter(Boolean)) {
            try {
                process.kill(Number(child), "SIGINT");
            } catch {
                // It has ended.
            }
        }
    }
}

const needsSandbox = ({ sections }: Wish): boolean =>
    sections.some((section) => section.needsSandbox !== false);

/** Starts the sandbox if a section needs it. Resolves to a function that undoes this. */
async function prepare(wish: Wish): Promise<() => Promise<void>> {
    if (!needsSandbox(wish)) {
        return () => Promise.resolve();
    }
    const images = [rest, busy].some((ofMysql) => wish.sections.includes(ofMysql)) ? ["mysql"] : [];
    if (wish.sections.includes(backup)) images.push("backup");
    if (wish.sections.includes(monitoring)) images.push("monitoring");
    if (wish.sections.includes(kine)) images.push("kine");
    return openSandbox([...new Set([...images, ...wish.engines])], print);
}

async function main(): Promise<void> {
    const wish = wanted();
    for (const signal of ["SIGINT", "SIGTERM", "SIGHUP"] as const) {
        process.on(signal, interrupt);
    }
    const leave = await prepare(wish);
    try {
        await describeMachine(wish);
        for (const section of wish.sections) {
            await publish(section, await measure(section, wish), wish);
        }
    } finally {
        await leave();
    }
}

await main().catch((error: unknown) => {
    console.error(interruption.signal.aborted ? "interrupted" : error);
    process.exit(1);
});
// Open sessions of databases and timers must not keep the process alive.
process.exit();
