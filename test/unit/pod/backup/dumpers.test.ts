// The dumps of CockroachDB and YugabyteDB, against transcripts of the real programs. The tests show which statements are sent and how the
// answers are read. They do not prove that the databases accept the statements.
import { describe, expect, test } from "vitest";
import type { Dump } from "../../../../components/pod/backup/dumps/dumper.js";
import type { Login } from "../../../../components/pod/backup/store.js";
import { dumper, urlOf } from "../../../../components/engines/cockroachdb/pod/backup/dumper.js";
import { newRoles } from "../../../../components/engines/yugabytedb/pod/backup/dumper.js";
import { transcript } from "../../../../sandbox/simulators/transcripts.js";
import { TestClock } from "../clock.js";

const bodyOf = (name: string): string => transcript(name).split("\n").slice(4).join("\n");

describe("CockroachDB", () => {
    const login: Login = {
        url: "s3://backups/orders/1/files/2",
        endpoint: "https://s3.example.com",
        id: "the-id",
        key: "se/cr+et'",
    };
    const SUCCEEDED = bodyOf("cockroachdb/sql-backup-tsv--succeeded");
    const hex = (name: string) => Buffer.from(name).toString("hex");

    /** A dump whose client answers by the first rule that fits, and fails where the answer is an error. */
    function scripted(version: string, ...rules: readonly (readonly [RegExp, string | Error])[]) {
        const sent: string[] = [];
        const answers: typeof rules = [
            ...rules,
            [/^(BACKUP|RESTORE)/, SUCCEEDED],
            [/SHOW BACKUP/, `encode\n${hex("app")}\n${hex('o"dd')}\n`],
            [/^SELECT job_id/, "job_id\n"],
            [/^/, ""],
        ];
        const run = (command: readonly string[], { input = "" } = {}) => {
            if (command[0] === "install") return Promise.resolve("");
            expect(command).toContain("--host=orders.shop:26257");
            expect(command.join(" ")).not.toContain("AWS");
            sent.push(input.replaceAll(urlOf(login), "URL"));
            const [, answer] = answers.find(([pattern]) => pattern.test(input))!;
            return answer instanceof Error ? Promise.reject(answer) : Promise.resolve(answer);
        };
        const dump = {
            clock: new TestClock(),
            runner: { run },
            cluster: { database: "app", version, writeHost: "orders.shop" },
            files: () => Promise.resolve(login),
        } as unknown as Dump;
        return { dump, sent };
    }

    test("the URL has encoded keys and a path-style endpoint, or asks for the nodes' own identity", () => {
        expect(urlOf(login)).toBe(
            "s3://backups/orders/1/files/2?AWS_ACCESS_KEY_ID=the-id&AWS_SECRET_ACCESS_KEY=se%2Fcr%2Bet%27" +
                "&AWS_ENDPOINT=https%3A%2F%2Fs3.example.com&AWS_USE_PATH_STYLE=true&AWS_REGION=us-east-1",
        );
        expect(urlOf({ url: "s3://b/p" })).toBe("s3://b/p?AUTH=implicit");
    });

    test("a backup reads a time after its start, so it has every write that was acknowledged before", async () => {
        const { dump, sent } = scripted("26.2.2");
        await dumper.make(dump);
        expect(sent).toEqual(["BACKUP INTO 'URL' AS OF SYSTEM TIME '-10s';"]);
        expect(dump.clock.now()).toBe(10);
    });

    test("a load cancels an earlier one, and replaces each database of the backup", async () => {
        const { dump, sent } = scripted("26.2.2");
        await dumper.load(dump);
        expect(sent).toEqual([
            expect.stringContaining("WITH check_files"),
            expect.stringMatching(/^CANCEL JOBS/),
            expect.stringMatching(/^SELECT job_id/),
            "RESTORE SYSTEM USERS FROM LATEST IN 'URL';",
            'DROP DATABASE IF EXISTS "app" CASCADE;\nDROP DATABASE IF EXISTS "o""dd" CASCADE;',
            `RESTORE DATABASE "app", "o""dd" FROM LATEST IN 'URL' WITH GRANTS;`,
            'USE "app";\nREASSIGN OWNED BY root TO "app";',
        ]);
        const older = scripted("25.4.3");
        await dumper.load(older.dump);
        expect(older.sent.join()).not.toContain("GRANTS");
    });

    test("a missing file fails a verification, and a load before anything is dropped", async () => {
        const missing = new Error(bodyOf("cockroachdb/sql-show-backup--files-missing"));
        const { dump, sent } = scripted("26.2.2", [/SHOW BACKUP/, missing]);
        await expect(dumper.check(dump)).rejects.toThrow("files are missing");
        await expect(dumper.load(dump)).rejects.toThrow("files are missing");
        expect(sent.join()).not.toContain("DROP");
    });

    test("a job that has not succeeded is a failure, and no error has a key", async () => {
        const paused = scripted("26.2.2", [/^RESTORE/, SUCCEEDED.replace("succeeded", "paused")]);
        await expect(dumper.load(paused.dump)).rejects.toThrow("job is paused");
        const quoting = scripted("26.2.2", [/SHOW BACKUP/, new Error(`IN '${urlOf(login)}'`)]);
        await expect(dumper.check(quoting.dump)).rejects.toThrow(
            "AWS_ACCESS_KEY_ID=...&AWS_SECRET_ACCESS_KEY=...&AWS_ENDPOINT",
        );
    });
});

test("YugabyteDB's own roles are neither created again nor changed", () => {
    const own = ["postgres", "yb_db_admin", "yb_extension", "yb_fdw", "yugabyte"];
    const statements = bodyOf("yugabytedb/ysql-dumpall--roles");
    expect(statements).toContain("ALTER ROLE yugabyte");
    expect(newRoles(statements, own, "app")).not.toContain(" ROLE ");
});
