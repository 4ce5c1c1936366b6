#!/usr/bin/env bash
# An interactive client for the application's user, through the write Service. Arguments go to psql. With --admin as the first argument it
# connects as postgres, which needs a member's own socket: the client pod has none.
set -euo pipefail
# Debian's psql is a wrapper that needs Perl, which not every image has.
# A member has the version of its data.
PATH=${QUORUM_PROGRAMS:-/usr/lib/postgresql/$(cat /quorum/data/pgdata/PG_VERSION || :)/bin}:$PATH

if [[ ${1:-} == --admin ]]; then
  if [[ ! -S /run/postgresql/.s.PGSQL.5432 ]]; then
    echo "postgres can connect only by the socket of a running server: run this in the container postgresql of a member" >&2
    exit 1
  fi
  export PGHOST=/run/postgresql PGDATABASE=postgres PGUSER=postgres
  # Clients that are being refused use up the reserved connections too. A connection for replication has a limit of its own, and also runs SQL.
  has_room="SELECT count(*) + 15 < current_setting('max_connections')::int FROM pg_stat_activity WHERE backend_type = 'client backend'"
  if [[ $(PGCONNECT_TIMEOUT=5 psql -XAtc "$has_room" 2>&1 </dev/null) =~ ^f$|"too many clients" ]]; then
    export PGSERVICE=crowded PGSERVICEFILE=/tmp/crowded.conf
    [[ -s $PGSERVICEFILE ]] || printf '[crowded]\nreplication=database\n' >"$PGSERVICEFILE"
  fi
  exec psql "${@:2}"
fi
# libpq accepts only a plain file that no other user can read.
file=$(mktemp /tmp/client.XXXXXX)
trap 'rm -f "$file"' EXIT
printf '*:*:*:%s:%s\n' "$QUORUM_DATABASE" "$(</quorum/credentials/app-password)" >"$file"
# Variables, so that arguments such as --dbname take precedence.
export PGHOST=$QUORUM_CLUSTER.$QUORUM_NAMESPACE.svc.$QUORUM_CLUSTER_DOMAIN PGDATABASE=$QUORUM_DATABASE PGUSER=$QUORUM_DATABASE
export PGPASSFILE=$file PGSSLMODE=verify-full PGSSLROOTCERT=/quorum/certificates/ca.crt PGCHANNELBINDING=require PGCONNECT_TIMEOUT=5
psql "$@"
