#!/usr/bin/env bash
# The first process of the server's container. The agent starts and stops the server through runner.sh, so the server outlasts the agent, and
# the container outlasts the server. Argument: the data directory.
set -u

stop() {
  # Without this file the agent starts no server any more.
  rm -f "${QUORUM_RUN:-/quorum/run}/command"
  # SIGINT is a fast shutdown: the server disconnects its clients, writes a checkpoint, and sends its last WAL to the replicas.
  read -r pid <"$1/postmaster.pid" && kill -INT "$pid" && while kill -0 "$pid"; do sleep 0.05; done
  exit 0
} 2>/dev/null
trap 'stop "$1"' TERM INT

# The kernel may kill every other process of the container, also the loop that start.sh has left.
while kill -0 "$QUORUM_RUNNER_LOOP" 2>/dev/null; do tail --pid="$QUORUM_RUNNER_LOOP" -f /dev/null & wait $!; done
while true; do bash "${BASH_SOURCE%/*}/runner.sh" & wait $!; sleep 0.1; done
