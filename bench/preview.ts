// Benchmark: processor time of a program with Quorum's packed package in a preview, compared with a hand-written program that registers
// the same resources. The component looks at a real API server, as it does for every user.
import { transformSync } from "esbuild";
import { mkdirSync, mkdtempSync, readFileSync, writeFileSync } from "node:fs";
import { rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { basename, join } from "node:path";
import { stringify } from "yaml";
import { mapWithoutSecrets, runProgram, type RunResult } from "../sandbox/pulumi-engine/index.js";
import { ScriptedCluster } from "../test/library/kubelets.js";
import { installPackage } from "../test/library/package.js";
import { compare, type Section } from "./measure.js";
import { HAND_WRITTEN, MANY } from "./program.js";

/** Numbers of databases in one program. */
const COUNTS = [1, 10];

/** A program with its environment. */
interface Program {
    readonly program: string;
    readonly environment: Readonly<Record<string, string>>;
}

/** Writes a program as JavaScript beside the installed package, so that no side pays for a compiler. Returns its folder. */
function compile(source: string, installation: string): string {
    const folder = join(installation, basename(source));
    const { code } = transformSync(readFileSync(join(source, "index.ts"), "utf8"), {
        loader: "ts",
        format: "cjs",
    });
    const runtime = { name: "nodejs", options: { typescript: false } };
    mkdirSync(folder);
    writeFileSync(
        join(folder, "index.js"),
        code.replace('"../../components"', '"@quorum-db/quorum"'),
    );
    writeFileSync(join(folder, "Pulumi.yaml"), stringify({ name: "bench", runtime }));
    return folder;
}

async function run(program: Program, preview: boolean): Promise<RunResult> {
    const result = await runProgram({
        config: {},
        ...program,
        preview,
        report: true,
        asInstalled: true,
    });
    if (result.exitCode !== 0) {
        const said = result.messages.map(({ text }) => text).join("\n");
        throw new Error(`${program.program} failed:\n${said}${result.stderr}`);
    }
    return result;
}

/** The resources of a run, without its stack and its providers. */
const resourcesOf = ({ resources }: RunResult) =>
    resources
        .filter(({ managed, type }) => managed && !type.startsWith("pulumi:"))
        .map(({ type, name, inputs }) => ({ type, name, inputs: mapWithoutSecrets(inputs) }));

/** Measures the processor time of the program's own process, and checks that the program has done all of its work. */
const side = (name: string, program: Program, expected: number) => ({
    name,
    measure: async () => {
        const result = await run(program, true);
        const resources = resourcesOf(result);
        if (resources.length !== expected) {
            throw new Error(`${name} has registered ${resources.length} of ${expected} resources.`);
        }
        // The component plans this policy only if Kubernetes has answered.
        if (!resources.some(({ type }) => type.endsWith(":ValidatingAdmissionPolicy"))) {
            throw new Error("The component has not looked at Kubernetes.");
        }
        return result.process!.cpu;
    },
});

export const preview: Section = {
    name: "preview",
    title: "Preview",
    needsSandbox: false,
    includes: [
        "The figure is the processor time of the program's own process in a preview, without the CLI and providers. Both programs are JavaScript, and run against the tests' engine.",
        "Quorum: the packed package plans new databases of three MySQL members. The component looks at a real API server.",
        "Hand-written: the same resources with the same inputs, but no checks and no dependencies between them.",
    ],
    run: async (options, atEnd) => {
        const folder = mkdtempSync(join(tmpdir(), "quorum-bench-"));
        atEnd(() => rm(folder, { recursive: true }));
        await installPackage(folder);
        const cluster = await ScriptedCluster.start();
        atEnd(() => cluster.stop());
        const [kubeconfig, file] = [join(folder, "kubeconfig"), join(folder, "resources.json")];
        writeFileSync(kubeconfig, cluster.plane.kubeconfig);
        const many = compile(MANY, folder);
        const handWritten = {
            program: compile(HAND_WRITTEN, folder),
            environment: { KUBECONFIG: kubeconfig, QUORUM_BENCH_RESOURCES: file },
        };
        for (const count of COUNTS) {
            const environment = { KUBECONFIG: kubeconfig, QUORUM_BENCH_CLUSTERS: `${count}` };
            const ours = { program: many, environment };
            // Only an update knows all inputs. The tests' engine creates nothing in Kubernetes.
            const resources = resourcesOf(await run(ours, false));
            writeFileSync(file, JSON.stringify(resources));
            const what = `${count} database${count > 1 ? "s" : ""}, ${resources.length} resources`;
            await compare(
                options,
                { subject: "Processor time", what },
                side("Quorum", ours, resources.length),
                side("hand-written", handWritten, resources.length),
            );
        }
    },
};
