// A migration of MySQL on the bench: an old server, the origin job, a group of one member, and the follower. The test does the agent's part.
import { randomInt, randomUUID } from "node:crypto";
import dns from "node:dns";
import driver from "mysql2/promise";
import { vi } from "vitest";
import type { Cluster } from "../../../../components/pod/backup/cluster.js";
import type { Source } from "../../../../components/pod/backup/migration/source.js";
import type { ServerOrigin } from "../../../../components/pod/backup/task.js";
import type { Sql } from "../../../../components/engines/mysql/pod/sql.js";
import { tendEvents } from "../../../../components/engines/mysql/pod/agent/events.js";
import { layOriginAuthority } from "../../../../components/engines/mysql/pod/agent/origin.js";
import { MysqlLink } from "../../../../components/engines/mysql/pod/backup/migration/link.js";
import { engineOf } from "../../../../components/engines/index.js";
import { eventually } from "../../../harness/pods/kubernetes.js";
import { type Container, succeeded } from "../../../harness/servers/container.js";
import { type Bench, LocalCluster } from "../../../harness/servers/pods.js";
import { OLD_PASSWORD, Server } from "../../../harness/servers/servers.js";
import { contentOf, EXACT } from "./content.js";
import { SYSTEM_CLOCK } from "../../../../components/pod/wait.js";

/** The limit of a packet and of a transaction, as with the default memory. */
export const LIMIT = 12 << 20;

export type Side = "old" | "new";

export class Move {
    public readonly cluster: LocalCluster;
    public readonly origin: ServerOrigin;
    public member!: Server;
    public follower!: Container;
    private readonly run: string;

    public constructor(
        private readonly bench: Bench,
        public readonly old: Server,
        origin: Partial<ServerOrigin> = {},
        spec: object = {},
    ) {
        const name = `moved-${randomUUID().slice(0, 6)}`;
        this.cluster = new LocalCluster(bench, engineOf("mysql"), {
            name,
            database: "shop",
            ...spec,
        });
        this.run = bench.newFolder();
        Object.assign(this.cluster.files, { "/run/mysqld": this.run });
        this.origin = {
            ...{ from: "server", host: old.host, port: 3306, database: "shop", tls: "verify" },
            ...{
                secret: old.secret,
                cutover: false,
                trustOwners: false,
                memberIds: [1],
                ...origin,
            },
        };
    }

    public copy(changes: Partial<ServerOrigin> = {}) {
        return this.cluster.runPod("origin", { origin: { ...this.origin, ...changes } });
    }

    /** Copies the database, and starts the member. */
    public async start(): Promise<void> {
        succeeded(await this.copy());
        this.member = await Server.member(
            this.cluster,
            ...[
                "--plugin-load-add=group_replication.so;mysql_clone.so",
                `--max-allowed-packet=${LIMIT}`,
            ],
            ...["--log-bin-trust-function-creators=ON", "--group-replication-start-on-boot=OFF"],
            `--group-replication-transaction-size-limit=${LIMIT}`,
            `--group-replication-group-name=${randomUUID()}`,
            // A group accepts only the address of an interface.
            "--group-replication-communication-stack=XCOM",
            `--group-replication-local-address=127.0.0.1:${randomInt(20_000, 30_000)}`,
        );
        await this.member.run(
            `SET GLOBAL group_replication_bootstrap_group=ON; START GROUP_REPLICATION`,
        );
        await eventually(
            "the group to accept writes",
            60,
            async () => (await this.member.run("SELECT @@read_only")) === "0",
        );
        await this.member.run(`SET group_replication_consistency='BEFORE_ON_PRIMARY_FAILOVER';
            CREATE TABLE quorum.disabled_events (event_schema VARCHAR(64), event_name VARCHAR(64), PRIMARY KEY (event_schema, event_name))
                COLLATE utf8mb4_bin`);
        await this.doChores();
    }

    public async follow(): Promise<void> {
        this.follower = await this.cluster.startPod("follow", { origin: this.origin });
        succeeded(await this.cluster.runPod("await-follower", { origin: this.origin }));
    }

    /** What `pulumi up` does with `origin.cutover`. */
    public cutOver() {
        return this.cluster.runPod("await-follower", { origin: { ...this.origin, cutover: true } });
    }

    /** Lets this process find both servers by their names. */
    public resolveHosts(): void {
        const lookup = dns.lookup as (...all: unknown[]) => void;
        const addresses = {
            [this.old.host]: this.old.address,
            [this.cluster.host]: this.cluster.address,
        };
        const resolve = (host: string, ...rest: unknown[]) =>
            lookup(addresses[host] ?? host, ...rest);
        vi.spyOn(dns, "lookup").mockImplementation(resolve);
    }

    public source(changes: Partial<Source> = {}): Source {
        return {
            ...{ ...this.origin, username: "root", password: OLD_PASSWORD, label: "" },
            ...{ authority: this.bench.authorityText, ...changes },
        };
    }

    /** Calls the verbs in this process, and opens the old database afterwards. */
    public async withLink(work: (link: MysqlLink) => Promise<unknown>, changes?: Partial<Source>) {
        const cluster = {
            writeHost: this.cluster.host,
            memberHosts: () => Promise.resolve([this.cluster.host]),
            authority: () => Promise.resolve(this.bench.authorityText),
            passwords: () => Promise.resolve((name: string) => this.cluster.password(name)),
        };
        const link = new MysqlLink(
            SYSTEM_CLOCK,
            this.source(changes),
            cluster as unknown as Cluster,
            "shop",
        );
        await work(link).finally(() => link.reopen().finally(link.end));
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
        const connection = await this.connect(side);
        return contentOf(connection);
    }

    public async stop(): Promise<void> {
        await Promise.all([this.follower.kill(), this.member.container.kill()]);
    }
}
