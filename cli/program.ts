// The commands of `quorum`, with their options and help.

import { Command, CommanderError, InvalidArgumentError, Option } from "commander";
import { once } from "node:events";
import { existsSync } from "node:fs";
import { nearest } from "../components/specification/nearest";
import { version } from "../package.json";
import { findCluster } from "./clusters";
import { runBackup } from "./commands/backup";
import { type Selection, showLogs } from "./commands/logs";
import { type Forwarding, forwardPort } from "./commands/port-forward";
import { rebuild } from "./commands/rebuild";
import { type Rehearse, rehearse } from "./commands/rehearse";
import { writeReport } from "./commands/report";
import { type Restart, restart } from "./commands/restart";
import { runAdminClient, runClient, type Streams } from "./commands/sql";
import {
    EXIT_CODES,
    showList,
    showStatus,
    type StatusOptions,
    watchStatus,
} from "./commands/status";
import { Failure } from "./failure";
import { Kubernetes } from "./kubernetes";
import { withOptions } from "./status/remedies";
import type { Terminal } from "./terminal";
import { printable } from "./untrusted";

/** The exit code of a command that could not do its work. For monitoring it means "unknown". */
const FAILED = EXIT_CODES.unknown;

const CLUSTER = "the cluster; may be left out if there is only one";
const CLUSTER_OR_MEMBER = "a member, or its cluster; may be left out if there is only one cluster";

const STATUS_HELP = `
Exit codes:
  0  healthy
  1  warning: a person is needed, a member is not ready, or planned redundancy is missing
  2  critical: the cluster accepts no writes
  3  unknown: no member says whether it does, or the command has failed`;

const SQL_HELP = `
Arguments after -- go to the engine's client, and its exit code is that of this command:
  quorum sql orders -- --command 'SELECT 1'
  quorum sql orders < schema.sql`;

const REHEARSE_HELP = `
Run it in the folder of the Pulumi project. The change is that of version, image, settings and resources
between the running cluster and the stack's configuration. pulumi preview prints the result.

Exit codes:
  0  the rehearsal has passed
  1  the change has broken something, and is refused from now on
  3  there is no result: nothing can be rehearsed, or the copy has failed
After Ctrl-C it is 130.`;

function wholeNumber(text: string): number {
    if (/^\d+$/.test(text)) return Number(text);
    throw new InvalidArgumentError("It must be a whole number.");
}

function port(text: string): number {
    if (wholeNumber(text) <= 65_535) return Number(text);
    throw new InvalidArgumentError("It must be at most 65535.");
}

/** What the actions of the commands share. */
class Invocation {
    public exitCode = 0;

    public constructor(
        private readonly program: Command,
        public readonly terminal: Terminal,
        public readonly streams: Streams,
        /** The arguments after `--`. */
        public readonly passed: readonly string[],
    ) {}

    public get options() {
        return this.program.opts<Partial<Record<"namespace" | "context" | "kubeconfig", string>>>();
    }

    /** For text that advises commands, and not for logs or JSON. */
    public get advising(): Terminal {
        return { ...this.terminal, print: (text) => this.terminal.print(this.completed(text)) };
    }

    public completed(text: string): string {
        const { context, kubeconfig } = this.options;
        return withOptions(text, { kubeconfig, context });
    }

    public connect(): Promise<Kubernetes> {
        const { context, kubeconfig } = this.options;
        if (kubeconfig !== undefined && !existsSync(kubeconfig)) {
            throw new Failure(`There is no file ${kubeconfig}. Check --kubeconfig.`);
        }
        return Kubernetes.open({ context, kubeconfig });
    }

    public async open(name: string | undefined, mayBeMember = false) {
        const [kubernetes, { namespace }] = [await this.connect(), this.options];
        const cluster = await findCluster(kubernetes, { namespace, name, mayBeMember });
        return { kubernetes, cluster, member: name === cluster.name ? undefined : name };
    }
}

