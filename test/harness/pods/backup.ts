// A cluster beside a journey's, or in a benchmark: its stack, its SQL, its archive, and clients that write numbered rows.
import { existsSync, readdirSync } from "node:fs";
import path from "node:path";
import pg from "pg";
import { readStatus, type Status } from "../../../components/pod/backup/status.js";
import { bucketDirectory, kubeconfigPath, SANDBOX_STORE } from "../../../sandbox/index.js";
import { quorum } from "./command.js";
import type { Subject } from "./subject.js";
import { ADMIN_CLIENT, eventually, Namespace } from "./kubernetes.js";
import { openConnection } from "./mysql-client.js";
import { clear, type Config, discard, LOCAL_STORAGE, type Result, Stack } from "./stack.js";
import { sleep } from "./workload.js";

export const WITH_BACKUP = { addons: ["backup"], backup: { store: SANDBOX_STORE } };

/** An open connection. Rows are lists of texts. */
export interface Sql {
    readonly ask: (statement: string) => Promise<string[][]>;
    readonly close: () => void;
}

/** Time limit of a connection, and of a statement of the clients that write, in milliseconds. */
const TIMEOUT = 5000;

async function connect(engine: string, host: string, password: string): Promise<Sql> {
    const texts = (rows: unknown) =>
        Array.isArray(rows) ? (rows as unknown[][]).map((row) => row.map(String)) : [];
    if (engine === "mysql") {
        const connection = await openConnection(host, password, {
            rowsAsArray: true,
            supportBigNumbers: true,
            connectTimeout: TIMEOUT,
        });
        connection.on("error", () => undefined);
        return {
            ask: async (sql) => texts((await connection.query(sql))[0]),
            close: () => connection.destroy(),
        };
    }
    const ssl = { rejectUnauthorized: false };
    const client = new pg.Client({
        host,
        user: "app",
        password,
        database: "app",
        ssl,
        connectionTimeoutMillis: TIMEOUT,
    });
    client.on("error", () => undefined);
    await client.connect();
    return {
        ask: async (text) => texts((await client.query({ text, rowMode: "array" })).rows),
        close: () => void client.end().catch(() => undefined),
    };
}

/** A database cluster of a test, with its stack. Its namespace has its name. */
export class Database {
    public readonly namespace: Namespace;
    public config: Config;

    public constructor(
        public readonly subject: Subject,
        public readonly name: string,
        public readonly stack: Stack,
    ) {
        const { engine, image, config } = subject;
        this.namespace = new Namespace(name);
        this.config = {
            name,
            engine,
            image,
            zones: ["a", "b", "c"],
            storage: LOCAL_STORAGE,
            ...config,
        };
    }

    /** Opens the stack, and removes what an earlier run has left. */
    public static async open(subject: Subject, name: string): Promise<Database> {
        const database = new Database(
            subject,
            name,
            await Stack.open(`test-${name}`, kubeconfigPath()),
        );
        await clear(database.stack, database.namespace);
        return database;
    }

    public up(change: Config = {}): Promise<Result> {
        this.config = { ...this.config, ...change };
        return this.stack.up(this.config);
    }

    /** Removes the cluster with its namespace and its disks. The archive stays. */
    public async lose(): Promise<void> {
        // Otherwise the receiver would store a last piece.
        await this.namespace.kubectl(
            "delete",
            "deployments",
            "--all",
            "--wait=false",
            "--cascade=orphan",
        );
        await this.namespace.kubectl(
            "delete",
            "replicasets",
            "--all",
            "--wait=false",
            "--cascade=orphan",
        );
        await discard(this.stack, this.namespace);
    }

    public password(): Promise<string> {
        return this.namespace.secret(`${this.name}-credentials`, "app-password");
    }

    /** Returns a function that connects to the primary as the application's user. */
    public async connector(): Promise<() => Promise<Sql>> {
        const [host, password] = [await this.namespace.serviceIp(this.name), await this.password()];
        return () => connect(this.subject.engine, host, password);
    }

    public async ask(...statements: readonly string[]): Promise<string[][]> {
        const sql = await (await this.connector())();
        try {
            let rows: string[][] = [];
            for (const statement of statements) rows = await sql.ask(statement);
            return rows;
        } finally {
            sql.close();
        }
    }

