// PostgreSQL's verbs for the client of a rehearsal. They use the sessions and the checksums of migrations.

import { Checksum } from "../../../../pod/backup/migration/checksum";
import { type ApplicationSession, PROBE_TABLE, type ProbeVerbs } from "../../../../pod/jobs/probe";
import type { Pod } from "../../../../pod/pod";
import { storedTables } from "../backup/migration/relations";
import { checksumOf } from "../backup/migration/rows";
import { type Address, Session } from "../backup/migration/session";
import { identityOf } from "../network";

/** In a schema of its own, because the application may have closed or dropped `public`. */
const WRITES = `${PROBE_TABLE}.writes`;

/** A database whose drop was interrupted has the limit -2. */
const DATABASES = `SELECT datname AS name, pg_database_size(oid)::float8 AS bytes FROM pg_database
    WHERE datallowconn AND datconnlimit <> -2 ORDER BY 1`;

/** Data that is in no table of a user. Name -> what COPY reads. */
const OTHER_DATA = {
    "large objects": "pg_largeobject",
    sequences: "(SELECT schemaname, sequencename, last_value FROM pg_sequences)",
};

export function probeVerbs(pod: Pod): ProbeVerbs {
    const login = (username: string, account: string, database: string): Address => ({
        ...{ host: pod.serviceHost(), database, username },
        password: pod.password(`${account}-password`),
        tls: "verify",
        authority: pod.certificate("ca.crt"),
    });
    const asSuperuser = <T>(database: string, work: (session: Session) => Promise<T>) =>
        Session.with(
            { ...login("postgres", "superuser", database), identity: identityOf(pod) },
            work,
        );
    const { database: application } = pod.cluster;
    return {
        connect: async () =>
            sessionOf(
                await Session.open({ ...login(application, "app", application), isPlain: true }),
            ),
        readTables: async (use) => {
            const databases = await asSuperuser("postgres", (session) =>
                session.rows<{ name: string; bytes: number }>(DATABASES),
            );
            for (const { name } of databases) {
                await asSuperuser(name, (session) => readDatabase(session, name, use));
            }
            return databases.reduce((sum, { bytes }) => sum + bytes, 0);
        },
    };
}

async function readDatabase(
    session: Session,
    database: string,
    use: Parameters<ProbeVerbs["readTables"]>[0],
): Promise<void> {
    for (const table of await storedTables(session, "")) {
        if (!table.hasRows || table.name === WRITES) continue;
        use(`${database}.${table.name}`, await checksumOf(session, table));
    }
    for (const [name, source] of Object.entries(OTHER_DATA)) {
        const checksum = new Checksum();
        await session.eachRow(`COPY ${source} TO STDOUT`, (row) => checksum.add(row));
        if (checksum.rows > 0) use(`the ${name} of ${database}`, checksum, true);
    }
}

const sessionOf = (session: Session): ApplicationSession => ({
    prepare: () =>
        session.run(
            `CREATE SCHEMA IF NOT EXISTS ${PROBE_TABLE}; CREATE TABLE IF NOT EXISTS ${WRITES} (id bigint PRIMARY KEY)`,
        ),
    // An update commits something, also if a failed attempt has stored the row. So it waits for the replicas.
    write: (id) =>
        session.run(
            `INSERT INTO ${WRITES} VALUES (${id}) ON CONFLICT (id) DO UPDATE SET id = ${id}`,
        ),
    count: (last) => session.value(`SELECT count(*)::int FROM ${WRITES} WHERE id <= ${last}`),
    query: async (text, use) => {
        await session.run("BEGIN READ ONLY");
        // The query may end with a comment.
        await session.eachRow(`COPY (${text}\n) TO STDOUT`, use);
    },
    end: () => session.end(),
});