function addReading(program: Command, invocation: Invocation): void {
    const { terminal } = invocation;
    program
        .command("status")
        .description(
            "say whether it accepts writes, survives the loss of a member, or needs a person",
        )
        .argument("[cluster]", CLUSTER)
        .option("--json", "print JSON")
        .option("-w, --watch", "keep the status current")
        .addOption(
            new Option("--wait <seconds>", "first wait until it is healthy, for so long at most")
                .argParser(wholeNumber)
                .conflicts("watch"),
        )
        .addHelpText("after", STATUS_HELP)
        .action(async (name: string | undefined, options: StatusOptions) => {
            const { kubernetes, cluster } = await invocation.open(name);
            const show = options.watch ? watchStatus : showStatus;
            invocation.exitCode = await show(
                kubernetes,
                cluster,
                options,
                options.json ? terminal : invocation.advising,
            );
        });
    program
        .command("list")
        .description("list the clusters")
        .option("--json", "print the status of each as JSON")
        .action(async (options: { json?: true }) =>
            showList(await invocation.connect(), invocation.options.namespace, options, terminal),
        );
    program
        .command("logs")
        .description("print the logs of members, agents and jobs, merged by time")
        .argument("[name]", CLUSTER_OR_MEMBER)
        .option("-f, --follow", "go on with new lines, also of new pods")
        .addOption(
            new Option("-p, --previous", "the logs before the last restart").conflicts("follow"),
        )
        .option("--tail <lines>", "the number of lines of each container", wholeNumber, 100)
        .action(async (name: string | undefined, options: Selection) => {
            const { kubernetes, cluster, member } = await invocation.open(name, true);
            await showLogs(kubernetes, cluster, { ...options, member }, terminal);
        });
    program
        .command("report")
        .description("write what a bug report needs into a file, without passwords")
        .argument("[cluster]", CLUSTER)
        .option(
            "-o, --output <file>",
            "the file, or - for standard output (default: CLUSTER-report.txt)",
        )
        .action(async (name: string | undefined, { output }: { output?: string }) => {
            const { kubernetes, cluster } = await invocation.open(name);
            await writeReport(
                kubernetes,
                cluster,
                output ?? `${cluster.name}-report.txt`,
                terminal,
            );
        });
}

function addConnecting(program: Command, invocation: Invocation): void {
    const { advising, streams, passed } = invocation;
    program
        .command("sql")
        .description("open the engine's own client, as the application's user")
        .usage("[options] [cluster] [-- arguments...]")
        .argument("[cluster]", CLUSTER)
        .option("--admin", "connect as the administrator, on the primary")
        .addHelpText("after", SQL_HELP)
        .showHelpAfterError("Arguments for the engine's client go after --.")
        .action(async (name: string | undefined, { admin }: { admin?: true }) => {
            const { kubernetes, cluster } = await invocation.open(name);
            const client = admin ? runAdminClient : runClient;
            invocation.exitCode = await client(kubernetes, cluster, passed, streams);
        });
    program
        .command("port-forward")
        .description("forward a port of this machine to the member that accepts writes")
        .argument("[cluster]", CLUSTER)
        .option(
            "--port <port>",
            "the port on this machine; 0 for any (default: the members' port)",
            port,
        )
        .option("--console", "forward to the engine's web console")
        .action(async (name: string | undefined, options: Forwarding) => {
            const { kubernetes, cluster } = await invocation.open(name);
            await once(await forwardPort(kubernetes, cluster, options, advising), "close");
        });
}

