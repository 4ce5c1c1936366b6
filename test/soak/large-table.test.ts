// A restart of the primary during a schema change of a table of 2 GB. test/servers has the same check on small tables, without pods.
import { randomBytes } from "node:crypto";
import { expect, onTestFinished } from "vitest";
import { quorum, status } from "../harness/pods/command.js";
import { journey } from "../harness/pods/journey.js";
import { eventually } from "../harness/pods/kubernetes.js";
import { logIn, loginIn, type Statement } from "../harness/pods/logins.js";
import type { Subject } from "../harness/pods/subject.js";
import { mongodb, mysqlGroup, postgresql } from "../harness/pods/subjects.js";

/** Each row has 1 kB. */
const [BATCHES, ROWS] = [500, 4000];
const LONGEST_GAP = 3000;

interface Table {
    readonly create: readonly Statement[];
    readonly batch: () => Statement;
    readonly change: Statement;
}

const TABLES: [Subject, Table][] = [
    [
        postgresql,
        {
            create: ["CREATE TABLE large (id serial PRIMARY KEY, text text)"],
            batch: () =>
                `INSERT INTO large (text) SELECT repeat(md5(n::text), 31) FROM generate_series(1, ${ROWS}) n`,
            change: "ALTER TABLE large ALTER id TYPE bigint",
        },
    ],
    [
        mongodb,
        {
            create: [],
            batch: () => ({
                insert: "large",
                documents: Array.from({ length: ROWS }, () => ({
                    text: randomBytes(500).toString("hex"),
                })),
            }),
            change: {
                createIndexes: "large",
                indexes: [{ key: { text: "hashed" }, name: "text" }],
            },
        },
    ],
    [
        mysqlGroup,
        {
            create: [
                "CREATE TABLE large (id INT AUTO_INCREMENT PRIMARY KEY, text TEXT)",
                `SET cte_max_recursion_depth = ${ROWS}`,
            ],
            batch: () => `INSERT INTO large (text) WITH RECURSIVE n (i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n WHERE i < ${ROWS})
                SELECT REPEAT(UUID(), 28) FROM n`,
            change: "ALTER TABLE large FORCE, LOCK=NONE",
        },
    ],
];

for (const [subject, { create, batch, change }] of TABLES) {
    journey(subject, {
        steps: [
            {
                title: "a restart waits for the change of a large table, and stops writes for less than 3 s",
                run: async (cluster) => {
                    const { name, namespace } = cluster;
                    const session = await logIn(await loginIn(namespace, `${name}-binding`), "app");
                    onTestFinished(() => session.close());
                    for (const statement of create) await session.run(statement);
                    for (let done = 0; done < BATCHES; done++) await session.run(batch());
                    await cluster.ready();
                    await cluster.check();

                    const primary = await cluster.leader();
                    const changing = session.run(change).then(() => "done", String);
                    await eventually("the work in the status", 60, async () =>
                        /schema change|builds an index/.test(await status(namespace)),
                    );
                    const { all, exitCode } = await quorum([
                        "restart",
                        primary,
                        "--namespace",
                        name,
                    ]);
                    expect([exitCode, await changing], all).toEqual([0, "done"]);
                    expect(all).toContain(`Waiting, because `);
                    expect((await cluster.check()).longestGap).toBeLessThan(LONGEST_GAP);
                },
            },
        ],
    });
}
