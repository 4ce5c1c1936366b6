#!/usr/bin/env bash
# The members' state, from the cluster record and from each member's own replication (replication.sh).
set -uo pipefail
source "${BASH_SOURCE%/*}/record.sh"
source "${BASH_SOURCE%/*}/sql.sh"
source "${BASH_SOURCE%/*}/replication.sh"
source "${BASH_SOURCE%/*}/advice.sh"

# Prints the disk space that data and binary logs take.
used_at() { # HOST
  local data logs SQL_SECONDS=3
  data=$(sql_at "$1" 2>/dev/null <<<'SELECT ROUND(SUM(file_size) / 1048576) FROM information_schema.innodb_tablespaces') || return
  logs=$(sql_at "$1" 2>/dev/null <<<'SHOW BINARY LOGS' | cut -f 2 | paste -s -d + -) || return
  echo "$data + $(((logs) / 1048576)) MiB"
}

# Prints why a member does not apply transactions, or cannot join.
errors_at() { # HOST
  local table statement=''
  for table in applier_status_by_coordinator applier_status_by_worker connection_status; do
    statement+="${statement:+ UNION }SELECT CONCAT('  ', REPLACE(last_error_message, '\n', ' '))
      FROM performance_schema.replication_$table WHERE last_error_number <> 0"
  done
  sql_at "$1" 2>/dev/null <<<"$statement"
}

# A table that only the primary has was created without the binary log, and would be lost with the primary. A member's tables are compared
# only when it has all transactions of the primary. From a member that is behind, the query returns nothing, not even quorum.cluster, which
# every member has.
readonly TABLES="SELECT CONCAT(table_schema, '.', table_name) FROM information_schema.tables
  WHERE table_schema NOT IN ('mysql', 'sys', 'information_schema', 'performance_schema')"
tables='' until=''
read_tables() { # HOST of the primary
  tables=$(sql_at "$1" 2>/dev/null <<<"$TABLES" | LC_ALL=C sort) &&
    until=$(sql_at "$1" 2>/dev/null <<<"SELECT REPLACE(@@global.gtid_executed, '\n', '')") || tables=''
}
missing_at() { # HOST
  local theirs missing
  theirs=$(sql_at "$1" 2>/dev/null <<<"$TABLES AND GTID_SUBSET('$until', @@global.gtid_executed)" | LC_ALL=C sort) && [[ -n $theirs ]] ||
    return
  missing=$(LC_ALL=C comm -23 <(echo "$tables") <(echo "$theirs") | head -n 5 | paste -s -d ' ')
  [[ -z $missing ]] || echo "  lacks what the primary has: $missing. These tables would be lost if this member became the primary." \
    "Copy this member again (docs/engines/mysql.md, recipes)"
}

# During a migration the follower starts the channel, and events wait for the cutover (archive/migration/state.ts).
readonly IS_MIGRATING="EXISTS (SELECT 1 FROM information_schema.tables WHERE table_schema = 'quorum' AND table_name = 'origin')"

channels_at() { # HOST
  sql_at "$1" 2>/dev/null <<<"SELECT CONCAT('  its channel ', channel_name, ' from ', host, ' is ', service_state,
    IF(service_state = 'OFF' AND NOT $IS_MIGRATING, ': set its filter again, and then start it on the primary (docs/import.md)', '')) $CHANNELS"
}

# Prints where a server differs from quorum:settings.
settings_at() { # HOST
  local others differences=''
  others=$(sql_at "$1" 2>/dev/null <<<"$(is_outdated)
    UNION SELECT variable_name FROM performance_schema.persisted_variables WHERE variable_name IN ($(wanted_names)) ORDER BY 1") &&
    differences=$(differences_at "$1" 2>/dev/null) || others=-
  case $others in
    '') ;;
    -) echo "  does not say which settings it has" ;;
    *report_host*) echo "  runs without the newest quorum:settings: their update has not reached this member. Run pulumi up" ;;
    *) echo "  has other values than quorum:settings, by SET PERSIST: ${others//$'\n'/, }. Run RESET PERSIST there, and delete its pod" ;;
  esac
  [[ -z $differences ]] || echo "  has other values than quorum:settings: $differences. Correct quorum:settings, or undo a SET GLOBAL"
}

# Prints the scheduled events that replication has disabled, and the primary's agent has not enabled again (agent/chores.ts).
events_at() { # HOST of the primary
  sql_at "$1" 2>/dev/null <<<"SELECT CONCAT('  event ', event_schema, '.', event_name, ' does not run here. If that stays so, the log ',
      'of the container agent says why, and its definer can run ALTER EVENT ... ENABLE')
    FROM information_schema.events WHERE status LIKE '%SIDE_DISABLED' AND NOT $IS_MIGRATING
      AND (event_schema, event_name) NOT IN (SELECT * FROM quorum.disabled_events)"
}

# Prints when a server has not loaded the newest certificate. Its agent does that, and only logs a failure.
certificate_at() { # HOST
  local newest
  newest=$("$TOOLS/openssl" x509 -noout -enddate -in "$CERTIFICATES/node.crt" 2>/dev/null) || return
  sql_at "$1" 2>/dev/null <<<"SELECT CONCAT('  has not loaded the newest certificate, and its own ends at ', value,
      '. If that stays so for minutes, the log of the container agent says why')
    FROM performance_schema.tls_channel_status
    WHERE channel = 'mysql_main' AND property = 'Ssl_server_not_after' AND value <> '${newest#*=}'"
}

record_read || { log "the cluster record cannot be read"; exit 1; }
printf 'cluster %s, writes go to %s (%s)\n' "${record_cluster_id:-not formed}" "${record_primary:-nobody}" "${record_address:-no address}"
printf '%-24s %-10s %-12s %-22s %s\n' MEMBER ROLE REPLICATION 'DATA + LOGS' TRANSACTIONS
read_tables "$(address_of "${record_primary:-nobody}")"
for member in ${record_members//,/ }; do
  host=$(address_of "$member")
  answers=1
  row=$(role_and_state | sql_at "$host" 2>/dev/null) || { row=$'-\tunreachable\t-' answers=''; }
  IFS=$'\t' read -r role state gtids <<<"$row"
  printf '%-24s %-10s %-12s %-22s %s\n' "$member" "$role" "$state" "$([[ -z $answers ]] || used_at "$host")" "$gtids"
  if list_has "$(annotation full)" "$member"; then echo "  its disk is full: it takes no writes"; fi
  if [[ -n $answers ]]; then
    errors_at "$host"
    channels_at "$host"
    settings_at "$host"
    certificate_at "$host"
    [[ $member != "$record_primary" ]] || events_at "$host"
    [[ -z $tables ]] || missing_at "$host"
  else
    echo "  $(look_at "$member")"
  fi
done
tell_edited_passwords
