// `quorum rehearse`: tries a stack's pending change on a copy. It is the only command that loads Pulumi, and does so when it runs.

import { resolve } from "node:path";
import { createInterface } from "node:readline/promises";
import type * as automation from "../../automation";
import { formatBytes } from "../../components/pod/backup/catalogue";
import { Failure } from "../failure";
import { table, type Terminal } from "../terminal";
import { printable } from "../untrusted";
import type { Streams } from "./sql";

export interface Rehearse {
    readonly stack?: string;
    readonly configFile?: string;
    readonly yes?: true;
    readonly json?: true;
    readonly kubeconfig?: string;
    readonly context?: string;
}

/** The exit code after Ctrl-C, as in shells. */
const INTERRUPTED = 130;
const SIGNALS = ["SIGINT", "SIGTERM", "SIGHUP"];

/** This file runs in a bundle, and only quorum.cjs knows where the package is. */
const loadAutomation = () =>
    (require.main!.exports as { loadAutomation: () => typeof automation }).loadAutomation();

/** Resolves to the exit code: 0 if the rehearsal has passed, and 1 if the change has broken something. */
export async function rehearse(
    options: Rehearse,
    terminal: Terminal,
    streams: Streams,
): Promise<number> {
    const { rehearse, requestOfStack } = loadAutomation();
    const tell = (text: string) => streams.stderr.write(`${printable(text)}\n`);
    const controller = new AbortController();
    const { signal } = controller;
    // Also after the first signal: a second one must not end the removal.
    const stop = () => controller.abort();
    for (const name of SIGNALS) process.on(name, stop);
    try {
        const request = withOptions(await requestOfStack(options), options);
        const result = await rehearse({}, request, {
            signal,
            onProgress: ({ text }) => tell(`${new Date().toTimeString().slice(0, 8)} ${text}`),
            onProposal: async ({ change, original, context, cost }) => {
                tell(`Rehearse ${change} on a copy of ${original} (context ${context}).`);
                tell(cost.text);
                if (!options.yes) await confirm(streams, controller);
            },
        });
        terminal.print(options.json ? JSON.stringify(result) : reportOf(result));
        return result.failures.length === 0 ? 0 : 1;
    } catch (error) {
        if (signal.aborted && (error as Error).name === "AbortError") return INTERRUPTED;
        // The library has classes of its own.
        throw new Failure((error as Error).message);
    } finally {
        for (const name of SIGNALS) process.off(name, stop);
    }
}

/** The stack's own keys take precedence, as in its updates. */
function withOptions(request: automation.Request, options: Rehearse): automation.Request {
    const {
        kubeconfig = options.kubeconfig && resolve(options.kubeconfig),
        context = options.context,
    } = request.kubernetes!;
    return { ...request, kubernetes: { ...request.kubernetes, kubeconfig, context } };
}

async function confirm({ stdin: input, stderr: output }: Streams, controller: AbortController) {
    if (!("isTTY" in input)) throw new Failure("Nothing was created. Add --yes to make this copy.");
    const lines = createInterface({ input, output }).on("SIGINT", () => controller.abort());
    const asking = lines.question("Make this copy? [y/N] ", { signal: controller.signal });
    const answer = await asking.finally(() => lines.close());
    if (!/^y(es)?$/i.test(answer.trim())) throw new Failure("Nothing was created.");
}

const ANSWERS = {
    equal: "the same answer",
    reordered: "the same rows in another order",
    unstable: "not compared: the answer changes by itself",
    changed: "ANOTHER ANSWER",
};

const milliseconds = (seconds?: number) =>
    seconds === undefined ? "fails" : `${(seconds * 1000).toFixed(1)} ms`;

function reportOf({
    text,
    failures,
    data,
    seconds,
    writes,
    queries,
    logged,
}: automation.RehearsalResult): string {
    const rows = [
        ["Result", failures.length === 0 ? "passed" : "FAILED"],
        ["Data", `${formatBytes(data.bytes)}, tables: ${data.tables}, rows: ${data.rows}`],
        ["Update", `${seconds.toFixed(0)} s`],
        ["Longest stop", `${writes.longestGap.toFixed(1)} s without writes`],
        ...(writes.stops.count > 0
            ? [
                  [
                      "Stops over 1 s",
                      `${writes.stops.count}, ${writes.stops.seconds.toFixed(1)} s together`,
                  ],
              ]
            : []),
        ["Transactions", `${writes.acknowledged} acknowledged, ${writes.failed} failed`],
        ...queries.map(({ name, answer, seconds: { before, after } }) => [
            `Query ${name}`,
            `${ANSWERS[answer]}; ${milliseconds(before)} -> ${milliseconds(after)}`,
        ]),
        ["Errors in logs", `${logged.errors}`],
        ...logged.lines.map((line) => ["", line]),
    ];
    return [...table(rows), "", text].map(printable).join("\n");
}
