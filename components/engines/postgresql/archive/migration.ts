// Brings a database along from any PostgreSQL server: pg_dump of a snapshot, and logical replication from that snapshot on. The
// subscription is part of the new data, so it moves with the primary.

import { readFileSync, statfsSync } from "node:fs";
import type { Cluster } from "../../archive/cluster";
import { log, messageOf } from "../../archive/log";
import type { Runner } from "../../archive/runner";
import {
    about,
    type Migration,
    refuseObstacles,
    type Source,
} from "../../archive/migration/source";
import { type DataKind, FOLDERS } from "../../archive/task";
import { waitFor } from "../../archive/wait";
import { psql, QUERY_SECONDS, serverAt } from "./clients";
import { Closing } from "./cutover";
import { type Ask, obstaclesOf, OWN_RELATIONS, relations } from "./obstacles";
import { FORM, opened, socketOf, startServer } from "./recover";

const literal = (text: string): string => `'${text.replaceAll("'", "''")}'`;
const value = (text: string): string => `'${text.replaceAll(/['\\]/g, "\\$&")}'`;
const rowsOf = (output: string): string[] => (output === "" ? [] : output.split("\n"));

export function migrationOf(runner: Runner, kind: DataKind): Migration {
    const { database } = kind;
    const closing = new Closing(database);
    const connectionOf = ({ host, port, username, tls }: Source) =>
        `host=${host} port=${port} dbname=${database} user=${value(username)} sslmode=${tls === "off" ? "disable" : "require"} connect_timeout=10`;
    const loginOf = (source: Source) => {
        const file = runner.file(
            "source-password",
            `*:*:*:*:${source.password.replaceAll(/[:\\]/g, "\\$&")}\n`,
        );
        return `${connectionOf(source)} passfile=${file} application_name=quorum`;
    };
    const asking =
        (source: Source, seconds?: number): Ask =>
        async (query) =>
            rowsOf(await psql(runner, loginOf(source), query, { ...(seconds && { seconds }) }));
    const local =
        (name: string): Ask =>
        async (query) =>
            rowsOf(await psql(runner, socketOf(name), query));
    const primary = async (cluster: Cluster): Promise<Ask> => {
        const server = await serverAt(runner, cluster, cluster.writeHost, database);
        return async (query) => rowsOf(await server.ask("quorum", query));
    };
    return {
        copy: async (source, data, passwordOf) => {
            const server = await initialise(runner, data, passwordOf);
            const [ask, { bavail, bsize }] = [asking(source), statfsSync(data)];
            const obstacles = await obstaclesOf(ask, local("postgres"), bavail * bsize);
            await copyRoles(ask, local("postgres"), database);
            const creation = await local("postgres")((await ask(CREATE_DATABASE)).join("\n")).then(
                () => undefined,
                (error: unknown) =>
                    `quorum:image lacks the database's locale (${messageOf(error)}): name an image that has it`,
            );
            refuseObstacles(source, [...obstacles, creation]);
            try {
                await copyDatabase(runner, source, ask, { login: loginOf(source), database });
                await local("postgres")((await ask(COPY_SETTINGS)).join("\n"));
            } catch (error) {
                await ask(withdrawal(source)).catch(() => undefined);
                throw error;
            }
            const { renew, ...rest } = opened(runner, kind, data, server);
            const subscription = subscribing(
                source,
                `${connectionOf(source)} password=${value(source.password)}`,
            );
            return {
                ...rest,
                renew: async (passwords) => {
                    await renew(passwords);
                    await local(database)(subscription);
                },
            };
        },
        follow: async (source, cluster) => {
            const [isFollowing] = await (await primary(cluster))(IS_FOLLOWING);
            return isFollowing === "t"
                ? closing.look(source, asking(source, QUERY_SECONDS))
                : undefined;
        },
        cutOver: async (source, cluster) => {
            const [ask, own] = [asking(source, QUERY_SECONDS), await primary(cluster)];
            if ((await own(IS_FOLLOWING))[0] === "t") {
                const sequences = (await ask(SEQUENCES)).join("");
                await own(`SELECT quorum_origin.finish(${literal(sequences)})`);
            }
            await ask(withdrawal(source));
        },
    };
}

