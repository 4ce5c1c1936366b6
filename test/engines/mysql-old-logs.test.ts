// MySQL with asynchronous replication: a replica that was down for longer than the primary keeps its logs.
import { expect, test } from "vitest";
import { eventually } from "../cluster/kubernetes.js";
import { mysqlAsync } from "../cluster/subjects.js";
import { openTrial } from "../cluster/trial.js";

const { engine, image, container } = mysqlAsync;
const config = { ...mysqlAsync.config, engine, image };
const trial = openTrial({ cluster: "old-logs", images: [engine], container, config });

test("a replica that needs deleted logs is copied again, and has every row", async () => {
    await trial.up();
    const { namespace } = trial;
    const [primary, replica] = [trial.member("a"), trial.member("c")];
    const sql = (member: string, statements: string) =>
        trial.inside(
            member,
            ...["bash", "/quorum/scripts/client.sh", "--root", "--batch", "--skip-column-names"],
            ...["--execute", statements],
        );
    await sql(
        primary,
        "CREATE TABLE app.kept (id INT PRIMARY KEY); INSERT INTO app.kept VALUES (1)",
    );
    await namespace.kubectl("scale", "statefulset", replica, "--replicas=0");
    await eventually(`${replica} to be down`, 60, async () => {
        return !(await namespace.members()).has(replica);
    });
    await sql(primary, "INSERT INTO app.kept VALUES (2); FLUSH BINARY LOGS");
    await sql(primary, "PURGE BINARY LOGS BEFORE NOW() + INTERVAL 1 DAY");
    await namespace.kubectl("scale", "statefulset", replica, "--replicas=1");
    await namespace.ready(3, 240);
    expect((await sql(replica, "SELECT COUNT(*) FROM app.kept")).trim()).toBe("2");
});
