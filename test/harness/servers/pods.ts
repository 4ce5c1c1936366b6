// The pods that back up, restore and migrate, without Kubernetes. The bundled program and runner.sh run in the sandbox's images, against a
// stand-in for the API server. The cluster's only member is a plain server (servers.ts): there is no agent and no failover.
import { randomInt, randomUUID } from "node:crypto";
import dns from "node:dns";
import * as fs from "node:fs";
import { join } from "node:path";
import { archiveContainers } from "../../../components/addons/archive-pod.js";
import type {
    ContainerPlan as PodContainer,
    Engine,
    ProgramName,
} from "../../../components/engines/engine.js";
import { describe, type Progress } from "../../../components/pod/backup/migration/progress.js";
import {
    FOLDERS,
    type Role,
    type Task,
    type ServerOrigin,
} from "../../../components/pod/backup/task.js";
import { now } from "../../../components/pod/backup/time.js";
import { PLAN_FILE } from "../../../components/pod/plans.js";
import { PATHS } from "../../../components/pod/paths.js";
import { annotationsOf } from "../../../components/pod/record.js";
import { objectNames } from "../../../components/plan/names.js";
import { bundleOf } from "../../../components/engines/bundle.js";
import { scriptsOf, sourceOf } from "../../../components/engines/files.js";
import { clusterEnvironment } from "../../../components/engines/shared.js";
import { backup } from "../../../sandbox/images/backup.js";
import { DATABASE_USER_ID } from "../../../sandbox/images/debian.js";
import { recipeFor, recipeOfImage } from "../../../sandbox/images/index.js";
import { node } from "../../../sandbox/images/node.js";
import { withLock } from "../../../sandbox/lock.js";
import { cacheDirectory } from "../../../sandbox/places.js";
import { Authority } from "../../../sandbox/test/authority.js";
import { given } from "../../unit/given.js";
import { ApiServer } from "./api-server.js";
import {
    type Container,
    type ContainerPlan,
    type Ending,
    rootOf,
    startContainer,
} from "./container.js";
import { remove, scratchFolder } from "./scratch.js";

/**
 * Node.js loads this before each of Quorum's programs. All pods share this machine's network, so a program listens only on its cluster's
 * address. The signal is that of {@link hurry}.
 */
const PRELOAD = `const { prototype } = require("node:net").Server;
const { listen } = prototype;
prototype.listen = function (port) { return listen.call(this, port, process.env.LISTEN_ON ?? process.env.QUORUM_POD_IP); };
const now = performance.now.bind(performance);
let skipped = 0;
performance.now = () => now() + skipped;
process.on("SIGUSR2", () => (skipped += 10_000));`;

/** Ends a program's pause between two rounds: its waits count ten seconds more. The time of day stays. */
export function hurry(program: Container): void {
    try {
        program.signal("SIGUSR2");
    } catch {
        // It has ended.
    }
}

/** The server that copies MongoDB's data has a fixed port on 127.0.0.1, so the machine runs one at a time. */
export const withMongodbCopy = <T>(work: () => Promise<T>): Promise<T> =>
    withLock(cacheDirectory("mongodb-copy.lock"), work);

/** The names of the benches, which this process finds as their containers do. */
const addresses = new Map<string, string>();
const lookup = dns.lookup as (...all: unknown[]) => void;
Object.assign(dns, {
    lookup: (host: string, ...rest: unknown[]) => lookup(addresses.get(host) ?? host, ...rest),
});

/** What the clusters and servers of one test file share: a folder, names, a CA and the API server. */
export class Bench {
    public readonly folder: string;
    public readonly authority: Authority;
    public readonly authorityText: string;
    public readonly api: ApiServer;
    public readonly apiPort: Promise<number>;
    /** What {@link close} ends. */
    public readonly endings: (() => unknown)[] = [];
    private readonly hosts: string;
    private readonly bundles = new Map<string, string>();

    /** `place` is the parent of its folder. Default: one in memory. */
    public constructor(place?: string) {
        this.folder = scratchFolder(place);
        this.authority = new Authority(join(this.folder, "authority"));
        this.authorityText = fs.readFileSync(this.authority.file("ca.crt"), "utf8");
        this.api = new ApiServer(this.authority.issue("api", "IP:127.0.0.1"));
        this.apiPort = this.api.listen();
        this.hosts = join(this.folder, "hosts");
        fs.writeFileSync(this.hosts, "127.0.0.1 localhost\n");
    }

    /** Gives names a loopback address of their own, so that their server can have the usual port. */
    public address(...names: readonly string[]): string {
        const address = this.newAddress();
        fs.appendFileSync(this.hosts, `${address} ${names.join(" ")}\n`);
        for (const name of names) addresses.set(name, address);
        return address;
    }

