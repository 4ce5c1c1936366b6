// Clients and servers print a failed statement with its text, and logs and Pulumi's errors show that text. So a statement contains
// only a password's verifier (PostgreSQL), or its errors come without the statement.
import { readdirSync, readFileSync } from "node:fs";
import path from "node:path";
import { describe, expect, test } from "vitest";

/** For each engine, the script that runs its statements, and the code in it that hides a failed statement. */
const CLIENTS: Readonly<Record<string, { file: string; hides: RegExp }>> = {
    cockroachdb: { file: "engines/cockroachdb/scripts/family.sh", hides: /\^DETAIL: source SQL/ },
    mysql: { file: "engines/mysql/scripts/sql.sh", hides: /%% near / },
    yugabytedb: { file: "engines/yugabytedb/scripts/yugabyte.sh", hides: /VERBOSITY=terse/ },
};

/** Scripts in which psql and ysqlsh may print their statements, with the reason. */
const TALKATIVE: Readonly<Record<string, string>> = {
    "engines/postgresql/scripts/pooler.sh": "its errors are not shown",
    "engines/postgresql/scripts/client.sh": "a person's own statements, on that person's terminal",
    "engines/yugabytedb/scripts/client.sh": "a person's own statements, on that person's terminal",
};

const PASSWORD = /(PASSWORD\s*=?|IDENTIFIED BY)\s*'\$\(/;
/** A client that is called without the engine's own functions, and whose output is shown. */
const BY_ITSELF = /^(?!.*without_|.*>\/dev\/null).*(?:^|[ (])(?:mysqld?|ysqlsh|"\$PROGRAM" sql) -/m;

const root = path.resolve(import.meta.dirname, "../../components");
const texts = new Map(
    readdirSync(root, { recursive: true, encoding: "utf8" })
        .filter((file) => file.endsWith(".sh"))
        .sort()
        .map((file) => [file, readFileSync(path.join(root, file), "utf8")]),
);
const filesWhere = (holds: (text: string) => boolean): string[] =>
    [...texts].filter(([, text]) => holds(text)).map(([file]) => file);

describe("a statement that fails", () => {
    test.each(Object.entries(CLIENTS))("is printed without its password: %s", (engine, client) => {
        expect(texts.get(client.file)).toMatch(client.hides);
        const files = filesWhere((text) => PASSWORD.test(text));
        const own = files.filter((file) => file.startsWith(`engines/${engine}/`));
        expect(own).not.toEqual([]);
        const joined = (file: string) => texts.get(file)!.replaceAll("\\\n", "");
        expect(own.filter((file) => BY_ITSELF.test(joined(file)))).toEqual([]);
    });

    test("is covered for every engine whose scripts have a password in a statement", () => {
        const files = filesWhere((text) => PASSWORD.test(text));
        const engines = new Set(files.map((file) => file.split("/")[1]));
        expect([...engines].sort()).toEqual(Object.keys(CLIENTS).sort());
    });

    test("has no password in it on PostgreSQL", () => {
        const files = filesWhere((text) => PASSWORD.test(text));
        expect(files.filter((file) => file.startsWith("engines/postgresql/"))).toEqual([]);
    });

    test("is printed without its text by every script that runs psql or ysqlsh", () => {
        const calls = /^[^#\n]*?(?:^|[\s/])(psql|ysqlsh"?) ["-]/m;
        const talkative = filesWhere(
            (text) => calls.test(text) && !text.includes("VERBOSITY=terse"),
        );
        expect(talkative).toEqual(Object.keys(TALKATIVE).sort());
    });
});
