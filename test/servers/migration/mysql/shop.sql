-- The old database of the tests: a shop's schema, and a table with every column type and its extreme values.
SET NAMES utf8mb4;
CREATE USER owner IDENTIFIED BY 'owner', dba IDENTIFIED BY 'dba';
CREATE USER reader IDENTIFIED BY 'reader' PASSWORD EXPIRE INTERVAL 90 DAY FAILED_LOGIN_ATTEMPTS 5 PASSWORD_LOCK_TIME 1;
CREATE USER clerk IDENTIFIED BY 'clerk' REQUIRE SSL WITH MAX_USER_CONNECTIONS 7;
CREATE ROLE reporting;
GRANT ALL ON *.* TO dba WITH GRANT OPTION;
GRANT ALL ON `%hop`.* TO owner;

CREATE TABLE written (id BIGINT PRIMARY KEY);
CREATE TABLE audit (n BIGINT AUTO_INCREMENT PRIMARY KEY, id BIGINT, at TIMESTAMP(6) DEFAULT CURRENT_TIMESTAMP(6));
CREATE DEFINER = root@'%' TRIGGER noting AFTER INSERT ON written FOR EACH ROW INSERT INTO audit (id) VALUES (NEW.id);

CREATE TABLE customers (
    id INT(10) UNSIGNED AUTO_INCREMENT PRIMARY KEY,
    email VARCHAR(100) NOT NULL UNIQUE,
    name VARCHAR(100) CHARACTER SET latin1 DEFAULT 'Müller' COMMENT 'für Briefe',
    digest CHAR(32),
    note TEXT,
    token BINARY(16) DEFAULT (UUID_TO_BIN(UUID())),
    changed TIMESTAMP NOT NULL DEFAULT CURRENT_TIMESTAMP ON UPDATE CURRENT_TIMESTAMP,
    KEY lower_email ((LOWER(email))), KEY prefix (name(5) DESC) INVISIBLE, FULLTEXT (note),
    CONSTRAINT has_at CHECK (email LIKE '%@%' AND email <> 'it''s')
) COMMENT 'people';
CREATE DEFINER = owner TRIGGER hashing BEFORE INSERT ON customers FOR EACH ROW SET NEW.digest = MD5(NEW.email);
CREATE DEFINER = owner TRIGGER lowering BEFORE INSERT ON customers FOR EACH ROW PRECEDES hashing SET NEW.email = LOWER(NEW.email);
CREATE TABLE orders (
    id BIGINT AUTO_INCREMENT PRIMARY KEY,
    customer INT UNSIGNED NOT NULL,
    total DECIMAL(10, 2) NOT NULL DEFAULT 0,
    state ENUM('open', 'paid') NOT NULL DEFAULT 'open',
    tax DECIMAL(12, 4) AS (total * 0.19) STORED,
    label VARCHAR(40) AS (CONCAT('no. ', total)) VIRTUAL,
    CONSTRAINT placed_by FOREIGN KEY (customer) REFERENCES customers (id) ON DELETE CASCADE
);
CREATE TABLE visits (day DATE, n INT, PRIMARY KEY (day, n))
    PARTITION BY RANGE (YEAR(day)) (PARTITION p2020 VALUES LESS THAN (2021), PARTITION p2021 VALUES LESS THAN (2022));
CREATE TABLE `odd	name
``ü'; --` (`a	b
.c` INT PRIMARY KEY);
SET sql_generate_invisible_primary_key = ON;
CREATE TABLE keyless (a INT);
SET sql_generate_invisible_primary_key = OFF;
INSERT INTO customers (email, note) VALUES ('A@example.com', 'first'), ('b@example.com', NULL), ('c@example.com', ''), ('d@example.com', 'x');
INSERT INTO orders (customer, total) VALUES (1, 19.99), (2, 5), (4, 7);
INSERT INTO visits VALUES ('2020-05-05', 1), ('2021-05-05', 2);
INSERT INTO keyless VALUES (1), (1);
INSERT INTO `odd	name
``ü'; --` VALUES (1);

