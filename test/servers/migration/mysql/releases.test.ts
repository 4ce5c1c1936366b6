// What MySQL 8.0 prints or accepts in another way than the new cluster, and a defect of all releases. The cases are from public reports.
import { afterAll, expect, test } from "vitest";
import { mysql } from "../../../../components/engines/mysql/mysql.js";
import { eventually } from "../../../harness/pods/kubernetes.js";
import { Archived, startStore } from "../../../harness/servers/archives.js";
import { succeeded } from "../../../harness/servers/container.js";
import { Bench } from "../../../harness/servers/pods.js";
import { Server } from "../../../harness/servers/servers.js";
import { testUnless } from "../../../harness/pods/skipped.js";
import { NO_MICROMAMBA } from "../../../harness/lacks.js";
import { Move } from "./move.js";

const bench = new Bench();
afterAll(() => bench.close());

const ORDERS = `CREATE TABLE orders (id INT PRIMARY KEY); INSERT INTO orders VALUES (1), (2), (3);
    CREATE TABLE items (id INT PRIMARY KEY, o INT, FOREIGN KEY (o) REFERENCES orders (id) ON DELETE CASCADE);
    INSERT INTO items VALUES (1, 1), (2, 1), (3, 2), (4, 3)`;
/** MySQL's applier stops at each. */
const DELETIONS = [1, 2]
    .map((id) => `DELETE o, i FROM orders o LEFT JOIN items i ON i.o = o.id WHERE o.id = ${id}`)
    .join(";");

test("a restore replays REPLACE, and a DELETE of a parent and its child unless a row could stay", async ({
    onTestFinished,
}) => {
    const store = await startStore(bench);
    onTestFinished(() => void store.stop());
    const archived = await Archived.start(bench, store, mysql);
    await archived.takeBase();
    const replacing = Array.from(
        { length: 500 },
        (_, at) => `REPLACE INTO uniques VALUES (${at}, ${at % 20})`,
    );
    await archived.member.run(
        `CREATE TABLE uniques (id INT PRIMARY KEY, u INT UNIQUE); ${replacing.join(";")}; CREATE TABLE later (n INT); ALTER /* a comment */ TABLE later MODIFY n INT AUTO_INCREMENT PRIMARY KEY; ALTER TABLE later AUTO_INCREMENT = 9;
        ${ORDERS}; ${DELETIONS}`,
        "app",
    );
    await archived.write(7);
    const time = new Date().toISOString();
    await archived.member.run(
        `CREATE TABLE keyless (id INT, o INT, FOREIGN KEY (o) REFERENCES orders (id) ON DELETE SET NULL); INSERT INTO keyless VALUES (1, 3);
        DELETE o, k FROM orders o STRAIGHT_JOIN keyless k ON k.o = o.id WHERE o.id = 3; ALTER TABLE keyless ADD PRIMARY KEY (id)`,
        "app",
    );
    await archived.write(8);
    await Promise.all([archived.receiver!.kill(), archived.member.container.kill()]);
    const { output, answer } = await archived.restore(
        { time },
        "SELECT id FROM items; TABLE orders; TABLE numbered",
    );
    expect(answer, output).toBe("4,3,7");
    expect(output.match(/NOTE: an ALTER TABLE at \S+ may have numbered rows/g)).toHaveLength(1);

    expect((await archived.restore()).output).toMatch(
        /FAILED: the log cannot be replayed: .*without a primary key/,
    );
});

testUnless(NO_MICROMAMBA)(
    "that DELETE and a view with NOT EXISTS follow, and a foreign key to no unique key needs its setting",
    async () => {
        const old = await Server.old(bench, "mysql-8.0");
        await old.run(`CREATE DATABASE shop; USE shop; ${ORDERS};
        CREATE VIEW unused AS SELECT id, '(not exists(' AS t FROM orders o WHERE NOT EXISTS (SELECT 1 FROM items WHERE o = o.id AND NOT EXISTS (SELECT 1 FROM orders));
        CREATE TABLE versions (id INT, n INT, PRIMARY KEY (id, n));
        CREATE TABLE uses (id INT PRIMARY KEY, CONSTRAINT loose FOREIGN KEY (id) REFERENCES versions (id))`);
        const move = new Move(bench, old);
        await move.start();
        await move.follow();
        await old.run(DELETIONS, "shop");
        await eventually(
            "the deletions",
            60,
            async () => (await move.ask("new", "TABLE items")).length === 1,
        );
        expect((await move.cutOver()).output).toContain(
            "(1) the foreign keys loose refer to columns that are no unique key",
        );
        await move.member.run("SET GLOBAL restrict_fk_on_non_standard_key = OFF");
        succeeded(await move.cutOver());
        expect(
            await move.member.run(
                "ALTER TABLE versions ADD KEY (n); SELECT @@global.replica_exec_mode",
                "shop",
            ),
        ).toBe("STRICT");
        await Promise.all([move.stop(), old.container.kill()]);
    },
);
