// Real PostgreSQL servers, each with an agent that runs the real rounds (fixtures/decider). A stand-in has their record.
import { once } from "node:events";

import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import path from "node:path";
import { json } from "node:stream/consumers";
import { script } from "../../../components/engines/engine.js";
import {
    type ClusterState,
    type Durability,
    type Leadership,
    NO_LEADERSHIP,
} from "../../../components/engines/postgresql/pod/leadership/leadership.js";
import { DEFAULTS, type ServerSettings } from "../../../components/engines/postgresql/pod/plans.js";
import { openSession } from "../../../components/engines/postgresql/pod/session.js";
import { postgresql } from "../../../components/engines/postgresql/postgresql.js";
import { PATHS } from "../../../components/pod/paths.js";
import { node } from "../../../sandbox/images/node.js";
import { type Container, succeeded } from "../../harness/servers/container.js";
import { Bench, LocalCluster } from "../../harness/servers/pods.js";
import { until } from "../../harness/servers/waiting.js";

export interface AgentPlan {
    readonly name: string;
    /** The address of the record. */
    readonly record: string;
    readonly home: string;
    readonly disk: string;
    readonly sockets: string;
    readonly authority: string;
    readonly password: string;
    readonly settings: ServerSettings;
}

export interface Served {
    readonly state: ClusterState;
    readonly version: number;
    readonly planned: readonly string[];
    /** The member that answers no other agent, although it runs. */
    readonly unheard: string | undefined;
}

const [DISK, HOME, SOCKETS, TLS] = [
    "/quorum/data",
    "/run/quorum",
    "/run/postgresql",
    PATHS.certificates,
];
const PASSWORD = "of-the-test";
const FIRST_MARKER = { marker: { history: [{ number: 1, start: 0 }], isPrimary: false } };

const FORM = `initdb -D ${DISK}/pgdata -U postgres --no-sync --data-checksums --locale=C.UTF-8
    postgres --single -D ${DISK}/pgdata postgres <<'END'
CREATE ROLE replication LOGIN REPLICATION PASSWORD '${PASSWORD}'; CREATE ROLE rewind LOGIN SUPERUSER PASSWORD '${PASSWORD}'
CREATE ROLE quorum LOGIN PASSWORD '${PASSWORD}' IN ROLE pg_monitor; CREATE TABLE public.rows (id int PRIMARY KEY)
END
    echo '${JSON.stringify(FIRST_MARKER)}' >${DISK}/pgdata.json`;

const settingsOf = (address: string) => ({
    ...DEFAULTS,
    ...{ listen_addresses: address, unix_socket_directories: SOCKETS, shared_buffers: "16MB" },
    ...{ ssl: "on", ssl_cert_file: `${TLS}/node.crt`, ssl_key_file: `${TLS}/node.key` },
    ...{ wal_retrieve_retry_interval: "200ms", wal_sender_timeout: "5s" },
    ...{ max_slot_wal_keep_size: "64MB", wal_keep_size: "32MB" },
});

/** A member's disk, and its two containers. */
export class Machine {
    public readonly disk: string;
    private readonly sockets: string;
    private readonly address: string;
    private containers: Container[] = [];
    private earlier = "";

    public constructor(
        private readonly cluster: Deciders,
        public readonly name: string,
    ) {
        const { bench } = cluster;
        [this.disk, this.sockets] = [bench.newFolder(), bench.newFolder()];
        this.address = bench.address(`${name}.test`);
    }

    /** What its agents have logged. */
    public get log(): string {
        return this.earlier + (this.containers[1]?.output() ?? "");
    }

    public async form(): Promise<void> {
        const { bench, local } = this.cluster;
        const plan = { image: local.image, mounts: { [DISK]: this.disk } };
        succeeded(await (await bench.start({ ...plan, command: ["bash", "-ec", FORM] })).ended);
    }

