# The common functions of YugabyteDB's scripts: its programs, certificates and password files. Sourced by the other scripts.
# shellcheck shell=bash
source "${BASH_SOURCE%/*}/connect.sh"

readonly BIN=/home/yugabyte/bin
readonly CERTIFICATES=/quorum/certificates
# The file has the record's token and the member for which the disk was first used.
# shellcheck disable=SC2034 # the scripts that source this file use it
readonly OWNER=/quorum/data/quorum-member
# The certificates with which the running process was started. Those that are mounted may be newer.
readonly FILES=/run/quorum/certificates
readonly YSQL_PORT=5433
# This file exists when a tserver's tablets have caught up with their logs after its start.
# shellcheck disable=SC2034 # the scripts that source this file use it
readonly CAUGHT_UP=/tmp/caught-up

# Prints the folder with the certificates to use.
certificates() { if [[ -e $FILES/ca.crt ]]; then echo "$FILES"; else echo "$CERTIFICATES"; fi; }

# yb-admin's own time limit is 60 s. It is shorter here, because all callers ask again.
admin() { # COMMAND...
  "$BIN/yb-admin" --master_addresses "$MASTERS" --certs_dir_name "$(certificates)" --timeout_ms "${ADMIN_MS:-10000}" "$@"
}

password_file() { # FILE USER KEY
  (umask 077 && printf '*:*:*:%s:%s\n' "$2" "$(secret "$3")" >"$1")
}

# Client and server verify each other. The members' certificate has the names of all Services of the namespace (certificates.sh), and the
# superuser needs a certificate of the same CA (yugabytedb.ts).
ysqlsh() { # HOST USER PASSWORD-FILE DATABASE [OPTION...]
  local folder key
  folder=$(certificates)
  key=$(echo "$folder"/node*.key)
  PGPASSFILE=$3 PGCONNECT_TIMEOUT=5 PGSSLMODE=verify-full PGSSLROOTCERT=$folder/ca.crt PGSSLCERT=${key%.key}.crt PGSSLKEY=$key \
    "$BIN/ysqlsh" -h "$1" -p "$YSQL_PORT" -U "$2" -d "$4" "${@:5}"
}
# Runs SQL from standard input. An error does not show the statement, which may contain a password. The superuser's names lead only
# to the catalogue, whatever others have created or set in the database (../../postgresql/session-options.ts).
ysql() { # HOST USER PASSWORD-FILE DATABASE [OPTION...] <SQL
  local options=''
  [[ $2 != yugabyte ]] || options='-c search_path=pg_catalog,pg_temp -c role=none -c local_preload_libraries='
  PGOPTIONS=$options ysqlsh "$@" --no-psqlrc --quiet --tuples-only --no-align --set=ON_ERROR_STOP=1 --set=VERBOSITY=terse
}

# Print ADDRESS STATE ROLE of each master, and ADDRESS STATE UUID of each tserver. Both need a leader among the masters. Output without a
# header is no answer. A master that was never reached may be listed as UNKNOWN and without an address; it is left out.
masters_now() {
  admin list_all_masters |
    awk '/^Master UUID/ { answered = 1 } $2 ~ /:7100$/ { sub(/:.*/, "", $2); print $2, $3, $4 } END { exit !answered }'
}
tservers_now() {
  admin list_all_tablet_servers |
    awk '/^Tablet Server UUID/ { answered = 1 } $2 ~ /:9100$/ { sub(/:.*/, "", $2); print $2, $4, $1 } END { exit !answered }'
}
