// Restores and verifications of a whole MySQL archive. archive.test.ts harms archives.
import { afterAll, beforeAll, expect, test } from "vitest";
import { mysql } from "../../../components/engines/mysql/mysql.js";
import { Archived, startStore } from "../../harness/servers/archives.js";
import { Bench } from "../../harness/servers/pods.js";
import { instant } from "../../harness/servers/waiting.js";

const bench = new Bench();
let archived: Archived;

beforeAll(async () => {
    archived = await Archived.start(bench, await startStore(bench), mysql);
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

test("a verification fails by the user's query", async () => {
    const { exitCode, output } = await archived.run("verify", {
        query: "SELECT COUNT(*) FROM numbered WHERE id < 0",
    });
    expect(output).toContain("quorum:backup.verify.query answers 0");
    expect(exitCode).not.toBe(0);
});
