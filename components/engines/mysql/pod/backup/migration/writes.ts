// Finds writes to a database in a server's binary log. The database's owner can open a read-only database, write, and close it again.

import { formatTransactions, includes, lacking, parseTransactions } from "../../transactions";
import { seriesOf } from "../servers";
import { quoteString } from "../../sql";
import type { Session } from "./session";
import { executedBy } from "./snapshot";

/** The end of the binary log, and its filters. */
export async function logStatus(session: Session) {
    const isOld = seriesOf(await session.value("SELECT VERSION()")) < 802;
    const [row = []] = await session.rows(`SHOW ${isOld ? "MASTER" : "BINARY LOG"} STATUS`);
    const [file = "", position = "", only = "", ignored = ""] = row;
    const namesIn = (list: string) => list.split(",").filter(Boolean);
    return { file, position: Number(position), only: namesIn(only), ignored: namesIn(ignored) };
}

/** The transactions of a set that another one lacks. */
export const without = (all: string, ...others: string[]): string =>
    formatTransactions(lacking(parseTransactions(...others), parseTransactions(all)));

export interface Position {
    readonly file: string;
    readonly position: number;
}

/** A position in the log, and the transactions that need not be looked for after it. */
interface Mark extends Position {
    readonly executed: string;
}

/** Statements about accounts change no data, and accounts are compared. */
const ABOUT_ACCOUNTS = /^(GRANT|REVOKE|SET DEFAULT ROLE|(CREATE|ALTER|DROP) USER) /;

const ABOUT_TRANSACTIONS = /^(BEGIN|COMMIT|ROLLBACK|SAVEPOINT|XA)\b/;

const statementOf = (info: string): string =>
    info.replace(/^use `(?:[^`]|``)*`; /, "").replace(/ \/\* xid=\d+ \*\/$/, "");

/** Whether the statement of an event may change a definition or rows. */
export const mayChange = (info: string): boolean =>
    ![ABOUT_ACCOUNTS, ABOUT_TRANSACTIONS].some((kind) => kind.test(statementOf(info)));

const wordsOf = (text: string): string[] => text.toLowerCase().match(/[\w$]+/g) ?? [];

/**
 * Tells whether a statement may have a name, however that is quoted. A name may directly follow the version in a comment. The log has
 * the client's character set, so every statement may have a name that is not ASCII.
 */
export function namedIn(statement: string): (name: string) => boolean {
    const words = new Set(wordsOf(`${statement} ${statement.replaceAll(/\/\*!\d{5,6}/g, " ")}`));
    return (name) => /[^ -~]/.test(name) || wordsOf(name).every((word) => words.has(word));
}

/** Passes on the events of the log from a position on, each with its place. False if the log no longer has that position. */
export async function readLog(
    session: Session,
    start: Position,
    take: (type: string, info: string, place: string) => void,
): Promise<boolean> {
    const files = await session.list("SHOW BINARY LOGS");
    for (const file of files.slice(Math.max(0, files.indexOf(start.file)))) {
        const from = file === start.file ? `FROM ${start.position}` : "";
        await session.each(`SHOW BINLOG EVENTS IN ${quoteString(file)} ${from}`, (row) =>
            take(row[2]!.toString(), row[5]?.toString() ?? "", `${file}:${row[1]!.toString()}`),
        );
    }
    return files.includes(start.file);
}

/** Watches one server from the closing of its database on. */
export class Watch {
    /** Statements that Quorum has run itself. */
    public readonly own = new Set<string>();
    private readonly signs = new Set<string>();

    private constructor(
        private readonly session: Session,
        private readonly application: string,
        private start: Mark,
    ) {}

    /** A transaction is in the log a moment before it counts as executed. So the position is taken before the closing. */
    public static async after(
        session: Session,
        application: string,
        closing: () => Promise<void>,
    ): Promise<Watch> {
        const { file, position } = await logStatus(session);
        await closing();
        return new Watch(session, application, {
            file,
            position,
            executed: await executedBy(session),
        });
    }

    /**
     * Resolves to all writes so far. It reads the log only if that has transactions which it has not seen.
     *
     * @param replicated resolves to the transactions that came by replication, and do not count.
     */
    public async look(replicated = () => Promise.resolve("")): Promise<string[]> {
        const end = {
            ...(await logStatus(this.session)),
            executed: await executedBy(this.session),
        };
        const fresh = without(end.executed, this.start.executed, await replicated());
        if (fresh !== "") await this.read(fresh);
        this.start = end;
        return [...this.signs];
    }

    private async read(gtids: string): Promise<void> {
        const wanted = parseTransactions(gtids);
        const found: string[] = [];
        let isWanted = false;
        await readLog(this.session, this.start, (type, info) => {
            if (type.startsWith("Gtid")) {
                const gtid = /'(.*)'/.exec(info)![1]!;
                isWanted = includes(wanted, parseTransactions(gtid));
                if (isWanted) found.push(gtid);
            } else if (isWanted) this.judge(type, info);
        });
        const unread = without(gtids, found.join());
        if (unread !== "") this.signs.add(`the transactions ${unread}, which its log lacks`);
    }

    private judge(type: string, info: string): void {
        const { database } = this.session;
        const table = /^table_id: \d+ \((.*)\)$/s.exec(info)?.[1];
        if (type === "Table_map" && table?.startsWith(`${database}.`)) {
            this.signs.add(`a write to table ${table.slice(database.length + 1)}`);
        }
        if (type !== "Query") return;
        const statement = statementOf(info);
        // The channel also applies a statement of the old server that names the new database.
        const isAbout = [database, this.application].some(namedIn(info));
        if (isAbout && !this.own.has(statement) && mayChange(info)) {
            // The rest of a statement may have the application's data.
            this.signs.add(`the statement ${statement.split(/\s+/, 3).join(" ")} ...`);
        }
    }
}