    public async start(): Promise<void> {
        const { bench, local, url } = this.cluster;
        const home = bench.newFolder({
            "hba.conf":
                "local all,replication all trust\nhostssl all,replication all all scram-sha-256\n",
            pgpass: `*:*:*:*:${PASSWORD}\n`,
        });
        const shared = {
            [DISK]: this.disk,
            [HOME]: home,
            [SOCKETS]: this.sockets,
            [PATHS.run]: bench.newFolder(),
        };
        const plan: AgentPlan = {
            ...{ name: this.name, record: await url, home: HOME, disk: DISK, sockets: SOCKETS },
            ...{
                authority: bench.authorityText,
                password: PASSWORD,
                settings: settingsOf(this.address),
            },
        };
        const program = bench.bundle("decider", path.join(import.meta.dirname, "fixtures/decider"));
        const driver = { [PATHS.driver]: bench.bundle("pg", "pg") };
        this.containers = await Promise.all([
            bench.start({
                image: local.image,
                command: script("runner.sh"),
                mounts: {
                    ...shared,
                    ...local.files,
                    [TLS]: bench.certificates(`${this.name}.test`),
                },
            }),
            bench.start({
                image: node,
                command: ["node", `${PATHS.program}/decider.js`, JSON.stringify(plan)],
                mounts: { ...shared, ...driver, [PATHS.program]: program },
                env: { NODE_PATH: PATHS.driver },
            }),
        ]);
    }

    public async killAgent(): Promise<void> {
        await this.containers[1]!.kill();
    }

    /** Kills all of its processes. */
    public async kill(): Promise<void> {
        await Promise.all(this.containers.map((each) => each.kill()));
        [this.earlier, this.containers] = [this.log, []];
    }

    /** Runs one statement as the superuser. */
    public async rows<Row extends object>(text: string, seconds = 20): Promise<Row[]> {
        const login = { host: this.sockets, user: "postgres", database: "postgres", seconds };
        const session = await openSession({ to: "socket", ...login });
        return session.rows<Row>(text).finally(() => session.end());
    }

    public get serverLog(): string {
        return this.containers[0]?.output() ?? "";
    }
}

export class Deciders {
    public readonly bench = new Bench();
    public readonly local = new LocalCluster(this.bench, postgresql);
    public readonly machines: Machine[];
    public readonly url: Promise<string>;
    public state: ClusterState;
    public unheard: string | undefined;
    private version = 0;

    public constructor(names: readonly string[], durability: Durability) {
        this.machines = names.map((name) => new Machine(this, name));
        const asked = { members: [names[0]!], leaving: [], durability, successor: undefined };
        this.state = { ...asked, leadership: NO_LEADERSHIP };
        const record = createServer((request, response) => {
            const { state, version, unheard } = this;
            if (request.method === "GET")
                return void response.end(
                    JSON.stringify({ state, version, unheard, planned: names }),
                );
            void json(request).then((body) => {
                const sent = body as { version: number; leadership: Leadership };
                response.writeHead(sent.version === this.version ? 200 : 409).end();
                if (response.statusCode === 200) this.change({ leadership: sent.leadership });
            }, String);
        }).listen(0, "127.0.0.1");
        this.bench.endings.push(() => record.close().closeAllConnections());
        this.url = once(record, "listening").then(
            () => `http://127.0.0.1:${(record.address() as AddressInfo).port}`,
        );
    }

    public get primary(): Machine {
        return this.machines.find(({ name }) => name === this.state.leadership.primary)!;
    }

    public get replicas(): Machine[] {
        return this.machines.filter((each) => each !== this.primary);
    }

    public change(changes: Partial<ClusterState>): void {
        [this.state, this.version] = [{ ...this.state, ...changes }, this.version + 1];
    }

    public async form(): Promise<void> {
        await this.machines[0]!.form();
        await Promise.all(this.machines.map((each) => each.start()));
        await this.until("the first primary", ({ isServing }) => isServing);
        this.change({ members: this.machines.map(({ name }) => name) });
        await this.whole();
    }

    public until(what: string, holds: (leadership: Leadership) => unknown): Promise<void> {
        const logs = () =>
            this.machines.map(
                ({ log, serverLog }) => `${log.slice(-1500)}\n${serverLog.slice(-1500)}`,
            );
        return until(
            what,
            () => holds(this.state.leadership),
            () => [JSON.stringify(this.state), ...logs()].join("\n\n"),
            60,
        );
    }

    /** Resolves when one rule names all members, and all replicas stream. */
    public whole(): Promise<void> {
        const length = this.machines.length - 1;
        return this.until("all members", async ({ isServing, rules }) => {
            const streaming = await this.primary.rows(
                "SELECT FROM pg_stat_replication WHERE sync_state = 'quorum'",
            );
            return (
                isServing &&
                rules.length === 1 &&
                rules[0]!.confirmers.length === length &&
                streaming.length === length
            );
        });
    }
}
