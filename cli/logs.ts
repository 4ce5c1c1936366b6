// Reads the logs of a cluster's containers.

import { createInterface } from "node:readline";
import { type Kubernetes, pathOf, type Query, type Resource } from "./kubernetes";
import { componentOf } from "./status/snapshot";
import { printable } from "./untrusted";

/** One run of one container. */
export interface Source {
    readonly namespace: string;
    readonly pod: string;
    readonly container: string;
    /** Differs between the runs of a container. */
    readonly id: string;
    readonly isPrevious: boolean;
    /** `MEMBER/CONTAINER`, or `POD/CONTAINER` for other pods. */
    readonly label: string;
}

export interface Line {
    /** In RFC 3339, with nine digits after the second. So texts sort by time. */
    readonly time: string;
    readonly label: string;
    readonly text: string;
}

/** The containers that have a log, in their newest run or in the one before their last restart. Clients log nothing. */
export function sourcesOf(pods: readonly Resource<"pods">[], isPrevious = false): Source[] {
    return pods
        .filter((pod) => componentOf(pod) !== "client")
        .flatMap(({ metadata: { namespace, name: pod, labels }, status }) =>
            [...(status?.initContainerStatuses ?? []), ...(status?.containerStatuses ?? [])]
                .filter(({ containerID, lastState }) =>
                    isPrevious ? lastState?.terminated : containerID,
                )
                .map(({ name: container, containerID }) => ({
                    namespace: namespace!,
                    pod,
                    container,
                    id: containerID ?? "",
                    isPrevious,
                    label: `${labels?.["quorum.dev/member"] ?? pod}/${container}`,
                })),
        );
}

/** The lines of one log. If it cannot be read, as on a lost node, one line without a time says so. */
export async function* linesOf(
    kubernetes: Kubernetes,
    source: Source,
    query: Query,
): AsyncGenerator<Line> {
    const { namespace, pod, container, isPrevious, label } = source;
    const asked = { container, previous: isPrevious, timestamps: true, ...query };
    try {
        const input = await kubernetes.stream(
            pathOf("pods", { namespace, name: `${pod}/log` }, asked),
        );
        for await (const line of createInterface({ input })) {
            const [, time = "", text = line] = /^(\d{4}-\S+) (.*)/s.exec(line) ?? [];
            yield { time, label, text: printable(text) };
        }
    } catch (error) {
        yield { time: "", label, text: printable((error as Error).message) };
    }
}

/** The lines of several logs, merged by time. */
export async function mergedLines(
    kubernetes: Kubernetes,
    sources: readonly Source[],
    query: Query,
): Promise<Line[]> {
    const lines: Line[] = [];
    const read = async (source: Source) => {
        for await (const line of linesOf(kubernetes, source, query)) lines.push(line);
    };
    await Promise.all(sources.map(read));
    return lines.sort(
        (one, other) => Number(one.time > other.time) - Number(one.time < other.time),
    );
}

/** The beginning of a line: its time to the millisecond, and its container. */
export const prefixOf = ({ time, label }: Line): string => `${time.slice(0, 23)} ${label}`;
