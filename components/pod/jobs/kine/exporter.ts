// The exporter of Kine's table. Kine's own metrics count compactions, and do not say how far behind they are.

import { once } from "node:events";
import { answerScrapes, metricsServer, type Sample } from "../../metrics";
import type { Pod } from "../../pod";
import { COMPACTION_ROW, type KineTable, using } from "./table";

/** The time limit of the query. Prometheus waits for 10 s. */
const SCRAPE_SECONDS = 5;

/** Both parts use an index. */
const REVISIONS = `SELECT (SELECT MAX(id) FROM kine) AS newest, (SELECT MAX(prev_revision) FROM kine WHERE ${COMPACTION_ROW}) AS compacted`;

async function revisionsOf(table: KineTable): Promise<Sample[]> {
    const [row] = await using(table.open(SCRAPE_SECONDS), (sql) =>
        sql<Record<"newest" | "compacted", string | number | null>>(REVISIONS),
    );
    return [
        ["quorum_kine_revision", Number(row!.newest)],
        ["quorum_kine_compacted_revision", Number(row!.compacted)],
    ];
}

export async function exportRevisions(pod: Pod, table: KineTable): Promise<void> {
    await once(metricsServer(answerScrapes(pod, () => revisionsOf(table))), "close");
}
