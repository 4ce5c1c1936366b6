// A migration on the bench, as far as it is the same for both engines: an old server, the origin job, one member, and the follower.
import { randomUUID } from "node:crypto";
import type { Engine } from "../../../components/engines/engine.js";
import type { Cluster } from "../../../components/pod/backup/cluster.js";
import { cutOver } from "../../../components/pod/backup/migration/cutover.js";
import type { Link } from "../../../components/pod/backup/migration/link.js";
import type { Source } from "../../../components/pod/backup/migration/source.js";
import type { ServerOrigin } from "../../../components/pod/backup/task.js";
import { SYSTEM_CLOCK } from "../../../components/pod/wait.js";
import { type Container, succeeded } from "../../harness/servers/container.js";
import { type Bench, hurry, LocalCluster } from "../../harness/servers/pods.js";
import { OLD_PASSWORD, type Server } from "../../harness/servers/servers.js";
import { soon, type Soon } from "../../harness/servers/waiting.js";

export type Side = "old" | "new";

export abstract class AnyMove<OwnLink extends Link> {
    public readonly cluster: LocalCluster;
    public readonly origin: ServerOrigin;
    public member!: Server;
    public follower!: Container;

    /** The new database is called `shop`. */
    protected constructor(
        protected readonly bench: Bench,
        public readonly old: Server,
        engine: Engine,
        origin: Partial<ServerOrigin> & Pick<ServerOrigin, "port" | "memberIds">,
        spec: object = {},
    ) {
        const name = `moved-${randomUUID().slice(0, 6)}`;
        this.cluster = new LocalCluster(bench, engine, { name, database: "shop", ...spec });
        this.origin = {
            ...{ from: "server", host: old.host, database: "shop", tls: "verify" },
            ...{ secret: old.secret, cutover: false, trustOwners: false, ...origin },
        };
    }

    protected abstract linkTo(source: Source, cluster: Cluster): OwnLink;

    /** The administrator of the old server. */
    protected abstract readonly username: string;

    public copy(changes: Partial<ServerOrigin> = {}) {
        return this.cluster.runPod("origin", { origin: { ...this.origin, ...changes } });
    }

    public async follow(): Promise<void> {
        await this.startFollower();
        succeeded(await this.cluster.runPod("await-follower", { origin: this.origin }));
    }

    /** Starts a follower in place of the running one. */
    public async startFollower(): Promise<void> {
        await this.stopFollower();
        this.follower = await this.cluster.startPod("follow", { origin: this.origin });
    }

    private async stopFollower(): Promise<void> {
        await (this.follower as Container | undefined)?.kill();
    }

    /** As `soon`, for something that the follower's next round does. That round begins at once. */
    public soon<T>(look: () => T): Soon<T> {
        hurry(this.follower);
        return soon(look);
    }

    /** What `pulumi up` does with `origin.cutover`. */
    public cutOver() {
        return this.cluster.runPod("await-follower", { origin: { ...this.origin, cutover: true } });
    }

    /** The follower's part of a cutover, in this process. Resolves to the reason of the refusal. No follower may run. */
    public refusal(changes?: Partial<Source>): Promise<string> {
        const nothing = () => Promise.resolve();
        const journal = {
            clock: SYSTEM_CLOCK,
            log: () => undefined,
            onTable: nothing,
            enter: nothing,
        };
        return this.withLink((link) => cutOver(link, journal).then(() => "none", String), changes);
    }

    public status(): string {
        return this.cluster.migration(this.origin);
    }

    public source(changes: Partial<Source> = {}): Source {
        const { spec, record } = this.cluster;
        const label = `quorum_${spec.name}_${record.slice(0, 8)}`.replaceAll("-", "_");
        return {
            ...{ ...this.origin, username: this.username, password: OLD_PASSWORD, label },
            ...{ authority: this.bench.authorityText, ...changes },
        };
    }

    /** Calls the verbs in this process, and opens the old database afterwards. */
    public withLink<T>(work: (link: OwnLink) => Promise<T>, changes?: Partial<Source>): Promise<T> {
        const cluster = {
            writeHost: this.cluster.host,
            memberHosts: () => Promise.resolve([this.cluster.host]),
            authority: () => Promise.resolve(this.bench.authorityText),
            passwords: () => Promise.resolve((name: string) => this.cluster.password(name)),
        };
        const link = this.linkTo(this.source(changes), cluster as unknown as Cluster);
        return work(link).finally(() => link.reopen().finally(link.end));
    }

    /** Ends the follower and both servers. */
    public async stop(): Promise<void> {
        const member = this.member as Server | undefined;
        await Promise.all([this.stopFollower(), member?.remove(), this.old.remove()]);
    }
}