/** A new server as Patroni would make it, with Quorum's accounts. */
async function initialise(runner: Runner, data: string, passwordOf: (account: string) => string) {
    const { bootstrap } = JSON.parse(readFileSync(FORM, "utf8")) as {
        bootstrap: { initdb: (string | Record<string, string>)[] };
    };
    const options = bootstrap.initdb.flatMap((option) =>
        typeof option === "string"
            ? `--${option}`
            : Object.entries(option).map((pair) => `--${pair.join("=")}`),
    );
    await runner.run([
        "initdb",
        `--pgdata=${data}`,
        "--username=postgres",
        "--no-sync",
        ...options,
    ]);
    const server = await startServer(runner, data, {});
    if (server.hasEnded()) throw server.failure();
    runner.file("admin-password", passwordOf("admin"));
    await runner.run([
        "env",
        `QUORUM_CREDENTIALS=${FOLDERS.run}`,
        "bash",
        "/quorum/scripts/accounts.sh",
        socketOf("postgres"),
    ]);
    // patroni/postgresql/bootstrap.py
    const functions = [
        "pg_ls_dir(text, boolean, boolean)",
        "pg_stat_file(text, boolean)",
        "pg_read_binary_file(text)",
        "pg_read_binary_file(text, bigint, bigint, boolean)",
    ];
    await psql(
        runner,
        socketOf("postgres"),
        `CREATE ROLE replication LOGIN REPLICATION; CREATE ROLE rewind LOGIN;
        GRANT EXECUTE ON FUNCTION ${functions.join()} TO rewind`,
    );
    return server;
}

/** Creates the source's roles, none of them as superuser. Only a superuser can read their passwords. */
async function copyRoles(source: Ask, target: Ask, application: string): Promise<void> {
    const taken = `(${(await target("SELECT quote_literal(rolname) FROM pg_roles")).join()})`;
    const [isReadable] = await source("SELECT has_table_privilege('pg_authid', 'SELECT')");
    const roles = `(SELECT *, CASE WHEN rolpassword LIKE 'SCRAM%' THEN rolpassword END AS verifier
        FROM ${isReadable === "t" ? "pg_authid" : "pg_roles"} WHERE rolname NOT IN ${taken} AND rolname !~ '^pg_') AS roles`;
    const statements = await source(`
        SELECT format('CREATE ROLE %I %s %s %s %s %s CONNECTION LIMIT %s PASSWORD %L VALID UNTIL %L;', rolname,
            CASE WHEN rolcanlogin THEN 'LOGIN' END, CASE WHEN NOT rolinherit THEN 'NOINHERIT' END, CASE WHEN rolcreatedb THEN 'CREATEDB' END,
            CASE WHEN rolcreaterole THEN 'CREATEROLE' END, CASE WHEN rolbypassrls THEN 'BYPASSRLS' END, rolconnlimit, verifier,
            coalesce(rolvaliduntil, 'infinity')) FROM ${roles};
        SELECT format('GRANT %s TO %s;', roleid::regrole, member::regrole) FROM pg_auth_members
            WHERE member IN (SELECT oid FROM ${roles}) AND pg_get_userbyid(roleid) !~ '^(postgres$|pg_(read|write|execute)_server)'`);
    await target(`${statements.join("\n")}
        SELECT 'CREATE ROLE ${application}' WHERE to_regrole('${application}') IS NULL \\gexec
        ALTER ROLE ${application} LOGIN`);
    const without = await source(
        `SELECT rolname FROM ${roles} WHERE rolcanlogin AND verifier IS NULL AND rolname <> '${application}'`,
    );
    const note = about(
        without,
        (names) => `${names} come without a password: theirs cannot be read, or is not SCRAM`,
    );
    if (note) log(note);
}

/** Selects the statements that create the database as the source has it. The columns for locales differ between releases. */
const CREATE_DATABASE = `SELECT format('CREATE DATABASE %1$I OWNER %1$I TEMPLATE template0 ENCODING %2$L %3$s;', datname, pg_encoding_to_char(encoding),
        CASE WHEN d->>'datlocprovider' = 'i' THEN format('LOCALE_PROVIDER icu ICU_LOCALE %L', coalesce(d->>'datlocale', d->>'daticulocale'))
            WHEN d->>'datlocprovider' = 'b' THEN format('LOCALE_PROVIDER builtin BUILTIN_LOCALE %L', d->>'datlocale')
            WHEN datcollate ~* '^C.UTF-?8$' THEN ''
            ELSE format('LOCALE_PROVIDER libc LC_COLLATE %L LC_CTYPE %L', datcollate, datctype) END)
    FROM pg_database, to_jsonb(pg_database) AS d WHERE datname = current_database()`;

/** Selects statements that copy ALTER DATABASE ... SET and ALTER ROLE ... SET, except the setting that closes the source. */
const COPY_SETTINGS = `SELECT format('INSERT INTO pg_db_role_setting VALUES (%s, %s, %L);',
        CASE WHEN setdatabase = 0 THEN '0' ELSE format('(SELECT oid FROM pg_database WHERE datname = %L)', current_database()) END,
        CASE WHEN setrole = 0 THEN '0' ELSE format('%L::regrole', setrole::regrole) END, kept)
    FROM pg_db_role_setting, LATERAL (SELECT array_agg(one) AS kept FROM unnest(setconfig) AS one WHERE one !~ '^default_transaction_read_only=') AS settings
    WHERE kept IS NOT NULL AND setdatabase IN (0, (SELECT oid FROM pg_database WHERE datname = current_database()))
        AND pg_get_userbyid(setrole) NOT IN ('postgres', 'quorum', 'replication', 'rewind')`;

