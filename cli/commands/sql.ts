// `quorum sql`: the engine's own client, in the client pod or in a member's pod.

import { type Readable, Transform, type Writable } from "node:stream";
import { WriteStream, ReadStream } from "node:tty";
import { objectNames, podOf } from "../../components/plan/names";
import { PATHS } from "../../components/pod/paths";
import { type Channels, openChannels } from "../channels";
import type { Cluster } from "../clusters";
import { Failure } from "../failure";
import { awaitPod, startJob } from "../jobs";
import { type Kubernetes, pathOf } from "../kubernetes";
import { quorum } from "../status/remedies";
import { bestOf, reachable, readSituation } from "../target";

export interface Streams {
    readonly stdin: Readable;
    readonly stdout: Writable;
    readonly stderr: Writable;
}

/** Runs the client as the application's user. Resolves to its exit code. */
export async function runClient(
    kubernetes: Kubernetes,
    cluster: Cluster,
    args: readonly string[],
    streams: Streams,
): Promise<number> {
    const job = await startJob(kubernetes, cluster, objectNames(cluster).client);
    if (!job) {
        throw new Failure(
            `${cluster.name} has no template for the client pod: pulumi up creates it, and pulumi destroy deletes it. Run pulumi up, or use --admin.`,
        );
    }
    try {
        const { metadata } = await awaitPod(kubernetes, cluster, job);
        const target = { ...cluster, pod: metadata.name, container: "client" };
        return await exec(kubernetes, target, args, streams);
    } finally {
        // The pod also ends by itself.
        await kubernetes.delete("jobs", job.metadata).catch(() => undefined);
    }
}

/** Runs the client as the administrator. Resolves to its exit code. */
export async function runAdminClient(
    kubernetes: Kubernetes,
    cluster: Cluster,
    args: readonly string[],
    streams: Streams,
): Promise<number> {
    const situation = await readSituation(kubernetes, cluster);
    const { name, report } = reachable(cluster, bestOf(situation), "runs");
    if (!report?.server?.acceptsWrites) {
        streams.stderr.write(
            `No member says that it accepts writes. This is ${name}. For the cause: ${quorum(situation, "status")}\n`,
        );
    }
    const target = { ...cluster, pod: podOf(name), container: situation.description.container };
    return exec(kubernetes, target, ["--admin", ...args], streams);
}

const CHANNELS = { stdin: 0, stdout: 1, stderr: 2, result: 3, size: 4 };

type Target = Readonly<Record<"namespace" | "pod" | "container", string>>;

function execPath(
    { namespace, pod, container }: Target,
    command: readonly string[],
    streams: Record<string, boolean>,
): string {
    const words = command.map((word) => `&command=${encodeURIComponent(word)}`).join("");
    return pathOf("pods", { namespace, name: `${pod}/exec` }, { container, ...streams }) + words;
}

/** Runs a command without input. */
export async function runIn(kubernetes: Kubernetes, target: Target, command: readonly string[]) {
    let [result, output] = ["", ""];
    const path = execPath(target, command, { stdout: true, stderr: true });
    const { closed } = await openChannels(kubernetes, path, (channel, data) => {
        if (channel === CHANNELS.result) result += data.toString();
        else output += data.toString();
        return undefined;
    });
    await closed;
    return { exitCode: exitCodeOf(result), output };
}

async function exec(
    kubernetes: Kubernetes,
    target: Target,
    args: readonly string[],
    { stdin, stdout, stderr }: Streams,
): Promise<number> {
    const tty = stdin instanceof ReadStream && stdout instanceof WriteStream;

    const command = ["bash", `${PATHS.scripts}/${tty ? "client" : "piped"}.sh`, ...args];
    const path = execPath(target, command, { stdin: true, stdout: true, stderr: !tty, tty });
    const pieces = inPieces();
    const withoutMark = untilMark(() => {
        stdin.unpipe(pieces);
        pieces.end();
    });
    let result = "";
    const channels = await openChannels(kubernetes, path, (channel, data) => {
        if (channel === CHANNELS.result) result += data.toString();
        const output = { [CHANNELS.stdout]: stdout, [CHANNELS.stderr]: stderr }[channel];
        output?.write(channel === CHANNELS.stderr ? withoutMark(data) : data);
        return output;
    });
    if (tty) attachTerminal(channels, stdin, stdout);
    (tty ? stdin : stdin.pipe(pieces)).pipe(channels.input(CHANNELS.stdin));
    await channels.closed;
    if (tty) stdin.setRawMode(false);
    stdin.destroy();
    return exitCodeOf(result);
}

/** The form that piped.sh reads, so that it can tell the end of the input from a cut connection. */
const inPieces = (): Transform =>
    new Transform({
        transform: (data: Buffer, _, done) =>
            done(
                null,
                data.length > 0
                    ? Buffer.concat([Buffer.from(`${data.length}\n`), data])
                    : undefined,
            ),
        flush: (done) => done(null, "0\n"),
    });

/** What piped.sh writes last to standard error, when the client has ended. */
const MARK = Buffer.from("\0ended\0");

/** Returns a function that removes {@link MARK} from each message, and calls `onMark` then. A message may end within the mark. */
function untilMark(onMark: () => void): (data: Buffer) => Buffer {
    let last = Buffer.alloc(0);
    return (data) => {
        last = Buffer.concat([last, data]).subarray(-MARK.length);
        if (!last.equals(MARK)) return data;
        onMark();
        return data.subarray(0, -MARK.length);
    };
}

/** Keys such as Ctrl-C go to the client, and so does the size of the window. */
function attachTerminal(channels: Channels, keyboard: ReadStream, screen: WriteStream): void {
    const sizes = channels.input(CHANNELS.size);
    const tell = () => sizes.write(JSON.stringify({ Width: screen.columns, Height: screen.rows }));
    keyboard.setRawMode(true);
    screen.on("resize", tell);
    tell();
}

interface Result {
    readonly status: string;
    readonly message?: string;
    readonly details?: { readonly causes?: readonly { reason?: string; message?: string }[] };
}

/** @throws Failure if Kubernetes has sent no exit code. */
function exitCodeOf(json: string): number {
    if (json === "") {
        throw new Failure(
            "The connection to the pod was cut. Check whether the last statement has run.",
        );
    }
    const { status, message = "", details } = JSON.parse(json) as Result;
    if (status === "Success") return 0;
    const code = details?.causes?.find(({ reason }) => reason === "ExitCode")?.message;
    if (code === undefined) throw new Failure(`The client could not run: ${message}`);
    return Number(code);
}
