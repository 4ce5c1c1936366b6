#!/usr/bin/env bash
# Asks the agent in the pod's other container, and succeeds if it says yes (../agent/hooks.ts). Arguments: NAME [ARGUMENT...].
# It fails after QUORUM_SILENCE seconds without a sign of life (default 15), so a dead agent does not hold the database up.
set -u
cd "${QUORUM_RUN:-/quorum/run}" || exit
readonly id=$$$RANDOM$RANDOM
trap 'rm -f "$id".{asked,answer}' EXIT
mkfifo "$id.answer" && exec 3<>"$id.answer" || exit
printf '%s\0' "$@" >"$id.asking" && mv "$id.asking" "$id.asked" || exit

while read -r -t "${QUORUM_SILENCE:-15}" -u 3 answer; do
  [[ -z $answer ]] || { [[ $answer == yes ]]; exit; }
done
echo "the agent does not answer: $1" >&2
exit 1
