// The tests of `databases` and `users` that are the same for all engines: the real jobs against a real server, and each user with the usual
// driver. The tests of a file build on one another. test/pods/steps/users.ts has the Secrets, and the sessions on replicas.
import { randomUUID } from "node:crypto";
import { afterAll, beforeAll, expect, test } from "vitest";
import type { Engine } from "../../components/engines/engine.js";
import { resultContainers } from "../../components/engines/result.js";
import { objectNames } from "../../components/plan/names.js";
import { databasesOf, usersOf } from "../../components/plan/users.js";
import { isAllowed, logIn, type Login, runAs, type Statement } from "../harness/pods/logins.js";
import { type Ending, succeeded } from "../harness/servers/container.js";
import { Bench, LocalCluster } from "../harness/servers/pods.js";
import { KINE_PASSWORD, Scripts } from "../harness/servers/scripts.js";
import type { Server } from "../harness/servers/servers.js";
import { given } from "../unit/given.js";

/** The statements of one engine. */
export interface Dialect {
    readonly engine: Engine;
    readonly port: number;
    /** Starts a server with the accounts and the database that a new cluster has. */
    readonly start: (cluster: LocalCluster) => Promise<Server>;
    /** The statements that create a table with one row. */
    readonly create: (table: string) => readonly Statement[];
    readonly read: (table: string) => Statement;
    /** The statements that insert, change and delete a row. */
    readonly write: (table: string) => readonly Statement[];
    /** A change of a table that only an owner may make. It can be made again. */
    readonly alter: (table: string) => Statement;
    /** Reads statistics of the whole server. Left out if the engine lacks that right. */
    readonly monitor?: Statement;
    /** What no user may do, by its database `billing` or any other. */
    readonly forbidden: (user: string) => readonly Statement[];
    /** The administrator's statements that create the user `reports` with all rights and the password {@link BY_HAND}. */
    readonly createByHand: string;
    readonly dropByHand: (user: string) => string;
    readonly dropDatabase: (name: string) => string;
    /** The administrator's statements that keep the user `shop` from logging in, each with the one that ends this. */
    readonly locks: readonly (readonly [lock: string, unlock: string])[];
    /** The administrator's statement that takes the right to write in `billing` from the user `shop`, and the one that gives it back. */
    readonly revocation: readonly [revoke: string, grant: string];
    /** The administrator's statement that gives the application's user a password. */
    readonly changeByHand: (password: string) => string;
    /** What the user `reports` does before it is removed, to keep its login. */
    readonly resistance?: (password: string) => Statement;
    /** Whether the previous password stays valid after a rotation. */
    readonly keepsPrevious: boolean;
}

export const BY_HAND = "made-by-hand-Aa1";

const DATABASES = ["app", "billing", "our_archive"];

type Users = Readonly<
    Record<string, { access?: Readonly<Partial<Record<string, string>>>; rights?: string[] }>
>;

/** Two applications with a second owner for migrations, a user that only reads, and one for statistics. */
export const USERS = {
    billing: { access: { billing: "owner", our_archive: "owner" } },
    migrator: { access: { billing: "owner" } },
    shop: { access: { app: "owner", billing: "write" } },
    reports: { access: { app: "read", billing: "read" } },
    stat_reader: { rights: ["monitor"] },
};

interface Config {
    readonly settings?: object;
    readonly databases?: object | undefined;
    readonly users?: Users | undefined;
}

const CONFIG = { databases: { billing: {}, our_archive: {} }, users: USERS };

/** For an engine without rights on the whole server: access to a further database takes their place. */
function withoutRights({ users, databases, ...rest }: Config): Config {
    if (!users) return { databases, ...rest };
    const changed = Object.entries(users).map(
        ([name, { access, rights }]) =>
            [name, { access: { ...access, ...(rights && { spare: "read" }) } }] as const,
    );
    return { ...rest, databases: { ...databases, spare: {} }, users: Object.fromEntries(changed) };
}

/** A server, and the jobs that updates would run on it. */
export class Scene {
    public readonly bench = new Bench();
    public readonly cluster: LocalCluster;
    public readonly scripts: Scripts;
    public server!: Server;
    private config: Config = {};
    private passwords: Readonly<Partial<Record<string, string>>> = {};

