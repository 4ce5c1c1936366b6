# Queries for the state of a server in asynchronous replication. Sourced by status.sh, upgrade-check.sh and handover.sh.
# shellcheck shell=bash disable=SC2154 # the scripts that source this file set MAX_LAG

# Prints a query that returns "in" when the server takes part and is caught up, or else the reason. The agent answers the readiness probe by
# the same rule (agent/decide/health.ts).
in_and_caught_up() {
  cat <<SQL
SELECT CASE
  WHEN @@global.super_read_only = 0 THEN 'in'
  WHEN (SELECT COUNT(*) FROM performance_schema.replication_applier_status WHERE service_state='ON') = 0
    THEN 'replication is not applying'
  WHEN NOT EXISTS (SELECT 1 FROM performance_schema.replication_connection_status
      WHERE channel_name='' AND (service_state='ON' OR (service_state='CONNECTING'
        AND last_heartbeat_timestamp > NOW() - INTERVAL $MAX_LAG SECOND)))
    THEN 'no connection to the primary'
  WHEN ($SECONDS_BEHIND) > $MAX_LAG
    THEN 'more than $MAX_LAG seconds behind'
  ELSE 'in' END
SQL
}

role_and_state() {
  cat <<'SQL'
SELECT IF(@@global.super_read_only, 'replica', 'primary'),
  COALESCE((SELECT service_state FROM performance_schema.replication_connection_status WHERE channel_name=''), '-'),
  REPLACE(@@global.gtid_executed, '\n', '');
SQL
}
