// The verbs of PostgreSQL's job for users and databases. The job logs in as the superuser, with the members' certificate and a password.

import type { UsersJob, UsersVerbs } from "../../../../../pod/jobs/verbs";
import { HIDE_ALL_STATEMENTS, verifierOf } from "../../accounts";
import { Members, verifiedLogin } from "../../members";
import { type Network, runEach, withSession } from "../../network";
import type { UsersPart } from "../../plans";
import { literal, named, type Session } from "../../session";
import { createDatabase, grantPrivileges } from "./databases";
import { createExtensions } from "./extensions";
import { roleOf } from "./roles";
import { configureSlots } from "./slots";

/** A user's open transaction can hold a lock for ever. The job then tries again. */
const LOCK_TIMEOUT = "SET lock_timeout = '10s'";

/** The server has checked the password when it finds that all connections are in use. */
const TOO_MANY_CONNECTIONS = "53300";

const ACCOUNTS = `SELECT rolname AS name, coalesce(shobj_description(oid, 'pg_authid'), '') AS comment FROM pg_roles`;

/** The statements that end a user's memberships, its own right to connect, and the role with which its sessions begin. */
const REVOCATIONS = `SELECT format('REVOKE %s FROM %s GRANTED BY %s CASCADE', roleid::regrole, member::regrole, grantor::regrole) AS text
        FROM pg_auth_members WHERE member = $1::regrole
    UNION ALL SELECT format('REVOKE ALL ON DATABASE %I FROM %s CASCADE', datname, $1::regrole)
        FROM pg_database WHERE datdba <> $1::regrole AND $1::regrole IN (SELECT grantee FROM aclexplode(datacl))
    UNION ALL SELECT format('ALTER ROLE %s IN DATABASE %I RESET role', setrole::regrole, datname)
        FROM pg_db_role_setting JOIN pg_database d ON d.oid = setdatabase WHERE setrole = $1::regrole`;

const disconnection = (user: string): string =>
    `SELECT pg_terminate_backend(pid) FROM pg_stat_activity WHERE usename = ${literal(user)}`;

export function usersVerbs(job: UsersJob<UsersPart>, network: Network): UsersVerbs {
    const { pod } = job;
    const inSession = <T>(
        work: (session: Session) => Promise<T>,
        { member, database = "postgres" }: { member?: string | undefined; database?: string } = {},
    ) => {
        const host = member === undefined ? pod.serviceHost() : pod.hostOf(member);
        const password = pod.password("superuser-password");
        const login = verifiedLogin(pod, { host, database, user: "postgres", password });
        const identity = { cert: pod.certificate("node.crt"), key: pod.certificate("node.key") };
        return withSession(network, { ...login, identity }, (session) =>
            session.rows(LOCK_TIMEOUT).then(() => work(session)),
        );
    };
    const rows = <Row extends object>(text: string, member?: string) =>
        inSession((session) => session.rows<Row>(text), { member });
    const run = (...statements: readonly string[]) =>
        inSession((session) => runEach(session, statements));

    return {
        isWritable: async () => (await rows("SELECT 1 WHERE NOT pg_is_in_recovery()")).length > 0,
        accounts: async (member) => {
            const found = await rows<Record<"name" | "comment", string>>(ACCOUNTS, member);
            return new Map(found.map(({ name, comment }) => [name, comment]));
        },
        comment: (user, text) =>
            inSession(async (session) => {
                const found = await session.rows(`${ACCOUNTS} WHERE rolname = $1`, user);
                const creation = found.length === 0 ? `CREATE ROLE ${named(user)};` : "";
                await session.rows(
                    `${creation} COMMENT ON ROLE ${named(user)} IS ${literal(text)}`,
                );
            }),
        // A user that changes its own password in an open transaction would block the change.
        lock: (user) =>
            run(`${disconnection(user)}; ALTER ROLE ${named(user)} NOLOGIN PASSWORD NULL`),
        revoke: (user) =>
            inSession(async (session) => {
                const found = await session.rows<{ text: string }>(REVOCATIONS, named(user));
                const statements = [
                    disconnection(user),
                    `ALTER ROLE ${named(user)} NOSUPERUSER NOCREATEDB NOCREATEROLE NOREPLICATION NOBYPASSRLS INHERIT`,
                    ...found.map(({ text }) => text),
                ];
                await session.rows(statements.join(";"));
            }),
        grant: ({ name, access, rights }) =>
            run(
                ...Object.entries(access).flatMap(([database, level]) => {
                    const role = named(roleOf(pod, database, level));
                    // So new tables belong to the role, and every owner can change them.
                    const asOwner = `ALTER ROLE ${named(name)} IN DATABASE ${named(database)} SET role = ${role}`;
                    return [
                        `GRANT ${role} TO ${named(name)}`,
                        ...(level === "owner" ? [asOwner] : []),
                    ];
                }),
                ...rights.map((right) =>
                    right === "monitor"
                        ? `GRANT pg_monitor TO ${named(name)}`
                        : `ALTER ROLE ${named(name)} REPLICATION`,
                ),
            ),
        disconnect: async (user, member) => void (await rows(disconnection(user), member)),
        createDatabase: (name) => inSession((session) => createDatabase(job, session, name)),
        prepareDatabase: (database) =>
            inSession(
                async (session) => {
                    await createExtensions(job, session, database);
                    return grantPrivileges(job, session, database.name);
                },
                { database: database.name },
            ),
        finish: () => configureSlots(job, new Members(pod, network)),
        setPassword: (user, password) =>
            run(
                HIDE_ALL_STATEMENTS,
                `ALTER ROLE ${named(user)} LOGIN PASSWORD '${verifierOf(password)}' VALID UNTIL 'infinity'`,
            ),
        logIn: async (user, password) => {
            const host = pod.serviceHost();
            const login = verifiedLogin(pod, { host, database: "postgres", user, password });
            await withSession(network, login, () => Promise.resolve()).catch((error: unknown) => {
                if ((error as { code?: string }).code !== TOO_MANY_CONNECTIONS) throw error;
            });
        },
    };
}
