// The tests of `databases` and `users` on real pods, which are the same for all engines. Every user tries every access in every database.
import { afterAll, beforeAll, expect, test } from "vitest";
import { ensureSandbox, kubectl } from "../../../sandbox/index.js";
import { Database, WITH_BACKUP } from "../../harness/pods/backup.js";
import { ADMIN_CLIENT, apply, eventually, Namespace } from "../../harness/pods/kubernetes.js";
import {
    isAllowed,
    logIn,
    type Login,
    loginIn,
    runAs,
    type Statement,
} from "../../harness/pods/logins.js";
import { type Config, succeeded } from "../../harness/pods/stack.js";
import type { Subject } from "../../harness/pods/subject.js";

/** The statements of one engine. */
export interface Dialect {
    /** The statements that create a table with one row. */
    readonly create: (table: string) => readonly Statement[];
    readonly read: (table: string) => Statement;
    /** The statements that insert, change and delete a row. */
    readonly write: (table: string) => readonly Statement[];
    /** A change of a table that only an owner may make. It can be made again. */
    readonly alter: (table: string) => Statement;
    /** Reads statistics of the whole server. */
    readonly monitor: Statement;
    /** What no user may do, by its database `billing` or any other. */
    readonly forbidden: (user: string) => readonly Statement[];
    /** The administrator's arguments that create the user `reports` with all rights and the password {@link BY_HAND}. */
    readonly createByHand: readonly string[];
    /** The administrator's arguments that drop a user. */
    readonly dropByHand: (user: string) => readonly string[];
    /** The administrator's arguments that drop a database. */
    readonly dropDatabase: (name: string) => readonly string[];
    /** A line of shell that reads the table `later` by the vendor's client, with nothing but the Secret that is mounted at $1. */
    readonly client: string;
    /** What the user `reports` does before it is removed, to keep its login. */
    readonly resistance?: (password: string) => Statement;
    /** Whether the previous password stays valid after a rotation. */
    readonly keepsPrevious: boolean;
    /** Configuration of the first update. */
    readonly config?: Config;
}

export const BY_HAND = "made-by-hand-Aa1";

const DATABASES = ["app", "billing", "our_archive"];
type Access = Readonly<Partial<Record<string, string>>>;

/** Two applications with a second owner for migrations, a user that only reads, and one for statistics. */
export const USERS = {
    billing: { access: { billing: "owner", our_archive: "owner" }, namespaces: ["of-billing"] },
    migrator: { access: { billing: "owner" } },
    shop: { access: { app: "owner", billing: "write" }, namespaces: ["of-shop"] },
    reports: { access: { app: "read", billing: "read" }, namespaces: ["of-reports", "of-shop"] },
    stat_reader: { rights: ["monitor"] },
};
type Users = Readonly<
    Record<string, { access?: Access; rights?: string[]; namespaces?: string[] }>
>;

const NAMESPACES = ["of-billing", "of-shop", "of-reports", "of-strangers"];

/** The cluster of the tests, and the logins of its users. */
export class Scene {
    public database!: Database;

    public constructor(public readonly dialect: Dialect) {}

    /** A user's login, from the first namespace that gets its Secret. */
    public login(user: string, { name, namespace, config } = this.database): Promise<Login> {
        if (user === "app") return loginIn(namespace, `${name}-binding`);
        const [receiver] = (config["users"] as Users)[user]!.namespaces ?? [name];
        return loginIn(new Namespace(receiver!), `${name}-user-${user.replaceAll("_", "-")}`);
    }

    public async run(user: string, database: string, ...statements: readonly Statement[]) {
        return runAs(await this.login(user), database, ...statements);
    }

    public async admin(...args: readonly string[]): Promise<string> {
        const { subject, namespace } = this.database;
        const leader = await subject.leader!(namespace);
        return namespace.inside(leader, subject.container, ...ADMIN_CLIENT, ...args);
    }

