// `make verify`: the promises and refusals of one engine on any Kubernetes cluster, with the vendor's image.
import { Command } from "commander";
import { mkdirSync, writeFileSync } from "node:fs";
import type { EngineName } from "../../components/specification/spec.js";
import { NODE_IMAGE } from "../../sandbox/images/node.js";
import { CLIENT_NAMESPACE } from "./client-pod.js";
import {
    ownCluster,
    readKeys,
    SANDBOX,
    specOf,
    subjectOf,
    workspaceOf,
    type ClusterTrial,
    type Found,
} from "./cluster.js";
import { missingImages, type Needed } from "./images.js";
import type { List } from "./list.js";
import { promisesOf } from "./promises.js";
import { plainly, Refusal } from "./refusal.js";
import { isLeftBehind, removeAll } from "./removal.js";
import { IN_SANDBOX, NAME } from "./subjects.js";
import { verify, type Wishes } from "./verification.js";
import { kubeconfigOf, kubectlOf } from "./workspace.js";

/** The options from make. An option that was not given is empty. */
interface Options extends Wishes {
    readonly engine: string;
    readonly image: string;
    readonly cluster: string;
    readonly clientImage: string;
    readonly config: string;
}

const DEFAULT_CLIENT = "docker.io/library/node:26.15.1-bookworm-slim";

function engineOf(name: string): EngineName {
    if (Object.hasOwn(IN_SANDBOX, name)) return name as EngineName;
    throw new Refusal(`ENGINE must be one of ${Object.keys(IN_SANDBOX).join(", ")}.`);
}

/** Number of members that the tests of refusals need, by engine. */
const REFUSALS = { cockroachdb: 4, kaiwudb: 4, mongodb: 5, mysql: 3, postgresql: 3, yugabytedb: 4 };

/** Why the tests of refusals are left out; empty if they are not. */
function noRefusals({ engine, room, only }: ClusterTrial): string[] {
    if (only !== undefined)
        return ["the other promises, and the refusals of updates (ONLY is set)"];
    return room < REFUSALS[engine]
        ? [`the refusals of updates (they need ${REFUSALS[engine]} nodes)`]
        : [];
}

function listsOf(trial: ClusterTrial): List[] {
    const promises: List = { title: "Promises", file: "verify/promises.list.ts" };
    const refusals: List = { title: "Refusals", file: "verify/refusals.list.ts" };
    return noRefusals(trial).length > 0 ? [promises] : [promises, refusals];
}

const listed = (all: readonly string[]): string[] => all.map((each) => `  - ${each}`);

async function announcement(
    trial: ClusterTrial,
    found: Found,
    lists: readonly List[],
): Promise<string> {
    const { title, scale } = subjectOf(trial);
    const { image, resources } = specOf(trial);
    const most = Math.max(scale.out, scale.again);
    const promises = [];
    for (const list of lists) promises.push({ list, ...(await promisesOf(list, trial)) });
    const leftOut = [...promises.flatMap((each) => each.leftOut), ...noRefusals(trial)];
    return [
        `${title}, image ${image}, on ${found.title}.`,
        "",
        `The run creates the namespaces ${NAME} and ${CLIENT_NAMESPACE}, with up to ${most > trial.room ? 3 : most} members`,
        `(CPU ${resources.cpu}, memory ${resources.memory}) in ${trial.zones.join(", ")}, each with a disk and a node of its own,`,
        "and a client that writes all the time. Nothing else in the cluster is changed. All of it is removed at the end,",
        "after a failure, and after Ctrl-C. The run takes half an hour or more.",
        "",
        ...promises.flatMap(({ list, checked }) => [
            `${list.title} that are checked:`,
            ...listed(checked),
        ]),
        ...(leftOut.length > 0 ? ["Left out:", ...listed(leftOut)] : []),
    ].join("\n");
}

