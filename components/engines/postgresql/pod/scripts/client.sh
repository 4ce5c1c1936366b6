#!/usr/bin/env bash
# An interactive client for the application's user, through the write Service. Arguments go to psql. With --admin as the first argument it
# connects as postgres, which needs a member's own socket: the client pod has none.
set -euo pipefail
# Debian's psql is a wrapper that needs Perl, which not every image has.
PATH=$QUORUM_PROGRAMS:$PATH

if [[ ${1:-} == --admin ]]; then
  if [[ ! -S /run/postgresql/.s.PGSQL.5432 ]]; then
    echo "postgres can connect only by the socket of a running server: run this in the container postgresql of a member" >&2
    exit 1
  fi
  exec psql 'host=/run/postgresql dbname=postgres user=postgres' "${@:2}"
fi
# libpq accepts only a plain file that no other user can read.
file=$(mktemp /tmp/client.XXXXXX)
trap 'rm -f "$file"' EXIT
printf '*:*:*:%s:%s\n' "$QUORUM_DATABASE" "$(</quorum/credentials/app-password)" >"$file"
host=$QUORUM_CLUSTER.$QUORUM_NAMESPACE.svc.$QUORUM_CLUSTER_DOMAIN
verified='sslmode=verify-full sslrootcert=/quorum/certificates/ca.crt channel_binding=require connect_timeout=5'
psql "host=$host dbname=$QUORUM_DATABASE user=$QUORUM_DATABASE passfile=$file $verified" "$@"
