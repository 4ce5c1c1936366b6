// A database server without Quorum: one pod of the engine's plain image, without TLS. It has users, a trigger, a view, and an extension or
// an event. The tests bring it along with `origin.server`.
import mysql from "mysql2/promise";
import pg from "pg";
import { NUMBERED, type Sql } from "./backup.js";
import { ANY_READER } from "../../components/plan/reads.js";
import type { FaultSubject } from "./faults.js";
import { apply, eventually, Namespace, type Pod } from "./kubernetes.js";

const PASSWORD = "it's a: \\secret";
const DATABASE = "/data/database";

const postgresql = {
    port: 5432,
    administrator: "postgres",
    serve: `initdb -D ${DATABASE} -U postgres --pwfile=<(echo "$PASSWORD") --auth-host=scram-sha-256 --auth-local=trust --no-sync &&
        echo 'host all all all scram-sha-256' >>${DATABASE}/pg_hba.conf &&
        exec postgres -D ${DATABASE} -c listen_addresses='*' -c wal_level=logical -c fsync=off -k /tmp`,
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
        "-c",
    ],
    creation: "CREATE DATABASE app",
    content: `CREATE EXTENSION pg_trgm; ALTER DATABASE app SET timezone = 'Asia/Tokyo'; ${NUMBERED}; CREATE TABLE audit (n BIGSERIAL PRIMARY KEY, id BIGINT);
        CREATE FUNCTION note() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN INSERT INTO audit (id) VALUES (NEW.id); RETURN NEW; END';
        CREATE TRIGGER noting AFTER INSERT ON numbered FOR EACH ROW EXECUTE FUNCTION note();
        CREATE VIEW counted AS SELECT count(*) AS n FROM numbered;
        CREATE ROLE reader LOGIN PASSWORD '${PASSWORD.replace("'", "''")}'; GRANT SELECT ON counted TO reader`,
    obstacles:
        "CREATE TABLE keyless (a int); CREATE UNLOGGED TABLE fleeting (a int PRIMARY KEY); SELECT lo_create(7)",
    refusal:
        /REFUSED: nothing was copied .*\(1\) public.keyless have no primary key.*\(2\) public.fleeting are unlogged.*\(3\) it has large objects/,
    remedies: "ALTER TABLE keyless REPLICA IDENTITY FULL; DROP TABLE fleeting; SELECT lo_unlink(7)",
    ballast: (megabytes: number) =>
        `CREATE TABLE ballast AS SELECT n, repeat(md5(n::text), 31) AS pad FROM generate_series(1, ${megabytes * 1000}) n;
        ALTER TABLE ballast ADD PRIMARY KEY (n)`,
    opening: "ALTER DATABASE app ALLOW_CONNECTIONS true",
    leftovers:
        "SELECT (SELECT count(*) FROM pg_replication_slots) + (SELECT count(*) FROM pg_publication)",
    special: [
        "SELECT similarity('quorum', 'quorum') || current_setting('timezone')",
        "1Asia/Tokyo",
    ] as [query: string, answer: string],
};

