// The sandbox's command line. `make` only calls it.

import { Command } from "commander";
import { removeSandbox, sandboxAnswers, sandboxStatus, stopSandbox } from "./cluster/cluster.js";
import { runningForm, startedSandboxes } from "./cluster/marks.js";
import {
    FIRST,
    kubeconfigOf,
    ON_CLOUD,
    ONE_ZONE_EACH,
    THREE_ON_CLOUD,
    THREE_ZONES,
    type Form,
} from "./cluster/plan.js";
import { zoneDown, zoneNames, zoneUp } from "./cluster/power.js";
import { readyNodes, sandboxKubectl } from "./cluster/readiness.js";
import { hasMicromamba } from "./conda.js";
import { SandboxError } from "./failure.js";
import { KINE_CONTEXT, kineOutput, startKubernetesOnKine, stopKubernetesOnKine } from "./kine.js";
import { addonFor, isSimulator, RECIPES, toolsFor } from "./images/index.js";
import { ensureImages } from "./images.js";
import { awaitPrometheus, installPrometheus } from "./monitoring/prometheus.js";
import { ensurePackages, requireRoot } from "./packages.js";
import { cacheDirectory, cloudDirectory } from "./places.js";
import { announcementOf, recipesFor, sandboxSteps } from "./prepare.js";
import { runSteps } from "./progress.js";
import { describePlugins, preparePlugins } from "./pulumi/home.js";
import { awaitShop, deployShop, SHOP_URL } from "./shop/shop.js";
import {
    bringUp,
    configuredAddons,
    configuredEngine,
    configuredImage,
    configuredPlatform,
    hasStack,
    openStack,
    refuseOtherEngine,
    openToolbox,
    PLATFORMS,
    refuseWhileInUse,
    runPulumi,
    runQuorum,
    runShell,
    stackOutputs,
    type Platform,
    type Toolbox,
    type Wishes,
} from "./stack.js";
import { ALL_TOOLS, ensureTools } from "./tools.js";

const program = new Command("sandbox")
    .description("A local Kubernetes for trying Quorum, and Quorum on it")
    // Options after `pulumi` go to Pulumi.
    .enablePositionalOptions();

/** Make passes an option without a value as an empty string. */
function given(value: string | undefined): string | undefined {
    return value === "" ? undefined : value;
}

function platformNamed(name: string | undefined): Platform | undefined {
    const platform = PLATFORMS.find((one) => one === given(name));
    if (platform === undefined && given(name) !== undefined) {
        throw new SandboxError(
            `There is no platform "${name ?? ""}"; the platforms are ${PLATFORMS.join(", ")}.`,
        );
    }
    return platform;
}

/** Options that decide which sandboxes start; see formsFor. */
interface FormWishes {
    readonly platform?: string;
    readonly clusters?: string;
}

/**
 * With platform `gke`, the program creates the machines, and the sandbox starts without nodes. Several clusters side by side have one
 * zone each.
 */
function formsFor(platform: Platform, clusters: number): readonly Form[] {
    if (clusters === 1) return [platform === "gke" ? ON_CLOUD : THREE_ZONES];
    return (platform === "gke" ? THREE_ON_CLOUD : ONE_ZONE_EACH).slice(0, clusters);
}

function clustersAsked(text: string | undefined): number | undefined {
    if (given(text) === undefined) return undefined;
    const clusters = Number(text);
    if (![1, 2, 3].includes(clusters)) {
        throw new SandboxError(`CLUSTERS must be 1, 2 or 3, not "${text ?? ""}".`);
    }
    return clusters;
}

/** Forms of the sandboxes that are started. */
function present(): Form[] {
    return startedSandboxes().map((sandbox) => runningForm(sandbox)!);
}

async function requireSandbox(): Promise<Toolbox> {
    if (!(await sandboxAnswers())) {
        throw new SandboxError('The sandbox is not running; "make up" starts it.');
    }
    return openToolbox();
}

async function requireStack(): Promise<Toolbox> {
    if (!hasStack()) {
        throw new SandboxError('There is no stack yet; "make up" creates it.');
    }
    return requireSandbox();
}

function zoneNamed(name: string): string {
    const zones = zoneNames();
    if (zones.length === 0) {
        throw new SandboxError('The sandbox is not running; "make sandbox" starts it.');
    }
    if (!zones.includes(name)) {
        throw new SandboxError(`There is no zone "${name}"; the zones are ${zones.join(", ")}.`);
    }
    return name;
}

const NEXT_STEPS = `
The database runs. Try:
  make sql                 # a client
  make status              # nodes, pods, and the database's status
  make zone-down ZONE=b    # cuts a zone's power; make zone-up ZONE=b restores it
  make shell               # a shell with pulumi, kubectl and quorum
  make down                # destroys the database, and keeps its data`;

