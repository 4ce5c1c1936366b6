// The content of a MySQL database, read without Quorum's code: numbers by the binary protocol, and texts as their bytes.
import driver from "mysql2/promise";

/** The options of a connection with which no value loses a digit. */
export const EXACT = {
    dateStrings: true,
    supportBigNumbers: true,
    bigNumberStrings: true,
    jsonStrings: true,
};

/** Table -> its rows. It ends the connection. */
export async function contentOf(connection: driver.Connection): Promise<Record<string, string[]>> {
    const rows = async (sql: string) =>
        (await connection.execute({ sql, rowsAsArray: true }))[0] as string[][];
    await connection.query("SET time_zone='+05:00'");
    const content: Record<string, string[]> = {};
    const columns =
        await rows(`SELECT table_name, column_name, data_type FROM information_schema.columns
            JOIN information_schema.tables USING (table_schema, table_name)
            WHERE table_schema = DATABASE() AND table_type = 'BASE TABLE' ORDER BY ordinal_position`);
    for (const table of new Set(columns.map(([name]) => name!))) {
        const values = columns
            .filter(([name]) => name === table)
            .map(([, name, type]) => [driver.escapeId(name, true), String(type)] as const)
            .map(([name, type]) =>
                /long[bt]/.test(type)
                    ? `CRC32(${name})`
                    : /char|text|enum|set|geom|point/.test(type)
                      ? `HEX(${name})`
                      : name,
            );
        const found = await rows(`SELECT ${values.join()} FROM ${driver.escapeId(table, true)}`);
        content[table] = found
            .map((row) =>
                JSON.stringify(row, (_, value: unknown) => (Object.is(value, -0) ? "-0" : value)),
            )
            .sort();
    }
    await connection.end();
    return content;
}
