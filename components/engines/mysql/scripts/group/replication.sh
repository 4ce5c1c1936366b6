# Queries for the state of a server in group replication. Sourced by status.sh and upgrade-check.sh.
# shellcheck shell=bash

# Prints a query that returns "in" when the server takes part and is caught up, or else the reason. The queue has transactions that are
# received and not yet applied.
in_and_caught_up() {
  cat <<'SQL'
SELECT COALESCE((SELECT CASE
    WHEN m.member_state <> 'ONLINE' THEN m.member_state
    WHEN s.count_transactions_remote_in_applier_queue > 1000 THEN 'has more than 1000 transactions to apply'
    ELSE 'in' END
  FROM performance_schema.replication_group_members m
  JOIN performance_schema.replication_group_member_stats s USING (member_id) WHERE m.member_id=@@server_uuid), 'OFFLINE')
SQL
}

role_and_state() {
  cat <<'SQL'
SELECT COALESCE(NULLIF(m.member_role, ''), '-'), COALESCE(NULLIF(m.member_state, ''), 'OFFLINE'), REPLACE(@@global.gtid_executed, '\n', '')
FROM performance_schema.replication_group_members m RIGHT JOIN (SELECT 1) one ON m.member_id = @@server_uuid
SQL
}
