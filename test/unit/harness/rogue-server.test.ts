// The rogue server of the tests gets the password of a client that verifies no certificate. Otherwise its silence would prove nothing.
import mysql from "mysql2/promise";
import pg from "pg";
import { expect, onTestFinished, test } from "vitest";
import { PROTOCOLS, RogueServer } from "../../harness/pods/rogue-server.js";

const LOGIN = {
    ...{ host: "127.0.0.1", user: "quorum", password: "Sesame-0pen" },
    ssl: { rejectUnauthorized: false },
};

test.each<["postgresql" | "mysql", number, (port: number) => Promise<unknown>]>([
    ["postgresql", 15_432, (port) => new pg.Client({ ...LOGIN, port }).connect()],
    ["mysql", 13_306, (port) => mysql.createConnection({ ...LOGIN, port })],
])("a careless client of %s sends its password", async (engine, port, connect) => {
    const rogue = new RogueServer("localhost");
    onTestFinished(() => rogue.close());
    await rogue.listen(LOGIN.host, port, PROTOCOLS[engine]);
    // The login never ends.
    connect(port).catch(() => undefined);
    await expect.poll(() => rogue.heard.join(), { timeout: 10_000 }).toContain(LOGIN.password);
});