CREATE DEFINER = owner FUNCTION net(gross DECIMAL(10, 2)) RETURNS DECIMAL(10, 2) DETERMINISTIC COMMENT 'without tax' RETURN gross / 1.19;
CREATE DEFINER = owner VIEW sums AS SELECT c.email, SUM(net(o.total)) AS net, GROUP_CONCAT(o.state ORDER BY o.id SEPARATOR ', ') AS states,
    CASE WHEN COUNT(*) > 1 THEN 'many' ELSE 'one' END AS kind FROM customers c LEFT JOIN orders o ON o.customer = c.id GROUP BY c.email;
CREATE VIEW best AS WITH ranked AS (SELECT email, RANK() OVER (ORDER BY net DESC) AS place FROM sums) SELECT email FROM ranked WHERE place = 1;
CREATE DEFINER = owner SQL SECURITY INVOKER VIEW open_orders AS SELECT id, total FROM orders WHERE state = 'open' AND NOT total IN (1, -2) WITH CHECK OPTION;
CREATE FUNCTION who() RETURNS TEXT NO SQL RETURN CURRENT_USER();
SET sql_mode = 'ANSI', character_set_client = latin1, collation_connection = latin1_swedish_ci;
CREATE DEFINER = owner PROCEDURE "greet"() SELECT HEX('ü' || 'x');
SET sql_mode = DEFAULT;
CREATE TABLE western (id INT PRIMARY KEY, a VARCHAR(9) CHECK (a <> 'é'), b VARCHAR(20) AS (CONCAT(a, 'é')), c VARCHAR(9) DEFAULT (LOWER('É')));
CREATE VIEW greeting AS SELECT 'grüß' AS a, CONCAT(name, 'ü') AS b FROM customers WHERE name <> 'ä';
SET NAMES utf8mb3;
CREATE VIEW legacy AS SELECT 'grüß' AS a, CAST(id AS CHAR) AS b, DATE_FORMAT(changed, '%Y') AS c, COUNT(*) FROM customers GROUP BY id;
SET NAMES utf8mb4;
CREATE TABLE eastern (id INT PRIMARY KEY, a VARCHAR(9) CHECK (a NOT IN ('я', 'a\\b')), b VARCHAR(20) AS (CONCAT(a, '表')), j JSON DEFAULT (JSON_ARRAY()),
    c INT AS (j ->> '$.n') STORED, d VARCHAR(9) DEFAULT '😀', KEY tags ((CAST(j -> '$.tags' AS UNSIGNED ARRAY))), CHECK (a REGEXP '^[a-z]' OR NOT c > -1));
INSERT INTO western (id, a) VALUES (1, 'a');
INSERT INTO eastern (id, a) VALUES (1, 'a');
CREATE VIEW mixed AS SELECT o.id, (SELECT MAX(n) FROM visits v WHERE v.n > o.id) AS most, o.total BETWEEN 1 AND 2, IF(state = 'open', -1, 1e3) AS sign,
        CURDATE() - INTERVAL 1 DAY AS yesterday, CONVERT('😀' USING utf8mb4) COLLATE utf8mb4_bin AS face
    FROM orders o JOIN (SELECT id FROM customers WHERE email NOT LIKE 'x%' LIMIT 9) c USING (id) WHERE EXISTS (SELECT 1 FROM keyless) AND o.id IN (SELECT id FROM audit)
    UNION ALL SELECT 1, 2, 3, 4, NULL, NULL ORDER BY 1;
ALTER SCHEMA COLLATE latin1_bin;
CREATE FUNCTION collated(a CHAR(1)) RETURNS TEXT NO SQL RETURN COLLATION(a);
ALTER SCHEMA COLLATE utf8mb4_0900_ai_ci;
SET time_zone = '+02:00';
CREATE DEFINER = owner EVENT nightly ON SCHEDULE EVERY 1 DAY STARTS '2037-01-01 03:00:00' DO DELETE FROM visits WHERE n < 0;
CREATE DEFINER = owner EVENT paused ON SCHEDULE EVERY 1 SECOND DISABLE DO DELETE FROM visits;
GRANT SELECT ON sums TO reporting;
GRANT reporting TO reader;
SET DEFAULT ROLE reporting TO reader;
GRANT SELECT (id, total), UPDATE (state) ON orders TO clerk;
GRANT EXECUTE ON FUNCTION net TO clerk;

