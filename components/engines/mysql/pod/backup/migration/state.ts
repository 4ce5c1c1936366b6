// What the new cluster remembers of its migration, in one row. The table exists from the copy to the end of the cutover. As long as it
// exists, the agents enable no scheduled event, and each writes the old server's CA into a file (../../agent/origin.ts).

import { quoteString } from "../../sql";
import { type Session, tolerating } from "./session";

export const ORIGIN = "quorum.origin";

/** `closing`: Quorum may have closed the old database. `finishing`: the cutover is decided, and only the cleanup is left. */
export type Stage = "following" | "closing" | "finishing";

export async function createState(admin: Session, authority = ""): Promise<void> {
    await admin.run("CREATE DATABASE quorum");
    await admin.run(
        `CREATE TABLE ${ORIGIN} (id INT PRIMARY KEY, stage VARCHAR(16) NOT NULL, authority MEDIUMTEXT NOT NULL)`,
    );
    await admin.run(`INSERT INTO ${ORIGIN} VALUES (1, 'following', ${quoteString(authority)})`);
}

const NO_SUCH_TABLE = 1146;

/** `undefined` after the cutover. */
export async function stageOf(admin: Session): Promise<Stage | undefined> {
    const stage = await admin.value(`SELECT stage FROM ${ORIGIN}`).catch(tolerating(NO_SUCH_TABLE));
    return stage === false ? undefined : (stage as Stage);
}

/** Nothing takes `finishing` back. */
export const setStage = (admin: Session, stage: Stage): Promise<void> =>
    admin.run(`UPDATE ${ORIGIN} SET stage = '${stage}' WHERE stage <> 'finishing'`);

/** An update that changes nothing writes nothing into the binary log. */
export const setAuthority = (admin: Session, authority = ""): Promise<void> =>
    admin.run(`UPDATE ${ORIGIN} SET authority = ${quoteString(authority)}`);
