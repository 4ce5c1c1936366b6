// The content of a PostgreSQL database, read without Quorum's code: by psql, as JSON that the server sorts and hashes.

const QUERIES = `SET search_path = pg_catalog; SET TimeZone = 'Asia/Kolkata'; SET extra_float_digits = 3; SET DateStyle = ISO; SET IntervalStyle = iso_8601;
    SELECT format('SELECT %L, count(*), md5(string_agg(md5(j), '''' ORDER BY md5(j) COLLATE "C")) FROM (SELECT to_json(t)::text || t::text AS j FROM ONLY %s t) AS r',
        name, name) FROM (SELECT format('%I.%I', schemaname, tablename) COLLATE "C" AS name FROM pg_tables
            WHERE schemaname !~ '^(pg_|information_schema)') AS tables ORDER BY name \\gexec
    SELECT format('SELECT %L, last_value, is_called FROM %s', name, name)
        FROM (SELECT format('%I.%I', schemaname, sequencename) COLLATE "C" AS name FROM pg_sequences) AS sequences ORDER BY name \\gexec`;

/** A line for each table and each sequence. `run` gives statements to psql. */
export const contentOf = (run: (statements: string) => Promise<string>): Promise<string> =>
    run(QUERIES);
