// The sessions of one link. Each is opened when it is first needed.

import type { Cluster } from "../../../../../pod/backup/cluster";
import type { Both } from "../../../../../pod/backup/migration/link";
import type { Source } from "../../../../../pod/backup/migration/source";
import { type Login, openMember, openOld, type Session } from "./session";

export type Side = keyof Both<unknown>;

export class Sessions {
    private readonly open = new Map<string, Promise<Session>>();

    public constructor(
        public readonly source: Source,
        private readonly cluster: Cluster,
        private readonly database: string,
    ) {}

    /** The second session with a server holds locks for the first, or ends those that block it. */
    public with(side: Side, which: "first" | "second" = "first"): Promise<Session> {
        const key = `${side} ${which}`;
        if (!this.open.has(key)) {
            this.open.set(key, side === "old" ? openOld(this.source) : this.openPrimary());
        }
        return this.open.get(key)!;
    }

    public openPrimary(login?: Login): Promise<Session> {
        return openMember(this.cluster, this.cluster.writeHost, this.database, login);
    }

    /** A session stays with its member when another one becomes the primary. */
    public async primary(): Promise<Session> {
        const session = await this.with("new");
        if ((await session.value("SELECT @@global.super_read_only")) === "0") return session;
        throw new Error("the cluster has no primary");
    }

    public async both(): Promise<Both<Session>> {
        return { new: await this.primary(), old: await this.with("old") };
    }

    public async onBoth<Value>(work: (session: Session, side: Side) => Promise<Value>) {
        const servers = await this.both();
        const [old, own] = await Promise.all([work(servers.old, "old"), work(servers.new, "new")]);
        return { old, new: own };
    }

    /** Does some work on each member that answers. */
    public async onMembers(work: (member: Session) => Promise<void>): Promise<void> {
        const visit = async (host: string) => {
            const member = await openMember(this.cluster, host, this.database);
            await work(member).finally(() => member.close());
        };
        await Promise.allSettled((await this.cluster.memberHosts()).map(visit));
    }

    public close(): void {
        for (const opening of this.open.values()) {
            opening.then(
                (session) => session.close(),
                () => undefined,
            );
        }
        this.open.clear();
    }
}
