// Asynchronous MySQL from 8.4 to the default version.
import { expect } from "vitest";
import { PREVIOUS_MYSQL } from "../../../sandbox/images/mysql.js";
import { NO_MICROMAMBA } from "../../harness/lacks.js";
import { journey, type Step } from "../../harness/pods/journey.js";
import { mysqlAsync } from "../../harness/pods/subjects.js";
import { handoverWithLock, primaryAtRest } from "../mysql/async-steps.js";
import { asRoot, sql } from "../mysql/steps.js";
import { LONGEST_HAND_OVER } from "../steps/restarts.js";

const NEXT = { image: mysqlAsync.image, version: mysqlAsync.config["version"] };
const REMOVED = { mysql_native_password: "ON", innodb_log_files_in_group: "2" };

const OLD_CODE = String.raw`USE app;
CREATE USER legacy IDENTIFIED WITH mysql_native_password BY 'secret';
CREATE TABLE old (id INT PRIMARY KEY, a CHAR(40), b CHAR(40) AS (CONCAT('it''s \\', MD5(a))), c CHAR(40) DEFAULT (SHA1(a)),
    CONSTRAINT digest CHECK (MD5(a) <> ''), INDEX hashed ((SHA(a))));
CREATE VIEW hashes AS SELECT MD5(a) FROM old;
CREATE TRIGGER hashing BEFORE INSERT ON old FOR EACH ROW SET NEW.a = md5 (NEW.a);
CREATE FUNCTION hashed(a TEXT) RETURNS TEXT RETURN SHA1(a);
CREATE EVENT nightly ON SCHEDULE EVERY 1 DAY DO DO MD5('a');
CREATE VIEW quoted AS SELECT 'it''s MD5(a)' AS a;
CREATE FUNCTION twice(a INT) RETURNS INT RETURN 2 * a;
CREATE TABLE fine (id INT PRIMARY KEY, a CHAR(80) AS (CONCAT('it''s MD5(', SHA2(id, 256))));
CREATE PROCEDURE keeps() INSERT INTO fine (id) SELECT twice(LENGTH('it''s MD5(a)'))`;

const REMEDIES = `USE app; ALTER USER legacy IDENTIFIED WITH caching_sha2_password BY 'secret';
DROP TABLE old; DROP VIEW hashes; DROP FUNCTION hashed; DROP EVENT nightly`;

const nextSeries: Step = {
    title: "one refusal names all that the next series has removed; after the remedies, the upgrade stops writes for at most 3 s",
    run: async (journey) => {
        const primary = await primaryAtRest(journey);
        const replica = (await journey.followers())[0]!;
        await sql(journey, primary, OLD_CODE);
        await asRoot(journey, replica, "SET PERSIST temptable_use_mmap = OFF");
        const before = await journey.everything();
        const { exitCode, output } = await journey.attempt(NEXT);
        expect(exitCode).not.toBe(0);
        const [refusal] = /REFUSED: .*No member was touched/.exec(output) ?? [output];
        for (const words of [
            ...Object.entries(REMOVED).map((pair) => `unknown variable '${pair.join("=")}'`),
            `SET PERSIST has set on ${replica}: temptable_use_mmap. Run RESET PERSIST`,
            "accounts: 'legacy'@'%' (mysql_native_password). Run ALTER USER",
            "calls: MD5() in check app.digest, MD5() in column app.old.b, MD5() in event app.nightly, MD5() in trigger app.hashing, " +
                "MD5() in view app.hashes, SHA() in default of app.old.c, SHA() in index app.old.hashed, SHA1() in function app.hashed. Change",
        ]) {
            expect(refusal).toContain(words);
        }
        expect(await journey.everything()).toEqual(before);

        await asRoot(journey, replica, "RESET PERSIST temptable_use_mmap");
        await sql(journey, primary, REMEDIES);
        await journey.check();
        await journey.up({ ...NEXT, settings: {}, allowChanges: [] });
        await primaryAtRest(journey);
        expect((await journey.check()).longestGap).toBeLessThan(LONGEST_HAND_OVER);
        expect(await sql(journey, primary, "CALL app.keeps(); SELECT @@version")).toMatch(/^9\./);
    },
};

journey(
    {
        ...mysqlAsync,
        title: "MySQL, upgrade from 8.4",
        cluster: "my-series",
        lack: NO_MICROMAMBA,
    },
    {
        features: {
            images: [PREVIOUS_MYSQL.image],
            config: {
                ...PREVIOUS_MYSQL,
                settings: REMOVED,
                allowChanges: [
                    "trust:server",
                    ...Object.keys(REMOVED).map((name) => `setting:${name}`),
                ],
            },
        },
        steps: [nextSeries, handoverWithLock],
    },
);
