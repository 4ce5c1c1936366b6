// A MySQL cluster without Kubernetes: real servers with their agents, and the real jobs. The Service for writes always leads to the first
// member.
import { execa } from "execa";
import { type Connection, createConnection } from "mysql2/promise";
import { randomInt } from "node:crypto";
import { once } from "node:events";
import { readFileSync, writeFileSync } from "node:fs";
import { memberContainers } from "../../../components/engines/containers.js";
import { script } from "../../../components/engines/engine.js";
import { mysql } from "../../../components/engines/mysql/mysql.js";
import { objectNames, podOf } from "../../../components/plan/names.js";
import { planOf } from "../../../components/plan/topology.js";
import { PATHS } from "../../../components/pod/paths.js";
import { annotationsOf } from "../../../components/pod/record.js";
import type { ImageRecipe } from "../../../sandbox/images/recipe.js";
import { type Container, succeeded } from "../../harness/servers/container.js";
import { Bench, LocalCluster } from "../../harness/servers/pods.js";
import { Scripts } from "../../harness/servers/scripts.js";
import { until } from "../../harness/servers/waiting.js";
import { membershipPlan } from "../../unit/pod/scene.js";

const ip = (...words: string[]) => execa("ip", words);

/** Each server has a network namespace of its own: a member of a group takes every address of its machine for its own. */
class BridgedBench extends Bench {
    private readonly id = randomInt(256);
    private count = 0;

    /** From the range for benchmarks (RFC 2544). */
    public override newAddress(): string {
        return `198.18.${this.id}.${++this.count}`;
    }

    public async addBridge(): Promise<void> {
        const bridge = `members${this.id}`;
        await ip("link", "add", bridge, "up", "type", "bridge");
        this.endings.push(() => ip("link", "delete", bridge));
        await ip("address", "add", `198.18.${this.id}.254/24`, "dev", bridge);
    }

    /** Resolves to the file of a namespace with this address. */
    public async addNetwork(address: string): Promise<string> {
        const name = `m${address.slice("198.18.".length)}`;
        const holder = execa("unshare", ["--net", "sh", "-c", "echo; exec cat"], { reject: false });
        this.endings.push(() => (holder.kill(), holder));
        await once(holder.stdout, "data");
        const file = `/proc/${holder.pid!}/ns/net`;
        const inside = (...words: string[]) => execa("nsenter", [`--net=${file}`, "ip", ...words]);
        const peer = ["peer", "name", "eth0", "netns", `${holder.pid!}`];
        await ip("link", "add", name, "type", "veth", ...peer);
        await ip("link", "set", name, "master", `members${this.id}`, "up");
        await inside("address", "add", `${address}/24`, "dev", "eth0");
        for (const link of ["lo", "eth0"]) await inside("link", "set", link, "up");
        return file;
    }
}

export class Members {
    public readonly bench = new BridgedBench();
    public readonly cluster: LocalCluster;
    public readonly scripts: Scripts;
    public readonly all: RealMember[];
    /** The folder with the mounted passwords. */
    public readonly credentials: string;

    /** `changes` are keys of the specification. */
    public constructor(
        public readonly image: ImageRecipe,
        changes: object,
    ) {
        const { bench } = this;
        this.cluster = new LocalCluster(bench, mysql, { replicas: 3, ...changes });
        this.scripts = new Scripts(this.cluster);
        this.credentials = this.scripts.mounts[PATHS.credentials]!;
        const { members } = planOf(this.cluster.spec, mysql.roles);
        const { first } = this.cluster.facts;
        const sorted = [first, ...members.filter(({ name }) => name !== first.name)];
        this.all = sorted.map((member) => new RealMember(this, member));
    }

    public get primary(): RealMember {
        return this.all[0]!;
    }

    public get replicas(): RealMember[] {
        return this.all.slice(1);
    }

    public password(account: string): string {
        return readFileSync(`${this.credentials}/${account}-password`, "utf8");
    }

    public async form(): Promise<void> {
        const { bench, cluster } = this;
        const key = `${cluster.spec.namespace}/endpointslices/${objectNames(cluster.spec).record}`;
        await bench.addBridge();
        bench.api.objects.delete(key);
        const annotations = annotationsOf({ first: this.primary.name });
        bench.api.put(key, {
            metadata: { uid: cluster.record, resourceVersion: "1", annotations },
        });
        const certificates = bench.certificates(cluster.host, ...this.all.map(({ host }) => host));
        await Promise.all(this.all.map((member) => member.create(certificates)));
        await this.update();
    }

    /** Runs the membership job, which also gives the leadership to the first member. */
    public async update(): Promise<void> {
        const [members, first] = [this.all.map(({ name }) => name), this.primary.name];
        const plan = membershipPlan({}, { members, forms: first, primary: first });
        const ending = await this.scripts.job(
            "membership",
            mysql.membership(this.scripts.facts),
            plan,
        );
        succeeded({ ...ending, output: ending.output + this.logs() });
    }

