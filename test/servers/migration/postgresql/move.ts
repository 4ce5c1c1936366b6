// A migration of PostgreSQL on the bench: an old server, the origin job, one member, and the follower.
import { randomUUID } from "node:crypto";
import pg from "pg";
import type { ServerOrigin } from "../../../../components/pod/backup/task.js";
import { engineOf } from "../../../../components/engines/index.js";
import { type Container, succeeded } from "../../../harness/servers/container.js";
import { type Bench, LocalCluster } from "../../../harness/servers/pods.js";
import { Server } from "../../../harness/servers/servers.js";
import { contentOf } from "./content.js";

export type Side = "old" | "new";

export class Move {
    public readonly cluster: LocalCluster;
    public readonly origin: ServerOrigin;
    public member: Server | undefined;
    public follower: Container | undefined;

    /** The new database is called `shop`. */
    public constructor(
        bench: Bench,
        public readonly old: Server,
        origin: Partial<ServerOrigin> = {},
    ) {
        const name = `moved-${randomUUID().slice(0, 6)}`;
        this.cluster = new LocalCluster(bench, engineOf("postgresql"), { name, database: "shop" });
        this.origin = {
            ...{ from: "server", host: old.host, port: 5432, database: "shop", tls: "verify" },
            ...{ trustOwners: false, secret: old.secret, cutover: false, memberIds: [], ...origin },
        };
    }

    public copy(changes: Partial<ServerOrigin> = {}) {
        return this.cluster.runPod("origin", { origin: { ...this.origin, ...changes } });
    }

    /** Copies the database, and starts the member. */
    public async start(): Promise<void> {
        succeeded(await this.copy());
        this.member = await Server.member(this.cluster);
    }

    public async follow(): Promise<void> {
        await this.startFollower();
        succeeded(await this.cluster.runPod("await-follower", { origin: this.origin }));
    }

    public async startFollower(): Promise<void> {
        await this.follower?.kill();
        this.follower = await this.cluster.startPod("follow", { origin: this.origin });
    }

    /** What `pulumi up` does with `origin.cutover`. */
    public cutOver() {
        return this.cluster.runPod("await-follower", { origin: { ...this.origin, cutover: true } });
    }

    public status(): Promise<string> {
        return Promise.resolve(this.cluster.migration(this.origin));
    }

    /** Runs statements in the database as the superuser, who needs the server's socket. */
    public run(side: Side, statements: string): Promise<string> {
        return side === "old"
            ? this.old.run(statements, this.origin.database)
            : this.member!.run(statements, "shop");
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

    public async stop(): Promise<void> {
        await Promise.all([this.follower?.kill(), this.member?.container.kill()]);
    }
}
