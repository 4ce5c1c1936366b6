// MySQL with asynchronous replication: replicas that need old logs. The primary still has them, has deleted them, or is lost.
import { expect, test } from "vitest";
import { eventually, signalPod } from "../../harness/pods/kubernetes.js";
import { mysqlAsync } from "../../harness/pods/subjects.js";
import { openTrial } from "../../harness/pods/trial.js";

const { engine, image, container } = mysqlAsync;
const config = { ...mysqlAsync.config, engine, image };
const trial = openTrial({ cluster: "old-logs", images: [engine], container, config });
const { namespace } = trial;
const sql = (member: string, statements: string) =>
    trial.admin(member, "--batch", "--skip-column-names", "--execute", statements);

test("a former primary that lost its disk gets the rows that it wrote itself", async () => {
    const [first, former] = [trial.member("a"), trial.member("b")];
    await trial.up();
    await sql(first, "CREATE TABLE app.own (id INT PRIMARY KEY)");
    await trial.up({ primary: former });
    await sql(former, "INSERT INTO app.own VALUES (1)");
    await trial.up({ primary: first });
    await sql(first, "INSERT INTO app.own VALUES (2)");
    const uuid = () => sql(former, "SELECT @@server_uuid");
    const lost = await uuid();
    await namespace.loseDisk(former);
    // The old server still answers for a moment, from its memory.
    await eventually("a new server", 120, async () => (await uuid()) !== lost);
    const rows = () => sql(former, "SELECT GROUP_CONCAT(id ORDER BY id) FROM app.own");
    await eventually("the last row", 240, async () => (await rows()).includes("2"));
    expect((await rows()).trim()).toBe("1,2");
    await namespace.ready(3);
});

test("a replica that needs deleted logs is copied again, and has every row", async () => {
    const [primary, replica] = [trial.member("a"), trial.member("c")];
    await sql(
        primary,
        "CREATE TABLE app.kept (id INT PRIMARY KEY); INSERT INTO app.kept VALUES (1)",
    );
    const uuid = await sql(replica, "SELECT @@server_uuid");
    await namespace.kubectl("scale", "statefulset", replica, "--replicas=0");
    await eventually(`${replica} to be down`, 60, async () => {
        return !(await namespace.members()).has(replica);
    });
    await sql(primary, "INSERT INTO app.kept VALUES (2); FLUSH BINARY LOGS");
    await sql(primary, "PURGE BINARY LOGS BEFORE NOW() + INTERVAL 1 DAY");
    await namespace.kubectl("scale", "statefulset", replica, "--replicas=1");
    await namespace.ready(3, 240);
    expect((await sql(replica, "SELECT COUNT(*) FROM app.kept")).trim()).toBe("2");
    // With its old UUID, a former primary would use the GTIDs of its lost transactions again.
    expect(await sql(replica, "SELECT @@server_uuid")).not.toBe(uuid);
});

test("a replica that restarts while the primary is lost applies its relay log before it leads", async () => {
    const [primary, replica] = [trial.member("a"), trial.member("c")];
    const answers = (query: string, answer: string) =>
        eventually(`${query} to be ${answer}`, 120, async () => {
            return (await sql(replica, `SELECT ${query}`)).trim() === answer;
        });
    // The lock blocks the applier until the server is killed.
    const locking = sql(replica, "LOCK TABLES app.kept READ; DO SLEEP(600)").catch(String);
    await answers("COUNT(*) FROM information_schema.processlist WHERE state = 'User sleep'", "1");
    await sql(primary, "INSERT INTO app.kept VALUES (3)");
    await answers(
        "COUNT(*) FROM information_schema.processlist WHERE state = 'Waiting for table metadata lock'",
        "1",
    );
    await namespace.loseDisk(primary);
    await signalPod((await namespace.members()).get(replica)!, mysqlAsync.process, "KILL");
    await locking;
    await answers("service_state FROM performance_schema.replication_applier_status", "OFF");
    await answers("COUNT(*) FROM app.kept", "2");
    await trial.up({ primary: replica, allowChanges: [`failover:${primary}`] });
    await namespace.ready(3, 240);
    for (const member of (await namespace.members()).keys())
        expect((await sql(member, "SELECT COUNT(*) FROM app.kept")).trim()).toBe("3");
});