SET sql_mode = 'NO_AUTO_VALUE_ON_ZERO,ALLOW_INVALID_DATES', time_zone = '+00:00';
CREATE TABLE types (
    id INT AUTO_INCREMENT PRIMARY KEY, ti TINYINT, flag BOOL, si SMALLINT(4) ZEROFILL, mi MEDIUMINT, bi BIGINT, ub BIGINT UNSIGNED,
    de DECIMAL(65, 30), fl FLOAT, fd FLOAT(9, 4), db DOUBLE, dd DOUBLE(20, 5), b1 BIT(1), b64 BIT(64),
    da DATE, dt DATETIME(6), ts TIMESTAMP(6) NULL, tm TIME(6), yr YEAR,
    ch CHAR(5), vc VARCHAR(20), l1 VARCHAR(5) CHARACTER SET latin1, cy TINYTEXT CHARACTER SET cp1251, sj VARCHAR(5) CHARACTER SET sjis,
    wide VARCHAR(5) CHARACTER SET utf16, m3 MEDIUMTEXT CHARACTER SET utf8mb3, lt LONGTEXT, bn BINARY(4), vb VARBINARY(9), bl BLOB, lb LONGBLOB,
    en ENUM('2', '1', '', 'ä'), st SET('b', 'a', '1'), js JSON, ge GEOMETRY, pt POINT SRID 4326, hidden INT INVISIBLE
);
INSERT INTO types (id) VALUES (0);
INSERT INTO types VALUES
    (1, -128, 0, 1, -8388608, -9223372036854775808, 0, '-99999999999999999999999999999999999.999999999999999999999999999999', 1234567, 99999.99,
        -1.2345678901234567e-300, 0.00001, 0, 0, '0000-00-00', '0000-00-00', '0000-00-00', '-838:59:59', 0,
        '', '', '', '', '', '', '', '', '', '', '', '', 'none', '', 'null', ST_GeomFromText('GEOMETRYCOLLECTION()'), NULL),
    (2, 127, 1, 65535, 8388607, 9223372036854775807, 18446744073709551615, '0.000000000000000000000000000001', 3.4028234663852886e38, 151.2093,
        1.7976931348623157e308, 123456789012345.12345, 1, 18446744073709551615, '9999-12-31', '9999-12-31 23:59:59.999999',
        '2038-01-19 03:14:07.999999', '838:59:59', 2155, ' a ', 'a\t\n\r\0\\''😀  ', x'81FF', x'98FF', x'815F5C', '😀', 'NULL', REPEAT('ü', 70000),
        x'00', x'005C270A1A', x'FF00', REPEAT(x'00FF', 7000000), '', 'a,1',
        JSON_OBJECT('price', 1.10, 'sum', CAST(5 AS DECIMAL), 'big', 12345678901234567890.123456789, 'k"😀', JSON_ARRAY(DATE '2020-02-29',
            TIME '-01:02:03.4', TIMESTAMP '2020-01-01 01:01:01', x'00FF', JSON_OBJECT('z', -0.50), 0.1e0, 2e0, 'a\n"', TRUE, NULL, JSON_ARRAY())),
        ST_GeomFromText('POLYGON((0 0,1 0,1 1,0 0))', 3857), ST_GeomFromText('POINT(-33.86785 151.20732)', 4326)),
    (3, 0, 0, 0, 0, 0, 0, 0, 151.20929, 0, -0e0, 0, 0, 1, '2021-02-31', '1000-01-01', '1970-01-01 00:00:01', '00:00:00.000001', 1901,
        'N', 'N', 'ü', 'я', '表', 'a', 'ü', 'N', 'abcd', ' ', 'N', 'N', '1', 'b',
        JSON_ARRAY(-0.000000000000012345678901234567e0, 0.9999999999999999e0, 985.6906946328695e0, 1e308, -0e0, 18446744073709551615), POINT(1e-300, -0e0), NULL),
    (4, 0, 0, 0, 0, 0, 0, 0, 1.401298464324817e-45, 0, 5e-324, 0, 0, 1, NULL, NULL, NULL, NULL, NULL,
        '', '', '', '', '', '', '', '', '', '', '', '', 'ä', '', CAST(1.5 AS JSON), NULL, NULL);
UPDATE types SET hidden = id + 7, fl = IFNULL(fl, -0e0) WHERE id <> 2;
