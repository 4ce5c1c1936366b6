#!/usr/bin/env bash
# The database's container of a member: waits until the agent lets the server start, and executes the command line that the agent gives it.
set -u
readonly RUN=${QUORUM_RUN:-/quorum/run} SCRIPTS=${BASH_SOURCE%/*}
trap 'exit 0' TERM INT
umask 077
# containerd 2 allows 1024 open files unless a process asks for more, and mongod aborts at that limit.
ulimit -Sn hard

# The folder outlasts a restart of this container.
rm -f "$RUN"/{started,stopping,command}
# The kernel may kill the runner when the server is short of memory.
while true; do bash "$SCRIPTS/runner.sh"; sleep 1; done &
export QUORUM_RUNNER_LOOP=$!
echo 'The database starts when its agent allows that. The container "agent" logs what it waits for.' >&2
# If that loop was killed, too, the agent could run no tool and would never allow the start. So the container ends, and is restarted.
until QUORUM_SILENCE=3600 bash "$SCRIPTS/ask.sh" start & wait $!; do sleep 1; kill -0 "$QUORUM_RUNNER_LOOP" || exit; done
mapfile -d '' command <"$RUN/command"
exec "${command[@]}"
