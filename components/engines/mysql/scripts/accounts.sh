# The first statements of a new server. Sourced after sql.sh, by initialise.sh and by the origin job (archive/migration/copy.ts).
# shellcheck shell=bash

# Prints statements that create Quorum's accounts, outside of the binary log.
first_statements() {
  cat <<SQL
SET sql_log_bin=0;
ALTER USER root@localhost IDENTIFIED BY '$(secret root-password)';
CREATE USER quorum@'%' IDENTIFIED BY '$(secret admin-password)' REQUIRE SSL;
GRANT ALL ON *.* TO quorum@'%' WITH GRANT OPTION;
CREATE USER replication@'%' IDENTIFIED BY '$(secret replication-password)' REQUIRE SSL;
GRANT REPLICATION SLAVE, BACKUP_ADMIN, CONNECTION_ADMIN, GROUP_REPLICATION_STREAM ON *.* TO replication@'%';
CREATE USER clone@'%' IDENTIFIED BY '$(secret clone-password)' REQUIRE SSL;
GRANT BACKUP_ADMIN, CONNECTION_ADMIN, REPLICATION CLIENT ON *.* TO clone@'%';
GRANT SELECT ON performance_schema.* TO clone@'%';
SQL
  # Loads the named time zones, as the vendor's entry point does. An image may have none.
  if command -v mysql_tzinfo_to_sql >/dev/null && [[ -d /usr/share/zoneinfo ]]; then
    { echo 'USE mysql; SET autocommit=0;'; mysql_tzinfo_to_sql /usr/share/zoneinfo 2>/dev/null; echo 'COMMIT;'; }
  fi
}
