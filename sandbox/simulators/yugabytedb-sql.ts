// A stand-in for YugabyteDB in tests of Kine and of dumps: the sandbox's PostgreSQL behind a proxy. It behaves like YugabyteDB in three
// points that matter to Kine. Errors do not name the constraint (yugabyte-db#27765). YugabyteDB's parameters and its ordered primary key
// are accepted. A row arrives some time after its id was assigned. Everything else is PostgreSQL's: there are no tablets, no tservers that
// fail, and none of YugabyteDB's query plans and locks.

import { execa, type ResultPromise } from "execa";
import { mkdtempSync, rmSync } from "node:fs";
import { connect, createServer, type AddressInfo, type Socket } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import pg from "pg";
import { run } from "../command.js";
import { DATABASE_USER_ID } from "../images/debian.js";
import { postgresql } from "../images/postgresql.js";
import { unpackImage } from "../roots.js";
import { freePort } from "../cluster/bare-control-plane.js";

const START_SECONDS = 60;
const PROGRAMS = "/usr/lib/postgresql/18/bin";

/**
 * In a universe in one region an insert takes 3 to 10 ms, and a few take far longer (yugabyte-db#10995). The delay is before the row is
 * inserted, not before the commit. Kine fills gaps between ids: in PostgreSQL it would wait for the commit of a row with that id. In
 * YugabyteDB the row has not arrived yet, and the gap is filled.
 */
const LATE_ROWS = `
    CREATE FUNCTION arrive_late() RETURNS trigger LANGUAGE plpgsql AS
        $$ BEGIN
            PERFORM pg_sleep(CASE WHEN random() < 0.01 THEN 0.1 ELSE 0.003 + 0.007 * random() END);
            RETURN NEW;
        END $$;
    CREATE TRIGGER late BEFORE INSERT ON kine FOR EACH ROW EXECUTE FUNCTION arrive_late()`;

export interface YugabytedbSql {
    /** HOST:PORT of the proxy. The user `postgres` has no password. */
    readonly address: string;
    /** Opens a session with PostgreSQL itself, without the proxy. */
    readonly session: (database: string) => Promise<pg.Client>;
    /** The root folder of PostgreSQL's image. */
    readonly root: string;
    /** Runs one of PostgreSQL's clients in that root, and resolves to its output. */
    readonly client: (
        program: string,
        options: readonly string[],
        call: { readonly database: string; readonly input: string },
    ) => Promise<string>;
    readonly stop: () => Promise<void>;
}

/** Delays all new rows of Kine's table as YugabyteDB does. */
export async function delayRows(session: pg.Client): Promise<void> {
    await session.query(LATE_ROWS);
}

export async function startYugabytedbSql(): Promise<YugabytedbSql> {
    const root = mkdtempSync(join(tmpdir(), "quorum-postgresql-"));
    const sessions: pg.Client[] = [];
    let server: ResultPromise | undefined;
    let proxy: { port: number; close: () => void } | undefined;
    const stop = async (): Promise<void> => {
        for (const session of sessions) await session.end();
        proxy?.close();
        server?.kill("SIGQUIT");
        await server?.catch(() => undefined);
        rmSync(root, { recursive: true, force: true });
    };
    try {
        const port = await freePort();
        await preparePostgresql(root);
        server = startPostgresql(root, port);
        proxy = await startProxy(port);
        const session = async (database: string): Promise<pg.Client> => {
            const client = new pg.Client({ host: "127.0.0.1", port, user: "postgres", database });
            await client.connect();
            sessions.push(client);
            return client;
        };
        const end = Date.now() + START_SECONDS * 1000;
        while (!(await session("postgres").catch(() => false))) {
            if (Date.now() > end) throw new Error("PostgreSQL did not start");
            await sleep(100);
        }
        const client: YugabytedbSql["client"] = (program, options, { database, input }) =>
            run("chroot", [root, `${PROGRAMS}/${program}`, ...options], {
                input,
                env: { PGDATABASE: database },
            });
        return { address: `127.0.0.1:${proxy.port}`, session, root, client, stop };
    } catch (error) {
        await stop();
        throw error;
    }
}

/** Arguments of `chroot` that run a program of PostgreSQL in the image's root, as its user. */
const inImage = (root: string, program: string): string[] => [
    `--userspec=${DATABASE_USER_ID}:${DATABASE_USER_ID}`,
    root,
    `${PROGRAMS}/${program}`,
    "-D",
    "/var/lib/postgresql/data",
];

/** Unpacks the image, and creates an empty database. */
async function preparePostgresql(root: string): Promise<void> {
    await unpackImage(postgresql, root);
    await run("chroot", [...inImage(root, "initdb"), "--username=postgres", "--no-sync"]);
}

function startPostgresql(root: string, port: number): ResultPromise {
    const settings = {
        port,
        listen_addresses: "127.0.0.1",
        unix_socket_directories: "",
        dynamic_shared_memory_type: "mmap",
        fsync: "off",
    };
    const options = Object.entries(settings).map(([name, value]) => `--${name}=${value}`);
    const server = execa("chroot", [...inImage(root, "postgres"), ...options], { stdio: "ignore" });
    server.catch(() => undefined);
    return server;
}

/** Replaces text by other text of the same length, because messages contain their length. */
const replace = (data: Buffer, pattern: string | RegExp, text: string): Buffer =>
    Buffer.from(data.toString("latin1").replace(pattern, text), "latin1");

/** Translates a request for PostgreSQL. It accepts any parameter with a dot in its name, and no order in a primary key. */
const question = (data: Buffer): Buffer =>
    replace(replace(data, "yb_bnl_", "yb.bnl_"), "KEY (id ASC)", "KEY (id    )");

/**
 * Hides the name of the constraint in an error. Each field of an error begins with a letter, here "n". Clients ignore fields with unknown
 * letters.
 */
const answer = (data: Buffer): Buffer => replace(data, /\0n(?=kine_\w+\0)/, "\0-");

async function startProxy(port: number): Promise<{ port: number; close: () => void }> {
    const sockets = new Set<Socket>();
    const proxy = createServer((client) => {
        const server = connect(port, "127.0.0.1");
        const pass = (from: Socket, to: Socket, change: (data: Buffer) => Buffer) => {
            sockets.add(from);
            from.on("data", (data: Buffer) => to.write(change(data)));
            from.on("close", () => to.destroy()).on("error", () => to.destroy());
        };
        pass(client, server, question);
        pass(server, client, answer);
    });
    await new Promise<void>((resolve) => proxy.listen(0, "127.0.0.1", resolve));
    const close = () => {
        proxy.close();
        for (const socket of sockets) socket.destroy();
    };
    return { port: (proxy.address() as AddressInfo).port, close };
}
