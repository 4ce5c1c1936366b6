// An object store, and clusters with a real archive in it, for the tests of this folder. The store is versitygw, which keeps each object as
// a file.
import { execa } from "execa";
import * as fs from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { readStatus, type Status } from "../../../components/pod/backup/status.js";
import type { BackupTask, OriginTask, Role } from "../../../components/pod/backup/task.js";
import type { Engine } from "../../../components/engines/engine.js";
import { backup } from "../../../sandbox/images/backup.js";
import { binary, ensureTools } from "../../../sandbox/tools.js";
import { type Container, rootOf } from "./container.js";
import { type Bench, hurry, LocalCluster } from "./pods.js";
import { remove, scratchFolder } from "./scratch.js";
import { Server } from "./servers.js";
import { until } from "./waiting.js";

export const KEY = "0123456789abcdef".repeat(4);
const LOGIN = { AWS_ACCESS_KEY_ID: "bench", AWS_SECRET_ACCESS_KEY: "secret-of-the-store" };

const OPTIONS: Record<string, string[]> = {
    postgresql: ["--max_prepared_transactions=2"],
    mysql: ["--plugin-load-add=mysql_clone.so"],
    mongodb: [],
};

/** The statements for the table `numbered`. */
const NUMBERED = {
    sql: {
        create: "CREATE TABLE numbered (id INT PRIMARY KEY)",
        insert: (id: number) => `INSERT INTO numbered VALUES (${id})`,
        all: "SELECT id FROM numbered ORDER BY id",
    },
    mongodb: {
        create: 'db.createCollection("numbered")',
        insert: (id: number) => `db.numbered.insertOne({ _id: ${id} })`,
        all: 'db.numbered.distinct("_id").join()',
    },
};
const numberedOf = ({ name }: Engine) => NUMBERED[name === "mongodb" ? name : "sql"];

/** The store ends with the bench. */
export async function startStore(bench: Bench) {
    await ensureTools(["versitygw"], () => undefined);
    // It needs extended attributes, which a file system in memory has only since Linux 6.6.
    const [folder, address] = [scratchFolder(tmpdir()), `${bench.address("store")}:7070`];
    fs.mkdirSync(join(folder, "backups"));
    const server = execa(binary("versitygw"), ["--port", address, "--quiet", "posix", folder], {
        env: { ROOT_ACCESS_KEY: "bench", ROOT_SECRET_KEY: LOGIN.AWS_SECRET_ACCESS_KEY },
        reject: false,
    });
    bench.endings.push(() => (server.kill("SIGKILL"), server.then(() => remove(folder))));
    await until("the store", () => fetch(`http://${address}`));
    return {
        bucket: join(folder, "backups"),
        stop: () => server.kill("SIGKILL"),
        /** Writes a Secret, and returns the settings of the store with it. */
        withKey: (name: string, key: string | undefined) => {
            bench.api.putSecret("default", name, { ...LOGIN, ...(key && { ENCRYPTION_KEY: key }) });
            const secret = { namespace: "default", name };
            return { bucket: "backups", endpoint: `http://${address}`, secret };
        },
    };
}
export type ObjectStore = Awaited<ReturnType<typeof startStore>>;

/** What Quorum's membership job creates. MySQL's accounts are those before the start statements, so there is no applier. */
function accountsOf(cluster: LocalCluster): string {
    const of = (account: string) => `'${cluster.password(account)}'`;
    if (cluster.engine.name === "mongodb") {
        return `db.createUser({ user: "quorum", pwd: ${of("admin")}, roles: ["root"] });
            db.getSiblingDB("app").createUser({ user: "app", pwd: ${of("app")}, roles: ["readWrite", "dbAdmin"] })`;
    }
    return cluster.engine.name === "postgresql"
        ? `CREATE ROLE quorum LOGIN PASSWORD ${of("admin")} IN ROLE pg_monitor;
            CREATE ROLE replication LOGIN REPLICATION PASSWORD ${of("replication")};
            CREATE ROLE app LOGIN PASSWORD ${of("app")}; CREATE DATABASE app OWNER app;
            SELECT pg_create_physical_replication_slot('quorum_archive', true);`
        : `CREATE USER quorum IDENTIFIED BY ${of("admin")}, replication IDENTIFIED BY ${of("replication")},
                clone IDENTIFIED BY ${of("clone")}, app IDENTIFIED BY ${of("app")};
            GRANT ALL ON *.* TO quorum, clone; GRANT REPLICATION SLAVE ON *.* TO replication;
            REVOKE SERVICE_CONNECTION_ADMIN ON *.* FROM clone; CREATE DATABASE app; GRANT ALL ON app.* TO app;
            ALTER USER root@localhost IDENTIFIED BY ${of("root")};`;
}

