// The check before a restart, the rotation of passwords, and Kine's job, against imitated servers.
import { describe, expect, test } from "vitest";
import { prepareKine } from "../../../../components/engines/mysql/pod/jobs/kine.js";
import { rotate } from "../../../../components/engines/mysql/pod/jobs/rotation.js";
import { upgradeCheckVerbs } from "../../../../components/engines/mysql/pod/jobs/upgrade-check.js";
import { Passwords } from "../../../../components/pod/jobs/passwords.js";
import { runUpgradeCheck } from "../../../../components/pod/jobs/upgrade-check.js";
import { decoded, encoded } from "../../../../components/pod/kubernetes.js";
import { keepSecret } from "../../../../components/pod/log.js";
import type { Tools } from "../../../../components/pod/pod.js";
import { CommandError } from "../../../../components/pod/runner.js";
import { A, B, C } from "../../pod/scene.js";
import { ACCOUNTS, FORMED, type Kind, KINDS, MysqlScene } from "./scene.js";
import { AWAY, serverError, STARTED } from "./servers-imitation.js";

describe("the check before a restart", () => {
    /** `validation` is the output of mysqld, or its failure. */
    function before(kind: Kind, values = {}, validation: string | Error = "") {
        const run = (command: readonly string[]) => {
            if (command.includes("--version")) return Promise.resolve("mysqld  Ver 9.7.4-2");
            return typeof validation === "string"
                ? Promise.resolve(validation)
                : Promise.reject(validation);
        };
        const tools = () => Promise.resolve({ run } as unknown as Tools);
        const scene = new MysqlScene(kind, { ...FORMED, first: B }, { tools });
        scene.settings = { ...scene.settings, values };
        const check = (...mayBeAway: string[]) => {
            const job = scene.job({ timeout: 300, mayBeAway, own: scene.own });
            return scene.ending(runUpgradeCheck(job, upgradeCheckVerbs(job, scene.servers)));
        };
        return { imitation: scene.imitation, check };
    }

    test.each(KINDS)(
        "passes if all members take part, except the first, which the update may repair (%s)",
        async (kind) => {
            const { imitation, check } = before(kind);
            imitation.set(B, AWAY);
            expect((await check()).hasSucceeded).toBe(true);
        },
    );

    test.each([
        ["group", "not online in the group: OFFLINE"],
        ["async", "replication is not applying"],
    ] as const)(
        "names a member that does not take part, and goes on if that is allowed (%s)",
        async (kind, why) => {
            const { imitation, check } = before(kind);
            imitation.set(C, STARTED);
            expect((await check()).output).toMatch(
                new RegExp(`REFUSED.*${C} \\(${why}\\).*\\["membersAway:${C}"\\]`),
            );
            expect((await check(C)).hasSucceeded).toBe(true);
        },
    );

    // The messages of MySQL 9.7.4.
    const TIME = "2026-12-20T18:12:03.825489Z 0";
    test("names the reason if the server does not start with the settings", async () => {
        const reason = "/usr/sbin/mysqld: Error while setting value 'NONSENSE' to 'sql_mode'.";
        const said = `${TIME} [ERROR] [MY-000077] [Server] ${reason}\n${TIME} [ERROR] [MY-010119] [Server] Aborting\n`;
        const { output } = await before("group", {}, new CommandError("", 1, said, "")).check();
        expect(output).toContain(
            `REFUSED: MySQL does not start with these settings: ${reason} Correct`,
        );
    });

    test("fails if the image's server does not run at all", async () => {
        const { output } = await before(
            "group",
            {},
            new CommandError("mysqld: not found", 127, "", ""),
        ).check();
        expect(output).toContain("FAILED: mysqld: not found");
    });

    test.each([
        ["Europe/Berlin", false],
        ["+02:00", true],
    ])(
        "checks that the cluster knows the time zone of its settings (%s)",
        async (zone, isKnown) => {
            const { imitation, check } = before("group", { default_time_zone: zone });
            imitation.on(
                A,
                /^SET time_zone='Europe/,
                serverError(1298, "Unknown or incorrect time zone"),
            );
            const { hasSucceeded, output } = await check();
            expect(hasSucceeded).toBe(isKnown);
            expect(output.includes("REFUSED: MySQL does not start with default_time_zone")).toBe(
                !isKnown,
            );
        },
    );
});

