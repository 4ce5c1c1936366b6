// The verbs of PostgreSQL's jobs for users and databases. They log in as the superuser, with the members' certificate and a password.

import { endAll } from "../../../../../pod/jobs/ending";
import type { UsersJob, UsersVerbs } from "../../../../../pod/jobs/verbs";
import { onCode } from "../../../../../pod/log";
import { sleep } from "../../../../../pod/wait";
import { ADMIN, HIDE_ALL_STATEMENTS, verifierOf } from "../../accounts";
import { Members, superuserLogin, verifiedLogin } from "../../members";
import { type Network, withSession } from "../../network";
import type { UsersPart } from "../../plans";
import type { Session } from "../../session";
import { quoteName, quoteString, TOO_MANY_CONNECTIONS } from "../../sql";
import { createDatabase, grantPrivileges } from "./databases";
import { createExtensions } from "./extensions";
import { databasesWithGrants, revokeGrants, serverRevocations } from "./revocations";
import { roleOf } from "./roles";
import { configureSlots } from "./slots";

/** A user's open transaction can hold a lock for ever. */
const LOCK_TIMEOUT = "SET lock_timeout = '5s'";

const CODES = { mayNotConnect: "42501", lockNotAvailable: "55P03", deadlock: "40P01" };

/** Only a superuser can change the comment of a role that it has created. */
const ACCOUNTS = `SELECT rolname AS name, coalesce(shobj_description(oid, 'pg_authid'), '') AS note FROM pg_roles`;

/** Without this lock, a user that changes its own role again and again would make each change fail with "tuple concurrently updated". */
const LOCK_ROLES = "LOCK pg_authid, pg_db_role_setting IN SHARE ROW EXCLUSIVE MODE";

/** Ends the sessions of users that have changed their own password or settings, and do not commit. */
const END_BLOCKERS = `SELECT pg_terminate_backend(pid) FROM pg_locks JOIN pg_stat_activity USING (pid) JOIN pg_roles r ON r.oid = usesysid
    WHERE relation IN ('pg_authid'::regclass, 'pg_db_role_setting'::regclass) AND mode = 'RowExclusiveLock' AND NOT rolsuper`;

/** A prepared transaction holds its locks without a session. It may have rows, so only a person can decide about it. */
const PREPARED_BLOCKERS = `SELECT DISTINCT gid, x.database FROM pg_prepared_xacts x JOIN pg_locks own ON own.transactionid = x.transaction AND own.granted
    JOIN pg_locks held USING (virtualtransaction)
    WHERE held.relation IN ('pg_authid'::regclass, 'pg_db_role_setting'::regclass) AND held.mode = 'RowExclusiveLock'`;

/** Why no role can be changed now; `undefined` if nothing is in the way. */
export async function lockOnRoles(session: Session): Promise<string | undefined> {
    const remedies = (
        await session.rows<Record<"gid" | "database", string>>(PREPARED_BLOCKERS)
    ).map(({ gid, database }) => `ROLLBACK PREPARED ${quoteString(gid)} in database ${database}`);
    return remedies.length === 0
        ? undefined
        : `prepared transactions lock the roles. Commit them, or run with quorum sql --admin: ${remedies.join("; ")}`;
}

/** The session of a dropped role has no name any more, but an owner's session keeps its rights. So all of those count too. */
const SESSIONS = `SELECT pid FROM pg_stat_activity WHERE usename = $1 OR (usename IS NULL AND usesysid IS NOT NULL)`;

const endSessions = (session: Session, user: string): Promise<void> =>
    endAll(
        async () => (await session.rows<{ pid: number }>(SESSIONS, user)).map(({ pid }) => pid),
        (pid) => session.rows("SELECT pg_terminate_backend($1)", pid),
    );

/** Has a row if the user is a member of all these roles, and has the attribute REPLICATION if it needs that. */
const HOLDS = `SELECT 1 FROM pg_roles r WHERE rolname = $1 AND (rolreplication OR NOT $3)
    AND $2::name[] <@ ARRAY(SELECT pg_get_userbyid(roleid) FROM pg_auth_members WHERE member = r.oid)`;

/** Kine's job makes Quorum's own role a member of Kine's (../kine.ts). */
const IS_KINES = `SELECT 1 FROM pg_auth_members WHERE roleid = to_regrole($1) AND member = '${ADMIN}'::regrole AND inherit_option`;

const MAY_LOG_IN = `SELECT 1 FROM pg_roles WHERE rolname = $1 AND rolcanlogin AND rolconnlimit <> 0 AND coalesce(rolvaliduntil, 'infinity') > now()`;

