# Clients for MySQL. They read passwords from files, so no password is ever an argument or an environment variable.
# shellcheck shell=bash
source "${BASH_SOURCE%/*}/connect.sh"

readonly SOCKET=/run/mysqld/mysqld.sock

# Filters the errors of a client. A syntax error quotes the statement, which may have a password: that part is removed.
without_statement() {
  local line
  while IFS= read -r line; do
    if [[ $line == ERROR* || $line == mysql:* ]]; then echo "${line%% near \'*}"; fi
  done
}

# Session variables that quorum:settings may change for clients. Quorum's own sessions have the same values on every server. InnoDB's times
# are in the system's time zone, statements here contain "text" and '\n', and without_statement needs errors in English.
readonly SESSION="SET time_zone='SYSTEM', sql_mode='TRADITIONAL', lc_messages='en_US', autocommit=ON, completion_type=NO_CHAIN, \
transaction_read_only=OFF, max_execution_time=0, sql_big_selects=ON"
# Prints the option file of Quorum's own clients.
session_of() { # USER KEY LINE...
  printf '[client]\nuser=%s\npassword=%s\n' "$1" "$(secret "$2")"
  printf '%s\n' "${@:3}" '[mysql]' default-character-set=utf8mb4 "init-command=$SESSION"
}
as_root() { session_of root root-password "socket=$SOCKET"; }

# Options of accounts whose passwords no person renews. Policies for people (quorum:settings.default_password_lifetime, password_history)
# would otherwise expire all of these passwords on one day, or refuse the password that an account has.
# shellcheck disable=SC2034 # the scripts that source this file use it
readonly FOR_MACHINES='PASSWORD EXPIRE NEVER PASSWORD HISTORY 0 PASSWORD REUSE INTERVAL 0 DAY'

# The clients read statements from standard input and print plain values, one row a line, separated by tabs. An empty output can also mean
# that the server did not answer. So a caller that compares the output also checks the exit code, or asks for a value that is never empty.
# SQL_SECONDS is the time limit of a statement. All that touch the binary log would otherwise wait while the disk is full.
sql_local() {
  ${SQL_SECONDS:+timeout "$SQL_SECONDS"} mysql --defaults-extra-file=<(as_root) \
    --connect-timeout=3 --batch --skip-column-names 2> >(without_statement >&2)
}

# The directory with the members' CA and their certificate (shared/certificates.sh).
readonly CERTIFICATES=${QUORUM_CERTIFICATES:-/quorum/certificates}
# A client sends its password to the server at the other end. So every connection to another member verifies that server.
verified() { printf 'ssl-mode=VERIFY_IDENTITY\nssl-ca=%s\n' "$CERTIFICATES/ca.crt"; }

sql_at() { # HOST [OPTION...]
  local host=$1
  shift
  ${SQL_SECONDS:+timeout "$SQL_SECONDS"} mysql --defaults-extra-file=<(session_of quorum admin-password "$(verified)") \
    --host="$host" --port=3306 --connect-timeout=3 --batch --skip-column-names "$@" 2> >(without_statement >&2)
}

# Prints the path of a server's option file, which has the hash of its settings. The server knows from which file each variable comes.
options_file() { echo "/run/mysqld/my-$(sha256sum <<<"${1%$'\n'}" | cut -c -16).cnf"; } # SETTINGS
# Prints quorum:settings as the newest update wants them, one a line.
wanted_settings() { [[ ! -e /quorum/configuration/settings.cnf ]] || sed 1d /quorum/configuration/settings.cnf; }
# Prints their names, as a list for IN.
wanted_names() { echo "''$(wanted_settings | sed -E "s/ .*//; s/^default_(time_zone)$/\1/; s/.*/,'&'/" | tr -d '\n')"; }
# Selects a row if a server was started with other settings than those. serve.sh writes report_host into the file with the settings.
is_outdated() {
  echo "SELECT variable_name FROM performance_schema.variables_info
    WHERE variable_name = 'report_host' AND variable_path <> '$(options_file "$(wanted_settings)")'"
}
# Prints the settings that a server was started with, and that are not in force (in-force.ts).
differences_at() { # HOST [CONDITION]
  [[ -e /quorum/configuration/differences.sql ]] || return 0
  sql_at "$1" --default-character-set=utf8mb4 <<<"$(</quorum/configuration/differences.sql)
    AND NOT EXISTS ($(is_outdated)) AND ${2:-TRUE} ORDER BY 1" | paste -s -d ';' | sed 's/;/; /g'
}

# Prints the address to which the member's name resolves: that of its pod, or in layout cluster-per-zone that of its load balancer.
ip_of() { # MEMBER
  local ip
  ip=$(getent ahostsv4 "$(address_of "$1")" | head -n 1 | cut -d ' ' -f 1) && [[ -n $ip ]] && echo "$ip"
}
# Prints the leader for the record. If its address is unknown now, the leader's agent writes the address later.
led_by() { # MEMBER
  local ip
  echo "primary=$1"
  if ip=$(ip_of "$1"); then echo "address=$ip"; fi
}

# Selects the cluster whose data a server holds, "-" for none. The query uses the dictionary, so it succeeds on a server without such data.
# shellcheck disable=SC2034 # the scripts that source this file use it
readonly CLUSTER_OF_DATA="SELECT COALESCE((SELECT table_comment FROM information_schema.tables
  WHERE table_schema='quorum' AND table_name='cluster'), '-')"

# Replication channels that import data from another server (docs/import.md). They run on the primary only, and do not move with it.
# shellcheck disable=SC2034 # the scripts that source this file use it
readonly CHANNELS="FROM performance_schema.replication_connection_configuration
  JOIN performance_schema.replication_applier_status USING (channel_name)
  WHERE channel_name NOT IN ('', 'group_replication_applier', 'group_replication_recovery')"

# The lag of a replica in seconds: between the transaction that it applies and the newest one that it has received. The server that
# committed them wrote both times, so differences between the nodes' clocks do not matter.
# shellcheck disable=SC2034 # the scripts that source this file use it
readonly SECONDS_BEHIND="SELECT COALESCE(MAX(TIMESTAMPDIFF(SECOND,
    applying_transaction_original_commit_timestamp, last_queued_transaction_original_commit_timestamp)), 0)
  FROM performance_schema.replication_applier_status_by_worker JOIN performance_schema.replication_connection_status USING (channel_name)
  WHERE applying_transaction <> ''"

# Selects all transactions of a server: executed ones, and received ones that are not yet applied (from the group, or from a source).
readonly RECEIVED="SELECT NULLIF(REPLACE(received_transaction_set, '\n', ''), '') FROM performance_schema.replication_connection_status"
readonly TRANSACTIONS="SELECT CONCAT_WS(',', NULLIF(REPLACE(@@global.gtid_executed, '\n', ''), ''),
  ($RECEIVED WHERE channel_name='group_replication_applier'), ($RECEIVED WHERE channel_name=''))"
transactions_at() { sql_at "$(address_of "$1")" 2>/dev/null <<<"$TRANSACTIONS"; } # MEMBER
