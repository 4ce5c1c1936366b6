// Plain database servers for the tests of this folder: the member of a LocalCluster, and an old server that Quorum has not made. Both
// accept TLS, with a certificate of the bench's CA.
import { execa } from "execa";
import { existsSync, mkdirSync, readdirSync, renameSync } from "node:fs";
import { KWBASE } from "../../../components/engines/kaiwudb/pod/plans.js";
import { PATHS } from "../../../components/pod/paths.js";
import { recipeFor } from "../../../sandbox/images/index.js";
import { type OlderRelease, olderServers } from "../../../sandbox/images/older-servers.js";
import { hashOf, hashOfData, type ImageRecipe } from "../../../sandbox/images/recipe.js";
import { withLock } from "../../../sandbox/lock.js";
import { cacheDirectory } from "../../../sandbox/places.js";
import type { Container } from "./container.js";
import type { Bench, LocalCluster } from "./pods.js";
import { remove } from "./scratch.js";
import { until } from "./waiting.js";

type EngineName = "postgresql" | "mysql" | "mongodb" | "kaiwudb";
type SqlEngine = "postgresql" | "mysql";
const [DISK, SOCKETS, TLS] = ["/quorum/data", "/quorum/sockets", PATHS.certificates];

/** The password of an old server's administrator. It has characters that need quoting everywhere. */
export const OLD_PASSWORD = "it's a: \\secret";

const DIALECTS = {
    postgresql: {
        data: "pgdata",
        initialise: `initdb -D ${DISK}/pgdata -U postgres --no-sync --data-checksums --encoding=UTF8 --locale=C.UTF-8`,
        serve: (address: string) =>
            `printf '%s\\n' 'local all all trust' 'host all,replication all all scram-sha-256' >/tmp/hba.conf &&
            exec postgres -D ${DISK}/pgdata -h ${address} -k ${SOCKETS} --hba_file=/tmp/hba.conf --fsync=off --ssl=on \\
                --ssl_cert_file=${TLS}/node.crt --ssl_key_file=${TLS}/node.key --wal_retrieve_retry_interval=500ms "$@"`,
        client: (database = "postgres") => [
            ...["psql", "-X", "-h", SOCKETS, "-U", "postgres", "-qAt", "-v", "ON_ERROR_STOP=1"],
            database,
        ],
        oldOptions: ["--wal_level=logical"],
        oldAccounts: `ALTER ROLE postgres PASSWORD '${OLD_PASSWORD.replace("'", "''")}'`,
        administrator: "postgres",
    },
    mysql: {
        data: "data",
        // Without auto.cnf, each copy gets a UUID of its own.
        initialise: `mysqld --no-defaults --initialize-insecure --datadir=${DISK}/data && rm ${DISK}/data/auto.cnf`,
        serve: (address: string) =>
            `exec mysqld --no-defaults --datadir=${DISK}/data --bind-address=${address} --socket=${SOCKETS}/mysql.sock --mysqlx=OFF \\
                --secure-file-priv=NULL --gtid-mode=ON --enforce-gtid-consistency=ON --log-bin=binlog --relay-log=relay \\
                --innodb-flush-log-at-trx-commit=0 --sync-binlog=0 --skip-name-resolve \\
                --ssl-ca=${TLS}/ca.crt --ssl-cert=${TLS}/node.crt --ssl-key=${TLS}/node.key "$@"`,
        client: (database = "mysql") => [
            ...["mysql", "--no-defaults", "-uroot", "-S", `${SOCKETS}/mysql.sock`, "-NB"],
            ...["--default-character-set=utf8mb4", database],
        ],
        // The build of conda-forge has another default than Oracle's.
        oldOptions: [
            "--server-id=4711",
            "--character-set-server=utf8mb4",
            "--collation-server=utf8mb4_0900_ai_ci",
        ],
        oldAccounts: `CREATE USER root@'%' IDENTIFIED BY '${OLD_PASSWORD.replaceAll(/['\\]/g, "\\$&")}';
            GRANT ALL ON *.* TO root@'%' WITH GRANT OPTION`,
        administrator: "root",
    },
    // Statements are those of mongosh. It logs in as MongoDB's own user, whose password is the keyfile.
    mongodb: {
        data: "db",
        initialise: `mkdir ${DISK}/db`,
        serve: (address: string) =>
            `umask 077; echo "$KEYFILE" >/tmp/keyfile; GLIBC_TUNABLES= exec mongod --keyFile=/tmp/keyfile --dbpath=${DISK}/db --bind_ip=${address},${SOCKETS}/mongod.sock --nounixsocket --quiet --replSet=bench \\
                --oplogSize=100 --tlsMode=preferTLS --tlsCertificateKeyFile=${TLS}/node.key --tlsCAFile=${TLS}/ca.crt \\
                --tlsAllowConnectionsWithoutCertificates "$@"`,
        client: (database = "admin") => [
            ...[
                "bash",
                "-c",
                'HOME=/tmp exec mongosh --quiet --norc "$0" -u __system -p "$KEYFILE" --authenticationDatabase local --eval "$(cat)"',
            ],
            `mongodb://${encodeURIComponent(`${SOCKETS}/mongod.sock`)}/${database}`,
        ],
    },
    // Needs kaiwudb.ts.
    kaiwudb: {
        data: "store",
        initialise: `mkdir ${DISK}/store`,
        serve: (address: string) =>
            `cd ${DISK}; exec ${KWBASE.join(" ")} start-single-node --store=store --certs-dir=${TLS} --pid-file=${SOCKETS}/pid \\
                --listen-addr=${address} --advertise-addr=$HOST --http-addr=${address} --brpc-addr=${address}:27257 --buffer-pool-size=256`,
        client: (database = "defaultdb") => [
            ...[
                "bash",
                "-c",
                `set -o pipefail; (cat; echo ';') | "$@" --host="$HOST" | sed 1d`,
                "client",
                ...KWBASE,
            ],
            ...["sql", `--certs-dir=${TLS}`, "--format=tsv", `--database=${database}`],
        ],
    },
};