interface Setup {
    /** Default: the engine's, and whether there is a key. One for MySQL has at most 13 characters, because it is part of passwords. */
    readonly name?: string;
    /** `quorum:settings`. */
    readonly settings?: Readonly<Record<string, string>>;
    /** Further options of the member, and of restored ones. */
    readonly options?: readonly string[];
}

type Restore = Partial<OriginTask & { from: "archive" }> & Pick<Setup, "settings">;

/** The keys of a specification with these settings. */
export const withSettings = (settings: Setup["settings"]) =>
    settings && { settings, allowChanges: Object.keys(settings).map((name) => `setting:${name}`) };

/** A cluster of one member with the table `numbered`, and its archive. */
export class Archived {
    public readonly folder: string;
    public member!: Server;
    public receiver: Container | undefined;
    public backup: BackupTask;
    private options: readonly string[];
    private restores = 0;

    public constructor(
        public readonly cluster: LocalCluster,
        store: ObjectStore,
        key?: string,
    ) {
        this.folder = join(store.bucket, cluster.spec.name, cluster.record);
        this.options = OPTIONS[cluster.engine.name] ?? [];
        const periods = { base: 86_400, verification: 604_800 };
        this.backup = { store: store.withKey(cluster.spec.name, key), keepDays: 1, periods };
    }

    /** Starts the member and the receiver. */
    public static async start(
        bench: Bench,
        store: ObjectStore,
        engine: Engine,
        key?: string,
        { name = `${engine.name}-${key ? "key" : "plain"}`, settings, options = [] }: Setup = {},
    ) {
        const changes = { name, namespace: name, ...withSettings(settings) };
        const cluster = new LocalCluster(bench, engine, changes);
        const archived = new Archived(cluster, store, key);
        archived.options = [...archived.options, ...options];
        const reserved = engine.name === "mysql" ? [`--admin-address=${cluster.address}`] : [];
        archived.member = await Server.empty(
            cluster,
            accountsOf(cluster),
            ...archived.options,
            ...reserved,
        );
        await archived.member.run(numberedOf(engine).create, "app");
        await archived.startReceiver();
        return archived;
    }

    public async startReceiver(): Promise<void> {
        const start = Date.now() * 1000;
        this.receiver = await this.cluster.startPod("receive", { backup: this.backup });
        await this.until("a report", ({ receiver }) => receiver!.at > start);
    }

    /** Ends the receiver and the member. The archive stays. */
    public async stop(): Promise<void> {
        await Promise.all([this.receiver?.kill(), this.member.remove()]);
    }

    public get status(): Status {
        const { name, namespace } = this.cluster.spec;
        const found = this.cluster.bench.api.objects.get(`${namespace}/configmaps/${name}-backup`);
        return readStatus(found!["data"] as Record<string, string>);
    }

    /** Whether the receiver has asked for a base backup out of turn. */
    public get wantsBase(): boolean {
        const { name, namespace } = this.cluster.spec;
        const key = `${namespace}/deployments/${name}-backup-extra-base/scale`;
        const { spec } = this.cluster.bench.api.objects.get(key) as { spec?: { replicas: number } };
        return spec?.replicas === 1;
    }

    public until(what: string, holds: (status: Status) => boolean): Promise<void> {
        const log = () => `${JSON.stringify(this.status)}\n${this.receiver?.output()}`;
        return until(what, () => holds(this.status), log);
    }

    public run(role: Role, change: Partial<BackupTask> = {}) {
        return this.cluster.runPod(role, { backup: { ...this.backup, ...change } });
    }

