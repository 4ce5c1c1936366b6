// The users and databases of the application and of Kine. They are created where they are missing, through the write Service.

import type { Job } from "../../../../pod/jobs/job";
import type { KineJob } from "../../../../pod/jobs/verbs";
import { type Session, SUPERUSER, ysql } from "../sql";

/** The password of the superuser in a new universe. */
const FIRST_PASSWORD = "yugabyte";
/** Without this the server would log a failed statement with the password in it. */
const UNLOGGED = "SET log_min_error_statement = panic;";
/** The time limit of one call of the client, in seconds. Each definition changes the catalogue on all masters. */
const SQL_SECONDS = 180;

/** Runs statements, by default as the superuser. */
function sql({ pod }: Job, statements: string, changes: Partial<Session> = {}): Promise<string> {
    const session = {
        ...{ host: pod.serviceHost(), database: SUPERUSER, seconds: SQL_SECONDS },
        ...{ user: SUPERUSER, password: pod.password("superuser-password") },
        certificates: pod.paths.certificates,
    };
    return ysql(pod, { ...session, ...changes }, statements);
}

const answers = async (job: Job): Promise<boolean> => (await sql(job, "SELECT 1")) === "1";

export async function createAccounts(job: Job): Promise<void> {
    const { pod } = job;
    await job.await("SQL is not answered", () =>
        answers(job).catch(async (error: unknown) => {
            const password = pod.password("superuser-password");
            const statement = `${UNLOGGED} ALTER ROLE ${SUPERUSER} PASSWORD '${password}'`;
            await sql(job, statement, { password: FIRST_PASSWORD }).catch(() => {
                throw error;
            });
            job.log("the superuser has a password of its own");
            return false;
        }),
    );
    const { database } = pod.cluster;
    await createUser(job, database, pod.password("app-password"));
    await createDatabase(job, database, database);
}

export async function prepareKine(
    job: KineJob<{ readonly schema: string }>,
    password: string,
): Promise<void> {
    const { database, user, own } = job.plan;
    await job.await("SQL is not answered", () => answers(job));
    await createUser(job, user, password);
    // In the data of an earlier stack, the user has the password of that stack.
    await sql(job, `${UNLOGGED} ALTER ROLE ${user} LOGIN PASSWORD '${password}'`);
    await createDatabase(job, database, user);
    // Kine's statements must see what others committed between them.
    await sql(
        job,
        `ALTER DATABASE ${database} SET default_transaction_isolation = 'read committed'`,
    );
    await job.step("make the schema");
    await sql(job, own.schema, { user, password, database });
}

async function createUser(job: Job, user: string, password: string): Promise<void> {
    if (await exists(job, "the users", `pg_roles WHERE rolname = '${user}'`)) return;
    await sql(job, `${UNLOGGED} CREATE ROLE ${user} LOGIN PASSWORD '${password}'`);
    job.log(`user ${user} is made`);
}

async function createDatabase(job: Job, database: string, owner: string): Promise<void> {
    if (await exists(job, "the databases", `pg_database WHERE datname = '${database}'`)) return;
    await sql(job, `CREATE DATABASE ${database} OWNER ${owner}`);
    job.log(`database ${database} is made`);
}

/** Asks until the answer is a number. */
async function exists(job: Job, what: string, rows: string): Promise<boolean> {
    const [count] = await job.await(`${what} are not counted`, async () =>
        /^\d+$/.exec(await sql(job, `SELECT count(*) FROM ${rows}`)),
    );
    return count !== "0";
}
