#!/usr/bin/env bash
# Runs client.sh for `quorum sql` without a terminal. Kubernetes closes the input also when the connection is cut, and a client would then
# commit half of a transaction. So the input comes in pieces, each after a line with its length, and only the length 0 is its end.
set -um # The pipeline gets a process group of its own, and `kill 0` reaches nothing else.
exec 3>&2 2>/dev/null # Otherwise bash would report the signals.

pieces() {
  while read -r length; do
    if [[ $length == 0 ]]; then return 0; fi
    head -c "$length" || return
  done
  return 1
}

{ pieces || kill -KILL 0; } | {
  bash "${0%/*}/client.sh" "$@" 2>&3
  code=$?
  # Kubernetes holds the exit code back while much input is unread. This mark makes the command end its input (cli/commands/sql.ts).
  printf '\0ended\0' >&3
  cat >/dev/null
  exit "$code"
}