function addOperating(program: Command, invocation: Invocation): void {
    const { advising } = invocation;
    const running = (kind: "base" | "verification") => async (name: string | undefined) => {
        const { kubernetes, cluster } = await invocation.open(name).catch((error: unknown) => {
            // A misspelt `verify` is taken for the name of a cluster.
            const isMisspelt = kind === "base" && nearest(["verify"], name ?? "") !== undefined;
            throw isMisspelt && error instanceof Failure
                ? new Failure(`${error.message}\nDid you mean verify?`)
                : error;
        });
        await runBackup(kubernetes, cluster, kind, advising);
    };
    const backup = program
        .command("backup")
        .description("take a backup now, and wait for it; `backup verify` tests the archive")
        .argument("[cluster]", CLUSTER)
        .action(running("base"));
    backup
        .command("verify")
        .description("restore from the archive onto a scratch disk, check the result, and print it")
        .argument("[cluster]", CLUSTER)
        .action(running("verification"));
    backup.showHelpAfterError("Usage: quorum backup [cluster], or quorum backup verify [cluster].");
    program
        .command("restart")
        .description("restart one member, or all one by one; refused while another member is down")
        .argument("[name]", CLUSTER_OR_MEMBER)
        .option("--timeout <seconds>", "how long to wait for each member", wholeNumber, 900)
        .action(async (name: string | undefined, options: Restart) => {
            const { kubernetes, cluster, member } = await invocation.open(name, true);
            await restart(kubernetes, cluster, { ...options, member }, advising);
        });
    program
        .command("rebuild")
        .description("let a replica of PostgreSQL copy the primary's data again")
        .argument("<member>", "the replica")
        .action(async (name: string) => {
            const { kubernetes, cluster, member } = await invocation.open(name, true);
            await rebuild(kubernetes, cluster, member, advising);
        });
}

function addRehearsing(program: Command, invocation: Invocation): void {
    program
        .command("rehearse")
        .description("try the stack's pending change on a copy, and measure what it does")
        .option("-s, --stack <name>", "the stack (default: the selected one)")
        .option("--config-file <file>", "the stack's configuration (default: Pulumi.STACK.yaml)")
        .option("-y, --yes", "make the copy without asking")
        .option("--json", "print the result as JSON")
        .addHelpText("after", REHEARSE_HELP)
        .action(async (own: Rehearse) => {
            const { options, terminal, streams } = invocation;
            if (options.namespace !== undefined) {
                throw new Failure("The stack names the cluster: use --stack, and no --namespace.");
            }
            invocation.exitCode = await rehearse({ ...options, ...own }, terminal, streams);
        });
}

/** The command with all its subcommands. docs/commands.md is made from it. */
export function define(terminal: Terminal, streams: Streams, passed: readonly string[]) {
    const program = new Command("quorum")
        .description("Looks at Quorum's databases, and connects to them. Pulumi changes them.")
        .version(version)
        .option("-n, --namespace <name>", "the cluster's namespace (default: search all)")
        .option("--context <name>", "the context in the kubeconfig (default: its current one)")
        .option("--kubeconfig <file>", "the kubeconfig (default: KUBECONFIG, or ~/.kube/config)")
        .configureHelp({ showGlobalOptions: true })
        .configureOutput({
            writeOut: (text) => terminal.print(text.trimEnd()),
            writeErr: (text) => streams.stderr.write(text),
        })
        .showHelpAfterError("Add --help to see the usage.")
        .exitOverride();
    const invocation = new Invocation(program, terminal, streams, passed);
    for (const add of [addReading, addConnecting, addOperating, addRehearsing])
        add(program, invocation);
    return { program, invocation };
}

/** Runs a command line. Resolves to its exit code. */
export async function run(
    args: readonly string[],
    terminal: Terminal,
    streams: Streams,
): Promise<number> {
    const cut = args.includes("--") ? args.indexOf("--") : args.length;
    const { program, invocation } = define(terminal, streams, args.slice(cut + 1));
    // Otherwise `quorum restart -- MEMBER` would restart all members.
    const own = cut < args.length && args.slice(0, cut).includes("sql") ? args.slice(0, cut) : args;
    try {
        await program.parseAsync(own, { from: "user" });
        return invocation.exitCode;
    } catch (error) {
        if (error instanceof CommanderError) return error.exitCode === 0 ? 0 : FAILED;
        const text = error instanceof Failure ? error.message : ((error as Error).stack ?? "");
        streams.stderr.write(
            `${invocation.completed(text).split("\n").map(printable).join("\n")}\n`,
        );
        return FAILED;
    }
}
