// CockroachDB's dumps: full backups by its statement BACKUP. The nodes write to the store by themselves, so they get its keys with the
// statement. Facts are from the vendor's documentation of 26.2 (backup, restore, show-backup, cloud-storage-authentication).
//
// A CronJob runs the statement, and not a schedule of the database. Such a schedule deletes no old backup. While it fails, it keeps old
// versions of all rows, until the members' disks are full (manage-a-backup-schedule).

import { compareSeries, seriesOf } from "../../../../specification/series";
import type { Dump, Dumper } from "../../../../pod/backup/dumps/dumper";
import { messageOf } from "../../../../pod/log";
import type { Login } from "../../../../pod/backup/store";
import { waitFor } from "../../../../pod/wait";
import { copyCertificates } from "../certificates";
import { quoteName, quoteString } from "../sql";
import { COCKROACH, PRIVATE_CERTIFICATES, SQL_PORT } from "../plans";

/** A backup reads the state of so many seconds ago, as the vendor recommends. Then it conflicts with no running transaction. */
const PAST_SECONDS = 10;
/** The first series whose RESTORE can keep grants. */
const WITH_GRANTS = "26.2";
/** How long a cancelled restore may take to remove its data, in seconds. */
const CANCEL_SECONDS = 1800;

/** The URL of a folder of the store, with the parameters of pkg/cloud/amazon/s3_storage.go. */
export function urlOf({ url, endpoint, region, id, key, token }: Login): string {
    const parameters = {
        AUTH: id === undefined ? "implicit" : undefined,
        AWS_ACCESS_KEY_ID: id,
        AWS_SECRET_ACCESS_KEY: key,
        AWS_SESSION_TOKEN: token,
        AWS_ENDPOINT: endpoint,
        AWS_USE_PATH_STYLE: endpoint && "true",
        // Without a region CockroachDB asks for that of the bucket, which only Amazon is sure to answer. This default is rclone's.
        AWS_REGION: region ?? (endpoint && "us-east-1"),
    };
    const pairs = Object.entries(parameters).flatMap(([parameter, value]) =>
        value === undefined
            ? []
            : `${parameter}=${encodeURIComponent(value).replaceAll("'", "%27")}`,
    );
    return `${url}?${pairs.join("&")}`;
}

async function connect({ runner, cluster, files }: Dump) {
    const login = await files();
    await copyCertificates(runner);
    const client = [
        ...[...COCKROACH, "sql", "--database=system", "--format=tsv"],
        ...[`--certs-dir=${PRIVATE_CERTIFICATES}`, `--host=${cluster.writeHost}:${SQL_PORT}`],
    ];
    /** Runs statements as root, and resolves to the lines of the output. An error may quote the URL, so its keys are removed. */
    const sql = async (input: string): Promise<string[]> => {
        const output = await runner.run(client, { input }).catch((error: unknown) => {
            throw new Error(
                messageOf(error).replaceAll(/(?<=AWS_\w*(KEY|KEY_ID|TOKEN)=)[^&\s']*/g, "..."),
            );
        });
        return output.trimEnd().split("\n");
    };
    /** Runs a statement that starts a job, and waits for that. The number of columns in its result differs between releases. */
    const job = async (statement: string): Promise<void> => {
        const [header = [], row = []] = (await sql(statement)).map((line) => line.split("\t"));
        const status = row[header.indexOf("status")] ?? "unknown";
        if (status !== "succeeded")
            throw new Error(
                `the status of CockroachDB's job is ${status}: SHOW JOBS in quorum sql --admin has its error`,
            );
    };
    if (login.authority) {
        await sql(
            `SET CLUSTER SETTING cloudstorage.http.custom_ca = ${quoteString(login.authority)};`,
        );
    }
    const place = quoteString(urlOf(login));
    /** The databases in the backup. The statement fails if a file is missing. Names come in hexadecimal, which needs no quotes. */
    const databases = async (): Promise<string[]> => {
        const [, ...rows] = await sql(
            `SELECT DISTINCT encode(convert_to(object_name, 'UTF8'), 'hex') FROM [SHOW BACKUP FROM LATEST IN ${place} WITH check_files] ` +
                "WHERE object_type = 'database' AND object_name != 'system';",
        );
        return rows.map((row) => Buffer.from(row, "hex").toString());
    };
    return { sql, job, place, databases };
}

const restoresThatAre = (states: string): string =>
    `SELECT job_id FROM [SHOW JOBS] WHERE job_type = 'RESTORE' AND status ${states}`;

export const dumper: Dumper = {
    make: async (dump) => {
        const { job, place } = await connect(dump);
        await dump.clock.sleep(PAST_SECONDS);
        await job(`BACKUP INTO ${place} AS OF SYSTEM TIME '-${PAST_SECONDS}s';`);
    },

    check: async (dump) => {
        await (await connect(dump)).databases();
        return "checked for missing files, and not restored";
    },

    // Database by database. A restore of the whole cluster would also bring back the old passwords, settings and placement rules.
    load: async (dump) => {
        const { sql, job, place, databases } = await connect(dump);
        const { database, version } = dump.cluster;
        const names = await databases();
        // A job outlives its client, so that of an interrupted attempt may still run.
        await sql(`CANCEL JOBS (${restoresThatAre("IN ('pending', 'running', 'paused')")});`);
        const unfinished = `${restoresThatAre("NOT IN ('succeeded', 'failed', 'canceled')")};`;
        const isIdle = async () => (await sql(unfinished)).length === 1;
        if (!(await waitFor({ seconds: CANCEL_SECONDS, every: 5, clock: dump.clock }, isIdle))) {
            throw new Error("an earlier RESTORE does not end: look at it with SHOW JOBS");
        }
        // Existing users keep their passwords.
        await job(`RESTORE SYSTEM USERS FROM LATEST IN ${place};`);
        const grants = compareSeries(seriesOf(version), WITH_GRANTS) < 0 ? "" : " WITH GRANTS";
        await sql(
            names.map((each) => `DROP DATABASE IF EXISTS ${quoteName(each)} CASCADE;`).join("\n"),
        );
        await job(
            `RESTORE DATABASE ${names.map(quoteName).join(", ")} FROM LATEST IN ${place}${grants};`,
        );
        // The user that restores owns what it has restored.
        await sql(`USE ${quoteName(database)};\nREASSIGN OWNED BY root TO ${quoteName(database)};`);
        return [];
    },
};
