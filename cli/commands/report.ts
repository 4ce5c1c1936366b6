// `quorum report`: what a bug report needs, as one text that people can read before they send it.

import { writeFile } from "node:fs/promises";
import { version } from "../../package.json";
import { selectorText } from "../../components/plan/names";
import { messageOf } from "../../components/pod/log";
import type { Cluster } from "../clusters";
import { Failure } from "../failure";
import { type Kubernetes, unless } from "../kubernetes";
import { type Line, mergedLines, prefixOf, sourcesOf } from "../logs";
import { asJson, hiding, passwordsIn, settingsIn } from "../redaction";
import { judge } from "../status/judge";
import { readSnapshot } from "../status/snapshot";
import { textOf } from "../status/text";
import { plain, type Terminal } from "../terminal";
import { printable } from "../untrusted";

/** The number of lines from each run of each container. */
const LINES = 1000;

/** The file `-` is the standard output. */
export async function writeReport(
    kubernetes: Kubernetes,
    cluster: Cluster,
    file: string,
    { print }: Terminal,
): Promise<void> {
    const text = await reportOf(kubernetes, cluster);
    if (file === "-") {
        print(text);
        return;
    }
    await writeFile(file, text, { mode: 0o600 }).catch((error: unknown) => {
        throw new Failure(
            `Cannot write the report: ${messageOf(error)}. Name another file with --output.`,
        );
    });
    print(`Wrote ${file}. Read it before you send it: a server's log can quote your data.`);
}

async function reportOf(kubernetes: Kubernetes, cluster: Cluster): Promise<string> {
    const snapshot = await readSnapshot(kubernetes, cluster, { toJudge: true });
    const { pods, events, reached, nodes, ...objects } = snapshot;
    const sources = [...sourcesOf(pods, true), ...sourcesOf(pods)];
    const ours = [
        { namespace: cluster.namespace },
        { labelSelector: selectorText(cluster) },
    ] as const;
    const [lines, secrets = []] = await Promise.all([
        mergedLines(kubernetes, sources, { tailLines: LINES }),
        // They are read only to find their passwords in the logs.
        unless([403], kubernetes.list("secrets", ...ours)),
    ]);
    const specification: unknown = JSON.parse(reached?.data?.["specification.json"] ?? "{}");
    // Other applications may share the namespace.
    const warnings = events.filter(({ involvedObject }) =>
        involvedObject.name?.startsWith(cluster.name),
    );
    const machines = nodes.map(({ metadata: { name }, spec, status }) => ({
        name,
        taints: spec?.taints,
        conditions: status?.conditions,
        versions: status?.nodeInfo,
    }));
    const hide = hiding([...passwordsIn(secrets), ...settingsIn(specification)]);
    const sections = {
        Versions: `quorum ${version}, Node.js ${process.version} on ${process.platform}`,
        Status: textOf(judge(snapshot), plain).split("\n").map(hide).join("\n"),
        Specification: asJson(specification, hide),
        Warnings: asJson(warnings, hide),
        Objects: asJson({ ...objects, pods, nodes: machines, secrets: undefined }, hide),
        Logs: entriesOf(lines)
            .map((entry) => `${prefixOf(entry)} ${hide(entry.text)}`)
            .join("\n"),
    };
    const text = Object.entries(sections).map(([title, body]) => `==== ${title}\n\n${body}\n`);
    return text.join("\n").split("\n").map(printable).join("\n");
}

/** Joins an indented line to the previous one of its container: a password may follow its keyword on the next line. */
function entriesOf(lines: readonly Line[]): Line[] {
    const entries: { -readonly [Key in keyof Line]: Line[Key] }[] = [];
    for (const line of lines) {
        const previous =
            /^\s/.test(line.text) && entries.findLast(({ label }) => label === line.label);
        if (previous) previous.text += `\n${line.text}`;
        else entries.push({ ...line });
    }
    return entries;
}
