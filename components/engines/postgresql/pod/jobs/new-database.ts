// How jobs create a database, so that nobody gets into it before its privileges are set.

import { named, type Session } from "../session";

/**
 * Creates a database that accepts no connections. Every user can connect to template1: an open session would stop the copy, and a large
 * object would be copied.
 */
export async function createClosed(session: Session, name: string, owner: string): Promise<void> {
    await session.rows(
        `CREATE DATABASE ${named(name)} OWNER ${named(owner)} TEMPLATE template0 ALLOW_CONNECTIONS false`,
    );
}

/** Statements that open a database to the roles that have a privilege of their own. A session that began before the REVOKE would stay. */
export const opening = (name: string): string =>
    `REVOKE ALL ON DATABASE ${named(name)} FROM PUBLIC; ALTER DATABASE ${named(name)} ALLOW_CONNECTIONS true`;
