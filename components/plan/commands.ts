// Command lines that outputs and messages show. They contain nothing that JSON would escape, because people copy them from the outputs.

interface Named {
    readonly namespace: string;
    /** A cluster, or one of its members. */
    readonly name: string;
}

/** A call of the command `quorum` (cli/). It has no `npx`, which would download a stranger's package where Quorum is not installed. */
export const quorumCommand = (command: string, { namespace, name }: Named): string =>
    `quorum ${command} ${name} --namespace ${namespace}`;

/** Frees a member's volume for a new claim. Kubernetes binds a volume only to the claim whose UID it knows, even if that claim was deleted. */
export const freeVolume = ({ namespace }: Pick<Named, "namespace">, member: string): string =>
    `kubectl patch pv ${namespace}-${member} -p '{"spec":{"claimRef":{"uid":null,"resourceVersion":null}}}'`;

/** Changes the size that a member's claim asks for. */
export const requestSize = (
    { namespace }: Pick<Named, "namespace">,
    member: string,
    size: string,
): string =>
    `kubectl --namespace ${namespace} patch pvc ${member} -p '{"spec":{"resources":{"requests":{"storage":"${size}"}}}}'`;

/** A text as one word of a command line. */
export function shellWord(word: string): string {
    if (/^[\w./=-]+$/.test(word)) return word;
    return /["$`\\!]/.test(word) ? `'${word.replaceAll("'", "'\\''")}'` : `"${word}"`;
}
