// What an agent does while its cluster follows a server outside of Quorum (../backup/migration).

import { rename, writeFile } from "node:fs/promises";
import { errorNumber, type Sql } from "../sql";
import { RUN } from "../plans";

const FILE = "origin-ca.crt";
/** The file with the CA of that server, as a member's server sees it. */
export const ORIGIN_AUTHORITY = `${RUN}/${FILE}`;

/** Unknown database, and unknown table. */
const MISSING = [1049, 1146];

/** `undefined` if the cluster follows no server. */
export async function originOf(sql: Sql): Promise<{ authority: string } | undefined> {
    try {
        return (await sql<{ authority: string }>("SELECT authority FROM quorum.origin"))[0];
    } catch (error) {
        if (MISSING.includes(errorNumber(error) ?? 0)) return undefined;
        throw error;
    }
}

/** A replication channel reads its CA only from a file, and any member may become the primary. */
export async function layOriginAuthority(sql: Sql, run: string) {
    const origin = await originOf(sql);
    if (!origin) return;
    await writeFile(`${run}/${FILE}.new`, origin.authority);
    await rename(`${run}/${FILE}.new`, `${run}/${FILE}`);
}
