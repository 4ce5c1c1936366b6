// The tables, views and sequences of all databases, and the statements that create them. The server prints such statements, but some of
// them are incomplete or cannot be run.

import { quoteName, quoteString } from "../../../cockroachdb/pod/sql";
import { VIRTUAL_SCHEMAS } from "../privileges";
import type { Session } from "../session";

export type Relation = Record<
    "id" | "kind" | "db" | "namespace" | "name" | "text" | "later",
    string
>;

export const pathOf = (...names: readonly string[]): string => names.map(quoteName).join(".");

export const nameOf = ({ db, namespace, name }: Relation): string => pathOf(db, namespace, name);

/** The server prints names as they are seen from the object's own schema. */
export const within = (database: string, schema: string, statement: string): string =>
    `SET database = ${quoteName(database)}; SET search_path = ${quoteName(schema)}, public;\n${statement}`;

/** A condition for the schemas that users have made, and `public`. */
export const IS_OWN = `schema_name NOT IN ${VIRTUAL_SCHEMAS} AND schema_name NOT LIKE 'pg\\_temp\\_%'`;

/** Without a primary key, a table has a hidden column that numbers its rows. */
export const hasRowId = ({ text }: Relation): boolean =>
    !/^\tCONSTRAINT .* PRIMARY KEY/m.test(text);

/** An object's id is higher than that of each object that it needs. Objects may need those of other databases. */
const RELATIONS = `SELECT descriptor_id AS id, descriptor_type AS kind, database_name AS db, schema_name AS namespace, descriptor_name AS name,
    create_nofks AS text, to_json(alter_statements) AS later FROM "".kwdb_internal.create_statements
    WHERE ${IS_OWN} AND state = 'PUBLIC' AND database_name != 'system' ORDER BY id`;

const USED_SEQUENCES = `SELECT descriptor_id AS id, dependson_id AS sequence FROM "".kwdb_internal.backward_dependencies WHERE dependson_type = 'sequence'`;

/** A name as the server prints it. */
const NAME = String.raw`(?:"(?:[^"]|"")*"|[^\s"(),.]+)`;
const NAMES = `(?:${NAME}, )*${NAME}`;
/** A foreign key names its table without the schema. */
const REFERENCED = new RegExp(
    String.raw`^(FOREIGN KEY \(${NAMES}\) REFERENCES )(?:${NAME}\.)*${NAME}(\(${NAMES}\))`,
);
/** A materialized view has a hidden last column, which its query lacks. */
const HIDDEN = new RegExp(
    String.raw`(?<=^CREATE MATERIALIZED VIEW ${NAME} \(${NAMES}), ${NAME}(?=\) AS )`,
);
/** A table without visible columns begins with a comma. */
const COMMA = new RegExp(String.raw`(?<=^CREATE TABLE ${NAME} \(),`);
/** A trigger names another one, which may be gone. */
const NEIGHBOUR = new RegExp(String.raw`(?<= FOR EACH ROW )(FOLLOWS|PRECEDES) ${NAME}(?=\nBEGIN)`);

export class Relations {
    private readonly byId;

    private constructor(
        private readonly session: Session,
        private readonly all: readonly Relation[],
        private readonly sequencesOf: ReadonlyMap<string, readonly { sequence: string }[]>,
    ) {
        this.byId = new Map(all.map((each) => [each.id, each]));
    }

    public static async read(session: Session): Promise<Relations> {
        const used = await session.rows<"id" | "sequence">(USED_SEQUENCES);
        return new Relations(
            session,
            await session.rows(RELATIONS),
            Map.groupBy(used, ({ id }) => id),
        );
    }

    public of(kind: "table" | "view" | "sequence"): Relation[] {
        return this.all.filter((each) => each.kind === kind);
    }

    /** A default names its sequence as it was typed, perhaps with another search path. */
    public creationOf({ id, db, namespace, text }: Relation): string {
        let statement = text.replace(HIDDEN, "").replace(COMMA, "");
        for (const used of this.sequencesOf.get(id) ?? []) {
            const sequence = this.byId.get(used.sequence)!;
            if (sequence.db === db && sequence.namespace === namespace) continue;
            for (const typed of [sequence.name, quoteName(sequence.name)])
                statement = statement.replaceAll(
                    `nextval(${quoteString(typed)}`,
                    () => `nextval(${quoteString(nameOf(sequence))}`,
                );
        }
        return within(db, namespace, statement);
    }