    public constructor(private readonly dialect: Dialect) {
        this.cluster = new LocalCluster(this.bench, dialect.engine);
        this.scripts = new Scripts(this.cluster);
    }

    /** The job for rights, which may fail. Later updates do not keep the change. */
    public attempt(change: Config): Promise<Ending> {
        return this.job("users", { ...this.config, ...change });
    }

    /** Both jobs, which must succeed. Resolves to their output. */
    public async up(change: Config = {}): Promise<string> {
        this.config = { ...this.config, ...change };
        return succeeded(await this.attempt({})) + (await this.setPasswords(this.passwords));
    }

    /** A rotation runs only the second job. */
    public rotate(): Promise<string> {
        return this.setPasswords({});
    }

    /** The last job of an update, which may fail. */
    public async compare(change: Config = {}): Promise<string> {
        const { engine } = this.cluster;
        const [program] = resultContainers(
            engine,
            given(engine).facts(this.specOf({ ...this.config, ...change })),
            true,
        );
        const plan = { ...(JSON.parse(program!.plan!) as object), timeout: 1 };
        return (await this.scripts.run({ ...program!, plan: JSON.stringify(plan) })).output;
    }

    /** What a user's Secret would have. */
    public login(username: string): Login {
        const { cluster, bench, dialect } = this;
        const source = username === "app" ? "app" : "admin";
        return {
            ...{ type: dialect.engine.name, host: cluster.host, address: cluster.address },
            ...{ port: `${dialect.port}`, "ca.crt": bench.authorityText, username },
            password: this.passwords[username] ?? cluster.password(username),
            connection: `mongodb://${username}@${cluster.host}/?tls=true&authSource=${source}`,
        };
    }

    public run(user: string, database: string, ...statements: readonly Statement[]) {
        return runAs(this.login(user), database, ...statements);
    }

    /** Checks that each user can do what the configuration says, and nothing else. */
    public async checkAccess(): Promise<void> {
        const users: Users = { app: { access: { app: "owner" } }, ...this.config.users };
        const [found, wanted]: [string[], string[]] = [[], []];
        for (const [user, { access = {} }] of Object.entries(users)) {
            for (const database of DATABASES) {
                const level = ["read", "write", "owner"].indexOf(access[database] ?? "");
                // `early` is older than the users.
                for (const table of database === "app" ? ["early", "later"] : ["later"]) {
                    const place = `${user} in ${database}.${table}:`;
                    found.push(`${place} ${(await this.abilities(user, database, table)).join()}`);
                    wanted.push(`${place} ${[0, 1, 2].map((each) => each <= level).join()}`);
                }
            }
        }
        expect(found).toEqual(wanted);
    }

    /** Whether a user can read, write and alter a table. */
    private async abilities(user: string, database: string, table: string): Promise<boolean[]> {
        const { read, write, alter } = this.dialect;
        const opening = logIn(this.login(user), database);
        if (!(await isAllowed(opening))) return [false, false, false];
        const session = await opening;
        const run = async (statements: readonly Statement[]) => {
            for (const statement of statements) await session.run(statement);
        };
        const abilities: boolean[] = [];
        for (const statements of [[read(table)], write(table), [alter(table)]])
            abilities.push(await isAllowed(run(statements)));
        await session.close();
        return abilities;
    }

    /** As in a stack, a user keeps its password until it is removed. */
    private async setPasswords(kept: typeof this.passwords): Promise<string> {
        const { spec } = this.cluster;
        const names = Object.keys(this.config.users ?? {});
        const passwords = Object.fromEntries(
            names.map((name) => [name, kept[name] ?? `${randomUUID()}-Aa1`]),
        );
        this.passwords = passwords;
        if (names.length === 0) return "";
        this.bench.api.putSecret(spec.namespace, objectNames(spec).users, passwords);
        return succeeded(await this.job("user-passwords", this.config));
    }

