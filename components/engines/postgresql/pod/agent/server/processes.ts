// What a server without connections is doing, by the titles of its processes.

/** Prints the state and the title of each process of the server's container, one a line. */
export const PROCESSES = [
    ...["bash", "-c"],
    `for each in /proc/[0-9]*; do
        { read -r stat <"$each/stat" && mapfile -d '' words <"$each/cmdline"; } 2>/dev/null || continue
        stat=\${stat##*) }; echo "\${stat%% *} \${words[*]}"
    done`,
];

/**
 * What a server without connections is doing, by the titles of its processes: a text that stays the same while its recovery waits for WAL,
 * and `undefined` otherwise.
 */
export function waitIn(processes: string): string | undefined {
    const lines = processes.split("\n").map((line) => line.trim());
    const working =
        /^\S+ (\S*\/)?(pg_rewind|pg_basebackup|pg_upgrade|postgres --single)\b|walreceiver +streaming/;
    if (lines.some((line) => working.test(line))) return undefined;
    const recovery = lines.find((line) => /^\S+ postgres: (\S+: )?startup\b/.test(line));

    // Each attempt shows both words for the same segment.
    return recovery?.startsWith("S ") ? recovery.replace("waiting for", "recovering") : undefined;
}