    /** The stored value is out of bounds before the first number is taken, and after the last one. */
    public async positionOf(sequence: Relation): Promise<string> {
        const [least, most, step] =
            / MINVALUE (\S+) MAXVALUE (\S+) INCREMENT (\S+) START \S+( VIRTUAL)?$/
                .exec(sequence.text)!
                .slice(1, 4)
                .map(BigInt) as [bigint, bigint, bigint];
        const [row] = await this.session.rows<"last_value">(
            `SELECT last_value FROM ${nameOf(sequence)}`,
        );
        const last = BigInt(row!.last_value);
        const isUnused = step > 0 ? last < least : last > most;
        const bounded = last < least ? least : last > most ? most : last;
        return `SELECT setval(${quoteString(nameOf(sequence))}, ${isUnused ? last + step : bounded}, ${!isUnused})`;
    }

    /** What the tables of a database get when they have their rows. A check is dropped until then, because old rows may violate it. */
    public async constraintsIn(database: string) {
        const rows = await this.session.rows<
            "conname" | "condef" | "id" | "target" | "convalidated" | "contype"
        >(
            `SELECT conname, condef, conrelid::INT8 AS id, confrelid::INT8 AS target, convalidated, contype FROM ${quoteName(database)}.pg_catalog.pg_constraint
            WHERE contype = 'f' OR (contype = 'c' AND conname NOT LIKE 'check\\_kwdb\\_internal\\_%')`,
        );
        const [dropped, added]: [string[], string[]] = [[], []];
        for (const { id, conname, condef, target, contype, convalidated } of rows) {
            const table = this.byId.get(id);
            if (!table) continue;
            const alter = (verb: string) =>
                `ALTER TABLE ${nameOf(table)} ${verb} CONSTRAINT ${quoteName(conname)}`;
            if (contype === "c") dropped.push(alter("DROP"));
            const other = this.byId.get(target);
            const [key, start, columns] = REFERENCED.exec(condef) ?? [];
            // The server finds that hidden column neither by its name, nor in a validation.
            const isByRowId = other && hasRowId(other) && columns === "(rowid)";
            const text = other
                ? `${start!}${nameOf(other)}${isByRowId ? "" : columns!}${condef.slice(key!.length)}`
                : condef.replace(/^CHECK \((.*)\)$/s, "CHECK $1");
            added.push(`${alter("ADD")} ${text} NOT VALID`);
            if (convalidated === "t" && !isByRowId) added.push(alter("VALIDATE"));
        }
        return { dropped, added };
    }

    /** The interleaved indexes. */
    public laterIndexes(): string[] {
        return this.all.flatMap(({ db, namespace, later }) =>
            (JSON.parse(later) as string[])
                .filter((text) => text.startsWith("CREATE "))
                .map((text) => within(db, namespace, text)),
        );
    }

    /** What else the statements of a database's relations lack. It needs the views. */
    public async restOf(database: string, isSeries: boolean): Promise<string[]> {
        const { session } = this;
        const db = quoteName(database);
        const views = new Set(this.of("view").map(nameOf));
        const indexes = await session.rows<"schemaname" | "tablename" | "indexdef">(
            `SELECT schemaname, tablename, indexdef FROM ${db}.pg_catalog.pg_indexes WHERE indexname != 'primary'`,
        );
        const owners = await session.rows<"sequence" | "id" | "attname">(
            `SELECT objid::INT8 AS sequence, refobjid::INT8 AS id, attname FROM ${db}.pg_catalog.pg_depend
            JOIN ${db}.pg_catalog.pg_attribute ON (attrelid, attnum) = (refobjid, refobjsubid) WHERE deptype = 'a'`,
        );
        const procedures = await session.rows<"namespace" | "text">(
            `SELECT schema_name AS namespace, procedure_body AS text FROM ${db}.kwdb_internal.kwdb_procedures ORDER BY procedure_id`,
        );
        const triggers = await session.rows<"namespace" | "text">(
            `SELECT trigger_schema AS namespace, action_statement AS text FROM ${db}.information_schema.triggers ORDER BY action_order`,
        );
        const pathById = (id: string) => nameOf(this.byId.get(id)!);
        return [
            ...indexes
                .filter(
                    (row) => isSeries || views.has(pathOf(database, row.schemaname, row.tablename)),
                )
                .map(({ indexdef }) => indexdef),
            ...owners
                .filter(({ sequence }) => this.byId.has(sequence))
                .map(
                    (row) =>
                        `ALTER SEQUENCE ${pathById(row.sequence)} OWNED BY ${pathById(row.id)}.${quoteName(row.attname)}`,
                ),
            ...procedures.map(({ namespace, text }) => within(database, namespace, text)),
            ...triggers.map(({ namespace, text }) =>
                within(database, namespace, text.replace(NEIGHBOUR, "")),
            ),
        ];
    }
}
