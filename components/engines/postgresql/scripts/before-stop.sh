#!/usr/bin/env bash
# preStop hook. A checkpoint writes changed pages to disk while the server still answers, so the stop is short. Then the member waits until
# no other member is stopping (turns.sh), and pauses the pooler if there is one.
#
# Patroni does the handover. On SIGTERM it stops a primary cleanly, makes sure that a replica has received all of its WAL, and releases the
# lock, which the best replica takes at once. A switchover by the REST API before that was slower (measured on three members: 3.3 to 7.1 s
# without writes, against 1.5 to 1.7 s): the replicas that are not the candidate pause for 2 s, and the old primary starts as a replica only
# to be stopped again.
set -uo pipefail
source "${BASH_SOURCE%/*}/record.sh"
source "${BASH_SOURCE%/*}/removal.sh"
source "${BASH_SOURCE%/*}/turns.sh"
source "${BASH_SOURCE%/*}/patroni.sh"
# shellcheck disable=SC2034 # cluster.sh asks the members of the record
readonly MEMBERS=''
source "${BASH_SOURCE%/*}/cluster.sh"
source "${BASH_SOURCE%/*}/stop-together.sh"
source "${BASH_SOURCE%/*}/pooler.sh"

# Time limit of the checkpoint, which is part of the grace period. If a checkpoint takes longer, the stop of the server completes it.
readonly CHECKPOINT_SECONDS=120
# Time limit of a second checkpoint, after the member has waited for others. After a shorter wait, there is none.
readonly NEXT_CHECKPOINT_SECONDS=30
readonly ROUTING_SECONDS=2

umask 077
file=$(mktemp /tmp/before-stop.XXXXXX)
password_file "$file" postgres superuser-password
own() { # SECONDS SQL
  SQL_SECONDS=$1 sql "host=/run/postgresql dbname=postgres user=postgres passfile=$file connect_timeout=3" <<<"$2"
}
is_primary() { [[ $(own 5 'SELECT pg_is_in_recovery()') == f ]]; }

own "$CHECKPOINT_SECONDS" CHECKPOINT
written=$SECONDS
if await_turn; then
  ((SECONDS < written + NEXT_CHECKPOINT_SECONDS)) || own "$NEXT_CHECKPOINT_SECONDS" CHECKPOINT
elif { is_closing || is_being_removed; } && close_database; then
  rm -f "$file"
  if stop_together; then exit; fi
fi
if has_pooler; then
  # Kubernetes takes the pod out of the Services while this hook runs. After this time kube-proxy sends new reads to other members.
  sleep "$ROUTING_SECONDS"
  pause_pooler "$POOLED_READS"
  resume_pooler "$POOLED_READS"
  if is_primary; then pause_pooler "$POOLED_WRITES"; fi
fi
rm -f "$file"