describe("a rotation of passwords", () => {
    const USERS = ["root", "quorum", "replication", "clone", "app"];
    const KEYS = ACCOUNTS.map((account) => `${account}-password`);

    const keyOf = (member: string, user: string) => (user === "app" ? user : `${member} ${user}`);

    /** Servers whose accounts have two passwords, the newest first. */
    class Cluster extends MysqlScene {
        /** The application's account is replicated, and each server has the others by itself. */
        public readonly accounts = new Map<string, string[]>(
            [A, B, C].flatMap((member) =>
                USERS.map(
                    (user, at) =>
                        [keyOf(member, user), [`${KEYS[at]!}-1`, `${KEYS[at]!}-0`]] as [
                            string,
                            string[],
                        ],
                ),
            ),
        );
        /** The changes of the accounts and of the Secret. The job loses all connections after `life` of them. */
        public changes: string[] = [];
        public life = Infinity;

        public constructor() {
            super("group", { ...FORMED, rotate: "2" });
            this.setSecret(
                KEYS.flatMap((key) =>
                    [key, `servers.${key}`].map((name) => [name, `${key}-1`] as const),
                ),
            );
            this.imitation.accepts = ({ user, password }, member) =>
                this.changes.length < this.life &&
                this.accounts.get(keyOf(member, user))!.includes(password);
            for (const member of [A, B, C])
                this.imitation.on(member, /^ALTER USER/, (statement) =>
                    this.alter(member, statement),
                );
            this.imitation.on(A, /GET_LOCK/, [{ isHeld: 1 }]);
            this.api.before = ({ method, kind }) => {
                if (this.changes.length >= this.life) throw new Error("the job's pod is lost");
                if (method === "PATCH" && kind === "secrets") this.changes.push("Secret");
                return undefined;
            };
        }

        public get secret() {
            return decoded(this.api.get("secrets", "orders-credentials")!);
        }

        public setSecret(values: readonly (readonly [string, string])[]): void {
            this.api.put("secrets", "orders-credentials", {
                data: encoded(Object.fromEntries(values)),
            });
        }

        /** Whether the servers accept all passwords in the Secret. */
        public get letsPodsIn(): boolean {
            return USERS.every((user, at) =>
                [A, B, C].every((member) =>
                    this.accounts.get(keyOf(member, user))!.includes(this.secret[KEYS[at]!]!),
                ),
            );
        }

        public rotate(number = "2") {
            const lengths = Object.fromEntries(KEYS.map((key) => [key, 32]));
            const job = this.job(
                { timeout: 20, number, lengths, own: {} },
                { field: "rotate", value: number },
            );
            return this.ending(
                job
                    .readRecord()
                    .then(async () => rotate(job, this.servers, await Passwords.read(job))),
            );
        }

        private alter(member: string, statement: string): [] {
            const [, replaced] = /REPLACE '([^']+)'/.exec(statement) ?? [];
            if (replaced && replaced !== this.accounts.get(keyOf(member, "quorum"))![0]) {
                throw serverError(3891, "Incorrect current password");
            }
            const each =
                /'?(\w+)'?@\S+ IDENTIFIED BY '([\w-]{32})'( REPLACE '\S+')? RETAIN CURRENT PASSWORD/g;
            for (const [, user, next] of statement.matchAll(each)) {
                const passwords = this.accounts.get(keyOf(member, user!));
                passwords?.splice(0, 2, next!, passwords[0]!);
            }
            this.changes.push(replaced ? member : "app");
            return [];
        }
    }

    test.each([1, 2, 3, 4, 5, 6, Infinity])(
        "keeps every password in use valid if the job dies after %d changes, and the next completes it",
        async (life) => {
            const cluster = Object.assign(new Cluster(), { life });
            await cluster.rotate();
            expect(cluster.changes).toHaveLength(Math.min(life, 6));
            expect(cluster.letsPodsIn).toBe(true);
            cluster.life = Infinity;
            const { hasSucceeded, output } = await cluster.rotate();
            expect(hasSucceeded).toBe(true);
            expect(cluster.changes).toEqual(["Secret", "app", A, B, C, "Secret"]);
            for (const member of [A, B, C]) {
                expect(USERS.map((user) => cluster.accounts.get(keyOf(member, user)))).toEqual(
                    KEYS.map((key) => [cluster.secret[key], `${key}-1`]),
                );
            }
            expect(new Set([...cluster.accounts.values()].flat()).size).toBe(10);
            expect(cluster.secret["rotated"]).toBe("2");
            expect(output).not.toMatch(/-Aa1|\[password\]/);
        },
    );

    test("starts from the passwords that the servers have, whatever was edited in the Secret", async () => {
        const cluster = new Cluster();
        cluster.setSecret(KEYS.map((key) => [key, "hunter2"]));
        expect((await cluster.rotate()).hasSucceeded).toBe(true);
        expect(cluster.letsPodsIn).toBe(true);
    });

    test("keeps a password with which a member still replicates", async () => {
        const cluster = new Cluster();
        cluster.imitation.on(B, /user_password/, [{ text: "replication-password-0" }]);
        expect((await cluster.rotate()).output).toContain(
            `REFUSED: ${B} does not replicate with the newest password`,
        );
        expect(cluster.changes).toEqual([]);
    });

    test("gives pods no password that a member behind does not know yet", async () => {
        const cluster = new Cluster();
        cluster.imitation.set(C, { executed: "" });
        expect((await cluster.rotate()).output).toContain(
            `REFUSED: ${C} does not take the new passwords`,
        );
        expect(cluster.secret["app-password"]).toBe("app-password-1");
        expect(cluster.letsPodsIn).toBe(true);
    });

    test("is not made by a job that is out of date", async () => {
        const cluster = new Cluster();
        expect((await cluster.rotate("1")).output).toContain("REFUSED: a newer update");
        expect(cluster.changes).toEqual([]);
    });
});

