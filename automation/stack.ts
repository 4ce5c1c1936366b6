// The Pulumi stack of each database: where stacks are stored, and how one is opened for a single command of the CLI.

import {
    LocalWorkspace,
    PulumiCommand,
    Stack,
    StackNotFoundError,
    type ProjectSettings,
} from "@pulumi/pulumi/automation";
import { execFile } from "child_process";
import { existsSync } from "fs";
import { mkdtemp, rm } from "fs/promises";
import { homedir, tmpdir } from "os";
import { join } from "path";
import { installedFolder } from "../components/installed";

/** Where stacks are stored, and how Pulumi runs. It is plain data, and several workspaces can be used at the same time. */
export interface Workspace {
    /** Pulumi's backend for stacks: `file://`, `s3://`, `gs://`, `azblob://`, `https://`. Default: that of the last `pulumi login`. */
    readonly backend?: string;
    /** Encrypts secrets in new stacks, for example `awskms://...`. Default: the backend's own; with `file://`, PULUMI_CONFIG_PASSPHRASE. */
    readonly secretsProvider?: string;
    /** Environment of the CLI in addition to this process's: KUBECONFIG, PULUMI_CONFIG_PASSPHRASE, credentials of clouds. */
    readonly environment?: Readonly<Record<string, string>>;
    /** The CLI. Default: `pulumi` on PATH. */
    readonly pulumi?: PulumiCommand;
}

/** The same program that `pulumi up` runs in a checkout. The package has it compiled. In a checkout it is TypeScript and needs a loader. */
function project(): ProjectSettings {
    const folder = installedFolder();
    const isCompiled = existsSync(join(folder, "index.js"));
    const loader = { nodeargs: `--require "${join(folder, "scripts/load-typescript.cjs")}"` };
    return {
        name: "quorum",
        main: join(folder, isCompiled ? "index.js" : "index.ts"),
        runtime: { name: "nodejs", options: { typescript: false, ...(!isCompiled && loader) } },
    };
}

/**
 * The CLI on PATH. npm's package `pulumi` is only a wrapper, which passes no signal on, so an aborted update would go on. The wrapper keeps
 * the real CLI in a folder for its version (pulumi/pulumi, npm/lib/cache.js), and the question for the version makes it install that.
 */
async function realCli(): Promise<PulumiCommand> {
    const onPath = await PulumiCommand.get();
    const home = process.env["PULUMI_HOME"] || join(homedir(), ".pulumi");
    const root = join(home, "versions", String(onPath.version));
    return existsSync(join(root, "bin")) ? PulumiCommand.get({ root }) : onPath;
}

/**
 * Opens the workspace in a temporary folder until `work` has ended. The CLI runs the program in a process of its own. Pulumi's inline
 * programs share one process, in which an error of one stack fails the others, and a failed program never ends.
 */
export async function withWorkspace<T>(
    { backend, environment, secretsProvider, pulumi }: Workspace,
    work: (workspace: LocalWorkspace) => Promise<T>,
): Promise<T> {
    const workDir = await mkdtemp(join(tmpdir(), "quorum-stack-"));
    try {
        const workspace = await LocalWorkspace.create({
            workDir,
            projectSettings: project(),
            envVars: {
                // A new folder has no settings for a stack's secrets, but the stack's state has them.
                PULUMI_FALLBACK_TO_STATE_SECRETS_MANAGER: "true",
                ...environment,
                ...(backend !== undefined && { PULUMI_BACKEND_URL: backend }),
            },
            ...(secretsProvider !== undefined && { secretsProvider }),
            pulumiCommand: pulumi ?? (await realCli()),
        });
        // `pulumi stack select` would leave a file in PULUMI_HOME for each folder, and every command names its stack anyway.
        workspace.selectStack = async (name) => {
            await workspace.exportStack(name);
        };
        return await work(workspace);
    } finally {
        await rm(workDir, { recursive: true, force: true });
    }
}

/** What happens if a stack does not exist: an error, a new stack, or a new stack for one command only. */
type Missing = "refuse" | "create" | "borrow";

/** Opens a stack. With `borrow`, a new stack is deleted after `work` has ended, so that `plan` leaves nothing behind. */
export const withStack = <T>(
    workspace: Workspace,
    name: string,
    work: (stack: Stack) => Promise<T>,
    missing: Missing = "refuse",
): Promise<T> =>
    withWorkspace(workspace, async (opened) => {
        try {
            return await work(await Stack.select(name, opened));
        } catch (error) {
            if (missing === "refuse" || !(error instanceof StackNotFoundError)) {
                throw error;
            }
        }
        const stack = await Stack.create(name, opened);
        try {
            return await work(stack);
        } finally {
            if (missing === "borrow") {
                await opened.removeStack(name);
            }
        }
    });

/**
 * Sets a secret in a stack's configuration by standard input. The Automation API would pass it as an argument, which every user of the
 * machine can read, and which the error message contains if the command fails.
 */
export const setSecret = ({ name, workspace }: Stack, key: string, value: string): Promise<void> =>
    new Promise((resolve, reject) => {
        const { envVars, pulumiCommand, workDir } = workspace;
        const { stdin } = execFile(
            pulumiCommand.command,
            ["config", "set", key, "--secret", "--stack", name, "--non-interactive"],
            { cwd: workDir, env: { ...process.env, ...envVars } },
            (error, _, stderr) => {
                if (error) {
                    reject(new Error(stderr.trim() || error.message));
                } else {
                    resolve();
                }
            },
        );
        // A command that fails early does not read its input, and reports the reason itself.
        stdin?.on("error", () => undefined).end(value);
    });
