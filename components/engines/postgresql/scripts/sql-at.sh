# Runs SQL on a member's server, for jobs and other members. They use the account quorum, which accounts.sh creates. Sourced after patroni.sh.
# shellcheck shell=bash

readonly PASSWORDS=/tmp/pgpass
sql_at() { # MEMBER DATABASE <SQL
  # A database's name may have any character. Without quotes it could name another host, which would get the password.
  local name=${2//\\/\\\\}
  sql "host=$(address_of "$1") dbname='${name//\'/\\\'}' user=quorum passfile=$PASSWORDS $(verified)"
}
