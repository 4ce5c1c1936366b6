// The statements that create the users and databases of the application and of Kine. An imitation of ysqlsh answers them.
import { expect, test } from "vitest";
import {
    createAccounts,
    prepareKine,
} from "../../../../components/engines/yugabytedb/pod/jobs/accounts.js";
import { keepSecret } from "../../../../components/pod/log.js";
import { failure, hostOf, Imitation, RECORD } from "./imitation.js";

const UNLOGGED = "SET log_min_error_statement = panic;";
const KINE = {
    timeout: 10,
    database: "ki_ne",
    user: "kine",
    own: { schema: "CREATE TABLE kine ()" },
};
const PASSWORD = "secret-of-the-user-kine";

/** A server without users and databases, unless `own` answers. */
function server(
    own: (statements: string, password: string) => string | Error | undefined = () => undefined,
) {
    const imitation = new Imitation(RECORD, {
        sql: (statements, password) =>
            own(statements, password) ?? (statements === "SELECT 1" ? "1\n" : "0\n"),
    });
    const { scene, sql } = imitation;
    return {
        sql,
        pod: scene.pod,
        changes: () =>
            sql.map(({ statements }) => statements).filter((text) => !text.startsWith("SELECT")),
        accounts: () => scene.ending(createAccounts(scene.job({ timeout: 10 }))),
        kine: () => scene.ending(prepareKine(scene.job(KINE), keepSecret(PASSWORD))),
    };
}

test.each([new Error("ERROR: Timed out"), ""])(
    "a query for the application's user that gets %j is repeated, and the user is created once",
    async (first) => {
        const answers = [first];
        const { accounts, changes } = server((text) =>
            text.includes("pg_roles") ? answers.pop() : undefined,
        );
        expect((await accounts()).hasSucceeded).toBe(true);
        expect(changes()).toEqual([
            `${UNLOGGED} CREATE ROLE app LOGIN PASSWORD 'secret-of-the-application'`,
            "CREATE DATABASE app OWNER app",
        ]);
    },
);

test("the superuser's first password is replaced, by a statement that the server does not log", async () => {
    let current = "yugabyte";
    const { accounts, sql } = server((text, password) => {
        if (password !== current) return failure("ysqlsh--wrong-password-pg15");
        current = /ALTER ROLE yugabyte PASSWORD '(.*)'/.exec(text)?.[1] ?? current;
        return "1";
    });
    expect(await accounts()).toEqual({
        hasSucceeded: true,
        output: "the superuser has a password of its own",
    });
    expect(sql[1]!.statements).toBe(
        `${UNLOGGED} ALTER ROLE yugabyte PASSWORD 'secret-of-the-superuser'`,
    );
});

test("client and server both show a certificate, and no argument or error has a password or a statement", async () => {
    const { accounts, kine, sql, pod } = server();
    await accounts();
    await kine();
    const folder = pod.paths.certificates;
    for (const { command } of sql) {
        expect(command).toEqual(
            expect.arrayContaining([
                ...[
                    "PGSSLMODE=verify-full",
                    `PGSSLROOTCERT=${folder}/ca.crt`,
                    `--host=${hostOf("orders")}`,
                ],
                ...[
                    `PGSSLCERT=${folder}/node.crt`,
                    `PGSSLKEY=${folder}/node.key`,
                    "--set=VERBOSITY=terse",
                ],
            ]),
        );
        expect(command.join(" ")).not.toContain("secret-of");
        const isConfined = command.includes(
            "PGOPTIONS=-c search_path=pg_catalog,pg_temp -c role=none -c local_preload_libraries=",
        );
        expect(isConfined).toBe(command.includes("--username=yugabyte"));
    }
});

test("Kine's database is created, and its own user makes the schema", async () => {
    const { kine, changes, sql } = server();
    expect((await kine()).hasSucceeded).toBe(true);
    expect(changes()).toEqual([
        `${UNLOGGED} CREATE ROLE kine LOGIN PASSWORD '${PASSWORD}'`,
        `${UNLOGGED} ALTER ROLE kine LOGIN PASSWORD '${PASSWORD}'`,
        "CREATE DATABASE ki_ne OWNER kine",
        "ALTER DATABASE ki_ne SET default_transaction_isolation = 'read committed'",
        KINE.own.schema,
    ]);
    expect([sql.at(-1)!.password, ...sql.at(-1)!.command.slice(-2)]).toEqual([
        PASSWORD,
        "--username=kine",
        "--dbname=ki_ne",
    ]);
});

test("Kine's user of an earlier stack gets the new password", async () => {
    const { kine, changes } = server(() => "1");
    await kine();
    expect(changes().filter((text) => /ROLE|CREATE DATABASE/.test(text))).toEqual([
        `${UNLOGGED} ALTER ROLE kine LOGIN PASSWORD '${PASSWORD}'`,
    ]);
});

test("Kine's job shows no password if the server refuses a statement", async () => {
    const refusal = new Error(`ERROR:  syntax error at or near "'${PASSWORD}'"`);
    expect(
        await server((text) => (text.includes("PASSWORD") ? refusal : undefined)).kine(),
    ).toEqual({
        hasSucceeded: false,
        output: `FAILED: ERROR: syntax error at or near "'[password]'"`,
    });
});

test("Kine's job fails if the server does not say whether the user exists", async () => {
    const { kine, changes } = server((text) =>
        text.includes("pg_roles") ? new Error("connection refused") : undefined,
    );
    expect((await kine()).output).toContain("REFUSED: the users are not counted");
    expect(changes()).toEqual([]);
});
