// `quorum status` and `quorum list`. They only read.

import { sleep, waitFor } from "../../components/pod/wait";
import { type Cluster, listClusters } from "../clusters";
import { Failure } from "../failure";
import type { Kubernetes } from "../kubernetes";
import { judge } from "../status/judge";
import { readSnapshot } from "../status/snapshot";
import type { Status, Verdict } from "../status/status";
import { textOf } from "../status/text";
import { type Paint, type Style, table, type Terminal } from "../terminal";

/** As for the plugins of Nagios, which most monitoring can run. */
export const EXIT_CODES: Record<Verdict, number> = {
    healthy: 0,
    warning: 1,
    critical: 2,
    unknown: 3,
};

const WATCH_SECONDS = 2;
const CLEAR_SCREEN = "\x1b[H\x1b[2J";

export const readStatus = async (kubernetes: Kubernetes, cluster: Cluster): Promise<Status> =>
    judge(await readSnapshot(kubernetes, cluster, { toJudge: true }));

interface Form {
    readonly json?: boolean;
}

export interface StatusOptions extends Form {
    readonly watch?: boolean;
    /** How long a cluster that is not healthy may take to become so, in seconds. */
    readonly wait?: number;
}

/** Resolves to the exit code. */
export async function showStatus(
    kubernetes: Kubernetes,
    cluster: Cluster,
    { json, wait = 0 }: StatusOptions,
    { print, paint }: Terminal,
): Promise<number> {
    let last!: Promise<Status>;
    // Only the last look may fail, so the wait outlasts an outage of the API server.
    await waitFor({ seconds: wait, every: WATCH_SECONDS }, () =>
        (last = readStatus(kubernetes, cluster)).then(
            ({ verdict }) => verdict === "healthy",
            () => false,
        ),
    );
    const status = await last;
    print(json ? JSON.stringify(status, undefined, 2) : textOf(status, paint));
    return EXIT_CODES[status.verdict];
}

/** Redraws a terminal. Into a pipe it prints each new status; with `json`, each on one line. It outlasts an outage of the API server. */
export async function watchStatus(
    kubernetes: Kubernetes,
    cluster: Cluster,
    { json }: Form,
    { print, paint, isInteractive }: Terminal,
): Promise<never> {
    let shown = "";
    for (;;) {
        const text = await readStatus(kubernetes, cluster).then(
            (status) => (json ? JSON.stringify(status) : `${textOf(status, paint)}\n`),
            (error: unknown) => {
                if (!(error instanceof Failure)) throw error;
                return json
                    ? JSON.stringify({ verdict: "unknown", error: error.message })
                    : error.message;
            },
        );
        if (text !== shown) print(isInteractive && !json ? CLEAR_SCREEN + text : text);
        shown = text;
        await sleep(WATCH_SECONDS);
    }
}

const VERDICT_STYLES: Record<Verdict, Style> = {
    healthy: "green",
    warning: "yellow",
    critical: "red",
    unknown: "yellow",
};

export async function showList(
    kubernetes: Kubernetes,
    namespace: string | undefined,
    { json }: Form,
    { print, paint }: Terminal,
): Promise<void> {
    const all: Status[] = [];
    // One by one, because each status takes a dozen requests.
    for (const cluster of await listClusters(kubernetes, namespace)) {
        all.push(await readStatus(kubernetes, cluster));
    }
    if (json) print(JSON.stringify(all, undefined, 2));
    else if (all.length === 0)
        print(
            `Found no cluster in the context ${kubernetes.context}. Choose another one with --context.`,
        );
    else print(listOf(all, paint));
}

function listOf(all: readonly Status[], paint: Paint): string {
    const head = ["NAMESPACE", "NAME", "ENGINE", "READY", "WRITES", "VERDICT", "STACK"];
    const rows = all.map(({ namespace, name, engine, members, acceptsWrites, verdict, stack }) => [
        ...[namespace, name, engine],
        `${members.filter(({ state }) => state === "ready").length}/${members.length}`,
        acceptsWrites.answer,
        paint(VERDICT_STYLES[verdict], verdict),
        stack ?? "-",
    ]);
    return table([head.map((cell) => paint("dim", cell)), ...rows]).join("\n");
}
