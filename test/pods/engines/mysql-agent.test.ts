// The work of MySQL's agents that no other test on pods reaches: scheduled events, a member that lacks a row, binary logs, a server that
// was killed or hangs, an agent that hangs, and requests for new copies.
import { describe, expect, test } from "vitest";
import { boundBinaryLogs } from "../../../components/engines/mysql/pod/agent/chores.js";
import type { Sql } from "../../../components/engines/mysql/pod/sql.js";
import { serverOf } from "../../../components/engines/mysql/pod/queries.js";
import { haveReportedSince } from "../../harness/pods/command.js";
import { eventually, processesOf, restartsOf, signalPod } from "../../harness/pods/kubernetes.js";
import { openConnection } from "../../harness/pods/mysql-client.js";
import { mysqlAsync, mysqlGroup } from "../../harness/pods/subjects.js";
import { openTrial } from "../../harness/pods/trial.js";

describe.each([mysqlGroup, mysqlAsync])("$title", (subject) => {
    const { engine, image, container } = subject;
    const cluster = `${subject.cluster}-agent`;
    // The agent's driver has no tables for this character set.
    const config = { ...subject.config, engine, image, settings: { character_set_server: "gbk" } };
    const trial = openTrial({ cluster, images: [engine], container, config });
    const { namespace } = trial;
    const [a, b, c] = [trial.member("a"), trial.member("b"), trial.member("c")];

    const sql = async (member: string, statements: string) =>
        (
            await trial.admin(member, "--batch", "--skip-column-names", "--execute", statements)
        ).trim();
    const podOf = async (member: string) => (await namespace.members()).get(member)!;
    const logOf = (member: string) => namespace.kubectl("logs", `${member}-0`, "-c", "agent");
    const restarts = async (member: string) => restartsOf(await podOf(member));
    const allIn = async () => {
        // A server that has just ended still has its report, and its pod is still ready.
        const since = Date.now();
        await eventually("new reports", 120, () => haveReportedSince(namespace, since));
        await eventually("every member to have joined", 240, () => subject.allIn(namespace, 3));
        await namespace.ready(3);
    };

    test("scheduled events run on the next primary, and disabled ones stay disabled", async () => {
        await trial.up();
        await sql(
            a,
            `CREATE TABLE app.ticks (id INT AUTO_INCREMENT PRIMARY KEY, server BIGINT);
            CREATE DEFINER=app@'%' EVENT app.tick ON SCHEDULE EVERY 1 SECOND DO INSERT INTO app.ticks (server) VALUES (@@server_id);
            CREATE DEFINER=app@'%' EVENT app.never ON SCHEDULE EVERY 1 SECOND DISABLE DO DROP TABLE app.ticks`,
        );
        await eventually("the disabled event to be listed", 30, async () => {
            return (await sql(a, "SELECT event_name FROM quorum.disabled_events")) === "never";
        });
        await sql(a, "ALTER DEFINER=app@'%' EVENT app.tick DISABLE");
        await eventually("a second event to be listed", 30, async () => {
            return (await sql(a, "SELECT COUNT(*) FROM quorum.disabled_events")) === "2";
        });
        await sql(a, "ALTER DEFINER=app@'%' EVENT app.tick ENABLE");
        await eventually("the enabled event to leave the list", 30, async () => {
            return (await sql(a, "SELECT event_name FROM quorum.disabled_events")) === "never";
        });
        await trial.up({ primary: b });
        await eventually("the event to run on the new primary", 30, async () => {
            return (await sql(b, "SELECT MAX(server = @@server_id) FROM app.ticks")) === "1";
        });
        const events =
            "SELECT event_name, status, definer FROM information_schema.events ORDER BY 1";
        expect(await sql(b, events)).toBe("never\tDISABLED\tapp@%\ntick\tENABLED\tapp@%");
        await sql(b, "DROP EVENT app.tick");
    });

    test("members that lack a row are copied again, one after the other", async () => {
        await sql(b, "SET sql_log_bin=0; INSERT INTO app.ticks VALUES (-1, 0)");
        await sql(b, "UPDATE app.ticks SET server = 77 WHERE id = -1");
        for (const member of [a, c]) {
            await eventually(`${member} to have the row`, 300, async () => {
                return (await sql(member, "SELECT server FROM app.ticks WHERE id = -1")) === "77";
            });
            expect(await logOf(member)).toMatch(
                /has failed twice at transaction .* it is copied again/,
            );
        }
        await allIn();
    });

    test("binary logs that every member has applied are removed from a small disk", async () => {
        const password = await namespace.secret(`${cluster}-credentials`, "admin-password");
        const connection = await openConnection((await podOf(b)).status.podIP!, password, {
            user: "quorum",
        });
        const query: Sql = async (statement) => (await connection.query(statement))[0] as never[];
        const bound = (...others: Awaited<ReturnType<Parameters<typeof boundBinaryLogs>[2]>>) =>
            boundBinaryLogs(
                query,
                { free: 100, size: 100 },
                () => Promise.resolve(others),
                console.log,
            );
        await query("FLUSH BINARY LOGS");
        const before = await query("SHOW BINARY LOGS");
        await bound(undefined);
        expect(await query("SHOW BINARY LOGS")).toHaveLength(before.length);
        const { executed } = await serverOf(query);
        // The server keeps a file that a replica still reads.
        await eventually("one file to be left", 20, async () => {
            await bound(executed);
            return (await query("SHOW BINARY LOGS")).length === 1;
        });
        await connection.end();
    });

    test("a killed server starts again although another process has the id in the lock of its socket", async () => {
        const [killed] = await processesOf(await podOf(b), "mysqld");
        await trial.inside(
            b,
            ...["bash", "-c", "sleep 600 &>/dev/null & echo $! >/run/mysqld/mysqld.sock.lock"],
        );
        await trial.inside(b, "bash", "-c", "echo a test >/run/mysqld/restart");
        await eventually("another server", 60, async () => {
            const servers = await processesOf(await podOf(b), "mysqld");
            return servers.length === 1 && servers[0] !== killed;
        });
        await allIn();
        expect(await restarts(b)).toEqual({ mysql: 0, agent: 0 });
    });

    test("requests for new copies of all members lose no row, and keep-data takes one back", async () => {
        const agent = (member: string, ...command: string[]) =>
            namespace.inside(member, "agent", ...command);
        const ask = (member: string, ...words: string[]) =>
            agent(member, "node", "/quorum/program/agent.js", ...words);
        const filesOf = async (member: string) =>
            (await agent(member, "ls", "/var/lib/mysql")).split("\n");
        /** Restarts all members at once, as an outage does. */
        const outage = async () => {
            const before = await namespace.members();
            const pods = [a, b, c].map((member) => `${member}-0`);
            await namespace.kubectl("delete", "pods", ...pods, "--grace-period=1", "--wait=false");
            await eventually("new pods to run", 180, async () => {
                const running = [...(await namespace.members())].filter(
                    ([name, { metadata, status }]) =>
                        metadata.uid !== before.get(name)!.metadata.uid &&
                        status.containerStatuses?.every(({ state }) => state?.running),
                );
                return running.length === 3;
            });
        };
        const primary = await subject.leader(namespace);
        const others = [a, b, c].filter((member) => member !== primary);
        await sql(primary, "CREATE TABLE app.kept (n INT PRIMARY KEY); INSERT app.kept VALUES (7)");
        await expect(ask(primary, "run")).rejects.toThrow(/an agent seems to run in this pod/);

        // The request of a member that was elected after the command.
        await agent(primary, "touch", "/var/lib/mysql/copy-anew");
        await eventually("the primary to withdraw its request", 30, async () =>
            (await logOf(primary)).includes("the request for a new copy is withdrawn"),
        );
        expect(await filesOf(primary)).not.toContain("copy-anew");

        // The worst case: the primary's agent has no time for that.
        for (const member of others) await ask(member, "copy-anew");
        await signalPod(await podOf(primary), "node|MainThread", "STOP");
        await agent(primary, "touch", "/var/lib/mysql/copy-anew");
        await outage();
        for (const member of [a, b, c]) {
            await eventually(`${member} to set its data aside`, 60, async () => {
                const files = await filesOf(member);
                return files.includes("data.old") && !files.includes("copy-anew");
            });
        }
        expect(await ask(primary, "keep-data")).toContain("gets its previous data back");
        await namespace.deletePod(primary);
        await allIn();
        for (const member of [a, b, c]) {
            expect(await sql(member, "SELECT n FROM app.kept")).toBe("7");
            expect(await filesOf(member)).not.toContain("data.old");
        }
    });

    test("a server that hangs is restarted by its agent, and an agent that hangs by the kubelet", async () => {
        const [server] = await processesOf(await podOf(a), "mysqld");
        await signalPod(await podOf(c), "mysqld", "STOP");
        // Node.js names its process in one of these ways, depending on its release.
        await signalPod(await podOf(a), "node|MainThread", "STOP");
        await eventually("the server to be restarted", 180, async () =>
            (await logOf(c)).includes(`the server of ${c} is restarted: it has not answered`),
        );
        await eventually(
            "the agent to be restarted",
            180,
            async () => (await restarts(a))["agent"] === 1,
        );
        await allIn();
        expect(await restarts(c)).toEqual({ mysql: 0, agent: 0 });
        expect(await processesOf(await podOf(a), "mysqld")).toEqual([server]);
    });

    test("an agent goes on while its server's container restarts", async () => {
        // The kubelet restarts a container at once the first time, and after a pause from then on.
        for (let round = 0; round < 2; round++) {
            const before = await processesOf(await podOf(c), "mysqld");
            await trial.inside(c, "bash", "-c", "kill -TERM 1");
            await eventually("another server", 120, async () =>
                (await processesOf(await podOf(c), "mysqld")).some((pid) => !before.includes(pid)),
            );
            await allIn();
        }
        expect(await restarts(c)).toEqual({ mysql: 2, agent: 0 });
    });
});