/** Printed last, so that the user does not mistake a simulator for the database. */
function printSimulator(): void {
    const image = configuredImage({});
    if (image === undefined || !isSimulator(image)) return;
    console.log(
        `\nThis is a SIMULATOR, ${image}: the pods, disks and jobs are real, but the database is not. It answers\n` +
            `the vendor's commands by the vendor's rules, and stores only the rows of tests (docs/simulators.md).`,
    );
}

/** Starts the second Kubernetes and its application if the stack has Kine. Otherwise stops them. */
async function bringUpKubernetesOnKine(outputs: Record<string, unknown>): Promise<void> {
    const kine = kineOutput(outputs);
    if (kine === undefined) return stopKubernetesOnKine();
    console.log();
    await runSteps([
        { title: "Kubernetes on Kine", work: (report) => startKubernetesOnKine(kine, report) },
        {
            title: "Sample application",
            work: async () => {
                await deployShop();
                await awaitShop();
            },
        },
    ]);
    console.log(
        `\nA second Kubernetes stores its objects in the database ${String(outputs["cluster"])}, and runs a shop. Try:\n` +
            `  curl ${SHOP_URL}\n` +
            `  kubectl --context ${KINE_CONTEXT} get pods --namespace shop    # in "make shell"`,
    );
}

async function printPrometheus(): Promise<void> {
    const { prometheus, alertmanager } = await awaitPrometheus();
    console.log(
        `\nPrometheus and Alertmanager run. Debian builds them without their web pages. In a minute, try:\n` +
            `  curl '${prometheus}/api/v1/query?query=quorum_member_ready'\n` +
            `  curl ${alertmanager}/api/v2/alerts`,
    );
}

program
    .command("up")
    .description("start the sandbox and deploy the program on it")
    .option("--engine <name>", "the database")
    .option("--image <reference>", "the database's image")
    .option("--addon <name>", "an add-on, for example kine")
    .option("--platform <name>", "the source of the Kubernetes cluster: existing or gke")
    .action(async (options: Omit<Wishes, "platform"> & Pick<FormWishes, "platform">) => {
        const wishes: Wishes = {
            platform: platformNamed(options.platform),
            engine: given(options.engine),
            image: given(options.image),
            addon: given(options.addon),
        };
        const [engine, addons] = [wishes.engine ?? configuredEngine(), configuredAddons(wishes)];
        const names = [
            configuredImage(wishes) ?? engine,
            ...addons.flatMap((addon) => [addon, addonFor(engine, addon) ?? addon]),
        ];
        const forms = formsFor(
            wishes.platform ?? configuredPlatform(),
            Math.max(1, present().length),
        );
        const recipes = recipesFor(names);
        console.log(await announcementOf(recipes));
        await runSteps(
            sandboxSteps(forms, recipes, async (report) => {
                await ensureTools(["pulumi"], report);
                await preparePlugins({ report, cloud: cloudDirectory() });
            }),
        );
        const tools = await openToolbox();
        await refuseOtherEngine(tools, engine);
        await openStack(tools, wishes);
        for (const line of describePlugins(tools)) console.log(line);
        if (addons.includes("monitoring")) await installPrometheus();
        await bringUp(tools);
        const outputs = await stackOutputs(tools);
        console.log(NEXT_STEPS);
        await bringUpKubernetesOnKine(outputs);
        if (addons.includes("monitoring")) await printPrometheus();
        printSimulator();
    });

program
    .command("sandbox")
    .description("start or repair the sandbox, without a database")
    .argument("[images...]", "engines, add-ons or images to load on the nodes")
    .option("--platform <name>", "existing: with nodes; gke: with a stand-in for Google Cloud")
    .option("--clusters <number>", "the number of Kubernetes clusters side by side")
    .action(async (names: string[], options: FormWishes) => {
        const platform = platformNamed(options.platform);
        const clusters = clustersAsked(options.clusters);
        const isOpen = platform === undefined && clusters === undefined;
        const forms =
            isOpen && present().length > 0
                ? present()
                : formsFor(platform ?? configuredPlatform(), clusters ?? 1);
        await runSteps(sandboxSteps(forms, recipesFor(names)));
    });

program
    .command("status")
    .description("show the sandbox's parts, nodes and pods, and the database's status")
    .action(async () => {
        const parts = await sandboxStatus();
        const width = Math.max(...parts.map(({ name }) => name.length));
        for (const { name, state } of parts) {
            console.log(`${name.padEnd(width)}  ${state}`);
        }
        if (!(await sandboxAnswers())) return;
        console.log(`\nReady nodes: ${(await readyNodes()).join(" ")}\n`);
        console.log(await sandboxKubectl("get", "pods", "--all-namespaces", "-o", "wide"));
        if (!hasStack()) return;
        console.log();
        await runQuorum(await requireStack(), "status");
    });

