#!/usr/bin/env bash
# An interactive client for the application's user, through the write Service. Arguments go to ysqlsh. With --admin as the first argument
# it runs in a tserver's container, and connects to that tserver as the superuser.
set -euo pipefail

host=$QUORUM_CLUSTER.$QUORUM_NAMESPACE.svc.$QUORUM_CLUSTER_DOMAIN user=$QUORUM_DATABASE key=app-password
export PGCONNECT_TIMEOUT=5 PGSSLMODE=verify-full PGSSLROOTCERT=/quorum/certificates/ca.crt
if [[ ${1:-} == --admin ]]; then
  shift
  host=$QUORUM_MEMBER.$QUORUM_MEMBER_DOMAIN user=yugabyte key=superuser-password
  # The superuser needs a certificate. These are the ones with which the tserver was started (../agent/start.ts).
  folder=/quorum/run/certificates
  export PGSSLROOTCERT=$folder/ca.crt PGSSLCERT=$folder/node.$host.crt PGSSLKEY=$folder/node.$host.key
fi
PGPASSFILE=$(mktemp /tmp/client.XXXXXX)
export PGPASSFILE
trap 'rm -f "$PGPASSFILE"' EXIT
printf '*:*:*:%s:%s\n' "$user" "$(<"/quorum/credentials/$key")" >"$PGPASSFILE"
/home/yugabyte/bin/ysqlsh -h "$host" -p 5433 -U "$user" -d "$user" "$@"
