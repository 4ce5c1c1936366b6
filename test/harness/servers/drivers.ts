// Clients that write to the table `written` by three real drivers for each engine. They reconnect after every error, as applications do.
import { execa } from "execa";
import mariadb from "mariadb";
import mysql from "mysql2/promise";
import { join } from "node:path";
import { createInterface } from "node:readline";
import { setTimeout as sleep } from "node:timers/promises";
import pg from "pg";
import postgres from "postgres";
import { withLock } from "../../../sandbox/lock.js";
import { cacheDirectory } from "../../../sandbox/places.js";

/** The statement that creates the table, on both engines. */
export const WRITTEN = "CREATE TABLE written (id BIGINT PRIMARY KEY)";

export interface Login {
    /** An address: the names of the bench exist only in its containers. */
    readonly host: string;
    readonly user: string;
    readonly password: string;
    readonly database: string;
}

interface Client {
    readonly run: (statement: string) => Promise<unknown>;
    readonly close: () => unknown;
}

const ignore = () => undefined;

const DRIVERS: Record<string, Record<string, (login: Login) => Promise<Client>>> = {
    postgresql: {
        pg: async (login) => {
            const client = new pg.Client(login).on("error", ignore);
            await client.connect();
            return { run: (text) => client.query(text), close: () => client.end() };
        },
        "postgres.js": (login) => {
            const sql = postgres({ ...login, max: 1, backoff: false, fetch_types: false });
            return Promise.resolve({
                run: (text) => sql.unsafe(text),
                close: () => sql.end({ timeout: 0 }),
            });
        },
    },
    mysql: {
        mysql2: async (login) => {
            const client = (await mysql.createConnection(login)).on("error", ignore);
            return { run: (text) => client.query(text), close: () => client.destroy() };
        },
        mariadb: async (login) => {
            const client = await mariadb.createConnection({
                ...login,
                allowPublicKeyRetrieval: true,
            });
            client.on("error", ignore);
            return { run: (text) => client.query(text), close: () => client.destroy() };
        },
    },
};

/** Each driver has so many ids. */
const IDS = 10_000_000;

export interface Writers {
    /** Driver -> the ids whose commit it has acknowledged. */
    readonly acknowledged: Readonly<Record<string, readonly number[]>>;
    /** The acknowledged writes that are not among these ids, as "DRIVER ID". */
    readonly missingIn: (ids: readonly unknown[]) => string[];
    readonly stop: () => Promise<void>;
}

/** Resolves when each driver has written a row. `pause` is the time between two rows of a driver, in milliseconds. */
export async function startWriters(engine: string, login: Login, pause = 20): Promise<Writers> {
    const acknowledged: Record<string, number[]> = {};
    const stopping = new AbortController();
    const write = async (
        connect: (login: Login) => Promise<Client>,
        ids: number[],
        first: number,
    ) => {
        let client: Client | undefined;
        for (let id = first; !stopping.signal.aborted; id++) {
            try {
                client ??= await connect(login);
                await client.run(`INSERT INTO written (id) VALUES (${id})`);
                ids.push(id);
            } catch {
                await Promise.resolve(client?.close()).catch(ignore);
                client = undefined;
            }
            await sleep(pause);
        }
        await client?.close();
    };
    const inGo = await startGoWriter(engine, login, pause, (acknowledged["Go"] = []));
    const loops = Object.entries(DRIVERS[engine]!).map(([name, connect], at) =>
        write(connect, (acknowledged[name] = []), (at + 1) * IDS),
    );
    const stop = async () => {
        stopping.abort();
        await Promise.all([inGo.stop(), ...loops]);
    };
    for (let left = 600; Object.values(acknowledged).some((ids) => ids.length === 0); left--) {
        if (left === 0) await stop().then(() => Promise.reject(new Error("a driver cannot write")));
        await sleep(100);
    }
    const missingIn = (ids: readonly unknown[]) => {
        const stored = new Set(ids.map(Number));
        return Object.entries(acknowledged).flatMap(([driver, own]) =>
            own.filter((id) => !stored.has(id)).map((id) => `${driver} ${id}`),
        );
    };
    return { acknowledged, missingIn, stop };
}

async function startGoWriter(
    engine: string,
    { host, user, password, database }: Login,
    pause: number,
    ids: number[],
) {
    const program = cacheDirectory("tools", "go-writer");
    const [cwd, env] = [
        join(import.meta.dirname, "go-writer"),
        { CGO_ENABLED: "0", GOFLAGS: "-buildvcs=false" },
    ];
    await withLock(`${program}.lock`, () =>
        execa("go", ["build", "-o", program, "."], { cwd, env }),
    );
    const [name, word, path] = [user, password, database].map(encodeURIComponent);
    const target =
        engine === "mysql"
            ? ["mysql", `${user}:${password}@tcp(${host})/${path!}`]
            : ["postgres", `postgres://${name!}:${word!}@${host}/${path!}?sslmode=disable`];
    const child = execa(program, [...target, `${pause}`], { reject: false, buffer: false });
    createInterface(child.stdout).on("line", (line) => ids.push(Number(line)));
    return { stop: () => (child.kill(), child) };
}
