// `quorum logs`: the logs of members, agents and jobs, merged by time.

import { podOf, selectorText } from "../../components/plan/names";
import { sleep } from "../../components/pod/wait";
import type { Cluster } from "../clusters";
import { Failure } from "../failure";
import type { Kubernetes, Resource } from "../kubernetes";
import { type Line, linesOf, mergedLines, prefixOf, type Source, sourcesOf } from "../logs";
import { situationOf } from "../status/members";
import { quorum } from "../status/remedies";
import { readSnapshot } from "../status/snapshot";
import { noSuchMember } from "../target";
import type { Terminal } from "../terminal";

export interface Selection {
    /** Default: all pods of the cluster. */
    readonly member?: string | undefined;
    /** The number of lines of each container. */
    readonly tail: number;
    readonly previous?: boolean;
    readonly follow?: boolean;
}

/** The time between two searches for new containers, in seconds. */
const SEARCH_SECONDS = 2;

/** Agents and jobs begin their lines with the time, which the prefix has already. */
const OWN_TIME = /^\d\d:\d\d:\d\d /;

/** @throws Failure if neither a member nor a pod has this name. */
async function checkName(kubernetes: Kubernetes, cluster: Cluster, wanted: string): Promise<void> {
    const situation = situationOf(await readSnapshot(kubernetes, cluster));
    const names = [
        ...situation.members.flatMap(({ name }) => [name, podOf(name)]),
        ...situation.pods.map(({ metadata }) => metadata.name),
    ];
    if (!names.includes(wanted)) throw noSuchMember(situation, wanted);
}

export async function showLogs(
    kubernetes: Kubernetes,
    cluster: Cluster,
    { member, tail, previous, follow }: Selection,
    { print, paint }: Terminal,
): Promise<void> {
    const isChosen = ({ metadata: { name, labels } }: Resource<"pods">) =>
        member === undefined || [name, labels?.["quorum.dev/member"]].includes(member);
    const search = async () => {
        const query = { labelSelector: selectorText(cluster) };
        const pods = await kubernetes.list("pods", { namespace: cluster.namespace }, query);
        return sourcesOf(pods.filter(isChosen), previous);
    };
    const show = (line: Line) =>
        print(`${paint("dim", prefixOf(line))} ${line.text.replace(OWN_TIME, "")}`);
    const sources = await search();
    if (sources.length === 0 && member !== undefined) await checkName(kubernetes, cluster, member);
    if (sources.length === 0 && !follow) {
        throw new Failure(
            `No container of ${member ?? cluster.name} has ${previous ? "restarted" : "started"}. The members are in: ${quorum(cluster, "status")}`,
        );
    }
    const sinceTime = new Date(kubernetes.now).toISOString();
    const lines = await mergedLines(kubernetes, sources, { tailLines: tail });
    lines.forEach(show);
    if (!follow && lines.filter(({ time }) => time === "").length === sources.length) {
        throw new Failure(`No log could be read. This says why: ${quorum(cluster, "status")}`);
    }
    if (!follow) return;

    const followed = new Set<string>();
    const continueWith = async (source: Source) => {
        followed.add(source.id);
        const shown = lines.findLast(({ label }) => label === source.label)?.time ?? "";
        for await (const line of linesOf(kubernetes, source, { follow: true, sinceTime })) {
            if (line.time === "" || line.time > shown) show(line);
        }
    };
    for (;;) {
        const found = await search().catch(() => []);
        for (const source of found) if (!followed.has(source.id)) void continueWith(source);
        await sleep(SEARCH_SECONDS);
    }
}
