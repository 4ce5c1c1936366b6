// The pods that back up, restore and migrate, without Kubernetes. The bundled program and runner.sh run in the sandbox's images, against a
// stand-in for the API server. The cluster's only member is a plain server (servers.ts): there is no Patroni, no agent and no failover.
import { randomInt, randomUUID } from "node:crypto";
import * as fs from "node:fs";
import { tmpdir } from "node:os";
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
import { PATHS } from "../../../components/pod/paths.js";
import { annotationsOf } from "../../../components/pod/record.js";
import { objectNames } from "../../../components/plan/names.js";
import { bundleOf } from "../../../components/engines/bundle.js";
import { scriptsOf, sourceOf } from "../../../components/engines/files.js";
import { clusterEnvironment } from "../../../components/engines/shared.js";
import { backup } from "../../../sandbox/images/backup.js";
import { DATABASE_USER_ID } from "../../../sandbox/images/debian.js";
import { recipeFor } from "../../../sandbox/images/index.js";
import { node } from "../../../sandbox/images/node.js";
import { ensureRoot } from "../../../sandbox/roots.js";
import { Authority } from "../../../sandbox/test/authority.js";
import { given } from "../../unit/given.js";
import { ApiServer } from "./api-server.js";
import { type Container, type ContainerPlan, type Ending, startContainer } from "./container.js";

/** What the clusters and servers of one test file share: a folder, names, a CA and the API server. */
export class Bench {
    public readonly folder = fs.mkdtempSync(join(tmpdir(), "quorum-servers-"));
    public readonly authority = new Authority(join(this.folder, "authority"));
    public readonly api = new ApiServer(this.authority.issue("api", "IP:127.0.0.1"));
    public readonly apiPort = this.api.listen();
    public readonly authorityText = fs.readFileSync(this.authority.file("ca.crt"), "utf8");
    private readonly hosts = join(this.folder, "hosts");
    private readonly containers: Container[] = [];

    public constructor() {
        fs.writeFileSync(this.hosts, "127.0.0.1 localhost\n");
    }

    /** Gives names a loopback address of their own, so that their server can have the usual port. */
    public address(...names: readonly string[]): string {
        const address = `127.${randomInt(1, 255)}.${randomInt(256)}.${randomInt(1, 255)}`;
        fs.appendFileSync(this.hosts, `${address} ${names.join(" ")}\n`);
        return address;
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
        const file = this.authority.issue(randomUUID(), ...names.map((name) => `DNS:${name}`));
        const pair = fs.readFileSync(file, "utf8");
        const certificate = pair.slice(pair.indexOf("-----BEGIN CERTIFICATE"));
        const files = { "ca.crt": this.authorityText, "node.crt": certificate, "node.key": pair };
        return this.newFolder(files);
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
        const container = await startContainer({ ...plan, hosts: this.hosts });
        this.containers.push(container);
        return container;
    }

    public async close(): Promise<void> {
        await Promise.all(this.containers.map((container) => container.kill()));
        this.api.close();
        fs.rmSync(this.folder, { recursive: true, force: true, maxRetries: 10 });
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
        this.spec = spec({ replicas: 1, zones: ["a"], ...changes });
        this.facts = facts(this.spec);
        const { name, namespace, clusterDomain } = this.spec;
        const hosts = [name, this.facts.first.name].map(
            (each) => `${each}.${namespace}.svc.${clusterDomain}`,
        );
        [this.host, this.memberHost] = hosts as [string, string];
        this.address = bench.address(...hosts);
        this.disk = bench.newFolder();
        this.certificates = bench.certificates(...hosts);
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
        const holding = (name: string, source: string) =>
            bench.newFolder({ [`${name}.js`]: bundleOf(source).text });
        return {
            [PATHS.program]: holding(program, sourceOf(engine, program)),
            ...(engine.driver && { [PATHS.driver]: holding(engine.driver, engine.driver) }),
        };
    }

    /** Starts a pod of the backup program. Its work folder is the member's disk for the role `origin`, and a new one otherwise. */
    public async startPod(role: Role, task: Omit<Task, "cluster">): Promise<Container> {
        const { bench, engine, spec } = this;
        const plans = archiveContainers(this, role);
        const [scratch, rclone] = [bench.newFolder(), await this.rcloneFolder()];
        const shared = {
            [FOLDERS.run]: bench.newFolder(),
            [FOLDERS.work]: role === "origin" ? this.disk : scratch,
        };
        const tools = await bench.start({
            image: recipeFor(engine.name)!,
            command: plans.tools.command,
            mounts: {
                ...shared,
                ...this.filesOf(plans.tools),
                ...(plans.tools.certificates && { [PATHS.certificates]: this.certificates }),
            },
            env: { ...plans.tools.env },
        });
        const { name, namespace, clusterDomain, version, database, settings = {} } = spec;
        const stored = engine.choices.settings?.stored ?? {};
        const own = Object.fromEntries(Object.entries(settings).filter(([key]) => key in stored));
        const cluster = { name, namespace, clusterDomain, version, database, settings: own };
        const api = await bench.apiAccess();
        const program = await bench.start({
            image: node,
            command: plans.own.command,
            mounts: {
                ...shared,
                ...this.filesOf(plans.own),
                ...this.programMounts("backup"),
                ...api.mounts,
                [FOLDERS.rclone]: rclone,
            },
            env: {
                ...api.env,
                ...clusterEnvironment(this.facts),
                HOME: FOLDERS.rclone,
                QUORUM_TASK: JSON.stringify({
                    cluster: { ...cluster, engine: engine.name },
                    ...task,
                }),
                QUORUM_ARCHIVE: this.record,
            },
        });
        const ended = program.ended.finally(async () => {
            await tools.kill();
            // Each has some 100 MB, and one file of tests starts hundreds of pods.
            for (const folder of [scratch, rclone])
                fs.rmSync(folder, { recursive: true, force: true, maxRetries: 10 });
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
        return (await this.startPod(role, task)).ended;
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

    private async rcloneFolder(): Promise<string> {
        const folder = this.bench.newFolder();
        fs.copyFileSync(`${await ensureRoot(backup)}/usr/bin/rclone`, `${folder}/rclone`);
        return folder;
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
