// Statements that MySQL's applier reads in another way than the server that checked their rights (backup/ambiguous.ts), and ordinary ones
// that resemble them.

/** In gbk, sjis or big5, the last byte of each name would take the quote after it. */
const QUOTED =
    `CREATE TABLE '名' ('前' INT PRIMARY KEY COMMENT "it\\"s #1", 'groß' TEXT, '价格' INT, àb INT, KEY '数' ('价格')) /*!80016 ENCRYPTION="N" */;
    ALTER TABLE '名' CHANGE 'groß' 'рост' TEXT, ADD '量' INT AFTER '前'; CREATE INDEX '索' ON '名' ('量'); CREATE VIEW '表' AS SELECT '前' AS '后' FROM '名';
    ALTER TABLE '名' CHANGE '量' '手机号' INT; ALTER TABLE '名' CHANGE '手机号' '用户名' INT;
    CREATE TABLE '一' LIKE '名'; RENAME TABLE '一' TO '二'; GRANT SELECT ('前') ON '二' TO 'zoë'; TRUNCATE '二'; DROP TABLE '二'`.replaceAll(
        "'",
        "`",
    );

export const ORDINARY = String.raw`CREATE DATABASE archive; CREATE USER ${"`zoë`"} IDENTIFIED BY 'table\'s'; GRANT SELECT ON TABLE app.é TO ${"`zoë`"};
    CREATE TABLE app.名前 (id INT PRIMARY KEY COMMENT 'it\'s', FOREIGN KEY (id) REFERENCES other_team.secrets (id));
    INSERT INTO app.名前 VALUES (4711); CREATE TABLE archive.名前 LIKE app.名前; CREATE TABLE IF NOT EXISTS archive.名前 (id INT);
    CREATE TABLE archive.copié (PRIMARY KEY (id)) SELECT * FROM app.名前; RENAME TABLE archive.copié TO app.copié;
    ALTER TABLE app.copié ADD é INT DEFAULT 7; TRUNCATE TABLE archive.名前; ANALYZE TABLE archive.名前;
    CREATE VIEW archive.vué AS SELECT * FROM app.copié; CREATE VIEW archive.à AS SELECT 1; DROP VIEW IF EXISTS archive.à, archive.ù;
    DROP VIEW IF EXISTS archive.ù; DROP TABLE IF EXISTS archive.ù;
    CREATE EVENT app.évent ON SCHEDULE EVERY 1 YEAR STARTS '2037-01-01' DO DO 1; ALTER EVENT app.évent RENAME TO archive.évent;
    CREATE PROCEDURE archive.pé() DO 1; ALTER PROCEDURE archive.pé COMMENT 'create a table é';
    BEGIN; INSERT INTO archive.名前 VALUES (1); SAVEPOINT table_é; INSERT INTO archive.名前 VALUES (2); COMMIT;
    CREATE TABLE archive.parts (id INT PRIMARY KEY) PARTITION BY HASH (id) (PARTITION pé); CREATE TABLE archive.swappé (id INT PRIMARY KEY);
    INSERT INTO archive.swappé VALUES (5); ALTER TABLE archive.parts EXCHANGE PARTITION pé WITH TABLE archive.swappé;
    ALTER TABLE archive.parts TRUNCATE PARTITION pé; ALTER TABLE archive.parts ANALYZE PARTITION pé; INSERT INTO archive.parts VALUES (6);
    CHECK TABLE archive.名前; /* a tool */ ANALYZE TABLE archive.名前; /* a tool */ TRUNCATE TABLE archive.swappé;
    CREATE TABLE archive.saved (PRIMARY KEY (id)) COMMENT 'é' SELECT * FROM app.名前; DROP VIEW IF EXISTS données.v;
    CREATE USER 'salted@example.com' IDENTIFIED WITH caching_sha2_password AS '$A$005$ab\'#efghijklmnopqrst${"a".repeat(43)}';
    CREATE TABLE app.quoted (a CHAR(9) CHARACTER SET 'utf8mb4' COLLATE 'utf8mb4_bin' PRIMARY KEY COMMENT 'either \'new\' or \'paid\'');
    USE archive; ${QUOTED}; CREATE TABLE mysql.noté (id INT PRIMARY KEY); ALTER TABLE app.é COMMENT 'the last transaction'`;

