// Restores and verifications of a whole MySQL archive. archive.test.ts harms archives.
import { createConnection } from "mysql2/promise";
import { afterAll, beforeAll, expect, test } from "vitest";
import { mysql } from "../../../components/engines/mysql/mysql.js";
import { startStatements } from "../../../components/engines/mysql/pod/start-statements.js";
import { objectNames } from "../../../components/plan/names.js";
import { annotationsOf } from "../../../components/pod/record.js";
import { Archived, startStore } from "../../harness/servers/archives.js";
import { Bench } from "../../harness/servers/pods.js";
import { instant } from "../../harness/servers/waiting.js";

const bench = new Bench();
let archived: Archived;

beforeAll(async () => {
    archived = await Archived.start(bench, await startStore(bench), mysql);
    // mysql-replay.test.ts has the base backup of an earlier release, without these.
    await archived.member.run(startStatements("app"));
    await archived.takeBase();
});
afterAll(() => bench.close());

// A GTID with a tag has another format in the log, also for its time.
test("a time between two transactions with a tag has the first one", async () => {
    const insert = (id: number) =>
        archived.member.run(
            `SET gtid_next='AUTOMATIC:by_hand'; INSERT INTO numbered VALUES (${id})`,
            "app",
        );
    await insert(1);
    const time = await instant();
    await insert(2);
    await archived.catchUp();
    const { answer, output } = await archived.restore({ time });
    expect(answer, output).toBe("1");
});

test("a time outside of the archive is refused, with the recovery window", async () => {
    const { exitCode, output } = await archived.runOrigin({ time: "2020-01-01T00:00:00Z" });
    expect(output).toMatch(
        /REFUSED: s3:\S+ does not reach 2020-01-01T00:00:00Z\. Choose a quorum:origin\.time in 20\S+ to 20/,
    );
    expect(exitCode).not.toBe(0);
});

test("the log is archived, and a base backup is taken, while applications hold every connection", async () => {
    const { cluster, member } = archived;
    const logIn = (user: string, account: string) =>
        createConnection({
            socketPath: `${member.sockets}/mysql.sock`,
            user,
            password: cluster.password(account),
            database: "app",
        });
    const { namespace } = cluster.spec;
    bench.api.put(`${namespace}/endpointslices/${objectNames(cluster.spec).record}`, {
        metadata: { annotations: annotationsOf({ primary: cluster.facts.first.name }) },
    });
    await archived.receiver!.kill();
    const held = [await logIn("app", "app"), await logIn("root", "root")];
    await held[1]!.query("SET GLOBAL max_connections = 1");
    try {
        await expect(member.run("DO 0")).rejects.toThrow("Too many connections");
        await archived.startReceiver();
        await held[0]!.query("INSERT INTO numbered VALUES (3)");
        await archived.catchUp();
        await archived.takeBase();
    } finally {
        await held[1]!.query("SET GLOBAL max_connections = DEFAULT");
        for (const connection of held) connection.destroy();
    }
});

test("GRANT and REVOKE on objects of the default database are replayed", async () => {
    await archived.member.run(
        `CREATE USER reader; CREATE TABLE \`é\`\`s\` (id INT PRIMARY KEY); GRANT SELECT, INSERT ON \`é\`\`s\` TO reader;
        revoke insert on table app . \`é\`\`s\` from reader; GRANT CREATE ON later TO reader; GRANT UPDATE (id) ON numbered TO reader;
        CREATE DEFINER = app FUNCTION One() RETURNS INT DETERMINISTIC RETURN 1; GRANT EXECUTE ON FUNCTION ONE TO reader`,
        "app",
    );
    await archived.catchUp();
    const query = `SELECT CONCAT(table_priv, column_priv) FROM mysql.tables_priv WHERE user = 'reader' ORDER BY table_name;
        SELECT proc_priv FROM mysql.procs_priv WHERE user = 'reader'`;
    const { answer, output } = await archived.restore({}, query);
    expect(answer, output).toBe("Create,Update,Select,Execute");
});

test("the applier replays what users may do, and refuses a statement that needs more unless the owners are trusted", async () => {
    await archived.member.run(
        `CREATE DATABASE billing; CREATE USER reports; GRANT SELECT ON billing.* TO reports; CREATE TABLE billing.t (id INT PRIMARY KEY);
        CREATE DEFINER = reports VIEW billing.v AS TABLE billing.t; INSERT INTO billing.t VALUES (1); DO SLEEP(1); GRANT FILE ON *.* TO reports`,
        "app",
    );
    await archived.catchUp();
    const query = "TABLE billing.v; SELECT file_priv FROM mysql.user WHERE user = 'reports'";
    const { output } = await archived.restore();
    const [, time] =
        /REFUSED: transaction \S+ needs a privilege that no user has, .* quorum:origin.time (\S+),/.exec(
            output,
        ) ?? [];
    expect(time, output).toBeDefined();
    expect(await archived.restore({ time: time! }, query)).toMatchObject({ answer: "1,N" });
    expect(await archived.restore({ trustOwners: true }, query)).toMatchObject({ answer: "1,Y" });
});

test("a verification fails by the user's query", async () => {
    const { exitCode, output } = await archived.run("verify", {
        query: "SELECT COUNT(*) FROM numbered WHERE id < 0",
    });
    expect(output).toContain("quorum:backup.verify.query answers 0");
    expect(exitCode).not.toBe(0);
});
