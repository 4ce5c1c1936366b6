// The first copy: the schema, the accounts and the rows of one commit, into a private server.

import { randomUUID } from "node:crypto";
import type { BackupContext } from "../../../../../pod/backup/database";
import type { Opened } from "../../../../../pod/backup/opened";
import { log, messageOf, Refused } from "../../../../../pod/log";
import { refuseDifferences } from "../../../../../pod/backup/migration/differences";
import type { Description } from "../../../../../pod/backup/migration/link";
import { refuseObstacles, type Source } from "../../../../../pod/backup/migration/source";
import { withFirstStatements } from "../../accounts";
import { opened } from "../recover";
import { startServer } from "../servers";
import { quoteName, quoteString } from "../../sql";
import { accountsOf, createAccounts, grantRights, onlyDatabase } from "./accounts";
import { asApplier, createApplier } from "./applier";
import { exactDefaultsOf } from "./columns";
import { describeSchema } from "./description";
import { stopwordsOf } from "./fulltext";
import { hasHashes, obstaclesOf, spaceObstacle } from "./obstacles";
import { broughtAlong, createPrograms, isTrigger, programsOf } from "./programs";
import { copyRows, onlyTable, qualified, tablesOf } from "./rows";
import { type Login, openOld, Session } from "./session";
import { BEGIN_SNAPSHOT, executedBy, whilePaused } from "./snapshot";
import { createState } from "./state";
import { dependentsOf, UTC, zoneOf } from "./zone";

/** How long the old server's writers may wait for the beginning of the copy, in seconds. */
const PAUSE_SECONDS = 5;

export async function copy(
    context: BackupContext,
    source: Source,
    data: string,
    passwordOf: (account: string) => string,
): Promise<Opened> {
    const { runner, kind } = context;
    const server = await startServer(context, data, ["--innodb-buffer-pool-size=128M"]);
    const open = (login: Login) => Session.open({ ...server.admin, ...login }, kind.database);
    const sessions = [await open(server.admin)];
    try {
        sessions.push(await openOld(source), await openOld(source));
        const [admin, old, reader] = sessions as [Session, Session, Session];
        await installHashes(admin);
        const obstacles = await obstaclesOf({ old, new: admin }, source);
        refuseObstacles(source, [...obstacles, await spaceObstacle(context.clock, old, data)]);
        await withFirstStatements(runner, passwordOf, (file) =>
            runner.run(["bash", "-c", 'mysql "$1" <"$2"', "accounts", server.login, file]),
        );
        log(`copy database ${source.database} from ${source.host}`);
        const snapshot = await takeSnapshot(old, reader, kind.database);
        await createApplier(admin);
        await asApplier(admin, open, (applier) => load(snapshot, reader, admin, applier));
        const arrived = await describeSchema(admin, kind.database, "new");
        refuseDifferences(source, { old: snapshot.description, new: arrived });
        // With a transaction that no log has, the other members copy this data even if the old server has no GTID yet.
        await admin.run(
            `SET GLOBAL gtid_purged = ${quoteString(`${randomUUID()}:1,${snapshot.gtids}`)}`,
        );
        await createState(admin, source.authority);
        return opened(context, server);
    } finally {
        for (const session of sessions) session.end();
    }
}

/** MySQL 9.6 has moved MD5() and SHA1() into a component. Applications that come from an earlier release expect them. */
async function installHashes(admin: Session): Promise<void> {
    if (await hasHashes(admin)) return;
    // Without it, the obstacles and the notes name what needs these functions.
    await admin.run("INSTALL COMPONENT 'file://component_classic_hashing'").catch(() => undefined);
}