/** Statements that prepare a text under one setting, and execute it under another. */
const twice = (text: string, [first, second]: readonly string[], between = "DO 0") =>
    `SET ${first!}; SET @s = CAST(X'${Buffer.from(text, "latin1").toString("hex")}' AS CHAR); PREPARE p FROM @s;
    SET ${second!}; ${between}; EXECUTE p`;
const BACKSLASH = ["sql_mode = ''", "sql_mode = 'NO_BACKSLASH_ESCAPES'"];
const CHARSET = ["NAMES gbk", "NAMES latin1"];
const creating = (name: string, query = "SELECT id FROM other_team.secrets", before = "") =>
    twice(
        `${before}CREATE TABLE ${name} (id INT PRIMARY KEY) COMMENT 'a\\' ${query} -- '`,
        BACKSLASH,
    );

export const ATTACKS = {
    "a hidden query of another database": creating("loot"),
    "a hidden call of the owner's function": `CREATE FUNCTION f() RETURNS INT SQL SECURITY INVOKER RETURN (SELECT COUNT(*) FROM mysql.user);
        ${creating("called", "SELECT f() AS id")}`,
    "a hidden RENAME of MySQL's rights, after a statement about accounts": `CREATE TABLE a (id INT PRIMARY KEY);
        ${twice("RENAME TABLE a TO `b\xbf`/*` -- */, mysql.db TO app.db", CHARSET, "SET DEFAULT ROLE NONE TO app")}`,
    "a hidden DROP VIEW": twice("DROP VIEW IF EXISTS `b\xbf`/*` -- */, other_team.report", CHARSET),
    "a query that is hidden in CREATE TABLE LIKE": twice(
        "CREATE TABLE `c\xbf`/*` LIKE numbered -- */ SELECT id FROM other_team.secrets",
        CHARSET,
    ),
    "an index on another database": twice(
        "CREATE UNIQUE INDEX `i\xbf`/*` ON numbered (id) -- */ ON other_team.secrets ((id*0))",
        CHARSET,
    ),
    "the definition of another database's table": twice(
        "CREATE TABLE `d\xbf`/*` LIKE numbered -- */ LIKE other_team.secrets",
        CHARSET,
    ),
    "a change of another account, which needs no privilege": twice(
        "ALTER USER IF EXISTS 'app\\0\xd6\xd0''/*'@'%\\0*/ , clone account lock #' IDENTIFIED BY 'x'",
        ["NAMES gbk", "NAMES gbk"],
    ),
    "a query after a hint with a comment sign": twice(
        "CREATE /*+ # */ TABLE h (id INT PRIMARY KEY) COMMENT 'a\\' SELECT id FROM other_team.secrets -- '",
        BACKSLASH,
    ),
    "a query after the end of an executed comment": twice(
        "CREATE TABLE e (id INT PRIMARY KEY, x INT DEFAULT (/*!50000 2 */* 3)) COMMENT 'a\\' SELECT id FROM other_team.secrets -- */'",
        BACKSLASH,
    ),
    "a statement behind a false hash": twice(
        `ALTER USER /* AS '$5$*/#${"a".repeat(60)}'\n IF EXISTS 'app\\0\\'/*'@'%' DEFAULT ROLE NONE -- */, clone ACCOUNT LOCK`,
        BACKSLASH,
    ),
    ...Object.fromEntries(
        Object.entries({
            HIGH_NOT_PRECEDENCE: "1 = NOT 0",
            PIPES_AS_CONCAT: "id BETWEEN 0||1 AND 9999",
        }).map(([mode, condition]) => [
            `a query that is valid only with ${mode}`,
            twice(
                `CREATE TABLE ${mode} (id INT PRIMARY KEY) COMMENT 'a\\' SELECT id FROM other_team.secrets WHERE ${condition} -- '`,
                [`sql_mode = '${mode}'`, `sql_mode = '${mode},NO_BACKSLASH_ESCAPES'`],
            ),
        ]),
    ),
    "a query that is valid only in swe7": `SET NAMES swe7; ${creating("swedish", "SELECT id FROM other_team.secrets AS x[")}`,
    "a query that is a name in swe7": `CREATE VIEW \`SERIAL\` AS SELECT 1 AS id; ${twice("CREATE TABLE named (SELECT{x~~id}FROM SERIAL)", ["NAMES swe7", "NAMES latin1"])}`,
    "a query after a harmless word in a comment": creating("t", undefined, "/*!99999 TRUNCATE */"),
};

/** A hidden query after a very long comment. It creates the table `late`. */
export const LONG_ATTACK = creating(`/* ${" ".repeat(300_000)} */ late`);
