// The time zone in which a server computes indexes, generated columns and checks from a TIMESTAMP. It is that of the writer's session. An
// index entry from another zone is not found again, and the server then calls the index corrupt.

import type { Both } from "../../../archive/migration/link";
import { about } from "../../../archive/migration/source";
import { quoted } from "../servers";
import type { Session } from "./session";

/** The tables with an expression that depends on the time zone. */
export function zonedTables(session: Session): Promise<string[]> {
    const database = quoted(session.database);
    return session.list(`SELECT DISTINCT name FROM (
            SELECT table_name AS name, generation_expression AS text FROM information_schema.columns WHERE table_schema = ${database}
            UNION ALL SELECT table_name, expression FROM information_schema.statistics WHERE table_schema = ${database}
            UNION ALL SELECT table_name, check_clause FROM information_schema.check_constraints
                JOIN information_schema.table_constraints USING (constraint_schema, constraint_name) WHERE constraint_schema = ${database}
        ) AS expressions WHERE text <> '' AND (text LIKE '%unixtime(%' OR EXISTS (SELECT 1 FROM information_schema.columns
            WHERE table_schema = ${database} AND table_name = name AND data_type = 'timestamp'
                AND INSTR(CAST(text AS BINARY), CAST(CONCAT('\`', column_name, '\`') AS BINARY)))) ORDER BY 1`);
}

/** One time zone has many names, and SYSTEM is another one on each machine. So its offsets are compared. */
export const offsetIn = (month: string) => {
    const time = `CONCAT(YEAR(UTC_DATE()), '-${month}-15')`;
    return `TIME_FORMAT(TIMEDIFF(CONVERT_TZ(${time}, '+00:00', @@global.time_zone), TIMESTAMP(${time})), '%H:%i')`;
};

/** The zone of the server's clients; `undefined` if it is that of the machine, and not UTC. */
export async function zoneOf(session: Session): Promise<string | undefined> {
    const [row] = await session.rows(
        `SELECT @@global.time_zone, ${offsetIn("01")}, ${offsetIn("07")}`,
    );
    const [zone, ...offsets] = row!;
    if (zone !== "SYSTEM") return zone;
    return offsets.every((offset) => offset === "00:00") ? "+00:00" : undefined;
}

/** The log names the zone SYSTEM, and a member would take its own for it. */
export async function zoneObstacle({ old }: Both<Session>): Promise<string | undefined> {
    return about(
        (await zoneOf(old)) === undefined ? await zonedTables(old) : [],
        (names) =>
            `${names} compute an index, a column or a check in the time zone of the server's machine: SET GLOBAL time_zone to its name or offset, and reconnect the clients`,
    );
}