describe("Kine's job", () => {
    const PASSWORD = keepSecret("password-of-kine");
    /** `notes` has a row if this cluster has set the account's password. */
    function prepare(scene: MysqlScene, notes: object[] = []) {
        scene.imitation.on(A, /FROM quorum.users/, notes);
        scene.imitation.on(A, /password_expired/, []);
        const job = scene.job({
            timeout: 20,
            database: "ki_ne",
            user: "kine",
            own: {},
        });
        return scene.ending(prepareKine(job, scene.servers, PASSWORD));
    }

    test("creates the database, and a user that has no other one and is exempt from policies for people", async () => {
        const scene = new MysqlScene("group");
        expect((await prepare(scene)).hasSucceeded).toBe(true);
        const exempt = "PASSWORD EXPIRE NEVER PASSWORD HISTORY 0 PASSWORD REUSE INTERVAL 0 DAY";
        // The password in the data of another cluster does not stay valid.
        expect(scene.imitation.changes.map((line) => line.replace(`${A}: `, ""))).toEqual([
            "CREATE DATABASE IF NOT EXISTS `ki_ne`",
            `CREATE USER IF NOT EXISTS 'kine'@'%' IDENTIFIED BY '${PASSWORD}' REQUIRE SSL ${exempt}`,
            "GRANT ALL ON `ki\\_ne`.* TO 'kine'@'%'",
            expect.stringContaining("CREATE TABLE IF NOT EXISTS quorum.users"),
            `ALTER USER 'kine'@'%' ${exempt}`,
            `ALTER USER 'kine'@'%' IDENTIFIED WITH caching_sha2_password BY '${PASSWORD}'`,
            "ALTER USER 'kine'@'%' DISCARD OLD PASSWORD",
            "ALTER USER 'kine'@'%' REQUIRE SSL ACCOUNT UNLOCK",
            expect.stringMatching(
                /^REPLACE INTO quorum.users VALUES \('password of kine', '.+'\)$/,
            ),
        ]);
    });

    // MySQL keeps only one previous password. If the job set the same one twice, that of running instances would end.
    test.each([
        ["keeps the previous password in a rotation", false, ["RETAIN CURRENT PASSWORD"]],
        ["does not set its own password again", true, []],
    ])("%s", async (_, hasPassword, ends) => {
        const scene = new MysqlScene("group");
        scene.imitation.accepts = ({ user }) => user !== "kine" || hasPassword;
        await prepare(scene, [{ 1: 1 }]);
        expect(scene.imitation.changes.filter((line) => /ALTER.*(BY|DISCARD)/.test(line))).toEqual(
            ends.map((end) => `${A}: ALTER USER 'kine'@'%' IDENTIFIED BY '${PASSWORD}' ${end}`),
        );
    });

    test("shows no part of a password if the server refuses a statement", async () => {
        const scene = new MysqlScene("group");
        scene.imitation.on(
            A,
            /IDENTIFIED/,
            serverError(
                1064,
                `You have an error in your SQL syntax near 'BY '${PASSWORD.slice(0, 9)}' at line 1`,
            ),
        );
        expect((await prepare(scene)).output).toMatch(
            /FAILED: You have an error in your SQL syntax$/,
        );
    });
});