export function usersVerbs(job: UsersJob<UsersPart>, network: Network): UsersVerbs {
    const { pod } = job;
    const inSession = <T>(
        work: (session: Session) => Promise<T>,
        { member, database = "postgres" }: { member?: string | undefined; database?: string } = {},
    ) => {
        const host = member === undefined ? pod.serviceHost() : pod.hostOf(member);
        return withSession(network, superuserLogin(pod, host, database), (session) =>
            session.rows(LOCK_TIMEOUT).then(() => work(session)),
        );
    };
    const rows = <Row extends object>(text: string, member?: string) =>
        inSession((session) => session.rows<Row>(text), { member });
    /** Ends the sessions that hold the roles' tables, for as long as a statement runs. A user could take them again after one look. */
    const endingBlockers = async (statement: Promise<unknown>) => {
        const hasEnded = statement.then(
            () => true,
            () => true,
        );
        await inSession(async (session) => {
            do await session.rows(END_BLOCKERS);
            while (!(await Promise.race([hasEnded, sleep(0.2)])));
        });
        await statement;
    };
    /** Changes roles in one transaction. */
    const change = (statements: readonly string[]) =>
        inSession(async (session) => {
            const text = [LOCK_ROLES, ...statements].join(";");
            const insist = async () => {
                const lock = await lockOnRoles(session);
                if (lock !== undefined) throw new Error(lock);
                await endingBlockers(session.rows(text));
            };
            await session.rows(HIDE_ALL_STATEMENTS);
            await session
                .rows(text)
                .catch(onCode(CODES.lockNotAvailable, insist))
                .catch(onCode(CODES.deadlock, insist));
        });

    const isShutOut = (user: string) =>
        inSession(async (session) => (await session.rows(MAY_LOG_IN, user)).length === 0);
    return {
        isWritable: async () => (await rows("SELECT 1 WHERE NOT pg_is_in_recovery()")).length > 0,
        accounts: async (member) => {
            const found = await rows<Record<"name" | "note", string>>(ACCOUNTS, member);
            return new Map(found.map(({ name, note }) => [name, note]));
        },
        note: (user, text) =>
            inSession(async (session) => {
                const found = await session.rows(`${ACCOUNTS} WHERE rolname = $1`, user);
                const creation = found.length === 0 ? `CREATE ROLE ${quoteName(user)};` : "";
                await session.rows(
                    `${creation} COMMENT ON ROLE ${quoteName(user)} IS ${quoteString(text)}`,
                );
            }),
        lock: (user) => change([`ALTER ROLE ${quoteName(user)} NOLOGIN PASSWORD NULL`]),
        isKines: async (user) =>
            (await inSession((session) => session.rows(IS_KINES, user))).length > 0,
        revoke: async (user) => {
            await change(await inSession((session) => serverRevocations(session, user)));
            // An owner's session could grant the privileges again.
            await inSession((session) => endSessions(session, user));
            for (const database of await inSession((session) =>
                databasesWithGrants(session, user),
            )) {
                await inSession((session) => revokeGrants(session, user), { database });
            }
        },
        grant: ({ name, access, rights }) =>
            change([
                ...Object.entries(access).flatMap(([database, level]) => {
                    const role = quoteName(roleOf(pod, database, level));
                    // So new tables belong to the role, and every owner can change them.
                    const asOwner = `ALTER ROLE ${quoteName(name)} IN DATABASE ${quoteName(database)} SET role = ${role}`;
                    return [
                        `GRANT ${role} TO ${quoteName(name)}`,
                        ...(level === "owner" ? [asOwner] : []),
                    ];
                }),
                ...rights.map((right) =>
                    right === "monitor"
                        ? `GRANT pg_monitor TO ${quoteName(name)}`
                        : `ALTER ROLE ${quoteName(name)} REPLICATION`,
                ),
            ]),
        holds: ({ name, access, rights }) => {
            const roles = [
                ...Object.entries(access).map(([database, level]) => roleOf(pod, database, level)),
                ...(rights.includes("monitor") ? ["pg_monitor"] : []),
            ];
            const values = [name, roles, rights.includes("replication")];
            return inSession(async (session) => (await session.rows(HOLDS, ...values)).length > 0);
        },
        isShutOut,
        disconnect: (user, member) =>
            inSession((session) => endSessions(session, user), { member }),
        hasDatabase: async (name) => {
            const query = `SELECT 1 FROM pg_database WHERE datname = ${quoteString(name)} AND (datallowconn OR datacl IS NOT NULL)`;
            return (await rows(query)).length > 0;
        },
        createDatabase: (name) => inSession((session) => createDatabase(job, session, name)),
        prepareDatabase: (database) =>
            inSession(
                async (session) => {
                    await createExtensions(job, session, database);
                    return grantPrivileges(job, session, database.name);
                },
                { database: database.name },
            ),
        finish: () => configureSlots(job, new Members(pod, network), network),
        setPasswords: (passwords) =>
            change(
                passwords.map(
                    ({ user, password, keepsPrevious }) =>
                        `ALTER ROLE ${quoteName(user)} PASSWORD '${verifierOf(password)}'${keepsPrevious ? "" : " LOGIN VALID UNTIL 'infinity'"}`,
                ),
            ),
        logIn: async (user, password, member) => {
            const host = pod.hostOf(member);
            const login = verifiedLogin(pod, { host, database: "postgres", user, password });
            // The server finds both of these only after it has accepted the password.
            await withSession(network, login, () => Promise.resolve())
                .catch(onCode(CODES.mayNotConnect))
                .catch(async (error: unknown) => {
                    const isFull = (error as { code?: string }).code === TOO_MANY_CONNECTIONS;
                    if (!isFull || (await isShutOut(user))) throw error;
                });
        },
    };
}
