// A real server with Kine's database, and real instances of Kine under their supervisors, without Kubernetes.
import { execa } from "execa";
import { dirname } from "node:path";
import { afterAll, beforeAll } from "vitest";
import { supervision } from "../../../components/addons/kine.js";
import { KINE_ACCOUNT } from "../../../components/addons/kine-pod.js";
import { running } from "../../../components/engines/containers.js";
import { mysql } from "../../../components/engines/mysql/mysql.js";
import { postgresql } from "../../../components/engines/postgresql/postgresql.js";
import { METRICS_PORT } from "../../../components/pod/metrics.js";
import { binary, ensureTools } from "../../../sandbox/tools.js";
import { EtcdClient } from "../../harness/pods/etcd-client.js";
import { type Container, succeeded } from "../../harness/servers/container.js";
import { Bench, LocalCluster } from "../../harness/servers/pods.js";
import { Scripts } from "../../harness/servers/scripts.js";
import type { Server } from "../../harness/servers/servers.js";
import { until } from "../../harness/servers/waiting.js";
import { mysqlWithAccounts, postgresqlWithAccounts } from "../../harness/servers/with-accounts.js";

const ENGINES = {
    mysql: { engine: mysql, start: mysqlWithAccounts },
    postgresql: { engine: postgresql, start: postgresqlWithAccounts },
};

export type Supervised = EtcdClient & {
    readonly container: Container;
    /** Silences Kine, and leaves its connections open, as the loss of its machine does. */
    readonly freeze: () => Promise<unknown>;
};

export class KineScene {
    public server!: Server;
    public scripts!: Scripts;
    private cluster!: LocalCluster;

    /** Starts the server and runs Kine's job before the tests. `options` are the server's. */
    public constructor(name: keyof typeof ENGINES, ...options: string[]) {
        beforeAll(async () => {
            await ensureTools(["kine"], (line) => console.log(line));
            const { engine, start } = ENGINES[name];
            this.cluster = new LocalCluster(new Bench(), engine);
            this.server = await start(this.cluster, ...options);
            this.scripts = new Scripts(this.cluster);
            succeeded(await this.scripts.kineJob());
        });
        afterAll(() => this.cluster.bench.close());
    }

    /** Runs statements in Kine's database, as the superuser. */
    public run(statements: string): Promise<string> {
        return this.server.run(statements, "kine");
    }

    /** Starts an instance with the add-on's options. It serves without TLS, on an address of its own. */
    public async launch(): Promise<Supervised> {
        const { bench, engine, facts } = this.cluster;
        const address = bench.newAddress();
        const { plan, env } = supervision(engine.kine!, 2);
        const command = plan.command
            .filter((word) => !/^--(server|trusted)-/.test(word))
            .map((word) => word.replace(/=(0\.0\.0\.0)?:/, `=${address}:`));
        const metrics = plan.metrics.replace("127.0.0.1", address);
        const container = await this.scripts.start(
            {
                ...running(facts, "jobs", "kine-instance"),
                // By default, a compaction retains the last 1000 revisions.
                env: { ...env, KINE_COMPACT_MIN_RETAIN: "0" },
                plan: JSON.stringify({ ...plan, command, metrics }),
            },
            { [dirname(command[0]!)]: dirname(binary("kine")) },
        );
        const client = new EtcdClient(`${address}:2379`);
        bench.endings.push(() => client.close());
        const freeze = () =>
            execa("pkill", ["-STOP", "--full", `kine --listen-address=${address}:`]);
        return Object.assign(client, { container, freeze });
    }

    /** The same, and waits until it answers. */
    public async instance(): Promise<Supervised> {
        const kine = await this.launch();
        await until("Kine", () => kine.revision(), kine.container.output, 30);
        return kine;
    }

    /** Starts the exporter, and resolves to its first answer. */
    public async metrics(): Promise<string> {
        const { facts, address } = this.cluster;
        const plan = JSON.stringify(KINE_ACCOUNT);
        const exporter = await this.scripts.start({
            ...running(facts, "jobs", "kine-exporter"),
            plan,
        });
        const url = `http://${address}:${METRICS_PORT.port}/metrics`;
        await until("the exporter", async () => (await fetch(url)).ok, exporter.output, 30);
        return (await fetch(url)).text();
    }
}
