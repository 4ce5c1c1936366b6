// Stored programs and views: routines, views, triggers and events. Each runs with the rights of its definer.

import { messageOf } from "../../../../../pod/log";
import { quoteName, quoteString } from "../../sql";
import { accountOf, splitAccount, staysBehind } from "./accounts";
import { numberOf, SESSION, type Session } from "./session";

export interface Program {
    readonly kind: "FUNCTION" | "PROCEDURE" | "VIEW" | "TRIGGER" | "EVENT";
    readonly name: string;
    /** As `user@host`. */
    readonly definer: string;
    /** What follows the definer in its CREATE statement. Each character is one byte, in the character set of its author. */
    readonly text: string;
    /** What precedes the definer. */
    readonly algorithm: string;
    /** The session variables that it was created with, and runs with. */
    readonly variables: Readonly<Record<string, string>>;
    /** A trigger's place among those of its table, time and event. */
    readonly order: string;
}

/** For each kind, the columns of SHOW CREATE after the name. */
const CHARSETS = ["character_set_client", "collation_connection"];
const ROUTINE = ["sql_mode", "text", ...CHARSETS, "collation_database"];
const COLUMNS = {
    FUNCTION: ROUTINE,
    PROCEDURE: ROUTINE,
    VIEW: ["text", ...CHARSETS],
    TRIGGER: ROUTINE,
    EVENT: ["sql_mode", "time_zone", "text", ...CHARSETS, "collation_database"],
};

/** A name in backticks, or in the double quotes of ANSI_QUOTES. */
const NAME = '(?:`(?:[^`]|``)*`|"(?:[^"]|"")*")';
const HEAD = new RegExp(`^CREATE (ALGORITHM=\\w+ )?DEFINER=${NAME}@${NAME} `);
/** An event's state. Events run on the old server until the cutover, so here they are like those that a replica has received. */
const STATE = new RegExp(
    `^(EVENT ${NAME} ON SCHEDULE .*? ON COMPLETION (?:NOT )?PRESERVE) (?:ENABLE|DISABLE(?: ON \\w+)?)`,
    "s",
);

/** Lists the programs in an order in which they can be created, except that views may use one another. */
export async function namesOf(session: Session) {
    const database = quoteString(session.database);
    const queries = [
        `routine_type, routine_name, definer, '' FROM information_schema.routines WHERE routine_schema = ${database}`,
        `'VIEW', table_name, definer, '' FROM information_schema.views WHERE table_schema = ${database}`,
        `'TRIGGER', trigger_name, definer, action_order FROM information_schema.triggers WHERE trigger_schema = ${database}`,
        `'EVENT', event_name, definer, '' FROM information_schema.events WHERE event_schema = ${database}`,
    ];
    const rows = [];
    for (const query of queries)
        rows.push(...(await session.rows(`SELECT ${query} ORDER BY 4, 1, 2`)));
    return rows
        .filter(([kind]) => Object.hasOwn(COLUMNS, kind!))
        .map(([kind, name, definer, order]) => ({
            ...{ kind: kind as Program["kind"], name: name! },
            ...{ definer: definer!, order: order! },
        }));
}

/** The server may end SHOW CREATE TRIGGER in this way while ALTER SCHEMA runs [seen: 9.7.4]. */
export const DEADLOCK = 1213;

export async function programsOf(
    session: Session,
    wanted: (program: Pick<Program, "kind" | "name" | "definer">) => boolean = () => true,
): Promise<Program[]> {
    // The text of a view then names its tables without their database.
    await session.run(`USE ${quoteName(session.database)}`);
    const programs: Program[] = [];
    for (const program of (await namesOf(session)).filter(wanted)) {
        const { kind, name } = program;
        const [row] = await session
            .bytes(`SHOW CREATE ${kind} ${quoteName(name)}`)
            .catch((error: unknown) => {
                if ([0, DEADLOCK].includes(numberOf(error))) throw error;
                throw new Error(
                    `${titleOf(program)} cannot be read (${messageOf(error)}): GRANT EXECUTE on the database, or correct it`,
                );
            });
        const values = COLUMNS[kind].map((key, at) => [
            key,
            row![at + 1]?.toString("latin1") ?? "",
        ]);
        const { text: statement, ...variables } = Object.fromEntries(values) as Record<
            string,
            string
        >;
        const head = HEAD.exec(statement!);
        if (!head) throw new Error(`${titleOf(program)} cannot be read: GRANT SELECT ON *.*`);
        // A view names a function with its database, if its author did.
        const own = `${Buffer.from(quoteName(session.database)).toString("latin1")}.`;
        const call = new RegExp(`(${NAME}\\.)(?=${NAME}\\()`, "g");
        // The body keeps its semicolon if another statement has followed it in one request.
        const rest = statement!.slice(head[0].length).replace(/[; \t\r\n]+$/, "");
        const text =
            kind === "VIEW"
                ? rest.replaceAll(call, (prefix) => (prefix === own ? "" : prefix))
                : rest.replace(STATE, "$1 DISABLE ON REPLICA");
        programs.push({ ...program, text, algorithm: head[1] ?? "", variables });
    }
    return programs;
}