    public newAddress(): string {
        return `127.${randomInt(1, 255)}.${randomInt(256)}.${randomInt(1, 255)}`;
    }

    /** A new folder that the containers' user owns. */
    public newFolder(files: Readonly<Record<string, string>> = {}): string {
        const folder = fs.mkdtempSync(join(this.folder, "volume-"));
        fs.chownSync(folder, DATABASE_USER_ID, DATABASE_USER_ID);
        for (const [name, content] of Object.entries(files)) {
            fs.writeFileSync(join(folder, name), content, { mode: 0o600 });
            fs.chownSync(join(folder, name), DATABASE_USER_ID, DATABASE_USER_ID);
        }
        return folder;
    }

    /** A folder with ca.crt, node.crt and node.key for these names. */
    public certificates(...names: readonly string[]): string {
        return this.certificatesFor({}, ...names);
    }

    /** The same with the common name that an engine asks for, and with the certificate of its user. */
    public certificatesFor(
        { commonName = "orders", user }: Pick<Engine["certificates"], "commonName" | "user">,
        ...names: readonly string[]
    ): string {
        const filesOf = (stem: string, subject: string) => {
            const hosts = names.map((name) => `DNS:${name}`);
            const pair = fs.readFileSync(
                this.authority.issueTo(subject, randomUUID(), ...hosts),
                "utf8",
            );
            const certificate = pair.slice(pair.indexOf("-----BEGIN CERTIFICATE"));
            return { [`${stem}.crt`]: certificate, [`${stem}.key`]: pair };
        };
        return this.newFolder({
            "ca.crt": this.authorityText,
            ...filesOf("node", commonName),
            ...(user && filesOf(`client.${user}`, user)),
        });
    }

    /** The folder with the bundle of a program or a driver. */
    public bundle(name: string, source: string): string {
        if (!this.bundles.has(source)) {
            const files = { [`${name}.js`]: bundleOf(source).text, "preload.js": PRELOAD };
            this.bundles.set(source, this.newFolder(files));
        }
        return this.bundles.get(source)!;
    }

    /** What a container needs to reach the API server. */
    public async apiAccess() {
        const files = { token: "token-of-the-pod", "ca.crt": this.authorityText };
        return {
            mounts: { [PATHS.api]: this.newFolder(files) },
            env: {
                KUBERNETES_SERVICE_HOST: "127.0.0.1",
                KUBERNETES_SERVICE_PORT: `${await this.apiPort}`,
            },
        };
    }

    public async start(plan: Omit<ContainerPlan, "hosts">): Promise<Container> {
        const preload = PATHS.program in plan.mounts && {
            NODE_OPTIONS: `--require=${PATHS.program}/preload.js`,
        };
        const env = { ...preload, ...plan.env };
        const container = await startContainer({ ...plan, env, hosts: this.hosts });
        this.endings.push(container.kill);
        return container;
    }

    public async close(): Promise<void> {
        await Promise.all(this.endings.map((end) => end()));
        this.api.close();
        remove(this.folder);
    }
}

/** A database cluster of one member, as the backup program sees it. */
export class LocalCluster {
    public readonly spec;
    /** The host of the Service for writes, and its address. */
    public readonly host: string;
    public readonly address: string;
    public readonly memberHost: string;
    /** The member's disk. The origin job fills it. */
    public readonly disk: string;
    public readonly certificates: string;
    /** The UID of the cluster record. */
    public readonly record = randomUUID();
    /** The scripts and the configuration, by the paths at which pods have them. */
    public readonly files: Readonly<Record<string, string>>;
    public readonly facts;

    /** `changes` are keys of the specification. */
    public constructor(
        public readonly bench: Bench,
        public readonly engine: Engine,
        changes: object = {},
    ) {
        const { spec, facts } = given(engine);
        this.spec = spec({ replicas: engine.minimumReplicas, zones: ["a"], ...changes });
        this.facts = facts(this.spec);
        const { name, namespace, clusterDomain } = this.spec;
        const hosts = [name, this.facts.first.name].map(
            (each) => `${each}.${namespace}.svc.${clusterDomain}`,
        );
        [this.host, this.memberHost] = hosts as [string, string];
        this.address = bench.address(...hosts);
        this.disk = bench.newFolder();
        this.certificates = bench.certificatesFor(engine.certificates, ...hosts);
        this.files = {
            [PATHS.scripts]: bench.newFolder(scriptsOf(engine)),
            [PATHS.configuration]: bench.newFolder(engine.configuration(this.facts)),
        };
        this.createObjects();
    }

    /** The password of an account: `admin`, `app`. */
    public password(account: string): string {
        const text = `${account}-of-${this.spec.name}-Aa1`;
        // MongoDB's keyfile is in Base64.
        return account === "keyfile" ? text.replaceAll("-", "") : text;
    }

