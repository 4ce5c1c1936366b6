// Runs the command `quorum` as people do: in a process of its own.
import { execa } from "execa";
import path from "node:path";
import type { Readable } from "node:stream";
import { health, type Health } from "../../../automation/health.js";
import type { Report } from "../../../components/pod/report.js";
import { kubeconfigPath } from "../../../sandbox/index.js";
import { eventually, isReady, type Namespace } from "./kubernetes.js";

const QUORUM = path.resolve(import.meta.dirname, "../../../cli/quorum.cjs");

/** Runs it on the sandbox, without kubectl. It does not reject: the exit codes 1 and 2 are answers. */
export const quorum = (
    args: readonly string[],
    {
        kubeconfig = kubeconfigPath(),
        input = "",
    }: { kubeconfig?: string; input?: string | Readable } = {},
) =>
    execa(process.execPath, [QUORUM, ...args], {
        env: { KUBECONFIG: kubeconfig },
        extendEnv: false,
        input,
        reject: false,
        all: true,
    });

/** Runs the database's own client as the administrator, with these arguments. */
export const sqlAsAdmin = (name: string, args: readonly string[]) =>
    quorum(["sql", name, "--admin", "--", ...args]);

/** The output of `quorum status` for the one cluster of a namespace. */
export const status = async ({ name }: Namespace): Promise<string> =>
    (await quorum(["status", "--namespace", name])).all;

/** What `quorum status --json` prints for the cluster that has the name of its namespace. */
const healthOf = ({ name }: Namespace): Promise<Health> =>
    health({ name, namespace: name }, { kubeconfig: kubeconfigPath() });

/** Waits until the status has this verdict, and its JSON has this text. */
export const showsVerdict = (
    namespace: Namespace,
    verdict: Health["verdict"],
    seconds: number,
    text = "",
) =>
    eventually(`the verdict ${verdict}`, seconds, async () => {
        const status = await healthOf(namespace);
        const json = JSON.stringify(status);
        if (status.verdict !== verdict || !json.includes(text)) throw new Error(json);
        return true;
    });

/** Whether so many members are ready, by their agents' reports and by their pods, and one of them accepts writes. */
export async function allIn(namespace: Namespace, count: number): Promise<boolean> {
    const { members, acceptsWrites } = await healthOf(namespace);
    const pods = [...(await namespace.members()).values()];
    const ready = [members.filter(({ state }) => state === "ready"), pods.filter(isReady)];
    return acceptsWrites.answer === "yes" && ready.every(({ length }) => length === count);
}

/**
 * Whether every member has reported after this time, in milliseconds since 1970. A member that was cut off from the API server keeps its
 * earlier report and the readiness of its pod for a while, so {@link allIn} alone may describe the time before a fault.
 */
export async function haveReportedSince(namespace: Namespace, time: number): Promise<boolean> {
    const { data } = await namespace.get<{ data: Record<string, string> }>(
        "configmap",
        `${namespace.name}-reports`,
    );
    return [...(await namespace.members()).keys()].every(
        (member) => Date.parse((JSON.parse(data[member]!) as Report).at) > time,
    );
}