    private specOf(config: Config) {
        const keys = JSON.parse(
            JSON.stringify(this.dialect.monitor ? config : withoutRights(config)),
        ) as object;
        return given(this.cluster.engine).spec({
            replicas: this.cluster.spec.replicas,
            zones: ["a"],
            ...keys,
        });
    }

    private job(name: "users" | "user-passwords", config: Config): Promise<Ending> {
        const { engine, facts } = this.cluster;
        const spec = this.specOf(config);
        const plan = { users: usersOf(spec), databases: databasesOf(spec), hasKine: false };
        return this.scripts.job(name, engine.choices.users!.job(facts), plan);
    }
}

/** Registers the tests. `more` registers those of one engine, which run while all of {@link USERS} exist. */
export function testUsers(dialect: Dialect, more: (scene: Scene) => void): Scene {
    const scene = new Scene(dialect);
    const admin = (statements: string) => scene.server.run(statements);
    const mayLogIn = (login: Login, database: string) =>
        isAllowed(runAs(login, database, dialect.read("later")));

    beforeAll(async () => {
        scene.server = await dialect.start(scene.cluster);
        await scene.run("app", "app", ...dialect.create("early"));
        await admin(dialect.createByHand);
    });
    afterAll(() => scene.bench.close());

    test("each user has exactly its access, to older and to newer tables", async () => {
        await scene.up(CONFIG);
        expect(await scene.compare()).toContain(
            "the passwords of these users are accepted: app, billing, migrator, reports, shop, stat_reader.",
        );
        await scene.run("shop", "app", ...dialect.create("later"));
        await scene.run("migrator", "billing", ...dialect.create("later"));
        await scene.run("billing", "our_archive", ...dialect.create("later"));
        await scene.checkAccess();
    });

    test("no user gains a right, and an account that was taken over has lost its password", async () => {
        for (const user of ["billing", "shop", "reports"]) {
            const session = await logIn(scene.login(user), "billing");
            for (const statement of [dialect.monitor ?? [], dialect.forbidden(user)].flat()) {
                const what = `${user}: ${JSON.stringify(statement)}`;
                expect(await isAllowed(session.run(statement)), what).toBe(false);
            }
            await session.close();
        }
        const { emptyDatabase } = dialect.engine.choices.users!;
        if (dialect.monitor) await scene.run("stat_reader", emptyDatabase, dialect.monitor);
        expect(await mayLogIn({ ...scene.login("reports"), password: BY_HAND }, "app")).toBe(false);
    });

    test("a rotation gives every user a new password, and ends the one from before the previous rotation", async () => {
        const first = scene.login("shop");
        await scene.rotate();
        const second = scene.login("shop");
        expect(await mayLogIn(first, "app")).toBe(dialect.keepsPrevious);
        await scene.rotate();
        const logins = [first, second, scene.login("shop")];
        expect(await Promise.all(logins.map((login) => mayLogIn(login, "app")))).toEqual([
            false,
            dialect.keepsPrevious,
            true,
        ]);
    });

    test("a rotation sets up again what was dropped or replaced by hand, and ends what was left of it", async () => {
        const gone = { access: { scrap: "owner" } };
        await scene.up({
            databases: { ...CONFIG.databases, scrap: {} },
            users: { ...USERS, gone },
        });
        const session = await logIn(scene.login("migrator"), "billing");
        await session.run(dialect.read("later"));
        const users = ["gone", "migrator", "reports"].map(dialect.dropByHand);
        await admin([dialect.dropDatabase("scrap"), ...users, dialect.createByHand].join(";\n"));
        await scene.rotate();
        await expect(session.run(dialect.read("later"))).rejects.toThrow();
        await session.close();
        expect(await mayLogIn({ ...scene.login("reports"), password: BY_HAND }, "app")).toBe(false);
        await scene.run("gone", "scrap", ...dialect.create("later"));
        await scene.checkAccess();
        await scene.up(CONFIG);
    });

    test.each(dialect.locks)(
        "an update and a rotation keep an administrator's %s",
        async (lock, unlock) => {
            await admin(lock);
            await scene.up();
            await scene.rotate();
            const previous = scene.login("shop");
            await scene.rotate();
            await scene.up();
            expect(await mayLogIn(scene.login("shop"), "app")).toBe(false);
            expect(await scene.compare()).toContain(
                "Locked by an administrator, and left so: shop.",
            );
            await admin(unlock);
            expect(await mayLogIn(scene.login("shop"), "app")).toBe(true);
            expect(await mayLogIn(previous, "app")).toBe(dialect.keepsPrevious);
        },
    );

    test("a right that an administrator has revoked stays so, and a change that would grant it again is refused", async () => {
        const [revoke, grant] = dialect.revocation;
        const writes = () => isAllowed(scene.run("shop", "billing", ...dialect.write("later")));
        await admin(revoke);
        expect(await scene.up()).toContain(
            "An administrator has revoked rights of these, which stays so: shop.",
        );
        const withShop = (shop: Users[string]) => ({ users: { ...USERS, shop } });
        expect(
            (await scene.attempt(withShop({ ...USERS.shop, rights: ["monitor"] }))).output,
        ).toContain(
            "REFUSED: an administrator has revoked a right of user shop (a part of app: owner, billing: write)",
        );
        expect(await writes()).toBe(false);
        await admin(grant);
        expect(await scene.up()).not.toContain("has revoked");
        // The message's other remedy.
        await admin(revoke);
        await scene.up(withShop({ access: { app: "owner", billing: "read" } }));
        await scene.checkAccess();
        await scene.up(CONFIG);
        expect(await writes()).toBe(true);
    });

    test("an update fails while the application's password is not the one in its Secret", async () => {
        await admin(dialect.changeByHand(BY_HAND));
        const output = await scene.compare();
        await admin(dialect.changeByHand(scene.cluster.password("app")));
        expect(output).toMatch(
            /REFUSED: .* cannot log in at \S+ with the password in their Secret: app /,
        );
    });

    more(scene);

    test("a user that loses a right or is removed keeps no session, and a removed database keeps its data", async () => {
        const [billing, reports] = [scene.login("billing"), scene.login("reports")];
        const reader = await logIn(reports, "billing");
        const owner = await logIn(scene.login("migrator"), "billing");
        const untouched = await logIn(scene.login("shop"), "app");
        for (const each of [reader, owner]) await each.run(dialect.read("later"));
        if (dialect.resistance) await reader.run(dialect.resistance(reports.password));

        const { shop, stat_reader } = USERS;
        const users = { shop, stat_reader, migrator: { access: { billing: "read" } } };
        await scene.up({ databases: { billing: {} }, users });
        await expect(reader.run(dialect.read("later"))).rejects.toThrow();
        await expect(owner.run(dialect.alter("later"))).rejects.toThrow();
        await untouched.run(dialect.read("later"));
        for (const each of [reader, owner, untouched]) await each.close();
        expect(await mayLogIn(reports, "app")).toBe(false);
        expect(await mayLogIn(billing, "billing")).toBe(false);
        await scene.checkAccess();

        await scene.up({ databases: CONFIG.databases, users: { billing: USERS.billing } });
        expect(await mayLogIn(billing, "billing")).toBe(false);
        const rows = await scene.run("billing", "our_archive", dialect.read("later"));
        expect(rows).toMatchObject([{ word: "first row" }]);
    });

    test.runIf(dialect.engine.kine)(
        "Kine's user is locked without the add-on, until that is added again",
        async () => {
            const mayLogIn = () =>
                isAllowed(
                    runAs({ ...scene.login("kine"), password: KINE_PASSWORD }, "kine", "SELECT 1"),
                );
            succeeded(await scene.scripts.kineJob());
            expect(await mayLogIn()).toBe(true);
            expect(await scene.up()).toMatch(/These are locked: .*kine/);
            expect(await mayLogIn()).toBe(false);
            succeeded(await scene.scripts.kineJob());
            expect(await mayLogIn()).toBe(true);
        },
    );

    test("the last user is locked too", async () => {
        const billing = scene.login("billing");
        await scene.up({ databases: undefined, users: undefined });
        expect(await mayLogIn(billing, "billing")).toBe(false);
    });

    return scene;
}