    /** The folders with a bundled program and with the engine's driver, by the paths at which pods have them. */
    public programMounts(program: ProgramName): Record<string, string> {
        const { bench, engine } = this;
        return {
            [PATHS.program]: bench.bundle(program, sourceOf(engine, program)),
            ...(engine.driver && { [PATHS.driver]: bench.bundle(engine.driver, engine.driver) }),
        };
    }

    /** The database's image: the sandbox's default, unless the specification names another one of the sandbox. */
    public get image() {
        return recipeOfImage(this.spec.image) ?? recipeFor(this.engine.name)!;
    }

    /** Starts a pod of the backup program. Its work folder is the member's disk for the role `origin`, and a new one otherwise. */
    public async startPod(role: Role, task: Omit<Task, "cluster">): Promise<Container> {
        const { bench } = this;
        const plans = archiveContainers(this, role, task);
        const [scratch, rclone] = [bench.newFolder(), bench.newFolder()];
        fs.symlinkSync("/quorum/backup-image/rclone", `${rclone}/rclone`);
        const shared = {
            [FOLDERS.run]: bench.newFolder(),
            [FOLDERS.work]: role === "origin" ? this.disk : scratch,
        };
        const tools = await bench.start({
            image: this.image,
            command: plans.tools.command,
            mounts: {
                ...shared,
                ...this.filesOf(plans.tools),
                ...(plans.tools.certificates && { [PATHS.certificates]: this.certificates }),
            },
            env: { ...plans.tools.env },
        });
        const api = await bench.apiAccess();
        const program = await bench.start({
            image: node,
            command: plans.own.command,
            mounts: {
                ...shared,
                ...this.filesOf(plans.own),
                ...this.programMounts("backup"),
                ...api.mounts,
                [PATHS.plan]: bench.newFolder({ [PLAN_FILE]: plans.own.plan! }),
                [FOLDERS.rclone]: rclone,
                "/quorum/backup-image": `${await rootOf(backup)}/usr/bin`,
            },
            env: {
                ...api.env,
                ...clusterEnvironment(this.facts),
                HOME: FOLDERS.rclone,
                QUORUM_ARCHIVE: this.record,
                QUORUM_POD_IP: this.address,
            },
        });
        const ended = program.ended.finally(async () => {
            await tools.kill();
            remove(scratch);
        });
        return { ...program, ended, kill: () => program.kill().then(() => ended) };
    }

    /** The progress of a migration, as `quorum status` words it. */
    public migration(origin: ServerOrigin): string {
        const { name, namespace } = this.spec;
        const found = this.bench.api.objects.get(`${namespace}/configmaps/${name}-follower`);
        const { follower } = found!["data"] as { follower?: string };
        const progress = follower === undefined ? undefined : (JSON.parse(follower) as Progress);
        return describe({ cluster: this.spec, origin }, progress, now());
    }

    /** Runs a pod of the program to its end. */
    public async runPod(role: Role, task: Omit<Task, "cluster">): Promise<Ending> {
        const run = async () => (await this.startPod(role, task)).ended;
        const copies = role === "base" || task.origin?.from === "cluster";
        return this.engine.name === "mongodb" && copies ? withMongodbCopy(run) : run();
    }

    /** Those of {@link files} that a container has in a real pod. */
    private filesOf({ image, configuration }: PodContainer): Record<string, string> {
        const lacking: string[] = [
            ...(image ? [PATHS.scripts] : []),
            ...(configuration ? [] : [PATHS.configuration]),
        ];
        return Object.fromEntries(
            Object.entries(this.files).filter(([path]) => !lacking.includes(path)),
        );
    }

    private createObjects(): void {
        const { api, authorityText } = this.bench;
        const { name, namespace } = this.spec;
        const names = objectNames(this.spec);
        const passwords = this.engine.credentials.map(({ key }): [string, string] => [
            key,
            this.password(key.replace("-password", "")),
        ]);
        api.putSecret(namespace, names.credentials, Object.fromEntries(passwords));
        const configMaps = {
            [names.certificates]: { "ca.crt": authorityText },
            [names.reports]: {},
            [names.reached]: { "specification.json": JSON.stringify(this.spec) },
            [`${name}-backup`]: {},
            [`${name}-follower`]: {},
        };
        for (const [each, data] of Object.entries(configMaps)) {
            api.put(`${namespace}/configmaps/${each}`, { data });
        }
        api.put(`${namespace}/deployments/${name}-backup-extra-base/scale`, {});
        api.put(`${namespace}/endpointslices/${names.record}`, {
            metadata: { annotations: annotationsOf({ members: [this.facts.first.name] }) },
        });
    }
}
