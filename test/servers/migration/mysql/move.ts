// A migration of MySQL on the bench, into a group of one member. The test does the agent's part.
import { randomUUID } from "node:crypto";
import driver from "mysql2/promise";
import type { Cluster } from "../../../../components/pod/backup/cluster.js";
import type { Source } from "../../../../components/pod/backup/migration/source.js";
import type { ServerOrigin } from "../../../../components/pod/backup/task.js";
import type { Sql } from "../../../../components/engines/mysql/pod/sql.js";
import { tendEvents } from "../../../../components/engines/mysql/pod/agent/events.js";
import { layOriginAuthority } from "../../../../components/engines/mysql/pod/agent/origin.js";
import { MysqlLink } from "../../../../components/engines/mysql/pod/backup/migration/link.js";
import { startStatements } from "../../../../components/engines/mysql/pod/start-statements.js";
import { mysql } from "../../../../components/engines/mysql/mysql.js";
import { SYSTEM_CLOCK } from "../../../../components/pod/wait.js";
import { freePort } from "../../../../sandbox/cluster/bare-control-plane.js";
import { withSettings } from "../../../harness/servers/archives.js";
import { succeeded } from "../../../harness/servers/container.js";
import type { Bench } from "../../../harness/servers/pods.js";
import { OLD_PASSWORD, Server } from "../../../harness/servers/servers.js";
import { type Soon, until } from "../../../harness/servers/waiting.js";
import { optionsOf } from "../../mysql/stored.js";
import { AnyMove, type Side } from "../move.js";
import { contentOf, EXACT } from "./content.js";

/** The limit of a packet and of a transaction, as with the default memory. */
export const LIMIT = 12 << 20;

export class Move extends AnyMove<MysqlLink> {
    protected readonly username = "root";
    private readonly run: string;

    public constructor(
        bench: Bench,
        old: Server,
        origin: Partial<ServerOrigin> = {},
        settings?: Readonly<Record<string, string>>,
        release: object = {},
    ) {
        super(
            bench,
            old,
            mysql,
            { port: 3306, memberIds: [1], ...origin },
            { ...withSettings(settings), ...release },
        );
        this.run = bench.newFolder();
        Object.assign(this.cluster.files, { "/run/mysqld": this.run });
    }

    protected linkTo(source: Source, cluster: Cluster): MysqlLink {
        return new MysqlLink(SYSTEM_CLOCK, source, cluster, "shop");
    }

    /** Copies the database, and starts the member. */
    public async start(): Promise<void> {
        succeeded(await this.copy());
        this.member = await Server.member(
            this.cluster,
            ...optionsOf(this.cluster.spec.settings ?? {}),
            ...[
                "--plugin-load-add=group_replication.so;mysql_clone.so",
                `--max-allowed-packet=${LIMIT}`,
            ],
            ...["--log-bin-trust-function-creators=ON", "--group-replication-start-on-boot=OFF"],
            `--group-replication-transaction-size-limit=${LIMIT}`,
            `--group-replication-group-name=${randomUUID()}`,
            // A group accepts only the address of an interface.
            "--group-replication-communication-stack=XCOM",
            `--group-replication-local-address=127.0.0.1:${await freePort()}`,
        );
        await this.member.run(startStatements("shop"));
        await this.member.run(
            `SET GLOBAL group_replication_bootstrap_group=ON; START GROUP_REPLICATION`,
        );
        await until("the group", () => this.member.run("SELECT 1 WHERE NOT @@read_only"));
        await this.member.run(`SET group_replication_consistency='BEFORE_ON_PRIMARY_FAILOVER';
            CREATE TABLE quorum.disabled_events (event_schema VARCHAR(64), event_name VARCHAR(64), PRIMARY KEY (event_schema, event_name))
                COLLATE utf8mb4_bin`);
        await this.doChores();
    }

    /** As {@link soon}, for the answer of the new cluster. */
    public arrives(...query: [sql: string, user?: string, password?: string]): Soon<unknown> {
        return this.soon<unknown>(() => this.ask("new", ...query));
    }

    public async doChores(): Promise<void> {
        const connection = await this.connect("new");
        const sql = (async (statement) => (await connection.query(statement))[0]) as Sql;
        await layOriginAuthority(sql, this.run);
        await tendEvents(sql, "a", () => undefined);
        await connection.end();
    }

    /** Default: as the administrator. */
    public async connect(side: Side, user?: string, password?: string) {
        const connection = await driver.createConnection({
            ...(side === "old"
                ? { host: this.old.address, user: "root", password: OLD_PASSWORD }
                : {
                      host: this.cluster.address,
                      user: "quorum",
                      password: this.cluster.password("admin"),
                  }),
            ...(user && { user, password: password! }),
            database: side === "old" ? this.origin.database : "shop",
            ...{ ssl: { rejectUnauthorized: false }, multipleStatements: true },
            ...EXACT,
        });
        return connection.on("error", () => undefined);
    }

    /** Runs statements in the database, and resolves to the rows if it is one query. */
    public async ask(side: Side, sql: string, ...login: [user?: string, password?: string]) {
        const connection = await this.connect(side, ...login);
        const answer = connection.query({ sql, rowsAsArray: true });
        return (await answer.finally(() => connection.end()))[0] as unknown[][];
    }

    /** Every row of every table, read without Quorum's code: numbers by the binary protocol, and texts as their bytes. */
    public async contentOf(side: Side): Promise<Record<string, string[]>> {
        return contentOf(await this.connect(side));
    }
}