function imagesOf(trial: ClusterTrial): Needed[] {
    const { image, agentImage, version } = specOf(trial);
    const { title } = subjectOf(trial);
    return [
        {
            image,
            what:
                trial.image === undefined
                    ? `Quorum's default for ${title} ${version}`
                    : `the image of ${title}`,
            instead: "IMAGE=... names another one",
        },
        {
            image: agentImage,
            what: "which runs the agent beside each server, and the jobs",
            instead: "CONFIG='{agentImage: ...}' names another one",
        },
        {
            image: trial.clientImage,
            what: "which runs the client",
            instead: "CLIENT_IMAGE=... names another one",
        },
    ];
}

const NOTES = [
    "A client in the cluster wrote one numbered row every 20 ms; the longest gap is the longest time without an acknowledged write. " +
        "Every member was checked for every row.",
    "Where a promise mentions power, the members' pods were stopped within a second and kept stopped; no machine was " +
        "affected. A lost disk is a claim that was recreated.",
];

async function main(options: Options): Promise<void> {
    const engine = engineOf(options.engine);
    const isSandbox = options.cluster === "sandbox";
    if (options.cluster !== "" && !isSandbox) {
        throw new Refusal("CLUSTER must be sandbox, or empty for the current cluster of kubectl.");
    }
    const config = readKeys(options.config);
    const found = isSandbox ? SANDBOX : await ownCluster();
    // A removal needs no room, and the cluster may be full or broken.
    const room = options.remove === "" ? await found.room(config) : { zones: [], room: 0 };
    const trial: ClusterTrial = {
        engine,
        isSandbox,
        directory: found.directory,
        ...room,
        clientImage: options.clientImage || (isSandbox ? NODE_IMAGE : DEFAULT_CLIENT),
        config,
        startedBy: process.pid,
        ...(options.only !== "" && { only: options.only }),
        ...(options.image !== "" && { image: options.image }),
    };
    const lists = listsOf(trial);
    const workspace = workspaceOf(trial);
    const kubectl = kubectlOf(workspace);
    const subject = subjectOf(trial);
    const command = `make verify ENGINE=${engine}${isSandbox ? " CLUSTER=sandbox" : ""}`;
    await verify(
        {
            workspace,
            trial,
            lists,
            namespace: NAME,
            kubectl,
            announcement: () => announcement(trial, found, lists),
            start: async (report) => {
                const text = await found.start(engine, report);
                // A sandbox that starts empties its state, which has this folder.
                mkdirSync(workspace.directory, { recursive: true });
                writeFileSync(kubeconfigOf(workspace), text, { mode: 0o600 });
            },
            isLeftBehind: () => isLeftBehind(kubectl),
            // The sandbox builds its own images.
            ...(!isSandbox && {
                lacks: (end) =>
                    missingImages(kubectl, imagesOf(trial), specOf(trial).imagePullPolicy, end),
            }),
            removeAll: () => removeAll(workspace, kubectl),
            removal: `${command} REMOVE=1`,
            consequence: "stays until it is removed",
            page: {
                file: `verify-${engine}.md`,
                title: `${subject.title} on ${isSandbox ? SANDBOX.title : "a Kubernetes cluster"}`,
                command: options.image === "" ? command : `${command} IMAGE=${options.image}`,
                facts: { Image: subject.image, Configuration: JSON.stringify(trial.config) },
                notes: [...NOTES, ...noRefusals(trial).map((each) => `Left out: ${each}.`)],
            },
        },
        options,
    );
}

await new Command("verify")
    .description("runs the promises and refusals of one engine on a Kubernetes cluster")
    .option("--engine <name>", "which database", "")
    .option("--image <reference>", "the members' image; the vendor's by default", "")
    .option("--cluster <name>", "sandbox: instead of the current cluster of kubectl", "")
    .option("--client-image <reference>", "an image with Node.js and a shell", "")
    .option("--config <yaml>", "keys of the stack's configuration", "")
    .option("--only <words>", "only the promises whose titles have these words", "")
    .option("--yes <value>", "do not ask", "")
    .option("--remove <value>", "only remove what an interrupted run left", "")
    .action((options: Options) => plainly(() => main(options)))
    .parseAsync();