/** Removes what Quorum has created on the source. Until then the slot makes the source keep its WAL. */
const withdrawal = ({ label }: Source): string => `SET default_transaction_read_only = off;
    SELECT pg_drop_replication_slot(slot_name) FROM pg_replication_slots WHERE slot_name = '${label}';
    DROP PUBLICATION IF EXISTS ${label}`;

/** The superuser cannot log in from outside of a member. So the application's user gets what the source's superuser owns. */
const DUMP = `pg_dump --section="$1" --snapshot="$2" --no-publications --no-subscriptions --no-tablespaces --no-password "$3" |
    if [[ $1 == data ]]; then cat; else sed -E "/^ALTER EVENT TRIGGER/! s/^(ALTER .* OWNER TO )postgres;$/\\1$5;/"; fi |
    psql --no-psqlrc --quiet --set=ON_ERROR_STOP=1 --output=/dev/null "$4"`;

async function copyDatabase(
    runner: Runner,
    source: Source,
    ask: Ask,
    { login, database }: { login: string; database: string },
) {
    const tables = await ask(relations("relkind = 'r'"));
    await ask(
        `${withdrawal(source)}; CREATE PUBLICATION ${source.label} ${tables.length > 0 ? `FOR TABLE ONLY ${tables.join(", ONLY ")}` : ""}`,
    );
    // The snapshot is that of the slot's first byte. It exists while this session does.
    const holder = runner.start([
        ...[
            "psql",
            "--no-psqlrc",
            "--tuples-only",
            "--no-align",
            "--set=ON_ERROR_STOP=1",
            "--output=/dev/stderr",
            `${login} replication=database`,
        ],
        ...[
            `--command=CREATE_REPLICATION_SLOT ${source.label} LOGICAL pgoutput EXPORT_SNAPSHOT`,
            "--command=\\! exec sleep infinity",
        ],
    ]);
    try {
        const snapshot = await waitFor({ seconds: Infinity, every: 0.2 }, () => {
            if (holder.hasEnded()) throw holder.failure();
            return /\|([\dA-F]+-[\dA-F]+-\d+)\|/.exec(holder.errors())?.[1];
        });
        log(`copy ${tables.length} tables from ${source.host}`);
        for (const section of ["pre-data", "data", "post-data"]) {
            await runner.run([
                "bash",
                "-o",
                "pipefail",
                "-c",
                DUMP,
                "copy",
                section,
                snapshot!,
                login,
                socketOf(database),
                database,
            ]);
        }
        await psql(runner, socketOf(database), "ANALYZE");
    } finally {
        await holder.stop("KILL");
    }
}

/**
 * With synchronous_commit, the source forgets a write only when a failover here cannot lose it. The account `quorum` is no superuser, so it
 * gets one function, which sets the sequences and removes the subscription and itself.
 */
const subscribing = ({ label }: Source, connection: string): string => `
    CREATE SUBSCRIPTION quorum_origin CONNECTION ${literal(connection)} PUBLICATION ${label}
        WITH (create_slot = false, slot_name = '${label}', copy_data = false, synchronous_commit = 'on');
    CREATE SCHEMA quorum_origin;
    CREATE FUNCTION quorum_origin.finish(sequences jsonb) RETURNS void LANGUAGE plpgsql SECURITY DEFINER SET search_path = pg_catalog, pg_temp AS $$
    BEGIN
        PERFORM setval(to_regclass(key), value::bigint) FROM jsonb_each_text(sequences);
        ALTER SUBSCRIPTION quorum_origin DISABLE;
        ALTER SUBSCRIPTION quorum_origin SET (slot_name = NONE);
        DROP SUBSCRIPTION quorum_origin;
        DROP SCHEMA quorum_origin CASCADE;
    END $$;
    REVOKE ALL ON FUNCTION quorum_origin.finish FROM PUBLIC;
    GRANT USAGE ON SCHEMA quorum_origin TO quorum;
    GRANT EXECUTE ON FUNCTION quorum_origin.finish TO quorum`;

const IS_FOLLOWING = "SELECT to_regnamespace('quorum_origin') IS NOT NULL";

/** Logical replication leaves sequences out. */
const SEQUENCES = `SELECT coalesce(jsonb_object_agg(format('%s.%I', relnamespace::regnamespace, relname), last), '{}')
    FROM (SELECT *, pg_sequence_last_value(oid) AS last FROM ${OWN_RELATIONS} AND relkind = 'S') AS sequences WHERE last IS NOT NULL`;