    public async takeBase(): Promise<void> {
        await this.until("the log to begin", () =>
            this.objects().some((path) => path.startsWith("index/log")),
        );
        // The job waits until the log has passed its copy.
        const hurrying = setInterval(() => hurry(this.receiver!), 3000);
        const { exitCode, output } = await this.run("base").finally(() => clearInterval(hurrying));
        if (exitCode !== 0) throw new Error(output + this.receiver!.output());
    }

    public async insert(id: number): Promise<void> {
        await this.member.run(numberedOf(this.cluster.engine).insert(id), "app");
    }

    /** Writes a row, and waits until the archive has it. */
    public async write(id: number): Promise<void> {
        await this.insert(id);
        await this.catchUp();
    }

    /** Waits until the archive has all that was written so far. Each round of the receiver is followed by the next one at once. */
    public async catchUp(): Promise<void> {
        const time = Date.now() * 1000;
        let round = 0;
        await this.until("the log", ({ receiver }) => {
            if (receiver!.ranges.at(-1)!.to >= time) return true;
            if (receiver!.at !== round) hurry(this.receiver!);
            round = receiver!.at;
            return false;
        });
    }

    /** The paths of the archive's objects, as the store has them. */
    public objects(): string[] {
        const paths = fs.readdirSync(this.folder, { recursive: true, encoding: "utf8" });
        return paths.filter((path) => /\.(gz|json|bin)$/.test(path)).sort();
    }

    /** Runs `work` while objects have another content, or are deleted. */
    public async with<T>(changes: Record<string, Buffer | undefined>, work: () => Promise<T>) {
        const files = Object.keys(changes).map((path) => join(this.folder, path));
        const aside = scratchFolder(tmpdir());
        for (const [at, content] of Object.values(changes).entries()) {
            if (fs.existsSync(files[at]!)) fs.renameSync(files[at]!, join(aside, `${at}`));
            if (content) fs.writeFileSync(files[at]!, content);
        }
        try {
            return await work();
        } finally {
            for (const [at, file] of files.entries()) {
                fs.rmSync(file, { force: true });
                if (fs.existsSync(join(aside, `${at}`))) fs.renameSync(join(aside, `${at}`), file);
            }
            remove(aside);
        }
    }

    public read(path: string): Buffer {
        return fs.readFileSync(join(this.folder, path));
    }

    /** The archive's folder in the bucket. */
    public get id(): string {
        return `${this.cluster.spec.name}/${this.cluster.record}`;
    }

    /** The content of an encrypted object. */
    public async decrypted(path: string, key: string): Promise<Uint8Array> {
        const rclone = `${await rootOf(backup)}/usr/bin/rclone`;
        const obscured = async (input: string) =>
            (await execa(rclone, ["obscure", "--config=", "-"], { input })).stdout;
        const remote = `:crypt,remote='${this.folder}',filename_encryption=off,password='${await obscured(key)}',password2='${await obscured(this.id)}':`;
        const options = { encoding: "buffer", stripFinalNewline: false } as const;
        return (await execa(rclone, ["cat", "--config=", remote + path], options)).stdout;
    }

    /** Runs the origin job of a new cluster. Default: with the original's settings. */
    public async runOrigin({ settings, ...how }: Restore = {}) {
        const { bench, engine, spec } = this.cluster;
        const name = `${spec.name}-${++this.restores}`;
        const changes = { name, namespace: name, ...withSettings(settings ?? spec.settings) };
        const cluster = new LocalCluster(bench, engine, changes);
        const { store } = this.backup;
        const origin = { from: "archive", store, archive: spec.name, ...how } as const;
        return { cluster, ...(await cluster.runPod("origin", { origin })) };
    }

    /** Restores into a new cluster, and asks its member. `answer` is left out if the job has failed. */
    public async restore(
        how: Restore = {},
        query = numberedOf(this.cluster.engine).all,
    ): Promise<{ output: string; answer?: string }> {
        const { cluster, exitCode, output } = await this.runOrigin(how);
        const member = exitCode === 0 ? await Server.member(cluster, ...this.options) : undefined;
        const answer = await member?.run(query, "app");
        await member?.container.kill();
        remove(cluster.disk);
        return { output, ...(answer !== undefined && { answer: answer.replaceAll("\n", ",") }) };
    }
}

export function withOneByteChanged(content: Buffer): Buffer {
    const changed = Buffer.from(content);
    changed[changed.length >> 1]! ^= 1;
    return changed;
}
