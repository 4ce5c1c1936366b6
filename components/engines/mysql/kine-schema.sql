-- The table of Kine 0.16 (pkg/drivers/mysql), with its indexes in one statement. Kine can create it itself. But when two instances start
-- at the same moment, the second one would work without the indexes that the first one is still creating.
-- Only `name` differs. Kine's own type is ASCII and ignores case and trailing spaces, so a request for the role ADMIN would get admin.
-- Kine inserts with IGNORE, so MySQL cuts off a name that is too long, in every sql_mode. The spare byte lets the check refuse that row.
CREATE TABLE IF NOT EXISTS kine (
    id BIGINT UNSIGNED AUTO_INCREMENT,
    name VARBINARY(1025) CHECK (LENGTH(name) <= 1024),
    created INTEGER,
    deleted INTEGER,
    create_revision BIGINT UNSIGNED,
    prev_revision BIGINT UNSIGNED,
    lease INTEGER,
    value MEDIUMBLOB,
    old_value MEDIUMBLOB,
    PRIMARY KEY (id),
    INDEX kine_name_index (name),
    INDEX kine_name_id_index (name, id),
    INDEX kine_id_deleted_index (id, deleted),
    INDEX kine_prev_revision_index (prev_revision),
    UNIQUE INDEX kine_name_prev_revision_uindex (name, prev_revision)
);
