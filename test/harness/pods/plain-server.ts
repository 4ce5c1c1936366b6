// A database server without Quorum: one pod with an older release, and a certificate of its own CA. Its database `shop` has the schema of
// test/servers/migration. The tests bring it along with `origin.server`.
import mysql from "mysql2/promise";
import { mkdtempSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { ANY_READER } from "../../../components/plan/reads.js";
import { OLDER_SERVERS_IMAGE, type OlderRelease } from "../../../sandbox/images/older-servers.js";
import { Authority } from "../../../sandbox/test/authority.js";
import type { Login } from "../servers/drivers.js";
import * as mysqlContent from "../../servers/migration/mysql/content.js";
import * as postgresqlContent from "../../servers/migration/postgresql/content.js";
import { OLD_PASSWORD as PASSWORD } from "../servers/servers.js";
import type { Database } from "./backup.js";
import { apply, eventually, Namespace, type Pod } from "./kubernetes.js";

const DATA = "/data/database";
const HOST = "plain.plain.svc.cluster.local";

const postgresql = {
    port: 5432,
    administrator: "postgres",
    serve: `initdb -D ${DATA} -U postgres --pwfile=<(echo "$PASSWORD") --auth-host=scram-sha-256 --auth-local=trust --no-sync &&
        echo 'host all all all scram-sha-256' >>${DATA}/pg_hba.conf &&
        exec postgres -D ${DATA} -h '*' -k /tmp --wal_level=logical --fsync=off --ssl=on --ssl_cert_file=/data/pair --ssl_key_file=/data/pair`,
    system: "postgres",
    client: (database: string) => [
        "psql",
        "-h",
        "/tmp",
        "-U",
        "postgres",
        "-qAt",
        "-v",
        "ON_ERROR_STOP=1",
        database,
    ],
    creation: "CREATE DATABASE shop",
    ballast: (megabytes: number) =>
        `CREATE TABLE ballast AS SELECT n, repeat(md5(n::text), 31) AS pad FROM generate_series(1, ${megabytes * 1000}) n;
        ALTER TABLE ballast ADD PRIMARY KEY (n)`,
    opening: "ALTER DATABASE shop ALLOW_CONNECTIONS true",
    leftovers:
        "SELECT (SELECT count(*) FROM pg_replication_slots) + (SELECT count(*) FROM pg_publication)",
};

const mysqlDialect: typeof postgresql = {
    port: 3306,
    administrator: "root",
    // The build of conda-forge has another character set than Oracle's.
    serve: `mysqld --no-defaults --initialize-insecure --datadir=${DATA} &&
        exec mysqld --no-defaults --datadir=${DATA} --socket=/tmp/mysql.sock --mysqlx=OFF --secure-file-priv=NULL --skip-name-resolve \\
            --gtid-mode=ON --enforce-gtid-consistency=ON --innodb-flush-log-at-trx-commit=0 --sync-binlog=0 --log-bin-trust-function-creators=ON \\
            --character-set-server=utf8mb4 --collation-server=utf8mb4_0900_ai_ci --ssl-cert=/data/pair --ssl-key=/data/pair`,
    system: "mysql",
    client: (database) => [
        ...["mysql", "--no-defaults", "-uroot", "-S", "/tmp/mysql.sock"],
        "-NB",
        "--default-character-set=utf8mb4",
        database,
    ],
    creation: `CREATE DATABASE shop; CREATE USER root@'%' IDENTIFIED BY ${mysql.escape(PASSWORD)}; GRANT ALL ON *.* TO root@'%' WITH GRANT OPTION`,
    // The test reads a LONGTEXT by its checksum.
    ballast: (
        megabytes,
    ) => `SET sql_log_bin=0, cte_max_recursion_depth=1000; CREATE TABLE ballast (n INT PRIMARY KEY, pad LONGTEXT);
        INSERT INTO ballast WITH RECURSIVE t (n) AS (SELECT 0 UNION ALL SELECT n + 1 FROM t WHERE n < 999)
        SELECT a.n * 1000 + b.n AS n, REPEAT(SHA2(a.n * 1000 + b.n, 256), 15) FROM t a STRAIGHT_JOIN t b WHERE a.n < ${megabytes}`,
    opening: "ALTER SCHEMA shop READ ONLY = 0",
    leftovers: "SELECT COUNT(*) FROM information_schema.schemata WHERE schema_name LIKE 'quorum%'",
};

export class PlainServer {
    public readonly namespace = new Namespace("plain");
    public readonly dialect: typeof postgresql;
    /** The value of `origin`. */
    public readonly origin = {
        server: { host: HOST, database: "shop", secret: "plain/plain" },
        trustOwners: true,
    };
    private readonly engine: string;

    public constructor(private readonly release: OlderRelease) {
        this.engine = release.split("-")[0]!;
        this.dialect = this.engine === "mysql" ? mysqlDialect : postgresql;
    }

    public async start(): Promise<void> {
        const { port, administrator, serve, creation } = this.dialect;
        const metadata = { name: "plain", namespace: "plain", labels: { app: "plain" } };
        const { authority, pair } = certificates();
        const container = {
            name: "server",
            image: OLDER_SERVERS_IMAGE,
            command: ["bash", "-c", `umask 077 && echo "$PAIR" >/data/pair && ${serve}`],
            env: Object.entries({
                PASSWORD,
                PAIR: pair,
                PATH: `/opt/${this.release}/bin:/usr/bin:/bin`,
            }).map(([name, value]) => ({ name, value })),
            volumeMounts: [{ name: "data", mountPath: "/data" }],
        };
        const spec = {
            containers: [container],
            volumes: [{ name: "data", emptyDir: {} }],
            terminationGracePeriodSeconds: 1,
        };
        await this.namespace.remove();
        await apply({ apiVersion: "v1", kind: "Namespace", metadata: { name: "plain" } });
        await eventually("the namespace to accept pods", 60, async () => {
            await apply(
                {
                    apiVersion: "v1",
                    kind: "Secret",
                    metadata: { ...metadata, annotations: { [ANY_READER]: "true" } },
                    stringData: {
                        username: administrator,
                        password: PASSWORD,
                        "ca.crt": authority,
                    },
                },
                {
                    apiVersion: "v1",
                    kind: "Service",
                    metadata,
                    spec: { selector: metadata.labels, ports: [{ port }] },
                },
                { apiVersion: "v1", kind: "Pod", metadata, spec },
            );
            return true;
        });
        await eventually("the plain server", 180, () =>
            this.runIn(this.dialect.system, creation).then(() => true),
        );
        await this.run(
            readFileSync(
                `${import.meta.dirname}/../../servers/migration/${this.engine}/shop.sql`,
                "utf8",
            ),
        );
    }

    /** Runs statements as the administrator, in the database. */
    public run(statements: string): Promise<string> {
        return this.runIn("shop", statements);
    }

    /** Opens the database after a cutover. */
    public async reopen(): Promise<void> {
        await this.runIn(this.dialect.system, this.dialect.opening);
    }

    /** The administrator's login, which many applications use. */
    public async login(): Promise<Login> {
        const { status } = await this.namespace.get<Pod>("pod", "plain");
        return {
            host: status.podIP!,
            user: this.dialect.administrator,
            password: PASSWORD,
            database: "shop",
        };
    }

    /** All rows of this server, and all rows of a cluster. */
    public async contents(moved: Database): Promise<[unknown, unknown]> {
        if (this.engine === "postgresql") {
            const leader = await moved.subject.leader!(moved.namespace);
            const { contentOf } = postgresqlContent;
            return [
                await contentOf((text) => this.run(text)),
                await contentOf((text) => moved.asSuperuser(leader, `\\connect app\n${text}`)),
            ];
        }
        const { contentOf, EXACT } = mysqlContent;
        const own = {
            host: await moved.namespace.serviceIp(moved.name),
            user: "app",
            password: await moved.password(),
            database: "app",
        };
        const read = async (login: Login) =>
            contentOf(
                await mysql.createConnection({
                    ...login,
                    ...EXACT,
                    ssl: { rejectUnauthorized: false },
                }),
            );
        return [await read(await this.login()), await read(own)];
    }

    private runIn(database: string, statements: string): Promise<string> {
        const client = ["bash", "-c", '"$@" <<<"$0"', statements, ...this.dialect.client(database)];
        return this.namespace.kubectl("exec", "plain", "--", ...client);
    }
}

function certificates(): { authority: string; pair: string } {
    const folder = mkdtempSync(`${tmpdir()}/quorum-plain-`);
    const issuer = new Authority(folder);
    const [authority, pair] = [issuer.file("ca.crt"), issuer.issue("plain", `DNS:${HOST}`)].map(
        (file) => readFileSync(file, "utf8"),
    );
    rmSync(folder, { recursive: true });
    return { authority: authority!, pair: pair! };
}
