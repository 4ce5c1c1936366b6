// A cluster of one member with PostgreSQL 17, for major upgrades. The servers, pg_upgrade, the agent's part of an upgrade and the jobs are
// real. This file stands in for the rounds, and the API server is an imitation.
import {
    appendFileSync,
    chownSync,
    existsSync,
    readdirSync,
    readFileSync,
    writeFileSync,
} from "node:fs";
import pg from "pg";
import { onTestFinished } from "vitest";
import { scriptsOf } from "../../../components/engines/files.js";
import { contextOf } from "../../../components/engines/postgresql/pod/agent/context.js";
import { Upgrades } from "../../../components/engines/postgresql/pod/agent/upgrade/index.js";
import {
    isRunning,
    stop,
} from "../../../components/engines/postgresql/pod/agent/server/postmaster.js";
import { open } from "../../../components/engines/postgresql/pod/backup/recover.js";
import { majorUpgradeVerbs } from "../../../components/engines/postgresql/pod/jobs/major-upgrade.js";
import type { Network } from "../../../components/engines/postgresql/pod/network.js";
import { programsOf } from "../../../components/engines/postgresql/pod/plans.js";
import { openSession } from "../../../components/engines/postgresql/pod/session.js";
import { psql } from "../../../components/engines/postgresql/pod/sql.js";
import { postgresql } from "../../../components/engines/postgresql/postgresql.js";
import { PATHS } from "../../../components/pod/paths.js";
import type { Tools } from "../../../components/pod/pod.js";
import { Runner } from "../../../components/pod/runner.js";
import { sleep, SYSTEM_CLOCK } from "../../../components/pod/wait.js";
import { DATABASE_USER_ID } from "../../../sandbox/images/debian.js";
import { recipeFor } from "../../../sandbox/images/index.js";
import type { Bench } from "../../harness/servers/pods.js";
import { ledBy } from "../../unit/engines/postgresql/imitation.js";
import { A, Scene } from "../../unit/pod/scene.js";

/** Only the pod's own server can be reached, by its socket. */
const networkTo = (host: string): Network => ({
    open: (login) =>
        openSession(
            login.to === "socket" ? login : { ...login, to: "socket", host, user: "postgres" },
        ),
    addressesOf: () => Promise.resolve([]),
});

/** It must be made inside a test, which then runs as the database's user: the server takes the agent's login from the kernel. */
export class Upgrading {
    public readonly scene: Scene = new Scene(
        {
            members: [A],
            planned: [A],
            clusterId: "17",
            major: "17",
            wantedMajor: "18",
            durability: "preferred",
            ...ledBy(A, [A]),
        },
        { clock: SYSTEM_CLOCK, tools: () => Promise.resolve(this.tools) },
    );
    /** Runs before each command of the agent. */
    public before: (command: string) => Promise<unknown> = () => Promise.resolve();
    /** Whether the agent does a leader's work. */
    public leads = true;
    private readonly sockets = this.scene.folder("sockets");
    private readonly member = this.scene.member(A, {
        ...{ home: this.scene.folder("home"), sockets: this.sockets },
    });
    private readonly context = contextOf(this.member, networkTo(this.sockets));
    private readonly upgrades = new Upgrades(this.context);
    private runner!: Runner;
    private isStopped = false;
    private term: object | undefined;

    private readonly tools: Tools = {
        file: (name, content) => this.runner.file(name, content),
        // No replica comes, and other tests use the port.
        start: (command) =>
            this.runner.start(
                command.map((word) => word.replace(/^(--listen_addresses=)\*$/, "$1")),
            ),
        run: async (command, options) => {
            await this.before(command.join(" "));
            return this.runner.run(command, options);
        },
    };

