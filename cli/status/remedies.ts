// Words that several problems have in common.

import { quorumCommand, shellWord } from "../../components/plan/commands";
import { formatDuration, SECOND } from "../../components/pod/backup/time";
import type { Cluster } from "../clusters";

/** Recreates what was deleted, and sets back what was changed by hand. */
export const REFRESH = "pulumi up --refresh";

export const kubectl = ({ namespace }: Cluster, words: string): string =>
    `kubectl --namespace ${namespace} ${words}`;

/** A call of `quorum` for one member, or for the whole cluster. */
export const quorum = (cluster: Cluster, command: string, name = cluster.name): string =>
    quorumCommand(command, { namespace: cluster.namespace, name });

export const duration = (seconds: number): string => formatDuration(seconds * SECOND);

/** A message of Kubernetes as a clause. */
export const clause = (message = ""): string => message.replace(/[.\s]+$/, "");

/** The beginning of a command in a sentence. One that names a context is for another Kubernetes cluster. */
const COMMAND =
    /\b(kubectl(?= (--namespace|patch|uncordon|get|describe|delete)\b)|quorum(?= (status|logs|sql|restart|backup|report)\b))/g;

/** Adds options to each command in a text. Without them, a copied remedy would act on another Kubernetes cluster. */
export function withOptions(
    text: string,
    options: Readonly<Record<string, string | undefined>>,
): string {
    const words = Object.entries(options).map(([name, value]) =>
        value === undefined ? "" : ` --${name} ${shellWord(value)}`,
    );
    return text.replaceAll(COMMAND, (program) => program + words.join(""));
}
