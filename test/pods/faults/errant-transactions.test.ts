// Root writes on a member that is out of its MySQL group. The status names those transactions, also when they keep the group from starting
// after an outage, and a new copy repairs the member.
import { expect, test } from "vitest";
import type { Health } from "../../../automation/health.js";
import { showsVerdict } from "../../harness/pods/command.js";
import { mysqlGroup } from "../../harness/pods/subjects.js";
import { openTrial } from "../../harness/pods/trial.js";

const { engine, image, container, config } = mysqlGroup;
const trial = openTrial({
    cluster: "my-errant",
    container,
    images: [engine],
    config: { engine, image, ...config },
});
const { namespace } = trial;
const [A, C] = [trial.member("a"), trial.member("c")];

const asRoot = (member: string, statements: string) =>
    trial.admin(member, "--skip-column-names", "--execute", statements);

const shows = (verdict: Health["verdict"], text?: string) =>
    showsVerdict(namespace, verdict, 240, text);

const ERRANT = `${C} has transactions that the primary does not have`;

test("the status names the transactions for which the group refuses a member", async () => {
    await trial.up();
    await asRoot(A, "CREATE TABLE app.t (n INT PRIMARY KEY)");
    await shows("healthy");
    await asRoot(
        C,
        "STOP GROUP_REPLICATION; SET GLOBAL super_read_only=OFF; CREATE DATABASE errant; SET GLOBAL super_read_only=ON",
    );
    await shows("warning", ERRANT);
});

test("after an outage it names them again, and a new copy brings the group back with its rows", async () => {
    await asRoot(A, "INSERT INTO app.t VALUES (1)");
    const members = [...(await namespace.members()).keys()];
    await namespace.takeAway(members);
    await namespace.bringBack(members);
    await shows("critical", ERRANT);
    await namespace.kubectl(
        "exec",
        `${C}-0`,
        "--container=agent",
        "--",
        "node",
        "/quorum/program/agent.js",
        "copy-anew",
    );
    await namespace.deletePod(C);
    await shows("healthy");
    for (const member of members) {
        const seen = await asRoot(member, "SELECT n FROM app.t; SHOW DATABASES LIKE 'errant'");
        expect(seen.trim(), member).toBe("1");
    }
});
