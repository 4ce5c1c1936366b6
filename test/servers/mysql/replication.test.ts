// Three real members with their agents: what goes on while applications hold every connection, and after a statement that the applier
// refuses.
import type { Connection } from "mysql2/promise";
import { afterAll, afterEach, beforeAll, describe, expect, test } from "vitest";
import { mysql } from "../../../sandbox/images/mysql.js";
import { objectNames } from "../../../components/plan/names.js";
import { succeeded } from "../../harness/servers/container.js";
import { until } from "../../harness/servers/waiting.js";
import { Members, type RealMember } from "./members.js";

const CHANNELS = `SELECT channel_name, privilege_checks_user FROM performance_schema.replication_applier_configuration ORDER BY 1`;

/** Takes every connection of a member, as a pool that is too large does. Returns the function that ends this. */
function crowd(member: RealMember, password: string): () => Promise<void> {
    const [held, state] = [[] as Connection[], { goesOn: true }];
    const loop = (async () => {
        while (state.goesOn) {
            await member.logIn("app", password).then(
                (connection) => held.push(connection),
                () => new Promise((resolve) => setTimeout(resolve, 100)),
            );
        }
    })();
    return async () => {
        state.goesOn = false;
        await loop;
        for (const connection of held) connection.destroy();
    };
}

describe.each(["group", "async"])("replication %s", (replication) => {
    let members: Members;
    let count = 0;
    const write = async () => {
        await members.primary.run(`INSERT INTO app.t VALUES (${++count})`);
        await members.catchUp();
    };
    const expectApplier = async () => {
        const names =
            replication === "group"
                ? ["group_replication_applier", "group_replication_recovery"]
                : [""];
        for (const member of members.replicas)
            expect(await member.run(CHANNELS)).toEqual(
                names.map((name) => [name, "'quorum_admin'@'%'"]),
            );
    };

    beforeAll(async () => {
        members = new Members(mysql, {
            replication,
            settings: { max_connections: "20" },
        });
        await members.form();
        await members.primary.run("CREATE TABLE app.t (id INT PRIMARY KEY)");
    });
    afterEach(({ task }) => {
        if (task.result?.state === "fail") console.log(members.logs());
    });
    afterAll(() => members.bench.close());

    test("every channel has the applier", async () => {
        await write();
        await expectApplier();
    });

    test("agents, jobs, replication and the administrator work while applications hold every connection", async ({
        onTestFinished,
    }) => {
        const { bench, cluster, scripts } = members;
        for (const member of members.all) {
            onTestFinished(crowd(member, members.password("app")));
            const isRefused = () => member.logIn("app").then((each) => each.destroy(), String);
            await until("error 1040", async () => (await isRefused())?.includes("Too many"));
            // An account with CONNECTION_ADMIN takes the one spare connection.
            await until("the spare connection", async () => {
                const spare = await member.logIn("quorum", members.password("admin"));
                return (onTestFinished(() => spare.destroy()), true);
            });
        }
        await members.primary.agent!.kill();
        await members.primary.startAgent();
        await members.replicas[0]!.kill();
        await members.replicas[0]!.start();
        await write();
        await members.update();
        for (const args of [[], ["--root"]])
            succeeded(await members.primary.admin(...args, "--execute", "DO 0"));

        const users = [
            { name: "reports", access: { billing: "read" }, rights: ["monitor", "replication"] },
        ];
        const plan = { users, databases: [{ name: "billing", extensions: [] }] };
        bench.api.putSecret(cluster.spec.namespace, objectNames(cluster.spec).users, {
            reports: "Of-reports-1",
        });
        for (const job of ["users", "user-passwords"] as const)
            succeeded(await scripts.job(job, { own: {} }, plan));
        await members.rotate(1);
        await write();
        expect(members.primary.agent!.output()).not.toContain("Too many connections");
    });

    test("after rotations and Kine's job, each member accepts the two newest passwords and is read-only as before", async () => {
        const previous = members.password("root");
        await members.rotate(2);
        succeeded(await members.scripts.kineJob());
        await write();
        for (const member of members.all) {
            for (const password of [previous, members.password("root")])
                (await member.logIn("quorum_admin", password)).destroy();
            (await member.logIn("app")).destroy();
            await expect(member.logIn("clone", members.cluster.password("clone"))).rejects.toThrow(
                "denied",
            );
            expect(await member.value("SELECT @@super_read_only")).toBe(
                member === members.primary ? "0" : "1",
            );
        }
    });

    test.runIf(replication === "group")(
        "account statements wait for a joining member, and stop no write",
        async () => {
            const [state, waits] = [{ goesOn: true }, [] as number[]];
            const repeat = async (work: () => Promise<unknown>) => {
                while (state.goesOn) await work();
            };
            const loops = [
                repeat(() =>
                    members.primary.run(
                        "GRANT SELECT ON app.* TO reports; REVOKE SELECT ON app.* FROM reports;".repeat(
                            20,
                        ),
                    ),
                ),
                repeat(async () => {
                    const start = Date.now();
                    await members.primary.run(`INSERT INTO app.t VALUES (${++count})`);
                    waits.push(Date.now() - start);
                    await new Promise((resolve) => setTimeout(resolve, 200));
                }),
            ];
            const joiner = members.replicas[1]!;
            const STATE =
                "SELECT member_state FROM performance_schema.replication_group_members WHERE member_id = @@server_uuid";
            for (let round = 0; round < 3; round++) {
                // A member is ONLINE a moment before its agent's START has ended, and refuses a STOP until then.
                await until("the stop", () =>
                    joiner.run("STOP GROUP_REPLICATION").then(() => true),
                );
                await until(
                    "the join",
                    async () => (await joiner.value(STATE)) === "ONLINE",
                    () => members.logs(),
                );
            }
            state.goesOn = false;
            await Promise.all(loops);
            expect(Math.max(...waits)).toBeLessThan(15_000);
        },
    );

    test("the administrator's GRANT and REVOKE after USE reach every replica without a copy", async () => {
        const tables = ["one", "two", "three", "four"].map(
            (name) =>
                `CREATE TABLE ${name} (id INT PRIMARY KEY); GRANT SELECT ON ${name} TO reader;`,
        );
        const statements = `USE app; CREATE USER reader; ${tables.join(" ")} REVOKE SELECT ON app.two FROM reader; GRANT CREATE ON later TO reader;
            GRANT UPDATE (id) ON t TO reader; CREATE PROCEDURE p() DO 1; GRANT EXECUTE ON PROCEDURE p TO reader`;
        succeeded(await members.primary.admin("--execute", statements));
        await write();
        await members.update();
        const grants = await members.primary.run("SHOW GRANTS FOR reader");
        for (const replica of members.replicas) {
            expect(await replica.run("SHOW GRANTS FOR reader")).toEqual(grants);
            expect(await replica.value("SELECT @@super_read_only")).toBe("1");
            expect(replica.agent!.output()).not.toContain("it is copied again");
        }
    });

    test("replicas that refuse a statement are copied again, and keep the applier", async () => {
        await members.primary.run("CREATE DEFINER = root@localhost VIEW app.of_root AS SELECT 1");
        await write();
        await members.update();
        for (const { agent } of members.replicas)
            expect(agent!.output()).toContain("it is copied again");
        await write();
        await expectApplier();
    });
});
