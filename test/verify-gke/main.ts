// `make verify-gke`: shows the price, and runs the conformance tests on Google Cloud.
import { Command } from "commander";
import { plainly, Refusal } from "../verify/refusal.js";
import { remedies, verify, type Wishes } from "../verify/verification.js";
import { kubectlOf } from "../verify/workspace.js";
import { announcement } from "./announcement.js";
import { ENGINES, LIST, NAME, type CloudEngine } from "./cloud.js";
import { isLeftBehind, removeAll } from "./removal.js";
import { cloudOf, largerThan, type Trial } from "./trial.js";

/** The options from make. One that was not given is empty. */
interface Options extends Wishes {
    readonly project: string;
    readonly cloud: string;
    readonly engine: string;
    readonly region: string;
    readonly zones: string;
    readonly type: string;
}

function engineOf(name: string): CloudEngine {
    const engine = ENGINES.find((each) => each === (name || "postgresql"));
    if (engine === undefined) {
        throw new Refusal(
            `ENGINE must be ${ENGINES.join(" or ")}, not ${name}: no client of the others was tested with the real database.`,
        );
    }
    return engine;
}

async function trialOf(options: Options): Promise<Trial> {
    const isStandIn = options.cloud === "stand-in";
    if ((options.project === "") !== isStandIn || (options.cloud !== "" && !isStandIn)) {
        throw new Refusal(
            "Choose a cloud: make verify-gke PROJECT=<id of a project on Google Cloud>, or CLOUD=stand-in for the one in the sandbox.",
        );
    }
    const engine = engineOf(options.engine);
    const where = isStandIn ? {} : { project: options.project };
    const cloud = cloudOf(where);
    const missing = await cloud.missing();
    if (missing.length > 0) {
        throw new Refusal(`Nothing was created. This is missing:\n${remedies(missing)}`);
    }
    const region = options.region || "europe-west1";
    const zones = options.zones ? options.zones.split(",") : await cloud.zonesOf(region);
    if (zones.length !== 3) {
        throw new Refusal(
            `The tests need three zones, not ${zones.length}. ` +
                `Set ZONES=europe-west1-b,europe-west1-c,europe-west1-d, or another REGION than ${region}.`,
        );
    }
    const machine = options.type || cloud.defaultMachine;
    const largerMachine = largerThan(machine);
    if (largerMachine === undefined) {
        throw new Refusal(
            `TYPE must be a machine type that ends in its size, like e2-standard-2, not ${machine}.`,
        );
    }
    const only = options.only === "" ? {} : { only: options.only };
    return { ...where, ...only, engine, zones, machine, largerMachine, startedBy: process.pid };
}

async function main(options: Options): Promise<void> {
    const trial = await trialOf(options);
    const cloud = cloudOf(trial);
    const where = trial.project === undefined ? "CLOUD=stand-in" : `PROJECT=${trial.project}`;
    const command = `make verify-gke ${where}`;
    const { title, image } = cloud.subjectOf(trial.engine);
    await verify(
        {
            workspace: cloud,
            trial,
            lists: [LIST],
            namespace: NAME,
            kubectl: kubectlOf(cloud),
            announcement: () => announcement(trial),
            start: (report) => cloud.start(trial.engine, report),
            isLeftBehind: () => isLeftBehind(cloud),
            removeAll: (report) => removeAll(cloud, report),
            removal: `${command} REMOVE=1`,
            consequence: "COSTS MONEY until it is removed",
            page: {
                file: `verify-gke-${trial.engine}.md`,
                title: `${title} on ${cloud.title}`,
                command: `${command} ENGINE=${trial.engine}`,
                facts: { Image: image, Machines: `${trial.machine}, later ${trial.largerMachine}` },
                notes: [],
            },
        },
        options,
    );
}

await new Command("verify-gke")
    .description("runs the conformance tests on Google Cloud")
    .option("--project <id>", "a project of yours", "")
    .option("--cloud <name>", "stand-in: the one in the sandbox, instead of Google's", "")
    .option("--engine <name>", ENGINES.join(" or "), "")
    .option("--region <name>", "its first three zones", "")
    .option("--zones <list>", "three zones, with commas", "")
    .option("--type <name>", "machine type of the members' nodes", "")
    .option("--only <words>", "only the promises whose titles have these words", "")
    .option("--yes <value>", "do not ask", "")
    .option("--remove <value>", "only remove what an interrupted run left", "")
    .action((options: Options) => plainly(() => main(options)))
    .parseAsync();
