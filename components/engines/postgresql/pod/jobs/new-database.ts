// How jobs create a database, so that nobody gets into it before its privileges are set.

import type { Session } from "../session";
import { quoteName } from "../sql";

/**
 * Creates a database that accepts no connections. Every user can connect to template1: an open session would stop the copy, and a large
 * object would be copied.
 */
export async function createClosed(session: Session, name: string, owner: string): Promise<void> {
    await session.rows(
        `CREATE DATABASE ${quoteName(name)} OWNER ${quoteName(owner)} TEMPLATE template0 ALLOW_CONNECTIONS false`,
    );
}

/** Statements that open a database to the roles that have a privilege of their own. A session that began before the REVOKE would stay. */
export const opening = (name: string): string =>
    `REVOKE ALL ON DATABASE ${quoteName(name)} FROM PUBLIC; ALTER DATABASE ${quoteName(name)} ALLOW_CONNECTIONS true`;
