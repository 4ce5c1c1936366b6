// The exporter of Kine's table. Kine's own metrics count compactions, and do not say how far behind they are.

import { once } from "node:events";
import { answerScrapes, metricsServer, type Sample } from "../metrics";
import type { Pod } from "../pod";

/** The time limit of the query. Prometheus waits for 10 s. */
export const SCRAPE_SECONDS = 5;

/** The columns of {@link revisionsQuery}. Drivers return large numbers as text. Both are null before Kine has first started. */
export type Revisions = Readonly<Record<"newest" | "compacted", string | number | null>>;

/** Kine notes the end of each compaction in the row `compact_rev_key` (k3s-io/kine, pkg/drivers/generic). Both parts use an index. */
export const revisionsQuery = (table: string): string =>
    `SELECT (SELECT MAX(id) FROM ${table}) AS newest, ` +
    `(SELECT MAX(prev_revision) FROM ${table} WHERE name = 'compact_rev_key') AS compacted`;

export async function exportRevisions(pod: Pod, read: () => Promise<Revisions>): Promise<void> {
    const answer = answerScrapes(pod, async (): Promise<Sample[]> => {
        const { newest, compacted } = await read();
        return [
            ["quorum_kine_revision", Number(newest)],
            ["quorum_kine_compacted_revision", Number(compacted)],
        ];
    });
    await once(metricsServer(answer), "close");
}
