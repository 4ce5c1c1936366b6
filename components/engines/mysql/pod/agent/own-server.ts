// The server beside the agent: connections to its socket, and the files of its supervisor (../scripts/serve.sh).

import { closeSync, constants, writeSync } from "node:fs";
import { type Markers, markersIn } from "../../../../pod/agent/markers";
import type { Member } from "../../../../pod/agent/member";
import { openShared } from "../../../../pod/shared-files";
import {
    ASKING_SESSION,
    isCrowded,
    type Network,
    SESSION,
    type Session,
    using,
} from "../connection";
import { errorNumber, type Sql } from "../sql";
import { type MysqlAgentPlan, RESERVED_PORT } from "../plans";
import { Servers } from "../servers";

/** The time limit of a login and of a query, in seconds. A busy machine delays the server. */
const QUERY_SECONDS = 8;

export class OwnServer {
    /** All members' servers, over the network. */
    public readonly servers: Servers;
    /** The folder that the agent shares with the server and its supervisor. */
    public readonly files: Markers;
    /** When the server answered last on the held connection, even if with an error. */
    public answeredAt = -Infinity;
    private opening: Promise<Session> | undefined;

    public constructor(
        public readonly member: Member<MysqlAgentPlan>,
        private readonly network: Network,
    ) {
        this.servers = new Servers(member.pod, network);
        this.files = markersIn(member.plan.own.run);
    }

    /** Runs `work` on a connection of its own, so that a long statement delays no probe. `seconds` is the time limit of a statement. */
    public session<T>(seconds: number | undefined, work: (sql: Sql) => Promise<T>): Promise<T> {
        return using(this.open(SESSION), seconds, work);
    }

    /**
     * Queries on the one connection that the agent holds. They fail once that has ended, so all their answers come from one process of the
     * server. The next call opens another connection.
     */
    public async held(): Promise<Sql> {
        const opening = (this.opening ??= this.noted(this.open(ASKING_SESSION)));
        const session = await opening.catch((error: unknown) => {
            if (this.opening === opening) this.opening = undefined;
            throw error;
        });
        if (session.isOpen) return (statement) => this.noted(session.sql(statement, QUERY_SECONDS));
        if (this.opening === opening) this.opening = undefined;
        return this.held();
    }

    /** Makes the supervisor kill the server and start it again. Fails if the server's container does not run. */
    public restart(because: string): void {
        const pipe = openShared(
            `${this.member.plan.own.run}/restart`,
            constants.O_WRONLY,
            "isFIFO",
        );
        try {
            writeSync(pipe, `${because}\n`);
        } finally {
            closeSync(pipe);
        }
    }

    /** Removes what the previous process of the server has left. */
    public forgetProcess(): void {
        // A killed server leaves the lock of its socket, with its process id. In a restarted container another process may have that id,
        // and the server would refuse to start.
        for (const file of ["server", "progress", "restart-asked", "mysqld.sock.lock"]) {
            this.files.remove(file);
        }
        this.files.write("starting", "");
    }

    /** Whether the supervisor has started a process since {@link forgetProcess}. */
    public get hasProcess(): boolean {
        return this.files.has("server");
    }

    /** The processor time of a starting server, as text; `undefined` after {@link noteStarted}. */
    public get progress(): string | undefined {
        return this.files.has("starting") ? this.files.read("progress") : undefined;
    }

    public noteStarted(): void {
        this.files.remove("starting");
    }

    /** The socket comes first, because it needs no valid certificate. */
    private async open(first: string): Promise<Session> {
        const { pod, plan, name, ip: address } = this.member;
        const login = { user: "root", password: pod.password("root-password") };
        const to = { socketPath: `${plan.own.run}/mysqld.sock` };
        return this.network.open(to, login, first, QUERY_SECONDS).catch((error: unknown) => {
            if (!isCrowded(error)) throw error;
            const [host, authority] = [pod.hostOf(name), pod.certificate("ca.crt")];
            const admin = { user: "quorum", password: pod.password("admin-password") };
            const reserved = { host, address, port: RESERVED_PORT, authority };
            return this.network.open(reserved, admin, first, QUERY_SECONDS);
        });
    }

    private async noted<T>(request: Promise<T>): Promise<T> {
        const { clock } = this.member.pod;
        try {
            const answer = await request;
            this.answeredAt = clock.now();
            return answer;
        } catch (error) {
            if (errorNumber(error) !== undefined) this.answeredAt = clock.now();
            throw error;
        }
    }
}