    /** Runs statements as the superuser, on one member. */
    public asSuperuser(member: string, statements: string): Promise<string> {
        const { engine, container } = this.subject;
        if (engine === "mongodb")
            return this.namespace.inside(
                member,
                container,
                ...ADMIN_CLIENT,
                "--quiet",
                "--eval",
                statements,
            );
        const plain =
            engine === "mysql"
                ? "--batch --skip-column-names"
                : "--no-psqlrc --quiet --tuples-only --no-align --set=ON_ERROR_STOP=1";
        const script = `bash /quorum/scripts/client.sh --admin ${plain} <<<"$0"`;
        return this.namespace.inside(member, container, "bash", "-c", script, statements);
    }

    /** The numbers of all rows that {@link Writers} have written, sorted. */
    public async rows(): Promise<number[]> {
        return (await this.ask("SELECT id FROM numbered ORDER BY id")).map(Number);
    }

    public async status(): Promise<Status> {
        const { data } = await this.namespace.get<{ data?: Record<string, string> }>(
            "configmap",
            `${this.name}-backup`,
        );
        return readStatus(data ?? {});
    }

    /** Waits until the archive reaches the present. Resolves to the seconds that this took. */
    public async archived(seconds = 120): Promise<number> {
        const start = Date.now();
        await eventually(`the archive of ${this.name} to reach the present`, seconds, async () => {
            const { receiver } = await this.status();
            if (receiver?.failure) throw new Error(receiver.failure.reason);
            return receiver?.isAnchored === true && receiver.ranges.at(-1)!.to >= start * 1000;
        });
        return (Date.now() - start) / 1000;
    }

    /** Runs a command line of the outputs. Resolves to what it prints, also if it fails. */
    public async command(name: string): Promise<string> {
        const { commands } = (await this.stack.outputs()) as { commands: Record<string, string> };
        return (await quorum(commands[name]!.split(" ").slice(1))).all;
    }

    /** The objects of the archive, as paths on this machine. */
    public objects(): string[] {
        const folder = path.join(bucketDirectory(), this.name);
        const names = existsSync(folder)
            ? readdirSync(folder, { recursive: true, encoding: "utf8" })
            : [];
        return names
            .filter((name) => /\.(gz|json)$/.test(name))
            .sort()
            .map((name) => path.join(folder, name));
    }
}

/** One attempt to write a row. Times are milliseconds of this machine's clock, which the pods share. */
interface Write {
    readonly id: number;
    readonly sent: number;
    /** Left out if the write failed. It may have been committed all the same. */
    acknowledged?: number;
    error?: string;
}

export const NUMBERED = "CREATE TABLE numbered (id BIGINT PRIMARY KEY, pad VARCHAR(1000))";

/** Clients that write numbered rows at the same time. */
export class Writers {
    public readonly writes: Write[] = [];
    private running: Promise<unknown> = Promise.resolve();
    private isStopped = true;

    public constructor(private next = 1) {}

    public start(connector: () => Promise<Sql>, clients = 3, pause = 40): void {
        this.isStopped = false;
        this.running = Promise.all(
            Array.from({ length: clients }, () => this.write(connector, pause)),
        );
    }

    public async stop(): Promise<void> {
        this.isStopped = true;
        await this.running;
    }

    /** The errors of all failed writes. */
    public get failed(): string[] {
        return this.writes.flatMap(({ error }) => error ?? []);
    }

    /** The rows that are wrong in a database restored to a time: acknowledged by then and missing, or sent after it and present. */
    public wrongAt(time: number, rows: readonly number[]): { lost: number[]; tooNew: number[] } {
        const present = new Set(rows);
        const ids = (isWrong: (write: Write) => boolean) =>
            this.writes.filter(isWrong).map(({ id }) => id);
        return {
            lost: ids(({ id, acknowledged = Infinity }) => acknowledged < time && !present.has(id)),
            tooNew: ids(({ id, sent }) => sent > time && present.has(id)),
        };
    }

    private async write(connector: () => Promise<Sql>, pause: number): Promise<void> {
        let sql: Sql | undefined;
        while (!this.isStopped) {
            const write: Write = { id: this.next++, sent: Date.now() };
            this.writes.push(write);
            try {
                sql ??= await connector();
                const late = sleep(TIMEOUT).then(() => Promise.reject(new Error("no answer")));
                const insert = `INSERT INTO numbered VALUES (${write.id}, repeat('x', 200))`;
                await Promise.race([sql.ask(insert), late]);
                write.acknowledged = Date.now();
            } catch (error) {
                write.error = `${new Date(write.sent).toISOString()} ${String(error)}`;
                sql?.close();
                sql = undefined;
                await sleep(200);
            }
            await sleep(pause);
        }
        sql?.close();
    }
}
