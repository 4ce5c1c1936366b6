// Finds definitions whose meaning a dump has changed.
//
// A dump cannot name the operator of JOIN USING, IS DISTINCT FROM, CASE, NULLIF or a comparison of rows. So its load may take the operator of
// `text` for that of `citext`, and the server may still print the same text. Only the parsed forms differ.

/** Each selects a key and the parsed form of its expressions. `objects` and `relations` are those of schema.ts. */
const TREES = [
    "SELECT key, concat(prosqlbody, proargdefaults) FROM objects o JOIN pg_proc p ON (catalog::oid, o.oid) = (p.tableoid, p.oid)",
    "SELECT key, typdefaultbin::text FROM objects o JOIN pg_type t ON (catalog::oid, o.oid) = (t.tableoid, t.oid)",
    `SELECT key || ': constraint ' || quote_ident(conname), conbin::text FROM objects o JOIN pg_constraint c
        ON o.oid = CASE catalog WHEN 'pg_class'::regclass THEN conrelid WHEN 'pg_type'::regclass THEN contypid END`,
    `SELECT concat(key, ': rule ' || quote_ident(nullif(rulename, '_RETURN'))), concat(ev_qual, ev_action) FROM relations r
        JOIN pg_rewrite ON ev_class = r.oid`,
    "SELECT key || ': policy ' || quote_ident(polname), concat(polqual, polwithcheck) FROM relations r JOIN pg_policy ON polrelid = r.oid",
    "SELECT key || ': trigger ' || quote_ident(tgname), tgqual::text FROM relations r JOIN pg_trigger ON tgrelid = r.oid",
    `SELECT key || ': column ' || quote_ident(attname), adbin::text FROM relations r JOIN pg_attrdef ON adrelid = r.oid
        JOIN pg_attribute ON (attrelid, attnum) = (adrelid, adnum)`,
    `SELECT key || ': index ' || indexrelid::regclass, concat(indexprs, indpred) FROM relations r JOIN pg_index ON indrelid = r.oid
        WHERE indisvalid OR relkind = 'p'`,
    "SELECT key || ': partition key', partexprs::text FROM relations r JOIN pg_partitioned_table ON partrelid = r.oid",
].join(" UNION ALL ");

/**
 * Selects a key, and how often the definition uses each comparison that is not built in. From PostgreSQL 18 on, a query stores an expression of
 * GROUP BY only once. So other operators are not counted, and a view that repeats such a comparison is refused although it is the same.
 */
export const OPERATORS = `SELECT key || ': use of operators', string_agg(operator || ' ' || uses || ' times', ', ' ORDER BY operator COLLATE "C") FROM (
        SELECT key, o.oid::regoperator::text AS operator, count(*) AS uses FROM (${TREES}) AS trees (key, tree),
            regexp_matches(tree, ':opnos? (?:\\(o )?([0-9 ]*[0-9])', 'g') AS found, string_to_table(found[1], ' ') AS used
            JOIN pg_operator o ON o.oid = used::oid
        WHERE o.oid >= 16384 AND oprresult = 'bool'::regtype GROUP BY 1, 2) AS counted
    GROUP BY key`;