    /** The database `app` belongs to the role `app`. */
    public static async start(bench: Bench): Promise<Upgrading> {
        const cluster = new Upgrading();
        const { root, pod, api } = cluster.scene;
        cluster.scene.mount("credentials", { "admin-password": "", "superuser-password": "" });
        cluster.scene.mount("certificates", { "ca.crt": "", "node.crt": "", "node.key": "" });
        for (const name of ["", ...readdirSync(root)])
            chownSync(`${root}/${name}`, DATABASE_USER_ID, DATABASE_USER_ID);
        const container = await bench.start({
            image: recipeFor("postgresql")!,
            command: ["bash", `${PATHS.scripts}/runner.sh`],
            mounts: {
                [root]: root,
                [PATHS.run]: bench.newFolder(),
                [PATHS.scripts]: bench.newFolder(scriptsOf(postgresql)),
            },
            env: { QUORUM_RUN: pod.paths.run, QUORUM_PROGRAMS: programsOf(18) },
        });
        const test = { hasEnded: false };
        process.seteuid!(DATABASE_USER_ID);
        onTestFinished(async () => {
            test.hasEnded = true;
            process.seteuid!(0);
            await container.kill();
        });
        cluster.runner = await Runner.open(pod.paths.run);
        const report = JSON.stringify({ disk: { free: 2 ** 40 } });
        api.put("configmaps", pod.names.reports, { data: { [A]: report } });
        writeFileSync(`${pod.paths.run}/command`, "");
        await cluster.initialise();
        void (async () => {
            while (!test.hasEnded) {
                await sleep(0.3);
                await cluster.context
                    .exclusively(() => cluster.keepRunning())
                    .catch((error: unknown) => pod.log(`start: ${String(error)}`));
                await cluster.upgrades
                    .round(cluster.leads ? cluster.term : undefined)
                    .catch((error: unknown) => pod.log(`round: ${String(error)}`));
            }
        })();
        return cluster;
    }

    /** Runs statements one by one. Resolves to the values of the last one. */
    public async ask(user: string, database: string, ...statements: readonly string[]) {
        const client = new pg.Client({ host: this.sockets, user, database });
        await client.on("error", () => undefined).connect();
        let values: unknown[] = [];
        try {
            for (const text of statements) {
                const result = await client.query({ text, rowMode: "array" });
                values = Array.isArray(result) ? [] : result.rows.flat();
            }
        } finally {
            await client.end();
        }
        return values;
    }

    /** Runs a job, and resolves to its last line. */
    public async job(verb: "upgrade" | "finish", owners: readonly string[] = []): Promise<string> {
        const job = this.scene.job({
            timeout: 600,
            major: "18",
            isAnnounced: true,
            owners,
            own: {},
        });
        await this.scene.ending(majorUpgradeVerbs(job, networkTo(this.sockets))[verb]());
        return this.scene.lines.findLast((line) => /^(done|REFUSED|FAILED):/.test(line))!;
    }

    /** Opens a copy of the stopped server's data as the origin job of 18 does. Resolves to the answer of a query in `app`. */
    public async restored(owners: readonly string[], query: string): Promise<string> {
        const { runner, scene } = this;
        const [folder, data] = [scene.folder("origin"), `${scene.root}/origin/data`];
        await runner.run([
            "bash",
            "-c",
            'rm -rf "$1"*; cp -a "$0" "$1"',
            this.context.data.path,
            data,
        ]);
        const kind = { engine: "postgresql", version: "18", database: "app", settings: {} };
        try {
            await open({ clock: SYSTEM_CLOCK, runner, kind, folder }, data, undefined, owners);
            return await psql(runner, `host=${PATHS.run} user=postgres dbname=app`, query);
        } finally {
            await runner.run([`${programsOf(18)}/pg_ctl`, "stop", `--pgdata=${data}`]);
        }
    }

    public async stop(): Promise<void> {
        this.isStopped = true;
        await this.context.exclusively(() => stop(this.context.local));
    }

    /** A file that code writes to with the server's rights, which no rollback takes back. */
    public get trace(): string {
        return `${this.scene.root}/trace`;
    }

    public get traced(): string[] {
        const text = existsSync(this.trace) ? readFileSync(this.trace, "utf8") : "";
        return [...new Set(text.split("\n").filter(Boolean))].sort();
    }

    private async initialise(): Promise<void> {
        const { path } = this.context.data;
        await this.runner.run([
            ...[`${programsOf(17)}/initdb`, `--pgdata=${path}`, "--username=postgres", "--no-sync"],
            ...["--data-checksums", "--auth=trust", "--encoding=UTF8"],
            ...["--locale-provider=builtin", "--locale=C.UTF-8"],
        ]);
        appendFileSync(`${path}/postgresql.conf`, "fsync = off\nlisten_addresses = ''\n");
        await this.serve();
        await this.ask(
            "postgres",
            "postgres",
            "CREATE ROLE app LOGIN",
            "CREATE DATABASE app OWNER app",
        );
    }

    private async keepRunning(): Promise<void> {
        const isHeld = await this.upgrades.holdsServer(await this.member.readRecord());
        if (isHeld || this.isStopped) this.term = undefined;
        else if (!(await isRunning(this.context.local))) await this.serve();
    }

    private async serve(): Promise<void> {
        const { data } = this.context;
        const options = [`--options=-k ${this.sockets}`, `--log=${this.scene.root}/server.log`];
        await this.runner.run(
            await data.command("pg_ctl", "start", `--pgdata=${data.path}`, ...options),
        );
        this.term = {};
    }
}
