// A process in one of the sandbox's images, without Kubernetes: it has its own mounts and processes, and this machine's loopback network.
import { execa } from "execa";
import { readFileSync } from "node:fs";
import { DATABASE_USER_ID } from "../../../sandbox/images/debian.js";
import type { ImageRecipe } from "../../../sandbox/images/recipe.js";
import { ensureRoot } from "../../../sandbox/roots.js";
import { realKaiwudbIn } from "./kaiwudb.js";

export interface ContainerPlan {
    readonly image: ImageRecipe;
    readonly command: readonly string[];
    /** Path below /quorum or /run -> folder of this machine. */
    readonly mounts: Readonly<Record<string, string>>;
    /** The file that is /etc/hosts. */
    readonly hosts: string;
    readonly env?: Readonly<Record<string, string>>;
    readonly input?: string;
    /** The file of another network namespace for it. */
    readonly network?: string | undefined;
}

export interface Ending {
    readonly exitCode: number | undefined;
    /** Both streams. */
    readonly output: string;
}

export interface Container {
    readonly ended: Promise<Ending>;
    /** What it has printed so far. */
    readonly output: () => string;
    /** Sends a signal to its first process. */
    readonly signal: (signal: NodeJS.Signals) => void;
    /** Kills all of its processes. */
    readonly kill: () => Promise<Ending>;
}

const quoted = (word: string): string => `'${word.replaceAll("'", "'\\''")}'`;

const roots = new Map<ImageRecipe, Promise<string>>();

/** The folder with an image's files. Containers that start together would wait for one another at the lock of `ensureRoot`. */
export function rootOf(image: ImageRecipe): Promise<string> {
    if (!roots.has(image)) roots.set(image, ensureRoot(image));
    return roots.get(image)!;
}

export async function startContainer(plan: ContainerPlan): Promise<Container> {
    const real = realKaiwudbIn(plan.image);
    const root = await rootOf(plan.image);
    const user = [`--reuid=${DATABASE_USER_ID}`, `--regid=${DATABASE_USER_ID}`, "--clear-groups"];
    const env = [
        ...(plan.image.tags[0]!.config.Env ?? []),
        ...Object.entries({ ...plan.env, ...real?.env }).map((pair) => pair.join("=")),
    ];
    const steps = [
        ["mount", "--rbind", "/dev", `${root}/dev`],
        // MongoDB's memory allocator reads the number of processors there.
        ["mount", "--rbind", "/sys", `${root}/sys`],
        ["mount", "--types=proc", "proc", `${root}/proc`],
        ...["/quorum", "/run", "/tmp", "/dev/shm"].map((path) => [
            ...["mount", "--types=tmpfs", "tmpfs", root + path],
        ]),
        ["mount", "--bind", plan.hosts, `${root}/etc/hosts`],
        ...Object.entries({ ...plan.mounts, ...real?.mounts }).map(([path, folder]) => [
            // /var/run is a link, which would lead out of the image's root here.
            ...[
                "mount",
                "--bind",
                "--mkdir",
                folder,
                root + path.replace(/^\/var\/run\//, "/run/"),
            ],
        ]),
        [
            ...["exec", "chroot", root, "setpriv", ...user, "--pdeathsig=KILL"],
            ...["env", "--ignore-environment", ...env, ...plan.command],
        ],
    ];
    const script = steps.map((words) => words.map(quoted).join(" ")).join(" && ");
    const [program, ...words] = [
        ...(plan.network ? ["nsenter", `--net=${plan.network}`] : []),
        "unshare",
    ];
    const child = execa(
        program,
        [...words, "--mount", "--pid", "--kill-child", "sh", "-c", script],
        {
            all: true,
            buffer: false,
            reject: false,
            input: plan.input ?? "",
            killSignal: "SIGKILL",
        },
    );
    let output = "";
    child.all.setEncoding("utf8").on("data", (chunk: string) => (output += chunk));
    const ended = child.then(({ exitCode }) => ({ exitCode, output }));
    const children = `/proc/${child.pid!}/task/${child.pid!}/children`;
    return {
        ended,
        output: () => output,
        signal: (signal) => process.kill(parseInt(readFileSync(children, "utf8")), signal),
        kill: () => (child.kill(), ended),
    };
}

/** The output of a container that has succeeded. */
export function succeeded({ exitCode, output }: Ending): string {
    if (exitCode !== 0) throw new Error(output);
    return output;
}