const escaped = mysql.escape(PASSWORD);
const mysqlDialect: typeof postgresql = {
    port: 3306,
    administrator: "root",
    serve: `mysqld --no-defaults --initialize-insecure --datadir=${DATABASE} &&
        exec mysqld --no-defaults --datadir=${DATABASE} --socket=/tmp/mysql.sock --mysqlx=OFF --secure-file-priv=NULL --tls-version= \\
            --gtid-mode=ON --enforce-gtid-consistency=ON --performance-schema=OFF --innodb-flush-log-at-trx-commit=0 --sync-binlog=0`,
    client: (database) => [
        "mysql",
        "--no-defaults",
        "-uroot",
        "-S",
        "/tmp/mysql.sock",
        "-NB",
        database.replace("postgres", "mysql"),
        "-e",
    ],
    creation: `CREATE DATABASE app; CREATE USER root@'%' IDENTIFIED BY ${escaped}; GRANT ALL ON *.* TO root@'%' WITH GRANT OPTION`,
    content: `${NUMBERED}; CREATE TABLE audit (n BIGINT AUTO_INCREMENT PRIMARY KEY, id BIGINT);
        CREATE DEFINER=root@'%' TRIGGER noting AFTER INSERT ON numbered FOR EACH ROW INSERT INTO audit (id) VALUES (NEW.id);
        CREATE VIEW counted AS SELECT count(*) AS n FROM numbered;
        CREATE DEFINER=root@'%' VIEW inner_view AS SELECT id FROM numbered; CREATE DEFINER=root@'%' VIEW outer_view AS SELECT id FROM inner_view;
        CREATE EVENT daily ON SCHEDULE EVERY 1 DAY DO DO 1;
        CREATE USER reader IDENTIFIED BY ${escaped}; GRANT SELECT ON app.counted TO reader`,
    obstacles:
        "CREATE TABLE old (a INT PRIMARY KEY) ENGINE=MyISAM; CREATE TABLE keyless (a INT); CREATE DEFINER=gone VIEW orphan AS SELECT 1",
    refusal:
        /REFUSED: nothing was copied .*\(1\) old are not InnoDB.*\(2\) keyless have no primary key.*\(3\) the definers gone@% are no accounts/,
    remedies: "ALTER TABLE old ENGINE=InnoDB; DROP TABLE keyless; DROP VIEW orphan",
    ballast: (
        megabytes,
    ) => `SET sql_log_bin=0, cte_max_recursion_depth=1000; CREATE TABLE ballast (n INT PRIMARY KEY, pad VARCHAR(1000));
        INSERT INTO ballast WITH RECURSIVE t (n) AS (SELECT 0 UNION ALL SELECT n + 1 FROM t WHERE n < 999)
        SELECT a.n * 1000 + b.n AS n, REPEAT(SHA2(a.n * 1000 + b.n, 256), 15) FROM t a STRAIGHT_JOIN t b WHERE a.n < ${megabytes}`,
    opening: "ALTER SCHEMA app READ ONLY = 0",
    leftovers: "SELECT COUNT(*) FROM information_schema.schemata WHERE schema_name LIKE 'quorum%'",
    special: ["SELECT status = 'ENABLED' FROM information_schema.events", "1"],
};

export class PlainServer {
    /** The password of its administrator and of its user `reader`. It has characters that need quoting everywhere. */
    public static readonly PASSWORD = PASSWORD;
    public readonly namespace = new Namespace("plain");
    public readonly dialect: typeof postgresql;
    /** The value of `origin.server`. */
    public readonly origin = {
        host: "plain.plain.svc.cluster.local",
        secret: "plain/plain",
        tls: "off",
    };

    public constructor(private readonly subject: FaultSubject) {
        this.dialect = subject.engine === "mysql" ? mysqlDialect : postgresql;
    }

    public async start(): Promise<void> {
        const { port, administrator, serve, client, creation, content } = this.dialect;
        const metadata = { name: "plain", namespace: "plain", labels: { app: "plain" } };
        const container = {
            name: "server",
            image: this.subject.image,
            command: ["bash", "-c", serve],
            env: [{ name: "PASSWORD", value: PASSWORD }],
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
                    stringData: { username: administrator, password: PASSWORD },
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
        await eventually("the plain server", 180, async () => {
            await this.namespace.kubectl("exec", "plain", "--", ...client("postgres"), creation);
            return true;
        });
        await this.run(content);
    }

    /** Runs statements as the administrator, in the application's database. */
    public run(statements: string): Promise<string> {
        return this.namespace.kubectl(
            "exec",
            "plain",
            "--",
            ...this.dialect.client("app"),
            statements,
        );
    }

    /** Opens the database after a cutover. */
    public async reopen(): Promise<void> {
        const { client, opening } = this.dialect;
        await this.namespace.kubectl("exec", "plain", "--", ...client("postgres"), opening);
    }

    /** Returns a function that connects as the administrator, as many applications do. */
    public async door(): Promise<() => Promise<Sql>> {
        const { status } = await this.namespace.get<Pod>("pod", "plain");
        const login = {
            host: status.podIP!,
            user: this.dialect.administrator,
            password: PASSWORD,
            database: "app",
        };
        const done = () => [];
        return async () => {
            if (this.subject.engine === "mysql") {
                const connection = await mysql.createConnection(login);
                connection.on("error", done);
                return {
                    ask: (text) => connection.query(text).then(done),
                    close: () => connection.destroy(),
                };
            }
            const client = new pg.Client(login);
            client.on("error", done);
            await client.connect();
            return {
                ask: (text) => client.query(text).then(done),
                close: () => void client.end().catch(done),
            };
        };
    }
}