export const titleOf = ({ kind, name }: Pick<Program, "kind" | "name">): string =>
    `${kind.toLowerCase()} ${name}`;

export const isTrigger = ({ kind }: Pick<Program, "kind">): boolean => kind === "TRIGGER";

/** Whether the definer does not come along. On the new cluster, root@localhost is Quorum's. */
export const needsDefiner = ({ definer }: Pick<Program, "definer">, application: string): boolean =>
    staysBehind(splitAccount(definer)[0], application);

/** A program as the new cluster gets it. The application's user takes the place of a definer that does not come along. */
export const broughtAlong = (program: Program, application: string): Program =>
    needsDefiner(program, application) ? { ...program, definer: `${application}@%` } : program;

const TOKEN =
    /(?: AS (?:`[^`]*`)+)?\)|`[^`]*`|'(?:\\.|[^'\\])*'|\(not exists\(|\b(?:md5|sha)\(|./gs;

/** A view's text as 8.0 prints it: `exists(...) is false` in place of `(not exists(...))`, and no alias in `md5(...)` and `sha(...)`. */
function asOlder(text: string): string {
    // For each open bracket, what closes it, and whether an alias before that stays.
    const closers: (readonly [text: string, keepsAlias: boolean])[] = [];
    return text.replaceAll(TOKEN, (token) => {
        if (token.endsWith(")")) {
            const [closer, keepsAlias] = closers.pop() ?? [")", true];
            return keepsAlias ? token.slice(0, -1) + closer : closer;
        }
        if (token === "(not exists(") {
            closers.push([" is false", true], [")", true]);
            return "exists(";
        }
        if (token.endsWith("(")) closers.push([")", token === "("]);
        return token;
    });
}

export const propertiesOf = (program: Program): Record<string, string> => ({
    definition: Buffer.from(
        program.algorithm + (program.kind === "VIEW" ? asOlder(program.text) : program.text),
        "latin1",
    ).toString(),
    definer: program.definer,
    ...program.variables,
    ...(program.order && { order: program.order }),
});

async function create(session: Session, program: Program): Promise<void> {
    const { kind, name, definer, algorithm, text } = program;
    const { collation_database: wanted, ...variables } = program.variables;
    const verb = kind === "VIEW" ? "CREATE OR REPLACE" : "CREATE";
    const head = `${verb} ${algorithm}DEFINER=${accountOf(...splitAccount(definer))} `;
    const settings = Object.entries(variables).map(
        ([key, value]) => `${key}=${quoteString(value)}`,
    );
    // A program's variables keep the collation that the database had at its creation.
    const present = await session.value("SELECT @@collation_database");
    const collate = async (collation = present) => {
        if (wanted === undefined || wanted === present) return;
        await session.run(`ALTER SCHEMA COLLATE ${quoteString(collation)}`);
    };
    if (kind !== "VIEW") await session.run(`DROP ${kind} IF EXISTS ${quoteName(name)}`);
    await collate(wanted);
    try {
        await session.run(`SET ${settings.join()}`);
        await session.run(Buffer.concat([Buffer.from(head), Buffer.from(text, "latin1")]));
    } finally {
        await session.run(SESSION);
        await collate();
    }
}

/**
 * Creates programs, in place of those with the same names. A view that needs another one is tried again.
 *
 * @param grant gives the definers their rights on the objects that exist by now.
 */
export async function createPrograms(
    session: Session,
    programs: readonly Program[],
    grant: () => Promise<void>,
): Promise<void> {
    await session.run(`USE ${quoteName(session.database)}`);
    for (let left = programs; left.length > 0;) {
        const failed = new Map<Program, unknown>();
        for (const program of left) {
            await create(session, program).catch((error: unknown) => failed.set(program, error));
        }
        if (failed.size === left.length) {
            throw new Error(
                `${titleOf(left[0]!)} cannot be created (${messageOf(failed.get(left[0]!))}): correct it on the old server, or drop it`,
            );
        }
        await grant();
        left = [...failed.keys()];
    }
}
