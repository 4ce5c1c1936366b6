// MySQL's verbs for the client of a rehearsal. They use the sessions and the checksums of migrations.

import { type ApplicationSession, PROBE_TABLE, type ProbeVerbs } from "../../../../pod/jobs/probe";
import type { Pod } from "../../../../pod/pod";
import { qualified, summaryOf, tablesOf } from "../backup/migration/rows";
import { Session } from "../backup/migration/session";

const DATABASES = `SELECT table_schema, SUM(data_length + index_length) FROM information_schema.tables
    WHERE table_schema NOT IN ('mysql', 'sys', 'information_schema', 'performance_schema', 'quorum') GROUP BY 1 ORDER BY 1`;

/** All other variables stay those of the server. The driver must not follow the character set. */
const AS_CLIENT = "SET session_track_system_variables='', NAMES utf8mb4, autocommit=ON";

export function probeVerbs(pod: Pod): ProbeVerbs {
    const login = (user: string, account: string) => ({
        ...{ host: pod.serviceHost(), user, password: pod.password(`${account}-password`) },
        ssl: { ca: pod.certificate("ca.crt"), rejectUnauthorized: true, verifyIdentity: true },
    });
    const asAdministrator = async <T>(database: string, work: (session: Session) => Promise<T>) => {
        const session = await Session.open(login("quorum", "admin"), database);
        return work(session).finally(() => session.close());
    };
    const { database: application } = pod.cluster;
    return {
        connect: async () => {
            const options = { ...login(application, "app"), database: application };
            return sessionOf(await Session.open(options, application, AS_CLIENT));
        },
        readTables: async (use) => {
            const databases = await asAdministrator("", (session) => session.rows(DATABASES, 600));
            for (const [database] of databases) {
                await asAdministrator(database!, async (session) => {
                    for (const [table, columns] of await tablesOf(session)) {
                        if (table === PROBE_TABLE) continue;
                        const { checksum } = await summaryOf(session, table, columns);
                        use(`${database!}.${table}`, checksum);
                    }
                });
            }
            return databases.reduce((sum, [, bytes]) => sum + Number(bytes), 0);
        },
    };
}

function sessionOf(session: Session): ApplicationSession {
    const writes = qualified(session, PROBE_TABLE);
    return {
        prepare: () => session.run(`CREATE TABLE IF NOT EXISTS ${writes} (id BIGINT PRIMARY KEY)`),
        write: (id) => session.run(`REPLACE INTO ${writes} VALUES (${id})`),
        count: async (last) =>
            Number(await session.value(`SELECT COUNT(*) FROM ${writes} WHERE id <= ${last}`)),
        query: async (text, use) => {
            await session.run("START TRANSACTION READ ONLY");
            await session.each(text, (row) =>
                use(Buffer.from(JSON.stringify(row.map((value) => value?.toString("latin1"))))),
            );
        },
        end: () => session.close(),
    };
}
