// A migration of PostgreSQL on the bench.
import pg from "pg";
import { PostgresqlLink } from "../../../../components/engines/postgresql/pod/backup/migration/link.js";
import { postgresql } from "../../../../components/engines/postgresql/postgresql.js";
import type { Cluster } from "../../../../components/pod/backup/cluster.js";
import type { BackupContext } from "../../../../components/pod/backup/database.js";
import type { Source } from "../../../../components/pod/backup/migration/source.js";
import type { ServerOrigin } from "../../../../components/pod/backup/task.js";
import { SYSTEM_CLOCK } from "../../../../components/pod/wait.js";
import { succeeded } from "../../../harness/servers/container.js";
import type { Bench } from "../../../harness/servers/pods.js";
import { Server } from "../../../harness/servers/servers.js";
import type { Soon } from "../../../harness/servers/waiting.js";
import { AnyMove, type Side } from "../move.js";
import { contentOf } from "./content.js";

export class Move extends AnyMove<PostgresqlLink> {
    protected readonly username = "postgres";

    public constructor(bench: Bench, old: Server, origin: Partial<ServerOrigin> = {}) {
        super(bench, old, postgresql, { port: 5432, memberIds: [], ...origin });
    }

    /** This link has no runner, so it creates no partition. */
    protected linkTo(source: Source, cluster: Cluster): PostgresqlLink {
        const context = { clock: SYSTEM_CLOCK, kind: { database: "shop" } } as BackupContext;
        return new PostgresqlLink(context, source, cluster);
    }

    /** Copies the database, and starts the member. */
    public async start(): Promise<void> {
        succeeded(await this.copy());
        this.member = await Server.member(this.cluster);
    }

    /** As {@link soon}, for the answer of the new cluster. */
    public arrives(query: string): Soon<unknown> {
        return this.soon<unknown>(() => this.run("new", query));
    }

    /** Runs statements in the database as the superuser, who needs the server's socket. */
    public run(side: Side, statements: string): Promise<string> {
        return side === "old"
            ? this.old.run(statements, this.origin.database)
            : this.member.run(statements, "shop");
    }

    /** Opens the old database after a cutover. */
    public async reopen(): Promise<void> {
        await this.old.run(
            `ALTER DATABASE "${this.origin.database}" ALLOW_CONNECTIONS true`,
            "template1",
        );
    }

    public contentOf(side: Side): Promise<string> {
        return contentOf((statements) => this.run(side, statements));
    }

    public async connect(
        side: Side,
        user: string,
        password: string,
        name?: string,
    ): Promise<pg.Client> {
        const [host, database] =
            side === "old"
                ? [this.old.address, this.origin.database]
                : [this.cluster.address, "shop"];
        const client = new pg.Client({ host, database: name ?? database, user, password }).on(
            "error",
            () => undefined,
        );
        await client.connect();
        return client;
    }

    /** Resolves to the first value of a query of a user. */
    public async ask(
        side: Side,
        [user, password]: readonly [string, string],
        text: string,
    ): Promise<unknown> {
        const client = await this.connect(side, user, password);
        const answer = await client.query({ text, rowMode: "array" }).finally(() => client.end());
        return [answer].flat().at(-1)!.rows[0]?.[0];
    }
}