async function definitionsOf(old: Session, application: string) {
    const tables = await tablesOf(old);
    const creations = new Map<string, Buffer>();
    for (const table of tables.keys()) {
        creations.set(
            table,
            (await old.bytes(`SHOW CREATE TABLE ${qualified(old, table)}`))[0]![1]!,
        );
    }
    return {
        ...{ tables, creations, accounts: await accountsOf(old, application) },
        defaults: await exactDefaultsOf(old),
        zoned: (await dependentsOf(old)).tables,
        zone: await zoneOf(old),
        stopwords: await stopwordsOf(old),
        programs: (await programsOf(old)).map((program) => broughtAlong(program, application)),
        collation: await old.value(`SELECT default_collation_name FROM information_schema.schemata
            WHERE schema_name = ${quoteString(old.database)}`),
    };
}

const textOf = (description: Description): string => JSON.stringify([...description].sort());

/** Gives the reader a snapshot, and resolves to the GTIDs and the definitions of that moment. */
async function takeSnapshot(old: Session, reader: Session, application: string) {
    const description = await describeSchema(old, application, "old");
    const definitions = await definitionsOf(old, application);
    const tables = [...definitions.tables.keys()];
    const gtids = await whilePaused(old, { tables, seconds: PAUSE_SECONDS }, async () => {
        await reader.run(BEGIN_SNAPSHOT);
        return executedBy(reader);
    });
    if (gtids === undefined) {
        throw new Refused(
            `a transaction on the old server has written to ${old.database}, and stays open or prepared for more than ` +
                `${PAUSE_SECONDS} s: end it (SHOW PROCESSLIST, XA RECOVER), and run pulumi up again`,
        );
    }
    // From now on ALTER TABLE waits for the copy.
    for (const table of tables)
        await reader.run(`SELECT 1 FROM ${onlyTable(reader, table)} LIMIT 0`);
    if (textOf(description) !== textOf(await describeSchema(reader, application, "old"))) {
        throw new Error(
            "the old server's schema or accounts changed when the copy began: try again",
        );
    }
    return { ...definitions, description, gtids };
}

/** The triggers come after the rows. So none of the owner's code runs. */
async function load(
    snapshot: Awaited<ReturnType<typeof takeSnapshot>>,
    reader: Session,
    admin: Session,
    applier: Session,
): Promise<void> {
    const { tables, creations, defaults, stopwords, accounts, programs, collation } = snapshot;
    const { database } = admin;
    await applier.run(`CREATE DATABASE ${quoteName(database)} COLLATE ${quoteString(collation)}`);
    await applier.run(`USE ${quoteName(database)}`);
    await applier.run("SET foreign_key_checks=OFF");
    for (const [table, creation] of creations) {
        const isEnabled = stopwords.get(table)?.isEnabled ?? "DEFAULT";
        await applier.run(`SET innodb_ft_enable_stopword=${isEnabled}`);
        await applier.run(creation).catch((error: unknown) => {
            throw new Error(
                `table ${table} cannot be created in this release (${messageOf(error)}): change it on the old server. Tablespaces do not come along`,
            );
        });
        const clauses = defaults.get(table);
        if (clauses) await applier.run(`ALTER TABLE ${quoteName(table)} ${clauses.join()}`);
    }
    // The application's user gets its password when the data is renewed.
    await admin.run(
        `CREATE USER ${quoteName(database)}@'%' IDENTIFIED BY RANDOM PASSWORD PASSWORD EXPIRE NEVER`,
    );
    await admin.run(
        `GRANT ALL ON ${quoteName(onlyDatabase(database))}.* TO ${quoteName(database)}@'%'`,
    );
    await createAccounts(admin, accounts);
    const grant = () => grantRights(admin, accounts);
    await grant();
    const others = programs.filter((program) => !isTrigger(program));
    await createPrograms(applier, others, grant);
    for (const [table, columns] of tables) {
        const zone = snapshot.zoned.includes(table) ? snapshot.zone : UTC;
        await applier
            .run(`SET time_zone=${quoteString(zone)}`)
            .then(() => copyRows(reader, applier, table, columns))
            .catch((error: unknown) => {
                throw new Error(`table ${table} cannot be copied: ${messageOf(error)}`);
            });
    }
    await applier.run(`SET time_zone=${quoteString(UTC)}`);
    await createPrograms(applier, programs.filter(isTrigger), grant);
}