/** Makes a MongoDB server a replica set of its own, and waits until it leads. */
const formed = (member: string) =>
    `if (!db.hello().setName) rs.initiate({ _id: "bench", members: [{ _id: 0, host: "${member}" }] });
    while (!db.hello().isWritablePrimary) sleep(100); 1`;

interface ServerPlan {
    readonly engine: EngineName;
    readonly image: ImageRecipe;
    readonly host: string;
    /** Its own host name in a cluster. */
    readonly member?: string;
    readonly address: string;
    readonly mounts: Readonly<Record<string, string>>;
    readonly env: Readonly<Record<string, string>>;
    readonly options: readonly string[];
}

export class Server {
    public readonly host: string;
    public readonly address: string;
    public container!: Container;
    private readonly dialect;

    private constructor(
        private readonly bench: Bench,
        private readonly plan: ServerPlan,
    ) {
        ({ host: this.host, address: this.address } = plan);
        this.dialect = DIALECTS[plan.engine];
    }

    /** Starts the member on the data that an origin job has left on its disk. */
    public static async member(cluster: LocalCluster, ...options: readonly string[]) {
        const { bench, host, address, disk, certificates, files } = cluster;
        const engine = cluster.engine.name as EngineName;
        const server = new Server(bench, {
            ...{
                engine,
                image: cluster.image,
                host,
                member: cluster.memberHost,
                address,
                options,
            },
            mounts: { ...files, [DISK]: disk, [TLS]: certificates, [SOCKETS]: bench.newFolder() },
            env:
                engine === "mysql"
                    ? { MYSQL_PWD: cluster.password("root") }
                    : { KEYFILE: cluster.password("keyfile") },
        });
        return server.start();
    }

    /** Starts the member on an empty disk. `accounts` creates the accounts, and gives MySQL's root its password. */
    public static async empty(
        cluster: LocalCluster,
        accounts: string,
        ...options: readonly string[]
    ) {
        const { bench, host, address, disk, certificates, files } = cluster;
        const engine = cluster.engine.name as EngineName;
        const plan = {
            ...{
                engine,
                image: recipeFor(engine)!,
                host,
                member: cluster.memberHost,
                address,
                env: { KEYFILE: cluster.password("keyfile"), HOST: cluster.memberHost },
            },
            mounts: { ...files, [DISK]: disk, [TLS]: certificates, [SOCKETS]: bench.newFolder() },
            options,
        };
        const server = await new Server(bench, plan).start();
        await server.run(accounts);
        if (engine === "mysql") Object.assign(plan.env, { MYSQL_PWD: cluster.password("root") });
        return server;
    }

