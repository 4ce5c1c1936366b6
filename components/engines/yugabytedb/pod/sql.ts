// SQL sessions, by the vendor's client ysqlsh.

import type { Pod } from "../../../pod/pod";
import { BIN, YSQL_PORT } from "./plans";

export const SUPERUSER = "yugabyte";

/** The superuser's names lead only to the catalogue, whatever others have created or set in the database. */
const SUPERUSER_OPTIONS =
    "-c search_path=pg_catalog,pg_temp -c role=none -c local_preload_libraries=";

/** It prints bare values, and stops at the first error. An error does not show its statement, which may contain a password. */
export const YSQLSH = [
    `${BIN}/ysqlsh`,
    ...["--no-psqlrc", "--quiet", "--tuples-only", "--no-align"],
    ...["--set=ON_ERROR_STOP=1", "--set=VERBOSITY=terse"],
];

export interface Login {
    readonly user: string;
    readonly password: string;
    /** The folder with `ca.crt`. */
    readonly certificates: string;
    /** The name of the members' certificate and key there, without the extension. Default: `node`. */
    readonly certificate?: string;
}

/**
 * The variables, as `NAME=VALUE`, with which one of the vendor's clients logs in. Client and server verify each other: the superuser needs
 * a certificate of the cluster's CA beside its password (../yugabytedb.ts).
 */
export function environmentOf(
    files: { file(name: string, content: string): string },
    { user, password, certificates, certificate = "node" }: Login,
): string[] {
    return [
        `PGPASSFILE=${files.file(`${user}.pgpass`, `*:*:*:${user}:${password}\n`)}`,
        "PGCONNECT_TIMEOUT=5",
        `PGOPTIONS=${user === SUPERUSER ? SUPERUSER_OPTIONS : ""}`,
        "PGSSLMODE=verify-full",
        `PGSSLROOTCERT=${certificates}/ca.crt`,
        `PGSSLCERT=${certificates}/${certificate}.crt`,
        `PGSSLKEY=${certificates}/${certificate}.key`,
    ];
}

export interface Session extends Login {
    readonly host: string;
    readonly database: string;
    readonly seconds: number;
}

/** Runs statements one by one, and resolves to what they print. */
export async function ysql(pod: Pod, session: Session, statements: string): Promise<string> {
    const { host, user, database, seconds } = session;
    const tools = await pod.tools();
    const command = [
        ...["env", ...environmentOf(tools, session), ...YSQLSH],
        ...[`--host=${host}`, `--port=${YSQL_PORT}`, `--username=${user}`, `--dbname=${database}`],
    ];
    return (await tools.run(command, { input: statements, seconds })).trim();
}