program
    .command("down")
    .description("destroy what `up` deployed; the sandbox stays")
    .action(async () => {
        const tools = await requireStack();
        await openStack(tools, {});
        // With a preview, which refuses protected resources before anything is deleted.
        await runPulumi(tools, ["destroy", "--yes"]);
        await stopKubernetesOnKine();
    });

program
    .command("stop")
    .description("stop the sandbox, and delete its nodes' disks and the stack's state")
    .action(async () => {
        requireRoot();
        refuseWhileInUse();
        await runSteps([{ title: "Stop the sandbox", work: stopSandbox }]);
        console.log("The sandbox is stopped. Its disks and the state of its stack are deleted.");
    });

program
    .command("clean")
    .description("stop, and delete everything except the cache")
    .action(async () => {
        requireRoot();
        refuseWhileInUse();
        await runSteps([{ title: "Remove the sandbox", work: removeSandbox }]);
        console.log(
            `The built tools and images stay in ${cacheDirectory()}; delete that folder to free the space. ` +
                `"go clean -cache -modcache" deletes Go's own caches.`,
        );
    });

program
    .command("kubeconfig")
    .description("print the path for KUBECONFIG; one line for each cluster")
    .action(() => {
        const others = startedSandboxes().slice(1);
        for (const sandbox of [FIRST, ...others]) console.log(kubeconfigOf(sandbox));
    });

program
    .command("pulumi")
    .description("run the Pulumi CLI on the stack")
    .argument("[arguments...]")
    .allowUnknownOption()
    .helpOption(false)
    .passThroughOptions()
    .action(async (args: string[]) => {
        const tools = await requireStack();
        await runPulumi(tools, args);
    });

program
    .command("shell")
    .description("open a shell in which pulumi, kubectl and quorum reach the sandbox")
    .action(async () => {
        const tools = await requireSandbox();
        console.log(
            'Here "pulumi", "kubectl" and "quorum" reach the sandbox. The folder is its own copy of the project. "exit" leaves this shell.',
        );
        if (hasStack()) {
            console.log(
                'The stack of "make up", and a further one like it:\n  pulumi stack select sandbox\n  pulumi stack init NAME --copy-config-from sandbox',
            );
        }
        await runShell(tools);
    });

program
    .command("sql")
    .description("open a database client in the cluster")
    .action(async () => {
        process.exitCode = await runQuorum(await requireStack(), "sql");
    });

program
    .command("zone-down")
    .description("cut the power of a zone's nodes")
    .argument("<zone>")
    .action(async (name: string) => {
        requireRoot();
        const zone = zoneNamed(name);
        await runSteps([{ title: `Zone ${zone} off`, work: (report) => zoneDown(zone, report) }]);
        console.log("Its nodes become NotReady after about 28 s.");
    });

program
    .command("zone-up")
    .description("switch a zone's nodes on again, with their disks")
    .argument("<zone>")
    .action(async (name: string) => {
        requireRoot();
        const zone = zoneNamed(name);
        await runSteps([{ title: `Zone ${zone} on`, work: (report) => zoneUp(zone, report) }]);
    });

program
    .command("tools")
    .description("build every tool of the sandbox into the cache")
    .action(async () => {
        const report = (line: string) => console.log(line);
        await ensureTools(ALL_TOOLS, report);
        describePlugins(await preparePlugins({ report })).forEach(report);
    });

program
    .command("images")
    .description("build images into the cache")
    .argument("[names...]", "engines, add-ons or images; `all` adds those of the long tests")
    .action(async (names: string[]) => {
        const isAll = names.includes("all");
        const hasConda = hasMicromamba();
        const recipes =
            names.length === 0 || isAll
                ? RECIPES.filter(
                      ({ isOnRequest, needsMicromamba }) =>
                          (isAll || !isOnRequest) && (hasConda || !needsMicromamba),
                  )
                : recipesFor(names);
        await runSteps([
            { title: "Debian packages", work: ensurePackages },
            { title: "Tools", work: (report) => ensureTools(toolsFor(recipes), report) },
            { title: "Images", work: (report) => ensureImages(recipes, report) },
        ]);
    });

/** Prints only the message of an error that the user can correct, and the stack of any other error. */
function fail(thrown: unknown): void {
    console.error(thrown instanceof SandboxError ? thrown.message : thrown);
    process.exitCode = 1;
}

// A reader such as `head` has closed the pipe, so `make up` may not have done all of its work. 141 is the exit code after SIGPIPE.
process.stdout.on("error", (error: NodeJS.ErrnoException) => {
    process.exit(error.code === "EPIPE" ? 141 : 1);
});
program.parseAsync().catch(fail);