    /** Starts an empty server, and creates the Secret `default/<first label of its host>` with its administrator's login and its CA. */
    public static async old(
        bench: Bench,
        release: OlderRelease | SqlEngine,
        ...options: readonly string[]
    ) {
        const engine = release.split("-")[0] as SqlEngine;
        const { oldOptions, oldAccounts, administrator } = DIALECTS[engine];
        const name = `old-${Math.random().toString(36).slice(2, 8)}`;
        const host = `${name}.example`;
        const server = new Server(bench, {
            ...{ engine, host, address: bench.address(host), options: [...oldOptions, ...options] },
            image: release === engine ? recipeFor(engine)! : olderServers,
            mounts: {
                [DISK]: bench.newFolder(),
                [TLS]: bench.certificates(host),
                [SOCKETS]: bench.newFolder(),
            },
            env: release === engine ? {} : { PATH: `/opt/${release}/bin:/usr/bin:/bin` },
        });
        await (await server.start()).run(oldAccounts);
        const login = { username: administrator, password: OLD_PASSWORD };
        bench.api.putSecret("default", name, { ...login, "ca.crt": bench.authorityText });
        return server;
    }

    /** The folder of this machine with the server's socket. */
    public get sockets(): string {
        return this.plan.mounts[SOCKETS]!;
    }

    /** The folder of this machine that is the server's disk. */
    public get disk(): string {
        return this.plan.mounts[DISK]!;
    }

    /** The Secret of an old server. */
    public get secret() {
        return { namespace: "default", name: this.host.split(".")[0]! };
    }

    /** Runs statements as the superuser, by the vendor's client on the server's socket. Resolves to the output. */
    public run(statements: string, database?: string): Promise<string> {
        return this.execute(this.dialect.client(database), statements);
    }

    /** Runs a command in a container that has the server's image and folders. */
    public async execute(command: readonly string[], input = ""): Promise<string> {
        const { ended } = await this.bench.start({ ...this.plan, command, input });
        const { exitCode, output } = await ended;
        if (exitCode !== 0) throw new Error(output);
        return output.trimEnd();
    }

    /** Starts the server, also after `container.kill()`. A disk without data is initialised. */
    public async start(): Promise<this> {
        const { data, serve } = this.dialect;
        const { address, options } = this.plan;
        if (!existsSync(`${this.disk}/${data}`)) await this.initialise();
        const command = ["bash", "-c", serve(address), "serve", ...options];
        this.container = await this.bench.start({ ...this.plan, command });
        const probe = this.plan.engine === "mongodb" ? formed(this.plan.member!) : "SELECT 1";
        const answers = () => readdirSync(this.sockets).length > 0 && this.run(probe);
        await until(`the server ${this.host}`, answers, this.container.output);
        return this;
    }

    /** Empty data is made once for each image, and kept in the cache. So all servers of PostgreSQL have one system identifier. */
    private async initialise(): Promise<void> {
        const { data, initialise } = this.dialect;
        const { image, env } = this.plan;
        const key = hashOfData([hashOf(image), env["PATH"], initialise]);
        const kept = cacheDirectory("empty-data", `${image.name}-${key}`);
        const copy = (from: string, to: string) => execa("cp", ["-a", `${from}/${data}`, to]);
        if (existsSync(kept)) {
            await copy(kept, this.disk);
            return;
        }
        await this.execute(["sh", "-c", initialise]);
        await withLock(`${kept}.lock`, async () => {
            if (existsSync(kept)) return;
            remove(`${kept}.part`);
            mkdirSync(`${kept}.part`);
            await copy(this.disk, `${kept}.part`);
            renameSync(`${kept}.part`, kept);
        });
    }

    /** Kills the server, and deletes its data. */
    public async remove(): Promise<void> {
        await this.container.kill();
        remove(`${this.disk}/${this.dialect.data}`);
    }
}