    /** Runs the job for new passwords, and mounts them. */
    public async rotate(number: number): Promise<void> {
        const { spec } = this.cluster;
        const secret = `${spec.namespace}/secrets/${objectNames(spec).credentials}`;
        const dataOf = () => this.bench.api.objects.get(secret)!["data"] as Record<string, string>;
        const lengths = Object.fromEntries(
            mysql.credentials.map(({ key, length }) => [key, length]),
        );
        for (const key of Object.keys(lengths)) dataOf()[`servers.${key}`] = dataOf()[key]!;
        const plan = { number: `${number}`, lengths, timeout: 90 };
        succeeded(await this.scripts.job("rotation", { own: {} }, plan));
        for (const key of Object.keys(lengths))
            writeFileSync(`${this.credentials}/${key}`, atob(dataOf()[key]!));
    }

    /** Waits until these members have all transactions of the primary. */
    public async catchUp(members = this.replicas): Promise<void> {
        const executed = await this.primary.value("SELECT @@gtid_executed");
        const query = `SELECT GTID_SUBSET('${executed}', @@gtid_executed)`;
        for (const member of members) {
            const hasAll = async () => (await member.value(query)) === "1";
            await until(`${member.name} to catch up`, hasAll, () => this.logs(), 300);
        }
    }

    public logs(): string {
        const endOf = (container?: Container) => container?.output().slice(-3000) ?? "";
        return this.all
            .map(({ name, server, agent }) => `\n== ${name}\n${endOf(agent)}${endOf(server)}`)
            .join("");
    }
}

export class RealMember {
    public readonly name: string;
    public readonly host: string;
    public readonly address: string;
    public server: Container | undefined;
    public agent: Container | undefined;
    public mounts: Record<string, string> = {};
    public plans;
    private network = "";

    public constructor(
        private readonly members: Members,
        planned: Parameters<typeof memberContainers>[2],
    ) {
        const { bench, cluster } = members;
        this.name = planned.name;
        this.host = cluster.memberHost.replace(/^[^.]*/, this.name);
        this.address =
            this.host === cluster.memberHost ? cluster.address : bench.address(this.host);
        this.plans = memberContainers(mysql, cluster.facts, planned);
    }

    public async create(certificates: string): Promise<void> {
        const { bench, cluster } = this.members;
        const { namespace } = cluster.spec;
        bench.api.put(`${namespace}/persistentvolumeclaims/${this.name}`, {
            metadata: { uid: this.name },
        });
        bench.api.put(`${namespace}/pods/${podOf(this.name)}`, { spec: { nodeName: "node" } });
        this.network = await bench.addNetwork(this.address);
        this.mounts = {
            [this.plans[0]!.data!]: bench.newFolder(),
            [PATHS.certificates]: certificates,
        };
        await this.start();
    }

    /** Starts a new pod on the member's disk. */
    public async start(): Promise<void> {
        const { bench, cluster, scripts, image } = this.members;
        const files = Object.entries(mysql.configuration(cluster.facts)).map(
            ([name, text]): [string, string] => [name, text.replace(/0\.0\.0\.0$/m, this.address)],
        );
        Object.assign(this.mounts, {
            "/run/mysqld": bench.newFolder(),
            [PATHS.run]: bench.newFolder(),
            [PATHS.configuration]: bench.newFolder(Object.fromEntries(files)),
        });
        this.server = await scripts.start(
            { ...this.plans[0]!, image, network: this.network },
            this.mounts,
        );
        await this.startAgent();
    }

    public async startAgent(): Promise<void> {
        const plan = this.plans[1]!;
        const env = {
            ...plan.env,
            QUORUM_POD_IP: this.address,
            LISTEN_ON: this.address.replace("198.", "127."),
        };
        this.agent = await this.members.scripts.start({ ...plan, env }, this.mounts);
    }

    public async kill(): Promise<void> {
        await Promise.all([this.server?.kill(), this.agent?.kill()]);
    }

    /** A connection to the port for clients. */
    public async logIn(
        user: string,
        password = this.members.password(user),
        port = 3306,
    ): Promise<Connection> {
        const ssl = { ca: this.members.bench.authorityText, verifyIdentity: true };
        const options = { ssl, multipleStatements: true, rowsAsArray: true };
        const connection = await createConnection({
            host: this.host,
            port,
            user,
            password,
            ...options,
        });
        connection.on("error", () => undefined);
        return connection;
    }

    /** Runs statements with all privileges, and resolves to the rows of a single query. */
    public async run(statements: string): Promise<unknown[][]> {
        const connection = await this.logIn("quorum", this.members.password("admin"), 33062);
        const [rows] = await connection.query(statements).finally(() => connection.destroy());
        return rows as unknown[][];
    }

    public async value(query: string): Promise<string> {
        return String((await this.run(query))[0]?.[0]);
    }

    /** Runs `quorum sql --admin` on this member. */
    public admin(...args: string[]) {
        const { scripts, image } = this.members;
        return scripts.run(
            { command: script("client.sh", "--admin", ...args), image },
            this.mounts,
        );
    }
}