    /** Checks that each user can do what the configuration says, and nothing else. */
    public async checkAccess(cluster = this.database): Promise<void> {
        const { dialect } = this;
        const users = { app: { access: { app: "owner" } }, ...(cluster.config["users"] as Users) };
        const [found, wanted]: string[][] = [[], []];
        for (const [user, { access = {} }] of Object.entries<Users[string]>(users)) {
            const login = await this.login(user, cluster);
            for (const database of DATABASES) {
                const level = ["read", "write", "owner"].indexOf(access[database] ?? "");
                const can = (...statements: readonly Statement[]) =>
                    isAllowed(runAs(login, database, ...statements));
                // `early` is older than the users.
                for (const table of database === "app" ? ["early", "later"] : ["later"]) {
                    const place = `${user} in ${database}.${table}:`;
                    const abilities = [
                        await can(dialect.read(table)),
                        await can(...dialect.write(table)),
                        await can(dialect.alter(table)),
                    ];
                    found!.push(`${place} ${abilities.join()}`);
                    wanted!.push(`${place} ${[0, 1, 2].map((each) => each <= level).join()}`);
                }
            }
        }
        expect(found).toEqual(wanted);
    }
}

/** Registers the tests. `more` registers those of one engine, which run while all of {@link USERS} exist. */
export function testUsers(subject: Subject, dialect: Dialect, more?: (scene: Scene) => void): void {
    const scene = new Scene(dialect);
    const name = `${subject.cluster}-users`;
    const opened: Database[] = [];
    const open = async (cluster: string) => {
        opened.push(await Database.open(subject, cluster));
        return opened.at(-1)!;
    };
    const up = async (change: Config) => {
        const result = await scene.database.up(change);
        succeeded(result);
        return result.output;
    };
    const pods = async () =>
        [...(await scene.database.namespace.members()).values()].map(
            ({ metadata }) => metadata.uid,
        );
    const removeNamespaces = () =>
        kubectl(["delete", "namespaces", ...NAMESPACES, "--ignore-not-found"]);
    const mayLogIn = (login: Login, database: string) =>
        isAllowed(runAs(login, database, dialect.read("later")));

    /** Starts a pod that has a user's Secret, and resolves to a function that runs the vendor's client in it. */
    async function application(namespace: string, user: string) {
        const path = `/bindings/${name}`;
        const container = { name: "client", image: subject.image, command: ["sleep", "3600"] };
        await apply({
            ...{ apiVersion: "v1", kind: "Pod", metadata: { name: "application", namespace } },
            spec: {
                terminationGracePeriodSeconds: 0,
                containers: [
                    { ...container, volumeMounts: [{ name: "binding", mountPath: path }] },
                ],
                volumes: [{ name: "binding", secret: { secretName: `${name}-user-${user}` } }],
            },
        });
        const place = new Namespace(namespace);
        await place.kubectl("wait", "--for=condition=Ready", "pod/application", "--timeout=120s");
        return () =>
            place.kubectl(
                "exec",
                "application",
                "--",
                "bash",
                "-ec",
                dialect.client,
                "client",
                path,
            );
    }

    beforeAll(async () => {
        await ensureSandbox([subject.engine, "backup", "pooler"]);
        await removeNamespaces();
        scene.database = await open(name);
        await up({ ...WITH_BACKUP, ...dialect.config });
        await scene.run("app", "app", ...dialect.create("early"));
        await scene.admin(...dialect.createByHand);
    });

    afterAll(async () => {
        for (const database of opened) await database.lose();
        await removeNamespaces();
    });

    const CONFIG = { databases: { billing: {}, our_archive: {} }, users: USERS };

    test("namespaces that do not exist are refused, and nothing is changed", async () => {
        const { stack, config, namespace } = scene.database;
        const { exitCode, output } = await stack.up({ ...config, ...CONFIG });
        expect(exitCode).not.toBe(0);
        expect(output).toContain(
            'quorum:users.billing.namespaces = "of-billing": does not exist. Create it (kubectl create namespace of-billing)',
        );
        expect(await namespace.names("secrets")).not.toContain(`${name}-users`);
        for (const each of NAMESPACES) await kubectl(["create", "namespace", each]);
    });

    test("users and databases are added without a restart, and each user has exactly its access", async () => {
        const before = await pods();
        const output = await up(CONFIG);
        expect(output).toContain("user shop is created: owner in app, write in billing.");
        expect(output).toContain(
            "done: these users have logged in: billing, migrator, reports, shop, stat_reader.",
        );
        expect(await pods()).toEqual(before);
        await scene.run("shop", "app", ...dialect.create("later"));
        await scene.run("migrator", "billing", ...dialect.create("later"));
        await scene.run("billing", "our_archive", ...dialect.create("later"));
        await scene.checkAccess();
        const { users } = (await scene.database.stack.outputs()) as {
            users: Record<string, Login>;
        };
        expect(users["shop"]!.connection).toBe((await scene.login("shop")).connection);
    });

    test("no user gains a right, and an account that was taken over has lost its password", async () => {
        for (const user of ["billing", "shop", "reports"]) {
            for (const statement of [dialect.monitor, ...dialect.forbidden(user)]) {
                const what = `${user}: ${JSON.stringify(statement)}`;
                expect(await isAllowed(scene.run(user, "billing", statement)), what).toBe(false);
            }
        }
        const monitor = await scene.login("stat_reader");
        await runAs(monitor, new URL(monitor.connection).pathname.slice(1), dialect.monitor);
        const reports = await scene.login("reports");
        expect(await mayLogIn({ ...reports, password: BY_HAND }, "app")).toBe(false);
    });

    test("pods of three namespaces connect by their Secrets, and `access.namespaces` keeps a fourth out", async () => {
        const { namespace } = scene.database;
        const secret = await namespace.get<object>("secret", `${name}-user-reports`);
        const metadata = { name: `${name}-user-reports`, namespace: "of-strangers" };
        await apply({ ...secret, metadata });
        const [stranger, ...applications] = await Promise.all([
            application("of-strangers", "reports"),
            ...["billing", "shop", "reports"].map((user) => application(`of-${user}`, user)),
        ]);
        expect(await stranger()).toContain("first row");
        expect(await up({ access: { namespaces: [] } })).toContain(
            `only pods of namespace ${[name, "of-billing", "of-reports", "of-shop"].sort().join(", ")} may connect`,
        );
        await expect(stranger()).rejects.toThrow();
        for (const read of applications) expect(await read()).toContain("first row");
        // The tests' own clients are in no namespace, so the next tests need this too.
        await up({ access: {} });
        expect(await stranger()).toContain("first row");
    });

    test("a rotation gives every user a new password and the same access, also one that was dropped by hand", async () => {
        await scene.admin(...dialect.dropByHand("reports"));
        const before = await Promise.all(["app", "shop"].map((user) => scene.login(user)));
        await up({ credentials: { rotate: 1 } });
        for (const login of before) {
            expect((await scene.login(login.username)).password).not.toBe(login.password);
            expect(await mayLogIn(login, "app")).toBe(dialect.keepsPrevious);
        }
        await scene.checkAccess();
    });

    test("a rotation ends what was left of an owner that was dropped, also with its database, and of an account that replaced a user", async () => {
        const gone = { access: { scrap: "owner" } };
        await up({ databases: { ...CONFIG.databases, scrap: {} }, users: { ...USERS, gone } });
        const session = await logIn(await scene.login("migrator"), "billing");
        await session.run(dialect.read("later"));
        await scene.admin(...dialect.dropDatabase("scrap"));
        for (const user of ["gone", "migrator", "reports"])
            await scene.admin(...dialect.dropByHand(user));
        await scene.admin(...dialect.createByHand);
        await up({ credentials: { rotate: 2 } });
        await expect(session.run(dialect.read("later"))).rejects.toThrow();
        await session.close();
        const reports = await scene.login("reports");
        expect(await mayLogIn({ ...reports, password: BY_HAND }, "app")).toBe(false);
        await scene.run("gone", "scrap", ...dialect.create("later"));
        await scene.checkAccess();
        await up(CONFIG);
    });

    more?.(scene);

    test("the access is the same after a failover", async () => {
        const { namespace } = scene.database;
        const leader = await subject.leader!(namespace);
        await namespace.takeAway([leader]);
        await eventually("another primary", 120, async () => {
            await scene.run("shop", "app", ...dialect.write("later"));
            return (await subject.leader!(namespace)) !== leader;
        });
        await scene.checkAccess();
        await namespace.bringBack([leader]);
        await namespace.ready(3);
        await eventually("a primary", 120, () =>
            scene.run("shop", "app", ...dialect.write("later")).then(Boolean),
        );
    });

    test("a restored cluster has the same access with passwords of its own, and locks a user that it does not name", async () => {
        const original = scene.database;
        await original.archived();
        const restored = await open(`${subject.cluster}-copy`);
        const { billing, shop, reports } = USERS;
        const { addons } = (await original.stack.outputs()) as {
            addons: { backup: { archive: string } };
        };
        const { databases, settings } = original.config;
        const result = await restored.up({
            ...{ replicas: 1, storage: {} },
            ...{ databases, settings, users: { billing, shop, reports } },
            origin: { archive: addons.backup.archive, store: WITH_BACKUP.backup.store },
        });
        succeeded(result);
        expect(result.output).toMatch(/These are locked: .*migrator, stat_reader/);
        await scene.checkAccess(restored);
        const own = await scene.login("billing", restored);
        for (const username of ["billing", "migrator"]) {
            const { password } = await scene.login(username);
            const connection = own.connection.replace("//billing:", `//${username}:`);
            expect(await mayLogIn({ ...own, username, password, connection }, "billing")).toBe(
                false,
            );
        }
        await opened.pop()!.lose();
    });

    test("a user that loses a right or is removed keeps no session on any member, and a removed database keeps its data", async () => {
        const { namespace } = scene.database;
        const [billing, reports] = [await scene.login("billing"), await scene.login("reports")];
        const hosts = [...(await namespace.members()).keys()].map(
            (member) => `${member}.${name}.svc.cluster.local`,
        );
        const readers = await Promise.all(hosts.map((host) => logIn(reports, "billing", host)));
        const owner = await logIn(await scene.login("migrator"), "billing");
        const untouched = await logIn(await scene.login("shop"), "app");
        for (const each of [...readers, owner]) await each.run(dialect.read("later"));

        if (dialect.resistance)
            await runAs(reports, "billing", dialect.resistance(reports.password));
        const { shop, stat_reader } = USERS;
        const output = await up({
            databases: { billing: {} },
            users: { shop, stat_reader, migrator: { access: { billing: "read" } } },
        });
        expect(output).toContain("user reports is locked: ITS SESSIONS ARE ENDED");
        expect(output).toContain("database our_archive is not dropped");
        for (const each of readers) await expect(each.run(dialect.read("later"))).rejects.toThrow();
        await expect(owner.run(dialect.alter("later"))).rejects.toThrow();
        await untouched.run(dialect.read("later"));
        for (const each of [...readers, owner, untouched]) await each.close();
        expect([await mayLogIn(reports, "app"), await mayLogIn(billing, "billing")]).toEqual([
            false,
            false,
        ]);
        const own = `app.kubernetes.io/instance=${name}`;
        expect(await new Namespace("of-shop").names("secrets", own)).toEqual([`${name}-user-shop`]);
        await scene.checkAccess();

        await up({ databases: CONFIG.databases, users: { billing: USERS.billing } });
        expect(await mayLogIn(billing, "billing")).toBe(false);
        const rows = await scene.run("billing", "our_archive", dialect.read("later"));
        expect(rows).toMatchObject([{ word: "first row" }]);
    });

    test("the last user is locked too", async () => {
        const billing = await scene.login("billing");
        await up({ databases: undefined, users: undefined, logicalDecoding: undefined });
        expect(await mayLogIn(billing, "billing")).toBe(false);
        const { stack, config } = scene.database;
        succeeded(await stack.preview(config, "--expect-no-changes"));
    });
}
